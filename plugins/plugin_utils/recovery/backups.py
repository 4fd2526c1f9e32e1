# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Combines what es_backup_info has found on the machines, for playbooks status and backups and the HTML report."""

from __future__ import annotations

import time
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    Playbook,
    Problem,
    Remedy,
    read_problem,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.space import format_byte_size
from ansible_collections.eventstore.cluster.plugins.module_utils.common.tables import align_columns
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import BackupName
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import SECOND, UNIX_EPOCH
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import catalog
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.store import ListedBackup

# Machine -> the result of es_backup_info there.
Found = t.Mapping[str, t.Mapping[str, t.Any]]
# What the step list_stored of es_cut has found in the repository.
Stored = t.Mapping[str, t.Any]

MINUTE_S, HOUR_S, DAY_S = 60, 3600, 86400
# The keys of ``last``, each with its title and the age from which the alerts take it for old.
_KINDS = {
    "backup": ("Last backup", 2 * DAY_S),
    "sent": ("Last off-site copy", 2 * DAY_S),
    "verified": ("Last backup verification", 60 * DAY_S),
}


class Fact(t.NamedTuple):
    """One statement about the backups of a cluster."""

    name: str
    value: str
    tone: str


def format_age(seconds: float) -> str:
    """Say how long ago something was."""
    if seconds < -MINUTE_S:
        return "dated in the future"
    if seconds < 2 * HOUR_S:
        return f"{max(0, int(seconds // MINUTE_S))} min ago"
    return f"{seconds // HOUR_S:.0f} h ago" if seconds < 2 * DAY_S else f"{seconds // DAY_S:.0f} days ago"


def summarize(found: Found, unread: t.Sequence[str], *, is_scheduled: bool) -> list[Fact]:
    """Return the age of the last backup, copy and verification; one fact for a cluster that is not backed up."""
    if not is_scheduled and not any(machine["last"] for machine in found.values()):
        never = Fact("Last backup", "never. Set eventstore_backup_schedule", overview.DOUBTFUL)
        return [] if unread else [never]
    facts = []
    for kind, (title, old_s) in _KINDS.items():
        ages = {host: machine["last"][kind]["age"] for host, machine in found.items() if kind in machine["last"]}
        if ages:
            # A date in the future must not hide the age of the others.
            _is_ahead, _age, host = min((age < -MINUTE_S, age, host) for host, age in ages.items())
            tone = overview.GOOD if -MINUTE_S <= ages[host] <= old_s else overview.DOUBTFUL
            facts.append(Fact(title, f"{format_age(ages[host])} on {host}", tone))
        else:
            facts.append(Fact(title, "unknown" if unread else "never", overview.DOUBTFUL))
    facts += _summarize_loss(found)
    return [*facts, Fact("Not read", ", ".join(unread), overview.DOUBTFUL)] if unread else facts


def _summarize_loss(found: Found) -> list[Fact]:
    """Say how many seconds of events the repository may lack now; nothing without continuous backup."""
    ages = {host: each["last"]["uploaded"]["age"] for host, each in found.items() if "uploaded" in each["last"]}
    if not ages:
        return []
    host = max(ages, key=ages.__getitem__)  # only the leader uploads, and the others keep their times current
    tone = overview.GOOD if ages[host] <= MINUTE_S else overview.DOUBTFUL
    return [Fact("Loss of all hosts", f"would cost at most {max(0.0, ages[host]):.0f} s of events ({host})", tone)]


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
            verified = "" if machine is stored else verified  # the repository is verified as a whole
            rows.append(Row(backup.name, host, database, str(backup.position), size, verified, sent))
    here = {row.name for row in rows}
    return rows + [Row(name, "other storage", "", "", "", "", "yes") for name in away or () if name not in here]


def tabulate(found: Found, away: t.Sequence[str] | None = None, stored: Stored | None = None) -> list[str]:
    """Return the table of all backups for the terminal, or a sentence if there are none."""
    if rows := list_rows(found, away, stored):
        return align_columns([("name", "host", "database", "position", "size", "verified (UTC)", "sent (UTC)"), *rows])
    if stored:
        return [f"No backups on {', '.join(found)}{'' if stored['error'] else ', nor in the repository'}"]
    elsewhere = (
        ". Set eventstore_backup_list to list those in other storage" if away is None else ", nor in other storage"
    )
    return [f"No backups on {', '.join(found) or 'these hosts'}{elsewhere}"]


def describe_stored(stored: Stored | None) -> list[str]:
    """Say up to when the repository can be restored; no line if it has no backup with events."""
    if not (stored and stored["latest"]):
        return []
    return [f"The repository can be restored up to {stored['until']}, with backup_name={stored['latest']}"]


def find_stored_problems(stored: Stored | None) -> list[Problem]:
    """Return the reason why the repository cannot be read, or cannot be restored up to its last upload."""
    return [read_problem(stored[key]) for key in ("error", "doubt") if stored and stored[key]]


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


__all__ = [
    "Fact",
    "Row",
    "describe_choice",
    "describe_stored",
    "find_problems",
    "find_stored_problems",
    "format_age",
    "list_rows",
    "parse_name_time",
    "summarize",
    "tabulate",
]
