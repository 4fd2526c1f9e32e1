# SPDX-License-Identifier: GPL-3.0-or-later
"""inspect answers the question that was asked, or says what it left out."""

from __future__ import annotations

import json
import os
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import (
    deletions,
    event_selection,
    json_export,
    reader,
    search,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import Point, parse_point
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.records import is_generated
from tests.doubles import logs
from tests.doubles.logs import NOON, SECOND


@pytest.fixture
def writer(tmp_path: Path) -> logs.Writer:
    found = logs.Writer(tmp_path, chunk_size=4096)
    found.elect()
    for number in range(100):
        found.write(b"s", number)
    found.close()
    return found


def select(writer: logs.Writer, since: Point | None = None, until: Point | None = None) -> tuple[list[int], str]:
    found = event_selection.select(reader.open_log(writer.directory, for_inspection=True), since, until)
    return [event.number for event in found.read()], " ".join(found.warnings)


def test_events_after_a_pending_truncation_are_shown(writer: logs.Writer) -> None:
    (writer.directory / "truncate.chk").write_bytes(bytes(8))
    numbers, warned = select(writer)
    assert (len(numbers), "next start" in warned) == (100, True)


def test_an_archived_beginning_is_mentioned(writer: logs.Writer) -> None:
    (writer.directory / "chunk-000000.000000").unlink()
    assert "before position 4096 are not included" in select(writer)[1]


def test_a_missing_chunk_fails_only_a_span_that_reaches_it(writer: logs.Writer) -> None:
    (writer.directory / "chunk-000001.000000").unlink()
    assert select(writer, until=Point(NOON + 3 * SECOND, is_time=True))[0] == [0, 1]
    with pytest.raises(FormatError, match="chunk 1 is missing"):
        select(writer)


def test_one_wrong_time_does_not_widen_the_span(writer: logs.Writer) -> None:
    writer.time = NOON - 10**6 * SECOND
    writer.elect()
    writer.close()
    numbers, warned = select(writer, *(Point(NOON + second * SECOND, is_time=True) for second in (5, 7)))
    assert (numbers, "clock" in warned) == ([4, 5], True)


@pytest.mark.parametrize("number", [20261227, 202612270824, 1797595200, 1797595200000])
def test_a_date_is_not_read_as_a_position(writer: logs.Writer, number: int) -> None:
    with pytest.raises(ConfigError, match="looks like a date"):
        select(writer, until=Point(number, is_time=False))


def test_a_start_past_the_end_gets_a_warning(writer: logs.Writer) -> None:
    numbers, warned = select(writer, Point(writer.position + 1, is_time=False))
    assert (numbers, "past the end" in warned) == ([], True)


def test_a_position_with_a_leading_zero_gets_a_warning(writer: logs.Writer) -> None:
    numbers, warned = select(writer, parse_point("0824", where="since", needs_zone=False))
    assert (numbers, "read as a position" in warned) == (select(writer, Point(824, is_time=False))[0], True)
    assert parse_point("0000073418", where="restore_until").value == 73418


def test_a_position_inside_the_log_that_resembles_a_date_gets_a_warning(writer: logs.Writer, monkeypatch) -> None:
    monkeypatch.setattr(Point, "looks_like_time", True)
    assert "read as a position" in select(writer, Point(1, is_time=False))[1]


@pytest.mark.parametrize(
    ("data", "how"),
    [
        (b"{'$maxCount': 1}", "$maxCount 1"),
        (b"{$tb: 5, /* why */ 'a': 'http://\"b',}", "$tb 5"),
        (b"{note: '$tb: 5'}", None),
        (b"{$tb: 5", None),
    ],
)
def test_metadata_are_read_as_leniently_as_by_the_server(writer: logs.Writer, data: bytes, how: str | None) -> None:
    position = writer.write(b"$$$ce-order", data=data)
    assert deletions.describe_deletion(next(reader.Log(writer.close()).walk(position))) == (how and (b"$ce-order", how))


@pytest.mark.parametrize("server", logs.SERVERS)
def test_a_search_finds_the_events_that_the_server_gave(monkeypatch: pytest.MonkeyPatch, server: str) -> None:
    for module in (reader, event_selection):
        monkeypatch.setattr(module, "WINDOW_BYTES", 30_000)
    log, given = (
        reader.open_log(logs.unpack(server) / "later"),
        logs.read_lines(logs.unpack(server) / "later/all.jsonl"),
    )
    for name in {event["stream"] for event in given}:
        found = [event.id for event in event_selection.select(log, None, None, name.encode()).read()]
        assert found == [event["id"] for event in given if event["stream"] in (name, f"$${name}")]


def test_what_a_projection_emits_is_not_a_clients_event() -> None:
    events = list(reader.open_log(logs.unpack("26.1.0") / "after").read_events())
    generated = {event.stream for event in events if is_generated(event) and not event.stream.startswith(b"$")}
    assert generated
    assert not generated & {b"orders-0", b"hard", b"soft"}
    metadata = {event.stream: is_generated(event) for event in events if event.stream in (b"$$linked", b"$$orders-0")}
    assert metadata == {b"$$linked": True, b"$$orders-0": False}


def test_a_large_event_is_exported_in_pieces(monkeypatch: pytest.MonkeyPatch, writer: logs.Writer) -> None:
    monkeypatch.setattr(json_export, "PIECE_LENGTH", 50)
    text = '\x01"\U0001f600' * 500
    position = writer.write(b"large", data=text.encode())
    pieces = list(json_export.format_pieces(next(reader.Log(writer.close()).walk(position)), with_data=True))
    assert json.loads("".join(pieces))["data"] == text
    assert max(map(len, pieces)) < 500


def count_bytes(work: t.Callable[[], object]) -> int:
    with mock.patch("os.pread", wraps=os.pread) as read:
        work()
    return sum(call.args[1] for call in read.call_args_list)


def test_recent_metadata_are_found_without_reading_the_whole_log(
    monkeypatch: pytest.MonkeyPatch, writer: logs.Writer
) -> None:
    monkeypatch.setattr(reader, "WINDOW_BYTES", 4096)
    writer.write(b"$$s", 0)
    for _count in range(200):
        writer.write(b"other", data=bytes(3900))
    writer.write(b"$$new", 0)
    writer.write(b"s", 100)
    writer.write(b"s", 101)
    snapshot = Point(writer.write(b"$$s", 1, b'{"$tb": 101}'), is_time=False)
    log = reader.Log(writer.close())
    assert count_bytes(lambda: search.find_cut(log, snapshot)) < log.end / 10
    assert search.find_cut(log, snapshot) == snapshot.value
    assert count_bytes(lambda: list(event_selection.select(log, None, None, b"$$new").read())) < log.end / 10


def test_the_epochs_before_a_missing_chunk_are_found_without_a_search(tmp_path: Path, monkeypatch) -> None:
    writer, starts = logs.Writer(tmp_path, chunk_size=4096), []
    for count in (5, 200, 50, 5):
        starts.append(writer.position)
        writer.elect()
        for number in range(count):
            writer.write(b"s", number)
    (writer.close() / "chunk-000002.000000").unlink()
    log = reader.Log(tmp_path, salvage=True)
    del log.epochs
    monkeypatch.setattr(log, "walk_back", None)
    assert [epoch.position for epoch in log.epochs] == starts[:2]


def test_only_chunks_that_were_not_cached_are_evicted(writer: logs.Writer, monkeypatch) -> None:
    log, evicted = reader.Log(writer.directory), []
    cold = log.chunks[1].path.stat().st_ino

    def probe(descriptor: int, *_where: object) -> None:
        if os.fstat(descriptor).st_ino == cold:
            raise BlockingIOError

    def advise(descriptor: int, _start: int, _length: int, advice: int) -> None:
        if advice == os.POSIX_FADV_DONTNEED:
            evicted.append(os.fstat(descriptor).st_ino)

    monkeypatch.setattr(event_selection, "WINDOW_BYTES", 1000)
    monkeypatch.setattr(os, "preadv", probe)
    monkeypatch.setattr(os, "RWF_NOWAIT", 8, raising=False)  # the Python of conda-forge lacks it
    monkeypatch.setattr(os, "posix_fadvise", advise)
    assert (select(writer)[0], evicted) == (list(range(100)), [cold])
