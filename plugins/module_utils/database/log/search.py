# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds a point in a log, and the place before it at which the log can end without half a write."""

from __future__ import annotations

import typing as t

from ...common.errors import ConfigError
from . import deletions
from .points import Point
from .records import COMMIT, COMMITTED, ENDS, EPOCH, EPOCH_INFORMATION, PREPARE, Record

if t.TYPE_CHECKING:
    from .reader import Log

AMBIGUOUS = "time-ambiguous"
SAMPLES = 64  # in one round
STEP_BYTES = 1024 * 1024  # at least, between the records whose times are sampled
MARGIN_BYTES = 2 * STEP_BYTES  # so far around the place of a time, each record is looked at


class Crossing(t.NamedTuple):
    """Where a log passes a time. ``first``: the position of the first record at or after it, or the log's end.

    ``last``: the position from which on no record is earlier. The two differ only if the clock has stepped back.
    """

    first: int
    last: int


def find_crossing(log: Log, time: int) -> Crossing:
    """Find where a log passes a time, at a cost that hardly grows with the log.

    A time comes from the clock of a leader, so it can step back, mostly at an election. Such a step is noticed at each
    epoch, between the samples, and near the place that is found.
    """
    samples = {epoch.position: epoch.time for epoch in log.epochs}
    for before in (*map(log.find_before_epoch, log.epochs), log.find_previous(log.end)):
        if before:
            samples[before.position] = before.time
    # Each round has finer steps, between the samples of the round before.
    step, largest = log.end, log.last.length if log.last else 0
    while step > max(STEP_BYTES, 2 * largest):
        # A sample costs as much as its record, so among large records a bisection is cheaper.
        step = max(STEP_BYTES, step // (2 if largest > STEP_BYTES else SAMPLES))
        for low, high in _find_enclosing_samples(log, samples, time):
            while record := next(log.walk(low + max(step, largest), high), None):
                samples[record.position] = record.time
                low, largest = record.position, max(largest, record.length)
    first, last_early = log.end, -1
    for low, high in _find_enclosing_samples(log, samples, time):
        for record in log.walk(low - MARGIN_BYTES, high + 1 + MARGIN_BYTES):
            if record.time < time:
                last_early = max(last_early, record.position)
            else:
                first = min(first, record.position)
    after = log.find_next(last_early + 1)
    return Crossing(first, after.position if after else log.end)


def _find_enclosing_samples(log: Log, samples: t.Mapping[int, int], time: int) -> set[tuple[int, int]]:
    """Return the positions of the samples around the first and around the last place at which the time is passed."""
    first_late = min((position for position, sampled in samples.items() if sampled >= time), default=log.end)
    last_early = max((position for position, sampled in samples.items() if sampled < time), default=log.start)
    before = max((position for position in samples if position < first_late), default=log.start)
    after = min((position for position in samples if position > last_early), default=log.end)
    return {(before, first_late), (last_early, after)}


def find_position(log: Log, point: Point) -> int:
    """Return the position of a point; ConfigError for a time that the log passes more than once."""
    if not point.is_time:
        return point.value
    first, last = find_crossing(log, point.value)
    if first != last:
        raise ConfigError(
            f"the clock has stepped back, so the log passes {point} more than once: first at position {first}, last "
            f"at {last}",
            where=str(log.directory),
            hint="Give a position in place of the time",
            codes=[AMBIGUOUS],
        )
    return first


def find_cut(log: Log, point: Point) -> int:
    """Return the position at which to end a log so that it has only the complete writes before a point."""
    record = log.find_next(find_position(log, point))
    if record:
        return _find_start_of_write(log, record)
    last_record = log.find_previous(log.end)
    if last_record and last_record.flags & COMMITTED and not last_record.flags & ENDS:
        return _find_start_of_write(log, last_record)  # up to 23.6, writer.chk can be inside a batch
    return log.end


def _find_start_of_write(log: Log, record: Record) -> int:
    """Return where the write begins that a record belongs to.

    The server follows an epoch with its information, and a write to a softly deleted stream with the metadata that
    reopen the stream. Measured on 3.4.0 to 26.1.0: a node starts without an error if a cut parts these, and is wrong.
    """
    start = _find_start_of_batch(record)
    if record.stream == EPOCH_INFORMATION:
        before = log.find_previous(start)
        return before.position if before and before.kind == EPOCH else start
    return _find_reopening_write(log, record) if _may_reopen(record) else start


def _find_start_of_batch(record: Record) -> int:
    """Return the position of the first record in a record's batch; its own if it is not in a batch."""
    return record.transaction if record.kind == PREPARE and record.flags & COMMITTED else record.position


def _may_reopen(record: Record) -> bool:
    """Tell whether a record looks like the metadata with which the server reopens a soft-deleted stream."""
    limits = deletions.read_limits(record)
    is_alone = record.flags & COMMITTED and record.flags & ENDS and record.transaction == record.position
    truncates = deletions.TRUNCATE_BEFORE in limits and not deletions.is_soft_delete(limits)
    return bool(is_alone) and record.number > 0 and truncates


def _find_reopening_write(log: Log, metadata: Record) -> int:
    """Return the start of the write that made the server reopen a soft-deleted stream with these metadata.

    If a client wrote the metadata, return their own position. The two cases look the same; only a soft delete before
    the write tells them apart.
    """
    streams = (metadata.stream, metadata.stream[len(deletions.METADATA) :])
    # A batch that reopens several streams is followed by metadata for each.
    before = (
        record for record in log.walk_back(metadata.position) if record.stream in streams or not _may_reopen(record)
    )
    write = next(before, None)
    if write is None or not (write.kind == COMMIT or write.flags & COMMITTED):
        return metadata.position
    written = (record for record in log.walk(write.transaction, write.end) if record.transaction == write.transaction)
    first = next((record for record in written if record.stream in streams), None)
    if first is None:
        return metadata.position
    is_numbered = first.flags & COMMITTED and first.stream != metadata.stream and not log.scavenged
    if is_numbered and deletions.read_limits(metadata)[deletions.TRUNCATE_BEFORE] != first.number:
        return metadata.position  # the server reopens a stream at the first event of the write
    start = _find_start_of_batch(write)
    key = log.find_epoch(start), metadata.position, tuple(log.scavenged)
    if key not in log.cache.deleted:
        log.cache.deleted[key] = _was_deleted(log, metadata, write)
    if not log.cache.deleted[key] or (write.stream == metadata.stream and _find_start_of_write(log, write) < start):
        return metadata.position  # the stream was open, or that record has reopened it
    return start


def _was_deleted(log: Log, metadata: Record, write: Record) -> bool:
    """Tell whether the stream of these metadata may have been soft-deleted when the write came.

    An event after its former metadata shows that it was not, unless a scavenge can have removed metadata since.
    """
    stream, start = metadata.stream[len(deletions.METADATA) :], _find_start_of_batch(write)
    intact_from = max((chunk.end for chunk in log.chunks if chunk.is_scavenged and chunk.start < start), default=0)
    for low, high in log.list_ranges_back(start):
        former = None
        for record in log.find_streams(stream, low, high):
            is_proof = record.stream == stream and record.flags & COMMITTED and record.position >= intact_from
            if is_proof or record.stream == metadata.stream:
                former = record
        if former:
            return deletions.is_soft_delete(deletions.read_limits(former))
    return metadata.number > (write.stream == metadata.stream)  # the former metadata were scavenged
