# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the other nodes of a stopped service by its seeds, for a task that names none. For Linux and Windows."""

from __future__ import annotations

import contextlib
import typing as t
from dataclasses import dataclass
from pathlib import Path

from ...common.endpoint import Endpoint, is_ip
from ...common.errors import EventStoreError, GossipError
from ...database.history_marker import DIRECTORY_SUFFIX
from ...host import procfs
from ..providers import systemd
from ..starting.survey import Question
from ..stopping.conditions import Stop
from ..stopping.peers import ClusterClient
from . import data, discovery, manager_cluster, server_start

if t.TYPE_CHECKING:
    from ...config.effective import Effective
    from ..starting.place import Place
    from ..starting.survey import HasData


@dataclass(frozen=True)
class Neighbours:
    """``manager``: its options, if the service is one. ``is_remote``: this code runs on the controller."""

    places: t.Sequence[Place]
    manager: Effective | None = None
    is_remote: bool = False

    @property
    def _nodes(self) -> list[Effective]:
        return [place.effective for place in self.places if place.effective]

    def find_peers(self) -> ClusterClient | None:
        """Return the cluster that the seeds know; None if they know no other node, or its CAs cannot be read."""
        if self.manager:
            manager = manager_cluster.Manager(self.manager, self._nodes, Stop("", ()), is_remote=self.is_remote)
            endpoints = manager_cluster.ManagerCluster(manager).list_endpoints("")
            return ClusterClient({"endpoints": endpoints}) if endpoints else None
        found = discovery.discover([], self._nodes)
        if len(found.endpoints) <= 1:
            return None
        try:
            trust = {"ca": found.read_cas()} if found.ca_paths else None
            peers = ClusterClient({"endpoints": found.endpoints, "tls": trust})
        except GossipError:
            return None
        if found.identity:
            peers.introduce(found.identity)
        return peers

    def pose_question(self, given: t.Sequence[str]) -> Question:
        """Say where the other nodes may have data. ``given``: their addresses, which take the place of the seeds."""
        voters = [place for place in self.places if place.votes]
        seeds = {Endpoint.parse(seed, names=True) for seed in given} or self._list_seeds()
        others = sorted(seed for seed in seeds if not any(discovery.is_own(seed, node) for node in self._nodes))
        return Question(
            size=max(int(options.value("ClusterSize")) for options in self._nodes),
            voters=len(voters),
            configs=[place.config for place in voters],
            directories=[place.db for place in voters],
            seeds=list(map(str, others)),
            local={} if self.manager or self.is_remote else self._look_beside(others),
            has_manager=bool(self.manager),
        )

    def _list_seeds(self) -> set[Endpoint]:
        if not self.manager:
            return set(discovery.list_seeds(self._nodes[0]))
        return set(manager_cluster.list_seeds(self.manager))

    def _look_beside(self, seeds: t.Sequence[Endpoint]) -> HasData:
        """Tell for each seed at an address of this host whether the node of another service has data there."""
        local = [seed for seed in seeds if is_ip(seed.host) and not procfs.refusal(Endpoint(seed.host, 0))]
        places = list(self._list_other_places()) if local else []
        found: dict[str, bool | None] = {}
        for seed in local:
            place = next((place for place in places if seed in place.addresses), None)
            found[str(seed)] = data.has_data(place) if place else False
        return found

    def _list_other_places(self) -> t.Iterator[Place]:
        notes = Path(self.places[0].config).parent.glob(f"*{DIRECTORY_SUFFIX}")
        configs = [str(note).removesuffix(DIRECTORY_SUFFIX) for note in notes]
        with contextlib.suppress(EventStoreError):
            commands = map(systemd.read_installed_command, systemd.list_installed_services())
            configs += filter(None, map(server_start.parse_config_argument, commands))
        yield from filter(None, (data.read_place(["--config", config], {}) for config in configs))
