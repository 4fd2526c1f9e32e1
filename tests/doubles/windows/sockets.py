# SPDX-License-Identifier: GPL-3.0-or-later
"""TCP connections that scripts make and look for. They are real ones, from the machine's address.

Only root may use a port below 1024 here, so such a port is moved up by ``SHIFT``, and back in the table.
"""

from __future__ import annotations

import socket
import typing as t

import psutil

from tests.doubles.windows.machine import Machine, Refused

SHIFT = 62000  # above the ports that Linux gives by itself
STATES = {psutil.CONN_ESTABLISHED: "Established", psutil.CONN_TIME_WAIT: "TimeWait", psutil.CONN_FIN_WAIT2: "FinWait2"}


def client(machine: Machine, port: int) -> dict[str, t.Any]:
    """A TcpClient that is bound to a port."""
    link = socket.socket()
    link.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)

    def connect(host: str, to: int) -> None:
        if machine.setting("blocks_low_ports"):
            raise Refused("An attempt was made to access a socket in a way forbidden by its access permissions")
        try:
            link.bind((machine.setting("addresses")[0], port + SHIFT))
            link.connect((host, to))
        except OSError as error:
            raise Refused(f"No connection could be made: {error.strerror} {host}:{to}") from None

    return {"connect": connect, "close": link.close}


def connect(machine: Machine, host: str, port: int) -> dict[str, t.Any]:
    """A TcpClient that connects at once. A BinaryReader reads its stream until it has enough, or the stream ends."""
    try:
        link = socket.create_connection((host, port), source_address=(machine.setting("addresses")[0], 0))
    except OSError as error:
        raise Refused(f"No connection could be made: {error.strerror} {host}:{port}") from None

    def read(count: int) -> bytes:
        try:
            with link.makefile("rb") as stream:
                return stream.read(count)
        except OSError as error:
            raise Refused(f"Unable to read data from the transport connection: {error}") from None

    stream = {"read": read, "write": lambda content, start, count: link.sendall(content[start : start + count])}
    return {
        "getstream": lambda: stream,
        "set_receivetimeout": lambda milliseconds: link.settimeout(milliseconds / 1000),
        "close": link.close,
    }


def connections(machine: Machine) -> list[dict[str, str]]:
    """As GetActiveTcpConnections."""
    own = machine.setting("addresses")
    return [
        {
            "state": STATES.get(found.status, "Closing"),
            "localendpoint": _shown(*found.laddr),
            "remoteendpoint": _shown(*found.raddr),
        }
        for found in psutil.net_connections("tcp4")
        if found.laddr and found.raddr and found.laddr.ip in own
    ]


def _shown(ip: str, port: int) -> str:
    return f"{ip}:{port - SHIFT if SHIFT <= port < SHIFT + 1024 else port}"
