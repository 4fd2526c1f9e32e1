# SPDX-License-Identifier: GPL-3.0-or-later
"""One table of refusals, for a service of Linux and one of a simulated Windows host. A refusal changes nothing."""

from __future__ import annotations

import itertools
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    EventStoreError,
    Problem,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import claim
from ansible_collections.eventstore.cluster.plugins.module_utils.service import task
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import permission
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import guard
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.service import WindowsService
from tests.doubles.database import Database
from tests.doubles.service_tasks import make_task
from tests.doubles.windows import services
from tests.integration.windows import test_registration as simulated
from tests.support.lab_site import wait_for

OWN, OTHER = "7f3c1f0e-7e53-4a8e-9a60-4bd8e0f4a1f2", "1d1ebd7c-12dc-412a-a5b2-aa387e00598c"
LAST_BYTES = itertools.count(1)


class Machine:
    """A machine with the node es1 of three, whose others do not answer. ``config`` and ``db`` are local paths."""

    ip: str
    config: Path
    db: Path
    program: Path
    db_there: str

    def run(self, state: str, **arguments: t.Any) -> tuple[str, ...]:
        """Run es_service; return the codes of its refusal, or nothing."""
        raise NotImplementedError

    def list_processes(self) -> object:
        raise NotImplementedError

    def bring(self, state: str, *, start_empty: bool = False, **cluster: t.Any) -> tuple[str, ...]:
        ports = {"es1": 2113, "es2": 1, "es3": 2}
        endpoints = [{"name": name, "host": name, "address": f"{self.ip}:{port}"} for name, port in ports.items()]
        given = {
            "name": "c",
            "endpoints": endpoints,
            "cluster_size": 3,
            "wait": 0,
            "stall": 0,
            "owner": "me",
            **cluster,
        }
        return self.run(state, cluster=given, start_empty=start_empty)

    def add_options(self, text: str) -> None:
        self.config.write_text(self.config.read_text() + text)

    def fill(self) -> None:
        made = Database(self.db, 2**20)
        made.write(5000)
        made.begin_epoch(OWN)

    def read_files(self) -> dict[Path, bytes]:
        paths = [*self.config.parent.glob(f"{self.config.name}*"), *self.db.rglob("*")]
        return {path: path.read_bytes() for path in paths if path.is_file()}


class Linux(Machine):
    def __init__(self, place: t.Any) -> None:
        self._place, self.ip, self.db, self.program = place, place.ip, place.path / "db", place.path / "eventstored"
        self.config = place.write("database.yaml", NodeIp=self.ip, ReplicationIp=self.ip, Insecure="true", Db=self.db)
        self.db_there = str(self.db)
        self.db.mkdir()

    def run(self, state: str, **arguments: t.Any) -> tuple[str, ...]:
        done = self._place.run(self._place.database(version="24.10.4", **arguments), state)
        return (*done.get("codes", ()),) or (done["msg"],) if done.get("failed") else ()

    def list_processes(self) -> object:
        return self._place.processes()


class Windows(Machine):
    def __init__(self, node: simulated.Node) -> None:
        self._node, self.ip, self.db_there = node, node.ip, simulated.DATA
        self.config, self.db = node.machine.path(simulated.CONFIG), node.machine.path(simulated.DATA)
        self.program = node.machine.path(simulated.PROGRAMS[simulated.OLD])

    def run(self, state: str, **arguments: t.Any) -> tuple[str, ...]:
        params = {name: spec.get("default") for name, spec in task.ARGUMENTS.items()} | arguments
        params |= {"name": "es", "kind": "database", "state": state, "version": simulated.OLD, "timeout": 120}
        params |= {"config": simulated.CONFIG, "executable": simulated.PROGRAMS[simulated.OLD]}
        params = make_task(params)
        try:
            WindowsService(WindowsHost(t.cast("t.Any", self._node), "one", False), params).bring_to(
                state, task.make_peers(params)
            )
        except EventStoreError as refusal:
            return refusal.codes or (str(refusal),)
        return ()

    def list_processes(self) -> object:
        return self._node.machine.read("services")


@pytest.fixture(params=["linux", "windows"])
def machine(request: pytest.FixtureRequest, tmp_path: Path) -> t.Iterator[Machine]:
    if request.param == "linux":
        yield Linux(request.getfixturevalue("place"))
        return
    node = simulated.Node(tmp_path, f"127.0.189.{next(LAST_BYTES)}")
    yield Windows(node)
    services.end_all(node.machine)


def be_held(machine: Machine) -> None:
    holds.acquire(str(machine.config), "restore", "ann@laptop:17:es1")


def lose_disk(machine: Machine) -> None:
    history_marker.note_directory(str(machine.config), machine.db_there)
    shutil.rmtree(machine.db)


def empty_note_and_disk(machine: Machine) -> None:
    history_marker.locate_directory_note(str(machine.config)).touch()
    shutil.rmtree(machine.db)


def change_db(machine: Machine) -> None:
    history_marker.note_directory(str(machine.config), machine.db_there)
    machine.config.write_text(machine.config.read_text().replace(machine.db_there, f"{machine.db_there}2"))


def be_new(machine: Machine) -> None:
    machine.add_options("ClusterSize: 3\nDiscoverViaDns: false\nGossipSeed: 127.0.0.1:1\n")
    shutil.rmtree(machine.db)


def reinstall(machine: Machine) -> None:
    history_marker.record("", str(machine.db), history_marker.make_mark("original", "26.1.0"))


def exchange_data(machine: Machine) -> None:
    for config in (str(machine.config), ""):
        history_marker.record(config, str(machine.db), history_marker.make_mark("original", "24.10.4"))


def interrupt_restore(machine: Machine) -> None:
    (machine.db / "writer.chk").unlink()
    for name in (".restore-", "before-restore-"):
        (machine.db / f"{name}20260101T000000Z").mkdir()


def make_index_the_data(machine: Machine) -> None:
    (machine.db.parent / "link").symlink_to(machine.db)
    machine.add_options(f"Index: {machine.db_there.removesuffix(machine.db.name)}link\n")


def keep(_machine: Machine) -> None:
    """Change nothing."""


@pytest.mark.parametrize(
    ("change", "state", "given", "code"),
    [
        (be_held, "started", {}, "held"),
        (be_held, "started", {"hold": "patch"}, "held"),
        (be_held, "stopped", {"hold": "patch"}, "held"),
        (be_held, "started", {"hold": "restore", "hold_owner": "me"}, "hold-lost"),
        (keep, "stopped", {"hold": "restore", "hold_owner": "me"}, "hold-lost"),
        (make_index_the_data, "started", {}, "unsafe-index"),
        (interrupt_restore, "started", {"release_hold": True}, "restore-unfinished"),
        (lose_disk, "started", {}, "data-missing"),
        (empty_note_and_disk, "started", {}, "data-missing"),
        (change_db, "started", {}, "data-left-behind"),
        (reinstall, "started", {}, "data-newer"),
        (keep, "started", {"data": {"es2": OTHER}}, "two-databases"),
        (keep, "started", {"data": {"es2": f"{OWN}/restored@then"}}, "two-databases"),
        (exchange_data, "started", {"data": {"es1": True}}, "data-exchanged"),
        (be_new, "started", {"data": {"es1": False, "es2": True}}, "start-empty"),
        (be_new, "started", {"data": {"es1": False}}, "start-empty"),
        (lose_disk, "started", {"start_empty": True}, "start-empty"),
    ],
)
def test_a_stopped_node_is_refused(machine: Machine, change: t.Any, state: str, given: t.Any, code: str) -> None:
    machine.fill()
    change(machine)
    before = machine.read_files()
    assert machine.bring(state, **given) == (code,)
    assert machine.read_files() == before
    assert not machine.list_processes()


def test_a_running_node_is_held_only_with_its_stop(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_arguments: object) -> None:
        raise ServiceError.of(Problem("claim-blocked", "not stopped", ""))

    config = str(machine.config)
    if isinstance(machine, Linux):  # its stand-in makes no database
        machine.fill()
    assert machine.bring("started") == ()
    wait_for(lambda: any((machine.db / "writer.chk").read_bytes()))  # an empty log may be left behind
    running = machine.list_processes()

    before = machine.config.read_text()
    change_db(machine)
    assert machine.bring("restarted", override="c") == ("data-left-behind",)
    machine.config.write_text(before)

    aside = machine.program.rename(machine.program.with_name("aside"))
    assert machine.bring("stopped", hold="patch", override="c") == ("cannot-start",)
    aside.rename(machine.program)

    with monkeypatch.context() as patch:
        patch.setattr(permission.ClusterPermission, "decide", lambda _self: None)
        patch.setattr(permission.ClusterPermission, "confirm", refuse)
        patch.setattr(guard.Claimed, "_attempt", lambda *_arguments: claim.Attempt(claim.BLOCKED))
        patch.setattr(guard, "LONGEST_PAUSE_S", 0)
        assert machine.bring("stopped", hold="patch") == ("claim-blocked",)
    assert (holds.read_hold(config), machine.list_processes()) == (None, running)

    assert machine.bring("stopped", hold="patch", override="c", hold_arguments={"a": "1"}) == ()
    hold = holds.read_hold(config)
    assert hold
    assert (hold.operation, hold.owner, hold.arguments) == ("patch", "me", {"a": "1"})
    if isinstance(machine, Windows):
        assert history_marker.read_directory(config) == machine.db_there
    history_marker.locate_directory_note(config).write_text("")  # by hand
    holds.note_restore(config, "b@1")
    assert machine.bring("started", release_hold=True) == ()
    assert holds.read(config) == holds.Unfinished()
    assert history_marker.read_directory(config) == machine.db_there


def test_a_windows_node_that_exits_before_net_start_returns_is_started_again(tmp_path: Path) -> None:
    node = simulated.Node(tmp_path, f"127.0.189.{next(LAST_BYTES)}")
    node.set(slow_start=True)
    try:
        for state in ("started", "stopped"):
            node.bring(state, timeout=120)
        (node.machine.path(simulated.DATA) / "truncate.chk").write_bytes(bytes(8))
        assert node.bring("started", timeout=120)["status"] == "RUNNING"
        assert (node.machine.folder / "ran.jsonl").read_text().count('["start", ') > 2
    finally:
        services.end_all(node.machine)
