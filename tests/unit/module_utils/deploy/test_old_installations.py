# SPDX-License-Identifier: GPL-3.0-or-later
"""Installations of old versions as people have made them: one node, Mono, run-node.sh, and no systemd."""

from __future__ import annotations

import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.server_traits import parse
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy import find_servers
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import clients, conversion
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.adopt import adopt, find_unplaced_hosts
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.take_over import take_over
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import installed
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.configuration import (
    check_upgrade_configuration,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import keep_installed, systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import process_tree, server_start
from tests.unit.module_utils.deploy.plan.test_take_over import described, node

IP, ANY = "192.168.1.11", "0.0.0.0"


def adopt_single(version: str, options: dict[str, object]) -> tuple[t.Any, list[str]]:
    """Return the plan of an adopted node, and the codes with which take_over refuses it."""
    server: t.Any = {**node("n1", version), "options": {"Db": "/var/lib/eventstore", "Log": "/log", **options}}
    server["environment"] = {}
    running = {"n1": [server]}
    made = plan(described(adopt(running, "one", dict.fromkeys(find_unplaced_hosts(running), IP))[0]))
    found = take_over(made, {"n1": {"servers": [server], "look": {}}}, {"master": None}, stop="one")
    return made, [problem["code"] for problem in (*made["problems"], *found["problems"])]


@pytest.mark.parametrize("version", ["3.4.0", "5.0.11", "21.10.11"])
@pytest.mark.parametrize(
    "given", [{"ExtIp": IP}, {"ExtIp": ANY}, {"ExtIp": ANY, "IntIp": ANY}, {"ExtIp": ANY, "IntIp": IP}]
)
def test_a_single_node_is_taken_over_as_adopt_has_described_it(version: str, given: dict[str, object]) -> None:
    assert find_servers.find_single_address(given) == given["ExtIp"]
    made, codes = adopt_single(version, {**given, "Insecure": True} if version == "21.10.11" else given)
    assert (codes, made["endpoints"][0]["address"]) == ([], f"{IP}:2113")
    assert made["hosts"]["n1"]["nodes"][0]["options"]["ExtIp"] == given["ExtIp"]


@pytest.mark.parametrize(
    "more",
    [
        {"GossipOnExt": False},
        {"ExtIpAdvertiseAs": IP},
        {"ExtHttpPrefixes": ["http://*:2113/"], "AddInterfacePrefixes": False},
    ],
)
def test_an_old_single_node_is_reached_at_its_external_ports(more: dict[str, object]) -> None:
    made, codes = adopt_single("4.1.4", {"ExtIp": ANY, **more})
    assert (codes, made["endpoints"][0]["address"]) == ([], f"{IP}:2113")
    assert clients.describe_connection(made)[0].endswith(f"ConnectTo=tcp://{IP}:1113;UseSslConnection=false")


def test_with_tls_a_new_advertised_address_needs_a_confirmation() -> None:
    files = {"CertificateFile": "/n.crt", "CertificatePrivateKeyFile": "/n.key", "TrustedRootCertificatesPath": "/ca"}
    assert set(adopt_single("21.10.11", {"ExtIp": ANY, **files})[1]) == {"other-option"}


@pytest.mark.parametrize(("size", "count"), [(1, 1), (3, 0)])
def test_only_a_single_node_on_all_addresses_is_found_at_any_of_them(size: int, count: int) -> None:
    def list_servers(ip: str, elsewhere: t.Any = None) -> t.Any:
        if ip == ANY:
            return [{"options": {"ClusterSize": size}}]
        elsewhere.append(ANY)
        return []

    assert len(find_servers.search_servers(IP, search=False, list_servers=list_servers)["servers"]) == count


@pytest.mark.parametrize(
    ("path", "left"), [("/srv/es:", None), (".", None), ("/srv/es/:/opt/ssl", "/opt/ssl"), ("/opt/ssl:", "/opt/ssl:")]
)
def test_the_directory_of_the_old_program_is_not_adopted(path: str, left: str | None) -> None:
    variables = {"LD_LIBRARY_PATH": path}
    find_servers._drop_own_libraries(variables, server_start.Start(["/srv/es/eventstored"], directory="/srv/es"))
    assert variables.get("LD_LIBRARY_PATH") == left


def test_a_node_finds_its_library_beside_the_path_of_the_inventory(tmp_path: Path) -> None:
    given, program = {"LD_LIBRARY_PATH": "/opt/ssl"}, f"{tmp_path}/eventstored"
    assert keep_installed.add_library_path(given, program) == given
    (tmp_path / "libjs1.so").touch()
    completed = keep_installed.add_library_path(given, program)
    assert (
        completed == keep_installed.add_library_path(completed, program) == {"LD_LIBRARY_PATH": f"/opt/ssl:{tmp_path}"}
    )


@pytest.fixture
def under_mono(tmp_path: Path) -> t.Iterator[int]:
    """A shell with the name of Mono, which runs a script with the name of the server."""
    shutil.copy("/bin/sh", tmp_path / "mono")
    (tmp_path / "es").mkdir()
    (tmp_path / "es/EventStore.ClusterNode.exe").write_text('echo "$- $0 $*"\nread line\n')
    command = [f"{tmp_path}/mono", "-u", "EventStore.ClusterNode.exe", "--ext-ip", IP]
    with subprocess.Popen(command, cwd=tmp_path / "es", stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout
        process.stdout.readline()
        yield process.pid


def test_a_server_under_mono_is_read_and_its_copy_starts_alike(under_mono: int, tmp_path: Path) -> None:
    source, home = tmp_path / "es", tmp_path / "software/4.1.4"
    assert process_tree.is_node(under_mono)
    assert server_start.read_process(under_mono).command == [f"{source}/EventStore.ClusterNode.exe", "--ext-ip", IP]
    installed.copy(source, installed.list_files_to_copy(source, "eventstored"), home, "eventstored")
    flags, *command = subprocess.check_output([home / "eventstored", "--config", "x"], input="\n", text=True).split()
    assert "u" in flags
    assert command == [f"{home}/EventStore.ClusterNode.exe", "--config", "x"]


@pytest.mark.usefixtures("under_mono")
def test_a_host_without_systemd_is_told_the_other_route(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(systemd, "BOOTED", tmp_path / "missing")
    found = find_servers.search_servers(IP, search=False)
    made = adopt_single("4.1.4", {"ExtIp": IP})[0]
    (problem,) = take_over(made, {"n1": {**found, "look": {}}}, {"master": None}, stop="one")["problems"]
    assert "eventstore.cluster.backup_import" in problem["text"]


@pytest.mark.parametrize(
    ("sizes", "is_refused"), [([1, None, None], True), ([3], True), ([1], False), ([1, 3, 3], True)]
)
def test_site_does_not_turn_a_stopped_node_into_a_cluster_or_back(sizes: list[int | None], is_refused: bool) -> None:
    hosts, nodes = {}, {}
    for number, size in enumerate(sizes, 1):
        hosts[f"n{number}"] = {"eventstore_version": "4.1.4", "eventstore_int_ip": f"10.0.0.{number}"}
        nodes[f"n{number}/database"] = {"cluster_size": size, "running": False, "has_data": bool(size)}
    assert bool(conversion.check_no_conversion(plan(hosts), nodes, writes_files=True)) == is_refused


@pytest.mark.parametrize("address", [IP, ANY])
def test_the_plan_names_the_address_that_a_later_version_needs(address: str) -> None:
    hosts = adopt_single("5.0.11", {"ExtIp": address})[0]["hosts"]
    lines = check_upgrade_configuration(hosts, parse("5.0.11"), [parse("20.10.6")])
    assert any(f"eventstore_advertise_host: {IP}" in line for line in lines) == (address == ANY)
