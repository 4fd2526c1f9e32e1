# SPDX-License-Identifier: GPL-3.0-or-later
"""Resets the client connections of a node that is stopping, so that clients move to another node at once.

After SIGTERM, 24.10.14 and 26.1.0 close their HTTP port but keep its connections open for 5 to 7 s, and subscribers on
24.10 receive nothing meanwhile. No option shortens this. With a reset, the stop takes half a second (measured).
"""

from __future__ import annotations

import typing as t

from ...config import addresses
from ...host import procfs, programs

if t.TYPE_CHECKING:
    from ...common.endpoint import Endpoint
    from ...config.effective import Effective


class Clients:
    """The clients of the HTTP port on which these processes listen now; none without ``effective``."""

    def __init__(self, pids: t.Sequence[int], effective: Effective | None) -> None:
        self._listeners: set[tuple[int, Endpoint]] = set()
        if effective:
            options = {name: setting.value for name, setting in effective.items()}
            ports = {options[name] for name in addresses.list_http_ports(options)}
            self._listeners = {(pid, address) for pid, address in procfs.listening(pids) if address.port in ports}

    def release(self, running: t.Container[int]) -> None:
        """Reset the connections of each port that a process has closed while it is still ``running``, once.

        Without ``ss``, CAP_NET_ADMIN or the kernel's CONFIG_INET_DIAG_DESTROY, nothing happens.
        """
        if not self._listeners:
            return
        closed = self._listeners - set(procfs.listening({pid for pid, _address in self._listeners}))
        self._listeners -= closed
        for pid, address in closed:
            if pid in running:
                programs.said("ss", "--kill", "--tcp", "--numeric", *_build_filter(address))


def _build_filter(address: Endpoint) -> list[str]:
    family = ["--ipv4"] if address.host == "0.0.0.0" else []
    local = f"sport = :{address.port}" if address.host in procfs.ANY_IP else f"src {address}"
    # Connections from lower ports are the claims of service/stopping/claim.py.
    return [*family, "state", "established", f"( {local} and dport > :1023 )"]
