# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the jobs of a machine that will not run as the inventory says."""

from __future__ import annotations

import time
import typing as t

from ...common.errors import Playbook, Problem, Remedy, Shell
from ...service.providers import systemd
from . import calendar, results, settings, timers, units

if t.TYPE_CHECKING:
    from .timers import Unit

_DEPLOY = Remedy("To set up the jobs as in the inventory", Playbook("site"))
# A job that a reboot or summer time has delayed starts within an hour.
OVERDUE_S = 3900.0
# The settings whose name would mean nothing to an operator -> what to call them.
_SETTINGS = {
    "cluster": "the addresses, size or TLS of the cluster",
    "nodes": "the files of the nodes",
    "peers": "the hosts that make backups",
    **settings.SOURCES,
}


def compare_units(
    name: str,
    schedules: t.Mapping[str, str],
    found: t.Mapping[str, Unit],
    jobs: t.Iterable[str] = (*units.JOBS, units.RESUME),
) -> t.Iterator[Problem]:
    """Yield a problem for each job that systemd will not run as planned. ``schedules``: in normalized form."""
    planned = units.render_units(name, [], schedules)
    for job in jobs:
        timer, service = f"{name}-{job}.timer", f"{name}-{job}.service"
        masked = [unit for unit in (timer, service) if unit in planned and found[unit].is_masked]
        if masked:
            unmask = Remedy("To run it again", Shell("", f"systemctl unmask {' '.join(masked)}"), Playbook("site"))
            yield _report(f"the job {job} will not run: it is masked", unmask, idle=job)
        elif any(unit in planned and not found[unit].is_loaded for unit in (timer, service)):
            if job != units.RESUME or found[timer].is_loaded:  # else it is missing together with the jobs
                yield _report(f"the job {job} will not run: it is not installed", _DEPLOY, idle=job)
        elif timer in planned:
            yield from _compare_timer(job, timer, schedules.get(job, ""), found[timer])
        elif job != units.RESUME and (found[timer].is_active or found[timer].is_enabled):
            variable = settings.SCHEDULES.get(job, "its schedule")
            remedy = advise_removal([job]) if job in settings.KEPT else _DEPLOY
            yield _report(f"the job {job} still has a timer, although {variable} is not set", remedy)


def find_overdue(name: str, schedules: t.Mapping[str, str], data: str) -> t.Iterator[Problem]:
    """Yield a problem if the job backup or proof has missed a run, as when it hangs. ``schedules``: normalized."""
    last_runs, now = results.read_results(data), time.time()
    for job in (units.BACKUP, units.PROOF):
        timer, last = systemd.UNITS / f"{name}-{job}.timer", last_runs.get(job, {})
        if not (schedules.get(job) and timer.exists()):
            continue
        # A new schedule owes no earlier run. Neither does a node that has lost its results with its data.
        since = max(timer.stat().st_mtime, last.get("time") or timers.read_stamp(timer.name))
        if calendar.is_due_between(schedules[job], since, now - OVERDUE_S):
            reason = "its last run has not ended" if last.get("running") else "it has missed a run"
            look = Remedy("To read its log", Shell("", f"journalctl -u {name}-{job}"))
            start = Remedy("To run it now", Shell("", f"systemctl restart {name}-{job}"))
            yield _report(f"the job {job} is overdue: {reason}", look, start, idle=job)


def advise_removal(jobs: t.Iterable[str]) -> Remedy:
    """Return the command that removes jobs which stay without their variables."""
    empty = {settings.SCHEDULES[job]: "" for job in jobs}
    return Remedy("Unless a file of variables was left out, to remove what is not set", Playbook("site", empty))


def _compare_timer(job: str, name: str, schedule: str, timer: Unit) -> t.Iterator[Problem]:
    """Yield a problem if an installed timer is stopped or disabled, has another schedule, or will not fire again."""
    if not timer.is_active:
        yield _report(f"the job {job} will not run: its timer is stopped", _DEPLOY, idle=job)
    elif not timer.is_enabled:
        yield _report(f"the job {job} will not run after the next boot: its timer is not enabled", _DEPLOY)
    elif schedule and timer.schedules and set(timer.schedules) != {schedule}:
        look = Remedy("If a drop-in sets the time, to find it", Shell("", f"systemctl cat {name}"))
        text = f"the job {job} runs at {' and '.join(timer.schedules)}, but eventstore_{job}_schedule is {schedule}"
        yield _report(text, _DEPLOY, look)
    elif timer.has_elapsed:
        correct = Remedy(f"After you have corrected eventstore_{job}_schedule", Playbook("site"))
        yield _report(f"the job {job} will not run: {schedule} is no time in the future", correct, idle=job)


def keep_order_of_hosts(planned: t.Mapping[str, t.Any], stored: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the planned settings, with the stored endpoints if the inventory only lists them in another order."""
    cluster, former = planned.get("cluster") or {}, stored.get("cluster")
    new, old = cluster.get("endpoints"), former.get("endpoints") if isinstance(former, dict) else None
    if new and isinstance(old, list) and len(old) == len(new) and all(each in old for each in new):
        return {**planned, "cluster": {**cluster, "endpoints": old}}
    return dict(planned)


def compare_settings(planned: t.Mapping[str, t.Any], stored: t.Mapping[str, t.Any]) -> t.Iterator[Problem]:
    """Yield a problem that names the settings in which the jobs differ from the inventory, without their values."""
    planned = keep_order_of_hosts(planned, stored)
    # Playbook status may run without the vault, and only a scavenge has the password.
    ignored = () if planned.get("password") else ("user", "password")
    names = [title for key, title in _SETTINGS.items() if key not in ignored and planned.get(key) != stored.get(key)]
    if names:
        yield _report(f"the scheduled jobs use other settings than the inventory for {', '.join(names)}", _DEPLOY)


def report_unusable_file(path: str) -> Problem:
    """Return the problem that a file which the scheduled jobs need is missing or damaged."""
    return _report(f"the scheduled jobs will fail: {path} is missing or corrupt", _DEPLOY, idle=units.BACKUP)


def report_unknown(reason: str) -> Problem:
    """Return the problem that the state of the scheduled jobs could not be read."""
    return _report(f"it is not known whether the scheduled jobs will run: {reason}")


def _report(text: str, *remedies: Remedy, idle: str = "") -> Problem:
    """Return a problem with the code job-mismatch. Its subject is ``idle``, the job that does not do its work now."""
    return Problem("job-mismatch", text, "", "", remedies, subject=idle)
