# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the logs of the repository that have events which one log lacks, so that no restore hides them.

Such a log either continues that one, or a restore has abandoned it. A restored node writes and uploads records at its
start, so times alone would make the shorter log look complete. Positions in the tree of epochs decide instead.
"""

from __future__ import annotations

import contextlib
import typing as t

from ....common.errors import Again, CorruptionError, FormatError, Playbook, StorageError
from ....database.emptiness import is_of_client
from ....database.lineage import History
from ....database.log import records
from ....database.log.messages import format_event
from ....database.log.points import format_time
from ....database.log.summary import describe_event
from ...repository import segment_file, segments
from ...repository.competition import EpochRange
from ...repository.manifest import Manifest
from ...repository.rclone import make_scratch
from ...repository.segments import Segment
from ...repository.survey import Survey
from ..choice.undo import advise_restore
from . import stored_logs
from .stored_logs import StoredLog

_READ_SEGMENTS, _READ_BYTES = 32, 16 * 1024 * 1024  # at most, to find the last event of a log


class _OfVersion(t.TypedDict, total=False):
    version: str  # of the server that wrote its end


class OtherLog(_OfVersion):
    """A log with records that another one lacks."""

    name: str  # for backup_name; empty if missing or corrupt files keep these records from being restored
    until: str  # the time of its last record
    event: str  # its last event of a client; empty if that was not found, so it may have only the server's records
    has_all: bool  # it is known to have all events of clients that the other log has
    is_given_up: bool  # by claim_repository


def describe(other: OtherLog) -> str:
    """Say what a log has, after the words "The repository has"."""
    kind = "later" if other["has_all"] else "other"
    text = f"{kind} records of this database, up to {other['until']}"
    if other["event"]:
        text = f"{kind} events of this database, up to {other['event']}"
    return f"{text}, in a log that was given up with claim_repository" if other["is_given_up"] else text


def format_line(
    other: OtherLog, command: t.Callable[[dict[str, str]], Playbook | Again], discards: str = "", running: str = ""
) -> str:
    """Name a log and the command that gets it. ``command`` makes that from the variables which select the log.

    ``running``: the version of the nodes, if they are to get the log.
    """
    if not other["name"]:
        return f"The repository has {describe(other)}, but no intact backup and segments lead to them."
    purpose = "To get them too" if other["has_all"] else "To get that log instead"
    remedy = advise_restore(
        purpose, command({"backup_name": other["name"]}), discards, running, other.get("version", "")
    )
    return f"The repository has {describe(other)}. {remedy}"


class _Search(t.NamedTuple):
    """The last ``event`` of a client in a part of a log. ``has_none``: all of that part was read in vain.

    ``version``: of the server that uploaded the last segment; empty if none was read.
    """

    event: records.Record | None = None
    has_none: bool = False
    version: str = ""


class Branches:
    """The logs of one database in the repository, as seen from one of them."""

    def __init__(self, survey: Survey, log: StoredLog) -> None:
        """Read nothing yet."""
        self._survey, self._own, self._database = survey, _find_end(log), log.manifest.backup.database
        self._backups = [each for each in survey.backups if each.backup.database == self._database]
        self._stretches = [each for each in survey.list_stretches() if each.database == self._database]
        by_start = sorted(self._list_segments(), key=lambda each: -each.start)
        self._first_segments = {each.epoch_id: each for each in by_start}

    def name_last_event(self) -> str:
        """Name the last event of a client in this log; empty if its last segments have none."""
        return _name(self._search(self._own, 0).event)

    def list_others(self, last_event_time: int = 0) -> list[OtherLog]:
        """List the logs that may have events which this one lacks, the newest history first.

        ``last_event_time``: of this log's last event of a client, if the caller has read it.
        """
        own, found, named = self._own, list[OtherLog](), list[EpochRange]()

        def is_covered(end: EpochRange) -> bool:
            """Tell whether this log, or one that is already listed, has all that leads to an end."""
            return self._contains(own, end, last_event_time or own.last) or any(self._contains(it, end) for it in named)

        for tip in self._list_tips():
            if is_covered(tip):
                continue
            log = self._find_log(tip)
            end = _find_end(log) if log else own
            if log and not is_covered(end) and (other := self._compare(end, log.name)):
                found.append({**other, "version": other["version"] or log.manifest.backup.version})
                if not other["is_given_up"]:
                    named.append(end)
            if not self._contains(end, tip) and (beyond_gap := self._compare(tip, "")):
                found.append(beyond_gap)
        return found

    def _list_segments(self) -> list[Segment]:
        """List the segments and placeholders of the database, also archived and damaged ones."""
        return [each for each in self._survey.segment_list.segments if each.database == self._database]

    def _list_tips(self) -> list[EpochRange]:
        """List the end of each history, and of each second log in one history, the highest rank first."""
        last_of_history = {each.history: each for each in self._stretches}
        rivals = [each.stretch for each in self._survey.list_rivals(self._own)]
        return [each for each in reversed(self._stretches) if last_of_history[each.history] == each or each in rivals]

    def _find_log(self, tip: EpochRange) -> StoredLog | None:
        """Return the longest log that leads towards a tip; None if it has no usable backup."""
        survey, rank = self._survey, (tip.history_began, tip.epoch_number)

        def may_lead_there(part: Segment | Manifest) -> bool:
            """Tell whether a segment or a backup is of the tip's epoch, or ranks below it."""
            is_same = (part.history_began, part.epoch_id) == (tip.history_began, tip.epoch_id)
            return is_same or (part.history_began, part.epoch_number) < rank

        backups = [each for each in self._backups if may_lead_there(each) and each.backup.name not in survey.left_out]
        while logs := stored_logs.list_newest_logs(backups, list(filter(may_lead_there, self._list_segments()))):
            if survey.with_archived:  # a restore only names it, and the restore of that name checks its files
                return logs[0]
            if not survey.segment_list.open_range(self._database, logs[0].manifest.backup.position, logs[0].end):
                return logs[0].keep_intact()
        return None

    def _compare(self, end: EpochRange, name: str) -> OtherLog | None:
        """Describe the log with this end; None if it is known to add only records of the server."""
        shared = self._find_shared(self._own, end) or 0
        search = self._search(end, shared)
        if search.has_none:
            return None
        return OtherLog(
            name=name,
            until=format_time(end.last),
            event=_name(search.event),
            has_all=self._contains(end, self._own) or self._search(self._own, shared).has_none,
            is_given_up=self._survey.claims.newest.demotes(*end.key),
            version=search.version,
        )

    def _trace(self, end: EpochRange) -> dict[str, int]:
        """Map each epoch that is known to lead to an end to the position at which that log leaves it."""
        ends, epoch_id, position = dict[str, int](), end.epoch_id, end.end
        while epoch_id not in ("", segments.NO_EPOCH) and epoch_id not in ends:
            ends[epoch_id] = position
            if first := self._first_segments.get(epoch_id):
                epoch_id, position = first.previous_id, min(position, first.fork)
        return ends

    def _find_shared(self, one: EpochRange, other: EpochRange) -> int | None:
        """Return the position up to which two logs are equal; None if no segments connect their epochs."""
        ours, theirs = self._trace(one), self._trace(other)
        return max((min(ours[epoch], theirs[epoch]) for epoch in ours.keys() & theirs.keys()), default=None)

    def _contains(self, one: EpochRange, other: EpochRange, last_event_time: int = 0) -> bool:
        """Tell whether one log has all records of another. ``last_event_time``: of the first one, if it is known."""
        if (shared := self._find_shared(one, other)) is not None:
            return shared >= other.end
        if other.rank > one.rank:
            return False
        if other.history == one.history:
            return other.end <= one.end and other.last <= one.last
        # Backups alone say only where a restore has cut a log, and not which log that was.
        later = [each for each in self._stretches if other.history < each.history < one.history]
        for fork in map(self._find_fork, (one, *reversed(later))):
            if fork <= other.end:
                return fork == other.end
        return other.last <= last_event_time

    def _find_fork(self, end: EpochRange) -> int:
        """Return where the restore before an end has cut the log, or else where its first known epoch begins."""
        for manifest in self._backups:
            if manifest.history_began == end.history_began and (fork := History.parse(manifest.backup.history).fork):
                return fork
        return min((each.start for each in self._stretches if each.history == end.history), default=end.start)

    def _search(self, end: EpochRange, start: int) -> _Search:
        """Look for an event of a client in the last segments of a log, back to a position."""
        tail = self._list_tail(end, start)
        unreadable = (OSError, CorruptionError, FormatError, StorageError)
        with contextlib.suppress(*unreadable), make_scratch() as scratch:  # the log may then have any event
            self._survey.repository.download_readable([each.path for each in tail], scratch)
            version = ""
            for segment in tail:
                content = segment_file.read(scratch / segment.path)
                version = version or content.version
                if event := _find_last_event(content, start, segment.end):
                    return _Search(event, version=version)
            return _Search(has_none=(tail[-1].start if tail else end.end) <= start, version=version)
        return _Search()

    def _list_tail(self, end: EpochRange, start: int) -> list[Segment]:
        """List the segments that lead back from an end towards a position without a gap, up to the limits."""
        epochs, position, size = self._trace(end), end.end, 0
        tail: list[Segment] = []
        for segment in sorted(self._list_segments(), key=lambda each: -each.start):
            is_next = segment.start < position <= min(segment.end, epochs.get(segment.epoch_id, 0))
            if is_next and segment.is_intact and not segment.is_placeholder:
                size += segment.size
                if position <= start or size > _READ_BYTES or len(tail) == _READ_SEGMENTS:
                    break
                tail.append(segment._replace(end=position))
                position = segment.start
        return tail


def _find_end(log: StoredLog) -> EpochRange:
    """Return the stretch in which a restore of a log ends, which is before any gap."""
    return log._replace(beyond_gap=None).stretch


def _find_last_event(content: segment_file.Content, start: int, end: int) -> records.Record | None:
    """Return the last event of a client between two positions, among the records of a segment."""
    in_range = (event for event in content.read_events_back() if start <= event.position < end)
    return next(filter(is_of_client, in_range), None)


def _name(event: records.Record | None) -> str:
    """Name an event for the operator; empty for None."""
    return format_event(describe_event(event)) if event else ""
