# SPDX-License-Identifier: GPL-3.0-or-later
"""The nftables table that closes the replication ports, and the unit that loads it. That unit is its only record."""

from __future__ import annotations

import hashlib
import ipaddress
import os
import shutil
import typing as t
from pathlib import Path

from ...common.endpoint import Endpoint, is_any
from ...service.providers import systemd

# The service nftables flushes all tables when it restarts or reloads, so this unit follows. No node depends on it.
_UNIT = """\
# Written by eventstore.cluster. Changes in this file are lost: set eventstore_firewall_peers.
[Unit]
Description=Firewall for the replication ports of {service}
After=nftables.service
Before=network.target
PartOf=nftables.service
ReloadPropagatedFrom=nftables.service
X-Listeners={listeners}
X-Sources={sources}

[Service]
Type=oneshot
RemainAfterExit=yes
TimeoutStartSec=30
ExecStart=nft "{script}"
ExecReload=nft "{script}"

[Install]
WantedBy=multi-user.target nftables.service
"""


class Table(t.NamedTuple):
    """Admits only the ``sources``, which are addresses or networks, to the ``listeners``, which are IP:PORT."""

    service: str
    listeners: list[str]
    sources: list[str]

    def admits(self, address: str) -> bool:
        own = ipaddress.ip_address(address)
        return any(own in ipaddress.ip_network(source) for source in self.sources)

    def guards(self, local: Endpoint) -> bool:
        listeners = map(Endpoint.parse, self.listeners)
        return any(port == local.port and (ip == local.host or is_any(ip)) for ip, port in listeners)

    @property
    def mark(self) -> str:
        """The comment by which this table is recognised in the kernel."""
        return "es" + hashlib.sha256(" ".join([*self.listeners, *self.sources]).encode()).hexdigest()[:16]

    def render_script(self) -> str:
        """Return the commands of nft that replace the table. They are one transaction, so no packet sees a part.

        A stranger gets a reset, as from a stopped node: preflight takes silence for a broken network, and would then
        refuse the run that admits a new host. No rule uses connection tracking, which would burden all other ports.
        """
        table = f"inet {name_table(self.service)}"
        commands = [
            render_removal(self.service),
            f"add table {table}",
            f"add chain {table} input {{ type filter hook input priority 0 ; }}",
            f"add chain {table} peers",
            f"add rule {table} peers iif lo accept",
            *(f"add rule {table} peers {_match('saddr', source)} accept" for source in self.sources),
            f"add rule {table} peers meta l4proto tcp counter reject with tcp reset comment {self.mark}",
        ]
        for ip, port in map(Endpoint.parse, self.listeners):
            wildcard = "meta nfproto ipv4 " if ip == "0.0.0.0" else ""  # :: also accepts IPv4
            destination = wildcard if is_any(ip) else f"{_match('daddr', ip)} "
            commands.append(f"add rule {table} input {destination}tcp dport {port} jump peers")
        return " ; ".join(commands)

    def render_unit(self) -> str:
        listeners, sources = " ".join(self.listeners), " ".join(self.sources)
        return _UNIT.format(service=self.service, listeners=listeners, sources=sources, script=self.render_script())


def name_table(service: str) -> str:
    return f"eventstore-{service}"


def locate_unit(service: str) -> Path:
    """Return the unit's file. With the service's name in front, it could be that of a node."""
    return systemd.UNITS / f"firewall-{service}.service"


def render_removal(service: str) -> str:
    """Return the commands of nft that delete the table, also if there is none."""
    return f"add table inet {name_table(service)} ; delete table inet {name_table(service)}"


def parse_unit(service: str, text: str) -> Table:
    """Read the table in a unit. If that is damaged, the table has no listeners, and so differs from any planned one."""
    values = dict(line.partition("=")[::2] for line in text.splitlines())
    try:
        listeners = [str(Endpoint.parse(word)) for word in values["X-Listeners"].split()]
        return Table(service, listeners, list(map(normalise, values["X-Sources"].split())))
    except (KeyError, ValueError):
        return Table(service, [], [])


def normalise(source: str) -> str:
    """Return an address or a network in its shortest form, without the zone of IPv6, which can be any text."""
    network = ipaddress.ip_network(source)
    address = ipaddress.ip_address(network.network_address.packed)
    return str(address) if network.num_addresses == 1 else f"{address}/{network.prefixlen}"


def find_nft() -> str:
    """Return the path of nft; empty if it is not installed."""
    return shutil.which("nft", path=f"{os.environ.get('PATH', os.defpath)}:/usr/sbin:/sbin") or ""


def _match(field: str, source: str) -> str:
    return f"{'ip6' if ':' in source else 'ip'} {field} {normalise(source)}"
