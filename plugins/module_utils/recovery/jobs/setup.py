# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the units and timers of a host's jobs, and the file with their settings.

The jobs run the built-in manager's program, and need no controller and no vault. Every host starts a job at the same
time, but only one node is backed up, and the nodes are scavenged one after the other. With a backup or a scavenge there
is one more timer, resume. It starts a job that a reboot has interrupted, or whose time was skipped by the change to
daylight saving time, and runs the heartbeat.

Stopped timers are started, but no job except the continuous backup. A timer that is new, changed or started again
counts from now.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import typing as t
from pathlib import Path

from ...common import masked_settings
from ...common.dry_runs import read_only
from ...common.errors import (
    ConfigError,
    FormatError,
    Playbook,
    Problem,
    ProblemFacts,
    Remedy,
    ServiceError,
    StorageError,
)
from ...common.untrusted_input import parse_json
from ...host.files import access, atomic
from ...host.programs import find_python
from ...service.providers import systemd
from ..repository import continuous_note
from ..repository import settings as repository_settings
from . import calendar, mismatches, results, timers, units
from .settings import KEPT, PUBLIC, SCHEDULES, SOURCES, has_single_node, keep_jobs


class Request(t.NamedTuple):
    """The jobs that a host should have. Others are stopped and removed, and without any job also the settings."""

    name: str  # the first part of the names of the units
    program: str  # the built-in manager
    config: str  # the file for the settings, which only root can read
    # Job -> OnCalendar of systemd.time(7). Empty for send, which a backup starts; the interval for continuous.
    schedules: t.Mapping[str, str]
    settings: t.Mapping[str, t.Any]  # JobSettings; empty in a run without the vault
    undefined: t.Sequence[str] = ()  # the jobs whose variable is not defined; installed ones stay, except scavenge
    stated: t.Sequence[str] = ()  # the settings whose variable is defined, which also apply to jobs that stay
    checksum: str = ""  # of this release's program, as sha256:HEX


class Protection(t.TypedDict):
    """The interval of the ``continuous`` backup, and whether the host has a restore ``drill`` and a ``heartbeat``."""

    continuous: str
    drill: bool
    heartbeat: bool


class Outcome(t.NamedTuple):
    """``jobs``: those that have a timer. ``next_runs``: when each runs next, in the time zone of the host."""

    is_changed: bool
    jobs: list[str]
    next_runs: dict[str, str]
    protection: Protection
    diffs: list[dict[str, str]]
    warnings: list[str]


class Change(t.NamedTuple):
    """The content of a file before and after the task; None if the file does not exist."""

    before: str | None
    after: str | None


class Steps(t.NamedTuple):
    """What systemd has to do, and with which units."""

    stop: list[str]
    disable: list[str]
    reload: bool
    enable: list[str]
    start: list[str]


class Jobs(t.NamedTuple):
    """The jobs that a host is to have. ``kept``: those among them that stay although their variable is not defined."""

    schedules: t.Mapping[str, str]
    settings: t.Mapping[str, t.Any]
    kept: t.Sequence[str] = ()


def apply(request: Request, *, check: bool) -> Outcome | None:
    """Write, enable or remove the timers. Return None, and change nothing, if the program must be replaced first."""
    read = _read_schedules(request.schedules)
    stored = atomic.read_text(request.config)
    request = request._replace(settings=mismatches.keep_order_of_hosts(request.settings, _parse_settings(stored)))
    jobs = _choose_jobs(request, _parse_settings(stored))
    checksum = request.checksum if jobs.schedules else ""
    is_outdated = bool(checksum) and _compute_checksum(request.program) != checksum
    if is_outdated and not check:  # the program of an earlier release does not know all jobs
        return None
    warnings = [*_warn_of_schedules(read), *_warn_of_undefined(request, jobs, _parse_settings(stored))]
    warnings += _warn_of_closed_drill(jobs)
    command = [find_python(), request.program, "job", "--config", request.config]
    texts = units.render_units(request.name, command, jobs.schedules, _order_uploader(jobs))
    kept_timers = {f"{request.name}-{job}.timer" for job in jobs.kept}  # one that is stopped stays stopped
    names = [name for name in units.list_unit_files(request.name) if name not in kept_timers]
    changes = _find_changes(_list_files(request.config, jobs, names, texts))
    found = timers.read_units(names if texts or changes else [])
    steps = _plan_steps(texts, changes, found)
    if not check:
        if checksum:  # the controller may just have copied it
            atomic.sync_file(request.program)
            atomic.sync_parent(request.program)
        for name in steps.stop:
            timers.run_systemctl("stop", name)
        _end_notes(request.name, steps, stored)
        warnings += _end_drills(jobs, stored)
        _forget_other_heartbeat(jobs, stored)
        _apply(steps, changes, secret=request.config)
    return Outcome(
        is_changed=any((changes, steps.stop, steps.enable, steps.start, is_outdated)),
        jobs=[job for job in units.JOBS if f"{request.name}-{job}.timer" in {*kept_timers, *texts}],
        next_runs=_find_next_runs(request.name, read, found, steps),
        protection=_describe_protection(jobs),
        diffs=[_build_diff(path, change, request.config) for path, change in changes.items()],
        warnings=[*warnings, *_warn_of_steps(request.name, steps, found)],
    )


@read_only
def inspect(request: Request) -> list[ProblemFacts]:
    """Return each job that will not run as requested. The settings are compared only if this account can read them."""
    normalized = {job: schedule.normalized for job, schedule in _read_schedules(request.schedules).items()}
    return [problem.facts() for problem in _inspect(request._replace(schedules={**request.schedules, **normalized}))]


def _compute_checksum(path: str) -> str:
    return f"sha256:{hashlib.sha256(Path(path).read_bytes()).hexdigest()}" if os.path.exists(path) else ""


def _parse_settings(text: str | None) -> dict[str, t.Any]:
    """Return the stored settings; empty if their file is missing or corrupt."""
    try:
        stored = parse_json((text or "").encode())
    except FormatError:
        return {}
    return stored if isinstance(stored, dict) else {}


def _list_leftovers(request: Request) -> list[str]:
    """Return the jobs that have a timer, although their variable is not defined."""
    return [job for job in request.undefined if (systemd.UNITS / f"{request.name}-{job}.timer").exists()]


def _choose_jobs(request: Request, stored: t.Mapping[str, t.Any]) -> Jobs:
    """Add the jobs that stay to those of the task. Without their stored settings, none can stay."""
    kept = [job for job in _list_leftovers(request) if job in KEPT]
    if not (kept and stored):
        return Jobs(request.schedules, request.settings)
    planned = request.settings or {**stored, "password": None}  # a run without schedules needs no vault
    settings = keep_jobs(kept, {**planned, "schedules": request.schedules}, stored, request.stated)
    return Jobs(settings["schedules"], settings, kept)


def _order_uploader(jobs: Jobs) -> str:
    """Return the lines that order the continuous backup against the host's nodes and disks."""
    if units.CONTINUOUS not in jobs.schedules or not jobs.settings.get("repository"):
        return ""
    directory, nodes = "", jobs.settings["nodes"]
    with contextlib.suppress(StorageError):  # a dry run has not stored these settings
        repository = repository_settings.load(jobs.settings["repository"])
        directory = repository.location if repository.is_directory else ""
    return units.order_uploader(
        [node["service"] for node in nodes],
        [os.path.realpath(node["data"]) for node in nodes],
        directory,
        is_single=has_single_node(jobs.settings["cluster"]),
    )


def _inspect(request: Request) -> t.Iterator[Problem]:
    schedules = request.schedules
    found = timers.read_units(units.list_unit_files(request.name))
    yield from mismatches.compare_units(request.name, schedules, found)
    if not schedules or not any(unit.is_loaded for unit in found.values()):
        return
    try:
        if not Path(request.program).stat().st_size:
            yield mismatches.report_unusable_file(request.program)
        stored = parse_json(Path(request.config).read_bytes())
    except PermissionError:  # without become, the settings are unknown, and the timers still count
        return
    except OSError as error:
        yield mismatches.report_unusable_file(error.filename or request.config)
    except FormatError:
        yield mismatches.report_unusable_file(request.config)
    else:
        if not isinstance(stored, dict):
            yield mismatches.report_unusable_file(request.config)
            return
        for node in stored.get("nodes", ())[:1]:
            yield from mismatches.find_overdue(request.name, schedules, node["data"])
        if request.settings:
            yield from mismatches.compare_settings(_choose_jobs(request, stored).settings, stored)


def _list_files(config: str, jobs: Jobs, names: t.Iterable[str], texts: t.Mapping[str, str]) -> dict[str, str | None]:
    """Map the path of the settings and of each named unit to its content; None if it must not exist."""
    settings = json.dumps(jobs.settings, indent=1, sort_keys=True) + "\n" if texts else None
    return {config: settings, **{str(systemd.UNITS / name): texts.get(name) for name in names}}


def _find_changes(wanted: t.Mapping[str, str | None]) -> dict[str, Change]:
    """Return the change of each file that differs from its wanted content."""
    changes = {path: Change(atomic.read_text(path), content) for path, content in wanted.items()}
    return {path: change for path, change in changes.items() if change.before != change.after}


def _read_schedules(schedules: t.Mapping[str, str]) -> dict[str, calendar.Schedule]:
    """Return the schedules that have a time; refuse one that systemd does not understand."""
    if schedules and not systemd.BOOTED.is_dir():
        raise ServiceError(
            "this host does not run systemd, so it has no timers", where="schedules", hint="Nothing was changed"
        )
    for job in schedules:
        if job not in units.JOBS:
            raise ConfigError(f"expected {', '.join(units.JOBS)}, got {job!r}", where="schedules")
    return {
        job: calendar.read_schedule(when, SCHEDULES.get(job, "schedules"))
        for job, when in schedules.items()
        if when and job != units.CONTINUOUS
    }


def _is_timer(name: str) -> bool:
    return name.endswith(".timer")


def _plan_steps(texts: t.Container[str], changes: t.Mapping[str, Change], found: t.Mapping[str, timers.Unit]) -> Steps:
    """Decide from systemd's state, so that this also finishes the work of a run that was killed."""
    changed = {os.path.basename(path) for path in changes}
    steps = Steps(stop=[], disable=[], reload=bool(changes), enable=[], start=[])
    for name in sorted(found, key=_is_timer, reverse=True):  # a timer is stopped before its job
        unit, is_wanted = found[name], name in texts
        if _is_timer(name) and is_wanted:
            if name in changed or not unit.is_active:
                steps.start.append(name)
            if not unit.is_enabled:
                steps.enable.append(name)
        elif _is_timer(name) and name in changed:
            steps.disable.append(name)
        # A reload would let an active timer run at once, if its new time has passed since its last run.
        if unit.is_active and (name in steps.start or not is_wanted):
            steps.stop.append(name)
    return steps._replace(reload=steps.reload or any(unit.needs_reload for unit in found.values()))


def _list_stopped_jobs(name: str, steps: Steps) -> list[str]:
    return [job for job in units.JOBS if f"{name}-{job}.service" in steps.stop]


def _end_notes(name: str, steps: Steps, stored: str | None) -> None:
    """Keep removed jobs from counting as failed: no later run would end their alert. ``stored``: their settings."""
    for data in _list_data_directories(stored)[:1]:
        for job in _list_stopped_jobs(name, steps):
            results.note_cancellation(data, job)
    if f"{name}-{units.CONTINUOUS}.timer" in steps.disable:
        for data in _list_data_directories(stored):
            _forget_continuous_backup(data)


def _warn_of_closed_drill(jobs: Jobs) -> t.Iterator[str]:
    directory = jobs.settings.get("drill_dir")
    if directory and (problem := access.check_for_node(directory, jobs.settings["nodes"][0]["data"])):
        yield f"Restore drills will fail: {problem.text}. {problem.hint}"


def _end_drills(jobs: Jobs, stored: str | None) -> t.Iterator[str]:
    """End the alert of a drill whose directory is no longer set, and yield a warning about its copy."""
    former = _parse_settings(stored).get("drill_dir")
    if former and former != jobs.settings.get("drill_dir"):
        for data in _list_data_directories(stored):
            results.forget_drill(data)
            if not jobs.settings.get("drill_dir"):
                results.clear_drill(data)
        yield f"Drills no longer use {former}. Delete the copy of the database that they may have left there"


def _forget_other_heartbeat(jobs: Jobs, stored: str | None) -> None:
    """Delete the result of a heartbeat whose command is replaced, or will not run any more."""
    if not _has_heartbeat(jobs) or jobs.settings["heartbeat"] != _parse_settings(stored).get("heartbeat"):
        for data in _list_data_directories(stored)[:1]:
            results.forget_heartbeat(data)


def _has_heartbeat(jobs: Jobs) -> bool:
    return bool(jobs.settings.get("heartbeat")) and any(job in jobs.schedules for job in units.BACKUP_JOBS)


def _describe_protection(jobs: Jobs) -> Protection:
    return {
        "continuous": jobs.schedules.get(units.CONTINUOUS, ""),
        "drill": units.PROOF in jobs.schedules and "drill" in jobs.settings,
        "heartbeat": _has_heartbeat(jobs),
    }


def _forget_continuous_backup(data: str) -> None:
    """End the metric of the time at risk and a failure of the service, which nothing else would end any more."""
    continuous_note.remove(data)
    if results.read_results(data).get(units.CONTINUOUS, {}).get("code"):
        results.note(data, units.CONTINUOUS, "", "removed by a playbook")


def _list_data_directories(stored: str | None) -> list[str]:
    """Return the directories of the nodes in the stored settings, where the jobs have left their notes."""
    try:
        return [node["data"] for node in parse_json((stored or "").encode())["nodes"]]
    except (FormatError, LookupError, TypeError):  # with such settings, no job can have noted anything
        return []


def _apply(steps: Steps, changes: t.Mapping[str, Change], *, secret: str) -> None:
    """Do the steps that follow the stops."""
    for name in steps.start:  # before its file, because a boot starts the timer too
        timers.reset_stamp(name)
    for name in steps.disable:
        timers.run_systemctl("disable", name)
        timers.locate_stamp(name).unlink(missing_ok=True)  # if a power cut brings it back, the next start resets it
    for path, (_before, after) in changes.items():
        if after is None:
            atomic.remove(path)
        else:
            atomic.write(path, after.encode(), mode=0o600 if path == secret else 0o644)
    if steps.reload:
        timers.run_systemctl("daemon-reload")
    if steps.enable:
        timers.run_systemctl("enable", *steps.enable)
    if steps.enable or steps.disable or steps.start:
        atomic.sync_tree(systemd.UNITS)
    if steps.start:
        timers.run_systemctl("start", *steps.start)


def _find_next_runs(
    name: str, schedules: t.Mapping[str, calendar.Schedule], found: t.Mapping[str, timers.Unit], steps: Steps
) -> dict[str, str]:
    """Return the time for which each timer waits. One that this task starts, or whose job runs, counts from now."""
    waiting = {timer: unit.next_run for timer, unit in found.items() if timer not in steps.start}
    return {job: waiting.get(f"{name}-{job}.timer") or schedule.next_run for job, schedule in schedules.items()}


def _warn_of_schedules(schedules: t.Mapping[str, calendar.Schedule]) -> t.Iterator[str]:
    # Not a refusal: the job can still be started by hand, and a single date passes.
    for job, schedule in schedules.items():
        if schedule.next_run == calendar.NEVER:
            yield f"eventstore_{job}_schedule: {schedule.normalized} is no time in the future, so the job will not run"


def _warn_of_undefined(request: Request, jobs: Jobs, stored: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    if jobs.kept:
        variables = ", ".join(SCHEDULES[job] for job in jobs.kept)
        outcome = "their timers stay" if jobs.kept[1:] else "its timer stays"
        yield f"The inventory no longer sets {variables}, but {outcome}. {mismatches.advise_removal(jobs.kept)}"
        if units.BACKUP not in jobs.kept and "repository" in jobs.settings and "repository" not in request.stated:
            yield f"The inventory no longer sets {SOURCES['repository']}, but backups go there while that timer stays"
    for job in _list_leftovers(request):
        if job not in jobs.kept:
            reason = f", and {request.config} is missing or corrupt" if job in KEPT else ""
            yield f"The inventory no longer sets {SCHEDULES[job]}{reason}, so its timer is removed"
    for key in ("repository", "send"):
        if units.BACKUP in jobs.schedules and stored.get(key) and not jobs.settings.get(key):
            yield f"The inventory no longer sets {SOURCES[key]}, so scheduled backups no longer leave the host that way"


def _warn_of_steps(name: str, steps: Steps, found: t.Mapping[str, timers.Unit]) -> t.Iterator[str]:
    for timer in steps.start:
        if (found[timer].is_loaded or found[timer].is_masked) and not found[timer].is_active:
            yield f"{timer} was stopped, and is started again. The runs that it has missed are not made up"
    stop = Remedy("To stop that too", Playbook("scavenge", {"scavenge_stop": "true"}))
    for job in _list_stopped_jobs(name, steps):
        if job == units.SCAVENGE:
            yield f"The scavenge job is stopped with its schedule, but a node finishes a scavenge it has begun. {stop}"
        elif job != units.CONTINUOUS:
            yield f"The job {job} has not finished, and is stopped because it is no longer scheduled"


def _build_diff(path: str, change: Change, config: str) -> dict[str, str]:
    if path == config:
        return masked_settings.build_diff(path, change.before, change.after, PUBLIC)
    return {"before_header": path, "after_header": path, "before": change.before or "", "after": change.after or ""}
