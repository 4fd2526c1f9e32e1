# SPDX-License-Identifier: GPL-3.0-or-later
"""An inventory that adopt has written goes on describing the cluster that it found.

adopt leaves out the values that equal the defaults of its release, so a new default could change what the file means.
The values here are those of the running cluster: if a test fails, correct the plan, and not the value.
"""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest
from ansible.inventory.helpers import get_group_vars
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import list_machine_servers
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed import changes, checks, describe
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan

STORED = Path(__file__).with_name("stored")
DISCOVERY = ("DiscoverViaDns", "ClusterDns", "ClusterGossipPort", "GossipSeed")
DNS_NAME = "cluster1.eventstore.local"
LINE = {"eventstore_cluster_dns": DNS_NAME}  # which the refusal tells the operator to add


def make_plan(folder: str, **added: str) -> t.Any:
    hosts = InventoryManager(DataLoader(), [str(STORED / folder / "adopted.yml")]).get_hosts("eventstore")
    made = plan({host.name: {**get_group_vars(host.get_groups()), **host.get_vars(), **added} for host in hosts})
    assert made["problems"] == []
    return made


def list_discovery(machine: t.Any) -> list[dict[str, object]]:
    """Return the options by which each server of a host finds the others. The manager comes last."""
    return [
        {name: value for name, value in server["options"].items() if name in DISCOVERY}
        for server in list_machine_servers(machine)
    ]


def list_addresses(machine: t.Any) -> list[str]:
    return [address for server in list_machine_servers(machine) for address in server["listen"]]


def list_places(machine: t.Any) -> list[str | None]:
    """Return the directories of the configuration, the software and the pid files, and the node's own places."""
    (node,) = machine["nodes"]
    own = [node["config"], node["options"]["Db"], node["options"].get("Log")]
    return [machine["config_dir"], machine["software"]["home"], machine["run_dir"], *own]


def test_each_inventory_of_an_earlier_release_has_a_test_here() -> None:
    folders = {str(path.parent.relative_to(STORED)) for path in STORED.glob("[12].*/**/adopted.yml")}
    assert folders == {"2.0.0", "2.10.0/by-hand", "2.12.0/two-groups", "2.12.0/single-node"}


def describe_deployed(made: t.Any) -> t.Any:
    """Return the records of hosts on which a plan is deployed."""

    def describe_all(kind: str, servers: t.Any) -> list[t.Any]:
        return [describe.describe_planned(kind, each.get("name", kind), each, made["version"]) for each in servers]

    return {
        host: {
            "deployed": {
                "nodes": describe_all("database", machine["nodes"]),
                "managers": describe_all("manager", filter(None, [machine["manager"]])),
            }
        }
        for host, machine in made["hosts"].items()
    }


@pytest.mark.parametrize("folder", ["2.0.0", "2.12.0/two-groups"])
def test_without_its_dns_name_a_cluster_is_operated_but_not_configured(folder: str) -> None:
    made, looks = make_plan(folder), describe_deployed(make_plan(folder, **LINE))
    for playbook, writes_files in [("site", True), ("", True), ("full_stop_upgrade", True), ("restore", False)]:
        refusal = changes.check_discovery_stays(playbook, made, looks, writes_files=writes_files)
        assert refusal
        assert f"eventstore_cluster_dns: {DNS_NAME}" in refusal.hint
    for playbook in ("status", "backup", "start", "stop", "recover", "repair"):
        assert changes.check_discovery_stays(playbook, made, looks, writes_files=False) is None
        assert checks.check_record(playbook, made, looks, {}, writes_files=False) == []
    assert made["endpoints"] == [
        {key: value for key, value in each.items() if key != "cluster_dns"}
        for each in make_plan(folder, **LINE)["endpoints"]
    ]
    for added in (LINE, {"eventstore_discovery": "seeds"}):
        assert changes.check_discovery_stays("site", make_plan(folder, **added), looks, writes_files=True) is None
    assert changes.check_discovery_stays("site", made, describe_deployed(made), writes_files=True) is None


@pytest.mark.parametrize("number", [1, 2, 3])
def test_managers_that_find_each_other_by_dns(number: int) -> None:
    made = make_plan("2.0.0", **LINE)
    machine, ip, home = made["hosts"][f"node{number}"], f"127.0.0.1{number}", f"/srv/lab/node{number}"
    assert (made["mode"], made["cluster_size"], machine["manager"]["service"]) == ("managers", 3, "es-cluster1")
    assert made["dns"]["nameservers"] == ["127.0.0.10:15353"]
    assert list_discovery(machine) == [
        {"DiscoverViaDns": False, "GossipSeed": [f"{ip}:30777"]},
        {"DiscoverViaDns": True, "ClusterDns": DNS_NAME, "ClusterGossipPort": 30777},
    ]
    assert list_addresses(machine) == [f"{ip}:{port}" for port in (1112, 2112, 1113, 2113, 30777, 30778)]
    places = ("config", "software/3.4.0", "run", "config/database.yaml", "data", "log")
    assert list_places(machine) == [f"{home}/{place}" for place in places]
    assert machine["manager"]["options"]["Log"] == f"{home}/log/manager"


@pytest.mark.parametrize(
    ("number", "seeds", "config_dir", "config", "db", "log"),
    [
        (1, (3, 2, 1), r"C:\My Files", r"D:\ES\NODE\CONFIG.CONF", r"D:\Program Files\Event Store\data", r"d:\es-Log"),
        (2, (1, 3, 2), r"c:\my files", r"D:\es\node\config.conf", r"c:\Event Store Data", None),
        (3, (2, 1, 3), r"c:\my files", r"D:\ES\NODE\CONFIG.CONF", r"c:\Event Store Data", None),
    ],
)
def test_managers_on_windows_with_seeds(
    number: int, seeds: tuple[int, ...], config_dir: str, config: str, db: str, log: str | None
) -> None:
    made = make_plan("2.10.0/by-hand")
    machine, ip = made["hosts"][f"node{number}"], f"192.0.2.1{number}"
    assert (made["mode"], made["cluster_size"], machine["manager"]["service"]) == ("managers", 3, f"es-node{number}")
    assert list_discovery(machine) == [
        {"DiscoverViaDns": False, "GossipSeed": [f"{ip}:30777"]},
        {"DiscoverViaDns": False, "GossipSeed": [f"192.0.2.1{seed}:30777" for seed in seeds]},
    ]
    assert list_addresses(machine) == [f"{ip}:{port}" for port in (1112, 2112, 1113, 2113, 30777, 30778)]
    assert list_places(machine) == [config_dir, r"D:\Program Files\Event Store", "", config, db, log]


@pytest.mark.parametrize("number", [1, 2, 3])
def test_nodes_in_two_groups_that_find_each_other_by_dns(number: int) -> None:
    made = make_plan("2.12.0/two-groups", **LINE)
    machine, ip = made["hosts"][f"es{number}"], f"192.168.1.1{number}"
    assert (made["mode"], made["cluster_size"], machine["nodes"][0]["service"]) == ("nodes", 3, "es-orders-database")
    assert list_discovery(machine) == [{"DiscoverViaDns": True, "ClusterDns": DNS_NAME, "ClusterGossipPort": 2113}]
    assert list_addresses(machine) == [f"{ip}:1112", f"{ip}:2113"]
    assert list_places(machine) == [
        *("/etc/eventstore", "/opt/eventstore/24.10.14", "/run/eventstore"),
        *("/etc/eventstore/database.yaml", "/var/lib/eventstore", "/var/log/eventstore"),
    ]
    assert machine["certificates"]["directory"] == "/etc/eventstore/certs"


def test_a_single_node_that_listens_on_all_addresses() -> None:
    made = make_plan("2.12.0/single-node")
    machine = made["hosts"]["es1"]
    assert (made["mode"], made["cluster_size"], machine["nodes"][0]["service"]) == ("nodes", 1, "es-orders-database")
    assert list_discovery(machine) == [{"DiscoverViaDns": False}]
    assert list_addresses(machine) == ["192.0.2.11:1112", "0.0.0.0:1113", "0.0.0.0:2113"]
    assert [endpoint["address"] for endpoint in made["endpoints"]] == ["192.0.2.11:2113"]
    assert list_places(machine) == [
        *("/etc/es-orders", "/opt/eventstore/4.1.4", "/run/eventstore"),
        *("/etc/es-orders/database.yaml", "/var/lib/eventstore", "/var/log/eventstore"),
    ]
