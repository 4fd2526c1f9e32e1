# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restore tells the operator at its end: the advice that applies, and then what the cluster now has."""

from __future__ import annotations

import functools
import typing as t

from ....common import server_traits
from ....common.errors import Again, Playbook
from ....common.meter import format_duration
from ....config.options import option_set
from ....database.backup_manifest import BackupName
from ....database.log.messages import format_event
from ....database.log.points import SECOND, read_time
from ....database.restore_name import RestoreName
from ....host.coordination import Result
from ...repository.log_name import LogName
from ..choice import losses
from ..choice.candidates import CutFacts
from ..choice.source_choice import name_directory
from ..choice.undo import advise_restore, build_restore
from ..stored import other_logs
from .request import RestoreRequest
from .run import HostReport, RestoreRun

if t.TYPE_CHECKING:
    from ..choice.candidates import Offer
    from .cut_task import Comparison
    from .plan import RestorePlan


_OLD_DATA = (
    "Delete before-restore-TIME before the next scavenge: its hard links keep every replaced chunk on the disk. First "
    "make sure that you do not need the dropped events, because it may hold their only copy."
)
_DAY_S = 86400
_SINCE = "the events written since this restore"


class Advice(t.TypedDict):
    """The ``facts`` for the HTML report, and what the operator has ``to_do``."""

    title: str
    facts: list[str]
    to_do: list[str]


def warn_of_revival(plan: RestorePlan, offer: Offer | None, comparison: Comparison | None) -> list[str]:
    """Warn if erased events can come back. The repository's segments do not show whether any were erased."""
    if plan.stored_log and not (comparison and comparison.is_unerased):
        return [losses.format_revival(LogName.find_backup(plan.stored_log))]
    return [losses.format_revival(offer["base"])] if offer and offer["may_revive"] else []


def list_later_events(
    request: RestoreRequest, plan: RestorePlan, reports: t.Mapping[str, HostReport], version: str = ""
) -> list[str]:
    """Name the logs of the repository and the backups of the hosts that have more events, each with its command.

    ``version``: that of the restored nodes.
    """
    if plan.source is None or request.other_hosts:  # which give these hosts all later events
        return []
    command, lines = functools.partial(_build_command, request), list[str]()
    for report in reports.values():
        lines += [other_logs.format_line(other, command, _SINCE, version) for other in report.later]
    kept, longest = plan.source["kept"], {}
    for host, backup in sorted(_list_backups(reports, kept), key=lambda each: each[1]["position"]):
        may_compete = backup.get("cut_of") and backup["name"] != plan.backup  # as a log that was downloaded earlier
        if backup["position"] > kept["end"] and not (backup["failed"] or may_compete):
            longest[backup.get("history")] = host, backup  # a backup after a restore lacks what that has dropped
    for host, backup in longest.values():
        restore = command({"backup_name": backup["name"]})
        remedy = advise_restore("To restore it", restore, _SINCE, version, backup.get("version", ""))
        lines.append(
            f"Backup {backup['name']} on {host} has a longer log, up to position {backup['position']}. {remedy}"
        )
    return lines


def _list_backups(reports: t.Mapping[str, HostReport], kept: CutFacts) -> t.Iterator[tuple[str, Result]]:
    """Yield each backup of the restored database, after the name of its host."""
    for host, report in reports.items():
        for backup in report.backups or ():
            if backup["database"] == kept["database"]:
                yield host, backup


def _build_command(request: RestoreRequest, source: t.Mapping[str, str]) -> Playbook | Again:
    """Return the command that takes another source in place of this run's."""
    if request.clone_of and "backup_name" in source:  # which needs the passwords that this run was given
        return Again(source, without="restore_until" if request.point else "")
    return build_restore(source, request.cluster, request.lost_hosts, request.repository_as_of)


def build(run: RestoreRun, *last_lines: str) -> Advice:
    request, plan, to_do = run.request, run.plan, []
    version = run.cluster["version"]
    traits = server_traits.traits(version)
    if not (request.other_hosts or _has_kept_all(run, "last")):
        to_do += losses.advise_clients(
            plan.shared,
            has_connectors="Connectors" in option_set("database", version).sections and not request.clone_of,
        )
    if not request.other_hosts and traits.secondary_indexes:
        to_do.append("Wait for the secondary indexes to be rebuilt, and check the schema registry.")
    if not (request.clone_of or plan.backup or plan.stored_log) and _may_have_kept_files(run):
        to_do.append(f"The chunks that the nodes kept were not read. To check them: {Playbook('verify_data')}.")
    if _has_old_data(run):
        to_do.append(_OLD_DATA)
    title = "Clone" if request.clone_of else "Restore"
    return {"title": title, "facts": [*plan.facts, *plan.later], "to_do": [*to_do, *plan.revival, *last_lines]}


def format_summary(run: RestoreRun, kept: CutFacts | None, now: str) -> list[str]:
    """Return the last lines of a restore. ``kept``: the restored log; None if it could not be read."""
    request, plan = run.request, run.plan
    if kept is None:
        return [
            f"{request.cluster} has the data of {RestoreName.parse(plan.history).describe()}. Its log was not read."
        ]
    lines = [f"{request.cluster} has database {kept['database']}, restored up to position {kept['end']}."]
    if event := kept["last_of_clients"] or kept["last"]:
        age_s = max(0, (read_time(now) or 0) - (read_time(event["time"]) or 0)) // SECOND
        age = format_duration(age_s) if age_s < 2 * _DAY_S else f"{age_s // _DAY_S} days"
        lines.append(f"Last restored event: {format_event(event)}, written {age} ago.")
    else:
        lines.append("Last restored event: not known.")
    if _has_kept_all(run, "last_of_clients"):
        lines.append(f"This restore has changed no event of a client. {losses.GO_BACK}.")
    later = [*_name_later_old_log(run, kept), *plan.later]
    if _has_unread_backups(run, kept):
        later.append(f"Backups that this run has not read may have later events. To list them: {Playbook('backups')}.")
    places = "on the hosts or in the repository" if request.repository else "on the hosts"
    return [*lines, *(later or [f"No later events of this database were found {places}."])]


def _has_unread_backups(run: RestoreRun, kept: CutFacts) -> bool:
    """Tell whether later events may be in a backup that ``list_later_events`` cannot judge."""
    request, plan, event = run.request, run.plan, kept["last_of_clients"]
    if not plan.source or request.list_command or (request.repository and not plan.stored_log):
        return True
    written = (read_time(event["time"]) or 0) if event else 0
    for _host, backup in _list_backups(run.read_reports(), kept):
        # After a restore, a shorter log can have later events.
        is_other_log = backup["position"] < kept["end"] and backup.get("epoch_id") not in kept["epochs"]
        if (is_other_log or backup["failed"]) and (BackupName.parse(backup["name"]).ticks or 0) > written:
            return True
    return False


def _name_later_old_log(run: RestoreRun, kept: CutFacts) -> list[str]:
    """Name the set-aside log with the latest event of the restored database, if that event was not restored."""
    later, unread = [], []
    for host, review in run.reviews.items():
        if review["survey"]["unread"]:
            unread.append(f"Old data on {host} cannot be read, and may have later events.")
        for offer in review["survey"]["offers"]:
            time = _find_later_time(offer["kept"], kept)
            if time and offer["kept"]["database"] == kept["database"]:
                later.append((time, host, offer))
    if not later:
        return unread
    time, host, offer = max(later, key=lambda each: each[0])
    command = _build_command(run.request, {"restore_until": name_directory(offer)})
    version = run.reviews[host].get("versions", {}).get(offer["name"], "")
    remedy = advise_restore("To restore that log", command, _SINCE, run.cluster["version"], version)
    return [f"Later events, until {time}, are in {offer['name']} on {host}. {remedy}", *unread]


def _find_later_time(old: CutFacts, kept: CutFacts) -> str:
    """Return the time of an old log's last event if the restored log ends before it; else empty."""
    event, restored = old["last_of_clients"], kept["last_of_clients"]
    if not event:  # only then do the server's own events count, which it writes at each start
        event, restored = old["last"], kept["last"]
    return event["time"] if event and (not restored or event["time"] > restored["time"]) else ""


def _has_kept_all(run: RestoreRun, which: t.Literal["last", "last_of_clients"]) -> bool:
    """Tell whether each node's log is known to have ended, at its stop, with the same event as the restored one."""
    event = run.plan.source["kept"][which] if run.plan.source and run.reviews else None
    if not event or run.request.lost_hosts or run.request.clone_of:
        return False
    for review in run.reviews.values():
        ends = {offer["name"]: offer["kept"][which] for offer in review["survey"]["offers"] if not offer["faults"]}
        if any(ends.get(directory) != event for directory in review["replaced"]):
            return False
    return True


def _may_have_kept_files(run: RestoreRun) -> bool:
    """Tell whether a node may have kept a file. A resumed run has not measured the nodes that were already done."""
    kept = [cost["keep"] for report in run.read_reports().values() for cost in report.costs.values()]
    return run.plan.is_resumed or any(kept)


def _has_old_data(run: RestoreRun) -> bool:
    """Tell whether a host has set aside a log that can have hard links to the restored one."""
    if run.reviews:
        return any(any(review["replaced"]) for review in run.reviews.values())
    # Before the exchange, and with --limit: each host whose nodes were measured sets their data aside or deletes them.
    measured = {host for host, report in run.read_reports().items() if report.costs}
    return bool(measured - set(run.plan.delete_data_on))
