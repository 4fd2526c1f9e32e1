# SPDX-License-Identifier: GPL-3.0-or-later
"""What the real nft and kernel make of the table, between two network namespaces and without Ansible."""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
import sys
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.replication_port.table import (
    Table,
    render_removal,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.ban_table import BanTable

_HAS_TOOLS = all(map(shutil.which, ("nft", "ip", "unshare", "nsenter")))
UNSHARE = ("unshare", "--net")
_CAN_RUN = _HAS_TOOLS and subprocess.run([*UNSHARE, "true"], check=False).returncode == 0
pytestmark = pytest.mark.skipif(
    not _CAN_RUN and not os.environ.get("LAB_HOSTS_REQUIRED"), reason="needs root, nft and network namespaces"
)
# The host has .1 on two interfaces. Outside are a peer with .2, and a stranger with .9.
NETWORKS = {"eth0": ("10.0.0.{}/24", "fd00::{}/64 nodad"), "eth1": ("10.0.1.{}/24",)}
LISTEN = """
import socket, sys
held = [socket.create_server(("", port), family=socket.AF_INET6, dualstack_ipv6=True) for port in (1112, 1113, 1212)]
print(flush=True)
sys.stdin.read()
"""
CONNECT = """
import socket, sys
try:
    socket.create_connection((sys.argv[2], int(sys.argv[3])), 20, (sys.argv[1], 0))
except ConnectionRefusedError:
    print("refused")
"""
ORDERS = Table("es-orders", ["10.0.0.1:1112"], ["10.0.0.2"])


class Namespace:
    """A network namespace, in which the ports listen."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        command = [*UNSHARE, sys.executable, "-c", LISTEN]
        process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert process.stdout
        assert process.stdout.readline()
        self.pid = process.pid
        self.run("ip", "link", "set", "lo", "up")

    def run(self, *command: str) -> str:
        inside = ["nsenter", "--net", f"--target={self.pid}", *command]
        return subprocess.check_output(inside, text=True)

    def reaches(self, source: str, address: str, port: int = 1112) -> bool:
        """A packet that is dropped, and not refused, fails the test."""
        return not self.run(sys.executable, "-ISc", CONNECT, source, address, str(port))

    def load(self, table: Table) -> None:
        self.run("nft", table.render_script())


Pair = tuple[Namespace, Namespace]


@pytest.fixture
def pair() -> t.Iterator[Pair]:
    with contextlib.ExitStack() as stack:
        host, outside = Namespace(stack), Namespace(stack)
        for link, networks in NETWORKS.items():
            host.run("ip", "link", "add", link, "type", "veth", "peer", "name", link, "netns", str(outside.pid))
            for side, numbers in ((host, (1,)), (outside, (2, 9))):
                commands = [f"ip address add {each.format(n)} dev {link}" for each in networks for n in numbers]
                side.run("sh", "-ec", "; ".join([*commands, f"ip link set {link} up"]))
        yield host, outside


def test_only_peers_and_the_host_itself_reach_the_port_and_no_other_port_is_closed(pair: Pair) -> None:
    host, outside = pair
    assert outside.reaches("10.0.0.9", "10.0.0.1")
    host.load(ORDERS)
    assert not outside.reaches("10.0.0.9", "10.0.0.1")
    assert outside.reaches("10.0.0.2", "10.0.0.1")
    assert outside.reaches("10.0.0.9", "10.0.0.1", 1113)
    assert host.reaches("10.0.1.1", "10.0.0.1")


def test_the_second_interface_is_no_way_in_and_keeps_its_own_port(pair: Pair) -> None:
    host, outside = pair
    host.load(ORDERS._replace(sources=["10.0.1.2"]))
    outside.run("ip", "route", "add", "10.0.0.1", "via", "10.0.1.1")
    assert not outside.reaches("10.0.1.9", "10.0.0.1")
    assert outside.reaches("10.0.1.2", "10.0.0.1")
    assert outside.reaches("10.0.1.9", "10.0.1.1")


@pytest.mark.parametrize(
    ("listener", "closed"), [("[fd00::1]", {"fd00::"}), ("[::]", {"fd00::", "10.0.0."}), ("0.0.0.0", {"10.0.0."})]
)
def test_ipv6_and_wildcards(pair: Pair, listener: str, closed: set[str]) -> None:
    host, outside = pair
    host.load(Table("es-orders", [f"{listener}:1112"], ["10.0.0.0/29", "10.0.0.2", "fd00::2%; flush ruleset"]))
    for network in ("fd00::", "10.0.0."):
        assert outside.reaches(f"{network}2", f"{network}1")
        assert outside.reaches(f"{network}9", f"{network}1") == (network not in closed)


def test_two_clusters_and_the_operators_rules_leave_each_other_alone(pair: Pair) -> None:
    host, outside = pair
    chain = "add chain inet own input { type filter hook input priority -10 ; }"
    host.run("nft", f"add table inet own ; {chain} ; add rule inet own input accept")
    own = host.run("nft", "list", "ruleset")
    other = Table("9.other_one", ["10.0.0.1:1212"], ["10.0.0.9"])
    host.load(ORDERS)
    host.load(other)
    assert [outside.reaches("10.0.0.2", "10.0.0.1", port) for port in (1112, 1212)] == [True, False]
    assert [outside.reaches("10.0.0.9", "10.0.0.1", port) for port in (1112, 1212)] == [False, True]
    host.run("nft", render_removal(ORDERS.service))
    assert outside.reaches("10.0.0.9", "10.0.0.1")
    assert not outside.reaches("10.0.0.2", "10.0.0.1", 1212)
    host.run("nft", render_removal(other.service))
    assert host.run("nft", "list", "ruleset") == own


def test_a_new_table_replaces_the_old_one(pair: Pair) -> None:
    host, outside = pair
    host.load(ORDERS)
    host.load(ORDERS._replace(sources=["10.0.0.9"]))
    assert outside.reaches("10.0.0.9", "10.0.0.1")
    assert not outside.reaches("10.0.0.2", "10.0.0.1")


def test_a_banned_host_loses_only_the_ports_of_the_cluster_in_both_directions(pair: Pair) -> None:
    host, outside = pair
    host.run("nft", BanTable("es-orders-database", ["10.0.0.9", "fd00::9"], [1112, 1113]).loader.script)
    for network in ("10.0.0.", "fd00::"):
        own, peer, banned = (f"{network}{number}" for number in (1, 2, 9))
        assert [outside.reaches(banned, own, port) for port in (1112, 1113, 1212)] == [False, False, True]
        assert [host.reaches(own, banned, port) for port in (1112, 1113, 1212)] == [False, False, True]
        assert outside.reaches(peer, own)
        assert host.reaches(own, peer)
