# SPDX-License-Identifier: GPL-3.0-or-later
"""Which servers ``check --config`` asks, from the files that the collection writes on a machine."""

from __future__ import annotations

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from es_manager import contacts

OTHERS = ["10.0.0.2:30777", "10.0.0.3:30777"]


@pytest.fixture
def write(tmp_path):
    """Write a file; gives its path."""

    def write(name, options):
        (tmp_path / name).write_text(options if isinstance(options, str) else yaml.safe_dump(options))
        return f"{tmp_path}/{name}"

    return write


def asked(found):
    return [(entry["address"], entry["kind"]) for entry in found.known]


def test_a_manager_names_itself_its_nodes_and_the_other_managers(write):
    ports = {"IntIp": "10.0.0.1", "ExtIp": "192.0.2.1"}
    node = write("database.yaml", {**ports, "IntHttpPort": 2112, "ClusterSize": 3, "GossipSeed": ["10.0.0.1:30777"]})
    listed = write("watchdog.esconfig", f"# --config {node}\n")
    options = {**ports, "IntHttpPort": 30777, "DiscoverViaDns": False, "GossipSeed": OTHERS, "WatchdogConfig": listed}
    found = contacts.read(write("manager.yaml", options), 1)
    nodes, managers = [("10.0.0.1:2112", "database")], ["10.0.0.1:30777", *OTHERS]
    assert asked(found) == [*nodes, *((address, "manager") for address in managers)]
    assert (found.cluster_size, found.ca) == (3, "")


def test_a_node_over_tls_names_its_authorities_and_the_name_in_its_certificate(write):
    options = {
        "NodeIp": "10.0.0.1",
        "NodePort": 2113,
        "NodeHostAdvertiseAs": "es1.example",
        "ClusterSize": 5,
        "DiscoverViaDns": False,
        "GossipSeed": ["10.0.0.2:2113"],
        "CertificateFile": "/etc/eventstore/certs/node.crt",
        "CertificatePrivateKeyFile": "/etc/eventstore/certs/node.key",
        "TrustedRootCertificatesPath": "/etc/eventstore/certs/ca",
    }
    found = contacts.read(write("database.yaml", options), 1)
    assert asked(found) == [("10.0.0.1:2113", "database"), ("10.0.0.2:2113", "")]
    assert found.known[0]["server_name"] == "es1.example"
    assert (found.cluster_size, found.ca) == (5, "/etc/eventstore/certs/ca")
    assert contacts.read(write("database.yaml", {**options, "Insecure": True}), 1).ca == ""


def test_without_its_dns_name_a_node_still_names_itself(write):
    options = {"IntIp": "10.0.0.1", "IntHttpPort": 2112, "DiscoverViaDns": True, "ClusterDns": "no such name"}
    assert asked(contacts.read(write("database.yaml", options), 1)) == [("10.0.0.1:2112", "database")]


@pytest.mark.parametrize(("text", "said"), [(None, "No such file"), ("# --config x\n- y", "is no configuration")])
def test_what_is_no_configuration_is_refused(write, tmp_path, text, said):
    path = write("x", text) if text else f"{tmp_path}/x"
    with pytest.raises(ConfigError, match=said):
        contacts.read(path, 1)


def test_a_manager_without_a_watchdog_is_no_node(write):
    options = {"IntIp": "10.0.0.1", "IntHttpPort": 30777, "DiscoverViaDns": False, "EnableWatchdog": False}
    assert asked(contacts.read(write("manager.yaml", options), 1)) == [("10.0.0.1:30777", "manager")]
