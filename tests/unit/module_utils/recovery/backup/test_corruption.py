# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup of a corrupt node, backups that older releases made of one, and a backup that was interrupted."""

from __future__ import annotations

import errno
import hashlib
import itertools
import os
import random
import shutil
import zlib
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, disk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    download,
    node_backup,
    node_copy,
    trial_start,
)
from tests.doubles import logs
from tests.doubles.database import TABLE, Database, back_up, complete, header, make_fault
from tests.doubles.running_node import RunningNode
from tests.support.kills import each_kill

CHUNK = "db/chunk-000001.000000"


class Node(RunningNode):
    """A database with two complete chunks and an index, and the work of es_backup for it."""

    def __init__(self, path: Path) -> None:
        super().__init__(path / "db", path / "backups", "24.10.4")
        self.database = Database(self.db)
        self.database.write(2500)
        self.database.add_table()
        self.machine.note = MagicMock(return_value=[])

    def locate(self, name: str) -> Path:
        return self.database.path / name.removeprefix("db/")

    def back_up(self, alive=int, **given):
        params = {"name": "es1/database", "cluster": {"name": "orders"}, "event": "", "keep": 1, **given}
        return node_backup.run(params, check=False, source=self.source, alive=alive)

    def list_damage(self) -> list[list[str]]:
        return [self.backups.damaged_files(entry.name) for entry in self.backups.all()]


@pytest.fixture
def node(tmp_path: Path, monkeypatch) -> Node:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    clock = MagicMock(wraps=node_backup.time, time=itertools.count(1_700_000_000).__next__)
    monkeypatch.setattr(node_backup, "time", clock)
    return Node(tmp_path)


def flip(path: Path, at: int = 200) -> None:
    content = bytearray(path.read_bytes())
    content[at] ^= 1
    path.chmod(0o644)
    path.write_bytes(content)


@pytest.mark.parametrize(("name", "at"), [(CHUNK, 200), (CHUNK, -1), (f"index/{TABLE}", 200), ("index/indexmap", 35)])
def test_a_corrupt_file_is_named_and_is_copied_again_after_its_repair(node: Node, name: str, at: int) -> None:
    flip(node.locate(name), at)
    assert node.back_up(skip_corrupt=True)["corrupt_file"] == str(node.locate(name))
    assert node.list_damage() == []
    assert list(last_verification.read_faults(node.database.path)) == [name.removeprefix("db/")]
    with pytest.raises(ServiceError, match=f"es1/database: .* {name}.*data-damaged"):
        node.back_up()
    assert node.list_damage() == [[name]]
    node.machine.note.assert_not_called()
    flip(node.locate(name), at)
    assert Path(node.back_up()["directory"], name).read_bytes() == node.locate(name).read_bytes()
    assert node.list_damage() == [[]]


def test_a_node_that_lacks_a_chunk_is_skipped(node: Node) -> None:
    node.locate(CHUNK).unlink()
    assert "chunk 1 is missing" in node.back_up(skip_corrupt=True)["warnings"][0]


def test_a_gap_beside_an_archive_is_no_corruption(node: Node) -> None:
    node.machine.is_archived = True
    node.locate(CHUNK).unlink()
    with pytest.raises(ServiceError, match=r"chunk 1 is missing on this host.*in the archive only") as error:
        node.back_up(skip_corrupt=True)
    assert (error.value.codes, node.list_damage()) == ((), [])


@pytest.mark.parametrize("name", [CHUNK, f"index/{TABLE}"])
def test_a_node_known_to_be_corrupt_is_the_last_choice_even_if_the_file_would_be_linked(node: Node, name: str) -> None:
    node.back_up()
    intact, db, short = node.locate(name).read_bytes(), node.database.path, name.removeprefix("db/")
    flip(node.locate(name))
    last_verification.write(db, last_verification.Record(1, {short: make_fault(db, db / "index", short, "is corrupt")}))
    assert node.back_up(skip_corrupt=True)["corrupt_file"] == str(node.locate(name))
    made = node.back_up()
    assert f"found corruption in {node.locate(name).name}" in made["warnings"][0]
    assert Path(made["directory"], name).read_bytes() == intact


def test_a_complete_encrypted_chunk_is_checked(node: Node) -> None:
    node.machine.read_keys = MagicMock(return_value={})
    for number in range(3):
        path = node.database.chunk(number)
        content = header(number, number, 1000, encryption=1) + os.urandom(1000)
        path.chmod(0o644)
        path.write_bytes(complete(content))
    flip(node.database.chunk(2))  # the active one, which the node can complete while it is copied
    flip(node.locate(CHUNK))
    assert node.back_up(skip_corrupt=True)["corrupt_file"] == str(node.locate(CHUNK))
    flip(node.locate(CHUNK))
    assert node_copy.require_sound(backup_manifest.load(Path(node.back_up()["directory"]))) == []


def test_corrupt_backups_displace_no_intact_one_and_do_not_pile_up(node: Node) -> None:
    for _night in range(2):
        node.back_up(keep=2)
    node.database.write(1000)
    flip(node.database.chunk(2))
    for _night in range(5):
        with pytest.raises(ServiceError, match="corrupt"):
            node.back_up(keep=2)
    assert list(map(len, node.list_damage())) == [0, 0, 1, 1]


def test_backups_before_scavenges_displace_no_regular_one(node: Node) -> None:
    made = [Path(node.back_up(keep=2, is_extra=bool(number % 2))["directory"]) for number in range(6)]
    assert [path.exists() for path in made] == [False, False, True, False, True, True]


@pytest.mark.parametrize("is_verified", [True, False])
def test_corruption_that_an_older_release_has_copied_is_found_and_not_linked(node: Node, is_verified: bool) -> None:
    old = backup_manifest.load(Path(node.back_up()["directory"]))
    flip(old.path / CHUNK)
    old.files[CHUNK] = old.files[CHUNK]._replace(crc32=zlib.crc32((old.path / CHUNK).read_bytes()))
    old.is_checked = False
    (old.path / backup_manifest.MANIFEST).write_text(old.to_text())
    if is_verified:
        with pytest.raises(ServiceError, match=f"{CHUNK} is corrupt"):
            node_copy.require_sound(old)
    assert Path(node.back_up(keep=2)["directory"], CHUNK).read_bytes() == node.locate(CHUNK).read_bytes()
    assert node.list_damage() == [[CHUNK], []]


def test_a_filter_is_linked_until_it_is_replaced(node: Node) -> None:
    name = f"index/{TABLE}.bloomfilter"
    node.locate(name).write_bytes(bytes(1000))
    first, second = (Path(node.back_up(keep=3)["directory"], name) for _night in range(2))
    assert first.samefile(second)
    flip(node.locate(name))
    os.utime(node.locate(name), (0, first.stat().st_mtime + 1))
    assert Path(node.back_up()["directory"], name).read_bytes() == node.locate(name).read_bytes()


def test_a_backup_that_is_killed_at_any_step_resumes(node: Node) -> None:
    copied = set()
    for _kills in each_kill(node.back_up):
        if not node.backups.all():
            result = node.back_up()
            copied.add(result["size"] - result["copied"])
            made = Path(result["directory"])
            assert [made] == list(node.backups.path.iterdir())
            assert sorted(os.listdir(made)) == ["backup.json", "db", "index"]
            assert all(
                (made / name).read_bytes() == node.locate(name).read_bytes()
                for name in backup_manifest.load(made).files
            )
        shutil.rmtree(node.backups.path)
    assert len(copied) == 4, "nothing, the table, and one or two chunks are kept"


def test_a_file_that_was_scavenged_since_the_interruption_is_not_kept(node: Node) -> None:
    flip(node.locate(CHUNK))
    node.back_up(skip_corrupt=True)
    flip(node.locate(CHUNK))
    last_verification.write(
        node.database.path, last_verification.Record(1, {})
    )  # repaired: a scavenge alone does not clear corruption
    for number in range(2):
        node.database.scavenge(number)
    names = sorted(path.name for path in Path(node.back_up()["directory"]).glob("db/chunk-*"))
    assert names == ["chunk-000000.000001", "chunk-000001.000001", "chunk-000002.000000"]


@pytest.mark.parametrize("server", ["3.4.0", "4.1.4", "24.10.14-to-26.1.0", "26.1.0-scavenged"])
def test_real_files_pass_and_fail_with_any_flipped_bit(tmp_path: Path, server: str) -> None:
    db = max(
        sorted(path.parent for path in logs.unpack(server).rglob("writer.chk")), key=lambda path: len(os.listdir(path))
    )
    made, seed = back_up(db, tmp_path / "backups", "1"), random.Random(1)
    node_copy.require_sound(made)
    whole = [
        name for name, file in made.files.items() if file.used == file.size and not name.endswith((".chk", "filter"))
    ]
    assert whole
    for path in map(made.path.joinpath, whole):
        size = path.stat().st_size
        flip(path, seed.randrange(size))
        with pytest.raises(disk.Corrupt):
            disk.copy_file(path, tmp_path / path.name, size)
        assert (tmp_path / path.name).stat().st_size < size


def test_a_corrupt_copy_is_replaced_only_by_an_intact_one(node: Node, tmp_path: Path) -> None:
    made = Path(node.back_up()["directory"])
    sent = shutil.copytree(made, tmp_path / "sent")
    flip(made / CHUNK)
    node_copy.note_failure(made, [CHUNK])
    with pytest.raises(ServiceError, match="is corrupt"):
        download.receive(node.backups, made.name, f'cp -aT {made} "$BACKUP"')
    assert node.list_damage() == [[CHUNK]]
    download.receive(node.backups, made.name, f'cp -aT {sent} "$BACKUP"')
    assert (node.list_damage(), (made / CHUNK).read_bytes()) == ([[]], node.locate(CHUNK).read_bytes())


def test_known_corruption_with_a_valid_checksum_gives_no_good_backup(node: Node) -> None:
    name = node.locate(CHUNK).name
    note_difference(node, name)
    assert "corrupt_file" in node.back_up(skip_corrupt=True)
    with pytest.raises(ServiceError, match=name):
        node.back_up()
    assert node.list_damage() == [[CHUNK]]


def note_difference(node: Node, name: str) -> None:
    db = node.database.path
    last_verification.write(
        db,
        last_verification.Record(1, {name: make_fault(db, db / "index", name, "differs", is_difference=True)}),
    )


def test_a_verification_does_not_clear_corruption_that_it_cannot_see(node: Node, monkeypatch) -> None:
    note_difference(node, node.locate(CHUNK).name)
    with pytest.raises(ServiceError, match="corrupt"):
        node.back_up()
    monkeypatch.setattr(trial_start, "_start_node", lambda *_arguments: "")
    with pytest.raises(ServiceError, match=CHUNK):
        trial_start.verify_backup(
            backup_manifest.load(node.backups.all()[0].path), trial_start.Software("node", "24.10.4"), 1
        )
    assert node.list_damage() == [[CHUNK]]


def test_a_filter_that_is_known_to_be_corrupt_is_left_out(node: Node) -> None:
    name = f"index/{TABLE}.bloomfilter"
    node.locate(name).write_bytes(bytes(1000))
    node.back_up()
    note_difference(node, name)
    assert sorted(os.listdir(Path(node.back_up(skip_corrupt=True)["directory"], "index"))) == [TABLE, "indexmap"]


@pytest.mark.parametrize("name", ["index/indexmap", f"index/{TABLE}"])
def test_the_log_is_backed_up_if_the_map_names_a_missing_table(node: Node, name: str) -> None:
    path = node.locate(name)
    if path.name == TABLE:
        path.unlink()
    else:
        path.write_text(path.read_text().replace(TABLE, f"ffff{TABLE[4:]}"))
    assert node.back_up(skip_corrupt=True)["corrupt_file"] == str(path)
    with pytest.raises(ServiceError, match=f"corrupt in {name}"):
        node.back_up()
    (made,) = node.backups.all()
    assert ((made.path / CHUNK).read_bytes(), os.listdir(made.path / "index")) == (node.locate(CHUNK).read_bytes(), [])


@pytest.mark.parametrize("fault", [flip, Path.unlink])
def test_a_download_with_an_intact_log_and_a_corrupt_index_is_kept(node: Node, tmp_path: Path, fault) -> None:
    made = Path(node.back_up()["directory"])
    fault(made.rename(tmp_path / "sent") / "index" / TABLE)
    download.receive(node.backups, made.name, f'cp -aT {tmp_path}/sent "$BACKUP"')
    assert node.list_damage() == [[f"index/{TABLE}"]]


@pytest.mark.parametrize("name", ["missing", "db/writer.chk"])
def test_a_server_that_cannot_be_run_does_not_fail_the_backup(node: Node, tmp_path: Path, name: str) -> None:
    made = backup_manifest.load(Path(node.back_up()["directory"]))
    with pytest.raises(ServiceError, match="cannot be run"):
        trial_start.verify_backup(made, trial_start.Software(str(tmp_path / name), "24.10.4"), 60)
    assert not node_copy.has_failed(made)


def test_a_disk_that_fills_during_the_copy_is_blamed_and_freed(node: Node, monkeypatch) -> None:
    monkeypatch.setattr(os, "ftruncate", MagicMock(side_effect=[None, OSError(errno.ENOSPC, "No space left")]))
    with pytest.raises(ServiceError, match="No space left") as error:
        node.back_up()
    assert (error.value.codes, os.listdir(node.backups.path)) == ((node_backup.STORAGE,), [])


def test_a_node_with_an_unreadable_chunk_is_skipped(node: Node, monkeypatch) -> None:
    inode, pread = node.locate(CHUNK).stat().st_ino, os.pread

    def read_bad_sector(descriptor: int, count: int, offset: int) -> bytes:
        if os.fstat(descriptor).st_ino == inode and count > 128:  # the header and the footer are readable
            raise OSError(errno.EIO, "Input/output error")
        return pread(descriptor, count, offset)

    monkeypatch.setattr(os, "pread", read_bad_sector)
    assert node.back_up(skip_corrupt=True)["corrupt_file"] == str(node.locate(CHUNK))
    with pytest.raises(ServiceError, match=f"{node.locate(CHUNK).name} .*Input/output error"):
        node.back_up()


def test_known_corruption_stops_a_scavenge_even_if_the_verification_fails(node: Node, monkeypatch) -> None:
    note_difference(node, node.locate(CHUNK).name)
    monkeypatch.setattr(scavenge, "Verification", MagicMock(side_effect=PermissionError))
    monkeypatch.setattr(scavenge, "job_lock", MagicMock())
    machine, files = scavenge.Machine({"cluster": {}}), MagicMock(data=node.database.path)
    with pytest.raises(ServiceError, match="not scavenged"):
        scavenge._require_intact(machine, files, "es1/database", check=False)


def test_a_file_larger_than_the_buffers_is_copied_and_verified(tmp_path: Path) -> None:
    content, table = random.Random(1).randbytes(20 * disk.MIB - 9), tmp_path / TABLE
    table.write_bytes(content + hashlib.md5(content, usedforsecurity=False).digest())
    file = disk.copy_file(table, tmp_path / "copy", 2**40)
    assert file.crc32 == zlib.crc32(table.read_bytes()) == zlib.crc32((tmp_path / "copy").read_bytes())
    flip(table, 10 * disk.MIB)
    with pytest.raises(disk.Corrupt):
        disk.copy_file(table, tmp_path / "bad", 2**40)
    assert (tmp_path / "bad").stat().st_size < file.size


def test_a_download_is_stopped_before_it_fills_the_disk(node: Node, monkeypatch) -> None:
    monkeypatch.setattr(disk.LOCAL, "measure_space", lambda path: disk.Space("", 0 if os.listdir(path) else 2**40))
    with pytest.raises(ServiceError, match="does not fit"):
        download.receive(node.backups, "name", 'touch "$BACKUP/big"; sleep 600 | cat')
    assert os.listdir(node.backups.path) == []


def test_a_scavenge_needs_space_for_chunks_that_are_linked_to_old_data(node: Node, monkeypatch) -> None:
    db = node.database.path
    files, old = (
        scavenge.server_scavenge.NodeFiles(db, db / "no-index", db),
        db / "before-restore-1" / "chunk-000001.000009",
    )
    monkeypatch.setattr(files, "measure_free_bytes", lambda _directory: scavenge.server_scavenge.NEEDED_BYTES)
    work = scavenge.server_scavenge.Scavenge(MagicMock(), MagicMock(version="24.10.4"), files)
    old.parent.mkdir()
    shutil.copy(node.locate(CHUNK), old.parent)
    work.require_space()
    os.link(node.locate(CHUNK), old)
    with pytest.raises(ServiceError, match=r"Delete .*before-restore-"):
        work.require_space()


def test_two_backups_that_begin_in_the_same_second_get_different_names(node: Node, monkeypatch) -> None:
    monkeypatch.setattr(node_backup.time, "time", itertools.count(1_700_000_000, 0.25).__next__)
    made = [Path(node.back_up(keep=2)["directory"]) for _timer in range(2)]
    assert [entry.path for entry in node.backups.all()] == made
