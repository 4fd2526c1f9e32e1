# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import REFUSED, info, ok


def test_endpoints_in_both_forms():
    (text, full) = query.read_endpoints(
        [
            "10.0.0.1:2113",
            {"name": "n/m", "host": "n", "kind": "manager", "address": "[::1]:30778", "internal": "10.0.0.1:30777"},
        ]
    )
    assert text == view.Target(Endpoint("10.0.0.1", 2113))
    assert text.label == "10.0.0.1:2113"
    assert full == view.Target(Endpoint("::1", 30778), "n/m", "n", "manager", Endpoint("10.0.0.1", 30777))
    assert full.label == "n/m ([::1]:30778)"


@pytest.mark.parametrize(
    ("endpoints", "expected"),
    [
        ([], "endpoints: expected at least one endpoint"),
        (["10.0.0.1"], "endpoints, entry 1: '10.0.0.1' has no port"),
        (
            ["10.0.0.1:2113", "node2:2113"],
            "endpoints, entry 2: 'node2:2113' does not begin with an IP address",
        ),
        (["10.0.0.1:0"], "does not end in a port from 1 to 65535"),
        (["10.0.0.1:99999"], "does not end in a port from 1 to 65535"),
        ([7], "endpoints, entry 1: expected IP:PORT, or address with any of name, host, kind"),
        ([None], "endpoints, entry 1: expected IP:PORT"),
        ([{"name": "n1"}], "endpoints, entry 1: expected IP:PORT, or address"),
        ([{"address": "10.0.0.1:1", "adress": "x"}], "endpoints, entry 1: expected IP:PORT, or address"),
        ([{"address": "10.0.0.1:1", "kind": "master"}], "expected kind to be database or manager, got 'master'"),
        ([{"address": "10.0.0.1:1", "internal": "n1:2"}], "endpoints, entry 1, internal: 'n1:2' does not begin with"),
        (["10.0.0.1:1", {"address": "10.0.0.1:1"}], "endpoints: entries 1 and 2 are both 10.0.0.1:1"),
    ],
)
def test_endpoints_that_are_none(endpoints, expected):
    with pytest.raises(GossipError) as caught:
        query.read_endpoints(endpoints)
    assert str(caught.value).startswith("endpoints")
    assert expected in str(caught.value)


def test_endpoints_by_name_and_what_their_certificates_carry():
    (named, addressed) = query.read_endpoints(
        [
            "node1.example.org:2113",
            {"address": "10.0.0.2:2113", "internal": "node2.example.org:2113", "server_name": "node2.example.org"},
        ],
        names=True,
    )
    assert (named.address, named.server_name) == (Endpoint("node1.example.org", 2113), "")
    assert (addressed.internal, addressed.server_name) == (Endpoint("node2.example.org", 2113), "node2.example.org")


@pytest.mark.parametrize("name", ["a b", "user@node", "*.example.org", "x/y"])
def test_a_server_name_that_can_be_none_is_refused(name):
    with pytest.raises(GossipError, match="entry 1, server_name: expected a name or an address"):
        query.read_endpoints([{"address": "10.0.0.1:2113", "server_name": name}], names=True)


def test_each_of_several_server_names_is_checked():
    with pytest.raises(GossipError, match="expected a name or an address"):
        query._read_server_name("a.test,no name,10.0.0.1", "endpoints")


def test_a_node_that_opens_its_port_between_the_two_requests_is_asked_again() -> None:
    """Without its own gossip entry, a replica that has just started would count as one voter too many."""
    replica, stopped = query.read_endpoints(["10.0.0.4:2113", "10.0.0.3:2113"])
    sweeper = MagicMock()
    sweeper.sweep.side_effect = [
        [REFUSED, REFUSED, REFUSED, info("ReadOnlyLeaderless", "24.10.4")],
        [ok(picture.modern_body("10.0.0.4", {"10.0.0.4": "ReadOnlyLeaderless"}))],
    ]
    cluster = view.ClusterView(query.ask([stopped, replica], 2, sweeper), 3)
    assert [node.own and node.own.is_voting for node in cluster.nodes] == [None, False]
    assert [request.endpoint for request in sweeper.sweep.call_args.args[0]] == [replica.address]
