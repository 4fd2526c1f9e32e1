# SPDX-License-Identifier: GPL-3.0-or-later
"""A verification finds what cannot be restored, reads everything in turn, and lets the next backup repair it."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import (
    backup_proof,
    repository_proof,
    results,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    layout,
    segment_file,
    upload,
    verification,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.expiry import expire
from tests.doubles import backup_repository
from tests.doubles.database import back_up
from tests.doubles.memory_storage import add_backup, add_segment, connect, locate, make_manifest, name_epoch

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
    request = backup_proof.Request("orders", trial_start.Software("", ""), 1, data=str(filled.database.path))
    stored = max((tmp_path / "repository/orders/objects").iterdir(), key=lambda path: path.stat().st_size)
    content = bytearray(stored.read_bytes())
    content[200] ^= 1
    stored.write_bytes(content)
    with pytest.raises(CorruptionError, match=stored.name[:64]):
        repository_proof.verify(request, str(tmp_path / "settings"), check=False)
    assert "verified" not in results.read_last(str(filled.database.path))
    newer = back_up(filled.database.path, tmp_path / "backups", "20261202T023000Z")
    upload.upload_backup(filled.repository, newer)
    line = repository_proof.verify(request, str(tmp_path / "settings"), check=False).summary
    assert line.startswith(f"the repository has all files up to {newer.name}; read back ")
    assert results.read_last(str(filled.database.path))["verified"]["name"] == newer.name


def test_only_corrupt_files_are_marked_and_a_second_copy_keeps_the_backup_whole() -> None:
    files = {locate(b"shared", "bb"): b"sharex"}
    add_backup(files, 0)
    segment, before = add_segment(files, 0, 100, 0), dict(files)
    report = verification.verify(connect(files), "es1")
    report.raise_faults("there")
    assert report.warnings == [f"{locate(b'shared', 'bb')} is corrupt", f"{segment} is corrupt"]
    assert files.keys() - before.keys() == {f"damaged/{it.split('/')[-1]}" for it in (locate(b"shared", "bb"), segment)}
    assert before.items() < files.items()


def test_a_named_backup_is_checked_alone_and_has_its_own_rotation(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(verification, "MIN_BYTES", 1)
    files = {"backups/torn": b"{", "checks/es1/0000000001-0": b"", "checks/es1.one/stray": b""}
    name = add_backup(files, 0)
    add_segment(files, 2000, 2100, 1)
    report = verification.verify(connect(files), "es1", name)
    assert (report.backup, report.faults, report.stored_bytes) == (name, [], len(b"shared" + b"only in backup 2"))
    assert [path.split("/")[1] for path in files if path.startswith("checks")] == ["es1", "es1.one"]
    assert "unreadable" in verification.verify(connect(files), "es1", "torn").faults[0]


def test_a_backup_of_corrupt_files_is_a_fault() -> None:
    files: dict[str, bytes] = {}
    add_backup(files, 0, corrupt=["db/chunk-000000.000000"])
    assert "made of corrupt files" in verification.verify(connect(files), "es1").faults[0]


@pytest.mark.parametrize(
    ("other", "backup", "is_lost"),
    [("marker", "", True), ("marker", "one", False), (f"{layout.UPLOADS}/aa", "", False), ("backups/torn", "", False)],
)
def test_files_without_any_manifest_are_a_loss_except_during_the_first_upload(
    other: str, backup: str, is_lost: bool
) -> None:
    report = verification.verify(connect({FIRST_OWN: b"only in backup 1", other: b""}), "es1", backup)
    assert ("every manifest" in str(report.faults)) == is_lost


def test_a_backup_that_expires_while_the_repository_is_listed_is_no_fault() -> None:
    files: dict[str, bytes] = {}
    first, _second = (add_backup(files, day) for day in range(2))

    def expire_first(_kind: str, path: str) -> None:
        if path == "objects" and files.pop(FIRST_OWN, None):
            del files[f"backups/{first}"]

    assert verification.verify(connect(files, expire_first), "es1").faults == []


def test_the_segments_of_another_database_neither_open_nor_close_a_gap() -> None:
    files: dict[str, bytes] = {}
    add_backup(files, 0)
    content = segment_file.Content(1000, b"r" * 100, b"h" * 128).to_bytes()
    files[add_segment(files, 1000, 1100, 2, size=len(content), database=name_epoch(9))] = content
    assert verification.verify(connect(files), "es1").faults == []
    add_real_segment(files, 1100)
    assert "at position 1000" in verification.verify(connect(files), "es1").faults[0]


def test_segments_that_do_not_continue_the_newest_backup_leave_no_gap_after_it() -> None:
    files: dict[str, bytes] = {}
    add_backup(files, 0, epoch=1)
    add_segment(files, 900, 1000, 0)
    assert verification.verify(connect(files), "es1").faults == []
    content = segment_file.Content(900, b"r" * 200, b"h" * 128).to_bytes()
    branch = {"epoch_id": name_epoch(2), "epoch_number": 2, "previous_id": name_epoch(0), "epoch_position": 900}
    files[add_segment(files, 900, 1100, 1, size=len(content), **branch)] = content
    assert verification.verify(connect(files), "es1").faults == []


def test_a_file_that_fills_a_whole_share_is_not_read_again_by_the_next_run(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(verification, "MIN_BYTES", 1)
    files: dict[str, bytes] = {}
    add_backup(files, 0)
    assert {verification.verify(connect(files), "es1").read_bytes for _run in range(2)} == {6, 16}


def test_a_backup_that_arrives_during_a_verification_is_not_reported_as_verified() -> None:
    files: dict[str, bytes] = {}
    name = add_backup(files, 0)

    def back_up_meanwhile(_kind: str, path: str) -> None:
        if path == FIRST_OWN:
            add_backup(files, 1)

    assert verification.verify(connect(files, back_up_meanwhile), "es1").backup == name


def test_a_file_that_does_not_arrive_is_corrupt_only_if_it_cannot_be_decrypted(monkeypatch) -> None:
    files: dict[str, bytes] = {}
    add_backup(files, 0)
    repository, before = connect(files), dict(files)
    download, undecryptable = repository.download_readable, list[str]()
    monkeypatch.setattr(
        repository,
        "download_readable",
        lambda paths, target: [*download([path for path in paths if path != FIRST_OWN], target), *undecryptable],
    )
    with pytest.raises(StorageError, match="does not deliver"):
        verification.verify(repository, "es1")
    assert files == before
    undecryptable.append(FIRST_OWN)
    assert "1 missing or corrupt" in verification.verify(repository, "es1").faults[0]


def test_a_storage_that_takes_no_note_is_verified_and_keeps_the_last_one(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(kind: str, _path: str) -> None:
        if kind == "put":
            raise StorageError("full")

    monkeypatch.setattr(verification, "MIN_BYTES", 1)
    files = {"checks/es1/0000000001-0": b""}
    add_backup(files, 0)
    assert "may read the same files" in verification.verify(connect(files, refuse), "es1").warnings[0]
    assert "checks/es1/0000000001-0" in files


@pytest.mark.parametrize(("size", "batches"), [(4, [2, 1]), (0, [1])])
def test_a_run_reads_its_share_in_batches_that_fit_the_spool(monkeypatch, size: int, batches: list[int]) -> None:
    monkeypatch.setattr(verification, "MIN_BYTES", 12)
    monkeypatch.setattr(verification, "_BATCH_BYTES", 8)
    contents = [bytes([number]) * size for number in range(5)]
    made = make_manifest(0, contents)
    repository = connect({f"backups/{made.backup.name}": made.to_bytes(), **{locate(each): each for each in contents}})
    download = Mock(wraps=repository.download_readable)
    monkeypatch.setattr(repository, "download_readable", download)
    assert verification.verify(repository, "es1").faults == []
    assert [len(call.args[0]) for call in download.call_args_list if "objects/" in str(call.args[0])] == batches


def test_a_rehearsal_that_was_given_up_does_not_hide_a_gap(bucket) -> None:
    (production := bucket.deploy("es1")).write("first")
    production.back_up()
    production.copy("spare").store("test")
    production.claim()
    for event in ("second", "third"):
        production.store(event)
    next(path for path in bucket.root.glob("segments/*/*/*") if b"second" in path.read_bytes()).unlink()
    assert "missing or corrupt segment" in str(verification.verify(bucket.open(), "es1").faults)
