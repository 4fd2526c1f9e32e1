# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the manager's options, and checks all of them before anything is started."""

from __future__ import annotations

import ipaddress
import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import (
    addresses,
    commands,
    file_text,
    layers,
    watchdog,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import DEFAULT, Effective
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import VERSIONS, option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data
from es_manager.process import Node
from es_manager.trust import Network

ANY_IPS = ("0.0.0.0", "::")
# The newest table of options has those of all versions before.
VERSION = VERSIONS[-1]


# Option -> the least value with which a manager can work, and what to write in place of another one.
_LEAST = {
    "IntHttpPort": (1, "Write a port from 1 to 65535"),
    "ExtHttpPort": (1, "Write a port from 1 to 65535"),
    "GossipIntervalMs": (1, "Write a number of milliseconds from 1"),
    "GossipTimeoutMs": (1, "Write a number of milliseconds from 1"),
    "LogDays": (0, "Write 30, or 0 to keep all logs"),
    "WatchdogSilenceLimit": (0, "Write 60, or 0 to never kill a node"),
}


def load(arguments: t.Sequence[str], environment: t.Mapping[str, str]) -> Effective:
    """Apply the four layers; ConfigError names the option and the place."""
    table = option_set("manager", VERSION)
    name = layers.find_config_file(table, arguments)
    text = read(name, "--config") if name else None
    return layers.effective(table, file=text, file_name=name or "", environment=environment, arguments=arguments)


def check(effective: Effective) -> None:
    """Raise ConfigError for options with which the manager cannot work."""
    value = effective.value
    for name in ("IntIp", "ExtIp"):
        if value(name) in ANY_IPS:
            _refuse(effective, name, "is advertised, and other hosts cannot reach it", "Set this host's address")
    for name, (least, hint) in _LEAST.items():
        if value(name) < least:
            _refuse(effective, name, f"is less than {least}", hint)
    internal, external = endpoints(effective)
    if internal == external:
        _refuse(effective, "ExtHttpPort", f"gives {external}, on which IntHttpPort listens", "Set two different ports")
    if value("DiscoverViaDns") and not value("ClusterDns").strip():
        _refuse(effective, "ClusterDns", "is empty while DiscoverViaDns is true", "Write the cluster's DNS name")
    lease_clients(effective)


def endpoints(effective: Effective) -> tuple[Endpoint, Endpoint]:
    """The internal and the external address of the manager."""
    value = effective.value
    return Endpoint(value("IntIp"), value("IntHttpPort")), Endpoint(value("ExtIp"), value("ExtHttpPort"))


def lease_clients(effective: Effective) -> list[Network]:
    try:
        return [ipaddress.ip_network(text, strict=False) for text in effective.value("LeaseClients")]
    except ValueError as error:
        return _refuse(effective, "LeaseClients", f"is not a list of addresses: {error}", "Write IPs, or networks")


def directory(effective: Effective) -> Path:
    """Return the directory in which the manager writes: that of its log, or else that of the watchdog file."""
    return Path(effective.value("Log") or Path(effective.value("WatchdogConfig")).parent)


def nodes(effective: Effective, environment: t.Mapping[str, str]) -> tuple[list[Node], list[str]]:
    """The nodes to keep running, and warnings; ConfigError or WatchdogError for what cannot work."""
    value = effective.value
    if not value("EnableWatchdog"):
        return [], []
    name = value("WatchdogConfig")
    if not name:
        _refuse(
            effective,
            "WatchdogConfig",
            "does not name a file",
            "Set the path of a file, or EnableWatchdog: false for a relay of gossip only",
        )
    entries = watchdog.parse(read(name, "WatchdogConfig"), where=name)
    commands.require_separate_configs(entries, where=name)
    warnings = [] if entries else [f"{name} lists no node; this manager only relays gossip"]
    executable = value("NodeExecutable")
    if entries and not (os.path.isabs(executable) and os.path.isfile(executable) and os.access(executable, os.X_OK)):
        _refuse(
            effective,
            "NodeExecutable",
            "is not a program with an absolute path",
            "Set the path of the database node's program",
        )
    listed_nodes: list[Node] = []
    for entry in entries:
        where = f"{name}, line {entry.line}"
        text = read(entry.config, f"{where}, --config") if entry.config else None
        label = Path(entry.config).stem if entry.config else "node"
        if label in (node.name for node in listed_nodes):
            label = f"{label}-{entry.line}"
        node = Node(label, (executable, *entry.arguments), directory(effective) / f"{label}.out")
        node.silence_limit_s = value("WatchdogSilenceLimit")
        try:
            _read_node_options(node, entry, text, environment)
        except ConfigError as error:
            warnings.append(f"the node of {where}, will probably not start: {error}")
        if node.endpoint in endpoints(effective):
            _refuse(
                effective,
                "ExtHttpPort",
                f"clashes with the node of {where}, at {node.endpoint}",
                "Set another port for one of them",
            )
        listed_nodes.append(node)
    return listed_nodes, warnings


def _read_node_options(node: Node, entry: watchdog.Entry, text: str | None, environment: t.Mapping[str, str]) -> None:
    """Set a node's endpoint, directories and cluster size from its options.

    Its HTTP answers at the external port, also in a cluster of one.
    """
    effective = layers.effective(
        option_set("database", VERSION),
        file=text,
        file_name=entry.config or "",
        environment=environment,
        arguments=entry.arguments,
    )
    ip, port = next(iter(addresses.list_http_listeners(effective.by_name, "Ext")), endpoints(effective)[1])
    node.endpoint = Endpoint({"0.0.0.0": "127.0.0.1", "::": "::1"}.get(ip, ip), port)
    home = Path(node.command[0]).parent  # in which it works
    node.log = home / effective.value("Log") if effective.value("Log") else None
    node.data = data.list_directories(effective, home)
    node.cluster_size = effective.value("ClusterSize")


def read(name: str, option: str) -> str:
    """The text of a file; ConfigError names the option that has chosen it."""
    try:
        return file_text.read(name)
    except OSError as error:
        raise ConfigError(
            f"{name} cannot be read: {error.strerror}", where=option, hint="Check the path and its mode"
        ) from None


def _refuse(effective: Effective, name: str, problem: str, hint: str) -> t.NoReturn:
    setting = effective[name]
    where = "" if setting.source == DEFAULT else setting.source
    raise ConfigError(f"{name} ({setting.raw or 'empty'}) {problem}", where=where, hint=hint)
