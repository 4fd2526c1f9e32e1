# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests run apart from the computer where root can arrange that, and their exit status is passed on."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from scripts.test import APART

needs_namespaces = pytest.mark.skipif(subprocess.call([APART, "--possible"]) != 0, reason="cannot make namespaces")


@pytest.mark.parametrize("options", [[], ["--in-memory"]])
@pytest.mark.parametrize("status", [0, 3])
def test_the_exit_status_is_that_of_the_command(options: list[str], status: int) -> None:
    assert subprocess.call([APART, *options, "sh", "-c", f"exit {status}"]) == status


def test_without_unshare_the_command_still_runs(tmp_path: Path) -> None:
    environment = {"PATH": str(tmp_path)}
    assert subprocess.call([APART, "--possible"], env=environment) == 1
    assert subprocess.call([APART, "--in-memory", "/bin/sh", "-c", "exit 3"], env=environment) == 3


@needs_namespaces
def test_the_systemd_of_the_computer_is_hidden_from_the_command_alone() -> None:
    booted = 'mount -t tmpfs run /run; mkdir -p /run/systemd/system; "$0" ls /run/systemd; echo -; ls /run/systemd'
    command = ["unshare", "--mount", "sh", "-ec", booted, APART]
    assert subprocess.check_output(command, text=True) == "-\nsystem\n"
