# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_jobs, on the controller."""

from __future__ import annotations

import typing as t
from datetime import datetime, timezone

from ansible.errors import AnsibleError

from ...module_utils.common.endpoint import Endpoint
from ...module_utils.common.errors import Problem, ProblemFacts, format_problem_lines
from ...module_utils.common.http import sweep
from ...module_utils.common.quantities import is_off
from ...module_utils.config.state_types import get_host_state
from ...module_utils.database import old_data
from ...module_utils.database.identity import index_seen_nodes
from ...module_utils.database.lineage import History, find_last_promotion
from ...module_utils.recovery.backup import lookup
from ...module_utils.recovery.jobs import results, settings, units
from ...plugin_utils.common.action import Arguments, ControllerAction, Result
from ...plugin_utils.common.terminal import show
from ...plugin_utils.recovery import backups, page_backups, page_parts, restore_commands, verification

TIMEOUT_S = 2.0


class ActionModule(ControllerAction):
    """Takes the results of es_backup_info, and reads the metrics of the machines that have none."""

    spec: t.ClassVar = {
        "registered": {"type": "str"},
        "protection": {"type": "str"},
        "away": {"type": "list", "elements": "str"},
        "stored": {"type": "dict"},
        "ends": {"type": "str"},
        "table": {"type": "bool", "default": False},
        "report": {"type": "str"},
        "spans": {"type": "list", "elements": "dict"},
    }

    def work(self, params: Arguments) -> Result:
        hosts, variable = self.plan["hosts"], params["registered"] or ""
        infos = self._read_registered(variable)
        scheduled = {host: self._find_jobs(host) for host in hosts}
        unread = [host for host in hosts if host not in infos]
        hostvars = self.variables["hostvars"]
        nodes = index_seen_nodes({host: get_host_state(hostvars[host], variable) for host in hosts})
        protection = self._read_protection(params)
        problems = [
            *filter(None, [protection and protection.problem]),
            *verification.find_problems(nodes),
            *backups.find_problems(infos),
            *backups.find_stored_problems(params.get("stored")),
            *self._find_failed_jobs(infos, scheduled),
        ]
        ages, faults = self._judge_backups(infos, scheduled, protection, variable)
        heartbeat = backups.summarize_heartbeat(infos, list(filter(self._has_heartbeat, infos)))
        ages += heartbeat
        asked = {host: scheduled[host] for host in unread if scheduled[host] or not params["registered"]}
        served_problems, served_faults = self._judge_metrics(asked)
        problems += served_problems
        faults += served_faults
        summary = ages + verification.summarize_stored(
            nodes, is_scheduled=any(units.VERIFY in jobs for jobs in scheduled.values())
        )
        if held := old_data.describe({host: info["old_data"] for host, info in infos.items() if "old_data" in info}):
            summary.append(backups.Fact("Old data", held, ""))
        facts = [problem.facts() for problem in problems]
        if params["table"]:
            self._show_table(params, infos, facts, heartbeat)
        if params["report"]:
            self._write_page(params, infos, ages, facts)
        return {
            "changed": False,
            "problems": facts,
            "backups": [fact._asdict() for fact in summary],
            "backup_faults": faults,
        }

    def _show_table(
        self, params: Arguments, infos: backups.Found, problems: list[ProblemFacts], heartbeat: list[backups.Fact]
    ) -> None:
        """Print the commands that restore everything, the table of backups, the heartbeat and the problems."""
        away, stored = params["away"], params.get("stored")
        places = lookup.Places({host: info["backups"] for host, info in infos.items()}, away=away)
        hostvars, variable = self.variables["hostvars"], params.get("ends") or ""
        ends = {host: hostvars[host].get(variable, {}) for host in self.plan["hosts"]}
        commands = restore_commands.format_commands(self.plan, places, stored or {}, ends)
        table = backups.tabulate(infos, away, stored)
        notes = [*backups.describe_stored(stored), *(f"{fact.name}: {fact.value}" for fact in heartbeat)]
        for line in (*commands, *table, *notes, *format_problem_lines(problems)):
            show(line)

    def _read_protection(self, params: Arguments) -> backups.Protection | None:
        """Return what the playbook has learnt from the repository; None if it has not read one."""
        results = (
            self.variables["hostvars"][host].get(params.get("protection") or "", {}) for host in self.plan["hosts"]
        )
        return backups.read_protection(results) or backups.judge_stored(params.get("stored"))

    def _judge_backups(
        self,
        infos: backups.Found,
        scheduled: t.Mapping[str, t.Mapping[str, str]],
        protection: backups.Protection | None,
        variable: str,
    ) -> tuple[list[backups.Fact], list[str]]:
        """Return the ages of the cluster's backups, and the reasons why they do not work."""
        old_site, unread = self._list_old_site(variable), [host for host in scheduled if host not in infos]
        own = {host: info for host, info in infos.items() if host not in old_site}
        is_scheduled = any(units.BACKUP in jobs for jobs in scheduled.values())
        has_log = []
        for host in own:
            nodes = get_host_state(self.variables["hostvars"][host], variable).get("nodes", ())
            has_log += [not backups.is_without_data(node) for node in nodes]
        ages = backups.summarize(
            own, unread, is_scheduled=is_scheduled, protection=protection, lacks_data=not all(has_log)
        )
        if has_log and not (any(has_log) or unread) and (protection.lacks_log if protection else is_scheduled):
            ages.append(backups.advise_restore(self.plan["cluster_name"], protection))
        return ages, backups.list_faults(own, scheduled, protection)

    def _write_page(
        self, params: Arguments, infos: backups.Found, ages: list[backups.Fact], problems: list[ProblemFacts]
    ) -> None:
        findings = page_backups.Findings(
            infos,
            away=params["away"],
            stored=params.get("stored"),
            spans=params["spans"],
            unread=[host for host in self.plan["hosts"] if host not in infos],
            # A host that has failed since it listed its backups has left the play.
            unread_logs=[host for host in infos if host not in self.variables["ansible_play_hosts"]],
            facts=ages,
            problems=problems,
        )
        page = page_backups.render(self.plan["cluster_name"], findings, asked=datetime.now(timezone.utc))
        page_parts.write_report(params["report"], page)

    def _read_registered(self, variable: str) -> backups.Found:
        """Return the result of es_backup_info of each machine that has registered one in this variable."""
        infos = {}
        for host in self.plan["hosts"]:
            result = self.variables["hostvars"][host].get(variable, {})
            info = result.get("noted", result)  # es_servers returns it as noted
            if "jobs" in info:
                infos[host] = info
        return infos

    def _list_old_site(self, variable: str) -> list[str]:
        """List the machines whose data are from before the last promotion: their backups are not the cluster's."""
        histories = {}
        for host in self.plan["hosts"]:
            for node in get_host_state(self.variables["hostvars"][host], variable).get("nodes", ()):
                histories[host] = History.parse(node.get("history", ""))
        promotion = find_last_promotion(histories.values())
        return [host for host, history in histories.items() if promotion and history.precedes(promotion)]

    def _find_failed_jobs(
        self, infos: backups.Found, scheduled: t.Mapping[str, t.Collection[str]]
    ) -> t.Iterator[Problem]:
        """Yield a problem for each scheduled job whose last run was refused or failed."""
        for host, info in infos.items():
            for job, last in info["jobs"].items():
                # The result of a job stays when its timer is removed.
                if last["code"] and (job in scheduled[host] or job == units.HEARTBEAT):
                    yield results.report_failed_job(
                        job, last["text"], host, settings.build_unit_prefix(self.plan["hosts"][host])
                    )

    def _find_jobs(self, host: str) -> t.Mapping[str, str]:
        """Return the jobs that the inventory, or the play, gives to a machine."""
        hostvars, given = self.variables["hostvars"], {}
        for name in (
            *settings.SCHEDULES.values(),
            "eventstore_backup_send",
            "eventstore_backup_repository",
            "eventstore_backup_dir",
        ):
            is_of_play = name in self.variables and (self.host not in hostvars or name not in hostvars[self.host])
            given[name] = self.variables[name] if is_of_play else hostvars[host].get(name)
        return settings.read_schedules(given)

    def _has_heartbeat(self, host: str) -> bool:
        """Tell whether the inventory gives a host a heartbeat. The command can need a vault that this run lacks."""
        if units.BACKUP not in self._find_jobs(host):
            return False
        try:
            return not is_off(self.variables["hostvars"][host].get(settings.SOURCES["heartbeat"]))
        except AnsibleError:
            return True

    def _judge_metrics(self, scheduled: t.Mapping[str, t.Collection[str]]) -> tuple[list[Problem], list[str]]:
        """Return the failed jobs in the metrics of these hosts, and the faults of the backups among them."""
        problems, faults = [], []
        for host, failed in self._ask(list(scheduled)).items():
            prefix = settings.build_unit_prefix(self.plan["hosts"][host])
            for job, reason in failed.items():
                problems.append(results.report_failed_job(job, reason, host, prefix))
                if job in units.BACKUP_JOBS and job in scheduled[host]:
                    faults.append(f"the job {job} has failed on {host}")
        return problems, faults

    def _ask(self, hosts: t.Collection[str]) -> dict[str, dict[str, str]]:
        """Return the failed jobs and their reasons by host, as the managers and exporters of these hosts serve them."""
        plan = self.plan
        managers = {
            endpoint["host"]: endpoint["address"] for endpoint in plan["endpoints"] if endpoint["kind"] == "manager"
        }
        exporters = {
            host: machine["exporter"]["listen"] for host, machine in plan["hosts"].items() if machine["exporter"]
        }
        listening = {host: addresses[0] for host, addresses in exporters.items() if addresses}
        served = {host: address for host, address in {**listening, **managers}.items() if host in hosts}
        requests = [sweep.Request(Endpoint.parse(address), "/metrics") for address in served.values()]
        answers = sweep.Sweeper().sweep(requests, timeout_s=TIMEOUT_S)
        return {host: results.find_failed_jobs(answer.body) for host, answer in zip(served, answers)}
