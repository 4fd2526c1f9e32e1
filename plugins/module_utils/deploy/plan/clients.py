# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""How clients reach a cluster: the protocols that a node's options enable, and the connection string."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import Plan

CONNECT = "Clients connect with"


class Access(t.NamedTuple):
    """What a node offers to clients. A TCP address is None if that port is closed.

    ``has_tls``: on the HTTP port. ``has_users``: passwords and ACLs apply.
    ``anonymous_option``: the one that would admit requests without a user; empty if they are admitted.
    """

    http: Endpoint
    plain_tcp: Endpoint | None
    tls_tcp: Endpoint | None
    has_atompub: bool = True
    has_grpc: bool = False
    has_tls: bool = False
    has_users: bool = True
    anonymous_option: str = ""


def read_access(version: str, options: addresses.Options, plugin_port: int = 0) -> Access:
    """Return what a node with these options offers. ``plugin_port``: that of the licensed TcpPlugin, if it is on."""
    every: dict[str, t.Any] = {option.name: option.default for option in option_set("database", version)}
    every.update(options)
    http = addresses.find_client_address(every)
    if not server_traits.traits(version).tls:
        plain, secure = (addresses.find_advertised_address(every, name) for name in ("ExtTcpPort", "ExtSecureTcpPort"))
        return Access(
            http,
            plain_tcp=None if every.get("DisableInsecureTCP") else plain,
            tls_tcp=secure if secure.port else None,
            anonymous_option=_name_if_off(every, "DisableFirstLevelHttpAuthorization"),
        )
    port, is_secure = plugin_port, not every.get("Insecure")
    if every.get("EnableExternalTcp"):
        own = addresses.find_advertised_address(every, "NodeTcpPort" if "NodeTcpPort" in every else "ExtTcpPort")
        port = every.get("AdvertiseTcpPortToClientAs") or own.port
    tcp = Endpoint(http.host, port) if port else None
    has_tcp_tls = is_secure and not every.get("DisableExternalTcpTls")
    return Access(
        http,
        plain_tcp=None if has_tcp_tls else tcp,
        tls_tcp=tcp if has_tcp_tls else None,
        has_atompub=bool(every["EnableAtomPubOverHttp"]),
        has_grpc=True,
        has_tls=is_secure,
        has_users=is_secure,
        anonymous_option=_name_if_off(every, "AllowAnonymousStreamAccess") if is_secure else "",
    )


def _name_if_off(options: addresses.Options, name: str) -> str:
    return "" if options.get(name, True) else name


def format_connection(nodes: t.Sequence[Access]) -> str:
    """Return the connection string for these voting nodes, without a user.

    From 20.6 on it is that of gRPC: the clients of KurrentDB take esdb:// too. Before, it is that of .NET's TCP client.
    """
    first, seeds = nodes[0], ",".join(str(node.http) for node in nodes)
    if first.has_grpc:
        return f"esdb://{seeds}?tls={str(first.has_tls).lower()}"
    return f"GossipSeeds={seeds}" if len(nodes) > 1 else format_tcp_connection(first)  # a single node has no gossip


def format_tcp_connection(node: Access, name: str = "") -> str:
    """Return the string with which .NET connects to one node, or to the DNS ``name``; empty if TCP is off."""
    tcp = node.plain_tcp or node.tls_tcp
    if not tcp:
        return ""
    tcp = Endpoint(name or tcp.host, tcp.port)
    return f"ConnectTo=tcp://{tcp}" + ("" if node.plain_tcp else f";UseSslConnection=true;TargetHost={tcp.host}")


def describe_connection(plan: Plan) -> list[str]:
    """Return the line with the clients' connection string; none for a plan without voting nodes."""
    nodes = [node["options"] for host in plan["hosts"].values() for node in host["nodes"] if node["role"] == "voting"]
    if not nodes:
        return []
    connection = format_connection([read_access(plan["version"], options) for options in nodes])
    trust = f" (they must trust the CA in {plan['tls']['ca']})" if plan["tls"] and plan["tls"].get("ca") else ""
    return [f"{CONNECT}: {connection}{trust}"]
