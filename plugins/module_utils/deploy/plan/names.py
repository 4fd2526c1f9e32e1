# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the address of a machine that the inventory only names, from what the machines report. It is never guessed."""

from __future__ import annotations

import typing as t

from ...common.errors import Problem

# The beginning of the problem of a plan without the address.
NOT_SET = "eventstore_int_ip is not set"
# A key among the variables of a host, true if its address is not from the inventory.
FOUND = "is_address_found"


class Said(t.NamedTuple):
    """A machine's own IPv4 addresses, and the address that its resolver has for the name of each machine.

    ``deployed``: the addresses that its nodes have inside the cluster.
    """

    own: t.Sequence[str]
    resolved: t.Mapping[str, str]
    deployed: t.Sequence[str] = ()


def choose(
    names: t.Mapping[str, str], said: t.Mapping[str, Said], down: t.Mapping[str, str]
) -> dict[str, str | Problem]:
    """Return the address of each host, or the problem that it is not known.

    ``names``: host -> the name by which Ansible connects; ``down``: why the hosts that are not in ``said`` are not.
    """
    resolved = {
        host: {machine.resolved[name] for machine in said.values() if name in machine.resolved}
        for host, name in names.items()
    }
    found = {host: _choose_own_address(host, said[host], resolved[host]) for host in names if host in said}
    # Names can also be those of public addresses, or of another network: the machines that answer show if they are.
    names_tell = bool(found) and all(address in resolved[host] for host, address in found.items())
    for host in names.keys() - said.keys():
        if names_tell and len(resolved[host]) == 1:
            (found[host],) = resolved[host]
        else:
            found[host] = Problem(
                "wrong-value",
                f"{NOT_SET}, {names[host]!r} is a name, and the host cannot be asked for its address: {down[host]}",
                "Set eventstore_int_ip to the host's address inside the cluster. If the cluster is deployed, the "
                "other hosts have it in GossipSeed",
                host,
            )
    return found


def _choose_own_address(host: str, said: Said, resolved: t.Container[str]) -> str | Problem:
    own = [address for address in said.own if address in said.deployed] or said.own  # a name can move, a node does not
    candidates = [address for address in own if address in resolved] or own
    if len(candidates) == 1:
        return candidates[0]
    return Problem(
        "wrong-value",
        f"{NOT_SET}, and the host name does not identify one of its IPv4 addresses: {', '.join(own) or 'it has none'}",
        "Set eventstore_int_ip of this host to the one at which the other hosts reach it",
        host,
    )
