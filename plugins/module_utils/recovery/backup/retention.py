# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes old backups after a new one was made."""

from __future__ import annotations

import typing as t

from ...database.lineage import History
from .store import ListedBackup, Store

if t.TYPE_CHECKING:
    from ...database.backup_manifest import Backup


class Outcome(t.NamedTuple):
    """The names of the backups that were removed, and of those that stay although they are beyond the number."""

    removed: list[str]
    spared: list[str]


def is_replaced(backup: ListedBackup | Backup, later: t.Iterable[ListedBackup | Backup]) -> bool:
    """Tell whether a later backup has all events of this one, which permits its deletion.

    The later one must have the same database, no other history, and a log that is at least as long.
    """
    own_history = History.parse(backup.history)
    for other in later:
        other_history = History.parse(other.history)
        if own_history.is_known:
            is_fork = other_history.is_known and other_history != own_history
        else:  # releases before 2.3.0 did not record it, so look for a restore or failover after the backup
            is_fork = other_history.began_text >= backup.time
        if other.database == backup.database and not is_fork and other.position >= backup.position:
            return True
    return False


def apply(backups: Store, keep: int, made: str) -> Outcome:
    """Delete the backups before the newest ``keep`` ones that a later, undamaged one replaces; never ``made``.

    A backup that was cut from another one displaces none, and any later, undamaged one replaces it. Failed and
    extra backups displace no regular one. A corrupt backup is also replaced by one with no other corrupt files.
    An imported backup is never deleted and displaces none: it can be old, and only the operator knows its purpose.
    """
    listed = [backup for backup in backups.all() if not backup.is_imported]
    copies = [backup for backup in listed if not backup.cut_of]
    kept = copies[-max(keep, 1) :]
    regular = [backup.name for backup in copies if not (backup.status.failed or backup.status.is_extra)]
    protected = {made, *regular[-max(keep, 1) :]}
    older = listed[: listed.index(kept[0])] if kept else []
    outcome = Outcome([], [])
    for number, backup in enumerate(older):
        if backup.name in protected:
            continue
        later = [other for other in listed[number + 1 :] if _is_copy_as_intact(other, backup)]
        may_be_deleted = bool(later) if backup.cut_of else is_replaced(backup, later)
        if not may_be_deleted:
            outcome.spared.append(backup.name)
        elif backups.remove(backup):
            outcome.removed.append(backup.name)
    return outcome


def _is_copy_as_intact(other: ListedBackup, backup: ListedBackup) -> bool:
    """Tell whether ``other`` is an ordinary backup of a node, with no corrupt file that is intact in ``backup``."""
    if other.cut_of:
        return False
    if not other.status.failed:
        return True
    if backup.cut_of:
        return False  # only an intact copy replaces it
    if not other.status.corrupt_files:
        return False  # a check has failed without naming the files
    return set(other.status.corrupt_files) <= set(backup.status.corrupt_files)
