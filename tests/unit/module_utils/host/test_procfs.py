# SPDX-License-Identifier: GPL-3.0-or-later
"""Processes from /proc: real ones against psutil, rare ones from made files."""

from __future__ import annotations

import errno
import os
import socket
import subprocess
import sys
import time
import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import psutil
import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs

STAT = "S 1 7 7 0 -1 4194560 1 0 0 0 0 0 0 0 20 0 1 0 {start} 0 0"


@pytest.fixture
def proc(tmp_path, monkeypatch):
    """A /proc made of files: ``proc(pid, stat=…, cmdline=…)``."""
    monkeypatch.setattr(procfs, "PROC", tmp_path)
    (tmp_path / "net").mkdir()

    def make(pid: int, **files: str | bytes) -> None:
        (tmp_path / str(pid) / "fd").mkdir(parents=True)
        for name, content in files.items():
            data = content if isinstance(content, bytes) else content.encode()
            (tmp_path / str(pid) / name).write_bytes(data)

    return make


COMMS = ["node", "a b", "(x)", "x) S 1 (y", ") Z 9", ""]


@pytest.mark.parametrize("comm", COMMS)
def test_a_name_may_hold_blanks_and_parentheses(proc, comm):
    proc(7, stat=f"7 ({comm}) {STAT.format(start=4711)}")
    assert procfs.start_time(7) == 4711
    assert procfs.parent(7) == 1


@pytest.mark.parametrize("state", ["Z", "X"])
def test_what_has_ended_but_is_not_fetched_does_not_run(proc, state):
    proc(7, stat=f"7 (x) {STAT.format(start=4711)}".replace(" S ", f" {state} "))
    assert procfs.start_time(7) is None
    assert not procfs.is_running(7, 4711)


def test_a_message_has_only_the_beginning_of_a_long_command(proc):
    proc(7, cmdline="java\0-cp\0" + "a.jar:" * 1000 + "\0")
    assert procfs.describe(7).startswith("pid 7 (java -cp a.jar:a.jar:")
    assert len(procfs.describe(7)) < 250


def test_another_process_with_the_same_pid_is_another(proc):
    proc(7, stat=f"7 (x) {STAT.format(start=4711)}")
    assert procfs.is_running(7, 4711)
    assert not procfs.is_running(7, 4710)
    assert not procfs.is_running(8, 4711)


def test_a_real_process_as_psutil_sees_it():
    before = time.time()
    command, environment = [sys.executable, "-c", "print('up', flush=True), input()", "a b", ""], {"A": "1=2", "B": ""}
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment) as child:
        child.stdout.readline()  # the kernel shows no arguments of a process that has only just been made
        after = time.time()
        real = psutil.Process(child.pid)
        assert procfs.command_line(child.pid) == real.cmdline() == command
        started = procfs.started_at(child.pid)  # psutil knows it only to a second
        assert before - 0.02 <= started <= after
        assert procfs.parent(child.pid) == os.getpid()
        assert procfs.environment(child.pid) == environment
        assert child.pid in procfs.find(command)
        assert child.pid not in procfs.find(command[:-1])
        child.kill()
        child.wait()
    assert procfs.start_time(child.pid) is None
    assert procfs.command_line(child.pid) == []
    assert procfs.started_at(child.pid) is None


def test_a_zombie_does_not_run():
    child = subprocess.Popen(["/bin/true"])
    try:
        give_up = time.monotonic() + 5
        while psutil.Process(child.pid).status() != psutil.STATUS_ZOMBIE and time.monotonic() < give_up:
            time.sleep(0.01)
        assert procfs.start_time(child.pid) is None
    finally:
        child.wait()


def test_descendants_are_children_and_theirs_only(proc):
    for pid, above in ((2, 1), (10, 2), (11, 10), (12, 11), (13, 2), (14, 1)):
        proc(pid, stat=f"{pid} (x) {STAT.format(start=1)}".replace("S 1 ", f"S {above} ", 1))
    assert procfs.list_descendants([10]) == [11, 12]
    assert procfs.list_descendants([2]) == [10, 11, 12, 13]
    assert procfs.list_descendants([14]) == []
    assert procfs.list_descendants([10, 2]) == [10, 11, 12, 13]


SCRIPTS = [
    ("#!/bin/bash\n", "/bin/bash\0{0}\0-x\0"),
    ("#!/bin/bash -e\n", "/bin/bash\0-e\0{0}\0-x\0"),
    ("#! /usr/bin/env python3\n", "python3\0{0}\0-x\0"),
    ("", "{0}\0-x\0"),
]


@pytest.mark.parametrize(("line", "shown"), SCRIPTS)
def test_a_script_is_found_by_the_command_line_that_was_asked_for(proc, tmp_path, line, shown):
    script = tmp_path / "eventstored"
    script.write_text(f"{line}exit\n")
    proc(7, stat=f"7 (x) {STAT.format(start=1)}", cmdline=shown.format(script))
    proc(8, stat=f"8 (x) {STAT.format(start=1)}", cmdline=f"/usr/bin/sudo\0{script}\0-x\0")
    proc(9, stat=f"9 (x) {STAT.format(start=1)}", cmdline=f"{shown.format(script)}-y\0")
    assert procfs.find([str(script), "-x"]) == [7]


CGROUPS = [
    ("0::/system.slice/es-cluster1.service\n", "es-cluster1.service"),
    ("12:pids:/x\n1:name=systemd:/system.slice/es-cluster1.service\n0::/\n", "es-cluster1.service"),
    ("0::/user.slice/user-0.slice/user@0.service/app.slice/es-cluster1.service\n", "es-cluster1.service"),
    ("0::/system.slice/es-cluster1.service/init.scope\n", "es-cluster1.service"),
    ("0::/user.slice/user-0.slice/session-3.scope\n", ""),
    ("0::/\n", ""),
    ("2:cpu:/es-cluster1.service\n", ""),  # somebody's own hierarchy
    ("", ""),
]


@pytest.mark.parametrize(("text", "unit"), CGROUPS)
def test_the_unit_of_a_process_is_read_from_its_control_group(proc, text, unit):
    proc(7, cgroup=text)
    assert procfs.unit(7) == unit
    assert procfs.unit(8) == ""


def test_a_file_of_a_container_is_known_by_its_inode_not_by_its_path(tmp_path):
    for name in ("here", "there"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "writer.chk").touch()
    inside = 'mount --bind "$1/there" "$1/here" && exec 3>"$1/here/writer.chk" && echo up && read -r _'
    command = ["unshare", "--map-root-user", "--mount", "sh", "-c", inside, "sh", str(tmp_path)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as child:
        if not child.stdout.readline():
            pytest.skip("this computer allows no namespaces")
        assert procfs.find_writers(str(tmp_path / "here"), [child.pid]) == {}
        assert procfs.find_writers(str(tmp_path / "there"), [child.pid]) == {
            child.pid: [str(tmp_path / "there/writer.chk")]
        }
        child.kill()


def test_what_a_process_has_and_where_it_is(tmp_path):
    (tmp_path / "db" / "x").mkdir(parents=True)
    (tmp_path / "db-2").mkdir()
    (tmp_path / "db" / "chunk").touch()
    os.symlink(tmp_path / "db", tmp_path / "link")
    code = "import sys; files = [open(name, 'ab+') for name in sys.argv[1:]]; read = open('db/chunk'); "
    code += "print('up', flush=True); input()"
    command = [sys.executable, "-c", code, "db/x/writer.chk", "db-2/writer.chk"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=tmp_path) as child:
        child.stdout.readline()
        written = str(tmp_path / "db/x/writer.chk")
        assert procfs.find_writers(str(tmp_path / "link"), [os.getpid(), child.pid]) == {child.pid: [written]}
        assert procfs.find_writers(str(tmp_path / "db-3"), [child.pid]) == {}
        assert procfs.directory(child.pid) == psutil.Process(child.pid).cwd() == str(tmp_path)
        assert procfs.program(child.pid) == psutil.Process(child.pid).exe()
        assert procfs.list_ancestors(child.pid)[0] == os.getpid()
        assert procfs.is_visible(child.pid)
        child.kill()
    assert procfs.find_writers(str(tmp_path), [child.pid]) == {}
    assert (procfs.directory(child.pid), procfs.program(child.pid)) == ("", "")
    assert procfs.list_ancestors(child.pid) == []
    assert not procfs.is_visible(child.pid)


TCP = """\
  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0B00007F:0840 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 501 1 0
   1: 0B00007F:0841 0B00007F:1234 01 00000000:00000000 00:00000000 00000000     0        0 502 1 0
"""
TCP6 = """\
  sl  local_address                         remote_address                        st
   0: 00000000000000000000000000000000:0840 00000000000000000000000000000000:0000 0A 0:0 00:0 0 0 0 503 1 0
   1: 0000000000000000FFFF00000B00007F:0842 00000000000000000000000000000000:0000 0A 0:0 00:0 0 0 0 504 1 0
"""


def test_addresses_of_sockets_as_the_kernel_writes_them(proc, tmp_path, monkeypatch):
    monkeypatch.setattr(procfs.sys, "byteorder", "little")
    (tmp_path / "net" / "tcp").write_text(TCP)
    (tmp_path / "net" / "tcp6").write_text(TCP6)
    proc(7)
    for number, target in enumerate(["socket:[501]", "socket:[502]", "socket:[503]", "socket:[504]", "/dev/null"]):
        (tmp_path / "7" / "fd" / str(number)).symlink_to(target)
    assert procfs.listening([7]) == [
        (7, Endpoint("127.0.0.11", 2112)),
        (7, Endpoint("127.0.0.11", 2114)),  # an IPv4 address in an IPv6 socket
        (7, Endpoint("::", 2112)),
    ]


def test_who_listens_here():
    with socket.create_server(("127.0.61.201", 0)) as server, socket.socket() as everywhere:
        everywhere.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"lo")
        everywhere.bind(("0.0.0.0", 0))
        everywhere.listen()
        endpoint, port = Endpoint(*server.getsockname()), everywhere.getsockname()[1]
        assert (os.getpid(), endpoint) in procfs.listening([os.getpid()])
        assert procfs.find_holder(endpoint) == os.getpid()
        assert procfs.find_holder(Endpoint("127.0.61.202", port)) == os.getpid()
        assert procfs.find_holder(Endpoint("127.0.61.202", endpoint.port)) is None
        assert procfs.is_visible(os.getpid())
    assert procfs.find_holder(endpoint) is None
    assert not procfs.is_visible(0)


def test_a_file_is_later_only_beyond_a_tick_of_the_clock(tmp_path):
    path = tmp_path / "x"
    path.touch()
    os.utime(path, (100.0, 100.0))
    assert not procfs.is_later(path, 100.0)
    assert not procfs.is_later(path, 99.995)
    assert procfs.is_later(path, 99.9)
    assert not procfs.is_later(tmp_path / "absent", 0)


def test_ancestors_groups_and_searches_have_only_running_processes(proc: t.Callable[..., None]) -> None:
    for pid, fields in ((7, "S 1 7"), (8, "S 7 7"), (9, "S 8 9"), (10, "Z 7 7")):
        proc(pid, stat=f"{pid} (x) {STAT.format(start=1)}".replace("S 1 7", fields), cmdline="/absent\0")
    proc(11, stat="", environ="A=1\0overwritten by the program\0", status="Name: x\nSigIgn: 0001\n")
    assert (procfs.list_ancestors(9), procfs.list_process_group(7)) == ([8, 7], [7, 8])
    assert procfs.find(["/absent"]) == [7, 8, 9]
    assert (procfs.environment(11), procfs.ignores(11, 1), procfs.ignores(11, 15)) == ({"A": "1"}, True, False)


@pytest.mark.parametrize(("first_line", "shown"), [("# sudo\n", "sudo"), ("#!\n", "sh")])
def test_a_file_without_an_interpreter_is_no_script(
    proc: t.Callable[..., None], tmp_path: Path, first_line: str, shown: str
) -> None:
    (tmp_path / "node").write_text(first_line)
    proc(7, stat=f"7 (x) {STAT.format(start=1)}", cmdline=f"{shown}\0{tmp_path}/node\0")
    assert procfs.find([f"{tmp_path}/node"]) == []


@pytest.mark.parametrize(("flags", "writes"), [("0100000", False), ("0100001", True), ("02100002", True)])
def test_a_writer_is_known_by_the_flags_of_its_descriptor(
    proc: t.Callable[..., None], tmp_path: Path, flags: str, writes: bool
) -> None:
    proc(7, chunk="")
    (tmp_path / "7/fdinfo").mkdir()
    (tmp_path / "7/fdinfo/3").write_text(f"pos: 1\nflags: {flags}\n")
    (tmp_path / "7/fd/3").symlink_to(tmp_path / "7/chunk")
    assert list(procfs.find_writers(str(tmp_path / "7"), [7])) == ([7] if writes else [])


def test_the_holder_of_a_port_is_the_first_process_with_an_overlapping_address(monkeypatch: pytest.MonkeyPatch) -> None:
    at = Endpoint("10.0.0.1", 2113)
    monkeypatch.setattr(procfs, "listening", lambda _pids: [(8, at), (7, at)])
    asked = [at, Endpoint("0.0.0.0", 2113), Endpoint("10.0.0.2", 2113), Endpoint("10.0.0.1", 2112)]
    assert procfs.find_holders(asked) == [7, 7, None, None]


def test_a_file_of_the_very_next_tick_is_not_later(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "sysconf", lambda _name: 1)
    os.utime(tmp_path, (101, 101))
    assert not procfs.is_later(tmp_path, 100)


@pytest.mark.parametrize(
    ("host", "family", "error", "number"),
    [
        ("::1", socket.AF_INET6, OSError(errno.EADDRINUSE, ""), errno.EADDRINUSE),
        ("127.0.0.1", socket.AF_INET, OSError(), errno.EIO),
    ],
)
def test_a_port_is_tried_as_a_server_would(
    monkeypatch: pytest.MonkeyPatch, host: str, family: int, error: OSError, number: int
) -> None:
    probe = MagicMock(**{"bind.side_effect": error})
    probe.__enter__.return_value = probe
    monkeypatch.setattr(socket, "socket", {family: probe}.get)
    assert procfs.refusal(Endpoint(host, 2113)) == number
    probe.setsockopt.assert_called_once_with(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)


@pytest.mark.parametrize("number", [errno.EMFILE, errno.ENFILE, errno.ENOMEM])
def test_a_process_that_cannot_be_looked_at_is_not_one_that_has_ended(
    monkeypatch: pytest.MonkeyPatch, number: int
) -> None:
    """Else a second node would be started on the same data."""

    def fail(*_arguments: object, **_more: object) -> None:
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(procfs, "open", fail, raising=False)
    for look in (procfs.start_time, procfs.command_line, procfs.parent):
        with pytest.raises(ServiceError, match="the processes of this host cannot be read"):
            look(os.getpid())
    with pytest.raises(ServiceError):
        procfs.find(["/bin/true"])


def test_a_process_that_has_ended_has_no_start_time() -> None:
    assert procfs.start_time(2**22 + 1) is None
