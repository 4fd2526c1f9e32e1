# SPDX-License-Identifier: GPL-3.0-or-later
"""Each rule says NO where it has to, and says nothing else."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import lint
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan

CHECKSUM = "sha256:" + "0" * 64


def with_version(given):
    return {host: {"eventstore_version": "3.4.0", **own} for host, own in given.items()}


def machines(group=None, *, count=3, **hosts):
    """Machines 192.168.1.11 and up, with variables of the group and of single hosts over it."""
    made = {}
    for number in range(1, count + 1):
        own = {"eventstore_int_ip": f"192.168.1.{10 + number}", "eventstore_cluster_dns": "cluster1.eventstore.local"}
        own |= {**(group or {}), **hosts.get(f"node{number}", {})}
        made[f"node{number}"] = {name: value for name, value in own.items() if value != "unset"}
    return with_version(made)


def database(**options):
    return {"eventstore_database_options": options}


def manager(**options):
    return {"eventstore_manager_options": options}


def environment(**variables):
    return {"eventstore_environment": variables}


TODAY = {"eventstore_version": "24.10.4"}
INSECURE = {**TODAY, "eventstore_tls": "insecure"}
NODES = {"eventstore_cluster_mode": "nodes"}
SEEDS = {"eventstore_discovery": "seeds"}
WINDOWS = {"ansible_connection": "winrm"}
ANY_PREFIX = {
    "IntHttpPrefixes": ["http://*:2112/"],
    "ExtHttpPrefixes": ["http://*:2113/"],
    "AddInterfacePrefixes": False,
}
TWO_NODES = [
    {"name": "database"},
    {"name": "second", "int_tcp_port": 3112, "int_http_port": 4112, "ext_tcp_port": 3113, "ext_http_port": 4113},
]


def on_one_computer(*run_dirs: str, **common: object) -> dict[str, dict[str, object]]:
    """Machines without systemd, which share all but their directories."""
    return {
        f"node{n}": {
            **common,
            "eventstore_int_ip": f"127.0.0.1{n}",
            "ansible_connection": "local",
            "eventstore_service_provider": "process",
            "eventstore_data_dir": f"/x/{n}/db",
            "eventstore_config_dir": f"/x/{n}/config",
            "eventstore_run_dir": run_dir,
        }
        for n, run_dir in enumerate(run_dirs, 1)
    }


SOUND = [
    pytest.param(machines(), id="the vendor's page"),
    pytest.param(machines(WINDOWS), id="the vendor's page on Windows"),
    pytest.param(machines(count=5), id="five hosts"),
    pytest.param(machines(SEEDS), id="seeds"),
    pytest.param(machines(NODES), id="nodes"),
    pytest.param(machines({**NODES, **SEEDS}), id="nodes and seeds"),
    pytest.param(machines(node2={"eventstore_ext_ip": "10.0.0.2"}), id="two interfaces"),
    pytest.param(
        machines({"eventstore_nodes": TWO_NODES}, node1={"eventstore_nodes": "unset"}), id="five nodes on three"
    ),
    pytest.param(
        machines({"eventstore_nodes": TWO_NODES, **NODES}, node1={"eventstore_nodes": "unset"}), id="dns, two nodes"
    ),
    pytest.param(
        machines(
            {
                **SEEDS,
                "eventstore_nodes": [
                    *TWO_NODES,
                    {"name": "third", "int_tcp_port": 1, "int_http_port": 2, "ext_tcp_port": 3, "ext_http_port": 4},
                ],
            },
            count=1,
        ),
        id="three nodes under one manager",
    ),
    pytest.param(machines(database(RunProjections="All", StatsPeriodSec=30)), id="free options"),
    pytest.param(
        machines({"eventstore_environment": {"TZ": "UTC", "EVENTSTORE_NODE_PRIORITY": "1"}}), id="environment"
    ),
    pytest.param(
        machines({"eventstore_version": "5.0.11", **environment(EVENTSTORE_STATS_PERIOD_SEC="${env:P}", P="10")}),
        id="a reference",
    ),
    pytest.param(machines(environment(EVENTSTORE_WATCHDOG_FAILURE_COUNT="3")), id="the manager's environment"),
    pytest.param(machines({"eventstore_archive": "/a.zip", "eventstore_archive_checksum": CHECKSUM}), id="archive"),
    pytest.param(machines({"eventstore_int_http_port": "2112"}), id="a number that a template gave as text"),
    pytest.param(machines({"eventstore_log_dir": None}), id="null is unset"),
    pytest.param(
        on_one_computer("/x/1/run", "/x/2/run", "/x/3/run"),
        id="loopback",
    ),
    pytest.param(
        {
            f"node{n}": {
                "eventstore_int_ip": "172.17.0.2",
                **NODES,
                **database(
                    IntIp="0.0.0.0",
                    ExtIp="0.0.0.0",
                    IntIpAdvertiseAs=f"10.0.0.{n}",
                    ExtIpAdvertiseAs=f"10.0.0.{n}",
                    **ANY_PREFIX,
                ),
            }
            for n in (1, 2, 3)
        },
        id="all addresses of each host",
    ),
    pytest.param(
        {
            f"node{n}": {
                "eventstore_int_ip": "172.17.0.2",
                **NODES,
                **SEEDS,
                **database(
                    IntIpAdvertiseAs="10.0.0.1",
                    ExtIpAdvertiseAs="10.0.0.1",
                    IntHttpPortAdvertiseAs=20000 + n,
                    ExtHttpPortAdvertiseAs=30000 + n,
                    **ANY_PREFIX,
                ),
            }
            for n in (1, 2, 3)
        },
        id="one address in front of three hosts",
    ),
    pytest.param({f"192.168.1.1{n}": {} for n in (1, 2, 3)}, id="hosts named by their address"),
    pytest.param({f"node{n}": {"ansible_host": f"192.168.1.1{n}"} for n in (1, 2, 3)}, id="ansible_host"),
    pytest.param(
        machines(
            {
                "ansible_connection": "ansible.builtin.ssh",
                "eventstore_nameservers": ["10.0.0.1", "10.0.0.2:5353", "fd00::53", "[fd00::54]:5353"],
            }
        ),
        id="name servers",
    ),
    pytest.param(machines(TODAY), id="certificates"),
    pytest.param(machines({**INSECURE, **SEEDS}), id="insecure"),
    pytest.param(machines(INSECURE, count=1), id="one node of today"),
    pytest.param(machines(TODAY, count=4, node4={"eventstore_role": "read_only"}), id="a replica does not count"),
    pytest.param(
        machines({**TODAY, **database(CertificateFile="/x/node.p12", CertificatePassword="x")}), id="PKCS #12"
    ),
    pytest.param(
        machines({**TODAY, **environment(**{"EVENTSTORE_DEFAULT_ADMIN_PASSWORD": "x", "TZ": "UTC"})}),
        id="the first password",
    ),
    pytest.param(
        machines({**TODAY, **database(Licensing={"LicenseKey": "x"}, UserCertificates={"Enabled": True})}),
        id="a licence",
    ),
    pytest.param(
        {
            f"node{n}": {
                **TODAY,
                "eventstore_int_ip": "172.17.0.2",
                "eventstore_ext_ip": "0.0.0.0",
                "eventstore_advertise_host": f"node{n}.example.org",
            }
            for n in (1, 2, 3)
        },
        id="containers with names",
    ),
    pytest.param(
        {
            f"node{n}": {
                **INSECURE,
                "eventstore_int_ip": f"127.0.0.1{n}",
                **({"eventstore_advertise_host": "node1.example.org"} if n == 1 else {}),
            }
            for n in (1, 2, 3)
        },
        id="loopback, and one name",
    ),
]


@pytest.mark.parametrize("given", SOUND)
def test_says_nothing_of_a_sound_plan(given):
    made = plan(with_version(given))
    assert made["problems"] == []
    assert list(made["hosts"]) == list(given)


# variables of the machines, the code, and what the text and the hint have to name
WRONG = [
    pytest.param(
        machines(
            {"ansible_connection": "winrm"},
            node2={"eventstore_nodes": [{"name": "database", "arguments": ["--cluster-size=5"]}]},
        ),
        ["wrong-option"],
        ["node2", "--cluster-size", "ClusterSize"],
        "Change or remove it",
        id="argument-overrides-option",
    ),
    # variables
    pytest.param(
        machines({"eventstore_int_htp_port": 1}, count=3),
        ["unknown-variable"] * 3,
        ["node1", "eventstore_int_htp_port"],
        "Write eventstore_int_http_port",
        id="typo",
    ),
    pytest.param(
        machines(node2={"eventstore_tuning": 1}),
        ["unknown-variable"],
        ["node2", "eventstore_tuning"],
        "Delete it, or give it another prefix",
        id="unknown",
    ),
    pytest.param(
        machines(node2={"eventstore_nodes": [{"name": "database", "int_htp_port": 1}]}),
        ["unknown-variable"],
        ["node2: eventstore_nodes[0]", "int_htp_port"],
        "int_http_port",
        id="typo in a node",
    ),
    pytest.param(
        machines(node2={"eventstore_int_http_port": "many"}),
        ["wrong-value"],
        ["node2: eventstore_int_http_port", "'many'", "not an integer"],
        "",
        id="text for a number",
    ),
    pytest.param(
        machines(node2={"eventstore_int_http_port": "²"}), ["wrong-value"], ["'²'"], "", id="a digit that is no number"
    ),
    pytest.param(
        machines({"eventstore_nameservers": ["10.0.0.2:53", "10.0.0.2:5353"]}),
        ["wrong-value"] * 3,
        ["10.0.0.2 twice"],
        "",
        id="two ports of a name server",
    ),
    pytest.param(
        machines(node2={"eventstore_int_http_port": True}), ["wrong-value"], ["True"], "", id="bool for a number"
    ),
    pytest.param(
        machines(node2={"eventstore_ext_http_port": 65536}), ["wrong-value"], ["65536", "1 to 65535"], "", id="port"
    ),
    pytest.param(
        machines({"eventstore_version": 3.4}),
        ["wrong-value"] * 3,
        ["3.4"],
        "such as eventstore_version: 3.4.0",
        id="version as a number",
    ),
    pytest.param(
        machines({"eventstore_version": "19.10.0"}), ["wrong-value"] * 3, ["19.10.0", "nothing is known"], "", id="19"
    ),
    pytest.param(
        machines({"eventstore_version": "3.4"}), ["wrong-value"] * 3, ["three numbers"], "", id="short version"
    ),
    pytest.param(
        machines({"eventstore_cluster_mode": "manager"}),
        ["wrong-value"] * 3,
        ["managers, nodes"],
        "Write managers",
        id="choice",
    ),
    pytest.param(
        machines(node2={"eventstore_int_ip": "node2.example"}),
        ["wrong-value"],
        ["node2.example", "IPv4"],
        "",
        id="name for an address",
    ),
    pytest.param(machines(node2={"eventstore_int_ip": "::1"}), ["wrong-value"], ["IPv4", "but IPv6"], "", id="IPv6"),
    pytest.param(
        machines(node2={"eventstore_int_ip": "unset", "ansible_host": "fd00::12"}),
        ["wrong-value"],
        ["'fd00::12', to which Ansible connects, is an IPv6 address"],
        "Set eventstore_int_ip",
        id="connected to over IPv6",
    ),
    pytest.param(
        machines(node2=database(GossipSeed=["::1"])), ["wrong-option"], ["'::1'", "IPv6"], "", id="a seed in IPv6"
    ),
    pytest.param(
        machines(node2={"eventstore_int_ip": "unset"}),
        ["wrong-value"],
        ["node2", "'node2'", "eventstore_int_ip is not set"],
        "Set eventstore_int_ip",
        id="no address",
    ),
    pytest.param(
        machines({"eventstore_nameservers": "10.0.0.1"}), ["wrong-value"] * 3, ["a list"], "", id="text for a list"
    ),
    pytest.param(
        machines({"eventstore_nameservers": ["dns.example"]}),
        ["wrong-value"] * 3,
        ["dns.example", "IP:PORT"],
        "",
        id="name server by name",
    ),
    pytest.param(
        machines(node2={"eventstore_nodes": ["database"]}), ["wrong-value"], ["not a dictionary"], "", id="node as text"
    ),
    pytest.param(
        machines(node2={"eventstore_nodes": []}), ["wrong-value"], ["eventstore_nodes is empty"], "", id="no node"
    ),
    pytest.param(
        machines(node2={"eventstore_nodes": [{"int_http_port": 1}]}),
        ["wrong-value"],
        ["has no name"],
        "",
        id="node without name",
    ),
    pytest.param(
        machines(node2={"eventstore_nodes": [{"name": "../x"}]}), ["wrong-value"], ["'../x'"], "", id="name with a path"
    ),
    pytest.param(
        machines(node2={"eventstore_nodes": [{"name": "Manager"}]}),
        ["wrong-value"],
        ["other than manager or watchdog"],
        "",
        id="reserved name",
    ),
    pytest.param(
        machines(node2={"eventstore_data_dir": "es-data"}),
        ["wrong-value"],
        ["'es-data'", "not an absolute path"],
        "absolute path",
        id="relative",
    ),
    pytest.param(machines(node2={"eventstore_data_dir": "~/data"}), ["wrong-value"], ["~"], "", id="tilde"),
    pytest.param(
        machines(WINDOWS, node2={"eventstore_data_dir": "d:\x1bs-data"}),
        ["wrong-value"],
        ["double quotes"],
        "single",
        id="double quoted",
    ),
    pytest.param(
        machines(WINDOWS, node2={"eventstore_data_dir": "/es-data"}),
        ["wrong-value"],
        ["drive"],
        "",
        id="Linux path on Windows",
    ),
    pytest.param(
        machines(node2={"eventstore_data_dir": "d:\\es-data"}),
        ["wrong-value"],
        ["absolute"],
        "",
        id="Windows path on Linux",
    ),
    pytest.param(
        machines(node2={"eventstore_archive": "a.zip"}),
        ["checksum-missing"],
        ["node2", "eventstore_archive_checksum"],
        "sha256sum",
        id="no checksum",
    ),
    pytest.param(
        machines(WINDOWS, node2={"eventstore_exporter_port": 9400}),
        ["wrong-value"],
        ["node2: eventstore_exporter_port", "Linux only"],
        "",
        id="exporter on Windows",
    ),
    pytest.param(
        machines(WINDOWS, node2={"eventstore_archive": "package"}),
        ["wrong-value"],
        ["eventstore_archive", "Windows"],
        "",
        id="package on Windows",
    ),
    pytest.param(
        machines(node2={"eventstore_archive": "a.zip", "eventstore_archive_checksum": "sha256:12"}),
        ["wrong-value"],
        ["eventstore_archive_checksum", "64 hex"],
        "",
        id="malformed checksum",
    ),
    pytest.param(
        machines(node2={"eventstore_environment": {"A": [1]}}), ["wrong-value"], ["A"], "", id="environment value"
    ),
    pytest.param(
        machines(node2={"eventstore_version": "4.1.4"}),
        ["not-cluster-wide"],
        ["eventstore_version", "3.4.0 on node1, node3", "4.1.4 on node2"],
        "",
        id="mixed versions",
    ),
    pytest.param(machines(node2=NODES), ["not-cluster-wide"], ["eventstore_cluster_mode"], "", id="mixed modes"),
    pytest.param(machines(node2=SEEDS), ["not-cluster-wide"], ["eventstore_discovery"], "", id="mixed discovery"),
    pytest.param(
        machines(node2={"eventstore_cluster_dns": "b.example"}),
        ["not-cluster-wide"],
        ["eventstore_cluster_dns"],
        "",
        id="mixed names",
    ),
    pytest.param(
        machines(
            node2={
                "eventstore_nodes": [
                    {"name": "a"},
                    {"name": "A", "int_tcp_port": 1, "int_http_port": 2, "ext_tcp_port": 3, "ext_http_port": 4},
                ]
            },
            count=2,
        ),
        ["node-twice", "file-twice"][:1],
        ["two nodes named 'A'"],
        "",
        id="a name twice",
    ),
    # options
    pytest.param(
        machines(node2=database(ClusterSiez=3)),
        ["unknown-option"],
        ["node2/database", "ClusterSiez", "ClusterSize"],
        "eventstore_database_options",
        id="misspelt option",
    ),
    pytest.param(
        machines(node2=database(GossipOnSingleNode=True)),
        ["unknown-option"],
        ["4.0.3"],
        "",
        id="option of a later version",
    ),
    pytest.param(
        machines(node2=database(EnableWatchdog=True)), ["unknown-option"], ["manager"], "", id="the manager's option"
    ),
    pytest.param(
        machines(node2=manager(ClusterSize=3)),
        ["unknown-option"],
        ["node2/manager", "ClusterSize"],
        "eventstore_manager_options",
        id="the node's",
    ),
    pytest.param(machines(node2=database(StatsOnExt="no")), ["wrong-option"], ["StatsOnExt", "'no'"], "", id="bool no"),
    pytest.param(
        machines(node2=database(StatsOnExt="off")), ["wrong-option"], ["StatsOnExt", "'off'"], "", id="bool off"
    ),
    pytest.param(
        machines(node2=database(StatsPeriodSec="often")),
        ["wrong-option"],
        ["StatsPeriodSec", "'often'"],
        "",
        id="option type",
    ),
    pytest.param(
        machines(node2=database(WhatIf=True)), ["wrong-option"], ["WhatIf", "cannot be in a file"], "", id="what if"
    ),
    pytest.param(
        machines(node2=database(Config="/etc/x")), ["wrong-option"], ["Config", "cannot be in a file"], "", id="config"
    ),
    pytest.param(
        machines(node2=database(Index="index")), ["wrong-option"], ["Index", "'index'"], "", id="relative option"
    ),
    pytest.param(
        machines(node2=database(Index="d:\\index")),
        ["wrong-option"],
        ["Index", "absolute"],
        "",
        id="Windows option on Linux",
    ),
    pytest.param(
        machines(node2=database(**{"StatsPeriodSec": 1, "stats-period-sec": 2})),
        ["wrong-option"],
        ["set twice"],
        "",
        id="option twice",
    ),
    # the size of the cluster
    pytest.param(machines(count=2), ["even-cluster"], ["2 voting nodes"], "use 3 nodes", id="two"),
    pytest.param(machines(count=4), ["even-cluster"], ["4 voting nodes"], "use 5 nodes", id="four"),
    pytest.param(
        {"node1": {**machines()["node1"], "eventstore_int_ip": "0.0.0.0", "eventstore_cluster_mode": "nodes"}},
        ["cluster-of-one"],
        ["no address to query"],
        "eventstore_int_ip",
        id="one",
    ),
    pytest.param(
        machines(node2=database(ClusterSize=5)),
        ["cluster-size"],
        ["node2/database", "ClusterSize is 5", "3 voting nodes"],
        "Remove ClusterSize",
        id="five of three",
    ),
    pytest.param(
        machines(database(ClusterSize=1)), ["cluster-size"] * 3, ["ClusterSize is 1"], "", id="each its own leader"
    ),
    # addresses and ports
    pytest.param(
        machines(node2={"eventstore_int_ip": "192.168.1.11"}),
        ["address-twice"],
        ["node1 and node2", "192.168.1.11"],
        "eventstore_nodes",
        id="address twice",
    ),
    pytest.param(
        machines(node2={"eventstore_ext_ip": "192.168.1.11"}),
        ["address-twice"],
        ["node1 and node2"],
        "",
        id="the other's address",
    ),
    pytest.param(
        machines(node2={"eventstore_int_ip": "0.0.0.0"}),
        ["wildcard-address"] * 2,
        ["node2/database", "IntIp and ExtIp: 0.0.0.0"],
        "IntIpAdvertiseAs and ExtIpAdvertiseAs in eventstore_database_options",
        id="wildcard",
    ),
    pytest.param(
        machines(node2={"eventstore_ext_ip": "0.0.0.0"}),
        ["wildcard-address", "wildcard-address", "http-prefix"],
        ["node2", "ExtIp: 0.0.0.0"],
        "ExtIpAdvertiseAs",
        id="external wildcard",
    ),
    pytest.param(
        machines(NODES, node2=database(IntIp="0.0.0.0", ExtIp="0.0.0.0", **ANY_PREFIX)),
        ["wildcard-address"],
        ["node2/database", "an address that other servers can connect to"],
        "IntIpAdvertiseAs",
        id="advertises the wildcard",
    ),
    pytest.param(
        machines(NODES, node2=database(IntIpAdvertiseAs="0.0.0.0", **ANY_PREFIX)),
        ["wildcard-address"],
        ["node2/database: IntIpAdvertiseAs: 0.0.0.0"],
        "",
        id="the wildcard as the advertised address",
    ),
    pytest.param(
        machines(NODES, node2=database(ExtIp="0.0.0.0", ExtIpAdvertiseAs="192.168.1.12")),
        ["http-prefix"],
        ["node2/database", "internal HTTP server has no prefix", "where ExtIp is 0.0.0.0"],
        "IntHttpPrefixes: ['http://*:2112/'], ExtHttpPrefixes: ['http://*:2113/'] and AddInterfacePrefixes: false",
        id="a prefix for the other side only",
    ),
    pytest.param(
        machines(NODES, node2=database(AddInterfacePrefixes=False)),
        ["http-prefix"] * 2,
        ["internal HTTP server has no prefix", "AddInterfacePrefixes is false"],
        "",
        id="no prefix at all",
    ),
    pytest.param(
        machines(NODES, node2=database(IntIpAdvertiseAs="198.51.100.5")),
        ["http-prefix"],
        ["node2/database", "400 Invalid host to 198.51.100.5", "http://192.168.1.12:2112/"],
        "IntHttpPrefixes",
        id="a translated address that no prefix answers to",
    ),
    pytest.param(
        machines(
            NODES,
            node2=database(
                ExtHttpPrefixes=["http://es.example:2113/"],
                IntHttpPrefixes=["http://+:2112/"],
                AddInterfacePrefixes=False,
            ),
        ),
        ["http-prefix"],
        ["node2/database", "external", "400 Invalid host to 192.168.1.12"],
        "",
        id="answers to its name only",
    ),
    pytest.param(
        machines(NODES, node2=database(**{**ANY_PREFIX, "IntHttpPrefixes": ["http://*:3112/"]})),
        ["http-prefix"],
        ["node2/database", "does not listen on IntHttpPort 2112", "http://*:3112/"],
        "",
        id="a prefix with another port",
    ),
    pytest.param(
        machines(
            NODES,
            node2=database(
                AddInterfacePrefixes=False,
                IntHttpPrefixes=["http://*:2112"],
                ExtHttpPrefixes=["ftp://*:2113/", "http://*:99999/", "http://[::1/", "node2:2113"],
            ),
        ),
        ["http-prefix"] * 2,
        ["does not start with 'http://*:2112'", "end in /"],
        "eventstore_database_options",
        id="prefixes that HttpListener refuses",
    ),
    pytest.param(
        machines({**NODES, **database(IntIpAdvertiseAs="198.51.100.5", **ANY_PREFIX)}),
        ["address-twice"],
        ["node1 and node2 and node3", "198.51.100.5 (IntIpAdvertiseAs)"],
        "a different port behind one address",
        id="all advertise one address",
    ),
    pytest.param(
        machines(NODES, node2=database(IntIpAdvertiseAs="127.0.0.1", **ANY_PREFIX)),
        ["loopback-address"],
        ["node2", "IntIpAdvertiseAs is 127.0.0.1"],
        "",
        id="advertises loopback",
    ),
    pytest.param(
        {
            f"node{n}": {
                "eventstore_int_ip": f"127.0.0.1{n}",
                "ansible_connection": "local",
                "eventstore_service_provider": "process",
                "eventstore_cluster_mode": "nodes",
                "eventstore_data_dir": f"/x/{n}/db",
                "eventstore_config_dir": f"/x/{n}/config",
                "eventstore_run_dir": f"/x/{n}/run",
                **database(ExtIp="0.0.0.0", ExtIpAdvertiseAs=f"127.0.0.1{n}", **ANY_PREFIX),
            }
            for n in (1, 2, 3)
        },
        ["port-clash"] * 6,
        ["0.0.0.0:1113"],
        "",
        id="all addresses of one computer",
    ),
    pytest.param(
        machines(node2={"eventstore_int_ip": "127.0.0.1"}),
        ["loopback-address"],
        ["node2", "IntIp is 127.0.0.1"],
        "",
        id="loopback",
    ),
    pytest.param(
        machines(node2={"eventstore_ext_http_port": 2112}),
        ["port-clash"],
        ["node2: 192.168.1.12:2112", "IntHttpPort", "ExtHttpPort"],
        "",
        id="internal and external HTTP port equal",
    ),
    pytest.param(
        machines(node2=database(ExtHttpPort=2112)),
        ["port-clash"],
        ["node2: 192.168.1.12:2112"],
        "",
        id="clash by a free option",
    ),
    pytest.param(
        machines(node2=database(ExtHttpPrefixes=["http://192.168.1.11:2113/"])),
        ["port-clash"],
        ["node2: 192.168.1.11:2113", "ExtHttpPort of node1/database"],
        "",
        id="a prefix of another host",
    ),
    pytest.param(
        machines({**TODAY, **environment(EVENTSTORE_RUN_PROJECTONS="All")}, node2={"eventstore_verson": "24.10.4"}),
        ["unknown-variable"] + ["no-start"] * 3,
        ["node2", "eventstore_verson"],
        "eventstore_version",
        id="a variable of the inventory, and one that ends the servers",
    ),
    pytest.param(
        machines(node2=database(IntSecureTcpPort=1113)),
        ["port-clash"],
        ["IntSecureTcpPort of node2/database"],
        "",
        id="secure port",
    ),
    pytest.param(
        machines(node2={"eventstore_ext_http_port": 30778}),
        ["port-clash"],
        ["ExtHttpPort of node2/database", "ExtHttpPort of node2/manager"],
        "",
        id="node and manager",
    ),
    pytest.param(
        machines(node1={"eventstore_nodes": [{"name": "a"}, {"name": "b"}, {"name": "c"}]}),
        ["port-clash"] * 12,
        ["node1/a", "node1/b"],
        "eventstore_nodes",
        id="three nodes on the same ports",
    ),
    pytest.param(
        machines(
            {
                **SEEDS,
                **NODES,
                **database(ExtIp="0.0.0.0", ExtIpAdvertiseAs="192.168.1.11"),
                "eventstore_nodes": [
                    {
                        "name": name,
                        "int_tcp_port": ports[0],
                        "int_http_port": ports[1],
                        "ext_tcp_port": ports[2],
                        "ext_http_port": ports[3],
                        "options": {"IntHttpPrefixes": [f"http://192.168.1.11:{ports[1]}/"]},
                    }
                    for name, ports in {
                        "a": (1112, 2112, 1113, 2113),
                        "b": (3, 4, 5, 2112),
                        "c": (7, 8, 9, 10),
                    }.items()
                ],
            },
            count=1,
        ),
        ["port-clash"],
        ["2112"],
        "",
        id="wildcard against an address",
    ),
    # discovery
    pytest.param(
        machines(node2=manager(ClusterGossipPort=2112)),
        ["gossip-port"],
        ["node2/manager", "ClusterGossipPort is 2112", "30777"],
        "eventstore_manager_options",
        id="gossip port",
    ),
    pytest.param(
        machines(NODES, node2=database(ClusterGossipPort=30777)),
        ["gossip-port"],
        ["node2/database", "30777", "2112"],
        "",
        id="the trap",
    ),
    pytest.param(
        machines(node2=manager(ClusterDns="b.example")),
        ["cluster-dns"],
        ["node2/manager", "b.example", "eventstore_cluster_dns"],
        "Remove ClusterDns from eventstore_manager_options",
        id="another name",
    ),
    pytest.param(
        machines(node2=manager(GossipSeed="192.168.1.11:30777")),
        ["seeds-ignored"],
        ["node2/manager"],
        "",
        id="seeds beside DNS",
    ),
    pytest.param(
        machines(node2={"eventstore_manager_int_http_port": 30779}),
        ["gossip-ports-differ"],
        ["node2", "30779", "30777"],
        "eventstore_discovery: seeds",
        id="managers' ports",
    ),
    pytest.param(
        machines(NODES, node2={"eventstore_int_http_port": 4112}),
        ["gossip-ports-differ"],
        ["node2", "4112"],
        "",
        id="nodes' ports",
    ),
    pytest.param(
        machines(node2=database(DiscoverViaDns=True)),
        ["cluster-dns", "seeds-ignored"],
        ["node2/database", "fake.dns"],
        "",
        id="DNS for a node",
    ),
    pytest.param(
        machines(SEEDS, node2=manager(DiscoverViaDns=True)),
        ["dns-unplanned"],
        ["node2/manager"],
        "",
        id="DNS without a name",
    ),
    pytest.param(machines(node2=manager(DiscoverViaDns=False)), ["no-seed"], ["node2/manager"], "", id="neither"),
    pytest.param(machines(node2=database(GossipSeed=[])), ["no-seed"], ["node2/database"], "", id="no seed"),
    pytest.param(
        machines(SEEDS, node2=manager(GossipSeed=["192.168.1.12:30777"])),
        ["own-seed"],
        ["node2/manager"],
        "",
        id="only itself",
    ),
    pytest.param(
        machines(node2=database(GossipSeed=["192.168.9.9:30777"])),
        ["foreign-seed"],
        ["192.168.9.9:30777"],
        "",
        id="a stranger",
    ),
    pytest.param(
        machines(node2=database(GossipSeed=["192.168.1.12:30778"])),
        ["foreign-seed"],
        ["192.168.1.12:30778"],
        "",
        id="the external port",
    ),
    pytest.param(
        machines(node2=database(GossipSeed=["node1:30777"])), ["wrong-option"], ["node1:30777"], "", id="seed by name"
    ),
    pytest.param(
        machines(node2=database(GossipSeed=["192.168.1.11"])),
        ["wrong-option"],
        ["192.168.1.11", "port"],
        "",
        id="seed without port",
    ),
    pytest.param(
        machines(node2=database(GossipSeed="192.168.1.11:30777, 192.168.1.12:30777")),
        ["wrong-option"],
        ["space"],
        "",
        id="space in seeds",
    ),
    # the watchdog
    pytest.param(
        machines(NODES, node2=manager(GossipIntervalMs=500)), ["no-managers"], ["node2"], "", id="options of no manager"
    ),
    pytest.param(
        machines(node2=manager(WatchdogConfig="/srv/w")),
        ["watchdog-elsewhere"],
        ["/srv/w", "/etc/eventstore/watchdog.esconfig"],
        "",
        id="elsewhere",
    ),
    pytest.param(machines(node2=manager(EnableWatchdog=False)), ["watchdog-off"], ["node2/manager"], "", id="off"),
    pytest.param(
        machines(node2={"eventstore_config_dir": "/etc/event store"}),
        ["watchdog-path"],
        ["node2", "space"],
        "eventstore_config_dir",
        id="space in a path",
    ),
    # files
    pytest.param(
        machines(
            node1={"eventstore_nodes": [TWO_NODES[0], {**TWO_NODES[1], "data_dir": "/var/lib/eventstore/"}]}, count=2
        ),
        ["data-twice"],
        ["node1/database", "node1/second", "/var/lib/eventstore"],
        "",
        id="data twice",
    ),
    pytest.param(
        machines(
            node1={"eventstore_nodes": [TWO_NODES[0], {**TWO_NODES[1], "data_dir": "/var/lib/eventstore/b"}]}, count=2
        ),
        ["data-twice"],
        ["node1/second"],
        "",
        id="data within data",
    ),
    pytest.param(
        on_one_computer("/x/run", "/x//run", "/x///run", **SEEDS, **INSECURE),
        ["file-twice"] * 2,
        ["would both write /x//run"],
        "eventstore_run_dir",
        id="one directory, written in several ways",
    ),
    pytest.param(
        machines(
            {"ansible_connection": "local", "eventstore_service_provider": "process"},
            node1={"eventstore_data_dir": "/a"},
            node2={"eventstore_data_dir": "/b"},
        ),
        ["file-twice"] * 6,
        ["node1 and node2", "/etc/eventstore/database.yaml"],
        "eventstore_config_dir",
        id="one disk",
    ),
    pytest.param(
        {
            f"node{n}": {
                "eventstore_int_ip": f"127.0.0.1{n}",
                "ansible_connection": "local",
                "eventstore_data_dir": f"/x/{n}/db",
                "eventstore_config_dir": f"/x/{n}/config",
                "eventstore_run_dir": f"/x/{n}/run",
            }
            for n in (1, 2, 3)
        },
        ["service-twice"] * 2,
        ["node1 and node2", "es-cluster1"],
        "eventstore_service_provider: process",
        id="one systemd",
    ),
    # the environment
    pytest.param(
        machines(node2={"eventstore_environment": {"EVENTSTORE_CONFIG": "/x"}}),
        ["config-variable"],
        ["node2", "EVENTSTORE_CONFIG"],
        "",
        id="config",
    ),
    pytest.param(
        machines(NODES, node2={"eventstore_environment": {"EVENTSTORE_INT_IP": "192.168.1.1"}}),
        ["environment-wins"],
        ["node2/database", "EVENTSTORE_INT_IP in eventstore_environment overrides IntIp"],
        "eventstore_database_options",
        id="wins",
    ),
    pytest.param(
        machines(NODES, node2=environment(EVENTSTORE_INT_IP_ADVERTISE_AS="192.168.1.12")),
        ["environment-wins"],
        ["node2/database", "sets IntIpAdvertiseAs", "which the plan must know"],
        "to change IntIpAdvertiseAs, set it in eventstore_database_options",
        id="an address",
    ),
    pytest.param(
        machines(environment(EVENTSTORE_LOG="/x")),
        ["environment-wins"] * 6,
        ["node1/database", "sets Log"],
        "",
        id="a directory",
    ),
    pytest.param(
        machines(environment(EVENTSTORE_WORKERTHREADS="10")),
        ["environment-ignored"],
        ["node1, node2, node3: EVENTSTORE_WORKERTHREADS in eventstore_environment is unknown to the server"],
        "Write EVENTSTORE_WORKER_THREADS",
        id="misspelt",
    ),
    pytest.param(
        machines(node2=environment(eventstore_worker_threads="10")),
        ["environment-ignored"],
        ["node2", "eventstore_worker_threads"],
        "EVENTSTORE_WORKER_THREADS",
        id="in small letters",
    ),
    pytest.param(
        machines(node2=environment(EVENSTORE_WORKER_THREADS="10")),
        ["environment-ignored"],
        ["EVENSTORE_WORKER_THREADS"],
        "Write EVENTSTORE_WORKER_THREADS",
        id="misspelt prefix",
    ),
    pytest.param(
        machines(node2=environment(EVENTSTORE_NODE_PRIORITY="")),
        ["environment-ignored"],
        ["EVENTSTORE_NODE_PRIORITY", "is empty"],
        "",
        id="empty",
    ),
    pytest.param(
        machines(node2=environment(EVENTSTORE_STRUCTURED_LOG="false")),
        ["environment-ignored"],
        ["EVENTSTORE_STRUCTURED_LOG"],
        "It is available from 5.0.0 on",
        id="of a later version",
    ),
    pytest.param(
        machines(node2=environment(EVENTSTORE_HTTP_PORT="2113")),
        ["environment-ignored"],
        ["EVENTSTORE_HTTP_PORT"],
        "Write EVENTSTORE_EXT_HTTP_PORT",
        id="of a much later version",
    ),
    pytest.param(
        machines(NODES, node2=environment(EVENTSTORE_ENABLE_WATCHDOG="false")),
        ["environment-ignored"],
        ["EVENTSTORE_ENABLE_WATCHDOG"],
        "",
        id="the manager's where there is none",
    ),
    pytest.param(
        machines(node2=environment(EVENTSTORE_WORKER_THREADS="many")),
        ["environment-value"],
        ["node2: EVENTSTORE_WORKER_THREADS", "'many' is not an integer"],
        "Correct EVENTSTORE_WORKER_THREADS",
        id="not a number",
    ),
    pytest.param(
        machines(node2=environment(EVENTSTORE_SKIP_DB_VERIFY="no")),
        ["environment-value"],
        ["'no' is not true or false", "would read true"],
        "",
        id="a boolean that is misread",
    ),
    pytest.param(
        machines(node2=environment(EVENTSTORE_CERTIFICATE_FILE="d:\\x.pfx")),
        ["environment-value"],
        ["EVENTSTORE_CERTIFICATE_FILE", "absolute"],
        "",
        id="a path of another platform",
    ),
    pytest.param(
        machines({"eventstore_version": "5.0.11"}, node2=environment(EVENTSTORE_STATS_PERIOD_SEC="${env:PERIOD}")),
        ["environment-value"],
        ["PERIOD is not set"],
        "",
        id="a reference to nothing",
    ),
    pytest.param(
        machines(node2=environment(EVENTSTORE_WHAT_IF="true")),
        ["config-variable"],
        ["EVENTSTORE_WHAT_IF"],
        "Remove EVENTSTORE_WHAT_IF",
        id="what if in the environment",
    ),
    pytest.param(
        machines(node2=environment(EVENTSTORE_WORKER_THREADS="many", EVENTSTORE_RUN_PROJECTIONS=True, **{"a b": "c"})),
        ["environment-value", "environment-value", "wrong-value"],
        ["EVENTSTORE_WORKER_THREADS"],
        "",
        id="all of it at once",
    ),
    pytest.param(
        machines({"eventstore_version": "3.4.0", "eventstore_tls": "insecure"}),
        ["unknown-variable"] * 3,
        ["eventstore_tls is for 20.6 and later, but eventstore_version is 3.4.0"],
        "Remove it",
        id="TLS up to 5.x",
    ),
    pytest.param(
        machines(node1={"eventstore_nodes": [{"name": "database", "role": "read_only"}]}),
        ["unknown-variable"],
        ["role of database in eventstore_nodes is for 20.6 and later"],
        "Remove it",
        id="a role up to 5.x",
    ),
    pytest.param(
        machines(node1={"eventstore_admin_password": 12345}),
        ["wrong-value"],
        ["eventstore_admin_password is a int, not a string"],
        "quotes",
        id="a password that is a number",
    ),
    pytest.param(
        machines({**TODAY, "eventstore_cluster_mode": "managers"}),
        ["wrong-value"] * 3,
        ["24.10.4 has none: they were removed after 5.x"],
        "Remove eventstore_cluster_mode",
        id="managers of today",
    ),
    pytest.param(
        machines(TODAY, node2={"eventstore_int_ip": "fd00::2"}), ["wrong-value"], ["IPv6"], "", id="IPv6 today"
    ),
    pytest.param(
        machines(TODAY, node2={"eventstore_advertise_host": "fd00::2"}),
        ["wrong-value"],
        ["neither a DNS name nor an IPv4 address"],
        "",
        id="advertised as IPv6",
    ),
    pytest.param(
        machines(TODAY, node2={"eventstore_ext_ip": "0.0.0.0"}),
        ["wildcard-address"],
        ["node2/database: NodeIp: 0.0.0.0"],
        "Set eventstore_advertise_host",
        id="all addresses today",
    ),
    pytest.param(
        machines(TODAY, node2={"eventstore_role": "read_only"}),
        ["even-cluster"],
        ["2 voting nodes"],
        "",
        id="a replica in place of a voter",
    ),
    pytest.param(
        machines({**TODAY, "eventstore_role": "read_only"}),
        ["no-voting-node"],
        ["the cluster has no voting node"],
        "eventstore_role",
        id="replicas alone",
    ),
    pytest.param(
        machines(
            {"eventstore_version": "25.1.4", **database(Archive={"Enabled": False})},
            count=5,
            node4={"eventstore_role": "archiver"},
            node5={"eventstore_role": "archiver"},
        ),
        ["archiver-twice"],
        ["node4/database and node5/database"],
        "one host",
        id="two archivers",
    ),
    pytest.param(
        machines({**TODAY, **database(Insecure=True)}),
        ["tls-differs"] * 3,
        ["Insecure is True, which is not what eventstore_tls says"],
        "set eventstore_tls",
        id="insecure by the back door",
    ),
    pytest.param(
        machines({**TODAY, **database(DisableGossipOnHttp=True)}),
        ["gossip-hidden"] * 3,
        ["hides the state of the cluster"],
        "Remove DisableGossipOnHttp",
        id="no gossip over HTTP",
    ),
    pytest.param(
        machines({**TODAY, **database(Licencing={"LicenseKey": "x"})}),
        ["wrong-option"] * 3,
        ["did you mean Licensing?"],
        "",
        id="a misspelt section",
    ),
    pytest.param(
        machines({**TODAY, **database(OpenTelemetry={"Logs": {"Enabled": True}})}),
        ["no-licence"] * 3,
        ["OpenTelemetry needs a licence"],
        "",
        id="logs exported without metrics",
    ),
    pytest.param(
        machines({**TODAY, **database(Dev=True)}),
        ["dev-mode"] * 3,
        ["disables discovery"],
        "Remove Dev from eventstore_database_options",
        id="a mode for one node",
    ),
    pytest.param(
        machines({**TODAY, "eventstore_environment": {"EVENTSTORE_DEV": True}}),
        ["dev-mode"] * 3,
        ["disables discovery"],
        "Remove Dev from eventstore_environment",
        id="a mode for one node, by the environment",
    ),
    pytest.param(
        machines({**TODAY, **database(TcpPlugin={"EnableExternalTcp": True})}),
        ["no-licence"] * 3,
        ["TcpPlugin needs a licence", "and then exit"],
        "Licensing",
        id="no licence",
    ),
    pytest.param(
        machines(TODAY, node2=environment(EVENTSTORE_SERVICE_HOST="10.0.0.1")),
        ["no-start"],
        ["node2/database: environment variable EVENTSTORE_SERVICE_HOST", "not an option of a database node"],
        "in eventstore_environment",
        id="a variable of Kubernetes",
    ),
    pytest.param(
        machines(TODAY, node2=environment(EVENTSTORE_NODE_PORT="3113")),
        ["environment-wins"],
        ["EVENTSTORE_NODE_PORT in eventstore_environment overrides NodePort"],
        "set it in eventstore_database_options",
        id="wins today",
    ),
    pytest.param(
        machines(TODAY, node2=environment(KURRENTDB_NODE_PRIORITY="1")),
        ["environment-ignored"],
        ["not read by 24.10.4"],
        "EVENTSTORE_",
        id="a variable of KurrentDB",
    ),
    pytest.param(
        machines(node2=database(UseInternalSsl=True)),
        ["no-start"],
        ["node2/database: UseInternalSsl", "without SslTargetHost"],
        "in eventstore_database_options",
        id="half of the options for TLS up to 5.x",
    ),
    pytest.param(
        machines({**TODAY, **database(Index="/var/lib/eventstore")}),
        ["unsafe-index"] * 3,
        ["is the directory of the data of database"],
        "in eventstore_database_options",
        id="the index in place of the data",
    ),
    *(
        pytest.param(
            machines(node2=database(Index=index)), ["unsafe-index"], ["node2/database", told], "Db/index", id=index
        )
        for index, told in {
            "/var/lib//eventstore/": "is the directory of the data",
            "/var/log/eventstore": "is the directory of the logs",
            "/etc/eventstore": "is eventstore_config_dir",
            "/opt/eventstore": "is the directory of the installed versions",
        }.items()
    ),
    pytest.param(
        machines(node1={"eventstore_nodes": TWO_NODES, **database(Index="/fast")}, count=2),
        ["unsafe-index"] * 2,
        ["node1/database", "is the Index of second"],
        "",
        id="one index for two nodes",
    ),
    pytest.param(
        machines({**WINDOWS, "eventstore_data_dir": "d:\\es", **database(Index="D:/ES")}),
        ["unsafe-index"] * 3,
        ["is the directory of the data"],
        "",
        id="the index in place of the data on Windows",
    ),
]


@pytest.mark.parametrize(("given", "codes", "named", "hint"), WRONG)
def test_says_what_is_wrong(given, codes, named, hint):
    problems = plan(with_version(given))["problems"]
    assert [problem["code"] for problem in problems] == codes
    for fragment in named:
        assert fragment in f"{problems[0]['where']}: {problems[0]['text']}"
    assert hint in problems[0]["hint"]
    assert all(problem["hint"] for problem in problems)


def test_a_secret_is_in_no_text():
    made = plan(machines(database(CertificatePassword="hunter2\n", ClusterSize=5)))
    assert made["problems"]
    assert "hunter2" not in repr(made["problems"])


@pytest.mark.parametrize("name", ["EVENTSTORE_CERTIFICATE_PASSWORD", "EVENTSTORE_CERTIFICATEPASSWORD", "EVENSTORE_DB"])
@pytest.mark.parametrize("value", ["hunter2\x07", "hunter2\n", ["hunter2"]])
def test_a_secret_of_the_environment_is_in_no_text(name, value):
    made = plan(machines(environment(**{name: value})))
    assert made["problems"]
    assert "hunter2" not in repr(made["problems"])


@pytest.mark.parametrize("rule", lint.RULES, ids=lambda rule: rule.__name__)
def test_every_rule_is_needed(rule, monkeypatch):
    """Without a rule at least one row of the table above would not be found."""
    monkeypatch.setattr(lint, "RULES", tuple(other for other in lint.RULES if other is not rule))
    assert any([problem["code"] for problem in plan(row.values[0])["problems"]] != row.values[1] for row in WRONG)


@pytest.mark.parametrize("variable", ["eventstore_log_dir", "eventstore_data_dir"])
@pytest.mark.parametrize(("name", "codes"), [("own", []), ("stream-existence", ["unsafe-index"])])
def test_a_directory_may_lie_below_the_index_unless_the_server_uses_its_name(variable, name, codes):
    given = machines(node2={variable: f"/ssd/{name}", **database(Index="/ssd")})
    assert [problem["code"] for problem in plan(given)["problems"]] == codes


def test_the_first_host_may_leave():
    assert plan(machines(count=4, node1={"eventstore_leaving": True}))["cluster_size"] == 3


@pytest.mark.parametrize("host", ["node1", "node3"])
def test_a_loopback_address_is_refused_on_any_host(host):
    problems = plan(machines(**{host: {"eventstore_int_ip": "127.0.0.1"}}))["problems"]
    assert "loopback-address" in [problem["code"] for problem in problems]


def test_each_item_of_a_list_is_checked():
    problems = plan(machines({"eventstore_nodes": [{"name": "a"}, "b", {"name": "c"}]}))["problems"]
    assert "has an item that is not" in problems[0]["text"]
