# SPDX-License-Identifier: GPL-3.0-or-later
"""The table for a service that a user's own task defines. The task lists the peers, because it has no plan."""

from __future__ import annotations

import ipaddress
import typing as t

from ...common.endpoint import Endpoint, is_any, is_ip
from ...common.errors import ServiceError
from . import changing, reading
from .table import Table, normalise

OPTION = "firewall_peers"
_CODE = "unknown-peer"


def close(
    service: str, ports: t.Sequence[str], peers: t.Sequence[str], seeds: t.Sequence[str], *, check: bool
) -> changing.Change:
    """Admit only ``peers`` to these replication ports. With ``any``, remove the table.

    ``seeds``: the servers with which the service gossips, as IP:PORT; empty if they are not known.
    """
    if "any" in map(str.lower, peers):
        return changing.remove(service, check=check)
    stored = reading.read_table(service)[0]
    # A node keeps a former port until its restart.
    in_use = reading.list_in_use(stored)
    listeners = {*ports, *in_use}
    if not listeners:  # only loopback addresses, or a dry run before the files exist
        return changing.Change(False, "", "")
    table = Table(service, sorted(listeners), sorted(set(map(normalise, peers))))
    require_listed(service, peers, [*ports, *seeds], reading.list_own_addresses(seeds))
    kept = _list_former_peers(table, stored)
    if in_use and not seeds:  # nothing shows that the list has all hosts
        kept += filter(is_ip, stored.sources)
    return changing.install(table._replace(sources=sorted({*table.sources, *kept})), check=check)


def require_listed(
    service: str, peers: t.Sequence[str], endpoints: t.Sequence[str], addresses: t.Sequence[str] = ()
) -> None:
    """Refuse a list that lacks a host of the cluster. On a follower, that would show only after it was elected."""
    if "any" in map(str.lower, peers):
        return
    table, members = Table(service, [], list(peers)), [Endpoint.parse(text, names=True).host for text in endpoints]
    if unlisted := _select_unlisted(table, [*members, *addresses]):
        raise ServiceError(
            f"{OPTION} lacks {', '.join(unlisted)}, which the configuration shows to be in the cluster",
            where=table.service,
            hint="Nothing was changed. List all hosts of the cluster, also those outside --limit or the present batch",
            codes=[_CODE],
        )


def _list_former_peers(table: Table, stored: Table) -> list[str]:
    """List the hosts that have left the list, and stay admitted while they are connected. Refuse any other."""
    connected = [address for remote in reading.list_connected(table).values() for address in remote]
    unlisted = _select_unlisted(table, connected)
    if strangers := [address for address in unlisted if address not in stored.sources]:  # a network names no peer
        raise ServiceError(
            f"{', '.join(strangers)} is connected to the replication port, and the firewall would cut it off",
            where=table.service,
            hint=f"If it belongs to the cluster, add it to {OPTION}. Otherwise stop it: it can read every event",
            codes=[_CODE],
        )
    return unlisted


def _select_unlisted(table: Table, addresses: t.Iterable[str]) -> list[str]:
    remote = {
        each for each in addresses if is_ip(each) and not (is_any(each) or ipaddress.ip_address(each).is_loopback)
    }
    return sorted(each for each in remote if not table.admits(each))
