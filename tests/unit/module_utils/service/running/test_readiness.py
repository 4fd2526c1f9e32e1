# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a service is to listen, by its options."""

from __future__ import annotations

import os
import socket
import subprocess
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.layers import effective
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.readiness import Contact

LISTENERS = [
    pytest.param("database", "3.4.0", "", ["ExtTcpPort 1113", "ExtHttpPort 2113"], id="a single node"),
    pytest.param(
        "database",
        "3.4.0",
        "ClusterSize: 3",
        ["IntTcpPort 1112", "IntHttpPort 2112", "ExtTcpPort 1113", "ExtHttpPort 2113"],
        id="of a cluster",
    ),
    pytest.param(
        "database",
        "5.0.11",
        "ClusterSize: 3\nUseInternalSsl: true\nSslTargetHost: x\nIntSecureTcpPort: 1114\nExtSecureTcpPort: 1115\n"
        "DisableInsecureTCP: true",
        ["IntHttpPort 2112", "ExtHttpPort 2113", "IntSecureTcpPort 1114", "ExtSecureTcpPort 1115"],
        id="TLS only",
    ),
    pytest.param("manager", "3.4.0", "IntHttpPort: 1", ["IntHttpPort 1", "ExtHttpPort 30778"], id="manager"),
]


@pytest.mark.parametrize(("kind", "version", "text", "expected"), LISTENERS)
def test_listeners(kind, version, text, expected):
    file = f"IntIp: 127.0.61.203\nExtIp: 127.0.61.204\n{text}\n"
    given = effective(option_set(kind, version), file=file)
    found = readiness.list_listeners(given)
    assert [f"{listener.port_option} {listener.endpoint.port}" for listener in found] == expected
    for listener in found:
        assert listener.endpoint.host == ("127.0.61.203" if listener.port_option.startswith("Int") else "127.0.61.204")
        assert listener.ip_option == listener.port_option[:3] + "Ip"
    assert readiness.make_contact(given) == Contact(
        kind, Endpoint("127.0.61.204", 2113 if kind == "database" else 30778)
    )


MODERN = "Insecure: true\nDiscoverViaDns: false\n"
TLS = "CertificateFile: /etc/node.crt\nDiscoverViaDns: false\n"
NEW_NAMES = "ReplicationIp: 127.0.61.203\nNodeIp: 127.0.61.204\n"
OLD_NAMES = "IntIp: 127.0.61.203\nExtIp: 127.0.61.204\n"
CONTACTS = [
    pytest.param("24.10.4", f"{MODERN}{NEW_NAMES}", ["NodePort 2113"], None, id="alone"),
    pytest.param(
        "24.10.4",
        f"{MODERN}{NEW_NAMES}ClusterSize: 3\nGossipSeed: 10.0.0.1:2113",
        ["ReplicationPort 1112", "NodePort 2113"],
        None,
        id="of a cluster",
    ),
    pytest.param("26.1.0", f"{TLS}{NEW_NAMES}", ["NodePort 2113"], "/etc/node.crt", id="over TLS"),
    pytest.param("20.10.6", f"{MODERN}{OLD_NAMES}", ["HttpPort 2113"], None, id="under its old names"),
    pytest.param("23.10.6", f"{TLS}{OLD_NAMES}", ["NodePort 2113"], "/etc/node.crt", id="old names for new ones"),
]


@pytest.mark.parametrize(("version", "text", "listens", "certificate"), CONTACTS)
def test_a_node_with_one_http_port(version, text, listens, certificate):
    given = effective(option_set("database", version), file=text)
    assert [
        f"{listener.port_option} {listener.endpoint.port}" for listener in readiness.list_listeners(given)
    ] == listens
    assert readiness.make_contact(given) == Contact("database", Endpoint("127.0.61.204", 2113), True, certificate)


def obstacles(text: str, own=()) -> list[str]:
    given = effective(option_set("manager", "3.4.0"), file=text)
    return readiness.find_port_obstacles(given, name="es-x", config="/etc/m.yaml", own=own)


def test_a_port_of_its_own_processes_is_no_obstacle_and_a_closed_connection_neither():
    with socket.create_server(("127.0.61.205", 0)) as server:
        port = server.getsockname()[1]
        text = f"IntIp: 127.0.61.205\nExtIp: 127.0.61.205\nExtHttpPort: {port}\n"
        client = socket.create_connection(server.getsockname())
        accepted, _peer = server.accept()
        accepted.close()  # the side that closes first keeps the address for a minute
        client.close()
        assert obstacles(text, own={os.getpid()}) == []
        (problem,) = obstacles(text)
        assert problem.startswith(f"127.0.61.205:{port} is held by pid {os.getpid()} (")
        assert problem.endswith("not by es-x; change ExtHttpPort in /etc/m.yaml, or stop the process")
    assert obstacles(text) == []


def test_an_address_of_another_machine_is_told_once():
    problems = obstacles("IntIp: 203.0.113.7\nExtIp: 203.0.113.7\n")
    assert len(problems) == 1
    assert problems[0].startswith("203.0.113.7 (IntIp) is not an address of this host")


def test_two_ports_that_are_one():
    assert obstacles("IntIp: 127.0.61.206\nExtIp: 127.0.61.206\nIntHttpPort: 30778\n") == [
        "IntHttpPort and ExtHttpPort are both 127.0.61.206:30778; set another port for one of them in /etc/m.yaml"
    ]


def test_no_http_port():
    with pytest.raises(ConfigError, match="ExtHttpPort is 0"):
        readiness.make_contact(effective(option_set("manager", "3.4.0"), file="ExtHttpPort: 0"))


def test_the_port_is_asked_if_any_process_of_the_service_is_hidden(monkeypatch):
    monkeypatch.setattr(readiness, "procfs", Mock(listening=lambda _pids: [], is_visible=lambda pid: pid != 3))
    monkeypatch.setattr(readiness, "ask", Mock(side_effect=GossipError("no answer")))
    assert readiness.inspect(Mock(), name="es", own=[2, 3, 4]) == readiness.Readiness("no answer")


def test_a_new_child_of_the_node_is_no_other_writer(tmp_path) -> None:
    with (tmp_path / "chaser.chk").open("w") as file:
        child = subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, stdout=file)
    with child:
        assert len(readiness.find_other_writers(str(tmp_path), config="", own=())) == 1
        assert readiness.find_other_writers(str(tmp_path), config="", own={os.getpid()}) == []
    assert not readiness.is_stranger(child.pid, ())
