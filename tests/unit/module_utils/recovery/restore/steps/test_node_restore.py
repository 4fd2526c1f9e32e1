# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restore checks before it replaces or deletes data, and what it leaves alone. No server is asked."""

from __future__ import annotations

import os
import shutil
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import election, query
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    EventStoreError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    data_directory,
    disk,
    exchange,
    history_marker,
    identity,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import keys, mounts
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import blueprint, open_files
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import node_restore
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.doubles import restored_node
from tests.doubles.corruption import flip, point, read_position
from tests.doubles.database import TABLE, Database, back_up
from tests.doubles.gossip import answers
from tests.unit.module_utils.database.listings import sort_listings

FIRST, SECOND = "chunk-000000.000000", "chunk-000001.000000"
HISTORY, OTHER = "b@20270101T000000Z", "c@20260101T000000Z"
BACKED_UP, WRITTEN = 2500, 4200  # where the logs of the backup and of the node end
Result = dict[str, t.Any]


class Node:
    """A stopped node that has written more since its backup. ``running``: the nodes that answer."""

    def __init__(self, folder: Path) -> None:
        self.db, self.config = folder / "data", str(folder / "node.yaml")
        Path(self.config).write_text(f"Db: {self.db}\n")
        database = Database(self.db)
        database.write(BACKED_UP)
        database.add_table()
        self.backup = back_up(self.db, folder / "backups", "20261218T000000Z", "26.1.0")
        database.write(WRITTEN - BACKED_UP)
        self.packed = blueprint.describe_backup(self.backup).pack()
        self.running: list[int] = []
        self.writers: list[int] = []
        self.old = self.read()
        self.disk = disk.LOCAL

    def read(self, directory: Path | None = None) -> dict[str, bytes]:
        paths = (directory or self.db).iterdir()
        return {
            path.name: path.read_bytes() for path in paths if path.name.startswith("chunk") or path.suffix == ".chk"
        }

    def ask(self, *_targets: object) -> list[t.Any]:
        alone = answers.cluster_of("Master")
        return [answers.node(number, alone if number in self.running else answers.REFUSED) for number in (1, 2, 3)]

    def order(self, **given: t.Any) -> node_restore.Order:
        endpoints = [{"address": "localhost:9", "name": "n1", "host": "host1"}]
        usual = {"data": str(self.db), "config": self.config, "history": HISTORY, "backup": self.backup.name}
        place = {"path": str(self.backup.path.parents[1]), "cluster": {"endpoints": endpoints, "cluster_size": 3}}
        return restored_node.make_order(**{**usual, **place, **given})

    def _open(self, **given: t.Any) -> node_restore.Target:
        target = node_restore.open_target(self.order(**given))
        target.backups.disk = self.disk
        return target

    def look(self, **given: t.Any) -> Result:
        return restored_node.look(self.order(**given))

    def restore(self, *, check: bool = False, only_copies: bool = False, **given: t.Any) -> Result:
        """Restore the whole backup."""
        return restored_node.describe(
            node_restore.put_backup(self._open(**given), only_copies=only_copies, check=check)
        )

    def copy(self, **given: t.Any) -> Result:
        return self.restore(only_copies=True, **given)

    def finish(self, *, check: bool = False) -> bool:
        return node_restore.record_end(self._open(), check=check)

    def stage(self, *, given: Result | None = None, **how: t.Any) -> Result:
        return restored_node.stage(self.order(**(given or {})), **{"blueprint": self.packed, "verify": True, **how})

    def replace(self, **given: t.Any) -> Result:
        return restored_node.describe(node_restore.replace(self.order(**given)))

    def find_exchange(self) -> exchange.Exchange:
        (found,) = exchange.find_all({"db": self.db, "index": self.db / "index"})
        return found

    def begin_exchange(self) -> exchange.Exchange:
        """Leave the files as a run does that is killed after its first rename."""
        found = self.find_exchange()
        found.aside["db"].mkdir()
        (self.db / "writer.chk").rename(found.aside["db"] / "writer.chk")
        return found

    def list_files(self) -> dict[Path, int]:
        return {path: path.stat().st_ino for path in self.db.parent.rglob("*")}

    @property
    def end(self) -> int:
        return read_position(self.db / "writer.chk")

    @property
    def history(self) -> str:
        mark = history_marker.read_mark(str(self.db))
        return mark.history if mark else ""


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    found = Node(tmp_path)
    monkeypatch.setattr(procfs, "find_writers", lambda *_where: found.writers)
    monkeypatch.setattr(query, "ask", found.ask)
    return found


# The three ways to lose the data: the arguments of the step that prepares, and the step itself.
DESTRUCTIONS: dict[str, tuple[Result | None, t.Callable[[Node, Result], Result]]] = {
    "whole backup": (None, lambda node, given: node.restore(**given)),
    "staged files": ({}, lambda node, given: node.replace(**given)),
    "discard": ({"only_kept": True}, lambda node, given: node.stage(discard=True, given=given)),
}
OBSTACLES: dict[str, tuple[t.Callable[[Node], object], Result, str]] = {
    "files are open": (lambda node: node.writers.append(1), {}, "has the database in .* open"),
    "a node runs": (lambda node: node.running.append(1), {}, "restore-running"),
    "hold is released": (lambda _node: None, {"hold_owner": "me"}, "the hold is gone"),
    "hold is another's": (lambda node: holds.acquire(node.config, "stop", "you"), {"hold_owner": "me"}, "and now"),
    "not its directory": (lambda node: Path(node.config).write_text("Db: /elsewhere\n"), {}, "other-directory"),
    "index has other files": (lambda node: (node.db / "index/notes.txt").touch(), {}, "unsafe-index"),
    "archive": (
        lambda node: Path(node.config).write_text(f"Db: {node.db}\nArchive:\n  Enabled: true\n"),
        {},
        "restore-archive",
    ),
}


@pytest.mark.parametrize("obstacle", OBSTACLES)
@pytest.mark.parametrize("way", DESTRUCTIONS)
def test_the_data_stay_unless_the_node_is_stopped_and_would_keep_the_new_ones(
    node: Node, way: str, obstacle: str
) -> None:
    (preparation, destroy), (arrange, given, refusal) = DESTRUCTIONS[way], OBSTACLES[obstacle]
    if preparation is not None:
        node.stage(**preparation)
    arrange(node)
    before = node.list_files()
    with pytest.raises(EventStoreError, match=refusal):
        destroy(node, given)
    assert node.list_files() == before


@pytest.mark.parametrize("way", DESTRUCTIONS)
def test_two_runs_do_not_work_on_one_node(node: Node, way: str) -> None:
    preparation, destroy = DESTRUCTIONS[way]
    if preparation is not None:
        node.stage(**preparation)
    with disk.LOCAL.lock(node.db, "unused"), pytest.raises(ServiceError, match="in progress"):
        destroy(node, {})
    assert node.read() == node.old


@pytest.mark.parametrize("way", DESTRUCTIONS)
def test_a_restore_is_recorded_as_unfinished_once_the_old_data_are_touched(node: Node, way: str) -> None:
    preparation, destroy = DESTRUCTIONS[way]
    if preparation is not None:
        node.stage(**preparation)
    assert not holds.read_restore(node.config)
    holds.acquire(node.config, "stop", "me")
    destroy(node, {"hold_owner": "me"})
    assert holds.read_restore(node.config) == HISTORY
    assert node.finish(check=True)
    assert [node.finish() for _run in range(2)] == [True, False]


def test_a_node_that_starts_during_the_copy_keeps_its_data(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(procfs, "find_writers", lambda *_where: [1] * len(list(node.db.glob(".restore-*"))))
    with pytest.raises(ServiceError, match="has the database"):
        node.restore()
    assert node.read() == node.old


@pytest.mark.parametrize(
    "step",
    [
        lambda node: node.restore(check=True),
        lambda node: node.copy(check=True),
        lambda node: node.look(),
        lambda node: node.stage(check=True, discard=True),
    ],
)
def test_a_dry_run_changes_no_file(node: Node, step: t.Callable[[Node], object]) -> None:
    node.stage()
    before = node.list_files()
    step(node)
    assert node.list_files() == before


def test_a_copy_replaces_nothing(node: Node) -> None:
    node.running.append(1)
    assert [node.copy()["changed"] for _run in range(2)] == [True, False]
    assert node.read() == node.old


@pytest.mark.parametrize("way", DESTRUCTIONS)
def test_a_repeated_step_keeps_the_events_written_since_the_restore(node: Node, way: str) -> None:
    node.restore()
    point(node.db / "writer.chk", BACKED_UP + 1)
    before = node.list_files()
    assert not DESTRUCTIONS[way][1](node, {})["changed"]
    assert node.list_files() == before
    node.restore(history=OTHER)
    assert (node.end, node.history) == (BACKED_UP, OTHER)


@pytest.mark.parametrize("way", ["whole backup", "discard"])
def test_a_backup_of_a_newer_version_replaces_nothing(node: Node, way: str) -> None:
    node.stage(only_kept=True)
    with pytest.raises(ServiceError, match="may not start with its data"):
        DESTRUCTIONS[way][1](node, {"version": "23.10.6"})
    assert node.read() == node.old


def test_an_archive_that_the_inventory_turns_on_is_refused_at_the_first_look(node: Node) -> None:
    options = {"Archive": {"Enabled": True}}
    with pytest.raises(ServiceError, match="restore-archive"):
        node.look(history=None, options=options)
    assert node.copy(history=None, options=options)["changed"]  # a single node gets all events anyway


def test_a_history_that_the_marker_cannot_hold_is_refused(node: Node) -> None:
    with pytest.raises(ServiceError, match="without spaces"):
        node.restore(history="two words")


@pytest.mark.parametrize(
    ("staged_for", "given"), [(OTHER, {}), (None, {"history": None, "backup": "20261219T000000Z-es2-database"})]
)
def test_the_staged_files_of_another_restore_replace_nothing(node: Node, staged_for: str, given: Result) -> None:
    node.stage(given={"history": staged_for})
    with pytest.raises(ServiceError, match="staged files of this restore are gone"):
        node.replace(**given)
    assert node.read() == node.old


def test_the_staged_files_of_a_repair_or_of_half_a_copy_replace_nothing(node: Node) -> None:
    node.stage(only_kept=True)
    found = node.find_exchange()
    for leaving in (None, [f"db/{FIRST}"]):
        if leaving:
            found.seal(exchange.Journal(node.backup.name, leaving=leaving), 1)
        assert "staged" not in node.look()
        with pytest.raises(ServiceError, match="staged files of this restore are gone"):
            node.replace(history=None)
    assert node.read() == node.old


def test_staged_files_are_taken_over_with_the_choices_of_the_latest_run(node: Node) -> None:
    node.stage(discard_index=True, given={"history": OTHER})
    node.stage()
    aside = Path(node.replace()["previous"])
    assert (node.end, node.history, node.read(aside)) == (BACKED_UP, HISTORY, node.old)
    assert (node.db / "index" / aside.name / TABLE).exists()


def test_old_data_are_marked_so_that_they_never_pass_for_restored_ones(node: Node) -> None:
    marks = [history_marker.read_mark(node.restore(history=name)["previous"]) for name in (OTHER, HISTORY)]
    assert [mark and mark.history for mark in marks] == ["original", OTHER]
    assert [mark.history for mark in history_marker.read_noted(node.config)] == [HISTORY]


@pytest.mark.parametrize("has_lost_marker", [False, True])
def test_a_single_node_keeps_the_history_of_its_cluster(node: Node, has_lost_marker: bool) -> None:
    history_marker.record(node.config, str(node.db), history_marker.make_mark(OTHER, "26.1.0"))
    if has_lost_marker:
        (node.db / "log-history").unlink()
    node.stage(given={"history": None})
    node.replace(history=None)
    assert (node.end, node.history, holds.read_restore(node.config)) == (BACKED_UP, OTHER, "")


@pytest.mark.parametrize(("old", "outvote", "new"), [(7, True, 1007), (3, True, 1005), (7, False, 5)])
def test_a_lost_node_that_returns_is_outvoted(node: Node, old: int, outvote: bool, new: int) -> None:
    wanted = blueprint.Blueprint.unpack(node.packed)
    wanted.checkpoints["proposal.chk"] = 5
    point(node.db / "proposal.chk", old)
    node.stage(blueprint=wanted.pack(), only_kept=True)
    node.stage(blueprint=wanted.pack(), discard=True)
    node.replace(outvote=outvote)
    assert read_position(node.db / "proposal.chk") == new


@pytest.mark.parametrize("progress", ["staged", "begun", "arrived"])
def test_another_restore_is_finished_first_only_if_it_has_moved_the_old_data(node: Node, progress: str) -> None:
    node.stage(given={"history": OTHER})
    if progress != "staged":
        found = node.begin_exchange()
    if progress == "arrived":
        found.swap()
    node.stage()
    assert (node.end, node.history) == ((WRITTEN, "") if progress == "staged" else (BACKED_UP, OTHER))
    node.replace()
    assert node.read(min(node.db.glob("before-restore-*"))) == node.old


def test_old_data_are_not_deleted_once_everything_is_staged_or_if_nothing_is(node: Node) -> None:
    with pytest.raises(ServiceError, match="staged files are gone"):
        node.stage(discard=True)
    node.stage()
    node.stage(discard=True)
    assert node.read() == node.old


def test_a_discard_deletes_only_the_files_of_the_node(node: Node) -> None:
    earlier = node.db / "before-restore-20200101T000000Z"
    earlier.mkdir()
    others = [earlier / FIRST, node.db / "notes.txt"]
    for path in others:
        path.write_text("keep")
    node.stage(only_kept=True)
    assert node.read() == node.old
    node.stage(discard=True)
    assert not node.replace()["previous"]
    assert node.read() == node.read(node.backup.path / "db")
    assert not list(node.db.glob(f"index/before-restore-*/{TABLE}"))
    assert [path.read_text() for path in others] == ["keep"] * 2


def test_a_corrupt_source_is_found_before_the_old_data_are_discarded(node: Node) -> None:
    flip(node.backup.path / "db/chunk-000002.000000", 200)
    assert node.stage(only_kept=True)["progress"]["corrupt"] == ["db/chunk-000002.000000"]
    assert not node.find_exchange().is_sealed


@pytest.mark.parametrize("is_sealed", [False, True])
@pytest.mark.parametrize(("hours", "is_checked_again"), [(23, False), (25, True)])
def test_kept_files_are_read_again_after_a_day(node: Node, hours: int, is_checked_again: bool, is_sealed: bool) -> None:
    node.stage(only_kept=not is_sealed)
    then = time.time() - hours * 3600
    os.utime(node.find_exchange().staging["db"] / "exchange.json", (then, then))
    flip(node.db / FIRST, 700)
    node.stage()
    node.replace()
    assert (node.read() == node.read(node.backup.path / "db")) == is_checked_again


def test_old_links_stay_once_they_are_all_that_is_left_of_the_data(node: Node) -> None:
    node.stage(only_kept=True)
    found, kept = node.begin_exchange(), (node.db / FIRST).stat().st_ino
    os.utime(found.staging["db"] / "exchange.json", (0, 0))
    flip(node.backup.path / "db" / FIRST, 700)
    (node.db / FIRST).rename(node.db.parent / "link of a snapshot")
    node.stage(discard=True)
    node.replace()
    assert (node.db / FIRST).stat().st_ino == kept


def test_stray_and_short_files_among_the_staged_ones_do_not_reach_the_node(node: Node) -> None:
    node.stage(only_kept=True)
    staging = node.find_exchange().staging["db"]
    for name in ("chunk-000002.000000", "chunk-000002.000001"):
        (staging / name).write_bytes(b"half")
    node.stage()
    assert not (staging / "chunk-000002.000001").exists()
    node.replace()
    assert node.read() == node.read(node.backup.path / "db")


def test_a_log_with_a_gap_is_not_sealed(node: Node) -> None:
    wanted = blueprint.Blueprint.unpack(node.packed)
    del wanted.pieces[f"db/{SECOND}"]
    with pytest.raises(EventStoreError, match="chunk 1 is missing"):
        node.stage(blueprint=wanted.pack())
    assert not node.find_exchange().is_sealed


@pytest.mark.parametrize("has_arrived", [False, True])
def test_the_end_of_a_restore_deletes_only_staging_directories_that_are_used_up(node: Node, has_arrived: bool) -> None:
    node.stage()
    found = node.begin_exchange()
    if has_arrived:
        found.swap()
        assert not node_restore.abandon(node.order())  # it still says whose data these are
    node.finish(check=True)
    assert found.staging["db"].exists()
    node.finish()
    assert found.staging["db"].exists() != has_arrived


@pytest.mark.parametrize(("written", "is_restored_again"), [(0, False), (1, True)])
def test_data_that_have_arrived_without_a_marker_count_only_if_unchanged(
    node: Node, written: int, is_restored_again: bool
) -> None:
    node.copy()
    node.find_exchange().swap()
    point(node.db / "writer.chk", BACKED_UP + written)
    node.restore()
    assert (node.end, node.history) == (BACKED_UP, HISTORY)
    assert len(list(node.db.glob("before-restore-*"))) == 1 + is_restored_again


NEWEST = "before-restore-20260102T000000Z"


@pytest.mark.parametrize(
    ("files", "is_deleted"),
    [
        ([f"{NEWEST}/proposal.chk~", f"index/{NEWEST}/scavenging/scavenging.db", f"{NEWEST}/kontroller/0"], True),
        ([f"{NEWEST}/proposal.chk", f"{NEWEST}/{FIRST}"], False),
        ([f"{NEWEST}/writer.chk~"], False),
        ([f"{NEWEST}/proposal.chk", f"{NEWEST}/writer.chk"], False),
        ([f"{NEWEST}/proposal.chk", f"index/{NEWEST}/{TABLE}"], False),
        ([f"{NEWEST}/proposal.chk", ".restore-20260102T000000Z/exchange.json"], False),
        ([f"{NEWEST}/proposal.chk", f"before-restore-20260103T000000Z/{FIRST}"], False),
    ],
)
def test_only_the_newest_old_data_are_tidied_away_and_only_without_events(
    node: Node, files: list[str], is_deleted: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    sort_listings(monkeypatch)
    others = [f"before-restore-20260101T000000Z/{FIRST}", "before-restore-mine/proposal.chk"]
    for name in (*files, *others):
        (node.db / name).parent.mkdir(parents=True, exist_ok=True)
        (node.db / name).touch()
    for check in (True, False):
        assert node_restore.remove_empty_old_data(node.order(), check=check) == is_deleted
        assert {(node.db / name).exists() for name in files} == {check or not is_deleted}
    assert all((node.db / name).exists() for name in others)


def test_a_node_whose_files_differ_from_the_backup_in_one_way_is_restored(node: Node) -> None:
    node.restore(history=None)
    assert not node.restore(history=None)["changed"]
    for spoil in (Path.unlink, lambda path: flip(path, 700), lambda path: os.truncate(path, 2000)):
        spoil(node.db / SECOND)
        assert node.restore(history=None, check=True)["changed"]
        shutil.copyfile(node.backup.path / "db" / SECOND, node.db / SECOND)


def test_files_that_were_staged_from_another_backup_are_not_used(node: Node, tmp_path: Path) -> None:
    other = Database(tmp_path / "other")
    other.write(BACKED_UP)
    wrong = blueprint.describe_backup(back_up(other.path, tmp_path / "backups", "20261219T000000Z", "26.1.0"))
    for whole in (True, False):
        node.stage(blueprint=wrong.pack())
        if not whole:
            node.stage()
        node.restore(history=HISTORY if whole else OTHER)
        assert node.read() == node.read(node.backup.path / "db")


@pytest.mark.parametrize("at", [200, 128 + BACKED_UP % 1000 - 1])
def test_the_staged_end_of_a_cut_log_is_not_taken_for_that_of_another(node: Node, at: int) -> None:
    wanted, last = blueprint.Blueprint.unpack(node.packed), "chunk-000002.000000"
    wanted.kept = t.cast("t.Any", {"end": BACKED_UP, "database": "", "epochs": {}})
    node.stage(blueprint=wanted.pack(), only_kept=True)
    staging = node.find_exchange().staging["db"]
    flip(Path(shutil.copy(node.backup.path / "db" / last, staging)), at)
    assert f"db/{last}" in node.stage(blueprint=wanted.pack(), is_local=False)["progress"]["missing"]


def test_a_corrupt_chunk_of_the_node_is_not_kept_and_one_of_the_backup_is_not_restored(node: Node) -> None:
    flip(node.db / FIRST, 700)
    node.restore()
    assert node.read() == node.read(node.backup.path / "db")
    for db in (node.db, node.backup.path / "db"):
        flip(db / SECOND, 700)
    with pytest.raises(EventStoreError, match=f"{SECOND} is corrupt"):
        node.restore(history=OTHER)
    assert node.history == HISTORY


def test_a_corrupt_index_of_the_backup_is_left_out(node: Node) -> None:
    for directory in (node.db, node.backup.path):
        flip(directory / "index" / TABLE, 200)
    node.restore()
    assert (node.end, (node.db / "index/indexmap").exists()) == (BACKED_UP, False)


@pytest.mark.parametrize("way", ["whole backup", "discard"])
def test_an_encrypted_backup_replaces_nothing_on_a_node_without_its_key(
    node: Node, monkeypatch: pytest.MonkeyPatch, way: str
) -> None:
    node.stage(only_kept=True)
    monkeypatch.setattr(keys, "find_needed", lambda _backup: {"1": "fingerprint"})
    node.packed = blueprint.describe_backup(node.backup).pack()
    with pytest.raises(ServiceError, match="key"):
        DESTRUCTIONS[way][1](node, {})
    assert node.read() == node.old


@pytest.mark.parametrize("way", DESTRUCTIONS)
@pytest.mark.parametrize("lacking", [0, 1])
def test_one_node_is_restored_only_if_the_leader_has_all_of_the_backup(
    node: Node, monkeypatch: pytest.MonkeyPatch, way: str, lacking: int
) -> None:
    preparation, destroy = DESTRUCTIONS[way]
    if preparation is not None:
        node.stage(**preparation)
    leader = mock.Mock(own=mock.Mock(writer_checkpoint=BACKED_UP - lacking), answers=True)
    cluster = mock.Mock(managers=[], nodes=[leader], master=leader, has_quorum=True)
    monkeypatch.setattr(election, "await_election_end", lambda _look: cluster)
    if lacking:
        with pytest.raises(ServiceError, match="restore-undone"):
            destroy(node, {})
        return
    leader.target.host, leader.label = "host1", "n1"
    with pytest.raises(ServiceError, match="restore-running"):
        destroy(node, {})
    leader.target.host = "host2"
    destroy(node, {})
    assert node.read() != node.old


def test_the_stream_filter_leaves_although_a_restore_of_2_12_has_kept_it(node: Node) -> None:
    checkpoint = node.db / "index/stream-existence/streamExistenceFilter.chk"
    checkpoint.parent.mkdir()
    point(checkpoint, 500)
    node.stage()
    found = node.find_exchange()
    found.record(found.journal._replace(shared=500, staying=["index/stream-existence"]))
    node.replace()
    assert not checkpoint.parent.exists()


def test_a_corrupt_chunk_of_a_log_marks_no_backup_as_failed(node: Node) -> None:
    wanted, key = blueprint.Blueprint.unpack(node.packed), "db/chunk-000002.000000"
    flip(node.backup.path / key, 128 + BACKED_UP % 1000 - 1)
    notes, of_backup = node.backup.path.parent / ".notes", wanted.pieces[key]
    for piece in (of_backup._replace(crc32=-1), of_backup):
        wanted.pieces[key] = piece
        assert node.stage(blueprint=wanted.pack())["progress"]["corrupt"] == [key]
        assert bool(list(notes.glob("*.failed"))) == (piece is of_backup)


def test_a_link_in_place_of_old_data_is_not_tidied_through(node: Node, tmp_path: Path) -> None:
    (tmp_path / "other/scavenging").mkdir(parents=True)
    (tmp_path / "other/proposal.chk").touch()
    (node.db / NEWEST).mkdir()
    (node.db / "index" / NEWEST).symlink_to(tmp_path / "other")
    node_restore.remove_empty_old_data(node.order())
    assert sorted(os.listdir(tmp_path / "other")) == ["proposal.chk", "scavenging"]


def test_a_dry_run_after_a_killed_cleanup_deletes_nothing(node: Node) -> None:
    node.restore()
    left = exchange.begin({"db": node.db, "index": node.db / "index"}, node.backup.name).staging["db"]
    for check in (True, False):
        node.restore(check=check)
        assert left.exists() == check


def test_the_first_look_reports_the_clock_and_the_files_of_an_interrupted_run(node: Node) -> None:
    assert "staged" not in node.look()
    node.copy()
    os.unlink(node.config)  # a new host gets its configuration later
    found = node.look()
    assert (found["staged"]["history"], bool(found["clock"])) == (HISTORY, True)


def test_the_measurement_names_what_the_operator_has_to_know(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    wanted = blueprint.Blueprint.unpack(node.packed)
    wanted.suspects = [f"index/{TABLE}"]
    assert not node.stage(check=True, blueprint=wanted.pack())["warnings"]
    shutil.rmtree(node.db / "index")
    assert node.stage(check=True, blueprint=wanted.without_index().pack())["cost"]["unindexed"] >= BACKED_UP
    monkeypatch.setattr(open_files, "USUAL_LIMIT", 1)
    monkeypatch.setattr(open_files, "read_limit", lambda _service: 1)
    with pytest.raises(ServiceError, match="restore-open-files"):
        node.stage(check=True)


@pytest.mark.parametrize("missing", ["db", "db/writer.chk"])
def test_a_dry_run_refuses_an_incomplete_backup(node: Node, tmp_path: Path, missing: str) -> None:
    (node.backup.path / missing).rename(tmp_path / "gone")
    with pytest.raises(CorruptionError):
        node.restore(check=True)


def test_master_keys_are_looked_for_where_the_node_would_find_them(node: Node, tmp_path: Path) -> None:
    (tmp_path / "keys").mkdir()
    (tmp_path / "keys/1.esdb.master.key").touch()
    wanted = blueprint.Blueprint.unpack(node.packed)
    wanted.keys = {"1": ""}
    assert node.stage(check=True, blueprint=wanted.pack(), given={"config": None})["cost"]
    for home, path in ((str(tmp_path), "keys"), (None, tmp_path / "keys")):
        encryption = f"EncryptionAtRest:\n  Enabled: true\n  MasterKey:\n    File:\n      KeyPath: {path}\n"
        Path(node.config).write_text(f"Db: {node.db}\n{encryption}")
        assert "is encrypted" in node.stage(check=True, blueprint=wanted.pack(), given={"home": home})["warnings"][0]


@pytest.mark.parametrize(("marked", "history"), [(OTHER, HISTORY), ("", None)])
def test_a_leftover_journal_does_not_make_corrupt_data_pass_for_restored_ones(
    node: Node, marked: str, history: str | None
) -> None:
    node.copy(history=marked)
    node.find_exchange().swap()
    if marked:
        history_marker.record(node.config, str(node.db), history_marker.make_mark(marked, "26.1.0"))
    flip(node.db / FIRST, 700)
    node.restore(history=history)
    assert node.read() == node.read(node.backup.path / "db")


@pytest.mark.parametrize(
    ("staged_for", "history", "marked"),
    [(None, HISTORY, ""), (HISTORY, HISTORY, ""), (OTHER, None, ""), (OTHER, HISTORY, "later")],
)
def test_staging_marks_only_the_unmarked_data_of_another_restore_of_the_cluster(
    node: Node, staged_for: str | None, history: str | None, marked: str
) -> None:
    node.stage(given={"history": staged_for})
    node.find_exchange().swap()
    if marked:
        history_marker.record(node.config, str(node.db), history_marker.make_mark(marked, "26.1.0"))
    node.stage(only_kept=True, given={"history": history})
    assert node.history == marked


def test_restored_data_are_never_marked_as_the_original_ones(node: Node) -> None:
    node.stage()
    found = node.find_exchange()
    found.swap()
    with mock.patch.object(history_marker, "record", wraps=history_marker.record) as record:
        assert node.replace()["position"] == BACKED_UP
    assert [call.args[2].history for call in record.call_args_list] == [HISTORY]
    assert not found.staging["db"].exists()


def test_the_journal_of_a_node_that_had_no_data_is_not_abandoned_after_the_exchange(node: Node) -> None:
    shutil.rmtree(node.db)
    node.db.mkdir()
    node.stage()
    with mock.patch.object(exchange.Exchange, "swap", side_effect=InterruptedError), pytest.raises(InterruptedError):
        node.replace()
    assert not node.history  # it has no original data
    node.find_exchange().swap()
    assert not node_restore.abandon(node.order())


def test_old_data_that_fit_any_history_no_longer_do_so_after_a_restore(node: Node) -> None:
    history_marker.record("", str(node.db), history_marker.make_mark(identity.ANY_HISTORY, "26.1.0"))
    mark = history_marker.read_mark(node.restore()["previous"])
    assert mark
    assert mark.history == identity.ORIGINAL


def test_a_single_node_keeps_its_marker_and_the_note_of_an_unfinished_restore(node: Node) -> None:
    history_marker.record("", str(node.db), history_marker.make_mark(OTHER, "26.1.0"))
    holds.note_restore(node.config, OTHER)
    node.copy(history=None)
    assert node.look()["staged"]["history"] == ""
    node.restore(history=None)
    assert (node.history, holds.read_restore(node.config)) == (OTHER, OTHER)


def test_a_node_without_a_configuration_is_restored_once(node: Node) -> None:
    given = {"config": None, "history": None, "hold_owner": "me"}
    assert node.read(Path(node.restore(**given)["previous"])) == node.old
    again = [node.restore(**given), node.restore(check=True, **given), node.copy(**given)]
    assert not any(result["changed"] or result["previous"] for result in again)


def test_old_data_that_the_disk_cannot_read_are_replaced_and_kept(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    def find(directory: str, *, salvage: bool = False, real: t.Any = data_directory.find) -> object:
        if not salvage:
            raise CorruptionError("cannot be read")
        return real(directory, salvage=True)

    node.stage()
    for module in (data, data_directory):
        monkeypatch.setattr(module, "find", find)
    assert node.read(Path(node.replace()["previous"])) == node.old


def test_no_backup_is_kept_below_a_mount_point_without_its_disk(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mounts, "find_missing", lambda *_paths: ["/backups"])
    obstacle = node_restore.explain_no_room(node.order(), 1)
    assert obstacle == "no disk is mounted at /backups"


class RemoteDisk(disk.LocalDisk):
    """Has the limits of a Windows host: some files are ``unseen`` until a look, and only a flush sends the notes.

    ``sent``: the unfinished restore and the history, as the host knows them. ``sent_at_move``: the same when the first
    file moved. ``is_stale``: the data may have changed since the last look.
    """

    is_local = False

    def __init__(self, node: Node, *unseen: Path) -> None:
        self.node, self.sent, self.is_stale = node, ("", ""), True
        self.sent_at_move: tuple[str, str] | None = None
        self.unseen = {path.stat().st_ino: path.read_bytes() for path in unseen}
        for path in unseen:
            path.write_bytes(b"")

    def look_at_file(self, path: Path) -> None:
        if path.exists() and path.stat().st_ino in self.unseen:
            path.write_bytes(self.unseen.pop(path.stat().st_ino))

    def look_at_log(self, db: Path) -> None:
        self.look_at_file(db / "writer.chk")
        self.is_stale &= db != self.node.db

    def lock(self, directory: Path, refused: str) -> t.ContextManager[None]:
        self.is_stale = True
        return super().lock(directory, refused)

    def name_writers(self, db: Path) -> str:
        assert not self.is_stale
        return super().name_writers(db)

    def move_all(self, source: Path, target: Path, names: t.Sequence[str]) -> None:
        self.sent_at_move, self.is_stale = self.sent_at_move or self.sent, True
        super().move_all(source, target, names)

    def flush(self) -> None:
        assert not self.is_stale
        self.sent = (holds.read_restore(self.node.config), self.node.history)


@pytest.mark.parametrize("marked", ["", OTHER])
def test_a_windows_host_gets_each_note_before_the_step_that_depends_on_it(node: Node, marked: str) -> None:
    if marked:
        history_marker.record(node.config, str(node.db), history_marker.make_mark(marked, "26.1.0"))
    holds.acquire(node.config, "stop", "me")
    node.disk = remote = RemoteDisk(node, holds.locate_hold(node.config), node.backup.path / "db/writer.chk")
    assert node.restore(check=True)["changed"]
    aside = Path(node.restore(hold_owner="me")["previous"])
    assert (remote.sent_at_move, remote.sent) == ((HISTORY, marked or "original"), (HISTORY, HISTORY))
    node.finish()
    assert remote.sent == ("", HISTORY)
    # The files of the node cannot be verified there, so none is kept or taken for restored.
    assert not (node.db / FIRST).samefile(aside / FIRST)
    assert node.restore(history=None, check=True)["changed"]


def test_a_windows_host_outvotes_a_lost_node(node: Node) -> None:
    wanted = blueprint.Blueprint.unpack(node.packed)
    wanted.checkpoints["proposal.chk"] = 5
    node.stage(blueprint=wanted.pack(), discard_index=True)
    point(node.db / "proposal.chk", 7)
    node.disk = RemoteDisk(node, node.db / "proposal.chk")
    aside = Path(node.restore(outvote=True)["previous"])
    assert read_position(node.db / "proposal.chk") == 1007
    assert (node.db / "index" / aside.name / TABLE).exists()
