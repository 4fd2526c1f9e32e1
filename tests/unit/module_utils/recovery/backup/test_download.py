# SPDX-License-Identifier: GPL-3.0-or-later
"""A downloaded backup gets its name only when it is the right one, complete, private and on disk."""

from __future__ import annotations

import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import disk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    commands,
    download,
    mounts,
    node_copy,
    store,
)
from tests.doubles.database import Database, back_up


@pytest.fixture(scope="module")
def sent(tmp_path_factory: pytest.TempPathFactory) -> Backup:
    """A backup in an object store, which keeps neither modes nor empty directories."""
    database = Database(tmp_path_factory.mktemp("sent") / "db")
    database.write(100)
    made = back_up(database.path, database.path.parent, "1")
    (made.path / "index").rmdir()
    made.path.chmod(0o755)
    return made


@pytest.fixture
def backups(tmp_path: Path) -> store.Store:
    return store.Store(str(tmp_path / "backups"), "orders")


def receive(backups: store.Store, sent: Backup, name: str, extra: str = "") -> Backup:
    def fill(directory: Path) -> None:
        shutil.copytree(sent.path, directory / "former/path")
        (directory / "former/path" / extra).touch()

    return download.receive_with(backups, name, fill, "test")


def test_a_download_is_synced_before_it_is_listed(
    backups: store.Store, sent: Backup, monkeypatch: pytest.MonkeyPatch
) -> None:
    synced: set[int] = set()
    for name in ("sync", "sync_file"):
        monkeypatch.setattr(atomic, name, lambda path: backups.all() or synced.add(os.stat(path).st_ino))
    path = receive(backups, sent, sent.name).path
    assert {file.stat().st_ino for file in (path, path / "index", *path.rglob("*"))} <= synced
    status = backups.read_status(sent.name)
    assert (path.stat().st_mode & 0o777, bool(status.sent), status.failed) == (0o700, True, None)


@pytest.mark.parametrize("name", ["", "a/b", ".notes"])
def test_a_path_is_no_name(backups: store.Store, sent: Backup, name: str) -> None:
    with pytest.raises(ConfigError):
        receive(backups, sent, name)


def test_another_backup_or_an_unusable_one_is_not_kept(backups: store.Store, sent: Backup) -> None:
    with pytest.raises(ServiceError, match=f"delivered {sent.name} instead"):
        receive(backups, sent, "2-es2-database")
    with pytest.raises(ServiceError, match="delivered no readable"):
        download.receive_with(backups, sent.name, Path.touch, "test")
    with pytest.raises(ServiceError, match="would stop the start"):
        receive(backups, sent, sent.name, "db/chunk-000009.000000")
    assert os.listdir(backups.path) == []


def test_nothing_is_written_below_a_missing_disk(
    backups: store.Store, sent: Backup, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(mounts, "FSTAB", tmp_path / "fstab")
    mounts.FSTAB.write_text(f"disk {backups.path.parent} ext4\n")
    with pytest.raises(ServiceError, match="none is mounted"):
        receive(backups, sent, sent.name)
    assert not backups.path.parent.exists()


@pytest.mark.parametrize(
    ("before", "after", "may_go_on", "code", "text"),
    [
        (2**40, node_copy.RESERVE_BYTES, True, 1, "exited with 1"),
        (2**40, node_copy.RESERVE_BYTES - 1, False, -9, "does not fit"),
        (1000, 500, True, 1, "exited with 1"),
        (1000, 499, False, 0, "exited with 0, but delivered"),
    ],
)
def test_a_download_leaves_a_reserve(
    backups: store.Store,
    monkeypatch: pytest.MonkeyPatch,
    before: int,
    after: int,
    may_go_on: bool,
    code: int,
    text: str,
) -> None:
    def run(*_given: object, may_continue: t.Callable[[], bool]) -> commands.Outcome:
        assert may_continue() == may_go_on
        return commands.Outcome(code, "")

    free = iter([before, after])
    monkeypatch.setattr(disk.LocalDisk, "measure_space", lambda *_given: disk.Space("", next(free)))
    monkeypatch.setattr(commands, "run", run)
    with pytest.raises(ServiceError, match=text):
        download.receive(backups, "name", "command")
