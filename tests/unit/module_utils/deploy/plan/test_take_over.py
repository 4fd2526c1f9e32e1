# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of the vendor's package: what adopt writes for it, and what keeps it from being taken over."""

from __future__ import annotations

import copy
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.adopt import adopt
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.take_over import (
    INTERRUPTED,
    RUNS,
    _check_cluster,
    _find_server,
    _select_preflight_problems,
    take_over,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.settings import build_settings

Values = dict[str, t.Any]
ADDRESSES = {f"n{number}": f"192.168.1.1{number}" for number in (1, 2, 3)}
SECURED = {
    "CertificateFile": "/etc/eventstore/certs/node.crt",
    "CertificatePrivateKeyFile": "/etc/eventstore/certs/node.key",
    "TrustedRootCertificatesPath": "/etc/eventstore/certs/ca",
}


def node(host: str, version: str = "24.10.14", **more: t.Any) -> Values:
    """A node as servers.inspect finds it, with the file of an operator."""
    is_kurrent = version.startswith("26")
    name, user = ("kurrentdb", "kurrent") if is_kurrent else ("eventstore", "eventstore")
    seeds = [f"{ip}:2113" for other, ip in ADDRESSES.items() if other != host]
    options = {
        **{"Db": f"/var/lib/{name}", "Index": f"/var/lib/{name}/index", "Log": f"/var/log/{name}"},
        **{"NodeIp": ADDRESSES[host], "ReplicationIp": ADDRESSES[host], "ClusterSize": 3},
        **{"DiscoverViaDns": False, "GossipSeed": seeds, "EnableAtomPubOverHttp": True, "RunProjections": "None"},
        **({"Insecure": True} if is_kurrent else SECURED),
        **more.pop("options", {}),
    }
    prefix = "KURRENTDB" if is_kurrent else "EVENTSTORE"
    return {
        **{"kind": "database", "name": name, "config": f"/etc/{name}/{name}.conf", "options": options},
        **{"environment": {f"{prefix}_TELEMETRY_OPTOUT": "true"}, "secrets": [], "watchdog": []},
        **{"command": ["/usr/bin/eventstored"], "unit": f"{name}.service", "user": user, "group": user},
        **{"service": f"{name}.service of the package x", "version": version, "data": options["Db"]},
        **{"authorities": "", "folder": f"/usr/share/{name}", "changed": [], "directives": []},
        **more,
    }


def described(adopted: Values) -> dict[str, Values]:
    group = adopted["eventstore"]
    return {host: {**group["vars"], **values} for host, values in group["hosts"].items()}


def test_the_inventory_of_a_secured_package_keeps_what_its_operator_has_chosen() -> None:
    adopted, unknown = adopt({host: [node(host)] for host in ADDRESSES}, "orders")
    assert adopted["eventstore"] == {
        "vars": {
            "eventstore_version": "24.10.14",
            "eventstore_cluster_name": "orders",
            "eventstore_config_dir": "/etc/es-orders",
            "eventstore_environment": {"EVENTSTORE_TELEMETRY_OPTOUT": "true"},
            "eventstore_database_options": {
                "Index": "/var/lib/eventstore/index",
                "EnableAtomPubOverHttp": True,
                "RunProjections": "None",
                **SECURED,
            },
        },
        "hosts": {host: {"eventstore_int_ip": ip} for host, ip in ADDRESSES.items()},
    }
    assert [line.partition(":")[0] for line in unknown] == ["eventstore_archive and its checksum"]


def test_the_inventory_of_an_insecure_package_has_its_account_and_its_other_disk() -> None:
    other = {"Db": "/data/kdb", "Index": "/data/kdb/index", "StreamInfoCacheCapacity": 50000}
    running = {host: [node(host, "26.1.0", options=other if host == "n3" else {})] for host in ADDRESSES}
    adopted, _unknown = adopt(running, "billing")
    shared, n3 = adopted["eventstore"]["vars"], adopted["eventstore"]["hosts"]["n3"]
    assert (shared["eventstore_user"], shared["eventstore_tls"]) == ("kurrent", "insecure")
    assert shared["eventstore_environment"] == {"KURRENTDB_TELEMETRY_OPTOUT": "true"}
    assert n3["eventstore_data_dir"] == "/data/kdb"
    assert shared["eventstore_log_dir"] == "/var/log/kurrentdb"
    assert n3["eventstore_database_options"] == {
        **{"Index": "/data/kdb/index", "EnableAtomPubOverHttp": True, "RunProjections": "None"},
        "StreamInfoCacheCapacity": 50000,
    }
    assert "eventstore_root" not in shared
    assert "eventstore_service_name" not in shared


def test_options_from_the_environment_become_options_and_other_variables_stay() -> None:
    """As of a unit with an EnvironmentFile and no configuration file."""
    environment = {
        "EVENTSTORE_NODE_IP": ADDRESSES["n1"],
        "EVENTSTORE_CLUSTER_SIZE": "3",
        "EVENTSTORE_STATS_PERIOD_SEC": "60",
    }
    running = {host: [node(host, options={"StatsPeriodSec": 60})] for host in ADDRESSES}
    running["n1"][0]["environment"] |= environment
    adopted, _unknown = adopt(running, "orders")
    assert adopted["eventstore"]["vars"]["eventstore_environment"] == {"EVENTSTORE_TELEMETRY_OPTOUT": "true"}
    assert adopted["eventstore"]["vars"]["eventstore_database_options"]["StatsPeriodSec"] == 60


def test_nodes_of_hand_made_units_have_the_names_of_these() -> None:
    second = {"ReplicationPort": 3112, "NodePort": 3113, "Db": "/data/2", "Log": "/var/log/2"}
    running = {host: [node(host)] for host in ADDRESSES}
    running["n1"] += [node("n1", name="es@2", config="/srv/2/eventstore.conf", unit="es@2.service", options=second)]
    adopted, _unknown = adopt(running, "orders")
    names = [item["name"] for item in adopted["eventstore"]["hosts"]["n1"]["eventstore_nodes"]]
    assert names == ["database", "es-2"]


GOSSIP: Values = {
    "has_quorum": True,
    "master": {"host": "n1", "name": "n1/database"},
    "members": [{"name": f"{host}/database", "host": host, "in_sync": True} for host in ADDRESSES],
}


class Cluster:
    """Three machines of a package, and the plan that adopt makes of them."""

    def __init__(self) -> None:
        self.machines: dict[str, Values] = {
            host: {"servers": [node(host)], "look": {"problems": [], "nodes": [], "others": {"database": "eventstore"}}}
            for host in ADDRESSES
        }
        self.variables = described(adopt({host: [node(host)] for host in ADDRESSES}, "orders")[0])
        self.gossip = copy.deepcopy(GOSSIP)

    def plan(self, **typed: str) -> Values:
        made = plan(self.variables)
        assert made["problems"] == []
        return take_over(made, self.machines, self.gossip, **typed)

    def said(self, **typed: str) -> str:
        return "\n".join(
            f"{problem['where']}: {problem['text']}. {problem['hint']}" for problem in self.plan(**typed)["problems"]
        )


def two_on_n1() -> Cluster:
    """Three nodes on two machines: the first has es@2, too."""
    options = {"ReplicationPort": 3112, "NodePort": 3113, "Db": "/data/2", "Index": "/data/2/index"}
    second = node("n1", name="es@2", config="/srv/2/eventstore.conf", unit="es@2.service", options=options)
    made = Cluster()
    del made.machines["n3"]
    made.machines["n1"]["servers"].append(second)
    ip, other = ADDRESSES["n1"], ADDRESSES["n2"]
    for host, seeds in (("n1", [f"{other}:2113"]), ("n2", [f"{ip}:2113", f"{ip}:3113"])):
        for server in made.machines[host]["servers"]:
            server["options"]["GossipSeed"] = seeds
    adopted, _unknown = adopt({host: facts["servers"] for host, facts in made.machines.items()}, "orders")
    made.variables = described(adopted)
    made.gossip["members"][2] = {"name": "n1/es-2", "host": "n1", "in_sync": True}
    return made


@pytest.fixture
def cluster() -> Cluster:
    return Cluster()


def test_the_leader_is_last_and_an_adopted_plan_has_no_difference(cluster: Cluster) -> None:
    found = cluster.plan()
    assert (found["problems"], found["order"]) == ([], ["n2", "n3", "n1"])
    assert found["turns"]["n2"] == {
        "replaces": {"es-orders-database": "eventstore"},
        "copy_of": "/usr/share/eventstore",
    }
    assert len(found["lines"]) == 3


def test_a_run_goes_on_where_the_last_one_ended(cluster: Cluster) -> None:
    """n2 is done, and n3 was stopped when the run was killed: it comes first, though the cluster is not healthy."""
    cluster.machines["n2"]["servers"] = [{**node("n2"), "config": "/etc/es-orders/database.yaml", "service": ""}]
    cluster.machines["n3"] |= {"servers": []}
    cluster.machines["n3"]["look"]["nodes"] = [{"name": "database", "cluster_size": 3}]
    cluster.gossip["members"][2]["in_sync"] = False
    found = cluster.plan()
    assert (found["problems"], found["order"]) == ([], ["n3", "n1"])
    assert found["turns"]["n3"]["replaces"] == {"es-orders-database": "eventstore"}


@pytest.mark.parametrize(("leader", "last"), [("database", "eventstore"), ("es-2", "es@2")])
def test_the_leader_is_the_last_node_of_its_machine(leader: str, last: str) -> None:
    cluster = two_on_n1()
    cluster.gossip["master"]["name"] = f"n1/{leader}"
    found = cluster.plan()
    assert (found["problems"], found["order"]) == ([], ["n2", "n1"])
    assert list(found["turns"]["n1"]["replaces"].values())[-1] == last


def test_a_node_that_a_killed_run_left_stopped_comes_first_next_to_others_too() -> None:
    cluster = two_on_n1()
    cluster.gossip["master"] = {"host": "n2", "name": "n2/database"}
    cluster.machines["n1"]["servers"].pop()
    cluster.machines["n1"]["look"] |= {
        "nodes": [{"name": "es-2", "cluster_size": 3}],
        "others": {"database": "eventstore", "es-2": "es@2"},
    }
    cluster.gossip["members"][-1]["in_sync"] = False
    found = cluster.plan()
    assert (found["problems"], found["order"]) == ([], ["n1", "n2"])
    assert list(found["turns"]["n1"]["replaces"].values()) == ["es@2", "eventstore"]


@pytest.mark.parametrize(
    ("changed", "said"),
    [
        (
            {"data": "/mnt/db"},
            "its data is in /mnt/db, but the inventory has /var/lib/eventstore. Set",
        ),
        ({"user": "es"}, "it runs as es, and eventstore_user is eventstore. Set eventstore_user: es"),
        ({"options": {"ClusterSize": 5}}, "ClusterSize 5, but the inventory has 3. List exactly the hosts"),
        ({"options": {"NodePort": 3113}}, "NodePort 3113, but the inventory has 2113. Set eventstore_node_port: 3113"),
        ({"options": {"ChunkSize": 1024}}, "Set eventstore_database_options: {ChunkSize: 1024}. Or accept all such"),
    ],
)
def test_a_node_that_would_be_another_one_is_refused(cluster: Cluster, changed: Values, said: str) -> None:
    cluster.machines["n2"]["servers"] = [node("n2", **changed)]
    assert said in cluster.said()


def test_another_version_is_one_reason_and_not_one_a_node(cluster: Cluster) -> None:
    cluster.machines["n2"]["servers"] = [node("n2", version="24.10.13")]
    assert cluster.said().startswith(
        ": the nodes run several versions: n1/eventstore 24.10.14, n2/eventstore 24.10.13, n3/eventstore 24.10.14. "
        "Finish the upgrade"
    )
    assert "it runs 24.10.13" not in cluster.said()
    for host, facts in cluster.machines.items():
        facts["servers"] = [node(host, version="24.10.13")]
    assert "n2/database: it runs 24.10.13, and eventstore_version is 24.10.14. Set" in cluster.said()


def test_two_running_services_with_one_database_are_named(cluster: Cluster) -> None:
    cluster.machines["n2"]["servers"].append(node("n2", unit="es2.service"))
    text = "n2: eventstore.service and es2.service use the same database, /var/lib/eventstore. Stop"
    assert text in cluster.said()


def test_a_second_enabled_service_is_refused_unless_the_node_has_run_in_it(cluster: Cluster) -> None:
    """Its own service is left enabled and stopped by a run that was killed before it could bar it."""
    text = "another node would start at the next boot"
    second = {"code": "second-service", "text": text, "hint": "systemctl start eventstore.service", "where": "n2"}
    cluster.machines["n2"]["look"]["problems"] = [{**second, "subject": "eventstore.service"}]
    assert text not in cluster.said()
    cluster.machines["n2"]["servers"] = [node("n2", unit="es2.service")]
    assert f"n2: {text}. To disable it: on n2 `systemctl disable eventstore`" in cluster.said()


def test_other_options_can_be_accepted_and_addresses_cannot(cluster: Cluster) -> None:
    cluster.machines["n2"]["servers"] = [node("n2", options={"ChunkSize": 1024, "NodePort": 3113})]
    assert cluster.said(changes="orders").count("it runs with") == 1
    assert "take_over_changes is 'order'" in cluster.said(changes="order")


def test_all_reasons_are_said_at_once(cluster: Cluster) -> None:
    cluster.machines["n1"]["servers"] = []
    cluster.machines["n2"]["look"]["problems"] = [
        {"code": "disk-full", "text": "the disk is full", "hint": "Make room", "where": "n2"},
        {"code": "port-taken", "text": "the node runs", "hint": "", "where": "n2"},
    ]
    cluster.gossip["members"][2]["in_sync"] = False
    said = cluster.said()
    for words in ("n1/database: no systemd service runs", "n2: the disk is full", "not in sync: n3/database"):
        assert words in said
    assert "the node runs" not in said  # what is taken over holds the ports, rightly


def test_the_only_node_is_stopped_by_name_only(cluster: Cluster) -> None:
    alone = {"options": {"ClusterSize": 1, "GossipSeed": []}}
    cluster.machines = {"n1": {**cluster.machines["n1"], "servers": [node("n1", **alone)]}}
    cluster.variables = {"n1": cluster.variables["n1"]}
    cluster.gossip["members"] = cluster.gossip["members"][:1]
    assert "the same command with `-e stop_cluster=orders`" in cluster.said()
    assert cluster.said(stop="orders") == ""


def test_a_node_that_never_had_a_cluster_is_adopted_without_what_only_others_need(cluster: Cluster) -> None:
    """By default it asks for a DNS name, and listens for other nodes on 127.0.0.1: neither means anything to it."""
    server = node("n1")
    for name in ("ClusterSize", "DiscoverViaDns", "GossipSeed", "ReplicationIp"):
        del server["options"][name]
    adopted, unknown = adopt({"n1": [server]}, "orders")
    assert not {"eventstore_discovery", "eventstore_cluster_dns"} & set(adopted["eventstore"]["vars"])
    assert adopted["eventstore"]["hosts"] == {"n1": {"eventstore_int_ip": ADDRESSES["n1"]}}
    assert [line for line in unknown if not line.startswith("eventstore_archive")] == []
    cluster.machines = {"n1": {**cluster.machines["n1"], "servers": [server]}}
    cluster.variables = described(adopted)
    assert cluster.said(stop="orders") == ""


def test_the_way_back_takes_only_what_was_taken_over(cluster: Cluster) -> None:
    for host in ("n1", "n2"):
        cluster.machines[host]["servers"] = [
            {
                **node(host),
                "config": "/etc/es-orders/database.yaml",
                "service": "",
                "unit": "es-orders-database.service",
            }
        ]
    found = cluster.plan(back="orders")
    assert (found["problems"], found["order"]) == ([], ["n2", "n1"])
    servers, cluster.machines["n1"]["servers"] = cluster.machines["n1"]["servers"], []
    assert "was removed: `ansible-playbook eventstore.cluster.site`, then the same" in cluster.said(back="orders")
    cluster.machines["n1"]["servers"] = servers
    cluster.machines["n1"]["look"]["others"] = {}
    assert "n1/database: no other service has run this node, or its package was removed" in cluster.said(back="orders")


def test_an_option_may_be_in_the_environment_of_the_node_or_of_the_plan(cluster: Cluster) -> None:
    server = cluster.machines["n1"]["servers"][0]
    server["environment"]["EVENTSTORE_STATS_PERIOD_SEC"] = "60"
    server["options"]["StatsPeriodSec"] = 60
    assert "StatsPeriodSec" in cluster.said()
    cluster.variables["n1"]["eventstore_environment"] = {**server["environment"]}
    assert cluster.said() == ""


def test_an_option_under_its_old_name_is_that_of_the_new_one() -> None:
    """Nodes of 23.10 and 24.10 know both, and what they say of themselves has both."""
    options = {
        "IntTcpPort": 3112,
        "ReplicationPort": 3112,
        "IntTcpHeartbeatTimeout": 900,
        "ReplicationHeartbeatTimeout": 900,
    }
    made = Cluster()
    for host, facts in made.machines.items():
        facts["servers"] = [node(host, options=options)]
    adopted, _unknown = adopt({host: facts["servers"] for host, facts in made.machines.items()}, "orders")
    made.variables = described(adopted)
    assert made.said() == ""


def test_a_secret_is_named_once_and_asked_for_before_anything_stops(cluster: Cluster) -> None:
    first = "EVENTSTORE_DEFAULT_ADMIN_PASSWORD"
    held = ["CertificatePassword", "EVENTSTORE_CERTIFICATE_PASSWORD", "Licensing:LicenseKey", first]
    cluster.machines["n1"]["servers"][0]["secrets"] = held
    _adopted, unknown = adopt({host: facts["servers"] for host, facts in cluster.machines.items()}, "orders")
    assert (
        f"n1: /etc/es-orders/database.yaml: the value of CertificatePassword, Licensing:LicenseKey, {first}. "
        "Write it into eventstore_database_options, encrypted by ansible-vault encrypt_string"
    ) in unknown
    assert cluster.said().count("is a secret that only the running node has") == 2
    mine = cluster.variables["n1"]
    secrets = {"CertificatePassword": "x", "Licensing": {"LicenseKey": "y"}}
    mine["eventstore_database_options"] = {**mine["eventstore_database_options"], **secrets}
    mine["eventstore_environment"] = {**mine["eventstore_environment"], first: "z"}
    assert cluster.said() == ""


def test_a_secret_that_only_the_plan_has_is_not_shown(cluster: Cluster) -> None:
    mine = cluster.variables["n1"]
    secrets = {"CertificatePassword": "hunter2", "Licensing": {"LicenseKey": "hunter2"}}
    mine["eventstore_database_options"] = {**mine["eventstore_database_options"], **secrets}
    mine["eventstore_environment"] = {**mine["eventstore_environment"], "EVENTSTORE_DEFAULT_ADMIN_PASSWORD": "hunter2"}
    assert cluster.said().count("is a secret that only the plan has") == 2
    assert "hunter2" not in cluster.said()


def readopt(cluster: Cluster, **more: t.Any) -> list[str]:
    """Let every node be like this, and adopt them again; the comments of the inventory."""
    for host, facts in cluster.machines.items():
        facts["servers"] = [node(host, **copy.deepcopy(more))]
    adopted, unknown = adopt({host: facts["servers"] for host, facts in cluster.machines.items()}, "orders")
    cluster.variables = described(adopted)
    return unknown


def test_a_unit_that_requires_the_old_service_is_refused_whatever_is_accepted(cluster: Cluster) -> None:
    cluster.machines["n3"]["servers"] = [node("n3", dependants=["shop.service"], followers=["report.service"])]
    assert cluster.said(changes="orders").startswith("n3/database: systemd would stop shop.service together with")
    assert any("report.service starts eventstore.service or waits" in line for line in cluster.plan()["lines"])


def test_variables_of_the_unit_come_along_or_are_asked_for(cluster: Cluster) -> None:
    unknown = readopt(cluster, environment={"DOTNET_gcServer": "0"}, variables=["AWS_PROFILE"], directives=["Nice=1"])
    assert cluster.variables["n1"]["eventstore_environment"] == {"DOTNET_gcServer": "0"}
    assert "n1: es-orders-database.service" not in "".join(unknown)
    assert "n1: eventstore.service sets AWS_PROFILE. Write their values into eventstore_environment" in "".join(unknown)
    assert "n1: eventstore.service has Nice=1" in "".join(unknown)
    assert cluster.said().count("it runs with AWS_PROFILE in its environment, which the inventory does not set") == 3
    assert cluster.said(changes="orders") == ""
    for variables in cluster.variables.values():
        variables["eventstore_environment"] = {"AWS_PROFILE": "archive", "DOTNET_gcServer": "0", "TZ": "UTC"}
    assert cluster.said() == ""
    cluster.variables["n2"]["eventstore_environment"] = {"AWS_PROFILE": "archive"}
    assert cluster.said().startswith("n2/database: it runs with DOTNET_gcServer 0, but the inventory has none")


@pytest.mark.parametrize("planned", ["/var/lib/eventstore", "/var/lib/eventstore/", "/data/store"])
def test_data_behind_a_link_are_the_same_under_both_names(cluster: Cluster, planned: str) -> None:
    readopt(cluster, data="/data/store", real={"Db": "/data/store"})
    cluster.variables["n1"]["eventstore_data_dir"] = planned
    assert cluster.said() == ""


def test_a_link_that_leads_elsewhere_since_the_start_is_not_the_data(cluster: Cluster) -> None:
    readopt(cluster, data="/data/store", real={"Db": "/data/empty"})
    assert "its data is in /data/store, but the inventory has /var/lib/eventstore" in cluster.said()


@pytest.mark.parametrize("version", ["20.10.5", "21.10.11", "22.10.5", "23.6.0"])
def test_an_insecure_node_with_default_ports_is_adopted_as_insecure(cluster: Cluster, version: str) -> None:
    server = node("n1", version)
    server["options"] = {"Db": server["data"], "IntIp": ADDRESSES["n1"], "ExtIp": ADDRESSES["n1"], "Insecure": True}
    server["options"]["Log"], server["environment"] = "/var/log/eventstore", {}
    cluster.variables = described(adopt({"n1": [server]}, "orders")[0])
    cluster.machines = {"n1": {**cluster.machines["n1"], "servers": [server]}}
    assert cluster.variables["n1"]["eventstore_tls"] == "insecure"
    assert cluster.said(stop="orders") == ""


def test_the_unit_of_an_earlier_take_over_does_not_tell_the_version_of_a_running_package(cluster: Cluster) -> None:
    stale = {"code": "other-version", "text": "es-orders-database last ran 23.10.6", "hint": "", "where": "n2"}
    cluster.machines["n2"]["look"]["problems"] = [stale]
    assert cluster.said() == ""
    cluster.machines["n2"]["servers"] = []
    assert "last ran 23.10.6" in cluster.said()


def test_nodes_with_a_pkcs12_file_and_the_cas_of_the_system_can_have_timers() -> None:
    own = {"CertificateFile": "/etc/eventstore/node.p12", "CertificatePassword": "x"}
    servers = {host: node(host, options=own) for host in ADDRESSES}
    for server in servers.values():
        del server["options"]["CertificatePrivateKeyFile"], server["options"]["TrustedRootCertificatesPath"]
    made = plan(described(adopt({host: [server] for host, server in servers.items()}, "orders")[0]))
    assert made["problems"] == []
    found = build_settings(made, "n1", {})
    assert found["cluster"]["tls"] == {"ca": "/etc/ssl/certs"}
    files = {"certificate": own["CertificateFile"], "key": "", "authorities": "/etc/ssl/certs", "password": "x"}
    assert found["nodes"][0]["certificate"] == files


def test_a_service_that_is_not_the_nodes_own_is_refused_whatever_is_accepted(cluster: Cluster) -> None:
    shared = "cron.service is not the node's own service: it also runs cron"
    cluster.machines["n2"]["servers"][0] |= {"shared": shared, "variables": ["SUPERVISOR_TOKEN"]}
    for typed in ({}, {"changes": "orders"}):
        (problem,) = cluster.plan(**typed)["problems"]
        assert (problem["code"], problem["where"], problem["text"]) == ("shared-service", "n2/database", shared)
    _adopted, unknown = adopt({host: facts["servers"] for host, facts in cluster.machines.items()}, "orders")
    assert [line for line in unknown if line.startswith("n2: ")] == [f"n2: {shared}. {problem['hint']}"]


def test_the_kontrol_plane_is_not_turned_off_node_by_node(cluster: Cluster) -> None:
    cluster.machines["n2"]["servers"][0]["options"]["IsDataPlaneNode"] = True
    assert [problem["code"] for problem in cluster.plan(changes="orders")["problems"]] == ["kontrol-plane"]


def test_a_node_in_a_container_is_named(cluster: Cluster) -> None:
    cluster.machines["n2"] |= {"servers": [], "containers": ["pid 7 is a database node in a container"]}
    assert "n2/database: pid 7 is a database node in a container. Give the node a systemd service" in cluster.said()


def test_an_unknown_quorum_is_not_called_a_lost_one(cluster: Cluster) -> None:
    members = [{**member, "in_sync": False} for member in cluster.gossip["members"]]
    cluster.gossip |= {"has_quorum": False, "members": members, "problems": [{"code": "quorum-unknown"}]}
    assert cluster.said().startswith("orders: too few nodes could be queried, so whether it has quorum is not known")


ONE_EACH, TWO_ON_N1 = plan(Cluster().variables), plan(two_on_n1().variables)
TAKEN_OVER = node("n1", config="/etc/es-orders/database.yaml", service="", unit="es-orders-database.service")
OUTDATED = {"code": "other-version", "text": "es-orders-database last ran 23.10.6"}


def decide(*servers: Values, made: t.Any = ONE_EACH, gossip: Values = GOSSIP, back: str = "", **look: t.Any) -> Values:
    """Plan the take-over of n1 alone, on which these servers run beside a node in a container."""
    return take_over(made, {"n1": {"servers": servers, "look": look, "containers": ["pid 7"]}}, gossip, back=back)


def list_codes(found: Values) -> list[str]:
    return [problem["code"] for problem in found["problems"]]


def plan_n1(**changed: t.Any) -> Values:
    return {**ONE_EACH, "hosts": {"n1": {**ONE_EACH["hosts"]["n1"], **changed}}}


def test_the_service_that_runs_the_node_is_replaced_and_not_one_that_once_did() -> None:
    found = decide(node("n1", unit="own.service"), others={"database": "eventstore"}, problems=[OUTDATED])
    assert (found["problems"], len(found["lines"])) == ([], 1)
    assert found["turns"] == {"n1": {"replaces": {"es-orders-database": "own"}, "copy_of": "/usr/share/eventstore"}}


@pytest.mark.parametrize("changed", [{"manager": {"service": "es-orders"}}, {"nodes": []}])
def test_a_host_with_a_manager_or_without_nodes_gets_no_turn(changed: Values) -> None:
    found = decide(node("n1"), made=plan_n1(**changed))
    assert (list_codes(found), found["order"]) == (["has-manager"], [])


def test_no_node_is_stopped_without_quorum_but_a_finished_take_over_needs_none() -> None:
    gossip = {**GOSSIP, "has_quorum": False, "master": None}
    (problem,) = decide(node("n1"), gossip=gossip)["problems"]
    assert (problem["code"], "no quorum" in problem["text"]) == ("not-healthy", True)
    found = decide(TAKEN_OVER, gossip=gossip)
    assert (found["problems"], found["order"], found["lines"]) == ([], [], [])


def test_a_running_node_that_lags_is_not_taken_for_an_interrupted_one() -> None:
    gossip = {**GOSSIP, "members": [{"name": "n1/database", "in_sync": False}]}
    assert list_codes(decide(node("n1"), gossip=gossip)) == ["not-healthy"]


def test_a_node_that_was_never_taken_over_does_not_prevent_a_rollback() -> None:
    found = decide(node("n1", user="other"), back="orders")
    assert (found["problems"], found["order"]) == ([], [])


def test_on_windows_only_a_rollback_needs_the_former_service() -> None:
    made = plan_n1(platform="windows")
    assert list_codes(decide(TAKEN_OVER, made=made)) == []
    assert list_codes(decide(TAKEN_OVER, made=made, back="orders")) == ["no-way-back"]


def test_the_last_version_counts_once_a_node_of_the_host_is_taken_over() -> None:
    second = node("n1", data="/data/2", shared="it also runs cron")
    assert list_codes(decide(TAKEN_OVER, second, made=TWO_ON_N1, problems=[OUTDATED])) == [
        "shared-service",
        "other-version",
    ]


def test_the_node_of_another_cluster_is_not_stopped_in_place_of_the_planned_one() -> None:
    other = node("n1", unit="bills.service", options={"Db": "/bills"}, real={"Db": "/bills"})
    found = decide(other, node("n1"))
    assert (found["problems"], found["turns"]["n1"]["replaces"]) == ([], {"es-orders-database": "eventstore"})
    assert list_codes(decide({**other, "service": ""})) == ["not-running"]
    assert "other-data" in list_codes(decide(other))


@pytest.mark.parametrize("seen", [{"name": "other", "cluster_size": 3}, {"name": "database", "cluster_size": None}])
def test_a_stopped_node_is_not_started_unless_an_earlier_run_has_written_its_file(seen: Values) -> None:
    assert list_codes(decide(nodes=[seen])) == ["not-running"]


def test_the_software_is_copied_from_the_node_whose_folder_is_known() -> None:
    first, second = node("n1", folder=""), node("n1", data="/data/2", folder="/opt/2")
    assert decide(first, second, made=TWO_ON_N1)["turns"]["n1"]["copy_of"] == "/opt/2"


@pytest.mark.parametrize(
    ("changed", "code", "hint"),
    [
        ({"options": {"Insecure": True}}, "other-option", "eventstore_tls: insecure"),
        ({"options": {"Archive": {"Enabled": True}}}, "other-option", "Archive"),
        ({"environment": {}}, "other-option", "Remove EVENTSTORE_TELEMETRY_OPTOUT"),
        ({"variables": ["AWS_PROFILE"]}, "variable-missing", "eventstore_environment"),
    ],
)
def test_a_node_is_not_restarted_with_other_settings_unasked(changed: Values, code: str, hint: str) -> None:
    (problem,) = decide(node("n1", **changed))["problems"]
    assert (problem["code"], hint in problem["hint"]) == (code, True)


def test_a_value_that_is_hidden_or_only_written_differently_is_no_other_option() -> None:
    assert list_codes(decide(node("n1", options={"ClusterSize": "3"}))) == []
    hidden = node("n1", options={"CertificatePassword": "****"}, secrets=["CertificatePassword"])
    assert list_codes(decide(hidden)) == ["secret-missing"]


def test_what_would_be_lost_with_the_old_service_is_named() -> None:
    lines = "\n".join(decide(node("n1", directives=["Nice=1"], changed=["plugins/own.dll"]))["lines"])
    assert all(name in lines for name in ("Nice=1", "es-orders-database.service.d", "plugins/own.dll"))


def test_mixed_versions_do_not_hide_other_refusals() -> None:
    other = node("n1", "24.10.13", name="bills", data="/bills")
    assert list_codes(decide(node("n1", user="es"), other)) == ["versions-differ", "other-account"]


def test_servers_without_a_directory_do_not_share_one() -> None:
    assert list_codes(decide(TAKEN_OVER, node("n1", data=""), node("n1", data="", unit="b.service"))) == []


def test_a_port_that_differs_under_its_old_and_its_new_name_is_refused_once() -> None:
    (problem,) = decide(node("n1", options={"IntTcpPort": 3112, "ReplicationPort": 3112}))["problems"]
    assert "eventstore_replication_port: 3112" in problem["hint"]


def test_an_interrupted_take_over_is_recognised_for_any_node_of_a_host() -> None:
    nodes: t.Any = [{"name": name, "cluster_size": 3} for name in "abc"]
    found = _find_server(nodes[1], {"nodes": nodes}, {"servers": [], "look": {"nodes": nodes}})
    assert found == (None, INTERRUPTED)


def test_another_version_is_refused_if_any_node_of_the_host_does_not_run() -> None:
    problems = [{"code": "other-version"}]
    matches: t.Any = [SimpleNamespace(state=state) for state in (RUNS, INTERRUPTED, RUNS)]
    assert list(_select_preflight_problems({"n1": {"look": {"problems": problems}}}, {"n1": matches})) == problems


def test_an_unknown_quorum_is_named_among_other_problems() -> None:
    problems = [{"code": code} for code in ("no-answer", "quorum-unknown", "no-answer")]
    gossip = {"members": [], "has_quorum": False, "problems": problems}
    (problem,) = _check_cluster({"cluster_size": 3, "cluster_name": "orders"}, gossip, (), "")
    assert "is not known" in problem.text


def test_a_derived_option_is_traced_to_the_variable_that_sets_it(cluster: Cluster) -> None:
    cluster.variables["n2"]["eventstore_advertise_host"] = ADDRESSES["n2"]
    assert "comes from eventstore_advertise_host" in cluster.said()
    assert "eventstore_database_options" not in cluster.said()
    assert cluster.said(changes="orders") == ""
