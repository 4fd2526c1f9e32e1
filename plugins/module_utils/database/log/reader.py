# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the log in the directory of a node or a backup, without a server and while one writes. Changes nothing."""

from __future__ import annotations

import bisect
import collections
import contextlib
import copy
import functools
import itertools
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ...common import data_files
from ...common.errors import FormatError
from .. import checkpoints, data_directory
from ..checkpoints import read_checkpoint
from ..chunk_files import ALIGNED_VERSION, Chunk
from ..data_directory import ChunkCache, DataDirectory, Gaps
from ..findings import Evidence, Finding, Kind, refuse_log
from ..identity import HEADER_BYTES
from . import records
from .chunks import open_chunk, read_chunk, require_readable
from .records import COMMIT, COMMITTED, DATA, DELETES, ENDS, EPOCH, EPOCH_INFORMATION, Epoch, Record

WINDOW_BYTES = 16 * 1024 * 1024  # a long read proceeds in steps of this size
_T = t.TypeVar("_T")


class Extent(t.NamedTuple):
    """Where a record lies and when it was written, without its bytes."""

    position: int
    end: int
    time: int


@dataclass
class Cache:
    """What the logs of one host have in common: backups share most of their chunks as hard links.

    With a shared cache, the path of a chunk can be that of its link in another log. ``chunks``: by device, inode and
    name. ``points``: the scavenge point that ends a chunk. ``deleted``: results of searches for a soft delete.
    ``before_epochs``: the record before an epoch, by its chunk and the position of the epoch.
    """

    chunks: ChunkCache = field(default_factory=dict)
    previous_epochs: dict[Epoch, Epoch] = field(default_factory=dict)
    points: dict[Chunk, Record | None] = field(default_factory=dict)
    before_epochs: dict[tuple[Chunk, int], Extent] = field(default_factory=dict)
    checksums: dict[str, bool] = field(default_factory=dict)
    deleted: dict[t.Hashable, bool] = field(default_factory=dict)


class Log:
    """A log as it was when it was opened, from ``start`` to ``end``. With an archive, ``start`` can be above 0.

    With ``salvage``, a corrupt log ends before the corruption instead of being refused, and ``findings`` has the
    damaged files by their paths. ``written`` is where it should end. ``truncate`` is where the node will cut it at its
    next start, if it will; the log ends there unless ``past_truncation`` is set. It ends at ``until`` at the latest.
    """

    def __init__(
        self,
        directory: Path,
        *,
        salvage: bool = False,
        past_truncation: bool = False,
        cache: Cache | None = None,
        until: int | None = None,
    ) -> None:
        """Read the checkpoints and the chunk headers; FormatError if the directory has no readable log."""
        self.directory, self.cache, self._salvage = directory, cache or Cache(), salvage
        self.findings: list[Finding] = []
        # In this order, each file is at least as new as the one before.
        self._last_epoch = self._read_optional_checkpoint(checkpoints.EPOCH)
        writer = read_checkpoint(directory, data_files.WRITER)
        if writer is None:
            raise refuse_log(f"has no {data_files.WRITER}", directory, "Name the directory Db of a node, or a backup")
        kept = data_directory.find_log_end(writer, self._read_optional_checkpoint(checkpoints.TRUNCATE))
        self.truncate = kept if kept < writer else None
        self.written = max(0, writer if past_truncation else kept)
        self.end = self.written if until is None else min(self.written, until)
        self.chunks: list[Chunk] = []
        try:
            found = DataDirectory(directory).follow_log(self.end, Gaps.AT_START, self.cache.chunks)
            self.chunks.extend(map(require_readable, found))  # after an error, the chunks before it are in the list
        except FormatError as error:
            if not (salvage and self.chunks):
                raise
            self._end_before_corruption(self.chunks[-1].end, error)
        self.start = self.chunks[0].start if self.chunks else self.end
        self._ends = [(chunk.last + 1) * chunk.chunk_size for chunk in self.chunks]  # the property end is slow
        if salvage:
            self.read_intact(lambda: (self.last, self.epochs))

    def describe_damage(self) -> list[str]:
        """Return one sentence for each of the ``findings``, for a warning or the result of a module."""
        return [format_finding(finding) for finding in self.findings]

    def _read_optional_checkpoint(self, name: str) -> int:
        """Read a checkpoint; -1 if it is missing, or with ``salvage`` if it is corrupt, which is then a finding."""
        try:
            position = read_checkpoint(self.directory, name)
        except FormatError:
            if not self._salvage:
                raise
            self.findings.append(Finding(str(self.directory / name), Kind.NO_POSITION))
            return -1
        return -1 if position is None else position

    def read_intact(self, work: t.Callable[[], _T]) -> _T:
        """Run ``work``. If it meets a corrupt record, end the log before that record and run it again."""
        while True:
            try:
                return work()
            except FormatError as error:  # noqa: PERF203 -- once for each corrupt chunk
                chunk = next((chunk for chunk in self.chunks if str(chunk.path) == error.where), None)
                if chunk is None or chunk.is_encrypted or not chunk.path.exists():
                    raise
                end = self._find_intact_end(chunk)
                if not self.start < end < self.end:
                    raise
                self._end_before_corruption(end, error)

    def _find_intact_end(self, chunk: Chunk) -> int:
        """Return the end of the last complete batch that can be reached from the start of a chunk."""
        end = chunk.start
        if not chunk.is_scavenged:
            limit = min(self.end, chunk.end - 1, chunk.start + chunk.path.stat().st_size - HEADER_BYTES)
            # The walk is expected to stop at the corrupt record.
            with contextlib.suppress(FormatError), open_chunk(chunk, limit) as reader:
                for record in reader.walk(0):
                    if record.flags & ENDS or not record.flags & COMMITTED:
                        end = record.end
        return end

    def _end_before_corruption(self, end: int, error: FormatError) -> None:
        """Treat the log as ending at ``end``, because of this error, and add the finding. No file is changed."""
        self.end, self.chunks = end, [chunk for chunk in self.chunks if chunk.start < end]
        self._ends = [chunk.end for chunk in self.chunks]
        self.findings.append(Finding(error.where, Kind.ENDS_LOG, Evidence(self.written, end, reason=error.problem)))
        for name in ("last", "epochs", "scavenged"):
            vars(self).pop(name, None)

    @property
    def lacks_chunks(self) -> bool:
        """Whether corruption hides more than the tail of the last chunk."""
        return (
            self.end < self.written
            and self.end // self.chunks[0].chunk_size < (self.written - 1) // self.chunks[0].chunk_size
        )

    @functools.cached_property
    def last(self) -> Record | None:
        """The last record of the log; None if it is empty."""
        return self.find_previous(self.end)

    @functools.cached_property
    def scavenged(self) -> list[int]:
        """The start positions of the scavenged chunks."""
        return [chunk.start for chunk in self.chunks if chunk.is_scavenged]

    def find_chunk(self, position: int) -> Chunk | None:
        """Return the file that holds a position; None if the log ends before that file would begin."""
        number = bisect.bisect_right(self._ends, position)
        return self.chunks[number] if number < len(self.chunks) else None

    def narrow_to(self, chunk: Chunk) -> Log:
        """Return a view of this log that has only the records of one file, which need not be in its directory."""
        view = copy.copy(self)
        view.chunks, view._ends = [chunk], [chunk.end]
        return view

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
        """Yield the records between two positions, chunk by chunk; with ``text``, only if their stream has it."""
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

    def find_before_epoch(self, epoch: Epoch) -> Extent | None:
        """Return the last record before an epoch, which is read once for all logs that share its chunk."""
        chunk = self.find_chunk(epoch.position - 1)
        if chunk and (known := self.cache.before_epochs.get((chunk, epoch.position))):
            return known
        record = self.find_previous(epoch.position)
        if record is None:
            return None
        extent = Extent(record.position, record.end, record.time)
        if chunk and record.position >= chunk.start:  # else it is in another file, which the logs may not share
            self.cache.before_epochs[chunk, epoch.position] = extent
        return extent

    def find_gap_before(self, epoch: Epoch) -> int | None:
        """If an epoch begins a chunk, return where the records before it end; else, or if they are corrupt, None."""
        if epoch.position % self.chunks[0].chunk_size:
            return None
        try:
            before = self.find_before_epoch(epoch)
        except FormatError:
            return None  # a corrupt chunk must not keep a log from being described
        return before.end if before else None

    def find_streams(self, text: bytes, start: int, end: int) -> t.Iterator[Record]:
        """Yield the records between two positions with ``text`` in their stream's name, much faster than a walk."""
        return itertools.chain.from_iterable(self._walk_chunks(start, min(end, self.end), text))

    def list_ranges_back(self, end: int) -> t.Iterator[tuple[int, int]]:
        """Divide the log before ``end`` into ranges of positions, newest first."""
        return ((max(self.start, high - WINDOW_BYTES), high) for high in range(end, self.start, -WINDOW_BYTES))

    def read_scavenge_point(self, chunk: Chunk) -> Record | None:
        """Return the scavenge point that a chunk ends with, if any."""
        if chunk not in self.cache.points:
            last = self.find_previous(chunk.end)
            is_point = last and last.position >= chunk.start and last.stream == records.SCAVENGE_POINTS
            self.cache.points[chunk] = last if is_point else None
        return self.cache.points[chunk]

    def find_scavenge_point(self, after: int = 0) -> Record | None:
        """Return the last scavenge point, if it is after a position. It is always the last record of a file."""
        later = itertools.takewhile(lambda chunk: chunk.end > after, reversed(self.chunks))
        point = next(filter(None, map(self.read_scavenge_point, later)), None)
        return point if point and point.position >= after else None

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
        """Yield the events of the explicit transaction that this record commits, with their final numbers."""
        for record in self.walk(commit.transaction, commit.position):
            if record.transaction == commit.transaction and not record.flags & COMMITTED:
                if record.flags & DELETES:
                    yield self._number_deletion(record)
                elif record.flags & DATA:
                    yield record._replace(number=commit.number + record.number)

    def _number_deletion(self, record: Record) -> Record:
        """Return a hard delete with the event number that the server reports for it, which depends on its version."""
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
        epoch, found, known = self._read_last_epoch(), [], self.cache.previous_epochs
        while epoch:
            found.append(epoch)
            if not self.start <= epoch.previous < epoch.position:
                break
            if epoch not in known:
                known[epoch] = self._read_epoch(epoch.previous)
            epoch = known[epoch]
        return found[::-1]

    def _read_last_epoch(self) -> Epoch | None:
        """Return the newest epoch: the one to which epoch.chk points, or else the last that a search finds."""
        position = self._skip_later_epochs() if self.end <= self._last_epoch < self.written else self._last_epoch
        if 0 <= position < self.end:  # else unset or stale, as after a truncation
            try:
                return self._read_epoch(position) if position >= self.start else None
            except FormatError as error:
                if not self._salvage or error.where != str(self.directory):
                    raise
                evidence = Evidence(position, reason=error.problem)
                self.findings.append(Finding(str(self.directory / checkpoints.EPOCH), Kind.NO_EPOCH, evidence))
                self._last_epoch = -1
        last = next((record for record in self.walk_back(self.end) if record.kind == EPOCH), None)
        return self._read_epoch(last.position) if last else None

    def _skip_later_epochs(self) -> int:
        """Return the position of the last epoch before the corruption, by following the later epochs backwards.

        A search for it could take hours. If the chain is broken, the result is a position after the readable log.
        """
        position, newest = self._last_epoch, DataDirectory(self.directory).list_newest()
        numbers = list(newest)
        with contextlib.suppress(FormatError, OSError):  # an epoch is in the corrupt chunk
            while position >= self.end:
                name = newest[numbers[bisect.bisect(numbers, position // self.chunks[0].chunk_size) - 1]]
                with open_chunk(read_chunk(self.directory / name), self.written) as reader:
                    record = next(reader.walk(reader.seek(position)), None)
                previous = records.parse_epoch(record).previous if record and record.position == position else position
                if previous >= position:
                    break
                position = previous
        return position

    def _read_epoch(self, position: int) -> Epoch:
        """Read the epoch at a position; FormatError if none begins there."""
        record = self.find_next(position)
        if record is None or record.position != position:
            raise refuse_log(f"expected an epoch at position {position}", self.directory)
        try:
            return records.parse_epoch(record)
        except FormatError as error:
            raise refuse_log(error.problem, self.directory) from None

    def find_epoch(self, end: int) -> Epoch | None:
        """Return the epoch that is in force where the log is cut at ``end``."""
        number = bisect.bisect_left(self.epochs, Epoch(end, -1, "", 0, 0))
        return self.epochs[number - 1] if number else None


def format_finding(finding: Finding) -> str:
    """Say what is wrong with a file, in the words of the error that a reader without ``salvage`` would get."""
    if finding.kind is Kind.NO_POSITION:
        return f"{finding.file} does not have the 8 bytes of a position"
    if finding.kind is Kind.NO_EPOCH:
        return f"{finding.file}: {finding.evidence.reason}"
    return f"{finding.file}: {finding.text}"


def open_log(directory: Path, *, for_inspection: bool = False) -> Log:
    """Open the log in the directory of a node, or of a backup, which has it in ``db``.

    ``for_inspection``: read as much as possible, even of a corrupt log, and beyond a pending truncation.
    """
    is_backup = not (directory / data_files.WRITER).exists() and (directory / "db" / data_files.WRITER).exists()
    return Log(directory / "db" if is_backup else directory, salvage=for_inspection, past_truncation=for_inspection)
