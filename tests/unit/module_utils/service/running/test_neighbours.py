# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a stopped service looks for the other nodes, before it lets an empty node start."""

from __future__ import annotations

import errno
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import names
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data, discovery
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.neighbours import Neighbours
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import ClusterClient
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.servers import parse_options
from tests.doubles.database import Database
from tests.doubles.gossip.answers import HEALTHY, Network

HERE = "10.0.0.1"
SEEDS = [f"{HERE}:2112", f"{HERE}:2212", f"{HERE}:2312", "10.0.0.2:2112"]
MANAGER = parse_options(
    "manager", "3.4.0", f"IntIp: {HERE}\nExtIp: {HERE}\nDiscoverViaDns: false\nGossipSeed: ['10.0.0.2:30777']", "/m"
)


@pytest.fixture(autouse=True)
def network(monkeypatch: pytest.MonkeyPatch) -> Network:
    made = Network(HEALTHY)
    monkeypatch.setattr(query, "ask", made.ask)
    monkeypatch.setattr(names, "lookup", lambda *_name: ["10.0.0.9"])
    monkeypatch.setattr(procfs, "refusal", lambda address: 0 if address.host in (HERE, "es") else errno.EADDRNOTAVAIL)
    monkeypatch.setattr(systemd, "list_installed_services", list)
    return made


def make_node(folder: Path, port: int = 2112, size: int = 3) -> Place:
    config = folder / f"{port}.conf"
    config.write_text(
        f"Db: {folder}/{port}\nClusterSize: {size}\nIntIp: {HERE}\nExtIp: {HERE}\nIntHttpPort: {port}\n"
        f"ExtHttpPort: {port + 1}\nDiscoverViaDns: false\nGossipSeed: {SEEDS}\n"
    )
    return t.cast("Place", data.read_place(["--config", str(config)], {}))


def test_the_question_has_the_voters_and_leaves_out_the_seeds_of_the_service(tmp_path: Path) -> None:
    voter, single = make_node(tmp_path), make_node(tmp_path, 2212, size=1)
    unreadable = Place("", "/db", "/index", in_memory=False, option="Db", votes=False)
    question = Neighbours([voter, single, unreadable]).pose_question([])
    assert (question.size, question.voters, question.seeds) == (3, 1, SEEDS[2:])
    assert (question.configs, question.directories) == ([voter.config], [voter.db])


def test_given_addresses_replace_the_seeds_and_only_an_ip_address_is_taken_for_local(tmp_path: Path) -> None:
    question = Neighbours([make_node(tmp_path)]).pose_question(["es:2113"])
    assert (question.seeds, question.local) == (["es:2113"], {})


def test_a_node_of_another_service_on_this_host_is_looked_at(tmp_path: Path) -> None:
    own, full, lost = (make_node(tmp_path, port) for port in (2112, 2212, 2312))
    assert Neighbours([own]).pose_question([]).local == {SEEDS[1]: False, SEEDS[2]: False}
    Database(Path(full.db)).write(10)
    for node in (full, lost):
        history_marker.note_directory(node.config, node.db)
    assert Neighbours([own]).pose_question([]).local == {SEEDS[1]: True, SEEDS[2]: None}
    assert Neighbours([own], is_remote=True).pose_question([]).local == {}


def test_a_manager_has_seeds_of_its_own_which_are_no_nodes(tmp_path: Path) -> None:
    neighbours = Neighbours([make_node(tmp_path)], MANAGER)
    assert neighbours.pose_question([]).seeds == ["10.0.0.2:30777"]
    assert neighbours.pose_question([f"{HERE}:30877"]).local == {}


def test_a_manager_finds_the_peers_that_its_seeds_know(tmp_path: Path, network: Network) -> None:
    neighbours = Neighbours([make_node(tmp_path)], MANAGER)
    peers = neighbours.find_peers()
    assert peers is not None
    assert {target.address.host for target in peers.targets} == set(HEALTHY)
    network.words.clear()
    assert neighbours.find_peers() is None


@pytest.mark.parametrize(
    ("count", "has_missing_cas", "identity", "is_found"),
    [(2, False, None, True), (2, False, ("c", "k", ""), True), (1, False, None, False), (2, True, None, False)],
)
def test_a_node_needs_another_one_and_readable_cas(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    count: int,
    has_missing_cas: bool,
    identity: tuple[str, str, str] | None,
    is_found: bool,
) -> None:
    endpoints = [{"address": address} for address in SEEDS[:count]]
    cas = [str(tmp_path / "missing")] if has_missing_cas else []
    found = discovery.DiscoveredCluster(None, endpoints, None, None, cas, 0, 3, identity)
    shown: list[object] = []
    monkeypatch.setattr(discovery, "discover", lambda *_given: found)
    monkeypatch.setattr(ClusterClient, "introduce", lambda _client, given: shown.append(given))
    assert (Neighbours([make_node(tmp_path)]).find_peers() is not None) == is_found
    assert shown == ([identity] if identity else [])
