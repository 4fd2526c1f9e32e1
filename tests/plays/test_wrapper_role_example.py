# SPDX-License-Identifier: GPL-3.0-or-later
"""The molecule scenario of examples/wrapper_role passes in a copy, with the collection installed from its tarball."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import psutil
import pytest
import yaml

from tests.support.ansible_runs import ANSIBLE_COMPLAINS, BIN
from tests.support.lab_site import ROOT, curl

# molecule has Ansible list the settings of all its callbacks, of which two are deprecated.
UNUSED_CALLBACKS = re.compile(r"\[DEPRECATION WARNING\]: (oneline|tree) has been deprecated")


@pytest.mark.skipif(not (BIN / "molecule").exists(), reason="needs molecule, which scripts/venv dev installs")
def test_the_scenario_passes_with_the_installed_tarball(tmp_path: Path) -> None:
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE", "PYTHONPATH"))}
    environment |= {"PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}", "HOME": str(tmp_path), "NO_COLOR": "1"}
    environment |= {"ANSIBLE_HOME": str(tmp_path / ".ansible"), "ANSIBLE_REMOTE_TEMP": str(tmp_path / "tmp")}

    def run(directory: Path, *command: object) -> str:
        given = list(map(str, command))
        done = subprocess.run(
            given, cwd=directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    run(
        ROOT,
        sys.executable,
        "scripts/clean_tree.py",
        "ansible-galaxy",
        "collection",
        "build",
        "--output-path",
        tmp_path,
    )
    run(tmp_path, "ansible-galaxy", "collection", "install", "--offline", *tmp_path.glob("*.tar.gz"))
    installed = tmp_path / ".ansible/collections/ansible_collections/eventstore/cluster"
    role = shutil.copytree(installed / "examples/wrapper_role", tmp_path / "roles/our_store")
    version = yaml.safe_load((role / "defaults/main.yml").read_text())["eventstore_version"]
    run(ROOT, sys.executable, "lab/build", "--version", version, "--output", tmp_path)
    (archive,) = tmp_path.glob("*.zip")
    environment |= {"SERVER_ARCHIVE": str(archive), "SERVER_SHA256": Path(f"{archive}.sha256").read_text().strip()}
    try:
        said = run(role, "molecule", "test")
        assert "test has quorum, 1 of 1" in said
        assert "Check that the node has the role's option" in said
        assert not ANSIBLE_COMPLAINS.search(UNUSED_CALLBACKS.sub("", said))
        assert curl("http://127.0.0.21:2113/info")[0] == 0
    finally:
        for process in psutil.process_iter(["cmdline"]):
            if any(f"{tmp_path}/" in word for word in process.info["cmdline"] or ()):
                with contextlib.suppress(psutil.NoSuchProcess):
                    process.kill()
