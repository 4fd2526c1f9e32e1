# SPDX-License-Identifier: GPL-3.0-or-later
"""Records as servers from 4.0 on write them: prepares that commit themselves, and epochs. No code of the collection.

A record is its length, its body, and its length again. It has no checksum, so a node serves a changed byte. Where the
server has a random id, the stand-in writes a hash of the fields, so that all nodes write the same bytes.
"""

from __future__ import annotations

import hashlib
import json
import struct
import typing as t
import uuid
from datetime import datetime, timedelta

LENGTH = struct.Struct("<i")
PREPARE, SYSTEM = 0, 2
HAS_DATA, BEGINS, ENDS, IS_COMMITTED, IS_JSON = 0x01, 0x02, 0x04, 0x20, 0x100
TICKS_AT_1970 = 621355968000000000

# Kind, version, position, flags, position of the batch, offset in it, expected version.
_PREPARE = struct.Struct("<BBqHqiq")
# The event's id; in place of the correlation id, term and checksum; the time.
_IDS = struct.Struct("<16sQ8sq")
# Kind, version, position, time, that it is an epoch in JSON, 8 reserved bytes, length of the JSON.
SYSTEM_FIELDS = struct.Struct("<BBqqBBqi")
EPOCH, JSON = 1, 2


class Prepare(t.NamedTuple):
    """One event. Without HAS_DATA in ``flags`` it is a write that has added nothing."""

    position: int
    flags: int
    batch: int
    offset: int
    number: int
    stream: str
    id: str
    term: int
    ticks: int
    type: str
    data: bytes


class Epoch(t.NamedTuple):
    """The first record of a leader. ``previous``: the position of the epoch before, or -1."""

    position: int
    number: int
    id: str
    previous: int
    ticks: int
    voters: tuple[str, ...]


Record = t.Union[Prepare, Epoch]


def pack(record: Record) -> bytes:
    """Return the bytes of a record, with both lengths."""
    checksum = hashlib.sha256(json.dumps(record, default=bytes.hex).encode()).digest()
    body = _pack_prepare(record, checksum[:8]) if isinstance(record, Prepare) else _pack_epoch(record, checksum[:16])
    return LENGTH.pack(len(body)) + body + LENGTH.pack(len(body))


def unpack(framed: bytes) -> Record:
    """Read what ``pack`` has made. ValueError says what is wrong."""
    body = framed[LENGTH.size : -LENGTH.size]
    (prefix,), (suffix,) = LENGTH.unpack_from(framed), LENGTH.unpack(framed[-LENGTH.size :])
    if prefix <= 0:
        raise ValueError(f"Log record has non-positive length: {prefix}.")
    if prefix != suffix:
        raise ValueError(f"Prefix/suffix length inconsistency: prefix length ({prefix}) != suffix length ({suffix}).")
    try:
        return _unpack_epoch(body) if body[0] == SYSTEM else _unpack_prepare(body)
    except (ValueError, LookupError, TypeError, AttributeError, OverflowError, struct.error):
        raise ValueError("Unable to read beyond the end of the stream.") from None


def _pack_prepare(record: Prepare, checksum: bytes) -> bytes:
    parts = [
        _PREPARE.pack(PREPARE, 1, record.position, record.flags, record.batch, record.offset, record.number - 1),
        _pack_text(record.stream),
        _IDS.pack(uuid.UUID(record.id).bytes_le, record.term, checksum, record.ticks),
        _pack_text(record.type),
        LENGTH.pack(len(record.data)) + record.data,
        LENGTH.pack(0),  # metadata
    ]
    return b"".join(parts)


def _unpack_prepare(body: bytes) -> Prepare:
    _kind, _version, position, flags, batch, offset, expected = _PREPARE.unpack_from(body)
    stream, at = _unpack_text(body, _PREPARE.size)
    event, term, _checksum, ticks = _IDS.unpack_from(body, at)
    kind, at = _unpack_text(body, at + _IDS.size)
    data = body[at + LENGTH.size : -LENGTH.size]
    event_id = str(uuid.UUID(bytes_le=event))
    return Prepare(position, flags, batch, offset, expected + 1, stream, event_id, term, ticks, kind, data)


def _pack_epoch(record: Epoch, checksum: bytes) -> bytes:
    time = datetime.min + timedelta(microseconds=record.ticks // 10)
    fields = {
        "epochPosition": record.position,
        "epochNumber": record.number,
        "epochId": record.id,
        "prevEpochPosition": record.previous,
        "timeStamp": f"{time.isoformat()}Z",
        "leaderInstanceId": str(uuid.UUID(bytes=checksum)),
        "voters": record.voters,  # the stand-in's own
    }
    # Measured: the server leaves out values of 0.
    data = json.dumps({name: value for name, value in fields.items() if value != 0}).encode()
    return SYSTEM_FIELDS.pack(SYSTEM, 0, record.position, record.ticks, EPOCH, JSON, 0, len(data)) + data


def _unpack_epoch(body: bytes) -> Epoch:
    position, ticks = SYSTEM_FIELDS.unpack_from(body)[2:4]
    fields = json.loads(body[SYSTEM_FIELDS.size :])
    number, previous = fields.get("epochNumber", 0), fields.get("prevEpochPosition", 0)
    return Epoch(position, number, fields["epochId"], previous, ticks, tuple(fields["voters"]))


def _pack_text(text: str) -> bytes:
    """Return a text after its length, in groups of 7 bits."""
    encoded = text.encode("utf-8", "surrogatepass")
    length, groups = len(encoded), bytearray()
    while length > 0x7F:
        groups.append(length & 0x7F | 0x80)
        length >>= 7
    return bytes([*groups, length]) + encoded


def _unpack_text(body: bytes, at: int) -> tuple[str, int]:
    length = shift = 0
    while True:
        length |= (body[at] & 0x7F) << shift
        at, shift = at + 1, shift + 7
        if body[at - 1] < 0x80:
            try:
                return body[at : at + length].decode("utf-8", "surrogatepass"), at + length
            except UnicodeDecodeError:
                return body[at : at + length].decode("utf-8", "replace").replace("\ufffd", "?"), at + length
