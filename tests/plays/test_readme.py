# SPDX-License-Identifier: GPL-3.0-or-later
"""README's commands, run as a stranger runs them: in a directory that is not the clone.

ansible-galaxy clones the repository, so it installs the last commit, without changes that are not committed.
"""

from __future__ import annotations

import hashlib
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.doubles.hosts.company import ROOT, in_a_box
from tests.plays.as_printed import DEPLOY, README, STORIES, read_blocks, read_readme_inventory


def find_commands(program: str) -> list[list[str]]:
    """Return README's command lines that run a program, without their comments."""
    return [shlex.split(line, comments=True) for line in re.findall(rf"^    ({program} .*)$", README, re.MULTILINE)]


def run(command: list[str], directory: Path) -> subprocess.CompletedProcess[str]:
    """Run a command as a user who has no settings of Ansible and no collection, with ``directory`` as home."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE", "PYTHONPATH"))}
    environment["PATH"] = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    environment["PWD"] = str(directory)
    environment["ANSIBLE_HOME"] = str(directory / ".ansible")
    environment["ANSIBLE_REMOTE_TEMP"] = str(directory / ".ansible/tmp")
    environment["ANSIBLE_NOCOLOR"] = "1"
    return subprocess.run(
        command,
        cwd=directory,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )


def succeed(command: list[str], directory: Path) -> None:
    done = run(command, directory)
    assert done.returncode == 0, f"{shlex.join(command)}\n{done.stdout}{done.stderr}"


def test_the_collection_installs_and_its_playbooks_work_from_another_directory(tmp_path: Path) -> None:
    inventory = read_readme_inventory()
    (tmp_path / "hosts.yml").write_text(inventory.replace("sha256:…", f"sha256:{hashlib.sha256().hexdigest()}"))
    render = ["ansible-playbook", "eventstore.cluster.render", "-i", "hosts.yml"]
    assert "could not be found" in run(render, tmp_path).stderr

    (install,) = find_commands("ansible-galaxy")
    assert install[-1] == "git+file:///path/to/clone"
    succeed([*install[:-1], f"git+{ROOT.as_uri()}"], tmp_path)

    # README's machines do not exist, so its playbooks are only loaded. render connects to no machine.
    playbooks = {command[1]: command for command in find_commands("ansible-playbook") if "hosts.yml" in command}
    assert "eventstore.cluster.site" in playbooks
    for command in playbooks.values():
        succeed([*(word for word in command if word != "-J"), "--syntax-check"], tmp_path)
    succeed(render, tmp_path)
    options = yaml.safe_load((tmp_path / "eventstore-rendered/es2/database.yaml").read_text())
    assert (options["ClusterSize"], options["NodeIp"]) == (3, "192.168.1.12")


def test_the_deployment_guide_has_the_cluster_of_the_readme() -> None:
    assert yaml.safe_load(read_blocks(DEPLOY, "yaml")[0]) == yaml.safe_load(read_readme_inventory())


@pytest.mark.slow  # minutes each; the first test and test_first_deployment.py are the fast ones
@pytest.mark.parametrize("story", STORIES)
def test_the_commands_work_as_printed(story: str) -> None:
    if story == "readme-with-repository" and not shutil.which("rclone"):
        pytest.skip("needs rclone")
    status = in_a_box("-m", "tests.plays.as_printed", story)
    if status == 77:
        pytest.skip("this computer cannot make machines with OpenSSH")
    assert status == 0
