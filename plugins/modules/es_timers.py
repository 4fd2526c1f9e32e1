#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_timers
short_description: Internal - Let a machine run backups and scavenges on a schedule
version_added: 2.1.0
description:
  - Writes units and timers of systemd, and the file with their settings. They run the built-in manager's program, and
    need no controller and no vault.
  - Reads the plan from the variable C(preflight_plan), and the schedules from the variables
    C(eventstore_backup_schedule), C(eventstore_scavenge_schedule), C(eventstore_verify_schedule) and
    C(eventstore_certificates_schedule). A task therefore needs no option, except to remove the timers.
  - Every machine starts the job at the same time, but only one node is backed up, and the nodes are scavenged one after
    the other. If M(eventstore.cluster.es_backup) or M(eventstore.cluster.es_scavenge) would refuse to run, the job
    tries again later. If the first machine makes no backup, the next one does.
  - With a backup or a scavenge there is one more timer, C(resume). It starts a job that a reboot has interrupted, or
    whose time was skipped by the change to daylight saving time.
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
      - Removes the units of jobs that are not listed, and without any job also the settings.
    type: dict
    default: {}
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
    description: What the jobs need to know about the cluster and this machine.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Write the timers of a machine
  eventstore.cluster.es_timers:

- name: Remove the timers of a machine
  eventstore.cluster.es_timers:
    schedules: {}
"""

RETURN = r"""
next_runs:
  description: When each scheduled job runs next, in the time zone of the host.
  returned: success
  type: dict
  version_added: 2.4.0
timers:
  description: The timers of the machine.
  returned: success
  type: list
  elements: str
  sample: [es-orders-job-backup.timer]
"""

import json
import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import commands
from ansible_collections.eventstore.cluster.plugins.module_utils.config.secret import MASK
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.host.module import DiscreetModule, finish
from ansible_collections.eventstore.cluster.plugins.module_utils.host.programs import find_python
from ansible_collections.eventstore.cluster.plugins.module_utils.operations import units
from ansible_collections.eventstore.cluster.plugins.module_utils.service.systemd import BOOTED, UNITS

# Where systemd keeps the last run of a persistent timer.
STAMPS = Path("/var/lib/systemd/timers")

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "name": {"type": "str", "required": True},
    "schedules": {"type": "dict", "default": {}},
    "program": {"type": "path", "required": True},
    "checksum": {"type": "str"},
    "config": {"type": "path", "required": True},
    "settings": {"type": "dict", "default": {}},
}


class Change(t.NamedTuple):
    """The content of a file before and after the task; None if the file does not exist."""

    before: str | None
    after: str | None


class TimersModule(DiscreetModule):
    """A module that shows neither the password nor the commands. ``settings`` has them, ``params`` does not."""

    settings: dict[str, t.Any]

    def secrets(self) -> set[str]:
        found = commands.find_secrets("\n".join(str(self.settings.get(name) or "") for name in ("send", "list")))
        return {*found, str(self.settings.get("password") or "")} - {""}

    def _log_invocation(self) -> None:
        self.settings = self.params["settings"] or {}
        masked = {name: MASK for name in ("send", "list", "password") if self.settings.get(name)}
        self.params["settings"] = {**self.settings, **masked}
        super()._log_invocation()


def run(module: TimersModule) -> dict[str, t.Any]:
    """Write, enable or remove the timers, and return the result of the module."""
    params = module.params
    schedules = {job: str(when or "") for job, when in params["schedules"].items()}
    next_runs = _find_next_runs(schedules, module)
    is_outdated = bool(params["checksum"]) and module.sha256(params["program"]) != params["checksum"]
    if is_outdated and not module.check_mode:  # the program of an earlier release does not know all jobs
        return {"changed": False, "needs_program": True}
    was_lenient = _is_of_release_2_0(atomic.read_text(params["config"]))
    command = [find_python(), params["program"], "job", "--config", params["config"]]
    texts = units.render_units(params["name"], command, schedules)
    wanted = {str(UNITS / name): texts.get(name) for name in units.list_unit_files(params["name"])}
    settings = json.dumps(module.settings, indent=1, sort_keys=True) + "\n" if texts else None
    changes = _find_changes({params["config"]: settings, **wanted})
    timers = sorted(name for name in texts if name.endswith(".timer"))
    if changes and not module.check_mode:
        _apply(changes, secret=params["config"], module=module)
    # They are new, or a run that was killed has written and not enabled them.
    idle = [name for name in timers if module.run_command(["systemctl", "is-enabled", "--quiet", name])[0]]
    if idle and not module.check_mode:
        _run_systemctl(module, "enable", "--now", *idle)
    diff = [
        {
            "before_header": path,
            "after_header": path,
            "before": _mask_settings(path, before),
            "after": _mask_settings(path, after),
        }
        for path, (before, after) in changes.items()
    ]
    changed = bool(changes or idle or is_outdated)
    return {
        "changed": changed,
        "timers": timers,
        "next_runs": next_runs,
        "diff": diff,
        **({"was_lenient": True} if was_lenient else {}),
    }


def _is_of_release_2_0(settings: str | None) -> bool:
    """Tell whether these settings are of a release in which only the last step of a command had to succeed."""
    return settings is not None and '"send"' in settings and '"peers"' not in settings


def _find_changes(wanted: t.Mapping[str, str | None]) -> dict[str, Change]:
    """Return the change of each file that differs from its wanted content."""
    changes = {path: Change(atomic.read_text(path), content) for path, content in wanted.items()}
    return {path: change for path, change in changes.items() if change.before != change.after}


def _find_next_runs(schedules: t.Mapping[str, str], module: DiscreetModule) -> dict[str, str]:
    """Return when each job runs next; refuse a schedule that systemd does not understand."""
    next_runs = {}
    if schedules and not BOOTED.is_dir():
        raise ServiceError(
            "this machine does not run systemd, so it has no timers", where="schedules", hint="Nothing was changed"
        )
    for job, when in schedules.items():
        if job not in units.JOBS:
            raise ConfigError(f"expected {', '.join(units.JOBS)}, got {job!r}", where="schedules")
        if when:
            status, output, errors = module.run_command(["systemd-analyze", "calendar", when])
            if status:
                raise ConfigError(
                    f"{when!r} is not a valid time for systemd: {errors.strip().splitlines()[0]}",
                    where=f"eventstore_{job}_schedule",
                    hint="Nothing was changed. Write a time as in OnCalendar=, such as 02:30 or Sun 04:00",
                )
            next_runs[job] = output.partition("Next elapse: ")[2].partition("\n")[0]
    return next_runs


def _apply(changes: t.Mapping[str, Change], *, secret: str, module: DiscreetModule) -> None:
    timers = {os.path.basename(path): after for path, (_before, after) in changes.items() if path.endswith(".timer")}
    for name in (name for name, after in timers.items() if after is None):
        _run_systemctl(module, "disable", "--now", name)
    for name in timers:  # or a new time that has passed since the last run would start the job at once
        (STAMPS / f"stamp-{name}").unlink(missing_ok=True)
    for path, (_before, after) in changes.items():
        if after is None:
            Path(path).unlink()
        else:
            atomic.write(Path(path), after.encode(), mode=0o600 if path == secret else 0o644)
    _run_systemctl(module, "daemon-reload")
    for name in (name for name, after in timers.items() if after is not None):
        _run_systemctl(module, "restart", name)  # which the new time needs


def _run_systemctl(module: DiscreetModule, *arguments: str) -> None:
    status, output, errors = module.run_command(["systemctl", *arguments])
    if status:
        raise ServiceError((errors or output).strip(), where=f"systemctl {' '.join(arguments)}")


def _mask_settings(path: str, text: str | None) -> str:
    return (text or "") if path.startswith(str(UNITS)) else "(settings)\n" if text else ""


def main() -> None:
    module = TimersModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    finish(module, lambda: run(module))


if __name__ == "__main__":
    main()
