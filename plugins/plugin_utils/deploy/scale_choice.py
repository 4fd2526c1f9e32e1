# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the next step of playbook scale, and the hosts that must be inspected again for that."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.common.versions import OTHER_VERSION
from ...module_utils.database import identity
from ...module_utils.database.integrity import last_verification
from ...module_utils.deploy.checks import all_machines
from ...module_utils.deploy.deployed.changes import check_pending_changes, check_secrets_stay
from ...module_utils.deploy.fence.keeping import check_fence
from ...module_utils.deploy.fence.record import list_own_nodes
from ...module_utils.deploy.plan import conversion, scaling
from ...module_utils.deploy.replication_port import decisions
from ...module_utils.service.starting import holds
from ...module_utils.service.starting.conditions import report_corrupt_leader
from ..common.action import TaskFailure
from ..common.runs import is_other_run_here

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ...module_utils.common.errors import Problem, ProblemFacts
    from ...module_utils.config.plan_types import Plan
    from ...module_utils.config.state_types import HostState, HostStates
    from ...module_utils.deploy.plan.next_step import NextStep

# The name of each node that answers -> its instance id, which is new after each start.
Processes = dict[str, t.Optional[str]]


class Typed(t.NamedTuple):
    """The operator's options lost, stop_cluster and destroyed_hosts."""

    lost: t.Sequence[str] = ()
    stop_cluster: str = ""
    destroyed: t.Sequence[str] = ()


def choose(
    gossip: GossipFacts, plan: Plan, looks: HostStates, logs: t.Mapping[str, conversion.Log], typed: Typed
) -> NextStep:
    """Return the next step, or raise TaskFailure with the reasons against it. ``plan``: with the hosts that leave."""
    if fenced := check_fence("scale", plan, looks):
        raise TaskFailure.of([problem.facts() for problem in fenced])
    nodes, lost = identity.index_seen_nodes(looks), ",".join(typed.lost)
    described = conversion.describe_nodes(plan, looks, logs)
    way = conversion.find_way(plan, gossip, described, lost=len(typed.lost))
    if way.steps or way.problem:
        refusals = holds.find_foreign_holds(nodes, conversion.PLAYBOOK, is_other_run_here)
        refusals = refusals or conversion.check_way(plan, gossip, way, lost=lost, confirmed=typed.stop_cluster)
    else:
        refusals = scaling.check_scaling(
            plan, gossip, nodes, lost=lost, confirmed=typed.stop_cluster, looks=looks, destroyed=typed.destroyed
        )
    outdated = scaling.list_outdated_machines(plan, gossip, nodes) if lost else []
    if problems := _check_hosts(gossip, plan, looks, refusals, is_half_upgraded=bool(outdated)):
        raise TaskFailure.of(problems)
    if way.steps:
        return replace(conversion.describe_next_step(plan, described, way.steps), outdated=outdated)
    return replace(scaling.plan_next_step(plan, gossip, nodes), outdated=outdated)


def _check_hosts(
    gossip: GossipFacts, plan: Plan, looks: HostStates, refusals: t.Iterable[Problem], *, is_half_upgraded: bool
) -> list[ProblemFacts]:
    """Return the refusals of the next step, together with the problems of the hosts that stay."""
    problems = [problem.facts() for problem in refusals]
    staying = {host: look for host, look in looks.items() if not plan["hosts"][host]["leaving"]}
    found = all_machines.check_all_machines(gossip, plan, staying, sizes_change=True)
    problems += [problem for problem in found if not is_half_upgraded or problem["code"] != OTHER_VERSION]
    problems = problems or [problem.facts() for problem in check_pending_changes("scale", plan, staying)]
    problems = problems or [problem.facts() for problem in check_secrets_stay(plan, staying)]
    leader = gossip["master"]["name"] if gossip["master"] else ""
    seen = identity.index_seen_nodes(looks).get(leader, {})
    is_joined = any(node.get("has_data") is False for node in identity.index_seen_nodes(staying).values())
    if is_joined and last_verification.has_corrupt_log(seen):  # es_service would refuse only halfway
        problems.append(report_corrupt_leader(leader).facts())
    return problems


def list_processes(gossip: GossipFacts) -> Processes:
    return {member["name"]: member["instance_id"] for member in gossip["members"] if member["answers"]}


def list_stale(step: NextStep, looks: HostStates, before: Processes, gossip: GossipFacts) -> list[str]:
    """List the hosts whose state may differ from ``looks`` after a step between clusters.

    ``before``: the processes just before the last inspection. ``gossip``: what the nodes say now.
    """
    changed = [] if step.action == scaling.HAND_OVER else [step.host]
    if gossip["master"] and set(step.joining) - set(changed):  # a node will copy its log, which must not be corrupt
        changed.append(gossip["master"]["host"])
    if step.action == scaling.STOP:  # a firewall keeps admitting an address that was last seen connected
        changed += (host for host, look in looks.items() if decisions.get_state(look) is not None)
    now = list_processes(gossip)
    return [host for host, look in looks.items() if host in changed or not _is_confirmed(host, look, before, now)]


def _is_confirmed(host: str, look: HostState, before: Processes, now: Processes) -> bool:
    """Tell whether each node of a host is still the process that was inspected, or has nothing that could start it.

    A process keeps its ClusterSize, its role and its version. A finding may be gone, so it is never reused.
    """
    if look.get("problems") or look.get("unreached_peers") or look.get("hook_marker") or "nodes" not in look:
        return False
    has_service = any(node["service"] for node in list_own_nodes(look))
    for name, node in identity.index_seen_nodes({host: look}).items():
        is_same_process = bool(now.get(name)) and now[name] == before.get(name)
        if not (is_same_process if node["running"] else name not in now and not has_service):
            return False
    return True
