# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Names the command that brings back a node that does not answer, from what playbook status has seen on its machine.

Over HTTP a stopped node, one without its data and a reinstalled machine look the same, and each needs another playbook.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...cluster.gossip.report import has_elected_leader
from ...cluster.gossip.rules_quorum import QUORUM_UNKNOWN
from ...cluster.gossip.types import ClusterFacts
from ...common.errors import Playbook, Problem, ProblemFacts, Remedy, read_problem
from ...config.plan_types import Plan, list_voting_nodes, map_node_roles
from ...config.state_types import HostStates
from ...database import identity
from ...service.starting.conditions import advise_refill, report_corruption
from ...service.starting.holds import RESTORE_UNFINISHED
from ..deployed.types import index_own_nodes
from ..plan import waits
from ..plan.lost import LOST
from .recovery import advise_restore
from .sites import OLD_SITE, ONLY_REPLICAS

Facts = t.Mapping[str, t.Any]

# These have their own way out, and the plain ones would be refused.
_OVERRIDING = frozenset({identity.TWO, RESTORE_UNFINISHED, ONLY_REPLICAS, OLD_SITE, "no-version"})
_MOUNT = "If its data is on a disk that is not mounted, mount it first"
_RECOVER = Remedy("To see what data is left and how to recover", Playbook("recover"))


def add_ways_back(gossip: Facts, plan: Plan, looks: HostStates) -> list[ProblemFacts]:
    """Return the problems of the cluster, and one with remedies for each node that is down and each silent machine."""
    problems: list[ProblemFacts] = gossip["problems"]
    if any(problem["code"] in _OVERRIDING for problem in problems):
        return problems
    silent = [member["name"] for member in gossip["members"] if not member["answers"]]
    found = [
        *_report_silent_leavers(plan, looks),
        *_report_corrupt_nodes(looks),
        *_report_down_nodes(gossip, plan, looks, silent),
        *_report_silent_machines(gossip, plan, looks, silent),
    ]
    explained = {problem.where for problem in found}  # the last words of such a node are only a symptom
    others = [each for each in problems if each["code"] != "not-running" or each["where"] not in explained]
    others = [_drop_guess(each, found) for each in others]
    others = add_restart_advice(others, gossip, plan, looks)
    if any(_RECOVER in problem.remedies for problem in found):  # its advice is to start nodes, which have no data
        others = [each for each in others if each["code"] != "no-master"]
    place = next((number for number, each in enumerate(others) if each["code"] == "no-answer"), len(others))
    return [*others[:place], *(problem.facts() for problem in found), *others[place:]]


def add_restart_advice(
    problems: t.Iterable[ProblemFacts], gossip: Facts, plan: Plan, looks: HostStates
) -> list[ProblemFacts]:
    """Return the problems, with the command that restarts a hung node added to the problem of its silence.

    That command skips a host with a full disk, which has its own advice.
    """
    hung = waits.list_hung_hosts(t.cast(ClusterFacts, gossip), looks)
    advised = []
    for problem in problems:
        host = problem.get("subject", "").rpartition("/")[0]
        if problem["code"] == "no-answer" and host in hung and not looks[host].get("full_disks"):
            restart = Remedy("To restart it", waits.advise_restart(plan, [host]))
            advised.append(replace(read_problem(problem), remedies=[restart]).facts())
        else:
            advised.append(problem)
    return advised


def _drop_guess(problem: ProblemFacts, found: t.Iterable[Problem]) -> ProblemFacts:
    """Take the general advice off a symptom whose cause was found on the machine. Its code stays, for programs."""
    places = {place for cause in found for place in cause.where.split(", ")}
    if problem["code"] == "no-answer":
        name = problem.get("subject", "")
        is_explained = bool(name) and (name in places or name.rpartition("/")[0] in places)
    else:
        is_explained = problem["code"] == "not-looked-at" and problem["where"] in places
    return {**problem, "hint": ""} if is_explained else problem


def _report_corrupt_nodes(looks: HostStates) -> t.Iterator[Problem]:
    """Report each node with corrupt files, even if it answers: it serves for a while after each start."""
    for name, node in identity.index_seen_nodes(looks).items():
        if node.get("corruption"):
            yield report_corruption(node["corruption"], name.rpartition("/")[0], name)


def _report_down_nodes(gossip: Facts, plan: Plan, looks: HostStates, silent: t.Sequence[str]) -> t.Iterator[Problem]:
    deployed = index_own_nodes(looks)
    gone = _list_silent_machines(gossip, looks, silent)
    can_go_on_without = gone and len(_list_voters_left(plan, gone)) >= plan["quorum_size"]
    start = Playbook("start", {LOST: ",".join(gone)} if can_go_on_without else {})
    for name, node in identity.index_seen_nodes(looks).items():
        host = name.rpartition("/")[0]
        if name not in silent or node["running"] or node.get("hold") or "deployed" not in looks[host]:
            continue
        if name not in deployed and node["has_data"] is False:
            text = "the host has neither a configuration nor data"
            yield Problem("not-deployed", text, _MOUNT, name, _advise_on_empty_machine(gossip, plan, looks, name))
        elif name not in deployed:
            text = f"the host has no configuration{', but has the data' if node['has_data'] else ''}"
            yield Problem("not-deployed", text, "", name, [Remedy("To deploy and start it", Playbook("site"))])
        elif node.get("is_data_missing"):
            mounted = Remedy("If their disk is not mounted, mount it, and then", start)
            lost = advise_refill(host) if _has_majority_of_data(gossip, plan, looks) else _RECOVER
            restore = [advise_restore(plan["cluster_name"])] if _is_all_data_missing(plan, looks) else []
            yield Problem("data-missing", "its data is missing", "", name, [mounted, lost, *restore])
        elif not node.get("reason") and not node.get("corruption"):  # else start_failures has said why
            text = "no process runs, and no reason for that was found"
            hint = "Unless someone has stopped the node, read the end of its log first"
            yield Problem("not-running", text, hint, name, [Remedy("To start the stopped nodes", start)])


def _is_all_data_missing(plan: Plan, looks: HostStates) -> bool:
    nodes = identity.index_seen_nodes(looks)
    seen = [nodes.get(name, {}) for name in map_node_roles(plan)]
    return all(node.get("is_data_missing") and not node["running"] for node in seen)  # a running one has its files open


def _has_majority_of_data(gossip: Facts, plan: Plan, looks: HostStates) -> bool:
    nodes = identity.index_seen_nodes(looks)
    with_data = [name for name in list_voting_nodes(plan) if nodes.get(name, {}).get("has_data")]
    return bool(gossip["has_quorum"]) or len(with_data) >= plan["quorum_size"]


def _advise_on_empty_machine(gossip: Facts, plan: Plan, looks: HostStates, name: str) -> list[Remedy]:
    nodes = identity.index_seen_nodes(looks).values()
    if all(look.get("nodes") for look in looks.values()) and all(node["has_data"] is False for node in nodes):
        return [Remedy("To deploy a new cluster, into which a backup can be restored", Playbook("site"))]
    if not has_elected_leader(t.cast(ClusterFacts, gossip)):
        return [_RECOVER]
    if name not in list_voting_nodes(plan):
        return [Remedy("To deploy it", Playbook("site"))]
    if _runs_with_other_size(plan, looks) or any(machine["leaving"] for machine in plan["hosts"].values()):
        return [Remedy("To add it to the cluster", Playbook("scale"))]
    host = name.rpartition("/")[0]
    return [Remedy("If the host is new, to replicate all events to it", Playbook("replace", {LOST: host}))]


def _runs_with_other_size(plan: Plan, looks: HostStates) -> bool:
    nodes = identity.index_seen_nodes(looks).values()
    return any(node["running"] and node.get("cluster_size") not in (None, plan["cluster_size"]) for node in nodes)


def _report_silent_leavers(plan: Plan, looks: HostStates) -> t.Iterator[Problem]:
    """Report silent machines that are to leave, while the others still count them. Later they may be switched off."""
    hosts = [host for host, look in looks.items() if look.get("is_silent") and plan["hosts"][host]["leaving"]]
    if hosts and _runs_with_other_size(plan, looks):
        never = Remedy("If they are permanently lost", Playbook("scale", {LOST: ",".join(hosts)}))
        text = "the hosts being removed do not answer, and the other nodes still count them as members"
        yield Problem("machine-unreachable", text, "Switch them on", ", ".join(hosts), [never])


def _list_silent_machines(gossip: Facts, looks: HostStates, silent: t.Sequence[str]) -> list[str]:
    """List the machines of which neither the login nor a node answers, unless the others see that node alive."""
    alive = {member["host"] for member in gossip["members"] if member["answers"] or member["is_alive"]}
    of_silent = dict.fromkeys(name.rpartition("/")[0] for name in silent)
    return [host for host in of_silent if looks.get(host, {}).get("is_silent") and host not in alive]


def _list_voters_left(plan: Plan, gone: t.Container[str]) -> list[str]:
    return [name for name in list_voting_nodes(plan) if name.rpartition("/")[0] not in gone]


def _report_silent_machines(
    gossip: Facts, plan: Plan, looks: HostStates, silent: t.Sequence[str]
) -> t.Iterator[Problem]:
    hosts = _list_silent_machines(gossip, looks, silent)
    if not hosts:
        return
    lost = {LOST: ",".join(hosts)}
    remedies = [
        Remedy("If it is permanently lost, install a new host with the same name, and then", Playbook("replace", lost))
    ]
    if len(_list_voters_left(plan, hosts)) < plan["quorum_size"]:
        is_unknown = any(problem["code"] == QUORUM_UNKNOWN for problem in gossip["problems"])
        condition = (
            "Only if you are sure that they are permanently lost" if is_unknown else "If they are permanently lost"
        )
        remedies = [Remedy(f"{condition}, install new ones with the same names, and then", Playbook("recover"))]
    elif not has_elected_leader(t.cast(ClusterFacts, gossip)):
        without = Remedy("To start the other nodes without it", Playbook("start", lost))
        remedies = [without, *remedies] if _has_majority_of_data(gossip, plan, looks) else [_RECOVER]
    text = "neither the host nor its node answers"
    hint = "Switch it on, or repair its network" + (
        ". The cluster still accepts writes" if gossip["has_quorum"] else ""
    )
    yield Problem("machine-unreachable", text, hint, ", ".join(hosts), remedies)
