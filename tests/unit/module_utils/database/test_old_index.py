# SPDX-License-Identifier: GPL-3.0-or-later
"""No version starts with an index that it misreads, and a failed host gets its own index back."""

from __future__ import annotations

import errno
import itertools
import shutil
import subprocess
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import gate, history_marker, old_index
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import host_files
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling.control import Control
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining.upgrade import StagedFiles, Upgrade
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.readiness import Readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome
from lab.node import index as stand_in
from tests.doubles.old_index import make_index, read_files, write_files

OLD, NEW = make_index(1), make_index(3, number=2)
ASIDE = "replaced-by-upgrade"


@pytest.fixture
def index(tmp_path: Path) -> Path:
    write_files(tmp_path / "index", OLD)
    return tmp_path / "index"


def make_place(index: Path) -> SimpleNamespace:
    return SimpleNamespace(name="a", config="", db=str(index.parent), index=str(index), in_memory=False, effective=None)


def make_upgrade(index: Path, start: str, end: str, *, revive: bool = True, previous: object = None) -> Upgrade:
    node = make_place(index)
    definition = SimpleNamespace(name="es", timeout_s=0)
    running = Mock(effective=None, list_planned_nodes=lambda: [node], definition=definition, node_commands=[])
    return Upgrade(running, t.cast("t.Any", previous or Mock()), StagedFiles(start, end, ()), revive=revive)


def change(index: Path, start: str, end: str, *, fails: bool = False, revive: bool = True) -> dict[str, object]:
    """Restart a node in another version, which builds an index if it has none. Return what each step has found."""
    found: dict[str, object] = {}

    def run(_result: ServiceOutcome) -> None:
        found["new start"] = read_files(index)
        if not found["new start"]:
            write_files(index, NEW)
        if fails:
            raise ServiceError("it exited")

    previous = Mock(
        install=lambda *_result, **_how: found.update({"old install": read_files(index)}),
        start=lambda _result: found.update({"old start": read_files(index)}),
    )
    upgrade = make_upgrade(index, start, end, revive=revive, previous=previous)
    vars(upgrade).update(start=run, stop=Mock(), verify=Mock())
    try:
        upgrade.begin(ServiceOutcome(), Mock(find_leader_version=str))
    except ServiceError as error:
        found["error"] = str(error)
    return found


@pytest.mark.parametrize(
    ("start", "end", "table_format", "is_rebuilt"),
    [
        ("3.4.0", "3.9.4", 1, True),
        ("3.4.0", "4.0.3", 1, True),
        ("3.9.3", "3.9.4", 1, True),
        ("3.9.3", "3.9.4", 2, False),
        ("3.9.4", "4.0.3", 3, True),
        ("4.0.3", "3.9.4", 3, True),
        ("4.0.2", "4.0.3", 3, False),
        ("4.0.3", "4.1.4", 3, False),
        ("5.0.11", "20.10.6", 1, False),
        ("5.0.11", "22.10.5", 1, True),
        ("5.0.11", "22.10.5", 4, False),
        ("20.10.6", "21.10.11", 1, True),
        ("24.10.14", "26.0.4", 4, False),
        ("22.10.5", "22.10.5", 1, False),
    ],
)
def test_an_index_is_rebuilt_only_where_it_would_be_misread(tmp_path, start, end, table_format, is_rebuilt) -> None:
    files = make_index(table_format)
    write_files(tmp_path / "index", files)
    assert change(tmp_path / "index", start, end) == {"new start": {} if is_rebuilt else files}
    assert read_files(tmp_path / "index" / ASIDE) == (files if is_rebuilt else {})


def test_the_stand_in_of_22_10_starts_only_after_that(index: Path) -> None:
    assert stand_in.is_fatal(index, "22.10.5")
    change(index, "5.0.11", "22.10.5")
    assert not stand_in.is_fatal(index, "22.10.5")


def test_a_failed_host_gets_its_index_back_once_the_new_version_cannot_start(index: Path) -> None:
    found = change(index, "3.4.0", "3.9.4", fails=True)
    assert (found["old install"], found["old start"], (index / ASIDE).exists()) == ({}, OLD, False)
    assert "3.4.0 runs again" in str(found["error"])


def test_a_node_without_tables_does_not_go_back_with_those_of_the_new_version(tmp_path: Path) -> None:
    assert change(tmp_path / "index", "3.9.4", "4.0.3", fails=True)["old start"] == {}


def test_a_host_that_stays_stopped_in_the_new_version_keeps_the_old_index_aside(index: Path) -> None:
    change(index, "3.4.0", "4.0.3", fails=True, revive=False)
    assert (read_files(index), read_files(index / ASIDE)) == (NEW, OLD)


def test_the_index_of_an_earlier_run_is_replaced_and_never_put_back(index: Path) -> None:
    write_files(index / ASIDE, make_index(1, number=9))
    assert change(index, "3.4.0", "3.9.4", fails=True)["old start"] == OLD
    (index / ASIDE).mkdir()
    for name in OLD:
        (index / name).rename(index / ASIDE / name)
    assert change(index, "3.4.0", "3.9.4", fails=True)["old start"] == {}


@pytest.mark.parametrize("moves", range(4))
def test_a_killed_run_leaves_a_whole_index_or_no_map(index: Path, monkeypatch: pytest.MonkeyPatch, moves: int) -> None:
    move, count = gate.move, itertools.count()

    def move_or_die(source: Path, target: Path) -> Path:
        if next(count) == moves:
            raise KeyboardInterrupt
        return move(source, target)

    monkeypatch.setattr(gate, "move", move_or_die)
    with pytest.raises(KeyboardInterrupt):
        change(index, "3.4.0", "3.9.4", fails=True)
    assert read_files(index) == OLD or "indexmap" not in read_files(index)
    assert change(index, "3.4.0", "3.9.4") == {"new start": {}}


def test_an_index_that_a_process_has_open_stays(index: Path) -> None:
    with (
        (index / "indexmap").open("ab") as stream,
        subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, stdout=stream),
    ):
        found = change(index, "3.4.0", "3.9.4")
    assert ("new start" in found, found["old start"]) == (False, OLD)
    assert "is used by process" in str(found["error"])


def test_a_link_in_place_of_the_subdirectory_does_not_lose_other_files(index: Path, tmp_path: Path) -> None:
    write_files(tmp_path / "other", NEW)
    (index / ASIDE).symlink_to(tmp_path / "other")
    assert not old_index.remove_old([str(index)], is_dry_run=False)
    assert "new start" not in change(index, "3.4.0", "3.9.4")
    assert (read_files(tmp_path / "other"), read_files(index)) == (NEW, OLD)


@pytest.mark.parametrize(("looks", "is_up"), [(5, True), (10**6, False)])
def test_a_node_up_to_5_is_waited_for_while_it_indexes(index: Path, looks: int, is_up: bool) -> None:
    states = itertools.chain(itertools.repeat("initializing", looks), itertools.repeat("unknown"))
    upgrade = make_upgrade(index, "3.4.0", "4.0.3")
    running: t.Any = upgrade.running
    running.inspect = lambda _node: Readiness(answer={"version": "", "state": next(states)})
    work = itertools.chain(range(20), itertools.repeat(20))
    permitted = Mock()
    vars(upgrade).update(measure_work=work.__next__, check_crash_loop=str, _permitted=permitted)
    if is_up:
        upgrade.verify()
        assert (next(work), permitted.renew.call_count) == (10, 6)
    else:
        with pytest.raises(ServiceError, match="the node is initializing"):
            upgrade.verify()


def test_the_end_of_an_upgrade_removes_only_the_old_index(index: Path) -> None:
    change(index, "3.4.0", "3.9.4")
    (index / ASIDE / "notes.txt").write_bytes(b"of the operator")
    arguments = (index.parent / "note", "", [str(index)])
    assert host_files.replace(*arguments, check=True)
    assert read_files(index / ASIDE).keys() > OLD.keys()
    assert [host_files.replace(*arguments, check=False) for _run in range(2)] == [True, False]
    assert (read_files(index), list(read_files(index / ASIDE))) == (NEW, ["notes.txt"])


def test_the_dry_run_gives_time_and_space(index: Path) -> None:
    """Tables with 630 million entries, as sparse files."""
    with (index / min(OLD)).open("ab") as table, (index.parent / "chunk-000000.000001").open("wb") as chunk:
        table.truncate(630_000_000 * 16)
        chunk.truncate(200 * 2**30)
    found = old_index.try_survey(str(index.parent), str(index))
    assert found["free"] == pytest.approx(shutil.disk_usage(index).free, abs=2**30)
    found["free"] = 40 * 2**30
    lines, warnings = old_index.describe_rebuilds("3.4.0", "3.9.4", {"es1/a": found, "es1/b": found})
    assert lines[0].endswith("about 3 h 4 min, and up to 28.2 GiB more on its disk (40.0 GiB free)")
    assert [warning.partition(" may fill up")[0] for warning in warnings] == ["The disk of the index of es1/b"]
    assert old_index.describe_rebuilds("4.1.4", "5.0.11", {"es1/a": found}) == ([], [])


def test_an_index_that_cannot_be_read_is_not_taken_for_none(tmp_path: Path) -> None:
    (tmp_path / "index/indexmap").mkdir(parents=True)
    found = old_index.try_survey(str(tmp_path), str(tmp_path / "index"))
    (warning,) = old_index.describe_rebuilds("5.0.11", "22.10.5", {"es1/a": found})[1]
    assert "es1/a may have to rebuild its index for 22.10.5, at an unknown cost" in warning
    assert "new start" not in change(tmp_path / "index", "5.0.11", "22.10.5")


@pytest.mark.parametrize("moves", range(2))
def test_a_move_that_fails_halfway_is_undone(index: Path, monkeypatch: pytest.MonkeyPatch, moves: int) -> None:
    move, count = gate.move, itertools.count()

    def move_or_fail(source: Path, target: Path) -> Path:
        if next(count) == moves:
            raise OSError(errno.ENOSPC, "No space left on device")
        return move(source, target)

    monkeypatch.setattr(gate, "move", move_or_fail)
    assert change(index, "3.4.0", "3.9.4")["old start"] == OLD


def test_a_copy_that_the_operator_has_made_before_the_upgrade_stays(index: Path) -> None:
    copies = [index / "before-upgrade", index.parent / "before-upgrade"]
    for copy in copies:
        write_files(copy, OLD)
    change(index, "3.4.0", "3.9.4")
    old_index.remove_old([str(index)], is_dry_run=False)
    gate.remove_database(index.parent)
    assert list(map(read_files, copies)) == [OLD, OLD]


def test_the_index_of_a_current_version_is_not_read(tmp_path: Path) -> None:
    (tmp_path / "index/indexmap").mkdir(parents=True)
    make_upgrade(tmp_path / "index", "24.10.14", "26.0.4").go(ServiceOutcome())
    assert [path.name for path in (tmp_path / "index").iterdir()] == ["indexmap"]


@pytest.mark.parametrize("linked", ["index", f"index/{ASIDE}"])
def test_a_link_that_would_prevent_the_move_is_found_before_the_stop(tmp_path: Path, linked: str) -> None:
    index = tmp_path / "db/index"
    (tmp_path / "ssd").mkdir()
    (tmp_path / "db" / linked).parent.mkdir(parents=True)
    (tmp_path / "db" / linked).symlink_to(tmp_path / "ssd")
    (tmp_path / "db").chmod(0o777)
    write_files(index, OLD)
    nodes = {"es1/a": old_index.try_survey(str(index.parent), str(index))}
    (obstacle,) = old_index.list_obstacles("3.4.0", "4.0.3", nodes)
    assert obstacle.startswith("The index of es1/a cannot be set aside")
    assert "link" in obstacle
    assert old_index.list_obstacles("4.1.4", "5.0.11", nodes) == []


def mark(index: Path, version: str) -> None:
    history_marker.record("", str(index.parent), history_marker.make_mark("original", version))


def start(index: Path, version: str, *, is_dry_run: bool = False) -> ServiceOutcome:
    """Start a node without an upgrade, as far as the point at which its process would begin."""
    running = Mock(effective=None, places=lambda: [make_place(index)])
    running.options.version, running.definition.is_foreign = version, False
    control, result = Control(running, is_dry_run=is_dry_run), ServiceOutcome()
    vars(control).update(_let_in=Mock(side_effect=InterruptedError))
    with pytest.raises(InterruptedError):
        control.start(result)
    return result


@pytest.mark.parametrize(
    ("last", "version", "is_kept"),
    [("3.4.0", "3.9.4", False), ("4.0.3", "3.9.4", False), ("3.4.0", "3.4.0", True), ("4.1.4", "5.0.11", True)],
)
def test_a_start_on_the_data_of_another_version_needs_no_upgrade_for_that(index, last, version, is_kept) -> None:
    mark(index, last)
    assert (len(start(index, version, is_dry_run=True).warnings), read_files(index)) == (not is_kept, OLD)
    assert len(start(index, version).warnings) == (not is_kept)
    assert (read_files(index), read_files(index / ASIDE)) == ((OLD, {}) if is_kept else ({}, OLD))


def test_the_start_of_a_rollback_keeps_the_index_that_was_put_back(index: Path) -> None:
    mark(index, "3.9.4")
    upgrade = make_upgrade(index, "3.9.4", "4.0.3")
    upgrade.go(ServiceOutcome())
    mark(index, "4.0.3")
    upgrade.back(ServiceOutcome())
    upgrade.restore_data()
    assert (start(index, "3.9.4").warnings, read_files(index)) == ([], OLD)


@pytest.mark.parametrize(("start", "end"), [("3.4.0", "3.9.4"), ("3.9.4", "4.0.3")])
def test_a_node_that_was_upgraded_without_a_rebuild_is_named(index: Path, start: str, end: str) -> None:
    def list_named(directory: Path) -> list[str]:
        nodes = {"es1/a": old_index.try_survey(str(index.parent), str(directory))}
        return [warning.split()[0] for warning in old_index.warn_of_kept(start, end, nodes)]

    assert (list_named(index), list_named(index.parent / "absent")) == (["es1/a"], [])
    change(index, start, end)
    assert (read_files(index), list_named(index)) == (NEW, [])
