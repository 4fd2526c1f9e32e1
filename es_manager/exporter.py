# SPDX-License-Identifier: GPL-3.0-or-later
"""Metrics of a cluster without managers: a manager with ``IntHttpPort: 0``, which starts no node and does not gossip.

It asks all servers as ``es-manager check`` does, so it needs no port that is not open anyway.
"""

from __future__ import annotations

import asyncio
import logging
import time
import typing as t
import uuid
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import replica_lag, replication, view
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import REPLICA, Member
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.membership import utc_now
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.report import report
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.types import MemberFacts, StandbyFacts
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.certificate import read
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import Effective
from ansible_collections.eventstore.cluster.plugins.module_utils.database import unmanaged
from ansible_collections.eventstore.cluster.plugins.module_utils.database.replica_lag import LogEnd, date_replicas
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data, server_start
from es_manager import check, contacts, options, output
from es_manager.background_tasks import lasting, signalled, until_stopped
from es_manager.metrics import Metrics
from es_manager.process import Node, Process, Running, find_running
from es_manager.server import GossipServer
from es_manager.trust import Trust

log = logging.getLogger("es-manager")

INTERVAL_S = 10.0
TIMEOUT_S = 2.0


class Watched:
    """The cluster and the nodes of this machine, as they were seen last. ``replicas``: their planned number."""

    def __init__(self, config: str, nodes: t.Sequence[Node], replicas: int = 0) -> None:
        self._replicas, self._meter = replicas, replica_lag.Meter()
        self._logs = replication.Replication()
        self._config = config
        self._last: dict[str, Running] = {}
        self._told = ""
        self.nodes = nodes  # who starts none has no exit codes, and holds none
        self.members: list[Member] = []
        self.clock_skew_s = 0.0
        self.standby: StandbyFacts | None = None
        self.behind: frozenset[Endpoint] = frozenset()

    def look(self) -> None:
        """Look for the processes of the nodes, and ask all servers."""
        for node in self.nodes:
            running = find_running(node.command)
            node.process = Process(running) if running else None
            if running:
                node.restarts += self._last.get(node.name, running) != running
                self._last[node.name] = running
        problem = ""
        try:
            asked = contacts.read(self._config, TIMEOUT_S)
            seen, described = self._sweep(asked)
        except EventStoreError as error:
            problem, self.members, described = str(error), [], []
            for node in self.nodes:
                node.stats, node.runs_unseen = {}, False
        else:
            answering = {each.target.address for each in seen.views if each.own}
            for node in self.nodes:
                node.runs_unseen = node.endpoint in answering and any(map(unmanaged.is_unmanaged, node.data))
            self._ask(asked)
            self.members = [node.member for node in seen.nodes if node.member]
            self.clock_skew_s, self.behind = seen.clock_skew_s, self._logs.list_behind()
        self.standby = replica_lag.summarise_replicas(self._add_logged_lags(described), self._replicas)
        if problem and problem != self._told:
            log.error("the cluster cannot be asked: %s", problem)
        self._told = problem

    def _sweep(self, asked: contacts.Contacts) -> tuple[view.ClusterView, list[MemberFacts]]:
        """Ask all servers. Replicas are a little behind under load, so ask again until they have what was seen."""
        began = time.monotonic()

        def observe() -> tuple[view.ClusterView, list[MemberFacts]]:
            seen = check.look(asked, TIMEOUT_S)
            return seen, report(seen, now=time.monotonic(), meter=self._meter, replication=self._logs)["members"]

        def is_measured(sweep: tuple[view.ClusterView, list[MemberFacts]]) -> bool:
            lags = [member["lag_s"] for member in sweep[1] if member["answers"] and member["state"] == REPLICA]
            is_recent = any(lag is not None and lag <= time.monotonic() - began for lag in lags)
            return is_recent or not lags or sweep[0].master is None

        pause_s = replica_lag.WAIT_S / 4
        last = wait_until(observe, is_measured, timeout_s=replica_lag.WAIT_S, longest_pause_s=pause_s).last
        if not self._logs.is_open():
            return last
        return wait_until(
            observe, lambda _sweep: not self._logs.is_open(), timeout_s=replication.LONGEST_S, longest_pause_s=pause_s
        ).last

    def _add_logged_lags(self, members: list[MemberFacts]) -> list[MemberFacts]:
        """Fill in the lags that are older than this program, from the log of a voter of this machine."""
        ends: dict[str, LogEnd] = {}
        for member in members:
            if member["answers"] and member["is_replica"] and member["lag_s"] is None:
                ends[member["name"]] = t.cast("LogEnd", member)
        in_sync = {member["address"] for member in members if member["in_sync"]}
        voters = [node for node in self.nodes if node.data and str(node.endpoint) in in_sync]
        times = date_replicas(voters[0].data[0], ends) if ends and voters else {}
        lags = {name: round(max(0.0, time.time() - until), 3) for name, until in times.items()}
        return [{**member, "lag_s": lags.get(member["name"], member["lag_s"])} for member in members]

    def _ask(self, known: contacts.Contacts) -> None:
        """Read each node's statistics and certificate. From 23.6 on statistics need a user, and stay empty here."""
        requests = [
            (node, sweep.Request(node.endpoint, "/stats", node.server_name)) for node in self.nodes if node.endpoint
        ]
        with known.sweeper() as sweeper:
            answers = sweeper.sweep([request for _node, request in requests], timeout_s=TIMEOUT_S)
        for (node, _request), answer in zip(requests, answers):
            node.stats = output.stats(answer.body) if node.runs else {}
            certificate = read(answer.certificate)
            node.certificate_begins = certificate.begins if certificate else None
            node.certificate_ends = certificate.ends if certificate else None  # also of one that has expired


async def run(effective: Effective) -> None:
    """Serve metrics until SIGTERM or SIGINT."""
    stopped = signalled()
    _internal, endpoint = options.endpoints(effective)
    nodes = [own_node(entry.config or "", entry.arguments) for entry in contacts.listed(effective)]
    watched, metrics = Watched(effective.value("Config"), nodes, effective.value("Replicas")), Metrics(nodes)
    # By its gossip, in which there is no one else, es_service knows a manager.
    alone = Trust(Member.manager(str(uuid.uuid4()), utc_now(), endpoint, endpoint))
    server = GossipServer(
        alone,
        None,
        endpoint,
        lambda: metrics.text(watched.members, watched.clock_skew_s, watched.standby, watched.behind),
    )

    async def look() -> None:
        while True:
            await asyncio.to_thread(watched.look)
            await asyncio.sleep(INTERVAL_S)

    await server.start()
    log.info("es-manager serves metrics on http://%s/metrics, and starts no node", endpoint)
    try:
        await until_stopped(stopped, server.failed(), lasting("the query of the cluster", look))
    finally:
        await server.stop()


def own_node(config: str, arguments: t.Sequence[str]) -> Node:
    """A node of this machine; its database is below a directory that is known, as the plan sets ``Db``."""
    node = Node(Path(config).stem, ("", *arguments), Path("/dev/null"))
    settings = server_start.Start(list(arguments)).guess_options(config)
    if settings:
        entry = contacts.entry(settings, view.DATABASE)
        node.endpoint, node.server_name = Endpoint.parse(entry["address"]), entry["server_name"]
        node.data, node.cluster_size = data.list_directories(settings), settings.value("ClusterSize")
    return node
