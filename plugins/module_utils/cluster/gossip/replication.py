# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells a log that stands still from one that moves: a node is behind if it still lacks what the leader had earlier.

One sweep cannot tell. A node whose disk hangs keeps its state and gossips, and may lack a single record, while a
healthy one can seem to lack megabytes: from 20.6 on, a node's own entry is up to 2 s old (both measured on 24.10.14).
"""

from __future__ import annotations

import enum
import typing as t
from dataclasses import dataclass

from .members import REPLICA, SLAVES
from .membership import find_latest_leader

if t.TYPE_CHECKING:
    from ...common.endpoint import Endpoint
    from .members import Member
    from .view import ClusterView

STANDSTILL_S = 4.0  # twice the greatest age of an entry
# A log that moves has this long to get what the leader had, so that a burst of writes is no problem.
LONGEST_S = 7.0

_FOLLOWING = SLAVES | {REPLICA}


class Verdict(enum.Enum):
    """Whether a node keeps up with the leader's log. A leader is behind if its own chaser stands still."""

    CURRENT = "current"
    BEHIND = "behind"
    OPEN = "open"  # another sweep is needed, for at most LONGEST_S


class Entry(t.NamedTuple):
    """A node's entry in gossip, and when it was read, on the monotonic clock."""

    member: Member
    time: float


@dataclass
class _Log:
    """One node's log. The leader had ``goal`` at ``since``; ``moved``: its entry then, or at its last move."""

    goal: int
    since: float
    moved: Entry
    verdict: Verdict = Verdict.OPEN
    is_late: bool = False


class Replication:
    """Follows the logs of a cluster from sweep to sweep. An election, or a node's restart, begins anew."""

    def __init__(self) -> None:
        self._leader: Member | None = None
        self._logs: dict[Endpoint, _Log] = {}
        self._latest: dict[Endpoint, Member] = {}

    def add(self, cluster: ClusterView, now: float) -> None:
        """Take one more sweep, which has ended at ``now`` on the monotonic clock."""
        # A silent node makes the sweep last long after the others have answered.
        began = now - max((view.answer.seconds for view in cluster.views), default=0.0)
        leader, others = None, []
        for node in cluster.nodes:
            if node.own and node.view:
                entry = Entry(node.own, began + node.view.answer.seconds)
                if node is cluster.master:
                    leader = entry
                else:
                    others.append(entry)
        self.add_entries(leader, others)

    def add_gossip(self, members: t.Iterable[Member], now: float) -> None:
        """Take the members as a manager lists them."""
        listed = list(members)
        leader = find_latest_leader(listed)
        self.add_entries(Entry(leader, now) if leader else None, [Entry(member, now) for member in listed])

    def add_entries(self, leader: Entry | None, others: t.Iterable[Entry]) -> None:
        """Take the entries of the leader and of the other nodes."""
        self._latest = {}
        followers = [entry for entry in others if entry.member.is_alive and entry.member.state in _FOLLOWING]
        if leader is None or not followers:  # a node without peers never refreshes its entry
            return
        if self._leader and (self._leader.key, self._leader.epoch_id) != (leader.member.key, leader.member.epoch_id):
            self._logs = {}
        self._leader = leader.member
        for entry in (leader, *followers):
            self._latest[entry.member.key] = entry.member
            self._follow(entry, leader)

    def judge(self, key: Endpoint) -> Verdict | None:
        """Return the verdict on a node; None unless the last sweep showed it as a follower, a replica or their leader.

        Followers that have all that a stuck leader has written to its disk are current, as they can replace it.
        """
        if key not in self._latest or self._leader is None:
            return None
        if key != self._leader.key and self.is_leader_stuck:
            has_all = _get_position(self._latest[key]) >= _get_position(self._leader)
            return Verdict.CURRENT if has_all else self._logs[key].verdict
        return self._logs[key].verdict

    def is_behind(self, key: Endpoint) -> bool:
        return self.judge(key) is Verdict.BEHIND

    def list_behind(self) -> frozenset[Endpoint]:
        return frozenset(filter(self.is_behind, self._latest))

    def is_open(self, *, replicas: bool = False) -> bool:
        """Tell whether another sweep is needed to judge the voters, and with ``replicas`` those too."""
        keys = [key for key, member in self._latest.items() if replicas or member.is_voting]
        return any(self.judge(key) is Verdict.OPEN for key in keys)

    @property
    def is_leader_stuck(self) -> bool:
        """Tell whether the leader does not get its own last record to the disk, so that no write is acknowledged."""
        if self._leader is None or self._leader.key not in self._latest:
            return False
        return self._logs[self._leader.key].verdict is Verdict.BEHIND

    def _follow(self, entry: Entry, leader: Entry) -> None:
        member, end = entry.member, leader.member.writer_checkpoint
        position = _get_position(member)
        log = self._logs.get(member.key)
        if log is None or log.moved.member.instance_id != member.instance_id:
            log = self._logs[member.key] = _Log(end, leader.time, entry)
        has_moved = position != _get_position(log.moved.member)
        if has_moved:
            log.moved = entry
        # A chaser that moves acknowledges writes, however far it is from the end.
        if position >= min(log.goal, end) or (entry is leader and has_moved):
            # A node that was late stays behind until it has reached a goal in time.
            if position >= end or not log.is_late or entry is leader:
                log.verdict = Verdict.CURRENT
            log.goal, log.since, log.moved, log.is_late = end, leader.time, entry, False
        elif _stands_still(log, entry) or entry.time - log.since >= LONGEST_S:
            log.verdict, log.is_late = Verdict.BEHIND, True


def _stands_still(log: _Log, entry: Entry) -> bool:
    is_newer = entry.member.time_stamp != log.moved.member.time_stamp
    return is_newer and entry.time - max(log.since, log.moved.time) >= STANDSTILL_S


def _get_position(member: Member) -> int:
    """Return how far a node's log is on its disk. The writer is one record further when the disk hangs."""
    return min(member.writer_checkpoint, member.chaser_checkpoint)
