# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the nodes that mislead clients, on hosts that were replaced, were lost in a failover, or leave. No I/O.

A ban or a fence separates only the nodes, and applications still have such a host in their connection strings. The
vendor's Python client believes the first gossip that it gets: 8 of 8 connections failed beside a banned node, and an
old site acknowledged 24 events under its own leader (measured on 26.0.4).
"""

from __future__ import annotations

import enum
import typing as t

from ...cluster.gossip.view import Target, View
from ...common.endpoint import Endpoint
from ...common.errors import Playbook, Problem, Remedy
from ...common.sentences import join_names
from ...config.plan_types import Plan, PlannedEndpoint
from ...config.state_types import HostStates
from ...database.identity import index_seen_nodes
from ...database.lineage import History, find_last_promotion
from ..fence.record import find_fence
from ..fence.replaced import list_banned
from ..plan.clients import format_connection, list_offers
from .sites import OLD_SITE

if t.TYPE_CHECKING:
    from ...cluster.gossip.types import ClusterFacts

CODE = "former-host-runs"


class Reason(enum.Enum):
    """Why a host is no longer one of the cluster."""

    FENCED = "was lost in a failover"
    BANNED = "was replaced"
    LEAVING = "has eventstore_leaving"


class FormerHost(t.NamedTuple):
    """A host by its name, or else its address, and where its servers would answer."""

    name: str
    reason: Reason
    addresses: t.Sequence[Endpoint]


def has_any(plan: Plan, looks: HostStates) -> bool:
    """Tell whether a host leaves, or the cluster has a ban or a fence."""
    is_leaving = any(machine.get("leaving") for machine in plan["hosts"].values())
    return is_leaving or bool(list_banned(looks) or find_fence(looks))


def list_former_hosts(plan: Plan, looks: HostStates, leaving: t.Sequence[PlannedEndpoint]) -> list[FormerHost]:
    """List the former hosts, without the endpoints of the plan. ``leaving``: those of the hosts that leave."""
    planned = {_parse(endpoint["address"]) for endpoint in plan["endpoints"]}
    fence = find_fence(looks)
    ports = sorted({*(endpoint.port for endpoint in planned), *(fence["former_ports"] if fence else ())})
    banned = set(list_banned(looks))
    reasons: dict[str, Reason] = {}
    addresses: dict[str, list[Endpoint]] = {}
    for host, ips in fence["against"].items() if fence else ():
        reasons[host] = Reason.FENCED
        addresses[host] = [Endpoint(ip, port) for ip in ips for port in ports]
    for endpoint in leaving:
        address = _parse(endpoint["address"])
        reasons.setdefault(endpoint["host"], Reason.BANNED if address.host in banned else Reason.LEAVING)
        addresses.setdefault(endpoint["host"], []).append(address)
    named = {address.host for found in addresses.values() for address in found}
    for ip in sorted(banned - named):
        reasons[ip] = Reason.BANNED
        addresses[ip] = [Endpoint(ip, port) for port in ports]

    hosts = []
    for name, found in addresses.items():
        if unplanned := [address for address in dict.fromkeys(found) if address not in planned]:
            hosts.append(FormerHost(name, reasons[name], unplanned))
    return hosts


def _parse(address: str) -> Endpoint:
    return Endpoint.parse(address, names=True)


def list_targets(hosts: t.Iterable[FormerHost]) -> list[Target]:
    return [Target(address, host=host.name) for host in hosts for address in host.addresses]


def report(
    plan: Plan, looks: HostStates, gossip: ClusterFacts, hosts: t.Sequence[FormerHost], views: t.Sequence[View]
) -> list[Problem]:
    """Report the former hosts that mislead clients. ``views``: the answers of their targets."""
    known = _list_known_addresses(plan, hosts)
    old_site, problems = _list_running_old_hosts(looks), []
    leaders = []
    for host in hosts:
        answers = [view for view in views if view.target.host == host.name]
        misleading = [view for view in answers if _is_ours(view, host, plan, known) and _is_apart(view, host, gossip)]
        if not misleading:
            continue
        if host.reason is Reason.FENCED or host.name in old_site:
            old_site.append(host.name)
            leaders += [host.name for view in misleading if view.own and view.own.is_master]
        else:
            problems.append(_describe_host(plan, host, misleading[0]))
    if old_site and not any(problem["code"] == OLD_SITE for problem in gossip["problems"]):
        problems.insert(0, _describe_old_site(plan, sorted(set(old_site)), sorted(set(leaders))))
    return problems


def _list_running_old_hosts(looks: HostStates) -> list[str]:
    """List the hosts that leave and run a node from before a promotion. Their ports may be closed to this run."""
    promotion = find_last_promotion(History.parse(node.get("history", "")) for node in index_seen_nodes(looks).values())
    hosts = []
    for host, look in looks.items():
        histories = [node.get("history", "") for node in look.get("leaving_nodes", ()) if node.get("running")]
        if promotion and any(History.parse(history).precedes(promotion) for history in histories):
            hosts.append(host)
    return hosts


def _list_known_addresses(plan: Plan, hosts: t.Iterable[FormerHost]) -> set[str]:
    """Return the addresses and names of all present and former hosts."""
    known = {address.host for host in hosts for address in host.addresses}
    for endpoint in plan["endpoints"]:
        known.update(_parse(address).host for address in (endpoint["address"], endpoint["internal"]))
    return known


def _is_ours(view: View, host: FormerHost, plan: Plan, known: t.AbstractSet[str]) -> bool:
    """Tell whether a server of this cluster answers. A cloud can give the address to a node of another one."""
    if view.own is None:
        return False
    if host.name in plan["hosts"]:
        return True
    others = [member for member in view.listed if member is not view.own]
    if not others:  # a node that is cut off forgets the dead, and a cluster of one leads itself
        return not view.masters
    return any(known & member.hosts for member in others)


def _is_apart(view: View, host: FormerHost, gossip: ClusterFacts) -> bool:
    """Tell whether a server neither is a live member of the cluster, nor names its leader."""
    if host.reason is Reason.LEAVING and not gossip["has_quorum"]:  # it may be all that is left of the cluster
        return False
    alive = {member["instance_id"] for member in gossip["members"] if member["is_alive"]}
    speakers = [member for member in view.listed if member is view.own or (member.is_master and member.is_alive)]
    return not any(member.instance_id in alive for member in speakers)


def _describe_host(plan: Plan, host: FormerHost, view: View) -> Problem:
    harm = "sends clients to another leader, whose writes the cluster never gets"
    text = (
        f"this host {host.reason.value}, but its node answers at {view.target.address}, apart from the cluster. It "
        f"{harm if view.masters else 'tells clients that there is no leader'}"
    )
    hint = f"Switch that host off, or stop and disable its service. {_advise_on_clients(plan)}"
    return Problem(CODE, text, hint, host.name)


def _describe_old_site(plan: Plan, hosts: t.Sequence[str], leaders: t.Sequence[str]) -> Problem:
    danger = f"{join_names(leaders)} is its leader, and it" if leaders else "With a majority of its nodes, it"
    text = f"the old site runs on {join_names(hosts)}. {danger} can acknowledge writes that the valid site never gets"
    hint = f"Switch these hosts off, and keep the fence in place. {_advise_on_clients(plan)}"
    purpose = "To take them back instead, list them in the inventory without eventstore_leaving"
    purpose += ", two of them as voters" if plan["cluster_size"] == 1 else ", as read_only"
    back = Remedy(f"{purpose}, and then", Playbook("promote", {"stop_cluster": plan["cluster_name"]}))
    return Problem(OLD_SITE, text, hint, remedies=[back])


def _advise_on_clients(plan: Plan) -> str:
    offers = list_offers(plan)
    return f"Give all clients the string {format_connection(offers)} instead" if offers else "Move all clients"
