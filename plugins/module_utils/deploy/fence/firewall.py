# SPDX-License-Identifier: GPL-3.0-or-later
"""The firewall rules of a fence: the commands that make them, and the listing of those that a machine has."""

from __future__ import annotations

import contextlib
import os
import shutil
import socket
import typing as t

from ...common.endpoint import Endpoint
from ...host import programs

CONNECT_S = 2.5  # a lost packet is sent again after 1 s
# Both directions: a node that finds an old one by DNS calls it, and most firewalls let the answers in.
_FLAGS = {"INPUT": "-s", "OUTPUT": "-d"}
_LISTINGS = (("iptables-save",), ("ip6tables-save",), ("nft", "list", "ruleset"))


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
