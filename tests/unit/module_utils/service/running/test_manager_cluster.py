# SPDX-License-Identifier: GPL-3.0-or-later
"""A manager's cluster comes from what runs, and what cannot be found permits no stop."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import expansion, query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import names
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import AsNode, TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling.catching_up import (
    wait_until_caught_up,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.request import ServiceOptions
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.manager_cluster import (
    Manager,
    ManagerCluster,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.cluster_options import ClusterOptions
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.servers import parse_options
from tests.doubles.gossip.answers import AWAY, HEALTHY, REFUSED, Network, cluster_of, status

TASK = ServiceOptions(
    "es", context=TaskContext(as_node=AsNode("one")), timeout=0, cluster=ClusterOptions(settle=1, wait=15)
)
OWN = (frozenset({Endpoint("10.0.0.1", 2112)}),)
RUNNING, STOPPED, CHANGED = Stop("es", OWN, 3), Stop("es", ()), Stop("es", OWN, None)
SEEDS = "DiscoverViaDns: false\nGossipSeed: ['10.0.0.2:30777']"


@pytest.fixture(autouse=True)
def network(monkeypatch):
    made = Network(HEALTHY)
    monkeypatch.setattr(query, "ask", made.ask)
    monkeypatch.setattr(names, "lookup", lambda *_name: list(HEALTHY))
    return made


def find(running=RUNNING, manager=SEEDS, node="ClusterSize: 3", **more):
    ips = "IntIp: 10.0.0.1\nExtIp: 10.0.0.1\n"
    nodes = [parse_options("database", "3.4.0", f"{ips}DiscoverViaDns: false\n{node}", "/node")]
    return ManagerCluster(Manager(parse_options("manager", "3.4.0", ips + manager, "/manager"), nodes, running, **more))


def list_addresses(cluster):
    return [str(target.address) for target in cluster.make_peers(TASK).targets]


@pytest.mark.parametrize("states", [("Master", "Slave"), ("Slave", "Master"), ("Master dead", "Master")])
def test_only_the_host_of_a_live_leader_goes_last(network, states):
    network.words.update(cluster_of(*states))
    found = find().describe(TASK, is_running=True)
    assert (found["is_leader"], found["is_in_cluster"]) == (states[0] == "Master", "dead" not in states[0])
    assert [entry.get("host") for entry in found["cluster"]["endpoints"]] == ["one", *[None] * 5]


@pytest.mark.parametrize("manager", [SEEDS, "ClusterDns: es.test"])
def test_the_seeds_of_a_stopped_manager_give_the_same_cluster(network, manager):
    expected = list_addresses(find())
    network.faults["10.0.0.1"] = REFUSED
    assert list_addresses(find(STOPPED, manager)) == expected


def test_the_controller_needs_only_external_ports(network):
    network.faults = {"10.0.0.1": REFUSED, "10.0.0.2:30777": AWAY}
    assert list_addresses(find(STOPPED, is_remote=True)) == [f"{ip}:{port}" for ip in HEALTHY for port in (2113, 30778)]


def test_only_a_node_that_runs_as_a_cluster_of_one_needs_no_others(network):
    network.faults = dict.fromkeys(HEALTHY, REFUSED)
    assert find().make_peers(TASK) is None
    assert find(CHANGED, node="ClusterSize: 1").make_peers(TASK) is None
    assert find(Stop("es", OWN, 1)).make_peers(TASK).override == "es"


@pytest.mark.parametrize(
    ("node", "told"), [("ClusterSize: 1", "a cluster of one"), ("ClusterSize: 3\nIntHttpPort: 3112", "no longer start")]
)
def test_files_that_would_take_a_node_out_of_its_cluster_are_an_obstacle(node, told):
    assert not list(find(CHANGED).find_restart_obstacles())
    (obstacle,) = find(CHANGED, node=node).find_restart_obstacles()
    assert told in obstacle


def test_a_start_waits_for_the_node_if_there_is_a_leader(network):
    def wait():
        return wait_until_caught_up(RUNNING, lambda: find().make_peers(TASK), str, float, was_started=True, wait_s=0)

    assert wait() == []
    network.words.update(cluster_of("CatchingUp", "Master"))
    with pytest.raises(ServiceError, match="is CatchingUp"):
        wait()
    network.words.update(cluster_of("Unknown", "Slave dead", "Slave dead"))
    assert wait() == ["es runs, but its cluster has no leader yet"]


@pytest.mark.parametrize("faults", [{}, {"10.0.0.1:30777": REFUSED}])
def test_a_node_that_gossips_with_others_is_not_single_whatever_its_options_say(network, faults):
    network.faults = faults
    cluster = find(Stop("es", OWN, 1), node="ClusterSize: 1")
    assert (cluster.size, cluster.manager.running.cluster_size) == (3, None)
    assert not cluster.make_peers(TASK).override
    assert "a cluster of one" in next(cluster.find_restart_obstacles())


def test_a_former_member_that_runs_alone_is_single(network):
    network.words.update(cluster_of("Slave dead", "Master", "Slave"))
    assert find(Stop("es", OWN, 1), node="ClusterSize: 1").make_peers(TASK).override == "es"


def test_the_controller_asks_a_node_without_external_gossip_at_its_internal_address(network):
    network.faults = {"10.0.0.2:2113": status(404)}
    assert list_addresses(find(is_remote=True))[::2] == ["10.0.0.1:2113", "10.0.0.2:2112", "10.0.0.3:2113"]
    network.faults = {"10.0.0.1": REFUSED}
    hardened = find(STOPPED, node="ClusterSize: 3\nGossipOnExt: false", is_remote=True)
    assert list_addresses(hardened)[::2] == [f"{ip}:2112" for ip in HEALTHY]


def test_the_facts_follow_a_node_without_external_gossip_to_its_internal_address(network):
    network.faults = {f"{ip}:2113": status(404) for ip in HEALTHY}
    targets = [view.Target(Endpoint("10.0.0.1", 30777))]
    for _round in range(2):
        targets = expansion.add_members(view.ClusterView(network.ask(targets), 3))
    assert view.ClusterView(network.ask(targets), 3).has_quorum
