# SPDX-License-Identifier: GPL-3.0-or-later
"""The repository on a real S3 server, which has no directories."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    host_setup,
    settings,
    storage,
    upload,
)
from tests.doubles.database import Database, back_up
from tests.integration.admin.test_backup_away import IP, S3, bucket, pytestmark

if t.TYPE_CHECKING:
    from pathlib import Path

REMOTE = {"type": "s3", "provider": "SeaweedFS", "endpoint": f"http://{IP}:{S3}", "access_key_id": "key"}
SETTINGS = settings.Settings("store:backups/all", {"store": {**REMOTE, "secret_access_key": "secret"}}, "passphrase")


@pytest.mark.usefixtures("bucket")
def test_a_backup_is_stored_and_wrong_secrets_never_look_like_an_empty_repository(tmp_path: Path) -> None:
    assert host_setup.set_up(SETTINGS, "orders", tmp_path / "settings", host_setup.Leave(creates=True), check=False)[
        "changed"
    ]
    repository, database = storage.open_repository(SETTINGS, "orders"), Database(tmp_path / "data")
    database.write(2500)
    stored = upload.upload_backup(repository, back_up(database.path, tmp_path / "backups", "1"))
    (copy,) = repository.list_copies()[stored.objects["db/chunk-000001.000000"].sha256]
    assert repository.rclone.read(copy.path) == database.chunk(1).read_bytes()
    assert repository.rclone.list_files("uploads") == {}
    with pytest.raises(storage.WrongPassphrase):
        storage.open_repository(dataclasses.replace(SETTINGS, passphrase=SETTINGS.passphrase * 2), "orders")
    denied = dataclasses.replace(SETTINGS, remotes={"store": {**REMOTE, "secret_access_key": "wrong"}})
    with pytest.raises(StorageError, match="rclone lsf has failed"):
        storage.open_repository(denied, "orders", creates=True)


__all__ = ["bucket", "pytestmark"]
