# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a play that would stop more nodes than the cluster can lose.

es_service refuses only the stop that would cost the quorum, when other nodes are down already. This check counts all
hosts of the play first, so that a refused play stops no node.
"""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.errors import Again, Remedy
from ..common.action import TaskFailure
from ..common.playbook_options import read_given

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts, MemberFacts
    from ..common.step import Task

_VOTING_STATES = ("Leader", "Follower", "Master", "Slave")


def require(task: Task) -> None:
    """Judge by the fact es_gossip. Without a leader nothing is refused here, because es_service refuses every stop."""
    name, gossip = task.plan["cluster_name"], get_gossip(task.variables)
    is_confirmed = read_given(task.variables, task._templar).read("stop_cluster") == name
    if is_confirmed or not (gossip["has_quorum"] or gossip["is_stalled"]):
        return
    counted, spare = _count(gossip)
    stopped = [node["name"] for node in counted if node["host"] in task.variables["ansible_play_hosts_all"]]
    if len(stopped) <= spare:
        return
    outside = [node["name"] for node in gossip["members"] if not node["in_sync"] and not node["is_replica"]]
    if gossip["has_quorum"]:
        text = f"{name} has quorum and can lose {spare} of its nodes in sync"
    else:
        text = f"{name} has a leader and can lose {spare} of its nodes although their logs stand still"
    text += f", but this play would stop {len(stopped)}: {', '.join(stopped)}."
    if outside:
        text += f" Not in sync: {', '.join(outside)}."
    raise TaskFailure.of(
        [problem for problem in gossip["problems"] if problem.get("subject") in outside],
        f"{text} Nothing was stopped. Stop fewer hosts with --limit.",
        [Remedy("To stop them on purpose, type the cluster's name", Again({"stop_cluster": name}))],
    )


def _count(gossip: GossipFacts) -> tuple[list[MemberFacts], int]:
    """Return the nodes that count for the quorum, and how many of them it can lose."""
    if gossip["has_quorum"]:
        return [node for node in gossip["members"] if node["in_sync"]], gossip["can_lose"]
    # Logs that stand still may move again at any moment, so their nodes count if nothing else is missing.
    counted = [node for node in gossip["members"] if node["answers"] and node["state"] in _VOTING_STATES]
    return counted, len(counted) - gossip["quorum_size"]
