# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Replaces the data of one stopped node with a backup; this is the work of es_restore."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import database, identity
from ansible_collections.eventstore.cluster.plugins.module_utils.backup import (
    choice,
    copying,
    keys,
    move_aside,
    restoring,
    store,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.backup.disk import Disk
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.config.settings import Settings, read_settings
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import (
    SEE_STATUS,
    EventStoreError,
    Playbook,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.files import index_directory
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import election, query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.log.reading import read_checkpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.operations.backup import require_readable
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data
from ansible_collections.eventstore.cluster.plugins.module_utils.starting import last_data, unfinished
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.peers import SWEEP_TIMEOUT_S

REFUSED = "Nothing was restored"
ARCHIVE = "Archive"


class Node(t.Protocol):
    """What a restore has to know of a node, besides its files."""

    def require_safe_index(self) -> None:
        """Raise ServiceError if the node would delete the restored log, or other files, at its start."""

    def require_own(self) -> None:
        """Raise ServiceError unless the directories are those of the node."""

    def read_settings(self, options: t.Mapping[str, t.Any] | None = None) -> Settings:
        """Read the settings of the node's next start; with ``options`` in place of its file."""

    def read_keys(self, settings: Settings) -> keys.Keys | None:
        """Read the master keys that the node would load; None if they cannot be read."""


class LocalNode:
    """A ``Node`` of the machine that runs this code. ``params``: the arguments of es_restore."""

    def __init__(self, params: t.Mapping[str, t.Any]) -> None:
        self._params = params

    def require_safe_index(self) -> None:
        index_directory.require_safe_index(self._params["data"], self._params["index"])

    def require_own(self) -> None:
        data.require_own(self._params["config"], self._params["data"], self._params["index"], refused=REFUSED)

    def read_settings(self, options: t.Mapping[str, t.Any] | None = None) -> Settings:
        params = self._params
        file = params["config"] if os.path.lexists(params["config"] or "") else ""
        return read_settings(params["version"], options or file, params["environment"], home=params["home"] or "")

    def read_keys(self, settings: Settings) -> keys.Keys | None:
        return keys.read_fingerprints(settings, self._params["home"] or "")


class Target(t.NamedTuple):
    """The node to restore. ``params``: the arguments of es_restore, with the paths of ``backups.disk``."""

    params: t.Mapping[str, t.Any]
    backups: store.Store
    node: Node


def open_target(given: t.Mapping[str, t.Any]) -> Target:
    """Return the node of this machine that the arguments of es_restore name."""
    params = {**given, "index": given["index"] or os.path.join(given["data"], copying.INDEX)}
    return Target(params, store.Store(params["path"], params["cluster"]["name"]), LocalNode(params))


def run(target: Target, *, check: bool) -> dict[str, t.Any]:
    """Bring the data of the node to ``state``, and return the result of the module."""
    params, disk = target.params, target.backups.disk
    if params["state"] == "finished":
        has_begun = bool(unfinished.read_restore(params["config"]))
        if not check:
            unfinished.note_restore(params["config"], "")
            disk.flush()
        return {"changed": has_begun}
    require_lasting(target)
    if params["state"] == "checked":
        return {"changed": False}
    backup = choice.require_backup(target.backups, params["backup"])
    require_readable(backup, params["version"])
    restorer = restoring.Restorer(params["data"], params["index"], backup, disk)
    warnings = _check_backup(target, backup)
    result = {"position": backup.position, "size": backup.size, **({"warnings": warnings} if warnings else {})}
    return {**result, **_restore(target, backup, restorer, check=check)}


def require_lasting(target: Target) -> None:
    """Raise ServiceError if the node would not keep restored data, or if they would replace those of another."""
    params, node = target.params, target.node
    name = params["history"]
    if name and name.split() != [name]:
        raise ServiceError(f"expected a name without spaces, found {name!r}", where="history")
    if params["config"] and params["state"] != "checked":
        node.require_own()
    node.require_safe_index()
    # A single node is to get all later events anyway.
    if (name or params["state"] == "checked") and ARCHIVE in option_set("database", params["version"]).sections:
        choice.require_no_archive(node.read_settings(), params["name"])
        if params["options"]:
            choice.require_no_archive(node.read_settings(params["options"]), params["name"])


def _check_backup(target: Target, backup: store.Backup) -> list[str]:
    """Raise ServiceError if the node could not open the backup; return warnings about it."""
    warnings = []
    if target.params["config"] and (backup.path / copying.DB).is_dir():
        settings = target.node.read_settings()
        warnings += keys.require_keys(backup, settings, lambda: target.node.read_keys(settings))
    if backup.cluster != target.params["cluster"]["name"]:
        warnings.append(
            f"{backup.name} is a backup of {backup.cluster}, whose passwords work in it, and whose connectors write to "
            f"their targets. {Playbook('clone')} restores it without them"
        )
    return warnings


def _restore(target: Target, backup: store.Backup, restorer: restoring.Restorer, *, check: bool) -> dict[str, t.Any]:
    """Copy the backup, and for the state restored put it in the place of the data."""
    params, disk = target.params, target.backups.disk
    is_copied = params["state"] == "copied"
    mark = last_data.read_mark(params["data"])
    is_done = bool(mark and mark.history == params["history"]) if params["history"] else restorer.is_done
    if is_done or (is_copied and restorer.is_copied):
        return {"changed": False, **({} if is_copied or check else {"previous": ""})}
    if check:
        copying.require_whole(backup)
        return {"changed": True}
    with disk.lock(Path(params["data"]), move_aside.BUSY):
        restorer.look()  # another run may have ended just now
        if is_copied:
            restorer.copy()
            return {"changed": True}
        require_stopped(target, backup)
        restorer.copy()
        require_stopped(target, backup)
        return {"changed": True, "previous": put(restorer, params, disk)}


def put(restorer: restoring.Restorer, params: t.Mapping[str, t.Any], disk: Disk) -> str:
    """Replace the data with the copy and record its history; return the directory of the old data."""
    db, config, name = params["data"], params["config"], params["history"]
    mark = last_data.read_mark(db)
    if not name:  # the node gets its log from the others, so its history stays
        kept = mark or next(iter(last_data.read_noted(config) if config else ()), None)
        previous = restorer.put()
        if kept:
            last_data.record(config, db, kept)
            disk.flush()
        return previous
    if config:
        unfinished.note_restore(config, name)
    if data.find(db) and (not mark or mark.history == identity.ANY_HISTORY):
        # If the operator copies the old data back, this mark replaces the new one.
        last_data.record(config, db, last_data.make_mark(identity.ORIGINAL, params["version"]))
    disk.flush()
    highest = _read_proposal(db, disk) if params["outvote"] else None
    previous = restorer.put()
    if params["outvote"]:
        _raise_proposal(db, highest, disk)
    last_data.record(config, db, last_data.make_mark(name, params["version"]))
    disk.flush()
    return previous


def _read_proposal(db: str, disk: Disk) -> int | None:
    """Read the highest epoch number that a node has seen proposed; None if it has no such file, or a damaged one."""
    disk.look_at_file(Path(db, database.PROPOSAL))
    try:
        return read_checkpoint(Path(db), database.PROPOSAL)
    except EventStoreError:  # damaged data are a reason for a restore
        return None


def _raise_proposal(db: str, before: int | None, disk: Disk) -> None:
    """Let the next epoch outrank those of the replaced data, so that a lost node which returns wins no election.

    Lost nodes are a minority, and begin no epoch by themselves. Servers have the file from 20.10 on.
    """
    restored = _read_proposal(db, disk)
    if restored is not None:
        number = max(restored, before or 0) + database.EPOCH_LEAD
        disk.write(Path(db, database.PROPOSAL), number.to_bytes(8, "little", signed=True), like=Path(db))


def require_stopped(node: Target, backup: store.Backup) -> None:
    """Raise ServiceError if a running server would use or replace the data, or may have written since the stop."""
    if node.params["hold_owner"] and node.params["config"]:
        node.backups.disk.look_at_file(unfinished.locate_hold(node.params["config"]))
        unfinished.require_own(node.params["config"], node.params["hold_owner"])
    params, writers = node.params, node.backups.disk.name_writers(Path(node.params["data"]))
    if writers:
        raise ServiceError(
            f"nothing was restored: {writers} has the database in {params['data']} open",
            where=params["name"],
            hint="Stop that process, and find out what has started it",
            remedies=[SEE_STATUS],
        )
    given = params["cluster"]
    targets, sweeper = query.read_endpoints(given["endpoints"], names=True), query.build_sweeper(given["tls"])
    host = next((target.host for target in targets if target.name == params["name"]), "")
    size = given["cluster_size"]
    cluster = election.await_election_end(lambda: view.ClusterView(query.ask(targets, SWEEP_TIMEOUT_S, sweeper), size))
    choice.require_restorable(cluster, host, backup.position)


__all__ = ["REFUSED", "Node", "Target", "open_target", "run"]
