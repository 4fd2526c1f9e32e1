# SPDX-License-Identifier: GPL-3.0-or-later
"""Waits after a step of playbook promote until the nodes have their roles and the log of the leader."""

from __future__ import annotations

import typing as t

from ...cluster.gossip.members import COPYING, REPLICA
from ...common.errors import SEE_STATUS, Problem, ServiceError
from ...common.space import format_byte_size
from ...common.wait import wait_until

if t.TYPE_CHECKING:
    from ...cluster.gossip.view import ClusterView, ServerView

Roles = t.Mapping[str, bool]  # machine -> whether its node votes
TELL_S = 10.0
# A scavenged chunk counts only once all of it has arrived, which takes half an hour at 1.2 Mbit/s.
WHOLE_CHUNK_PATIENCE, _MIB = 15, 2**20


def list_stragglers(cluster: ClusterView, roles: Roles, position: int) -> list[str]:
    """Describe each of these nodes that still lacks its role, the leader's epoch, or the log up to ``position``."""
    if not cluster.has_quorum:
        return ["no leader has a majority"]
    lacks = []
    for node in cluster.asked:
        lack = _explain_lack(cluster, node, roles[node.place], position)
        lacks += [f"{node.place} {lack}"] if lack else []
    return lacks or ([] if cluster.agreed else ["the nodes do not agree yet"])


def await_log(
    look: t.Callable[[], ClusterView], roles: Roles, *, patience_s: float, tell: t.Callable[[str], None]
) -> None:
    """Wait until all nodes have their roles and the leader's log; fail after ``patience_s`` without progress.

    ``look`` asks the cluster for its state, and ``tell`` prints what is still missing.
    """
    position, copied, idle_s = -1, -1, 0.0
    cluster = look()

    def observe() -> list[str]:
        """Ask the nodes, and say what they lack of the log that the leader had when it first had quorum."""
        nonlocal position, cluster
        cluster = look()
        if position < 0 and cluster.has_quorum and cluster.master and cluster.master.own:
            position = cluster.master.own.writer_checkpoint
        return list_stragglers(cluster, roles, position)

    while True:
        waited = wait_until(observe, lambda lacks: not lacks, timeout_s=min(TELL_S, patience_s), longest_pause_s=0.3)
        if waited.ok:
            return
        reached = sum(min(node.own.writer_checkpoint, position) for node in cluster.asked if node.own)
        idle_s = 0.0 if reached > copied else idle_s + waited.elapsed_s
        copied = max(copied, reached)
        if idle_s >= patience_s * (WHOLE_CHUNK_PATIENCE if _may_be_receiving_chunk(cluster, position) else 1):
            text = f"for {idle_s:.0f} s no node has come nearer to the leader: {'; '.join(waited.last)}"
            hint = "The run has ended between two steps, and the same command goes on from there"
            raise ServiceError.of(Problem("not-back", text, hint, remedies=[SEE_STATUS]))
        tell("; ".join(waited.last))


def _may_be_receiving_chunk(cluster: ClusterView, position: int) -> bool:
    """Tell whether a node that shows no progress may be receiving a whole scavenged chunk, which takes long."""
    ends = (node.own.writer_checkpoint for node in cluster.asked if node.own and node.own.state in (REPLICA, *COPYING))
    return cluster.has_quorum and any(end % _MIB == 0 and position - end >= _MIB for end in ends)


def _explain_lack(cluster: ClusterView, node: ServerView, votes: bool, position: int) -> str:
    """Say what a node still lacks: its role, the log up to ``position``, or the leader's epoch; empty if nothing."""
    leader = cluster.master.own if cluster.master else None
    if not (node in cluster.in_sync if votes else node.own and node.own.state == REPLICA):
        return f"is {(node.answers and node.state) or 'silent'}, and is to be a {'voter' if votes else 'replica'}"
    if node is cluster.master or not node.own or not leader:
        return ""
    if node.own.writer_checkpoint < position:
        return f"lacks {format_byte_size(position - max(0, node.own.writer_checkpoint))}"
    return "" if node.own.epoch_id == leader.epoch_id else "lacks the leader's epoch"
