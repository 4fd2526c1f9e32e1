# SPDX-License-Identifier: GPL-3.0-or-later
"""One wildcard certificate for all nodes: with DNS discovery, the checks, the nodes and the collection all take it."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.serialization import PrivateFormat

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import tls
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import checks
from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import Plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config.certificate_folder import Folder
from lab.dns.server import DnsServer
from tests.doubles.certificates import Pair, authority, leaf, rsa_key
from tests.integration.lab.modern_nodes import ModernNodes, build, until

IPS = {"n1": "127.0.211.11", "n2": "127.0.211.12", "n3": "127.0.211.13"}
NAME_SERVER = Endpoint("127.0.211.10", 15353)
WILDCARD = "*.es.test"
STATES = ["follower", "follower", "leader"]


def planned(version: str = "24.10.4", **variables: object) -> Plan:
    common = {"eventstore_version": version, "eventstore_cluster_dns": "cluster.es.test", **variables}
    made = plan({host: {"eventstore_int_ip": ip, **common} for host, ip in IPS.items()})
    assert made["problems"] == []
    return made


def wildcard() -> Pair:
    return leaf(WILDCARD, common_name=WILDCARD, key=rsa_key())


def problems(folder: Path, made: Plan, pairs: t.Mapping[str, Pair]) -> list[Problem]:
    files = {"ca/ca.crt": authority().certificate_pem}
    for host, pair in pairs.items():
        key = pair.key_pem(PrivateFormat.TraditionalOpenSSL)  # the only form before 23.6
        files |= {f"{host}/node.crt": pair.certificate_pem, f"{host}/node.key": key}
    for name, content in files.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_bytes(content)
    return Folder(str(folder), made, lambda path: Path(path).read_bytes()).problems()


@pytest.mark.parametrize(
    ("version", "variables", "codes"),
    [
        ("24.10.4", {}, {checks.CLIENTS}),
        ("24.10.4", {"eventstore_database_options": {"AdvertiseHostToClientAs": "n.es.test"}}, set()),
        ("24.10.4", {"eventstore_cluster_dns": "cluster.other.test"}, {checks.DENIED}),
        ("24.10.4", {"eventstore_discovery": "seeds"}, {checks.DENIED}),
        ("21.10.2", {"eventstore_database_options": {"CertificateReservedNodeCommonName": WILDCARD}}, {checks.DENIED}),
    ],
)
def test_it_has_to_cover_the_name_by_which_nodes_discover_each_other(
    tmp_path: Path, version: str, variables: dict[str, object], codes: set[str]
) -> None:
    found = problems(tmp_path, planned(version, **variables), dict.fromkeys(IPS, wildcard()))
    assert {problem.code for problem in found} == codes


def test_before_23_10_no_wildcard_is_advised_for_the_common_name(tmp_path: Path) -> None:
    made = planned("22.10.5", eventstore_database_options={"CertificateReservedNodeCommonName": WILDCARD})
    pairs = {host: leaf(ip, common_name=f"{host}.es.test", key=rsa_key()) for host, ip in IPS.items()}
    (hint,) = {problem.hint for problem in problems(tmp_path, made, pairs)}
    assert "same common name for all nodes" in hint
    assert "wildcards work from 23.10 on" in hint
    assert "to a wildcard" not in hint


def test_nodes_form_a_cluster_with_it_and_the_collection_can_ask_them(tmp_path: Path) -> None:
    options = {"DiscoverViaDns": True, "ClusterDns": "cluster.es.test"}
    nodes = ModernNodes(build("24.10.4", tmp_path / "program"), tmp_path, list(IPS.values()), **options)
    del nodes.options["GossipSeed"]
    nodes.environment["LAB_NAMESERVERS"] = str(NAME_SERVER)
    nodes.secure()
    for number in nodes.ips:
        nodes.lay(number, wildcard())

    def ask(made: Plan) -> list[t.Any]:
        with query.build_sweeper({"ca": authority().certificate_pem.decode()}) as sweeper:
            return query.ask(query.read_endpoints(made["endpoints"]), 20, sweeper)

    with DnsServer(NAME_SERVER, {"cluster.es.test": list(IPS.values())}):
        try:
            nodes.start()
            until("one leads", lambda: sorted(view.state.lower() for view in ask(planned())) == STATES)
            others = ask(planned(eventstore_cluster_dns="cluster.other.test"))
            assert {view.error for view in others} == {tls.WRONG_NAME}
        finally:
            nodes.close()
