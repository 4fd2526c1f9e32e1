# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_health, on the controller."""

from __future__ import annotations

import contextlib
import functools
import shlex
import typing as t
from datetime import datetime, timezone

from ...module_utils.cluster.admin import licences
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.admin.health import (
    Health,
    Watch,
    check_from_own_host,
    check_health,
    plans_only_system_projections,
)
from ...module_utils.cluster.admin.nodes import ClusterPoller
from ...module_utils.cluster.admin.projections import SHORTEST_WATCH_S, WATCH_S
from ...module_utils.cluster.gossip import query, rules_quorum
from ...module_utils.cluster.gossip.types import ClusterFacts, get_gossip
from ...module_utils.cluster.gossip.view import Target
from ...module_utils.common import server_traits
from ...module_utils.common.errors import ConfigError, GossipError, Playbook, Problem, Remedy, Shell
from ...module_utils.config.plan_types import Plan
from ...module_utils.config.state_types import STATUS, HostStates, NodeState, get_host_state
from ...module_utils.database import identity
from ...module_utils.database.lineage import History
from ...module_utils.deploy.plan import requested_version, unmanaged
from ...module_utils.deploy.reports.sites import review_sites
from ...module_utils.deploy.reports.summary import report_two_databases
from ...module_utils.deploy.upgrade import support
from ...module_utils.deploy.upgrade.turns import REGISTERED
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.service.providers import start_failures
from ...module_utils.service.running import lost_log
from ...module_utils.service.starting import holds
from ...plugin_utils.common.action import USER, Arguments, ControllerAction, Result
from ...plugin_utils.common.playbook_options import parse_value
from ...plugin_utils.service.switchover import WAIT_S, Operator

LONGEST_WATCH_S = 3600


class ActionModule(ControllerAction):
    """Asks the nodes for what gossip does not tell."""

    spec = USER | {
        "enable": {"type": "list", "elements": "str", "default": []},
        "support": {"type": "bool", "default": False},
    }

    def work(self, params: Arguments) -> Result:
        plan = self.plan
        gossip: ClusterFacts = get_gossip(self.variables)
        if not gossip:
            raise GossipError("the fact es_gossip is missing", hint="Run es_gossip_facts first")
        # In an upgrade, the plan can have other addresses than those of the nodes that still run.
        versions = {member["address"]: member["es_version"] for member in gossip["members"] if member["answers"]}
        nodes = _select_nodes(plan, versions)
        leader = {node.name: node for node in nodes}.get(gossip["master"]["name"]) if gossip["master"] else None
        context = self.load_trust(plan["tls"])
        # The password is sent over TLS only. Without it, later nodes have no users, and 5.x is asked from its host.
        admin = Admin(context, params["user"], (params["password"] or "") if context else "")
        # Without quorum every busy projection looks stalled, and one that is aborted could not be enabled again.
        enable = params["enable"] if gossip["has_quorum"] and not self._task.check_mode else []
        after_start = not params["support"] and bool(self.variables.get(REGISTERED, {}).get("changed"))
        watch = Watch(self._read_watch_time(), params["support"], self._list_earlier_consumers(), after_start)
        licensed = self._select_licensed(gossip, is_status=params["support"])
        ask = None if context else functools.partial(self._ask_own_host, params, enable, watch.seconds)
        health = check_health(
            nodes, leader, admin, plan, enable, versions, watch=watch, licensed=licensed, ask_own_host=ask
        )
        health.needs_user &= context is not None
        health.problems += _find_machine_problems(
            self.variables, plan, {node.name for node in nodes}, _list_in_sync(gossip)
        )
        gossip = _settle_quorum(gossip, self.variables, plan)
        missing = requested_version.check_version_is_set(plan, gossip)
        if missing:  # the rest was found with the ports and the access of another version
            gossip, health.problems = {**gossip, "problems": []}, [missing]
        elif params["support"]:
            running = (member["es_version"] for member in gossip["members"])
            health.problems += support.check_vendor_support(running, datetime.now(timezone.utc).date(), is_routine=True)
        gossip = health.added_to(gossip)
        if not missing:
            gossip = review_sites(gossip, plan, _collect_looks(self.variables, plan))
        return {
            "changed": bool(health.enabled),
            "running": health.running,
            "consuming": health.consuming,
            "enabled": health.enabled,
            "problems": [problem.facts() for problem in health.problems if problem.facts() in gossip["problems"]],
            "ansible_facts": {"es_gossip": gossip},
            **self._check_upgrade(),
        }

    def _ask_own_host(self, params: Arguments, enable: list[str], watch_s: float, leader: Target) -> Health:
        """Check the projections from the leader's host, or say why that is not possible."""
        host = leader.host
        if not params["support"]:
            reason = str(Playbook("status"))
        elif self.plan["hosts"][host]["platform"] == "windows":
            reason = "on Windows, the password would cross the network without TLS, so see the web UI"
        elif not params["password"]:
            reason = "set eventstore_admin_password"
        elif not self.read_looks()[host].get("nodes"):
            reason = f"the leader is asked from its host {host}, which this run has not reached"
        else:
            # Imported here, because only 5.x needs it, and it loads the code that reads a log.
            from ...plugin_utils.deploy.upgrade_scan import call_on

            try:
                return call_on(
                    self,
                    host,
                    check_from_own_host,
                    leader,
                    params["user"],
                    params["password"],
                    enable=enable,
                    watch_s=watch_s,
                    only_system=plans_only_system_projections(self.plan),
                )
            except ModuleFailed as failure:
                reason = f"the check on {host} has failed with: {failure}"
        return Health(unchecked=[f"Projections: {reason}"])

    def _select_licensed(self, gossip: ClusterFacts, *, is_status: bool) -> list[Target]:
        """Return the nodes whose licence is checked; none if es_preflight has done so earlier in the playbook."""
        if "preflight_together" in self.variables and not is_status:
            return []
        return licences.select_nodes(self.plan["endpoints"], gossip)

    def _check_upgrade(self) -> Result:
        """Check the backlogs once in the dry run of an upgrade, which skips the stops that would check them."""
        known = self.variables
        if not (self._task.check_mode and known.get("upgrade_hop")) or "quorum_health" in known:
            return {}
        plan: Plan = self.resolve(known.get("upgrade_previous")) or self.plan
        trust = self.load_trust(plan["tls"])
        cluster = ClusterPoller(plan["endpoints"], plan["cluster_size"], trust)()
        wait_s = parse_value("stop_wait", self.resolve(known.get("stop_wait", WAIT_S)))
        return {"warnings": Operator(known, self._templar).protect_subscriptions(cluster, trust, wait_s)}

    def _list_earlier_consumers(self) -> list[str]:
        return list((self.variables.get("quorum_health") or {}).get("consuming") or ())

    def _read_watch_time(self) -> float:
        given = self.resolve(self.variables.get("status_watch", WATCH_S))
        with contextlib.suppress(ConfigError):
            if SHORTEST_WATCH_S <= (seconds := parse_value("status_watch", given)) <= LONGEST_WATCH_S:
                return float(seconds)
        raise GossipError(f"status_watch is {given}, expected {SHORTEST_WATCH_S:g} to {LONGEST_WATCH_S} seconds")


def _select_nodes(plan: Plan, addresses: t.Container[str]) -> list[Target]:
    return [each for each in query.read_endpoints(plan["endpoints"], names=True) if str(each.address) in addresses]


def _collect_looks(task_vars: t.Mapping[str, t.Any], plan: Plan) -> HostStates:
    """Map each machine to what status or preflight has seen there; empty if it was not reached."""
    machines = {host: task_vars["hostvars"][host] for host in plan["hosts"]}
    return {host: get_host_state(seen, STATUS) or get_host_state(seen) for host, seen in machines.items()}


def _list_in_sync(gossip: ClusterFacts) -> list[str]:
    """Return the nodes that have the log of one leader with quorum."""
    return [member["name"] for member in gossip["members"] if member["in_sync"]] if gossip["has_quorum"] else []


def _settle_quorum(gossip: ClusterFacts, task_vars: t.Mapping[str, t.Any], plan: Plan) -> ClusterFacts:
    """Decide between a lost and an unknown quorum with what the hosts have seen of their nodes."""
    if plan.get("is_unmanaged"):
        gossip = unmanaged.doubt_lost_quorum(gossip)
    return rules_quorum.settle_unknown_quorum(gossip, _list_stopped_voters(task_vars, plan))


def _list_stopped_voters(task_vars: t.Mapping[str, t.Any], plan: Plan) -> list[str]:
    """Return the voting nodes of which playbook status has seen on their machines that they do not run."""
    stopped = []
    for host, machine in plan["hosts"].items():
        voters = [node["name"] for node in machine["nodes"] if node["role"] == "voting"]
        seen = get_host_state(task_vars["hostvars"][host], STATUS).get("nodes", ())
        stopped += [f"{host}/{node['name']}" for node in seen if node.get("is_down") and node["name"] in voters]
    return stopped


def _find_machine_problems(
    task_vars: t.Mapping[str, t.Any], plan: Plan, answering: t.Container[str], in_sync: t.Container[str] = ()
) -> list[Problem]:
    """Report what playbook status has seen on the machines: deleted logs, operations, stopped nodes, two databases."""
    machines = task_vars["hostvars"]
    looks = {host: get_host_state(machines[host], STATUS) for host in plan["hosts"]}
    nodes = identity.index_seen_nodes(looks)
    # The reason for which a node exited can be older than its last start.
    silent_nodes = {name: node for name, node in nodes.items() if name not in answering}
    problems = [
        *_report_lost_logs(looks),
        *holds.find_operations(nodes, plan["cluster_name"]),
        *start_failures.explain_stopped_nodes(silent_nodes),
    ]
    if any(node.get("restore") for node in nodes.values()):  # which explains two databases, and has better remedies
        return problems
    two = report_two_databases(nodes, plan)
    is_one_log = len({node.get("database") for node in nodes.values()}) == 1 and all(name in in_sync for name in nodes)
    if two and is_one_log:
        two = Problem(
            "history-not-recorded",
            "all nodes follow one leader, but their records name different restores: a lost node has returned, or an "
            "earlier release has refilled one. Its next start would be refused",
            "",
            remedies=[
                Remedy("To correct the record while all nodes run", Playbook("start")),
                *_rebuild_indexes(nodes, plan),
            ],
        )
    return [*problems, *([two] if two else [])]


def _rebuild_indexes(nodes: t.Mapping[str, NodeState], plan: Plan) -> t.Iterator[Remedy]:
    """Yield the cure for each node that has missed a restore: the server cuts its log, but not kurrent.ddb."""
    if not server_traits.traits(plan["version"]).secondary_indexes:
        return
    began = {name: History.parse(node.get("history", "")).began for name, node in nodes.items()}
    newest = max(began.values())
    for host, machine in plan["hosts"].items():
        for node in machine["nodes"]:
            if began.get(f"{host}/{node['name']}", newest) < newest:
                # The file and its write-ahead log, but not kurrent.ddb~, which can have the only copy of the schemas.
                stem, rest = f"{node['options']['Db']}/kurrent.dd", "*[a-z]"
                is_windows = machine["platform"] == "windows"
                delete = f'Remove-Item "{stem}{rest}"' if is_windows else f"rm -f {shlex.quote(stem)}{rest}"
                yield Remedy(
                    f"If {host} has missed the restore, its secondary indexes are wrong. To rebuild them afterwards",
                    Playbook("stop", limit=[host]),
                    Shell(host, delete),
                    Playbook("start", limit=[host]),
                    discards="that node's copy of the schema registry",
                )


def _report_lost_logs(looks: HostStates) -> t.Iterator[Problem]:
    for host, look in looks.items():
        for lost in look.get("lost_logs", ()):
            yield lost_log.explain(lost_log.LostLog(**lost), host, host)
