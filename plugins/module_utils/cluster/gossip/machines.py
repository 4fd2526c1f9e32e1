# SPDX-License-Identifier: GPL-3.0-or-later
"""The machines of a cluster that only gossip describes: from some endpoints to all servers, grouped by address.

Gossip knows no machines. Servers with the same internal IP address are taken to be one machine, which is what the
plan of this collection makes; behind NAT it is the advertised address that is compared.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ...common.endpoint import Endpoint, is_any, rank_address
from ...common.errors import FormatError, GossipError
from ...common.http import sweep, tls
from . import facts, members, query, view
from .discovery import resolve
from .types import GossipFacts, MemberFacts, ServerFacts

UNREACHABLE = "unreachable"
_ADDRESS = "Set the external HTTP address of a running manager or database node"
_UNREACHED = (
    "This inventory plugin must reach a server's HTTP port from the controller: check the address and the firewall. "
    "If only SSH is allowed, list the hosts in an inventory file; the playbooks then need no other port"
)
_REMEDIES = {
    tls.UNTRUSTED: "Set ca to the CA that signed the nodes' certificates: their TrustedRootCertificatesPath",
    sweep.IS_TLS: "Set tls with ca, the CA that signed the nodes' certificates",
    sweep.STATUS: "If the nodes show their gossip only to users, set user and password",
}

Entry = dict[str, str]


@dataclass
class Machine:
    """The servers with the internal address ``host``, as the fact ``es_gossip`` has them."""

    host: str
    nodes: list[MemberFacts] = field(default_factory=list)
    manager: ServerFacts | None = None

    @property
    def groups(self) -> list[str]:
        """A group for each role that a server of the machine has now; ``unreachable`` if one did not answer."""
        roles = [name_state_group(node["state"]) for node in self.nodes if node["answers"]]
        managers = [self.manager] if self.manager else []
        roles += ["manager" for manager in managers if manager["answers"]]
        silent = [UNREACHABLE for server in [*self.nodes, *managers] if not server["answers"]]
        return list(dict.fromkeys([*filter(None, roles), *silent[:1]]))

    def variables(self) -> dict[str, t.Any]:
        """Return the machine's state in gossip as host variables; none of them is a setting of the roles."""
        first = self.nodes[0] if self.nodes else None
        return {
            "es_internal_ip": self.host,
            "es_roles": self.groups,
            "es_state": first["state"] if first else "",
            "es_version": first["es_version"] if first else "",
            "es_lag_bytes": first["lag_bytes"] if first else None,
            "es_nodes": [dict(node) for node in self.nodes],
            "es_manager": dict(self.manager) if self.manager else {},
        }


def name_state_group(state: str) -> str:
    """Return the inventory group for a state; Master and Leader share one, and so do Slave and Follower."""
    if state in members.MASTERS:
        return "master"
    return "slave" if state in members.SLAVES else state.lower()


def gather(
    endpoints: t.Sequence[str],
    *,
    nameservers: t.Sequence[str] = (),
    timeout_s: float,
    access: t.Mapping[str, t.Any] | None = None,
) -> GossipFacts:
    """Ask the endpoints (``IP:PORT`` or ``NAME:PORT``) which servers there are, and then all servers.

    Returns the fact ``es_gossip``; GossipError if no endpoint answers with gossip. ``access``: ``tls``, ``user`` and
    ``password``, as es_gossip_facts takes them.
    """
    params = {**facts.DEFAULTS, **(access or {})}
    with sweep.Sweeper(facts.read_access(params)) as sweeper:
        known = find(
            resolve_endpoint_entries(endpoints, nameservers=nameservers, timeout_s=timeout_s), timeout_s, sweeper
        )
    return facts.gather({**params, "timeout": timeout_s, "endpoints": known})


def resolve_endpoint_entries(
    endpoints: t.Sequence[str], kind: str = "", *, nameservers: t.Sequence[str] = (), timeout_s: float
) -> list[Entry]:
    """Resolve the names to one entry of ``endpoints`` for each address; a certificate must carry the name."""
    found: dict[Endpoint, Entry] = {}
    for text in endpoints:
        try:
            name, port = Endpoint.parse(text, names=True)
        except FormatError as error:
            hint = f"Write it without https://. {_REMEDIES[sweep.IS_TLS]}" if text.startswith("https://") else ""
            raise GossipError(error.problem, where="endpoints", hint=hint) from None
        for ip in resolve(name, nameservers=nameservers, timeout_s=timeout_s):
            address = Endpoint(ip, port)
            found.setdefault(address, {"address": str(address), "kind": kind, "server_name": name})
    return list(found.values())


def find(known: t.Sequence[Entry], timeout_s: float, sweeper: sweep.Sweeper | None = None) -> list[Entry]:
    """Return all servers that the known ones list, as entries of ``endpoints``; GossipError if none sends gossip."""
    cluster = view.ClusterView(query.ask(query.read_endpoints(known), timeout_s, sweeper))
    if not cluster.trusted:
        failures = "; ".join(f"{asked.target.label}: {asked.text or asked.error}" for asked in cluster.views)
        otherwise = _UNREACHED if all(asked.answer.is_unreached for asked in cluster.views) else _ADDRESS
        raise GossipError(
            f"expected gossip from one of the endpoints, got none: {failures}",
            where="endpoints",
            hint=next(filter(None, (_REMEDIES.get(asked.error) for asked in cluster.views)), otherwise),
        )
    return [_build_entry(cluster, node) for node in cluster.servers if node.target or node.member]


def group_by_machine(gossip: GossipFacts) -> list[Machine]:
    """Group the servers of the fact ``es_gossip`` into machines, sorted by address, names last."""
    found: dict[str, Machine] = {}
    for node in gossip["members"]:
        found.setdefault(_find_host(node), Machine(_find_host(node))).nodes.append(node)
    for manager in gossip["managers"]:
        found.setdefault(_find_host(manager), Machine(_find_host(manager))).manager = manager
    return sorted(found.values(), key=lambda machine: rank_address(machine.host))


def _find_host(server: ServerFacts) -> str:
    """Return the server's internal host, or the host at which it was asked if it listens on all addresses."""
    internal, asked = (Endpoint.parse(server[name], names=True).host for name in ("internal", "address"))
    return asked if is_any(internal) else internal


def _build_entry(cluster: view.ClusterView, node: view.ServerView) -> Entry:
    """Build a server's entry of ``endpoints``: it is asked where gossip says that it listens."""
    address = str(node.target.address if node.target else node.seen[0][1].external_http)
    kind = view.MANAGER if node in cluster.managers else view.DATABASE
    return {
        "name": f"{node.key.host}/{address}",
        "host": node.key.host,
        "kind": kind if node.member else "",
        "address": address,
        "internal": str(node.key),
        "server_name": node.target.server_name if node.target else "",
    }
