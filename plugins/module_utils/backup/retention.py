# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Removes old backups after a new one was made."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.backup.store import FAILED, Entry, Store


class Outcome(t.NamedTuple):
    """The names of the backups that were removed, and of those that stay although they are beyond the number."""

    removed: list[str]
    spared: list[str]


def is_replaced(entry: Entry, later: t.Iterable[Entry]) -> bool:
    """Return whether a later backup has all events of this one: the same database and history, and as long a log."""
    for other in later:
        is_fork = bool(entry.history and other.history) and entry.history != other.history
        if other.database == entry.database and not is_fork and other.position >= entry.position:
            return True
    return False


def apply(backups: Store, keep: int, made: str) -> Outcome:
    """Remove the backups before the newest ``keep`` ones that a later, undamaged one replaces; never ``made``.

    A backup that was cut from another one displaces none, and any later, undamaged one replaces it.
    """
    entries = backups.all()
    copies = [entry for entry in entries if not entry.cut_of]
    sound = {entry.name for entry in copies if not backups.noted(entry.name, FAILED)}
    kept = copies[-max(keep, 1) :]
    outcome = Outcome([], [])
    for number, entry in enumerate(entries[: entries.index(kept[0])] if kept else [], start=1):
        if entry.name == made:
            continue
        later = [other for other in entries[number:] if other.name in sound]
        if not (later if entry.cut_of else is_replaced(entry, later)):
            outcome.spared.append(entry.name)
        elif backups.remove(entry):
            outcome.removed.append(entry.name)
    return outcome


__all__ = ["Outcome", "apply", "is_replaced"]
