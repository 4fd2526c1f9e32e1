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
    """Return whether a later backup has the same database, and a log that is at least as long."""
    return any(other.database == entry.database and other.position >= entry.position for other in later)


def apply(backups: Store, keep: int, made: str) -> Outcome:
    """Remove the backups before the newest ``keep`` ones that a later, undamaged one replaces; never ``made``."""
    entries = backups.all()
    failed = {entry.name for entry in entries if backups.noted(entry.name, FAILED)}
    outcome = Outcome([], [])
    for number, entry in enumerate(entries[: -max(keep, 1)], start=1):
        if entry.name == made:
            continue
        if not is_replaced(entry, (later for later in entries[number:] if later.name not in failed)):
            outcome.spared.append(entry.name)
        elif backups.remove(entry):
            outcome.removed.append(entry.name)
    return outcome


__all__ = ["Outcome", "apply", "is_replaced"]
