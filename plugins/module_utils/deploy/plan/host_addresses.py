# SPDX-License-Identifier: GPL-3.0-or-later
"""The addresses under which the other nodes know a planned host."""

from __future__ import annotations

from ...common.endpoint import is_any, is_ip
from ...config import addresses
from ...config.plan_types import Plan


def list_machine_addresses(plan: Plan, host: str) -> list[str]:
    """List the IP addresses that the plan has for a machine."""
    machine = plan["hosts"][host]
    found = [machine["int_ip"], machine["ext_ip"]]
    for node in machine["nodes"]:
        options = node["options"] or {}
        found += (
            addresses.find_advertised_address(options, port).host for port in addresses.list_internal_ports(options)
        )
    return [address for address in dict.fromkeys(map(str, found)) if is_ip(address) and not is_any(address)]
