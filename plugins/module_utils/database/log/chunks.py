# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the records of one chunk file, from any place, in blocks (PosMap.cs)."""

from __future__ import annotations

import contextlib
import os
import struct
import sys
import typing as t
from pathlib import Path

from ...common.errors import FormatError
from ...common.releases import SERIES
from ...host.files.links import open_file
from .. import chunk_files
from ..chunk_files import FOOTER_BYTES, NEWEST_VERSION, OLDEST_VERSION, Chunk, parse_footer
from ..findings import Kind, refuse_log
from ..identity import HEADER_BYTES
from .records import FRAME_BYTES, POSITION_AT, Record, parse_record, read_length

FIRST_BLOCK_BYTES, BLOCK_BYTES = 4096, 256 * 1024  # many walks want one record only

# An entry of the map of a scavenged chunk, narrow and wide: offset, position.
_ENTRIES = (struct.Struct("<ii"), struct.Struct("<iq"))
_unpack_length = struct.Struct("<i").unpack_from
_MISSES = 16  # a search costs as much as parsing this many records
_SAME_HIGH_BYTES = 0x10000  # so many positions in a row differ only in their two low bytes


def read_chunk(path: Path) -> Chunk:
    """Read the header of a chunk file; FormatError if its records cannot be read."""
    return require_readable(chunk_files.read_header(str(path.parent), path.name))


def require_readable(chunk: Chunk) -> Chunk:
    """Return a chunk without a fault. For any other, raise FormatError with the reason."""
    if chunk.fault is None:
        return chunk
    if chunk.has_fault(Kind.MISSING):
        raise refuse_log(f"chunk {chunk.first} is missing", chunk.directory)
    if chunk.has_fault(Kind.FOREIGN_HEADER):
        number = chunk_files.parse_number(chunk.name)
        raise refuse_log(f"expected chunk {number}, but its header says that it begins at {chunk.start}", chunk.path)
    if not chunk.chunk_size or chunk.first < 0:
        raise refuse_log("does not begin as a chunk", chunk.path)
    raise refuse_log(
        f"expected a chunk of version {OLDEST_VERSION} to {NEWEST_VERSION}, found version {chunk.version}",
        chunk.path,
        f"This release of the collection reads the logs of 3.4 to {SERIES[-1].name}",
    )


@contextlib.contextmanager
def open_chunk(chunk: Chunk, log_end: int) -> t.Iterator[Reader]:
    """Open a chunk to read the records of a log that ends at ``log_end``; FormatError if it is encrypted or corrupt."""
    if chunk.is_encrypted:
        raise refuse_log(
            "is encrypted, and only a node with the key can read it",
            chunk.path,
            "Backups of an encrypted log can be restored as a whole, with backup_name",
        )
    try:
        with open_file(chunk.location) as descriptor:
            yield Reader(chunk, descriptor, log_end)
    except FileNotFoundError:
        raise refuse_log("has vanished while the log was read", chunk.path, "Try again when no scavenge runs") from None
    except FormatError as error:
        raise (error if error.where else refuse_log(error.problem, chunk.path)) from None


class Reader:
    """An open chunk. An offset counts from its first record; ``used``: the offset behind the last one."""

    def __init__(self, chunk: Chunk, descriptor: int, log_end: int) -> None:
        """Find where the records end: by ``log_end`` in the active chunk, and by the footer in any other."""
        self._chunk, self._descriptor = chunk, descriptor
        self._entry, self._entries = _ENTRIES[0], 0
        room = os.fstat(descriptor).st_size - HEADER_BYTES
        footer = parse_footer(self._read(room - FOOTER_BYTES, FOOTER_BYTES) if room >= FOOTER_BYTES else b"")
        # A chunk that is filled exactly stays without a footer until the next write (TFChunkDb.cs).
        self.is_active = log_end < chunk.end or (log_end == chunk.end and not footer.is_complete)
        if self.is_active and not chunk.is_scavenged:  # what follows the log's end can be old or half written
            self.used = log_end - chunk.start
            if self.used > room:
                raise FormatError(f"expected {self.used} bytes of records, found {room}")
            return
        if not footer.is_valid_for(HEADER_BYTES + room):
            raise FormatError("expected a complete chunk, but it does not end with a footer that fits")
        self.used = footer.record_bytes
        self._entry = _ENTRIES[footer.has_wide_map]
        self._entries = footer.map_bytes // self._entry.size

    def _read(self, offset: int, count: int) -> bytes:
        """Read exactly ``count`` bytes at an offset from the first record; FormatError if the file is too short."""
        try:
            block = os.pread(self._descriptor, count, HEADER_BYTES + offset)
        except OSError as error:  # the caller of a walk over several chunks reads outside the block of open_chunk
            error.filename = str(self._chunk.location)
            raise
        if len(block) < count:
            raise FormatError("the file has become shorter while it was read")
        return block

    def walk(self, offset: int, limit: int = sys.maxsize) -> t.Iterator[Record]:
        """Yield the records from the one at this offset on, as far as they begin before the position ``limit``."""
        is_scavenged, end, wanted = self._chunk.is_scavenged, self._chunk.end, FIRST_BLOCK_BYTES
        expected = self._chunk.start + offset
        try:
            while offset < self.used:
                block = self._read(offset, min(wanted, self.used - offset))
                at, length, room = 0, read_length(block, 0), len(block)
                if length > self.used - offset:
                    raise FormatError("a record goes beyond the end")
                while FRAME_BYTES < length <= room - at:
                    record = parse_record(block, at, length)
                    position = record.position
                    if position != expected and not (is_scavenged and expected < position < end):
                        raise FormatError(f"a record says that it is at position {position}")
                    if position >= limit:
                        return
                    yield record
                    expected = position + length
                    at += length
                    length = _unpack_length(block, at)[0] + FRAME_BYTES if room - at >= 4 else 0
                offset += at
                wanted = min(4 * wanted, BLOCK_BYTES) if at else length
        except FormatError as error:
            raise refuse_log(f"at position {expected}: {error.problem}", self._chunk.path) from None

    def walk_back(self, offset: int) -> t.Iterator[Record]:
        """Yield the records before this offset, the last one first."""
        while offset > 0:
            length = read_length(self._read(offset - 4, 4), 0)
            record = next(self.walk(offset - length), None) if length <= offset else None
            if record is None or record.length != length:
                raise FormatError(f"no record ends at byte {HEADER_BYTES + offset}")
            yield record
            offset -= length

    def seek(self, position: int) -> int:
        """Return the offset of the first record at or after a position; ``used`` if there is none."""
        if position <= self._chunk.start:
            return 0
        if not self._chunk.is_scavenged and position >= self._chunk.start + self.used:
            return self.used
        offset = self._look_up_in_map(position) if self._chunk.is_scavenged else self._search_record_start(position)
        # In a chunk that was not scavenged, the offset tells the position, so the wanted record need not be read.
        wanted = self.used if self._chunk.is_scavenged else position - self._chunk.start
        records = self.walk(offset, position)
        while offset < wanted and (record := next(records, None)):
            offset += record.length
        return offset

    def _look_up_in_map(self, position: int, before: int = sys.maxsize) -> int:
        """Return the offset of the last record before a position and ``before`` an offset, in a scavenged chunk."""
        low, high, offset = 0, self._entries, 0
        while low < high:
            middle = (low + high) // 2
            found, relative = self._entry.unpack(self._read(self.used + middle * self._entry.size, self._entry.size))
            if not 0 <= found < self.used:
                raise FormatError("its map points beyond its records")
            if self._chunk.start + relative < position and found < before:
                low, offset = middle + 1, found
            else:
                high = middle
        return offset

    def _search_record_start(self, position: int) -> int:
        """Return the offset of a record shortly before a position, without reading the chunk from its start.

        Each record states its own position, so this searches for bytes that do. Reading a record there confirms the
        find, as the data of an event could look the same.
        """
        start = self._chunk.start
        high = min(position + 1, start + self.used)
        while high - start > _SAME_HIGH_BYTES:
            low = (high - 1) - (high - 1) % _SAME_HIGH_BYTES
            block = self._read(low - start, min(high + POSITION_AT + 8, start + self.used) - low)
            pattern, hit = low.to_bytes(8, "little")[2:], high - low + POSITION_AT + 7
            while (found := block.rfind(pattern, POSITION_AT + 2, hit)) >= 0:
                at, hit = found - 2 - POSITION_AT, found + len(pattern) - 1
                if int.from_bytes(block[found - 2 : found], "little") == at and self._has_record(low - start + at):
                    return low - start + at
            high = low
        return 0

    def _has_record(self, offset: int) -> bool:
        """Tell whether a valid record begins at an offset."""
        try:
            length = read_length(self._read(offset, 4), 0)
            if BLOCK_BYTES < length <= self.used - offset:  # too large to read just for this check
                return read_length(self._read(offset + length - 4, 4), 0) == length
            return next(self.walk(offset), None) is not None
        except FormatError:  # these bytes are a part of an event
            return False

    def find_streams(self, text: bytes, offset: int, limit: int) -> t.Iterator[Record]:
        """Like ``walk``, but yield only records with ``text`` in their stream's name, and skip bytes that lack it."""
        stop = self.seek(limit) if limit < self._chunk.end else self.used
        while (hit := self._find_bytes(text, offset, stop)) is not None:
            position = self._chunk.start + hit
            offset = max(
                offset,
                self._look_up_in_map(sys.maxsize, hit)
                if self._chunk.is_scavenged
                else self._search_record_start(position),
            )
            misses = 0
            for record in self.walk(offset, limit):
                offset += record.length
                misses += offset > hit
                if text in record.stream:
                    misses = 0
                    yield record
                elif misses > _MISSES:
                    break
            else:
                return

    def _find_bytes(self, text: bytes, offset: int, stop: int) -> int | None:
        """Return the first offset from ``offset`` to ``stop`` at which ``text`` occurs; None if it does not."""
        for start in range(offset, stop, BLOCK_BYTES):
            found = self._read(start, min(BLOCK_BYTES + len(text), stop - start)).find(text)
            if found >= 0:
                return start + found
        return None
