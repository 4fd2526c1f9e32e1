# SPDX-License-Identifier: GPL-3.0-or-later
"""The requests that an upgrade sends to the running nodes: who leads, a switchover, and the state of projections."""

from __future__ import annotations

import functools
import typing as t

from ...module_utils.cluster.admin import nodes
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.admin.projections import Projections
from ...module_utils.cluster.gossip import election, replication
from ...module_utils.common.errors import SEE_STATUS, GossipError
from ...module_utils.common.versions import is_release
from ...module_utils.common.wait import wait_until
from ...module_utils.service.stopping import handover
from ..common.terminal import show
from ..service.switchover import note_switchover

if t.TYPE_CHECKING:
    import ssl

    from ...module_utils.cluster.gossip.view import ClusterView, ServerView
    from ..service.switchover import Operator


class Leader(t.NamedTuple):
    """One leadership. ``committed``: a position of the log that no election takes back.

    Up to 20.10, a single node has no gossip, so its epoch and that position are not known.
    """

    name: str
    version: str
    epoch: int | None
    committed: int | None
    projections: Projections


class Nodes:
    """The nodes of the ``cluster`` of a plan. ``wait_s``: how long subscriptions may take to drain."""

    def __init__(
        self, cluster: t.Mapping[str, t.Any], trust: ssl.SSLContext | None, operator: Operator, wait_s: float
    ) -> None:
        self._look = nodes.ClusterPoller(cluster["endpoints"], cluster["cluster_size"], trust)
        self._trust, self._operator, self._wait_s = trust, operator, wait_s

    def find_leader(self) -> Leader | None:
        """Return the leader, after any election that is under way."""
        node = election.await_election_end(self._look).master
        if not (node and node.target):
            return None
        admin = Admin(self._trust, self._operator.user, self._operator.password if self._trust else "")
        epoch = node.own.epoch_number if node.own else None
        committed = max(0, node.own.last_commit_position) if node.own else None
        return Leader(node.name, _get_version(node), epoch, committed, Projections(node.target, admin))

    def are_mixed(self) -> bool:
        """Tell whether the nodes that answer run several versions."""
        return len({_get_version(node) for node in self._look().nodes} - {""}) > 1

    def locate_in_sync(self, version: str) -> list[str]:
        """Return the host of each voter of this version that is in sync."""
        cluster = election.await_election_end(self._look)
        return [node.place for node in cluster.in_sync if is_release(_get_version(node), version)]

    def lack_leaders_log(self, version: str) -> bool:
        """Tell whether voters of this version answer, and none gets what the leader has now: none can be elected."""
        leader = election.await_election_end(self._look).master
        if not (leader and leader.own) or is_release(_get_version(leader), version):
            return False
        end = leader.own.writer_checkpoint

        def list_positions() -> list[int]:
            owns = [node.own for node in self._look().nodes if is_release(_get_version(node), version)]
            return [own.writer_checkpoint for own in owns if own and own.is_voting]

        return not wait_until(
            list_positions, lambda seen: max(seen, default=end) >= end, timeout_s=replication.LONGEST_S
        ).ok

    def is_deposed(self, leader: Leader) -> bool:
        """Tell whether there has been an election. A busy leader that misses a request is still the leader."""
        node = self._look().master
        return bool(node and node.own and (node.name, node.own.epoch_number) != (leader.name, leader.epoch))

    def explain_no_switchover(self) -> str:
        """Say why no switchover could be requested; empty if one could."""
        try:
            self._log_in(election.await_election_end(self._look))
        except GossipError as error:
            return str(error)
        return ""

    def move_leader(self, version: str, leaving: t.Container[str] = ()) -> list[str]:
        """Make a node of this version the leader, and return warnings. Raise EventStoreError if that fails.

        ``leaving``: the hosts that must not get the leader.
        """
        cluster = election.await_election_end(self._look)
        staying = [node for node in cluster.in_sync if node.place not in leaving]
        wanted = [node for node in staying if is_release(_get_version(node), version)]
        if not wanted:
            raise GossipError(f"no node of {version} is in sync", remedies=[SEE_STATUS])
        post = self._log_in(cluster)
        protect = functools.partial(self._operator.protect_subscriptions, trust=self._trust, wait_s=self._wait_s)
        warnings = protect(cluster)
        for node in wanted:
            if node.own and node.own.node_priority == handover.LAST:  # left by a switchover that was killed
                post(node, handover.PRIORITY.format(0))
        done = handover.hand_over(self._look, post, [node.key for node in wanted], protect)
        show(f"{done.describe()}. It runs {version}")
        note_switchover(done.before.partition("/")[0], done.watched)
        return [*warnings, *done.warnings]

    def _log_in(self, cluster: ClusterView) -> handover.Post:
        if cluster.master is None:
            raise GossipError("no node is leader", remedies=[SEE_STATUS])
        return nodes.make_command_sender(cluster, self._trust, self._operator.user, self._operator.password)


def _get_version(node: ServerView) -> str:
    return node.view.es_version if node.view else ""
