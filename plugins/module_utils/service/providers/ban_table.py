# SPDX-License-Identifier: GPL-3.0-or-later
"""The nftables table that keeps banned addresses from the cluster's ports, where IPAddressDeny has no effect."""

from __future__ import annotations

import hashlib
import typing as t

from ...common.endpoint import is_ip
from ...host.files import notes
from . import nft_unit


class BanTable(t.NamedTuple):
    """Refuses the connections from the ``addresses`` to these ``ports`` here, and from here to those ports there."""

    service: str
    addresses: list[str]
    ports: list[int]

    @property
    def _mark(self) -> str:
        """The comment by which the rules are recognised in the kernel."""
        return "es" + hashlib.sha256(f"{self.addresses} {self.ports}".encode()).hexdigest()[:16]

    @property
    def loader(self) -> nft_unit.Loader:
        name, ports = _name(self.service), list(map(str, self.ports))
        commands = [nft_unit.render_removal(name), f"add table inet {name}"]
        verdict = f"counter reject with tcp reset comment {self._mark}"
        # Also outwards: a node would believe the answers to its own gossip, and could follow a banned leader.
        for hook, field in (("input", "saddr"), ("output", "daddr")):
            commands.append(f"add chain inet {name} {hook} {{ type filter hook {hook} priority 0 ; }}")
            for address in self.addresses:
                match = f"{'ip6' if ':' in address else 'ip'} {field} {address} tcp dport {{ {', '.join(ports)} }}"
                commands.append(f"add rule inet {name} {hook} {match} {verdict}")
        return nft_unit.Loader(
            name,
            f"Ban of the hosts that were replaced in the cluster of {self.service}",
            " ; ".join(commands),
            {"Addresses": self.addresses, "Ports": ports},
            before=f"network.target {self.service}.service",
        )

    def is_in_force(self) -> bool:
        """Tell whether the kernel has the rules, and gets them again at boot."""
        if not self.loader.runs_at_boot(read_text(self.service)):
            return False
        return nft_unit.list_rules(_name(self.service)).count(self._mark) == 2 * len(self.addresses)


def read_text(service: str) -> str:
    """Return the unit that loads the table; empty if the service has none."""
    return notes.read_if_exists(nft_unit.locate(_name(service))) or ""


def read(service: str) -> BanTable:
    text = read_text(service)
    addresses, ports = (nft_unit.read_record(text, key) or [] for key in ("Addresses", "Ports"))
    return BanTable(service, list(filter(is_ip, addresses)), [int(port) for port in ports if port.isdecimal()])


def remove(service: str) -> None:
    if read_text(service):
        nft_unit.remove(_name(service), _name(service))


def _name(service: str) -> str:
    """Name the table and its unit."""
    return f"ban-{service}"
