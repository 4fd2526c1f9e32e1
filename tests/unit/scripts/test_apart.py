# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests run apart from the computer, with root or without, and their exit status is passed on."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
import typing as t
from dataclasses import dataclass
from pathlib import Path

import pytest

from scripts.test import APART, ROOT, has_namespaces


@dataclass
class Clone:
    """A copy of the script, and the account that runs it."""

    path: Path
    uid: int

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.path / "scripts/apart", *arguments],
            cwd=self.path,
            env={"PATH": f"{self.path}/bin:{os.environ['PATH']}", "TMPDIR": str(self.path / "tmp")},
            user=self.uid,
            capture_output=True,
            text=True,
            check=False,
        )

    def forbid_namespaces(self) -> None:
        (self.path / "bin/unshare").symlink_to("/bin/false")

    def require_namespaces(self) -> None:
        if self.run("--possible").returncode:
            pytest.skip("this account cannot make namespaces")


@pytest.fixture(params=[0, 54321] if os.geteuid() == 0 else [os.geteuid()])
def clone(request: pytest.FixtureRequest) -> t.Iterator[Clone]:
    with tempfile.TemporaryDirectory() as name:  # another account cannot enter tmp_path
        for folder in ("", "bin", "scripts", "tmp"):
            Path(name, folder).mkdir(exist_ok=True)
            os.chown(Path(name, folder), request.param, -1)
        os.chown(shutil.copy(APART, Path(name, "scripts")), request.param, -1)
        yield Clone(Path(name), request.param)


@pytest.mark.parametrize("options", [[], ["--in-memory"]])
@pytest.mark.parametrize("status", [0, 3])
def test_the_exit_status_is_that_of_the_command(clone: Clone, options: list[str], status: int) -> None:
    assert clone.run(*options, "sh", "-c", f"exit {status}").returncode == status


def test_without_namespaces_the_command_still_runs(clone: Clone) -> None:
    clone.forbid_namespaces()
    assert clone.run("--possible").returncode == 1
    assert clone.run("--in-memory", "sh", "-c", "exit 3").returncode == 3


def test_the_command_has_its_own_network_and_no_more_rights_than_its_account(clone: Clone) -> None:
    clone.require_namespaces()
    script = "readlink /proc/self/ns/net; id -u; grep CapEff /proc/self/status; ip -brief link show up | cut -c 1-9"
    network, uid, _label, rights, *interfaces = clone.run("sh", "-c", script).stdout.split()
    assert network != os.readlink("/proc/self/ns/net")
    assert (int(uid), bool(int(rights, 16)), interfaces) == (clone.uid, clone.uid == 0, ["lo"])


@pytest.mark.parametrize("is_forbidden", [False, True])
@pytest.mark.parametrize("status", [0, 1])
def test_only_a_failed_run_keeps_files_and_only_in_the_clone(clone: Clone, is_forbidden: bool, status: int) -> None:
    if is_forbidden:
        clone.forbid_namespaces()
    script = 'cd "$TMPDIR"; mkdir pytest-of-me; touch pytest-of-me/log; chmod 0 pytest-of-me'
    done = clone.run("sh", "-euc", f'{script}; ls -d "$ANSIBLE_HOME" "$ANSIBLE_REMOTE_TEMP"; exit {status}')
    assert done.returncode == status
    assert [Path(line).is_relative_to(clone.path / "tmp") for line in done.stdout.splitlines()] == [True, True]
    assert not list(clone.path.glob("tmp/*"))
    assert len(list(clone.path.glob(".cache/failed/*/pytest-of-me/log"))) == status


@pytest.mark.skipif(os.geteuid() != 0 or not has_namespaces(), reason="only root mounts")
def test_the_systemd_of_the_computer_is_hidden_from_the_command_alone() -> None:
    booted = 'mount -t tmpfs run /run; mkdir -p /run/systemd/system; "$0" ls /run/systemd; echo -; ls /run/systemd'
    command = ["unshare", "--mount", "sh", "-ec", booted, APART]
    assert subprocess.check_output(command, text=True) == "-\nsystem\n"


@pytest.mark.parametrize("status", [0, 1])
def test_pytest_alone_keeps_only_the_files_of_a_failed_run(tmp_path: Path, status: int) -> None:
    (tmp_path / "test_it.py").write_text(f"def test(tmp_path): (tmp_path / 'log').touch(); assert not {status}")
    environment = {"TMPDIR": str(tmp_path), "PYTHONPATH": f"{ROOT}:{ROOT / 'collections'}"}
    command = [sys.executable, "-m", "pytest", "-p", "tests.conftest", "test_it.py"]
    assert subprocess.call(command, cwd=tmp_path, env=environment) == status
    assert len(list(tmp_path.glob("pytest-of-*/pytest-0/test0/log"))) == status
