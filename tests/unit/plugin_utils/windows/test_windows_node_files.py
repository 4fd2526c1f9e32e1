# SPDX-License-Identifier: GPL-3.0-or-later
"""What is not fetched from a Windows host, to save time, must not switch a condition of the start off."""

from __future__ import annotations

import base64
import contextlib
import functools
import typing as t
from pathlib import Path

import pytest

pytest.importorskip("tree_sitter_powershell")  # it needs Python 3.10

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import (
    StartingNode,
    StartReason,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import servers
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.admission import (
    WindowsNodeFiles,
    describe_nodes,
    refuse_foreign_start,
)
from tests.doubles.database import Database
from tests.doubles.service_tasks import make_client
from tests.doubles.windows.machine import Machine
from tests.integration.windows.direct import Direct
from tests.unit.plugin_utils.windows.in_memory import MemoryHost

CONFIG = "c:\\es\\database.yaml"
ENDPOINTS = [{"name": f"n{number}", "address": f"10.0.0.{number}:2113"} for number in (1, 2)]


def look(folder: Path, occasion: StartReason, db: str = "c:\\db", *, runs: bool = False, **seen: t.Any) -> StartingNode:
    effective = servers.parse_options(
        "database", "4.1.4", f"IntIp: 10.0.0.1\nExtIp: 10.0.0.1\nClusterSize: 3\nDb: {db}\n", CONFIG
    )
    files = servers.Files(effective, {}, {CONFIG: servers.Node(frozenset(), frozenset(), 3, effective)})
    peers = make_client({"name": "c", "endpoints": ENDPOINTS, "data": seen})
    with contextlib.ExitStack() as opened:
        node_files = WindowsNodeFiles(Direct(Machine(folder)).host(), files, peers, opened)
        node_files.in_use = frozenset({peers.targets[0].address} if runs else ())
        (node,) = node_files.look(occasion)
    return node


@pytest.mark.parametrize("runs", [True, False])
def test_a_node_that_is_down_below_a_running_manager_is_compared_before_the_restart(tmp_path: Path, runs: bool) -> None:
    assert look(tmp_path, StartReason.RESTART, runs=runs).runs is runs


def test_the_node_of_a_new_cluster_is_known_with_its_options(tmp_path: Path) -> None:
    assert look(tmp_path, StartReason.START, n1=False, n2=False).place.effective


@pytest.mark.parametrize("has_data", [True, False])
def test_with_a_relative_db_preflight_says_whether_a_node_is_new(tmp_path: Path, has_data: bool) -> None:
    assert look(tmp_path, StartReason.START, "data", n1=has_data, n2=True).is_new is not has_data


# -- the records and the data, on a host that keeps its files ----------------------------------------------------------

DB, IN_MEMORY, RELATIVE = "Db: d:\\db", "Db: d:\\db\nMemDb: true", "Db: data\nIndex: d:\\index"
NOTE, HOLD, MARKS, MARK = f"{CONFIG}.data", f"{CONFIG}.hold", f"{CONFIG}.history", "d:\\db\\log-history"
POSITION = (900).to_bytes(8, "little")
DATA, NOTED = {"d:\\db\\writer.chk": POSITION}, {NOTE: b"d:\\db\n"}
RESTORED = b"a" * 32 + b" restored 4.1.4\n"
NEW = {"data": {"n1": False, "n2": False}}
Content = dict[str, bytes]


@functools.cache
def plan_files(options: str) -> servers.Files:
    effective = servers.parse_options("database", "4.1.4", f"IntIp: 10.0.0.1\nExtIp: 10.0.0.1\n{options}\n", CONFIG)
    return servers.Files(effective, {}, {CONFIG: servers.Node(frozenset(), frozenset(), 1, effective)})


@contextlib.contextmanager
def open_files(host: MemoryHost, options: str = DB, **cluster: t.Any) -> t.Iterator[WindowsNodeFiles]:
    host.add_directories("c:\\es")
    peers = make_client({"name": "c", "owner": "me", "endpoints": ENDPOINTS, **cluster}) if cluster else None
    with contextlib.ExitStack() as opened:
        yield WindowsNodeFiles(host, plan_files(options) if options else servers.Files(), peers, opened)


@pytest.mark.parametrize(
    ("occasion", "cluster", "held"),
    [
        (StartReason.START, {}, [True]),
        (StartReason.START, NEW, [False]),
        (StartReason.RESTART, NEW, [True]),
        (StartReason.RUNNING, {}, []),
        (StartReason.RUNNING, {"hold": "restore"}, [True]),
        (StartReason.RUNNING, {"release_hold": True}, [True]),
    ],
)
def test_a_hold_is_read_unless_preflight_has_just_done_so(
    occasion: StartReason, cluster: dict[str, t.Any], held: list[bool]
) -> None:
    with open_files(MemoryHost({HOLD: b""}), **cluster) as files:
        assert [bool(node.hold) for node in files.look(occasion)] == held


def test_a_manager_without_nodes_has_no_records_to_wait_for() -> None:
    with open_files(MemoryHost(), "") as files:
        assert (files.look(StartReason.START), files.is_mirrored) == ([], False)


@pytest.mark.parametrize(
    ("content", "codes"),
    [
        ({}, []),
        ({**DATA, **NOTED}, []),
        (NOTED, ["data-missing"]),
        ({NOTE: b""}, ["data-missing"]),
        ({NOTE: b"d:\\old", "d:\\old\\writer.chk": POSITION}, ["data-left-behind"]),
        ({"d:\\db\\index\\mine.txt": b""}, ["unsafe-index"]),
    ],
)
def test_what_a_start_would_lose_is_found(content: Content, codes: list[str]) -> None:
    host = MemoryHost(content)
    with open_files(host) as files:
        (node,) = files.look(StartReason.START)
        host.calls.clear()
        assert (files.look(StartReason.START), host.calls) == ([node], [])  # the start goes by what was decided on
    assert ([problem.code for problem in (*node.losses, *node.index_faults)], node.runs) == (codes, False)


@pytest.mark.parametrize(("options", "is_new"), [(IN_MEMORY, False), (RELATIVE, True)])
def test_a_node_in_memory_is_never_new(options: str, is_new: bool) -> None:
    with open_files(MemoryHost(), options, **NEW) as files:
        assert files.look(StartReason.START)[0].is_new is is_new


def test_a_node_is_not_new_because_another_one_is() -> None:
    with open_files(MemoryHost(), RELATIVE, data={"n1": True, "n2": False}) as files:
        assert not files.look(StartReason.START)[0].is_new


def test_a_node_with_unreadable_data_can_be_held() -> None:
    host = MemoryHost(DATA)
    host.errors["EsEntries", "d:\\db"] = 1392
    with open_files(host) as files:
        (node,) = files.look(StartReason.HOLD)
        holds.acquire(node.place.config, "restore", "me")
        assert files.look(StartReason.HOLD)[0].hold
        files.save()
    assert (node.runs, b'"restore"' in host.files[HOLD]) == (True, True)


@pytest.mark.parametrize(
    ("content", "history", "is_written"),
    [
        ({}, "original", False),
        ({}, "restored", True),
        ({MARKS: RESTORED}, "original", True),
        ({MARK: RESTORED}, "original", True),
    ],
)
def test_a_marker_is_written_unless_its_absence_says_the_same(content: Content, history: str, is_written: bool) -> None:
    host, line = MemoryHost({**DATA, **content}), f"{'b' * 32} {history} 4.1.4\n"
    with open_files(host) as files:
        place = files.look(StartReason.START)[0].place
        history_marker.record(place.config, place.db, history_marker.Mark(*line.split()))
        files.save()
    assert host.files.get(MARK) == host.files.get(MARKS) == (line.encode() if is_written else None)


def test_data_that_go_aside_are_kept_with_their_marker() -> None:
    host = MemoryHost({**DATA, MARK: RESTORED})
    host.answers["EsProbeWriter"] = "OK"
    with open_files(host) as files:
        aside = files.put_aside(files.look(StartReason.START)[0].place)
        files.save()
    assert host.files == {f"{aside}\\writer.chk": POSITION, f"{aside}\\log-history": RESTORED}


def test_data_that_replace_unmarked_ones_get_their_marker() -> None:
    host = MemoryHost(DATA)
    host.answers["EsProbeWriter"] = "OK"
    with open_files(host) as files:
        place = files.look(StartReason.START)[0].place
        files.save()
        files.put_aside(place)
        Path(place.db, "log-history").write_bytes(RESTORED)
        files.save()
    assert host.files[MARK] == RESTORED


@pytest.mark.parametrize("content", [DATA, {}])
def test_only_a_directory_with_a_database_is_noted_and_only_once(content: Content) -> None:
    host = MemoryHost(content)
    with open_files(host) as files:
        files.note(files.look(StartReason.START)[0].place)
        files.save()
        assert host.files == ({**DATA, **NOTED} if content else {})
        host.changed.clear()
        files.note_running()
    assert host.changed == []


@pytest.mark.parametrize(
    ("options", "cluster", "noted"), [(DB, {}, NOTED), (DB, NEW, NOTED), (IN_MEMORY, {}, {}), (RELATIVE, {}, {})]
)
def test_the_database_that_a_start_has_made_is_noted(options: str, cluster: dict[str, t.Any], noted: Content) -> None:
    host = MemoryHost()
    with open_files(host, options, **cluster) as files:
        files.look(StartReason.START)
        host.add(DATA)
        files.note_running()
    assert host.files == {**DATA, **noted}


@pytest.mark.parametrize("is_dry_run", [True, False])
def test_of_a_removed_service_only_the_note_of_its_directory_is_deleted(is_dry_run: bool) -> None:
    host = MemoryHost({**DATA, **NOTED, MARKS: RESTORED, HOLD: b""}, is_dry_run=is_dry_run)
    with open_files(host) as files:
        files.forget()
    assert host.changed == ([] if is_dry_run else [NOTE])


def test_a_foreign_service_does_not_get_a_held_node() -> None:
    params = {"name": "es", "version": "4.1.4", "kind": "database", "start_empty": False}
    with pytest.raises(ServiceError, match="is held"):
        refuse_foreign_start(MemoryHost({HOLD: b""}), params, None, plan_files(DB), is_stopped=False)


# -- what preflight reports --------------------------------------------------------------------------------------------


def describe(
    content: Content, writer: bytes | None = POSITION, *, is_operation: bool = False, **machine: t.Any
) -> dict[str, t.Any]:
    checkpoints = {"writer.chk": writer and base64.b64encode(writer).decode(), "epoch.chk": None}
    facts = {"has_data": writer is not None, "checkpoints": checkpoints}
    machine["nodes"] = [{"config": CONFIG, "options": {"Db": "d:\\db"}}]
    describe_nodes(MemoryHost(content), t.cast("t.Any", machine), [facts], is_operation=is_operation)
    del facts["checkpoints"]
    return facts


def test_a_node_whose_data_are_gone_is_not_reported_as_new() -> None:
    assert describe({}, None) == {"has_data": False}
    assert describe({**NOTED, "d:\\db\\chunk-000000.000000": b""}, None, is_operation=True) == {"has_data": None}


def test_only_events_that_are_to_be_kept_have_a_history() -> None:
    assert describe(NOTED) == {"has_data": True, "database": "", "log_end": 900, "epoch": -1, "history": "original"}
    assert "history" not in describe({}, bytes(8))
    assert describe(NOTED, start_empty=True) == {"has_data": True}


@pytest.mark.parametrize(("content", "is_operation"), [({}, True), ({HOLD: b""}, False), ({MARK: RESTORED}, False)])
def test_around_an_operation_the_database_and_an_unfinished_restore_are_reported(
    tmp_path: Path, content: Content, is_operation: bool
) -> None:
    database = Database(tmp_path)
    database.begin_epoch("first")
    found = {"d:\\db\\chunk-000000.000000": database.chunk(0).read_bytes(), f"{CONFIG}.restore": b"monday\n\n"}
    facts = describe({**found, **content}, is_operation=is_operation)
    assert (facts["database"], facts["restore"], "hold" in facts) == ("first", "monday", HOLD in content)


def test_a_relative_index_is_not_looked_for_on_the_host() -> None:
    with open_files(MemoryHost(), "Db: d:\\db\nIndex: index\n") as files:
        assert files.look(StartReason.START)[0].place.index.startswith("index")


@pytest.mark.parametrize(("config", "is_held"), [({}, True), ({CONFIG: DB.encode()}, False)])
def test_the_copy_of_a_hold_counts_only_for_a_removed_node(config: Content, is_held: bool) -> None:
    copy = {f"{HOLD}-copy": b'{"operation": "migrate", "owner": "ann", "since": "noon"}'}
    with open_files(MemoryHost({**copy, **NOTED, **config})) as files:
        (node,) = files.look(StartReason.START)
        assert holds.outlasts_service(node.place.config) is is_held
