# SPDX-License-Identifier: GPL-3.0-or-later
"""What a returning node may keep of its old log, and when the files of an unfinished rewind may be deleted."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import exchange, history_marker, move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import failback
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.candidates import describe_kept
from tests.doubles.corruption import flip
from tests.doubles.logs import Writer
from tests.unit.module_utils.recovery.restore.test_kept_files import SIZE, rewrite, write_events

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
