# SPDX-License-Identifier: GPL-3.0-or-later
"""Without systemd, a service is the process in its pid file, and no other gets a signal. No process runs."""

from __future__ import annotations

import contextlib
import grp
import io
import json
import os
import pwd
import signal
import typing as t
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import accounts, procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import daemon, systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.daemon import ProcessProvider, Record
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome
from tests.doubles.waited_time import WaitedTime

ARGV = ("/opt/es/node", "--config", "/etc/es.yaml")


class Host:
    """``running``: pid -> start time. ``alike``: pid -> parent, of the processes with the service's command line."""

    def __init__(self, root: Path) -> None:
        self.root, self.pid_file, self.running = root, root / "es.pid", {7: 100, 8: 200}
        self.alike: dict[int, int] = {}
        self.signals: list[object] = []
        self.launches: list[dict[str, t.Any]] = []

    def provide(self, **changes: t.Any) -> ProcessProvider:
        return ProcessProvider(replace(Definition("es", "database", ARGV, run_dir=self.root), **changes))

    def record(self, **changes: t.Any) -> None:
        self.pid_file.write_text(json.dumps({"pid": 7, "start_time": 100, "boot_id": "now", "argv": ARGV, **changes}))

    def launch(self, _argv: t.Sequence[str], **how: t.Any) -> SimpleNamespace:
        self.launches.append(how)
        how["stdout"].write(b"up\n")
        return SimpleNamespace(pid=7, stdin=contextlib.nullcontext(how.setdefault("input", io.BytesIO())))


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host(tmp_path)
    monkeypatch.setattr(procfs, "boot_id", lambda: "now")
    monkeypatch.setattr(procfs, "start_time", made.running.get)
    monkeypatch.setattr(procfs, "parent", made.alike.get)
    monkeypatch.setattr(procfs, "find", lambda _argv: list(made.alike))
    monkeypatch.setattr(os, "kill", lambda *sent: made.signals.append(sent))
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    monkeypatch.setattr(daemon, "Program", made.launch)
    return made


@pytest.mark.parametrize(
    ("record", "alike", "pid"),
    [
        ({}, {8: 1}, 7),
        ({"start_time": 99}, {}, None),
        ({"boot_id": "earlier"}, {}, None),
        ({"pid": "damaged"}, {8: 1}, 8),
        ({"pid": 9}, {8: 2**22 + 1}, None),
    ],
)
def test_only_the_process_of_the_service_is_stopped(
    host: Host, record: dict[str, t.Any], alike: dict[int, int], pid: int | None
) -> None:
    host.record(**record)
    host.alike.update(alike)
    host.provide().stop()
    assert (host.provide().status(), host.signals) == (("running", [(pid, signal.SIGTERM)]) if pid else ("stopped", []))
    assert host.provide(argv=()).is_active() == (pid == 7)


def test_adoption_replaces_no_record_of_a_running_process(host: Host) -> None:
    host.provide().adopt(7)
    host.provide().adopt(8)
    assert host.provide().pid() == 7
    del host.running[7]
    host.provide().adopt(8)
    assert host.provide().pid() == 8


def test_a_stop_is_recorded_for_the_restarter(host: Host) -> None:
    host.provide().cancel_restart()
    host.record()
    host.provide().cancel_restart()
    assert Record.read(host.pid_file) == Record(7, 100, "now", ARGV, is_stopped=True)


def test_only_a_real_removal_deletes_the_pid_file(host: Host) -> None:
    def install(present: bool | None, check: bool = False) -> tuple[bool, bool]:
        result = ServiceOutcome()
        host.provide().install(result, present=present, is_dry_run=check)
        return result.changed, host.pid_file.exists()

    host.record()
    assert [install(True), install(None), install(False, check=True)] == [(False, True), (False, True), (True, True)]
    assert [install(False), install(False)] == [(True, False), (False, False)]
    host.record()
    removing = SimpleNamespace(change=lambda *_diff: host.pid_file.unlink())  # someone else is faster
    host.provide().install(removing, present=False, is_dry_run=False)


def test_one_run_at_a_time_works_on_a_service(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    clock, provider = WaitedTime(monkeypatch), host.provide(run_dir=host.root / "run", timeout_s=2)
    with provider.lock(create=False):
        assert os.listdir(host.root) == []
    with provider.lock(create=True), pytest.raises(ServiceError, match="another run"), provider.lock(create=False):
        pass
    with host.provide(run_dir=host.root / "run", kind="manager").lock(create=False):
        assert (clock.now, os.listdir(host.root / "run")) == (2, ["es.lock"])


def test_a_process_that_systemd_would_restart_is_reported(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(systemd, "unit_of", {7: "", 8: "other.service"}.get)
    monkeypatch.setattr(procfs, "describe", str)
    (found,) = host.provide().find_contradictions([7, 8])
    assert "8 as other.service" in found


@pytest.mark.parametrize(
    ("uid", "user", "check", "obstacles"),
    [(0, "root", False, 0), (0, "ann", False, 1), (0, "ann", True, 0), (5, "ann", False, 0), (5, "root", True, 1)],
)
def test_an_account_that_cannot_be_used_is_an_obstacle(
    host: Host, monkeypatch: pytest.MonkeyPatch, uid: int, user: str, check: bool, obstacles: int
) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: uid)
    monkeypatch.setattr(accounts, "get_user_name", lambda _uid: "ann")
    monkeypatch.setattr(pwd, "getpwnam", {"root": None}.__getitem__)
    assert len(host.provide(user=user).obstacles(is_dry_run=check)) == obstacles


@pytest.mark.parametrize(
    ("record", "directory", "reason"),
    [
        ({}, "/opt/es", ""),
        ({}, "/old", "it runs in /old"),
        ({"pid": "damaged"}, "", ""),
        ({"pid": 8, "argv": ["/old"]}, "", ""),
        ({"argv": ["/old"]}, "", "started as /old"),
        ({"argv": ARGV[:1]}, "", "other arguments"),
    ],
)
def test_another_command_or_directory_requires_a_restart(
    host: Host, monkeypatch: pytest.MonkeyPatch, record: dict[str, t.Any], directory: str, reason: str
) -> None:
    monkeypatch.setattr(procfs, "directory", lambda _pid: directory)
    host.record(**record)
    assert [reason in each for each in host.provide().reasons(7)] == ([True] if reason else [])


def test_a_node_gets_a_restarter_that_checks_its_hold_unless_it_exits_at_once(host: Host) -> None:
    host.provide().start()
    assert [launch["start_new_session"] for launch in host.launches] == [True, True]
    assert b"$1.hold" in host.launches[1]["input"].getvalue()
    host.running.clear()
    host.provide().start()
    assert len(host.launches) == 3


def test_the_output_is_rotated_only_when_it_is_too_long(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(daemon, "MAX_OUTPUT_BYTES", 3)
    provider = host.provide(kind="manager")
    for text in ("up\n", "up\nup\n", "up\n"):
        provider.start()
        assert ((host.root / "es.out").read_text(), provider.output()) == (text, "up")
    assert (host.root / "es.out.1").read_text() == "up\nup\n"


@pytest.mark.parametrize(("uid", "group", "owner"), [(0, None, (5, 6)), (0, "staff", (5, 9)), (5, None, (None, None))])
def test_root_starts_a_node_under_its_account(
    host: Host, monkeypatch: pytest.MonkeyPatch, uid: int, group: str | None, owner: object
) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: uid)
    monkeypatch.setattr(daemon, "open_own", os.open)
    monkeypatch.setattr(pwd, "getpwnam", {"ann": pwd.struct_passwd(("ann", "", 5, 6, "", "/home/ann", ""))}.get)
    monkeypatch.setattr(grp, "getgrnam", {"staff": SimpleNamespace(gr_gid=9)}.get)
    host.running.clear()
    host.provide(user="ann", group=group).start()
    assert (host.launches[0].get("user"), host.launches[0].get("group")) == owner
