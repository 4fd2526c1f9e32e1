# SPDX-License-Identifier: GPL-3.0-or-later
"""Cutting a log into segments, uploading them, and rebuilding the log from them."""

from __future__ import annotations

import contextlib
import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import ClusterInfo
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError, FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import MARK
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import ORIGINAL_HISTORY
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.records import (
    COMMITTED,
    ENDS,
    SCAVENGE_POINTS,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files.links import open_file
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous, units
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    continuous_note,
    rebuild,
    segment_cutter,
    segment_file,
    segments,
    shipper,
    upload,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import Manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segment_cutter import Branch
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segments import NO_EPOCH, Segment
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.shipper import Shipper
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.standing import Defect, OwnLog
from tests.doubles import backup_repository, logs
from tests.doubles.database import back_up
from tests.doubles.gossip.picture import member
from tests.doubles.logs import Writer
from tests.doubles.memory_storage import DATABASE, add_backup, connect, count_ticks, format_day, make_manifest
from tests.doubles.shared_repository import Bucket

# ----------------------------------------------------------------------------------------------------------------------
# Segments of real servers' logs, stored with the real rclone, and the chunks that are rebuilt from them.

LEADER = continuous.Role(is_leader=True, term=continuous.Term("", ""), last_commit=None)
STORED = (
    b'{"format": 1, "start": 7, "sha256": "4d5d504b1e8551e2ed159102eddc242121146bec4fd582fbfadfdaf8472558f8", '
    b'"header": "0203", "footer": "03", "history": "original", "version": "26.1.0"}\nrecords'
)


def read_chunks(db: Path, first: int = 0) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in db.glob("chunk-*") if int(path.name[6:12]) >= first}


def cut_segments(db: Path, position: int, target: Path) -> list[Path]:
    branch, files = Branch(Log(db)), list[Path]()
    while position < branch.log.end:
        chunk = branch.log.find_chunk(position)
        piece = chunk and branch.cut_piece(chunk, position, branch.log.end)
        assert piece
        files.append(target / f"segment-{position}")
        files[-1].write_bytes(piece.content.to_bytes())
        position = piece.end
    return files


@pytest.mark.parametrize("server", ["24.10.14-to-26.1.0", "26.1.0"])
@pytest.mark.parametrize(("first", "second"), [("before", "after"), ("after", "scavenged"), ("scavenged", "later")])
def test_rebuilt_chunks_are_those_of_the_server(tmp_path: Path, server: str, first: str, second: str) -> None:
    db, later = (
        shutil.copytree(logs.unpack(server) / first / "db", tmp_path / "db"),
        logs.unpack(server) / second / "db",
    )
    position = Log(db).end
    first_chunk = position // 4096
    for file in cut_segments(later, position, tmp_path):
        position = rebuild.append(db, position, file)
    assert position == Log(later).end
    assert read_chunks(db, first_chunk) == read_chunks(later, first_chunk)


@pytest.mark.parametrize("fault", ["is missing", "is corrupt", "server's checksum"])
def test_a_log_that_would_not_be_exact_is_refused(tmp_path: Path, fault: str) -> None:
    db = shutil.copytree(logs.unpack("26.1.0") / "before/db", tmp_path / "db")
    position = Log(db).end
    files = cut_segments(logs.unpack("26.1.0") / "after/db", position, tmp_path)
    changed = files[0] if fault == "is corrupt" else max(db.glob("chunk-*"))
    content = bytearray(changed.read_bytes())
    content[-1 if fault == "is corrupt" else 200] ^= 1
    changed.write_bytes(content)
    with pytest.raises(CorruptionError, match=fault):
        rebuild.append(db, position, files[fault == "is missing"])


def test_format_1_stays_readable(tmp_path: Path) -> None:
    (tmp_path / "segment").write_bytes(STORED)
    assert segment_file.read(tmp_path / "segment") == (7, b"records", b"\2\3", b"\3", "original", "26.1.0", "")
    path = "segments/0a-1/3_0c-3_0b-2_4096/0000000000004096-0000000000005000-639-600-1300.00ff"
    assert segments.Segment.parse(path, 1300) == segments.Segment(
        path,
        1300,
        "0a-1",
        3,
        "0c-3",
        "0b-2",
        4096,
        4096,
        5000,
        639,
        600,
        False,
    )
    assert segments.Segment.parse(path, 1299) is None


@backup_repository.needs_rclone
def test_the_uploader_catches_up_after_an_outage_and_reports_a_gap(tmp_path: Path) -> None:
    copies, db, started = logs.unpack("26.1.0"), tmp_path / "db", list[str]()
    repository, stored = backup_repository.create(tmp_path), tmp_path / "repository/orders"

    def run_round(copy: str) -> continuous.Outcome:
        for chunk in db.glob("chunk-*"):
            chunk.unlink()
        shutil.copytree(copies / copy / "db", db, dirs_exist_ok=True)
        with contextlib.closing(uploader):
            outcome = uploader.run_round()
        assert outcome
        return outcome

    uploader = continuous.Uploader(db, lambda: LEADER, lambda: repository, lambda: started.append("backup"))
    rebuilt = shutil.copytree(copies / "before/db", tmp_path / "rebuilt")
    base = upload.upload_backup(repository, back_up(rebuilt, tmp_path / "backups", "20261226T023000Z", "26.1.0"))
    away = stored.rename(tmp_path / "away")
    assert run_round("after").code == "backup-storage"
    assert not stored.exists()
    failed_at = continuous_note.read_time(db)

    away.rename(stored)
    assert not run_round("after").code
    assert continuous_note.read_time(db) != failed_at
    assert not any(b"orders-2" in path.read_bytes() for path in stored.rglob("*.bin"))
    chain = segments.find_chain(base.backup.position, base.epoch_id, segments.list_segments(repository))
    assert chain
    assert chain.is_complete
    repository.rclone.download([each.path for each in chain.segments], tmp_path)
    position = base.backup.position
    for segment in chain.segments:
        position = rebuild.append(rebuilt, position, tmp_path / segment.path, segment.end)
    assert read_chunks(rebuilt) == read_chunks(db)

    shutil.rmtree(stored / "segments")  # as if the outage had lasted until after a scavenge of chunk 17
    uploaded_at = continuous_note.read_time(db)
    assert "a scavenge has rewritten" in run_round("later").text
    assert started == ["backup"]
    assert continuous_note.read_time(db) < uploaded_at, "the events in the gap are at risk again"
    chain = segments.find_chain(base.backup.position, base.epoch_id, segments.list_segments(repository))
    assert chain
    assert (chain.is_complete, chain.segments[-1].end) == (False, 17 * 4096)


@pytest.mark.parametrize(
    ("state", "cluster_size", "expected"),
    [
        ("Leader", 3, (True, 500)),
        ("Leader", 1, (True, None)),
        ("Follower", 3, (False, 500)),
        *[(state, 3, None) for state in ("Unknown", "PreReplica", "CatchingUp", "PreLeader", "Leader dead")],
    ],
)
def test_only_a_node_in_sync_knows_what_is_committed(state: str, cluster_size: int, expected: t.Any) -> None:
    own = member("127.0.0.1", f"{state} at=500")
    role = continuous.read_role(ClusterInfo((own,), own.internal_http), cluster_size)
    assert (role and (role.is_leader, role.last_commit)) == expected


def test_the_timer_keeps_the_service_running() -> None:
    texts = units.render_units("job", ["es-manager"], {units.CONTINUOUS: "10s"})
    assert "Restart=always" in texts["job-continuous.service"]
    assert "OnActiveSec=1s\nOnUnitInactiveSec=1min" in texts["job-continuous.timer"]


# ----------------------------------------------------------------------------------------------------------------------
# Where segments of a log begin and end, and what appending them makes of a copy of that log.

CHUNK = 1000
WHOLE = 0x127
UNENDED = WHOLE & ~ENDS
_BYTES_OF_EMPTY_RECORD = 95


def write_to(writer: Writer, *ends: int, stream: bytes = b"s", flags: int = WHOLE) -> Path:
    """Write one record that ends at each of these positions, and return the log's directory."""
    for end in ends:
        start = max(writer.position, (end - 1) // CHUNK * CHUNK)
        writer.write(stream, data=b"x" * (end - start - _BYTES_OF_EMPTY_RECORD - len(stream)), flags=flags)
        assert writer.position == end
    return writer.close()


def begin_log(root: Path) -> Writer:
    """Return the writer of a log with one epoch, which ends at position 300."""
    writer = Writer(root / "db", chunk_size=CHUNK)
    writer.elect()
    write_to(writer, 300)
    return writer


def cut(db: Path, start: int, last_commit: int) -> tuple[int, bool] | None:
    """Return where the records of the first chunk's next segment end, and whether it completes the chunk."""
    log = Log(db)
    piece = segment_cutter.Branch(log).cut_piece(log.chunks[0], start, last_commit)
    return (start + len(piece.content.records), bool(piece.content.footer)) if piece else None


@pytest.fixture
def writer(tmp_path: Path) -> Writer:
    return begin_log(tmp_path)


@pytest.mark.parametrize(
    ("ends", "start", "last_commit", "expected"),
    [
        ([500, 900], 0, -1, None),
        ([500, 900], 300, 299, None),
        ([500, 900], 300, 300, (500, False)),
        ([500, 900], 300, 5000, (900, False)),
        ([900, 1500], 300, 999, (900, False)),
        ([900, 1500], 300, 1000, (900, True)),
        ([900, 1500], 900, 1000, (900, True)),
        ([1000], 300, 300, (1000, False)),
        ([1000, 1500], 300, 300, (1000, True)),
    ],
)
def test_only_committed_records_and_final_footers_are_cut(
    writer: Writer, ends: list[int], start: int, last_commit: int, expected: tuple[int, bool] | None
) -> None:
    assert cut(write_to(writer, *ends), start, last_commit) == expected


def test_a_batch_is_split_only_where_it_goes_on_in_the_next_chunk(writer: Writer) -> None:
    assert cut(write_to(writer, 900, flags=UNENDED), 0, 1000) == (300, False)
    db = write_to(writer, 1500)
    assert (cut(db, 0, 999), cut(db, 0, 1000)) == ((300, False), (900, True))


def test_a_record_of_an_open_transaction_can_end_a_segment(writer: Writer) -> None:
    assert cut(write_to(writer, 500, 700, flags=UNENDED & ~COMMITTED), 300, 300) == (500, False)


def test_a_full_segment_does_not_complete_its_chunk(writer: Writer, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(segment_cutter, "SEGMENT_BYTES", 200)
    assert cut(write_to(writer, 500, 900, 1500), 300, 1000) == (500, False)


def test_a_scavenge_point_goes_with_the_footer_of_its_chunk(writer: Writer) -> None:
    assert cut(write_to(writer, 950, stream=SCAVENGE_POINTS), 0, 300) == (300, False)
    writer.elect()
    assert cut(writer.close(), 0, 300) == (950, True)


def test_a_scavenge_point_inside_a_chunk_holds_nothing_up(writer: Writer) -> None:
    write_to(writer, 500, stream=SCAVENGE_POINTS)
    assert cut(write_to(writer, 700), 0, 500) == (700, False)


@pytest.mark.parametrize("end", [500, 950])
def test_what_follows_the_last_record_of_an_epoch_belongs_to_the_next(writer: Writer, end: int) -> None:
    write_to(writer, end)
    writer.elect()
    assert cut(writer.close(), 300, 5000) == (end, False)
    found = segment_cutter.Branch(Log(writer.directory))
    first, second = found.spans
    assert (found.find_span(end - 1), found.find_span(end), second.previous_id) == (first, second, first.epoch.id)
    assert (found.has(first.epoch.id, end), found.has(first.epoch.id, end + 1)) == (True, False)


def test_a_log_without_its_first_epoch_is_refused(tmp_path: Path) -> None:
    writer = Writer(tmp_path, chunk_size=CHUNK)
    write_to(writer, 300)
    for _ in range(2):
        with pytest.raises(FormatError, match="does not begin with an epoch"):
            segment_cutter.Branch(Log(writer.close()))
        writer.elect()


def test_a_chunk_that_shrinks_while_it_is_read_is_refused(writer: Writer, monkeypatch: pytest.MonkeyPatch) -> None:
    def open_shortened(path: Path) -> t.ContextManager[int]:
        os.truncate(path, 400)
        return open_file(path)

    monkeypatch.setattr(segment_cutter, "open_file", open_shortened)
    with pytest.raises(FormatError, match="has become shorter"):
        cut(writer.directory, 0, 300)


@pytest.mark.parametrize(("limit", "end"), [(200, 300), (300, 300), (500, 500), (900, 900)])
def test_nothing_is_appended_beyond_the_limit(tmp_path: Path, writer: Writer, limit: int, end: int) -> None:
    copy, chunks = writer.fork(tmp_path / "copy").directory, {300: read_chunks(writer.directory)}
    for position in (500, 900, 1500):
        chunks[position] = read_chunks(write_to(writer, position))
    assert rebuild.append(copy, 300, cut_segments(writer.directory, 0, tmp_path)[0], limit) == end
    assert read_chunks(copy) == chunks[end]


def test_records_after_the_end_of_the_copy_are_erased(tmp_path: Path, writer: Writer) -> None:
    copy = write_to(writer.fork(tmp_path / "copy"), 900)
    (segment,) = cut_segments(write_to(writer, 500), 300, tmp_path)
    assert rebuild.append(copy, 300, segment, 900) == 500
    assert read_chunks(copy) == read_chunks(writer.directory)


@pytest.mark.parametrize("ends", [[1000], [900, 1200]])
def test_the_previous_chunk_ends_up_with_the_footer_of_the_server(
    tmp_path: Path, writer: Writer, ends: list[int]
) -> None:
    write_to(writer, *ends)
    copy = writer.fork(tmp_path / "copy").directory
    (segment,) = cut_segments(write_to(writer, 1500), 1000, tmp_path)
    assert rebuild.append(copy, 1000, segment) == 1500
    assert read_chunks(copy) == read_chunks(writer.directory)


@pytest.mark.parametrize(("position", "size"), [(1000, 50), (1200, 4096)])
def test_a_damaged_chunk_gets_no_new_checksum(tmp_path: Path, writer: Writer, position: int, size: int) -> None:
    without_footer = read_chunks(writer.directory)["chunk-000000.000000"][:size]
    write_to(writer, 900, 1200)
    damaged = writer.fork(tmp_path / "copy").directory / "chunk-000000.000000"
    damaged.write_bytes(without_footer)
    rebuild.append(damaged.parent, position, cut_segments(write_to(writer, 1500), position, tmp_path)[0])
    assert damaged.read_bytes() == without_footer


def test_a_segment_of_another_branch_changes_nothing(tmp_path: Path, writer: Writer) -> None:
    copy = write_to(writer.fork(tmp_path / "copy"), 500, stream=b"t")
    before = read_chunks(copy)
    (segment,) = cut_segments(write_to(writer, 500, 700), 300, tmp_path)
    assert rebuild.append(copy, 500, segment, 500) == 500
    with pytest.raises(CorruptionError, match="differs from the log"):
        rebuild.append(copy, 500, segment)
    assert read_chunks(copy) == before


def test_a_missing_chunk_is_rebuilt_only_from_its_start(tmp_path: Path, writer: Writer) -> None:
    db = write_to(writer, 500)
    with pytest.raises(CorruptionError, match="the beginning of chunk 0 is missing"):
        rebuild.append(tmp_path, 300, cut_segments(db, 300, tmp_path)[0])
    rebuild.append(tmp_path, 0, cut_segments(db, 0, tmp_path)[0])
    assert read_chunks(tmp_path) == read_chunks(db)


def test_a_scavenge_point_that_fills_its_chunk_does_not_wait_for_another_write(writer: Writer) -> None:
    write_to(writer, 1000, stream=SCAVENGE_POINTS)
    db = write_to(writer, 1500)
    (db / "writer.chk").write_bytes(CHUNK.to_bytes(8, "little"))
    assert cut(db, 300, 300) == (1000, True)


def test_a_scavenged_chunk_says_nothing_about_what_was_written(writer: Writer) -> None:
    write_to(writer, 950)
    writer.elect()
    log = Log(writer.close())
    assert segment_cutter.Branch(log).spans[1].start == 950
    log.chunks[:] = [chunk._replace(is_scavenged=True) for chunk in log.chunks]
    assert segment_cutter.Branch(log).spans[1].start == 1000
    assert all(map(segment_cutter.Branch(log).is_rewritten, log.chunks))


# ----------------------------------------------------------------------------------------------------------------------
# Where a new leader resumes the continuous backup, and when it warns that no restore would get its log.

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


@pytest.mark.parametrize("is_rolled_back", [False, True])
def test_uploads_go_on_after_a_restart_only_if_the_log_still_has_all_segments(
    bucket: Bucket, is_rolled_back: bool
) -> None:
    site = bucket.deploy("es1")
    site.write("in the backup")
    site.back_up()
    older = site.copy("es1", "original", starts=False)
    site.store("in a segment")
    uploads = Shipper(site.db, shipper.list_holdings(bucket.open(), OwnLog.read(site.db)))
    if is_rolled_back:
        older.elect()
        shutil.copytree(older.db, site.db, dirs_exist_ok=True)
    else:
        site.elect()
    assert uploads.follow_restart(Log(site.db).epochs[-1].id) == (not is_rolled_back)
