# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Judges whether the backups of one host work, for the heartbeat, ``check --backups`` and playbook status.

It reads only what the jobs have recorded and what systemd says, and sends no request to the storage or to a node.
"""

from __future__ import annotations

import os
import time
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.quantities import read_duration
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import WRITER
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import commands
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import (
    calendar,
    mismatches,
    results,
    timers,
    units,
)

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.settings import JobSettings

LATE_S = 300.0  # beyond the interval of the continuous backup
# So long may a job wait for an election or a restart. A node with a large log needs many minutes to start.
WAITING_S = 3600.0
OLD_BACKUP_S = 2 * calendar.DAY_S
HEARTBEAT_S = 30.0


def judge_results(noted: t.Mapping[str, t.Any], schedules: t.Mapping[str, str]) -> list[str]:
    """Say which backup jobs of a host have failed or are late. ``noted``: the result of ``describe_jobs``."""
    faults = ["a backup has failed its verification"] if "failed" in noted["last"] else []
    for job in units.BACKUP_JOBS:
        last = noted["jobs"].get(job, {})
        if job in schedules and last.get("code") and last.get("waiting_s", WAITING_S) >= WAITING_S:
            faults.append("the restore drill has failed" if last.get("in_drill") else f"the job {job} has failed")
    uploads = noted["jobs"].get(units.CONTINUOUS, {})
    allowed_s = WAITING_S if "waiting_s" in uploads else LATE_S
    # Until a new leader has read the repository, it counts its whole log as not uploaded.
    is_known = uploads.get("leading_s", allowed_s) >= allowed_s
    if units.CONTINUOUS in schedules and "uploaded" in noted["last"] and is_known:
        faults += judge_delay(noted["last"]["uploaded"]["age"], schedules[units.CONTINUOUS], allowed_s)
    return faults


def judge_delay(age_s: float, interval: str, allowed_s: float = LATE_S) -> list[str]:
    """Return a fault if events of this age should have been uploaded by now."""
    is_late = age_s > allowed_s + (read_duration(interval) or 0)
    return [f"the continuous backup is {age_s:.0f} s behind"] if is_late else []


def list_faults(settings: JobSettings) -> list[str]:
    """Say why the backups of this host do not work; nothing if they do."""
    schedules = {job: when for job, when in settings.get("schedules", {}).items() if job in units.BACKUP_JOBS}
    if not schedules:
        return ["no backup is scheduled on this host"]
    for job in (units.BACKUP, units.PROOF):
        if schedules.get(job):
            schedules[job] = calendar.read_schedule(schedules[job]).normalized
    name = settings["units"]
    problems = [
        *mismatches.compare_units(name, schedules, timers.read_units(units.list_unit_files(name)), jobs=schedules),
        *mismatches.find_overdue(name, schedules, settings["nodes"][0]["data"]),
    ]
    faults, ages = [problem.text for problem in problems], []
    for node in settings["nodes"]:
        noted = results.describe_jobs(node["data"])
        faults += judge_results(noted, schedules)
        if "backup" in noted["last"]:
            ages.append(noted["last"]["backup"]["age"])
        if not os.path.exists(os.path.join(node["data"], WRITER)):
            faults.append(f"{node['data']} has no database")
        elif units.CONTINUOUS in schedules and "uploaded" not in noted["last"]:
            faults.append("the continuous backup has not started")
    if units.BACKUP in schedules and len(settings.get("peers", ())) == 1:
        faults += _judge_age(ages, schedules)
    return faults


def _judge_age(ages: t.Sequence[float], schedules: t.Mapping[str, str]) -> list[str]:
    """Judge the last backup of the only host that makes any. Other hosts cannot know the cluster's last one."""
    if not ages:  # a continuous backup reports it if the repository has none either
        return [] if units.CONTINUOUS in schedules else ["no backup has been made yet"]
    age_s, now = min(ages), time.time()
    # The backup that was due last may still be running.
    if age_s > OLD_BACKUP_S and calendar.is_due_between(schedules[units.BACKUP], now - age_s, now - calendar.DAY_S):
        return [f"the last backup is {age_s // calendar.DAY_S:.0f} days old"]
    return []


def send_heartbeat(settings: JobSettings) -> None:
    """Run eventstore_backup_heartbeat if the backups of this host work, and say in the journal what has happened."""
    command = settings.get("heartbeat")
    if not command:
        return
    if faults := list_faults(settings):
        explanations.explain(f"sending no heartbeat: {'; '.join(faults)}")
        return
    deadline = time.monotonic() + HEARTBEAT_S
    # Its output can repeat any part of its address, which is the secret.
    code = commands.run(f"exec >/dev/null 2>&1\n{command}", {}, may_continue=lambda: time.monotonic() < deadline).code
    if not code:
        explanations.explain("sent the heartbeat")
    elif time.monotonic() >= deadline:
        explanations.explain(f"eventstore_backup_heartbeat was stopped after {HEARTBEAT_S:g} s")
    else:
        explanations.explain(f"eventstore_backup_heartbeat exited with {code}. To see its output, run it by hand")
