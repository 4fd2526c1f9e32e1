# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_migrate: connects ``recovery/migration/run.py``, which does the steps, to Ansible."""

from __future__ import annotations

import contextlib
import time
import typing as t

from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ...filter.es_plan import es_plan
from ...filter.es_plan_for import es_plan_for
from ...module_utils.common.errors import Problem, end_sentence, read_problem, split_list
from ...module_utils.config.plan_types import Plan, list_voting_nodes
from ...module_utils.config.state_types import HostState
from ...module_utils.deploy.deployed.following import follow_record
from ...module_utils.deploy.plan.clients import describe_connection
from ...module_utils.deploy.plan.group import VARIABLE as GROUP
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.migration import failure_report, run, situation, survey
from ...module_utils.recovery.migration.hosts import NEW, OLD, Stalled
from ...module_utils.recovery.migration.situation import Cluster, Rollback, Situation, Wish
from ...module_utils.recovery.migration.steps import STEPS, Progress, Refusal, format_failures, list_hosts
from ...module_utils.service.starting.holds import HELD, MIGRATE
from ...plugin_utils.common import runs
from ...plugin_utils.common.action import Action, Result, TaskFailure
from ...plugin_utils.common.plan_problems import detach_problems
from ...plugin_utils.common.playbook_options import read_given
from ...plugin_utils.common.remote import notes
from ...plugin_utils.common.terminal import show
from ...plugin_utils.recovery.migration_hosts import (
    REMINDER_S,
    AnsibleHosts,
    limit_time,
    list_addresses,
    require_success,
)
from ...plugin_utils.windows import migration as windows_migration

_OLD_PLAN = "migrate_old_plan"
_OWN_STEPS = ("check", "inspect", "decide", "review", "report")


class ActionModule(Action):
    """Runs one step of a migration for the host of its task."""

    shows_progress = True

    def act(self) -> Result:
        spec = {"step": {"required": True, "choices": [*_OWN_STEPS, *STEPS]}}
        step = self.validate_argument_spec(spec)[1]["step"]
        self.variables.setdefault("ansible_python_interpreter", "auto_silent")
        try:
            return getattr(self, f"_{step}")() if step in _OWN_STEPS else self._do(step)
        except ModuleFailed as failure:
            return failure.result
        except Refusal as refusal:
            raise TaskFailure.of([problem.facts() for problem in refusal.problems]) from None

    # -- the inventory and the options ---------------------------------------------------------------------------------

    @property
    def _group(self) -> str:
        return str(self.resolve(self.variables.get(GROUP)) or "eventstore")

    @property
    def _source(self) -> str:
        """The group of the old cluster."""
        first = self.variables["groups"][self._group][0]
        return str(self.variables["hostvars"][first].get(survey.SOURCE) or "")

    def _read_wish(self) -> Wish:
        return self._read_options().reverse() if _recall_rollback() else self._read_options()

    def _read_options(self) -> Wish:
        given = read_given(self.variables, self._templar)
        accepted = given.read("accept_loss") or []
        return Wish(
            given.read("stop_cluster") or "",
            given.read(situation.BACK),
            given.read("lost"),
            split_list(accepted) if isinstance(accepted, str) else list(map(str, accepted)),
            bool(self._task.check_mode),
        )

    def _check(self) -> Result:
        """Refuse an inventory or options with which no migration is possible."""
        groups = self.variables["groups"]
        _refuse(survey.check_source(self._source, self._group, groups))
        old = es_plan_for(es_plan(list(groups[self._source]), self.variables["hostvars"]), "stop", [])
        if old["problems"]:
            raise TaskFailure.of(old["problems"], f"The inventory of the old cluster, group {self._source}:")
        _refuse(survey.check_plans(old, self.plan, self.variables["ansible_play_hosts"], self._read_wish().lost))
        return {"changed": False}

    def _read_plans(self, looks: t.Mapping[str, HostState]) -> dict[str, Plan]:
        """Return the plans of both clusters as they are deployed. Other actions get that of this host's cluster."""
        plans: dict[str, Plan] = {}
        for cluster, variable in ((OLD, _OLD_PLAN), (NEW, "preflight_plan")):
            plan: Plan = detach_problems(self.variables[variable])[0]
            plans[cluster] = follow_record(
                plan, {host: looks[host] for host in looks if host in plan["hosts"]}, MIGRATE
            )
        self.plan = plans[OLD if self.host in plans[OLD]["hosts"] else NEW]
        return plans

    # -- the state of both clusters ------------------------------------------------------------------------------------

    def _inspect(self) -> Result:
        """Find out what this host has, or why it does not answer. A rollback gives it time to return."""
        rollback = _recall_rollback()
        if not rollback:
            self._look_in_time(str)
            return {"changed": False}
        before = notes.load("migrate situation", is_required=True)
        failed, began = Progress(before, self._read_options(), (), notes.open_run_state()), time.monotonic()
        next_line_s = 0.0

        def look() -> bool:
            nonlocal next_line_s
            silent = self._look_in_time(failed.describe_outage)
            if silent and time.monotonic() - began >= next_line_s:
                next_line_s += REMINDER_S
                show(" ".join(filter(None, [f"{self.host} does not answer.", end_sentence(failed.describe_outage())])))
            return not silent

        failed.await_host(self.host, rollback, look)
        return {"changed": False}

    def _look_in_time(self, describe_outage: t.Callable[[], str]) -> str:
        """Store what this host has, and return why it does not answer, if so."""
        plans, wish = self._read_plans({}), self._read_wish()
        is_timed = wish.stop_cluster or wish.is_back or _recall_rollback()  # a preparation is in no hurry
        try:
            with limit_time(self, plans, describe_outage) if is_timed else contextlib.nullcontext():
                found = self._look(plans, wish)
        except Stalled as error:
            found = {"silent": f"{error.problem} (eventstore_service_timeout raises this limit)", "could_start": True}
        notes.store(f"migrate host {self.host}", found)
        return str(found["silent"])

    def _look(self, plans: t.Mapping[str, Plan], wish: Wish) -> Result:
        machine = self.plan["hosts"][self.host]
        config = machine["nodes"][0]["config"] if machine["nodes"] else machine["config_dir"]
        probe = self.run_step("es_probe", {"config": config, "directory": machine["config_dir"]})
        found: Result = {"silent": probe["silent"]}
        # A host that was reinstalled, or whose disk has failed, can be declared lost although it answers.
        is_rollback = bool(_recall_rollback())
        may_be_lost = (self.host in wish.lost or is_rollback) and not probe["runs"]
        try:
            found |= {} if probe["silent"] else self._describe_host(plans, wish)
        except (ModuleFailed, AnsibleError) as failure:
            if not (may_be_lost or is_rollback):
                raise
            if isinstance(failure, AnsibleConnectionFailure):
                self.forget_temporary_directory()  # Ansible would log in again to remove it, and fail the task
            found = {"silent": str(failure), "could_start": True}
        if may_be_lost and found.get("problems") and not any(node.is_running for node in found["nodes"]):
            found = {"silent": found["problems"][0]["text"], "could_start": survey.could_be_started(found["look"])}
        return found

    def _describe_host(self, plans: t.Mapping[str, Plan], wish: Wish) -> Result:
        plan, is_new = self.plan, self.plan is plans[NEW]
        shared = {"dns": plan["dns"], "provider": plan["provider"], "version": plan["version"], "start_empty": False}
        arguments = {"plan": {**plan["hosts"][self.host], **shared}, "certificates": False}
        result = require_success(self.run_step("es_preflight", arguments))
        known = HostState.__annotations__.keys() - {"warnings"}
        look = t.cast("HostState", {key: value for key, value in result.items() if key in known})
        side = survey.Side(self._group if is_new else self._source, self._group, wish.lost)
        nodes, problems = survey.describe_host(self.host, plan, side, look)
        hosts = AnsibleHosts(self, plans, self._group, windows_migration.open_source)
        usage = {
            node.name: hosts.call(self.host, hosts.locate(node).inspect, counts=wish.is_back)
            for node in nodes
            if is_new
        }
        obstacles = survey.find_obstacles(self.host, plan, look)
        return {"look": look, "nodes": nodes, "problems": problems, "obstacles": obstacles, "usage": usage}

    def _recall_situation(self) -> tuple[Situation, AnsibleHosts]:
        """Return what this run has found on all hosts at its beginning, and the way to them."""
        names = [*self.variables["groups"][self._source], *self.variables["groups"][self._group]]
        found = {host: notes.load(f"migrate host {host}", is_required=True) for host in names}
        plans = self._read_plans({host: each["look"] for host, each in found.items() if not each["silent"]})
        rollback = _recall_rollback()
        hosts = AnsibleHosts(self, plans, self._group, windows_migration.open_source, is_rollback=bool(rollback))
        gossip = notes.load("migrate gossip") or {cluster: hosts.read_gossip(cluster) for cluster in plans}
        notes.store("migrate gossip", gossip)

        def describe(cluster: str, group: str) -> Cluster:
            plan = plans[cluster]
            own = [found[host] for host in plan["hosts"]]
            return Cluster(
                plan["cluster_name"],
                group,
                plan["version"],
                nodes=[node for each in own for node in each.get("nodes", ())],
                silent={host: found[host]["silent"] for host in plan["hosts"] if found[host]["silent"]},
                gossip=gossip[cluster],
                problems=[read_problem(problem) for each in own for problem in each.get("problems", ())],
                voters=len(list_voting_nodes(plan)),
                startable=[host for host in plan["hosts"] if found[host].get("could_start")],
                obstacles=[problem for each in own for problem in each.get("obstacles", ())],
                addresses=list_addresses(plan),
            )

        usage = {}
        for each in found.values():
            usage.update(each.get("usage", {}))
        return Situation(describe(OLD, self._source), describe(NEW, self._group), usage, rollback), hosts

    # -- the steps -----------------------------------------------------------------------------------------------------

    def _decide(self) -> Result:
        """Return the tasks of this run, or refuse it."""
        now, wish = self._recall_situation()[0], self._read_wish()
        for node in (*now.old.held, *now.new.held):
            if runs.is_other_run_here(node.holder):
                text = f"it is kept stopped by playbook migrate (run ID {node.holder}), which still runs"
                _refuse([Problem(HELD, text, "Wait for that run to finish", node.name)])
        progress = Progress.begin(now, wish, notes.open_run_state())
        notes.store("migrate steps", list(progress.steps))
        tasks = []
        for step in progress.steps:
            name = f"Rollback: {STEPS[step].title}" if now.rollback else STEPS[step].title
            tasks.append(
                {"step": step, "name": name, "hosts": list_hosts(step, now), "guarded": step in progress.guarded}
            )
        return {"changed": False, "tasks": tasks}

    def _recall_progress(self) -> tuple[Progress, AnsibleHosts]:
        now, hosts = self._recall_situation()
        steps = notes.load("migrate steps", is_required=True)
        return Progress(now, self._read_wish(), steps, notes.open_run_state()), hosts

    def _do(self, step: str) -> Result:
        progress, hosts = self._recall_progress()
        has_changed = run.Run(progress, self.host, hosts).do(step)
        return {"changed": bool(has_changed)}

    def _review(self) -> Result:
        """Tell whether a step of the outage has failed. If so, all later tasks belong to the rollback."""
        progress = self._recall_progress()[0]
        rollback = progress.find_rollback()
        if rollback:
            notes.store("migrate situation", progress.now)
            notes.store("migrate failed", rollback)
            notes.store("migrate gossip", None)
        return {"changed": False, "needs_rollback": bool(rollback)}

    def _report(self) -> Result:
        """Return the lines that end the playbook, or fail if it has not reached its target."""
        progress, hosts = self._recall_progress()
        if progress.now.rollback:
            lines, problem = failure_report.describe(progress, progress.now.rollback, self._read_options(), hosts)
            text = "\n".join([f"{problem.code}: {problem.text}.", *lines, problem.hint])
            raise TaskFailure(text, [problem.code], problem.remedies)
        plans, steps = self._read_plans({}), progress.steps
        lines = [*format_failures(progress.list_failures()), *progress.report]
        if "resume" in steps:
            lines += describe_connection(plans[OLD])
        return {"changed": False, "lines": lines}


def _recall_rollback() -> Rollback | None:
    return t.cast("Rollback | None", notes.load("migrate failed"))


def _refuse(problems: t.Iterable[Problem]) -> None:
    if found := [problem.facts() for problem in problems]:
        raise TaskFailure.of(found)
