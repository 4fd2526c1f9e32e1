# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows a cluster, or lines, in the terminal and writes the HTML report; runs on the controller only."""

from __future__ import annotations

import functools
import typing as t
from datetime import datetime, timezone

from ansible import constants

from ...filter.es_plan import es_plan
from ...module_utils.cluster.gossip import default_password
from ...module_utils.cluster.gossip.advice_generated import ADVICE
from ...module_utils.cluster.gossip.report import is_healthy_with
from ...module_utils.cluster.gossip.types import GossipFacts, get_gossip
from ...module_utils.common.errors import Playbook, ProblemFacts, Remedy, format_problem_lines
from ...module_utils.config.plan_types import Plan
from ...module_utils.config.state_types import get_host_state
from ...module_utils.database.identity import index_seen_nodes
from ...module_utils.deploy.deployed.changes import list_undeployed_options
from ...module_utils.deploy.deployed.following import follow_addresses
from ...module_utils.deploy.plan import unmanaged
from ...module_utils.deploy.plan.scaling import follow_leaving_voters
from ...module_utils.deploy.plan.waits import READY
from ...module_utils.deploy.reports import overview
from ...module_utils.deploy.reports.down_node_advice import add_ways_back
from ...module_utils.deploy.reports.half_done import add_half_done_changes
from ...module_utils.deploy.reports.summary import format_machine_notes, summarise_play
from ...module_utils.deploy.upgrade.support import check_vendor_support
from ...module_utils.deploy.upgrade.turns import REGISTERED, format_restart_table, list_watched_restarts
from ...plugin_utils.common import ansible_internals
from ...plugin_utils.common.action import USER, Arguments, ControllerAction, Result, Spec, TaskFailure, Variables
from ...plugin_utils.common.plan_problems import detach_problems
from ...plugin_utils.common.remote import notes as run_notes
from ...plugin_utils.common.terminal import show
from ...plugin_utils.deploy import first_passwords, operation_wait
from ...plugin_utils.recovery import migration_status
from .. import es_gossip_facts
from . import es_drift

SETTLE_S = 1.0
ARGUMENT_SPEC: Spec = {
    "gossip": {"type": "dict"},
    "outcome": {"type": "list", "elements": "str", "default": []},
    "path": {"type": "str"},
    "failure": {"type": "str", "default": ""},
    "cause": {"type": "str", "default": ""},
    "wait": {
        "type": "dict",
        "options": {
            "until": {"type": "str", "choices": ["none", "quorum", "healthy", "steady", READY], "default": "quorum"},
            "stopping": {"type": "list", "elements": "str"},
            "restarts": {"type": "bool", "default": False},
            "timeout": {"type": "float", "default": 60.0},
            "settle": {"type": "float", "default": SETTLE_S},
            "user": {"type": "str"},
            "password": USER["password"],
            "enable": {"type": "list", "elements": "str", "default": []},
            "done": {"type": "str", "default": ""},
            "finished": {"type": "list", "elements": "str"},
            "version": {"type": "bool", "default": False},
            "show": {"type": "bool", "default": True},
            "status": {"type": "bool", "default": False},
            "problems": {"type": "list", "elements": "dict", "default": []},
            "healthy": {"type": "bool", "default": False},
            "backups": {"type": "bool", "default": False},
        },
    },
}

OPERATION = "__report_outcome"  # a variable of the task; see page.view
SUPPORT_CODES = ("support-ends", "known-defect")
# These can also be about a disk without data, or a host that leaves. If they affect a node, that has already counted.
_OF_HOSTS = {"disk-full", "machine-unreachable"}

# Names of ansible's settings, so that an operator's own colours hold; they are empty where NO_COLOR is set.
_COLOURS = {overview.GOOD: "COLOR_OK", overview.BAD: "COLOR_ERROR", overview.DOUBTFUL: "COLOR_CHANGED"}


class ActionModule(ControllerAction):
    """The whole of es_report."""

    spec = ARGUMENT_SPEC
    rules: t.ClassVar = {"mutually_exclusive": [("gossip", "wait")]}
    _leaving_nodes: t.Sequence[str] = ()  # those that status asks, although the plan lacks them

    def work(self, params: Arguments) -> Result:
        result: Result = {"changed": False}
        is_unhealthy = False
        if params["path"] and not (params["gossip"] or params["wait"]):
            raise TaskFailure("path needs gossip or wait: the HTML report shows a cluster")
        if params["wait"]:
            if params["wait"]["restarts"]:
                self._refuse_start_faults(params["wait"]["stopping"] or [])
            result = self._wait_and_summarize(params)
            is_unhealthy = params["wait"]["healthy"] and not params["gossip"]["healthy"]
            if not (params["wait"]["show"] or params["failure"] or is_unhealthy):
                return {**result, "lines": []}
        lines = self._compose_lines(params)
        lines += [overview.Line(f"{fact['name']}: {fact['value']}", fact["tone"]) for fact in params.get("backups", ())]
        for line in lines:
            show(line.text, color=_choose_colour(line.tone))
        if params["path"]:
            self._write_page(params)
        if params["failure"]:
            raise TaskFailure(f"{params['failure']}. Its error is above." if params["cause"] else params["failure"])
        if is_unhealthy:  # which the HTML report has in its banner, and not as a failure of the playbook
            raise TaskFailure(_explain_bad_health(self.plan["cluster_name"], params["gossip"]))
        if params.get("backup_faults"):
            raise TaskFailure(f"Backups do not work: {'; '.join(params['backup_faults'])}. The details are above.")
        return {**result, "lines": [line.text for line in lines]}

    def _refuse_start_faults(self, hosts: t.Sequence[str]) -> None:
        """Fail before the first stop if the servers of one of these hosts could not start again."""
        faulty, problems = [], []
        for host in hosts:
            if faults := get_host_state(self.variables["hostvars"][host]).get("start_faults"):
                faulty.append(host)
                problems += faults
        if faulty:
            raise TaskFailure.of(problems, f"Nothing was stopped, because of problems on {', '.join(faulty)}.")

    def _write_page(self, params: Arguments) -> None:
        # Imported here, because most plays write no report, and it needs the code that reads a log.
        from ...plugin_utils.recovery.page import render
        from ...plugin_utils.recovery.page_parts import write_report

        failure = f"{params['failure']}: {params['cause']}" if params["cause"] else params["failure"]
        operation = self.resolve(self.variables[OPERATION]) if OPERATION in self.variables else None
        page = render(
            params["gossip"],
            self.plan,
            failure=failure,
            operation=operation,
            **_collect_play_details(params, self.variables),
        )
        write_report(params["path"], page)

    def _compose_lines(self, params: Arguments) -> list[overview.Line]:
        """Return the table and the outcome; one sentence in their place if the cluster is healthy and unchanged."""
        gossip: GossipFacts = params["gossip"]
        *notes, done = params["outcome"] or [""]
        is_idle = params["wait"] and gossip["healthy"] and not self._has_changes
        if is_idle and done and not done.startswith("- ") and all(line.startswith("- ") for line in notes):
            return [*map(overview.Line, notes), *overview.format_cluster_sentence(gossip, done)]
        is_deployed_held = params["wait"] and gossip.get("is_held") and not params["wait"]["status"]
        table = self._make_table(params, self.plan) if gossip and not is_deployed_held else []
        return [*table, *map(overview.Line, params["outcome"])]

    def _wait_and_summarize(self, params: Arguments) -> Result:
        """Wait for the cluster, and add its state and the summary of the play to ``params``."""
        if params["wait"]["status"]:
            self.plan = follow_addresses(self.plan, self.read_looks())
        plan, wait, check = self.plan, params["wait"], bool(self._task.check_mode)
        asked = {
            "cluster": plan["cluster"],
            "try_default_password": True,
            "until": self._choose_condition(wait["until"]),
            "wait_timeout": wait["timeout"],
            "settle": self._choose_settle_time(wait["settle"]),
            "copying": True,  # a new or emptied node can take hours
            "fail": False,  # the table comes first, then an error of one sentence
        }
        if plan.get("is_unmanaged") and wait["enable"] == ["*"]:
            raise TaskFailure.of([unmanaged.refuse("enable_projections").facts()])
        answer, users = self._await_cluster(asked, wait["stopping"])
        if wait["status"] and not get_gossip(answer)["has_quorum"] and self._follow_leaving_voters():
            plan = self.plan
            answer, users = self._await_cluster({**asked, "cluster": plan["cluster"]}, wait["stopping"])
        known = self.variables
        known["ansible_facts"] = {**known["ansible_facts"], **answer["ansible_facts"]}
        looked = {name: wait[name] for name in ("user", "password", "enable") if wait[name]}
        result = self.run_step("es_health", {**looked, "support": wait["status"]})
        result["changed"] = bool(result.get("changed") or users)
        result["excused"] = answer.get("excused", [])
        gossip = get_gossip(result)
        if wait["status"]:
            self._add_status(params, gossip)
        elif wait["version"] and self._has_changes and not answer.get("not_met"):
            advice = check_vendor_support([plan["version"]], datetime.now(timezone.utc).date())
            gossip = {**gossip, "problems": [*gossip["problems"], *(problem.facts() for problem in advice)]}
        gossip = self._add_migration(gossip, is_status=wait["status"])
        hosts, left = known["ansible_play_hosts_all"], wait["finished"]
        told = summarise_play(
            gossip,
            plan,
            hosts,
            known["ansible_play_hosts"] if left is None else left,
            known["hostvars"],
            done=wait["done"],
            check=check,
            not_met=answer.get("not_met", ""),
            version=wait["version"],
        )
        params["gossip"] = gossip
        if plan.get("is_unmanaged"):
            gossip["problems"] = [unmanaged.drop_refused_remedies(each) for each in gossip["problems"]]
        params["outcome"] = [*users, *self._note_undeployed(), *told["lines"], *params["outcome"]]
        params["outcome"] += run_notes.read(f"repository lines {ansible_internals.identify_play()}") or []
        params["failure"] = params["failure"] or told["failure"]
        return result

    def _follow_leaving_voters(self) -> bool:
        """Add the running voters of the hosts that leave to the plan, and tell whether there are any."""
        hostvars, hosts = self.variables["hostvars"], list(self.plan["hosts"])
        looks = self.read_looks()
        leaving = index_seen_nodes({host: {"nodes": look.get("leaving_nodes", [])} for host, look in looks.items()})
        if not leaving:
            return False
        whole = detach_problems(es_plan(hosts, hostvars, with_leaving=True))[0]
        if followed := follow_leaving_voters(whole, index_seen_nodes(looks), leaving):
            self.plan = self.variables["preflight_plan"] = followed
            self._leaving_nodes = [name for name, node in leaving.items() if node["running"]]
        return bool(followed)

    def _choose_condition(self, given: str) -> str:
        """Wait for nothing in a dry run, or if playbook site has left the nodes to a migration."""
        known = self.variables
        stays_down = known.get("preflight_playbook") == "site" and "migration" in known.get("preflight_together", {})
        return "none" if self._task.check_mode or stays_down else given

    def _add_migration(self, gossip: GossipFacts, *, is_status: bool) -> GossipFacts:
        if not is_status and self.variables.get("preflight_playbook") != "site":
            return gossip
        looks = self.read_looks() if is_status else self.preflight_results
        shown = migration_status.add_migration(self, gossip, looks)
        gossip["healthy"] = shown["healthy"]
        if not is_status:  # it has seen the hosts before its changes, and not those of the other cluster
            shown.pop("migration", None)
        return shown

    def _add_status(self, params: Arguments, gossip: GossipFacts) -> None:
        """Add what playbook status has found on the hosts."""
        plan, wait = self.plan, params["wait"]
        jobs = self.run_step("es_jobs", {"registered": "status_services", "protection": "status_repository"})
        params["backups"] = jobs.get("backups", [])
        if wait["backups"]:
            mismatches = {each["code"] for each in wait["problems"]} & {"job-mismatch", "unmanaged-mismatch"}
            params["backup_faults"] = [*jobs.get("backup_faults", ()), *sorted(mismatches)]
        if plan.get("is_unmanaged"):  # its options and its service are the owner's business
            gossip["problems"] += [*jobs["problems"], *wait["problems"]]
        else:
            # Until scaling has finished, the plan has other seeds than the nodes.
            drift = () if self._leaving_nodes else self._find_drift(gossip, wait)
            gossip["problems"] += [*drift, *jobs["problems"], *wait["problems"]]
            if not wait["password"]:
                gossip["unchecked"] = [
                    *gossip.get("unchecked", ()),
                    f"The options of the running nodes{overview.NEEDS_USER}",
                ]
            gossip["problems"] = add_ways_back(gossip, plan, self.read_looks())
            gossip["problems"] = add_half_done_changes(gossip, plan, self.read_looks(), self._leaving_nodes)
        gossip["healthy"] &= is_healthy_with({problem["code"] for problem in gossip["problems"]} - _OF_HOSTS)
        # The causes come first, then their symptoms, and last what can wait.
        gossip["problems"].sort(key=lambda each: (each["code"] in SUPPORT_CODES, each["code"] == "no-answer"))

    @functools.cached_property
    def _has_changes(self) -> bool:
        """Whether the play has changed a host, or would in check mode."""
        hostvars, hosts = self.variables["hostvars"], self.variables["ansible_play_hosts_all"]
        return any(hostvars[host].get(REGISTERED, {}).get("changed") for host in hosts)

    def _choose_settle_time(self, given_s: float) -> float:
        """Return how long the cluster must stay healthy. The default is for nodes that were just started."""
        is_unchanged_site = self.variables.get("preflight_playbook") == "site" and not self._has_changes
        return 0.0 if is_unchanged_site and given_s == SETTLE_S else given_s

    def _await_cluster(self, asked: Result, stopping: list[str] | None) -> tuple[Result, list[str]]:
        """Return the result of es_gossip_facts, and a line about the passwords that a new cluster has been given."""
        request = first_passwords.read_request(self)
        if asked["until"] == READY:
            answer = operation_wait.wait(self, asked, stopping, es_gossip_facts.Awaiting)
        else:
            answer = self.run_step("es_gossip_facts", asked)
        if answer.get("failed"):
            raise TaskFailure(answer["msg"])
        if request and request.is_new and request.users is not None and self._task.check_mode:
            return answer, ["The passwords of the inventory would be set"]
        gossip = get_gossip(answer)
        done = first_passwords.set_passwords(self, request) if request and gossip["has_quorum"] else None
        if not done:
            return answer, []
        gossip["problems"] = [
            *(problem for problem in gossip["problems"] if problem["code"] != default_password.CODE),
            *(problem.facts() for problem in default_password.report_default_password(done["default_passwords"])),
        ]
        names = ", ".join(sorted({change.partition(": ")[0] for change in done["changes"]}))
        verb = "would be set" if self._task.check_mode else "set"
        lines = [f"Users and passwords {verb}: {names}"] if names else []
        return answer, [*lines, *done["warnings"]] if done.get("restart_required") else lines

    def _note_undeployed(self) -> list[str]:
        """Tell an operator who restarts after editing the inventory that a restart writes no files."""
        known, plan, notes = self.variables, self.plan, {}
        for host in known["ansible_play_hosts"] if known.get("preflight_playbook") == "rolling_restart" else ():
            record = get_host_state(known["hostvars"][host]).get("deployed")
            names = list_undeployed_options(plan["hosts"][host], record, plan["version"]) if record else []
            if names:
                deploy = Remedy("To apply the change", Playbook("site"), Playbook("rolling_restart"))
                notes[host] = [f"changed in the inventory, but not deployed: {', '.join(names)}. {deploy}"]
        return format_machine_notes(notes)

    def _find_drift(self, gossip: GossipFacts, wait: Arguments) -> t.Iterator[ProblemFacts]:
        """Yield a problem for each option of a running node that differs from the plan."""
        # A node that does not answer is a problem already, and so is a wrong password.
        is_refused = any(problem["code"] == "options-unknown" for problem in gossip["problems"])
        if "undeployed_problems" in self.plan:  # the plan's options are incomplete, or no node would start with them
            return
        if wait["password"] and not is_refused and any(member["answers"] for member in gossip["members"]):
            given = {name: wait[name] for name in ("user", "password") if wait[name]}
            silent = [member["name"] for member in gossip["members"] if not member["answers"]]
            yield from self.run_step("es_drift", given, make=functools.partial(es_drift.Answering, silent))["problems"]

    def _make_table(self, params: Arguments, plan: Plan) -> list[overview.Line]:
        if (
            self._task.check_mode
            and params["outcome"]
            and overview.is_new(params["gossip"], _find_running(self.variables))
        ):
            advice = [problem for problem in params["gossip"]["problems"] if problem["code"] in SUPPORT_CODES]
            lines = (overview.Line(line, overview.DOUBTFUL) for line in format_problem_lines(advice))
            return [overview.Line(f"{plan['cluster_name']}: no server runs yet"), *lines]
        is_status = bool(params["wait"]) and params["wait"]["status"]
        is_brief = (is_status and params["gossip"]["healthy"]) or bool(plan and plan.get("is_unmanaged"))
        return overview.format_cluster_table(params["gossip"], plan, brief=is_brief, is_status=is_status)


def _explain_bad_health(cluster: str, gossip: GossipFacts) -> str:
    """Return the error for a cluster that is not healthy, with the codes of the failures that were shown."""
    shown = (problem["code"] for problem in overview.drop_symptoms(gossip["problems"]))
    codes = ", ".join(dict.fromkeys(code for code in shown if code not in ADVICE))
    verdict = f"{cluster} {overview.format_quorum_verdict(gossip)}, {overview.format_node_counts(gossip)}"
    return f"{verdict}. Not healthy: {codes}. The remedies are listed above."


def _find_running(variables: Variables) -> dict[str, bool]:
    """Map each machine that preflight has inspected to whether a server runs there."""
    hostvars = variables.get("hostvars", {})
    looks = {host: get_host_state(hostvars[host]) for host in variables.get("ansible_play_hosts_all", [])}
    return {
        host: bool(look.get("running")) or any(node.get("running") for node in look["nodes"])
        for host, look in looks.items()
        if "nodes" in look
    }


def _choose_colour(tone: str) -> str | None:
    return getattr(constants, _COLOURS[tone]) if tone in _COLOURS else None


def _collect_play_details(params: Arguments, variables: Variables) -> Result:
    """Return the arguments of ``render`` that the hosts have registered: notes, and their restarts."""
    hosts, after = variables.get("ansible_play_hosts_all", []), params["gossip"].get("watched")
    machines = {str(host): variables["hostvars"][host] for host in hosts}
    looks = {host: get_host_state(values) for host, values in machines.items()}
    notes = format_machine_notes({host: look.get("notes", []) for host, look in looks.items()})
    timeline = list_watched_restarts(machines)
    # The HTML report has the notes below, and a timeline in place of the table of restarts, whose last line is the sum.
    shown = [*notes, *(format_restart_table(machines, after)[:-1] if after else [])]
    return {
        "asked": datetime.now(timezone.utc),
        "notes": notes,
        "backups": params.get("backups", []),
        "outcome": [line for line in params["outcome"] if line not in shown],
        "turns": [*timeline, ("", after)] if timeline and after else timeline,
    }
