# SPDX-License-Identifier: GPL-3.0-or-later
"""Firewall rules and NSSM's file on the stand-in, without Ansible and without a node."""

from __future__ import annotations

import hashlib
import pathlib
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError, HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.task import ARGUMENTS
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import firewall
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.distribution import Distribution
from tests.doubles.windows import programs, registry, rights, services
from tests.doubles.windows.wrappers import NSSM
from tests.integration.windows.test_registration import OLD, PROGRAMS, Node


@pytest.fixture
def node(tmp_path: pathlib.Path) -> Node:
    return Node(tmp_path)


@pytest.fixture(autouse=True)
def no_real_listeners(monkeypatch: pytest.MonkeyPatch) -> None:
    """The simulated netstat also shows this computer's listeners on all addresses, such as those of parallel tests."""
    monkeypatch.setattr(programs.psutil, "net_connections", lambda _kind: [])


def make_plan(clients: t.Any, machines: int = 3, **more: t.Any) -> t.Any:
    group = {"ansible_connection": "winrm", "eventstore_discovery": "seeds", "eventstore_firewall_clients": clients}
    group["eventstore_version"] = "3.4.0"
    ips = {f"n{n}": {"eventstore_int_ip": f"10.0.0.{n}", "eventstore_ext_ip": f"10.1.0.{n}"} for n in range(1, 6)}
    return plan({name: {**group, **own, **more} for name, own in list(ips.items())[:machines]})


def keep_rules(node: Node, made: t.Any, state: str = "present", *, check: bool = False) -> bool:
    return bool(firewall.bring_to(WindowsHost(t.cast("t.Any", node), "n1", check), made, state)["changed"])


def read_rules(node: Node) -> dict[str, str]:
    rules = node.machine.read("firewall")
    return {name: " ".join([*rule["localport"], *rule["remoteaddress"]]) for name, rule in rules.items()}


def test_the_rules_are_made_repaired_and_removed(node: Node) -> None:
    made = make_plan(["10.1.0.0/16", "10.9.9.9/32"])
    assert (keep_rules(node, made, check=True), keep_rules(node, make_plan(None)), read_rules(node)) == (
        True,
        False,
        {},
    )
    assert (keep_rules(node, made), keep_rules(node, made)) == (True, False)
    assert read_rules(node) == {
        "es-cluster1-peers": "1112 1113 2112 2113 30777 30778 10.0.0.2 10.0.0.3 10.1.0.2 10.1.0.3",
        "es-cluster1-clients": "1113 2113 30778 10.1.0.0/255.255.0.0 10.9.9.9",
    }
    right = node.machine.read("firewall")
    node.machine.write("firewall", {name: {**rule, "enabled": "False"} for name, rule in right.items()})
    assert (keep_rules(node, made), node.machine.read("firewall")) == (True, right)
    assert (keep_rules(node, made, "absent"), read_rules(node)) == (True, {})


def test_an_empty_list_of_addresses_opens_nothing(node: Node) -> None:
    """Windows would open the ports to everyone."""
    keep_rules(node, make_plan([], machines=1))
    assert read_rules(node) == {}


def test_a_former_port_stays_open_until_its_node_is_restarted(node: Node) -> None:
    keep_rules(node, make_plan(["any"], machines=1))
    moved = make_plan(["any"], machines=1, eventstore_ext_tcp_port=1114)
    node.set(foreign=[{"pid": 9, "sockets": ["10.1.0.1:1113"]}])
    keep_rules(node, moved)
    assert read_rules(node) == {"es-cluster1-clients": "1113 1114 2113 30778 Any"}
    node.set()
    keep_rules(node, moved)
    assert read_rules(node) == {"es-cluster1-clients": "1114 2113 30778 Any"}


def test_a_rule_that_windows_refuses_fails_the_task(node: Node) -> None:
    node.set(elevated=False)
    with pytest.raises(HostError, match="Access is denied"):
        keep_rules(node, make_plan(["any"]))


@pytest.mark.parametrize(
    ("variables", "told"),
    [
        ({"clients": ["10.1.0.5/16", "office"]}, "has '10.1.0.5/16', 'office'; expected addresses"),
        ({"clients": ["any"], "ansible_connection": "ssh"}, "on Windows only"),
        ({"clients": None, "eventstore_windows_wrapper": "nssm.exe"}, "eventstore_windows_wrapper_checksum is not"),
    ],
)
def test_a_wrong_variable_is_a_problem_of_the_plan(variables: dict[str, t.Any], told: str) -> None:
    assert told in make_plan(**variables)["problems"][0]["text"]


def distribute(node: Node, state: str = "present", **more: t.Any) -> dict[str, t.Any]:
    params = {name: spec.get("default") for name, spec in ARGUMENTS.items()}
    params |= {"home": f"c:\\e s\\{OLD}", "executable": "EventStore.ClusterNode.exe", "programs": [], **more}
    return Distribution(WindowsHost(t.cast("t.Any", node), "n1", False), params, str).bring_to(state)


def test_nssm_is_installed_once_and_only_with_its_checksum(node: Node, tmp_path: pathlib.Path) -> None:
    source, path = tmp_path / "nssm.exe", "c:\\e s\\nssm.exe"
    program = {"src": str(source), "dest": path, "checksum": f"sha256:{hashlib.sha256(NSSM).hexdigest()}"}
    source.write_bytes(b"PK")
    with pytest.raises(DistributionError, match="expected sha256:"):
        distribute(node, programs=[program])
    with pytest.raises(DistributionError, match="Unpack the download"):
        distribute(node, programs=[{**program, "checksum": None}])
    assert not node.machine.path(path).exists()
    source.write_bytes(NSSM)
    assert [distribute(node, programs=[program])["changed"] for _run in range(2)] == [True, False]
    assert node.machine.get(path) == NSSM


def test_a_copy_of_the_software_has_neither_data_nor_logs(node: Node) -> None:
    for name in ("data\\writer.chk", "data\\index\\1", "other\\indexmap", "logs\\a.log", "chunk-1", "plugins\\a.dll"):
        node.machine.make_directory(f"c:\\e s\\{OLD}\\{name}".rpartition("\\")[0])
        node.machine.put(f"c:\\e s\\{OLD}\\{name}", b"")
    assert distribute(node, home=f"c:\\new\\{OLD}", copy_of=f"c:\\e s\\{OLD}")["changed"]
    copied = sorted(path.name for path in node.machine.path("c:\\new").rglob("*") if path.is_file())
    assert copied == [".es_distribution.json", "EventStore.ClusterNode.exe", "a.dll"]


def test_a_version_that_a_stopped_nssm_would_start_is_not_removed(node: Node) -> None:
    node.machine.put(f"c:\\e s\\{OLD}\\.es_distribution.json", b'{"checksum": "copied"}')
    services.install(node.machine, "es", "c:\\nssm.exe", "", "")
    registry.write(node.machine, f"{registry.SERVICES}es\\Parameters", {"Application": PROGRAMS[OLD]})
    with pytest.raises(DistributionError, match="is used by"):
        distribute(node, "absent")


def test_former_addresses_of_peers_stay_while_a_node_runs(node: Node) -> None:
    keep_rules(node, make_plan([], machines=2))
    moved = make_plan([], machines=2)
    moved["hosts"]["n2"]["int_ip"], moved["hosts"]["n1"]["peers"]["n2"] = "10.2.0.2", ["10.2.0.2:1112"]
    node.set(foreign=[{"pid": 9, "sockets": ["10.0.0.1:1112"]}])
    assert [keep_rules(node, moved) for _run in range(2)] == [True, False]
    assert read_rules(node)["es-cluster1-peers"].endswith("30778 10.0.0.2 10.1.0.2 10.2.0.2")
    rule = node.machine.read("firewall")["es-cluster1-peers"]
    node.machine.write("firewall", {"es-cluster1-peers": {**rule, "remoteaddress": ["Any"]}})
    keep_rules(node, moved)
    assert read_rules(node)["es-cluster1-peers"].endswith("30778 10.1.0.2 10.2.0.2")
    node.machine.write("firewall", {"es-cluster1-peers": rule})
    node.set()
    keep_rules(node, moved)
    assert read_rules(node)["es-cluster1-peers"].endswith("30778 10.1.0.2 10.2.0.2")


def test_the_software_is_copied_into_a_directory_that_users_cannot_read(node: Node, monkeypatch) -> None:
    copy, seen = programs.PROGRAMS["robocopy.exe"], []

    def watch(machine: t.Any, program: str, arguments: list[str]) -> programs.Done:
        seen.append(rights.of(machine, arguments[1]))
        return copy(machine, program, arguments)

    monkeypatch.setitem(programs.PROGRAMS, "robocopy.exe", watch)
    node.machine.make_directory("c:\\new")
    distribute(node, home=f"c:\\new\\{OLD}", copy_of=f"c:\\e s\\{OLD}")
    assert seen == ["O:BAD:PAI(A;OICI;FA;;;BA)(A;OICI;FA;;;SY)(A;OICI;0x1200a9;;;LS)"]
