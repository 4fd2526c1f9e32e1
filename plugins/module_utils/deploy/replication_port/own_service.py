# SPDX-License-Identifier: GPL-3.0-or-later
"""The table for a service that a user's own task defines. The task lists the peers, because it has no plan."""

from __future__ import annotations

import ipaddress
import typing as t

from ...common.errors import ServiceError
from . import changing, reading
from .table import Table, normalise

OPTION = "firewall_peers"


def close(service: str, ports: t.Sequence[str], peers: t.Sequence[str], *, check: bool) -> changing.Change:
    """Admit only ``peers`` to these replication ports. With ``any``, remove the table."""
    if "any" in map(str.lower, peers):
        return changing.remove(service, check=check)
    stored = reading.read_table(service)[0]
    # A node keeps a former port until its restart.
    in_use = reading.list_in_use(stored)
    listeners = {*ports, *in_use}
    if not listeners:  # only loopback addresses, or a dry run before the files exist
        return changing.Change(False, "", "")
    table = Table(service, sorted(listeners), sorted(set(map(normalise, peers))))
    _refuse_to_cut_off(table)
    return changing.install(table, check=check)


def _refuse_to_cut_off(table: Table) -> None:
    connected = {address for remote in reading.list_connected(table).values() for address in remote}
    unlisted = [
        each for each in sorted(connected) if not (table.admits(each) or ipaddress.ip_address(each).is_loopback)
    ]
    if unlisted:
        raise ServiceError(
            f"{', '.join(unlisted)} is connected to the replication port, and the firewall would cut it off",
            where=table.service,
            hint=f"If it belongs to the cluster, add it to {OPTION}. Otherwise stop it: it can read every event",
            codes=["unknown-peer"],
        )
