# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects the events that an operator asks for, and says what the log cannot tell about them."""

from __future__ import annotations

import itertools
import typing as t
from dataclasses import dataclass, field

from ...common import meter
from ...common.errors import ConfigError
from ..findings import Finding, refuse_log
from . import search
from .deletions import METADATA
from .page_cache import spare_cache
from .points import LAST_TICK, Point
from .reader import WINDOW_BYTES, Log, format_finding
from .records import COMMITTED, Record

_TIME_FORMS = "Write a date as 2026-12-18 or 2026-12-18T14:05Z, and a Unix time in seconds as @1797602700"
ALL_TIMES = range(LAST_TICK + 1)


@dataclass
class Selection:
    """The events that are committed between two positions. ``stream``: only this one, with its metadata.

    ``times`` narrows them where a wrong clock has put events of other times in between. ``check`` names the
    corrupt files in each range of positions that was read, and ``alive`` is called after it.
    """

    log: Log
    start: int
    end: int
    stream: bytes | None = None
    times: range = ALL_TIMES
    warnings: list[str] = field(default_factory=list)
    check: t.Callable[[Log, int, int], list[Finding]] | None = None
    alive: t.Callable[[], object] | None = None

    def read(self) -> t.Iterator[Record]:
        """Yield the selected events, and report progress."""
        events: t.Iterator[Record]
        if self.stream is None:
            events = self._read_all_events(self.start)
        else:
            names = (self.stream, METADATA + self.stream)
            # A search by name would miss the commit of a transaction that began before the start.
            found = (
                self._search_stream(self.stream)
                if self.stream and self.start <= self.log.start
                else self._read_all_events(self.start)
            )
            events = (event for event in found if event.stream in names)
        return events if self.times == ALL_TIMES else (event for event in events if event.time in self.times)

    def _split_into_ranges(self, start: int) -> t.Iterator[tuple[int, int]]:
        """Yield the rest of the selection as ranges of positions, and finish each after the caller has read it."""
        ranges = ((low, min(low + WINDOW_BYTES, self.end)) for low in range(start, self.end, WINDOW_BYTES))
        for low, high in spare_cache(self.log, ranges):
            yield low, high
            self._finish_range(low, high)

    def _finish_range(self, low: int, high: int) -> None:
        """Report the progress of a range that was read, and add a warning for each corrupt chunk in it."""
        meter.advance(high - low)
        if self.alive:
            self.alive()
        for finding in self.check(self.log, low, high) if self.check else ():
            warning = f"corruption in {format_finding(finding)}. Read another node with --limit"
            if warning not in self.warnings:
                self.warnings.append(warning)

    def _read_all_events(self, start: int) -> t.Iterator[Record]:
        """Yield the events of all streams from ``start`` to the end of the selection."""
        return itertools.chain.from_iterable(itertools.starmap(self.log.read_events, self._split_into_ranges(start)))

    def _search_stream(self, stream: bytes) -> t.Iterator[Record]:
        """Yield at least the events of one stream, by searching for its name, which is faster than reading all.

        From the first explicit transaction on, all events are read, as a commit has no name to search for.
        """
        ranges = self._find_metadata(stream) if stream.startswith(METADATA) else self._split_into_ranges(self.start)
        rest = self.end

        def find_batches() -> t.Iterator[Record]:
            """Yield the records with the stream's name, up to the first one of an explicit transaction."""
            nonlocal rest
            for low, high in ranges:
                for record in self.log.find_streams(stream, low, high):
                    if not record.flags & COMMITTED:  # its commit has no name to search for
                        rest = record.position
                        return
                    yield record

        yield from self.log.select_events(find_batches())
        yield from self._read_all_events(rest)

    def _find_metadata(self, stream: bytes) -> t.Iterable[tuple[int, int]]:
        """List the ranges that have events of a metadata stream, searching back from the end to its first event."""
        ranges = []
        for low, high in spare_cache(self.log, self.log.list_ranges_back(self.end)):
            first = next((each for each in self.log.find_streams(stream, low, high) if each.stream == stream), None)
            self._finish_range(low, high)
            if first:
                ranges.append((low, high))
                if first.number == 0 and first.flags & COMMITTED:
                    break
        return ranges[::-1]


def select(log: Log, since: Point | None, until: Point | None, stream: bytes | None = None) -> Selection:
    """Select what was written from ``since`` up to, but not at, ``until``."""
    if since and until and since.is_time == until.is_time and since.value > until.value:
        raise ConfigError(f"since is {since}, which is after until, {until}", hint="Swap the two")
    found = Selection(log, log.start, log.end, stream)
    if since:
        found.start = max(log.start, _locate_bound(found, "since", since).first)
    if until:
        found.end = min(log.end, _locate_bound(found, "until", until).last)
    if log.lacks_chunks and found.end == log.end and until != Point(log.end, is_time=False):
        hint = f"Read another node with --limit, or a backup, or set until to {log.end}"
        raise refuse_log(f"is corrupt: {log.describe_damage()[-1]}", log.directory, hint)
    if found.start > log.written:
        found.warnings.append(f"since is {since}, past the end of the log, which is at {log.written}")
    found.start = min(found.start, found.end)
    found.warnings += _list_warnings(found)
    return found


def _locate_bound(found: Selection, name: str, point: Point) -> search.Crossing:
    """Find the position of the option since or until, and add a warning to the selection if it is ambiguous."""
    log, value = found.log, point.value
    if point.is_time:
        crossing = search.find_crossing(log, value)
        if crossing.first != crossing.last:
            found.times = range(value, found.times.stop) if name == "since" else range(found.times.start, value)
            found.warnings.append(
                f"a clock was wrong, so the log passes {point} more than once, between positions {crossing.first} and "
                f"{crossing.last}. Events were selected by their timestamps; give positions to see all"
            )
        return crossing
    if point.looks_like_time and value > log.written:
        raise ConfigError(
            f"{value} looks like a date or a Unix time, and as a position it is past the end of the log",
            where=name,
            hint=_TIME_FORMS,
        )
    if point.looks_like_time or point.is_like_clock:
        found.warnings.append(f"{name} {value} was read as a position, not as a date or a time. {_TIME_FORMS}")
    return search.Crossing(value, value)


def _list_warnings(found: Selection) -> t.Iterator[str]:
    """Yield warnings about events that are unreadable or archived, or that the node is about to truncate."""
    log = found.log
    yield from (f"corruption in {fault}" for fault in log.describe_damage())
    if log.start and found.start <= log.start:
        yield f"events before position {log.start} are not included: their chunks are archived or missing"
    if log.truncate is not None and log.truncate < found.end:
        yield (
            f"a truncation is pending (truncate.chk): at its next start, the node deletes the events from position "
            f"{log.truncate} on. They are included here; export them first if you need them"
        )
