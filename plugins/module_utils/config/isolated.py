# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of a node that runs without its cluster, on a copy of the data."""

from __future__ import annotations

import functools
import re
import typing as t

from ..common import server_traits
from ..common.errors import Problem
from . import addresses
from .options import option_set
from .settings import build_settings, read_settings

Options = dict[str, t.Any]
# Option of a port -> the variable that sets it: up to 5.x, and from 20.6 on, where the names of the options differ.
VARIABLES_UNTIL_5 = {
    "IntTcpPort": "int_tcp_port",
    "IntHttpPort": "int_http_port",
    "ExtTcpPort": "ext_tcp_port",
    "ExtHttpPort": "ext_http_port",
}

# With other values of these, a node rejects the index of the backup, or rewrites it.
INDEX_OPTIONS = ("maxautomergeindexlevel", "indexbitnessversion", "useindexbloomfilters", "dblogformat")
LOOPBACK = "127.0.0.1"
# Sections with which a node on a copy of the data would act on the systems of the original cluster, and how.
OUTWARD_SECTIONS = {
    "Archive": "the node would fetch the log of that cluster from its archive, and an archiver would overwrite it",
    "AutoScavenge": "the node would act on the external systems of that cluster",
    "Connectors": "the node would act on the external systems of that cluster",
}
# A runtime may not start without these, as on a host without ICU. The heap and the diagnostics of the cluster's node
# must not be shared.
_RUNTIME_VARIABLE = re.compile(
    r"(DOTNET|COMPlus|CLR|MONO|ICU|OPENSSL)_(?!GC|gc|Dbg|Diagnostic|STARTUP_HOOKS)\w+|LD_LIBRARY_PATH"
)


def select_runtime_variables(environment: t.Mapping[str, object]) -> dict[str, str]:
    """Return those variables of a node's environment that any other node on its host needs too."""
    return {name: str(value) for name, value in environment.items() if _RUNTIME_VARIABLE.fullmatch(name)}


@functools.cache
def list_named_ports(version: str, with_tcp: bool) -> tuple[tuple[str, addresses.Port], ...]:
    """Return the options of the ports under the names that this version knows."""
    known = {option.name: None for option in option_set("database", version)}
    return tuple(addresses.find_port_options({**known, "EnableExternalTcp": with_tcp}).items())


def build_quiet_options(version: str) -> Options:
    """Return the options that turn off the ``OUTWARD_SECTIONS`` of this version."""
    known = option_set("database", version).sections
    return {name: {"Enabled": False} for name in OUTWARD_SECTIONS if name in known}


def check_json_switches(
    version: str, options: Options, environment: t.Mapping[str, str], home: str
) -> t.Iterator[Problem]:
    """Report JSON files of this machine that turn on what the planned options turn off, as they can up to 25.1."""
    planned = build_settings(version, options, environment)
    effective = read_settings(version, options, environment, home=home)
    for section in OUTWARD_SECTIONS:
        switch = f"{section}.Enabled"
        if planned.is_on(switch, default=True) is False and effective.is_on(switch):
            yield Problem(
                "other-options",
                f"it turns {section} on, and {version} prefers it to the node's own file, which turns {section} off",
                f"Remove {section} there",
                effective.locate(switch),
            )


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
