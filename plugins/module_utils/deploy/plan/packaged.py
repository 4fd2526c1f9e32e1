# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe nodes that other services run, such as the vendor's package, as this collection would run them.

Names and places of the collection's own files are its own: a package deletes its directory, with the certificates in
it, when it is purged. The data, the account, the certificates and the options stay what they are.
"""

from __future__ import annotations

import posixpath
import re
import typing as t

from ...common import server_traits
from ...common.sentences import ADOPT, OWN_SERVICE
from ...config import addresses
from ...config.options import option_set
from ...config.plan_types import RunningServer
from . import on_windows

SEEDS = "GossipSeed"
# How nodes find and reach each other, which means nothing to one that is alone.
_FOR_OTHERS = ("DiscoverViaDns", "ClusterDns", "ClusterGossipPort", SEEDS, "ReplicationIp", "IntIp")
_NOTHING: t.Any = (None, "", (), [])


def is_others(server: t.Mapping[str, t.Any]) -> bool:
    """Tell whether a service that is not this collection's runs the server."""
    return bool(server.get("service"))


def get_server_version(server: t.Mapping[str, t.Any]) -> str:
    """Return the server's version as an inventory has it: nodes up to 23.10 report a fourth number."""
    return ".".join(str(server.get("version", "")).split(".")[:3])


def convert_servers_to_deployed(servers: t.Sequence[RunningServer], name: str) -> list[RunningServer]:
    """Return the servers of a machine as site would have deployed them in a cluster ``name``; ours stay unchanged."""
    others = [
        server for server in servers if is_others(server) and server_traits.is_supported(get_server_version(server))
    ]
    made = {server["config"]: _convert_to_deployed(server, name, alone=len(others) == 1) for server in others}
    return [made.get(server["config"], server) for server in servers]


def split_environment(environment: t.Mapping[str, str], release: str) -> tuple[dict[str, str], dict[str, t.Any]]:
    """Split an environment into the variables that are no options, and the options that the other variables set."""
    known, variables, options = option_set("database", release), {}, {}
    prefixes = known.traits.prefixes
    for name, text in environment.items():
        prefix = next(filter(name.startswith, prefixes), None)
        option = known.find(name[len(prefix) :].replace("_", "")) if prefix else None
        if option and not option.environment_only:
            options[option.name] = text
        else:
            variables[name] = text
    return variables, options


def _convert_to_deployed(server: RunningServer, name: str, *, alone: bool) -> RunningServer:
    release = get_server_version(server)
    traits = server_traits.traits(release)
    # Of a template such as es@2, too.
    name_of_unit = re.sub(r"[^A-Za-z0-9._-]+", "-", server["name"].removeprefix("es-"))[:40]
    node = "database" if alone or server["name"] in ("eventstore", "kurrentdb") else name_of_unit
    config = f"/etc/es-{name}/{node}.yaml"
    converted: RunningServer = {
        **server,
        "name": node,
        "config": config,
        "options": _drop_cluster_options(_add_http_port(server["options"], release)),
        "environment": split_environment(server["environment"], release)[0],
        "secrets": list_secret_names(server, release),
        "command": [f"/opt/eventstore/{release}/{traits.executable}", "--config", config],
        "unit": f"es-{name}-{node}.service",
    }
    return t.cast("RunningServer", {**converted, **on_windows.place_files(server, name, node, release)})


def _add_http_port(options: dict[str, t.Any], release: str) -> dict[str, t.Any]:
    """Add HttpPort where the options do not show their series: with default ports, 20.6 to 23.6 look like 5.x."""
    option = option_set("database", release).find("HttpPort")
    if option is None or "ExtHttpPort" not in addresses.find_port_options(options):
        return options
    return {**options, option.name: option.default}


def _drop_cluster_options(options: dict[str, t.Any]) -> dict[str, t.Any]:
    """Drop the DNS name and the replication address that a single node has by default, and does not use."""
    if not is_alone(options):
        return options
    ports = addresses.find_port_options(options)
    others, clients = next(iter(ports.values())).ip, ports[addresses.list_http_ports(options)[-1]].ip
    own = {name: value for name, value in options.items() if name not in _FOR_OTHERS}
    return {**own, others: options.get(clients, options.get(others)), "DiscoverViaDns": False}


def is_alone(options: t.Mapping[str, t.Any]) -> bool:
    """Tell whether a node with these options is a cluster of one."""
    return str(options.get("ClusterSize", 1)) == "1"


def list_secret_names(server: t.Mapping[str, t.Any], release: str) -> list[str]:
    """Return the options and variables that hold secrets, each once, whether the file or the environment has it."""
    every = server_traits.traits(server_traits.find_newest_sample(server_traits.KURRENT)).prefixes
    variables, options = split_environment(dict.fromkeys(server["secrets"], ""), release)
    return list(
        dict.fromkeys([*(name for name in server["secrets"] if not name.startswith(every)), *options, *variables])
    )


def differ(name: str, runs: t.Any, planned: t.Any, server: t.Mapping[str, t.Any]) -> bool:
    """Tell whether an option of the running node differs from the plan; seeds may name the node itself, or not."""
    if runs in _NOTHING and planned in _NOTHING:
        return False
    if name in server.get("real", {}) and is_same_place(name, str(planned), server):
        return False
    if name in _FOR_OTHERS and is_others(server) and is_alone(server["options"]):
        return False
    if name != SEEDS or not isinstance(runs, list) or not isinstance(planned, list):
        return bool(runs != planned)
    ports = addresses.find_port_options(server["options"])
    own = {str(server["options"].get(port.ip)) for port in ports.values()}
    return _drop_own_seeds(runs, own) != _drop_own_seeds(planned, own)


def is_same_place(name: str, planned: str, server: t.Mapping[str, t.Any]) -> bool:
    """Tell whether a planned directory is the node's Db, Index or Log, by the name that it uses or behind a link."""
    known = (server["options"].get(name), server.get("real", {}).get(name))
    return posixpath.normpath(planned) in [posixpath.normpath(str(path)) for path in known if path]


def list_settings_left_behind(server: t.Mapping[str, t.Any]) -> list[str]:
    """Return a line, with its remedy, for each setting of the node's unit that an inventory cannot express."""
    if server.get("shared"):  # the variables and the directives are those of cron, or of a supervisor
        return [f"{server['shared']}. {OWN_SERVICE}. {ADOPT}"]
    unit, lines = server["unit"], list(on_windows.list_left_behind(server))
    if server.get("variables"):
        lines.append(
            f"{unit} sets {', '.join(server['variables'])}. Write their values into eventstore_environment, secrets "
            "encrypted by ansible-vault encrypt_string"
        )
    if server.get("directives"):
        lines.append(
            f"{unit} has {', '.join(server['directives'])}. Put what you need into a drop-in of the new service"
        )
    return lines


def _drop_own_seeds(seeds: t.Iterable[str], own: t.Container[str]) -> set[str]:
    return {str(seed) for seed in seeds if str(seed).rpartition(":")[0] not in own}


def is_default(name: str, value: t.Any, release: str) -> bool:
    """Tell whether the value is the default of the option in this version."""
    option = option_set("database", release).find(name)
    return option is not None and (option.default == value or str(option.default) == str(value))
