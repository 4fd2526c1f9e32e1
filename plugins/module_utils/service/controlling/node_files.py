# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of the nodes of a service on Linux, as ``admission.py`` needs them."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...database import history_marker
from ...database.index_directory import check_index
from ..running import data
from ..running.neighbours import Neighbours
from ..starting import admission
from ..starting.conditions import StartReason
from ..states import Kind
from ..units import foreign_services

if t.TYPE_CHECKING:
    from ..running.processes import ServiceProcesses
    from ..starting.conditions import StartingNode
    from ..starting.place import Place
    from ..starting.survey import Question
    from ..stopping.peers import ClusterClient


class LinuxNodeFiles:
    """Implements ``admission.NodeFiles``."""

    def __init__(self, running: ServiceProcesses, *, verifies: bool = False) -> None:
        """``verifies``: the first look reads all chunks. A node joins before it finds a wrong checksum."""
        self._running, self._verifies = running, verifies
        self.keeps_down = running.definition.kind == Kind.MANAGER

    def look(self, occasion: StartReason) -> list[StartingNode]:
        pids = self._running.pids()
        nodes = [self._describe(place, pids, occasion) for place in self._running.places()]
        if self._verifies and occasion is not StartReason.HOLD:
            self._verifies = False
            return [self._verify(node) for node in nodes]
        return nodes

    def list_planned(self) -> t.Sequence[Place]:
        return self._running.list_planned_nodes()

    def find_peers(self) -> ClusterClient | None:
        return self._describe_neighbours().find_peers()

    def pose_question(self, seeds: t.Sequence[str]) -> Question:
        return self._describe_neighbours().pose_question(seeds)

    def _describe_neighbours(self) -> Neighbours:
        return Neighbours(self._running.places(), self._running.effective if self.keeps_down else None)

    def _verify(self, node: StartingNode) -> StartingNode:
        from ..running import diagnosis  # rarely used

        if not node.data or node.corruption or node.losses or node.is_half_restored:
            return node
        return replace(node, corruption=diagnosis.diagnose_service(self._running, node.place, seconds=float("inf")))

    def _describe(self, place: Place, pids: t.Sequence[int], occasion: StartReason) -> StartingNode:
        used = data.find_open_databases(place.config, pids)
        if occasion is StartReason.HOLD:
            return admission.read_node(place, runs=bool(used))
        compared = [] if self._running.definition.is_foreign else used  # InstalledControl compares those
        losses = [*data.losses(place, compared), *foreign_services.find_forgotten_data(place)]
        faults = [] if place.in_memory else check_index(place.db, place.index)
        return admission.read_node(place, runs=bool(used), losses=losses, index_faults=faults)

    def put_aside(self, place: Place) -> str:
        from ...database import move_aside  # rarely used

        return str(move_aside.put_aside(place.db, place.index))

    def give_up(self, place: Place) -> t.ContextManager[None]:
        return history_marker.given_up(place.config)

    def note(self, place: Place) -> None:
        data.follow(place)

    def save(self) -> None:
        """Do nothing: the records are written in place."""

    def spell(self, text: str) -> str:
        return text
