# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The steps of es_cut. Most take the arguments of the module, and return its result."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ....common.errors import EventStoreError
from ....database import data_directory, history_marker
from ....database.log.points import Point, parse_point, read_time
from ...backup import node_copy, store
from ..choice import candidates, log_ends, losses, spans, target_choice, undo
from ..choice.sources import ASIDE, BACKUP, can_start_with, list_node_sources, list_sources
from ..staging import blueprint, derived_backup

Params = t.Mapping[str, t.Any]
Result = dict[str, t.Any]


def read_point(params: Params) -> Point | None:
    """Read the point that the operator has typed; None for the restore of a whole backup."""
    return None if params["until"] is None else parse_point(params["until"], where="restore_until")


def _open_store(params: Params) -> store.Store:
    """Return the backups of the cluster on this host."""
    return store.Store(params["path"], params["cluster"])


def survey(params: Params) -> Result:
    """Find the point in each log and backup of this host, and say how far the logs of its nodes go."""
    point, named = read_point(params), params["backup"]
    own = params["data"] if params["cluster"] == params["target"] else []
    found = candidates.survey(list_sources(_open_store(params), own, named) if point or named else [], point, named)
    backups = _open_store(params).all()
    if point:
        _mark_unfit_versions(found["offers"], backups, params.get("version", ""))
    for backup in backups:
        if backup.name == named:
            is_marked = _open_store(params).has_failed_log(named)
            found["is_complete"] = not (is_marked or node_copy.list_faults(backup.path))
        if point and not point.aside and named in ("", backup.name):
            _report_unusable(backup, point, found)
    databases = (data_directory.find(directory, salvage=True) for directory in params["data"])
    nodes = [[data.epoch, data.log_end, data.directory] for data in databases if data]
    return {"changed": False, "survey": found, "nodes": nodes}


def _mark_unfit_versions(offers: list[candidates.Offer], backups: t.Iterable[store.ListedBackup], version: str) -> None:
    """Mark the offers with whose data nodes of this version may not start, as after an upgrade."""
    of_backups = {backup.name: backup.version for backup in backups}
    for offer in offers:
        mark = None if offer["kind"] == BACKUP else history_marker.read_mark(offer["name"])
        data_version = mark.version if mark else of_backups.get(offer["name"], "")
        if not can_start_with(version, data_version, offer["name"]):
            offer["unfit_version"] = data_version


def _report_unusable(backup: store.ListedBackup, point: Point, found: candidates.Survey) -> None:
    """Add a backup to the unread logs of a survey if it was passed over, or if it looks whole but is not."""
    offer = next((each for each in found["offers"] if each["name"] == backup.name), None)
    if offer is None:
        end = (read_time(backup.time) or 0) if point.is_time else backup.position
        if backup.status.failed and end >= point.value:
            found["unread"].append(f"backup {backup.name} is marked FAILED, so it is used only if backup_name names it")
            facts = {"name": backup.name, "database": backup.database, "history": backup.history}
            found.setdefault("failed", []).append({**facts, "position": backup.position})
        return
    lacks_beginning = offer["kept"].get("start") and not offer["is_whole"]
    if not offer["faults"] and (lacks_beginning or offer["progress"][1] != backup.position):
        # Only now, because this looks at each file, and a host can have a hundred backups.
        for fault in node_copy.list_faults(backup.path):
            found["offers"].remove(offer)
            found["unread"].append(f"{backup.path}: {fault}")


def choose(params: Params, results: t.Mapping[str, Result]) -> Result:
    """Choose the log to cut, and the node whose log is compared with it. ``results``: of ``survey``, by host."""
    logs = {host: target_choice.HostLogs(survey=it["survey"], nodes=it["nodes"]) for host, it in results.items()}
    names = {"cluster": params["target"], "backup": params["backup"], "history": params["history"]}
    target = target_choice.choose_target(logs, read_point(params), is_resumed=False, **names)
    result: Result = {"changed": False, "lines": target.lines}
    if target.source:
        result["offer"] = target.source
        if target.source["may_revive"]:
            result["lines"].append(losses.format_revival(target.source["base"]))
    if target.longest:
        result["longest"] = {"machine": target.longest.host, "directory": target.longest.directory}
    return result


def compare(params: Params) -> Result:
    """Say what the restore drops of the log of a node, and which deletions it applies again."""
    kept = params["offer"]["kept"]
    loss = losses.measure(Path(params["data"][0]), kept, most=losses.PREVIEW_BYTES)
    dropped = [*losses.warn_of_rebuild(Path(params["data"][0])), *losses.format_loss(loss, kept)]
    applied = list_applied({**params, "shared": loss["shared"]})["lines"] if loss["dropped"] else []
    found = {"lines": [*dropped, *applied], "shared": loss["shared"], "dropped": dropped, "applied": applied}
    is_unerased = bool(loss["shared"]) and losses.is_unerased(Path(params["data"][0]))
    return {"changed": False, **found, "is_unerased": is_unerased}


def list_applied(params: Params) -> Result:
    """Describe the stream deletions that a restore brings back after position ``shared``, if this host has its log."""
    sources = list_sources(_open_store(params), params["data"], params.get("backup", ""))
    return {"changed": False, "lines": losses.format_applied(params["shared"], params["offer"]["kept"], sources)}


def review(data: list[str], history: str) -> undo.Review:
    """Describe the logs that restores have set aside on this machine, and say which are those of ``history``."""
    return undo.review([source for source in list_node_sources(data) if source.kind == ASIDE], data, history)


def derive(params: Params, *, check: bool) -> Result:
    """Make a backup on this host whose log ends at the point, for a clone or for the playbook of 2.3.0."""
    backups, offer = _open_store(params), params["offer"]
    new = blueprint.plan_backup(offer, params["cluster"], params["target"], params["version"])
    if check:
        with store.leave_unmarked(is_dry_run=True):
            return {"changed": backups.find(new.name) is None, "backup": new.name}
    sources = list_sources(backups, params["data"], offer["name"])
    return {"changed": derived_backup.derive(backups, new, offer, sources), "backup": new.name}


def remove(params: Params, *, check: bool) -> Result:
    """DELETE the backups that ``derive`` has made, or that were sent here, from the stores of both clusters."""
    removed: list[str] = []
    for cluster in dict.fromkeys((params["cluster"], params["target"])):
        removed += derived_backup.remove_cuts(store.Store(params["path"], cluster), params["target"], check=check)
    return {"changed": bool(removed)}


def list_ends(params: Params) -> Result:
    """Say how the logs of this host's nodes and their old data end. A failed disk must not hide the list of backups."""
    try:
        ends = log_ends.read_ends(list_node_sources(params["data"]))
    except (EventStoreError, OSError):
        ends = log_ends.Ends(logs=[], is_complete=False)
    return {"changed": False, "ends": ends}


def find_spans(params: Params) -> Result:
    """List the spans of time to which the logs and backups of this host can be restored."""
    return {"changed": False, "spans": spans.find_spans(list_sources(_open_store(params), params["data"]))}
