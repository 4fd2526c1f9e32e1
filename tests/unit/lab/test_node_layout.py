# SPDX-License-Identifier: GPL-3.0-or-later
"""A database that the stand-in begins has the server's records and chunks."""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import struct
import tempfile
import typing as t
import uuid
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lab.node.chunks import SIZE
from lab.node.layout import POINTS
from lab.node.log import DamagedLog, FileBallotBox, FileLog
from lab.node.raft import SERVER_LAYOUT, Ballot, Entry, Kind
from lab.node.streams import BadEvents, to_payload

CHUNK_BYTES = 1024
FIRST = Entry(1, Kind.EPOCH, json.dumps({"epochId": str(uuid.UUID(int=9)), "voters": ["a"], **SERVER_LAYOUT}).encode())


@pytest.fixture(autouse=True, scope="module")
def small_chunks() -> t.Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv(SIZE, str(CHUNK_BYTES))
        yield


def make_batch(stream: str, *numbers: int) -> Entry:
    events = [{"eventId": str(uuid.UUID(int=number)), "eventType": "té", "data": [number] * 9} for number in numbers]
    return Entry(1, Kind.EVENTS, to_payload(stream, json.dumps(events).encode()))


def append(directory: Path, *entries: Entry) -> list[Entry]:
    """Append entries to the log, and return all that it has when it is opened again."""
    with contextlib.closing(FileLog(directory)) as log:
        log.append(entries)
    with contextlib.closing(FileLog(directory)) as log:
        return log.read(1, 2**30)


def read_records(directory: Path) -> list[bytes]:
    """Return the files without their headers, whose ids differ, and without the checksums, which include the ids."""
    files = [path.read_bytes() for path in sorted(directory.glob("chunk-*"))]
    return [content[128:-16] if len(content) > 128 + CHUNK_BYTES else content[128:] for content in files]


def test_an_event_has_the_fields_of_a_prepare(tmp_path: Path) -> None:
    append(tmp_path, FIRST, make_batch("orders", 1), make_batch("orders", 1, 2))
    (data,) = read_records(tmp_path)
    bodies, position = {}, 0
    while position < len(data):
        length = int.from_bytes(data[position : position + 4], "little")
        bodies[position] = data[position + 4 : position + 4 + length]
        position += length + 8
    epoch, first, repeated, second = bodies
    assert json.loads(bodies[epoch][32:]).keys() >= {"epochId", "epochNumber", "prevEpochPosition", "timeStamp"}
    assert struct.unpack_from("<BBqHqiq", bodies[first]) == (0, 1, first, 0x127, first, 0, -1)
    assert struct.unpack_from("<BBqHqiq", bodies[repeated]) == (0, 1, repeated, 0x22, repeated, 0, 0)
    assert struct.unpack_from("<BBqHqiq", bodies[second]) == (0, 1, second, 0x125, repeated, 1, 0)
    assert bodies[second][32:55] == b"\6orders" + uuid.UUID(int=2).bytes_le
    assert bodies[second].endswith("\3té\x13\0\0\0[2,2,2,2,2,2,2,2,2]\0\0\0\0".encode())


def test_a_full_chunk_has_a_footer_with_its_checksum(tmp_path: Path) -> None:
    append(tmp_path, FIRST, make_batch("orders", *range(12)))
    content = (tmp_path / "chunk-000000.000000").read_bytes()
    assert (len(content), content[-128]) == (4096, 3)
    assert content[-16:] == hashlib.md5(content[:-16], usedforsecurity=False).digest()


def test_a_scavenge_point_ends_its_chunk(tmp_path: Path) -> None:
    entries = append(tmp_path, FIRST, make_batch(POINTS, 1), make_batch("orders", 2))
    assert json.loads(entries[-1].payload)["position"] == CHUNK_BYTES


BATCHES = st.builds(
    lambda stream, numbers: make_batch(stream, *numbers),
    st.sampled_from(["a", "b" * 130, POINTS]),
    st.lists(st.integers(0, 20), min_size=1, max_size=6),
)
ENTRIES = st.lists(BATCHES | st.just(Entry(1, Kind.VOTERS, b'{"voters": ["a", "b"]}')) | st.just(FIRST), max_size=8)


@settings(max_examples=25)
@given(entries=ENTRIES, data=st.data())
def test_a_follower_writes_the_leaders_bytes_also_after_a_truncation(entries: list[Entry], data: st.DataObject) -> None:
    with tempfile.TemporaryDirectory() as name:
        leader, follower = Path(name, "leader"), Path(name, "follower")
        sent = append(leader, FIRST, *entries)
        assert [entry.kind for entry in sent] == [entry.kind for entry in (FIRST, *entries)]
        assert append(follower, *sent) == sent
        kept = data.draw(st.integers(0, len(sent)))
        with contextlib.closing(FileLog(follower)) as log:
            log.truncate(kept)
            log.append(sent[kept:])
        assert read_records(follower) == read_records(leader)


def test_a_changed_byte_is_served_until_its_chunk_is_verified(tmp_path: Path) -> None:
    append(tmp_path, FIRST, make_batch("orders", *range(12)))
    chunk = tmp_path / "chunk-000000.000000"
    chunk.write_bytes(chunk.read_bytes().replace(b"[1,1,", b"[1-1,"))
    with contextlib.closing(FileLog(tmp_path)) as log:
        assert b"[1-1," in log.read(2, 0)[0].payload
        with pytest.raises(DamagedLog, match=r"Verification of chunk #0-0 \(chunk-000000.000000\) failed"):
            log.verify_chunk(0)


@pytest.mark.parametrize(
    ("name", "corrupt", "message"),
    [
        ("chunk-000000.000000", lambda old: old[:-40] + bytes(40), "(?s)StorageChaser.*suffix length"),
        ("chunk-000000.000000", lambda _old: b"", "too short"),
        ("chunk-000000.000000", lambda old: b"x" + old[1:], "InvalidFileException"),
        ("writer.chk", lambda _old: struct.pack("<q", 900), "(?s)StorageChaser.*non-positive length"),
        ("epoch.chk", lambda _old: struct.pack("<q", 300), "not SystemLogRecord"),
    ],
)
def test_corruption_ends_a_start_with_the_servers_message(
    tmp_path: Path, name: str, corrupt: t.Callable[[bytes], bytes], message: str
) -> None:
    append(tmp_path, FIRST, make_batch("orders", 1, 2))
    content = corrupt((tmp_path / name).read_bytes())
    (tmp_path / name).write_bytes(content)
    with pytest.raises(DamagedLog, match=message):
        FileLog(tmp_path)
    assert (tmp_path / name).read_bytes() == content


@pytest.mark.parametrize("kept", [3, 4, 5, 6, 7, 8, 9])
def test_a_log_that_was_cut_without_the_node_goes_on(tmp_path: Path, kept: int) -> None:
    """The last chunk then has its full size, or is missing where the cut is at its start."""
    cut_log, follower = tmp_path / "cut", tmp_path / "follower"
    entries = append(cut_log, FIRST, *(make_batch("orders", number) for number in range(12)))
    position = json.loads(entries[kept].payload)["position"]
    number, used = divmod(position, CHUNK_BYTES)
    for chunk in sorted(cut_log.glob("chunk-*"))[number + bool(used) :]:
        chunk.unlink()
    for size in (128 + used, 4096) if used else ():
        os.truncate(cut_log / f"chunk-{number:06}.000000", size)
    for name in ("writer.chk", "chaser.chk"):
        (cut_log / name).write_bytes(struct.pack("<q", position))
    with contextlib.closing(FileLog(cut_log)) as log:
        assert (log.end, log.index_at(position), log.cut_bytes) == (position, kept, 0)
    continued = append(cut_log, make_batch("o", 99))
    assert continued[:-1] == entries[:kept]
    append(follower, *continued)
    assert read_records(follower) == read_records(cut_log)


def test_a_ballot_that_is_older_than_the_log_gets_its_term(tmp_path: Path) -> None:
    FileBallotBox(tmp_path).save(Ballot(2, "a"))
    assert [FileBallotBox(tmp_path, term).ballot for term in (2, 5)] == [Ballot(2, "a"), Ballot(5)]


def test_an_event_larger_than_a_chunk_is_refused() -> None:
    body = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": "t", "data": "x" * CHUNK_BYTES}]).encode()
    with pytest.raises(BadEvents, match="does not fit"):
        to_payload("orders", body, CHUNK_BYTES)
