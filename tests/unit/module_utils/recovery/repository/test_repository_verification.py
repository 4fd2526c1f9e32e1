# SPDX-License-Identifier: GPL-3.0-or-later
"""A verification finds what cannot be restored, reads everything in turn, and lets the next backup repair it."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.action.es_backup_proof import ActionModule
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    segment_file,
    upload,
    verification,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.expiry import expire
from ansible_collections.eventstore.cluster.plugins.modules import es_backup_proof
from tests.doubles import backup_repository
from tests.doubles.database import back_up
from tests.doubles.memory_storage import add_backup, add_segment, connect, locate

FIRST_OWN = locate(b"only in backup 1")


def add_real_segment(files, start):
    content = segment_file.Content(start, b"r" * 100, b"h" * 128).to_bytes()
    path = add_segment(files, start, start + 100, 1, size=len(content))
    files[path] = content
    return path


def test_a_small_repository_is_read_whole_and_stays_as_it_is():
    files = {}
    names = [add_backup(files, day) for day in range(2)]
    add_real_segment(files, 2000)
    before = dict(files)
    report = verification.verify(connect(files), "es1")
    assert (report.backup, report.faults, report.warnings) == (names[1], [], [])
    assert report.read_bytes == sum(len(content) for path, content in files.items() if not path.startswith("backups"))
    assert files == before


@pytest.mark.parametrize("content", [None, b"only", b"only in backup X"])
def test_a_missing_short_or_changed_file_fails_the_backup_that_needs_it(content):
    files = {}
    names = [add_backup(files, day) for day in range(2)]
    del files[FIRST_OWN]
    files.update({FIRST_OWN: content} if content else {})
    with pytest.raises(CorruptionError, match=f"{names[0]} has 1 missing or corrupt") as caught:
        verification.verify(connect(files), "es1").raise_faults("there")
    assert names[1] not in str(caught.value)
    assert verification.verify(connect(files), "es1", names[1]).faults == []


def test_an_unreadable_manifest_is_a_fault():
    files = {"backups/torn": b"{"}
    assert "torn is unreadable" in verification.verify(connect(files), "es1").faults[0]


@pytest.mark.parametrize("is_deleted", [True, False])
def test_a_gap_after_the_newest_backup_is_a_fault_until_the_next_backup(is_deleted):
    files = {}
    add_backup(files, 0)
    paths = [add_real_segment(files, start) for start in (1000, 1100, 1200)]
    files[paths[1]] = files[paths[1]][:-1] + b"X"
    if is_deleted:
        del files[paths[1]]
    assert "segment at position 1100" in verification.verify(connect(files), "es1").faults[0]
    add_backup(files, 1)
    assert verification.verify(connect(files), "es1").faults == []


def test_successive_runs_read_each_file_of_a_large_repository(monkeypatch):
    monkeypatch.setattr(verification, "MIN_BYTES", 1)
    monkeypatch.setattr(verification, "SHARES", 4)
    files, fetched = {}, set()
    for day in range(11):
        add_backup(files, day)
    for _run in range(4):
        report = verification.verify(connect(files, lambda _kind, path: fetched.add(path)), "es1")
        assert report.read_bytes < report.stored_bytes / 2
    assert {path for path in files if path.startswith("objects/")} <= fetched
    [note] = [path for path in files if path.startswith("checks/")]
    assert note.startswith("checks/es1/0000000004-")


def test_a_stored_place_is_continued(monkeypatch):
    monkeypatch.setattr(verification, "MIN_BYTES", 1)
    files = {"checks/es1/0000000041-ffffffffffffffff": b"read\n"}
    add_backup(files, 0)
    verification.verify(connect(files), "es1")
    assert [path[:21] for path in files if path.startswith("checks/")] == ["checks/es1/0000000042"]


def test_neither_an_outage_nor_an_expiry_is_taken_for_damage():
    files = {}
    for day in range(4):
        add_backup(files, day)

    def fail(_kind, path):
        if path == FIRST_OWN:
            raise StorageError("outage")

    def expire_meanwhile(_kind, path):
        if path.startswith("objects/"):
            expire(connect(files), 1)

    with pytest.raises(StorageError, match="outage"):
        verification.verify(connect(files, fail), "es1")
    assert verification.verify(connect(files, expire_meanwhile), "es1").faults == []
    assert FIRST_OWN not in files
    assert not [path for path in files if path.startswith("damaged/")]


@backup_repository.needs_rclone
@pytest.mark.parametrize("passphrase", ["", pytest.param(backup_repository.PASSPHRASE, marks=pytest.mark.slow)])
def test_the_next_backup_replaces_a_damaged_file(tmp_path, passphrase):
    filled = backup_repository.fill(tmp_path, backups=1, passphrase=passphrase)
    (tmp_path / "settings").write_text(filled.repository.rclone.settings.to_text())
    params = {
        "repository": str(tmp_path / "settings"),
        "cluster": "orders",
        "backup": None,
        "options": {"Db": str(filled.database.path)},
    }
    stored = max((tmp_path / "repository/orders/objects").iterdir(), key=lambda path: path.stat().st_size)
    content = bytearray(stored.read_bytes())
    content[200] ^= 1
    stored.write_bytes(content)
    with pytest.raises(CorruptionError, match=stored.name[:64]):
        es_backup_proof.run(params, check=False)
    assert "verified" not in results.read_last(str(filled.database.path))
    newer = back_up(filled.database.path, tmp_path / "backups", "20261202T023000Z")
    upload.upload_backup(filled.repository, newer)
    [line] = ActionModule.describe(None, es_backup_proof.run(params, check=False))
    assert line.startswith(f"the repository has all files up to {newer.name}; read back ")
    assert results.read_last(str(filled.database.path))["verified"]["name"] == newer.name
