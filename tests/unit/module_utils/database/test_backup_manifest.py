# SPDX-License-Identifier: GPL-3.0-or-later
"""A manifest is read as it was written, or is refused."""

from __future__ import annotations

import errno
import json
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup, BackupName
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import File

BACKUP = Backup(
    "orders",
    "es1/database",
    "26.1.0",
    "20261218T120000Z",
    900,
    50,
    "event",
    {"db/writer.chk": File(9, 8, 7)},
    database="id",
    sequence=3,
    history="original",
    cut_of="night",
    keys={"1": "key"},
    is_checked=True,
    corrupt=["db/writer.chk"],
)


def test_every_field_survives() -> None:
    assert backup_manifest.read(BACKUP.to_text()) == BACKUP


def test_any_name_survives() -> None:
    for name in ("night", "20261218T120000Z-es1-database"):
        assert str(BackupName.parse(name)) == name


@pytest.mark.parametrize(
    "change",
    [
        None,
        {"format": 2},
        {"position": None},
        *({"files": {**BACKUP.files, name: [1, 1, 1], "db/last": [1, 1, 1]}} for name in ("/file", "db/../../file")),
    ],
)
def test_another_format_and_files_outside_the_backup_are_refused(change: dict[str, object] | None) -> None:
    with pytest.raises(FormatError):
        backup_manifest.read(json.dumps({**json.loads(BACKUP.to_text()), **change} if change else []))


@pytest.mark.parametrize(("number", "error"), [(errno.EIO, FormatError), (errno.EACCES, PermissionError)])
def test_a_bad_sector_is_corruption_and_a_missing_permission_is_not(
    tmp_path: Path, number: int, error: type[Exception]
) -> None:
    with mock.patch.object(backup_manifest, "open", side_effect=OSError(number, "failed")), pytest.raises(error):
        backup_manifest.load(tmp_path)


# ----------------------------------------------------------------------------------------------------------------------
# The name of a backup tells a copy of a node from a log that a restore has cut.


@pytest.mark.parametrize(
    ("node", "is_derived"),
    [
        ("cut-599-5e1f00c2-for-orders", True),
        ("cut-599-5e1f00c2-for-orders.eu", True),
        ("clone", True),
        ("cut-1-a.example.com-database", False),
        ("es-cut-1-database", False),
    ],
)
def test_only_a_cut_or_a_clone_is_derived(node: str, is_derived: bool) -> None:
    assert BackupName.parse(f"20261227T160428Z-{node}").is_derived is is_derived
