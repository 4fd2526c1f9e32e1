# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that a machine cannot start: those of another kind of machine, and those that fapolicyd denies."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.checks import execution
from ansible_collections.eventstore.cluster.plugins.module_utils.software import executables

REAL = Path("/bin/true").read_bytes()
OTHER, OTHERS_NUMBER = ("aarch64", b"\xb7\0") if os.uname().machine == "x86_64" else ("x86_64", b"\x3e\0")
FOR_OTHER = REAL[:18] + OTHERS_NUMBER + REAL[20:]
PROGRAM = "/opt/eventstore/26.1.2/kurrentd"
# In the shape of the policy that comes with it.
POLICY = """\
allow perm=any uid=0 : dir=/var/tmp/
allow perm=any uid=0 trust=1 : all
allow perm=execute all : trust=1
allow perm=any all : ftype=text/x-shellscript
deny_audit perm=execute all : all
allow perm=open all : all
"""


@pytest.fixture(autouse=True)
def _machine(tmp_path, monkeypatch):
    (tmp_path / "fapolicyd.pid").touch()
    monkeypatch.setattr(executables, "EMULATORS", tmp_path / "emulators")
    monkeypatch.setattr(execution, "FAPOLICYD", tmp_path)
    monkeypatch.setattr(execution, "FAPOLICYD_PID", tmp_path / "fapolicyd.pid")


def check(tmp_path: Path, content: bytes) -> str:
    (tmp_path / "program").write_bytes(content)
    return "".join(problem.text for problem in execution.check_program(str(tmp_path / "program")))


@pytest.mark.parametrize("content", [REAL, REAL[:30], REAL[:70], b"#!/bin/sh\n", b"MZ", b""], ids=range(6))
def test_what_starts_or_is_not_known_passes(tmp_path, content):
    assert check(tmp_path, content) == ""


def test_a_program_for_another_c_library_is_refused_as_by_the_kernel(tmp_path):
    said = check(tmp_path, REAL.replace(b"/ld-", b"/no-", 1))
    assert re.search(r"needs the C library with /lib\S*/no-\S+, which this machine does not have", said)
    (tmp_path / "program").chmod(0o755)
    with pytest.raises(FileNotFoundError):
        subprocess.run([tmp_path / "program"], check=False)


def test_a_program_for_another_processor_needs_an_emulator(tmp_path):
    assert f"is a program for {OTHER}, and this machine is" in check(tmp_path, FOR_OTHER)
    (tmp_path / "emulators").mkdir()
    (tmp_path / "emulators/qemu").write_text(f"enabled\ninterpreter /qemu\noffset 0\nmagic {FOR_OTHER[:20].hex()}\n")
    assert check(tmp_path, FOR_OTHER) == ""


def find_hints(tmp_path: Path, files: dict[str, str]) -> list[str]:
    (tmp_path / "trust.d").mkdir(exist_ok=True)
    for name, text in {"compiled.rules": POLICY, **files}.items():
        (tmp_path / name).write_text(text)
    return [problem.hint for problem in execution.check_fapolicyd("/opt/eventstore", PROGRAM)]


def test_fapolicyd_is_refused_until_it_has_the_rule_of_the_hint(tmp_path):
    (hint,) = find_hints(tmp_path, {"trust.d/old": "/opt/eventstore/26.0.4/kurrentd 1 00\n"})
    rule = hint.split("'")[1]
    assert find_hints(tmp_path, {"compiled.rules": f"{rule}\n{POLICY}"}) == []


@pytest.mark.parametrize(
    "files",
    [
        {"fapolicyd.conf": "permissive = 1\n"},
        {"trust.d/kurrent": f"{PROGRAM} 1 00\n"},
        {"compiled.rules": f"allow perm=any uid=eventstore : all\n{POLICY}"},
        {"compiled.rules": f"allow perm=execute all : dir=/srv/,/opt/\n{POLICY}"},
        {"compiled.rules": "allow perm=open all : all\n"},
    ],
)
def test_fapolicyd_that_may_allow_the_program_passes(tmp_path, files):
    assert find_hints(tmp_path, files) == []


def test_fapolicyd_that_does_not_run_passes(tmp_path):
    (tmp_path / "fapolicyd.pid").unlink()
    assert find_hints(tmp_path, {}) == []
