# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses a backup of the repository, and the segments that continue it, from their names alone. Does no I/O."""

from __future__ import annotations

import contextlib
import re
import typing as t

from ....common.errors import Again, Playbook, Problem, Remedy, ServiceError
from ....database.backup_manifest import BackupName
from ....database.file_key import FileKey
from ....database.log.points import Point, format_second, format_time, read_time
from ....database.log.search import AMBIGUOUS
from ...repository import competition, segments
from ...repository.log_name import EPOCH_DIGITS, LogName
from ..choice.source_choice import NOT_IN_LOG

if t.TYPE_CHECKING:
    from ...repository.manifest import Manifest
    from ...repository.segments import Segment

UNCHANGED = "Nothing was changed"
LIST_BACKUPS = Remedy("To see what can be restored", Playbook("backups"))


class StoredLog(t.NamedTuple):
    """A backup and the ``segments`` that continue it, in order. ``beyond_gap``: the last of those that are cut off."""

    manifest: Manifest
    segments: t.Sequence[Segment] = ()
    beyond_gap: Segment | None = None

    @property
    def end(self) -> int:
        """The position at which the log ends."""
        return self.segments[-1].end if self.segments else self.manifest.backup.position

    @property
    def last_ticks(self) -> int:
        """The time of the last segment's last record, or without segments the time at which the backup was begun."""
        return self.segments[-1].ticks if self.segments else read_time(self.manifest.backup.time) or 0

    @property
    def last_upload_ticks(self) -> int:
        """The time up to which the repository has events of this branch, even if a gap cuts them off."""
        return self.beyond_gap.ticks if self.beyond_gap else self.last_ticks

    @property
    def name(self) -> str:
        """The value of backup_name that restores this log."""
        backup = self.manifest.backup
        if not self.segments:
            return backup.name
        time = max(backup.time, re.sub("[-:]", "", format_second(self.last_ticks)))
        return str(LogName(time, self.end, self.segments[-1].epoch_id[:EPOCH_DIGITS], backup.name))

    @property
    def stretch(self) -> competition.EpochRange:
        """The history and the epoch in which the uploads of this log end."""
        last = self.beyond_gap or (self.segments[-1] if self.segments else None)
        return competition.describe_segment(last) if last else competition.describe_backup(self.manifest)

    def list_epochs(self) -> dict[str, int]:
        """Return the positions of the backup's last epoch and of all later ones, by ID."""
        first = {self.manifest.epoch_id: self.manifest.backup.epoch} if self.manifest.epoch_id else {}
        return first | {segment.epoch_id: segment.epoch_position for segment in self.segments}

    def is_restored_at(self, position: int) -> bool:
        """Tell whether the epoch at this position of the log is the first after a restore or a promotion."""
        began = self.manifest.history_began
        for segment in self.segments:
            if segment.epoch_position == position:
                return segment.history_began > began
            if competition.has_own_records(segment):
                began = segment.history_began
        return False

    def keep_intact(self) -> StoredLog:
        """Return this log, or a shorter one with a gap at its first archived or damaged segment."""
        for number, segment in enumerate(self.segments):
            if not segment.is_intact:
                return StoredLog(self.manifest, self.segments[:number], self.beyond_gap or self.segments[-1])
        return self

    def cut(self, end: int) -> StoredLog:
        """Return this log up to a position, which must not be before the end of the backup."""
        if end <= self.manifest.backup.position:
            return StoredLog(self.manifest)
        kept = [each._replace(end=min(each.end, end)) for each in self.segments if each.start < end]
        while len(kept) > 1 and kept[-2].end == end:  # segments can overlap
            kept.pop()
        return StoredLog(self.manifest, kept)


def list_newest_logs(backups: t.Sequence[Manifest], listed: t.Sequence[Segment]) -> list[StoredLog]:
    """List the longest restorable log of each database in the repository. ``backups``: the oldest first.

    The database that was backed up or restored last comes first.
    """
    by_database: dict[str, list[Manifest]] = {}
    for manifest in list_usable(backups):
        by_database.setdefault(manifest.backup.database, []).append(manifest)
    logs: list[StoredLog] = []
    for database, own_backups in by_database.items():
        own = _select(listed, database)
        restored = max((segment.history_began for segment in own), default=0)
        replaced = (number for number, log in enumerate(logs) if log.last_upload_ticks < restored)
        logs.insert(next(replaced, len(logs)), _find_newest_log(own_backups, own))
    return logs


def list_usable(backups: t.Sequence[Manifest]) -> list[Manifest]:
    """List the copies of nodes whose log was not known to be corrupt, the newest first."""
    usable = []
    for manifest in reversed(backups):
        backup = manifest.backup
        if not (backup.cut_of or any(FileKey.parse(key).is_log for key in backup.corrupt)):
            usable.append(manifest)
    return usable


def list_witnesses(backups: t.Sequence[Manifest]) -> list[str]:
    """Name the backups that show the database as it was when they were made, so not those of a lagging node."""
    names = []
    longest: dict[tuple[str, str], int] = {}
    for backup in sorted((manifest.backup for manifest in backups), key=lambda backup: backup.time):
        log = (backup.database, backup.history)
        if not backup.is_empty and (not backup.database or backup.position >= longest.get(log, 0)):
            names.append(backup.name)
            longest[log] = backup.position
    return names


def _select(listed: t.Iterable[Segment], database: str) -> list[Segment]:
    """Return the segments of one database."""
    return [segment for segment in listed if segment.database == database]


def _find_newest_log(backups: t.Sequence[Manifest], own: t.Sequence[Segment]) -> StoredLog:
    """Return the longest log of one database's current branch. ``backups``: the newest first."""
    unreached = None
    while True:
        # A backup from before a restore can be uploaded after it.
        backups = sorted(_put_lagging_last(backups), key=lambda manifest: -manifest.history_began)
        tip = segments.find_tip(own)
        if tip is None:
            return StoredLog(backups[0], beyond_gap=unreached)
        if log := _find_log_towards(tip, backups, own):
            return log._replace(beyond_gap=unreached or log.beyond_gap)
        # No backup leads to this branch, as after a restore to a point before all of them. Try the history before it.
        unreached = unreached or tip
        own = [segment for segment in own if segment.history_began < tip.history_began]


def _find_log_towards(tip: Segment, backups: t.Sequence[Manifest], own: t.Sequence[Segment]) -> StoredLog | None:
    """Return the first log that reaches the last segment, else one that a gap ends; None if no backup leads there."""
    interrupted = []
    for manifest in backups:
        began = manifest.history_began
        if (began, manifest.epoch_number) > (tip.history_began, tip.epoch_number):  # made after the last segment
            return StoredLog(manifest)
        if not manifest.epoch_id and began >= tip.history_began and manifest.backup.position >= tip.end:
            return StoredLog(manifest)  # encrypted since the last segment
        if chain := segments.find_chain(manifest.backup.position, manifest.epoch_id, own, tip):
            if chain.is_complete:
                return StoredLog(manifest, chain.segments)
            interrupted.append(StoredLog(manifest, chain.segments, tip))
    return interrupted[0] if interrupted else None


def _put_lagging_last(backups: t.Sequence[Manifest]) -> list[Manifest]:
    """Move to the end each backup of a known epoch that ends before an earlier one. ``backups``: the newest first."""
    lagging, ends = set(), dict[tuple[int, str, int], int]()  # by epoch: how far it or a later one is known to go
    copies = (each for each in backups if not BackupName.parse(each.backup.name).is_imported)
    elected_last = {each.history_began: each for each in sorted(copies, key=lambda each: each.times.elected)}
    for manifest in reversed(backups):
        backup, epoch = manifest.backup, (manifest.history_began, manifest.epoch_id, manifest.epoch_number)
        if backup.position < ends.get(epoch, 0) or _is_outrun(manifest, elected_last.get(epoch[0], manifest)):
            lagging.add(backup.name)
        elif manifest.epoch_id and not BackupName.parse(backup.name).is_imported:
            ends[epoch] = backup.position
            for (history, epoch_id, number), end in ends.items():
                if history == epoch[0] and number < manifest.epoch_number:
                    ends[history, epoch_id, number] = max(end, backup.position)
    return sorted(backups, key=lambda manifest: manifest.backup.name in lagging)


def _is_outrun(manifest: Manifest, other: Manifest) -> bool:
    """Tell whether a backup of the same history has a later epoch, which began after this one's last record."""
    return manifest.epoch_number < other.epoch_number and 0 < manifest.times.ended < other.times.elected


def report_gap(log: StoredLog) -> Problem | None:
    """Return the problem of a log that missing segments keep from reaching the last upload; None if it does."""
    if log.beyond_gap is None:
        return None
    text = (
        f"the repository lacks the log after position {log.end}, although it has later events, until "
        f"{format_time(log.beyond_gap.ticks)}. The latest time that can be restored is {format_time(log.last_ticks)}"
    )
    return Problem("backup-missing", text, UNCHANGED, remedies=[suggest_log(log)])


def suggest_log(log: StoredLog) -> Remedy:
    """Return the command that restores a log in place of a later point that cannot be reached."""
    return suggest_name(log.name, log.last_ticks)


def suggest_name(name: str, last_ticks: int) -> Remedy:
    """Do ``suggest_log`` for the name of a log and the time of its last record."""
    again = Again({"backup_name": name}, without="restore_until")
    return Remedy(f"To restore up to {format_time(last_ticks)}", again, discards="later events")


def repeat_with(log: StoredLog) -> Again:
    """Return the refused command with the name of a log, which has its end, in place of a point."""
    return Again({"backup_name": log.name}, without="restore_until")


def follow_name(name: LogName, manifest: Manifest, own: t.Sequence[Segment]) -> StoredLog:
    """Return the backup and the segments that a backup_name stands for; raise ServiceError if segments are missing."""
    position = manifest.backup.position
    for tip in own:
        if tip.epoch_id.startswith(name.epoch) and tip.start < name.end <= tip.end and position < name.end:
            chain = segments.find_chain(position, manifest.epoch_id, own, tip)
            if chain and chain.is_complete:
                return StoredLog(manifest, chain.segments).cut(name.end)
    text = f"the repository lacks segments between backup {name.backup} and position {name.end}"
    raise ServiceError.of(Problem("backup-missing", text, UNCHANGED, remedies=[LIST_BACKUPS]))


def find_same_log(name: str, backups: t.Sequence[Manifest], listed: t.Sequence[Segment]) -> StoredLog | None:
    """Return the events of a named backup or log as an earlier backup and its segments; None if none leads there."""
    base = next((each for each in backups if each.backup.name == LogName.find_backup(name)), None)
    if base is None or not base.epoch_id:
        return None
    wanted = LogName.parse(name) or LogName(base.backup.time, base.backup.position, base.epoch_id, name)
    own = _select(listed, base.backup.database)
    for manifest in list_usable(backups):
        if manifest.backup.database == base.backup.database and manifest.backup.position < base.backup.position:
            with contextlib.suppress(ServiceError):  # its segments have a gap, so the next one is tried
                return follow_name(wanted, manifest, own)
    return None


def list_logs_through(point: Point, backups: t.Sequence[Manifest], listed: t.Sequence[Segment]) -> list[StoredLog]:
    """List the logs that end with the segment that holds a point, the one with the newest backup first.

    A time means the database as it was then. A position refers to the current branch of the newest database.
    """
    usable = list_usable(backups)
    tip = _find_segment_of_time(point, usable, listed) if point.is_time else _find_current_tip(backups, listed)
    if tip is None:
        return []
    own, logs = _select(listed, tip.database), []
    for manifest in usable:
        if manifest.backup.database == tip.database:
            chain = segments.find_chain(manifest.backup.position, manifest.epoch_id, own, tip)
            if chain and (log := _end_with_point(StoredLog(manifest, chain.segments), point)):
                logs.append(log)
    return logs


def _find_segment_of_time(point: Point, backups: t.Iterable[Manifest], listed: t.Sequence[Segment]) -> Segment | None:
    """Return the first segment with a record at or after a time, in a database that has a backup."""
    listed = _list_without_old_sites(point, listed)
    databases = {manifest.backup.database for manifest in backups}
    later = [each for each in listed if each.ticks >= point.value and each.database in databases]
    first = min(later, key=lambda each: each.ticks, default=None)
    if first is None:
        return None
    # A log that has gone on beside a later restore, as production does beside a rehearsal, knows that time best.
    running = [each for each in later if each.database == first.database and each.history_began < point.value]
    first = min(running, key=lambda each: each.ticks, default=first)
    for each in listed:
        is_same_branch = competition.identify_history(each) == competition.identify_history(first)
        if is_same_branch and each.start >= first.end and each.ticks < point.value:
            raise report_clock_step(point)
    return first


def report_clock_step(point: Point) -> ServiceError:
    """Return the error for a time that the segments of a log pass twice."""
    text = f"the clock has stepped back, so the log passes {point} more than once"
    return ServiceError(text, where="restore_until", hint="Give a position instead", codes=[AMBIGUOUS])


def list_following(log: StoredLog, listed: t.Iterable[Segment]) -> list[Segment]:
    """List the segments that continue a log in the history of its last one."""
    last = log.segments[-1]
    own = [each for each in listed if competition.identify_history(each) == competition.identify_history(last)]
    chain = segments.find_chain(log.end, last.epoch_id, own)
    return chain.segments if chain else []


def _list_without_old_sites(point: Point, listed: t.Sequence[Segment]) -> list[Segment]:
    """Return the segments without those that a history wrote after a later one had taken over, before a time."""
    listed = [each for each in listed if not competition.is_given_up(each)]
    takeovers: dict[str, Segment] = {}  # by database: the first segment written in the last history before that time
    for each in sorted(listed, key=lambda each: (each.history_began, -each.ticks)):
        if competition.has_own_records(each) and each.ticks < point.value:
            takeovers[each.database] = each
    kept = []
    for each in listed:
        takeover = takeovers.get(each.database, each)
        if each.history_began >= takeover.history_began or each.ticks < takeover.ticks:
            kept.append(each)
    return kept


def _find_current_tip(backups: t.Sequence[Manifest], listed: t.Sequence[Segment]) -> Segment | None:
    """Return the last segment of the database that was backed up last. One with events comes before an empty one."""
    newest = min(list_newest_logs(backups, listed), key=lambda log: log.manifest.backup.is_empty, default=None)
    return segments.find_tip(_select(listed, newest.manifest.backup.database)) if newest else None


def _end_with_point(log: StoredLog, point: Point) -> StoredLog | None:
    """Return a log up to the end of its first segment that reaches a point; None if none does."""
    if not point.is_time and point.value < log.manifest.backup.position:
        return None
    for segment in log.segments:
        if (segment.ticks if point.is_time else segment.end) >= point.value:
            return log.cut(segment.end)
    return None


def has_other_events_before(point: Point, log: StoredLog, position: int, listed: t.Iterable[Segment]) -> bool:
    """Tell whether the database had, at a time, another log than this one, which a restore has since replaced.

    ``position``: where the log passes that time.
    """
    own = _list_without_old_sites(point, _select(listed, log.manifest.backup.database))
    earlier = [each for each in own if each.ticks < point.value]
    last = max(earlier, key=lambda each: each.ticks, default=None)
    if not point.is_time or last is None:
        return False
    # A history's first segment can only complete a chunk, and then has the time of a record from before that history.
    written = [each for each in log.segments if competition.has_own_records(each) or each.epoch_id == last.epoch_id]
    histories = [each.history_began for each in written if each.start < position]
    began = max([log.manifest.history_began, *histories])
    return last.end > position or (began < last.history_began and competition.has_own_records(last))


def report_missing_point(point: Point, newest: StoredLog | None) -> Problem:
    """Return the problem of a point that no log of the repository reaches. ``newest``: the log that latest means."""
    text = f"no backup and segments of the repository lead to {point}"
    if newest and (gap := report_gap(newest)):
        return Problem(NOT_IN_LOG, f"{text}: {gap.text}", "", remedies=gap.remedies)
    if newest and point.value > (newest.last_ticks if point.is_time else newest.end):
        text += f". The latest time that can be restored is {format_time(newest.last_ticks)}"
        return Problem(NOT_IN_LOG, text, "", remedies=[suggest_log(newest)])
    return Problem(NOT_IN_LOG, text, "", remedies=[LIST_BACKUPS])
