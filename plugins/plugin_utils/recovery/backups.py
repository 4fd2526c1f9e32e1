# SPDX-License-Identifier: GPL-3.0-or-later
"""Combines the backups and notes of the hosts, for playbooks status and backups and the HTML report."""

from __future__ import annotations

import math
import time
import typing as t

from ...module_utils.common.errors import Playbook, Problem, Remedy, read_problem
from ...module_utils.common.sentences import group_by_statement, join_names
from ...module_utils.common.space import format_byte_size
from ...module_utils.common.tables import align_columns
from ...module_utils.database.backup_manifest import BackupName
from ...module_utils.database.log.points import SECOND, UNIX_EPOCH
from ...module_utils.deploy.reports import overview
from ...module_utils.recovery.backup import catalog
from ...module_utils.recovery.backup.lookup import CONTESTED
from ...module_utils.recovery.backup.store import ListedBackup
from ...module_utils.recovery.exporting.drill import describe_estimate
from ...module_utils.recovery.jobs import health, units
from ...module_utils.recovery.repository.log_name import LogName
from ...module_utils.recovery.repository.standing import NEEDED
from ...module_utils.recovery.restore.stored.findings import Protection

# Host -> its notes, as in host_listing.Noted.
Found = t.Mapping[str, t.Mapping[str, t.Any]]
# A ``findings.Listing`` of the repository.
Stored = t.Mapping[str, t.Any]

MINUTE_S, HOUR_S, DAY_S = 60, 3600, 86400
# The keys of ``last``, each with its title and the age from which the alerts take it for old.
_KINDS = {
    "backup": ("Last backup", health.OLD_BACKUP_S),
    "sent": ("Last off-site copy", health.OLD_BACKUP_S),
    "verified": ("Last backup verification", 60 * DAY_S),
}


_OLD_DRILL_S = 8 * DAY_S  # as in the alert
_OLD_HEARTBEAT_S = 2.5 * HOUR_S  # a host that is rebooting can miss one


class Fact(t.NamedTuple):
    """One statement about the backups of a cluster."""

    name: str
    value: str
    tone: str


def judge_stored(stored: Stored | None) -> Protection | None:
    """Return as much of the protection as a list of the repository shows, without a comparison with the log."""
    if not stored:
        return None
    made = parse_name_time(LogName.find_backup(stored["latest"]))
    at_risk_s = 0.0 if stored["latest"] and not stored["doubt"] else None  # the hosts' own times then count
    return Protection(None, at_risk_s, None if made is None else time.time() - made)


def format_age(seconds: float) -> str:
    """Say how long ago something was."""
    if seconds < -MINUTE_S:
        return "dated in the future"
    if seconds < 2 * HOUR_S:
        return f"{max(0, int(seconds // MINUTE_S))} min ago"
    return f"{seconds // HOUR_S:.0f} h ago" if seconds < 2 * DAY_S else f"{seconds // DAY_S:.0f} days ago"


def summarize(
    found: Found,
    unread: t.Sequence[str],
    *,
    is_scheduled: bool,
    protection: Protection | None = None,
    lacks_data: bool = False,
) -> list[Fact]:
    """Return the age of the last backup, copy and verification; one fact for a cluster that is not backed up.

    ``lacks_data``: a node has no data, so the notes of its backups may be gone too.
    """
    is_in_doubt = bool(unread or lacks_data)
    if not (is_scheduled or protection) and not any(machine["last"] for machine in found.values()):
        never = Fact("Last backup", "never. Set eventstore_backup_schedule", overview.DOUBTFUL)
        return [] if is_in_doubt else [never]
    if protection and protection.problem and protection.problem.code != NEEDED:
        is_in_doubt = True
    facts = [_summarize_age(found, kind, protection, "unknown" if is_in_doubt else "never") for kind in _KINDS]
    facts += [*_summarize_drill(found), *_summarize_loss(found, protection)]
    return [*facts, Fact("Not read", ", ".join(unread), overview.DOUBTFUL)] if unread else facts


def _summarize_age(found: Found, kind: str, protection: Protection | None, otherwise: str) -> Fact:
    """Say when and where the last backup, copy or verification was made."""
    (title, old_s), ages = _KINDS[kind], _list_ages(found, kind, protection)
    if not ages:
        return Fact(title, otherwise, overview.DOUBTFUL)
    # A date in the future must not hide the age of the others.
    _is_ahead, age, place = min((age < -MINUTE_S, age, place) for place, age in ages.items())
    if kind == "sent" and protection and protection.is_on_host:
        text = f"{format_age(age)}; the repository is on this host, so it is not off-site"
        return Fact("Last copy", text, overview.DOUBTFUL)
    return Fact(title, f"{format_age(age)} {place}", overview.GOOD if -MINUTE_S <= age <= old_s else overview.DOUBTFUL)


def is_without_data(node: t.Mapping[str, t.Any]) -> bool:
    """Tell whether status has found that a node has lost its data or never had any. Unreadable data may exist."""
    return bool(node.get("is_data_missing")) or node.get("has_data") is False


def advise_restore(cluster: str, protection: Protection | None) -> Fact:
    """Return the next command for a cluster in which no node has data."""
    remedy = Remedy("To list the backups", Playbook("backups"))
    if protection and protection.backup_age_s is not None and not protection.problem:
        restore = Playbook("restore", {"backup_name": "latest", "stop_cluster": cluster})
        remedy = Remedy("If the data are lost, to restore everything that was backed up", restore)
    return Fact("Data", f"no node has any. {remedy}", overview.BAD)


def _list_ages(found: Found, kind: str, protection: Protection | None) -> dict[str, float]:
    """Map each place that knows of a last backup, copy or verification to its age. New hosts know of none."""
    ages = {f"on {host}": each["last"][kind]["age"] for host, each in found.items() if kind in each["last"]}
    stored_s = protection.backup_age_s if protection and kind != "verified" else None
    if stored_s is not None and all(stored_s + MINUTE_S < age for age in ages.values()):
        ages["in the repository"] = stored_s
    return ages


def _summarize_drill(found: Found) -> list[Fact]:
    """Describe the last good restore drill; nothing if there was none."""
    drills = {host: each["last"]["drill"] for host, each in found.items() if "drill" in each["last"]}
    if not drills:
        return []
    host, drill = min(drills.items(), key=lambda each: abs(each[1]["age"]))
    tone = overview.GOOD if abs(drill["age"]) <= _OLD_DRILL_S else overview.DOUBTFUL
    return [
        Fact("Last restore drill", f"{format_age(drill['age'])} on {host}; it served {drill['name']}", tone),
        Fact("Full restore", describe_estimate(drill["restore_s"]), overview.PLAIN),
    ]


def summarize_heartbeat(found: Found, expected: t.Container[str]) -> list[Fact]:
    """Say how the last heartbeat of each host has ended. ``expected``: the hosts to which the inventory gives one."""
    states, sent = [], {}
    for host, machine in found.items():
        last = machine["jobs"].get(units.HEARTBEAT)
        if not last:
            states += [("not sent yet", host)] if host in expected else []
            continue
        age_s = last.get("sent_s")
        before = "never sent" if age_s is None else f"last sent {format_age(age_s)}"
        if last.get("is_withheld"):
            states.append((f"withheld ({last['text']}), {before}", host))
        elif last["code"]:
            states.append((f"FAILED, {before}", host))
        elif age_s is None or not -MINUTE_S <= age_s <= _OLD_HEARTBEAT_S:
            states.append((f"overdue, {before}", host))
        else:
            sent[host] = age_s
    tone = overview.DOUBTFUL if states else overview.GOOD
    states += [(f"sent {format_age(max(sent.values()))}", host) for host in sent]
    text = "; ".join(f"{state} on {', '.join(hosts)}" for state, hosts in group_by_statement(states).items())
    return [Fact("Heartbeat", text, tone)] if text else []


def _summarize_loss(found: Found, protection: Protection | None) -> list[Fact]:
    """Say how many seconds of events the repository may lack now; nothing without continuous backup."""
    title = "Loss of all hosts"
    ages = {host: each["last"]["uploaded"]["age"] for host, each in found.items() if "uploaded" in each["last"]}
    if not ages or (protection and protection.lacks_log):
        return []
    if protection and protection.is_on_host:
        return [Fact(title, "would destroy the repository too. Move it to a share or a bucket", overview.DOUBTFUL)]
    if protection and protection.is_empty:
        return [Fact(title, "no client has written to this database yet", overview.PLAIN)]
    if protection and protection.at_risk_s is None:
        return [Fact(title, "could cost all events: the repository is not known to restore this cluster", overview.BAD)]
    host = max(ages, key=ages.__getitem__)  # only the leader uploads, and the others keep their times current
    seconds = math.ceil(max(0.0, ages[host], (protection and protection.at_risk_s) or 0.0))
    tone = overview.GOOD if seconds <= MINUTE_S else overview.DOUBTFUL
    return [Fact(title, f"would cost at most {seconds} s of events ({host})", tone)]


def forget_cured_failures(found: Found, others: t.Container[str] = ()) -> Found:
    """Drop each failure of the job backup after which any host has begun a good backup, but none of ``others``."""
    ages = _list_ages({host: each for host, each in found.items() if host not in others}, "backup", None).values()
    cured = dict(found)
    for host, machine in found.items():
        failed_s = machine["jobs"].get(units.BACKUP, {}).get("failed_s", 0)
        if any(0 <= age < failed_s for age in ages):
            result = {"code": "", "text": "a backup has been made since the job failed"}
            cured[host] = {**machine, "jobs": {**machine["jobs"], units.BACKUP: result}}
    return cured


def list_faults(
    found: Found, schedules: t.Mapping[str, t.Mapping[str, str]], protection: Protection | None
) -> list[str]:
    """Say why the cluster may lack a recent backup. ``schedules``: those of each host's jobs."""
    faults = [protection.problem.code] if protection and protection.problem else []
    for host, machine in found.items():
        faults += [f"{fault} on {host}" for fault in health.judge_results(machine, schedules[host])]
    jobs = {job: schedule for each in schedules.values() for job, schedule in each.items()}
    for kind in ("backup", "sent") if units.SEND in jobs else ("backup",):
        title, old_s = _KINDS[kind]
        if not any(-MINUTE_S <= age <= old_s for age in _list_ages(found, kind, protection).values()):
            faults.append(f"no {title.removeprefix('Last ')} of the last {old_s // DAY_S} days is known")
    if units.CONTINUOUS in jobs and protection and protection.at_risk_s:
        faults += health.judge_delay(protection.at_risk_s, jobs[units.CONTINUOUS])
    return faults


def list_failures(
    found: Found, schedules: t.Mapping[str, t.Mapping[str, str]], protection: Protection | None
) -> list[str]:
    """Say which scheduled backups are known to fail. One that is not due yet, or is being made, has not failed.

    If this run cannot read the repository, the jobs may still be able to, and their results tell.
    """
    code = protection.problem.code if protection and protection.problem else ""
    has_sent = any("sent" in machine["last"] for machine in found.values())
    is_lost = code == NEEDED and has_sent and protection is not None and protection.backup_age_s is None
    failures = [code] if is_lost or code == CONTESTED else []
    for host, machine in found.items():
        jobs = dict(schedules[host])
        if NEEDED in (code, machine["jobs"].get(units.CONTINUOUS, {}).get("code")):
            jobs.pop(units.CONTINUOUS, None)  # it waits for the job backup, which it starts
        failures += [f"{fault} on {host}" for fault in health.judge_results(machine, jobs)]
    return failures


def find_problems(found: Found) -> t.Iterator[Problem]:
    """Yield a problem for each machine whose last verification has failed."""
    for host, machine in found.items():
        if "failed" in machine["last"]:
            yield Problem(
                "backup-failed",
                f"backup {machine['last']['failed']['name']} has failed its verification",
                "",
                host,
                [Remedy("To make a new one", *(Playbook(name, limit=[host]) for name in ("backup", "backup_verify")))],
            )


class Row(t.NamedTuple):
    """One copy of a backup, as the table of backups shows it."""

    name: str
    host: str
    database: str
    version: str
    position: str
    size: str
    verified: str
    sent: str


def list_rows(found: Found, away: t.Sequence[str] | None = None, stored: Stored | None = None) -> list[Row]:
    """List all copies of backups: host by host, the oldest first. ``away``: the names in other storage."""
    rows = []
    uploaded = {backup["name"] for backup in stored["backups"]} if stored else set()
    for host, machine in {**found, **({"repository": stored} if stored else {})}.items():
        for backup in map(catalog.parse_described, machine["backups"]):
            verified = "FAILED" if backup.status.failed else _format_time(backup.status.verified)
            database = "empty" if backup.is_empty else backup.database[:8] or "unknown"
            size = format_byte_size(backup.size or 0)
            sent = "yes" if backup.name in uploaded else _format_sent(backup, away)
            sent = "INCOMPLETE" if stored and backup.name in stored.get("lost", ()) else sent
            verified = "see status" if machine is stored else verified  # the repository is verified as a whole
            rows.append(Row(backup.name, host, database, backup.version, str(backup.position), size, verified, sent))
    here = {row.name for row in rows}
    return rows + [Row(name, "other storage", "", "", "", "", "", "yes") for name in away or () if name not in here]


def tabulate(found: Found, away: t.Sequence[str] | None = None, stored: Stored | None = None) -> list[str]:
    """Return the table of all backups for the terminal, or a sentence if there are none."""
    if rows := list_rows(found, away, stored):
        return align_columns(
            [("name", "host", "database", "version", "position", "size", "verified (UTC)", "sent"), *rows]
        )
    if stored:
        return [f"No backups on {', '.join(found)}{'' if stored['error'] else ', nor in the repository'}"]
    elsewhere = (
        ". Set eventstore_backup_list to list those in other storage" if away is None else ", nor in other storage"
    )
    return [f"No backups on {', '.join(found) or 'these hosts'}{elsewhere}"]


def describe_stored(stored: Stored | None) -> list[str]:
    """Say up to when the repository can be restored; no line if it has no backup with events, or competing logs."""
    if not (stored and stored["latest"]) or (stored["doubt"] or {}).get("code") == CONTESTED:
        return []
    return [f"The repository can be restored up to {stored['until']}, with backup_name={stored['latest']}"]


def find_stored_problems(stored: Stored | None) -> list[Problem]:
    """Return the reason why the repository cannot be read, or cannot be restored up to its last upload."""
    problems = [read_problem(stored[key]) for key in ("error", "doubt") if stored and stored[key]]
    if lost := sorted(stored.get("lost", ())) if stored else []:
        text = f"the repository cannot restore {join_names(reversed(lost))}: files are missing, corrupt or archived"
        remedy = Remedy("To store again the files that a node still has", Playbook("backup"))
        problems.append(Problem(NEEDED, text, "Check the lifecycle rules of the bucket", remedies=[remedy]))
    return problems


def _format_sent(backup: ListedBackup, away: t.Sequence[str] | None) -> str:
    """Say for the table whether a backup is off-site. ``away``: the names there; None if they were not listed."""
    status = backup.status
    if status.sent:
        return _format_time(status.sent) if away is None or backup.name in away else "NOT THERE"
    if backup.name in (away or ()):
        return "yes"
    if status.is_due:
        return "waits"
    return "unknown" if status.may_be_sent and away is None else "no"


def describe_choice(name: str, backup: ListedBackup | None, machines: t.Sequence[str]) -> str:
    """Say how old the backup of a restore is, and where. ``backup``: None if it is only in other storage."""
    facts = []
    if (made := parse_name_time(name)) is not None:
        facts.append(
            f"{'cut at a point' if BackupName.parse(name).is_cut else 'made'} {format_age(time.time() - made)}"
        )
    if backup:
        facts += [f"up to position {backup.position}", format_byte_size(backup.size or 0)]
    place = f"on {', '.join(machines) or 'the controller'}" if backup else "to be received from other storage"
    return f"Backup {name}: {', '.join([*facts, place])}"


def parse_name_time(name: str) -> int | None:
    """Return the Unix time with which the name of a backup begins; None if it begins with none."""
    ticks = BackupName.parse(name).ticks
    return None if ticks is None else (ticks - UNIX_EPOCH) // SECOND


def _format_time(moment: float | None) -> str:
    """Format a Unix time in UTC, to the minute; "no" for None."""
    return "no" if moment is None else time.strftime("%Y-%m-%d %H:%M", time.gmtime(moment))
