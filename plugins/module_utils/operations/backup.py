# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Copies the data of one running node, while no node of the cluster is stopped; for a module and for a timer."""

from __future__ import annotations

import os
import time
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.backup import (
    contents,
    copying,
    mounts,
    retention,
    store,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import LAST_BACKUP
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.files import locations
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data, history
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping import exclusive
from ansible_collections.eventstore.cluster.plugins.module_utils.upgrade.matrix import find_edge
from ansible_collections.eventstore.cluster.plugins.module_utils.versions import Version, is_release

ATTEMPTS = 5
REFUSED = "no backup was made"


class Source:
    """The node to back up, and the store on its machine. Windows has a subclass."""

    def __init__(self, params: t.Mapping[str, t.Any]) -> None:
        db = params["data"]
        self.place = data.Place("", db, params["index"] or os.path.join(db, copying.INDEX), in_memory=False, option="")
        self.backups = store.Store(params["path"], params["cluster"]["name"])
        self.stops = exclusive.Exclusive(params["cluster"], REFUSED)

    def overlaps_backups(self) -> bool:
        """Tell whether the store is a data directory, or lies in one. On Windows it may not contain one either."""
        return any(locations.is_inside(self.backups.path, other) for other in (self.place.db, self.place.index))

    def find_activity(self) -> tuple[bool, bool]:
        """Tell whether a process has the database open, and whether it scavenges."""
        pids = procfs.find_writers(self.place.db, procfs.all_pids())
        return bool(pids), data.is_scavenged(self.place, pids)

    def require_mounted(self) -> None:
        mounts.require_mounted(str(self.backups.path), self.place.db)

    def estimate_bytes(self, last: store.Backup | None) -> int:
        return copying.estimate_bytes(self.place.db, self.place.index, last)

    def require_space(self, needed: int) -> None:
        copying.require_space(self.backups.path, needed)

    def fill(self, new: store.Backup, last: store.Backup | None, keep: t.Callable[[], None]) -> int:
        return copying.fill(self.backups, new, self.place.db, self.place.index, last, keep)

    def note(self, name: str, began: float) -> None:
        """Note the last backup next to the data."""
        store.note(self.place.db, LAST_BACKUP, f"{name}\n", began)
        mounts.remember(str(self.backups.path), self.place.db)


def run(
    params: t.Mapping[str, t.Any],
    *,
    check: bool,
    alive: t.Callable[[], None] = lambda: None,
    source: Source | None = None,
) -> dict[str, t.Any]:
    """Make a backup, and return the result of es_backup. ``alive`` is called as long as the copy advances."""
    source = source or Source(params)
    stops, backups = source.stops, source.backups
    node = stops.target(params["name"])
    version = stops.version(node)
    if source.overlaps_backups():
        raise explain_overlap(str(backups.path))
    require_quiet(node.name, source)
    require_local(node.name, source.place.db)
    source.require_mounted()
    began = time.time()
    new = store.Backup(
        cluster=params["cluster"]["name"],
        node=node.name,
        version=version,
        time=time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(began)),
        event=params["event"],
        history=read_history(source.place.db),
    )
    last = backups.last_of(node.name)
    needed = source.estimate_bytes(last)
    directory = str(backups.path / new.name)
    if check:
        source.require_space(needed)
        return {"changed": True, "directory": directory, "size": needed}
    with stops.held(node) as renew:

        def keep() -> None:
            renew()
            alive()

        backups.create()
        backups.clear()  # what a killed run has left takes space
        source.require_space(needed)
        copied = make(source, new, last, keep)
        source.note(new.name, began)
        outcome = retention.apply(backups, params["keep"], new.name)
    warnings = [*stops.warnings, *_warn(backups, new, outcome)]
    return {
        "changed": True,
        "directory": directory,
        "position": new.position,
        "size": new.size,
        "copied": copied,
        "seconds": round(time.time() - began, 1),
        "removed": outcome.removed,
        **({"warnings": warnings} if warnings else {}),
    }


def read_history(db: str) -> str:
    """Read the history of a node's data for its backup; empty if the node does not know it."""
    mark = history.read_mark(db)
    if mark is None:
        return identity.ORIGINAL
    return "" if mark.history == identity.ANY_HISTORY else mark.history


def explain_overlap(path: str) -> ServiceError:
    """Refuse a store among the data: backups would be lost with them, and its permissions would lock the node out."""
    hint = "Nothing was changed. Set eventstore_backup_dir to another directory and disk"
    return ServiceError("is in a directory of the node's data, or contains one", where=path, hint=hint)


def _warn(backups: store.Store, new: store.Backup, outcome: retention.Outcome) -> t.Iterator[str]:
    if outcome.spared:
        yield (
            f"Retention keeps {', '.join(outcome.spared)} in {backups.path}: no later backup has the same database "
            "and history with as long a log. Remove the directory when you no longer need these events"
        )
    ahead = [entry.name for entry in backups.all() if entry.time > new.time]
    if ahead:
        yield f"{new.name} is the newest backup, but {ahead[-1]} has a later date. Check the clock of this machine"


def make(source: Source, new: store.Backup, last: store.Backup | None, keep: t.Callable[[], None]) -> int:
    """Fill and finish the new backup, and return the number of bytes copied."""
    for attempt in range(1, ATTEMPTS + 1):
        require_quiet(new.node, source)
        try:
            return source.fill(new, last, keep)
        except copying.Moved as moved:
            if attempt == ATTEMPTS:
                raise ServiceError(
                    f"no backup was made: the files did not fit together in {ATTEMPTS} attempts (last: {moved})",
                    where=new.node,
                    hint="Check the log of the node, and try again when the cluster is stable",
                ) from None
    raise AssertionError("each attempt returns or raises")  # pragma: no cover


def require_local(name: str, db: str) -> None:
    """Raise ServiceError if scavenges have moved the beginning of the log to the archive."""
    first = contents.find_first_chunk(os.listdir(db))
    if first:
        raise ServiceError(
            f"no backup was made: the log on this machine begins with chunk {first}. With the section Archive, older "
            "chunks are in the archive only, and a copy without them is no complete backup",
            where=name,
            hint="Keep versions of the objects in the archive, and take snapshots of the disks of the archiver",
        )


def require_quiet(name: str, source: Source) -> None:
    """Raise ServiceError unless the node runs with these data and does not replace them."""
    is_open, is_scavenged = source.find_activity()
    if not is_open:
        raise ServiceError(
            f"no process has the database in {source.place.db} open",
            where=name,
            hint="Run the task on the machine of the node, as root, with its Db. After a change of Db restart the node",
        )
    if is_scavenged:
        raise ServiceError(
            "no backup was made: the node is being scavenged, which replaces its files",
            where=name,
            hint="Wait until the scavenge has finished, or choose another node with --limit",
        )


def require_readable(backup: store.Backup, version: str) -> None:
    """Raise ServiceError if the node would not start with data of the backup's version."""
    if not is_release(backup.version, version) and not find_edge(Version.parse(backup.version), Version.parse(version)):
        raise ServiceError(
            f"the backup is of version {backup.version}, and {version} may not start with its data",
            where=backup.name,
            hint="Nothing was changed. Deploy the version of the backup, restore it, and upgrade the cluster",
        )


__all__ = ["REFUSED", "Source", "explain_overlap", "make", "require_readable", "run"]
