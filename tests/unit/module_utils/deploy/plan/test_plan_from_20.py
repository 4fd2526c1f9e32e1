# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of 20.6 and later: the options under the names of each series, what others dial, who votes."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers, writing
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan

INSECURE = {"eventstore_tls": "insecure"}
SEEDS = {"eventstore_discovery": "seeds"}

# Replication and HTTP: address, port, host that others are told. Read from the options of each tag.
OLD = ("IntIp", "IntTcpPort", "IntHostAdvertiseAs", "ExtIp", "HttpPort", "ExtHostAdvertiseAs")
NEW = ("ReplicationIp", "ReplicationPort", "ReplicationHostAdvertiseAs", "NodeIp", "NodePort", "NodeHostAdvertiseAs")
NAMES = {
    "20.6.1": OLD,
    "20.10.6": OLD,
    "21.10.11": OLD,
    "22.10.5": OLD,
    "23.6.0": OLD,
    "23.10.6": NEW,
    "24.10.4": NEW,
    "25.0.0": NEW,
    "25.1.4": NEW,
    "26.1.0": NEW,
}


def planned(version="24.10.4", *, count=3, group=None, **hosts):
    made = plan(
        {
            f"node{n}": {
                "eventstore_version": version,
                "eventstore_int_ip": f"192.168.1.1{n}",
                **(group or {}),
                **hosts.get(f"node{n}", {}),
            }
            for n in range(1, count + 1)
        }
    )
    assert made["problems"] == []
    return made


def options(made, host="node1"):
    return made["hosts"][host]["nodes"][0]["options"]


@pytest.mark.parametrize(
    ("version", "package"), [("23.10.6", "eventstore-oss"), ("24.10.4", "eventstoredb-ee"), ("26.1.0", "kurrentdb")]
)
def test_package_stands_for_that_of_the_version_and_needs_no_checksum(version, package):
    software = planned(version, group={"eventstore_archive": "package"})["hosts"]["node1"]["software"]
    assert (software["package"], software["archive"]) == (f"{package}={version}", None)


@pytest.mark.parametrize(("version", "names"), NAMES.items())
def test_the_names_of_each_series(version, names):
    made = planned(version, group=INSECURE, node1={"eventstore_advertise_host": "node1.example.org"})
    wanted = ("192.168.1.11", 1112, "node1.example.org", "192.168.1.11", 2113, "node1.example.org")
    assert {name: options(made)[name] for name in names} == dict(zip(names, wanted))
    assert not set(OLD + NEW) - set(names) & options(made).keys()
    assert made["hosts"]["node1"]["notes"] == []


@pytest.mark.parametrize("version", NAMES)
@pytest.mark.parametrize("group", [{}, SEEDS, INSECURE], ids=["dns", "seeds", "insecure"])
def test_a_server_starts_with_its_file_and_works_with_what_was_planned(version, group):
    node = planned(version, group=group)["hosts"]["node2"]["nodes"][0]
    known = option_set("database", version)
    effective = layers.effective(known, file=writing.render(known, node["options"]), file_name=node["config"])
    assert effective.value("Db") == "/var/lib/eventstore"
    assert effective.value("Log") == "/var/log/eventstore"
    assert effective.value("ClusterSize") == 3
    assert effective.value("Insecure") == bool(group == INSECURE)
    assert effective.ignored == ()


def test_certificates():
    made = planned()
    assert made["tls"] == {"ca": "certificates/ca"}
    assert made["hosts"]["node1"]["certificates"] == {
        "source": "certificates",
        "directory": "/etc/eventstore/certs",
        "names": ["192.168.1.11"],
    }
    paths = {name: value for name, value in options(made).items() if "Certificate" in name}
    assert paths == {
        "CertificateFile": "/etc/eventstore/certs/node.crt",
        "CertificatePrivateKeyFile": "/etc/eventstore/certs/node.key",
        "TrustedRootCertificatesPath": "/etc/eventstore/certs/ca",
    }
    assert "Insecure" not in options(made)


def test_insecure_in_so_many_letters():
    made = planned(group=INSECURE)
    assert options(made)["Insecure"] is True
    assert (made["tls"], made["hosts"]["node1"]["certificates"]) == (None, None)
    assert "server_name" not in made["endpoints"][0]


def test_own_certificates_are_the_operators():
    made = planned(group={"eventstore_database_options": {"CertificateFile": "/x/node.p12"}})
    assert made["hosts"]["node1"]["certificates"] is None
    assert "CertificatePrivateKeyFile" not in options(made)
    assert made["tls"]  # it is asked over TLS all the same


def test_the_address_to_ask_the_key_in_gossip_and_the_name_of_the_certificate_are_three_values():
    made = planned(node1={"eventstore_advertise_host": "node1.example.org", "eventstore_node_port": 3113}, group=SEEDS)
    assert made["endpoints"][0] == {
        "name": "node1/database",
        "host": "node1",
        "kind": "database",
        "address": "192.168.1.11:3113",
        "internal": "node1.example.org:3113",
        "server_name": "node1.example.org",
    }
    assert options(made, "node2")["GossipSeed"] == ["node1.example.org:3113", "192.168.1.13:2113"]
    assert made["hosts"]["node2"]["peers"]["node1"] == ["node1.example.org:1112", "node1.example.org:3113"]
    assert made["hosts"]["node1"]["certificates"]["names"] == ["node1.example.org"]


@pytest.mark.parametrize(
    ("version", "key"),
    [("22.10.5", "clients.example.org:443"), ("23.10.6", "clients.example.org:443"), ("24.10.4", "")],
)
def test_up_to_23_10_gossip_has_the_address_for_clients(version, key):
    port = "AdvertiseHttpPortToClientAs" if version == "22.10.5" else "AdvertiseNodePortToClientAs"
    free = {"AdvertiseHostToClientAs": "clients.example.org", port: 443}
    made = planned(version, group=SEEDS, node1={"eventstore_database_options": free})
    assert made["endpoints"][0]["internal"] == (key or "192.168.1.11:2113")
    assert made["endpoints"][0]["server_name"] == "192.168.1.11"
    assert "192.168.1.11:2113" in options(made, "node2")["GossipSeed"]


@pytest.mark.parametrize(("version", "more"), [("20.10.6", "192.168.1.11"), ("21.10.11", "cluster1.eventstore.local")])
def test_nodes_found_by_dns_are_asked_by_address(version, more):
    """20.10 wants the address in the certificate then, later ones take the name of the cluster too."""
    made = planned(
        version,
        group={"eventstore_cluster_dns": "cluster1.eventstore.local"},
        node1={"eventstore_advertise_host": "node1.example.org"},
    )
    assert made["dns"]["addresses"] == ["192.168.1.11", "192.168.1.12", "192.168.1.13"]
    assert made["dns"]["port"] == options(made)["ClusterGossipPort"] == 2113
    assert made["hosts"]["node1"]["certificates"]["names"] == ["node1.example.org", more]
    assert made["hosts"]["node2"]["certificates"]["names"] == ["192.168.1.12"]


def test_each_exporter_is_told_the_number_of_replicas_if_there_are_any():
    group = {**SEEDS, "eventstore_exporter_port": 9400}
    for role, told in (("read_only", 2), ("voting", None)):
        made = planned("25.1.4", count=5, group=group, node4={"eventstore_role": role}, node5={"eventstore_role": role})
        assert {machine["exporter"]["options"].get("Replicas") for machine in made["hosts"].values()} == {told}


def test_only_voting_nodes_count_and_are_seeds():
    group = {**SEEDS, "eventstore_database_options": {"Archive": {"Enabled": False}}}
    made = planned(
        "25.1.4",
        count=5,
        group=group,
        node4={"eventstore_role": "read_only"},
        node5={"eventstore_nodes": [{"name": "database", "role": "archiver"}]},
    )
    assert (made["cluster_size"], made["quorum_size"]) == (3, 2)
    roles = {host: machine["nodes"][0]["role"] for host, machine in made["hosts"].items()}
    assert roles == {**dict.fromkeys(("node1", "node2", "node3"), "voting"), "node4": "read_only", "node5": "archiver"}
    voters = ["192.168.1.11:2113", "192.168.1.12:2113", "192.168.1.13:2113"]
    assert options(made, "node1")["GossipSeed"] == voters[1:]
    for host, is_archiver in (("node4", None), ("node5", True)):
        own = options(made, host)
        assert (own["GossipSeed"], own["ClusterSize"]) == (voters, 3)
        assert (own["ReadOnlyReplica"], own.get("Archiver")) == (True, is_archiver)
    assert len(made["endpoints"]) == 5


def test_two_interfaces():
    made = planned(node1={"eventstore_ext_ip": "10.0.0.1"}, group=SEEDS)
    assert made["hosts"]["node1"]["nodes"][0]["listen"] == ["192.168.1.11:1112", "10.0.0.1:2113"]
    assert made["hosts"]["node1"]["certificates"]["names"] == ["192.168.1.11", "10.0.0.1"]
    assert options(made, "node2")["GossipSeed"][0] == "10.0.0.1:2113"


def test_tcp_for_clients_has_a_port():
    made = planned("23.10.6", group={"eventstore_database_options": {"EnableExternalTcp": True}})
    assert made["hosts"]["node1"]["nodes"][0]["listen"][-1] == "192.168.1.11:1113"


def test_an_option_under_the_name_of_another_series_is_written_under_that_of_this_one():
    """The inventory serves the version that runs and the one to upgrade to."""
    for version, given, written in (("24.10.4", "HttpPort", "NodePort"), ("22.10.5", "NodePort", "HttpPort")):
        made = planned(version, group=SEEDS, node1={"eventstore_database_options": {given: 3113}})
        assert (options(made)[written], given in options(made)) == (3113, False)
        assert made["endpoints"][0]["address"] == "192.168.1.11:3113"
        assert made["hosts"]["node1"]["notes"] == [
            f"database: {given} is written as {written}: {version} has it under this name"
        ]


def test_sections_are_options():
    section = {"Enabled": True}
    made = planned(group={"eventstore_database_options": {"AutoScavenge": section}})
    assert options(made)["AutoScavenge"] == section


@pytest.mark.parametrize(
    ("section", "licence", "schedule", "is_told"),
    [
        ({"Enabled": True}, {"LicenseKey": "key"}, "monthly", True),
        ({"Enabled": True}, {}, "monthly", False),  # it stays off
        ({"Enabled": False}, {"LicenseKey": "key"}, "monthly", False),
        ({"Enabled": True}, {"LicenseKey": "key"}, "", False),
    ],
)
def test_two_schedules_of_scavenges_are_a_note(section, licence, schedule, is_told):
    given = {"AutoScavenge": section, **({"Licensing": licence} if licence else {})}
    made = planned("26.1.0", group={"eventstore_database_options": given, "eventstore_scavenge_schedule": schedule})
    told = [note for note in made["hosts"]["node2"]["notes"] if "remove eventstore_scavenge_schedule" in note]
    assert len(told) == is_told


def test_what_a_server_passes_over_or_will_not_know_is_a_note():
    made = planned("23.10.6", group={"eventstore_database_options": {"EnableExternalTcp": True}})
    assert "versions after 23.10 do not start with it" in made["hosts"]["node1"]["notes"][0]


def test_an_inventory_in_ini_form_gives_json_as_a_text():
    made = planned("26.1.0", group={"eventstore_database_options": '{"EnableAtomPubOverHttp": true}'})
    assert options(made)["EnableAtomPubOverHttp"] is True
    assert made["hosts"]["node1"]["notes"] == []  # deprecated, but nothing replaces it


def test_unknown_options_are_planned_with_permission_only():
    given = {"OfNextYear": 7, "MyPlugin": {"Enabled": True}, "AllowUnknownOptions": True}
    made = planned("26.1.0", group={"eventstore_database_options": given})
    assert options(made).items() >= given.items()
    section, option = made["hosts"]["node1"]["notes"]
    assert "MyPlugin: the server ignores it" in section
    assert "OfNextYear: not an option that 26.1.0 knows" in option


def test_a_misspelt_setting_of_a_section_is_a_note():
    sections = {"Licensing": {"LicenceKey": "x"}, "AutoScavenge": {"enabled": True}}
    made = planned(group={"eventstore_database_options": sections})
    told = "database: Licensing does nothing without LicenseKey; it has LicenceKey"
    assert made["hosts"]["node1"]["notes"] == [told]


def test_variables_of_5_x_are_left_for_the_plan_of_what_runs_and_told():
    group = {"eventstore_int_http_port": 3112, "eventstore_nameservers": ["10.0.0.1"], "eventstore_manager_options": {}}
    nodes = {"eventstore_nodes": [{"name": "database", "ext_tcp_port": 3113}]}
    made = planned(group={**SEEDS, **group}, node1=nodes)
    assert made["hosts"]["node1"]["notes"] == [
        "eventstore_int_http_port is for 3.x to 5.x and does nothing; eventstore_node_port replaces it",
        "eventstore_nameservers is for 3.x to 5.x and does nothing",
        "ext_tcp_port of database in eventstore_nodes is for 3.x to 5.x and does nothing",
    ]
    assert made["hosts"]["node1"]["nodes"][0]["environment"] == {}


def test_machines_have_no_manager_and_nothing_of_it():
    made = planned(group={"eventstore_environment": {"TZ": "UTC"}})
    machine = made["hosts"]["node1"]
    assert (made["mode"], machine["manager"], machine["urlacls"]) == ("nodes", None, [])
    assert machine["nodes"][0]["environment"] == {"TZ": "UTC"}
    assert machine["software"]["executable"] == "eventstored"
    assert planned("25.1.4")["hosts"]["node1"]["software"]["executable"] == "kurrentd"
    assert machine["directories"] == ["/var/lib/eventstore", "/var/log/eventstore"]


@pytest.mark.parametrize(
    ("version", "names"),
    [
        ("20.10.6", ("HttpPort", "IntTcpHeartbeatTimeout")),
        ("22.10.5", ("HttpPort", "IntTcpHeartbeatTimeout")),
        ("24.10.4", ("NodePort", "ReplicationHeartbeatTimeout")),
        ("26.1.0", ("NodePort", "ReplicationHeartbeatTimeout")),
    ],
)
def test_one_inventory_serves_the_version_that_runs_and_the_next(version, names):
    """Free options under the names of 22.10, with one that 23.10 has no more and one that it renamed."""
    given = {"HttpPort": 2114, "IntTcpHeartbeatTimeout": 2500, "PrepareCount": 2, "LogLevel": "Debug"}
    made = planned(version, group={**INSECURE, "eventstore_database_options": given})
    assert [options(made)[name] for name in names] == [2114, 2500]
    assert options(made)["LogLevel"] == "Debug"
    assert made["endpoints"][0]["address"] == "192.168.1.11:2114"
    assert ("PrepareCount" in options(made)) == (version < "23")
    notes = " ".join(made["hosts"]["node1"]["notes"])
    assert ("database: HttpPort is written as NodePort: " in notes) == (version > "23")
    assert ("database: PrepareCount is left out: a majority" in notes) == (version > "23")


def test_one_name_for_all_nodes_is_refused():
    given = {**INSECURE, **SEEDS, "eventstore_version": "24.10.4", "eventstore_advertise_host": "es.example.org"}
    made = plan({f"node{n}": {**given, "eventstore_int_ip": f"192.168.1.1{n}"} for n in (1, 2, 3)})
    (found,) = made["problems"]
    assert found["text"].startswith("node1 and node2 and node3 have the same address es.example.org")
    assert "eventstore_advertise_host" in found["hint"]
