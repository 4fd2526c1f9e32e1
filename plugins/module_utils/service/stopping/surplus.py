# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds a voter too many, such as the node of a replaced host that has booted again. Pure.

A stop frees a place, which such a node takes, and a new voter beside it makes two leaders possible. From 20.6 on it
exits whenever it joins, so gossip shows it as dead between two starts (measured on 24.10.4 and 26.1.0).
"""

from __future__ import annotations

import typing as t

from ...cluster.gossip import members
from ...cluster.gossip.view import JUST_ENDED_S
from ...common.errors import Problem
from . import conditions

if t.TYPE_CHECKING:
    from ...cluster.gossip.view import ClusterView, ServerView

CODE = "surplus-node"
# An election makes each dead entry Unknown, and renews its time. A node that is started again is back within this time.
RETURN_S = 15.0


def find_unlisted(cluster: ClusterView, gone: t.Collection[str] = ()) -> list[ServerView]:
    """Return the live voters that the endpoints lack, if these are complete. ``gone``: of hosts that leave."""
    if sum(map(conditions.votes, cluster.asked)) < cluster.cluster_size:
        return []
    alive = [node for node in cluster.nodes if node.is_alive and conditions.votes(node)]
    return [node for node in alive if not node.target and not _is_at(node, gone)]


def check_stop(
    cluster: ClusterView,
    stop: conditions.Stop,
    sizes: t.Iterable[int],
    gone: t.Collection[str],
    *,
    counts_ended: bool = True,
    waits: bool = False,
) -> Problem | None:
    """Return the problem if another node would take the place of a voter that stops.

    ``sizes``: those with which nodes run. ``counts_ended``: also one that has just exited, and may start again.
    ``waits``: also one whose last state an election has just erased, because the caller waits for its return.
    """
    stopped = conditions.find_stopped_nodes(cluster, stop)
    if not any(map(conditions.votes, stopped)):
        return None
    if unlisted := [node for node in find_unlisted(cluster, gone) if node not in stopped]:
        return report_unlisted([node.key.host for node in unlisted], "would take the place of this node")
    ended = [node for node in cluster.nodes if counts_ended and _has_just_ended(cluster, node, waits=waits)]
    # While the cluster grows or shrinks, the largest size says how many voters it is meant to have.
    size = max([cluster.cluster_size, *sizes])
    return _check_count(cluster, stopped, [node for node in ended if not _is_at(node, gone)], size)


def _check_count(
    cluster: ClusterView, stopped: t.Sequence[ServerView], ended: t.Sequence[ServerView], size: int
) -> Problem | None:
    """Compare with ClusterSize, as endpoints that come from gossip include the voter too many."""
    voters = [node for node in cluster.nodes if conditions.votes(node) and (node.is_alive or node in ended)]
    placed = [node for node in voters if node.member and node.member.is_in_sync]
    waiting = [node for node in voters if node not in placed]
    if not waiting or len(voters) <= size or not any(node in placed for node in stopped):
        return None
    names = ", ".join(node.label for node in waiting)
    return Problem(
        CODE,
        f"{len(voters)} nodes have a vote, and ClusterSize is {size}: {names} would take the place of this node",
        "Switch off the host that was replaced, or stop and disable its service. A node that has exited counts for "
        "two more minutes",
    )


def report_unlisted(addresses: t.Sequence[str], harm: str) -> Problem:
    """Name the hosts of live voters that the inventory lacks. ``harm``: what such a voter does."""
    hosts = " and ".join(addresses)
    return Problem(
        CODE,
        f"a voter that is not in the inventory runs at {hosts}, and {harm}",
        f"If it was replaced, switch off {hosts}, or stop and disable its service. To replace a host that works, put "
        "it back into the inventory with eventstore_leaving: true. If it has just failed, wait a minute",
    )


def _has_just_ended(cluster: ClusterView, node: ServerView, *, waits: bool) -> bool:
    """Tell whether any node has lately seen it die without a place. They hear of different phases of its start."""
    if not cluster.is_modern or node.is_alive:
        return False
    now = max(members.parse_time_stamp(entry.time_stamp) for view in cluster.trusted for entry in view.listed)
    for _view, entry in node.seen:
        age_s = now - members.parse_time_stamp(entry.time_stamp)
        if entry.state == "Unknown":
            if waits and age_s < RETURN_S:
                return True
        elif not entry.is_in_sync and age_s < JUST_ENDED_S:
            return True
    return False


def _is_at(node: ServerView, addresses: t.Collection[str]) -> bool:
    return bool(node.member and not node.member.hosts.isdisjoint(addresses))
