# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the servers to ask about the cluster, in the configuration file of a manager or a node on this machine."""

from __future__ import annotations

import contextlib
import os
import typing as t
from dataclasses import dataclass
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import machines, view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import is_ip
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep, tls
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses, effective, watchdog
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data, server_start
from es_manager import options

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import Effective

_OF_MANAGERS = ("EnableWatchdog", "WatchdogConfig")


@dataclass(frozen=True)
class Contacts:
    """The servers to ask, as entries of ``endpoints``. ``ca``: the path of the CAs, "" for plain HTTP.

    ``data``: the directories of the nodes on this machine.
    """

    known: list[machines.Entry]
    cluster_size: int | None = None
    ca: str = ""
    data: tuple[Path, ...] = ()

    def sweeper(self) -> sweep.Sweeper:
        """Return a sweeper that uses TLS if there is a CA, and plain HTTP otherwise."""
        return sweep.Sweeper(sweep.Access(tls.build_context_from_path(self.ca)) if self.ca else None)


def read(path: str, timeout_s: float) -> Contacts:
    """Return the server with this file, a manager's nodes, and their seeds; ConfigError if the file is no server's."""
    manager = _load_settings(path, "manager")
    if any(manager[name].source != effective.DEFAULT for name in _OF_MANAGERS):
        nodes = [_load_settings(server.config or "", "database", server.arguments) for server in listed(manager)]
        managers = [manager] if manager.value("IntHttpPort") else []  # else it is an exporter
    else:
        managers, nodes = [], [_load_settings(path, "database")]
    entries = [entry(node, view.DATABASE) for node in nodes] + [entry(server, view.MANAGER) for server in managers]
    entries += [other for server in managers or nodes for other in _find_others(server, managers, timeout_s)]
    known = {server["address"]: server for server in reversed(entries)}
    size = max((node.value("ClusterSize") for node in nodes), default=None)
    directories = {path for node in nodes for path in data.list_directories(node)}
    return Contacts(list(reversed(known.values())), size, _find_ca_path(nodes), tuple(sorted(directories)))


def listed(manager: Effective) -> list[watchdog.Entry]:
    """Return the nodes in a manager's watchdog file."""
    path = manager.value("WatchdogConfig")
    return watchdog.parse(options.read(path, "WatchdogConfig"), where=path) if path else []


def _load_settings(path: str, kind: str, arguments: t.Sequence[str] = ()) -> Effective:
    options.read(path, "--config")  # says why it cannot be read
    found = server_start.Start(list(arguments)).guess_options(path, kind)
    if found is None:
        raise ConfigError(f"{path} is no configuration with which a server starts", where="--config")
    return found


def entry(server: Effective, kind: str) -> machines.Entry:
    """Return the entry of a server, with its internal address, which the other servers use too."""
    values = server.by_name
    port = addresses.list_http_ports(values)[0]
    name = addresses.find_advertised_address(values, port).host
    if server.options.traits.cluster_dns_in_certificates and values["DiscoverViaDns"] and is_ip(name):
        name = tls.join_server_names({"server_name": name, "cluster_dns": values["ClusterDns"]})
    return {"address": str(addresses.choose_query_address(values, port)), "kind": kind, "server_name": name}


def _find_others(server: Effective, managers: t.Sequence[Effective], timeout_s: float) -> list[machines.Entry]:
    """Return the server's seeds, or the addresses of its DNS name. Those of a manager are managers."""
    if not server.value("DiscoverViaDns"):
        names = [str(seed) for seed in server.value("GossipSeed")]
    else:
        names = [f"{server.value('ClusterDns')}:{server.value('ClusterGossipPort')}"]
    nameservers = os.environ.get("EVENTSTORE_NAMESERVERS", "")
    # Without the others, this machine's servers list them.
    with contextlib.suppress(GossipError):
        return machines.resolve_endpoint_entries(
            names,
            view.MANAGER if managers else "",
            nameservers=[*filter(None, nameservers.split(","))],
            timeout_s=timeout_s,
        )
    return []


def _find_ca_path(nodes: t.Sequence[Effective]) -> str:
    over_tls = [node for node in nodes if node.options.traits.tls and not node.value("Insecure")]
    return str(over_tls[0].value("TrustedRootCertificatesPath") or "") if over_tls else ""
