# SPDX-License-Identifier: GPL-3.0-or-later
"""Claims of stops without managers: real connections, and a kernel that shows them."""

from __future__ import annotations

import contextlib
import os
import random
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import time

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import claim
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.claim import (
    PORTS,
    ROOT_PORTS,
    USER_PORTS,
    Claim,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.job_lock import Exclusive

NODES = [Endpoint(f"127.0.62.{last}", 2113) for last in (1, 2, 3)]


class Silent(socketserver.BaseRequestHandler):
    """Waits for a request that never comes."""

    def handle(self) -> None:
        self.request.settimeout(self.server.patience_s)
        with contextlib.suppress(TimeoutError):
            self.request.recv(1)


class Node(socketserver.ThreadingTCPServer):
    """As much of a node as a claim needs; it closes connections without a request after some seconds."""

    daemon_threads = True
    allow_reuse_address = True
    patience_s = 130.0


@pytest.fixture
def servers():
    made = [Node(node, Silent) for node in NODES]
    for server in made:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    yield made
    for server in made:
        server.shutdown()
        server.server_close()


@pytest.fixture
def claims():
    """``claims(n)``: a claim on the stop of node n."""
    made: list[Claim] = []

    def claim(number: int) -> Claim:
        made.append(Claim([NODES[number]]))
        return made[-1]

    yield claim
    for each in made:
        each.drop()


def others(number: int) -> list[Endpoint]:
    return [node for node in NODES if node != NODES[number]]


@pytest.mark.usefixtures("servers")
def test_who_claims_second_sees_the_first_until_that_ends(claims):
    first, second = claims(0), claims(1)
    assert first.attempt(others(0)) == []
    assert first.attempt(others(0)) == []
    (rival,) = second.attempt(others(1))
    assert rival.port in PORTS
    first.drop()
    assert second.attempt(others(1)) == []


def test_a_server_that_closes_the_connection_does_not_end_the_claim(servers, claims):
    servers[1].patience_s = 0.01
    first, second = claims(0), claims(1)
    first.attempt(others(0))
    time.sleep(0.2)
    assert second.attempt(others(1))


@pytest.mark.usefixtures("servers")
@pytest.mark.parametrize("ports", [ROOT_PORTS, USER_PORTS])
def test_root_and_other_users_see_each_other(claims, monkeypatch, ports):
    if ports == ROOT_PORTS and os.geteuid() != 0:
        pytest.skip("only root can bind these ports")
    monkeypatch.setattr(claim, "PORTS", ports)
    claims(1).attempt(others(1))
    monkeypatch.undo()
    (rival,) = claims(0).rivals()
    assert rival.port in ports


@pytest.mark.usefixtures("servers")
def test_other_clients_are_no_claim(claims):
    with socket.create_connection(NODES[0]):
        assert claims(0).rivals() == []


def test_a_client_that_got_its_port_by_chance_is_no_claim(claims, monkeypatch):
    """Windows gives 49152 to 65535; from there, only machines of the cluster claim."""
    client, node, root = Endpoint("10.0.0.5", 61234), Endpoint("10.0.0.2", 61235), Endpoint("10.0.0.6", 700)
    monkeypatch.setattr(claim.procfs, "connections", lambda: [(NODES[0], each) for each in (client, node, root)])
    own = claims(0)
    assert own.rivals() == [root]

    def unreachable(_port, _endpoint):
        raise OSError

    monkeypatch.setattr(claim, "_connection", unreachable)
    monkeypatch.setattr(claim.procfs, "connections", lambda: [(NODES[0], each) for each in (client, node)])
    assert own.attempt([Endpoint("10.0.0.2", 2113)]) == [node]
    assert own.attempt([Endpoint("10.0.0.2", 2113)]) == [node]


@pytest.mark.usefixtures("servers")
def test_a_claim_ends_with_its_process_and_lasts_while_that_is_paused(claims):
    program = (
        "import sys, time\n"
        "from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint\n"
        "from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.claim import Claim\n"
        f"claim = Claim([])\nclaim.attempt([Endpoint(*{tuple(NODES[0])})])\nprint(flush=True)\ntime.sleep(600)"
    )
    with subprocess.Popen(
        [sys.executable, "-c", program], stdout=subprocess.PIPE, env={"PYTHONPATH": ":".join(sys.path)}
    ) as process:
        process.stdout.readline()
        own = claims(0)
        process.send_signal(signal.SIGSTOP)
        assert own.rivals()
        process.kill()
    assert own.rivals() == []


def test_a_node_that_is_not_reached_is_told(servers, claims):
    servers[2].shutdown()  # a thread that polls a closed socket keeps it open for some milliseconds
    servers[2].server_close()
    claim = claims(0)
    assert claim.attempt(others(0)) == []
    ((node, why),) = claim.unseen.items()
    assert node == NODES[2]
    assert why.startswith("127.0.62.3:2113 takes no connection from port ")


@pytest.mark.usefixtures("servers")
def test_of_many_at_the_same_moment_one_at_a_time_holds(claims):
    """Each has its turn, and no two are inside at once."""
    inside: list[int] = []
    worst: list[int] = []
    begin = threading.Barrier(3)

    def work(number: int) -> None:
        claim, own = claims(number), random.Random(number)
        begin.wait()
        for _turn in range(15):
            while claim.attempt(others(number)):
                time.sleep(own.uniform(0, 0.005))
            inside.append(number)
            time.sleep(own.uniform(0, 0.002))
            worst.append(len(inside))
            inside.remove(number)
            claim.drop()

    threads = [threading.Thread(target=work, args=(number,)) for number in range(3)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(120)
    assert len(worst) == 45
    assert set(worst) == {1}


def test_a_claim_is_renewed_without_a_gap_after_the_servers_have_closed_it(servers, claims, monkeypatch):
    """A waiter looks at the worst moment: right before each new connection."""
    for server in servers:
        server.patience_s = 0.01
    holder, waiter = claims(0), claims(1)
    holder.attempt(others(0))
    for connection in holder._held:
        assert connection.recv(1) == b""
    connect, seen = claim._connection, []

    def look_and_connect(port, endpoint):
        seen.append(bool(waiter.rivals()))
        return connect(port, endpoint)

    monkeypatch.setattr(claim, "_connection", look_and_connect)
    holder.renew(others(0))
    assert seen == [True, True]
    assert len(waiter.rivals()) == 1


@pytest.mark.usefixtures("servers")
def test_work_keeps_a_stop_away_also_on_its_own_machine(claims):
    endpoints = [{"name": f"es{number}", "address": str(node)} for number, node in enumerate(NODES)]
    work = Exclusive({"name": "orders", "endpoints": endpoints}, "not scavenged")
    with work.held(work.target("es0")):
        assert claims(0).attempt(others(0))
        assert claims(1).attempt(others(1))
    assert claims(0).attempt(others(0)) == []
