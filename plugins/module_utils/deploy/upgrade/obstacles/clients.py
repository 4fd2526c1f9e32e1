# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Finds the TCP clients of a node of 5.x or earlier on its host: in the table of sockets, and in the server's log."""

from __future__ import annotations

import contextlib
import os
import re
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs

if t.TYPE_CHECKING:
    from pathlib import Path

LOG_DAYS = 7
TAIL_BYTES = 64 * 1024 * 1024  # of each file
_DAY = "[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]"
# As text, and as the JSON of 5.0.
_ACCEPTED = re.compile(
    rb"External TCP connection accepted: \[\w+, ([0-9A-Fa-f.:\[\]]+):\d+,"
    rb'|TCP connection accepted.*"serviceType": *"External".*?"remoteEndPoint": *"([0-9A-Fa-f.:\[\]]+):\d+"'
)


class Client(t.TypedDict):
    """An application. ``name``: of its connection, if known. ``is_old``: it has the library of 3.x; None if unknown."""

    address: str
    name: str
    is_old: bool | None


def find_on_host(tcp_port: int, log_directory: Path | None) -> list[Client]:
    """List the clients that are connected to this port, and those that the log of the last days names."""
    addresses = {remote.host for local, remote in procfs.connections() if local.port == tcp_port}
    for day in sorted(log_directory.glob(_DAY))[-LOG_DAYS:] if log_directory else ():
        for path in [*day.glob("*-node.log"), *day.glob("*-node.json")]:
            addresses.update(_read_addresses(path))
    return [Client(address=address, name="", is_old=None) for address in sorted(addresses)]


def merge_clients(clients: t.Iterable[Client]) -> list[Client]:
    """List each client once. An address of which nothing else is known is left out if another entry has it."""
    unique = {(each["address"], each["name"], str(each["is_old"])): each for each in clients}
    described = {each["address"] for each in unique.values() if each["is_old"] is not None}
    ordered = (unique[key] for key in sorted(unique))
    return [each for each in ordered if each["is_old"] is not None or each["address"] not in described]


def _read_addresses(path: Path) -> t.Iterator[str]:
    with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:  # old logs are removed daily
        file.seek(max(0, os.fstat(file.fileno()).st_size - TAIL_BYTES))
        for line in file:
            if b"connection accepted" in line and (match := _ACCEPTED.search(line)):
                yield (match[1] or match[2]).decode().strip("[]")
