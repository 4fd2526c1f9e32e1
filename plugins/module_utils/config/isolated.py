# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The options of a node that runs without its cluster, on a copy of the data."""

from __future__ import annotations

import functools
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set

Options = dict[str, t.Any]
# Option of a port -> the variable that sets it: up to 5.x, and from 20.6 on, where the names of the options differ.
VARIABLES_UNTIL_5 = {
    "IntTcpPort": "int_tcp_port",
    "IntHttpPort": "int_http_port",
    "ExtTcpPort": "ext_tcp_port",
    "ExtHttpPort": "ext_http_port",
}

LOOPBACK = "127.0.0.1"


@functools.cache
def list_named_ports(version: str, with_tcp: bool) -> tuple[tuple[str, addresses.Port], ...]:
    """Return the options of the ports under the names that this version knows."""
    known = {option.name: None for option in option_set("database", version)}
    return tuple(addresses.find_port_options({**known, "EnableExternalTcp": with_tcp}).items())


def build_quiet_options(version: str) -> Options:
    """Return the options that disable connectors and automatic scavenges, which come with another cluster's data."""
    known = option_set("database", version).sections
    return {name: {"Enabled": False} for name in ("AutoScavenge", "Connectors") if name in known}


def build_standalone_options(version: str, free_ports: t.Iterator[int], access: Options) -> Options:
    """Return the options of a node without a cluster, which only this machine can reach.

    ``access``: from 20.6 on, its certificates, or that it has none.
    """
    found: Options = {"ClusterSize": 1, "DiscoverViaDns": False}
    if server_traits.traits(version).managers:
        found |= {"IntIp": LOOPBACK, "ExtIp": LOOPBACK}
        return {**found, **{option: next(free_ports) for option in VARIABLES_UNTIL_5}}
    for name, port in list_named_ports(version, with_tcp=False):
        found |= {port.ip: LOOPBACK, name: next(free_ports)}
    return {**found, **build_quiet_options(version), **access, "EnableAtomPubOverHttp": True}


__all__ = ["LOOPBACK", "VARIABLES_UNTIL_5", "build_quiet_options", "build_standalone_options", "list_named_ports"]
