# SPDX-License-Identifier: GPL-3.0-or-later
"""All that one history acts on, and what it remembers in order to judge the product."""

from __future__ import annotations

import collections
import copy
import os
import random
import typing as t
from dataclasses import dataclass

from tests.faults.simulation import oracle
from tests.faults.simulation.cluster import Cluster
from tests.faults.simulation.ledger import Moment, State
from tests.faults.simulation.machines import Machines
from tests.faults.simulation.node import Node, Release
from tests.faults.simulation.product import NAME, Product
from tests.faults.simulation.storage import Storage

T = t.TypeVar("T")


class Layout(t.NamedTuple):
    voters: int
    replicas: int
    release: Release
    has_repository: bool = False
    is_shared: bool = False  # other clusters use the repository too, and its storage loses files
    directory_segments: int = 0  # if few fill a directory, the product lists only a part of them

    def __str__(self) -> str:
        sizes = f"voters: {self.voters}, replicas: {self.replicas}"
        return f"version {self.release.version}, {sizes}{', with a repository' if self.has_repository else ''}"


@dataclass
class Backup:
    """A backup in ``directory``, which must always have this ``state`` unless the simulation has damaged it."""

    directory: str
    state: State
    is_damaged: bool = False


class World:
    """``story``: what has happened, for a report. ``effects``: how often each event really took place."""

    def __init__(self, root: str, layout: Layout) -> None:
        self.layout, self.rng, self.machines = layout, random.Random(), Machines(root)
        os.mkdir(self.machines.controller)
        numbers = range(1, layout.voters + layout.replicas + 1)
        nodes = [Node(root, f"es{it}", layout.release, self.rng, is_voter=it <= layout.voters) for it in numbers]
        self.story: list[str] = []
        self.effects: collections.Counter[str] = collections.Counter()
        self.cluster = Cluster(nodes, self.machines, self.rng)
        self.storage = Storage(f"{root}/storage", NAME, self.machines)
        self.product = Product(self.cluster, self.machines, self.story, self.storage if layout.has_repository else None)
        self.backups: dict[str, Backup] = {}  # by directory
        self.rotten: set[int] = set()  # the inodes of the damaged files of backups
        # The reasons for which a restore may be refused.
        self.last_scavenge = self.last_restore = 0
        self.restored: set[State] = set()  # the states to which restores have gone
        self.has_lost_logs = False
        self.has_damage = False
        self.neighbours: list[World] = []  # the other clusters that use the repository
        self.may_compete = False  # one of them has stored something since the last claim
        self.restored_with: t.Mapping[str, str] = {}  # the options of the last restore
        self._first_ledger = self.cluster.ledger

    def make_neighbour(self, name: str) -> World:
        """Return this world as a new single node sees it, which has the same cluster name and repository."""
        other = copy.copy(self)
        node = Node(self.machines.root, name, self.layout.release, self.rng, is_voter=True)
        other.cluster, other.last_restore = Cluster([node], self.machines, self.rng), 0
        other.product = Product(other.cluster, self.machines, self.story, self.storage)
        return other

    def list_all_moments(self) -> list[Moment]:
        """List the writes of all clusters, the oldest first."""
        ledgers = [self._first_ledger, *(other.cluster.ledger for other in self.neighbours)]
        return sorted((moment for ledger in ledgers for moment in ledger.moments), key=lambda moment: moment.time)

    def chance(self, probability: float) -> bool:
        return self.rng.random() < probability

    def pick_some(self, items: t.Sequence[T]) -> list[T]:
        """Pick at least one of the items."""
        return self.rng.sample(items, self.rng.randint(1, len(items)))

    def has_clients(self, state: State) -> bool:
        """Tell whether a client has written, so that the state is not that of a new cluster."""
        return any(not name.startswith(b"$") for name in state.streams)

    def note_loss(self, before: State, after: State) -> None:
        """Note that a failover or restore_discard may have left no copy of the writes that it has dropped."""
        self.storage.unsaved |= set(before.list_lineage()) - set(after.list_lineage())

    def tell(self, text: str) -> None:
        self.story.append(f"  {text}")

    def count(self, effect: str, number: int = 1) -> None:
        self.effects[effect] += number

    def start(self, node: Node) -> None:
        node.start()
        self.product.note_start(node)

    def start_all(self) -> None:
        """Start the nodes that are down, and let all catch up."""
        for node in self.cluster.present:
            node.lags = False
            if not node.runs:
                self.start(node)
        self.cluster.settle()

    def check_nodes(self, nodes: t.Iterable[Node]) -> None:
        """Read the files of nodes that have all writes."""
        for node in nodes:
            oracle.check_directory(node.db, self.cluster.ledger.current)
            self.count("directory compared")
