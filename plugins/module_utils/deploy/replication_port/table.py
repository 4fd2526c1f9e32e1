# SPDX-License-Identifier: GPL-3.0-or-later
"""The nftables table that closes the replication ports, and the unit that loads it. That unit is its only record."""

from __future__ import annotations

import contextlib
import hashlib
import ipaddress
import typing as t
from pathlib import Path

from ...common.endpoint import Endpoint, is_any
from ...service.providers import nft_unit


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

    @property
    def loader(self) -> nft_unit.Loader:
        """What loads the table. No node depends on that unit."""
        description = f"Firewall for the replication ports of {self.service} (eventstore_firewall_peers)"
        record = {"Listeners": self.listeners, "Sources": self.sources}
        return nft_unit.Loader(name_unit(self.service), description, self.render_script(), record)


def name_table(service: str) -> str:
    return f"eventstore-{service}"


def name_unit(service: str) -> str:
    """With the service's name in front, the unit could be that of a node."""
    return f"firewall-{service}"


def locate_unit(service: str) -> Path:
    return nft_unit.locate(name_unit(service))


def render_removal(service: str) -> str:
    return nft_unit.render_removal(name_table(service))


def parse_unit(service: str, text: str) -> Table:
    """Read the table in a unit. If that is damaged, the table has no listeners, and so differs from any planned one."""
    listeners, sources = (nft_unit.read_record(text, key) for key in ("Listeners", "Sources"))
    if listeners is not None and sources is not None:
        with contextlib.suppress(ValueError):
            return Table(service, [str(Endpoint.parse(word)) for word in listeners], list(map(normalise, sources)))
    return Table(service, [], [])


def normalise(source: str) -> str:
    """Return an address or a network in its shortest form, without the zone of IPv6, which can be any text."""
    network = ipaddress.ip_network(source)
    address = ipaddress.ip_address(network.network_address.packed)
    return str(address) if network.num_addresses == 1 else f"{address}/{network.prefixlen}"


def _match(field: str, source: str) -> str:
    return f"{'ip6' if ':' in source else 'ip'} {field} {normalise(source)}"
