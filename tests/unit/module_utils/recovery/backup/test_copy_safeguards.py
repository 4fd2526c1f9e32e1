# SPDX-License-Identifier: GPL-3.0-or-later
"""A copy whose files do not fit together is not published, and no backup links to a stale or corrupt file."""

from __future__ import annotations

import errno
import os
import shutil
import typing as t
from pathlib import Path
from unittest.mock import Mock, call

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import contents, disk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.partial_backup import Partial
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.store import UNFINISHED, Store
from tests.doubles.corruption import flip, point
from tests.doubles.database import TABLE, Database
from tests.unit.module_utils.database.listings import sort_listings

FIRST, SECOND, ACTIVE = (f"db/chunk-{number:06}.000000" for number in range(3))
TABLE_FILE, FILTER, MAP = f"index/{TABLE}", f"index/{TABLE}.bloomfilter", "index/indexmap"


class WatchedDisk(disk.LocalDisk):
    """Lists the files that it has ``copied``, and calls the function in ``before`` when it comes to a file."""

    def __init__(self) -> None:
        self.copied: list[str] = []
        self.before: dict[str, t.Callable[[], object]] = {}

    def copy(
        self, source: Path, target: Path, wanted: t.Sequence[disk.Wanted], keep: disk.Keep, *, like: Path | None = None
    ) -> t.Iterator[disk.File]:
        for file in wanted:
            self.copied.append(f"{target.name}/{file.name}")
            self.before.get(self.copied[-1], int)()
            yield from super().copy(source, target, [file], keep, like=like)


class Node(Database):
    """Two complete chunks, an active one and a table, with a store for their backups."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder / "data")
        self.write(2500)
        self.add_table()
        self.disk, self.directories = WatchedDisk(), {"db": self.path, "index": self.path / "index"}
        self.store = Store(str(folder / "backups"), "orders", self.disk)
        self.store.create()

    def back_up(self, last: Backup | None = None, *, resumes: bool = False) -> Backup:
        self.disk.copied.clear()
        new = Backup("orders", "es1/database", "24.10.4", str(len(self.store.all())))
        copier = node_copy.Copier(self.store, new, self.directories, last, lambda: None)
        copier.partial = Partial(self.store, new.node, self.directories) if resumes else None
        copier.keeps_corrupt = True
        copier.fill()
        return new

    def refuse(self, error: type[BaseException], text: str, *, resumes: bool = False) -> None:
        with pytest.raises(error, match=text):
            self.back_up(resumes=resumes)
        assert not self.store.all()
        self.disk.before.clear()


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(node_copy, "RESERVE_BYTES", 0)
    return Node(tmp_path)


@pytest.mark.parametrize(
    ("moment", "checkpoint"), [(ACTIVE, "writer.chk"), (ACTIVE, "epoch.chk"), (MAP, "truncate.chk")]
)
def test_a_truncation_during_the_copy_starts_it_over(node: Node, moment: str, checkpoint: str) -> None:
    node.disk.before[moment] = lambda: point(node.path / checkpoint, 2400)
    node.refuse(node_copy.Moved, "truncate")


def test_the_index_is_copied_before_the_checkpoints_and_those_before_the_log(node: Node) -> None:
    """In any other order, one of them can refer to events that the backup lacks."""
    node.back_up()
    order = [TABLE_FILE, MAP, "db/chaser.chk", "db/epoch.chk", "db/writer.chk", FIRST, ACTIVE]
    assert sorted(order, key=node.disk.copied.index) == order


@pytest.mark.parametrize("name", [FIRST, TABLE_FILE])
def test_a_copy_that_has_lost_a_file_is_not_published(node: Node, name: str) -> None:
    node.disk.before[ACTIVE] = lambda: next(node.store.path.glob(f"*/{name}")).unlink()
    node.refuse(CorruptionError, "incomplete")


def test_tables_without_a_map_start_the_copy_over(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    sort_listings(monkeypatch)
    (node.path / "index/.restore-1").mkdir()
    (node.path / MAP).unlink()
    (node.path / "index/stream-existence").mkdir()
    node.refuse(node_copy.Moved, "replaces the map")


def test_an_index_that_keeps_changing_is_not_called_corrupt(node: Node) -> None:
    node.disk.before[MAP] = lambda: node.add_table(f"{len(node.disk.copied):04}{TABLE[4:]}")
    node.refuse(node_copy.Moved, "merges its index", resumes=True)


def test_a_table_that_is_merged_away_at_each_look_is_not_called_lost(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    read = contents.read_index_tables

    def read_and_merge(index: Path) -> list[str]:
        (name,) = read(index)
        node.add_table(f"{int(name[:4], 16) + 1:04x}{name[4:]}")
        (index / name).unlink()
        return [name]

    monkeypatch.setattr(contents, "read_index_tables", read_and_merge)
    node.refuse(node_copy.Moved, "merges its index", resumes=True)


def test_an_unreadable_index_is_left_out_completely_or_fails_the_copy(node: Node) -> None:
    fail = node.disk.before[MAP] = Mock(side_effect=disk.Corrupt(node.path / MAP))
    node.refuse(disk.Corrupt, "indexmap")
    node.disk.before[MAP] = fail
    made = node.back_up(resumes=True)
    assert (made.corrupt, os.listdir(made.path / "index")) == ([MAP], [])


def test_a_resumed_backup_keeps_only_intact_and_final_files(node: Node) -> None:
    flip(node.chunk(1), 200)
    node.disk.before[ACTIVE] = Mock(side_effect=RuntimeError("interrupted"))
    node.refuse(RuntimeError, "interrupted", resumes=True)
    assert Partial(node.store, "es1/database", node.directories).files.keys() == {TABLE_FILE, FIRST}
    made = node.back_up(resumes=True)
    assert (made.files.keys() - node.disk.copied, made.corrupt) == ({TABLE_FILE, FIRST}, [SECOND])


def test_complete_chunks_and_tables_are_linked_and_nothing_else(node: Node) -> None:
    node.write(500)
    last = node.back_up()
    os.utime(last.path / FIRST, (1, 1))
    assert node.back_up(last).files.keys() - node.disk.copied == {TABLE_FILE, FIRST, SECOND, ACTIVE}


def test_a_chunk_with_the_same_ends_and_another_size_is_not_linked(node: Node) -> None:
    intact = node.chunk(0).read_bytes()
    node.chunk(0).chmod(0o644)
    node.chunk(0).write_bytes(intact[:500] + intact[600:])
    last = node.back_up()
    node.chunk(0).write_bytes(intact)
    assert (node.back_up(last).path / FIRST).read_bytes() == intact


@pytest.mark.parametrize("is_local", [True, False])
def test_a_filter_is_linked_only_where_its_time_is_known(node: Node, is_local: bool) -> None:
    (node.path / FILTER).write_bytes(bytes(500))
    last = node.back_up()
    for directory in (node.path, last.path):
        os.utime(directory / FILTER, (1, 1))
    node.disk.is_local = is_local
    node.back_up(last)
    assert (FILTER not in node.disk.copied) == is_local


@pytest.mark.parametrize(
    ("is_local", "is_checked", "recorded", "damaged", "is_read"),
    [
        (True, True, [], None, False),
        (True, False, [], None, True),
        (False, False, [], None, False),
        (True, True, [], [], True),
        (False, False, [], [], True),
        (True, True, [MAP], [MAP], False),
        (True, True, [MAP], [MAP, ACTIVE], True),
    ],
)
def test_only_a_doubtful_backup_is_read_before_its_files_are_linked(
    node: Node, *, is_local: bool, is_checked: bool, recorded: list[str], damaged: list[str] | None, is_read: bool
) -> None:
    last = node.back_up()
    if damaged is not None:
        node_copy.note_failure(last.path, damaged)
    node.disk.is_local, last.is_checked, last.corrupt = is_local, is_checked, recorded
    flip(last.path / FIRST, 200)
    node.back_up(last)
    assert (FIRST in node.disk.copied, SECOND in node.disk.copied) == (is_read, False)
    assert (FIRST in node.store.damaged_files(last.name)) == (is_read and is_local)


def test_an_intact_backup_of_an_older_release_is_not_marked_as_failed(node: Node) -> None:
    last = node.back_up()
    last.is_checked = False
    assert (
        node_copy.Copier(
            node.store, Backup("orders", last.node, last.version, "1"), node.directories, last, lambda: None
        )
        .fill()
        .unlinked
        == 0
    )
    assert not node_copy.has_failed(last)


def test_a_mirror_of_a_windows_host_is_refreshed_before_it_is_read(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    last, look = node.back_up(), Mock()
    monkeypatch.setattr(node.disk, "look_at_log", look)
    node.disk.before[ACTIVE] = lambda: look("copy")
    made = node.back_up(last)
    look.assert_any_call(last.path / "db")
    look.assert_has_calls([call("copy"), call(node.store.path / f"{UNFINISHED}{made.name}/db"), call(node.path)])


@pytest.mark.parametrize("is_listed", [True, False])
def test_a_backup_without_a_table_still_has_a_whole_log(node: Node, is_listed: bool) -> None:
    made = node.back_up()
    (made.path / TABLE_FILE).unlink()
    if not is_listed:
        del made.files[TABLE_FILE]
    node_copy.require_whole(made, needs_index=False)
    assert not node_copy.has_whole_index(made)


def test_only_a_disk_fault_condemns_a_backup(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    made, read = node.back_up(), Mock(side_effect=OSError(errno.EMFILE, "Too many open files"))
    monkeypatch.setattr(contents, "read_index_tables", read)
    with pytest.raises(OSError, match="Too many"):
        node_copy.has_whole_index(made)
    read.side_effect = OSError(errno.EIO, "Input/output error", str(made.path / MAP))
    with pytest.raises(CorruptionError, match="cannot be read"):
        node_copy.require_whole(made)
    assert node.store.damaged_files(made.name) == [MAP]


@pytest.mark.parametrize(("names", "needs_index"), [([TABLE_FILE], True), ([FIRST, TABLE_FILE], False)])
def test_a_corrupt_file_that_is_needed_fails_the_backup(node: Node, names: list[str], needs_index: bool) -> None:
    made = node.back_up()
    for name in names:
        flip(made.path / name, 200)
    with pytest.raises(CorruptionError):
        node_copy.require_sound(made, needs_index=needs_index)
    assert sorted(node.store.damaged_files(made.name)) == names


def test_a_corrupt_index_that_is_not_needed_leaves_the_whole_log(node: Node) -> None:
    flip(node.path / TABLE_FILE, 200)
    made = node.back_up()
    log = made.files.keys() - {TABLE_FILE, MAP}
    assert node_copy.require_sound(made, needs_index=False) == [TABLE_FILE]
    assert made.files.keys() == log


def test_damage_is_noted_only_in_a_finished_backup(node: Node) -> None:
    made = node.back_up()
    arriving = shutil.copytree(made.path, node.store.path / f"{UNFINISHED}download" / made.name)
    before = set(node.store.path.rglob("*"))
    node_copy.report_damage(FIRST, arriving)
    assert set(node.store.path.rglob("*")) == before
    node_copy.report_damage(FIRST, made.path)
    assert node.store.damaged_files(made.name) == [FIRST]


def test_the_estimate_counts_each_file_that_cannot_be_linked(tmp_path: Path) -> None:
    for name, size in {"same": 1, "grown": 20, "active": 300, "new": 4000, "kurrent.ddb": 5}.items():
        (tmp_path / name).write_bytes(b"x" * size)
    (tmp_path / "link").symlink_to("new")
    last, directories = Backup("orders", "es1/database", "24.10.4", "1"), (str(tmp_path), str(tmp_path / "index"))
    for name, size, used in (("same", 1, 1), ("grown", 10, 10), ("active", 300, 200)):
        last.files[f"db/{name}"] = disk.File(size=size, used=used, crc32=0)
    assert node_copy.estimate_bytes(*directories, last, has_holes=False) == 4320
    os.truncate(tmp_path / "new", 2**28)
    assert (
        node_copy.estimate_bytes(*directories, last)
        < 2**28
        < node_copy.estimate_bytes(*directories, last, has_holes=False)
    )


def test_the_copy_and_the_reserve_must_both_fit() -> None:
    volume = Mock(measure_space=lambda _directory: disk.Space("", 512 * disk.MIB + 100))
    node_copy.require_space(Path(), 100, volume)
    with pytest.raises(node_copy.NoSpace):
        node_copy.require_space(Path(), 101, volume)


@pytest.mark.parametrize(
    ("content", "ends"), [(b"ab", b"abab"), (b"a" * 200 + b"b" * 200, b"a" * 128 + b"b" * 128)], ids=["short", "long"]
)
def test_a_file_is_identified_without_reading_its_middle(tmp_path: Path, content: bytes, ends: bytes) -> None:
    (tmp_path / "file").write_bytes(content)
    assert node_copy.read_ends(tmp_path / "file") == ends


def test_a_copy_that_cannot_drop_the_index_starts_over_if_a_table_is_missing(node: Node) -> None:
    node.disk.is_local = False
    (node.path / TABLE_FILE).unlink()
    node.refuse(node_copy.Moved, "merges its index")


def test_a_chunk_that_is_trimmed_during_the_copy_keeps_its_room_for_new_events(node: Node) -> None:
    node.disk.before[ACTIVE] = lambda: os.truncate(node.chunk(2), 756)
    made = node.back_up()
    assert (made.path / ACTIVE).stat().st_size == made.files[ACTIVE].size == 1256


def test_a_resumed_backup_keeps_no_records_after_the_end_of_the_log(node: Node) -> None:
    node.disk.before[ACTIVE] = Mock(side_effect=RuntimeError("interrupted"))
    node.refuse(RuntimeError, "interrupted", resumes=True)
    for name in ("writer.chk", "chaser.chk"):
        point(node.path / name, 1500)
    assert not any((node.back_up(resumes=True).path / SECOND).read_bytes()[128 + 500 :])


def test_an_index_that_was_copied_corrupt_does_not_excuse_a_corrupt_chunk(node: Node) -> None:
    made = node.back_up()
    made.corrupt = [TABLE_FILE]
    flip(made.path / FIRST, 200)
    with pytest.raises(CorruptionError):
        node_copy.require_sound(made, needs_index=False)
