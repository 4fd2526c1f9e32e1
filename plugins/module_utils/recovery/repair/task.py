# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The steps of es_repair that run on a host. ``request`` is what the action plugin sends."""

from __future__ import annotations

import errno
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    SEE_STATUS,
    EventStoreError,
    ServiceError,
    is_damage,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import data_directory, exchange
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import LOCAL
from ansible_collections.eventstore.cluster.plugins.module_utils.database.move_aside import (
    DB,
    DataDirectories,
    locate_data_directories,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair import (
    examination,
    executor,
    stored_chunks,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair.types import Copy, Plan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import settings, storage
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import diagnosis
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import planned

Request = t.Mapping[str, t.Any]
Result = dict[str, t.Any]
BUSY = "a restore or another repair of this node is in progress"


def _locate_data(request: Request) -> DataDirectories:
    """Return the directories of the log and the index of the node under repair."""
    return locate_data_directories(request["db"], request["index"])


def _examine_node(request: Request, *, check: bool) -> Result:
    """Finish an interrupted repair, verify the node's files, and store what was found. A dry run only reads."""
    data_dirs = _locate_data(request)
    db = data_dirs[DB]
    if db.is_dir():
        with LOCAL.lock(db, BUSY):
            was_interrupted = executor.resume(data_dirs, check=check)
        if was_interrupted and check:
            return {"changed": True, "own": None}
    if not db.is_dir() or not data_directory.is_database(path.name for path in db.iterdir()):
        raise ServiceError("there is no database to repair", where=str(db), remedies=[SEE_STATUS])
    own = examination.describe(request["host"], request["name"], data_dirs, has_archive=request["has_archive"])
    is_held, reread = holds.read_hold(request["config"]) is not None, set(own.reported)
    suspects = diagnosis.list_suspects(str(db), request["log"])
    is_whole = examination.examine(own, suspects, is_urgent=is_held or request["is_urgent"])
    if not check:
        examination.store_findings(own, reread)
    return {"changed": was_interrupted, "own": own.encode(), "is_whole": is_whole, "is_held": is_held}


def _offer_copies(request: Request) -> Result:
    """Verify the files with which this host's nodes and backups could repair a node. ``unread`` lists the failures."""
    own, host = Copy.decode(request["own"]), request["host"]
    copies, unread = [], []
    for node in request["nodes"]:
        place = planned.locate_data(node)
        try:
            peer = examination.describe(host, node["name"], locate_data_directories(place.db, place.index))
            copies.append(examination.offer_node(peer, own, compares=request["compares"]))
        except (OSError, EventStoreError) as error:
            unread.append(f"{host}/{node['name']} cannot be read: {error}")
    try:
        copies += examination.offer_backups(host, store.Store(request["backups"], request["cluster"]), own)
    except (OSError, EventStoreError) as error:
        unread.append(f"the backups on {host} cannot be read: {error}")
    return {"changed": False, "copies": [copy.encode() for copy in copies], "unread": unread}


def _offer_stored(request: Request, *, check: bool) -> Result:
    """Download and verify the repository's copies of the node's corrupt chunks. Without ``own``, delete them again."""
    backups = store.Store(request["backups"], request["cluster"])
    if not request["own"]:
        stored_chunks.remove_directory(backups, request["name"])
        return {"changed": False}
    repository = storage.open_repository(settings.load(request["repository"]), request["cluster"])
    with stored_chunks.open_directory(backups, request["name"], check=check) as directory:
        copies = stored_chunks.offer(repository, Copy.decode(request["own"]), directory)
    return {"changed": False, "copies": [copy.encode() for copy in copies], "unread": []}


def run(step: str, request: Request, *, check: bool) -> Result:
    """Do one step of a repair on this host, and return the result of the module. A failing disk gives ServiceError."""
    if step == "offer" and "repository" in request:
        return _offer_stored(request, check=check)
    if step == "offer":
        return _offer_copies(request)
    try:
        return _examine_node(request, check=check) if step == "examine" else _execute_plan(step, request, check=check)
    except OSError as error:
        if not is_damage(error) and error.errno not in (errno.ENOSPC, errno.EDQUOT, errno.EROFS):
            raise
        # The error of an open file has no name, and a staging directory is opened through /proc.
        db, index = _locate_data(request).values()
        where = db if db in index.parents else f"{db} or {index}"
        raise executor.report_disk_error(where, f"the repair has failed on this disk: {error.strerror}") from None


def _execute_plan(step: str, request: Request, *, check: bool) -> Result:
    """Carry out one step of a confirmed repair plan on the host of the corrupt node.

    plan: check the space, and create the staging directories. stage: verify the files that have arrived there.
    apply: exchange them for those of the stopped node.
    """
    data_dirs, plan = _locate_data(request), Plan.decode(request["plan"])
    if step == "plan":
        executor.require_space(data_dirs, plan)
    if check:
        return {"changed": True}
    with LOCAL.lock(data_dirs[DB], BUSY):
        if step == "plan":
            staged = exchange.begin(data_dirs, executor.PURPOSE)
            return {
                "changed": True,
                "tag": staged.tag,
                "staging": {part: str(path) for part, path in staged.staging.items()},
            }
        staged = exchange.Exchange(data_dirs, request["tag"])
        if staged.journal.purpose != executor.PURPOSE:
            raise ServiceError(BUSY, where=str(data_dirs[DB]), hint="No file was replaced")
        if step == "stage":
            executor.check_staged(staged, plan, request["host"])
            return {"changed": bool(plan.transfers)}
        holds.require_own(request["config"], request["hold_owner"])
        executor.apply(staged, plan, has_archive=request["has_archive"])
        originals = [str(path) for path in staged.aside.values() if path.is_dir() and any(path.iterdir())]
        return {"changed": True, "originals": originals or [str(staged.aside[DB])]}
