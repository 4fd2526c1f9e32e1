# SPDX-License-Identifier: GPL-3.0-or-later
"""Of two stops without managers only one goes ahead. With real sockets: tests/integration/service/test_claim.py."""

from __future__ import annotations

import socket
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import claim

OWN, *OTHERS = (Endpoint(f"10.0.0.{number}", 2113) for number in (1, 2, 3))


class Network:
    """The connections from and to the machine of OWN. Source ports are tried from 700 upwards."""

    def __init__(self) -> None:
        self.sockets: list[Socket] = []
        self.incoming: list[tuple[Endpoint, Endpoint]] = []
        self.blocked: set[tuple[int, Endpoint]] = set()
        self.on_connect: t.Callable[[], object] = lambda: None

    def list_connections(self) -> list[tuple[Endpoint, Endpoint]]:
        return [*self.incoming, *((OWN, each.getsockname()) for each in self.sockets if each.peer == OWN)]

    def list_open(self) -> list[tuple[int, Endpoint | None]]:
        return [(each.port, each.peer) for each in self.sockets]


class Socket:
    port, peer, shares_port, timeout_s = 40000, None, False, 0.0

    def __init__(self, network: Network) -> None:
        self._network = network
        network.sockets.append(self)

    def setsockopt(self, *option: int) -> None:
        self.shares_port = option == (socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)

    def settimeout(self, seconds: float) -> None:
        self.timeout_s = seconds

    def bind(self, address: tuple[str, int]) -> None:
        if not self.shares_port and address[1] in dict(self._network.list_open()):
            raise OSError("in use")
        self.port = address[1]

    def connect(self, address: Endpoint) -> None:
        self._network.on_connect()
        if (self.port, address) in self._network.blocked:
            assert self.timeout_s, "the connection hangs"
            raise TimeoutError("timed out")
        self.peer = address

    def getsockname(self) -> Endpoint:
        return Endpoint(OWN.host, self.port)

    def close(self) -> None:
        self._network.sockets.remove(self)


@pytest.fixture
def network(monkeypatch: pytest.MonkeyPatch) -> Network:
    made = Network()
    monkeypatch.setattr(socket, "socket", lambda *_kind: Socket(made))
    monkeypatch.setattr(socket, "getaddrinfo", lambda *address, **_kind: [(0, 0, 0, "", Endpoint(*address))])
    monkeypatch.setattr(claim.procfs, "connections", made.list_connections)
    monkeypatch.setattr(claim, "PORTS", range(700, 710))
    monkeypatch.setattr(claim.random, "sample", lambda ports, count: ports[:count])
    return made


def test_a_claim_reaches_each_node_and_keeps_others_away_until_it_is_dropped(network: Network) -> None:
    first, second, nodes = claim.Claim([OWN]), claim.Claim([OWN]), [OWN, *OTHERS]
    assert (first.attempt(nodes), first.attempt(nodes), first.unseen) == ([], [], {})
    assert second.attempt(nodes) == [(OWN.host, 700)]
    assert network.list_open() == [(700, node) for node in nodes]
    first.drop()
    assert network.list_open() == []
    assert first.attempt(nodes) == []
    assert network.list_open() == [(701, node) for node in nodes]


def test_only_a_reserved_port_at_a_node_that_is_stopped_is_a_rival(network: Network) -> None:
    own = claim.Claim([Endpoint(OWN.host, 2112), OWN, Endpoint(OWN.host, 3113)])
    own.attempt(OTHERS)
    rivals = [(OWN.host, 61000), ("10.0.0.2", 61999), ("10.0.0.9", 600), ("10.0.0.9", 1023), ("127.0.0.1", 61000)]
    clients = [("10.0.0.2", 1024), ("10.0.0.2", 60999), ("10.0.0.9", 61000)]
    network.incoming = [(OWN, Endpoint(*remote)) for remote in (*rivals, *clients)]
    network.incoming.append((Endpoint(OWN.host, 2049), Endpoint("10.0.0.2", 800)))
    assert own.rivals() == rivals


def test_no_claim_is_made_next_to_an_earlier_one(network: Network) -> None:
    network.incoming = [(OWN, Endpoint("10.0.0.2", 900))]
    assert claim.Claim([OWN]).attempt(OTHERS) == [("10.0.0.2", 900)]
    assert network.list_open() == []


@pytest.mark.parametrize(
    ("ports", "gives_way"), [([701], False), ([700], True), ([699, 701], True), ([701, 699], True)]
)
def test_of_simultaneous_claims_none_holds_and_the_lowest_port_stays(
    network: Network, ports: list[int], gives_way: bool
) -> None:
    rivals = [Endpoint(f"10.0.0.{host}", port) for host, port in enumerate(ports, start=2)]
    network.on_connect = lambda: network.incoming.extend((OWN, rival) for rival in rivals)
    assert claim.Claim([OWN]).attempt(OTHERS) == rivals
    assert network.list_open() == ([] if gives_way else [(700, node) for node in OTHERS])


def test_a_renewal_leaves_no_gap(network: Network) -> None:
    own, meanwhile = claim.Claim([OWN]), []
    own.attempt(OTHERS)
    before = network.list_open()
    network.on_connect = lambda: meanwhile.append(network.list_open()[:2])
    own.renew(OTHERS)
    assert meanwhile == [before, before]
    assert network.list_open() == [(701, node) for node in OTHERS]


@pytest.mark.parametrize(("ports", "unseen"), [([700, 701], []), ([700, 701, 702], OTHERS[:1])])
def test_a_node_that_three_ports_do_not_reach_is_reported(
    network: Network, ports: list[int], unseen: list[Endpoint]
) -> None:
    network.blocked = {(port, OTHERS[0]) for port in ports}
    own = claim.Claim([OWN])
    own.attempt(OTHERS)
    assert list(own.unseen) == unseen
    assert network.list_open() == [(702, node) for node in OTHERS if node not in unseen]
