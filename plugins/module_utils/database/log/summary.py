# SPDX-License-Identifier: GPL-3.0-or-later
"""Sums up a part of a log as plain data: events by stream, category and type, deletions, elections, writes over time.

A summary has names and numbers only, and none of the data of an event.
"""

from __future__ import annotations

import collections
import itertools
import typing as t

from . import deletions
from .counters import EVENT_BITS, Distinct, Tally
from .event_selection import Selection
from .points import SECOND, format_time
from .records import DELETES, Record, is_generated

if t.TYPE_CHECKING:
    from .reader import Log

ROWS, LISTED = 50, 1000  # of the largest names; of deletions and of elections, the newest
NAME_BYTES = 1000
BARS = 120  # at most
_BAR_SECONDS = (1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 3 * 3600, 6 * 3600, 12 * 3600, 86400)
_AFTER_METADATA = b"$%"  # the first name that sorts behind those of metadata; a comparison is the fastest test
_DOLLAR = ord("$")
_BATCH_BYTES = 4 * 1024 * 1024  # of the log are counted exactly; the names in them cannot take more


class EventFacts(t.TypedDict):
    """An event without its data. ``time`` has all digits."""

    position: int
    time: str
    stream: str
    number: int
    type: str


class DeletionFacts(t.TypedDict):
    """An event that hides events of ``stream``."""

    position: int
    time: str
    stream: str
    how: str


class TableFacts(t.TypedDict):
    """The largest names, each with ``name``, ``events`` and ``size``. A size can be too low by ``missed`` bytes."""

    rows: list[dict[str, t.Any]]
    missed: int


class Summary(t.TypedDict):
    """What a span of the log holds. Sizes are bytes in the log, and times are in UTC.

    ``generated``: the events of projections and the server. ``stream_count``: an estimate above 100,000 streams.
    ``categories``: by the part of a stream's name before the first dash. ``scavenged_until``: the end of the last
    scavenged chunk in the span, or 0. ``scavenge_point``: the last one, if it follows a listed deletion.
    """

    start: int
    end: int
    events: int
    size: int
    first: EventFacts | None
    last: EventFacts | None
    generated: int
    first_of_clients: EventFacts | None
    listed: list[EventFacts]
    warnings: list[str]
    stream_count: int
    is_stream_count_exact: bool
    streams: TableFacts
    categories: TableFacts
    types: TableFacts
    deletion_count: int
    deletions: list[DeletionFacts]
    elections: list[dict[str, t.Any]]
    scavenged_until: int
    scavenge_point: EventFacts | None
    timeline: dict[str, t.Any]


def decode_name(name: bytes) -> str:
    """Return the name of a stream or a type as text of bounded length."""
    return name[:NAME_BYTES].decode("utf-8", "replace") + ("..." if len(name) > NAME_BYTES else "")


def describe_event(event: Record) -> EventFacts:
    """Return an event without its data."""
    stream, kind = decode_name(event.stream), decode_name(event.type)
    return EventFacts(
        position=event.position, time=format_time(event.time), stream=stream, number=event.number, type=kind
    )


def summarize(log: Log, start: int, end: int, *, rows: int = ROWS) -> Summary:
    """Sum up the events that are committed between two positions."""
    selection = Selection(log, start, end)
    return summarize_selection(selection, selection.read(), rows=rows)


def summarize_selection(
    selection: Selection, events: t.Iterator[Record], *, rows: int = ROWS, listed: int = 0
) -> Summary:
    """Sum up ``events``, which are those of the selection. ``listed``: how many of the first ones to describe."""
    log, start, end, times = selection.log, selection.start, selection.end, selection.times
    counter = _Counter(*(min(max(time, times.start), times.stop) for time in _read_times(log, start, end)))
    firsts: list[EventFacts] = []

    def describe_first() -> t.Iterator[Record]:
        """Pass on the first events, and keep their descriptions for the summary."""
        for event in itertools.islice(events, max(1, listed)):
            firsts.append(describe_event(event))
            yield event

    last = counter.count(itertools.chain(describe_first(), events))
    elections = [epoch for epoch in log.epochs if start <= epoch.position < end][-LISTED:]
    # A time in the erased end of a chunk is found at the start of the next one.
    scavenged = [
        min(chunk.end, end) for chunk in log.chunks if chunk.is_scavenged and start <= chunk.end and chunk.start < end
    ]
    reversible = [each["position"] for each in counter.deletions if each["how"] != deletions.HARD]
    point = log.find_scavenge_point(reversible[0]) if reversible else None
    return Summary(
        start=start,
        end=end,
        events=sum(counter.bars),
        size=counter.size,
        first=firsts[0] if firsts else None,
        last=describe_event(last) if last else None,
        generated=counter.generated,
        first_of_clients=counter.first_of_clients,
        listed=firsts[:listed],
        warnings=selection.warnings,
        stream_count=counter.distinct.count,
        is_stream_count_exact=counter.distinct.is_exact,
        streams=_tabulate(counter.streams, rows),
        categories=_tabulate(counter.categories, rows),
        types=_tabulate(counter.types, rows, counter.first_times),
        deletion_count=counter.deletion_count,
        deletions=list(counter.deletions),
        elections=[
            {"position": each.position, "time": format_time(each.time), "epoch": each.number} for each in elections
        ],
        scavenged_until=max(scavenged, default=0),
        scavenge_point=describe_event(point) if point else None,
        timeline={"start": format_time(counter.origin), "seconds": counter.width // SECOND, "events": counter.bars},
    )


def _read_times(log: Log, start: int, end: int) -> tuple[int, int]:
    """Return the times of the first and the last record between two positions."""
    opening, closing = log.find_next(start), log.find_previous(end)
    return (opening.time, closing.time) if opening and closing else (0, 0)


def _tabulate(tally: Tally, count: int, first_times: t.Mapping[bytes, int] | None = None) -> TableFacts:
    """Make a table of the ``count`` largest names in a tally, with the time of each one's first event if known."""
    rows = []
    for row in tally.list_largest(count):
        first = {"first": format_time(first_times[row.name])} if first_times and row.name in first_times else {}
        rows.append({"name": decode_name(row.name), "events": row.events, "size": row.size, **first})
    return TableFacts(rows=rows, missed=tally.missed)


class _Counter:
    """The sums of a summary. ``bars``: the events in each ``width`` ticks from ``origin`` on."""

    def __init__(self, first_time: int, last_time: int) -> None:
        """Choose the width of the timeline's bars so that at most BARS of them span these times."""
        needed_s = max(0, last_time - first_time) // SECOND // (BARS - 2) + 1
        self.width = SECOND * next((each for each in _BAR_SECONDS if each >= needed_s), needed_s + -needed_s % 86400)
        self.origin = first_time - first_time % self.width
        self.bars = [0] * (max(0, last_time - self.origin) // self.width + 1)
        self.streams, self.categories, self.types, self.distinct = Tally(), Tally(), Tally(), Distinct()
        self.deletions: collections.deque[DeletionFacts] = collections.deque(maxlen=LISTED)
        self.size = self.deletion_count = self.generated = 0
        self.first_of_clients: EventFacts | None = None
        self.first_times: dict[bytes, int] = {}  # by type

    def count(self, events: t.Iterable[Record]) -> Record | None:
        """Count the events, and return the last one."""
        streams: dict[bytes, int] = {}
        types: dict[bytes, int] = {}
        batch_end = bar_number = bar_start = bar_end = 0
        bars, event = self.bars, None
        for event in events:
            time, stream, kind = event.time, event.stream, event.type
            amount = event.length << EVENT_BITS | 1
            streams[stream] = streams.get(stream, 0) + amount
            try:
                types[kind] += amount
            except KeyError:
                types[kind] = amount
                if len(self.first_times) < LISTED and len(kind) <= NAME_BYTES:
                    self.first_times.setdefault(kind, time)
            # Two quick tests spare most events the call.
            if (stream < b"%" or event.block[event.data_at + event.size + 6] == _DOLLAR) and is_generated(event):
                self.generated += 1
            elif not self.first_of_clients:
                self.first_of_clients = describe_event(event)
            if not bar_start <= time < bar_end:
                bar_number = min(max(0, (time - self.origin) // self.width), len(bars) - 1)
                bar_start = self.origin + bar_number * self.width
                bar_end = bar_start + self.width
            bars[bar_number] += 1
            if event.flags & DELETES or stream < _AFTER_METADATA:
                self._note_deletion(event)
            if event.position > batch_end:
                self._add_batch(streams, types)
                streams, types, batch_end = {}, {}, event.position + _BATCH_BYTES
        self._add_batch(streams, types)
        return event

    def _add_batch(self, streams: t.Mapping[bytes, int], types: t.Mapping[bytes, int]) -> None:
        """Add the amounts of one batch of events, by stream and by type, to the tallies."""
        categories: dict[bytes, int] = {}
        for stream, amount in streams.items():
            category = stream.partition(b"-")[0]  # as the projection $by_category does by default
            categories[category] = categories.get(category, 0) + amount
        self.streams.add(streams)
        self.categories.add(categories)
        self.types.add(types)
        self.distinct.add(streams)
        self.size += sum(types.values()) >> EVENT_BITS

    def _note_deletion(self, event: Record) -> None:
        """Add an event to the list of deletions if it deletes or truncates a stream."""
        found = deletions.describe_deletion(event)
        if found:
            self.deletion_count += 1
            stream, how = decode_name(found.stream), found.how
            time = format_time(event.time)
            self.deletions.append(DeletionFacts(position=event.position, time=time, stream=stream, how=how))
