#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_timers
short_description: Internal - Let a host run backups and scavenges on a schedule
version_added: 2.1.0
description:
  - Writes units and timers of systemd, and the file with their settings. They run the built-in manager's program, and
    need no controller and no vault.
  - Reads the plan from the variable C(preflight_plan), and the schedules from the variables
    C(eventstore_backup_schedule), C(eventstore_scavenge_schedule), C(eventstore_verify_schedule),
    C(eventstore_backup_verify_schedule) and C(eventstore_certificates_schedule).
    A task therefore needs no option, except to remove the timers.
  - Every host starts the job at the same time, but only one node is backed up, and the nodes are scavenged one after
    the other. If M(eventstore.cluster.es_backup) or M(eventstore.cluster.es_scavenge) would refuse to run, the job
    tries again later. If the first host makes no backup, the next one does.
  - With a backup or a scavenge there is one more timer, C(resume). It starts a job that a reboot has interrupted, or
    whose time was skipped by the change to daylight saving time. It also runs C(eventstore_backup_heartbeat).
  - Starts timers that are stopped, but no job except C(continuous).
    A timer that is new, changed or started again counts from now.
extends_documentation_fragment:
  - eventstore.cluster.attributes
  - eventstore.cluster.attributes.files
attributes:
  diff_mode: {details: Masks the settings.}
options:
  name:
    description: The first part of the names of the units. By default that of the plan, such as V(es-orders-job).
    type: str
    required: true
  schedules:
    description:
      - When each job runs, as in C(OnCalendar) of systemd.time(7). The jobs are C(backup), C(scavenge), C(verify) and
        C(certificates). C(send), which copies a backup to another place, has no schedule, because a backup starts it.
      - The job C(continuous) runs all the time. Its value is the interval of its uploads, such as V(10s).
      - Stops and removes the jobs that are not listed, and without any job also the settings.
    type: dict
    default: {}
  undefined:
    description:
      - The jobs whose variable is not defined, set by the action plugin unless the task has O(schedules).
      - Those that are installed stay as they are, with their settings and a warning. Only C(scavenge) is removed.
    type: list
    elements: str
    default: []
    version_added: 2.6.0
  stated:
    description: The keys of O(settings) whose variable is defined, set by the action plugin. They also apply to jobs
      that stay.
    type: list
    elements: str
    default: []
    version_added: 2.7.0
  program:
    description: The built-in manager.
    type: path
    required: true
  checksum:
    description: The SHA-256 of this release's program, set by the action plugin, which replaces another one first.
    type: str
    version_added: 2.3.0
  config:
    description: The file for O(settings), which only root can read.
    type: path
    required: true
  settings:
    description: What the jobs need to know about the cluster and this host.
    type: dict
    default: {}
  inspect:
    description: Changes nothing, and returns only RV(problems).
    type: bool
    default: false
    version_added: 2.5.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
next_runs:
  description: When each scheduled job runs next, in the time zone of the host.
  returned: without O(inspect)
  type: dict
  version_added: 2.4.0
problems:
  description: Each job that will not run as the other options say, as in the fact C(es_gossip). The settings are
    compared only if this account can read them.
  returned: with O(inspect)
  type: list
  elements: dict
  version_added: 2.5.0
protection:
  description: The interval of the C(continuous) backup, and whether the host has a restore C(drill) and a C(heartbeat).
  returned: without O(inspect)
  type: dict
  version_added: 2.8.0
timers:
  description: The timers of the host.
  returned: without O(inspect)
  type: list
  elements: str
  sample: [es-orders-job-backup.timer]
"""

import contextlib
import json
import os
import typing as t
from pathlib import Path

from ...module_utils.common.errors import (
    ConfigError,
    FormatError,
    Playbook,
    Problem,
    Remedy,
    ServiceError,
    StorageError,
)
from ...module_utils.common.secret import MASK
from ...module_utils.common.untrusted_input import parse_json
from ...module_utils.host.files import access, atomic
from ...module_utils.host.module import DiscreetModule, finish
from ...module_utils.host.programs import find_python
from ...module_utils.recovery.backup import commands
from ...module_utils.recovery.jobs import calendar, mismatches, results, timers, units
from ...module_utils.recovery.jobs.settings import KEPT, SCHEDULES, SOURCES, has_single_node, keep_jobs
from ...module_utils.recovery.repository import continuous_note
from ...module_utils.recovery.repository import settings as repository_settings
from ...module_utils.service.providers import systemd

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "name": {"type": "str", "required": True},
    "schedules": {"type": "dict", "default": {}},
    "undefined": {"type": "list", "elements": "str", "default": []},
    "stated": {"type": "list", "elements": "str", "default": []},
    "program": {"type": "path", "required": True},
    "checksum": {"type": "str"},
    "config": {"type": "path", "required": True},
    "settings": {"type": "dict", "default": {}},
    "inspect": {"type": "bool", "default": False},
}
_COMMANDS = ("send", "list", "heartbeat")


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


class TimersModule(DiscreetModule):
    """A module that shows neither the password nor the commands. ``settings`` has them, ``params`` does not."""

    settings: dict[str, t.Any]

    def secrets(self) -> set[str]:
        found = commands.find_secrets("\n".join(str(self.settings.get(name) or "") for name in _COMMANDS))
        return {*found, str(self.settings.get("password") or "")} - {""}

    def _log_invocation(self) -> None:
        self.settings = self.params["settings"] or {}
        masked = {name: MASK for name in (*_COMMANDS, "password") if self.settings.get(name)}
        self.params["settings"] = {**self.settings, **masked}
        super()._log_invocation()


def run(module: TimersModule) -> dict[str, t.Any]:
    """Write, enable or remove the timers, and return the result of the module."""
    params = module.params
    schedules = {job: str(when or "") for job, when in params["schedules"].items()}
    read = _read_schedules(schedules)
    if params["inspect"]:
        normalized = {**schedules, **{job: schedule.normalized for job, schedule in read.items()}}
        return {"changed": False, "problems": [problem.facts() for problem in _inspect(module, normalized)]}
    stored = atomic.read_text(params["config"])
    module.settings = mismatches.keep_order_of_hosts(module.settings, _parse_settings(stored))
    jobs = _choose_jobs(module, schedules, _parse_settings(stored))
    checksum = params["checksum"] if jobs.schedules else None
    is_outdated = bool(checksum) and module.sha256(params["program"]) != checksum
    if is_outdated and not module.check_mode:  # the program of an earlier release does not know all jobs
        return {"changed": False, "needs_program": True}
    warnings = [*_warn_of_schedules(read), *_warn_of_undefined(params, jobs, _parse_settings(stored))]
    warnings += _warn_of_closed_drill(jobs)
    command = [find_python(), params["program"], "job", "--config", params["config"]]
    texts = units.render_units(params["name"], command, jobs.schedules, _order_uploader(jobs))
    kept_timers = {f"{params['name']}-{job}.timer" for job in jobs.kept}  # one that is stopped stays stopped
    names = [name for name in units.list_unit_files(params["name"]) if name not in kept_timers]
    changes = _find_changes(_list_files(params["config"], jobs, names, texts))
    found = timers.read_units(names if texts or changes else [])
    steps = _plan_steps(texts, changes, found)
    if not module.check_mode:
        if checksum:  # the action plugin may just have copied it
            atomic.sync_file(params["program"])
            atomic.sync_parent(params["program"])
        for name in steps.stop:
            timers.run_systemctl("stop", name)
        _end_notes(params["name"], steps, stored)
        warnings += _end_drills(jobs, stored)
        _forget_other_heartbeat(jobs, stored)
        _apply(steps, changes, secret=params["config"])
    return {
        "changed": any((changes, steps.stop, steps.enable, steps.start, is_outdated)),
        "timers": sorted(kept_timers.union(filter(_is_timer, texts))),
        "next_runs": _find_next_runs(params["name"], read, found, steps),
        "protection": _describe_protection(jobs),
        "diff": [_build_diff(path, change) for path, change in changes.items()],
        "warnings": [*warnings, *_warn_of_steps(params["name"], steps, found)],
        **({"was_lenient": True} if _is_of_release_2_0(stored) else {}),
    }


def _parse_settings(text: str | None) -> dict[str, t.Any]:
    """Return the stored settings; empty if their file is missing or corrupt."""
    try:
        stored = parse_json((text or "").encode())
    except FormatError:
        return {}
    return stored if isinstance(stored, dict) else {}


def _list_leftovers(params: t.Mapping[str, t.Any]) -> list[str]:
    """Return the jobs that have a timer, although their variable is not defined."""
    return [job for job in params["undefined"] if (systemd.UNITS / f"{params['name']}-{job}.timer").exists()]


def _choose_jobs(module: TimersModule, schedules: t.Mapping[str, str], stored: t.Mapping[str, t.Any]) -> Jobs:
    """Add the jobs that stay to those of the task. Without their stored settings, none can stay."""
    kept = [job for job in _list_leftovers(module.params) if job in KEPT]
    if not (kept and stored):
        return Jobs(schedules, module.settings)
    planned = module.settings or {**stored, "password": None}  # a run without schedules needs no vault
    settings = keep_jobs(kept, {**planned, "schedules": schedules}, stored, module.params["stated"])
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


def _inspect(module: TimersModule, schedules: t.Mapping[str, str]) -> t.Iterator[Problem]:
    params = module.params
    found = timers.read_units(units.list_unit_files(params["name"]))
    yield from mismatches.compare_units(params["name"], schedules, found)
    if not schedules or not any(unit.is_loaded for unit in found.values()):
        return
    try:
        if not Path(params["program"]).stat().st_size:
            yield mismatches.report_unusable_file(params["program"])
        stored = parse_json(Path(params["config"]).read_bytes())
    except PermissionError:  # without become, the settings are unknown, and the timers still count
        return
    except OSError as error:
        yield mismatches.report_unusable_file(error.filename or params["config"])
    except FormatError:
        yield mismatches.report_unusable_file(params["config"])
    else:
        if not isinstance(stored, dict):
            yield mismatches.report_unusable_file(params["config"])
            return
        for node in stored.get("nodes", ())[:1]:
            yield from mismatches.find_overdue(params["name"], schedules, node["data"])
        if module.settings:
            yield from mismatches.compare_settings(_choose_jobs(module, schedules, stored).settings, stored)


def _is_of_release_2_0(settings: str | None) -> bool:
    """Tell whether these settings are of a release in which only the last step of a command had to succeed."""
    return settings is not None and '"send"' in settings and '"peers"' not in settings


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


def _describe_protection(jobs: Jobs) -> dict[str, t.Any]:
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


def _warn_of_undefined(params: t.Mapping[str, t.Any], jobs: Jobs, stored: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    if jobs.kept:
        variables = ", ".join(SCHEDULES[job] for job in jobs.kept)
        outcome = "their timers stay" if jobs.kept[1:] else "its timer stays"
        yield f"The inventory no longer sets {variables}, but {outcome}. {mismatches.advise_removal(jobs.kept)}"
        if units.BACKUP not in jobs.kept and "repository" in jobs.settings and "repository" not in params["stated"]:
            yield f"The inventory no longer sets {SOURCES['repository']}, but backups go there while that timer stays"
    for job in _list_leftovers(params):
        if job not in jobs.kept:
            reason = f", and {params['config']} is missing or corrupt" if job in KEPT else ""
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


def _build_diff(path: str, change: Change) -> dict[str, str]:
    before, after = (_mask_settings(path, text) for text in change)
    return {"before_header": path, "after_header": path, "before": before, "after": after}


def _mask_settings(path: str, text: str | None) -> str:
    return (text or "") if path.startswith(str(systemd.UNITS)) else "(settings)\n" if text else ""


def main() -> None:
    module = TimersModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    finish(module, lambda: run(module))


if __name__ == "__main__":
    main()
