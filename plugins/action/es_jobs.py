# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_jobs, on the controller."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem, problem_lines
from ansible_collections.eventstore.cluster.plugins.module_utils.http import sweep
from ansible_collections.eventstore.cluster.plugins.module_utils.operations import results, settings, units
from ansible_collections.eventstore.cluster.plugins.plugin_utils import backups
from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import ControllerAction, Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.terminal import show

TIMEOUT_S = 2.0


class ActionModule(ControllerAction):
    """Takes the results of es_backup_info, and reads the metrics of the machines that have none."""

    spec: t.ClassVar = {"registered": {"type": "str"}, "table": {"type": "bool", "default": False}}

    def work(self, params: Result) -> Result:
        hosts, hostvars = self.plan["hosts"], self.variables["hostvars"]
        registered = {host: hostvars[host].get(params["registered"] or "", {}) for host in hosts}
        registered = {host: result.get("noted", result) for host, result in registered.items()}  # of es_servers
        found = {host: result for host, result in registered.items() if "jobs" in result}
        scheduled = {host: self._find_jobs(host) for host in hosts}
        problems = list(backups.find_problems(found))
        for host, machine in found.items():
            for job, last in machine["jobs"].items():
                if last["code"] and job in scheduled[host]:  # the note stays when a timer is removed
                    problems.append(results.problem(job, last["text"], host, settings.prefix(hosts[host])))
        unread = [host for host in hosts if host not in found]
        problems += self._ask([host for host in unread if scheduled[host] or not params["registered"]])
        is_scheduled = any(units.BACKUP in jobs for jobs in scheduled.values())
        summary = backups.summarize(found, unread, is_scheduled=is_scheduled)
        facts = [problem.facts() for problem in problems]
        if params["table"]:
            for line in (*backups.tabulate(found), *problem_lines(facts)):
                show(line)
        return {"changed": False, "problems": facts, "backups": [fact._asdict() for fact in summary]}

    def _find_jobs(self, host: str) -> t.Collection[str]:
        """Return the jobs that the inventory, or the play, gives to a machine."""
        hostvars, given = self.variables["hostvars"], {}
        for name in (*settings.SCHEDULES.values(), "eventstore_backup_send"):
            is_of_play = name in self.variables and (self.host not in hostvars or name not in hostvars[self.host])
            given[name] = self.variables[name] if is_of_play else hostvars[host].get(name)
        return settings.schedules(given)

    def _ask(self, hosts: t.Collection[str]) -> list[Problem]:
        """Return the failed jobs that the managers and exporters of these machines serve."""
        plan = self.plan
        managers = {each["host"]: each["address"] for each in plan["endpoints"] if each["kind"] == "manager"}
        exporters = {host: each["exporter"]["listen"] for host, each in plan["hosts"].items() if each["exporter"]}
        listening = {host: addresses[0] for host, addresses in exporters.items() if addresses}
        served = {host: address for host, address in {**listening, **managers}.items() if host in hosts}
        requests = [sweep.Request(Endpoint.parse(address), "/metrics") for address in served.values()]
        answers = sweep.Sweeper().sweep(requests, timeout_s=TIMEOUT_S)
        return [
            problem
            for host, answer in zip(served, answers)
            for problem in results.problems(answer.body, host, settings.prefix(plan["hosts"][host]))
        ]
