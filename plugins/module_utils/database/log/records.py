# SPDX-License-Identifier: GPL-3.0-or-later
"""The records of a log, from 3.4 on (PrepareLogRecord.cs, CommitLogRecord.cs, SystemLogRecord.cs).

A record is its length, a body, and the length again. It has no checksum, so each length in it is compared with that.
"""

from __future__ import annotations

import struct
import typing as t

from ...common.errors import FormatError
from ...common.releases import SERIES
from ...common.untrusted_input import parse_json
from .points import LAST_TICK

PREPARE, COMMIT, EPOCH = 0, 1, 2
# The flags of a prepare. With COMMITTED it is part of a batch; without, it waits for the commit of its transaction.
DATA, ENDS, DELETES, COMMITTED, JSON, REDACTED, PROPERTIES = 0x01, 0x04, 0x08, 0x20, 0x100, 0x200, 0x400
# Release 3 numbers events with 32 bits. The largest number marks a deleted stream.
LARGEST_NUMBERS = (2**31 - 1, 2**63 - 1)
EPOCH_INFORMATION, SCAVENGE_POINTS = b"$epoch-information", b"$scavengePoints"
FRAME_BYTES = 8
LONGEST_BYTES = 16 * 1024 * 1024 + FRAME_BYTES  # TFConsts.cs
POSITION_AT = 6  # behind the length, the kind and the version

_unpack_length = struct.Struct("<i").unpack_from
_unpack_two_lengths = struct.Struct("<ii").unpack_from
_new_tuple = tuple.__new__  # takes half the time of Record(...)
_START = struct.Struct("<iBBq")
# By version, up to the first byte of the stream's name: flags, transaction, offset in it, expected version.
_PREPARES = (struct.Struct("<iBBqHqiiB"), struct.Struct("<iBBqHqiqB"))
_TIME_AND_TYPE = struct.Struct("<32xqB")  # behind the IDs of the event and of its request
# By version: transaction, number of its first event, time.
_COMMITS = (struct.Struct("<14xqi24xq"), struct.Struct("<14xqq24xq"))
_SYSTEM = struct.Struct("<14xqBB8xi")
_EPOCH_AS_JSON = (1, 2)
_EMITTED_METADATA = b'{"$acl":{}}'  # EmittedStream.cs


class Record(t.NamedTuple):
    """A record. ``length``: with its frame. ``transaction``: where its batch or its transaction begins.

    ``number``: of the event; the first number in a commit; the offset in a prepare that waits for its commit.
    The record was read from ``block``, where its ID is at ``id_at`` and ``size`` bytes of data are at ``data_at``.
    """

    kind: int
    position: int
    length: int
    time: int
    flags: int
    transaction: int
    number: int
    stream: bytes
    type: bytes
    size: int
    block: bytes
    id_at: int
    data_at: int

    @property
    def end(self) -> int:
        """The position just after the record."""
        return self.position + self.length

    @property
    def id(self) -> str:
        """The ID of the event, as a UUID."""
        raw = self.block[self.id_at : self.id_at + 16]  # uuid.UUID(bytes_le=...) would slow an export by a quarter
        return f"{raw[3::-1].hex()}-{raw[5:3:-1].hex()}-{raw[7:5:-1].hex()}-{raw[8:10].hex()}-{raw[10:].hex()}"

    @property
    def data(self) -> bytes:
        """The data of the event; empty if it was redacted."""
        return b"" if self.flags & REDACTED else self.block[self.data_at : self.data_at + self.size]

    @property
    def metadata(self) -> bytes:
        """The metadata of the event."""
        at = self.data_at + self.size
        return self.block[at + 4 : at + 4 + _unpack_length(self.block, at)[0]]

    @property
    def version(self) -> int:
        """The version of a prepare: 0 if release 3 wrote it, and 1 from 4.0 on."""
        end = self.data_at + self.size + len(self.metadata) + FRAME_BYTES
        return self.block[end - self.length + POSITION_AT - 1]


class Epoch(t.NamedTuple):
    """The term of one leader. Two logs with the same ``id`` have the same bytes, as far as both have this epoch."""

    position: int
    number: int
    id: str
    time: int
    previous: int


def is_generated(event: Record) -> bool:
    """Tell whether the server or a projection wrote an event. Projections put their version in the metadata."""
    stream = event.stream
    if stream[:1] == b"$" and (stream[1:2] != b"$" or stream[2:3] == b"$"):
        return True
    # The connectors of 24.10.0 to 24.10.4 and 25.0.0 write to $$connectors-ctrl/..., which looks like metadata.
    if stream[:1] == b"$" and event.type.startswith(b"$conn-"):
        return True
    # Before a projection first emits to a stream, it writes metadata that set nothing, without its version.
    if stream[:2] == b"$$" and event.number == 0 and event.data == _EMITTED_METADATA and not event.metadata:
        return True
    return event.block.startswith(b'{"$v":"', event.data_at + event.size + 4)


def read_length(block: bytes, at: int) -> int:
    """Return the length of a record with its frame, from either of the two places that state it."""
    length: int = _unpack_length(block, at)[0] + FRAME_BYTES if len(block) - at >= 4 else 0
    if not _START.size + 4 <= length <= LONGEST_BYTES:
        raise FormatError(f"expected the length of a record, found {length - FRAME_BYTES}")
    return length


def parse_record(block: bytes, at: int, length: int) -> Record:
    """Parse the record that has ``length`` bytes at ``at``; FormatError if it is damaged or unknown."""
    try:
        if block[at + 4] != PREPARE:
            return _parse_commit_or_epoch(block, at, length)
        # Nearly all records pass here, so this part calls no function that it can do without.
        head = _PREPARES[block[at + 5]]
        stated, _kind, _version, position, flags, transaction, offset, expected, size = head.unpack_from(block, at)
        place = at + head.size
        if size > 0x7F:
            size, place = _read_long_size(block, place - 1)
        id_at = place + size
        stream = block[place:id_at]
        time, size = _TIME_AND_TYPE.unpack_from(block, id_at)
        place = id_at + _TIME_AND_TYPE.size
        if size > 0x7F:
            size, place = _read_long_size(block, place - 1)
        data_at = place + size + 4
        name = block[place : data_at - 4]
        (size,) = _unpack_length(block, data_at - 4)
        metadata_size, closing = _unpack_two_lengths(block, data_at + size)
        if metadata_size:
            (closing,) = _unpack_length(block, at + length - 4)
        if size < 0 or metadata_size < 0 or data_at + size + metadata_size + 8 != at + length or closing != stated:
            raise FormatError("the lengths in a record do not agree")
    except (struct.error, IndexError):
        raise _make_parse_error(block, at) from None
    if not 0 <= time <= LAST_TICK or not 0 <= transaction <= position:
        raise FormatError("a record has an impossible time or transaction")
    number = expected + 1 if flags & COMMITTED else offset
    fields = (PREPARE, position, length, time, flags, transaction, number, stream, name, size, block, id_at, data_at)
    return _new_tuple(Record, fields)


def _read_long_size(block: bytes, at: int) -> tuple[int, int]:
    """Read the size of a text, which has 7 bits in each byte; return it, and where the text begins."""
    size = 0
    for count in range(4):
        size |= (block[at + count] & 0x7F) << 7 * count
        if block[at + count] <= 0x7F:
            return size, at + count + 1
    raise FormatError("a name in a record is longer than any record")


def _parse_commit_or_epoch(block: bytes, at: int, length: int) -> Record:
    """Parse a record that is not a prepare; FormatError if it is damaged or of an unknown kind."""
    stated, kind, version, position = _START.unpack_from(block, at)
    if kind == COMMIT:
        transaction, number, time = _COMMITS[version].unpack_from(block, at)
        size, data_at = 0, at + _COMMITS[version].size
    elif kind == EPOCH and version == 0:
        time, what, form, size = _SYSTEM.unpack_from(block, at)
        transaction, number, data_at = position, 0, at + _SYSTEM.size
        if (what, form) != _EPOCH_AS_JSON:
            raise FormatError(f"expected an epoch as JSON, found a system record of type {what} in form {form}")
    else:
        raise _make_parse_error(block, at)
    if size < 0 or data_at + size != at + length - 4 or _unpack_length(block, data_at + size)[0] != stated:
        raise FormatError("the lengths in a record do not agree")
    if not 0 <= time <= LAST_TICK or not 0 <= transaction <= position:
        raise FormatError("a record has an impossible time or transaction")
    return Record(kind, position, length, time, 0, transaction, number, b"", b"", size, block, at, data_at)


def _make_parse_error(block: bytes, at: int) -> FormatError:
    """Return the error for a record that could not be parsed."""
    kind, version = block[at + 4 : at + 6].ljust(2, b"\0")
    if kind > EPOCH or version > (kind != EPOCH):
        return FormatError(f"a record has kind {kind} and version {version}, unknown in 3.4 to {SERIES[-1].name}")
    return FormatError("the lengths in a record do not agree")


def parse_epoch(record: Record) -> Epoch:
    """Read the JSON of an epoch's record, which leaves out the values that are 0."""
    content = parse_json(record.data) if record.kind == EPOCH else None
    if not isinstance(content, dict) or not isinstance(content.get("epochId"), str):
        raise FormatError(f"expected an epoch at position {record.position}")
    number, previous = content.get("epochNumber", 0), content.get("prevEpochPosition", 0)
    if not isinstance(number, int) or not isinstance(previous, int):
        raise FormatError(f"the epoch at position {record.position} has no number, or no position of the one before")
    return Epoch(record.position, number, content["epochId"], record.time, previous)
