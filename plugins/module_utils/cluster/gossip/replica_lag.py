# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures how many seconds of writes each read-only replica lacks, and so what a loss of the voters would cost.

Gossip has positions and no times. A replica that has all that the leader had at an earlier sweep lacks only what was
written since, so each figure is an upper bound. One that lags for longer than it was watched is unknown here; the log
of a voter can tell (``database/replica_lag.py``).
"""

from __future__ import annotations

import typing as t

from .members import REPLICA

if t.TYPE_CHECKING:
    from .members import Member
    from .types import MemberFacts, StandbyFacts
    from .view import ClusterView, ServerView

WAIT_S = 2.0  # for a replica to get what the leader had at the first sweep
ALLOWED_LOSS_S = 60.0  # as in the alert EventStoreStandbyBehind
MAX_SAMPLES = 2000


class _Sample(t.NamedTuple):
    """The end of the leader's log, and the last time at which it was seen there."""

    epoch_id: str
    position: int
    time: float


class Meter:
    """Remembers how far the leader's log went at each sweep, and compares the replicas with that."""

    def __init__(self) -> None:
        self._samples: list[_Sample] = []
        self._has_leader = False

    def add(self, cluster: ClusterView, now: float) -> None:
        """Take one more sweep; ``now`` is its time on the monotonic clock."""
        leader = cluster.master.own if cluster.master and len(cluster.claimants) == 1 else None
        self._has_leader = leader is not None
        if leader is None:
            return
        sample = _Sample(leader.epoch_id, leader.writer_checkpoint, now)
        if self._samples and self._samples[-1][:2] == sample[:2]:
            self._samples.pop()
        self._samples.append(sample)
        if len(self._samples) > MAX_SAMPLES:  # the older half gets coarser; its bounds stay true
            self._samples[: MAX_SAMPLES // 2] = self._samples[: MAX_SAMPLES // 2 : 2]

    def measure_lag(self, node: ServerView) -> float | None:
        """Return for how many seconds, at most, a replica lacks writes; None if unknown, or if it is no replica."""
        if not self._has_leader or node.own is None or node.own.is_voting:
            return None
        reached = self._find_reached(node.own)
        return None if reached is None else round(self._samples[-1].time - reached.time, 3)

    def is_open(self, cluster: ClusterView) -> bool:
        """Tell whether a replica follows the leader and has no figure yet, so that another sweep can give it one."""
        following = [node for node in cluster.nodes if node.own and node.own.state == REPLICA]
        return self._has_leader and any(self.measure_lag(node) is None for node in following)

    def _find_reached(self, replica: Member) -> _Sample | None:
        """Find the last sample that a replica has wholly. A position in an epoch that no leader had says nothing."""
        has_later_epoch = False
        for sample in reversed(self._samples):
            if sample.epoch_id == replica.epoch_id:
                has_later_epoch = True
                if sample.position <= replica.writer_checkpoint:
                    return sample
            elif has_later_epoch:
                return sample
        return None


def summarise_replicas(members: t.Sequence[MemberFacts], planned: int = 0) -> StandbyFacts | None:
    """Return what a loss of the voters would cost, by the best replica; None for a cluster without replicas.

    ``planned``: the number of replicas in the inventory, as gossip forgets a dead node after 30 minutes.
    """
    answering = [member for member in members if member["is_replica"] and member["answers"]]
    listed = [member for member in members if member["is_replica"] and (member["asked"] or member["is_alive"])]
    if not planned and not listed:
        return None
    lags = {member["name"]: member["lag_s"] for member in answering if member["lag_s"] is not None}
    best = min(lags, key=lambda name: lags[name], default=None)
    return {
        "replicas": max(planned, len(listed)),
        "answering": len(answering),
        "best": best,
        "loss_s": None if best is None else lags[best],
    }
