# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds out whether a voter is lost whose address nobody knows, so that it could not be banned. No I/O.

A new voter at a new address takes the place of some other. If the seeds are older than that one, and gossip has
forgotten it, only the number of voters shows that it existed.
"""

from __future__ import annotations

import ipaddress
import typing as t

from ...common.endpoint import is_ip
from ...common.errors import Again, Playbook, Problem, Remedy
from ...config.plan_types import Plan, list_voting_nodes
from ...database.identity import index_seen_nodes
from .host_addresses import list_machine_addresses
from .lost import LOST

if t.TYPE_CHECKING:
    from ...cluster.gossip.types import GossipFacts
    from ...config.state_types import HostStates

# The option by which the operator states that hosts are gone for good. Its value LOST means those that this run lacks.
DESTROYED = "destroyed_hosts"


class Shortfall(t.NamedTuple):
    """``new``: the hosts of the voters at new addresses. ``known``: too few addresses of lost voters."""

    new: list[str]
    known: list[str]

    def report(self, ask: Playbook | Again, state: Playbook | Again) -> Problem:
        """``ask``, ``state``: the commands that give the addresses, and that do without them."""
        known = f"only {', '.join(self.known)} is known" if self.known else "none is known"
        return Problem(
            "may-return",
            f"{', '.join(self.new)} would vote in place of lost hosts, and of their IP addresses {known}. A lost host "
            "that is not banned can vote again, and then two leaders become possible (split brain)",
            "Nothing was changed",
            remedies=[
                Remedy("To ban them, with the ADDRESS of each lost voter, even if a new host has it now", ask),
                Remedy("If the lost hosts are destroyed, or their disks are wiped", state),
            ],
        )

    def advise_replace(self) -> Problem:
        lost = {LOST: ",".join([*self.known, "ADDRESS"])}
        stated = {LOST: ",".join(self.new), DESTROYED: LOST}
        return self.report(Playbook("replace", lost), Playbook("replace", stated))


def find_shortfall(
    plan: Plan, gossip: GossipFacts, looks: HostStates, lost: t.Collection[str], *, with_unseen: bool = False
) -> Shortfall | None:
    """Compare the new voters with the ``lost`` ones: IP addresses, or hosts whose successors have their addresses.

    ``with_unseen``: voters that this run has not inspected can be new too.
    """
    new = list_newcomers(plan, gossip, looks, with_unseen=with_unseen)
    if not new:
        return None
    voting = list_voting_nodes(plan)
    survivors = {name: node for name, node in index_seen_nodes(looks).items() if node.get("has_data")}
    # A cluster that grows has no lost voters, and neither has one whose former voters are still in the inventory.
    size = min(node.get("cluster_size") or plan["cluster_size"] for node in survivors.values())
    vacant = size - (len(voting) - len(new)) - len(list_former_voters(plan, looks))
    hosts = list(dict.fromkeys(name.partition("/")[0] for name in new))
    in_use = {address for name in survivors for address in _list_names(plan, name.partition("/")[0])}
    known = [name for name in dict.fromkeys(lost) if (is_ip(name) or name in hosts) and name not in in_use]
    return Shortfall(hosts, known) if len(known) < min(len(hosts), vacant) else None


def list_newcomers(plan: Plan, gossip: GossipFacts, looks: HostStates, *, with_unseen: bool) -> list[str]:
    """List the planned voters without data whose addresses the nodes with data do not know."""
    nodes = index_seen_nodes(looks)
    survivors = {name.partition("/")[0] for name, node in nodes.items() if node.get("has_data")}
    if not survivors:
        return []
    familiar = _collect_familiar(gossip, looks, survivors)
    new = []
    for name in list_voting_nodes(plan):
        is_empty = nodes[name].get("has_data") is False if name in nodes else with_unseen
        if is_empty and _has_new_address(plan, name.partition("/")[0], familiar):
            new.append(name)
    return new


def list_unknown_to_gossip(plan: Plan, gossip: GossipFacts, names: t.Iterable[str]) -> list[str]:
    """List those of the planned nodes at whose addresses gossip remembers no member."""
    familiar = _collect_familiar(gossip, {}, ())
    return [name for name in names if _has_new_address(plan, name.partition("/")[0], familiar)]


def list_former_voters(plan: Plan, looks: HostStates) -> list[str]:
    """List the hosts of the inventory that are among the deployed seeds, and have no voter in the plan."""
    voters = {name.partition("/")[0] for name in list_voting_nodes(plan)}
    seeds = _collect_seeds(looks, looks)
    return [host for host in plan["hosts"] if host not in voters and seeds.intersection(_list_names(plan, host))]


def _has_new_address(plan: Plan, host: str, familiar: set[str]) -> bool:
    """Tell whether the cluster has never had a host's address. Nodes on one computer cannot ban each other."""
    names = _list_names(plan, host)
    is_local = any(is_ip(name) and ipaddress.ip_address(name).is_loopback for name in names)
    return not (plan["hosts"][host]["leaving"] or is_local or familiar.intersection(names))


def _list_names(plan: Plan, host: str) -> list[str]:
    advertised = plan["hosts"][host].get("advertise_host")
    return [*list_machine_addresses(plan, host), *([advertised] if advertised else [])]


def _collect_familiar(gossip: GossipFacts, looks: HostStates, survivors: t.Collection[str]) -> set[str]:
    """Return the addresses that have belonged to the cluster until now. A banned one was given up earlier."""
    found = _collect_seeds(looks, survivors)
    found.update(_read_host(member["internal"]) for member in gossip["members"] if member.get("instance_id"))
    for look in looks.values():
        found.difference_update(look.get("deployed", {}).get("shut_out", ()))
    return found


def _collect_seeds(looks: HostStates, hosts: t.Iterable[str]) -> set[str]:
    found: set[str] = set()
    for record in filter(None, (looks[host].get("deployed") for host in hosts)):
        for server in (*record["nodes"], *record["managers"]):
            if server["is_ours"]:
                found.update(map(_read_host, (server["options"] or {}).get("GossipSeed", ())))
    return found


def _read_host(endpoint: str) -> str:
    return endpoint.rpartition(":")[0].strip("[]")
