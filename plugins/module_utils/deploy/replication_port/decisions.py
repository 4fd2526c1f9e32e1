# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whom the replication ports of a host admit. Up to 5.x they have no login, and give out every event. No I/O.

A table that lacks a node's address cuts that node off once this host leads. So a run that has not seen every host
takes no address away, and gives no first table to a node that exists.
"""

from __future__ import annotations

import ipaddress
import typing as t
from dataclasses import dataclass, field

from ...common import server_traits
from ...common.endpoint import Endpoint, is_ip
from ...common.errors import Playbook, Problem, Remedy
from ...common.playbooks.table import get_rules
from ...config import addresses
from ...config.plan_types import MachinePlan, Plan, list_machine_servers, read_service_name
from ..plan.host_addresses import list_machine_addresses
from ..plan.lost import list_lost
from .table import Table, normalise

if t.TYPE_CHECKING:
    from ...config.state_types import HostState, HostStates, ReplicationPort

VARIABLE = "eventstore_firewall_peers"
UNKNOWN_PEER, OPEN = "unknown-peer", "replication-port-open"
_PORTS = ("IntTcpPort", "IntSecureTcpPort")


@dataclass
class Decision:
    """What to do on a host, unless there are ``problems``: to ``install`` a table, to remove it, or nothing."""

    install: Table | None = None
    removes: bool = False
    problems: list[Problem] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


def list_listeners(plan: Plan, host: str) -> list[str]:
    """List the ports of a host that a table has to close; none if the host needs no table."""
    machine = plan["hosts"][host]
    is_alone = sum(endpoint["kind"] == "database" for endpoint in plan["endpoints"]) < 2  # it opens no such port
    is_off = "any" in map(str.lower, machine.get("firewall_peers", ()))
    if is_alone or is_off or plan.get("is_unmanaged") or not server_traits.traits(plan["version"]).managers:
        return []
    return select_ports(each for node in machine["nodes"] for each in addresses.list_listeners(node["options"]))


def select_ports(listeners: t.Iterable[t.Sequence[t.Any]]) -> list[str]:
    """Of listeners as (option, IP, port), return the replication ports that other hosts could reach."""
    found = set()
    for option, ip, port in listeners:
        if option in _PORTS and not ipaddress.ip_address(ip).is_loopback:
            found.add(str(Endpoint(normalise(ip), port)))
    return sorted(found)


def get_state(look: HostState) -> ReplicationPort | None:
    """Return what a host has reported; None if it has no systemd, or was not inspected."""
    return look["deployed"].get("replication_port") if "deployed" in look else None


def lacks_table(plan: Plan, host: str, look: HostState) -> bool:
    """Tell whether a host needs a table, and is known to have none in force."""
    state = get_state(look)
    return state is not None and state.get("is_in_force", False) is False and bool(list_listeners(plan, host))


def decide(plan: Plan, looks: HostStates, host: str) -> Decision:
    """Decide for one host. ``looks``: the results of preflight in this run."""
    machine, state = plan["hosts"][host], get_state(looks.get(host, {}))
    if state is None:
        return Decision()
    members = [each for each in plan["hosts"] if not _has_left(plan, each, looks.get(each, {}))]
    if host in members and not machine["nodes"]:  # only scale plans the nodes that are to leave
        return Decision()
    listeners = list_listeners(plan, host)
    if not listeners or host not in members or (members == [host] and len(machine["nodes"]) == 1):
        return Decision(removes="sources" in state)
    stored = Table(read_service_name(machine), state.get("listeners", []), state.get("sources", []))
    unseen = [each for each in members if each not in list_lost(plan) and "deployed" not in looks.get(each, {})]
    if unseen and not stored.listeners and _has_nodes(looks[host]):
        text = f"{host}: the replication port stays open to everyone, because this run lacks {', '.join(unseen)}"
        return Decision(warnings=[f"{text}. {Remedy('To close it', Playbook('site'))}"])

    sources = {*map(normalise, machine.get("firewall_peers", ())), *(stored.sources if unseen else ())}
    sources.update(_list_member_addresses(plan, looks, members, has_table=bool(stored.listeners)))
    table = Table(stored.service, sorted({*listeners, *_list_former_ports(machine, state)}), sorted(sources))
    decision = Decision(problems=list(_check_translation(plan, host)))
    if unseen:
        _consider_unseen_hosts(decision, plan, host, looks[host], stored, unseen)
    table = _keep_connected(decision, host, state, stored, table)
    if table != stored or not _is_current(state):
        decision.install = table
    return decision


def _is_current(state: ReplicationPort) -> bool:
    return bool(state.get("is_in_force")) and not state.get("is_outdated")


def find_refusals(playbook: str, plan: Plan, looks: HostStates) -> list[Problem]:
    """Return the problems of all hosts, if the playbook is about to deploy their tables."""
    return list_problems(plan, looks) if get_rules(playbook).is_whole_deployment else []


def list_problems(plan: Plan, looks: HostStates) -> list[Problem]:
    return [problem for host in plan["hosts"] if host in looks for problem in decide(plan, looks, host).problems]


def report(plan: Plan, host: str, look: HostState) -> t.Iterator[Problem]:
    """Yield for playbook status a table that is missing, or that shuts out a host of the inventory."""
    state = get_state(look)
    if state is None or not _has_nodes(look):
        return
    stored = Table("", state.get("listeners", []), state.get("sources", []))
    site = [Remedy("To correct the firewall", Playbook("site"))]
    shut_out = [address for address in _list_staying_addresses(plan) if not stored.admits(address)]
    if list_listeners(plan, host):
        given = map(normalise, plan["hosts"][host].get("firewall_peers", ()))
        shut_out += (source for source in given if source not in stored.sources and source not in shut_out)
    if stored.listeners and shut_out:
        text = f"its firewall does not admit {', '.join(shut_out)}, whose nodes cannot replicate while this host leads"
        yield Problem("peer-shut-out", text, "", host, site)
    if lacks_table(plan, host, look) or ("sources" in state and set(list_listeners(plan, host)) - {*stored.listeners}):
        text = "the firewall for its replication port is not in force, and that port gives every event to anyone"
        yield Problem(OPEN, text, f"If another firewall closes it, set {VARIABLE}: [any]", host, site)


def _list_former_ports(machine: MachinePlan, state: ReplicationPort) -> list[str]:
    """List the ports that a node keeps until its restart, but for those that then get another use."""
    planned = [listener for server in list_machine_servers(machine) for listener in server["listen"]]
    reused = Table("", planned, [])
    return [listener for listener in state.get("in_use", ()) if not reused.guards(Endpoint.parse(listener))]


def _has_nodes(look: HostState) -> bool:
    return any(node["is_ours"] for node in look["deployed"]["nodes"])


def _has_left(plan: Plan, host: str, look: HostState) -> bool:
    """Tell whether a host with eventstore_leaving is lost, or was seen without a node that runs or could start."""
    if not plan["hosts"][host]["leaving"]:
        return False
    if "deployed" not in look:
        return host in list_lost(plan)
    return not any(node["is_ours"] and (node["running"] or node["service"]) for node in look["deployed"]["nodes"])


def _list_member_addresses(plan: Plan, looks: HostStates, members: list[str], *, has_table: bool) -> t.Iterator[str]:
    """Yield the planned and the actual addresses. An unseen host that leaves is not put back into a table."""
    for member in members:
        look = looks.get(member, {})
        if "deployed" in look or not has_table or not plan["hosts"][member]["leaving"]:
            yield from _select_remote(list_machine_addresses(plan, member))
            yield from _list_own_addresses(look)


def _list_staying_addresses(plan: Plan) -> list[str]:
    staying = (host for host, machine in plan["hosts"].items() if not machine["leaving"])
    return _select_remote(address for host in staying for address in list_machine_addresses(plan, host))


def _list_own_addresses(look: HostState) -> list[str]:
    return _select_remote((get_state(look) or {}).get("own_addresses", ()))


def _select_remote(found: t.Iterable[str]) -> list[str]:
    return sorted({normalise(each) for each in found if is_ip(each) and not ipaddress.ip_address(each).is_loopback})


def _check_translation(plan: Plan, host: str) -> t.Iterator[Problem]:
    """Refuse to guess the addresses that arrive through NAT. An empty list says that the inventory has them all."""
    machine = plan["hosts"][host]
    if "firewall_peers" in machine:
        return
    for node in machine["nodes"]:
        for option, ip, port in addresses.list_listeners(node["options"]):
            advertised = addresses.find_advertised_address(node["options"], option)
            if option in _PORTS and advertised != (ip, port):
                yield Problem(
                    UNKNOWN_PEER,
                    f"{node['name']} listens on {Endpoint(ip, port)} and advertises {advertised}, so its firewall "
                    "cannot know from which addresses the other nodes arrive",
                    f"List those addresses in {VARIABLE}. Set it to [] if the inventory has them all, or to [any] for "
                    "no firewall",
                    host,
                )


def _consider_unseen_hosts(
    decision: Decision, plan: Plan, host: str, look: HostState, stored: Table, unseen: list[str]
) -> None:
    """Add what follows from the tables that this run cannot change."""
    others, planned = ", ".join(unseen), _list_staying_addresses(plan)
    given = map(normalise, plan["hosts"][host].get("firewall_peers", ()))
    known = stored._replace(sources=[*stored.sources, *planned, *given])
    if unknown := [address for address in _list_own_addresses(look) if not known.admits(address)]:
        text = (
            f"it connects to the other nodes from {', '.join(unknown)}, which the inventory does not have, and this "
            f"run cannot admit that to the replication ports of {others}"
        )
        hint = f"Run the playbook without --limit. With serial, first add the address to {VARIABLE} for all hosts"
        decision.problems.append(Problem(UNKNOWN_PEER, text, hint, host))
    if stored.listeners and (new := [address for address in planned if not stored.admits(address)]):
        text = f"{host} now admits {', '.join(new)} to its replication port, but this run lacks {others}"
        decision.warnings.append(f"{text}. {Remedy('To admit that there too', Playbook('site'))}")


def _keep_connected(decision: Decision, host: str, state: ReplicationPort, stored: Table, table: Table) -> Table:
    """Return the table with the former peers that are still connected, and refuse to cut off anybody else."""
    connected: list[str] = []
    for local, remote in state.get("connected", {}).items():
        connected += remote if table.guards(Endpoint.parse(local)) else ()
    unplanned = [address for address in _select_remote(connected) if not table.admits(address)]
    kept = list(filter(stored.admits, unplanned))
    if kept:
        decision.warnings.append(
            f"{host}: the inventory no longer has {', '.join(kept)}, which stays admitted to the replication port "
            "until a run finds it disconnected"
        )
    if strangers := [address for address in unplanned if address not in kept]:
        text = (
            f"{', '.join(strangers)} is connected to the replication port, and the firewall would cut it off, because "
            "the inventory does not have it"
        )
        hint = f"If it belongs to the cluster, add it to {VARIABLE}. Otherwise stop it: it can read every event"
        decision.problems.append(Problem(UNKNOWN_PEER, text, hint, host))
    return table._replace(sources=sorted({*table.sources, *kept}))
