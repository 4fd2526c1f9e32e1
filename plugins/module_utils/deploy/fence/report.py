# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook promote says of the fence, and of DNS names that still lead behind it."""

from __future__ import annotations

import typing as t

from ...common.endpoint import is_ip
from ...config import addresses
from ...config.plan_types import Plan
from ...config.state_types import Fence
from . import record

_OF_NETWORK = (
    "This was NOT checked. Keep it closed, and let only the controller reach those hosts: when they return, "
    "playbook promote stops their nodes, and asks you to open it only then."
)


def summarize_fence(fence: Fence) -> str:
    """Say in one sentence what the fence is, and which machines it keeps out."""
    against = f" against {', '.join(fence['against'])}" if fence["against"] else ""
    return f"The fence{against}: {record.describe_fence(fence)}."


def warn_of_other_addresses(fence: Fence | None) -> list[str]:
    """Say what a firewall must block besides the known addresses."""
    if not fence or not fence["against"] or fence["kind"] not in (record.FIREWALL, record.NETWORK):
        return []
    warning = (
        f"The old site is only known by the addresses {', '.join(record.list_blocked(fence)) or 'in your firewall'}. "
        "A node can connect from another source address, such as a second address of its host or a NAT gateway. Block "
        "those too, or the whole network of the old site. Otherwise the sites can join, and one loses its events."
    )
    return [warning]


def advise_on_fence(fence: Fence) -> str:
    """Describe a fence, and say what the operator must do to keep it."""
    advice = {
        record.NAME: "Later runs keep the name. Never give such a certificate to one of those hosts by hand.",
        record.PORT: "The inventory must have this port, or later runs refuse. Clients need it too.",
        record.FIREWALL: "Whether the rules survive a boot was NOT checked: save them now, as with "
        "`netfilter-persistent save`.",
    }.get(fence["kind"], _OF_NETWORK)
    return f"{summarize_fence(fence)} {advice}"


def list_dns_names(plan: Plan, fence: Fence) -> list[str]:
    """List the names by which nodes and clients look for the machines inside the fence."""
    names = [plan["dns"]["name"]] if plan["dns"] else []
    for host, machine in plan["hosts"].items():
        for node in () if host in fence["against"] else machine["nodes"]:
            options = node["options"]
            names += (str(seed).rpartition(":")[0] for seed in options.get("GossipSeed", ()))
            names += (
                addresses.find_advertised_address(options, port).host for port in addresses.list_internal_ports(options)
            )
            names += filter(None, [addresses.find_client_address(options).host, options.get("ClusterDns")])
    return [name for name in dict.fromkeys(names) if not is_ip(name.strip("[]"))]


def report_old_records(fence: Fence, resolved: t.Mapping[str, t.Sequence[str] | None]) -> list[str]:
    """Name the DNS names that lead to lost machines. ``resolved``: name -> its addresses, None if it has no answer."""
    lines = []
    for name, found in resolved.items():
        old = [f"{ip} ({host})" for host, ips in fence["against"].items() for ip in ips if ip in (found or ())]
        if old:
            lines.append(
                f"DNS: {name} still leads to {', '.join(old)}. Change these records: a client that is sent there can "
                "write events that the new site never gets."
            )
        elif found is None:
            lines.append(f"DNS: {name} cannot be resolved. Check that it leads to no lost host.")
    return lines
