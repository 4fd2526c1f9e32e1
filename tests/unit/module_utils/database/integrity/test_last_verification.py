# SPDX-License-Identifier: GPL-3.0-or-later
"""Known corruption blocks a scavenge and permits a repair, so it must last exactly as long as the corrupt file."""

from __future__ import annotations

import errno
import os
import shutil
import struct
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Finding, Kind
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from tests.doubles.database import make_fault

CHUNK, TABLE = "chunk-000002.000000", "index/table"


@pytest.fixture
def db(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    (tmp_path / "db/index").mkdir(parents=True)
    for name in ("writer.chk", CHUNK, TABLE):
        (tmp_path / "db" / name).touch()
    return tmp_path / "db"


def blame(db: Path, *names: str, time: int = 1000) -> None:
    faults = {name: make_fault(db, db / "index", name, "is corrupt") for name in names}
    last_verification.write(db, last_verification.Record(time, faults))


def read(db: Path) -> tuple[float, list[str]]:
    stored = last_verification.read(db)
    return stored.time, list(stored.faults)


def copy(db: Path) -> Path:
    return Path(shutil.copytree(db, db.with_name("copy")))


def write_header(path: Path, last: int, *, is_scavenged: bool) -> None:
    path.write_bytes(struct.pack("<BBiiii238x", 2, 3, 4096, int(path.name[6:12]), last, is_scavenged))


def test_a_denied_result_is_not_taken_for_a_missing_one(db: Path) -> None:
    errors = [OSError(errno.EIO, "damaged"), OSError(errno.EACCES, "denied")]
    with mock.patch.object(last_verification.state_files, "read", side_effect=errors):
        assert read(db) == (0, [])
        with pytest.raises(PermissionError):
            read(db)


@pytest.mark.parametrize("number", [errno.EIO, errno.EACCES])
def test_a_file_that_cannot_be_examined_stays_corrupt(db: Path, number: int) -> None:
    blame(db, CHUNK)
    with mock.patch.object(Path, "lstat", side_effect=OSError(number, "failed")):
        assert read(db) == (1000, [CHUNK])


def test_a_damaged_inode_can_be_blamed_but_a_denied_one_cannot(db: Path) -> None:
    with mock.patch.object(Path, "lstat", side_effect=[OSError(errno.EIO, "damaged"), OSError(errno.EACCES, "denied")]):
        assert make_fault(db, db, CHUNK, "is corrupt").inode
        with pytest.raises(PermissionError):
            make_fault(db, db, CHUNK, "is corrupt")


def test_a_copy_keeps_the_faults_except_of_files_that_came_or_went(db: Path) -> None:
    blame(db, CHUNK, TABLE, "chaser.chk")
    other = copy(db)
    (other / TABLE).unlink()
    (other / "chaser.chk").touch()
    assert read(other) == (0, [CHUNK])


def test_corrupt_files_are_found_after_their_index_has_moved(db: Path) -> None:
    blame(db, CHUNK, TABLE, "chaser.chk")
    index = (db / "index").rename(db.with_name("elsewhere"))
    assert list(last_verification.list_corrupt_files(db, index)) == [CHUNK, TABLE]


@pytest.mark.parametrize(
    ("name", "last", "is_scavenged", "inherits"),
    [
        ("chunk-000002.000001", 2, True, True),
        ("chunk-000001.000001", 3, True, True),
        ("chunk-000001.000001", 1, True, False),
        ("chunk-000002.000000", 2, False, False),
    ],
)
def test_only_a_chunk_that_was_scavenged_from_a_corrupt_one_inherits_its_fault(
    db: Path, name: str, last: int, is_scavenged: bool, inherits: bool
) -> None:
    corrupt = db / CHUNK if is_scavenged else (db / CHUNK).rename(db / "chunk-000002.000001")
    blame(db, corrupt.name)
    corrupt.unlink()
    assert read(db) == (0, [])
    write_header(db / name, last, is_scavenged=is_scavenged)
    for number in (0, 4):
        write_header(db / f"chunk-{number:06}.000001", number, is_scavenged=True)
    faults = last_verification.read(db).faults
    # Its checksum is valid, so only a comparison with other nodes may clear it.
    assert {file: fault.is_difference for file, fault in faults.items()} == ({name: True} if inherits else {})


def test_a_scavenged_chunk_that_was_put_in_the_place_of_a_corrupt_one_is_not_blamed(db: Path) -> None:
    blame(db, CHUNK)
    write_header(db.parent / CHUNK, 2, is_scavenged=True)
    (db.parent / CHUNK).replace(db / CHUNK)
    assert read(db) == (0, [])


def test_a_staged_result_is_about_the_staged_files(db: Path) -> None:
    staging = copy(db)
    faults = {CHUNK: make_fault(staging, staging, CHUNK, "is corrupt")}
    last_verification.write(db, last_verification.Record(1000, faults), staging)
    assert (read(db), read(staging)) == ((0, []), (1000, [CHUNK]))
    (db / CHUNK).replace(staging / CHUNK)
    assert read(staging) == (0, [])


def test_a_move_carries_over_a_result_only_if_there_is_one(db: Path) -> None:
    other = copy(db)
    last_verification.move(db, other, other / "index")
    assert not (other / "last-verification").exists()
    blame(db, CHUNK)
    last_verification.move(db, other, other / "index")
    assert read(other) == (1000, [CHUNK])


def test_the_facts_show_corruption_even_if_the_run_did_not_finish(db: Path) -> None:
    assert last_verification.describe(db) == {}
    blame(db)
    with mock.patch.object(last_verification.time, "time", return_value=1060):
        assert last_verification.describe(db) == {"verification": {"age": 60, "faults": {}}}
    for names in ([TABLE], [TABLE, CHUNK], [CHUNK, TABLE]):
        blame(db, *names, time=0)
        facts = last_verification.describe(db)
        assert (facts["verification"]["age"], last_verification.has_corrupt_log(facts)) == (None, CHUNK in names)


def test_a_repair_is_advised_with_a_condition_if_this_copy_may_be_the_right_one() -> None:
    for kind in (Kind.MISSING, Kind.UNDECIDED):
        findings = {TABLE: Finding(TABLE, Kind.MISSING), CHUNK: Finding(CHUNK, kind)}
        findings["writer.chk"] = Finding("writer.chk", Kind.MISSING)
        assert ("Only if" in last_verification.report_findings("es1/database", findings).hint) == (
            kind is Kind.UNDECIDED
        )
