# SPDX-License-Identifier: GPL-3.0-or-later
"""What a plan makes is what runs; adopting that has to give the plan again."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest
import yaml
from ansible.inventory.helpers import get_group_vars
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import RunningServer
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.adopt import (
    adopt,
    find_common_variables,
    find_unplaced_hosts,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.adopted_inventory import format_inventory

Values = dict[str, t.Any]
HOSTS = {f"es{number}": {"eventstore_int_ip": f"192.168.1.1{number}"} for number in (1, 2, 3)}
BASE: Values = {
    "eventstore_version": "4.1.4",
    "eventstore_cluster_name": "orders",
    "eventstore_service_provider": "systemd",
}


def running(variables: t.Mapping[str, Values]) -> dict[str, list[RunningServer]]:
    """The servers as they run when site has deployed this inventory with systemd."""
    made = plan(variables)
    assert not made["problems"], made["problems"]
    found: dict[str, list[RunningServer]] = {}
    for host, machine in made["hosts"].items():
        manager, software = machine["manager"], machine["software"]
        program = f"{software['home']}/{software['executable']}"
        nodes = [
            _server("database", node, [program], (manager or node)["service"], machine) for node in machine["nodes"]
        ]
        found[host] = nodes
        if manager:
            words = ["/usr/bin/python3", manager["program"], "--config", manager["config"], *manager["arguments"]]
            found[host].append(_server("manager", manager, words, manager["service"], machine))
            found[host][-1]["watchdog"] = [words[1] for words in manager["watchdog"]["nodes"]]
    return found


def _server(kind: str, service: t.Any, command: list[str], unit: str, machine: t.Any) -> RunningServer:
    name = service["config"].rpartition("/")[2].removesuffix(".yaml")
    return {
        **{"kind": kind, "name": name, "config": service["config"], "options": dict(service["options"])},
        **{"environment": dict(service["environment"]), "secrets": [], "unit": f"{unit}.service", "watchdog": []},
        **{"command": command if kind == "manager" else [*command, "--config", service["config"]]},
        **{"user": machine["user"], "group": machine["group"] or machine["user"]},
    }


def described(adopted: Values) -> dict[str, Values]:
    """The variables of each host of an inventory."""
    group = adopted["eventstore"]
    return {host: {**group["vars"], **values} for host, values in group["hosts"].items()}


@pytest.mark.parametrize(
    "variables",
    [
        {},
        {"eventstore_discovery": "seeds"},
        {"eventstore_cluster_mode": "nodes"},
        {"eventstore_nameservers": ["192.168.1.53"], "eventstore_log_dir": "/logs", "eventstore_root": "/srv/es"},
        {"eventstore_user": "es", "eventstore_group": "data", "eventstore_config_dir": "/srv/config"},
        {"eventstore_ext_http_port": 2213, "eventstore_manager_ext_http_port": 30888, "eventstore_run_dir": "/run/es"},
        {"eventstore_database_options": {"MemDb": True}, "eventstore_manager_options": {"GossipTimeoutMs": 800}},
        {"eventstore_environment": {"EVENTSTORE_STATS_PERIOD_SEC": "60"}},
        {"eventstore_version": "24.10.4", "eventstore_tls": "insecure", "eventstore_discovery": "seeds"},
        {"eventstore_version": "25.1.4", "eventstore_node_port": 3113, "eventstore_log_dir": "/logs"},
        {"eventstore_version": "22.10.5", "eventstore_replication_port": 3112},
    ],
    ids=lambda variables: " ".join(variables).replace("eventstore_", "") or "defaults",
)
def test_the_adopted_inventory_plans_what_runs(variables):
    check_round({host: {**BASE, **variables, **own} for host, own in HOSTS.items()})


def test_a_replica_and_a_machine_behind_a_name_are_adopted():
    version = {**BASE, "eventstore_version": "24.10.4"}
    inventory = {host: {**version, **own} for host, own in HOSTS.items()}
    inventory["es2"]["eventstore_advertise_host"] = "es2.example.org"
    inventory["es4"] = {**version, "eventstore_int_ip": "192.168.1.14", "eventstore_role": "read_only"}
    check_round(inventory)
    _adopted, unknown = adopt(running(inventory))
    assert any(line.startswith("eventstore_certificates: ") for line in unknown)


def test_several_nodes_of_a_machine_are_adopted_in_their_order():
    inventory = {host: {**BASE, **own} for host, own in HOSTS.items()}
    ports = {"int_tcp_port": 3112, "ext_tcp_port": 3113, "int_http_port": 4112, "ext_http_port": 4113}
    for host in ("es1", "es2"):
        database = {"name": "database", "options": {"StatsPeriodSec": 60}}
        inventory[host]["eventstore_nodes"] = [{"name": "second", **ports}, database]
    check_round(inventory)


def check_round(inventory: dict[str, Values]) -> None:
    """The plan of the adopted inventory is that of the inventory which was deployed."""
    adopted, unknown = adopt(running(inventory))
    again, wanted = plan(described(adopted)), plan(inventory)
    assert again["problems"] == []
    for host, machine in wanted["hosts"].items():
        assert again["hosts"][host] == machine
    assert [line for line in unknown if not line.startswith(("eventstore_archive", "eventstore_certificates"))] == []


def test_what_all_machines_share_is_said_once_and_defaults_are_not_said():
    inventory = {host: {**BASE, **own} for host, own in HOSTS.items()}
    adopted, _unknown = adopt(running(inventory))
    assert adopted == {"eventstore": {"vars": BASE_SAID, "hosts": HOSTS}}


def test_software_in_another_place_than_the_roles_put_it_is_named():
    found = running({host: {**BASE, **own} for host, own in HOSTS.items()})
    command = found["es3"][-1]["command"]
    command[command.index("--node-executable") + 1] = "/usr/lib/eventstore/eventstored"
    _adopted, unknown = adopt(found)
    assert any("es3: eventstore_version is 'eventstore'" in line for line in unknown)


BASE_SAID = {"eventstore_version": "4.1.4", "eventstore_cluster_name": "orders"}


def test_one_machine_may_differ():
    inventory = {host: {**BASE, **own} for host, own in HOSTS.items()}
    inventory["es2"]["eventstore_data_dir"] = "/mnt/es"
    adopted, _unknown = adopt(running(inventory))
    assert adopted["eventstore"]["hosts"]["es2"]["eventstore_data_dir"] == "/mnt/es"
    assert "eventstore_data_dir" not in adopted["eventstore"]["vars"]


def test_what_cannot_be_told_is_named():
    found = running({host: {**BASE, **own} for host, own in HOSTS.items()})
    found["es1"][0]["secrets"] = ["CertificatePassword"]
    del found["es2"][0]["options"]["ClusterSize"]
    found["es4"] = []
    _adopted, unknown = adopt(found)
    text = "\n".join(unknown)
    for words in (
        "es1: /etc/eventstore/database.yaml: the value of CertificatePassword",
        "es2: /etc/eventstore/database.yaml: site would add ClusterSize",
        "es4: no server was found here",
        "eventstore_archive",
    ):
        assert words in text


def test_of_plain_processes_without_a_manager_the_pid_files_are_not_known():
    inventory = {host: {**BASE, "eventstore_cluster_mode": "nodes", **own} for host, own in HOSTS.items()}
    found = running(inventory)
    assert not any("eventstore_run_dir" in line for line in adopt(found)[1])
    for (server,) in found.values():
        server["unit"] = ""
    assert any(line.startswith("eventstore_run_dir: ") for line in adopt(found)[1])


def test_without_a_running_server_there_is_nothing_to_adopt():
    adopted, unknown = adopt({"es1": []})
    assert adopted["eventstore"]["hosts"] == {}
    assert "es1: no server was found here" in unknown[0]


class Unsafe(str):
    """As AnsibleUnsafeText of ansible-core 2.16, which is none of the texts that YAML can write, even as ``str(…)``."""

    __slots__ = ()

    def __str__(self) -> str:
        return self


def unsafe(value: t.Any) -> t.Any:
    if isinstance(value, dict):
        return {unsafe(name): unsafe(item) for name, item in value.items()}
    if isinstance(value, list):
        return list(map(unsafe, value))
    return Unsafe(value) if isinstance(value, str) else value


def write(found: t.Any, hostvars: t.Any, group_name: str = "eventstore") -> str:
    surveys: t.Any = {host: {"servers": servers, "volume": None} for host, servers in found.items()}
    return format_inventory(surveys, hostvars, group_name=group_name)


def test_the_inventory_is_written_from_what_ansible_makes_of_a_result() -> None:
    variables = {host: {**BASE, **own, "eventstore_cluster_dns": "orders.example.net"} for host, own in HOSTS.items()}
    found = running(variables)
    hostvars = {host: {"ansible_host": Unsafe(f"{host}.example.net")} for host in found}
    written = described(yaml.safe_load(write({host: unsafe(servers) for host, servers in found.items()}, hostvars)))
    assert written["es2"]["ansible_host"] == "es2.example.net"
    assert written["es2"]["eventstore_cluster_dns"] == "orders.example.net"


def test_a_password_of_the_connection_is_named_once_and_not_written() -> None:
    found = running({host: {**BASE, **own} for host, own in HOSTS.items()})
    secret = {"ansible_become_password": "hunter2"}
    text = write(found, dict.fromkeys(found, secret))
    assert text.count("ansible_become_password") == 1
    assert "hunter2" not in text


def test_a_cluster_with_a_group_of_its_own_shares_no_variable_with_another(tmp_path: Path) -> None:
    found = running({host: {**BASE, **own} for host, own in HOSTS.items()})
    hostvars = {host: {"ansible_user": "old"} for host in found}
    (tmp_path / "old.yml").write_text(write(found, hostvars, group_name=Unsafe("old")))
    (tmp_path / "new.yml").write_text("eventstore: {children: {new: {hosts: {new1: {ansible_port: 22}}}}}")
    inventory = InventoryManager(DataLoader(), [str(tmp_path / name) for name in ("old.yml", "new.yml")])
    assert inventory.get_groups_dict()["old"] == list(HOSTS)
    assert inventory.groups["eventstore"].get_vars() == {}
    assert inventory.groups["old"].get_vars() == {**BASE_SAID, "ansible_user": "old"}


@pytest.mark.parametrize("spare", [[], ["spare"]])
@pytest.mark.parametrize("name", ["all", "ungrouped", "db", "parent"])
def test_any_group_loads_and_a_host_without_servers_stays_out(tmp_path: Path, name: str, spare: list[str]) -> None:
    found = {**running({host: {**BASE, **own} for host, own in HOSTS.items()}), **dict.fromkeys(spare, ())}
    given, adopted = tmp_path / "hosts.yml", tmp_path / "adopted.yml"
    children = {"eventstore": {"hosts": dict.fromkeys(HOSTS)}} if name == "parent" else {}
    other = {} if children else {"eventstore": {"vars": {"eventstore_version": "26.0.3"}}}
    given.write_text(yaml.safe_dump({name: {"hosts": dict.fromkeys(found), "children": children}, **other}))
    groups = InventoryManager(DataLoader(), [str(given)]).get_groups_dict()
    hostvars = {host: {"groups": groups} for host in found}
    adopted.write_text(write(found, hostvars, group_name=name))
    for sources in ([given, adopted], [adopted]):
        inventory = InventoryManager(DataLoader(), parse=False)
        assert all(inventory.parse_source(str(source)) for source in sources)
        inventory.reconcile_inventory()
        hosts = inventory.groups["eventstore"].get_hosts()
        assert [host.name for host in hosts] == list(HOSTS)
        assert get_group_vars(hosts[0].get_groups()) == BASE_SAID
    if name in ("db", "parent"):
        assert inventory.get_groups_dict()[name] == list(HOSTS)


def test_a_variable_is_common_only_if_every_host_has_its_value() -> None:
    assert find_common_variables({"version": "26.1.0", "db": db} for db in ("/a", "/a", "/b", "/a")) == {
        "version": "26.1.0"
    }


# ----------------------------------------------------------------------------------------------------------------------
# Servers that listen on all addresses, and advertise one that they have chosen.


@pytest.mark.parametrize("version", ["5.0.11", "22.10.5", "26.1.0"])
def test_the_inventory_has_the_address_of_the_machine_and_can_be_planned(version):
    given = {**BASE, "eventstore_version": version, "eventstore_cluster_mode": "nodes", "eventstore_discovery": "seeds"}
    found = running({host: {**given, **own} for host, own in HOSTS.items()})
    options = found["es1"][0]["options"]
    options |= {name: "0.0.0.0" for name in options if name.endswith("Ip")}
    for name in [name for name in options if name.endswith("Prefixes")]:
        del options[name]
    assert find_unplaced_hosts(found) == ["es1"]
    made = plan(described(adopt(found, own={"es1": "192.168.1.11"})[0]))
    assert not made["problems"]
    assert made["endpoints"][0]["address"] == "192.168.1.11:2113"
