# SPDX-License-Identifier: GPL-3.0-or-later
"""Names the commands that restore all events: below the table of playbook backups, and where latest is refused."""

from __future__ import annotations

import copy
import os
import typing as t
from dataclasses import replace

from ...module_utils.common.errors import Again, Playbook, Remedy
from ...module_utils.common.sentences import join_names
from ...module_utils.database import move_aside
from ...module_utils.database.backup_manifest import BackupName
from ...module_utils.database.lineage import UNKNOWN_HISTORY, History
from ...module_utils.database.log.messages import format_event
from ...module_utils.database.log.points import SECOND, read_time
from ...module_utils.recovery.backup import catalog, lookup
from ...module_utils.recovery.backup.store import ListedBackup
from ...module_utils.recovery.repository.log_name import LogName
from ...module_utils.recovery.restore.choice import log_ends
from ...module_utils.recovery.restore.choice.log_ends import HostLog
from ...module_utils.recovery.restore.choice.sources import ASIDE, NODE
from ...module_utils.recovery.restore.choice.undo import advise_restore, build_restore
from ...module_utils.recovery.restore.stored import other_logs
from ...module_utils.recovery.restore.stored.other_logs import OtherLog

# A ``findings.Listing`` of the repository; empty if there is none.
Stored = t.Mapping[str, t.Any]
HostEnds = t.Mapping[str, t.Optional[log_ends.Ends]]  # by host; None if its logs were not read
_Build = t.Callable[[dict[str, str]], Playbook]
_SINCE = "the events written since the last restore"


def format_commands(
    plan: t.Mapping[str, t.Any],
    places: lookup.Places,
    stored: Stored,
    ends: HostEnds | None = None,
    *,
    is_down: bool = False,
) -> list[str]:
    """Return the commands of playbook backups. If the repository is in doubt, its problem has the main one.

    Only if the cluster ``is_down`` do they have its name. Otherwise a restore shows its plan, and asks for that name.
    """

    def build(source: dict[str, str]) -> Playbook:
        """Return the command for a source. The collection does not overwrite a node that somebody else runs."""
        cluster, as_of = plan["cluster_name"], stored.get("as_of", "")
        if plan.get("is_unmanaged"):
            variables = build_restore(source, "", as_of=as_of).variables
            return Playbook("backup_export", {**variables, "export_path": f"/srv/{cluster}-restored"})
        return build_restore(source, cluster if is_down else "", as_of=as_of)

    name = _find_latest(places, stored)
    if stored.get("error") or not name:
        return []
    hosts, others = _Hosts.of(ends or {}, places, stored, plan.get("version", "")), _list_others(stored)
    alternatives = [other_logs.format_line(other, build, _SINCE, hosts.version) for other in others]
    alternatives += [str(_suggest_backup(it, build)) for it in _list_abandoned(places, stored)]
    if doubt := stored.get("doubt"):
        return [] if doubt["code"] == lookup.CONTESTED else [*alternatives, *hosts.format_left_out(name, build)]
    # A restore of latest would not pass over a backup that lacks files, as this listing has done.
    latest = build({"backup_name": (stored.get("lost") and stored["latest"]) or lookup.LATEST})
    if len(alternatives) == len(others) == 1 and _has_everything(others[0], hosts):
        lines = [
            str(Remedy(hosts.everything, build({"backup_name": others[0]["name"]}), discards=hosts.add_unread(_SINCE))),
            f"That includes the events that an earlier restore has left out, up to {others[0]['event']}",
            f"To restore the current log, without them: {latest}",
        ]
    else:
        lines = _format_latest(name, latest, hosts, is_alone=not alternatives)
        lines += [*alternatives, *hosts.format_left_out(name, build)]
    if LogName.parse(stored.get("latest", "")):
        lines.append("A name from the table restores only that backup, without the events that were uploaded after it.")
    return lines


class _Hosts(t.NamedTuple):
    """The ``logs`` of the nodes and their old data, the hosts with ``unread`` logs, and the backups to compare with."""

    logs: list[HostLog]
    unread: list[str]
    places: lookup.Places
    stored: Stored
    version: str  # in the inventory

    @classmethod
    def of(cls, ends: HostEnds, places: lookup.Places, stored: Stored, version: str) -> _Hosts:
        """Collect what the hosts have returned."""
        logs, unread = [], []
        for host, found in ends.items():
            logs += [HostLog(host, log) for log in (found["logs"] if found else ())]
            if not (found and found["is_complete"]):
                unread.append(host)
        return cls(logs, unread, places, stored, version)

    @property
    def everything(self) -> str:
        """The purpose of a command that gets all events which are known."""
        return "To restore everything that was backed up" if self.unread else "To restore everything"

    def add_unread(self, discarded: str) -> str:
        """Add the events of the logs that were not read to what a restore discards."""
        unread = f"any later events on {join_names(self.unread)}, whose logs were not read" if self.unread else ""
        return ", and ".join(filter(None, (discarded, unread)))

    def list_left_out(self, name: str) -> list[HostLog]:
        """List the logs that have events which a backup or a log of the repository lacks."""
        return log_ends.list_left_out(self.logs, _describe_target(name, self.places, self.stored))

    def format_left_out(self, name: str, build: _Build) -> list[str]:
        """Name each of those logs with the commands that keep its events, unless the repository offers them too."""
        offered = [other["event"] for other in _list_others(self.stored) if other["name"]]
        target, lines = _describe_target(name, self.places, self.stored), []
        for log in self.list_left_out(name):
            if log.last_event and format_event(log.last_event) in offered:
                continue
            remedies = map(str, self._suggest_keeping(log, target, build))
            lines.append(". ".join([self._describe(log, target), *remedies]))
        return lines

    def _describe(self, log: HostLog, target: log_ends.Target) -> str:
        """Say which events a log has beyond the latest backup."""
        kept = log.end["kept"]
        is_foreign = target.database not in ("", kept["database"])
        is_certain = kept["last_of_clients"] and (is_foreign or log_ends.find_lineage(self.logs, target))
        text = f"{log.end['name']} on {log.host} {'has' if is_certain else 'may have'} events "
        text += "of another database" if is_foreign else "that the latest backup lacks"
        if log.last_event:
            text += f", up to {format_event(log.last_event)}"
        return f"{text}. These old data may be their only copy" if log.end["kind"] == ASIDE else text

    def _suggest_keeping(self, log: HostLog, target: log_ends.Target, build: _Build) -> list[Remedy]:
        """Return the commands that keep the events of a log."""
        if log.end["kind"] == ASIDE:
            undo = build({"restore_until": os.path.basename(log.end["name"])})
            return [advise_restore("To get that log", undo, _SINCE, self.version, log.end["version"])]
        history = History.parse(log.end["history"])
        is_replaced = any(history.precedes(History.parse(other.end["history"])) for other in self.logs)
        if is_replaced or target.database not in ("", log.end["kept"]["database"]):
            # A backup of this log would become the latest one, and hide the database that the operator wants.
            return [Remedy("To look at them before a restore sets them aside", Playbook("inspect", limit=[log.host]))]
        cut = build({"restore_until": str(log.end["kept"]["end"])})
        return [
            Remedy("To keep them, first make a backup", Playbook("backup")),
            Remedy("If the cluster is down, to get that log", cut, discards="anything written after this listing"),
        ]


def _find_latest(places: lookup.Places, stored: Stored) -> str:
    """Return the name that latest stands for; empty if there is no backup."""
    now = move_aside.now()
    if stored.get("latest"):
        names = [backup["name"] for backup in stored.get("backups", ())]
        places = copy.copy(places)
        places.stored = lookup.Stored(names, stored["latest"], newest=find_stored_backup(stored["latest"], stored))
    return lookup.prefer_repository(lookup.find_latest(places, now), places, now)


def find_stored_backup(name: str, stored: Stored) -> ListedBackup | None:
    """Describe a backup or a log of the repository; None if its backup is not listed."""
    log = LogName.parse(name)
    for backup in map(catalog.parse_described, stored.get("backups", ())):
        if backup.name == LogName.find_backup(name):
            return replace(backup, time=log.time, position=log.end) if log else backup
    return None


def _describe_target(name: str, places: lookup.Places, stored: Stored) -> log_ends.Target:
    """Describe the log that a name stands for. Of a backup in other storage, only the date is known."""
    log, backup = LogName.parse(name), find_stored_backup(name, stored) or places.find(name)
    time = (BackupName.parse(name).ticks or 0) + SECOND  # a name has whole seconds
    if backup is None:
        return log_ends.Target("", 0, "", UNKNOWN_HISTORY, time)
    if log:  # its segments can be of a later history than its backup
        return log_ends.Target(backup.database, log.end, log.epoch, UNKNOWN_HISTORY, time)
    return log_ends.Target(backup.database, backup.position, backup.epoch_id, History.parse(backup.history), time)


def _format_latest(name: str, command: Playbook, hosts: _Hosts, *, is_alone: bool) -> list[str]:
    """Return the lines that offer the latest backup. ``is_alone``: no other backup has events that it lacks."""
    left_out = hosts.list_left_out(name)
    purpose = hosts.everything
    if not is_alone:
        purpose = "To restore the current log"
    elif left_out:
        purpose = "To restore what was last backed up"
    has_live_events = any(log.end["kind"] == NODE for log in left_out)
    discarded = "the events that the nodes have written since" if has_live_events else ""
    lines = [str(Remedy(purpose, command, discards=hosts.add_unread(discarded)))]
    if hosts.stored.get("last_event"):
        lines.append(f"Its last uploaded event: {hosts.stored['last_event']}")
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


def _has_everything(other: OtherLog, hosts: _Hosts) -> bool:
    """Tell whether a log is known to have all events of the latest one and of the hosts, and more."""
    is_complete = other["name"] and other["has_all"] and other["event"]
    return bool(is_complete and not (_has_later_backup(hosts.places, other) or hosts.list_left_out(other["name"])))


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
