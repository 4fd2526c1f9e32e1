# SPDX-License-Identifier: GPL-3.0-or-later
"""The role and the address that a server has in its cluster, from its planned or its deployed options."""

from __future__ import annotations

from ...common import server_traits
from ...config import addresses
from ...config.plan_types import Options


def find_role(options: Options) -> str:
    """Return the role of a database node with these options."""
    if options.get("Archiver"):
        return "archiver"
    return "read_only" if options.get("ReadOnlyReplica") else "voting"


def locate_endpoint(options: Options, version: str) -> tuple[str, str]:
    """Return the address at which a server with these options is queried, and that under which gossip lists it."""
    traits = server_traits.traits(version)
    lists_clients = traits.one_http_port and traits.gossip == "httpEndPointIp"
    # A node that does not gossip outside answers 404 there.
    is_asked_outside = options.get("GossipOnExt", True) or addresses.is_old_single_node(options)
    port = addresses.list_http_ports(options)[-1 if is_asked_outside else 0]
    internal = addresses.find_gossip_address(options, lists_clients=lists_clients)
    return str(addresses.choose_query_address(options, port)), str(internal)
