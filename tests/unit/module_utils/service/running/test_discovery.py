# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node's answers and its files say of its cluster. On hosts: integration/hosts/test_existing_cluster.py."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep
from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import discovery
from tests.doubles import certificates
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import FROZEN, REFUSED, cluster_of, info, ok

NODES = cluster_of("Leader", "Follower", "Follower")
ALL = [f"10.0.0.{number}:2113" for number in (1, 2, 3)]
FILE = """
ClusterSize: 3
Insecure: true
DiscoverViaDns: false
GossipSeed: 10.0.0.2:2113,10.0.0.3:2113
"""


class Network:
    """``answers``: by address and path. The node of this host is 10.0.0.1."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.answers: dict[str, sweep.Result] = {}
        self.held: list[Endpoint] = []
        monkeypatch.setattr(sweep.Sweeper, "sweep", lambda _sweeper, requests, **_how: list(map(self._ask, requests)))
        monkeypatch.setattr(discovery.procfs, "listening", lambda _pids: [(7, address) for address in self.held])
        monkeypatch.setattr(discovery.procfs, "refusal", lambda address: address.host != "10.0.0.1")

    def _ask(self, request: sweep.Request) -> sweep.Result:
        return self.answers.get(f"{request.endpoint}{request.path}", REFUSED)

    def run_node(self, ip: str = "10.0.0.1", members: t.Mapping[str, str] = NODES, **options: str) -> None:
        self.held = [Endpoint(ip, 1112), Endpoint(ip, 2113)]
        address = f"{ip.replace('0.0.0.0', '127.0.0.1')}:2113"
        told = [{"name": name, "value": value} for name, value in {"ClusterSize": "3", **options}.items()]
        self.answers[f"{address}/info"] = info("Leader", "24.10.14.0")
        self.answers[f"{address}/info/options"] = ok(told)
        self.answers[f"{address}/gossip"] = ok(picture.modern_body("10.0.0.1", members))


@pytest.fixture
def network(monkeypatch: pytest.MonkeyPatch) -> Network:
    return Network(monkeypatch)


def discover(text: str, version: str = "24.10.14") -> discovery.DiscoveredCluster:
    return discovery.discover([7], [layers.effective(option_set("database", version), file=text, checked=False)])


def list_addresses(found: discovery.DiscoveredCluster) -> list[str]:
    return [endpoint["address"] for endpoint in found.endpoints]


@pytest.mark.parametrize("ip", ["10.0.0.1", "0.0.0.0"])
def test_the_running_node_counts_and_not_its_changed_file(network: Network, ip: str) -> None:
    network.run_node(ip)
    found = discover("Insecure: true\nNodePort: 2114\n")
    assert list_addresses(found) == ALL
    assert (found.running_size, found.size, str(found.own)) == (3, 3, ALL[0])
    assert found.list_endpoints("es1")[0]["host"] == "es1"


def test_a_dead_member_is_asked_and_an_unresolved_seed_is_not(network: Network) -> None:
    network.run_node(members={**cluster_of("Leader", "Follower", "Follower dead"), "10.0.0.9": "Manager seed"})
    assert list_addresses(discover(FILE)) == ALL


def test_with_dns_a_certificate_may_name_only_the_cluster(network: Network) -> None:
    network.run_node(DiscoverViaDns="True", ClusterDns="orders.example.test")
    assert {endpoint["cluster_dns"] for endpoint in discover(FILE).endpoints} == {"orders.example.test"}


@pytest.mark.parametrize("ip", ["10.0.0.1", "0.0.0.0"])
def test_the_seeds_describe_a_node_that_does_not_answer(network: Network, ip: str) -> None:
    members = {**cluster_of("Follower dead", "Leader", "Follower"), "10.0.0.4": "ReadOnlyReplica"}
    network.answers["10.0.0.3:2113/gossip"] = ok(picture.modern_body("10.0.0.3", members))
    found = discover(f"{FILE}NodeIp: {ip}\n")
    assert list_addresses(found) == [*ALL, "10.0.0.4:2113"]
    assert (found.answers, found.size, str(found.own)) == (None, 3, ALL[0])


def test_the_seeds_are_the_endpoints_of_a_cluster_that_is_down(network: Network) -> None:
    assert network.answers == {}
    assert list_addresses(discover(f"{FILE}NodeIp: 10.0.0.1\n")) == ALL


def test_the_seeds_replace_the_clients_addresses_in_gossip_before_24_10(network: Network) -> None:
    network.run_node()
    gossip = json.loads(network.answers["10.0.0.1:2113/gossip"].body.replace(b"10.0.0.", b"203.0.113."))
    network.answers["10.0.0.1:2113/gossip"] = ok(gossip)
    found = discover(f"{FILE}NodeIp: 10.0.0.1\nAdvertiseHostToClientAs: 203.0.113.1\n", "23.10.6")
    assert list_addresses(found) == ALL


def test_a_node_of_5_0_is_counted_by_its_gossip_if_its_file_was_emptied(network: Network) -> None:
    network.held = [Endpoint("10.0.0.1", 2112), Endpoint("10.0.0.1", 2113)]
    network.answers["10.0.0.1:2113/info"] = info("Master", "5.0.11.0")
    words = cluster_of("Master", "Slave", "Slave")
    network.answers["10.0.0.1:2113/gossip"] = ok(picture.body(picture.picture("10.0.0.1:2112", words)))
    found = discover("StatsPeriodSec: 60\n", "5.0.11")
    assert (found.running_size, found.size, len(found.endpoints)) == (0, 3, 3)
    network.answers["10.0.0.1:2113/gossip"] = FROZEN
    single = discover("StatsPeriodSec: 60\n", "5.0.11")
    assert (single.size, list_addresses(single)) == (1, ALL[:1])
    assert single.answers.lets_gossip_hang


def test_a_later_node_that_is_slow_to_answer_is_not_taken_for_a_single_one(network: Network) -> None:
    network.run_node()
    network.answers["10.0.0.1:2113/gossip"] = network.answers["10.0.0.1:2113/info/options"] = FROZEN
    assert not discover("Insecure: true\n").answers.lets_gossip_hang


def test_the_cas_of_the_start_and_those_of_a_changed_file_are_trusted(tmp_path: Path) -> None:
    old, new = certificates.authority("old").certificate_pem, certificates.authority("new").certificate_pem
    (tmp_path / "old.crt").write_bytes(old)
    (tmp_path / "new.crt").write_bytes(new)
    answers = discovery.Answers(Endpoint("10.0.0.1", 2113), True, "24.10.14")
    answers.options["trustedrootcertificatespath"] = f"{tmp_path}/old.crt"
    files = [f"TrustedRootCertificatesPath: {tmp_path}/new.crt", ""]
    configured = [layers.effective(option_set("database", "24.10.14"), file=text, checked=False) for text in files]
    found = discovery.DiscoveredCluster(answers, [], None, None, discovery._list_ca_paths(answers, configured), 3, 3)
    assert found.read_cas() == (old + new).decode()
    (tmp_path / "old.crt").unlink()
    assert found.read_cas() == new.decode()


def test_a_node_that_does_not_answer_is_represented_by_the_certificate_in_its_file(network: Network) -> None:
    assert network.held == []
    found = discover("CertificateFile: /node.crt\nCertificatePrivateKeyFile: /node.key\n")
    assert found.identity == ("/node.crt", "/node.key", "")


@pytest.mark.parametrize(
    ("version", "ports", "size"),
    [
        ("24.10.14", [], 1),
        ("24.10.14", [2113], 1),
        ("24.10.14", [1112, 2113], None),
        ("3.4.0", [1113, 2113], 1),
        ("3.4.0", [1112, 1113, 2112, 2113], None),
    ],
)
def test_a_silent_node_is_single_if_its_files_and_its_ports_say_so(
    network: Network, version: str, ports: list[int], size: int | None
) -> None:
    network.held = [Endpoint("127.0.0.1", port) for port in ports]
    found = discover("StatsPeriodSec: 60", version)
    assert (found.choose_size(None), found.choose_size(3)) == (size, 3)
