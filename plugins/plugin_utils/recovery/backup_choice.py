# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which backup a restore means, among those of the hosts, of the controller and of other storage."""

from __future__ import annotations

import time
import typing as t

from ...module_utils.common.errors import Problem, ServiceError, read_problem
from ...module_utils.common.sentences import join_names
from ...module_utils.common.times import format_stamp
from ...module_utils.database import move_aside
from ...module_utils.database.lineage import History
from ...module_utils.database.restore_name import RestoreName
from ...module_utils.recovery.backup import catalog, lookup, store
from ...module_utils.recovery.backup.lookup import CONTESTED
from ...module_utils.recovery.repository.log_name import LogName
from ...module_utils.recovery.restore.steps import resumption, stale_restores
from ...module_utils.recovery.restore.steps.backup_search import Found, Search
from ...module_utils.recovery.restore.steps.request import RestoreRequest
from ...module_utils.recovery.restore.stored.findings import Listing
from ...module_utils.recovery.restore.stored.preferences import Rule, pick_latest
from ..common.terminal import show
from . import backups, restore_commands

Nodes = resumption.Nodes


def find(search: Search, request: RestoreRequest, nodes: Nodes) -> Found:
    """Find the backup that the operator means, and the hosts that have it. Raise ServiceError if that is ambiguous."""
    until = request.until or ""
    places = lookup.Places(
        machines={host: found for host, found in search.hosts.items() if found is not None},
        controller=catalog.describe(store.Store(request.fetch_directory, request.source_cluster)),
        away=search.away,
        unread=[host for host, found in search.hosts.items() if found is None],
        can_receive=bool(request.receive_command),
        stored=_parse_stored(search.stored, search.backup, _list_unfinished(nodes)),
    )
    name = _find_latest(request, search.stored, places, nodes) if search.backup == lookup.LATEST else search.backup
    doubt = stale_restores.check_repetition(nodes, resumption.name_point(name, until))
    if doubt and request.restore_again:
        raise ServiceError.of(doubt)
    needs_none = not name and until  # the logs of the nodes serve
    problem = None if needs_none else lookup.check_exists(name, places, is_dry_run=request.is_dry_run)
    having, is_stored = places.find_machines(name), places.is_stored(name)
    is_away = bool(name) and places.must_receive(name)
    if name and not problem and not (is_away and is_stored):  # the plan describes those of the repository
        show(backups.describe_choice(name, places.find(name), having))
    has_rival = _has_rival(name, search.stored, places, nodes)
    searches_all_logs = _may_search_all_logs(name, until, places, nodes, has_rival=has_rival)
    warnings = _warn_if_unconfirmed(name, places) if is_away and request.is_dry_run and not problem else []
    warnings += _warn_of_choice(search.backup, name, places, searches_all_logs=searches_all_logs)
    return Found(name, having, is_away, is_stored, searches_all_logs, has_rival, problem, warnings)


def _warn_if_unconfirmed(name: str, places: lookup.Places) -> list[str]:
    """Warn in a dry run of an off-site backup that no listing has shown."""
    if places.away is not None or places.is_stored(name):
        return []
    return [
        f"Backup {name} must come from other storage, and a dry run cannot confirm that it is there. "
        "Set eventstore_backup_list to have its name checked"
    ]


def _find_latest(request: RestoreRequest, listed: Listing | None, places: lookup.Places, nodes: Nodes) -> str:
    """Collect the names that ``latest`` could stand for, and return the preferred one unless it is in doubt."""
    now = move_aside.now()
    local = lookup.find_latest(places, now)
    newest = lookup.prefer_repository(local, places, now)
    names = {
        Rule.INTERRUPTED: resumption.find_unfinished_backup(nodes, request.until or ""),
        Rule.LOCAL_BACKUP: local if local == newest else "",
        Rule.CURRENT_LOG: places.stored.latest if places.stored else "",
    }
    name = pick_latest(names, sees_all_hosts=True)
    latest = pick_latest({**names, Rule.INTERRUPTED: ""}, sees_all_hosts=True)
    if not names[Rule.INTERRUPTED]:
        _refuse_doubtful_latest(name, request, listed, places, nodes)
    # Up to a point, each backup gives the same events.
    elif not request.until and (doubt := stale_restores.check_latest(nodes, name, latest or newest)):
        raise ServiceError.of(doubt)
    return name


def _refuse_doubtful_latest(
    name: str, request: RestoreRequest, listed: Listing | None, places: lookup.Places, nodes: Nodes
) -> None:
    """Raise ServiceError if a new restore has no latest backup, or the operator may mean another."""
    unknown = _find_doubt(name, places, nodes)
    is_own = request.source_cluster == request.cluster
    if unknown or not name:
        text = f"there is no backup of {request.source_cluster} that has events and has not failed a check"
        text += _describe_repository(listed) if listed else ""
        hint = "Nothing was changed" if is_own else "Nothing was changed. Check the name in eventstore_clone_of"
        raise ServiceError.of(unknown or Problem("backup-missing", text, hint))
    if foreign := lookup.check_latest_is_own(LogName.find_backup(name), places, nodes if is_own else {}):
        raise ServiceError.of(foreign)
    # A clone is made again and again from the newest backup, and a point is known by its name.
    if is_own and not request.until:
        yesterday = format_stamp(time.time() - backups.DAY_S)
        others = restore_commands.suggest_other_logs(places, listed or {})
        if repeated := resumption.check_latest_is_meant(nodes, name, yesterday, others):
            raise ServiceError.of(repeated)


def _describe_repository(listed: Listing) -> str:
    """Say where a backup was sought in vain, and which other clusters have their directories there."""
    where = f", neither on the hosts nor in {listed['location']}" if "location" in listed else ""
    return where + (f". Beside it are: {join_names(listed['neighbours'])}" if listed.get("neighbours") else "")


def _list_unfinished(nodes: Nodes) -> list[str]:
    """List the backups of the restores that the nodes have not finished."""
    return [RestoreName.parse(str(node["restore"])).backup for node in nodes.values() if node.get("restore")]


def _may_search_all_logs(name: str, until: str, places: lookup.Places, nodes: Nodes, *, has_rival: bool) -> bool:
    """Tell whether a point in a log of the repository may come from any other log, such as that of the nodes.

    If the log has a rival, the name chooses it. But an interrupted restore that has not downloaded it goes on as it
    began, which offsite.py finds out.
    """
    if not (until and LogName.parse(name) and places.is_stored(name) and places.must_receive(name)):
        return False
    is_resumed = name == resumption.find_unfinished_backup(nodes, until)
    return is_resumed or not has_rival


def _has_rival(name: str, listed: Listing | None, places: lookup.Places, nodes: Nodes) -> bool:
    """Tell whether logs compete, or a claim has given up the named log or that of the nodes."""
    log = LogName.parse(name)
    if not (places.stored and listed and log):
        return False
    doubt = places.stored.doubt
    return bool(doubt and doubt.code == CONTESTED) or _involves_given_up_log(log, listed, nodes)


def _involves_given_up_log(log: LogName, listed: Listing, nodes: Nodes) -> bool:
    """Tell whether a claim has given up the epoch in which a log ends, or the history that a node has."""
    on_nodes = {(node.get("database"), History.parse(node.get("history", "")).began) for node in nodes.values()}
    on_nodes -= {tuple(listed.get("claimed", ()))}  # the claimed history can have epochs that were given up
    given_up = listed.get("given_up", ())
    return any(epoch.startswith(log.epoch) or (database, began) in on_nodes for database, began, epoch in given_up)


def _warn_of_choice(wanted: str, name: str, places: lookup.Places, *, searches_all_logs: bool) -> list[str]:
    """Warn where the source may not be what the operator expects of backup_name."""
    if wanted == lookup.LATEST:
        return lookup.warn_of_failed(name, LogName.find_backup(name), places)
    text = f"restore_until is sought in all logs, and not only in {name}. Check the last event to be restored"
    return [text] if searches_all_logs else []


def _find_doubt(latest: str, places: lookup.Places, nodes: Nodes) -> Problem | None:
    """Return the reason why the latest backup may not be the one that the operator means."""
    doubt = lookup.check_repository(latest, places) or lookup.check_latest(places)
    local = places.find(lookup.find_latest(places, move_aside.now()))
    if local and any(node.get("database") == local.database for node in nodes.values()):
        doubt = doubt or lookup.check_same_database(local.name, places)  # however new the repository's log is
    return doubt or lookup.check_latest_has_events(latest, places)


def _parse_stored(listed: Listing | None, wanted: str, unfinished: t.Iterable[str]) -> lookup.Stored | None:
    """Read the listing of the repository. The name of a log counts as listed if its backup is."""
    if listed is None:
        return None
    names = [backup["name"] for backup in listed["backups"]]
    logs = {name for name in (listed["latest"], wanted, *unfinished) if LogName.find_backup(name) in names}
    error, doubt = (read_problem(facts) if facts else None for facts in (listed["error"], listed["doubt"]))
    return lookup.Stored(
        names=sorted({*names, *logs}),
        latest=listed["latest"],
        error=error,
        doubt=doubt,
        doubt_until=listed.get("doubt_until", ""),
        newest=restore_commands.find_stored_backup(listed["latest"], listed),
        backups=list(map(catalog.parse_described, listed["backups"])),
    )
