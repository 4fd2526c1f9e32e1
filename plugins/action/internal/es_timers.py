# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_timers: fills in the settings of the jobs from the plan and the inventory."""

from __future__ import annotations

import hashlib
from pathlib import Path

from ansible.errors import AnsibleError

from ...module_utils.common.paths import join
from ...module_utils.recovery.backup import commands
from ...module_utils.recovery.jobs import settings, units
from ...plugin_utils.common.action import Arguments, HostAction, Result, Variables
from ...plugin_utils.common.vaulted import decrypt
from ...plugin_utils.common.zipapp import manager


class ActionModule(HostAction):
    """Runs the module es_timers on a POSIX host, with the arguments that the task does not give."""

    on_windows_hint = "Nothing was changed. Use Windows Task Scheduler, which this collection does not set up"

    def run_on_posix(self) -> Result:
        variables, is_complete = self._read_variables()
        wanted = self._task.args.get("schedules", settings.read_schedules(variables))
        obstacles = [each for each in self.plan.get("continuous_backup_problems", ()) if each["where"] == self.host]
        is_left_out = bool(obstacles) and units.CONTINUOUS in wanted and not self._task.args.get("inspect")
        if is_left_out:
            wanted = {job: when for job, when in wanted.items() if job != units.CONTINUOUS}
        arguments = self._build_arguments(wanted, variables, is_complete=is_complete)
        result = self.run_module(arguments)
        if result.get("needs_program"):
            program = {"src": manager(), "dest": arguments["program"], "mode": "0755"}
            copied = self.run_step("ansible.builtin.copy", program)
            result = copied if copied.get("failed") else {**self.run_module(arguments), "changed": True}
        if result.pop("was_lenient", False) and (warnings := self._warn_of_steps()):
            result["warnings"] = [*result.get("warnings", ()), *warnings]
        if is_left_out:
            warning = f"{self.host} gets no continuous backup: {obstacles[0]['text']}"
            result["warnings"] = [*result.get("warnings", ()), warning]
        if arguments["settings"].get("heartbeat") and "timers" in result:
            result["warnings"] = [*result.get("warnings", ()), *self._warn_of_heartbeat(arguments, result["timers"])]
        if "timers" in result and commands.runs_in_background(str(arguments["settings"].get("send"))):
            warning = "eventstore_backup_send has an & outside quotes, so a backup can count as sent although it is not"
            result["warnings"] = [*result.get("warnings", ()), f"{warning}. {commands.QUOTE_ADDRESS}"]
        if "problems" in result:
            result["problems"] += [{**each, "code": "job-mismatch"} for each in obstacles]
        return result

    def _build_arguments(self, wanted: Result, variables: Variables, *, is_complete: bool) -> Arguments:
        """Return the arguments of the module for these schedules."""
        machine, given = self.plan["hosts"][self.host], self._task.args
        undefined = [] if "schedules" in given else settings.list_undefined_jobs(variables)
        arguments: Arguments = {
            "name": settings.build_unit_prefix(machine),
            "program": settings.locate_program(machine),
            "config": join(machine["config_dir"], "jobs.json"),
            "settings": {},
            "undefined": undefined,
        }
        if (wanted or undefined) and is_complete and machine["nodes"]:
            arguments["settings"] = settings.build_settings(self.plan, self.host, variables, self._find_peers(), wanted)
            arguments["stated"] = settings.list_stated_settings(variables)
            if variables.get(settings.SOURCES["drill_dir"]):
                arguments["settings"] |= settings.build_drill_settings(self.plan, self.host, self._find_drill_hosts())
        if (wanted or undefined) and "program" not in given and not given.get("inspect"):
            arguments["checksum"] = hashlib.sha256(Path(manager()).read_bytes()).hexdigest()
        return {**arguments, **given, "schedules": wanted}

    def _read_variables(self) -> tuple[Result, bool]:
        """Return the variables of the jobs, and whether they are all. Only setting up a job needs the vault."""
        given = {name: self.variables[name] for name in settings.VARIABLES if name in self.variables}
        names = [name for name in settings.SCHEDULES.values() if name in given]
        schedules = decrypt(self._templar.template({name: given[name] for name in names}))
        try:
            return decrypt(self._templar.template(given)), True
        except AnsibleError:
            wanted = self._task.args.get("schedules", settings.read_schedules(schedules))
            if wanted and not self._task.args.get("inspect"):
                raise
        return schedules, False

    def _warn_of_heartbeat(self, arguments: Arguments, timers: list[str]) -> list[str]:
        """Return a warning if the host has a heartbeat, but no backups for which to send it."""
        if any(f"{arguments['name']}-{job}.timer" in timers for job in units.BACKUP_JOBS):
            return []
        return [f"{self.host} sends no heartbeat, because it has no {settings.SCHEDULES[units.BACKUP]}"]

    def _warn_of_steps(self) -> list[str]:
        """Name the commands that could work with release 2.0, whose shell went on after a failure, and fail now."""
        warnings = []
        for name in ("eventstore_backup_send", "eventstore_backup_receive"):
            command = decrypt(self._templar.template(self.variables.get(name) or ""))
            if commands.has_several_steps(str(command)):
                warnings.append(f"{name} now ends at the first step that fails. {commands.STEPS}")
        return warnings

    def _find_drill_hosts(self) -> list[str]:
        """Return the machines whose timers can run a drill. A variable of the play counts for all."""
        hostvars, names = self.variables["hostvars"], (settings.SOURCES["drill_dir"], settings.SCHEDULES[units.PROOF])
        own = [name for name in names if hostvars[self.host].get(name)]
        return [host for host, it in self.plan["hosts"].items() if it["nodes"] and all(map(hostvars[host].get, own))]

    def _find_peers(self) -> list[str] | None:
        """Return the machines whose backup timer runs together with this one; None if the inventory does not say."""
        name, hostvars = settings.SCHEDULES[units.BACKUP], self.variables["hostvars"]
        own = hostvars[self.host].get(name)
        if not own or "schedules" in self._task.args:
            return None
        staying = [host for host, machine in self.plan["hosts"].items() if not machine.get("leaving")]
        return [host for host in staying if hostvars[host].get(name) == own]
