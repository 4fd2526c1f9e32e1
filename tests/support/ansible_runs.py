# SPDX-License-Identifier: GPL-3.0-or-later
"""The one place where tests start Ansible, so that every run has the same settings and the caches of compiled code."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import sys
import tempfile
import typing as t
from pathlib import Path

ROOT = Path(__file__).parents[2]
BIN = Path(sys.executable).parent
PLUGINS = ROOT / "tests/doubles/callback_plugins"  # one of them halves the time of a play
PACKED_MODULES = ROOT / ".cache/eventstore-modules"
# No play may make Ansible say this, whatever its result. 2.16.20 deprecates its own task that validates a role.
ANSIBLE_COMPLAINS = re.compile(
    r"DEPRECATION WARNING\]: (?!Using a mapping for `action`)|Callback dispatch|Failure using method|Traceback \(most"
)
# The environment of a run with Ansible's own defaults, in a directory that has no ansible.cfg.
WITHOUT_CONFIG = {"ANSIBLE_CONFIG": None, "ANSIBLE_COLLECTIONS_PATH": ROOT / "collections"}


def share_packed_modules(home: Path) -> None:
    """Let a temporary controller use the modules that the collection has kept in the runs of other tests."""
    if home.is_relative_to(tempfile.gettempdir()):
        with contextlib.suppress(OSError):  # it has them already, or the clone is read-only
            PACKED_MODULES.mkdir(mode=0o700, parents=True, exist_ok=True)
            home.mkdir(parents=True, exist_ok=True)
            (home / PACKED_MODULES.name).symlink_to(PACKED_MODULES)


def start_ansible(
    program: str | Path,
    *arguments: object,
    cwd: Path = ROOT,
    home: Path | None = None,
    environment: t.Mapping[str, object] | None = None,
    inherit: bool = True,
    within: t.Sequence[str] = (),
    stdout: int | t.IO[str] = subprocess.PIPE,
    stderr: int | t.IO[str] = subprocess.PIPE,
) -> subprocess.Popen[str]:
    """Start one of Ansible's programs, by default that of this Python, with the clone's ansible.cfg.

    Runs with different values of ``home`` stand for different controllers, which share no lock. ``environment`` adds
    variables, or removes those that are None. Without ``inherit``, the run gets none of the test's own.
    ``within`` is a command that runs the program.
    """
    share_packed_modules(home or Path(os.environ.get("ANSIBLE_HOME", "")))
    variables: dict[str, object] = {
        **(os.environ if inherit else {}),
        "ANSIBLE_CALLBACK_PLUGINS": PLUGINS,
        "ANSIBLE_CONFIG": ROOT / "ansible.cfg",
        "ANSIBLE_NOCOLOR": 1,
        "PWD": cwd,  # as a shell there has it
        **({"ANSIBLE_HOME": home} if home else {}),
        **(environment or {}),
    }
    return subprocess.Popen(
        [*within, str(BIN / program), *map(str, arguments)],
        cwd=cwd,
        env={name: str(value) for name, value in variables.items() if value is not None},
        stdin=subprocess.DEVNULL,
        stdout=stdout,
        stderr=stderr,
        text=True,
    )


def finish(process: subprocess.Popen[str], timeout: float | None = 600) -> subprocess.CompletedProcess[str]:
    """Wait for a run that has started, and kill it if it takes too long."""
    with process:
        try:
            stdout, stderr = process.communicate(timeout=timeout)
        except subprocess.TimeoutExpired:
            process.kill()
            raise
    return subprocess.CompletedProcess(process.args, process.returncode, stdout, stderr)


def run_ansible(
    program: str | Path, *arguments: object, timeout: float | None = 600, **how: t.Any
) -> subprocess.CompletedProcess[str]:
    """Run a program to its end. The keywords are those of ``start_ansible``."""
    return finish(start_ansible(program, *arguments, **how), timeout)


def run_playbook(*arguments: object, **how: t.Any) -> subprocess.CompletedProcess[str]:
    """Run ansible-playbook, which may fail, but not complain about the collection."""
    return expect_no_complaint(run_ansible("ansible-playbook", *arguments, **how))


def expect_no_complaint(done: subprocess.CompletedProcess[str]) -> subprocess.CompletedProcess[str]:
    assert not ANSIBLE_COMPLAINS.search(done.stdout + done.stderr), done.stdout + done.stderr
    return done
