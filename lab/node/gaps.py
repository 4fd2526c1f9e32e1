# SPDX-License-Identifier: GPL-3.0-or-later
"""The content of a scavenged chunk: the records that are left, the map of their positions, and a table of the gaps.

Raft counts entries and streams count events, so in memory a filler of the same length stands for each removed event.
The table that describes the fillers is the stand-in's own. It lies in the padding after the map, which nobody reads.
"""

from __future__ import annotations

import json
import struct
import typing as t
import uuid

from lab.node import records
from lab.node.records import LENGTH, Prepare, Record

# PosMap.cs: the offset of a record in the file, and in the chunk as it was written.
_MAP_ENTRY = struct.Struct("<iq")
_MARK = bytes.fromhex("6f1d0c529a3e4b7c")  # begins the ID of a filler


class Compacted(t.NamedTuple):
    """The parts of a scavenged chunk, in their order."""

    records: bytes
    map: bytes
    table: bytes


def is_filler(record: Record) -> bool:
    """Tell whether a record stands for a removed event. No event of a client lacks a type."""
    return isinstance(record, Prepare) and not record.type


def has_fillers(content: bytes) -> bool:
    return _MARK in content


def split(content: bytes) -> t.Iterator[bytes]:
    """Yield the records, each with both lengths."""
    offset = 0
    while offset < len(content):
        length = int.from_bytes(content[offset : offset + LENGTH.size], "little") + 2 * LENGTH.size
        yield content[offset : offset + length]
        offset += length


def compact(content: bytes, removed: t.Container[int]) -> Compacted:
    """Take the fillers and the events at the ``removed`` positions out of the records of a complete chunk."""
    kept, entries, table, offset = bytearray(), bytearray(), [], 0
    for framed in split(content):
        record = records.unpack(framed)
        if isinstance(record, Prepare) and (is_filler(record) or record.position in removed):
            table.append([len(framed), *record._replace(id="", type="", data=b"")[:-1]])
        else:
            entries += _MAP_ENTRY.pack(len(kept), offset)
            kept += framed
        offset += len(framed)
    return Compacted(bytes(kept), bytes(entries), json.dumps(table, separators=(",", ":")).encode())


def expand(parts: Compacted, start: int) -> bytes:
    """Return the records with a filler in each gap, or raise ValueError. ``start``: the position of the chunk."""
    content, taken = bytearray(), 0
    for length, *fields in json.loads(parts.table.rstrip(b"\0")):
        filler = Prepare._make([*fields, b""])
        filler = filler._replace(id=str(uuid.UUID(bytes_le=_MARK + filler.position.to_bytes(8, "little"))))
        before = filler.position - start - len(content)
        content += parts.records[taken : taken + before]
        content += records.pack(filler._replace(data=bytes(length - len(records.pack(filler)))))
        taken += before
    return bytes(content + parts.records[taken:])
