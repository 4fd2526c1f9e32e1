# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Reads the log in the directory of a node or a backup, without a server and while one writes. Changes nothing."""

from __future__ import annotations

import bisect
import collections
import functools
import itertools
import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import database
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.log import records
from ansible_collections.eventstore.cluster.plugins.module_utils.log.chunks import (
    ALIGNED_VERSION,
    Chunk,
    open_chunk,
    open_file,
    read_chunk,
    refuse,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.log.records import (
    COMMIT,
    COMMITTED,
    DATA,
    DELETES,
    EPOCH,
    EPOCH_INFORMATION,
    Epoch,
    Record,
)


def read_checkpoint(directory: Path, name: str) -> int | None:
    """Read the number in a ``.chk`` file; None if there is no such file."""
    try:
        with open_file(directory / name) as descriptor:
            content = os.read(descriptor, 9)
    except FileNotFoundError:
        return None
    if len(content) != 8:
        raise refuse("does not have the 8 bytes of a position", directory / name)
    return int.from_bytes(content, "little", signed=True)


class Log:
    """A log as it was when it was opened, from ``start`` to ``end``. With an archive, ``start`` can be above 0."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        # In this order, each file is at least as new as the one before.
        self._last_epoch = read_checkpoint(directory, database.EPOCH)
        writer = read_checkpoint(directory, database.WRITER)
        if writer is None:
            raise refuse(f"has no {database.WRITER}", directory, "Name the directory Db of a node, or a backup")
        truncate = read_checkpoint(directory, database.TRUNCATE)
        self.end = max(0, database.find_log_end(writer, -1 if truncate is None else truncate))
        self.chunks = _list_chunks(directory, self.end)
        self.start = self.chunks[0].start if self.chunks else self.end
        self._ends = [chunk.end for chunk in self.chunks]

    def find_chunk(self, position: int) -> Chunk | None:
        """Return the file that holds a position; None if the log ends before that file would begin."""
        number = bisect.bisect_right(self._ends, position)
        return self.chunks[number] if number < len(self.chunks) else None

    def is_active(self, chunk: Chunk) -> bool:
        """Tell whether a node would go on writing to the file of a chunk."""
        if chunk.end != self.end:
            return chunk.end > self.end
        with open_chunk(chunk, self.end) as reader:
            return reader.is_active

    def walk(self, start: int = 0, end: int | None = None) -> t.Iterator[Record]:
        """Yield the records that begin from ``start`` up to, and not at, ``end``."""
        end = self.end if end is None else min(end, self.end)
        return itertools.chain.from_iterable(self._walk_chunks(start, end))

    def _walk_chunks(self, start: int, end: int, text: bytes = b"") -> t.Iterator[t.Iterator[Record]]:
        for number in range(bisect.bisect_right(self._ends, start), len(self.chunks)):
            chunk = self.chunks[number]
            if max(start, chunk.start) >= end:
                return
            with open_chunk(chunk, self.end) as reader:
                offset = reader.seek(start)
                yield reader.find_streams(text, offset, end) if text else reader.walk(offset, end)

    def walk_back(self, end: int) -> t.Iterator[Record]:
        """Yield the records that begin before ``end``, the last one first."""
        end = min(end, self.end)
        for number in range(min(bisect.bisect_left(self._ends, end), len(self.chunks) - 1), -1, -1):
            with open_chunk(self.chunks[number], self.end) as reader:
                yield from reader.walk_back(reader.used if end >= self._ends[number] else reader.seek(end))

    def find_next(self, position: int) -> Record | None:
        """Return the first record at or after a position."""
        return next(self.walk(position), None)

    def find_previous(self, position: int) -> Record | None:
        """Return the last record before a position."""
        return next(self.walk_back(position), None)

    def find_streams(self, text: bytes, start: int, end: int) -> t.Iterator[Record]:
        """Yield the records between two positions with ``text`` in their stream's name, much faster than a walk."""
        return itertools.chain.from_iterable(self._walk_chunks(start, min(end, self.end), text))

    def list_ranges_back(self, end: int) -> list[tuple[int, int]]:
        """List the start and end position of each chunk before ``end``, newest first."""
        return [(chunk.start, min(chunk.end, end)) for chunk in reversed(self.chunks) if chunk.start < end]

    def find_last_of(self, stream: bytes, end: int) -> Record | None:
        """Return the last record of a stream that begins before ``end``."""
        for low, high in self.list_ranges_back(end):
            found = (record for record in self.find_streams(stream, low, high) if record.stream == stream)
            if last := collections.deque(found, maxlen=1):
                return last[0]
        return None

    def find_scavenge_point(self, after: int = 0) -> Record | None:
        """Return the last scavenge point, if it is after a position. It is the last record of its chunk."""
        for _low, high in self.list_ranges_back(self.end):
            last = self.find_previous(high)
            if last is None or last.position < after:
                break
            if last.stream == records.SCAVENGE_POINTS:
                return last
        return None

    def read_events(self, start: int = 0, end: int | None = None) -> t.Iterator[Record]:
        """Yield the events that are committed between two positions, as ``$all`` has them."""
        return self.select_events(self.walk(start, end))

    def select_events(self, walked: t.Iterable[Record]) -> t.Iterator[Record]:
        """Yield the events of batches as they come, and those of an explicit transaction at its commit.

        A scavenge tears batches, so each prepare counts by itself.
        """
        for record in walked:
            flags = record.flags
            if flags & COMMITTED:
                if flags & DELETES:
                    yield self._number_deletion(record)
                elif flags & DATA and record.stream != EPOCH_INFORMATION:
                    yield record
            elif record.kind == COMMIT:
                yield from self._read_transaction(record)

    def _read_transaction(self, commit: Record) -> t.Iterator[Record]:
        for record in self.walk(commit.transaction, commit.position):
            if record.transaction == commit.transaction and not record.flags & COMMITTED:
                if record.flags & DELETES:
                    yield self._number_deletion(record)
                elif record.flags & DATA:
                    yield record._replace(number=commit.number + record.number)

    def _number_deletion(self, record: Record) -> Record:
        """Give a hard delete the largest number of the server that wrote last, which reports older ones so too."""
        return record._replace(number=records.LARGEST_NUMBERS[self.chunks[-1].version >= ALIGNED_VERSION])

    def find_last_event(self, end: int) -> Record | None:
        """Return the last event that is committed before a position."""
        for record in self.walk_back(end):
            last = collections.deque(self.select_events([record]), maxlen=1)
            if last:
                return last[0]
        return None

    @functools.cached_property
    def epochs(self) -> list[Epoch]:
        """All epochs, the oldest first. Each names the one before it, and no scavenge removes one."""
        position = self._last_epoch
        if position is None or not 0 <= position < self.end:  # as after a truncation
            position = next((record.position for record in self.walk_back(self.end) if record.kind == EPOCH), -1)
        found: list[Epoch] = []
        while position >= self.start:
            found.append(self._read_epoch(position))
            position = found[-1].previous if found[-1].previous < position else -1
        return found[::-1]

    def _read_epoch(self, position: int) -> Epoch:
        record = self.find_next(position)
        if record is None or record.position != position:
            raise refuse(f"expected an epoch at position {position}", self.directory)
        try:
            return records.parse_epoch(record)
        except FormatError as error:
            raise refuse(error.problem, self.directory) from None

    def find_epoch(self, end: int) -> Epoch | None:
        """Return the epoch that is in force where the log is cut at ``end``."""
        return next((epoch for epoch in reversed(self.epochs) if epoch.position < end), None)


def _list_chunks(directory: Path, end: int) -> list[Chunk]:
    """List the files with the log up to ``end``: of each number the newest, and none that a merged one replaces."""
    newest = {int(name[6:12]): name for name in sorted(filter(database.CHUNK.fullmatch, os.listdir(directory)))}
    chunks: list[Chunk] = []
    number, reached = min(newest, default=0), 0
    while reached < end:
        if number not in newest:
            raise refuse(f"chunk {number} is missing", directory)
        chunk = read_chunk(directory / newest[number])
        if chunk.start != number * chunk.size or (chunks and chunk.start != reached):
            raise refuse(f"expected chunk {number}, but its header says that it begins at {chunk.start}", chunk.path)
        chunks.append(chunk)
        number, reached = chunk.end // chunk.size, chunk.end
    return chunks


def open_log(directory: Path) -> Log:
    """Open the log of a node's directory, or of a backup, which has it in ``db``."""
    is_backup = not (directory / database.WRITER).exists() and (directory / "db" / database.WRITER).exists()
    return Log(directory / "db" if is_backup else directory)


__all__ = ["Log", "open_log", "read_checkpoint"]
