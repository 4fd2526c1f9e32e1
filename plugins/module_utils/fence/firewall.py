# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The firewall rules of a fence: the commands that make them, and whether a machine has them."""

from __future__ import annotations

import contextlib
import ipaddress
import os
import re
import shutil
import socket
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.host import programs

CONNECT_S = 2.5  # a lost packet is sent again after 1 s
# Both directions: a node that finds an old one by DNS calls it, and most firewalls let the answers in.
_FLAGS = {"INPUT": "-s", "OUTPUT": "-d"}
_LISTINGS = (("iptables-save",), ("ip6tables-save",), ("nft", "list", "ruleset"))
# Only rules without further conditions count. Chains can have names such as ufw-user-input and filter_IN_public.
_IPTABLES = re.compile(r'-A (\S+) -([sd]) (\S+) (?:-m comment --comment (?:"[^"]*"|\S+) )?-j (?:DROP|REJECT)\b.*')
_NFT = re.compile(r"ip6? ([sd])addr (\{[^}]*\}|\S+) (?:counter packets \d+ bytes \d+ )?(?:drop|reject)\b.*")
_CHAINS = {"s": re.compile(r"(?i)input|_in_"), "d": re.compile(r"(?i)output|_out_")}


def build_commands(addresses: t.Collection[str], *, add: bool) -> str:
    """Return a command line that adds or removes the rules against these addresses."""
    commands = []
    for program, is_v6 in (("iptables", False), ("ip6tables", True)):
        listed = ",".join(address for address in addresses if (":" in address) == is_v6)
        for chain, flag in _FLAGS.items() if listed else ():
            commands.append(f"{program} {'-I' if add else '-D'} {chain} {flag} {listed} -j DROP")
    return "; ".join(commands)


def read_rules() -> str:
    """Return the rules of this machine, as far as its programs show them to this account."""
    path = os.pathsep.join([os.environ.get("PATH", os.defpath), "/usr/sbin", "/sbin"])
    found = ((shutil.which(name, path=path), arguments) for name, *arguments in _LISTINGS)
    return "\n".join(programs.said(program, *arguments) for program, arguments in found if program)


def is_reached(address: str) -> bool:
    """Tell whether this machine can connect to a node that runs: a firewall can also answer with a reset."""
    with contextlib.suppress(OSError), socket.create_connection(Endpoint.parse(address, names=True), CONNECT_S):
        return True
    return False


def count_directions(rules: str, address: str) -> int:
    """Return in how many of the two directions the rules drop all packets of an address."""
    return len({side for side, networks in _parse_rules(rules) if any(_covers(each, address) for each in networks)})


def _parse_rules(rules: str) -> t.Iterator[tuple[str, list[str]]]:
    """Yield s or d, for source or destination, and the networks of each rule that drops this machine's packets."""
    chain = ""
    for line in map(str.strip, rules.splitlines()):
        if line.startswith("chain "):
            chain = line.split()[1]
        elif (found := _IPTABLES.fullmatch(line)) and _CHAINS[found[2]].search(found[1]):
            yield found[2], [found[3]]
        elif (found := _NFT.fullmatch(line)) and _CHAINS[found[1]].search(chain):
            yield found[1], found[2].strip("{} ").split(", ")


def _covers(network: str, address: str) -> bool:
    with contextlib.suppress(ValueError):  # a named set or a range, whose addresses are not known here
        return ipaddress.ip_address(address) in ipaddress.ip_network(network, strict=False)
    return False


__all__ = ["build_commands", "count_directions", "is_reached", "read_rules"]
