# SPDX-License-Identifier: GPL-3.0-or-later
"""Machines that the operator declares lost, with ``-e lost=es3``: they never return with their nodes.

A playbook neither connects to them nor waits for them. They stay in the plan, so that the ClusterSize stays, and each
check of a stop or a start counts their nodes as silent ones whose data are not known.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ...common.errors import Playbook, Problem, Remedy
from ...common.playbooks.table import Rules, get_rules, list_playbooks_with
from ...config.plan_types import Plan, list_voting_nodes
from .promote_advice import advise_promotion

if t.TYPE_CHECKING:
    from ...cluster.gossip.types import MemberFacts

LOST = "lost"


@dataclass(frozen=True)
class PlaybookRun:
    """A run of a playbook. ``typed``: its other options; ``lost``: names or addresses.

    ``hosts``: those that --limit has left.
    """

    playbook: str
    lost: t.Sequence[str]
    typed: t.Mapping[str, str]
    hosts: t.Collection[str]

    @property
    def rules(self) -> Rules:
        return get_rules(self.playbook)

    def repeat(self, lost: t.Sequence[str], **more: str) -> Playbook:
        """Return the same run with these lost machines, and without --limit."""
        return Playbook(self.playbook, {**self.typed, **more, **({LOST: ",".join(lost)} if lost else {})})


@dataclass(frozen=True)
class Probes:
    """What the machines have answered.

    ``silent``: machine -> the error of the connection. ``deployed``: those that have the configuration of a node,
    or may have it. ``running``: those on which a process has that configuration.
    """

    silent: t.Mapping[str, str] = field(default_factory=dict)
    deployed: t.Collection[str] = ()
    running: t.Collection[str] = ()


def list_lost(plan: t.Mapping[str, t.Any]) -> list[str]:
    """Return the machines that the playbook of this plan leaves out as lost."""
    return list(plan.get(LOST, ()))


def decide(plan: Plan, request: PlaybookRun, probes: Probes, members: t.Sequence[MemberFacts]) -> list[str] | Problem:
    """Return the machines that a playbook leaves out, or why it must not begin. ``members``: the nodes in gossip."""
    refusal = _check_names(plan, request)
    if refusal:
        return refusal
    lost = [host for host in request.lost if host in plan["hosts"] and not _is_new(plan, request, probes, host)]
    return (
        _check_silent(plan, request, probes)
        or _check_gone(plan, request, lost, probes, members)
        or _check_majority(plan, request, lost)
        or _check_limit(plan, request, lost)
        or _check_successor(plan, request, lost)
        or lost
    )


def awaits_gossip(plan: Plan, request: PlaybookRun, probes: Probes, members: t.Sequence[MemberFacts]) -> bool:
    """Tell whether a refusal ends once the nodes have noticed that the silent ones are dead, which takes seconds."""
    return not isinstance(decide(plan, request, probes, [member for member in members if member["answers"]]), Problem)


def _is_new(plan: Plan, request: PlaybookRun, probes: Probes, host: str) -> bool:
    """Tell whether a new machine has the name of a lost one, and is to get its node."""
    return request.rules.replaces_hosts and host not in probes.silent and not plan["hosts"][host]["leaving"]


def _check_names(plan: Plan, request: PlaybookRun) -> Problem | None:
    if request.lost and LOST not in request.rules.options:
        return Problem(
            "lost-unknown",
            f"lost is set, and only these playbooks read it: {', '.join(list_playbooks_with(LOST))}",
            "Nothing was changed. Run this one without lost, and leave hosts out with --limit",
        )
    unknown = [name for name in request.lost if name not in plan["hosts"]]
    if request.rules.lost_by_address:
        unknown = [name for name in unknown if "." not in name and ":" not in name]
    if not unknown:
        return None
    text = f"lost names {', '.join(unknown)}, but the hosts are {', '.join(plan['hosts'])}"
    return Problem("lost-unknown", text, "Nothing was changed. Use the names of the inventory, with commas")


def _check_silent(plan: Plan, request: PlaybookRun, probes: Probes) -> Problem | None:
    """Refuse machines that do not answer and are not declared lost."""
    silent = [host for host in probes.silent if host not in request.lost]
    if not silent:
        return None
    reasons = "; ".join(f"{host}: {probes.silent[host]}" for host in silent)
    text = f"playbook {request.playbook} needs all hosts, and {', '.join(silent)} cannot be reached ({reasons})"
    hint, lost = "Nothing was changed. Switch the hosts on, and run the playbook again", [*request.lost, *silent]
    majority = _check_majority(plan, request, lost)
    if majority:
        hint += "" if _may_promote(plan, request, lost) else f". If they never return: {majority.hint}"
        return Problem("machine-unreachable", text, hint, remedies=majority.remedies)
    remedy = Remedy("If they never return", request.repeat(lost), discards=f"the data on {', '.join(silent)}")
    return Problem("machine-unreachable", text, hint, remedies=[remedy])


def _check_gone(
    plan: Plan, request: PlaybookRun, lost: t.Sequence[str], probes: Probes, members: t.Sequence[MemberFacts]
) -> Problem | None:
    """Refuse a lost machine whose node runs, or would start with the next boot."""
    if request.rules.fails_over:
        # The gossip is asked at the planned port, which is a new one if it is the fence.
        running = {*probes.running, *(member["host"] for member in members if member["answers"])}
        return _check_old_site(plan, request, [host for host in lost if host in probes.deployed], running)
    running = _find_running_machines(plan, members).union(probes.running)
    there = [host for host in lost if host in running or host in probes.deployed]
    if not there:
        return None
    if set(there) <= probes.silent.keys():
        text = "declared lost, but its node runs according to the gossip, although the host is unreachable"
        again = Remedy("Switch the host off, and then", request.repeat(request.lost))
        return Problem("lost-node-runs", text, "Nothing was changed", ", ".join(there), [again])
    others = [name for name in request.lost if name not in there]
    remedies = (
        [Remedy("If that is a mistake", request.repeat(others))] if others or not request.rules.replaces_hosts else []
    )
    if any(plan["hosts"][host]["leaving"] for host in there):
        remedies.append(Remedy("To remove the node of a host that leaves", Playbook("scale")))
    elif all(host in probes.deployed for host in there):
        remove = Playbook("remove", {"stop_cluster": plan["cluster_name"]}, there)
        remedies.append(Remedy("To remove the node and keep its files", remove, request.repeat(request.lost)))
    what = "its node runs" if running.intersection(there) else "it answers, and its node could start"
    hint = "Nothing was changed. A lost host must be switched off, or have no node"
    return Problem("lost-node-runs", f"declared lost, but {what}", hint, ", ".join(there), remedies)


def _check_old_site(
    plan: Plan, request: PlaybookRun, reached: t.Sequence[str], alive: t.Container[str]
) -> Problem | None:
    """Refuse to promote beside nodes that could be stopped. The fence is for those that cannot, or start later."""
    running = [host for host in reached if host in alive]
    if not running:
        return None
    stop = Playbook("stop", {"stop_cluster": plan["cluster_name"]}, running)
    cost = "the events that have not reached a replica, until the return exports them"
    remedies = [
        Remedy(
            "If they are back, or were never lost",
            request.repeat([host for host in request.lost if host not in reached]),
        ),
        Remedy("If the link between the sites is down for long", stop, request.repeat(request.lost), discards=cost),
    ]
    text = "declared lost, but the host answers, and its node runs"
    return Problem("lost-node-runs", text, "Nothing was changed", ", ".join(running), remedies)


def _find_running_machines(plan: Plan, members: t.Sequence[MemberFacts]) -> set[str]:
    """Return the machines whose nodes run. One that leaves has no endpoint, and gossip has only its address."""
    alive = [member for member in members if member["answers"] or member["is_alive"]]
    unplanned = {member["internal"].rpartition(":")[0] for member in alive if not member["host"]}
    leaving = {host: machine for host, machine in plan["hosts"].items() if machine["leaving"]}
    found = {host for host, machine in leaving.items() if unplanned & {machine["int_ip"], machine["ext_ip"]}}
    return found | {member["host"] for member in alive}


def _check_majority(plan: Plan, request: PlaybookRun, lost: t.Sequence[str]) -> Problem | None:
    left = [name for name in list_voting_nodes(plan) if name.partition("/")[0] not in lost]
    if len(left) >= plan["quorum_size"]:
        return None
    text = (
        f"without {', '.join(lost)}, {len(left)} of {plan['cluster_size']} voting nodes are left, and a leader needs "
        f"{plan['quorum_size']}"
    )
    if _may_promote(plan, request, lost):
        return Problem("majority-lost", text, "Nothing was changed", remedies=[advise_promotion(plan, lost)])
    remedies = [Remedy("With new hosts, to see which data are left and how to go on", Playbook("recover"))]
    if any(machine["leaving"] and host not in lost for host, machine in plan["hosts"].items()):
        again = request.repeat(lost, eventstore_leaving="false")
        remedies.insert(0, Remedy("If the hosts that are to leave still have their nodes", again))
    hint = "Install new hosts under the names of lost ones, until a majority is there"
    return Problem("majority-lost", text, hint, remedies=remedies)


def _may_promote(plan: Plan, request: PlaybookRun, lost: t.Sequence[str]) -> bool:
    """Tell whether replicas are left. For playbook promote, the inventory may call them voters already."""
    left = [machine for host, machine in plan["hosts"].items() if host not in lost]
    return any(node["role"] != "voting" or request.rules.fails_over for machine in left for node in machine["nodes"])


def _check_limit(plan: Plan, request: PlaybookRun, lost: t.Sequence[str]) -> Problem | None:
    """Refuse a --limit that leaves only lost machines, or keeps a restore of all from looking at a lost one."""
    present = [host for host in plan["hosts"] if host not in lost]
    if lost and not any(host in request.hosts for host in present):
        text = f"--limit leaves only hosts that are declared lost: {', '.join(lost)}"
        return Problem("no-machines", text, f"Nothing was changed. Use one of these in --limit: {', '.join(present)}")
    unasked = [host for host in lost if host not in request.hosts]
    if not request.rules.replaces_data or not unasked or not all(host in request.hosts for host in present):
        return None
    text = "declared lost, but --limit keeps the playbook from checking that its node cannot start with the old data"
    remedy = Remedy("To check that and restore all other hosts", request.repeat(request.lost))
    return Problem("lost-node-runs", text, "Nothing was changed", ", ".join(unasked), [remedy])


def _check_successor(plan: Plan, request: PlaybookRun, lost: t.Sequence[str]) -> Problem | None:
    """Refuse playbook replace if no machine is there to take the place of a lost one."""
    staying = [host for host in lost if not plan["hosts"][host]["leaving"]]
    if not request.rules.replaces_hosts or not staying or len(staying) < len(request.lost):
        return None
    return Problem(
        "machine-unreachable",
        f"no new host answers under the name {', '.join(staying)}",
        "Nothing was changed. Install one with the same address, and run the playbook again. For another address, "
        "add the new host to the inventory, and set eventstore_leaving: true for the lost one",
    )


def advise_on_lost(plan: Plan) -> list[str]:
    """Return the lines with which a playbook ends that has left out lost machines."""
    lost = list_lost(plan)
    staying = [host for host in lost if host in plan["hosts"] and not plan["hosts"][host]["leaving"]]
    if not lost:
        return []
    lines = [
        f"LOST: {', '.join(lost)}. Wipe the disks, or disconnect the network, before such a host is switched on: "
        "its node starts at boot, and could be elected with its old data."
    ]
    if staying:
        replace = Playbook("replace", {LOST: ",".join(staying)})
        lines.append(str(Remedy("When a new host has its name and address", replace)))
    return lines
