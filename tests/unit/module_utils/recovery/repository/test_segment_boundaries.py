# SPDX-License-Identifier: GPL-3.0-or-later
"""Where segments of a log begin and end, and what appending them makes of a copy of that log."""

from __future__ import annotations

import os
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError, FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.records import (
    COMMITTED,
    ENDS,
    SCAVENGE_POINTS,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files.links import open_file
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import branch, rebuild
from tests.doubles.logs import Writer
from tests.unit.module_utils.recovery.repository.test_continuous_upload import cut_segments, read_chunks

if t.TYPE_CHECKING:
    from pathlib import Path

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
    piece = branch.Branch(log).cut_piece(log.chunks[0], start, last_commit)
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
    monkeypatch.setattr(branch, "SEGMENT_BYTES", 200)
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
    found = branch.Branch(Log(writer.directory))
    first, second = found.spans
    assert (found.find_span(end - 1), found.find_span(end), second.previous_id) == (first, second, first.epoch.id)
    assert (found.has(first.epoch.id, end), found.has(first.epoch.id, end + 1)) == (True, False)


def test_a_log_without_its_first_epoch_is_refused(tmp_path: Path) -> None:
    writer = Writer(tmp_path, chunk_size=CHUNK)
    write_to(writer, 300)
    for _ in range(2):
        with pytest.raises(FormatError, match="does not begin with an epoch"):
            branch.Branch(Log(writer.close()))
        writer.elect()


def test_a_chunk_that_shrinks_while_it_is_read_is_refused(writer: Writer, monkeypatch: pytest.MonkeyPatch) -> None:
    def open_shortened(path: Path) -> t.ContextManager[int]:
        os.truncate(path, 400)
        return open_file(path)

    monkeypatch.setattr(branch, "open_file", open_shortened)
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
    assert branch.Branch(log).spans[1].start == 950
    log.chunks[:] = [chunk._replace(is_scavenged=True) for chunk in log.chunks]
    assert branch.Branch(log).spans[1].start == 1000
    assert all(map(branch.Branch(log).is_rewritten, log.chunks))
