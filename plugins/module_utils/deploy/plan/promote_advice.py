# SPDX-License-Identifier: GPL-3.0-or-later
"""The advice to run playbook promote, for the messages of other playbooks."""

from __future__ import annotations

import typing as t

from ...common.errors import Playbook, Remedy
from ...config.plan_types import Plan, list_voting_nodes

FINISH_MOVE = Remedy("To give the nodes the roles of the inventory", Playbook("promote"))
PUT_LOST_BACK = (
    "If the voters never return, put their hosts back into the inventory, with eventstore_role: read_only. "
    "A promotion needs their names, and this message then has its command"
)


def advise_promotion(plan: Plan, lost: t.Sequence[str]) -> Remedy:
    """Return the way to make voters of the replicas, after the loss of these machines."""
    voting = {name.partition("/")[0] for name in list_voting_nodes(plan)}
    successors = [host for host, machine in plan["hosts"].items() if host not in lost and machine["nodes"]]
    purpose = f"If {', '.join(lost)} never return{'s' if len(lost) == 1 else ''}, "
    if voting and voting.isdisjoint(lost):
        purpose += "promote the replicas"
    else:
        are_all_needed = voting.isdisjoint(successors) and len(successors) <= len(lost)
        rising = ", ".join(successors) if are_all_needed else "a replica for each lost voter"
        purpose += (
            f"first exchange the roles in the inventory, so that eventstore_role is voting on {rising} "
            "and read_only on the lost hosts. Then promote the replicas"
        )
    command = Playbook("promote", {"lost": ",".join(lost), "stop_cluster": plan["cluster_name"]})
    return Remedy(purpose, command, discards="the writes that no replica has received")


def advise_return(plan: Plan, valid: t.Sequence[str], old: t.Sequence[str]) -> Remedy:
    """Return the way to take back the machines that have missed a promotion. ``valid``: those that have not."""
    voting = {name.partition("/")[0] for name in list_voting_nodes(plan)}
    purpose = f"To put the data of {', '.join(old)} aside, and let these hosts copy those of the valid site"
    if voting.isdisjoint(valid):
        purpose = (
            "This inventory is from before the promotion: first exchange the roles in it, so that eventstore_role is "
            f"voting on {', '.join(valid)} and read_only on {', '.join(old)}. Then, to take the old site back"
        )
    return Remedy(purpose, Playbook("promote", {"stop_cluster": plan["cluster_name"]}))
