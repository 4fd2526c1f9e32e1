# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides what may be deleted from a repository. Reads neither the storage nor a clock.

A *base* is an intact backup that is at least ``keep_days`` old. Every time since then can be restored from it and from
what was uploaded later, so the earlier backups and segments that it replaces may go. Nothing else expires.
"""

from __future__ import annotations

import statistics
import typing as t
from dataclasses import replace

from ...database.backup_manifest import BackupName
from ...database.lineage import History
from ...database.log.points import SECOND, read_time
from ..backup.retention import is_replaced

if t.TYPE_CHECKING:
    from .inventory import Inventory, StoredBackup
    from .segments import Segment

DAY = 86400 * SECOND
# An upload is taken for dead after so many later backups, if one of them is a day old.
BACKUPS_AFTER_DEAD_UPLOAD = 3
_INTERVALS_IN_JUMP = 4
# Among a few backups, most intervals can be jumps of the clock.
_LONGEST_SCHEDULE = 31 * DAY


class Plan(t.NamedTuple):
    """The names of the backups and the paths of the segments that may be deleted.

    ``overdue``: the backups that stay although a later one of their log is old enough, because that one cannot be
    relied on.
    """

    backups: list[str]
    segments: list[str]
    overdue: list[str]


def measure_ages(backups: t.Sequence[StoredBackup]) -> list[int]:
    """Return the age of each backup at the time of the last upload, in ticks. If in doubt, the age is too low.

    The age is the sum of the intervals between the later backups. No interval counts for more than the usual one, or a
    day. One that is many times as long counts for nothing, because it looks the same as a jump of the clock.
    """
    stated = [read_time(each.backup.time) or 0 for each in backups]
    times = list(stated)
    for number in reversed(range(len(times) - 1)):
        times[number] = min(times[number], times[number + 1])  # the time cannot go back
    intervals = [later - earlier for earlier, later in zip(times, times[1:])]
    usual = statistics.median_low(intervals) if len(intervals) > 1 else DAY
    longest = usual if DAY < usual <= _LONGEST_SCHEDULE else DAY
    ages = [0] * len(times)
    for number in reversed(range(len(intervals))):
        is_jump = intervals[number] > _INTERVALS_IN_JUMP * longest
        ages[number] = ages[number + 1] + (0 if is_jump else min(intervals[number], longest))
    # A backup that has overtaken a slower upload is younger than that one.
    return [max(0, age - (own - time)) for age, own, time in zip(ages, stated, times)]


def plan_expiry(
    inventory: Inventory, segments: t.Sequence[Segment], keep_days: int, given_up: t.Container[str] = ()
) -> Plan:
    """Return the backups and segments that may be deleted: none if a manifest is unknown.

    ``given_up``: the backups of a rehearsal, by a claim. They stay, and neither keep nor replace anything.

    Example: the backups of Monday to Friday end at the positions 100, 200, 300, 400 and 500, and ``keep_days`` is 2.
    Going back from Friday, Wednesday's is the first that is old enough, and becomes a base. The backups of Monday and
    Tuesday may go, and so may the segments that end before 300. If Wednesday's is corrupt, Tuesday's becomes the base
    and is listed as overdue. Only Monday's may then go, and the segments that end before 200.
    """
    plan = Plan([], [], [])
    if inventory.unreadable or inventory.vanished:
        return plan
    lasting = inventory.find_lasting_contents()
    by_epoch = {segment.epoch_id: segment for segment in segments}
    backups = _tell_encrypted_databases_apart(
        _list_without_imports(it for it in inventory.backups if it.name not in given_up)
    )
    kept: list[StoredBackup] = []
    old: list[StoredBackup] = []
    bases: list[StoredBackup] = []
    for stored, age in reversed(list(zip(backups, measure_ages(backups)))):
        if _is_replaced(stored, bases):
            plan.backups.insert(0, stored.name)
            continue
        if _is_replaced(stored, old):
            plan.overdue.insert(0, stored.name)
        kept.append(stored)
        if age < max(keep_days, 1) * DAY:
            continue
        old.append(stored)
        earlier = _list_segments_before(stored, segments, by_epoch)
        if earlier is not None and not stored.backup.corrupt and lasting.issuperset(stored.needs):
            bases.append(stored)
            # After a restore to an earlier point, a later backup has a shorter log, and needs what follows it.
            shortest = min(each.backup.position for each in kept if each.backup.database == stored.backup.database)
            expired = {segment.path for segment in earlier if segment.end < shortest}
            plan.segments.extend(sorted(expired))
            segments = [segment for segment in segments if segment.path not in expired]
    return plan


def _list_without_imports(backups: t.Iterable[StoredBackup]) -> list[StoredBackup]:
    """Leave out the imported backups, which never expire, replace no other backup, and say nothing about its age."""
    return [each for each in backups if not BackupName.parse(each.name).is_imported]


def _tell_encrypted_databases_apart(backups: t.Iterable[StoredBackup]) -> list[StoredBackup]:
    """Return the backups with a substitute database ID for the encrypted ones: the name of the database's first.

    An encrypted log hides its ID. A log that has become shorter without a restore is the only sign of a new database.
    """
    named, database, previous = [], "", None
    for stored in backups:
        backup = stored.backup
        if not backup.database:
            if previous and backup.position < previous.position:
                is_restored = History.parse(backup.history).began > History.parse(previous.history).began
                database = database if is_restored else backup.name
            previous, backup = backup, replace(backup, database=database)
        named.append(stored._replace(backup=backup))
    return named


def _is_replaced(stored: StoredBackup, later: t.Iterable[StoredBackup]) -> bool:
    """Tell whether one of the later backups has all events of this one, which permits its deletion."""
    if stored.backup.database == stored.name:  # without it, the next expiry would not see that the log became shorter
        return False
    # An encrypted log does not show its database, so a new, empty one could pass for the same.
    candidates = [each.backup for each in later if stored.backup.is_empty or not each.backup.is_empty]
    return is_replaced(stored.backup, candidates)


def _list_segments_before(
    stored: StoredBackup, segments: t.Iterable[Segment], by_epoch: t.Mapping[str, Segment]
) -> list[Segment] | None:
    """Return the segments of a backup's database that begin before its end, and were written before it.

    Return None if one of them may have been written after it. A restore to an earlier point has then begun a branch
    that this backup is no part of, and that needs the earlier backups. So has a cluster that went on beside its clone.
    ``by_epoch``: any one segment of each epoch.
    """
    own_epoch_ends, epoch_id = {stored.epoch_id: stored.backup.position}, stored.epoch_id
    while (known := by_epoch.get(epoch_id)) and known.previous_id not in own_epoch_ends:
        epoch_id = known.previous_id
        own_epoch_ends[epoch_id] = known.epoch_position
    made_at = read_time(stored.backup.time) or 0
    rank = (History.parse(stored.backup.history).began, stored.epoch_number)
    earlier = []
    for segment in segments:
        if segment.database == stored.backup.database and segment.start < stored.backup.position:
            # A history can be unknown, and a clock can be wrong, so both have to agree.
            seems_earlier = (segment.history_began, segment.epoch_number) < rank and segment.ticks <= made_at
            if segment.start >= own_epoch_ends.get(segment.epoch_id, 0) and not seems_earlier:
                return None
            earlier.append(segment)
    return earlier


def list_abandoned(unfinished: t.Iterable[Segment], segments: t.Iterable[Segment], plan: Plan) -> list[str]:
    """Return the paths of the unfinished segments that lie, in both position and time, before one that expires.

    No restore reads them, and no upload takes that long. If one did, it would fail and be repeated.
    """
    paths = set(plan.segments)
    expiring = [segment for segment in segments if segment.path in paths]

    def is_outlived(left: Segment) -> bool:
        """Tell whether a later segment of the same database expires."""
        return any(left.database == it.database and left.end <= it.end and left.ticks <= it.ticks for it in expiring)

    return [left.path for left in unfinished if is_outlived(left)]


def spans_period(inventory: Inventory, keep_days: int) -> bool:
    """Tell whether a backup is ``keep_days`` old, which permits the deletion of copies that no manifest names.

    Until then nothing can have expired, so such copies may be those of manifests that were removed by mistake.
    """
    return any(age >= max(keep_days, 1) * DAY for age in measure_ages(_list_without_imports(inventory.backups)))


def list_needless_copies(inventory: Inventory, *, with_unnamed: bool = True) -> set[str]:
    """Return the stored files that no remaining backup needs; none if a manifest is unreadable, or there is none.

    They may be deleted only while no upload runs.

    These are the copies that no backup needs, and the damaged, incomplete or condemned ones of a content that has an
    intact copy besides. A second intact copy stays, because the first may have damage that nobody has found yet.
    Without ``with_unnamed``, a copy that no backup needs goes only if an interrupted expiry has condemned it.
    """
    if inventory.unreadable or inventory.vanished or not inventory.backups:
        return set()
    lasting = inventory.find_lasting_contents()
    needless: set[str] = set()
    for sha256, copies in inventory.copies.items():
        if sha256 not in inventory.sizes:
            needless.update(copy.path for copy in copies if with_unnamed or copy.path in inventory.condemned)
        elif sha256 in lasting:
            intact = inventory.list_intact_copies(sha256)
            needless.update(copy.path for copy in copies if copy not in intact or copy.path in inventory.condemned)
    return needless


def is_upload_dead(began_after: int, backups: t.Sequence[StoredBackup]) -> bool:
    """Tell whether the note of an upload may be deleted. ``began_after``: the last sequence number at its start."""
    backups = _list_without_imports(backups)
    ages = [age for each, age in zip(backups, measure_ages(backups)) if each.backup.sequence > began_after]
    return len(ages) >= BACKUPS_AFTER_DEAD_UPLOAD and max(ages) >= DAY
