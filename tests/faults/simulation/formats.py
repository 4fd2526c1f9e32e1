# SPDX-License-Identifier: GPL-3.0-or-later
"""Encodes the files of a server: records, chunks, index tables and the index map."""

from __future__ import annotations

import collections
import hashlib
import json
import struct
import typing as t
import zlib

from tests.faults.simulation.reader import COMMITTED, DATA, Chunk, Entry, Table

CHUNK_BYTES = 4096
ACTIVE_BYTES = 2 * CHUNK_BYTES  # with header, footer and padding
HEADER_BYTES = 128
SECOND = 10_000_000  # in ticks
_UNIX_EPOCH = 621_355_968_000_000_000


class Event(t.NamedTuple):
    """An event that has no position yet."""

    stream: bytes
    number: int
    id: bytes
    data: bytes = b""
    type: bytes = b"Noted"
    flags: int = DATA | COMMITTED


def convert_to_ticks(unix_time: int) -> int:
    return _UNIX_EPOCH + unix_time * SECOND


def hash_stream(name: bytes) -> int:
    """Stand in for the server's hash, which the product never computes."""
    return zlib.crc32(name)


def encode_event(event: Event, position: int = 0, transaction: int = 0, offset: int = 0, ticks: int = 0) -> bytes:
    head = struct.pack("<BBqHqiq", 0, 1, position, event.flags, transaction, offset, event.number - 1)
    middle = _encode_text(event.stream) + event.id + bytes(16) + struct.pack("<q", ticks) + _encode_text(event.type)
    return _frame(head + middle + _encode_blob(event.data) + _encode_blob(b""))


def encode_epoch(number: int, epoch_id: str, previous: int, position: int, ticks: int) -> bytes:
    content = {"epochPosition": position, "epochNumber": number, "epochId": epoch_id, "prevEpochPosition": previous}
    return _frame(struct.pack("<BBqqBBq", 2, 0, position, ticks, 1, 2, 0) + _encode_blob(json.dumps(content).encode()))


def encode_header(start: int, end: int, guid: bytes, version: int, *, is_scavenged: bool = False) -> bytes:
    """``version``: 0 for servers before 24.6, which leave that byte empty."""
    first, last = start // CHUNK_BYTES, end // CHUNK_BYTES - 1
    header = struct.pack("<BBiiii16sB", 2, 3, CHUNK_BYTES, first, last, is_scavenged, guid, version)
    return header.ljust(HEADER_BYTES, b"\0")


def encode_chunk(chunk: Chunk) -> bytes:
    data = b"".join(record.raw for record in chunk.records)
    if not chunk.is_complete:
        return (chunk.header + data).ljust(ACTIVE_BYTES, b"\0")
    position_map, offset, logical = b"", 0, 0
    for record in chunk.records:
        if chunk.is_scavenged:
            position_map += struct.pack("<iq", offset, record.position - chunk.start)
        offset, logical = offset + len(record.raw), record.position - chunk.start + len(record.raw)
    content = chunk.header + data + position_map
    content += bytes(-(len(content) + 128) % 4096)
    return _add_md5(content + struct.pack("<Biqi", 3, len(data), logical, len(position_map)).ljust(112, b"\0"))


def encode_table(entries: t.Iterable[Entry]) -> bytes:
    """Encode a table of version 4, with its first and its last entry as midpoints."""
    ordered = sorted(entries, reverse=True)
    content = b"\1\4".ljust(HEADER_BYTES, b"\0")
    content += b"".join(struct.pack("<qQq", entry.number, entry.hash, entry.position) for entry in ordered)
    midpoints = (0, len(ordered) - 1) if ordered else ()
    content += b"".join(struct.pack("<qQq", ordered[at].number, ordered[at].hash, at) for at in midpoints)
    return _add_md5(content + struct.pack("<BBI", 1, 4, len(midpoints)).ljust(128, b"\0"))


def encode_map(tables: t.Iterable[Table], indexed: int) -> bytes:
    lines = ["", "2", f"{indexed}/{indexed}", "2147483647"]
    counts: collections.Counter[int] = collections.Counter()
    for table in sorted(tables, key=lambda table: table.level):
        lines.append(f"{table.level},{counts[table.level]},{table.name}")
        counts[table.level] += 1
    body = "\n".join([*lines, ""]).encode()
    return hashlib.md5(body, usedforsecurity=False).hexdigest().upper().encode() + body


def _frame(body: bytes) -> bytes:
    length = struct.pack("<i", len(body))
    return length + body + length


def _encode_text(text: bytes) -> bytes:
    return struct.pack("<b", len(text)) + text


def _encode_blob(data: bytes) -> bytes:
    return struct.pack("<i", len(data)) + data


def _add_md5(content: bytes) -> bytes:
    return content + hashlib.md5(content, usedforsecurity=False).digest()
