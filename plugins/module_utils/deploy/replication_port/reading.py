# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the table of a host, and the facts that decide what it has to admit."""

from __future__ import annotations

import contextlib
import os
import socket
import typing as t

from ...common.endpoint import Endpoint, is_ip
from ...common.errors import StorageError
from ...config.plan_types import InspectedMachine, read_service_name
from ...host import procfs
from ...host.files import notes
from ...service.providers import nft_unit
from ...service.units import foreign_services
from .table import Table, locate_unit, name_table, parse_unit

if t.TYPE_CHECKING:
    from ...config.state_types import ReplicationPort


def read(machine: InspectedMachine, pids: t.Sequence[int]) -> ReplicationPort:
    """Inspect a host with systemd, where the cluster has these processes. Playbook status passes no peers."""
    service = read_service_name(machine)
    try:
        table, text = read_table(service)
    except StorageError:  # as for a masked unit, which must keep no node from starting
        table, text = Table(service, [], []), ""
    found: ReplicationPort = {}
    if text is not None:
        found = {"listeners": table.listeners, "sources": table.sources, "is_in_force": is_in_force(table, text)}
        if found["is_in_force"] and not table.loader.is_written():
            found["is_outdated"] = True
    if "peers" in machine:
        listeners = [*table.listeners, *(listener for node in machine["nodes"] for listener in node["listen"])]
        found["connected"] = list_connected(table._replace(listeners=listeners))
        held = {str(endpoint) for _pid, endpoint in procfs.listening(pids)} if table.listeners else set()
        found["in_use"] = [listener for listener in table.listeners if listener in held]
        found["own_addresses"] = list_own_addresses(peer for peers in machine["peers"].values() for peer in peers)
    return found


def read_table(service: str) -> tuple[Table, str | None]:
    """Return the stored table, and the text of its unit; None if there is no unit."""
    text = notes.read_if_exists(locate_unit(service))
    return parse_unit(service, text or ""), text


def is_in_force(table: Table, text: str | None) -> bool | None:
    """Tell whether the kernel has the table, and the unit with this text loads it at boot. Only root can know."""
    if not table.loader.runs_at_boot(text or ""):
        return False
    return is_loaded(table) if os.geteuid() == 0 else None


def is_loaded(table: Table) -> bool:
    listing = nft_unit.list_rules(name_table(table.service))
    return table.mark in listing and listing.count("jump peers") == len(table.listeners)


def list_in_use(table: Table) -> list[str]:
    """List the listeners of a table that a database node of this host still has."""
    if not table.listeners:
        return []
    held = {str(endpoint) for _pid, endpoint in procfs.listening(list(foreign_services.nodes()))}
    return [listener for listener in table.listeners if listener in held]


def list_own_addresses(peers: t.Iterable[str]) -> list[str]:
    """List the addresses from which this host connects to these. A node binds none, so the routes choose them."""
    found = set()
    for peer in (Endpoint.parse(text, names=True) for text in peers):
        if not is_ip(peer.host):
            continue
        family = socket.AF_INET6 if ":" in peer.host else socket.AF_INET
        # Without a route, preflight reports the peer. To connect a UDP socket sends nothing.
        with contextlib.suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as probe:
            probe.connect(peer)
            found.add(probe.getsockname()[0])
    return sorted(found)


def list_connected(table: Table) -> dict[str, list[str]]:
    """Map each listener that has connections from other hosts to their addresses."""
    connections = procfs.connections()
    ends = {local for local, _remote in connections}
    guarded = set(filter(table.guards, ends))
    found: dict[str, set[str]] = {}
    for local, remote in connections:
        if local in guarded and remote not in ends:
            found.setdefault(str(local), set()).add(remote.host)
    return {local: sorted(addresses) for local, addresses in found.items()}
