# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the inventory host of each endpoint that an operator has given by its address alone.

Conditions on gossip facts, the switchover and the check of subscriptions all compare the ``host`` of an endpoint.
"""

from __future__ import annotations

import contextlib
import typing as t

from ...module_utils.cluster.gossip import expansion, query
from ...module_utils.cluster.gossip.view import Target
from ...module_utils.common.errors import GossipError
from ...module_utils.common.http.names import resolve_hosts
from ..common.inventory_variables import Reader, read_inventory
from ..common.remote.logins import HostVars

RESOLVE_S = 2.0
ADVICE = 'Write each endpoint as {address: "HOST:PORT", host: NAME}, with the name that the host has in the inventory'
_OF_SERVERS = ("eventstore_int_ip", "eventstore_ext_ip", "eventstore_advertise_host")
_LOOPBACK = ("localhost", "127.0.0.1", "::1")

Addresses = dict[str, set[str]]  # host -> its names and IP addresses


class Completed(t.NamedTuple):
    """The option ``endpoints``, and for each endpoint that still has no host of the inventory, the reason."""

    endpoints: t.Any
    unclear: t.Sequence[str] = ()


def complete(
    endpoints: t.Any, variables: t.Mapping[str, t.Any], *, asked_from: str = "", keeps_labels: bool = False
) -> Completed:
    """Give each endpoint the one host of the inventory that has its address.

    ``asked_from``: the host to which localhost refers. ``keeps_labels``: a ``host`` stays as it was given, even if the
    inventory has no such host.
    """
    hostvars = variables.get("hostvars", {})
    try:
        entries: list[t.Any] = endpoints.split(",") if isinstance(endpoints, str) else list(endpoints)
        targets = query.read_endpoints(entries, names=True)
    except (GossipError, TypeError, ValueError):
        return Completed(endpoints)  # the module says what is wrong
    unknown = [target for target in targets if not (target.host and target.host in hostvars)]
    candidates = _find_candidates(unknown, variables) if unknown else {}
    unclear = []
    for target in unknown:
        hosts = [asked_from] if asked_from and target.address.host in _LOOPBACK else candidates[target]
        if target.host and keeps_labels:
            unclear.append(f"{target.address} has the host {target.host}, which is not in the inventory")
        elif len(hosts) == 1:
            index = targets.index(target)
            entry = {"address": entries[index]} if isinstance(entries[index], str) else entries[index]
            entries[index] = {**entry, "host": hosts[0]}
        else:
            unclear.append(f"{target.address} matches {' and '.join(hosts) or 'no host of the inventory'}")
    return Completed(entries, unclear)


def _find_candidates(targets: t.Sequence[Target], variables: t.Mapping[str, t.Any]) -> dict[Target, list[str]]:
    """Return the hosts that have the address of each target. DNS is asked only where the inventory does not tell."""
    of_servers, of_hosts = _read_addresses(variables.get("hostvars", {}))
    found = {}
    for target in targets:
        names = {endpoint.host.lower() for endpoint in (target.address, target.internal) if endpoint}
        found[target] = _match(names, of_servers) or _match(names, of_hosts)
    missing = [target for target in targets if not found[target]]
    if not missing or not of_hosts:
        return found
    # An inventory can have thousands of other hosts, whose names are not worth a query each.
    near = {*variables.get("ansible_play_hosts_all", ()), *variables.get("groups", {}).get("eventstore", ())}
    near.intersection_update(of_hosts)
    names = {target.address.host for target in missing}.union(*(of_hosts[host] for host in near))
    resolved = {name: ip for name, ip in resolve_hosts(names, RESOLVE_S).items() if isinstance(ip, str)}
    for host in near:
        of_hosts[host] |= {resolved[name] for name in of_hosts[host] if name in resolved}
    resolved |= _resolve_on_hosts(missing, resolved)
    for target in missing:
        if ip := resolved.get(target.address.host):
            found[target] = _match({ip}, of_servers) or _match({ip}, of_hosts)
    return found


def _resolve_on_hosts(targets: t.Sequence[Target], resolved: t.Container[str]) -> dict[str, str]:
    """Map each name that is not ``resolved`` yet to the one IP address that a host of the cluster has for it."""
    unresolved = [target.address for target in targets if target.address.host not in resolved]
    found = expansion.look_up(unresolved, RESOLVE_S)
    return {address.host: ips[0] for address, ips in found.items() if len(ips) == 1}


def _match(names: set[str], addresses: Addresses) -> list[str]:
    return [host for host, known in addresses.items() if names & known]


def _read_addresses(hostvars: HostVars) -> tuple[Addresses, Addresses]:
    """Return the addresses that the inventory gives the servers, and those of the hosts' connections and facts."""
    of_servers: Addresses = {}
    of_hosts: Addresses = {}
    for host, reader in read_inventory(hostvars, in_task=True):
        facts = reader.get_facts()
        of_servers[host] = _read_texts(reader, _OF_SERVERS)
        of_hosts[host] = {
            host.lower(),
            *_read_texts(reader, ["ansible_host"]),
            *_read_texts(Reader(facts), ["fqdn"]),
            *facts.get("all_ipv4_addresses", ()),
        }
    return of_servers, of_hosts


def _read_texts(reader: Reader, names: t.Iterable[str]) -> set[str]:
    texts = set()
    for name in names:
        with contextlib.suppress(Exception):  # a template of any host of the inventory can raise anything
            if value := reader.read(name):
                texts.add(str(value).lower())
    return texts
