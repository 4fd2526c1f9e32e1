# SPDX-License-Identifier: GPL-3.0-or-later
"""Search the log for appends that versions before 25.1 cannot read: to several streams at once, or with properties."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ...common import meter
from ...common.dry_runs import read_only
from ...common.errors import EventStoreError
from ...common.untrusted_input import make_printable
from ...database.log.points import format_second
from ...database.log.reader import WINDOW_BYTES, Log
from ...database.log.records import COMMITTED, PROPERTIES, Record


class Search(t.NamedTuple):
    """The first event of each kind, or an empty string. ``unknown``: why the log may have others.

    ``end``: the position from which a later search can continue.
    """

    several_streams: str = ""
    properties: str = ""
    unknown: str = ""
    end: int = 0

    @property
    def has_found(self) -> bool:
        return bool(self.several_streams or self.properties)


@read_only
def find_new_appends(directory: Path, start: int) -> Search:
    """Read the log of a node from ``start`` on, up to the end of the first such append."""
    try:
        log = Log(directory)
        if not log.start <= start <= log.end:
            return Search(unknown=f"the log in {directory} does not have position {start}")
        with meter.step("reading the log since the upgrade began", log.end - start, read_only=True):
            found = _search(log, start)
    except (EventStoreError, OSError) as error:
        return Search(unknown=str(error))
    if not found.has_found and any(chunk.is_scavenged and chunk.end > start for chunk in log.chunks):
        return Search(unknown="a scavenge may have removed events that other nodes still have")
    return found


def _search(log: Log, start: int) -> Search:
    first: Record | None = None  # of the current append
    several_streams = properties = ""
    counted = start
    for record in log.walk(start):
        if not record.flags & COMMITTED:
            continue
        if first is None or record.transaction != first.transaction:
            if several_streams or properties:
                break
            first = record
        if record.stream != first.stream and not several_streams:
            several_streams = _name_event(first)
        if record.flags & PROPERTIES and not properties:
            properties = _name_event(record)
        if record.position - counted > WINDOW_BYTES:
            meter.advance(record.position - counted)
            counted = record.position
    return Search(several_streams, properties, end=first.position if first else start)


def _name_event(record: Record) -> str:
    stream = make_printable(record.stream.decode("utf-8", "replace"))
    return f"{record.number}@{stream} of {format_second(record.time)}"
