# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps two stops apart where there are no managers to grant a lease.

Who is about to stop a node claims it first: connects from a reserved port to every other node, and then looks whether
such a connection has come to its own. Both do these two steps in this order, so of two at the same time at least one
sees the other (Dekker's algorithm). Then the nodes are asked once more, for claims that were made before.

The kernels of the machines hold the claim, on ports that are open anyway. It ends with its process, and does not expire
while that is paused: a server closes a connection without a request after 10 s (TLS) or 130 s, and its kernel keeps it
for another 60 s.
"""

from __future__ import annotations

import contextlib
import ipaddress
import os
import random
import socket
import typing as t

from ...common.endpoint import Endpoint
from ...host import procfs

CONNECT_TIMEOUT_S = 1.0
ATTEMPTS = 3  # a port can be in use, or have been a minute ago
# Only root can use the first ones, and no program gets one by chance. Without root it takes some that Linux gives to no
# program by itself; Windows and NAT do, so that from these only machines of the cluster claim.
ROOT_PORTS, USER_PORTS = range(600, 1024), range(61000, 62000)
PORTS = ROOT_PORTS if os.geteuid() == 0 else USER_PORTS


class Claim:
    """The claim of one process. ``own``: where the nodes that it stops listen.

    ``unseen``: why nodes do not see the claim; one that answers otherwise has to, or two stops could go ahead at once.
    """

    def __init__(self, own: t.Iterable[Endpoint]) -> None:
        self._own = list(own)
        self._port = 0
        self._held: list[socket.socket] = []
        self._machines: set[str] = set()  # the addresses of the other nodes
        self.unseen: dict[Endpoint, str] = {}

    def rivals(self) -> list[Endpoint]:
        """Return the address and source port of each other process that claims a stop."""
        found = set()
        for local, remote in procfs.connections():
            if self._is_claim(local, remote) and any(procfs.overlap(local, endpoint) for endpoint in self._own):
                found.add(remote)
        return sorted(found - {Endpoint(*connection.getsockname()[:2]) for connection in self._held})

    def _is_claim(self, local: Endpoint, remote: Endpoint) -> bool:
        if remote.port not in USER_PORTS:
            return remote.port in ROOT_PORTS
        is_here = remote.host == local.host or ipaddress.ip_address(remote.host).is_loopback
        return is_here or remote.host in self._machines

    def attempt(self, others: t.Sequence[Endpoint]) -> list[Endpoint]:
        """Claim the stop unless others do; return the rivals, or nothing if the claim holds.

        Of two that see each other, the one with the lower port waits for the other one to give way.
        """
        rivals = self.rivals()
        if not self._held and not rivals:
            self._connect(others)
            rivals = self.rivals()
        if any(rival.port <= self._port for rival in rivals):
            self.drop()
        return rivals

    def renew(self, nodes: t.Sequence[Endpoint]) -> None:
        """Extend the claim without a gap: the old connections are closed only when the new ones are there.

        A kernel forgets a connection that its server has closed as soon as the client closes it, too (measured).
        """
        old, self._held = self._held, []
        try:
            self._connect(nodes)
        finally:
            for connection in old:
                connection.close()

    def drop(self) -> None:
        """End the claim."""
        for connection in self._held:
            connection.close()
        self._held.clear()

    def _connect(self, others: t.Sequence[Endpoint]) -> None:
        for port in random.sample([port for port in PORTS if port != self._port], ATTEMPTS):
            self.drop()
            self._port = port
            reached = {endpoint: self._reach(endpoint) for endpoint in others}
            self.unseen = {endpoint: why for endpoint, why in reached.items() if why}
            if not self.unseen:
                return

    def _reach(self, endpoint: Endpoint) -> str:
        """Connect to a node; return the error if that fails, else ""."""
        with contextlib.suppress(OSError):
            found = socket.getaddrinfo(*endpoint, type=socket.SOCK_STREAM)
            self._machines.update(str(address[0]) for *_kind, address in found)
        try:
            self._held.append(_connection(self._port, endpoint))
        except OSError as error:
            return f"{endpoint} takes no connection from port {self._port} ({error.strerror or error})"
        return ""


def _connection(port: int, endpoint: Endpoint) -> socket.socket:
    """Connect from a source port that other sockets may share; raise OSError if no address answers."""
    failure = OSError("the name gives no address")
    for family, kind, protocol, _name, address in socket.getaddrinfo(*endpoint, type=socket.SOCK_STREAM):
        connection = socket.socket(family, kind, protocol)
        try:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            connection.settimeout(CONNECT_TIMEOUT_S)
            connection.bind(("", port))
            connection.connect(address)
        except OSError as error:
            connection.close()
            failure = error
        else:
            return connection
    raise failure
