# SPDX-License-Identifier: GPL-3.0-or-later
"""A node of the old site returns with the part of its log that the new site has too."""

from __future__ import annotations

import errno
import os
import shutil
import typing as t
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    data_directory,
    exchange,
    history_marker,
    move_aside,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import failback, logs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.candidates import describe_kept
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import file_checks
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.doubles.corruption import flip
from tests.doubles.logs import Writer
from tests.support.kills import each_kill
from tests.unit.module_utils.recovery.restore.staging.test_file_reuse import SIZE, rewrite, write_events

HISTORY = "promotion-1@20261218T140500Z"


class Returning(t.NamedTuple):
    """A node whose data are aside, and the log of the leader."""

    node: logs.HeldNode
    kept: t.Any

    def rewind(self) -> str | None:
        return logs.rewind(self.node, self.kept, HISTORY, "26.1.0")


@pytest.fixture
def returning(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Returning:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", lambda: iter(()))
    old = Writer(tmp_path / "host/db", chunk_size=4096)
    old.elect()
    for _event in range(3):
        old.write(b"both", data=bytes(1500))
    new = old.fork(tmp_path / "new")
    new.elect()
    new.write(b"new site")
    old.write(b"old site")
    config = str(tmp_path / "host/node.yaml")
    holds.acquire(config, "promote", "me")
    node = logs.HeldNode(config, str(old.close()), None, "me")
    logs.put_aside(node)
    return Returning(node, describe_kept(Log(new.close()), new.position))


def list_streams(db: Path) -> list[bytes]:
    return [event.stream for event in Log(db).read_events()]


def test_it_keeps_the_common_part_wherever_a_run_is_killed(tmp_path: Path, returning: Returning) -> None:
    db = Path(returning.node.db)
    shutil.copytree(db.parent, tmp_path / "template")
    for kills in each_kill(returning.rewind):
        if not logs.survey(returning.node.config, str(db))["end"]:  # so it is still returning
            logs.put_aside(returning.node, HISTORY)
            returning.rewind()
        (aside,) = db.glob("before-restore-*")
        assert (list_streams(db), list_streams(aside)) == ([b"both"] * 3, [*[b"both"] * 3, b"old site"]), kills
        assert (db / "chunk-000000.000000").samefile(aside / "chunk-000000.000000")
        assert logs.survey(returning.node.config, str(db))["history"] == HISTORY
        shutil.rmtree(db.parent)
        shutil.copytree(tmp_path / "template", db.parent)
    assert list_streams(db) == [b"both"] * 3


def test_with_another_database_it_starts_empty(returning: Returning) -> None:
    warning = returning._replace(kept={**returning.kept, "epochs": {}, "database": ""}).rewind()
    assert "copies the whole log" in str(warning)
    assert [name[:14] for name in os.listdir(returning.node.db)] == ["before-restore"]


def test_with_an_unreadable_chunk_it_starts_empty(returning: Returning, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_arguments: object) -> None:
        raise OSError(errno.EIO, "Input/output error")

    monkeypatch.setattr(file_checks, "copy", fail)
    warning = returning.rewind()
    assert "Input/output error" in str(warning)
    assert sorted(name[:14] for name in os.listdir(returning.node.db)) == ["before-restore", "index"]


def test_a_leftover_journal_does_not_cost_a_node_that_has_run_its_log(tmp_path: Path, returning: Returning) -> None:
    db = Path(returning.node.db)
    (aside,) = db.glob("before-restore-*")
    staging = db / aside.name.replace("before-restore-", data_directory.COPY)
    staging.mkdir()
    (staging / data_directory.JOURNAL).write_text('{"format": 1, "purpose": "failback"}')
    shutil.copytree(tmp_path / "new", db, dirs_exist_ok=True)  # someone has removed the hold, and started the node
    assert logs.survey(returning.node.config, str(db))["end"] == returning.kept["end"]
    failback.undo({"db": db, "index": db / "index"})
    assert list_streams(db)[-1] == b"new site"


def test_a_later_repair_does_not_hide_the_events_of_the_old_site(returning: Returning) -> None:
    returning.rewind()
    replaced = Path(returning.node.db, "before-restore-20990101T000000Z")
    replaced.mkdir()
    (replaced / "writer.chk~").write_bytes(bytes(8))
    own: t.Any = logs.compare(returning.node.db, returning.kept, is_aside=True)
    assert own["loss"]["dropped"]["events"] == 1


@pytest.mark.parametrize(("operation", "is_released"), [("promote", True), ("repair", False)])
def test_only_the_hold_of_promote_is_released(returning: Returning, operation: str, is_released: bool) -> None:
    holds.acquire(returning.node.config, operation, "an earlier run")
    changes = [logs.release(replace(returning.node, hold_owner="")) for _run in (1, 2)]
    assert changes == [is_released, False]
    assert Path(f"{returning.node.config}.hold").exists() != is_released


def test_a_node_does_not_start_empty_if_the_log_would_fill_its_disk(returning: Returning) -> None:
    with pytest.raises(ServiceError, match="has to copy the whole log"):
        logs.require_space(returning.node.db, 2**60)
    logs.require_space(returning.node.db, 1)
    returning.rewind()
    logs.require_space(returning.node.db, 2**60)


# ----------------------------------------------------------------------------------------------------------------------
# What a returning node may keep of its old log, and when the files of an unfinished rewind may be deleted.

MARK = history_marker.make_mark("promotion-1@20261218T140500Z", "26.1.0")


class Sites:
    """The log of the ``old`` site and that of the ``new`` one, which have six events in common."""

    def __init__(self, folder: Path) -> None:
        self.old = Writer(folder / "db", chunk_size=SIZE)
        self.old.elect()
        write_events(self.old, 6)
        self.new, self.db = self.old.fork(folder / "new"), self.old.directory
        self.data_dirs = move_aside.locate_data_directories(str(self.db), "index")

    def put_aside(self) -> str:
        return Path(move_aside.put_aside(str(self.db), "index")).name

    def rewind(self, aside: str) -> int:
        kept = describe_kept(Log(self.new.close()), self.new.position)
        return failback.rewind("", self.data_dirs, aside, kept, MARK)

    def list_streams(self) -> list[bytes]:
        return [event.stream for event in Log(self.db).read_events()]


@pytest.fixture
def sites(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Sites:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    return Sites(tmp_path)


def test_a_chunk_to_which_the_leader_has_added_records_is_not_kept_complete(sites: Sites) -> None:
    fork = sites.new.elect()
    write_events(sites.old, 1)  # in the next chunk
    sites.old.close()
    assert sites.rewind(sites.put_aside()) < fork
    assert sites.list_streams() == [b"orders"] * 5
    assert history_marker.read_mark(str(sites.db)) == MARK
    assert not list(sites.db.glob(".restore-*"))


@pytest.mark.parametrize("refusal", ["without data", "was scavenged", "corrupt"])
def test_a_log_that_may_lack_events_is_not_given_back(sites: Sites, refusal: str) -> None:
    sites.new.elect()
    sites.old.write(b"old site")
    sites.old.close()
    if refusal == "was scavenged":
        rewrite(sites.db, 0)
    aside = sites.put_aside()
    if refusal == "without data":
        shutil.copytree(sites.new.close(), sites.db, dirs_exist_ok=True)
    before = sorted(sites.db.glob("chunk-*"))
    with pytest.MonkeyPatch.context() as patch:
        if refusal == "corrupt":
            patch.setattr(os, "link", lambda *_paths, **_how: os.close(-1))
            flip(sites.db / aside / "chunk-000000.000000", 1500)
        with pytest.raises(ServiceError, match=refusal):
            sites.rewind(aside)
    assert sorted(sites.db.glob("chunk-*")) == before
    assert not list(sites.db.glob(".restore-*"))


@pytest.mark.parametrize("live", ["equal", "half moved", "longer", "other epoch", "unreadable", "of a restore"])
def test_the_files_of_a_rewind_are_deleted_only_if_the_old_log_has_all_their_events(sites: Sites, live: str) -> None:
    if live == "other epoch":
        sites.new.elect()
        write_events(sites.old, 1)
    if live == "longer":
        sites.new.write(b"replicated")
    sites.old.close()
    found = exchange.Exchange(sites.data_dirs, sites.put_aside().removeprefix("before-restore-"))
    found.record(exchange.Journal("a backup" if live == "of a restore" else failback.PURPOSE))
    shutil.copytree(sites.new.close(), sites.db, dirs_exist_ok=True)
    if live == "half moved":
        (sites.db / "writer.chk").unlink()
    if live == "unreadable":
        (found.aside["db"] / "writer.chk").unlink()
        with pytest.raises(EventStoreError):
            Log(found.aside["db"], salvage=True)
    is_deleted = live in ("equal", "half moved")
    assert bool(failback.list_interrupted(sites.data_dirs)) == is_deleted
    failback.undo(sites.data_dirs)
    assert (sites.db / "chunk-000000.000000").exists() != is_deleted
    assert (found.aside["db"] / "chunk-000000.000000").exists()


def test_a_log_whose_common_part_is_only_in_the_archive_is_not_given_back(sites: Sites) -> None:
    fork = sites.new.elect()
    write_events(sites.old, 3)
    sites.old.close()
    for number in range(fork // SIZE + 1):
        (sites.db / f"chunk-{number:06}.000000").unlink()
    with pytest.raises(ServiceError, match="no part of its log"):
        sites.rewind(sites.put_aside())
    assert not list(sites.db.glob("chunk-*"))
