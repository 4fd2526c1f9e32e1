# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the other machines with a backup timer that this one is making the backup, or has made it.

Machines have no port for each other, and a job may have no user of the database. So, as for the claim of a stop, the
signal is the source port of a connection to the other machine's node, which that machine sees in its kernel's table.
A signal that does not arrive costs a second backup, never the only one.
"""

from __future__ import annotations

import contextlib
import os
import random
import socket
import time
import typing as t

from ...common.wait import wait_until
from ...host import procfs

if t.TYPE_CHECKING:
    import ssl

    from ...common.endpoint import Endpoint

# Next to the ports of claims, which service/stopping/claim.py explains.
_FIRST = 560 if os.geteuid() == 0 else 62000
WORKING, DONE = range(_FIRST, _FIRST + 15), range(_FIRST + 20, _FIRST + 40)
SKIPPED = range(_FIRST + 15, _FIRST + 20)  # the database is empty, and waits for its restore
LOOK_S = 0.5
HOLD_S = 3.0  # several looks
RENEW_S = 8.0  # a server with TLS closes a silent connection after 10 s
TIMEOUT_S = 1.0
ATTEMPTS = 3  # a port can be in use, or have been a minute ago


class Beacon:
    """The signals of the machine that makes the backup. ``peers``: the nodes of the machines that wait for it."""

    def __init__(self, peers: t.Sequence[Endpoint], trust: ssl.SSLContext | None) -> None:
        """Prepare to tell the other hosts, by connecting to their nodes, that this one is making the backup."""
        self._peers, self._trust = peers, trust
        self._held: dict[Endpoint, socket.socket] = {}
        self._renewed = -RENEW_S

    def working(self) -> None:
        """Signal that the backup advances; cheap enough to be called for each block."""
        if time.monotonic() - self._renewed >= RENEW_S:
            self._signal(WORKING)
            self._renewed = time.monotonic()

    def done(self, ports: range = DONE) -> None:
        """Signal that the backup is finished, or with SKIPPED that none is needed.

        The message is a closed connection from one of these source ports. Each node is made to close it first, so that
        its kernel lists the port for another 60 s, for a timer that is late.
        """
        self._signal(ports)
        time.sleep(HOLD_S if self._held else 0)
        for peer, connection in self._held.items():
            with contextlib.suppress(OSError):  # a lost signal costs only a second backup
                stream = self._trust.wrap_socket(connection, server_hostname=peer.host) if self._trust else connection
                with stream:
                    stream.sendall(f"GET /ping HTTP/1.1\r\nHost: {peer}\r\nConnection: close\r\n\r\n".encode())
                    while stream.recv(4096):
                        pass

    def close(self) -> None:
        """End the signal."""
        while self._held:
            self._held.popitem()[1].close()

    def _signal(self, ports: range) -> None:
        """Replace the current signal: connect to each peer's node from a source port in this range."""
        fresh = {}
        for peer in self._peers:
            for port in random.sample(ports, ATTEMPTS):
                try:
                    fresh[peer] = socket.create_connection(peer, TIMEOUT_S, source_address=("", port))
                    break
                except socket.timeout:  # the peer is down, so another port would not help
                    break
                except OSError:  # the port may be in use
                    continue
        self.close()
        self._held = fresh


def _find_sender(own: t.Sequence[Endpoint], ports: range, connections: t.Iterable[tuple[Endpoint, Endpoint]]) -> str:
    """Return the address of a machine that connects to a node here from one of these ports; empty if none does."""
    for local, remote in connections:
        if remote.port in ports and any(procfs.overlap(local, endpoint) for endpoint in own):
            return remote.host
    return ""


def find_skipper(own: t.Sequence[Endpoint]) -> str:
    """Return the address of a machine that has skipped the backup in the last minute; empty if none has."""
    return _find_sender(own, SKIPPED, procfs.recent_connections())


def await_backup(own: t.Sequence[Endpoint], patience_s: float, is_empty: bool = False) -> str:
    """Return the address of the machine that has made the backup; empty if none signals for ``patience_s``.

    ``own``: where the nodes of this machine listen. ``is_empty``: the database is new. A signal that has already ended
    may then be about the previous database, and a machine that skips the backup ends the wait too.
    """
    stale = {*procfs.recent_connections()} - {*procfs.connections()} if is_empty else set()

    def find_maker() -> str:
        """Return the address of a machine that signals a finished or skipped backup; empty if none does."""
        skipper = find_skipper(own) if is_empty else ""
        return skipper or _find_sender(own, DONE, {*procfs.recent_connections()} - stale)

    def is_signalled() -> bool:
        """Tell whether another machine signals that it is making the backup, or has finished."""
        return bool(find_maker() or _find_sender(own, WORKING, procfs.connections()))

    while wait_until(is_signalled, bool, timeout_s=patience_s, longest_pause_s=LOOK_S).ok:
        if maker := find_maker():
            return maker
        time.sleep(LOOK_S)
    return ""
