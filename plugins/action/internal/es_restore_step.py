# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a step of the playbook restore or clone. ``module_utils/recovery/restore/steps/schedule.py`` has their order."""

from __future__ import annotations

import os
import typing as t

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.errors import ConfigError
from ...module_utils.database import identity
from ...module_utils.deploy.checks.all_machines import collect_preflight_results
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.repository import settings
from ...module_utils.recovery.restore.steps import clone_steps, schedule, windows_steps
from ...module_utils.recovery.restore.steps.coordinator import EXECUTING_STEPS, PLANNING_STEPS, RestoreCoordinator
from ...module_utils.recovery.restore.steps.planner import Refusal
from ...module_utils.recovery.restore.steps.request import RestoreRequest
from ...module_utils.recovery.restore.steps.run import RestoreRun
from ...plugin_utils.common.action import Action, Arguments, Result, Spec, TaskFailure
from ...plugin_utils.common.remote import notes
from ...plugin_utils.recovery.ansible_hosts import AnsibleHosts
from ...plugin_utils.recovery.restore_steps import RestoreSteps
from ...plugin_utils.recovery.restore_transfers import RestoreTransfers

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import ClusterFacts
    from ...module_utils.recovery.restore.steps.resumption import Nodes

_TEXTS = ("source", "backup", "copy", "confirmed", "again", "discard", "clone_of", "list", "receive", "fetch", "report")
_REQUEST: Spec = {
    "until": {"type": "str"},
    "repository": {"type": "str", "default": ""},
    "as_of": {"type": "str", "default": ""},
    **{name: {"type": "str", "default": ""} for name in _TEXTS},
}
_INSPECT = "inspect"
_ARGUMENTS: Spec = {
    "step": {"choices": (_INSPECT, *PLANNING_STEPS, *EXECUTING_STEPS)},
    "steps": {"type": "list", "elements": "str", "choices": list(schedule.STEPS)},
    "phase": {"choices": [phase.name for phase in schedule.PHASES]},
    "request": {"type": "dict", "options": _REQUEST},
    "host": {"type": "dict"},
}
_RULES: Result = {
    "required_one_of": [("step", "steps", "phase")],
    "mutually_exclusive": [("step", "steps", "phase")],
    "required_by": {"steps": "host"},
    "required_if": [("step", _INSPECT, ["host"])],
}


class ActionModule(Action):
    """Gives the coordinator the arguments, variables and connection of a task, and turns its errors into failures."""

    def act(self) -> Result:
        """Run a step for the host of this task, or list the tasks of a phase."""
        params = self.validate_argument_spec(_ARGUMENTS, **_RULES)[1]
        hosts = [str(host) for host in self.variables["ansible_play_hosts_all"]]
        if params["step"] == _INSPECT:
            self._require_no_earlier_failure(hosts)
        try:
            request = self._parse_request(params["request"], hosts)
        except ConfigError:
            if params["step"] in (_INSPECT, PLANNING_STEPS[0]) and self.target != hosts[0]:
                return {"changed": False}  # the first host reports the invalid point, and so ends the run
            raise
        state, backup_directory = notes.open_run_state(), self._read_backup_directory()
        run = RestoreRun(request, self.plan, self.target, AnsibleHosts(self), state, backup_directory)
        try:
            return self._dispatch(run, params)
        except OSError as error:
            raise TaskFailure(f"{error.filename} on the controller: {error.strerror}") from None

    def _dispatch(self, run: RestoreRun, params: Arguments) -> Result:
        if params["step"] not in (None, _INSPECT):
            return self.coordinate(run, params["step"])
        if params["phase"]:
            return {"changed": False, "tasks": schedule.list_tasks(params["phase"], run)}
        steps = RestoreSteps(self, params["host"], run, self.coordinate)
        if params["step"]:
            return steps.inspect()
        if len(params["steps"]) != 1:
            raise TaskFailure(f"steps must have one step, but has {len(params['steps'])}: each needs its own task")
        return steps.do(params["steps"][0])

    def _require_no_earlier_failure(self, hosts: list[str]) -> None:
        """Raise TaskFailure if Ansible has dropped a host in an earlier play. It would miss its part of the restore."""
        if dropped := [host for host in hosts if host not in self.variables["ansible_play_batch"]]:
            raise TaskFailure(
                f"A restore needs all its hosts, but {', '.join(dropped)} failed earlier in this run. Nothing was "
                "restored. Fix the error above, and run the playbook again"
            )

    def coordinate(self, run: RestoreRun, step: str) -> Result:
        """Let the coordinator do one step on this host."""
        try:
            result = choose_coordinator(run)(run, RestoreTransfers(run, self), self).run_step(step)
        except ModuleFailed as failed:
            return failed.result
        except Refusal as refusal:
            raise TaskFailure.of([it.facts() for it in refusal.problems], refusal.heading, refusal.remedies) from None
        return {"changed": False, **result, **({"warnings": run.warnings} if run.warnings else {})}

    def _parse_request(self, given: Result, hosts: list[str]) -> RestoreRequest:
        """Make the request from the option of that name; raise ConfigError for an invalid time or point."""
        lost = self.plan.get("lost", ())
        return RestoreRequest(
            self.plan["cluster_name"],
            hosts=hosts,
            other_hosts=sorted({*self.plan["hosts"]} - {*hosts, *lost}),
            lost_hosts=lost,
            is_dry_run=bool(self._task.check_mode),
            source_cluster=given["source"],
            backup=given["backup"],
            until=given["until"],
            clone_of=given["clone_of"],
            clone_copy=given["copy"],
            stop_cluster=given["confirmed"],
            restore_again=given["again"],
            restore_discard=given["discard"],
            fetch_directory=os.path.abspath(os.path.expanduser(given["fetch"])),
            list_command=given["list"],
            receive_command=given["receive"],
            repository=given.get("repository") or "",
            repository_as_of=settings.read_as_of(given.get("as_of") or ""),
            report_path=given["report"],
        )

    def _read_backup_directory(self) -> str:
        """Return eventstore_backup_dir of the target host. A delegated task has the variables of another host."""
        variables = self.variables if self.target == self.host else self.variables["hostvars"][self.target]
        return str(self.resolve(variables.get("eventstore_backup_dir")) or "")

    def read_gossip(self) -> ClusterFacts | None:
        """Return the state of the running cluster; None if no task has asked for it."""
        return get_gossip(self.variables) or None

    def read_nodes(self) -> Nodes:
        """Return what es_preflight has found in the files of each node."""
        return identity.index_seen_nodes(collect_preflight_results(self.plan["hosts"], self.variables["hostvars"]))


def choose_coordinator(run: RestoreRun) -> type[RestoreCoordinator]:
    """Return the class that does the steps of this run on its host."""
    if run.request.clone_of:  # which the playbook refuses on Windows
        return clone_steps.FirstHalf if run.request.prepares_clone else clone_steps.SecondHalf
    return windows_steps.WindowsCoordinator if run.is_windows else RestoreCoordinator
