# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a data directory as strictly as a server would. It shares no code with the product or with ``formats``."""

from __future__ import annotations

import functools
import hashlib
import json
import os
import re
import struct
import typing as t
from dataclasses import dataclass, field

PREPARE, COMMIT, EPOCH = 0, 1, 2
DATA, BEGINS, ENDS, DELETES, COMMITTED = 0x01, 0x02, 0x04, 0x08, 0x20
LARGEST = 2**63 - 1  # the number of a hard delete, and the $tb of a soft one
_LARGEST_32 = 2**31 - 1
_CHUNK_NAME = re.compile(r"chunk-(\d{6})\.(\d{6})")
_ENTRIES = {1: "<iIq", 2: "<iQq", 3: "<qQq", 4: "<qQq"}  # by the version of a table


class Violation(AssertionError):
    """The product has broken a promise."""


def require(condition: object, text: str) -> None:
    if not condition:
        raise Violation(text)


class Record(t.NamedTuple):
    """A record of a log. ``number`` of a prepare that waits for its commit is its offset in the transaction."""

    position: int
    kind: int
    raw: bytes
    flags: int = 0
    transaction: int = 0
    stream: bytes = b""
    number: int = 0
    id: bytes = b""
    data: bytes = b""


class Entry(t.NamedTuple):
    """An entry of an index table."""

    hash: int
    number: int
    position: int


class Stream(t.NamedTuple):
    """What a client sees of a stream: its last number, and the ID of each event that it can read, by number."""

    last: int = -1
    visible: t.Mapping[int, bytes] = {}


@dataclass
class Chunk:
    name: str
    header: bytes
    start: int
    end: int
    is_scavenged: bool = False
    is_complete: bool = False
    records: list[Record] = field(default_factory=list)


@dataclass
class Table:
    level: int
    name: str
    entries: list[Entry]


@dataclass
class Database:
    """A log that ends at ``end``. ``tables``: the oldest first, with the events up to the position ``indexed``."""

    chunks: list[Chunk] = field(default_factory=list)
    end: int = 0
    tables: list[Table] = field(default_factory=list)
    indexed: int = -1

    @property
    def records(self) -> list[Record]:
        return [record for chunk in self.chunks for record in chunk.records]

    @property
    def epochs(self) -> list[Record]:
        return [record for record in self.records if record.kind == EPOCH]


def read_file(path: str) -> bytes:
    try:
        with open(path, "rb", buffering=0) as stream:
            return stream.read()
    except FileNotFoundError:
        raise Violation(f"{path} is missing") from None


def read_checkpoint(db: str, name: str) -> int:
    content = read_file(f"{db}/{name}.chk")
    require(len(content) == 8, f"{db}/{name}.chk has {len(content)} bytes")
    return int.from_bytes(content, "little", signed=True)


def read_database(db: str, index: str = "") -> Database:
    """Read a log and its index. Raise Violation for what would keep a server from starting, or make it drop events."""
    found = Database(end=read_checkpoint(db, "writer"))
    newest = {match[1]: match[0] for match in map(_CHUNK_NAME.fullmatch, sorted(os.listdir(db))) if match}
    reached = 0
    for name in newest.values():
        chunk = _read_chunk(db, name, found.end)
        require(chunk.start == reached <= found.end, f"{db}/{name} begins at {chunk.start}, not at {reached}")
        found.chunks.append(chunk)
        reached = chunk.end
    require(reached >= found.end, f"{db}: the chunks end at {reached}, before writer.chk")
    chaser, epochs = read_checkpoint(db, "chaser"), [record.position for record in found.epochs]
    require(chaser <= found.end, f"{db}: chaser.chk is beyond writer.chk")
    require(read_checkpoint(db, "epoch") in (-1, *epochs[-1:]), f"{db}: epoch.chk is not at the last epoch")
    if os.path.exists(f"{db}/truncate.chk"):
        require(read_checkpoint(db, "truncate") == -1, f"{db}: truncate.chk would delete a part of the log")
    _read_index(index or f"{db}/index", found)
    require(found.indexed < max(chaser, 1), f"{db}: the index reaches {found.indexed}, beyond chaser.chk")
    return found


def _read_chunk(db: str, name: str, log_end: int) -> Chunk:
    content, path = read_file(f"{db}/{name}"), f"{db}/{name}"
    size, first, last, scavenged = struct.unpack_from("<iiii", content, 2)
    chunk = Chunk(name, content[:128], first * size, (last + 1) * size, scavenged > 0, bool(content[-128] & 1))
    if chunk.is_complete:
        require(_md5(content[:-16]) == content[-16:], f"{path} fails its checksum")
        require(chunk.end <= log_end, f"{path} is complete, but writer.chk is inside it")
        (used,) = struct.unpack_from("<i", content, len(content) - 127)
    else:
        require(log_end <= chunk.end and not chunk.is_scavenged, f"{path} has no footer")
        require(len(content) >= size + 256, f"{path} is too short for an active chunk")
        used = log_end - chunk.start
    offset = 0
    while offset < used:
        length = int.from_bytes(content[128 + offset : 132 + offset], "little") + 8
        raw = content[128 + offset : 128 + min(used, offset + length)]
        require(8 < length == len(raw) and raw[:4] == raw[-4:], f"{path} has no record at offset {offset}")
        record = parse_record(raw)
        require(chunk.is_scavenged or record.position == chunk.start + offset, f"{path} has a misplaced record")
        chunk.records.append(record)
        offset += length
    return chunk


@functools.lru_cache(maxsize=4096)
def parse_record(raw: bytes) -> Record:
    """Parse a record with its two lengths."""
    kind, version, position = struct.unpack_from("<BBq", raw, 4)
    number_format = "q" if version else "i"
    if kind == EPOCH:
        return Record(position, kind, raw, data=raw[36:-4], number=json.loads(raw[36:-4]).get("epochNumber", 0))
    if kind == COMMIT:
        transaction, number = struct.unpack_from(f"<q{number_format}", raw, 14)
        return Record(position, kind, raw, transaction=transaction, number=number)
    head = struct.Struct(f"<Hqi{number_format}")
    flags, transaction, offset, expected = head.unpack_from(raw, 14)
    stream, at = _read_text(raw, 14 + head.size)
    _type, data_at = _read_text(raw, at + 40)
    (size,) = struct.unpack_from("<i", raw, data_at)
    number = LARGEST if flags & DELETES else expected + 1 if flags & COMMITTED else offset
    data = raw[data_at + 4 : data_at + 4 + size]
    return Record(position, kind, raw, flags, transaction, stream, number, raw[at : at + 16], data)


def _read_text(raw: bytes, at: int) -> tuple[bytes, int]:
    """Return a text of up to 16,383 bytes, and the offset behind it."""
    size = raw[at]
    if size > 0x7F:
        at += 1
        size += (raw[at] - 1) << 7
    return raw[at + 1 : at + 1 + size], at + 1 + size


def _read_index(index: str, found: Database) -> None:
    if not os.path.exists(f"{index}/indexmap"):
        return
    content = read_file(f"{index}/indexmap")
    require(_md5(content[32:]).hex().upper().encode() == content[:32], f"{index}/indexmap fails its checksum")
    _checksum, _version, checkpoints, *lines = content.decode().split()
    found.indexed = int(checkpoints.split("/")[1])
    rows = [line.split(",") for line in lines if "," in line]
    for level, _number, name in sorted(rows, key=lambda row: (-int(row[0]), int(row[1]))):
        found.tables.append(Table(int(level), name, _read_entries(f"{index}/{name}")))


def _read_entries(path: str) -> list[Entry]:
    content = read_file(path)
    require(_md5(content[:-16]) == content[-16:], f"{path} fails its checksum")
    version, end = content[1], len(content) - 16
    if version >= 4:
        end -= 128 + 24 * int.from_bytes(content[end - 126 : end - 122], "little")
    entries = []
    for number, stream_hash, position in struct.iter_unpack(_ENTRIES[version], content[128:end]):
        entries.append(Entry(stream_hash, LARGEST if version < 3 and number == _LARGEST_32 else number, position))
    require(entries == sorted(entries, reverse=True), f"{path} is not sorted")
    return entries


def _md5(content: bytes) -> bytes:
    return hashlib.md5(content, usedforsecurity=False).digest()


def list_events(records: t.Iterable[Record]) -> list[Record]:
    """List the committed events, each with its number in its stream."""
    events: list[Record] = []
    waiting: dict[int, list[Record]] = {}
    for record in records:
        if record.kind == COMMIT:
            prepares = waiting.pop(record.transaction, ())
            events += [prepare._replace(number=min(LARGEST, record.number + prepare.number)) for prepare in prepares]
        elif record.flags & (DATA | DELETES):
            (events if record.flags & COMMITTED else waiting.setdefault(record.transaction, [])).append(record)
    return events


def read_streams(records: t.Iterable[Record]) -> dict[bytes, Stream]:
    """Work out what a client can read. $maxAge is ignored."""
    events: dict[bytes, list[Record]] = {}
    for event in list_events(records):
        events.setdefault(event.stream, []).append(event)
    streams = {}
    for name, own in events.items():
        last, metadata = own[-1].number, events.get(b"$$" + name)
        limits = json.loads(metadata[-1].data) if metadata else {}
        first = max(limits.get("$tb", 0), last + 1 - limits.get("$maxCount", LARGEST))
        if name.startswith(b"$$"):  # only the newest metadata count
            first = last
        shown = [] if last == LARGEST else [event for event in own if event.number >= first]
        streams[name] = Stream(last, {event.number: event.id for event in shown})
    return streams
