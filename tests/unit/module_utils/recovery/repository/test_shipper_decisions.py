# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a new leader resumes the continuous backup, and when it warns that no restore would get its log."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import MARK
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import ORIGINAL_HISTORY
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import segment_file, shipper
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import Manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segments import NO_EPOCH, Segment
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.shipper import Shipper
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.standing import Defect, OwnLog
from tests.doubles.memory_storage import DATABASE, add_backup, connect, count_ticks, format_day, make_manifest
from tests.unit.module_utils.recovery.repository.test_segment_boundaries import begin_log, write_to

if t.TYPE_CHECKING:
    from pathlib import Path

HISTORY, BEGAN = f"promotion-0@{format_day(1)}", count_ticks(1)


@pytest.fixture
def db(tmp_path: Path) -> Path:
    return write_to(begin_log(tmp_path), 500, 700, 900, 1500, 1900, 2500)


def start(db: Path, backups: t.Sequence[int], stored: t.Sequence[tuple[int, int]] = (), **fields: t.Any) -> Shipper:
    """Start with the ends of backups and the ranges of segments, by default of the first epoch."""
    own = OwnLog.read(db).database
    manifests = [Manifest(make_manifest(0, [], position=end, database=own).backup, {}, own, 0) for end in backups]
    listed = [Segment("", 1, own, 0, own, NO_EPOCH, 0, low, high, 0)._replace(**fields) for low, high in stored]
    return Shipper(db, shipper.Holdings([], manifests, listed))


def ship(running: Shipper, last_commit: int = 9000) -> list[tuple[int, int]]:
    ranges = []
    while upload := running.read_next(last_commit):
        ranges.append((upload.segment.start, upload.segment.end))
        running.confirm(upload)
    return ranges


@pytest.mark.parametrize(
    ("backups", "stored", "position"),
    [
        ([], [], 2000),
        ([], [(0, 300), (500, 700)], 700),
        ([0], [], 0),
        ([300, 500], [], 500),
        ([300], [(300, 500), (500, 700)], 700),
        ([300], [(300, 500), (700, 900)], 500),
        ([900], [(0, 300), (300, 500)], 500),
        ([900], [(0, 300)], 900),
    ],
)
def test_the_upload_resumes_at_the_first_gap_that_matters(
    db: Path, monkeypatch: pytest.MonkeyPatch, backups: list[int], stored: list[tuple[int, int]], position: int
) -> None:
    monkeypatch.setattr(shipper, "_BACKLOG_BYTES", 400)
    running = start(db, backups, stored)
    assert (running.position, running.defect) == (position, None if backups else Defect.NO_BACKUP)


def test_only_what_is_missing_and_committed_is_uploaded(db: Path) -> None:
    running = start(db, [300], [(1000, 1500)])
    assert ship(running, 300) == [(300, 500)]
    assert ship(running, 700) == [(500, 900)]
    assert ship(running, 999) == []
    assert ship(running) == [(900, 1000), (1500, 2000), (2000, 2500)]


def test_records_that_an_election_has_replaced_do_not_count_as_uploaded(tmp_path: Path) -> None:
    writer = begin_log(tmp_path)
    writer.elect()
    db = write_to(writer, 900)
    assert ship(start(db, [200], [(200, 500), (500, 700)])) == [(300, 900)]
    assert start(db, [], [(200, 500)]).position == 300
    assert start(db, [], [(300, 500)]).position == 0
    assert start(db, [500]).defect is Defect.NO_BACKUP


@pytest.mark.parametrize(("is_empty", "defect"), [(False, Defect.OTHER_DATABASE), (True, Defect.NO_BACKUP)])
def test_backups_of_another_database_are_reported(db: Path, is_empty: bool, defect: Defect) -> None:
    files: dict[str, bytes] = {}
    add_backup(files, 0, is_empty=is_empty)
    assert Shipper(db, shipper.list_holdings(connect(files), OwnLog.read(db))).defect is defect


def test_a_corrupt_backup_is_not_continued() -> None:
    files: dict[str, bytes] = {}
    names = [add_backup(files, 0), add_backup(files, 1, corrupt=["db/chunk-000001.000000"])]
    holdings = shipper.list_holdings(connect(files), OwnLog(DATABASE, ORIGINAL_HISTORY, None))
    assert (holdings.backup_names, [each.backup.name for each in holdings.backups]) == (names, names[:1])


@pytest.mark.parametrize(
    ("history", "tip", "began", "is_superseded"),
    [
        (HISTORY, {}, BEGAN, False),
        (HISTORY, {"history_began": BEGAN + 1}, BEGAN + 1, False),
        (HISTORY, {"epoch_id": "f", "epoch_number": 9}, BEGAN, False),
        (HISTORY, {"epoch_id": "f", "history_began": BEGAN}, BEGAN, True),
        (HISTORY, {"epoch_id": "f", "history_began": BEGAN, "epoch_number": 1}, BEGAN, True),
        ("", {"epoch_id": "f", "history_began": BEGAN}, 0, True),
    ],
)
def test_segments_state_their_history_and_a_later_one_is_reported(
    db: Path, history: str, tip: dict[str, t.Any], began: int, is_superseded: bool
) -> None:
    if history:
        (db / MARK).write_text(history_marker.make_mark(history, "26.1.0").line)
    running = start(db, [300], [(300, 500)], **tip)
    upload = running.read_next(9000)
    assert upload
    assert (upload.segment.history_began, running.defect is Defect.SUPERSEDED) == (began, is_superseded)
    (db / "segment").write_bytes(upload.content)
    content = segment_file.read(db / "segment")
    assert (content.history, content.version) == (history, "26.1.0" if history else "")


def test_unmarked_data_take_the_latest_history_of_their_own_segments(db: Path) -> None:
    first = Segment("", 1, "", 0, OwnLog.read(db).database, NO_EPOCH, 0, 0, 300, 0)
    listed = [first, first._replace(history_began=BEGAN), first._replace(history_began=BEGAN + 1, epoch_id="f")]
    upload = Shipper(db, shipper.Holdings([], [], listed)).read_next(9000)
    assert upload
    assert upload.segment.history_began == BEGAN


@pytest.mark.parametrize(("backups", "defect"), [([300], Defect.GAP), ([2000], None), ([], Defect.NO_BACKUP)])
def test_a_rewritten_chunk_is_left_out_and_is_a_gap_unless_a_backup_has_it(
    db: Path, backups: list[int], defect: Defect | None
) -> None:
    for name in ("chunk-000001", "chunk-000002"):  # no scavenge rewrites the active chunk, whatever its name says
        (db / f"{name}.000000").rename(db / f"{name}.000002")
    running = start(db, backups, [(300, 500)])
    assert (ship(running), running.defect) == ([(500, 1000), (2000, 2500)], defect)
    assert ship(start(db, [300], [(2000, 2500)])) == [(300, 1000)]


def test_nothing_is_read_after_an_election_or_before_a_truncation(tmp_path: Path) -> None:
    writer = begin_log(tmp_path)
    running = start(writer.directory, [300])
    writer.elect()
    db = writer.close()
    assert running.read_next(299) is None
    with pytest.raises(FormatError, match="has begun another epoch"):
        running.read_next(9000)
    (db / "truncate.chk").write_bytes((300).to_bytes(8, "little"))
    with pytest.raises(FormatError, match="is about to be truncated"):
        running.read_next(9000)
