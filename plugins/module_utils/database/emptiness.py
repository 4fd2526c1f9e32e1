# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells a log to which no client has written, as that of a new cluster that waits for its restore."""

from __future__ import annotations

import itertools
import re
import typing as t

from ..common import meter
from ..common.errors import FormatError
from .log import reader
from .log.records import Record, is_generated

if t.TYPE_CHECKING:
    from pathlib import Path

CANARY = b"eventstore.cluster-canary"  # the stream of this collection's own events
# Nodes need months to write so much by themselves, apart from their statistics. Up to 5.0, each node appends 50 MB of
# those a day, so the size of a log says nothing.
LONGEST_BYTES = 64 * 1024 * 1024
_RECENT_RECORDS = 100
_STATISTICS = re.compile(rb"\$stats-.+:\d+")  # the stream of one node


def is_of_client(event: Record) -> bool:
    """Tell whether a client wrote an event, and not a server, a projection or this collection.

    The metadata of a client's stream count, because a scavenge leaves nothing else of a deleted stream.
    """
    return not is_generated(event) and event.stream.removeprefix(b"$$") != CANARY


class Search:
    """Looks for a sign of clients in the parts of one log.

    An administrator's application can write to streams whose names begin with $. So can the servers, but they put a $
    before the type too, except in a few small events. Many events without it therefore count as a client's.
    """

    def __init__(self) -> None:
        self._doubtful_bytes = 0

    def shows_use(self, events: t.Iterable[Record]) -> bool:
        """Tell whether a client has written any of these events. The search ends at the first such event."""
        for event in events:
            meter.note_progress()
            if not (event.type.startswith(b"$") or _STATISTICS.fullmatch(event.stream)):
                self._doubtful_bytes += event.length
            if is_of_client(event) or self._doubtful_bytes > LONGEST_BYTES:
                return True
        return False


class Watch:
    """Follows a log that only grows, and reads each part of it once."""

    def __init__(self, db: Path) -> None:
        self._db, self._searched, self._is_empty = db, 0, True
        self._search = Search()

    def is_empty(self) -> bool:
        """Tell whether the log is still known to have no event of a client."""
        try:
            self._is_empty = self._is_empty and not self._search_new_part(reader.Log(self._db))
        except (FormatError, OSError):  # an encrypted log can have anything
            self._is_empty = False
        return self._is_empty

    def _search_new_part(self, log: reader.Log) -> bool:
        """Tell whether the log may have got an event of a client since the last search."""
        start, self._searched = self._searched, log.end
        if log.start or log.end < start:  # a part is in an archive, or the log was cut
            return True
        # A cluster in use may have been idle for its first weeks, so the end is the quicker place to look.
        recent = log.select_events(itertools.islice(log.walk_back(log.end), _RECENT_RECORDS))
        return any(map(is_of_client, recent)) or self._search.shows_use(log.read_events(start))


def is_empty(db: Path) -> bool:
    """Tell whether a log is known to have no event of a client, but only those of the servers and this collection."""
    return Watch(db).is_empty()
