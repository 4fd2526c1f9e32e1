# SPDX-License-Identifier: GPL-3.0-or-later
"""README's commands, run as a stranger runs them: in a directory that is not the clone.

ansible-galaxy clones the repository, so it installs the last commit, without changes that are not committed.
"""

from __future__ import annotations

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
from tests.plays.as_printed import STORIES
from tests.plays.reader import list_warnings

README = (ROOT / "README.md").read_text(encoding="utf-8")


def find_commands(program: str) -> list[list[str]]:
    """Return README's command lines that run a program, without their comments."""
    return [shlex.split(line, comments=True) for line in re.findall(rf"^({program} .*)$", README, re.MULTILINE)]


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
    (inventory,) = re.findall(r"```yaml\n(eventstore:\n.*?)```", README, re.DOTALL)
    (tmp_path / "hosts.yml").write_text(inventory)
    render = ["ansible-playbook", "eventstore.cluster.render", "-i", "hosts.yml"]
    assert "could not be found" in run(render, tmp_path).stderr

    (install,) = find_commands("ansible-galaxy")
    assert install[-1] == "git+file:///path/to/clone"
    succeed([*install[:-1], f"git+{ROOT.as_uri()}"], tmp_path)

    # README's machines do not exist, so its playbooks are only loaded. render connects to no machine.
    playbooks = {command[1]: command for command in find_commands("ansible-playbook") if ".cluster." in command[1]}
    assert {name.rpartition(".")[2] for name in playbooks} == {"site", "rolling_upgrade"}
    for command in playbooks.values():
        succeed([*command, "--syntax-check"], tmp_path)
    succeed(render, tmp_path)
    options = yaml.safe_load((tmp_path / "eventstore-rendered/es2/database.yaml").read_text())
    assert (options["ClusterSize"], options["ReplicationIp"]) == (3, "192.168.1.12")
    assert options["CertificateFile"]
    assert not options.get("Insecure")


def test_a_story_finds_each_kind_of_warning() -> None:
    output = "ok: [es1]\n[WARNING]: Found duplicate\nmapping key\n[DEPRECATION WARNING]: old\n\nTASK [Check]\n"
    assert list_warnings(output) == ["[WARNING]: Found duplicate mapping key", "[DEPRECATION WARNING]: old"]


@pytest.mark.slow  # minutes each; the first test and test_first_deployment.py are the fast ones
@pytest.mark.parametrize("story", STORIES)
def test_the_commands_work_as_printed(story: str) -> None:
    if story == "restore" and not shutil.which("rclone"):
        pytest.skip("needs rclone")
    status = in_a_box("-m", "tests.plays.as_printed", story)
    if status == 77:
        pytest.skip("this computer cannot make machines with OpenSSH")
    assert status == 0
