# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the events of a log whose number is not above the previous one of their stream. The node may run.

A leader that takes a stream for absent writes them (``config/stream_filter.py``). They are in every copy of the log, so
they are no corruption of a file. ``checked_numbers.py`` stores the result for the next scavenge.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import tempfile
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ...common import meter
from ...common.errors import FormatError, StorageError
from ..chunk_files import Chunk
from ..findings import suppress_faults
from ..identity import HEADER_BYTES
from ..log import page_cache
from ..log.reader import WINDOW_BYTES, Log
from ..log.records import Record
from . import background
from .stream_ranges import StreamRanges

CODE, ACCEPT = "events-misnumbered", "accept_misnumbered"
LISTED_EVENTS = 1000
LONGEST_NAME = 1000
_ATTEMPTS = 3  # to open the log while a scavenge renames its files


class Misnumbered(t.NamedTuple):
    """An event with a ``number`` that is not above the ``previous`` one of its stream."""

    position: int
    stream: str
    number: int
    previous: int


@dataclass
class Numbering:
    """What a log has: ``count`` such events up to the position ``last``, and so many more that are ``accepted``.

    ``events``: at most LISTED_EVENTS of them. If there are more, the ``file`` on the host has all.
    ``last_accepted``: the position of the last accepted one, or -1.
    ``notes``: what could not be read. ``failure``: why the check has ended early, if it has.
    """

    events: list[Misnumbered] = field(default_factory=list)
    count: int = 0
    last: int = 0
    accepted: int = 0
    file: str = ""
    notes: list[str] = field(default_factory=list)
    failure: str = ""
    last_accepted: int = field(default=-1, compare=False)
    is_encrypted: bool = field(default=False, compare=False)

    @property
    def is_whole(self) -> bool:
        """True if every event of the log was read."""
        return not (self.notes or self.failure or self.is_encrypted)


def check(
    db: Path, temporary: str, *, accepted: int = -1, rate: int = 0, follow: t.Callable[[], None] | None = None
) -> Numbering:
    """Read a whole log, at most ``rate`` MiB a second. Events up to the position ``accepted`` are only counted.

    ``temporary``: a directory for temporary files. Those without a name go to ``db`` instead, if that has more room.
    ``follow`` is called repeatedly. With it, the events that are written meanwhile are read too.
    """
    found, reader = Numbering(), background.Reader(rate)
    try:
        with contextlib.ExitStack() as stack:
            _Check(_open(db), found, accepted, temporary, stack).run(reader, follow)
    except FormatError as error:
        found.notes.append(f"not verified: the event numbers, as the log cannot be read: {error.problem}")
    except (OSError, StorageError) as error:  # the checksums are still worth verifying
        found.failure = str(error)
    found.events.sort()
    return found


def _open(db: Path, until: int | None = None) -> Log:
    for _attempt in range(_ATTEMPTS - 1):
        with suppress_faults():
            return Log(db, until=until)
    return Log(db, until=until)


def _list_files(log: Log, end: int) -> list[str]:
    return [chunk.name for chunk in log.chunks if chunk.start < end]


class _Check:
    """One reading of a log, up to where it ended at the beginning."""

    def __init__(self, log: Log, found: Numbering, accepted: int, temporary: str, stack: contextlib.ExitStack) -> None:
        self._log, self._found, self._accepted, self._temporary, self._stack = log, found, accepted, temporary, stack
        usable = [path for path in (temporary, str(log.directory)) if os.access(path, os.W_OK)]
        roomiest = max(usable, key=lambda path: shutil.disk_usage(path).free, default=str(log.directory))
        self._ranges = stack.enter_context(contextlib.closing(StreamRanges(roomiest, self._report)))
        self._list: t.IO[str] | None = None
        self._read_to = log.start

    def run(self, reader: background.Reader, follow: t.Callable[[], None] | None) -> None:
        """Compare all numbers."""
        log = self._log
        total = sum(min(chunk.size, HEADER_BYTES + log.end - chunk.start) for chunk in log.chunks)
        with meter.step("checking event numbers", total, read_only=True):
            self._ranges.add(self._read_events(reader, follow))
            if follow and self._found.is_whole:
                self._read_to, self._log = log.end, _open(log.directory)
                self._ranges.add(self._read_events(reader, follow))
        self._ranges.finish()

    def _read_events(self, reader: background.Reader, follow: t.Callable[[], None] | None) -> t.Iterator[Record]:
        """Yield all events, also from files that a scavenge replaces. A corrupt chunk ends at its first bad record."""
        unread = 0
        while self._read_to < self._log.end and (chunk := self._log.find_chunk(self._read_to)):
            log, is_read = self._log, chunk.is_encrypted  # of which the verification of the files tells
            self._found.is_encrypted |= chunk.is_encrypted
            if not is_read:
                with suppress_faults():
                    for low, high in page_cache.spare_cache(log, self._divide(chunk)):
                        if follow:
                            follow()
                        yield from log.select_events(self._follow(log.walk(low, high), reader))
                    is_read = True
            if not is_read:
                self._log = _open(log.directory, log.end)
                if _list_files(log, chunk.end) != _list_files(self._log, chunk.end):
                    continue
                unread += 1
            self._read_to = chunk.end
        if unread:
            self._found.notes.append(f"not verified: the event numbers in unreadable chunks ({unread})")

    def _divide(self, chunk: Chunk) -> list[tuple[int, int]]:
        """Divide the rest of a chunk into ranges. A last, empty one behind the log ends its stay in the page cache."""
        end, behind = min(chunk.end, self._log.end), self._log.end + 1
        windows = [(low, min(low + WINDOW_BYTES, end)) for low in range(self._read_to, end, WINDOW_BYTES)]
        return [*windows, (behind, behind)]

    def _follow(self, walked: t.Iterable[Record], reader: background.Reader) -> t.Iterator[Record]:
        """Pass on records. Note how far they go, so that none is passed twice, and keep to the rate limit."""
        length = 0
        for record in walked:
            self._read_to = record.position + record.length
            length += record.length
            yield record
        reader.limit_rate(length)

    def _read_stream(self, position: int) -> str | None:
        """Return the stream of the event at a position; None if a scavenge has removed that event meanwhile."""
        try:
            record = self._log.find_next(position)
        except FormatError:
            self._log = _open(self._log.directory, self._log.end)
            record = self._log.find_next(position)
        return record.stream.decode(errors="replace") if record and record.position == position else None

    def _report(self, position: int, number: int, previous: int) -> None:
        found = self._found
        if position <= self._accepted:
            found.accepted, found.last_accepted = found.accepted + 1, max(found.last_accepted, position)
            return
        stream = self._read_stream(position)
        if stream is None:
            return
        event = Misnumbered(position, stream[:LONGEST_NAME], number, previous)
        found.count, found.last = found.count + 1, max(found.last, position)
        if len(found.events) < LISTED_EVENTS:
            found.events.append(event)
        else:
            self._write(event)

    def _write(self, event: Misnumbered) -> None:
        """Add an event to the file that lists all. The first call creates it, with the events so far."""
        events = [event]
        if self._list is None:
            descriptor, self._found.file = tempfile.mkstemp(".jsonl", "eventstore-misnumbered-", self._temporary)
            self._list = self._stack.enter_context(open(descriptor, "w", encoding="utf-8"))  # noqa: SIM115
            events = [*self._found.events, event]
        self._list.writelines(f"{json.dumps(each._asdict())}\n" for each in events)
