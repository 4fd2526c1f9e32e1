# SPDX-License-Identifier: GPL-3.0-or-later
"""The job of .github/workflows/windows.yml, with one simulated host in the place of the runner."""

from __future__ import annotations

import json
import pathlib
import subprocess
import typing as t

import pytest

from scripts.windows import job, judge
from tests.doubles.windows import programs, shells
from tests.doubles.windows.machine import Machine, NotUnderstood
from tests.integration.windows.machines import PASSWORD, Windows
from tests.plays.windows.apart import networks
from tests.support.slices import take_slice
from tests.unit.scripts.chocolatey_packages import compress, install_package

pytestmark = pytest.mark.slow  # each check alone: tests/unit/scripts/test_windows_job.py


def run_simulated(machine: Machine, program: str, *arguments: str) -> subprocess.CompletedProcess[bytes]:
    """Run a program as WSL would start it. One that the simulated host does not know exits with 1."""
    if program == judge.POWERSHELL:
        code, stdout, stderr = shells.command_line(machine, " ".join(["PowerShell", *arguments]))
    else:
        try:
            done = programs.run(machine, program, list(arguments))
        except (NotUnderstood, IndexError):  # the latter for icacls without a change
            done = programs.Done(1, "", "not simulated")
        code, stdout, stderr = done.code, done.stdout.encode(), done.stderr.encode()
    return subprocess.CompletedProcess([program, *arguments], code % 256, stdout, stderr)


@pytest.mark.parametrize("connection", take_slice(job.CONNECTIONS, 2))
def test_all_steps_pass(
    connection: str, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    old = install_package(tmp_path, "eventstoredb-ee", "24.10.14")
    middle = install_package(tmp_path / "26.0", "kurrentdb", "26.0.3")
    compress(middle)
    new = install_package(tmp_path, "kurrentdb", "26.1.0")
    password, report = tmp_path / "password", tmp_path / "report"
    password.write_text(PASSWORD)
    monkeypatch.setenv("ANSIBLE_HOME", str(tmp_path / "controller"))
    arguments = ["--connection", connection, "--password-file", password, "--report", report, old, middle, new]
    settings: dict[str, t.Any] = {"addresses": [node.ip for node in job.NODES], "has_runtime": True}
    settings["drives"] = {"winrm": "C", "psrp": "CD"}[connection]

    # In a network of its own, as the job's addresses are those of make lab.
    with networks(), Windows(tmp_path / "runner", connection, "127.0.0.1", **settings) as runner:
        for directory in (r"C:\Windows\Temp", r"C:\Program Files"):
            runner.machine.make_directory(directory)
        monkeypatch.setattr(judge, "run_program", lambda *command: run_simulated(runner.machine, *command))
        code = job.main([str(argument) for argument in arguments])

    output = "".join(capsys.readouterr())
    print(output)
    assert (code, runner.refused()) == (0, [])
    assert sorted(runner.services) == [node.former_service for node in job.NODES]
    assert (runner.machine.read("tasks"), runner.urlacl) == ({}, {})
    assert b"RUNNING" in (report / "03-deploy/node1-sc-query.stdout").read_bytes()
    assert b"26.1.0\\KurrentDB.exe" in max(report.glob("*-upgrade/node3-reg.stdout")).read_bytes()
    assert b"FAILED 1060:\r\n" in next(report.glob("*-remove/node1-sc-query.stdout")).read_bytes()
    assert PASSWORD not in output + json.dumps(runner.ran())
    assert [path for path in report.rglob("*.*") if PASSWORD.encode() in path.read_bytes()] == []
