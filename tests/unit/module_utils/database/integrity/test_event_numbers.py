# SPDX-License-Identifier: GPL-3.0-or-later
"""Event numbers that go backwards are found, however many streams a log has."""

from __future__ import annotations

import json
import os
import random
import shutil
import tracemalloc
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import (
    background,
    event_numbers,
    stream_ranges,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.event_numbers import (
    Misnumbered,
    Numbering,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.records import Record
from tests.doubles import corruption, logs

HARD_DELETE, BEGINS, ENDS = 0x2E, 0x03, 0x05


@pytest.fixture(params=[10**8, 1000, 1], ids=["in memory", "in runs", "a run for each event"])
def _memory(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stream_ranges, "MEMORY_BYTES", request.param)
    monkeypatch.setattr(stream_ranges, "_BLOCK_RANGES", 3)
    monkeypatch.setattr(stream_ranges, "MOST_RUNS", 5)


@pytest.fixture
def log(tmp_path: Path) -> logs.Writer:
    writer = logs.Writer(tmp_path / "db", chunk_size=4096)
    writer.elect()
    return writer


def check(log: logs.Writer, **options: int) -> Numbering:
    return event_numbers.check(log.close(), str(log.directory.parent), **options)


def fill(log: logs.Writer, prefix: bytes, streams: int = 100) -> None:
    for number in range(streams):
        log.write(b"%s-%d" % (prefix, number))


@pytest.mark.parametrize("server", [*logs.SERVERS, "26.1.0-healthy"])
@pytest.mark.parametrize("memory", [10**8, 1000])
def test_the_logs_of_real_servers_have_none(
    server: str, memory: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stream_ranges, "MEMORY_BYTES", memory)
    found = [event_numbers.check(path.parent, str(tmp_path)) for path in logs.unpack(server).rglob("writer.chk")]
    assert found
    assert found == [Numbering()] * len(found)


@pytest.mark.usefixtures("_memory")
@pytest.mark.parametrize("seed", range(5))
def test_each_number_that_is_not_above_the_previous_one_is_named(log: logs.Writer, seed: int) -> None:
    dice, last, expected = random.Random(seed), dict[str, int](), []
    for _event in range(400):
        stream = f"stream-{dice.randrange(40)}"
        previous = last.get(stream, -1)
        last[stream] = max(0, previous + dice.choice([1] * 12 + [7, 0, -1, -previous]))
        position = log.write(stream.encode(), last[stream])
        if last[stream] <= previous:
            expected.append(Misnumbered(position, stream, last[stream], previous))
    assert check(log) == Numbering(expected, len(expected), expected[-1].position)
    assert sorted(os.listdir(log.directory.parent)) == ["db"]


@pytest.mark.usefixtures("_memory")
def test_a_hard_delete_is_the_last_event_and_a_transaction_counts_at_its_commit(log: logs.Writer) -> None:
    log.write(b"deleted", flags=HARD_DELETE)
    early, abandoned = log.write(b"orders", flags=BEGINS), log.write(b"orders", flags=BEGINS)
    log.write(b"orders", flags=ENDS, part_of=(early, 1))
    log.write(b"orders", flags=ENDS, part_of=(abandoned, 1))
    log.write(b"orders", 0)
    fill(log, b"other")
    log.commit(early, 1)
    assert check(log) == Numbering()
    again, reopened = log.write(b"orders", flags=BEGINS), log.write(b"deleted")
    log.commit(again, 2)
    assert check(log).events == [(again, "orders", 2, 2), (reopened, "deleted", 0, 2**63 - 1)]


def test_accepting_a_position_hides_no_later_event_of_the_same_stream(log: logs.Writer) -> None:
    _first, known, _next, new = (log.write(b"orders", number) for number in (5, 0, 1, 0))
    assert check(log, accepted=known) == Numbering([Misnumbered(new, "orders", 0, 1)], 1, new, accepted=1)
    assert check(log, accepted=new) == Numbering(accepted=2)


def test_a_file_names_all_events_if_they_are_too_many(log: logs.Writer, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(event_numbers, "LISTED_EVENTS", 3)
    fill(log, b"twice", 10)
    fill(log, b"twice", 10)
    found = check(log)
    listed = logs.read_lines(Path(found.file))
    assert [event["stream"] for event in listed] == [f"twice-{number}" for number in range(10)]
    assert (len(found.events), found.count, found.last) == (3, 10, listed[-1]["position"])
    assert json.dumps(found.events[0]._asdict()) == json.dumps(listed[0])


def test_a_corrupt_chunk_hides_only_its_own_events(log: logs.Writer) -> None:
    log.write(b"orders", 9)
    fill(log, b"other", 200)
    position, db = log.write(b"orders", 0), log.close()
    corruption.flip(db / "chunk-000001.000000", 128)
    found = event_numbers.check(db, str(db.parent))
    assert found.events == [(position, "orders", 0, 9)]
    assert found.notes == ["not verified: the event numbers in unreadable chunks (1)"]
    (db / "chunk-000001.000000").unlink()
    assert event_numbers.check(db, str(db.parent)).notes == [
        "not verified: the event numbers, as the log cannot be read: chunk 1 is missing"
    ]


@pytest.mark.usefixtures("_memory")
def test_files_that_a_scavenge_replaces_meanwhile_are_read_once(
    log: logs.Writer, monkeypatch: pytest.MonkeyPatch
) -> None:
    log.write(b"orders", 9)
    fill(log, b"before", 60)
    position = log.write(b"orders", 0)
    fill(log, b"after")

    def replace_files(_reader: object, _length: int) -> None:
        for path in log.directory.glob("chunk-00000[012].*"):
            path.rename(path.with_suffix(f".{int(path.suffix[1:]) + 1:06}"))

    monkeypatch.setattr(background.Reader, "limit_rate", replace_files)
    assert check(log) == Numbering([Misnumbered(position, "orders", 0, 9)], 1, position)


def test_the_check_fails_before_it_fills_a_disk(log: logs.Writer, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stream_ranges, "MEMORY_BYTES", 10_000)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: types.SimpleNamespace(free=2048))
    fill(log, b"other")
    assert "the list of streams needs more than half of the free 2.0 KiB" in check(log).failure


def test_memory_does_not_grow_with_the_streams(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stream_ranges, "MEMORY_BYTES", 100_000)
    monkeypatch.setattr(stream_ranges, "_BLOCK_RANGES", 16)
    reported: list[tuple[int, ...]] = []

    def list_events() -> t.Iterator[Record]:
        for position, name in enumerate(map(b"%d".__mod__, range(20_000))):
            yield Record(0, position, 0, 0, 0, 0, 3, name, b"", 0, b"", 0, 0)
        yield Record(0, 20_000, 0, 0, 0, 0, 0, b"17", b"", 0, b"", 0, 0)

    ranges = stream_ranges.StreamRanges(str(tmp_path), lambda *step: reported.append(step))
    tracemalloc.start()
    try:
        ranges.add(list_events())
        ranges.finish()
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
        ranges.close()
    assert reported == [(20_000, 0, 3)]
    assert peak < 400_000  # a dictionary of all takes ten times as much


def test_all_that_is_read_counts_for_the_rate_limit(log: logs.Writer, monkeypatch: pytest.MonkeyPatch) -> None:
    fill(log, b"stream", 10)
    last = log.write(b"orders")
    lengths: list[int] = []
    monkeypatch.setattr(background.Reader, "limit_rate", lambda _reader, length: lengths.append(length))
    check(log)
    assert sum(lengths) > last
