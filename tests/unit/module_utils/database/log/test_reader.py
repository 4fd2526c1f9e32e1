# SPDX-License-Identifier: GPL-3.0-or-later
"""The reader agrees with real servers about their logs, and refuses what it does not know."""

from __future__ import annotations

import hashlib
import itertools
import json
import os
import random
import shutil
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Kind
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import messages, search, summary
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.json_export import format_pieces
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import Point
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Cache, Log, open_log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.records import COMMITTED, DELETES, ENDS
from tests.doubles import logs
from tests.doubles.corruption import flip, point, shorten
from tests.doubles.database import complete
from tests.doubles.logs import Writer
from tests.unit.module_utils.database.test_index_rewind import RecordWriter

KEYS = ("position", "time", "stream", "number", "type", "id", "size")
each_copy = pytest.mark.parametrize(("server", "copy"), list(itertools.product(logs.SERVERS, logs.COPIES)))


@each_copy
def test_the_events_are_those_that_the_server_gave(server: str, copy: str) -> None:
    given = logs.read_lines(logs.unpack(server) / copy / "all.jsonl")
    events = list(open_log(logs.unpack(server) / copy).read_events())
    lines = ["".join(format_pieces(event, with_data=False)) for event in events]
    assert [json.loads(line) for line in lines] == [{key: e[key] for key in KEYS} for e in given]
    assert [hashlib.sha256(event.data).hexdigest() for event in events] == [event["sha256"] for event in given]


@each_copy
def test_a_walk_begins_anywhere_and_goes_both_ways(server: str, copy: str) -> None:
    log = open_log(logs.unpack(server) / copy)
    positions = [record.position for record in log.walk()]
    assert [record.position for record in log.walk_back(log.end)] == positions[::-1]
    for before, position in list(zip(positions, positions[1:]))[::7]:
        found = [log.find_next(position), log.find_next(before + 1), log.find_previous(position)]
        assert [record and record.position for record in found] == [position, position, before]


def test_a_walk_begins_anywhere_in_a_large_chunk_whose_events_hold_copies_of_records(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path, chunk_size=2**21)
    positions = [writer.elect(), *(writer.write(b"small") for _count in range(1500))]
    copied = (writer.close() / "chunk-000000.000000").read_bytes()[: writer.position]
    positions += [writer.write(b"large", data=data) for data in (copied, bytes(200_000), b"", copied)]
    log = Log(writer.close())
    for position in range(1, positions[-1], 9973):
        found = log.find_next(position)
        assert found
        assert found.position == min(each for each in positions if each >= position)


def test_the_epochs_are_found_also_without_their_checkpoint(tmp_path: Path) -> None:
    db = Path(shutil.copytree(logs.unpack("26.1.0") / "later/db", tmp_path / "db"))
    expected = [(0, 0), (1, 51340), (2, 72320), (3, 95274), (4, 109601)]
    assert [(epoch.number, epoch.position) for epoch in Log(db).epochs] == expected
    (db / "epoch.chk").write_bytes(b"\xff" * 8)
    assert [(epoch.number, epoch.position) for epoch in Log(db).epochs] == expected


def test_a_log_ends_where_the_node_will_truncate_it(tmp_path: Path) -> None:
    db = Path(shutil.copytree(logs.unpack("26.1.0") / "after/db", tmp_path / "db"))
    (db / "truncate.chk").write_bytes((59532).to_bytes(8, "little"))
    assert len(list(Log(db).read_events())) == 217


def test_files_that_a_scavenge_has_replaced_are_left_out(tmp_path: Path) -> None:
    db = Path(shutil.copytree(logs.unpack("26.1.0") / "after/db", tmp_path / "db"))
    shutil.copytree(logs.unpack("26.1.0") / "scavenged/db", db, dirs_exist_ok=True)
    assert len(list(Log(db).read_events())) == len(logs.read_lines(logs.unpack("26.1.0") / "scavenged/all.jsonl"))


def test_a_redacted_event_has_no_data(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path)
    writer.write(b"person-1", data=b"\xff\xff", flags=0x227)
    line = json.loads("".join(format_pieces(next(Log(writer.close()).read_events()), with_data=True)))
    assert (line["size"], line["data"]) == (0, "")


FIRST, SECOND_RECORD = "chunk-000000.000000", 128 + 548


@pytest.mark.parametrize(
    ("name", "at", "content", "said"),
    [
        (FIRST, 35, b"\x01", "is encrypted"),
        (FIRST, 34, b"\x05", "found version 5"),
        (FIRST, 0, b"\x01", "does not begin as a chunk"),
        (FIRST, 6, b"\x01\0\0\0\x01", "its header says"),
        (FIRST, 4096 - 128, b"\0", "footer"),
        (FIRST, 128 + 4, b"\x04", "kind 4 and version 0"),  # as in log v3
        (FIRST, SECOND_RECORD + 5, b"\x02", "kind 0 and version 2"),
        (FIRST, SECOND_RECORD, b"\x50", "at position 548: the lengths"),
        (FIRST, SECOND_RECORD, bytes(4), "at position 548: expected the length"),
        (FIRST, SECOND_RECORD + 8, b"\x01", "says that it is at position"),
        ("writer.chk", 8, b"\0", "8 bytes"),
        ("writer.chk", 2, b"\x01", "chunk 13 is missing"),
    ],
)
def test_what_is_unknown_or_damaged_is_refused(tmp_path: Path, name: str, at: int, content: bytes, said: str) -> None:
    db = Path(shutil.copytree(logs.unpack("26.1.0") / "before/db", tmp_path / "db"))
    with open(db / name, "r+b") as stream:
        stream.seek(at)
        stream.write(content)
    with pytest.raises(FormatError, match=said) as raised:
        list(Log(db).read_events())
    assert raised.value.codes == ("log-unreadable",)
    assert raised.value.where.startswith(str(db))


@pytest.mark.parametrize(("server", "copy"), [("3.4.0", "scavenged"), ("26.1.0", "before")])
def test_a_changed_byte_gives_events_or_an_error_of_the_collection(tmp_path: Path, server: str, copy: str) -> None:
    """The mutations of the fuzz test move the bytes, so few of them get beyond the first check of a length."""
    db = Path(shutil.copytree(logs.unpack(server) / copy / "db", tmp_path / "db"))
    chunk = min(db.glob("chunk-*"))
    whole, chance, refused = chunk.read_bytes(), random.Random(os.environ.get("FUZZ_SEED", "1")), 0
    for _count in range(int(os.environ.get("FUZZ", "60"))):
        at = chance.choice([chance.randrange(900), chance.randrange(len(whole)), len(whole) - chance.randint(1, 300)])
        chunk.write_bytes(whole[:at] + bytes([chance.choice([0, 1, 0x7F, 0x80, 0xFF])]) + whole[at + 1 :])
        try:
            log = Log(db)
            messages.format_summary(summary.summarize(log, 0, log.end))
            search.find_cut(log, Point(chance.randrange(4096), is_time=False))
        except FormatError:
            refused += 1
    assert refused


SIZE = 1000


def write_log(db: Path, records: str) -> list[int]:
    """Write a record for each letter, and return their positions and the end. A blank fills the chunk exactly.

    E is an epoch, w a write, b the beginning of a batch, t that of a transaction, and P a scavenge point that is
    too large for any record to follow it in its chunk.
    """
    writer, positions = logs.Writer(db, chunk_size=SIZE), []
    for letter in records:
        if letter == "E":
            positions.append(writer.elect())
        elif letter == " ":
            positions.append(writer.write(b"a", data=bytes(SIZE - writer.position % SIZE - 96)))
        elif letter == "P":
            positions.append(writer.write(b"$scavengePoints", data=bytes(SIZE - writer.position % SIZE - 120)))
        else:
            positions.append(writer.write(b"a", flags={"w": 0x27, "b": 0x23, "t": 0x03}[letter]))
    writer.close()
    return [*positions, writer.position]


def locate(db: Path, number: int) -> Path:
    return db / f"chunk-{number:06}.000000"


def corrupt_record(db: Path, position: int) -> None:
    flip(locate(db, position // SIZE), 128 + position % SIZE + 4, 6)


def test_only_an_inspection_reads_beyond_a_truncation(tmp_path: Path) -> None:
    at = write_log(tmp_path, "EwE")
    write_log(tmp_path / "db", "E")  # a node's subdirectory does not make it a backup
    assert open_log(tmp_path).truncate is None
    point(tmp_path / "truncate.chk", at[2])
    cut, whole = open_log(tmp_path), open_log(tmp_path, for_inspection=True)
    assert [(log.end, log.truncate, len(log.epochs)) for log in (cut, whole)] == [(at[2], at[2], 1), (at[3], at[2], 2)]


def test_an_empty_log_has_nothing_and_a_missing_one_is_refused(tmp_path: Path) -> None:
    with pytest.raises(FormatError, match=f"{tmp_path}: has no writer"):
        open_log(tmp_path)
    point(tmp_path / "writer.chk", 0)
    point(tmp_path / "epoch.chk", 0)
    log = Log(tmp_path)
    assert (log.start, log.epochs, log.find_chunk(0), log.lacks_chunks) == (0, [], None, False)
    point(tmp_path / "writer.chk", 1)
    with pytest.raises(FormatError, match="chunk 0 is missing"):
        Log(tmp_path, salvage=True)


@pytest.mark.parametrize("damage", ["empty", "at an event", "before an epoch", "in the last record"])
def test_a_corrupt_epoch_checkpoint_is_refused_or_reported(tmp_path: Path, damage: str) -> None:
    at = write_log(tmp_path, "EwEw")
    if damage == "empty":
        shorten(tmp_path / "epoch.chk")
    else:
        point(tmp_path / "epoch.chk", {"at an event": at[1], "before an epoch": at[2] - 1}.get(damage, at[3] + 1))
    with pytest.raises(FormatError):
        Log(tmp_path).find_epoch(1)
    log = Log(tmp_path, salvage=True)
    assert ([epoch.position for epoch in log.epochs], log.end) == ([0, at[2]], at[-1])
    assert [Path(finding.file).name for finding in log.findings] == ["epoch.chk"]


@pytest.mark.parametrize(
    ("records", "corrupt", "kept", "lacks_chunks"),
    [
        ("Ewww", 3, 3, False),
        ("Ewbw", 3, 2, False),
        ("Ewtw", 3, 3, False),
        ("Ew ", 2, 2, False),
        ("E w", 2, 2, False),
        ("EwE w", 2, 2, True),
        ("Eww E", 2, 2, True),
        ("EwE E", 2, 2, True),
        ("EEw E E", 2, 2, True),
    ],
)
def test_a_salvaged_log_ends_with_the_last_complete_write(
    tmp_path: Path, records: str, corrupt: int, kept: int, lacks_chunks: bool
) -> None:
    at = write_log(tmp_path, records)
    corrupt_record(tmp_path, at[corrupt])
    log = Log(tmp_path, salvage=True)
    assert log.read_intact(lambda: [record.position for record in log.walk()]) == at[:kept]
    assert (log.end, log.written, log.lacks_chunks, len(log.chunks)) == (at[kept], at[-1], lacks_chunks, 1)
    assert (log.last and log.last.end, len(log.epochs)) == (at[kept], records[:kept].count("E"))
    assert [finding.kind for finding in log.findings] == [Kind.ENDS_LOG]


@pytest.mark.parametrize(("is_scavenged", "kept"), [(False, 3), (True, 2)])
def test_a_chunk_without_its_end_is_salvaged_unless_it_is_scavenged(
    tmp_path: Path, is_scavenged: bool, kept: int
) -> None:
    at = write_log(tmp_path, "E ww w")
    if is_scavenged:
        flip(locate(tmp_path, 1), 14)
        corrupt_record(tmp_path, at[3])
    else:
        shorten(locate(tmp_path, 1), 128 + at[3] - SIZE + 9)
    log = Log(tmp_path)
    assert len(log.read_intact(lambda: list(log.walk()))) == kept


@pytest.mark.parametrize("cause", ["encrypted", "vanished", "first record", "another file", "intact chunk"])
def test_no_other_error_shortens_the_log(tmp_path: Path, cause: str) -> None:
    at, last = write_log(tmp_path, "E w"), locate(tmp_path, 1)
    if cause == "encrypted":
        flip(last, 34, 2)
        flip(last, 35)
    log = Log(tmp_path)
    if cause == "vanished":
        last.unlink()
    if cause == "first record":
        corrupt_record(tmp_path, 0)
    where = {"first record": locate(tmp_path, 0), "another file": tmp_path}.get(cause, last)
    with pytest.raises(FormatError):
        log.read_intact(mock.Mock(side_effect=[FormatError("failed", where=str(where)), None]))
    assert log.end == at[-1]


@pytest.mark.parametrize("records", ["EE w w E", "EE w  E E"])
def test_the_epochs_before_a_missing_chunk_are_found_without_reading_the_events(tmp_path: Path, records: str) -> None:
    at = write_log(tmp_path, records)
    locate(tmp_path, 2).unlink()
    corrupt_record(tmp_path, at[3])  # a search would meet it
    log = Log(tmp_path, salvage=True)
    assert (log.end, [epoch.position for epoch in log.epochs]) == (2 * SIZE, at[:2])


@pytest.mark.parametrize(("records", "epochs"), [("E w", []), ("E Ew", [SIZE]), ("E E E", [SIZE, 2 * SIZE])])
def test_the_epochs_in_an_archive_are_left_out(tmp_path: Path, records: str, epochs: list[int]) -> None:
    write_log(tmp_path, records)
    locate(tmp_path, 0).unlink()
    log = Log(tmp_path)
    assert (log.start, [epoch.position for epoch in log.epochs], log.find_epoch(SIZE)) == (SIZE, epochs, None)
    assert [log.find_gap_before(epoch) for epoch in log.epochs] == [None, 2 * SIZE][: len(epochs)]
    assert list(log.list_ranges_back(log.end)) == [(SIZE, log.end)]


def test_a_full_chunk_is_active_until_it_has_its_footer(tmp_path: Path) -> None:
    write_log(tmp_path, "E  ")
    for end, expected in ((2 * SIZE, [False, True]), (SIZE, [False]), (SIZE - 1, [True])):
        point(tmp_path / "writer.chk", end)
        log = Log(tmp_path)
        assert list(map(log.is_active, log.chunks)) == expected


def test_a_read_stays_within_its_range(tmp_path: Path) -> None:
    at = write_log(tmp_path, "Ew w")
    log = Log(tmp_path)
    locate(tmp_path, 1).unlink()
    assert [record.position for record in log.find_streams(b"a", 0, SIZE)] == at[1:3]
    assert [record.position for record in log.walk(0, at[2])] == at[:2]
    assert log.is_active(log.chunks[1])


def test_the_last_scavenge_point_is_found_up_to_its_own_position(tmp_path: Path) -> None:
    at = write_log(tmp_path, "EPwPw")
    flip(locate(tmp_path, 1), 14)
    log = Log(tmp_path)
    found = [log.find_scavenge_point(after) for after in (0, at[3], at[3] + 1, log.end)]
    assert [record and record.position for record in found] == [at[3], at[3], None, None]
    assert log.scavenged == [SIZE]


def test_a_chunk_that_a_scavenge_has_emptied_does_not_take_on_the_records_before_it(tmp_path: Path) -> None:
    write_log(tmp_path, "wPw w PE")
    for number in (1, 3):
        path = locate(tmp_path, number)
        path.write_bytes(complete(path.read_bytes()[:128]))
    cache = Cache()
    log = Log(tmp_path, cache=cache)
    assert [bool(log.read_scavenge_point(chunk)) for chunk in log.chunks[:2]] == [True, False]
    assert log.find_gap_before(log.epochs[0]) == 3 * SIZE
    for number in range(3):
        locate(tmp_path, number).unlink()
    archived = Log(tmp_path, cache=cache)
    assert archived.find_gap_before(archived.epochs[0]) is None
    assert archived.find_scavenge_point() is None


def test_logs_with_one_cache_read_what_they_share_only_once(tmp_path: Path) -> None:
    write_log(tmp_path, "E PE")
    cache = Cache()
    first, second = Log(tmp_path, cache=cache), Log(tmp_path, cache=cache)
    expected = first.epochs, first.find_scavenge_point(), first.find_before_epoch(first.epochs[1])
    for number in range(2):
        locate(tmp_path, number).unlink()
    assert all(expected)
    assert (second.epochs, second.find_scavenge_point(), second.find_before_epoch(second.epochs[1])) == expected


def test_a_transaction_gives_only_its_own_events_and_deletions(tmp_path: Path) -> None:
    writer = RecordWriter(tmp_path)
    writer.elect()
    first = writer.write(b"orders", flags=0x02)
    writer.prepare(0)  # never committed
    writer.write(b"orders", flags=COMMITTED | ENDS)  # without an event
    own = [writer.prepare(0, first), writer.prepare(DELETES, first)]
    writer.commit(first)
    batch = writer.write(b"orders", 7)
    writer.commit(batch)  # it must not count twice
    events = Log(writer.close()).read_events()
    assert [(event.position, event.number) for event in events] == [(own[0], 0), (own[1], 2**63 - 1), (batch, 7)]


def test_opening_a_log_finds_a_torn_end_and_reads_no_other_event(tmp_path: Path) -> None:
    at = write_log(tmp_path, "Ew ww")
    for number in (1, 4):
        corrupt_record(tmp_path, at[number])
    assert Log(tmp_path, salvage=True).end == at[4]


def test_an_epoch_that_names_itself_ends_the_list(tmp_path: Path) -> None:
    write_log(tmp_path, "E E E")
    locate(tmp_path, 2).write_bytes(locate(tmp_path, 2).read_bytes().replace(b"1000}", b"2000}"))
    assert len(Log(tmp_path).epochs) == 1


def test_a_wrong_epoch_checkpoint_beyond_a_missing_chunk_is_ignored(tmp_path: Path) -> None:
    at = write_log(tmp_path, "EE  w")
    locate(tmp_path, 1).unlink()
    point(tmp_path / "epoch.chk", at[-1] - 1)
    assert [epoch.position for epoch in Log(tmp_path, salvage=True).epochs] == at[:2]


# ----------------------------------------------------------------------------------------------------------------------
# The unused end of a chunk before an epoch, which logs with a shared cache read only once.

CHUNK_BYTES = 4096


def test_only_an_epoch_that_begins_a_chunk_has_a_gap_and_it_is_read_once(tmp_path: Path) -> None:
    writer = Writer(tmp_path, chunk_size=CHUNK_BYTES)
    while writer.position < CHUNK_BYTES:
        end = writer.position
        writer.elect()
    log = Log(writer.close())
    expected = [*[None] * (len(log.epochs) - 1), end]
    assert [log.find_gap_before(epoch) for epoch in log.epochs] == expected
    log.chunks[0].path.unlink()
    assert log.find_gap_before(log.epochs[-1]) == end
