# SPDX-License-Identifier: GPL-3.0-or-later
"""The elections of nodes from 20.6 on: as safe as Raft with as many nodes as the size, and unsafe with more."""

from __future__ import annotations

import typing as t

import pytest

from lab.node.modern.raft import ModernRaft, TruncationNeeded
from lab.node.raft import Answer, Request, Role
from tests.unit.lab.test_raft import Cluster, MemoryLog, storm


class Node(ModernRaft):
    """``cut_behind``: the last entry that it keeps, if it ends to truncate."""

    cut_behind: int | None = None

    def handle(self, now: float, request: Request) -> Answer | None:
        try:
            return super().handle(now, request)
        except TruncationNeeded as needed:
            self.cut_behind = needed.index
            return None


class ModernCluster(Cluster):
    """``sizes``: the ClusterSize of nodes that have another one. Whoever has to truncate is started again.

    ``is_safe``: no two nodes ever commit different entries.
    """

    sizes: t.ClassVar[dict[str, int]] = {}
    replicas: t.ClassVar[frozenset[str]] = frozenset()
    is_safe = True

    def start(self, name: str) -> None:
        log, box = self.disks[name]
        ids = (f"id-{name}-{self.rng.random()}" for _ in iter(int, 1))
        size = self.sizes.get(name, self.size)
        is_replica = name in self.replicas
        node = Node(name, size, log, box, self.rng, lambda: next(ids), self.now, is_replica=is_replica)
        node.replicas = self.replicas
        self.nodes[name] = node
        self.discover(name)

    def observe(self, name: str) -> None:
        if not self.is_safe:
            self.committed.clear()
        super().observe(name)
        cut_behind = t.cast("Node", self.nodes[name]).cut_behind
        if cut_behind is not None:
            self.crash(name)
            self.disks[name][0].truncate(cut_behind)
            self.start(name)


@pytest.mark.parametrize("seed", range(40))
def test_three_nodes_survive_a_storm(seed: int) -> None:
    storm(ModernCluster(seed, "ABC", 3), 120)


def settled(cluster: ModernCluster, seconds: float = 6) -> ModernCluster:
    cluster.loss = 0.0
    for name in sorted(cluster.nodes):
        cluster.discover(name)
    cluster.run(seconds)
    return cluster


def leaders(cluster: ModernCluster) -> list[str]:
    return [name for name, node in cluster.nodes.items() if node.role is Role.LEADER]


def cut(cluster: ModernCluster, one: str, other: str) -> None:
    cluster.cut = {frozenset((a, b)) for a in one for b in other}


def test_a_fourth_node_is_surplus_and_makes_two_leaders_possible() -> None:
    """Measured on 23.10.6 and 24.10.4: {3,3} and {3,3} of one cluster each acknowledge, and one side loses all."""
    cluster = settled(ModernCluster(1, "ABCD", 3))
    cluster.is_safe = False
    (old,) = leaders(cluster)
    (surplus,) = [name for name, node in cluster.nodes.items() if t.cast("ModernRaft", node).is_surplus]
    partner = next(name for name in "ABCD" if name not in (old, surplus))
    others = "".join(name for name in "ABCD" if name not in (old, partner))
    cut(cluster, old + partner, others)
    cluster.run(10)
    assert len(leaders(cluster)) == 2
    log = t.cast("MemoryLog", cluster.disks[old][0])
    cluster.nodes[old].propose(cluster.now, [b"acknowledged, and lost"])
    cluster.observe(old)
    cluster.run(1)
    assert cluster.nodes[old].commit == log.last_index
    cluster.cut.clear()
    cluster.run(10)
    (new,) = leaders(cluster)
    assert new in others
    assert b"acknowledged, and lost" not in [entry.payload for entry in log.entries]


def test_a_leader_of_a_larger_size_has_a_place_for_all() -> None:
    cluster = ModernCluster(2, "ABCD", 5)
    assert not any(t.cast("ModernRaft", node).is_surplus for node in settled(cluster).nodes.values())


def test_each_node_counts_by_its_own_size() -> None:
    """{3,3} elects, and {5,5} of five does not (measured when a cluster grew from 3 to 5)."""

    class Mixed(ModernCluster):
        sizes: t.ClassVar[dict[str, int]] = {"A": 3, "B": 3}

    cluster = settled(Mixed(3, "ABCDE", 5))
    cut(cluster, "AB", "CDE")
    cut(cluster, "ABC", "DE")
    cluster.run(12)
    assert leaders(cluster)[0] in "ABC"
    cluster.cut |= {frozenset(pair) for pair in ("AC", "BC")}
    cluster.run(12)
    assert set(leaders(cluster)) <= {"A", "B"}
    assert leaders(cluster)


def test_a_read_only_replica_neither_votes_nor_counts() -> None:
    class WithReplica(ModernCluster):
        replicas = frozenset("C")

    cluster = settled(WithReplica(4, "ABC", 3))
    (leader,) = leaders(cluster)
    assert leader in "AB"
    assert t.cast("MemoryLog", cluster.disks["C"][0]).entries == t.cast("MemoryLog", cluster.disks[leader][0]).entries
    before = list(t.cast("MemoryLog", cluster.disks[leader][0]).entries)
    cluster.crash("A" if leader == "B" else "B")
    cluster.run(12)
    assert leaders(cluster) == []
    assert t.cast("MemoryLog", cluster.disks[leader][0]).entries == before, "it was elected by the replica"


@pytest.mark.parametrize("successor", ["other", "same"])
def test_a_leader_that_resigns_names_who_asks_first(successor: str) -> None:
    cluster = settled(ModernCluster(5, "ABC", 3))
    (old,) = leaders(cluster)
    wanted = old if successor == "same" else next(name for name in "ABC" if name != old)
    t.cast("ModernRaft", cluster.nodes[old]).resign(cluster.now, wanted)
    cluster.observe(old)
    assert leaders(cluster) == []
    cluster.run(0.5)
    assert leaders(cluster) == [wanted]


def test_an_old_node_stores_nothing_from_a_newer_leader_once_its_chunk_has_ended() -> None:
    cluster = settled(ModernCluster(1, "ABC", 3))
    (name,) = leaders(cluster)
    leader, old = cluster.nodes[name], t.cast("Node", next(node for node in cluster.nodes.values() if node.me != name))
    last = old.log.last_index + 1
    old.find_chunk = lambda: int(old.log.last_index >= last)
    for node in cluster.nodes.values():
        node.uses_proto3 = node is not old
    for payload in (b"the last of the chunk", b"the first of the next"):
        leader.propose(cluster.now, [payload])
        cluster.observe(name)
        cluster.run(1)
    assert (old.log.last_index, leader.commit) == (last, last + 1)
    leader.uses_proto3 = False
    cluster.run(1)
    assert old.log.last_index == last + 1
