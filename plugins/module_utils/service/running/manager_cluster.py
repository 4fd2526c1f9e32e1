# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the cluster of a manager from gossip: its own, that of its nodes, or that of its seeds. For Linux and Windows.

The files may have changed since the start, so the seeds count only if the running servers do not list enough nodes.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import typing as t
from dataclasses import dataclass, replace

from ...cluster.gossip import discovery, expansion, query, view
from ...common.endpoint import Endpoint, is_any
from ...common.errors import EventStoreError
from ...config import addresses
from ..stopping import conditions
from . import readiness

if t.TYPE_CHECKING:
    from ...config.effective import Effective
    from ..request import ServiceOptions
    from ..stopping.cluster_options import ClusterOptions
    from ..stopping.peers import ClusterClient

TIMEOUT_S = readiness.ANSWER_TIMEOUT_S


@dataclass(frozen=True)
class Manager:
    """What a host knows of its manager. ``options`` (None if unreadable) and ``nodes`` are those of the next start.

    ``running``: the nodes that run now. ``listening``: the addresses that the manager holds.
    ``is_remote``: the queries come from outside the cluster's internal network, as those of the controller do.
    """

    options: Effective | None
    nodes: t.Sequence[Effective]
    running: conditions.Stop
    listening: t.Collection[Endpoint] = ()
    is_remote: bool = False

    @property
    def planned(self) -> conditions.Stop:
        """The nodes of the next start."""
        known = tuple(addresses.list_known_addresses(node.by_name) for node in self.nodes)
        size = max((int(node.value("ClusterSize")) for node in self.nodes), default=None)
        return conditions.Stop(self.running.service, known, size)


class ManagerCluster:
    """The cluster of a manager, as it is when this is made. ``size``: the ClusterSize to count by, 0 if unknown."""

    def __init__(self, manager: Manager) -> None:
        if manager.running.cluster_size == 1 and _is_member(manager):
            manager = replace(manager, running=replace(manager.running, cluster_size=None))
        self.manager = manager
        own = manager.running if manager.running.nodes else manager.planned
        expected = own.cluster_size or manager.planned.cluster_size or 0
        self._cluster = view.ClusterView([]) if own.cluster_size == 1 or not own.nodes else _ask(manager, expected)
        self._nodes = _list_nodes(self._cluster)
        self._own = [node for node in conditions.find_stopped_nodes(self._cluster, own) if node.member]
        self._is_single = own.cluster_size == 1 or (expected == 1 and self._shows_single_node())
        self.size = own.cluster_size or max(expected, len(self._nodes))

    def _shows_single_node(self) -> bool:
        return len(self._nodes) <= 1 and any(
            node.claims_master and node.view and view.lets_gossip_hang(node.view) for node in self._cluster.nodes
        )

    def _is_in_cluster(self) -> bool:
        in_sync = [node for node in self._own if node.is_alive and node.member and node.member.is_in_sync]
        return self._is_single or len(in_sync) >= len(self.manager.running.nodes or self.manager.nodes)

    def describe(self, request: ServiceOptions, *, is_running: bool, uptime_s: float | None = None) -> dict[str, t.Any]:
        """Return the result of the step ``discover``."""
        return {
            "changed": False,
            "kind": view.MANAGER,
            "version": "",
            "cluster": self._complete_cluster(request).describe_servers(),
            "is_leader": any(node.is_alive and node.member and node.member.is_master for node in self._own),
            "is_running": is_running,
            "is_in_cluster": is_running and self._is_in_cluster(),
            "uptime_s": uptime_s,
            "needs_password": True,
        }

    def make_peers(self, request: ServiceOptions, *more: t.Any) -> ClusterClient | None:
        """Do as ``ServiceOptions.connect``; None if no other node is known, which refuses a stop."""
        cluster = self._complete_cluster(request)
        if self._is_single and not cluster.override:  # which has no quorum to keep
            cluster = replace(cluster, override=cluster.name)
        if not (cluster.endpoints or cluster.override):
            return None
        return request.connect(cluster, *more)

    def find_again(self) -> ManagerCluster:
        """Find the cluster of the nodes in the files, after their start."""
        return ManagerCluster(replace(self.manager, running=self.manager.planned, listening=()))

    def _complete_cluster(self, request: ServiceOptions) -> ClusterOptions:
        """Return the option ``cluster`` with what was found."""
        endpoints = self.list_endpoints(request.host)
        return request.cluster.complete(request.name, endpoints, self.size or None)

    def list_endpoints(self, host: str) -> list[dict[str, str]]:
        if len(self._nodes) <= 1:
            return []
        endpoints = {}
        for server in sorted(self._cluster.servers, key=lambda server: server.key):
            if member := server.member:
                is_external = self.manager.is_remote and member.key not in self._internal_only
                address = member.external_http if is_external else member.key
                kind = view.MANAGER if member.is_manager else view.DATABASE
                entry = {"address": str(address), "internal": str(member.key), "kind": kind}
                endpoints[address] = {**entry, "host": host} if server in self._own else entry
        return list(endpoints.values())

    @functools.cached_property
    def _internal_only(self) -> set[Endpoint]:
        """The keys of the nodes that have GossipOnExt: false. If one of this host has it, all are taken to."""
        if not all(map(_has_external_gossip, self.manager.nodes)):
            return {node.key for node in self._nodes}
        alive = [node.member for node in self._nodes if node.member and node.is_alive]
        keys = {member.external_http: member.key for member in alive if not is_any(member.external_http.host)}
        answers = query.ask([view.Target(address) for address in keys], TIMEOUT_S)
        return {keys[each.target.address] for each in answers if expansion.hides_gossip(each)}

    def find_restart_obstacles(self) -> t.Iterator[str]:
        """Report the changes in the files with which a running node would not be seen to rejoin its cluster."""
        planned = self.manager.planned
        if self.size > 1 and planned.cluster_size == 1:
            yield f"its node is one of {self.size}, but would start as a cluster of one; set ClusterSize: {self.size}"
        keys = [addresses.find_gossip_address(node.by_name, lists_clients=False) for node in self.manager.nodes]
        for node in self._own:
            if not any(key == node.key or (is_any(key.host) and key.port == node.key.port) for key in keys):
                yield (
                    f"it runs the node {node.key}, which its files no longer start; correct them, or use state: "
                    "stopped, and then state: started"
                )


def _list_nodes(cluster: view.ClusterView) -> list[view.ServerView]:
    """List the database nodes that gossip has, dead or alive."""
    return [node for node in cluster.nodes if node.member]


def _has_external_gossip(options: Effective) -> bool:
    return options.value("GossipOnExt") is not False


def _is_member(manager: Manager) -> bool:
    """Tell whether gossip lists a running node as alive beside others, which a cluster of one never is.

    The nodes are asked only if the manager is silent, because a single node lets the request time out.
    """
    for targets in itertools.islice(_list_sources(manager), 2):
        answers = query.ask([each for each in targets if not is_any(each.address.host)], TIMEOUT_S)
        found = [answer for answer in answers if answer.gossip]
        if found:
            cluster = view.ClusterView(found[:1])
            own = conditions.find_stopped_nodes(cluster, manager.running)
            return len(_list_nodes(cluster)) > 1 and any(node.member and node.is_alive for node in own)
    return False


def _ask(manager: Manager, size: int) -> view.ClusterView:
    """Ask the manager, then its nodes, and then the seeds, until the answers list a whole cluster."""
    views: list[view.View] = []
    for targets in _list_sources(manager):
        for answer in query.ask([each for each in targets if not is_any(each.address.host)], TIMEOUT_S):
            # A server can answer at two addresses.
            is_known = answer.own and any(each.own and each.own.key == answer.own.key for each in views)
            if (answer.gossip or answer.state) and not is_known:
                views.append(answer)
        if len(_list_nodes(view.ClusterView(views))) >= max(size, 2):
            break
    return view.ClusterView(views)


def _list_sources(manager: Manager) -> t.Iterator[list[view.Target]]:
    def locate(options: Effective) -> Endpoint:
        ports = addresses.list_http_ports(options.by_name)
        is_external = manager.is_remote and _has_external_gossip(options)
        return addresses.choose_query_address(options.by_name, ports[-1 if is_external else 0])

    configured = [manager.options] if manager.options else []
    own = [address for address in manager.listening if not is_any(address.host)] or list(map(locate, configured))
    yield [view.Target(address, kind=view.MANAGER) for address in own]
    yield [view.Target(locate(node)) for node in manager.nodes]
    seeds: set[Endpoint] = set()
    for options in (*configured, *manager.nodes):
        seeds.update(list_seeds(options))
    if manager.is_remote and manager.options:  # a firewall may leave only the external port open
        internal, external = (manager.options.value(name) for name in ("IntHttpPort", "ExtHttpPort"))
        seeds |= {Endpoint(seed.host, external) for seed in seeds if seed.port == internal}
    yield [view.Target(seed, kind=view.MANAGER) for seed in sorted(seeds)]


def list_seeds(options: Effective) -> list[Endpoint]:
    with contextlib.suppress(EventStoreError):
        if not options.value("DiscoverViaDns"):
            return [Endpoint.parse(str(seed)) for seed in options.value("GossipSeed") or ()]
        nameservers = options.by_name.get("Nameservers") or ()
        found = discovery.resolve(options.value("ClusterDns"), nameservers=nameservers, timeout_s=TIMEOUT_S)
        return [Endpoint(ip, options.value("ClusterGossipPort")) for ip in found]
    return []
