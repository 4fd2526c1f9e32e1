# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_servers: limits the time for one machine, and does the work for a Windows host."""

from __future__ import annotations

import functools
import time
import typing as t

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean

from ...filter.es_plan import es_plan
from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.cluster.gossip.view import DATABASE
from ...module_utils.common.errors import HostError, ProblemFacts, name_machine
from ...module_utils.config.plan_types import NodePlan, list_voting_nodes, read_service_name
from ...module_utils.config.state_types import HostState, Inspection, NodeState
from ...module_utils.deploy.checks import shell_look
from ...module_utils.deploy.deployed.changes import report_other_addresses
from ...module_utils.deploy.deployed.proxy import check_proxy
from ...module_utils.recovery.jobs import mismatches, settings
from ...module_utils.service.units import planned
from ...plugin_utils.common.action import HostAction, Result
from ...plugin_utils.common.plan_problems import detach_problems
from ...plugin_utils.common.remote import notes
from ...plugin_utils.common.remote.limits import TimeIsUp, limit_time, measure_patience
from ...plugin_utils.common.remote.relays import allow_slow_login, find_last_reason
from ...plugin_utils.deploy import unmanaged
from ...plugin_utils.recovery import migration_status

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost

# An inspection takes about 1 s. With this, playbook status shows its table within 30 s beside a machine that hangs.
LOOK_S = 12.0
SHELL_S = 3.0
_NO_LOGIN = "Failed to connect to the host"  # Ansible calls a machine unreachable also if it cannot write there
_LAST_LOOK = "seconds of a look"


class ActionModule(HostAction):
    """Runs the module es_servers on a POSIX host."""

    limits_time = True

    def act(self) -> Result:
        if self._task.args.get("nodes") != []:
            return super().act()
        if self.host not in self.plan["hosts"]:
            hosts = functools.partial(migration_status.list_partner_hosts, self, self.host)
            return {"changed": False, "partner_nodes": self._inspect_unplanned(hosts)}
        result = super().act()
        if self.plan["hosts"][self.host].get("leaving") and not result.get("is_silent"):
            result["leaving_nodes"] = self._inspect_unplanned(lambda: list(self.plan["hosts"]))
        return result

    def _inspect_unplanned(self, list_hosts: t.Callable[[], list[str]]) -> list[NodeState]:
        """Inspect a host that leaves, or one of the other cluster of a migration, with a plan that has its nodes."""
        try:
            plan = es_plan(list_hosts(), self.variables["hostvars"], with_leaving=self.host in self.plan["hosts"])
        except AnsibleError:  # as without that cluster's vault; the report says that it was not checked
            return []
        if not plan["endpoints"]:
            return []
        self.plan = detach_problems(plan)[0]
        self._task.args = {"nodes": self.plan["hosts"][self.host]["nodes"]}
        return list(super().act()["nodes"])

    def run_on_windows(self) -> Result:
        inspect = super().run_on_windows
        if "nodes" not in self._task.args:
            return inspect()
        return dict(self._inspect_nodes(lambda: t.cast("Inspection", inspect())))

    def on_windows(self, host: WindowsHost) -> Result:
        from ...plugin_utils.windows import preflight, search

        if "nodes" in self._task.args:
            return {"nodes": preflight.inspect_nodes(host, self.plan["hosts"][self.host])}
        params = self.read_arguments({"ip": {"required": True}, "search": {"type": "bool", "default": False}})
        return search.find_servers(host, params["ip"], anywhere=params["search"])

    def run_on_posix(self) -> Result:
        nodes: list[NodePlan] | None = self._task.args.get("nodes")
        if nodes is None:
            return super().run_on_posix()
        if unmanaged.is_planned(self):
            return self._add_jobs(self._inspect_nodes(self._inspect_unmanaged))
        machine = self.plan["hosts"][self.host]
        manager = machine["manager"] and {
            **{key: machine["manager"][key] for key in ("service", "config")},
            "environment": {},
        }
        services = {"manager": manager, "run_dir": machine["run_dir"], "provider": self.plan["provider"]}
        services |= {"software": {"home": machine["software"]["home"]}, "service_name": read_service_name(machine)}
        given = [{**_strip_secrets(node), **services} for node in nodes]
        replicas = self._ask_replicas() if any(node.get("role") == "voting" for node in nodes) else {}
        return self._add_jobs(self._inspect_nodes(lambda: self._run_with_notes(given, replicas)))

    def _inspect_unmanaged(self) -> Inspection:
        found = unmanaged.inspect(self, registers=False)
        problems = [*found.get("problems", ()), *found.get("mismatches", ())]
        return {**found, "problems": [*problems, *found.get("versions", ()), *found.get("outdated", ())]}

    def _add_jobs(self, found: HostState) -> Result:
        if boolean(self._task.args.get("jobs", False)) and self._has_jobs(found):
            found["problems"] += (
                name_machine({**problem, "where": self.host}, self.host) for problem in self._inspect_jobs()
            )
        return dict(found)

    def _has_jobs(self, found: HostState) -> bool:
        """Tell whether a node is deployed on the machine, and jobs are planned or installed there."""
        if unmanaged.is_planned(self):
            return bool(found["nodes"])
        is_planned = any(self.variables.get(name) for name in settings.SCHEDULES.values())
        return bool(
            found["roles"] and (is_planned or settings.list_deployed_jobs(self.plan["hosts"][self.host], found))
        )

    def _inspect_jobs(self) -> list[ProblemFacts]:
        """Return the jobs that will not run as the inventory says. This never fails the task."""
        try:
            with limit_time(LOOK_S * measure_patience()):
                answer = self.run_step("es_timers", {"inspect": True})
        except TimeIsUp:
            answer = {"msg": "the host did not answer in time"}
        except (AnsibleError, ValueError) as error:  # status also runs with an inventory that has mistakes
            answer = {"msg": str(error)}
        if "problems" in answer:
            return list(answer["problems"])
        return [mismatches.report_unknown(find_last_reason(str(answer.get("msg")))).facts()]

    def _ask_replicas(self) -> Result:
        """Return where the log of each read-only replica ends. Only a voter's log tells how old a long lag is."""
        cluster, voting = self.plan["cluster"], list_voting_nodes(self.plan)
        endpoints = [each for each in cluster["endpoints"] if each["kind"] == DATABASE and each["name"] not in voting]
        if not endpoints:
            return {}
        answer = self.run_step("es_gossip_facts", {"cluster": {**cluster, "endpoints": endpoints}})
        ends = {}
        for member in [] if answer.get("failed") else get_gossip(answer)["members"]:
            if member["answers"] and member["is_replica"]:
                ends[member["name"]] = {
                    "epoch_id": member["epoch_id"],
                    "writer_checkpoint": member["writer_checkpoint"],
                }
        return ends

    def _run_with_notes(self, nodes: list[Result], replicas: Result) -> Inspection:
        arguments = {"nodes": nodes, "replicas": replicas} if replicas else {"nodes": nodes}
        found = t.cast("Inspection", self.run_module(arguments))
        if "deployed" in found:
            moved = report_other_addresses(self.plan["hosts"][self.host], found["deployed"], self.plan["version"])
            found["problems"] += (problem.facts() for problem in moved)
            if problem := check_proxy(self.plan, self.host, found["deployed"].get("proxy", {})):
                found["problems"].append(problem.facts())
        return found

    def _inspect_nodes(self, look: t.Callable[[], Inspection]) -> HostState:
        found = self._inspect(look)
        if "nodes" not in found:
            found = self._explain_failure(found)
        state: HostState = {
            "changed": False,
            "problems": [{**problem, "where": self.host} for problem in found.get("problems", [])],
            "nodes": found.get("nodes", []),
            "lost_logs": found.get("lost_logs", []),
            "noted": found.get("noted", {}),
            "roles": {},
        }
        if "deployed" in found:
            state["deployed"] = found["deployed"]
            state["roles"] = {node["name"]: node["role"] for node in found["deployed"]["nodes"] if node["is_ours"]}
        if found.get("is_silent"):
            state["is_silent"] = True
        return state

    def _explain_failure(self, failure: Inspection) -> Inspection:
        """Return the problem of a look that has failed, and whether the machine ``is_silent``."""
        message = str(failure.get("msg"))
        if old_python := failure.get("problems"):  # no other failure of a module has them
            return {"problems": [shell_look.report_unfit_host(old_python[0]).facts()]}
        may_await_sudo = self.sends_sudo_password and (failure.get("is_late") or shell_look.NO_PROMPT in message)
        if may_await_sudo and self._ask_shell(shell_look.FIND_SUDO_RS, sudoable=False):
            return {"problems": [shell_look.report_sudo_rs(find_last_reason(message)).facts()]}
        is_hopeless = self.is_on_windows or failure.get("is_late") or _NO_LOGIN in message
        output = None if is_hopeless else self._ask_shell(shell_look.SCRIPT)
        problem = shell_look.explain_failed_look(find_last_reason(message), output or "")
        problems = [each.facts() for each in (problem, *shell_look.report_full_disk(output or ""))]
        return {"problems": problems, "is_silent": output is None and bool(failure.get("is_silent"))}

    def _ask_shell(self, script: str, *, sudoable: bool = True) -> str | None:
        """Return what the machine's shell says, which needs neither Python nor a disk; None if it does not answer."""
        try:
            with limit_time(SHELL_S * measure_patience()):
                answer = self.run_command(script, sudoable=sudoable)
        except (TimeIsUp, AnsibleError):  # the failure of the look itself is reported
            return None
        return None if answer["rc"] else str(answer["stdout"])

    def _inspect(self, look: t.Callable[[], Inspection]) -> Inspection:
        """Return the result of ``look``, or only ``msg``: playbook status also works without this machine."""
        why = notes.read_down_reason(self.host)
        if why:
            return {"msg": why, "is_silent": True, "is_late": True}
        began = time.monotonic()
        extra_s = 3 * allow_slow_login(self.connection)  # a look can need several logins
        try:
            with limit_time(LOOK_S + extra_s, _extend_limit):
                found = look()
        except TimeIsUp:
            self.forget_temporary_directory()  # Ansible would log in again to remove it
            notes.mark_slow(self.host)
            return {"msg": f"no answer within {time.monotonic() - began:.0f} s", "is_silent": True, "is_late": True}
        except AnsibleError as error:  # no connection, or no password for sudo
            notes.mark_slow(self.host)
            return {"msg": error.message, "is_silent": isinstance(error, AnsibleConnectionFailure)}
        except HostError as error:  # of a Windows host
            return {"msg": str(error)}
        notes.write(_LAST_LOOK, time.monotonic() - began)
        return found


def _extend_limit() -> float:
    """Return the limit for a busy controller, where all machines are slow: at most twice the last duration."""
    last_s = notes.read(_LAST_LOOK)
    return min(LOOK_S * measure_patience(), 2 * last_s if last_s else float("inf"))


def _strip_secrets(node: NodePlan) -> Result:
    options = {name: value for name, value in node["options"].items() if name in planned.WHERE}
    return {**node, "options": options, "environment": planned.select_data_variables(node["environment"])}
