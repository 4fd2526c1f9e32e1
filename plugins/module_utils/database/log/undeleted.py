# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the streams whose deletion was undone, but which the next scavenge of a node would still remove.

From 22.10 on, a scavenge applies the metadata that streams had at its scavenge point. A node first finishes an
interrupted run, and catches up with the last point, so it misses any later undo (measured on 24.10.14 and 26.1.0).
"""

from __future__ import annotations

import contextlib
import re
import typing as t
from pathlib import Path

from ...common import meter
from ...host.files.links import open_file
from . import deletions
from .chunks import BLOCK_BYTES
from .deletions import METADATA, TRUNCATE_BEFORE
from .points import SECOND
from .reader import WINDOW_BYTES, Log
from .records import COMMITTED, DATA, SCAVENGE_POINTS, Record

Limits = t.Mapping[str, int]
STATE = "scavenging/scavenging.db"  # in the index directory
# The server commits an explicit transaction as soon as its last record is replicated. A commit that is more than
# this far from every other record of its transaction can be missed.
_COMMIT_BYTES = 4 * 1024 * 1024
_POSITION = re.compile(rb'"scavengePoint":\s*\{\s*"position":\s*(\d{1,18})[,}]')
_DONE = re.compile(rb'"checkpointStage":\s*"Done"')


class Endangered(t.NamedTuple):
    """Streams that lose visible events at a scavenge ``point``. ``has_begun``: the node cannot skip that point."""

    point: Record
    streams: list[bytes]
    has_begun: bool


class _Progress(t.NamedTuple):
    """The positions of the scavenge points that a node may be working on, and of the last completed one, or -1."""

    begun: set[int]
    done: int


class _Relaxation(t.NamedTuple):
    """The limits of a stream at a scavenge point, and its looser ones at the end of the log."""

    then: Limits
    now: Limits


def find_endangered(log: Log, index: Path) -> Endangered | None:
    """Find the streams whose deletion was undone, but which the node's next scavenge would still remove; or None.

    This checks each scavenge point that the node with this log and index has yet to complete.
    """
    begun, done = _read_progress(index / STATE)
    points: dict[int, Record] = {}
    for record in (*map(log.find_next, sorted(begun)), log.find_scavenge_point(done + 1)):
        if record and record.stream == SCAVENGE_POINTS:
            points[record.position] = record
    for point in points.values():
        with meter.step("looking for undone deletions", read_only=True):
            streams = _list_losing(log, point, _find_relaxed(log, point))
        if streams:
            return Endangered(point, streams, point.position in begun)
    return None


def _read_progress(path: Path) -> _Progress:
    """Read from the scavenger's database how far a node has come with its scavenge points."""
    checkpoint = _read_scavenger_checkpoint(path)
    positions = set(map(int, _POSITION.findall(checkpoint)))
    done = max(positions, default=-1) if _DONE.search(checkpoint) else -1
    # A running or killed scavenge has its newest state in the write-ahead log.
    wal = Path(f"{path}-wal")
    with (
        contextlib.suppress(FileNotFoundError),  # there is none after a clean stop
        open_file(wal) as descriptor,
        open(descriptor, "rb", closefd=False) as stream,
    ):
        overlap = b""
        while block := stream.read(BLOCK_BYTES):
            positions.update(map(int, _POSITION.findall(overlap + block)))
            overlap = block[-64:]
    return _Progress({position for position in positions if position > done}, done)


def _read_scavenger_checkpoint(path: Path) -> bytes:
    """Read the scavenger's checkpoint; empty if it is unknown. ``immutable`` keeps SQLite from creating any file."""
    try:
        import sqlite3
    except ImportError:  # some distributions package it separately
        return b""
    if not path.is_file():
        return b""
    try:
        with contextlib.closing(sqlite3.connect(f"{path.absolute().as_uri()}?immutable=1", uri=True)) as connection:
            return "".join(str(value) for (value,) in connection.execute("SELECT value FROM Checkpoint")).encode()
    except sqlite3.Error:  # then no point counts as completed, which is the safe side
        return b""


def _find_relaxed(log: Log, point: Record) -> dict[bytes, _Relaxation]:
    """Find the streams whose metadata hide fewer events now than they did at a scavenge point."""
    current: dict[bytes, Limits] = {}
    reopened_at: dict[bytes, int] = {}
    first_set = set()
    for stream, record in _read_metadata(log, point.end, log.end):
        if record.number == 0:
            first_set.add(stream)
        if stream not in first_set:
            limits = current[stream] = deletions.read_limits(record)
            if TRUNCATE_BEFORE in limits and not deletions.is_soft_delete(limits):
                reopened_at[stream] = max(reopened_at.get(stream, 0), limits[TRUNCATE_BEFORE])
    relaxed: dict[bytes, _Relaxation] = {}
    for low, high in log.list_ranges_back(point.position):
        if not current:
            break
        former = {name: deletions.read_limits(each) for name, each in _read_metadata(log, low, high) if name in current}
        for stream, then in former.items():
            now = current.pop(stream)
            if deletions.is_soft_delete(then) and stream in reopened_at:  # a write reopens a stream, but undoes nothing
                then[TRUNCATE_BEFORE] = reopened_at[stream]
            is_raised = any(now.get(name, then[name] + 1) > then[name] for name in then.keys() - {TRUNCATE_BEFORE})
            if is_raised or now.get(TRUNCATE_BEFORE, 0) < then.get(TRUNCATE_BEFORE, 0):
                relaxed[stream] = _Relaxation(then, now)
    return relaxed


def _read_metadata(log: Log, start: int, end: int) -> t.Iterator[tuple[bytes, Record]]:
    """Yield each metadata event between two positions with the stream that it is about, except the server's own."""
    for low in range(start, end, WINDOW_BYTES):
        high = min(low + WINDOW_BYTES, end)
        meter.advance(high - low)
        if next(log.walk(low, high), None) is None:  # a scavenge can leave gigabytes without a record
            continue
        # The events of an explicit transaction count from its commit, which has no name to search for. So a window is
        # parsed if such a transaction is in it or just before it. The unused end of a chunk may lie between them.
        before = log.find_previous(max(log.start, low - _COMMIT_BYTES))
        found = list(log.find_streams(METADATA, max(log.start, before.position - _COMMIT_BYTES if before else 0), high))
        if all(record.flags & COMMITTED for record in found):
            events: t.Iterable[Record] = (record for record in found if record.position >= low)
        else:
            events = log.read_events(low, high)
        for record in events:
            stream = record.stream[len(METADATA) :]
            if record.flags & DATA and record.stream.startswith(METADATA) and not deletions.is_housekeeping(stream):
                yield stream, record


def _list_losing(log: Log, point: Record, relaxed: t.Mapping[bytes, _Relaxation]) -> list[bytes]:
    """List the streams that a scavenge would rob of an event: one that was hidden at its point, but is visible now."""
    undecided, newest = set(relaxed), log.find_previous(log.end) or point
    last_numbers: dict[bytes, int] = {}
    for low, high in log.list_ranges_back(point.position):
        if not undecided:
            break
        found = log.find_streams(min(undecided), low, high) if len(undecided) == 1 else log.walk(low, high)
        events = [(each.stream, each.number, each.time, each.flags) for each in found if each.stream in undecided]
        meter.advance(high - low)
        for stream, number, time, flags in reversed(events):
            then, now = relaxed[stream]
            newer = last_numbers.setdefault(stream, number) - number
            is_removed = newer > 0 and _hides(then, number, newer, point.time - time)  # the last event always stays
            # The number of an event in an explicit transaction is not in its record, so assume the worst.
            if not flags & COMMITTED or (is_removed and not _hides(now, number, newer, newest.time - time)):
                undecided.discard(stream)
    return sorted(relaxed.keys() - undecided)


def _hides(limits: Limits, number: int, newer: int, age: int) -> bool:
    """Tell whether a stream's metadata ($tb, $maxCount, $maxAge) hide an event of this number and age.

    ``newer``: the number of later events in the stream.
    """
    is_old = 0 < limits.get("$maxAge", 0) * SECOND < age
    return is_old or number < limits.get(TRUNCATE_BEFORE, 0) or 0 < limits.get("$maxCount", 0) <= newer
