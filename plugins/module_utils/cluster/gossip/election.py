# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells an election from a lost quorum, and waits for its end.

In one sweep both look the same. A decision from that sweep would refuse work that is safe some seconds later.
"""

from __future__ import annotations

import typing as t

from ...common.wait import wait_until
from .members import COPYING

if t.TYPE_CHECKING:
    from .view import ClusterView

# A killed leader had a successor after 0.3 to 7.4 s, a frozen one after up to 14.9 s (measured on 3.4.0 to 26.1.0).
LONGEST_S = 15.0


def is_open(cluster: ClusterView) -> bool:
    """Tell whether an election is under way: enough nodes answer to elect a leader, and not all follow one yet."""
    voters = [node for node in cluster.nodes if node.own and node.own.is_voting]
    # A size that is only counted includes nodes that have left, and those that are yet to come.
    if cluster.single or len(voters) < (cluster.quorum_size if cluster.size_is_given else 2):
        return False
    # A copy can take hours, and is waited for only if the quorum depends on it.
    follow = (node in cluster.in_sync or (cluster.has_quorum and node.state in COPYING) for node in voters)
    return not (cluster.agreed and all(follow))


def await_election_end(look: t.Callable[[], ClusterView]) -> ClusterView:
    """Wait until no election is under way, for at most ``LONGEST_S``, and return the last view of the cluster."""
    return wait_until(look, lambda cluster: not is_open(cluster), timeout_s=LONGEST_S).last
