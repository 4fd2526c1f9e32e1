# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import time
import typing as t
from dataclasses import replace

from ...module_utils.common.errors import Problem, ServiceError, read_problem
from ...module_utils.common.sentences import join_names
from ...module_utils.config.state_types import NodeState
from ...module_utils.database import identity, move_aside
from ...module_utils.database.lineage import History
from ...module_utils.database.restore_name import RestoreName
from ...module_utils.deploy.checks.all_machines import collect_preflight_results
from ...module_utils.recovery.backup import catalog, lookup, store
from ...module_utils.recovery.backup.lookup import CONTESTED
from ...module_utils.recovery.repository.log_name import LogName
from ...module_utils.recovery.restore.steps import resumption, stale_restores
from ...module_utils.recovery.restore.stored.preferences import Rule, pick_latest
from ...plugin_utils.common.action import Arguments, ControllerAction, Result
from ...plugin_utils.common.command_line import CommandLine, read_command_line
from ...plugin_utils.common.playbook_options import check_options, read_given
from ...plugin_utils.common.terminal import show
from ...plugin_utils.recovery import backups, restore_commands


class ActionModule(ControllerAction):
    """Takes what es_backup_info has found, and reads the backups of the controller."""

    spec: t.ClassVar = {
        "source": {"type": "str", "required": True},
        "backup": {"type": "str", "default": ""},
        "until": {"type": "str", "default": ""},
        "machines": {"type": "dict", "required": True},
        "away": {"type": "dict", "default": {}},
        "fetch": {"type": "str", "default": "backups"},
        "can_receive": {"type": "bool", "default": False},
        "stored": {"type": "dict"},
    }

    def work(self, params: Arguments) -> Result:
        """Find the backup that the operator means and the hosts that have it; refuse an ambiguous request."""
        self._refuse_misnamed_point()
        machines = params["machines"]
        fetched = store.Store(os.path.abspath(os.path.expanduser(params["fetch"])), params["source"])
        nodes = identity.index_seen_nodes(collect_preflight_results(self.plan["hosts"], self.variables["hostvars"]))
        places = lookup.Places(
            machines={host: found["backups"] for host, found in machines.items() if "backups" in found},
            controller=catalog.describe(fetched),
            away=params["away"].get("away"),
            unread=[host for host, found in machines.items() if "backups" not in found],
            can_receive=params["can_receive"],
            stored=_parse_stored(params.get("stored"), params["backup"], _list_unfinished(nodes)),
        )
        name = params["backup"]
        if name == lookup.LATEST:
            name = self._find_latest(params, places, nodes)
        doubt = stale_restores.check_repetition(nodes, resumption.name_point(name, params["until"]))
        if doubt and self.resolve(self.variables.get("restore_again")):
            raise ServiceError.of(doubt)
        needs_none = not name and params["until"]  # the logs of the nodes serve
        problem = None if needs_none else lookup.check_exists(name, places, is_check=bool(self._task.check_mode))
        backup, having = places.find(name), places.find_machines(name)
        is_away, is_stored = bool(name) and places.must_receive(name), places.is_stored(name)
        if name and not problem and not (is_away and is_stored):  # the plan describes those of the repository
            show(backups.describe_choice(name, backup, having))
        warnings = self._warn_if_unconfirmed(name, places) if is_away and not problem else []
        searches_all_logs = bool(params["until"]) and _may_search_all_logs(name, params, places, nodes)
        warnings += _warn_of_choice(params["backup"], name, places, searches_all_logs=searches_all_logs)
        return {
            "warnings": warnings,
            "changed": False,
            "name": name,
            "machines": having,
            "is_away": is_away,
            **({"is_stored": True} if is_stored else {}),
            "searches_all_logs": searches_all_logs,
            "has_rival": _has_rival(name, params, places, nodes),
            "problems": [problem.facts()] if problem else [],
        }

    def _warn_if_unconfirmed(self, name: str, places: lookup.Places) -> list[str]:
        """Warn in a dry run of an off-site backup that no listing has shown."""
        if not self._task.check_mode or places.away is not None or places.is_stored(name):
            return []
        return [
            f"Backup {name} must come from other storage, and a dry run cannot confirm that it is there. "
            "Set eventstore_backup_list to have its name checked"
        ]

    def _refuse_misnamed_point(self) -> None:
        """Raise ServiceError for a misspelt restore_until. Copies of the playbook restore from 2.3.0 rely on this."""
        given = replace(read_given(self.variables, self._templar), passed=read_command_line().names)
        for misnamed in check_options("restore", given, CommandLine()):
            if isinstance(misnamed, Problem) and misnamed.code == "point-misnamed":
                raise ServiceError.of(misnamed)

    def _find_latest(self, params: Arguments, places: lookup.Places, nodes: t.Mapping[str, NodeState]) -> str:
        """Collect the names that ``latest`` could stand for, and return the preferred one unless it is in doubt."""
        now = move_aside.now()
        local = lookup.find_latest(places, now)
        newest = lookup.prefer_repository(local, places, now)
        names = {
            Rule.INTERRUPTED: resumption.find_unfinished_backup(nodes, params["until"]),
            Rule.LOCAL_BACKUP: local if local == newest else "",
            Rule.CURRENT_LOG: places.stored.latest if places.stored else "",
        }
        name = pick_latest(names, sees_all_hosts=True)
        if not names[Rule.INTERRUPTED]:
            self._refuse_doubtful_latest(name, params, places, nodes)
        # Up to a point, each backup gives the same events.
        elif not params["until"] and (doubt := stale_restores.check_latest(nodes, name, newest)):
            raise ServiceError.of(doubt)
        return name

    def _refuse_doubtful_latest(
        self, name: str, params: Arguments, places: lookup.Places, nodes: t.Mapping[str, NodeState]
    ) -> None:
        """Raise ServiceError if a new restore has no latest backup, or the operator may mean another."""
        unknown = _find_doubt(name, places, nodes)
        is_own = params["source"] == self.plan["cluster_name"]
        if unknown or not name:
            text = f"there is no backup of {params['source']} that has events and has not failed a check"
            text += _describe_repository(params.get("stored") or {})
            hint = "Nothing was changed" if is_own else "Nothing was changed. Check the name in eventstore_clone_of"
            raise ServiceError.of(unknown or Problem("backup-missing", text, hint))
        if foreign := lookup.check_latest_is_own(LogName.find_backup(name), places, nodes if is_own else {}):
            raise ServiceError.of(foreign)
        # A clone is made again and again from the newest backup, and a point is known by its name.
        if is_own and not params["until"]:
            yesterday = move_aside.format_time(time.time() - backups.DAY_S)
            others = restore_commands.suggest_other_logs(places, params.get("stored") or {})
            if repeated := resumption.check_latest_is_meant(nodes, name, yesterday, others):
                raise ServiceError.of(repeated)


def _describe_repository(listed: Result) -> str:
    """Say where a backup was sought in vain, and which other clusters have their directories there."""
    where = f", neither on the hosts nor in {listed['location']}" if "location" in listed else ""
    return where + (f". Beside it are: {join_names(listed['neighbours'])}" if listed.get("neighbours") else "")


def _list_unfinished(nodes: t.Mapping[str, NodeState]) -> list[str]:
    """List the backups of the restores that the nodes have not finished."""
    return [RestoreName.parse(str(node["restore"])).backup for node in nodes.values() if node.get("restore")]


def _may_search_all_logs(name: str, params: Arguments, places: lookup.Places, nodes: t.Mapping[str, NodeState]) -> bool:
    """Tell whether a point in a log of the repository may come from any other log, such as that of the nodes.

    If the log has a rival, the name chooses it. But an interrupted restore that has not downloaded it goes on as it
    began, which offsite.py finds out.
    """
    if not (LogName.parse(name) and places.is_stored(name) and places.must_receive(name)):
        return False
    is_resumed = name == resumption.find_unfinished_backup(nodes, params["until"])
    return is_resumed or not _has_rival(name, params, places, nodes)


def _has_rival(name: str, params: Arguments, places: lookup.Places, nodes: t.Mapping[str, NodeState]) -> bool:
    """Tell whether logs compete, or a claim has given up the named log or that of the nodes."""
    log = LogName.parse(name)
    if not (places.stored and log):
        return False
    doubt = places.stored.doubt
    return bool(doubt and doubt.code == CONTESTED) or _involves_given_up_log(log, params["stored"], nodes)


def _involves_given_up_log(log: LogName, listed: Result, nodes: t.Mapping[str, NodeState]) -> bool:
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


def _find_doubt(latest: str, places: lookup.Places, nodes: t.Mapping[str, NodeState]) -> Problem | None:
    """Return the reason why the latest backup may not be the one that the operator means."""
    doubt = lookup.check_repository(latest, places) or lookup.check_latest(places)
    local = places.find(lookup.find_latest(places, move_aside.now()))
    if local and any(node.get("database") == local.database for node in nodes.values()):
        doubt = doubt or lookup.check_same_database(local.name, places)  # however new the repository's log is
    return doubt or lookup.check_latest_has_events(latest, places)


def _parse_stored(listed: Result | None, wanted: str, unfinished: t.Iterable[str]) -> lookup.Stored | None:
    """Read what es_cut has found in the repository. The name of a log counts as listed if its backup is."""
    if listed is None:
        return None
    names = [backup["name"] for backup in listed["backups"]]
    logs = {name for name in (listed["latest"], wanted, *unfinished) if LogName.find_backup(name) in names}
    error, doubt = (read_problem(listed[key]) if listed[key] else None for key in ("error", "doubt"))
    return lookup.Stored(
        names=sorted({*names, *logs}),
        latest=listed["latest"],
        error=error,
        doubt=doubt,
        doubt_until=listed.get("doubt_until", ""),
        newest=restore_commands.find_stored_backup(listed["latest"], listed),
        backups=list(map(catalog.parse_described, listed["backups"])),
    )
