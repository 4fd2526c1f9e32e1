# SPDX-License-Identifier: GPL-3.0-or-later
"""What a promotion reads in the log of a node, and what it does to that log."""

from __future__ import annotations

import errno
import json
import os
import shutil
import struct
import subprocess
import typing as t
from dataclasses import replace
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import dry_runs
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    EventStoreError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    checkpoints,
    data_directory,
    exchange,
    history_marker,
    move_aside,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import LOCAL
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import inspection
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import failback, logs, messages
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import losses
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.candidates import describe_kept
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.doubles import logs as log_doubles
from tests.doubles.logs import Writer
from tests.support.advice import read_advice

# ----------------------------------------------------------------------------------------------------------------------
# What playbook promote does to a log of a real 26.1.0: read it, mark it, put it aside, and count what only it has.

OWNER = "me@controller:1:es1"
REAL = log_doubles.unpack("26.1.0")


@pytest.fixture
def held_node(tmp_path: Path) -> logs.HeldNode:
    """A held node of the old site, whose log goes on where that of the new site ends."""
    db, config = shutil.copytree(REAL / "after/db", tmp_path / "db"), tmp_path / "database.yaml"
    config.touch()
    history_marker.note_directory(str(config), str(db))
    holds.acquire(str(config), "promote", OWNER)
    return logs.HeldNode(str(config), str(db), None, OWNER)


def survey(node: logs.HeldNode) -> logs.LogFacts:
    return logs.observe(node.config, node.db).log


def compare(db: object, kept: t.Any, *, is_aside: bool) -> t.Any:
    return logs.compare(str(db), kept, is_aside=is_aside)


def read_files(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.iterdir() if path.is_file()}


def list_events(copy: str) -> list[str]:
    return [event["id"] for event in log_doubles.read_lines(REAL / copy / "all.jsonl")]


def test_a_mark_changes_only_the_history_and_the_proposal(held_node: t.Any) -> None:
    before = read_files(Path(held_node.db))
    logs.mark(held_node, "promotion-9@20261218T140500Z", "26.1.0", 1003)
    after = read_files(Path(held_node.db))
    assert after.pop("log-history").split()[1] == b"promotion-9@20261218T140500Z"
    assert after == {**before, "proposal.chk": struct.pack("<q", 1003)}
    assert history_marker.read(held_node.config, held_node.db).is_vouched_for


@pytest.mark.parametrize(
    ("change", "arguments"),
    [(logs.mark, ("x", "26.1.0", 1)), (logs.put_aside, ()), (logs.rewind, ({}, "x", "26.1.0")), (logs.release, ())],
)
def test_nothing_is_touched_in_check_mode_or_after_someone_has_released_the_hold(
    held_node: t.Any, change: t.Any, arguments: tuple[object, ...]
) -> None:
    before = read_files(Path(held_node.db))
    with pytest.raises(TypeError, match="a dry run cannot call"):
        dry_runs.require_harmless(change, {})
    holds.release(held_node.config)
    with pytest.raises(ServiceError, match="hold-lost"):
        change(held_node, *arguments)
    assert read_files(Path(held_node.db)) == before


def test_the_advised_export_has_exactly_the_events_that_were_counted(held_node: t.Any) -> None:
    only_old = list_events("after")[len(list_events("before")) :]
    kept = logs.survey(held_node.config, str(REAL / "before/db"))["kept"]
    counted = compare(held_node.db, kept, is_aside=False)
    logs.put_aside(held_node)
    shutil.copytree(REAL / "before/db", held_node.db, dirs_exist_ok=True)  # it has copied the new site's log
    own = compare(held_node.db, kept, is_aside=True)
    assert counted["loss"] == own["loss"]
    lines = messages.format_own_events({"es2": {**own, "rank": [0, 1], "aside": "a-shorter-one"}, "es1": own})
    assert lines[0].startswith(f"Only the old site has {len(only_old):,} events")
    (advice,) = read_advice("\n".join(lines))
    given = dict(word.split("=") for word in advice.commands[0].arguments if "=" in word)
    asked = inspection.Request("orders", held_node.db, [held_node.db], aside=given["aside"], since=given["since"])
    page = inspection.read_page(asked, 0).unpack()
    assert [json.loads(line)["id"] for line in b"".join(page).splitlines()] == only_old
    with pytest.raises(ConfigError, match="expected a name such as"):
        inspection.inspect(asked._replace(aside="../db"))
    with pytest.raises(ServiceError, match=f"This host has {own['aside']}"):
        inspection.inspect(asked._replace(aside="before-restore-20200101T000000Z"))


def test_data_that_a_killed_run_has_half_moved_come_together(held_node: t.Any, monkeypatch: pytest.MonkeyPatch) -> None:
    db, before = Path(held_node.db), read_files(Path(held_node.db))
    move_all = LOCAL.move_all

    def move_some(source: Path, target: Path, names: list[str]) -> None:
        move_all(source, target, names[:5])
        raise KeyboardInterrupt

    with monkeypatch.context() as patched:
        patched.setattr(LOCAL, "move_all", move_some)
        patched.setattr(move_aside, "now", lambda: "20261218T140500Z")
        with pytest.raises(KeyboardInterrupt):
            logs.put_aside(held_node)
    assert survey(held_node)["is_half_aside"]
    assert logs.put_aside(held_node)
    assert (read_files(db), read_files(db / "before-restore-20261218T140500Z")) == ({}, before)
    assert not logs.put_aside(held_node)
    assert not Path(f"{held_node.config}.data").exists()


def test_a_log_that_ends_in_zeros_is_corrupt_and_keeps_its_rank(held_node: t.Any) -> None:
    intact = survey(held_node)
    Path(held_node.db, "writer.chk").write_bytes(struct.pack("<q", intact["end"] + 20))
    torn = survey(held_node)
    assert (intact["corruption"], bool(torn["corruption"])) == ([], True)
    assert torn["epoch_number"] == intact["epoch_number"]


@pytest.mark.parametrize("content", [b"", bytes(8)])
def test_a_log_whose_writer_checkpoint_is_lost_is_corrupt_and_not_empty(held_node: t.Any, content: bytes) -> None:
    Path(held_node.db, "writer.chk").write_bytes(content)
    assert survey(held_node)["corruption"]


# ----------------------------------------------------------------------------------------------------------------------
# What promote sees and does on a node whose files are incomplete, damaged, or left by an interrupted run.

EARLIER, LATER = "before-restore-20010101T000000Z", "before-restore-20990101T000000Z"


class Node:
    """A held node of the old site with one event that the promoted ``leader`` lacks."""

    def __init__(self, folder: Path) -> None:
        old = Writer(folder / "db", chunk_size=4096)
        old.elect()
        self.ancestor = old.fork(folder / "ancestor")
        old.elect()
        old.write(b"both")
        new = old.fork(folder / "leader")
        old.write(b"old site")
        self.history = f"promotion-{new.elect()}@20261218T140500Z"
        self.db, self.leader, self.config = old.close(), new.close(), str(folder / "node.yaml")
        self.data_dirs = move_aside.locate_data_directories(str(self.db), "index")
        history_marker.record("", str(self.leader), history_marker.make_mark(self.history, "26.1.0"))
        self.kept = logs.survey(self.config, str(self.leader))["kept"]
        history_marker.note_directory(self.config, str(self.db))
        holds.acquire(self.config, "promote", "me")
        self.held = logs.HeldNode(self.config, str(self.db), None, "me")

    def mark(self, proposal: int | None) -> None:
        logs.mark(self.held, self.history, "26.1.0", proposal)

    def rewind(self) -> str | None:
        assert self.kept
        return logs.rewind(self.held, self.kept, self.history, "26.1.0")

    def survey(self) -> logs.LogFacts:
        return logs.survey(self.config, str(self.db))

    def put_aside(self) -> Path:
        logs.put_aside(self.held)
        (aside,) = self.db.glob("before-restore-*")
        return aside

    def interrupt_rewind(self) -> None:
        """Stop a rewind when all files have arrived, but have no history marker yet."""
        with mock.patch.object(history_marker, "record", side_effect=SystemExit), pytest.raises(SystemExit):
            self.rewind()

    def set_checkpoint(self, name: str, position: int) -> None:
        (self.db / f"{name}.chk").write_bytes(checkpoints.encode(position))

    def find_compared(self) -> str:
        return str(compare(self.db, self.kept, is_aside=True)["aside"])


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    return Node(tmp_path)


def test_a_node_without_a_directory_has_no_log(node: Node) -> None:
    shutil.rmtree(node.db)
    seen = node.survey()
    assert (seen["end"], seen["corruption"], seen["aside_history"], seen["is_half_aside"]) == (0, [], "", False)
    assert compare(node.db, node.kept, is_aside=False) is None
    assert [logs.put_aside(node.held) for _run in (1, 2)] == [True, False]
    assert history_marker.read_directory(node.config) is None


def test_what_the_next_start_will_truncate_does_not_rank_a_log(node: Node) -> None:
    epoch = Log(node.db).epochs[-1].position
    assert node.survey()["epoch"] == epoch
    node.set_checkpoint("truncate", epoch)
    assert (node.survey()["end"], node.survey()["epoch"]) == (epoch, -1)
    node.set_checkpoint("truncate", 0)
    assert node.survey()["history"] == "unknown"


def test_a_log_without_an_epoch_is_ranked_by_its_checkpoints(node: Node) -> None:
    aside, log = node.put_aside(), Writer(node.db)
    log.write(b"orders")
    log.close()
    seen = node.survey()
    assert (seen["end"], seen["epoch_number"], seen["aside"]) == (log.position, None, aside.name)


def test_the_proposal_is_read_and_is_written_only_where_the_server_has_one(node: Node) -> None:
    node.mark(proposal=1000)
    assert (node.survey()["proposal"], node.survey()["aside_history"]) == (0, "")
    node.set_checkpoint("proposal", 17)
    node.mark(proposal=None)
    assert node.survey()["proposal"] == 17


def test_the_data_of_an_undeployed_node_can_be_marked(tmp_path: Path, node: Node) -> None:
    logs.mark(replace(node.held, config=str(tmp_path / "etc/node.yaml"), hold_owner=""), node.history, "26.1.0")
    assert node.survey()["history"] == node.history
    assert not (tmp_path / "etc").exists()


def test_the_data_of_a_running_node_are_not_marked(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    with (
        (node.db / "writer.chk").open("r+b") as log,
        subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, stdout=log) as server,
    ):
        monkeypatch.setattr(procfs, "all_pids", lambda: [server.pid])
        with pytest.raises(EventStoreError, match="is used by process"):
            node.mark(proposal=1000)
    assert node.survey()["history"] == "original"


def test_the_size_of_a_log_leaves_out_its_holes(node: Node) -> None:
    os.truncate(node.db / "chunk-000000.000000", 2**24)
    assert 0 < node.survey()["size"] < 2**24


def test_an_index_on_another_disk_is_set_aside_with_the_log(tmp_path: Path, node: Node) -> None:
    index = tmp_path / "fast"
    index.mkdir()
    (index / "indexmap").touch()
    logs.put_aside(replace(node.held, index=str(index)))
    assert [path.parent.name for path in index.rglob("indexmap")] == [node.survey()["aside"]]


def test_a_log_with_a_bad_sector_is_set_aside(node: Node) -> None:
    with mock.patch.object(data_directory, "open", side_effect=OSError(errno.EIO, "Input/output error"), create=True):
        assert (node.put_aside() / "chunk-000000.000000").exists()


@pytest.mark.parametrize("unlike", ["nothing", "has writer.chk", "has no directory", "is not held", "is not noted"])
def test_only_an_interrupted_move_counts_as_half_aside(node: Node, unlike: str) -> None:
    if unlike != "has writer.chk":
        (node.db / "writer.chk").unlink()
    if unlike != "has no directory":
        (node.db / EARLIER).mkdir()
    if unlike == "is not held":
        holds.release(node.config)
    if unlike == "is not noted":
        history_marker.forget_directory(node.config)
    seen = node.survey()
    assert seen["is_half_aside"] == (seen["end"] == 0) == (unlike == "nothing")


@pytest.mark.parametrize("has_damage", [False, True])
def test_an_interrupted_rewind_is_no_log_and_is_not_mixed_with_the_old_data(node: Node, has_damage: bool) -> None:
    aside = node.put_aside()
    before = sorted(aside.iterdir())
    node.interrupt_rewind()
    for directory in (node.db, aside) if has_damage else ():
        (directory / "epoch.chk").write_bytes(b"bad")
    seen = node.survey()
    assert (seen["end"], seen["is_half_aside"], seen["aside_history"]) == (0, True, "original")
    assert not seen["corruption"]  # or it would have to copy the whole log
    assert sorted(node.put_aside().iterdir()) == before
    assert not data_directory.find(str(node.db))


def test_a_later_restore_does_not_bring_back_a_rewind_that_was_being_deleted(node: Node) -> None:
    node.put_aside()
    node.interrupt_rewind()
    with mock.patch.object(exchange.Exchange, "drop", side_effect=SystemExit), pytest.raises(SystemExit):
        failback.undo(node.data_dirs)
    exchange.settle(node.data_dirs)
    assert not data_directory.find(str(node.db))


def test_a_node_with_the_files_of_a_failed_rewind_is_not_reported_as_empty(node: Node) -> None:
    node.put_aside()
    node.interrupt_rewind()
    with pytest.raises(EventStoreError, match="without data"):
        node.rewind()


def test_a_rewound_node_does_not_keep_the_proposal_of_the_old_site(node: Node) -> None:
    node.set_checkpoint("proposal", 5000)
    node.put_aside()
    assert node.rewind() is None
    assert node.survey()["proposal"] <= 0


def test_the_live_log_is_compared_until_it_is_set_aside(node: Node) -> None:
    assert compare(node.db, node.kept, is_aside=True) is None
    node.ancestor.close().rename(node.db / EARLIER)
    live = compare(node.db, node.kept, is_aside=False)
    assert (live["aside"], live["loss"]["dropped"]["events"]) == ("", 1)
    logs.put_aside(node.held)
    assert compare(node.db, node.kept, is_aside=False)["loss"] == live["loss"]


def test_the_loss_is_unknown_if_the_log_of_the_leader_is_unreadable(node: Node) -> None:
    loss = compare(node.db, None, is_aside=False)["loss"]
    assert (loss["dropped"], bool(loss["unknown"])) == (None, True)


def test_old_data_with_a_second_writer_checkpoint_are_not_taken_for_a_repair(node: Node) -> None:
    aside = node.put_aside()
    (aside / "writer.chk~").touch()
    assert node.find_compared() == aside.name


def test_the_old_site_is_found_between_a_damaged_copy_of_the_leader_and_older_data(node: Node) -> None:
    aside = node.put_aside()
    node.ancestor.write(b"before a restore")
    node.ancestor.close().rename(node.db / EARLIER)
    shutil.copytree(node.leader, node.db / LATER)
    (node.db / LATER / "epoch.chk").write_bytes(b"bad")
    assert node.find_compared() == aside.name
    shutil.rmtree(aside)
    assert node.find_compared() == LATER


def test_a_log_without_an_epoch_is_neither_a_copy_of_the_leader_nor_known_to_be_older(node: Node) -> None:
    node.put_aside()
    log = Writer(node.db / LATER)
    log.write(b"orders")
    log.close()
    shutil.copytree(node.leader, node.db, dirs_exist_ok=True)
    seen = node.survey()
    assert (seen["aside"], seen["aside_is_older"]) == (LATER, None)


# ----------------------------------------------------------------------------------------------------------------------
# Two logs part near the end of a chunk. The next record of one still fits there, and that of the other does not.

CHUNK_BYTES, EVENT_BYTES = 4096, 100  # the second: of an event of "both" without data


def fork(directory: Path, *, room: int, old_event_bytes: int) -> tuple[Writer, Writer, int]:
    """Return the old log, the new one, and where they part: ``room`` bytes before the end of the first chunk."""
    old = Writer(directory / "host/db", chunk_size=CHUNK_BYTES)
    old.elect()
    old.write(b"both")
    old.write(b"both", 1, bytes(CHUNK_BYTES - room - old.position - EVENT_BYTES))
    new, position = old.fork(directory / "new"), old.position
    new.elect()
    new.write(b"new")
    old.write(b"old", data=bytes(old_event_bytes - EVENT_BYTES))
    old.write(b"old", 1, bytes(500))
    return old, new, position


def test_an_event_in_the_gap_before_the_new_epoch_is_not_shared(tmp_path: Path) -> None:
    old, new, position = fork(tmp_path, room=110, old_event_bytes=EVENT_BYTES)
    kept = describe_kept(Log(new.close()), new.position)
    assert max(kept["epochs"].values()) == CHUNK_BYTES
    loss = losses.measure(old.close(), kept)
    assert loss["shared"] == position
    assert loss["dropped"]
    assert loss["dropped"]["events"] == 2


def test_a_gap_that_both_logs_have_is_shared(tmp_path: Path) -> None:
    old, new, _position = fork(tmp_path, room=110, old_event_bytes=1000)
    assert losses.compare_with(Log(old.close()), describe_kept(Log(new.close()), new.position)).position == CHUNK_BYTES


@pytest.mark.parametrize(("room", "old_event_bytes"), [(110, EVENT_BYTES), (500, 1000)])
def test_a_returning_node_ends_where_the_leader_can_go_on(tmp_path: Path, room: int, old_event_bytes: int) -> None:
    old, new, position = fork(tmp_path, room=room, old_event_bytes=old_event_bytes)
    kept, db = describe_kept(Log(new.close()), new.position), old.close()
    node = logs.HeldNode(f"{db.parent}/node.yaml", str(db), None, "")
    logs.put_aside(node)
    logs.rewind(node, kept, "promotion-1@20261218T140500Z", "26.1.0")
    assert Log(db).end <= position
    assert {event.stream for event in Log(db).read_events()} == {b"both"}
    assert (db / "chunk-000000.000000").stat().st_nlink == 1  # the node is going to write to it
