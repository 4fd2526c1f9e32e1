# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_promotion: asks the nodes, decides, waits, and prints."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.cluster.admin.nodes import ClusterPoller
from ...module_utils.cluster.gossip import election
from ...module_utils.cluster.gossip.report import report
from ...module_utils.cluster.gossip.view import ClusterView
from ...module_utils.common.errors import Problem, ProblemFacts
from ...module_utils.common.wait import wait_until
from ...module_utils.config.plan_types import Plan, list_voting_nodes
from ...module_utils.config.state_types import HostStates
from ...module_utils.database import identity
from ...module_utils.database.log.points import SECOND, read_time
from ...module_utils.deploy.checks.all_machines import collect_preflight_results
from ...module_utils.deploy.deployed.following import follow_record
from ...module_utils.deploy.fence.record import find_fence
from ...module_utils.deploy.plan import lost
from ...module_utils.recovery.failover import catch_up, machines, messages, nodes, refusals, steps
from ...module_utils.recovery.failover.sites import Sites, divide, list_returned
from ...module_utils.service.starting import holds
from ...modules.internal.es_promotion import ARGUMENTS, RULES
from ...plugin_utils.common.action import HostAction, Result, TaskFailure
from ...plugin_utils.common.playbook_options import list_typed, read_given
from ...plugin_utils.common.runs import find_hold_owner, is_other_run_here
from ...plugin_utils.common.terminal import show
from ...plugin_utils.deploy import hooks

PASSING_S = 20.0
PATIENCE_S = 120.0
UNIX_EPOCH = read_time("1970-01-01T00:00Z") or 0


class Seen(t.NamedTuple):
    """One sweep, and what follows from it."""

    cluster: ClusterView
    sites: Sites
    request: steps.Request
    refusal: Problem | None


class ActionModule(HostAction):
    """Runs the module es_promotion for the node of the plan, or does on the controller what concerns all nodes."""

    _supports_async = False
    shows_progress = True

    def run_on_posix(self) -> Result:
        params = self.read_arguments(ARGUMENTS, **RULES)
        if params["state"] == "decided":
            return self._decide(is_stopped=params["is_stopped"])
        if params["state"] == "told":
            return self._tell()
        if params["state"] == "awaited":
            look = self._make_look(self.plan, params["follow"])
            catch_up.await_log(look, params["follow"], patience_s=PATIENCE_S, tell=show)
            return {"changed": False}
        node = self.plan["hosts"][self.host]["nodes"][0]
        planned = {
            "config": node["config"],
            "data": node["options"]["Db"],
            "index": node["options"].get("Index"),
            "version": self.plan["version"],
            "hold_owner": find_hold_owner(self.host),
        }
        return self.run_module({**planned, **self._task.args, "kept": params["kept"] or None})

    def _tell(self) -> Result:
        hostvars = self.variables["hostvars"]
        found = {host: hostvars[host]["promotion_compared"].get("own") for host in self.variables["ansible_play_hosts"]}
        voters = {name.partition("/")[0] for name in list_voting_nodes(self.plan)}
        voters -= set(self.variables.get("promotion", {}).get("returning", ()))
        for line in messages.format_own_events({host: own for host, own in found.items() if own}, voters):
            show(line)
        return {"changed": False}

    def _make_look(self, plan: Plan, hosts: t.Container[str]) -> ClusterPoller:
        endpoints = [endpoint for endpoint in plan["endpoints"] if endpoint["host"] in hosts]
        return ClusterPoller(endpoints, plan["cluster_size"], self.load_trust(plan["tls"]))

    def _decide(self, *, is_stopped: bool) -> Result:
        plan, hostvars = self.plan, self.variables["hostvars"]
        looks = collect_preflight_results(self.variables["ansible_play_hosts"], hostvars)
        request = self._read_request()
        _refuse([refusals.check_request(plan, request, looks)])
        _refuse(
            holds.find_holds(identity.index_seen_nodes(looks), operation=nodes.PLAYBOOK, is_running=is_other_run_here)
        )
        seen = self._observe(looks, request, is_stopped=is_stopped)
        if not is_stopped or seen.refusal:
            for line in messages.format_logs(seen.sites):
                show(line)
        _refuse([seen.refusal])
        if not is_stopped:
            _fail(machines.check_machines(report(seen.cluster), plan, looks, seen.sites, seen.request))
        result = self._plan(seen.sites, seen.request, is_stopped=is_stopped)
        if not result["runs_hooks"]:
            result["outcome"] += hooks.note_skipped(self, looks)
        return result

    def _read_request(self) -> steps.Request:
        given = read_given(self.variables, self._templar)
        return steps.Request(
            self.plan["cluster_name"],
            self.plan["cluster_size"],
            lost=lost.list_lost(self.plan),
            given_up=given.read("start_empty"),
            typed=list_typed(nodes.PLAYBOOK, given),
        )

    def _observe(self, looks: HostStates, request: steps.Request, *, is_stopped: bool) -> Seen:
        """Ask the nodes at their deployed addresses, until no refusal is left that can be over in a moment."""
        hostvars = self.variables["hostvars"]
        logs = {host: hostvars[host]["promotion_seen"]["log"] for host in looks if self.plan["hosts"][host]["nodes"]}
        deployed = follow_record(self.plan, looks, nodes.PLAYBOOK)
        look = self._make_look(deployed, logs if is_stopped else deployed["hosts"])

        def observe(cluster: ClusterView) -> Seen:
            found = nodes.describe_nodes(self.plan, looks, logs, cluster)
            if is_stopped:
                found = [replace(node, runs=False, is_held=True) for node in found]
            sites = divide(found, request.given_up)
            fence = find_fence({node.host: looks[node.host] for node in sites.current})
            known = {*logs, *(fence["against"] if fence else ())}
            asked = replace(request, absent_voters=nodes.list_absent_voters(cluster, known))
            return Seen(cluster, sites, asked, refusals.find_refusal(sites, asked))

        seen = observe(look())
        if not seen.sites.leader and not is_stopped:
            current = [node.host for node in seen.sites.current]
            election.await_election_end(self._make_look(deployed, current or logs))
        elif _is_final(seen):
            return seen
        return wait_until(lambda: observe(look()), _is_final, timeout_s=PASSING_S, longest_pause_s=0.5).last

    def _plan(self, sites: Sites, request: steps.Request, *, is_stopped: bool) -> Result:
        """Print the steps, and return the result of the task."""
        best, everyone = t.cast("nodes.Node", sites.best), [*sites.current, *sites.returning]
        is_full_stop = steps.needs_full_stop(sites, request)
        planned = (steps.plan_first_election if is_full_stop else steps.plan_swaps)(sites, request)
        now = self.variables["hostvars"][best.host]["promotion_seen"]["time"]  # the clock that dates its events
        fork = steps.plan_fork(sites, UNIX_EPOCH + int(now * SECOND)) if is_full_stop else None
        if not is_stopped:
            for line in messages.format_steps(sites, planned, is_full_stop=is_full_stop, forks=bool(fork)):
                show(line)
        present = _list_hosts(everyone)
        endpoints = [endpoint for endpoint in self.plan["endpoints"] if endpoint["host"] in present]
        cluster = {**self.plan["cluster"], "endpoints": endpoints}
        unconfirmed = refusals.require_confirmation(sites, request)
        stopped = steps.list_left_stopped(sites, request)
        repairs = messages.advise_repair(stopped)
        return {
            "changed": bool(planned and self._task.check_mode),
            "warnings": list(repairs),
            "steps": planned,
            "stops": present if is_full_stop else _list_hosts(sites.returning),
            "current": _list_hosts(sites.current),
            "returning": _list_hosts(sites.returning),
            "rewound": [] if fork else _list_hosts(steps.list_rewound(sites, request)),
            "history": best.log["history"],
            "returned": [] if fork else _list_hosts(list_returned(sites)),
            "left_stopped": _list_hosts(stopped),
            "runs_hooks": not (is_full_stop or request.lost),  # they may depend on the lost site
            "new": [node.host for node in everyone if node.file_votes is None],
            "is_full_stop": is_full_stop,
            "fork": fork or {},
            "kept": best.log["kept"] or {},
            "cluster": cluster,
            "unconfirmed": [unconfirmed.facts()] if unconfirmed else [],
            "outcome": messages.format_end(self.plan, fork["history"] if fork else best.log["history"]) + repairs,
        }


def _list_hosts(listed: t.Iterable[nodes.Node]) -> list[str]:
    return [node.host for node in listed]


def _is_final(seen: Seen) -> bool:
    return seen.refusal is None or seen.refusal.code not in refusals.PASSING


def _refuse(problems: t.Iterable[Problem | None]) -> None:
    _fail([problem.facts() for problem in problems if problem])


def _fail(problems: t.Sequence[ProblemFacts]) -> None:
    if problems:
        raise TaskFailure.of(problems)
