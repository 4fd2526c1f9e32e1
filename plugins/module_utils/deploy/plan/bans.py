# SPDX-License-Identifier: GPL-3.0-or-later
"""Combines what the hosts have recorded about banned addresses, and whether each ban is in force. No I/O."""

from __future__ import annotations

import typing as t

from ...common.endpoint import is_ip
from ...service.providers import shut_out

if t.TYPE_CHECKING:
    from ...config.state_types import HostState, HostStates


def collect_changes(looks: HostStates) -> dict[str, int]:
    """Return the latest decision on each address that any host knows."""
    records: list[t.Mapping[str, int]] = []
    for record in filter(None, (look.get("deployed") for look in looks.values())):
        records += [dict.fromkeys(record.get("shut_out", ()), 1), record.get("ban_changes", {})]
    merged = shut_out.merge(records)
    return {address: count for address, count in merged.items() if is_ip(address)}


def list_passing(look: HostState, banned: t.Iterable[str]) -> list[str]:
    """List the banned addresses that reach the nodes of a host. One without a service gets its bans with it."""
    record = look.get("deployed")
    if not record or not any(node["is_ours"] and node["service"] for node in record["nodes"]):
        return []
    in_force = set(record.get("shut_out", ())).difference(record.get("not_shut_out", ()))
    return [address for address in banned if address not in in_force]


def map_bans(looks: HostStates) -> dict[str, bool]:
    """Map each banned address to whether its ban is in force on all inspected hosts."""
    banned = shut_out.list_banned(collect_changes(looks))
    passing = {address for look in looks.values() for address in list_passing(look, banned)}
    return {address: address not in passing for address in banned}
