# SPDX-License-Identifier: GPL-3.0-or-later
"""Cuts the committed part of a node's log into segments. Changes nothing, and keeps no file open."""

from __future__ import annotations

import bisect
import os
import sys
import typing as t

from ...database.chunk_files import FOOTER_BYTES
from ...database.findings import refuse_log
from ...database.identity import HEADER_BYTES
from ...database.log.records import COMMITTED, ENDS, EPOCH, SCAVENGE_POINTS, Epoch, Record
from ...host.files.links import open_file
from .segment_file import Content
from .segments import NO_EPOCH

if t.TYPE_CHECKING:
    from ...database.chunk_files import Chunk
    from ...database.log.reader import Log

# A segment is held in memory. It ends with the first write that reaches this size.
SEGMENT_BYTES = 16 * 1024 * 1024


class Span(t.NamedTuple):
    """The positions from ``start`` to ``end`` that the segments of an epoch cover."""

    epoch: Epoch
    previous_id: str
    start: int
    end: int


class Piece(t.NamedTuple):
    """The content of a new segment, the position after it, and the time of the last record up to there."""

    content: Content
    end: int
    ticks: int


class Branch:
    """The epochs of one log, which are one branch of the tree that the repository has."""

    def __init__(self, log: Log) -> None:
        """Divide a node's log into its epochs, for the upload of segments; FormatError if it lacks the first one."""
        if not log.epochs or log.epochs[0].position:
            raise refuse_log("does not begin with an epoch", log.directory)
        self.log = log
        self._starts = [self._find_start(epoch) for epoch in log.epochs]
        previous_ids = [NO_EPOCH, *(epoch.id for epoch in log.epochs)]
        self.spans = list(map(Span, log.epochs, previous_ids, self._starts, [*self._starts[1:], sys.maxsize]))
        self._by_id = {span.epoch.id: span for span in self.spans}

    def _find_start(self, epoch: Epoch) -> int:
        """Return where the segments of an epoch begin: normally at the epoch's record.

        If that record did not fit into the previous chunk, they begin after the last record of that chunk.
        """
        chunk = self.log.find_chunk(epoch.position - 1)
        if not chunk or chunk.end != epoch.position or chunk.is_scavenged:
            return epoch.position
        last = self.log.find_previous(epoch.position)
        return last.end if last and last.stream != SCAVENGE_POINTS else epoch.position

    def find_span(self, position: int) -> Span:
        """Return the epoch, with its range of positions, that contains this position of the log."""
        return self.spans[max(0, bisect.bisect_right(self._starts, position) - 1)]

    def find_epoch_span(self, epoch_id: str) -> Span | None:
        """Return the range of positions of the epoch with this ID; None if this log does not have the epoch."""
        return self._by_id.get(epoch_id)

    def has(self, epoch_id: str, end: int) -> bool:
        """Tell whether this log begins with all of another log, which ends at ``end`` in the epoch with this ID."""
        span = self._by_id.get(epoch_id)
        return span is not None and end <= span.end

    def is_rewritten(self, chunk: Chunk) -> bool:
        """Tell whether a scavenge or a redaction has replaced the bytes with which a chunk was written."""
        return chunk.is_scavenged or (chunk.is_rewritten and not self.log.is_active(chunk))

    def cut_piece(self, chunk: Chunk, start: int, last_commit: int) -> Piece | None:
        """Read the next segment in a chunk, through the write that holds ``last_commit``; None if nothing is new."""
        span, is_closed = self.find_span(start), not self.log.is_active(chunk)
        last, is_exhausted = self._find_last_record(span, start, chunk.end, last_commit, is_closed=is_closed)
        stop = last.end if last else start
        last = last or self.log.find_previous(start)
        if last is None:
            return None
        # A leader also completes a chunk for a write that is never committed, and the next leader goes on in it.
        is_final = last_commit >= chunk.end or last.stream == SCAVENGE_POINTS or stop == chunk.end
        completes = is_closed and is_exhausted and is_final and span.end >= chunk.end
        if stop == start and not completes:
            return None
        with open_file(chunk.path) as descriptor:
            header = os.pread(descriptor, HEADER_BYTES, 0)
            records = os.pread(descriptor, stop - start, HEADER_BYTES + start - chunk.start)
            footer = os.pread(descriptor, FOOTER_BYTES, os.fstat(descriptor).st_size - FOOTER_BYTES)
        if len(records) != stop - start:
            raise refuse_log("has become shorter while it was read", chunk.path)
        content = Content(start, records, header, footer if completes else b"")
        return Piece(content, chunk.end if completes else stop, last.time)

    def _find_last_record(
        self, span: Span, start: int, end: int, last_commit: int, *, is_closed: bool
    ) -> tuple[Record | None, bool]:
        """Return the record that ends the next segment, and whether its chunk has no record after it."""
        last = record = None
        write_start = start
        for record in self.log.walk(start, end):
            # epoch.chk is written after the record, so the log can have an epoch that is not listed yet.
            is_next_epoch = record.kind == EPOCH and record.position != span.epoch.position
            # A scavenge point waits for its chunk's footer, which is gone once the scavenge has rewritten the chunk.
            is_early = not is_closed and record.stream == SCAVENGE_POINTS and record.end == self.log.end
            if is_next_epoch or is_early or write_start > last_commit or write_start - start >= SEGMENT_BYTES:
                return last, False
            if record.flags & ENDS or not record.flags & COMMITTED:
                last, write_start = record, record.end
        # Before an upgrade, an older release can have continued a batch in the next chunk.
        if is_closed and last_commit >= end and record:
            return record, True
        return last, last is record
