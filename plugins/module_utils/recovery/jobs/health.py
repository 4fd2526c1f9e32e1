# SPDX-License-Identifier: GPL-3.0-or-later
"""Judges whether the backups of one host work, for the heartbeat, ``check --backups`` and playbook status.

It reads only what the jobs have recorded and what systemd says, and sends no request to the storage or to a node.
"""

from __future__ import annotations

import contextlib
import os
import time
import typing as t

from ...common import explanations
from ...common.data_files import WRITER
from ...common.errors import StorageError
from ...common.quantities import read_duration
from ..backup import commands
from ..repository import settings as repository_settings
from . import calendar, mismatches, results, timers, units

if t.TYPE_CHECKING:
    from .settings import JobSettings

LATE_S = 300.0  # beyond the interval of the continuous backup
# So long may a job wait for an election or a restart. A node with a large log needs many minutes to start.
WAITING_S = 3600.0
OLD_BACKUP_S = 2 * calendar.DAY_S
HEARTBEAT_S = 30.0
FULL_BYTES = 1024 * 1024  # a full file system can still report a few blocks
_NOT_FOUND = 127  # the exit code of a shell
_NAMES_FOR_CURL = {"HTTP_PROXY": "http_proxy", "RCLONE_CA_CERT": "SSL_CERT_FILE", "AWS_CA_BUNDLE": "SSL_CERT_FILE"}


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
    found = timers.read_units(units.list_unit_files(name))
    problems = [
        *mismatches.compare_units(name, schedules, found, jobs=schedules),
        *mismatches.find_overdue(name, schedules, settings["nodes"][0]["data"]),
    ]
    faults, ages = [problem.text for problem in problems], []
    faults += _find_unstored_failures(settings, found)
    for node in settings["nodes"]:
        if _is_full(node["data"]):
            faults.append(f"the disk of {node['data']} is full")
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


def _find_unstored_failures(settings: JobSettings, found: t.Mapping[str, timers.Unit]) -> t.Iterator[str]:
    """Yield a fault for each job that has failed without storing its result, as on a full or read-only disk."""
    last_runs = results.read_results(settings["nodes"][0]["data"])
    for job in (units.BACKUP, units.SEND, units.PROOF):
        began, last = found[f"{settings['units']}-{job}.service"].failed_run_began, last_runs.get(job, {})
        if began and job in settings["schedules"] and (last.get("running") or last.get("time", 0) < began):
            yield f"the job {job} has failed, and has not stored its result"


def _is_full(directory: str) -> bool:
    """Tell whether the disk of a directory has no room for a write, which also keeps the jobs from storing results."""
    try:
        disk = os.statvfs(directory)
    except OSError:  # missing data are a fault of their own
        return False
    # Some file systems report no sizes, or no number of files.
    return bool((disk.f_blocks and disk.f_bavail * disk.f_frsize < FULL_BYTES) or (disk.f_files and not disk.f_favail))


def send_heartbeat(settings: JobSettings) -> None:
    """Run eventstore_backup_heartbeat if the backups of this host work. Store the result, and log it."""
    command, data = settings.get("heartbeat"), settings["nodes"][0]["data"]
    if not command:
        return
    if faults := "; ".join(list_faults(settings)):
        explanations.explain(f"sending no heartbeat: {faults}")
        results.note_heartbeat(data, "", faults, is_withheld=True)
        return
    network = _read_network_variables(settings)
    failure = _run_heartbeat(command, network)
    # The proxy or the CA of the storage need not suit the monitoring service.
    if failure and network and not _run_heartbeat(command, {}):
        failure = ""
    text = f"eventstore_backup_heartbeat {failure}" if failure else "sent the heartbeat"
    explanations.explain(text)
    results.note_heartbeat(data, "failed" if failure else "", text)


def _read_network_variables(settings: JobSettings) -> dict[str, str]:
    """Return the proxy and the CA of the repository, also under the names that curl reads, but no credentials."""
    given: t.Mapping[str, str] = {}
    if settings.get("repository"):
        with contextlib.suppress(StorageError, OSError):  # the jobs that need these settings report that
            given = repository_settings.load(settings["repository"]).environment
    found = {name: given[name] for name in repository_settings.NETWORK_VARIABLES if name in given}
    for name, for_curl in _NAMES_FOR_CURL.items():
        if name in given:
            found.setdefault(for_curl, given[name])
    return found


def _run_heartbeat(command: str, variables: t.Mapping[str, str]) -> str:
    """Run the command, and say how it has failed; empty if it has not."""
    deadline = time.monotonic() + HEARTBEAT_S
    # Its output can repeat any part of its address, which is the secret.
    silent = f"exec >/dev/null 2>&1\n{command}"
    code = commands.run(silent, variables, may_continue=lambda: time.monotonic() < deadline).code
    if commands.runs_in_background(command):  # an earlier release has stored it
        return f"runs in the background, where it is killed. {commands.QUOTE_ADDRESS}"
    if not code:
        return ""
    if time.monotonic() >= deadline:
        return f"was stopped after {HEARTBEAT_S:g} s"
    if code == _NOT_FOUND:
        return f"exited with {code}, because a program is not installed, such as curl"
    return f"exited with {code}. To see its output, run it by hand, without the proxy variables of your login"
