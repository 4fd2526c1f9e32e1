# SPDX-License-Identifier: GPL-3.0-or-later
"""A changed byte is found in the chunks that a restore cuts, and the active chunk is no false alarm."""

from __future__ import annotations

import zlib
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import chunk_checks
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import File
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from tests.doubles.corruption import flip, point
from tests.doubles.database import Database, make_fault


@pytest.fixture
def db(tmp_path: Path) -> Database:
    new = Database(tmp_path / "db", size=1000)
    new.write(3500)
    for number in range(3):
        new.chunk(number).chmod(0o600)
    return new


def test_only_the_complete_chunks_in_the_range_are_checked(db: Database) -> None:
    flip(db.chunk(1), 200)
    db.chunk(2).write_bytes(db.chunk(2).read_bytes()[:-16] + bytes(16))  # it states no checksum
    flip(db.chunk(3), -1)
    point(db.path / "writer.chk", 4000)  # filled exactly, and still without a footer
    log = Log(db.path)
    for start, end in ((0, 1000), (2000, 9000)):
        assert chunk_checks.check_range(log, start, end) == []
    for start, end in ((0, 1001), (1999, 9000)):
        assert [found.file for found in chunk_checks.check_range(log, start, end)] == [str(db.chunk(1))]


def test_the_last_chunk_of_a_backup_is_compared_with_the_manifest(tmp_path: Path, db: Database) -> None:
    point(db.path / "writer.chk", 4000)
    log, backup = Log(db.path), Backup("orders", "es1/database", "26.1.0", "20261218T120000Z")
    (tmp_path / "backup.json").write_text(backup.to_text())
    assert chunk_checks.check_last_of_backup(log, 3000) == []
    for path in map(db.chunk, (2, 3)):
        backup.files[f"db/{path.name}"] = File(1256, 1128, zlib.crc32(path.read_bytes()[:1128]))
    (tmp_path / "backup.json").write_text(backup.to_text())
    assert chunk_checks.check_last_of_backup(log, 3000) == []
    for number in (2, 3):
        flip(db.chunk(number), 1127)
    assert [len(chunk_checks.check_last_of_backup(log, position)) for position in (2999, 3000, 4000)] == [0, 1, 0]


def test_a_corrupt_index_does_not_count_against_the_log(db: Database) -> None:
    names = (db.chunk(1).name, "index/indexmap")
    faults = {name: make_fault(db.path, db.path / "index", name, "is corrupt") for name in names}
    last_verification.write(db.path, last_verification.Record(1, faults))
    assert [found.file for found in chunk_checks.list_known(Log(db.path))] == [str(db.chunk(1))]
