# SPDX-License-Identifier: GPL-3.0-or-later
"""What a move must not overwrite in its new directory, and what it must not take for copied."""

from __future__ import annotations

import os
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import move_data
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data
from tests.doubles.database import TABLE, Database

CHUNK = "chunk-000000.000000"


@pytest.fixture
def old(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Database:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)  # tests/crash checks the syncs
    made = Database(tmp_path / "old")
    made.write(1500)
    made.begin_epoch("one")
    made.add_table()
    return made


@pytest.fixture
def new(tmp_path: Path) -> Path:
    return tmp_path / "new"


def locate(db: Path, index: Path | None = None, *, in_memory: bool = False) -> data.Place:
    return data.Place(str(db.parent / "database.yaml"), str(db), str(index or db / "index"), in_memory, "Db")


def move(old: Database, db: Path, index: Path | None = None) -> None:
    move_data.Mover(locate(old.path), locate(db, index)).copy()


def read_files(directory: Path) -> dict[str, bytes]:
    found = (path for path in directory.rglob("*") if path.is_file() and path.name != "moved-from")
    return {str(path.relative_to(directory)): path.read_bytes() for path in found}


def mark(directory: Path, digit: str) -> None:
    (directory / "log-history").write_text(f"{digit * 32} original 24.10.4\n")


def overwrite(path: Path, at: int) -> None:
    content = bytearray(path.read_bytes())
    content[at] ^= 1
    path.unlink()
    path.write_bytes(content)


def require_refusal(old: Database, db: Path, reason: str, index: Path | None = None) -> None:
    before = read_files(old.path.parent)
    with pytest.raises(EventStoreError, match=reason):
        move(old, db, index)
    assert read_files(old.path.parent) == before


def test_a_copy_that_has_more_events_than_the_node_is_refused(old: Database, new: Path) -> None:
    move(old, new)
    (new / "writer.chk").write_bytes((old.writer + 1).to_bytes(8, "little"))
    require_refusal(old, new, "another database")


def test_another_database_with_the_same_mark_is_refused(old: Database, new: Path) -> None:
    other = Database(new)
    other.write(1200)
    other.begin_epoch("two")
    for directory in (old.path, new):
        mark(directory, "a")
    require_refusal(old, new, "another database")


@pytest.mark.parametrize("own_mark", ["a", ""])
def test_another_node_that_was_restored_from_the_same_backup_is_refused(old: Database, new: Path, own_mark) -> None:
    shutil.copytree(old.path, new)
    mark(new, "b")
    if own_mark:
        mark(old.path, own_mark)
    require_refusal(old, new, "another database")


def test_a_database_that_was_made_where_a_move_had_begun_is_refused(old: Database, new: Path) -> None:
    Database(new).write(10)
    (new / "moved-from").write_text(f"{old.path}\n")
    require_refusal(old, new, "another database")


def test_the_chunks_of_another_database_are_refused_also_without_their_checkpoint(old: Database, new: Path) -> None:
    Database(new)
    require_refusal(old, new, "another database")


@pytest.mark.parametrize("index", ["new/index", "fast"])
def test_another_index_is_refused_also_beside_a_copy_of_the_log(tmp_path, old: Database, new: Path, index) -> None:
    if index == "fast":
        shutil.copytree(old.path, new)
    (tmp_path / index).mkdir(parents=True)
    (tmp_path / index / "indexmap").write_text("of another node")
    require_refusal(old, new, "another index", tmp_path / index)


def test_a_copy_that_a_process_uses_is_refused(old: Database, new: Path) -> None:
    move(old, new)
    with (new / "writer.chk").open("r+b") as log, subprocess.Popen(["/bin/sleep", "60"], stdout=log) as node:
        try:
            require_refusal(old, new, "is used by process")
        finally:
            node.kill()


@pytest.mark.parametrize("is_marked", [False, True])
def test_data_move_back_to_the_directory_that_they_have_left(old: Database, new: Path, is_marked: bool) -> None:
    if is_marked:
        mark(old.path, "a")
    shutil.copytree(old.path, new)
    move(old, new)
    assert read_files(new) == read_files(old.path)


@pytest.mark.parametrize("index", ["new/index", "fast"])
def test_a_move_that_was_killed_before_the_first_chunk_is_finished(tmp_path, old: Database, new: Path, index) -> None:
    move(old, new, tmp_path / index)
    for path in (*new.glob("chunk-*"), new / "writer.chk"):
        path.unlink()
    move(old, new, tmp_path / index)
    assert read_files(tmp_path / index) == read_files(old.path / "index")
    assert (new / CHUNK).read_bytes() == old.chunk(0).read_bytes()


def test_no_node_can_start_with_a_copy_whose_source_was_started_meanwhile(
    old: Database, new: Path, monkeypatch
) -> None:
    monkeypatch.setattr(procfs, "find_writers", lambda *_asked: {1: ["log"]} if (new / "writer.chk").exists() else {})
    with pytest.raises(EventStoreError, match="was started while"):
        move(old, new)
    assert not (new / "writer.chk").exists()


def test_no_node_can_start_with_a_copy_that_has_fallen_behind(old: Database, new: Path) -> None:
    move(old, new)
    with (old.path / "writer.chk").open("r+b"):
        move(old, new)
    assert not (new / "writer.chk").exists()


def test_events_in_the_middle_of_the_active_chunk_are_copied_again(tmp_path: Path, new: Path) -> None:
    large = Database(tmp_path / "large", 2**17)
    large.write(2**16)
    move(large, new)
    large.write(10)
    move(large, new)
    assert read_files(new) == read_files(large.path)


@pytest.mark.parametrize("damage", [lambda path: overwrite(path, -1), lambda path: path.write_bytes(b"")])
def test_a_damaged_copy_of_a_full_chunk_is_replaced(old: Database, new: Path, damage: t.Any) -> None:
    old.write(1000)
    move(old, new)
    (new / old.chunk(1).name).chmod(0o644)
    damage(new / old.chunk(1).name)
    move(old, new)
    assert read_files(new) == read_files(old.path)


@pytest.mark.parametrize("name", [CHUNK, f"index/{TABLE}"])
def test_a_corrupt_file_stops_the_move(old: Database, new: Path, name: str) -> None:
    overwrite(old.path / name, 400)
    with pytest.raises(EventStoreError, match=os.path.basename(name)):
        move(old, new)
    assert not (new / "writer.chk").exists()


def test_a_leftover_that_the_node_ignores_does_not_stop_the_move(old: Database, new: Path) -> None:
    (old.path / "index" / TABLE.replace("e", "f")).write_bytes(b"half of a merge" * 10)
    move(old, new)
    assert read_files(new) == read_files(old.path)


@pytest.mark.parametrize("link", [os.link, os.symlink])
def test_nothing_is_written_through_a_link(tmp_path: Path, old: Database, new: Path, link: t.Any) -> None:
    move(old, new)
    (old.path / "kurrent.ddb").write_text("new")
    (tmp_path / "snapshot").write_text("mine")
    link(tmp_path / "snapshot", new / "kurrent.ddb")
    move(old, new)
    assert ((tmp_path / "snapshot").read_text(), (new / "kurrent.ddb").read_text()) == ("mine", "new")


def test_data_that_a_restore_has_set_aside_are_neither_moved_nor_removed(old: Database, new: Path) -> None:
    there, here = (f"before-restore-2026120{day}T000000Z" for day in (1, 2))
    (old.path / "index/stream-existence").mkdir()
    (old.path / "index/stream-existence/streamExistenceFilter.dat").touch()
    moving = set(read_files(old.path))
    move(old, new)
    for directory in (new / there, new / "index" / there, old.path / here, old.path / "index" / here):
        directory.mkdir()
        (directory / (TABLE if directory.parent.name == "index" else CHUNK)).touch()
    move(old, new)
    assert set(read_files(new)) == {*moving, f"{there}/{CHUNK}", f"index/{there}/{TABLE}"}


@pytest.mark.parametrize("without_files", ["before", "afterwards", "no data"])
def test_a_node_without_files_moves_nothing(tmp_path: Path, old: Database, new: Path, without_files: str) -> None:
    (tmp_path / "empty").mkdir()
    last_verification.write(old.path, last_verification.Record(1, {}))
    was = locate(tmp_path / "empty" if without_files == "no data" else old.path, in_memory=without_files == "before")
    move_data.Mover(was, locate(new, in_memory=without_files == "afterwards")).copy()
    assert not new.exists()


def test_the_files_of_others_in_the_new_directory_are_not_deleted_as_outdated(old: Database, new: Path) -> None:
    move(old, new)
    others = [new / "indexmap", new / "index/stream-existence/epoch.chk"]
    others[1].parent.mkdir()
    for path in others:
        path.touch()
    move(old, new)
    assert all(path.exists() for path in others)


def test_a_move_of_the_index_alone_leaves_the_checkpoint_of_the_log(tmp_path: Path, old: Database) -> None:
    move(old, old.path, tmp_path / "fast")
    assert (old.path / "writer.chk").exists()
    assert not (tmp_path / "fast/writer.chk").exists()


def test_an_index_that_a_process_uses_is_refused(
    tmp_path: Path, old: Database, monkeypatch: pytest.MonkeyPatch
) -> None:
    index = tmp_path / "fast"
    move(old, old.path, index)
    with (
        (index / "indexmap").open("r+b") as used,
        subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, stdout=used) as node,
    ):
        monkeypatch.setattr(procfs, "all_pids", lambda: [node.pid])
        require_refusal(old, old.path, "is used by process", index)


def test_notes_without_data_do_not_stop_the_move(old: Database, new: Path) -> None:
    new.mkdir()
    mark(new, "b")
    for name in ("last-backup", ".moved-from.1.new"):
        (new / name).touch()
    move(old, new)
    assert read_files(new) == read_files(old.path)


def test_a_copy_with_the_right_ends_and_another_size_is_replaced(tmp_path: Path, new: Path) -> None:
    large = Database(tmp_path / "large", 2**17)
    large.write(2**17 + 10)
    move(large, new)
    content = (new / CHUNK).read_bytes()
    (new / CHUNK).unlink()
    (new / CHUNK).write_bytes(content[: 2**16] + content[2**16 + 1 :])
    move(large, new)
    assert (new / CHUNK).stat().st_size == len(content)


def test_only_the_files_that_are_still_to_be_copied_need_space(old: Database, new: Path) -> None:
    (old.path / "kurrent.ddb").touch()
    at_first = move_data.Mover(locate(old.path), locate(new)).check_and_measure()
    move(old, new)
    assert 1000 < move_data.Mover(locate(old.path), locate(new)).check_and_measure() < at_first


def test_a_corrupt_index_map_stops_the_move(old: Database, new: Path) -> None:
    overwrite(old.path / "index/indexmap", 0)
    with pytest.raises(EventStoreError, match="indexmap"):
        move(old, new)
    assert not (new / "writer.chk").exists()


@pytest.mark.parametrize("directory", ["new", "new/index"])
def test_the_half_copied_file_of_a_killed_move_is_deleted(
    tmp_path: Path, old: Database, new: Path, directory: str
) -> None:
    rename = Path.rename

    def die(source: Path, target: Path) -> Path:
        if target.parent == tmp_path / directory:
            raise SystemExit
        return rename(source, target)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Path, "rename", die)
        with pytest.raises(SystemExit):
            move(old, new)
    move(old, new)
    assert read_files(new) == read_files(old.path)


def test_a_copy_has_its_checkpoint_on_the_disk_only_while_it_is_whole(
    old: Database, new: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (old.path / "kurrent.ddb").write_text("secondary indexes")
    move(old, new)
    synced: list[tuple[Path, bool]] = []

    def note(descriptor: int) -> None:
        synced.append((Path(f"/proc/self/fd/{descriptor}").resolve(), (new / "writer.chk").exists()))

    monkeypatch.setattr(os, "fsync", note)
    move(old, new)
    meanwhile = [path for path, can_start in synced if not can_start]
    assert meanwhile[0] == new
    assert {new, new / "index", new / "kurrent.ddb"} <= set(meanwhile[1:])
    assert synced[-1] == (new, True)


def test_a_move_is_planned_for_a_running_node_and_not_for_an_undeployed_one(
    tmp_path: Path, old: Database, new: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    config = tmp_path / "database.yaml"
    node: t.Any = {"name": "database", "config": str(config), "options": {"Db": str(new)}, "environment": {}}
    assert move_data.plan_move(node, [node]) is None
    config.write_text(f"Db: {old.path}\n")
    monkeypatch.setattr(data, "find_open_databases", lambda *_asked: [str(old.path)])
    assert move_data.plan_move(node, [node])
