# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Machines that the operator declares lost, with ``-e lost=es3``: they never return with their nodes.

A playbook neither connects to them nor waits for them. They stay in the plan, so that the ClusterSize stays, and each
check of a stop or a start counts their nodes as silent ones whose data are not known.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Playbook, Problem, Remedy
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import Plan, list_voting_nodes

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.types import MemberFacts

LOST = "lost"
PLAYBOOKS = ("restore", "start", "recover", "replace", "scale", "rolling_upgrade", "full_stop_upgrade")
# These also take the address of a node whose machine is no longer in the inventory.
_BY_ADDRESS = ("replace", "scale")
# What an operator types for these playbooks. Advice to run one again repeats it.
TYPED = (
    "eventstore_inventory_group",
    "backup_name",
    "restore_until",
    "restore_again",
    "stop_cluster",
    "start_empty",
    "release_hold",
    "replace_lost",
    "upgrade_accept",
    "upgrade_from",
    "upgrade_shortest",
)


@dataclass(frozen=True)
class Request:
    """A run of a playbook. ``typed``: the values of the variables in ``TYPED``; ``lost``: names or addresses."""

    playbook: str
    lost: t.Sequence[str] = ()
    typed: t.Mapping[str, str] = field(default_factory=dict)

    def repeat(self, lost: t.Sequence[str]) -> Playbook:
        """Return the same run with these lost machines."""
        return Playbook(self.playbook, {**self.typed, **({LOST: ",".join(lost)} if lost else {})})


@dataclass(frozen=True)
class Probes:
    """What the machines have answered.

    ``silent``: machine -> the error of the connection. ``deployed``: those that have the configuration of a node,
    or may have it.
    """

    silent: t.Mapping[str, str] = field(default_factory=dict)
    deployed: t.Collection[str] = ()


def read_names(value: object) -> list[str]:
    """Read the variable ``lost``: a list, or names with commas between them."""
    words = value if isinstance(value, (list, tuple)) else str("" if value is None else value).split(",")
    return list(dict.fromkeys(filter(None, (str(word).strip() for word in words))))


def list_lost(plan: t.Mapping[str, t.Any]) -> list[str]:
    """Return the machines that the playbook of this plan leaves out as lost."""
    return list(plan.get(LOST, ()))


def decide(plan: Plan, request: Request, probes: Probes, members: t.Sequence[MemberFacts]) -> list[str] | Problem:
    """Return the machines that a playbook leaves out, or why it must not begin. ``members``: the nodes in gossip."""
    refusal = _check_names(plan, request)
    if refusal:
        return refusal
    lost = [host for host in request.lost if host in plan["hosts"] and not _is_new(plan, request, probes, host)]
    return (
        _check_silent(plan, request, probes)
        or _check_gone(plan, request, lost, probes, members)
        or _check_majority(plan, lost)
        or _check_successor(plan, request, lost)
        or lost
    )


def _is_new(plan: Plan, request: Request, probes: Probes, host: str) -> bool:
    """Tell whether a new machine has the name of a lost one, and is to get its node."""
    return request.playbook == "replace" and host not in probes.silent and not plan["hosts"][host]["leaving"]


def _check_names(plan: Plan, request: Request) -> Problem | None:
    if request.lost and request.playbook not in PLAYBOOKS:
        return Problem(
            "lost-unknown",
            f"lost is set, and only these playbooks read it: {', '.join(PLAYBOOKS)}",
            "Nothing was changed. Run this one without lost, and leave machines out with --limit",
        )
    unknown = [name for name in request.lost if name not in plan["hosts"]]
    if request.playbook in _BY_ADDRESS:
        unknown = [name for name in unknown if "." not in name and ":" not in name]
    if not unknown:
        return None
    text = f"lost names {', '.join(unknown)}, but the machines are {', '.join(plan['hosts'])}"
    return Problem("lost-unknown", text, "Nothing was changed. Use the names of the inventory, with commas")


def _check_silent(plan: Plan, request: Request, probes: Probes) -> Problem | None:
    """Refuse machines that do not answer and are not declared lost."""
    silent = [host for host in probes.silent if host not in request.lost]
    if not silent:
        return None
    reasons = "; ".join(f"{host}: {probes.silent[host]}" for host in silent)
    text = f"playbook {request.playbook} needs all machines, and {', '.join(silent)} cannot be reached ({reasons})"
    hint, lost = "Nothing was changed. Switch the machines on, and run the playbook again", [*request.lost, *silent]
    majority = _check_majority(plan, lost)
    if majority:
        return Problem("machine-unreachable", text, f"{hint}. If they never return: {majority.hint}")
    remedy = Remedy("If they never return", request.repeat(lost), discards=f"the data on {', '.join(silent)}")
    return Problem("machine-unreachable", text, hint, remedies=[remedy])


def _check_gone(
    plan: Plan, request: Request, lost: t.Sequence[str], probes: Probes, members: t.Sequence[MemberFacts]
) -> Problem | None:
    """Refuse a lost machine whose node runs, or would start with the next boot."""
    running = {member["host"] for member in members if member["answers"] or member["is_alive"]}
    there = [host for host in lost if host in running or host in probes.deployed]
    if not there:
        return None
    remedies = [Remedy("If that is a mistake", request.repeat([name for name in request.lost if name not in there]))]
    if all(host in probes.deployed and plan["hosts"][host]["nodes"] for host in there):
        remove = Playbook("remove", {"stop_cluster": plan["cluster_name"]}, there)
        remedies.append(Remedy("To remove the node and keep its files", remove, request.repeat(request.lost)))
    what = "its node runs" if running.intersection(there) else "it answers, and its node could start"
    hint = "Nothing was changed. A lost machine must be switched off, or have no node"
    return Problem("lost-node-runs", f"declared lost, but {what}", hint, ", ".join(there), remedies)


def _check_majority(plan: Plan, lost: t.Sequence[str]) -> Problem | None:
    left = [name for name in list_voting_nodes(plan) if name.partition("/")[0] not in lost]
    if len(left) >= plan["quorum_size"]:
        return None
    return Problem(
        "majority-lost",
        f"without {', '.join(lost)}, {len(left)} of {plan['cluster_size']} voting nodes are left, and a leader needs "
        f"{plan['quorum_size']}",
        "Install new machines under the names of lost ones, until a majority is there",
        remedies=[Remedy("Then, to see which data are left and how to go on", Playbook("recover"))],
    )


def _check_successor(plan: Plan, request: Request, lost: t.Sequence[str]) -> Problem | None:
    """Refuse playbook replace if no machine is there to take the place of a lost one."""
    staying = [host for host in lost if not plan["hosts"][host]["leaving"]]
    if request.playbook != "replace" or not staying or len(staying) < len(request.lost):
        return None
    return Problem(
        "machine-unreachable",
        f"no new machine answers under the name {', '.join(staying)}",
        "Nothing was changed. Install one with the same address, and run the playbook again. For another address, "
        "add the new machine to the inventory, and set eventstore_leaving: true for the lost one",
    )


def advise_on_lost(plan: Plan) -> list[str]:
    """Return the lines with which a playbook ends that has left out lost machines."""
    lost = list_lost(plan)
    staying = [host for host in lost if host in plan["hosts"] and not plan["hosts"][host]["leaving"]]
    if not lost:
        return []
    lines = [
        f"LOST: {', '.join(lost)}. Wipe the disks, or disconnect the network, before such a machine is switched on: "
        "its node starts at boot, and could be elected with its old data."
    ]
    if staying:
        replace = Playbook("replace", {LOST: ",".join(staying)})
        lines.append(str(Remedy("When a new machine has its name and address", replace)))
    return lines


__all__ = [
    "LOST",
    "PLAYBOOKS",
    "TYPED",
    "Probes",
    "Request",
    "advise_on_lost",
    "decide",
    "list_lost",
    "read_names",
]
