# SPDX-License-Identifier: GPL-3.0-or-later
"""The connection string at the end of a deployment."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.clients import describe_connection
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan

SEEDS = "10.0.0.1:2113,10.0.0.2:2113,10.0.0.3:2113"
KEEPALIVE = "keepAliveInterval=10000&keepAliveTimeout=10000"
NO_GOSSIP = {"eventstore_database_options": {"GossipOnExt": False}}
ONLY_TLS = {
    "eventstore_database_options": {
        "DisableInsecureTCP": True,
        "ExtSecureTcpPort": 1115,
        "UseInternalSsl": True,
        "IntSecureTcpPort": 1114,
        "SslTargetHost": "es",
        "CertificateFile": "/a.pfx",
    }
}
PUBLIC = {"eventstore_database_options": {"AdvertiseHostToClientAs": "es.test", "AdvertiseNodePortToClientAs": 443}}


@pytest.mark.parametrize(
    ("version", "count", "variables", "said"),
    [
        ("26.0.4", 1, PUBLIC, f"esdb://es.test:443?tls=true&{KEEPALIVE} (they must trust the cluster's CA)"),
        ("21.10.11", 3, {"eventstore_tls": "insecure"}, f"esdb://{SEEDS}?tls=false&{KEEPALIVE}"),
        ("26.0.4", 1, {"eventstore_tls": "insecure", **PUBLIC}, f"esdb://es.test:443?tls=false&{KEEPALIVE}"),
        ("3.4.0", 1, {"eventstore_cluster_mode": "nodes"}, "ConnectTo=tcp://10.0.0.1:1113;UseSslConnection=false"),
        ("5.0.11", 3, {}, f"GossipSeeds={SEEDS};UseSslConnection=false"),
        ("3.9.4", 3, {}, f"GossipSeeds={SEEDS};UseSslConnection=false"),
        ("5.0.11", 3, ONLY_TLS, f"GossipSeeds={SEEDS};UseSslConnection=true;TargetHost=10.0.0.1"),
        ("5.0.11", 3, NO_GOSSIP, "ConnectTo=tcp://10.0.0.1:1113;UseSslConnection=false"),
    ],
)
def test_it_has_the_addresses_that_the_nodes_give_to_clients(version, count, variables, said):
    common = {"eventstore_version": version, "eventstore_discovery": "seeds", **variables}
    made = plan({f"es{n}": {**common, "eventstore_int_ip": f"10.0.0.{n}"} for n in range(1, count + 1)})
    assert made["problems"] == []
    assert describe_connection(made) == [f"Clients connect with: {said}"]


def test_the_library_of_3_4_needs_connect_to():
    common = {"eventstore_version": "3.4.0", "eventstore_discovery": "seeds"}
    own, later = describe_connection(
        plan({f"es{n}": {**common, "eventstore_int_ip": f"10.0.0.{n}"} for n in (1, 2, 3)})
    )
    assert own == "Clients connect with: ConnectTo=discover://10.0.0.1:2113;UseSslConnection=false"
    assert later.endswith(f"3.7 to 3.9 also take: GossipSeeds={SEEDS};UseSslConnection=false")


def make_hosts(count: int) -> dict[str, dict[str, object]]:
    common = {"eventstore_version": "26.0.4", "eventstore_discovery": "seeds"}
    return {f"es{n}": {**common, "eventstore_int_ip": f"10.0.0.{n}"} for n in range(1, count + 1)}


def test_addresses_with_tls_come_with_a_note_for_node_js():
    string, note = describe_connection(plan(make_hosts(3)))
    assert f" esdb://{SEEDS}?tls=true&{KEEPALIVE} " in string
    assert "Node.js 26" in note
    assert "eventstore_advertise_host" in note


def test_it_has_the_advertised_names_and_not_those_of_the_inventory():
    hosts = {name: {**own, "eventstore_advertise_host": f"db{name[-1]}.test"} for name, own in make_hosts(3).items()}
    (string,) = describe_connection(plan(hosts))
    assert " esdb://db1.test:2113,db2.test:2113,db3.test:2113?" in string


def test_it_has_no_host_that_leaves_or_is_lost():
    made = plan(make_hosts(5))
    made["hosts"]["es1"]["leaving"] = True  # with its node, as scale plans it
    made["lost"] = ["es2"]
    assert " esdb://10.0.0.3:2113,10.0.0.4:2113,10.0.0.5:2113?" in describe_connection(made)[0]
