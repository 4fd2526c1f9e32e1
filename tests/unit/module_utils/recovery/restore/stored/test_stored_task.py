# SPDX-License-Identifier: GPL-3.0-or-later
"""Which log of the repository a restore gets, where that log ends, and with which checkpoints."""

from __future__ import annotations

import functools
import os
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    ServiceError,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, emptiness
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import File
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import segment_file
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import (
    stored_reader,
    stored_task,
)
from tests.doubles import corruption
from tests.doubles.backup_repository import PASSPHRASE, needs_rclone
from tests.doubles.database import TABLE
from tests.doubles.logs import NOON, SECOND
from tests.doubles.restores import Cluster
from tests.unit.action.test_restore_from_repository import CHUNK, Original, damage, read_chunks
from tests.unit.module_utils.recovery.restore.staging.test_clone import add_index
from tests.unit.module_utils.recovery.restore.stored import test_stored_files
from tests.unit.module_utils.recovery.restore.stored.test_stored_files import CHUNKS, Stored

stored = test_stored_files.stored


def find(stored: Stored, until: object) -> t.Any:
    return stored_task.find_stored_point(stored.access, str(until)).at._asdict()


def receive(stored: Stored, name: str) -> backup_manifest.Backup:
    backups = stored.cluster.open_store("es1")
    stored_task.receive(backups, name, stored.access.settings_file, "")
    return backup_manifest.load(backups.path / name)


def test_the_checkpoints_are_those_of_the_end_and_no_epoch_number_is_used_again(stored: Stored) -> None:
    name, backup_end = stored.back_up_after(1), stored.writer.position
    stored.ship(2)
    epoch = stored.writer.elect()
    with mock.patch.object(segment_file, "Content", functools.partial(segment_file.Content, version="26.2.0")):
        stored.ship(4)
    for log, end, epochs, version in (
        (name, backup_end, [0], "26.1.0"),
        ("", stored.writer.position, [0, epoch], "26.2.0"),
    ):
        found = stored.describe(log)
        positions = {"writer": end, "chaser": end, "epoch": epochs[-1], "truncate": -1, "proposal": 1}
        blueprint = Blueprint.unpack(found["blueprint"])
        assert blueprint.checkpoints == {f"{name}.chk": position for name, position in positions.items()}
        assert (blueprint.version, list(found["kept"]["epochs"].values())) == (version, epochs)
        assert f"{name}{'' if log else ' and 2 segments'} from the repository" in found["lines"][0]
        assert "0@event-" in found["lines"][1]


def test_a_log_that_ends_with_a_complete_chunk_lacks_the_epoch_after_it(stored: Stored) -> None:
    stored.back_up_after(1, 2, 3, 4)
    stored.writer.write(b"filler", data=bytes(CHUNK - stored.writer.position - 120))
    assert stored.writer.elect() == CHUNK
    stored.ship()[-1].unlink()
    backup = receive(stored, stored.list_stored()["latest"])
    assert (backup.position, backup.epoch, backup.files[CHUNKS[0]].used) == (CHUNK, 0, backup.files[CHUNKS[0]].size)


def test_segments_continue_the_last_chunk_of_the_backup_whatever_its_version(stored: Stored) -> None:
    stored.back_up_after(*range(5))
    stored.ship(*range(5, 13))
    intact, renamed = stored.locate(CHUNKS[1]), "db/chunk-000001.000001"
    intact.with_suffix("." + "0" * len(intact.suffix[1:])).write_bytes(b"!" * intact.stat().st_size)  # is tried first
    with stored.edit_manifest() as manifest:
        manifest.backup.files[renamed] = manifest.backup.files.pop(CHUNKS[1])
        manifest.objects[renamed] = manifest.objects[CHUNKS[1]]
    found = stored.plan()
    assert (list(found.pieces), found.version) == ([CHUNKS[0], renamed, *CHUNKS[2:4]], "26.1.0")
    assert str(stored.locate(CHUNKS[0])) not in stored.gets
    active = found.pieces[CHUNKS[3]]
    assert 850 < active.used < CHUNK < active.size == corruption.find_active(stored.writer.directory).stat().st_size


@pytest.mark.parametrize("wrong_size", [CHUNK // 2, CHUNK + 1, CHUNK * 64])
def test_the_chunk_size_is_taken_from_the_intact_copy(stored: Stored, wrong_size: int) -> None:
    stored.back_up_after(*range(5))
    stored.ship(*range(5, 13))
    expected, intact = stored.plan(), stored.locate(CHUNKS[1])
    content = bytearray(intact.read_bytes())
    content[2:6] = wrong_size.to_bytes(4, "little")
    intact.with_suffix("." + "0" * len(intact.suffix[1:])).write_bytes(content)  # is tried first
    assert stored.plan() == expected
    corruption.flip(intact, 200)
    with pytest.raises(CorruptionError, match=CHUNKS[1]):
        stored.plan()


def test_an_index_of_3_x_is_left_out_of_a_log_that_a_later_version_has_continued(stored: Stored) -> None:
    add_index(stored.writer.directory)
    name = stored.back_up_after(1)
    with stored.edit_manifest() as manifest:
        manifest.backup.version = "3.9.4"
    with mock.patch.object(segment_file, "Content", functools.partial(segment_file.Content, version="4.0.3")):
        stored.ship(2)
    assert "index/indexmap" in stored.plan(name).pieces
    assert list(stored.plan().pieces) == CHUNKS[:1]


def test_a_damaged_index_is_left_out_and_a_damaged_log_is_refused(stored: Stored) -> None:
    add_index(stored.writer.directory)
    name, index = stored.back_up_after(*range(9)), [f"index/{TABLE}", "index/indexmap"]
    with stored.edit_manifest() as manifest:
        manifest.backup.corrupt = index[:1]
    assert list(stored.plan(name).pieces) == CHUNKS[:3]
    with stored.edit_manifest() as manifest:
        manifest.backup.corrupt = CHUNKS[:1]
    found = stored.plan(name)
    assert (found.indexed, found.suspects) == (100, CHUNKS[:1])
    assert [key for key, piece in found.pieces.items() if piece.is_final] == [*CHUNKS[:2], index[0]]
    assert str(stored.locate(CHUNKS[1])) not in stored.gets
    stored.locate(index[0]).unlink()
    assert list(stored.plan(name).pieces) == CHUNKS[:3]
    corruption.flip(stored.locate("db/truncate.chk"), 0)
    with pytest.raises(CorruptionError, match=r"truncate.chk of backup .* Use another backup"):
        stored.plan(name)
    stored.locate(CHUNKS[0]).unlink()
    with pytest.raises(CorruptionError, match=CHUNKS[0]):
        stored.plan(name)


def test_a_backup_without_readable_events_or_a_proposal_is_described(stored: Stored) -> None:
    name = stored.back_up_after()
    stored.writer.elect()
    stored.ship()
    with stored.edit_manifest() as manifest:
        manifest.epoch_id = manifest.backup.database = ""
        manifest.objects["db/chaser.chk"] = manifest.objects["db/epoch.chk"]
    assert stored.plan(name).checkpoints.items() > {("proposal.chk", 0), ("chaser.chk", 0)}
    with stored.edit_manifest() as manifest:
        files = manifest.backup.files
        files["db/other"], files["db/ballot.chk"] = files.pop("db/proposal.chk"), File(20, 8, 0)
        manifest.objects |= dict.fromkeys(("db/other", "db/ballot.chk"), manifest.objects["db/proposal.chk"])
    found = stored.describe(name)
    assert (found["kept"]["epochs"], "not known" in found["lines"][1]) == ({}, True)
    final = {key: piece.is_final for key, piece in Blueprint.unpack(found["blueprint"]).pieces.items()}
    assert final == {CHUNKS[0]: False, "db/other": True, "db/ballot.chk": False}


def test_latest_is_never_a_log_without_events_of_clients(stored: Stored, monkeypatch: pytest.MonkeyPatch) -> None:
    stored.writer.write(b"$users")
    stored.back_up_after()
    assert (stored.list_stored()["latest"], "/objects/" in str(stored.gets)) == ("", False)
    monkeypatch.setattr(emptiness, "LONGEST_BYTES", CHUNK)

    def ship_statistics() -> None:
        for _chunk in range(20):
            stored.writer.write(b"$stats-192.0.2.1:2113", data=bytes(3000), kind=b"$statsCollected")
        stored.ship()

    ship_statistics()
    found = stored.list_stored()
    assert (found["latest"], found["error"]) == ("", None)
    (last,) = stored.ship(5)
    assert stored.list_stored()["until"].startswith("2026-12-18T12:00:22")
    ship_statistics()
    assert stored.list_stored()["latest"]
    damage(last)  # it may have had an event
    assert stored.list_stored()["latest"]


def test_latest_is_in_doubt_after_a_gap_or_an_unreadable_later_backup(stored: Stored) -> None:
    name = stored.back_up_after(1)
    assert "warnings" not in stored_task.list_stored(stored.access)
    for time, is_in_doubt in (("20261218T120002Z", False), ("20261218T120003Z", True)):
        (stored.root / f"backups/{time}-es2-database").write_text("torn")
        found = stored.list_stored()
        assert (found["latest"], f"backup_name={name}" in str(found["doubt"]), found["doubt_until"]) == (
            name,
            is_in_doubt,
            time,
        )
    stored.ship(2)[0].unlink()
    stored.ship(3, 4)
    found = stored.list_stored()
    assert (found["doubt"]["code"], found["doubt_until"]) == ("backup-missing", "20261218T120004Z")
    damage(stored.root / "backups" / name)
    result = stored.list_stored()
    assert (result["doubt"]["code"], len(result["warnings"])) == ("backup-unknown", 3)


def test_a_wrong_or_missing_repository_does_not_pass_for_an_empty_one(stored: Stored) -> None:
    assert stored.list_stored(location=f"{stored.root.parent}/")["error"] is None
    assert "another location" in stored.list_stored(location="/elsewhere")["error"]["text"]
    assert stored.list_stored(cluster="original")["error"] is None
    for target, missing in (("", "original"), ("staging", "staging")):
        assert f"repository/{missing}" in str(stored.list_stored(cluster="original", target=target)["error"])
    with pytest.raises(ServiceError, match="there is no backup typo"):
        stored.describe("typo")


def test_a_point_is_cut_exactly_or_refused(stored: Stored) -> None:
    name = stored.back_up_after(1, 2, 3)
    stored.ship(4)
    end = stored.writer.position
    stored.ship(5)
    assert find(stored, "2026-12-18T12:00:03Z")["problem"]["code"] == "point-not-in-log"
    assert find(stored, "2026-12-18T11:00:00Z")["problem"]
    assert find(stored, "2026-12-18T12:00:04Z")["exact"] == name
    for until, cut in (("2026-12-18T12:00:05Z", CHUNK), (end, end)):
        found = find(stored, until)
        assert (f"-{cut}-" in found["exact"], found["warnings"]) == (True, [])
    with pytest.raises(ServiceError, match="no record begins or ends"):
        find(stored, end - 1)


def test_a_time_before_a_restore_gets_a_warning_or_with_other_events_a_refusal(stored: Stored) -> None:
    stored.back_up_after(1)
    fork, stored.history_began = stored.writer.fork(stored.cluster.folder / "fork"), NOON + 20 * SECOND
    stored.writer.time = NOON + 21 * SECOND
    election = stored.writer.elect()
    stored.ship(22)
    assert [len(find(stored, until)["warnings"]) for until in ("2026-12-18T12:00:15Z", election)] == [1, 0]
    stored.writer, stored.shipped, stored.history_began = fork, election, 0
    stored.ship(2)
    assert find(stored, "2026-12-18T12:00:15Z")["exact"] == ""


def test_a_received_log_is_an_ordinary_backup_even_without_its_index(stored: Stored) -> None:
    add_index(stored.writer.directory)
    name = stored.back_up_after(1)
    with stored.edit_manifest() as manifest:
        manifest.backup.event = "/streams/canary/0 id"
    stored.ship(2, 3, 4, 5)
    damage(stored.locate(f"index/{TABLE}"))
    backup = receive(stored, stored.list_stored()["latest"])
    assert read_chunks(backup.path / "db") == read_chunks(stored.writer.directory)
    assert (backup.position, backup.version) == (stored.writer.position, "26.1.0")
    assert [backup.files[key].used for key in CHUNKS[:2]] == [
        backup.files[CHUNKS[0]].size,
        128 + backup.position - CHUNK,
    ]
    assert os.listdir(backup.path / "index") == ["indexmap"]
    assert receive(stored, name).event == manifest.backup.event


def test_a_log_that_is_corrupt_or_does_not_fit_is_not_received(stored: Stored) -> None:
    stored.back_up_after(1)
    stored.ship(2)
    name, chunk = stored.list_stored()["latest"], stored.locate(CHUNKS[0])
    with mock.patch.object(node_copy, "RESERVE_BYTES", 2**60), pytest.raises(node_copy.NoSpace):
        receive(stored, name)
    intact = chunk.read_bytes()
    for content in (intact[:-1] + b"!", intact[:2] + bytes(4) + intact[6:]):  # a record, and the size of the chunks
        chunk.write_bytes(content)
        with pytest.raises(CorruptionError, match=f"{CHUNKS[0]} of backup"):
            receive(stored, name)
    assert not stored.cluster.open_store("es1").all()


@pytest.mark.parametrize("start", [b"\0\3\0\x08\0\0", b"\2\3\0\0\0\0"], ids=["no chunk", "size 0"])
def test_an_invalid_header_is_blamed_on_the_backup_and_not_on_a_segment(stored: Stored, start: bytes) -> None:
    stored.back_up_after(0)
    stored.ship(*range(1, 10))
    with stored.locate(CHUNKS[0]).open("r+b") as chunk:
        chunk.write(start)
    with pytest.raises(CorruptionError, match=CHUNKS[0]):
        stored.plan()


@needs_rclone
def test_a_copy_that_cannot_be_decrypted_is_passed_over(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    original = Original(Cluster(tmp_path, monkeypatch), passphrase=PASSPHRASE)
    original.write(1, 2)
    manifest = original.repository.load_manifest(original.back_up())
    intact = next(original.root.glob(f"objects/{manifest.objects[CHUNKS[0]].sha256}*"))
    tag = intact.name.split(".")[1]
    corruption.flip(shutil.copy(intact, intact.with_name(intact.name.replace(tag, "0" * len(tag)))), 300)
    log = stored_task.StoredLog(manifest, [mock.Mock()])
    assert stored_reader.StoredReader(original.repository, log).chunk_size == CHUNK


def test_a_failed_request_for_a_header_is_not_taken_for_corruption(stored: Stored) -> None:
    log = stored_task.StoredLog(stored.repository.load_manifest(stored.back_up_after(1)), [mock.Mock()])
    run = stored.repository.rclone.run

    def fail_for_headers(*arguments: str, **options: t.Any) -> bytes:
        if "--count=128" in arguments:
            raise StorageError("timed out")
        return run(*arguments, **options)

    with mock.patch.object(stored.repository.rclone, "run", fail_for_headers), pytest.raises(StorageError):
        stored_reader.StoredReader(stored.repository, log)


@needs_rclone
def test_a_short_outage_is_not_taken_for_corruption(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    original = Original(Cluster(tmp_path, monkeypatch))
    original.write(1, 2)
    log = stored_task.StoredLog(original.repository.load_manifest(original.back_up()), [mock.Mock()])
    start, outage = original.repository.rclone.start, ["-away"] * 2

    def fail_twice(*arguments: str, **options: t.Any) -> t.Any:
        suffix = outage.pop() if arguments[0] == "cat" and outage else ""
        return start(*arguments[:-1], arguments[-1] + suffix, **options)

    with mock.patch.object(original.repository.rclone, "start", fail_twice), pytest.raises(StorageError):
        stored_reader.StoredReader(original.repository, log)
