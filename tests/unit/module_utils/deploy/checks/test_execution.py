# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that a machine cannot start: built for another kind of machine, or denied by fapolicyd or SELinux."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import execution
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import executables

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
    assert re.search(r"needs the C library with /lib\S*/no-\S+, which this host does not have", said)
    (tmp_path / "program").chmod(0o755)
    with pytest.raises(FileNotFoundError):
        subprocess.run([tmp_path / "program"], check=False)


def test_a_program_for_another_processor_needs_an_emulator(tmp_path):
    assert f"is a program for {OTHER}, and this host is" in check(tmp_path, FOR_OTHER)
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


def check_labels(tmp_path, monkeypatch, types, *, enforce="1", **machine):
    """Check a machine with its software in ``srv/es``, whose files have these SELinux types, and all others usr_t."""

    def read_label(path, _name, **_more):
        return f"system_u:object_r:{types.get(os.path.relpath(path, tmp_path), 'usr_t')}:s0\0".encode()

    (tmp_path / "srv").mkdir(exist_ok=True)
    (tmp_path / "enforce").write_text(enforce)
    monkeypatch.setattr(execution, "SELINUX_ENFORCE", tmp_path / "enforce")
    monkeypatch.setattr(os, "getxattr", read_label)
    planned = {"provider": "auto", "manager": None, "directories": [], "software": {"root": f"{tmp_path}/srv/es"}}
    return list(execution.check_selinux({**planned, **machine}, f"{tmp_path}/srv/es/26.1.2/kurrentd"))


@pytest.mark.parametrize("kind", ["var_t", "var_lib_t", "default_t", "mnt_t", "unlabeled_t", "user_home_t"])
def test_a_place_from_which_systemd_executes_nothing_is_refused_with_the_commands(tmp_path, monkeypatch, kind):
    (problem,) = check_labels(tmp_path, monkeypatch, {"srv": kind})
    assert (problem.code, kind in problem.text) == ("no-exec", True)
    label, relabel = (shlex.split(command.line) for command in problem.remedies[0].commands)
    assert label[:-1] == ["semanage", "fcontext", "-a", "-t", "usr_t"]
    assert re.fullmatch(label[-1], f"{tmp_path}/srv/es/26.1.2/kurrentd")
    assert not re.fullmatch(label[-1], f"{tmp_path}/srv/other")
    assert relabel[-3:] == ["restorecon", "-R", f"{tmp_path}/srv/es"]


def test_the_label_of_an_installed_program_counts_and_not_that_of_its_place(tmp_path, monkeypatch):
    program = "srv/es/26.1.2/kurrentd"
    (tmp_path / program).parent.mkdir(parents=True)
    (tmp_path / program).touch()
    assert check_labels(tmp_path, monkeypatch, {"srv": "var_t"}) == []
    assert len(check_labels(tmp_path, monkeypatch, {program: "var_t"})) == 1


@pytest.mark.parametrize("machine", [{"enforce": "0"}, {"provider": "process"}, {"manager": {"service": "es"}}])
def test_labels_do_not_count_where_selinux_or_systemd_does_not_decide(tmp_path, monkeypatch, machine):
    assert check_labels(tmp_path, monkeypatch, {"srv": "var_t"}, **machine) == []


def test_nfs_cannot_be_labelled(tmp_path, monkeypatch):
    (problem,) = check_labels(tmp_path, monkeypatch, {"srv": "nfs_t"})
    assert "eventstore_root" in problem.hint
    assert not problem.remedies


def test_a_link_to_the_data_that_systemd_may_not_follow_is_refused(tmp_path, monkeypatch):
    (tmp_path / "data").symlink_to("srv")
    directories = [f"{tmp_path}/data/es"]
    assert check_labels(tmp_path, monkeypatch, {}, directories=directories) == []
    (problem,) = check_labels(tmp_path, monkeypatch, {"data": "default_t"}, directories=directories)
    assert f"follow the link {tmp_path}/data" in problem.text
