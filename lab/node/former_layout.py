# SPDX-License-Identifier: GPL-3.0-or-later
"""The layout of databases that the stand-in began up to release 2.2. They stay in it, so their positions hold.

After the server's record of the first epoch, without times, come Raft's entries as on the wire, across chunks.
"""

from __future__ import annotations

import json
import typing as t

from lab.node import frames, records
from lab.node.layout import Stored
from lab.node.records import LENGTH, SYSTEM_FIELDS

if t.TYPE_CHECKING:
    from lab.node.chunks import Chunks
    from lab.node.raft import Entry


class FormerLayout:
    """A Layout."""

    def __init__(self, chunks: Chunks) -> None:
        self._chunks = chunks

    def write(self, entry: Entry, end: int) -> Stored:
        data = (b"" if end else pack_first_epoch(entry.payload)) + frames.encode(entry)
        self._chunks.write(data, end)
        return Stored(entry, end, end + len(data))

    def read(self, end: int) -> Stored:
        first = b"" if end else read_first_epoch(self._chunks)
        start = end + len(first)
        data = self._chunks.read(frames.HEADER.size, start)
        length = frames.HEADER.unpack(data)[1] if len(data) == frames.HEADER.size else 0
        data += self._chunks.read(length, start + len(data)) if length <= frames.MAX_PAYLOAD_BYTES else b""
        entry, size = frames.decode(data)
        if not end and first != pack_first_epoch(entry.payload):
            raise ValueError("the record of the first epoch has another checksum")
        return Stored(entry, end, start + size)

    def note(self, stored: Stored) -> None:
        """Keep nothing: no entry depends on those before it."""


def pack_first_epoch(payload: bytes) -> bytes:
    """Return the record for a database whose first entry has this payload; empty if it was made without one."""
    try:
        epoch = json.loads(payload)
        known = {"epochId": epoch["epochId"], "prevEpochPosition": epoch["prevEpochPosition"]}
    except (ValueError, KeyError, TypeError):
        return b""
    data = json.dumps(known, indent=2).encode()
    content = SYSTEM_FIELDS.pack(records.SYSTEM, 0, 0, 0, records.EPOCH, records.JSON, 0, len(data)) + data
    return LENGTH.pack(len(content)) + content + LENGTH.pack(len(content))


def read_first_epoch(chunks: Chunks) -> bytes:
    """Return the record with which a log of either layout begins; empty if it has none."""
    length = int.from_bytes(chunks.read(LENGTH.size, 0), "little")
    return chunks.read(length + 2 * LENGTH.size, 0) if SYSTEM_FIELDS.size < length < 4096 else b""
