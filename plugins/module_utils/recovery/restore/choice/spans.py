# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the spans of time to which the logs of a machine can take a cluster back."""

from __future__ import annotations

import contextlib
import typing as t

from ....common.errors import FormatError
from ....database import scavenge_safety
from ....database.lineage import Stamp, is_history_begun_between
from ....database.log.points import SECOND, format_second, format_time
from .candidates import list_bases
from .sources import Source, share_cache

if t.TYPE_CHECKING:
    from ....database.log.reader import Log
    from ....database.log.records import Record


class Span(t.TypedDict):
    """Each time ``after`` one, and up to another, in ticks, can be restored.

    A restore keeps what is before its time, so a span ends a tick after its last record.
    """

    database: str
    after: int
    until: int


class _Hole(t.NamedTuple):
    """The times, in ticks, whose events a restore or a promotion has dropped from a log."""

    start: int
    end: int


def find_spans(sources: t.Sequence[Source]) -> list[Span]:
    """Return the spans of time that can be restored from these logs, the oldest first."""
    spans: list[Span] = []
    sources = share_cache(sources)
    for source in sources:
        with contextlib.suppress(FormatError):  # an encrypted log has none
            if source.log.epochs and not source.log.start:
                spans += _find_spans_of(source, sources)
    return merge(spans)


def _find_spans_of(source: Source, sources: t.Sequence[Source]) -> list[Span]:
    """Return the spans that one log can restore, if need be with the chunks of a backup. Some can be empty."""
    log, spans = source.log, []
    holes = _list_holes(source, sources)
    for end, start_time in _find_unscavenged_ranges(log, sources).items():
        last = log.last if end is None else log.find_previous(end)
        after, until = start_time, last.time if last else start_time
        if end is None and not log.findings:
            until = max(until + 1, source.copied_at)
        elif end is not None and last and _begins_with_record(log, end):
            until += 1
        for hole in holes:
            spans.append(Span(database=log.epochs[0].id, after=after, until=min(until, hole.start)))
            after = max(after, hole.end)
        spans.append(Span(database=log.epochs[0].id, after=after, until=until))
    return spans


def _find_unscavenged_ranges(log: Log, sources: t.Sequence[Source]) -> dict[int | None, int]:
    """Find the parts of a log in which a cut loses no event to a scavenge.

    Map the position at which each part ends, or None for the end of the log, to the time after which it begins.
    """
    ranges = {scavenge_safety.find_first_scavenged(log, 0): log.epochs[0].time}
    if not log.scavenged:
        return ranges

    def add(previous: Record | None, end: int | None) -> None:
        """Record that the log can be cut from after the record ``previous`` up to ``end``.

        Of two ranges with the same end, the longer one is kept.
        """
        if previous:
            ranges[end] = min(previous.time, ranges.get(end, previous.time))

    for base in list_bases(sources, log):
        add(base.log.last, scavenge_safety.find_first_scavenged(log, scavenge_safety.find_seam(base.log, log)))
    if safe_start := scavenge_safety.find_safe_start(log):
        add(log.find_previous(safe_start), None)
    return ranges


def _begins_with_record(log: Log, start: int) -> bool:
    """Tell whether the first record of a scavenged chunk is left, so that a cut can be placed before it."""
    record = log.find_next(start)
    return record is not None and record.position == start


def _list_holes(source: Source, sources: t.Sequence[Source]) -> list[_Hole]:
    """List the periods that this log cannot restore, because a restore or a promotion has dropped their events.

    Each lasts from the last record that was kept to the first election after it.
    """
    holes = []
    epochs = [Stamp(epoch.position, epoch.time) for epoch in source.log.epochs]
    for history in {other.history for other in sources}:
        epoch = next(filter(history.had_begun_at, epochs), None)
        before = source.log.find_previous(epoch.position) if epoch else None
        if epoch is None or before is None:
            continue
        if is_history_begun_between(source.history, [history], Stamp(before.position, before.time), epoch):
            holes.append(_Hole(before.time + 1, epoch.time))
    return sorted(holes)


def merge(spans: t.Iterable[Span]) -> list[Span]:
    """Join the spans of one database that overlap, and leave out the empty ones; the oldest first."""
    merged: list[Span] = []
    for span in sorted(spans, key=lambda each: (each["database"], each["after"])):
        if merged and merged[-1]["database"] == span["database"] and span["after"] <= merged[-1]["until"]:
            merged[-1]["until"] = max(merged[-1]["until"], span["until"])
        elif span["after"] < span["until"]:
            merged.append(span.copy())
    return sorted(merged, key=lambda each: each["after"])


def format_spans(spans: t.Iterable[Span]) -> list[str]:
    """Return a line for each span that has a whole second, from the first one to its exact end."""
    lines = [
        f"  {format_second(span['after'] + SECOND)} to {_format_end(span['until'])}  database {span['database'][:8]}"
        for span in merge(spans)
        if span["after"] // SECOND < span["until"] // SECOND
    ]
    return ["restore_until can be any time from", *lines] if lines else ["restore_until has no log that it could cut"]


def _format_end(ticks: int) -> str:
    """Format the end of a span exactly: with the fraction of its second, if it has one."""
    return format_time(ticks) if ticks % SECOND else format_second(ticks)
