# SPDX-License-Identifier: GPL-3.0-or-later
"""When a transfer resumes, gives up, condemns a backup or deletes one. Both ends run in this process."""

from __future__ import annotations

import dataclasses
import os
import shutil
import sys
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    ServiceError,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.pieces import sample
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import channels, transfer
from tests.doubles.corruption import flip
from tests.doubles.database import Database, back_up, sign
from tests.unit.module_utils.recovery.restore.test_clone_copy import read_files

CHUNK = "db/chunk-000000.000000"


class Source(transfer.Controller):
    """Each attempt is interrupted after the next number of bytes in ``limits``. ``given``: the bytes of all."""

    def __init__(self, *limits: int) -> None:
        super().__init__()
        self.limits, self.given = list(limits), 0

    def read(self, parts: t.Sequence[transfer.Part]) -> t.Iterator[bytes]:
        room = self.limits.pop(0) if self.limits else sys.maxsize
        for block in super().read(parts):
            self.given += len(block[:room])
            yield from filter(None, [block[:room]])
            room -= len(block)
            if room < 0:
                raise channels.Interrupted("the connection ended")


@pytest.fixture(autouse=True)
def pauses(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    found: list[float] = []
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    monkeypatch.setattr(transfer, "time", SimpleNamespace(sleep=found.append, monotonic=float))
    monkeypatch.setattr(transfer, "show", str)
    return found


@pytest.fixture
def backup(tmp_path: Path) -> Backup:
    Database(tmp_path / "data", 8000).write(5000)
    return back_up(tmp_path / "data", tmp_path / "backups", "1")


def fetch(backup: Backup, source: Source | None = None, keep: int = 1) -> Path:
    return transfer.fetch(source or Source(), str(backup.path), str(backup.path.parents[2] / "here"), keep, "es2")


def interrupt(backup: Backup) -> Path:
    with pytest.raises(ServiceError, match="Run the playbook again"):
        fetch(backup, Source(1000, 0, 0, 0))
    return backup.path.parents[2] / f"here/orders/.unfinished-fetch/{CHUNK}.part"


def list_damaged(backup: Backup) -> list[str]:
    return store.Store.around(backup.path).damaged_files(backup.name)


def test_an_older_backup_is_deleted_only_after_a_whole_one_has_arrived(backup: Backup, tmp_path: Path) -> None:
    old, new = fetch(backup), back_up(tmp_path / "data", tmp_path / "backups", "2")
    (old.parent / ".unfinished-other").mkdir()
    (new.path / "backup.json").write_text(dataclasses.replace(new, files={CHUNK: new.files[CHUNK]}).to_text())
    with pytest.raises(CorruptionError, match="incomplete"):
        fetch(new)
    assert old.exists()
    (new.path / "backup.json").write_text(new.to_text())
    assert sorted(os.listdir(fetch(new))) == ["backup.json", "db", "index"]
    assert os.listdir(old.parent) == [new.name]


@pytest.mark.parametrize("has_failed", [False, True])
def test_the_last_backup_is_linked_unread_unless_it_has_failed(
    backup: Backup, tmp_path: Path, has_failed: bool
) -> None:
    old = back_up(tmp_path / "data", tmp_path / "here", "0")
    flip(old.path / CHUNK, 300)
    if has_failed:
        store.Store.around(old.path).note_failure(old.name)
    inode = (old.path / CHUNK).stat().st_ino
    assert ((fetch(backup) / CHUNK).stat().st_ino == inode) != has_failed


def test_a_transfer_resumes_for_as_long_as_it_advances(backup: Backup, pauses: list[float]) -> None:
    source = Source(*[1000] * 5)
    assert read_files(fetch(backup, source) / "db") == read_files(backup.path / "db")
    assert (source.given, pauses) == (backup.size, [transfer.PAUSE_S] * 5)


def test_a_transfer_gives_up_if_the_receiver_keeps_losing_what_has_arrived(backup: Backup, tmp_path: Path) -> None:
    def lose_progress(_seconds: float) -> None:
        for part in tmp_path.rglob("*.part"):
            if part.stat().st_size > 1000:
                part.unlink()

    with mock.patch.object(transfer.time, "sleep", lose_progress), pytest.raises(ServiceError, match="again"):
        fetch(backup, Source(*[1000] * 9))


def test_damage_at_the_receiver_does_not_condemn_the_backup(backup: Backup) -> None:
    flip(interrupt(backup), 300)
    assert (read_files(fetch(backup) / "db"), list_damaged(backup)) == (read_files(backup.path / "db"), [])


@pytest.mark.parametrize("is_resumed", [False, True])
def test_a_damaged_backup_is_marked_and_only_its_copy_is_deleted(
    backup: Backup, tmp_path: Path, is_resumed: bool
) -> None:
    flip(backup.path / CHUNK, 300)
    if is_resumed:
        interrupt(backup)
        os.truncate(backup.path / CHUNK, 2000)
    source, before = Source(), read_files(backup.path)
    with pytest.raises(CorruptionError):
        fetch(backup, source)
    assert (list_damaged(backup), os.listdir(tmp_path / "here/orders"), read_files(backup.path)) == (
        [CHUNK],
        [],
        before,
    )
    assert source.given <= backup.size


def test_a_file_that_ends_early_condemns_only_a_piece(backup: Backup, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Source, "read", lambda *_any: iter(()))
    interrupt(backup)
    assert list_damaged(backup) == []
    assert transfer.list_corrupt(Source(), {CHUNK: sample(backup.path / CHUNK)}, "es1") == [CHUNK]


def test_a_full_disk_keeps_what_has_arrived_and_a_reserve_for_the_node(backup: Backup, tmp_path: Path) -> None:
    part = interrupt(backup)
    with mock.patch.object(shutil, "disk_usage", return_value=SimpleNamespace(free=backup.size - 1001)) as usage:
        with pytest.raises(StorageError, match=r"needs [^,]*Add space, or set eventstore_backup_fetch"):
            fetch(backup)
        assert part.exists()
        usage.return_value.free += 1
        fetch(backup)
        usage.return_value.free = backup.size + node_copy.RESERVE_BYTES - 1
        with pytest.raises(StorageError, match=r"and the node .* eventstore_backup_dir"):
            transfer.Controller().receive(Source(), str(backup.path), str(tmp_path / "host"), str(tmp_path / "data"))
    assert os.listdir(tmp_path / "host") == []


@pytest.mark.parametrize("index", [None, "elsewhere"])
def test_a_host_takes_the_files_that_its_node_has(tmp_path: Path, index: str | None) -> None:
    node, source = Database(tmp_path / "data", 8000), Source()
    node.write(5000)
    node.add_table()
    next(node.path.glob("index/*-*")).write_bytes(sign(bytes(5000)))
    backup = back_up(node.path, tmp_path / "backups", "1")
    moved = index and str((node.path / "index").rename(tmp_path / index))
    transfer.Controller().receive(source, str(backup.path), str(tmp_path / "host"), str(node.path), moved)
    assert (read_files(tmp_path / "host" / backup.name), source.given < 1000) == (read_files(backup.path), True)


def test_a_corrupt_piece_replaces_no_file_and_marks_only_a_backup(backup: Backup, tmp_path: Path) -> None:
    piece, target = sample(backup.path / CHUNK), tmp_path / "target"
    target.write_text("old")
    for corrupt, marked in ((piece._replace(tail=""), []), (piece._replace(crc32=1), [CHUNK])):
        assert transfer.copy_pieces(Source(), Source(), {CHUNK: corrupt}, {str(target): CHUNK}, "es1") == [CHUNK]
        assert (target.read_text(), list_damaged(backup)) == ("old", marked)


def test_pieces_resume_in_requests_that_the_connection_can_carry(tmp_path: Path) -> None:
    class Narrow(channels.Here):
        write_bytes = 4

        def run(self, request: t.Any, payload: t.Iterable[bytes] = ()) -> t.Any:
            sizes.append([part.length for part in request["parts"]])
            return super().run(request, list(payload))  # it is uploaded before the agent starts

    sizes: list[list[int]] = []
    contents = {"a": b"1234", "b": b"567890", "c": b"", "d": b"x"}
    for name, content in contents.items():
        (tmp_path / name).write_bytes(content)
    files = {f"{tmp_path}/{name}-copy": sample(tmp_path / name) for name in contents}
    (tmp_path / "c").unlink()  # an empty file is not read
    assert transfer.End("es1", Narrow).put(Source(), files, "es1") == []
    assert (sizes, [Path(path).read_bytes() for path in files]) == ([[4], [4], [2, 0, 1]], list(contents.values()))
    assert Source().put(Source(0, 0, 4, 0, 6, 0), files, "es1") == []
    with pytest.raises(ServiceError, match="Run the playbook again"):
        Source().put(Source(0, 0, 0), files, "es1")
    assert transfer.End("es1", lambda: pytest.fail("there is nothing to send")).put(Source(), {}, "es1") == []
    (tmp_path / "d").write_text("!")
    assert transfer.End("es1", Narrow).put(Source(), files, "es1") == [f"{tmp_path}/d-copy"]


@pytest.mark.parametrize(("name", "kind"), [("ENOSPC", StorageError), ("EBUSY", ServiceError)])
def test_an_error_of_a_host_is_raised(name: str, kind: type[Exception]) -> None:
    channel = mock.Mock(run=lambda *_any: [b"error", {"error": "failed", "errno": name, "where": "/file"}])
    with pytest.raises(kind, match="es1: /file: failed") as raised:
        transfer.End("es1", lambda: channel).read_manifest("/")
    assert raised.type is kind


def test_a_host_that_cannot_be_asked_does_not_count_as_lacking_a_backup() -> None:
    answers = [
        {"rc": rc, "stdout": text, "stderr": "denied"} for rc, text in ((0, "there\r\n"), (0, "missing"), (1, ""))
    ]
    machine = transfer.Machine(mock.Mock(target="es1", run_command=lambda _command: answers.pop(0)))
    assert [machine.has("/b"), machine.has("/b")] == [True, False]
    with pytest.raises(ServiceError, match="denied"):
        machine.has("/b")


@pytest.mark.parametrize(("plugin", "is_posix"), [("ssh", True), ("ssh", False), ("paramiko", True)])
def test_only_openssh_to_a_posix_host_gives_a_stream(
    monkeypatch: pytest.MonkeyPatch, plugin: str, is_posix: bool
) -> None:
    connection = SimpleNamespace(plugin=plugin, become=None)
    monkeypatch.setattr(transfer.ansible_internals, "is_openssh", lambda it: it and it.plugin == "ssh")
    monkeypatch.setattr(channels, "open_stream", lambda *_any: channels.Here())
    monkeypatch.setattr(
        transfer, "Login", lambda *_any: mock.Mock(is_remote_posix=is_posix, connection=lambda: connection)
    )
    action = mock.Mock(connection=connection, variables={"hostvars": {}}, resolve=lambda value: value)
    assert bool(transfer.reach(action, "es2")) == (plugin == "ssh" and is_posix)
    assert isinstance(transfer.Machine(action).channel, channels.Here if plugin == "ssh" else channels.Commands)
