# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Nodes that services of others run, such as the vendor's package, as this collection would run the same ones.

Names and places of the collection's own files are its own: a package deletes its directory, with the certificates in
it, when it is purged. The data, the account, the certificates and the options stay what they are.
"""

from __future__ import annotations

import posixpath
import re
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import RunningServer

SEEDS = "GossipSeed"
# How nodes find and reach each other, which means nothing to one that is alone.
_FOR_OTHERS = ("DiscoverViaDns", "ClusterDns", "ClusterGossipPort", SEEDS, "ReplicationIp", "IntIp")
_NOTHING: t.Any = (None, "", (), [])


def is_others(server: t.Mapping[str, t.Any]) -> bool:
    return bool(server.get("service"))


def version(server: t.Mapping[str, t.Any]) -> str:
    """As an inventory has it: nodes up to 23.10 say a fourth number."""
    return ".".join(str(server.get("version", "")).split(".")[:3])


def as_deployed(servers: t.Sequence[RunningServer], name: str) -> list[RunningServer]:
    """The servers of one machine as site would have deployed them in a cluster ``name``; own ones stay as they are."""
    others = [server for server in servers if is_others(server) and server_traits.is_supported(version(server))]
    made = {server["config"]: _deployed(server, name, alone=len(others) == 1) for server in others}
    return [made.get(server["config"], server) for server in servers]


def parted_environment(environment: t.Mapping[str, str], said: str) -> tuple[dict[str, str], dict[str, t.Any]]:
    """(variables that are no options, options that the others set)."""
    known, variables, found = option_set("database", said), {}, {}
    prefixes = known.traits.prefixes
    for name, text in environment.items():
        prefix = next(filter(name.startswith, prefixes), None)
        option = known.find(name[len(prefix) :].replace("_", "")) if prefix else None
        if option and not option.environment_only:
            found[option.name] = text
        else:
            variables[name] = text
    return variables, found


def _deployed(server: RunningServer, name: str, *, alone: bool) -> RunningServer:
    said = version(server)
    traits = server_traits.traits(said)
    # Of a template such as es@2, too.
    name_of_unit = re.sub(r"[^A-Za-z0-9._-]+", "-", server["name"].removeprefix("es-"))[:40]
    node = "database" if alone or server["name"] in ("eventstore", "kurrentdb") else name_of_unit
    config = f"/etc/es-{name}/{node}.yaml"
    return {
        **server,
        "name": node,
        "config": config,
        "options": _settled(_with_http_port(server["options"], said)),
        "environment": parted_environment(server["environment"], said)[0],
        "secrets": secrets(server, said),
        "command": [f"/opt/eventstore/{said}/{traits.executable}", "--config", config],
        "unit": f"es-{name}-{node}.service",
    }


def _with_http_port(found: dict[str, t.Any], said: str) -> dict[str, t.Any]:
    """Options that tell their series: with default ports, those of 20.6 to 23.6 look like those of 5.x."""
    option = option_set("database", said).find("HttpPort")
    if option is None or "ExtHttpPort" not in addresses.ports(found):
        return found
    return {**found, option.name: option.default}


def _settled(found: dict[str, t.Any]) -> dict[str, t.Any]:
    """Those of a node that is alone without a DNS name and an address for others, which it has by default."""
    if not _is_alone(found):
        return found
    ports = addresses.ports(found)
    others, clients = next(iter(ports.values())).ip, ports[addresses.http_ports(found)[-1]].ip
    own = {name: value for name, value in found.items() if name not in _FOR_OTHERS}
    return {**own, others: found.get(clients, found.get(others)), "DiscoverViaDns": False}


def _is_alone(found: t.Mapping[str, t.Any]) -> bool:
    return str(found.get("ClusterSize", 1)) == "1"


def secrets(server: t.Mapping[str, t.Any], said: str) -> list[str]:
    """The options and other variables that hold secrets, each once, whether the file or the environment has it."""
    every = server_traits.traits(server_traits.newest(server_traits.KURRENT)).prefixes
    variables, found = parted_environment(dict.fromkeys(server["secrets"], ""), said)
    return list(
        dict.fromkeys([*(name for name in server["secrets"] if not name.startswith(every)), *found, *variables])
    )


def differ(name: str, runs: t.Any, planned: t.Any, server: t.Mapping[str, t.Any]) -> bool:
    """Whether an option of the running node is another one than planned; seeds may name the node itself, or not."""
    if runs in _NOTHING and planned in _NOTHING:
        return False
    if name in server.get("real", {}) and is_same_place(name, str(planned), server):
        return False
    if name in _FOR_OTHERS and is_others(server) and _is_alone(server["options"]):
        return False
    if name != SEEDS or not isinstance(runs, list) or not isinstance(planned, list):
        return bool(runs != planned)
    ports = addresses.ports(server["options"])
    own = {str(server["options"].get(port.ip)) for port in ports.values()}
    return _others(runs, own) != _others(planned, own)


def is_same_place(name: str, planned: str, server: t.Mapping[str, t.Any]) -> bool:
    """Whether a planned directory is the node's Db, Index or Log, by the name that it uses or behind a link."""
    known = (server["options"].get(name), server.get("real", {}).get(name))
    return posixpath.normpath(planned) in [posixpath.normpath(str(path)) for path in known if path]


def left_behind(server: t.Mapping[str, t.Any]) -> list[str]:
    """What an inventory cannot say of the unit that runs a node, and what to do about each."""
    unit, found = server["unit"], []
    if server.get("variables"):
        found.append(
            f"{unit} sets {', '.join(server['variables'])}. Write their values into eventstore_environment, secrets "
            "encrypted by ansible-vault encrypt_string"
        )
    if server.get("directives"):
        found.append(
            f"{unit} has {', '.join(server['directives'])}. Put what you need into a drop-in of the new service"
        )
    return found


def _others(seeds: t.Iterable[str], own: t.Container[str]) -> set[str]:
    return {str(seed) for seed in seeds if str(seed).rpartition(":")[0] not in own}


def is_default(name: str, value: t.Any, said: str) -> bool:
    """Whether a node without the option does the same."""
    option = option_set("database", said).find(name)
    return option is not None and (option.default == value or str(option.default) == str(value))


__all__ = [
    "as_deployed",
    "differ",
    "is_default",
    "is_others",
    "is_same_place",
    "left_behind",
    "parted_environment",
    "secrets",
    "version",
]
