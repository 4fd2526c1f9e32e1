# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Names the commands that restore all events: at the top of playbook backups, and where latest is refused."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Again, Playbook, Remedy
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import History
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import read_time
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import lookup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.store import ListedBackup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.log_name import LogName
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.undo import build_restore
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import other_logs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored.other_logs import OtherLog

# What the step list_stored or check_stored of es_cut has found in the repository; empty if there is none.
Stored = t.Mapping[str, t.Any]
_SINCE = "the events written since the last restore"


def format_commands(plan: t.Mapping[str, t.Any], places: lookup.Places, stored: Stored) -> list[str]:
    """Return the first lines of playbook backups. If the repository is in doubt, its problem has the first command."""

    def build(source: dict[str, str]) -> Playbook:
        """Return the command for a source. The collection does not overwrite a node that somebody else runs."""
        restore = build_restore(source, plan["cluster_name"], as_of=stored.get("as_of", ""))
        if not plan.get("is_unmanaged"):
            return restore
        variables = {name: value for name, value in restore.variables.items() if name != "stop_cluster"}
        return Playbook("backup_export", {**variables, "export_path": f"/srv/{plan['cluster_name']}-restored"})

    if stored.get("error") or not (stored.get("latest") or lookup.find_latest(places, move_aside.now())):
        return []
    others = _list_others(stored)
    alternatives = [other_logs.format_line(other, build, _SINCE, plan.get("version", "")) for other in others]
    alternatives += [str(_suggest_backup(it, build)) for it in _list_abandoned(places, stored)]
    if doubt := stored.get("doubt"):
        return [] if doubt["code"] == lookup.CONTESTED else alternatives
    # A restore of latest would not pass over a backup that lacks files, as this listing has done.
    latest = build({"backup_name": (stored.get("lost") and stored["latest"]) or lookup.LATEST})
    if len(alternatives) == len(others) == 1 and _is_complete(others[0]) and not _has_later_backup(places, others[0]):
        lines = [
            str(Remedy("To restore everything", build({"backup_name": others[0]["name"]}), discards=_SINCE)),
            f"That includes the events that an earlier restore has left out, up to {others[0]['event']}",
            f"To restore the current log, without them: {latest}",
        ]
    else:
        lines = [f"To restore {'the current log' if alternatives else 'everything'}: {latest}"]
        if stored.get("last_event"):
            lines.append(f"Its last uploaded event: {stored['last_event']}")
        lines += alternatives
    if LogName.parse(stored.get("latest", "")):
        lines.append(
            "A name from this table restores only that backup, without the events that were uploaded after it:"
        )
    return lines


def suggest_other_logs(places: lookup.Places, stored: Stored) -> list[Remedy]:
    """Return a refused restore of latest with the name of each log that an earlier restore has abandoned."""
    remedies = []
    for other in (each for each in _list_others(stored) if each["name"]):
        purpose = f"That log lacks {other_logs.describe(other)}. To restore those"
        remedies.append(Remedy(purpose, Again({"backup_name": other["name"]}), discards=_SINCE))
    return [*remedies, *(_suggest_backup(backup, Again) for backup in _list_abandoned(places, stored))]


def _list_others(stored: Stored) -> list[OtherLog]:
    """List the logs with events that the latest one lacks, unless the operator has given them up."""
    return [other for other in stored.get("others", ()) if not other["is_given_up"]]


def _is_complete(other: OtherLog) -> bool:
    """Tell whether a log is known to have all events of the latest one, and more."""
    return bool(other["name"] and other["has_all"] and other["event"])


def _has_later_backup(places: lookup.Places, other: OtherLog) -> bool:
    """Tell whether a host has a backup from after the end of a log, which may have events that were not uploaded."""
    return any((read_time(backup.time) or 0) > (read_time(other["until"]) or 0) for backup in places.backups)


def _list_abandoned(places: lookup.Places, stored: Stored) -> list[ListedBackup]:
    """List each history's longest local backup, if a later restore has cut its log and the repository lacks it."""
    uploaded = {backup["name"] for backup in stored.get("backups", ())}
    usable = sorted((each for each in places.backups if each.is_usable_copy), key=lambda each: each.position)
    longest = {(each.database, History.parse(each.history)): each for each in usable}
    abandoned = []
    for (database, history), backup in longest.items():
        forks = [later.fork for same, later in longest if same == database and history.precedes(later) and later.fork]
        if forks and min(forks) < backup.position and backup.position not in forks and backup.name not in uploaded:
            abandoned.append(backup)
    return abandoned


def _suggest_backup(backup: ListedBackup, build: t.Callable[[dict[str, str]], Playbook | Again]) -> Remedy:
    """Return the command that restores an abandoned local backup."""
    purpose = f"To get what an earlier restore has left out of backup {backup.name}"
    return Remedy(purpose, build({"backup_name": backup.name}), discards=_SINCE)
