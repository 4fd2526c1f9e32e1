# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the TCP clients of a node in the sockets and the server's log, and says what later servers demand of them.

The limits were measured with the .NET libraries 3.4 to 22.0 and node-eventstore-client 0.1.13 to 23.10.1.
"""

from __future__ import annotations

import contextlib
import os
import re
import typing as t

from ....common import server_traits
from ....host import procfs

if t.TYPE_CHECKING:
    from pathlib import Path

    from ....common.endpoint import Endpoint

PROTO3, TCP_LICENSED = "22.6.0", "24.2.0"
NODE_LIBRARY = (
    "From 22.6 on, Node.js needs node-eventstore-client 23.10.1 or later. Earlier releases report each append as "
    "failed although it is stored, so a retry can duplicate the event"
)
_DOTNET_3 = "From 22.6 on, the .NET library 3.x fails at each hard delete, which stops its subscriptions to $all"
DISCOVERY = (
    "To discover the cluster by seeds or DNS, TCP clients need the .NET library 5.0.12 or later with "
    "CompatibilityMode=auto. Give all others a fixed address"
)

LOG_DAYS = 7
TAIL_BYTES = 64 * 1024 * 1024  # of each file
# Wildcards for a directory and its files: up to 5.x there is a directory for each day, and later one for each node.
# 20.6 to 21.6 write only log.json, which sorts before the daily files that replace it, such as log20270108.json.
LOG_FILES = {"????-??-??": ("*-node.log", "*-node.json"), "*-node": ("log[.2]*json",)}
_REMOTE = rb"([0-9A-Fa-f.:\[\]]+):\d+"
# As text, and as the JSON of 5.0 and later.
_ACCEPTED = re.compile(
    rb"External TCP connection accepted: \[\w+, " + _REMOTE + rb","
    rb'|TCP connection accepted.*"serviceType": *"External".*?"remoteEndPoint": *"' + _REMOTE + rb'"'
)
_SECURE = re.compile(rb'accepted: \[Secure,|"securityType": *"Secure"')


class _IfKnown(t.TypedDict, total=False):
    has_tls: bool


class Client(_IfKnown):
    """An application. ``name``: of its connection, if known. ``is_old``: it has the library of 3.x; None if unknown."""

    address: str
    name: str
    is_old: bool | None


def advise_tcp_options(version: str) -> str:
    """Say how a cluster of this version, from 20.6 on, can serve TCP clients."""
    options = "EnableExternalTcp: true, and DisableExternalTcpTls: true if they have no TLS"
    if not server_traits.has(version, TCP_LICENSED):
        return f"Set {options}"
    return (
        f"Move them to a gRPC library, or use 23.10 and set {options}. From 24.2 on, TCP needs a licence and "
        "TcpPlugin: {EnableExternalTcp: true}, and has TLS unless the cluster is insecure"
    )


def list_library_limits(start: str, target: str) -> list[str]:
    """Name the TCP libraries that work with the version ``start``, and fail with ``target``."""
    is_crossed = server_traits.has(target, PROTO3) and not server_traits.has(start, PROTO3)
    return [NODE_LIBRARY, _DOTNET_3] if is_crossed else []


def name_client(client: Client) -> str:
    return f"{client['address']} ({client['name']})" if client["name"] else client["address"]


def find_on_host(tcp_port: int, log_directory: Path | None, tls_port: int = 0) -> list[Client]:
    """List the clients that are connected to these ports, and those that the log of the last days names."""
    clients = select_connected(procfs.connections(), tcp_port, tls_port)
    for path in _list_logs(log_directory) if log_directory else ():
        with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:  # old logs are removed daily
            file.seek(max(0, os.fstat(file.fileno()).st_size - TAIL_BYTES))
            clients += parse_log(file)
    return clients


def _list_logs(directory: Path) -> t.Iterator[Path]:
    for folders, patterns in LOG_FILES.items():
        for folder in sorted(directory.glob(folders))[-LOG_DAYS:]:
            for pattern in patterns:
                yield from sorted(folder.glob(pattern))[-LOG_DAYS:]


def select_connected(connections: t.Iterable[tuple[Endpoint, Endpoint]], tcp_port: int, tls_port: int) -> list[Client]:
    """Return the clients among the local and remote addresses of a host. Only 5.x and earlier have a ``tls_port``."""
    found = {(remote.host, local.port) for local, remote in connections if local.port in (tcp_port, tls_port)}
    clients = []
    for address, port in sorted(found):
        client = Client(address=address, name="", is_old=None)
        if tls_port:
            client["has_tls"] = port == tls_port
        clients.append(client)
    return clients


def parse_log(lines: t.Iterable[bytes]) -> list[Client]:
    """Return the clients whose connections a server has logged."""
    found = set()
    for line in lines:
        if b"connection accepted" in line and (match := _ACCEPTED.search(line)):
            found.add(((match[1] or match[2]).decode().strip("[]"), bool(_SECURE.search(line))))
    return [Client(address=address, name="", is_old=None, has_tls=has_tls) for address, has_tls in sorted(found)]


def merge_clients(clients: t.Iterable[Client]) -> list[Client]:
    """List each client once. An address of which nothing else is known is left out if another entry has it."""
    unique = {(each["address"], each["name"], str(each["is_old"])): each for each in clients}
    described = {each["address"] for each in unique.values() if each["is_old"] is not None}
    ordered = (unique[key] for key in sorted(unique))
    return [each for each in ordered if each["is_old"] is not None or each["address"] not in described]
