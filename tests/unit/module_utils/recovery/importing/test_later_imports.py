# SPDX-License-Identifier: GPL-3.0-or-later
"""Imports of ever later copies of one log, and their restores, as when a cluster moves to other hosts."""

from __future__ import annotations

import errno
import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, disk, history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import undo
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import node_restore
from tests.doubles import logs, restored_node
from tests.doubles.corruption import flip, renew_checksum
from tests.doubles.imports import import_copy
from tests.doubles.old_index import make_index
from tests.faults.simulation import reader
from tests.unit.module_utils.recovery.restore.staging.test_file_reuse import (
    SIZE,
    TABLE,
    rewrite,
    write_events,
    write_index,
)
from tests.unit.module_utils.recovery.restore.staging.test_in_place import Host, host  # noqa: F401 -- a fixture

FIRST = "db/chunk-000000.000000"


class Move:
    """An old node that goes on writing, and the ``new`` host that imports copies of its log."""

    def __init__(self, new: Host) -> None:
        self.new, self._folder, self._runs = new, new.db.parent, 0
        new.db.mkdir()
        self.old = logs.Writer(self._folder / "old", chunk_size=SIZE)
        self.old.elect()
        self.at = write_events(self.old, 8)

    def copy(self) -> Path:
        self._runs += 1
        write_events(self.old, 3)
        return Path(shutil.copytree(self.old.close(), self._folder / f"copy-{self._runs}"))

    def take(self, copy: Path, *, check: bool = False) -> Path:
        return Path(import_copy(copy, self._folder / "backups", check=check).directory)

    def restore(self, backup: Path, until: object = None) -> None:
        self._runs += 1
        self.new.history = f"{backup.name}{f'~{until}' if until else ''}@202701{self._runs:02}T000000Z"
        self.new.restore(until, backup.name)

    def has_index(self) -> bool:
        return (self.new.db / "index/indexmap").exists()


@pytest.fixture
def move(host: Host) -> Move:  # noqa: F811 -- the fixture
    return Move(host)


def list_shared(one: Path, other: Path) -> list[str]:
    files = (path for path in one.glob("db/*") if (other / "db" / path.name).exists())
    return sorted(path.name for path in files if path.samefile(other / "db" / path.name))


def read_records(db: Path) -> list[reader.Record]:
    return reader.read_database(str(db), str(db / "no-index")).records


def require_log_of(copy: Path, backup: Path) -> None:
    assert read_records(backup / "db") == read_records(copy)
    assert node_copy.require_sound(backup_manifest.load(backup)) == []


def test_a_later_import_shares_the_complete_chunks(move: Move) -> None:
    early, copy = move.take(move.copy()), move.copy()
    late = move.take(copy)
    assert list_shared(early, late) == [f"chunk-00000{number}.000000" for number in range(3)]
    shutil.rmtree(early)
    require_log_of(copy, late)


def test_a_chunk_with_the_same_name_and_other_content_is_copied(move: Move) -> None:
    early, copy = move.take(move.copy()), move.copy()
    flip(copy / "chunk-000001.000000", 4000)
    renew_checksum(copy / "chunk-000001.000000")
    late = move.take(copy)
    assert list_shared(early, late) == ["chunk-000000.000000", "chunk-000002.000000"]
    require_log_of(copy, late)


@pytest.mark.parametrize("damage", ["failed", "missing", "manifest"])
def test_nothing_damaged_is_shared(move: Move, damage: str) -> None:
    early, copy = move.take(move.copy()), move.copy()
    if damage == "failed":
        flip(early / FIRST, 4000)
        node_copy.note_failure(early, [FIRST])
    elif damage == "missing":
        (early / FIRST).unlink()
    else:
        (early / "backup.json").write_bytes((early / "backup.json").read_bytes()[:-20])
    require_log_of(copy, move.take(copy))


@pytest.mark.parametrize("check", [False, True])
def test_shared_chunks_need_no_space_unless_links_fail(
    move: Move, monkeypatch: pytest.MonkeyPatch, check: bool
) -> None:
    def refuse_link(*_paths: object) -> t.NoReturn:
        raise OSError(errno.EPERM, "no links")

    move.take(move.copy())
    room = disk.LOCAL.measure_space(move.new.db)._replace(free=node_copy.RESERVE_BYTES + 2 * SIZE)
    with monkeypatch.context() as patch:
        patch.setattr(disk.LOCAL, "measure_space", lambda _path: room)
        move.take(move.copy(), check=check)
        monkeypatch.setattr(os, "link", refuse_link)
        copy = move.copy()
        with pytest.raises(node_copy.NoSpace):
            move.take(copy)
    require_log_of(copy, move.take(copy))


@pytest.mark.parametrize("is_scavenged", [False, True])
def test_the_restore_of_a_later_import_keeps_the_index(move: Move, is_scavenged: bool) -> None:
    for _copy in range(3):
        copy = move.copy()
        if is_scavenged:
            rewrite(copy, 0)
        is_first = not move.has_index()
        move.restore(move.take(copy))
        assert read_records(move.new.db) == read_records(copy)
        if is_first:
            write_index(move.new.db / "index", move.at[-1])
        assert move.has_index()


def test_the_index_of_another_database_is_not_kept(move: Move, tmp_path: Path) -> None:
    move.restore(move.take(move.copy()))
    write_index(move.new.db / "index", move.at[-1])
    other = logs.Writer(tmp_path / "other", chunk_size=SIZE)
    other.elect()
    write_events(other, 20)
    move.restore(move.take(other.close()))
    assert not move.has_index()


@pytest.mark.parametrize("is_scavenged_again", [False, True])
def test_a_restore_to_a_point_after_a_scavenged_import_keeps_the_index(move: Move, is_scavenged_again: bool) -> None:
    copy = move.copy()
    rewrite(copy, 0)
    move.restore(move.take(copy))
    write_index(move.new.db / "index", move.at[-1])
    point = write_events(move.old, 2)[-1]
    for path in move.old.close().iterdir():  # the node has written on
        if path.name.endswith(".chk") or path.name >= "chunk-000003":
            (move.new.db / path.name).unlink(missing_ok=True)
            shutil.copy(path, move.new.db)
    if is_scavenged_again:
        rewrite(move.new.db, 1)
    move.new.history = "log~1@20280101T000000Z"
    move.new.restore(point)
    assert move.has_index() != is_scavenged_again


def make_first_format(index: Path) -> None:
    (index / TABLE).write_bytes(make_index(1, entries=22).popitem()[1])


def back_up_with_index(move: Move, copy: Path, version: str = "3.9.4") -> backup_manifest.Backup:
    write_index(copy / "index", move.at[-1])
    if version == "5.0.11":
        make_first_format(copy / "index")
    backup = move.new.back_up(copy)
    backup.version = version
    (move.new.backups.path / backup.name / "backup.json").write_text(backup.to_text())
    return backup


def mark(db: Path, version: str) -> None:
    history_marker.record("", str(db), history_marker.make_mark("original", version))


@pytest.mark.parametrize("is_cut", [False, True])
def test_an_import_keeps_its_version_and_is_restored_on_a_later_one(move: Move, is_cut: bool) -> None:
    copy = move.copy()
    mark(copy, "3.4.0")
    backup, until = move.take(copy), move.at[-1] if is_cut else None
    assert backup_manifest.load(backup).version == "3.4.0"
    (warning,) = move.new.stage(check=True, blueprint=move.new.describe(until, backup.name)["blueprint"])["warnings"]
    assert "no upgrade from there to 26.1.0" in warning
    assert f"backup_verify -e backup_name={backup.name}" in warning
    move.restore(backup, until)
    assert read_records(move.new.db) == [it for it in read_records(copy) if not until or it.position < until]
    assert (move.new.db / "log-history").read_text().endswith(" 26.1.0\n")
    restore = undo.build_restore({"backup_name": backup.name}, "orders")
    assert undo.advise_restore("To restore it", restore, "", "26.1.0", "3.4.0").commands == (restore,)


def test_an_import_is_refused_by_an_earlier_version(move: Move) -> None:
    copy = move.copy()
    mark(copy, "26.2.0")
    with pytest.raises(ServiceError, match="may not start"):
        move.restore(move.take(copy))


@pytest.mark.parametrize(("version", "is_kept"), [("3.9.4", False), ("4.1.4", True), ("5.0.11", False), ("", False)])
def test_a_node_does_not_keep_an_index_that_its_new_version_misreads(move: Move, version: str, is_kept: bool) -> None:
    move.restore(move.take(move.copy()))
    write_index(move.new.db / "index", move.at[-1])
    if version == "5.0.11":
        make_first_format(move.new.db / "index")
    mark(move.new.db, version)  # without a version, the line is no marker
    move.restore(move.take(move.copy()))
    assert move.has_index() == is_kept


@pytest.mark.parametrize("is_playbook", [False, True])
@pytest.mark.parametrize(
    ("old", "version", "is_kept"),
    [("3.9.4", "4.0.3", False), ("3.9.4", "3.9.4", True), ("5.0.11", "22.10.5", False), ("5.0.10", "22.10.5", True)],
)
def test_the_index_of_a_backup_is_left_out_if_the_new_version_misreads_it(
    move: Move, old: str, version: str, is_kept: bool, is_playbook: bool
) -> None:
    copy = move.copy()
    backup = back_up_with_index(move, copy, old)
    order = move.new.order._replace(version=version, path=move.new.params["path"], backup=backup.name)
    if is_playbook:
        restored_node.stage(order, move.new.describe(backup=backup.name)["blueprint"], verify=True)
        node_restore.replace(order)
    else:
        for only_copies in (True, False):
            node_restore.restore_backup(order, only_copies=only_copies)
    assert (read_records(move.new.db), move.has_index()) == (read_records(copy), is_kept)


@pytest.mark.parametrize(("version", "is_kept"), [("4.0.3", False), ("3.9.4", True)])
def test_a_cut_takes_no_index_from_a_backup_before_the_upgrade_to_4_0(move: Move, version: str, is_kept: bool) -> None:
    back_up_with_index(move, move.copy())
    point = write_events(move.old, 2)[-1]
    move.new.give(move.old.close())
    mark(move.new.db, version)
    move.new.params["version"] = version
    assert ("index/indexmap" in Blueprint.unpack(move.new.describe(point)["blueprint"]).pieces) == is_kept
