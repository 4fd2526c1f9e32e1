# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``endpoints``, and one query of all of them."""

from __future__ import annotations

import ssl
import typing as t

from ...common.endpoint import Endpoint, is_ip, is_name
from ...common.errors import GossipError
from ...common.http import sweep, tls
from . import view


def _build_server_options(ca: str, *, required: bool) -> dict[str, dict[str, t.Any]]:
    """Build the argument spec for a cluster's servers. ``ca``: that option's type; machines get PEM, not a path."""
    return {
        "endpoints": {"type": "list", "elements": "raw", "required": required},
        "cluster_size": {"type": "int"},
        "tls": {"type": "dict", "options": {"ca": {"type": ca, "required": True}}},
    }


# The option ``cluster`` of modules that ask all servers of one.
CLUSTER: dict[str, t.Any] = {
    "type": "dict",
    "required": True,
    "options": {"name": {"type": "str", "required": True}, **_build_server_options("str", required=True)},
}

# The options of modules that take the servers also one by one, and the rules for them.
PARTS: dict[str, dict[str, t.Any]] = {
    "cluster": {**CLUSTER, "required": False},
    **_build_server_options("path", required=False),
}
RULES: dict[str, t.Any] = {
    "required_one_of": [("cluster", "endpoints")],
    "mutually_exclusive": [("cluster", part) for part in ("endpoints", "cluster_size", "tls")],
}


def expand_cluster_option(params: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return a module's parameters, with ``endpoints``, ``cluster_size`` and ``tls`` taken from ``cluster``."""
    given = params.get("cluster") or {}
    return {**params, **{name: value for name, value in given.items() if name in PARTS}}


def ask(targets: t.Sequence[view.Target], timeout_s: float, sweeper: sweep.Sweeper | None = None) -> list[view.View]:
    """Make one sweep: get /gossip from all targets, and /info from all that are not known to be managers."""
    informed = [target for target in targets if target.kind != view.MANAGER]
    sweeper = sweeper or sweep.Sweeper()
    requests = [*_list_requests(targets, "/gossip"), *_list_requests(informed, "/info")]
    results = sweeper.sweep(requests, timeout_s=timeout_s)
    gossips, infos = dict(zip(targets, results)), dict(zip(informed, results[len(targets) :]))
    # A node can open its port between its two requests. Only its gossip tells whether it votes.
    if opened := [target for target in informed if gossips[target].error == sweep.REFUSED and infos[target].status]:
        gossips.update(zip(opened, sweeper.sweep(_list_requests(opened, "/gossip"), timeout_s=timeout_s)))
    return [view.read(target, gossips[target], infos.get(target)) for target in targets]


def _list_requests(targets: t.Sequence[view.Target], path: str) -> list[sweep.Request]:
    return [sweep.Request(target.address, path, target.server_name) for target in targets]


def read_endpoints(entries: t.Sequence[t.Any], *, names: bool = False) -> list[view.Target]:
    """Read the option ``endpoints``; GossipError names the entry that is wrong.

    ``names``: hosts may be names, as servers from 20.x on have them.
    """
    if not entries:
        raise GossipError("expected at least one endpoint, got none", where="endpoints")
    targets = [
        _read_endpoint(entry, f"endpoints, entry {number}", names) for number, entry in enumerate(entries, start=1)
    ]
    seen: dict[Endpoint, int] = {}
    for number, target in enumerate(targets, start=1):
        first = seen.setdefault(target.address, number)
        if first != number:
            raise GossipError(
                f"entries {first} and {number} are both {target.address}",
                where="endpoints",
                hint="List each endpoint once: a node that is counted twice could look like a quorum",
            )
    return targets


def _read_endpoint(entry: t.Any, where: str, names: bool) -> view.Target:
    if isinstance(entry, str):
        return view.Target(_read_address(entry, where, names))
    known = ("name", "host", "kind", "address", "internal", "server_name", "cluster_dns", "cluster_size")
    if not isinstance(entry, t.Mapping) or "address" not in entry or not set(entry) <= set(known):
        raise GossipError(
            f"expected {'HOST' if names else 'IP'}:PORT, or address with any of {', '.join(known)}, got {entry!r}",
            where=where,
        )
    kind = entry.get("kind") or ""
    if kind not in ("", view.DATABASE, view.MANAGER):
        raise GossipError(f"expected kind to be {view.DATABASE} or {view.MANAGER}, got {kind!r}", where=where)
    internal = entry.get("internal")
    return view.Target(
        address=_read_address(entry["address"], f"{where}, address", names),
        name=str(entry.get("name") or ""),
        host=str(entry.get("host") or ""),
        kind=str(kind),
        internal=_read_address(internal, f"{where}, internal", names) if internal else None,
        server_name=_read_server_name(tls.join_server_names(entry), f"{where}, server_name"),
        cluster_size=int(entry.get("cluster_size") or 0),
    )


def _read_address(text: t.Any, where: str, names: bool) -> Endpoint:
    try:
        return Endpoint.parse(str(text), names=names)
    except ValueError as error:
        hint = "Servers of 3.x to 5.x answer only requests by IP address, for example 192.168.1.11:2113"
        raise GossipError(str(error), where=where, hint="" if names else hint) from None


def _read_server_name(text: t.Any, where: str) -> str:
    name = str(text or "")
    if name and not all(is_ip(part) or is_name(part) for part in name.split(",")):
        raise GossipError(f"expected a name or an address, got {name!r}", where=where)
    return name


def build_sweeper(trust: t.Mapping[str, t.Any] | None) -> sweep.Sweeper:
    """Build a sweeper from the option ``tls`` of es_service, which holds the CA certificates in PEM form."""
    try:
        return sweep.Sweeper(sweep.Access(tls.build_context_from_pem(trust["ca"])) if trust else None)
    except (ssl.SSLError, ValueError):
        raise GossipError("expected certificates in PEM form", where="cluster.tls.ca") from None
