# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the result of the last check of a node's event numbers, so that a scavenge need not read the log again.

Only a leader with the stream existence filter misnumbers events. So if no node had the filter, the result also holds
for all later events. The note is tied to the history marker and to the inodes of the chunks. It is therefore void when
a restore, a repair or anything else but our own scavenge has replaced one of them.
"""

from __future__ import annotations

import contextlib
import hashlib
import time
import typing as t
from pathlib import Path

from ...common.dry_runs import read_only
from ...common.errors import FormatError
from ...common.untrusted_input import parse_json
from .. import history_marker
from ..data_directory import CHECKED_NUMBERS
from ..log.reader import Log
from . import last_verification
from .event_numbers import Numbering
from .structure import STREAM_FILTER


class Checked(t.NamedTuple):
    """A log that was read up to ``position``, in ``epoch``. ``files``: a digest of the files that have this part.

    ``filter_time``: when the node's own filter was last written, or 0. ``last``: the position of the last misnumbered
    event, or -1. ``is_lasting``: no node had the filter, so that later events need no check.
    """

    position: int
    epoch: str
    files: str
    filter_time: int
    last: int = -1
    is_lasting: bool = False

    def covers(self, now: Checked) -> bool:
        """Tell whether the result holds for the log as it is now, provided that no node has the filter now.

        Each election begins an epoch, so the leader of an unchanged epoch has not had the filter meanwhile either.
        """
        return self.filter_time == now.filter_time and (self.is_lasting or self.epoch == now.epoch)


def describe(db: Path, index: Path) -> Checked | None:
    """Describe a log before it is read; None if it cannot be opened."""
    with contextlib.suppress(FormatError, OSError):  # the check reports that
        log, filter_time = Log(db), 0
        with contextlib.suppress(FileNotFoundError):
            filter_time = (index / STREAM_FILTER).stat().st_mtime_ns
        return Checked(log.end, log.epochs[-1].id if log.epochs else "", _digest_files(db, log.end), filter_time)
    return None


def parse(content: bytes) -> Checked | None:
    """Parse a note; None if it is damaged or of another format."""
    with contextlib.suppress(FormatError, KeyError, OverflowError, TypeError, ValueError):
        note = parse_json(content)
        if note["format"] == last_verification.FORMAT:
            place = (int(note["position"]), str(note["epoch"]), str(note["files"]), int(note["filter_time"]))
            return Checked(*place, last=int(note["last"]), is_lasting=note["is_lasting"] is True)
    return None


def read(db: Path) -> Checked | None:
    """Return the result of the last check; None if there is none, or the files that it has read were replaced."""
    with contextlib.suppress(FormatError, OSError):  # an unreadable note proves nothing
        stored = parse(last_verification.read_note(db, CHECKED_NUMBERS))
        if stored and stored.files == _digest_files(db, stored.position):
            return stored
    return None


@read_only
def has_passed(db: Path, *, accepted: int, within_s: float) -> bool:
    """Tell whether a node was verified so recently, without faults, and has no misnumbered event after ``accepted``."""
    checked, verified = read(db), last_verification.read(db)
    is_recent = time.time() - verified.time <= within_s
    return bool(checked and checked.last <= accepted and is_recent and not verified.faults)


def write(db: Path, checked: Checked) -> None:
    """Replace the note, unless the disk refuses."""
    with contextlib.suppress(OSError):  # a scavenge matters most when the disk is full
        last_verification.write_note(db, CHECKED_NUMBERS, checked._asdict())


def store(db: Path, begun: Checked | None, found: Numbering, *, is_lasting: bool) -> None:
    """Store what a check has ``found``, if it has read everything. ``begun``: the log before that check."""
    if begun and found.is_whole:
        write(db, begun._replace(last=found.last if found.count else found.last_accepted, is_lasting=is_lasting))


def note_filter(directories: t.Sequence[str], *, check: bool) -> None:
    """Record for these nodes that a node of their cluster has the filter, so that later events need a check again."""
    for db in map(Path, () if check else directories):
        stored = parse(last_verification.read_note(db, CHECKED_NUMBERS))
        if stored and stored.is_lasting:
            last_verification.write_note(db, CHECKED_NUMBERS, stored._replace(is_lasting=False)._asdict())


@contextlib.contextmanager
def keep_note(db: Path) -> t.Iterator[None]:
    """Keep the note valid over a scavenge, which replaces chunks and adds no event to them."""
    stored = read(db)
    try:
        yield
    finally:
        with contextlib.suppress(FormatError, OSError):  # the next scavenge then reads the log
            now = parse(last_verification.read_note(db, CHECKED_NUMBERS))  # playbook site may have changed it
            if stored and now and now.files == stored.files:
                write(db, now._replace(files=_digest_files(db, now.position)))


def _digest_files(db: Path, position: int) -> str:
    """Compute a digest of the history marker, and of the names and inodes of the chunks up to a position."""
    log, mark = Log(db, until=position), history_marker.read_mark(str(db))
    files = [f"{chunk.name} {chunk.path.stat().st_ino}" for chunk in log.chunks]
    return hashlib.sha256("\n".join([mark.token if mark else "", str(log.end), *files]).encode()).hexdigest()


@read_only
def has_filter(indexes: t.Sequence[str]) -> bool:
    """Tell whether one of these index directories has the file of the stream existence filter."""
    return any(Path(index, STREAM_FILTER).exists() for index in indexes)
