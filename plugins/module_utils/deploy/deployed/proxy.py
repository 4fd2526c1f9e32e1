# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds a proxy variable that would take the gossip of a node, which from 20.6 on uses the default proxy of .NET.

.NET prefers the variables in lower case. In no_proxy it knows exact names and addresses, and domains with a leading
dot, but neither subnets nor "*" (HttpEnvironmentProxy). On 26.0, the second node that restarted never joined again.
"""

from __future__ import annotations

import contextlib
import re
import shlex
import typing as t

from ...common import server_traits
from ...common.endpoint import Endpoint
from ...common.errors import EventStoreError, Playbook, Problem, Remedy
from ...common.secret import MASK
from ...config.plan_types import Plan
from ...host import programs
from ...service.providers import systemd
from ...service.units import unit_start

Variables = t.Mapping[str, str]

_NO_PROXY = ("no_proxy", "NO_PROXY")
_FOR_HTTP = ("http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY")
_FOR_HTTPS = ("https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY")
_NAMES = frozenset({*_NO_PROXY, *_FOR_HTTP, *_FOR_HTTPS})
# The variables that systemd gives to a node unless the inventory sets them, and those that it gives in any case.
_INHERITED, _OVERRIDING = "inherited", "overriding"


def read_from_systemd(service: str) -> dict[str, dict[str, str]]:
    """Return the proxy variables that a service gets from systemd and from drop-ins; empty if there are none.

    The URLs are masked, because they can have a password.
    """
    inherited = {}
    for name, value in re.findall(r"(?m)^(\w+)=(.*)$", programs.said("systemctl", "show-environment")):
        inherited[name] = value[2:-1] if value.startswith("$'") else value  # as it quotes spaces and "*"
    start, own = unit_start.read_unit(f"{service}.service"), {}
    with contextlib.suppress(EventStoreError):  # without root, ``start`` lacks these variables too
        own = systemd.read_installed_environment(service)
    overriding = dict.fromkeys(start.unknown, "")  # as after UnsetEnvironment=
    for name, value in start.environment.items():
        if name not in own:
            inherited[name] = value
        elif value != own[name]:
            overriding[name] = value
    found = {_INHERITED: _select(inherited), _OVERRIDING: _select(overriding)}
    return found if any(found.values()) else {}


def _select(variables: Variables) -> dict[str, str]:
    selected = {}
    for name in sorted(_NAMES & variables.keys()):
        selected[name] = variables[name] if name in _NO_PROXY or not variables[name] else MASK
    return selected


def check_proxy(plan: Plan, host: str, of_systemd: t.Mapping[str, Variables]) -> Problem | None:
    """Report a proxy through which the nodes of ``host`` would reach the others. The text is the same on all hosts."""
    nodes, overriding = plan["hosts"][host].get("nodes"), of_systemd.get(_OVERRIDING, {})
    variables = {**of_systemd.get(_INHERITED, {}), **nodes[0]["environment"], **overriding} if nodes else {}
    if _NAMES.isdisjoint(variables) or server_traits.traits(plan["version"]).managers:
        return None
    candidates = _FOR_HTTPS if plan["tls"] else _FOR_HTTP
    proxy = next((name for name in candidates if variables.get(name)), "")
    no_proxy = next((variables[name] for name in _NO_PROXY if name in variables), "")
    entries = [entry.strip() for entry in no_proxy.split(",") if entry.strip()]
    missing = [name for name in _list_gossip_hosts(plan) if not _is_exempt(name, entries)]
    if not proxy or set(missing) <= _list_own_addresses(plan, host):
        return None
    place = "the file that a drop-in of their units names" if "no_proxy" in overriding else "eventstore_environment"
    return Problem(
        "gossip-through-proxy",
        f"{proxy} is set for the nodes, so a node that starts would send its gossip to the proxy, and may not join the "
        "cluster. The server ignores subnets and wildcards in no_proxy",
        f"Set no_proxy to {shlex.quote(','.join([*entries, *missing]))} in {place}",
        remedies=[Remedy("Then", Playbook("site"), Playbook("rolling_restart"))],
    )


def _list_gossip_hosts(plan: Plan) -> list[str]:
    """Return the names and addresses to which nodes send gossip, as they are written in a URL."""
    hosts = [Endpoint.parse(endpoint["internal"], names=True).host for endpoint in plan["endpoints"]]
    hosts += plan["dns"]["addresses"] if plan["dns"] else []
    return list(dict.fromkeys(map(_format_for_url, hosts)))


def _list_own_addresses(plan: Plan, host: str) -> set[str]:
    """Return the names and addresses of a host that its nodes do not ask: none if it has several nodes."""
    own = [endpoint for endpoint in plan["endpoints"] if endpoint["host"] == host]
    if len(own) > 1:
        return set()
    machine = plan["hosts"][host]
    names = Endpoint.parse(own[0]["internal"], names=True).host, machine["int_ip"], machine["ext_ip"]
    return set(map(_format_for_url, names))


def _format_for_url(host: str) -> str:
    return f"[{host}]" if ":" in host else host


def _is_exempt(host: str, entries: t.Iterable[str]) -> bool:
    for entry in map(str.lower, entries):
        if entry == host.lower() or (entry.startswith(".") and f".{host.lower()}".endswith(entry)):
            return True
    return False
