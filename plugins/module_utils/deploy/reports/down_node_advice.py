# SPDX-License-Identifier: GPL-3.0-or-later
"""Names the command that brings back a node that does not answer, from what playbook status has seen on its machine.

Over HTTP a stopped node, one without its data and a reinstalled machine look the same, and each needs another playbook.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...cluster.gossip.report import has_elected_leader
from ...cluster.gossip.rules_quorum import NO_QUORUM, QUORUM_UNKNOWN
from ...cluster.gossip.types import ClusterFacts
from ...cluster.gossip.view import MANAGER
from ...common import space
from ...common.errors import Playbook, Problem, ProblemFacts, Remedy, read_problem
from ...common.http import sweep
from ...config.plan_types import Plan, list_voting_nodes, map_node_roles
from ...config.state_types import HostStates
from ...database import identity
from ...service.providers import start_failures
from ...service.starting.conditions import advise_refill, report_corruption
from ...service.starting.holds import HELD, RESTORE_UNFINISHED
from ..deployed.types import index_own_nodes
from ..plan import waits
from ..plan.lost import LOST
from .recovery import advise_restore
from .sites import OLD_SITE, ONLY_REPLICAS

Facts = t.Mapping[str, t.Any]

# These have their own way out, and the plain ones would be refused.
_OVERRIDING = frozenset({identity.TWO, RESTORE_UNFINISHED, ONLY_REPLICAS, OLD_SITE})
_NO_ANSWER, _NOT_RUNNING = "no-answer", "not-running"
# These describe the whole cluster, and come before the problems of single nodes.
_VERDICTS = frozenset(
    {"leader-stuck", NO_QUORUM, QUORUM_UNKNOWN, "cluster-size", "cluster-size-one", "several-masters"}
)
# Other checks have found these on a reachable host, and they can keep a node down.
_CAUSES = frozenset({_NOT_RUNNING, space.FULL, HELD, "log-deleted"})
_MOUNT = "If its data is on a disk that is not mounted, mount it first"
_RECOVER = Remedy("To see what data is left and how to recover", Playbook("recover"))


def add_ways_back(gossip: Facts, plan: Plan, looks: HostStates) -> list[ProblemFacts]:
    """Return the problems of the cluster, with one cause for each node that is down and each silent machine.

    The causes on reachable hosts come first, because the operator can cure them at once.
    """
    problems: list[ProblemFacts] = gossip["problems"]
    if any(problem["code"] in _OVERRIDING for problem in problems):
        return problems
    silent = [member["name"] for member in gossip["members"] if not member["answers"]]
    start = _choose_start(gossip, plan, looks, silent)
    down = [*_report_corrupt_nodes(looks), *_report_down_nodes(gossip, plan, looks, silent, start)]
    unreachable = [*_report_silent_leavers(plan, looks), *_report_silent_machines(gossip, plan, looks, silent)]

    curable = _blame_full_disks(_collect_causes(down, problems), looks, start)
    lost = [problem.facts() for problem in unreachable]

    others = [each for each in problems if each["code"] not in _CAUSES]
    if any(_RECOVER in problem.remedies for problem in (*down, *unreachable)):  # no node with data is left to start
        others = [each for each in others if each["code"] != "no-master"]
    places = _list_explained(gossip, looks, [*curable, *lost])
    others = [_drop_advice(each) if _is_symptom(each, places, gossip, plan) else each for each in others]
    return _order_problems(curable, lost, add_restart_advice(others, gossip, plan, looks))


def _collect_causes(down: t.Sequence[Problem], problems: t.Iterable[ProblemFacts]) -> list[ProblemFacts]:
    """Return the problems of the nodes that are ``down``, and the other causes among ``problems``."""
    replaced = {(_NOT_RUNNING, problem.where) for problem in down}
    causes = [each for each in problems if each["code"] in _CAUSES and (each["code"], each["where"]) not in replaced]
    return [*(problem.facts() for problem in down), *causes]


def _order_problems(
    curable: t.Iterable[ProblemFacts], lost: t.Iterable[ProblemFacts], others: t.Iterable[ProblemFacts]
) -> list[ProblemFacts]:
    """Return the verdict on the cluster, what can be cured on reachable hosts, the lost hosts, and then the rest."""
    verdicts, hung, rest = [], [], []
    for problem in others:
        if problem["code"] in _VERDICTS:
            verdicts.append(problem)
        elif problem["code"] == _NO_ANSWER and problem.get("remedies"):
            hung.append(problem)
        else:
            rest.append(problem)
    return [*verdicts, *curable, *hung, *lost, *rest]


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


def _drop_advice(problem: ProblemFacts) -> ProblemFacts:
    """Take the advice off a symptom, which is then not shown. Its code stays, for programs."""
    return replace(read_problem(problem), hint="", remedies=()).facts()


def _is_symptom(problem: ProblemFacts, places: t.Container[str], gossip: Facts, plan: Plan) -> bool:
    """Tell whether a problem only repeats another. ``places``: the servers and hosts whose cause is reported."""
    if problem["code"] == _NO_ANSWER:
        name = problem.get("subject", "")
        return bool(name) and (name in places or name.rpartition("/")[0] in places)
    if problem["code"] == "no-master":  # each silent voter has its own problem
        answering = {member["name"] for member in gossip["members"] if member["answers"]}
        return len(answering.intersection(list_voting_nodes(plan))) < plan["quorum_size"]
    return problem["code"] == "not-looked-at" and problem["where"] in places


def _list_explained(gossip: Facts, looks: HostStates, causes: t.Iterable[ProblemFacts]) -> set[str]:
    """List the servers and hosts for whose silence one of these problems gives the reason."""
    places = {place for cause in causes if cause["code"] != space.FULL for place in cause["where"].split(", ")}
    for view in gossip["views"]:
        if view["kind"] == MANAGER and view["error"] == sweep.REFUSED:  # it is one service with its nodes
            nodes = identity.index_seen_nodes({view["host"]: looks.get(view["host"], {})})
            if nodes and all(name in places and not node["running"] for name, node in nodes.items()):
                places.add(view["name"])
    return places


def _blame_full_disks(causes: t.Sequence[ProblemFacts], looks: HostStates, start: Playbook) -> list[ProblemFacts]:
    """Make a full disk the one problem of the nodes that do not run on its host, with their last words."""
    nodes = identity.index_seen_nodes(looks)
    full = {problem["where"] for problem in causes if problem["code"] == space.FULL}
    stopped = [each["where"] for each in causes if each["code"] == _NOT_RUNNING]
    blamed = []
    for problem in causes:
        host = problem["where"].partition("/")[0]
        victims = [name for name in stopped if name.partition("/")[0] == host]
        if problem["code"] == _NOT_RUNNING and host in full:
            blamed.append(_drop_advice(problem))
        elif problem["code"] == space.FULL and victims:
            disk = read_problem(problem)
            states = [f"{name} {nodes.get(name, {}).get('reason') or 'does not run'}" for name in victims]
            remedies = [start_failures.advise_start(start), *disk.remedies]
            text = ". ".join([disk.text, *states])
            blamed.append(replace(disk, text=text, hint=space.MAKE_ROOM, remedies=remedies).facts())
        else:
            blamed.append(problem)
    return blamed


def _report_corrupt_nodes(looks: HostStates) -> t.Iterator[Problem]:
    """Report each node with corrupt files, even if it answers: it serves for a while after each start."""
    for name, node in identity.index_seen_nodes(looks).items():
        if node.get("corruption"):
            yield report_corruption(node["corruption"], name.rpartition("/")[0], name)


def _choose_start(gossip: Facts, plan: Plan, looks: HostStates, silent: t.Sequence[str]) -> Playbook:
    """Return the command that starts the stopped nodes, without the hosts that are off if a majority is left."""
    gone = _list_silent_machines(gossip, looks, silent)
    can_go_on_without = gone and len(_list_voters_left(plan, gone)) >= plan["quorum_size"]
    return Playbook("start", {LOST: ",".join(gone)} if can_go_on_without else {})


def _report_down_nodes(
    gossip: Facts, plan: Plan, looks: HostStates, silent: t.Sequence[str], start: Playbook
) -> t.Iterator[Problem]:
    deployed = index_own_nodes(looks)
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
        elif node.get("corruption"):
            continue
        elif node.get("reason"):
            yield from start_failures.explain_stopped_nodes({name: node}, start)
        else:
            text = "no process runs, and no reason for that was found"
            hint = "Unless someone has stopped the node, read the end of its log first"
            yield Problem(_NOT_RUNNING, text, hint, name, [Remedy("To start the stopped nodes", start)])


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
    elif not (has_elected_leader(t.cast(ClusterFacts, gossip)) or _has_majority_of_data(gossip, plan, looks)):
        remedies = [_RECOVER]
    text = "neither the host nor its node answers"
    hint = "Switch it on, or repair its network" + (
        ". The cluster still accepts writes" if gossip["has_quorum"] else ""
    )
    yield Problem("machine-unreachable", text, hint, ", ".join(hosts), remedies)
