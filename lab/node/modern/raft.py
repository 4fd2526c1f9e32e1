# SPDX-License-Identifier: GPL-3.0-or-later
"""Raft as far as the servers from 20.6 on are like it. They have no list of voters, so they can lose events.

* Each node counts by its own ClusterSize: votes when it asks, copies when it leads. Nodes of several sizes, or more
  nodes than the size, can have two leaders at once (measured on 23.10.6 and 24.10.4).
* A leader takes the first ``cluster_size - 1`` voting nodes that subscribe. One more is told to end.
* A node with entries that its new leader has not does not cut its log while it runs: it ends, and the next start cuts.
* A node of 21.10 or earlier stores nothing from a leader of 22.10 or later once its chunk has ended, and goes on when
  an old node leads (measured on 21.10.11 under 23.10.8).
* A read-only replica gets the log, and neither votes nor counts.
* A node whose proposal.chk is behind its log ends if an empty node proposes its election. Of 26.1.0 that was seen in 2
  of 4 runs; here the empty node always proposes the first election, and never the second.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace

from lab.node.raft import Answer, Append, Raft, Request, Role, Unsafe, Vote


class TruncationNeeded(Exception):
    """The log has to be cut behind entry ``index`` before the node can follow."""

    def __init__(self, index: int, leader: str) -> None:
        super().__init__(f"{leader} has another log behind entry {index}")
        self.index = index


@dataclass
class ModernRaft(Raft):
    """One node. ``replicas``: the peers that never vote. ``is_surplus``: its leader has no place for it.

    ``copies_slowly``: until it has caught up, it takes one entry of each request.
    """

    is_replica: bool = False
    allows_surplus: bool = False
    copies_slowly: bool = False
    accepts_low_epoch: bool = False

    def __post_init__(self) -> None:
        self._subscribed: list[str] = []
        self._told: tuple[str, ...] = ()  # what the leader says of its subscribers
        self._had_quorum_at = self.now
        self.replicas: frozenset[str] = frozenset()
        self._said_replica: dict[str, bool] = {}
        self.is_surplus = False
        self._elected_in = 0
        self.find_chunk: t.Callable[[], int] = int  # the number of the chunk in which its log ends
        self._last_chunk: int | None = None  # that it can fill under a newer leader
        super().__post_init__()

    @property
    def voters(self) -> tuple[str, ...]:
        """The leader and its subscribers, as far as this node knows."""
        return (self.me, *self._subscribed) if self.role is Role.LEADER else self._told

    def _is_alone(self) -> bool:
        for peer in list(self._subscribed):
            if self.now - self.progress[peer].answered_at > self.timing.silence:
                self._subscribed.remove(peer)
        if len(self.voters) >= self.quorum:
            self._had_quorum_at = self.now
        return self.now - self._had_quorum_at > self.timing.quorum_lost

    def discovered(self, now: float, peers: t.Collection[str]) -> None:
        super().discovered(now, peers)
        self._subscribed = [peer for peer in self._subscribed if peer in self.progress]

    def lost(self, now: float, peer: str) -> None:
        super().lost(now, peer)
        if peer in self._subscribed:
            self._subscribed.remove(peer)

    def resign(self, now: float, successor: str) -> None:
        """Lead no longer. ``successor`` may be this node: up to 23.10 the old leader can win again."""
        if self.role is not Role.LEADER:
            return
        self.now = now
        last = Append(self.term, self.me, 0, 0, self.commit, self.log.last_index, "", (), successor=successor)
        self.outbox += [(peer, last) for peer in self.progress]
        self._follow("")
        self._wait_for(successor)

    def _wait_for(self, successor: str) -> None:
        first, _last = self.timing.first_try
        self._try_at = self.now + (first if successor == self.me else self.timing.settle)

    # -- where there is no list ----------------------------------------------------------------------------------------

    def _electorate(self) -> tuple[str, ...]:
        if self.is_replica or (self.log.last_index == 0 and self._is_settling()):
            return ()
        return (self.me, *sorted(self.peers - self.replicas))

    @property
    def has_elected(self) -> bool:
        """Whether the leader was elected while this node ran; else the node has joined it."""
        return self._elected_in == self.term

    def _handle_vote(self, vote: Vote) -> Answer:
        had_leader = bool(self.leader or self.last_leader)
        answer = super()._handle_vote(vote)
        if not vote.pre and (answer.ok or had_leader):
            self._elected_in = vote.term
        return replace(answer, last_index=self.log.last_index)

    def _count_vote(self, peer: str, request: Vote, answer: Answer) -> None:
        is_first = self.role is Role.CANDIDATE and not (request.pre or self.last_leader)
        if self.accepts_low_epoch and is_first and answer.ok and not answer.last_index:
            raise Unsafe(
                f"Cannot add Epoch 0, new Epoch numbers must be greater than the Last Epoch  {request.last_term}."
            )
        super()._count_vote(peer, request, answer)

    def _lead(self) -> None:
        self._elected_in = self.term
        self._subscribed = []
        self._had_quorum_at = self.now
        super()._lead()

    def _follow(self, leader: str) -> None:
        self._told = ()
        super()._follow(leader)

    def _count_append(self, peer: str, request: Append, answer: Answer) -> None:
        """A node says with its subscription whether it votes; gossip can still have its former role."""
        self._said_replica[peer] = answer.is_replica
        if answer.is_replica and peer in self._subscribed:
            self._subscribed.remove(peer)
        super()._count_append(peer, request, answer)

    def _admit(self) -> None:
        """Who has the whole log subscribes, while there is room."""
        for peer, progress in self.progress.items():
            is_ready = progress.match >= self.commit and self.now - progress.answered_at <= self.timing.silence
            has_room = len(self.voters) < self.cluster_size
            is_replica = self._said_replica.get(peer, peer in self.replicas)
            if is_ready and has_room and not is_replica and peer not in self._subscribed:
                self._subscribed.append(peer)
                self._advance()

    def _is_full(self) -> bool:
        return len(self.voters) >= self.cluster_size and not self.allows_surplus

    def _is_stranger(self, _request: Request) -> bool:
        return False

    def _handle_append(self, append: Append) -> Answer:
        if self.role is Role.LEADER and append.term == self.term:
            # Two groups voted in one term. One of the two gives way, and loses what only its group has.
            if append.sender < self.me:
                return Answer(self.term, False, last_index=self.log.last_index)
            self._follow("")
        if self.copies_slowly and not self.caught_up:
            append = replace(append, entries=append.entries[:1])
        if self._is_too_old_for(append):
            append = replace(append, entries=())
        answer = super()._handle_append(append)
        if append.successor and self.leader == append.sender:
            self._follow("")
            self._wait_for(append.successor)
        if self.leader == append.sender:
            self._told = append.voters
            has_place = self.is_replica or self.me in append.voters or not append.is_full
            self.is_surplus = answer.ok and self.caught_up and not has_place
        return replace(answer, is_replica=self.is_replica)

    def _is_too_old_for(self, append: Append) -> bool:
        if self.uses_proto3 or not append.uses_proto3:
            self._last_chunk = None
            return False
        if self._last_chunk is None:
            self._last_chunk = self.find_chunk()
        return self.find_chunk() > self._last_chunk

    def _cut(self, index: int, sender: str) -> None:
        raise TruncationNeeded(index - 1, sender)
