# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Replaces the data of one stopped node with a backup; this is the work of es_restore."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.backup import choice, copying, restoring, store
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import election, query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.operations.backup import require_readable
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data, history
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.policy import SWEEP_TIMEOUT_S

REFUSED = "Nothing was restored"
BUSY = "another restore of this node is in progress"


class Target:
    """The node to restore, on this machine. Windows has a subclass. ``params``: the arguments of es_restore."""

    def __init__(self, params: t.Mapping[str, t.Any]) -> None:
        self.params = params
        self.db: str = params["data"]
        self.index: str = params["index"] or os.path.join(self.db, copying.INDEX)

    def require_own(self) -> None:
        """Raise ServiceError unless the directories are those of the node."""
        data.require_own(self.params["config"], self.db, self.index, refused=REFUSED)

    def open_store(self) -> store.Store:
        return store.Store(self.params["path"], self.params["cluster"]["name"])

    def make_restorer(self, backup: store.Backup) -> restoring.Restorer:
        return restoring.Restorer(self.db, self.index, backup)

    def lock(self) -> t.ContextManager[None]:
        return copying.lock_directory(Path(self.db), BUSY)

    def name_writers(self) -> str:
        """Name the processes that have the database open; empty if none has."""
        pids = procfs.find_writers(self.db, procfs.all_pids())
        return f"process {', '.join(map(str, pids))}" if pids else ""


def run(target: Target, *, check: bool) -> dict[str, t.Any]:
    """Bring the data of the node to ``state``, and return the result of the module."""
    params, db = target.params, target.db
    config, name = params["config"], params["history"]
    if params["state"] == "finished":
        is_unfinished = bool(history.read_unfinished(config))
        if not check:
            history.note_unfinished(config, "")
        return {"changed": is_unfinished}
    if name and name.split() != [name]:
        raise ServiceError(f"expected a name without spaces, found {name!r}", where="history")
    if config:
        target.require_own()
    backup = choice.require_backup(target.open_store(), params["backup"])
    require_readable(backup, params["version"])
    restorer = target.make_restorer(backup)
    result: dict[str, t.Any] = {"position": backup.position, "size": backup.size}
    if backup.cluster != params["cluster"]["name"]:
        result["warnings"] = [
            f"{backup.name} is a backup of {backup.cluster}, whose passwords work in it, and whose connectors write to "
            "their targets. Playbook eventstore.cluster.clone restores it without them"
        ]
    is_copied = params["state"] == "copied"
    mark = history.read_mark(db)
    is_done = bool(mark and mark.history == name) if name else restorer.is_done
    if is_done or (is_copied and restorer.is_copied):
        return {**result, "changed": False, **({} if is_copied or check else {"previous": ""})}
    if check:
        copying.require_whole(backup)
        return {**result, "changed": True}
    with target.lock():
        if is_copied:
            restorer.copy()
            return {**result, "changed": True}
        require_stopped(target, backup)
        restorer.copy()
        require_stopped(target, backup)
        return {**result, "changed": True, "previous": put(restorer, params)}


def put(restorer: restoring.Restorer, params: t.Mapping[str, t.Any]) -> str:
    """Replace the data with the copy and record its history; return the directory of the old data."""
    db, config, name = params["data"], params["config"], params["history"]
    mark = history.read_mark(db)
    if not name:  # the node gets its log from the others, so its history stays
        kept = mark or next(iter(history.read_noted(config) if config else ()), None)
        previous = restorer.put()
        if kept:
            history.record(config, db, kept)
        return previous
    if config:
        history.note_unfinished(config, name)
    if data.find(db) and (not mark or mark.history == identity.ANY_HISTORY):
        # If the operator copies the old data back, this mark replaces the new one.
        history.record(config, db, history.make_mark(identity.ORIGINAL, params["version"]))
    previous = restorer.put()
    history.record(config, db, history.make_mark(name, params["version"]))
    return previous


def require_stopped(node: Target, backup: store.Backup) -> None:
    """Raise ServiceError if a running server would use or replace the data."""
    params, writers = node.params, node.name_writers()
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


__all__ = ["BUSY", "REFUSED", "Target", "run"]
