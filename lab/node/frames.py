# SPDX-License-Identifier: GPL-3.0-or-later
"""Raft's entries between nodes: magic, length, term, kind, CRC of the payload, CRC of all these, then the payload."""

from __future__ import annotations

import struct
import zlib

from lab.node.raft import Entry, Kind

MAGIC = b"ESL1"
HEADER = struct.Struct(">4sIQBII")
MAX_PAYLOAD_BYTES = 8 * 1024 * 1024


def encode(entry: Entry) -> bytes:
    """Return an entry with its header."""
    fields = (MAGIC, len(entry.payload), entry.term, int(entry.kind), zlib.crc32(entry.payload))
    head = HEADER.pack(*fields, 0)[:-4]
    return head + struct.pack(">I", zlib.crc32(head)) + entry.payload


def decode(data: bytes, offset: int = 0) -> tuple[Entry, int]:
    """The entry at ``offset`` and where the next one begins; ValueError says what is wrong."""
    if len(data) - offset < HEADER.size:
        raise ValueError(f"{len(data) - offset} bytes where a header of {HEADER.size} is expected")
    magic, length, term, kind, payload_crc, header_crc = HEADER.unpack_from(data, offset)
    start = offset + HEADER.size
    if magic != MAGIC or zlib.crc32(data[offset : start - 4]) != header_crc or kind not in list(Kind):
        raise ValueError("the header's checksum is wrong")
    if len(data) - start < length:
        raise ValueError(f"{len(data) - start} bytes where a payload of {length} is expected")
    payload = data[start : start + length]
    if zlib.crc32(payload) != payload_crc:
        raise ValueError("the payload's checksum is wrong")
    return Entry(term, Kind(kind), payload), start + length
