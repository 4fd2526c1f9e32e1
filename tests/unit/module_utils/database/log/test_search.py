# SPDX-License-Identifier: GPL-3.0-or-later
"""Points are read as typed, and a cut is where real servers have confirmed it."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import chunks, search
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import Point, parse_point
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log, open_log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.records import (
    COMMITTED,
    DATA,
    ENDS,
    parse_record,
)
from tests.doubles import logs
from tests.doubles.corruption import flip
from tests.doubles.logs import NOON, SECOND
from tests.unit.module_utils.database.test_index_rewind import RecordWriter


@pytest.mark.parametrize(
    ("text", "ticks"),
    [
        ("2026-12-18T12:00Z", 0),
        ("2026-12-18T13:00:01+01:00", SECOND),
        ("2026-12-18 06:30:00-0530", 0),
        (" 2026-12-18 12:00 utc ", 0),
        ("2026-12-18 12:00 GMT", 0),
        ("Fri Dec 18 12:00:00 UTC 2026", 0),
        ("@1797595200", 0),
        ("20261218T120002Z", 2 * SECOND),
        ("2026-12-18T12:00:00.0000001Z", 1),
        ("2026-12-18T12:00:00.5Z", SECOND // 2),
    ],
)
def test_a_time_is_read_with_its_zone(text: str, ticks: int) -> None:
    assert parse_point(text, where="x") == Point(NOON + ticks, is_time=True)


@pytest.mark.parametrize(
    "text", ["", "14:04", "2026-12-18", "2026-12-18T14:05:00", "2026-02-30T00:00Z", "-1", "1.5", "0824"]
)
def test_anything_else_is_refused(text: str) -> None:
    with pytest.raises(ConfigError, match="until: expected a time with a zone or a position"):
        parse_point(text, where="until")


@pytest.mark.parametrize(("server", "cut"), logs.list_cuts(), ids=lambda it: it if isinstance(it, str) else it["name"])
def test_a_cut_is_where_the_server_has_confirmed_it(server: str, cut: dict[str, t.Any]) -> None:
    log = open_log(logs.unpack(server) / cut["donor"])
    position = search.find_cut(log, parse_point(str(cut["point"]), where="x"))
    epoch, last = log.find_epoch(position), log.find_last_event(position)
    assert epoch
    assert last
    assert (position, epoch.position, f"{last.number}@{last.stream.decode()}") == (
        cut["cut"],
        cut["epoch"],
        cut["last"],
    )


@pytest.mark.parametrize("server", logs.SERVERS)
def test_no_position_gives_half_a_batch_or_an_epoch_without_its_information(server: str) -> None:
    log = open_log(logs.unpack(server) / "after")
    records = list(log.walk())
    for number, record in enumerate(records[1:], start=1):
        cut = search.find_cut(log, Point(record.position, is_time=False))
        kept = [earlier for earlier in records[:number] if earlier.position < cut]
        assert records[len(kept)].position == cut
        assert records[len(kept)].stream != b"$epoch-information"
        assert not kept or kept[-1].flags & 0x24 != 0x20  # of a batch, and not its last


def test_a_log_that_ends_inside_a_batch_is_cut_before_it(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path)
    writer.elect()
    begun = writer.write(b"order-1", flags=0x23)
    assert search.find_cut(Log(writer.close()), Point(writer.position, is_time=False)) == begun


def test_each_time_is_found_between_the_samples(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(search, "STEP_BYTES", 4096)
    monkeypatch.setattr(search, "MARGIN_BYTES", 0)
    writer = logs.Writer(tmp_path)
    positions = [writer.elect(), *(writer.write(b"order-1", data=bytes(count % 900)) for count in range(400))]
    log = Log(writer.close())
    for count in (*range(0, 401, 13), 400):
        assert search.find_cut(log, Point(NOON + count * SECOND, is_time=True)) == positions[count]
    assert search.find_cut(log, Point(writer.time, is_time=True)) == log.end


@pytest.mark.parametrize("is_elected", [True, False])
def test_a_time_that_the_log_passes_twice_is_refused(tmp_path: Path, is_elected: bool) -> None:
    writer = logs.Writer(tmp_path)
    first = [writer.elect(), *(writer.write(b"order-1") for _count in range(99))]
    writer.time -= 60 * SECOND
    second = [writer.elect() if is_elected else writer.write(b"a"), *(writer.write(b"b") for _count in range(99))]
    log = Log(writer.close())
    with pytest.raises(ConfigError, match=f"first at position {first[70]}, last at {second[30]}") as raised:
        search.find_cut(log, Point(NOON + 70 * SECOND, is_time=True))
    assert raised.value.codes == ("time-ambiguous",)
    assert search.find_cut(log, Point(NOON + 30 * SECOND, is_time=True)) == first[30]
    assert search.find_cut(log, Point(NOON + 110 * SECOND, is_time=True)) == second[70]


def test_a_clients_truncation_right_after_a_reopening_is_a_write_of_its_own(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path)
    writer.elect()
    writer.write(b"$$order-1", 0, b'{"$tb": 9223372036854775807}')
    write = writer.write(b"order-1", 3)
    reopening, own = (writer.write(b"$$order-1", number, b'{"$tb": 3}') for number in (1, 2))
    log = Log(writer.close())
    assert [search.find_cut(log, Point(position, is_time=False)) for position in (reopening, own)] == [write, own]


@pytest.mark.parametrize("text", ["90m", "5400s", "2026-12-18", "2026-12-18 00:00"])
def test_only_reading_accepts_a_duration_or_no_zone(monkeypatch: pytest.MonkeyPatch, text: str) -> None:
    monkeypatch.setattr("time.time", lambda: 1797557400.0)
    assert parse_point(text, where="x", needs_zone=False) == Point(NOON - 12 * 3600 * SECOND, is_time=True)
    with pytest.raises(ConfigError, match="2026-12-18T00:00:00Z"):
        parse_point(text, where="x")


def test_a_clients_position_means_its_commit() -> None:
    assert parse_point("C:4156/P:4000", where="x") == Point(4156, is_time=False)


DELETED, FROM_3 = b'{"$tb": 9223372036854775807}', b'{"$tb": 3}'
WHOLE = COMMITTED | ENDS | DATA
# Stream, event number, data and flags.
RECORDS = {
    "delete": (b"$$a", 0, DELETED, WHOLE),
    "delete-again": (b"$$a", 1, DELETED, WHOLE),
    "metadata": (b"$$a", 1, b"{}", WHOLE),
    "reopen": (b"$$a", 1, FROM_3, WHOLE),
    "first-metadata": (b"$$a", 0, FROM_3, WHOLE),
    "reopen-in-batch": (b"$$a", 1, FROM_3, COMMITTED | DATA),
    "reopen-other": (b"$$b", 1, FROM_3, WHOLE),
    "write": (b"a", 3, b"{}", WHOLE),
    "write-4": (b"a", 4, b"{}", WHOLE),
    "uncommitted": (b"a", 3, b"{}", DATA),
    "other": (b"ab", 3, b"{}", WHOLE),
    "uncommitted-other": (b"b", 3, b"{}", DATA),
    "large": (b"c", 0, bytes(900), WHOLE),
    "information": (b"$epoch-information", 0, b"{}", WHOLE),
}


@pytest.mark.parametrize(
    ("records", "scavenged"),
    [
        ("|reopen", []),
        ("|information", []),
        ("write |information", []),
        ("delete |write reopen-other reopen", []),
        ("delete other uncommitted |write reopen", []),
        ("delete |metadata reopen", []),
        ("delete uncommitted |commit reopen", []),
        ("delete write |delete-again", [0]),
        ("delete write |metadata", []),
        ("delete write |first-metadata", []),
        ("delete write |reopen-in-batch", []),
        ("delete uncommitted |reopen", []),
        ("delete other |reopen", []),
        ("delete uncommitted-other write commit |reopen", [0]),
        ("delete write reopen |reopen", [0]),
        ("delete write-4 |reopen", []),
        ("delete |write-4 reopen", [0]),
        ("metadata write |reopen", []),
        ("|write reopen", []),
        ("metadata |reopen", []),
        ("write write |reopen", []),
        ("write |write reopen", [0]),
        ("write large write |reopen", [2]),
        ("large write write |reopen", [0]),
        ("large write large |write reopen", [0, 2]),
    ],
)
def test_a_cut_parts_metadata_from_the_write_before_them_only_if_a_client_wrote_them(
    tmp_path: Path, records: str, scavenged: list[int]
) -> None:
    """The point is the last record, and a bar marks the cut. A large record fills a chunk.

    A commit belongs to the second record.
    """
    writer, at = RecordWriter(tmp_path, chunk_size=1000), list[int]()
    for name in [*records.replace("|", "").split(), "large"]:
        if name == "commit":
            at.append(writer.commit(at[1]))
        else:
            stream, number, data, flags = RECORDS[name]
            at.append(writer.write(stream, number, data, flags=flags))
    for number in scavenged:
        flip(tmp_path / f"chunk-{number:06}.000000", 14)
    expected = at[len(records.partition("|")[0].split())]
    assert search.find_cut(Log(writer.close()), Point(at[-2], is_time=False)) == expected


def test_a_log_may_end_empty_or_inside_an_explicit_transaction(tmp_path: Path) -> None:
    writer = RecordWriter(tmp_path)
    assert search.find_cut(Log(writer.close()), Point(NOON, is_time=True)) == 0
    second = writer.prepare(0, writer.prepare(0, writer.elect()))
    log = Log(writer.close())
    assert [search.find_cut(log, Point(at, is_time=False)) for at in (second, log.end)] == [second, log.end]


@pytest.mark.parametrize(
    "seconds",
    [
        [0, 2, 4, 8, 8, "E", 1, 1, "E", 2, 2, "E", 9, 9, "E", 3, 4, 5, 5, 5, 6, "E", 9, 9, "E", 5, 9],
        [0, 5, 5, 5, "E", 5, 1],
        [0, 1, "E", 7, 8, "E", 2, 3, "E", 6, 7],
    ],
)
def test_the_first_and_the_last_crossing_are_found_across_elections(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seconds: list[int | str]
) -> None:
    monkeypatch.setattr(search, "MARGIN_BYTES", 0)
    writer, times = logs.Writer(tmp_path), {}
    for before, second in zip(["E", *seconds], seconds):
        if isinstance(second, int):
            writer.time = NOON + second * SECOND
            times[writer.elect() if before == "E" else writer.write(b"a")] = second
    log = Log(writer.close())
    for wanted in range(11):
        first, last = search.find_crossing(log, NOON + wanted * SECOND)
        assert first == next((at for at in times if times[at] >= wanted), log.end)
        assert last == next(
            (at for at in times if all(times[later] >= wanted for later in times if later >= at)), log.end
        )


def test_metadata_at_the_end_of_a_batch_are_cut_with_it(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path)
    writer.write(b"b", flags=COMMITTED | DATA)
    last = writer.write(b"$$a", 1, FROM_3)
    with (writer.close() / "chunk-000000.000000").open("r+b") as chunk:
        chunk.seek(128 + last + 16)
        chunk.write(bytes(8))  # where its batch begins
    assert search.find_cut(Log(tmp_path), Point(last, is_time=False)) == 0


def test_a_search_reads_a_small_part_of_the_log(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path, chunk_size=512)
    positions = [writer.write(b"a") for _count in range(300)]
    writer.elect()
    log = Log(writer.close())
    with (
        mock.patch.multiple(search, STEP_BYTES=512, MARGIN_BYTES=0, SAMPLES=4),
        mock.patch.object(chunks, "parse_record", wraps=parse_record) as parse,
    ):
        assert search.find_position(log, Point(NOON + 160 * SECOND, is_time=True)) == positions[160]
    assert parse.call_count < 90


def test_the_samples_show_a_step_of_the_clock_that_a_bisection_would_miss(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path)
    first = [writer.write(b"a") for _count in range(20)]
    writer.time = NOON
    second = [writer.write(b"a") for _count in range(80)]
    with mock.patch.multiple(search, STEP_BYTES=512, MARGIN_BYTES=0):
        assert search.find_crossing(Log(writer.close()), NOON + 10 * SECOND) == (first[10], second[10])
