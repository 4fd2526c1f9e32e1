# SPDX-License-Identifier: GPL-3.0-or-later
"""The two rules that a machine needs in the firewall of Windows, and what the firewall says about them.

The rules name ports and no program: up to 5.x http.sys holds the HTTP ports, and each version has another path.
"""

from __future__ import annotations

import contextlib
import ipaddress
import ntpath
import typing as t

from ..host.windows import network
from . import addresses

ANY = "Any"
# Enabled, Direction, Action, Profile and Protocol of a rule that ``script.set_firewall_rule`` has written.
ALLOWS = "True Inbound Allow Any TCP"


class Rule(t.NamedTuple):
    """A rule of the firewall. ``sources``: the addresses and networks that may connect, or ANY."""

    ports: frozenset[str]
    sources: frozenset[str]
    settings: str = ALLOWS

    def __str__(self) -> str:
        return f"{self.settings}, ports {', '.join(sorted(self.ports))}, from {', '.join(sorted(self.sources))}"


def name_rules(prefix: str) -> tuple[str, str]:
    """Return the names of the rule for the other machines, and of the rule for clients."""
    return f"{prefix}-peers", f"{prefix}-clients"


def plan_rules(
    prefix: str, servers: t.Iterable[t.Mapping[str, t.Any]], peers: t.Iterable[str], clients: t.Iterable[str]
) -> dict[str, Rule]:
    """Return the rules for servers with these options. Peers reach all ports: they forward requests to the leader."""
    ports = [(name, str(number)) for options in servers for name, _ip, number in addresses.list_listeners(options)]
    external = [number for name, number in ports if not name.startswith(("Int", "Replication"))]
    for_peers, for_clients = name_rules(prefix)
    rules = {
        for_peers: Rule(frozenset(number for _name, number in ports), _normalize_sources(peers)),
        for_clients: Rule(frozenset(external), _normalize_sources(clients)),
    }
    # Windows would take an empty list for all ports, or for all addresses.
    return {name: rule for name, rule in rules.items() if rule.ports and rule.sources}


def read_rules(rows: t.Iterable[t.Sequence[str]]) -> dict[str, Rule]:
    """Parse the answer of ``script.list_firewall_rules``. The names are in lower case, as Windows ignores it."""
    return {
        name.lower(): Rule(frozenset(ports.split(",")), _normalize_sources(sources.split(",")), settings)
        for name, settings, ports, sources in rows
    }


def _normalize_sources(sources: t.Iterable[str]) -> frozenset[str]:
    """Spell each address and network in one way: Windows answers 10.0.0.0/255.0.0.0 for 10.0.0.0/8."""
    found = set()
    for source in sources:
        spelled = ANY if source.lower() == ANY.lower() else source
        with contextlib.suppress(ValueError):  # a range or a keyword, in a rule that someone has changed
            network = ipaddress.ip_network(source, strict=False)
            spelled = ANY if not network.prefixlen else str(network[0] if network.num_addresses == 1 else network)
        found.add(spelled)
    return frozenset({ANY} if ANY in found else found)


def find_blocking_profiles(rows: t.Iterable[t.Sequence[str]]) -> dict[str, bool]:
    """Map each profile that blocks connections without a rule to whether group policy lets local rules count."""
    return {
        name: local != "False" for name, enabled, inbound, local in rows if enabled == "True" and inbound != "Allow"
    }


def find_closed_ports(ports: t.Iterable[int], rows: t.Iterable[t.Sequence[str]]) -> list[int]:
    """Return the TCP ports that no rule of ``script.list_firewall_openings`` can open to a server, for any sender."""
    programs = {name.lower() for name in (ANY, "System", network.MANAGER_PROGRAM, *network.NODE_PROGRAMS)}
    closed = set(ports)
    for protocol, listed, package, program in rows:
        if protocol not in ("TCP", "6", ANY) or package not in ("", ANY):
            continue
        if ntpath.basename(program).lower() not in programs:  # System is http.sys, among others
            continue
        for text in listed.split(","):
            first, _dash, last = ("0-65535" if text == ANY else text).partition("-")
            if first.isdecimal() and (last or first).isdecimal():  # else a keyword, such as RPC
                closed = {port for port in closed if not int(first) <= port <= int(last or first)}
    return sorted(closed)
