# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Replaces the data of one stopped node with a backup; this is the work of es_restore."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.backup import (
    choice,
    copying,
    move_aside,
    restoring,
    store,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.backup.disk import Disk
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import election, query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.operations.backup import require_readable
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data
from ansible_collections.eventstore.cluster.plugins.module_utils.starting import last_data, unfinished
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.policy import SWEEP_TIMEOUT_S

REFUSED = "Nothing was restored"


class Target(t.NamedTuple):
    """The node to restore. ``params``: the arguments of es_restore, with the paths of ``backups.disk``.

    ``require_fit`` raises an error unless the directories are those of the node, and a restore would last in them.
    """

    params: t.Mapping[str, t.Any]
    backups: store.Store
    require_fit: t.Callable[[], None]


def open_target(given: t.Mapping[str, t.Any]) -> Target:
    """Return the node of this machine that the arguments of es_restore name."""
    params = {**given, "index": given["index"] or os.path.join(given["data"], copying.INDEX)}

    def require_fit() -> None:
        if params["config"]:
            data.require_own(params["config"], params["data"], params["index"], refused=REFUSED)

    return Target(params, store.Store(params["path"], params["cluster"]["name"]), require_fit)


def run(target: Target, *, check: bool) -> dict[str, t.Any]:
    """Bring the data of the node to ``state``, and return the result of the module."""
    params, db, disk = target.params, target.params["data"], target.backups.disk
    config, name = params["config"], params["history"]
    if params["state"] == "finished":
        has_begun = bool(unfinished.read_restore(config))
        if not check:
            unfinished.note_restore(config, "")
            disk.flush()
        return {"changed": has_begun}
    if name and name.split() != [name]:
        raise ServiceError(f"expected a name without spaces, found {name!r}", where="history")
    target.require_fit()
    backup = choice.require_backup(target.backups, params["backup"])
    require_readable(backup, params["version"])
    restorer = restoring.Restorer(db, params["index"], backup, disk)
    result: dict[str, t.Any] = {"position": backup.position, "size": backup.size}
    if backup.cluster != params["cluster"]["name"]:
        result["warnings"] = [
            f"{backup.name} is a backup of {backup.cluster}, whose passwords work in it, and whose connectors write to "
            "their targets. Playbook eventstore.cluster.clone restores it without them"
        ]
    is_copied = params["state"] == "copied"
    mark = last_data.read_mark(db)
    is_done = bool(mark and mark.history == name) if name else restorer.is_done
    if is_done or (is_copied and restorer.is_copied):
        return {**result, "changed": False, **({} if is_copied or check else {"previous": ""})}
    if check:
        copying.require_whole(backup)
        return {**result, "changed": True}
    with disk.lock(Path(db), move_aside.BUSY):
        restorer.look()  # another run may have ended just now
        if is_copied:
            restorer.copy()
            return {**result, "changed": True}
        require_stopped(target, backup)
        restorer.copy()
        require_stopped(target, backup)
        return {**result, "changed": True, "previous": put(restorer, params, disk)}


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
    previous = restorer.put()
    last_data.record(config, db, last_data.make_mark(name, params["version"]))
    disk.flush()
    return previous


def require_stopped(node: Target, backup: store.Backup) -> None:
    """Raise ServiceError if a running server would use or replace the data."""
    params, writers = node.params, node.backups.disk.name_writers(Path(node.params["data"]))
    if writers:
        raise ServiceError(
            f"nothing was restored: {writers} has the database in {params['data']} open",
            where=params["name"],
            hint="Stop it with playbook eventstore.cluster.stop",
        )
    given = params["cluster"]
    targets, sweeper = query.read_endpoints(given["endpoints"], names=True), query.build_sweeper(given["tls"])
    host = next((target.host for target in targets if target.name == params["name"]), "")
    size = given["cluster_size"]
    cluster = election.await_election_end(lambda: view.ClusterView(query.ask(targets, SWEEP_TIMEOUT_S, sweeper), size))
    choice.require_restorable(cluster, host, backup.position)


__all__ = ["REFUSED", "Target", "open_target", "run"]
