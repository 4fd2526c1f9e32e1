# SPDX-License-Identifier: GPL-3.0-or-later
"""Backup repositories in a directory, made with the real rclone."""

from __future__ import annotations

import shutil
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import storage, upload
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.doubles.database import Database, back_up

if t.TYPE_CHECKING:
    from pathlib import Path

    from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup

PASSPHRASE = "correct horse battery staple"  # noqa: S105 -- of a test
needs_rclone = pytest.mark.skipif(not shutil.which("rclone"), reason="rclone is not installed")
# For a test that uses the fixture either_rclone.
also_with_rclone = pytest.mark.parametrize(
    "either_rclone", ["stand-in", pytest.param("rclone", marks=pytest.mark.slow)], indirect=True
)


class Filled(t.NamedTuple):
    """A repository, the database of its backups, and their local originals."""

    repository: storage.Repository
    database: Database
    backups: list[Backup]


def make_settings(tmp_path: Path, passphrase: str = PASSPHRASE) -> Settings:
    """Return the settings of a repository in ``tmp_path/repository``."""
    return Settings(str(tmp_path / "repository"), passphrase=passphrase)


def create(tmp_path: Path, passphrase: str = PASSPHRASE) -> storage.Repository:
    """Begin the repository of the cluster orders, whose files are in ``tmp_path/repository/orders``."""
    return storage.open_repository(make_settings(tmp_path, passphrase), "orders", creates=True)


def fill(tmp_path: Path, backups: int = 2, passphrase: str = PASSPHRASE) -> Filled:
    """Upload daily backups of a database that grows by two and a half chunks a day."""
    filled = Filled(create(tmp_path, passphrase), Database(tmp_path / "data"), [])
    filled.database.write(500)
    filled.database.begin_epoch("0a0a0a0a-0000-4000-8000-000000000001")
    filled.database.add_table()
    for day in range(1, backups + 1):
        filled.database.write(2500 if day > 1 else 2100)
        filled.backups.append(back_up(filled.database.path, tmp_path / "backups", f"202612{day:02}T023000Z"))
        upload.upload_backup(filled.repository, filled.backups[-1])
    return filled
