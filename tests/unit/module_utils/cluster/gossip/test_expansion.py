# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts are the same from every address of a cluster, and a lost quorum is reported only if it was seen."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import facts, query
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import names
from tests.doubles.gossip.answers import AWAY, HEALTHY, Network, cluster_of, codes

NODES = [f"10.0.0.{n}:2113" for n in (1, 2, 3)]
MANAGER = "10.0.0.1:30778"


@pytest.fixture
def network(monkeypatch):
    made = Network(HEALTHY)
    monkeypatch.setattr(query, "ask", made.ask)
    monkeypatch.setattr(names, "lookup", lambda *_name: list(HEALTHY))
    return made


def gather(*endpoints, **more):
    return facts.gather({**facts.DEFAULTS, "endpoints": endpoints, "wait_timeout": 1, **more})


@pytest.mark.parametrize("address", [MANAGER, "10.0.0.2:30777", "es.test:30777", "es.test:30778", "es.test:2113"])
@pytest.mark.parametrize(
    ("states", "has_quorum"),
    [
        (HEALTHY, True),
        (cluster_of("Master", "Slave", "Slave dead"), True),
        (cluster_of("Unknown", "Slave dead", "Slave dead"), False),
    ],
)
def test_every_address_gives_the_answer_of_the_nodes(network, address, states, has_quorum):
    network.words.update(states)
    found, expected = gather(address), gather(*NODES)
    assert (found["has_quorum"], codes(found)) == (has_quorum, codes(expected))
    for key in ("healthy", "master", "cluster_size", "can_lose", "nodes_by_state"):
        assert found[key] == expected[key]


def test_a_node_that_a_restarted_manager_does_not_list_yet_is_asked_too(network, monkeypatch):
    unlisted = {"10.0.0.3": network.words.pop("10.0.0.3")}

    def ask(*given):
        views = network.ask(*given)
        network.words.update(unlisted)
        return views

    monkeypatch.setattr(query, "ask", ask)
    assert gather(MANAGER)["can_lose"] == 1


def test_a_wait_finds_nodes_that_start_later(network, monkeypatch):
    later = [(ip, network.words.pop(ip)) for ip in HEALTHY]

    def ask(*given):
        views = network.ask(*given)
        network.words.update([later.pop()] if later else [])
        return views

    monkeypatch.setattr(query, "ask", ask)
    assert gather(MANAGER, until="healthy", cluster_size=3, wait_timeout=30)["can_lose"] == 1


def test_a_wait_for_the_answer_of_a_manager_does_not_need_all_nodes(network):
    network.words["10.0.0.3"] = "Slave dead"
    assert gather(MANAGER, until="answered")["has_quorum"]


def test_neither_a_silent_manager_nor_a_replaced_host_counts_as_a_node(network):
    assert gather(MANAGER, "10.0.0.9:30778")["cluster_size"] == 3
    network.words["10.0.0.4"] = "Slave dead"
    assert codes(gather(MANAGER, cluster_size=3)) == {"old-member"}


@pytest.mark.parametrize(
    ("endpoints", "hidden"),
    [(NODES[:1], []), (NODES[1:], []), ([MANAGER, NODES[1]], []), (["10.0.0.9:30778"], []), ([MANAGER], NODES)],
)
def test_too_few_answers_leave_the_quorum_unknown(network, endpoints, hidden):
    network.faults = dict.fromkeys(hidden, AWAY)
    assert codes(gather(*endpoints)) & {"quorum-unknown", "no-quorum", "no-master"} == {"quorum-unknown"}


def test_a_majority_without_a_leader_shows_a_lost_quorum(network):
    network.words.update(cluster_of("Unknown", "Unknown"))
    assert "no-quorum" in codes(gather(*NODES[:2]))
