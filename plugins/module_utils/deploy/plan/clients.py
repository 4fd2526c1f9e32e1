# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""How clients reach a planned cluster."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses
from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import Plan


def describe_connection(plan: Plan) -> list[str]:
    """Return the line with the clients' connection string, without a user; none for a plan without voting nodes.

    From 20.6 on it is that of gRPC: the clients of KurrentDB take esdb:// too. Before, it is that of .NET's TCP client.
    """
    nodes = [node["options"] for host in plan["hosts"].values() for node in host["nodes"] if node["role"] == "voting"]
    if not nodes:
        return []
    seeds = ",".join(str(addresses.find_client_address(options)) for options in nodes)
    if not server_traits.traits(plan["version"]).tls:
        return [f"Clients connect with: GossipSeeds={seeds}"]
    if not plan["tls"]:
        return [f"Clients connect with: esdb://{seeds}?tls=false"]
    trust = f" (they must trust the CA in {plan['tls']['ca']})" if plan["tls"].get("ca") else ""
    return [f"Clients connect with: esdb://{seeds}?tls=true{trust}"]
