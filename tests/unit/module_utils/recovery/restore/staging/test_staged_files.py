# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node stages for a restore, what that costs, and what an interrupted run leaves for the next one."""

from __future__ import annotations

import errno
import functools
import os
import shutil
import stat
import struct
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import data_directory, disk, exchange, gate
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.node_copy import RESERVE_BYTES
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import (
    file_checks,
    staged_files,
)
from tests.doubles.corruption import flip, point
from tests.doubles.database import TABLE, sign
from tests.unit.module_utils.recovery.restore.staging.test_file_reuse import ASIDE, Pair, report, write_index

FIRST, LAST, HISTORY = "chunk-000000.000000", "chunk-000002.000000", "log~1@20270101T000000Z"


class Node(Pair):
    """A node that goes back to an event in its third chunk. It keeps two chunks, and copies the ``last`` one."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.index = self.db / "index"
        self.directories = {"db": self.db, "index": self.index}
        self.wanted = self.describe_cut(self.at[7])
        self.last = self.wanted.pieces[f"db/{LAST}"]

    def make_stager(self, *, is_local: bool = True, verify: bool = False) -> staged_files.Stager:
        return staged_files.Stager(self.directories, self.wanted, is_local=is_local, verify=verify)

    def stage(self, **how: bool) -> list[str]:
        """Stage the files, and return those that are still missing."""
        return self.make_stager(**how).stage(HISTORY)["missing"]

    def find_exchange(self) -> exchange.Exchange:
        (found,) = exchange.find_all(self.directories)
        return found

    def locate_staged(self, name: str, part: str = "db") -> Path:
        return self.find_exchange().staging[part] / name

    def index_up_to(self, event: int) -> int:
        """Give the node an index of one table, and return the size of that table."""
        write_index(self.index, self.at[event])
        entries = b"".join(struct.pack("<12xq", position) for position in self.at[: event + 1])
        return (self.index / TABLE).write_bytes(sign(b"\1\2".ljust(128, b"\0") + entries))

    def measure_room(self) -> tuple[int, int]:
        """Return the space that the old log and that abandoned staged files would release."""
        use = self.make_stager().measure()["disks"][0]
        return use["old"], use["abandoned"]


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    leave_room(monkeypatch, disk.MIB, disk.MIB)
    return Node(tmp_path)


def leave_room(monkeypatch: pytest.MonkeyPatch, for_log: int, for_index: int) -> None:
    """Put the log and the index on two disks, with so many bytes free beyond the reserve."""
    log, index = disk.Space("log", RESERVE_BYTES + for_log), disk.Space("index", RESERVE_BYTES + for_index)
    monkeypatch.setattr(disk.LOCAL, "measure_space", lambda path: index if path.name == "index" else log)


def refuse_link(*_paths: Path, **_how: bool) -> None:
    raise OSError(errno.EPERM, "the file system has no hard links")


def sum_allocated(*paths: Path) -> int:
    return sum(path.stat().st_blocks * 512 for path in paths)


@pytest.mark.parametrize(("is_local", "verify"), [(True, False), (False, True)])
def test_the_preview_says_what_is_kept_read_and_transferred(node: Node, is_local: bool, verify: bool) -> None:
    table, chunks = node.index_up_to(2), 2 * (node.db / FIRST).stat().st_size
    cost = node.make_stager(is_local=is_local, verify=verify).measure()
    assert cost["keep"] == chunks + table
    assert (cost["read"], cost["transfer"]) == ((node.last.used, 0) if is_local else (chunks, node.last.used))
    assert [use["needed"] for use in cost["disks"]] == [node.last.size, 0]
    assert cost["rebuild"] == table + (node.index / "indexmap").stat().st_size


def test_a_resumed_run_needs_room_only_for_what_is_not_staged(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    def measure() -> tuple[int, ...]:
        cost = node.make_stager(is_local=False).measure()
        assert cost["indexed"] == node.at[6]
        return cost["read"], *(use["needed"] for use in cost["disks"])

    table = node.index_up_to(9)
    exchange.begin(node.directories, node.wanted.name)
    assert measure() == (table + node.at[9] - node.at[7], node.last.size, table)
    node.stage(is_local=False)
    assert measure() == (0, node.last.size, 0)
    leave_room(monkeypatch, node.last.used, 0)
    assert node.stage() == []
    assert measure() == (0, 0, 0)


def test_a_table_written_after_the_staging_needs_no_room(node: Node) -> None:
    node.index_up_to(2)
    node.stage()
    node.index_up_to(9)
    assert node.make_stager().measure()["disks"][1]["needed"] == 0


def test_only_files_whose_deletion_frees_space_count_as_room(node: Node, tmp_path: Path) -> None:
    """With too high a figure, restore_discard deletes the old data, and the new ones still do not fit."""
    (node.db / "notes.txt").write_text("of the operator")
    os.link(node.db / "chunk-000003.000000", tmp_path / "in a backup")
    room = sum_allocated(node.db / LAST, *node.db.glob("*.chk"))
    assert node.measure_room() == (room, 0)
    node.stage(is_local=False)
    aside = node.find_exchange().aside["db"]
    aside.mkdir()
    (node.db / "chaser.chk").rename(aside / "chaser.chk")
    assert node.measure_room() == (room, 0)


@pytest.mark.parametrize(("is_sealed", "has_begun"), [(True, False), (False, True), (True, True)])
def test_the_files_of_another_restore_count_as_free_unless_it_will_be_finished(
    node: Node, is_sealed: bool, has_begun: bool
) -> None:
    node.stage(is_local=is_sealed)
    if has_begun:
        node.set_aside(node.find_exchange().aside["db"].name)
    node.wanted.name = "another"
    assert bool(node.measure_room()[1]) != (is_sealed and has_begun)


def test_a_lack_of_room_is_refused_unless_only_the_kept_files_are_staged(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    leave_room(monkeypatch, node.last.used - 1, disk.MIB)
    assert node.make_stager().stage(HISTORY, only_kept=True)["missing"] == [f"db/{LAST}"]
    with pytest.raises(ServiceError, match="restore-space"):
        node.stage()
    assert not exchange.find_all(node.directories)


def test_a_separate_index_disk_needs_room_for_exactly_the_index(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    write_index(node.peer.db / "index", node.at[2])
    node.wanted = node.describe_backup()
    size = sum(path.stat().st_size for path in (node.peer.db / "index").iterdir())
    leave_room(monkeypatch, disk.MIB, size - 1)
    with pytest.raises(ServiceError, match="restore-space"):
        node.stage()
    leave_room(monkeypatch, disk.MIB, size)
    assert node.stage() == []


@pytest.mark.parametrize("is_corrupt", [False, True])
def test_without_hard_links_an_intact_index_is_copied_if_it_fits(
    node: Node, monkeypatch: pytest.MonkeyPatch, is_corrupt: bool
) -> None:
    size = node.index_up_to(2)
    if is_corrupt:
        flip(node.index / TABLE, 130)
    monkeypatch.setattr(os, "link", refuse_link)
    leave_room(monkeypatch, disk.MIB, size - 1)
    with pytest.raises(ServiceError, match="restore-space"):
        node.stage()
    leave_room(monkeypatch, disk.MIB, size)
    assert node.stage() == []
    assert set(os.listdir(node.locate_staged("", "index"))) == (set() if is_corrupt else {TABLE, "indexmap"})
    assert node.locate_staged(FIRST).read_bytes() == (node.db / FIRST).read_bytes()


def test_a_kept_file_replaces_a_wrong_staged_one_of_its_name(node: Node) -> None:
    node.index_up_to(2)
    exchange.begin(node.directories, node.wanted.name)
    for path in (node.locate_staged(FIRST), node.locate_staged(TABLE, "index")):
        path.write_bytes(bytes(500))
    node.stage()
    assert node.locate_staged(FIRST).samefile(node.db / FIRST)
    assert node.locate_staged(TABLE, "index").samefile(node.index / TABLE)


@pytest.mark.parametrize("verify", [False, True])
def test_kept_files_are_read_only_on_request_and_not_again_by_the_next_run(
    node: Node, monkeypatch: pytest.MonkeyPatch, verify: bool
) -> None:
    if verify:
        node.stage(is_local=False, verify=True)
    monkeypatch.setattr(file_checks, "is_equal", lambda *_pieces: pytest.fail("a kept file was read"))
    assert node.stage(verify=verify) == []


def test_a_file_staged_from_one_copy_of_a_backup_outlasts_a_corrupt_copy(node: Node) -> None:
    node.wanted, key = node.describe_backup(), f"db/{FIRST}"
    node.stage(is_local=False)
    node.wanted.pieces[key] = node.wanted.pieces[key]._replace(middle="corrupt")
    assert key not in node.stage(is_local=False)


def test_old_staged_files_that_fail_their_new_check_are_no_longer_marked_complete(node: Node) -> None:
    node.stage(verify=True)
    os.utime(node.locate_staged(data_directory.JOURNAL), (0, 0))
    flip(node.db / FIRST, 1000)
    assert node.stage(is_local=False, verify=True) == [f"db/{FIRST}"]
    assert not node.locate_staged("writer.chk").exists()


def test_a_log_with_a_gap_gets_no_writer_checkpoint(node: Node) -> None:
    del node.wanted.pieces["db/chunk-000001.000000"]
    with pytest.raises(EventStoreError):
        node.stage()
    assert not node.locate_staged("writer.chk").exists()


def test_a_clone_never_takes_the_last_chunk_of_its_draft_which_has_the_old_passwords(node: Node) -> None:
    node.stage()
    flip(Path(node.last.path), 1000)
    node.wanted = replace(node.wanted, name="with new passwords", draft=node.wanted.name)
    assert node.stage() == []
    assert node.locate_staged(LAST).read_bytes()[1000] == Path(node.last.path).read_bytes()[1000]


def test_a_received_chunk_is_made_ready_for_writing_and_strays_are_deleted(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    allocated = list[int]()
    monkeypatch.setattr(os, "posix_fallocate", lambda _descriptor, _start, size: allocated.append(size))
    node.stage(is_local=False)
    received = node.locate_staged(LAST)
    received.write_bytes(Path(node.last.path).read_bytes()[: node.last.used])
    os.truncate(received, node.last.size)
    received.chmod(0o400)
    shutil.copy(node.db / FIRST, node.locate_staged("chunk-000000.000001"))
    assert node.stage(is_local=False) == []
    assert (allocated, stat.S_IMODE(received.stat().st_mode)) == ([node.last.size], disk.NODE_MODE)
    staged = {f"db/{name}" for name in os.listdir(received.parent) if name != data_directory.JOURNAL}
    assert staged == set(node.find_exchange().journal.coming)


def test_both_directories_are_synced_before_the_journal_relies_on_them(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    """That is when a clone takes over its draft, and when the files are declared complete."""
    found, record = exchange.begin(node.directories, "draft"), exchange.Exchange.record
    node.wanted.draft, synced = "draft", set[Path]()

    def record_if_synced(self: exchange.Exchange, journal: exchange.Journal) -> None:
        assert synced >= {path.resolve() for path in found.staging.values()}
        record(self, journal)
        synced.clear()

    monkeypatch.setattr(atomic, "sync", lambda path: synced.add(Path(path).resolve()))
    monkeypatch.setattr(exchange.Exchange, "record", record_if_synced)
    node.stage()
    assert found.is_sealed


@pytest.mark.parametrize("checked_by", ["nothing", "the restore", "verify_data"])
def test_a_finding_follows_a_kept_chunk_until_that_is_checked_again(node: Node, checked_by: str) -> None:
    shutil.copytree(node.db, node.db / ASIDE, copy_function=os.link)
    report(node.db / ASIDE, FIRST, is_difference=True)
    if checked_by == "verify_data":
        report(node.db)
    node.stage(verify=checked_by == "the restore")
    node.find_exchange().finish()
    assert list(last_verification.read(node.db).faults) == ([FIRST] if checked_by == "nothing" else [])


def test_half_deleted_data_have_no_writer_checkpoint_and_the_deletion_is_synced(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    found, steps = exchange.begin(node.directories, node.wanted.name), list[str]()
    point(node.db / "proposal.chk", 7)
    node.set_aside(found.aside["db"].name)
    found.aside["index"].mkdir()
    write_index(found.aside["db"] / "index", 0)  # a subdirectory could be swapped for a link to other data
    monkeypatch.setattr(gate, "remove_file", lambda path: steps.append(path.name))
    monkeypatch.setattr(atomic, "sync", lambda _path: steps.append("sync"))
    staged_files.delete_old(found, "db")
    assert steps.index("writer.chk") < min(at for at, step in enumerate(steps) if step.startswith("chunk"))
    assert steps[-1] == "sync"
    assert not {"proposal.chk", TABLE} & set(steps)


def test_the_files_of_an_exchange_that_has_arrived_count_as_old_data(node: Node) -> None:
    node.stage()
    node.find_exchange().swap()
    assert node.measure_room()[0] == sum_allocated(node.db / LAST, *node.db.glob("*.chk"))


def test_staged_files_of_unknown_origin_are_not_taken_for_those_of_a_backup(node: Node) -> None:
    node.wanted, content = node.describe_backup(), (node.db / FIRST).read_bytes()
    exchange.begin(node.directories, "another backup")
    node.locate_staged(FIRST).write_bytes(bytes(len(content)))
    node.locate_staged(data_directory.JOURNAL).write_text("{")
    node.stage()
    assert node.locate_staged(FIRST).read_bytes() == content


def test_a_symbolic_link_in_the_index_brings_no_other_file_into_the_data(
    node: Node, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    node.index_up_to(2)
    outside = (node.index / TABLE).rename(tmp_path / "outside")
    (node.index / TABLE).symlink_to(outside)
    # Older Pythons can follow links only when they are given a descriptor, which an absolute path does not use.
    monkeypatch.setattr(os, "link", functools.partial(os.link, src_dir_fd=0))
    with pytest.raises((EventStoreError, OSError)):
        node.stage()
    assert outside.stat().st_nlink == 1


def test_only_the_chunk_that_cannot_be_linked_is_transferred(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    link = os.link
    monkeypatch.setattr(
        os, "link", lambda old, new, **how: (refuse_link if old.name == FIRST else link)(old, new, **how)
    )
    assert node.stage(is_local=False) == [f"db/{FIRST}", f"db/{LAST}"]
