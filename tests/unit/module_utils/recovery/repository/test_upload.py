# SPDX-License-Identifier: GPL-3.0-or-later
"""An upload publishes a backup only if the repository has every byte of it."""

from __future__ import annotations

import dataclasses
import hashlib
import json
import os
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import disk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    download,
    layout,
    manifest,
    storage,
    upload,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.doubles.backup_repository import fill, make_settings, needs_rclone
from tests.doubles.database import back_up, sign
from tests.doubles.memory_storage import add_backup, connect, format_day, list_broken_backups, locate, make_manifest
from tests.unit.module_utils.recovery.repository.test_shipper import begin_log, write_to

if t.TYPE_CHECKING:
    from pathlib import Path

    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.storage import Repository

NODE, CONTENT = "es1/database", b"shared"
COPY = locate(CONTENT)


@pytest.fixture
def source(tmp_path: Path) -> Path:
    (tmp_path / "writer.chk").write_bytes(CONTENT)
    return tmp_path / "writer.chk"


@pytest.fixture
def backup(tmp_path: Path) -> Backup:
    return back_up(write_to(begin_log(tmp_path), 900, 1500), tmp_path / "backups", format_day(0), "26.1.0")


def send(repository: Repository, source: Path) -> int:
    """Upload one file, and return the number of bytes that were sent."""
    with upload.begin_upload(repository, NODE) as running:
        for _ in range(2):
            running.add(source, is_final=True)
            running.flush()
    return running.sent_bytes


def change_byte(path: Path) -> None:
    content = bytearray(path.read_bytes())
    content[400] ^= 1
    path.chmod(0o600)
    path.write_bytes(content)


@pytest.mark.parametrize(
    "fault", [{}, {COPY: b"sha"}, {layout.locate_damage_note(COPY): b""}, {"expiries/ab": COPY.encode()}]
)
def test_only_a_lasting_copy_is_reused(source: Path, fault: dict[str, bytes]) -> None:
    assert send(connect({COPY: CONTENT, **fault}), source) == (len(CONTENT) if fault else 0)


def test_an_expiry_that_begins_just_before_the_note_of_the_upload_is_seen(source: Path) -> None:
    files = {COPY: CONTENT}

    def condemn(kind: str, _path: str) -> None:
        if kind == "put":
            files["expiries/ab"] = COPY.encode()

    assert send(connect(files, condemn), source)


@pytest.mark.parametrize("left", [CONTENT, bytes(6), b"sha"])
@pytest.mark.parametrize("is_published", [False, True])
def test_what_a_killed_upload_has_left_in_a_directory_is_checked_and_synced(
    source: Path, monkeypatch: pytest.MonkeyPatch, left: bytes, is_published: bool
) -> None:
    files, synced = dict[str, bytes](), list[str]()
    if is_published:
        add_backup(files, 0)
        files["uploads/es2-database.aa"] = files[locate(CONTENT, "bb")] = b""
        files = {locate(CONTENT, "00"): b"", **files}
    files[COPY] = left
    repository = connect(files)
    repository.rclone.settings = Settings(str(source.parent))
    monkeypatch.setattr(repository.rclone, "sync", synced.extend)
    monkeypatch.setattr(download, "hash_stored", lambda _repository, copy: copy.sha256 if left == CONTENT else "")
    assert (send(repository, source), synced) == ((0, [COPY]) if left == CONTENT else (len(CONTENT), []))
    assert (layout.locate_damage_note(COPY) in files) == (left == bytes(6))


@pytest.mark.parametrize("is_final", [False, True])
def test_a_file_is_stored_as_it_was_when_it_was_queued(source: Path, is_final: bool) -> None:
    files: dict[str, bytes] = {}
    with upload.begin_upload(connect(files), NODE) as running:
        running.add(source, is_final=is_final)
        if is_final:
            source.unlink()
        source.write_bytes(b"later")
        running.flush()
    assert list(files.values()) == [CONTENT]


@pytest.mark.parametrize(("name", "is_final"), [("chunk-000001.000000", True), ("chunk-000000.000000", False)])
def test_only_a_finished_file_is_recognised_by_its_ends(tmp_path: Path, name: str, is_final: bool) -> None:
    path, files = write_to(begin_log(tmp_path), 900, 1500) / name, dict[str, bytes]()
    add_backup(files, 0)  # its files have no fingerprints
    with upload.begin_upload(connect(files), NODE) as running:
        first = running.add(path, 500, is_final=is_final)
        change_byte(path)
        assert running.add(path, 500, is_final=is_final) != first


@pytest.mark.parametrize("limit", ["BATCH_BYTES", "BATCH_FILES"])
def test_a_full_batch_is_sent_at_once(backup: Backup, monkeypatch: pytest.MonkeyPatch, limit: str) -> None:
    monkeypatch.setattr(upload, limit, 1)
    repository = connect({})
    with mock.patch.object(repository.rclone, "upload", wraps=repository.rclone.upload) as sending:
        upload.upload_backup(repository, backup)
    assert sending.call_count == len(repository.list_copies())


@pytest.mark.parametrize("files", [{}, {COPY: b"sha"}, {COPY: CONTENT, layout.locate_damage_note(COPY): b""}])
def test_no_manifest_is_written_without_an_intact_copy(files: dict[str, bytes]) -> None:
    repository = connect(dict(files))
    with pytest.raises(StorageError, match="no intact copy"), upload.begin_upload(repository, NODE) as running:
        running.publish(make_manifest(0, [CONTENT]))
    assert not repository.list_names()
    assert repository.rclone.list_files(layout.UPLOADS)


def test_an_upload_that_is_taken_for_dead_at_the_last_moment_withdraws_its_manifest() -> None:
    files = {COPY: CONTENT}

    def expire(kind: str, path: str) -> None:
        if kind == "put" and path.startswith(layout.BACKUPS):
            files.clear()

    with pytest.raises(StorageError, match="for dead"), upload.begin_upload(connect(files, expire), NODE) as running:
        running.publish(make_manifest(0, [CONTENT]))
    assert not files


def test_the_note_states_the_last_backup_and_only_those_of_the_same_node_are_deleted() -> None:
    other = "uploads/es1-database.2.aa"
    files = {"uploads/es1-database.aa": b"", other: b"", "backups/torn": b""}
    add_backup(files, 0, sequence=7)
    add_backup(files, 1, sequence=3)
    before = set(files)
    with upload.begin_upload(connect(files), NODE) as running:
        (note,) = set(files) - before
        assert json.loads(files[note])["sequence"] == 7
        running.publish(make_manifest(2, [CONTENT]))
    assert list(connect(files).rclone.list_files(layout.UPLOADS)) == [other]


@pytest.mark.parametrize("name", ["db/chunk-000000.000000", "db/chunk-000001.000000"])
def test_a_local_backup_that_has_changed_is_not_published(backup: Backup, name: str) -> None:
    change_byte(backup.path / name)
    repository = connect({})
    with pytest.raises(disk.Corrupt):
        upload.upload_backup(repository, backup)
    assert not repository.list_names()


def test_a_chunk_that_fails_the_checksum_of_the_server_is_refused(tmp_path: Path) -> None:
    path = write_to(begin_log(tmp_path), 900, 1500) / "chunk-000000.000000"
    change_byte(path)
    with pytest.raises(disk.Corrupt), upload.begin_upload(connect({}), NODE) as running:
        running.add(path, path.stat().st_size, is_final=True)


def test_a_repeated_upload_replaces_lost_copies_and_keeps_its_place(backup: Backup) -> None:
    files: dict[str, bytes] = {}
    repository = connect(files)
    first = upload.upload_backup(repository, dataclasses.replace(backup, is_checked=False))
    assert (first.epoch_id, first.epoch_number, first.size, first.backup.is_checked) == (
        backup.database,
        0,
        backup.size,
        True,
    )
    repository.rclone.delete(repository.rclone.list_files(layout.OBJECTS))
    assert upload.upload_backup(repository, backup).backup.sequence == 1
    assert not list_broken_backups(files)


@pytest.mark.parametrize("is_torn", [False, True])
def test_another_manifest_of_the_same_name_does_not_pass_for_the_upload(backup: Backup, is_torn: bool) -> None:
    other = make_manifest(0, [CONTENT], node=backup.node).to_bytes()
    repository = connect({layout.locate_manifest(backup.name): other[:-9] if is_torn else other})
    upload.upload_backup(repository, backup)
    stored = repository.load_manifest(backup.name)
    assert stored
    assert stored.backup.files == backup.files


def test_a_full_temporary_directory_fails_the_upload(source: Path) -> None:
    def open_full(buffering: int = -1, **_where: str) -> t.IO[bytes]:
        return open("/dev/full", "r+b", buffering)

    for effect in (open_full, OSError(28, "No space left on device")):
        with (
            mock.patch("tempfile.TemporaryFile", side_effect=effect),
            pytest.raises(StorageError, match="No space left") as caught,
        ):
            upload.Upload(connect({}), NODE).add(source, is_final=False)
        assert caught.value.where == upload._SPOOL


@pytest.mark.parametrize(
    ("day", "position", "fields", "sequence"),
    [
        (0, 500, {}, 1),
        (0, 1000, {}, 2),
        (1, 500, {}, 2),
        (0, 500, {"history": "restored"}, 3),
        (0, 500, {"database": ""}, 3),
        (2, 2500, {"node": "import-1-0123abcd"}, 2),
        (2, 2000, {"node": "import-1-0123abcd"}, 1),
        (0, 2500, {"node": "import-1-0123abcd"}, 0),
    ],
)
def test_a_backup_is_placed_before_later_ones_of_the_same_log(
    day: int, position: int, fields: dict[str, t.Any], sequence: int
) -> None:
    files, new = dict[str, bytes](), make_manifest(day, [CONTENT], position=position, **fields)
    for number in (1, 2):
        add_backup(files, number, node="es2/database", database=new.backup.database)
    add_backup(files, 9, node="import-9-0123abcd", sequence=0)
    with upload.begin_upload(connect(files), NODE) as running:
        running.publish(new)
    assert new.backup.sequence == sequence


def test_a_later_upload_reads_the_active_chunk_again_but_nothing_that_is_stored(backup: Backup) -> None:
    repository = connect({})
    repository.rclone.settings = Settings(str(backup.path))
    first = upload.upload_backup(repository, backup)
    complete, active = "db/chunk-000000.000000", "db/chunk-000001.000000"
    for name in (complete, active):
        change_byte(backup.path / name)
    with mock.patch.object(download, "hash_stored") as read_back, upload.begin_upload(repository, NODE) as running:
        assert running.add(backup.path / complete, is_final=True).stored == first.objects[complete]
        assert running.add(backup.path / active, is_final=False).stored != first.objects[active]
    read_back.assert_not_called()


def test_an_index_map_is_never_recognised_by_its_ends(tmp_path: Path) -> None:
    lines = "\n4\n1/1\n1000\n"
    (tmp_path / "indexmap").write_text(sign(lines.encode())[-16:].hex().upper() + lines)
    with upload.begin_upload(connect({}), NODE) as running:
        assert running.add(tmp_path / "indexmap", is_final=True).stored.fingerprint == manifest.NO_FINGERPRINT


def test_long_reads_keep_the_lock_alive(source: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    repository, keep_alive = connect({COPY: bytes(6)}), mock.Mock()
    repository.rclone.settings, repository.rclone.keep_alive = Settings(str(source.parent)), keep_alive
    monkeypatch.setattr(download, "hash_stored", lambda _repository, _copy: "")
    with upload.begin_upload(repository, NODE) as running:
        running.add(source, is_final=True)
    assert keep_alive.call_count >= 2  # for the node's file and for the stored one


# ----------------------------------------------------------------------------------------------------------------------
# Uploads of local backups, with the real rclone and a directory as the storage.


def read_tree(root: Path) -> dict[str, bytes]:
    return {str(path.relative_to(root)): path.read_bytes() for path in root.rglob("*") if path.is_file()}


@needs_rclone
def test_each_content_is_stored_once_under_its_hash(tmp_path: Path) -> None:
    repository, _database, backups = fill(tmp_path, passphrase="")
    wanted = set()
    for backup in backups:
        wanted |= {(backup.path / name).read_bytes()[: file.used] for name, file in backup.files.items()}
    stored = read_tree(tmp_path / "repository/orders/objects")
    assert sorted(stored.values()) == sorted(wanted)
    assert all(name.startswith(hashlib.sha256(content).hexdigest()) for name, content in stored.items())
    assert [each.backup.name for each in repository.list_backups().backups] == [each.name for each in backups]
    loaded = repository.load_manifest(backups[1].name)
    assert loaded
    assert (loaded.backup.files, loaded.backup.sequence) == (backups[1].files, 2)
    assert not read_tree(tmp_path / "repository/orders/uploads")


@needs_rclone
@pytest.mark.parametrize(
    ("time", "position", "history", "sequence"),
    [("4", 30, "a", 3), ("0", 30, "a", 3), ("2", 15, "a", 2), ("2", 15, "restored", 3), ("4", 15, "a", 3)],
)
def test_a_backup_that_is_uploaded_late_does_not_become_the_newest(
    time: str, position: int, history: str, sequence: int
) -> None:
    others = [
        Backup("c", "n", "v", at, 10 * n, database="d", history="a", sequence=n) for n, at in ((1, "1"), (2, "3"))
    ]
    new = Backup("c", "n", "v", time, position, database="d", history=history)
    assert upload._choose_sequence(new, others) == sequence


@needs_rclone
def test_a_wrong_passphrase_is_named_and_changes_nothing(tmp_path: Path) -> None:
    filled = fill(tmp_path, 1)
    before = read_tree(tmp_path / "repository")
    assert not any(filled.database.chunk(1).read_bytes()[200:232] in content for content in before.values())
    with pytest.raises(storage.WrongPassphrase, match="the passphrase is wrong"):
        storage.open_repository(make_settings(tmp_path, "another"), "orders", creates=True)
    with pytest.raises(storage.WrongPassphrase, match="encrypted, but no passphrase is set"):
        storage.open_repository(make_settings(tmp_path, ""), "orders", creates=True)
    assert read_tree(tmp_path / "repository") == before


def test_a_file_that_is_overwritten_while_it_is_sent_leaves_no_copy(source: Path) -> None:
    def overwrite(kind: str, path: str) -> None:
        if kind == "put" and path.startswith(layout.OBJECTS):
            source.write_bytes(CONTENT.upper())
            os.utime(source, (1, 1))  # as cp -a does

    repository = connect({}, overwrite)
    with pytest.raises(StorageError, match="overwritten"):
        send(repository, source)
    assert not repository.list_copies()
