# SPDX-License-Identifier: GPL-3.0-or-later
"""A blueprint has the right files and checkpoints, and none is made from a log that is incomplete or has changed."""

from __future__ import annotations

import errno
import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import sources
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import blueprint
from tests.doubles.corruption import flip, point
from tests.doubles.database import TABLE, Database, back_up, make_fault
from tests.doubles.logs import Writer
from tests.unit.module_utils.recovery.restore.staging.test_file_reuse import SIZE, Pair, rewrite, write_events

CHUNKS = [f"db/chunk-{number:06}.000000" for number in range(3)]
INDEX = [f"index/{TABLE}", "index/indexmap"]


class Donor(Pair):
    """A host that offers to cut its log, by default in the third chunk."""

    def offer(self, cut: int = 0) -> t.Any:
        return self.peer.choose(cut or self.at[8])["offer"]

    def describe(self, offer: t.Any, **how: bool) -> blueprint.Blueprint:
        new = blueprint.plan_backup(offer, "orders", "orders", "27.0.0")
        return blueprint.describe_cut(new, offer, sources.list_sources(self.peer.backups, [str(self.peer.db)]), **how)


@pytest.fixture(autouse=True)
def _wait_for_no_disk(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)


@pytest.fixture
def donor(tmp_path: Path) -> Donor:
    return Donor(tmp_path)


@pytest.fixture
def backup(tmp_path: Path) -> backup_manifest.Backup:
    database = Database(tmp_path / "data")
    database.write(2500)
    database.begin_epoch("5e1f00c2-641d-4e2e-86f5-eb3edbebe78d")
    database.add_table()
    os.truncate(database.chunk(2), 128 + 500)  # so its size does not show that it is active
    return back_up(database.path, tmp_path / "backups", "1")


def test_the_files_that_a_node_writes_to_are_not_final(backup: backup_manifest.Backup) -> None:
    found = blueprint.describe_backup(backup)
    assert {key for key, piece in found.pieces.items() if not piece.is_final} == {CHUNKS[2], "index/indexmap"}
    assert found.checkpoints == {"writer.chk": 2500, "chaser.chk": 2500, "epoch.chk": 0, "truncate.chk": -1}


def test_only_the_chunk_with_the_cut_is_not_final(donor: Donor) -> None:
    assert [piece.is_final for piece in donor.describe(donor.offer()).pieces.values()] == [True, True, False]


def test_an_active_chunk_that_is_exactly_full_is_not_final(donor: Donor) -> None:
    shutil.rmtree(donor.peer.db)
    writer = Writer(donor.peer.db, chunk_size=4096)
    writer.elect()
    writer.write(b"orders", data=bytes(4096 - 101 - writer.position))
    writer.close()
    assert not donor.describe(donor.offer(4096)).pieces[CHUNKS[0]].is_final


def test_the_database_is_read_from_the_log_only_if_the_manifest_lacks_it(backup: backup_manifest.Backup) -> None:
    for backup.database, expected in (("stated", "stated"), ("", "5e1f00c2")):
        assert blueprint.describe_backup(backup).database.startswith(expected)


def test_a_backup_with_a_gap_is_refused(backup: backup_manifest.Backup) -> None:
    (backup.path / CHUNKS[1]).unlink()
    del backup.files[CHUNKS[1]]
    with pytest.raises(ServiceError, match="chunk 1 is missing"):
        blueprint.describe_backup(backup)


def test_a_plausible_but_changed_checkpoint_is_refused(backup: backup_manifest.Backup) -> None:
    point(backup.path / "db/writer.chk", 2501)
    with pytest.raises(ServiceError, match=r"writer\.chk is corrupt"):
        blueprint.describe_backup(backup)
    assert node_copy.has_failed(backup)


def test_other_small_files_are_not_taken_for_positions(tmp_path: Path) -> None:
    database, files = Database(tmp_path / "data"), {"ballot.chk": 16, f"index/{TABLE}.bloomfilter": 8}
    database.write(500)
    database.add_table()
    for name, size in files.items():
        (database.path / name).write_bytes(bytes(size))
    found = blueprint.describe_backup(back_up(database.path, tmp_path / "backups", "1"))
    assert (len(found.checkpoints), found.pieces["db/ballot.chk"].size) == (4, 16)


def test_an_incomplete_index_is_left_out(backup: backup_manifest.Backup) -> None:
    (backup.path / INDEX[0]).unlink()
    assert list(blueprint.describe_backup(backup).pieces) == CHUNKS


def test_an_unreadable_index_is_left_out_and_fails_the_backup(
    backup: backup_manifest.Backup, monkeypatch: pytest.MonkeyPatch
) -> None:
    open_file = os.open

    def fail_on_table(path: Path, *arguments: t.Any, **options: t.Any) -> int:
        if Path(path).name == TABLE:
            raise OSError(errno.EIO, "Input/output error", str(path))
        return open_file(path, *arguments, **options)

    monkeypatch.setattr(os, "open", fail_on_table)
    assert list(blueprint.describe_backup(backup).pieces) == CHUNKS
    assert node_copy.has_failed(backup)


@pytest.mark.parametrize(("corrupt", "suspects", "index"), [(CHUNKS[1], [CHUNKS[1]], INDEX), (INDEX[0], [], [])])
def test_recorded_corruption_is_not_forgotten(
    backup: backup_manifest.Backup, corrupt: str, suspects: list[str], index: list[str]
) -> None:
    backup.corrupt = [corrupt]
    found = blueprint.describe_backup(backup)
    assert (found.suspects, sorted(found.pieces)) == (suspects, CHUNKS + index)


def test_a_cut_has_the_version_that_wrote_its_log(donor: Donor) -> None:
    assert donor.describe(donor.offer()).version == "27.0.0"
    history_marker.record("", str(donor.peer.db), history_marker.make_mark("original", "24.10.4"))
    assert donor.describe(donor.offer()).version == "24.10.4"
    donor.peer.back_up(donor.peer.db)
    shutil.rmtree(donor.peer.db)
    assert donor.describe(donor.offer()).version == "26.1.0"


@pytest.mark.parametrize(("proposal", "expected"), [(-1, {}), (0, {"proposal.chk": 0}), (7, {"proposal.chk": 7})])
def test_the_checkpoints_name_the_last_epoch_before_the_cut(
    donor: Donor, proposal: int, expected: dict[str, int]
) -> None:
    epoch, cut = donor.writer.elect(), donor.writer.elect()
    donor.writer.close()
    found = donor.describe(donor.offer(cut) | {"proposal": proposal})
    assert found.checkpoints == {
        "writer.chk": cut,
        "chaser.chk": cut,
        "epoch.chk": epoch,
        "truncate.chk": -1,
        **expected,
    }


@pytest.mark.parametrize("change", ["removal", "removal of the base", "truncation", "election", "no epoch"])
def test_a_log_that_has_changed_since_the_survey_is_refused(donor: Donor, change: str) -> None:
    offer = donor.offer(donor.at[10])
    if change == "removal of the base":
        offer["base"] = "20261210T000000Z-es1-database"
    else:
        shutil.rmtree(donor.peer.db)
    if change == "election":
        donor.fork.elect()
        write_events(donor.fork, 4)
    if change in ("truncation", "election"):
        donor.peer.give(donor.fork.close())
    if change == "no epoch":
        writer = Writer(donor.peer.db)
        write_events(writer, 14)
        writer.close()
    with pytest.raises(ServiceError, match="has changed the logs"):
        donor.describe(offer)


def test_an_earlier_backup_gives_chunks_on_request_and_after_a_scavenge(donor: Donor) -> None:
    own, older = (
        str(db / Path(CHUNKS[0]).name) for db in (donor.peer.db, donor.peer.back_up(donor.fork.close()).path / "db")
    )
    offer = donor.offer(donor.at[10])
    assert donor.describe(offer).pieces[CHUNKS[0]].path == own
    assert donor.describe(offer, prefers_base=True).pieces[CHUNKS[0]].path == older
    rewrite(donor.peer.db, 0)
    assert donor.describe(offer).pieces[CHUNKS[0]].path == older


def test_the_active_chunk_of_a_backup_is_verified_before_the_cut(donor: Donor) -> None:
    backup = donor.peer.back_up(donor.fork.close())
    shutil.rmtree(donor.peer.db)
    offer = donor.offer(donor.at[7])
    flip(backup.path / CHUNKS[2], 1000)
    with pytest.raises(ServiceError, match="is corrupt"):
        donor.describe(offer)


def test_a_chunk_that_is_known_to_be_corrupt_is_not_taken_whole(donor: Donor) -> None:
    db, name, offer = donor.peer.db, Path(CHUNKS[1]).name, donor.offer(2 * SIZE)
    offer["kept"]["end"] = 2 * SIZE
    fault = make_fault(db, db / "index", name, "is corrupt")
    last_verification.write(db, last_verification.Record(1, {name: fault}))
    with pytest.raises(ServiceError, match="as its last verification has found"):
        donor.describe(offer)
