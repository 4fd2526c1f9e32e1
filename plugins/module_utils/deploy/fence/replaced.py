# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which addresses the nodes shut out, so that a replaced host never votes again. No I/O.

A node accepts any other with the right certificate, and no check sees a crash or a reboot that frees a voter's place.
"""

from __future__ import annotations

import ipaddress
import typing as t

from ...common.endpoint import Endpoint, is_ip
from ...common.errors import Again, ConfigError, Playbook, Problem, Remedy
from ...config.plan_types import list_machine_servers, list_voting_nodes
from ...service.providers import shut_out
from ...service.stopping import surplus
from ..plan import lost_addresses
from ..plan.bans import collect_changes, list_passing
from ..plan.host_addresses import list_machine_addresses
from ..plan.lost import LOST, list_lost
from ..plan.lost_addresses import DESTROYED
from ..plan.scaling import find_unplanned_voters
from ..replication_port.table import normalise

if t.TYPE_CHECKING:
    from ...cluster.gossip.types import GossipFacts
    from ...config.plan_types import Plan
    from ...config.state_types import HostStates
    from ...service.context import ShutOut

_IF_DESTROYED = "If the lost host is destroyed, or its disks are wiped"


def list_gone_addresses(plan: Plan) -> list[str]:
    """List the addresses and advertised names of the hosts that leave, or are declared lost."""
    hosts = [host for host, machine in plan["hosts"].items() if machine.get("leaving") or host in list_lost(plan)]
    advertised = filter(None, (plan["hosts"][host].get("advertise_host") for host in hosts))
    return [*_list_addresses(plan, hosts), *advertised]


def list_banned(looks: HostStates) -> list[str]:
    """List the addresses that the cluster has banned. A host that was down can still have one that was lifted."""
    return shut_out.list_banned(collect_changes(looks))


def list_lost_addresses(plan: Plan, lost: t.Sequence[str]) -> list[str]:
    """List the IP addresses that can be banned of these hosts or addresses."""
    found = _list_addresses(plan, [host for host in lost if host in plan["hosts"]])
    found += (name for name in lost if name not in plan["hosts"] and is_ip(name))
    return sorted({normalise(address) for address in found if not ipaddress.ip_address(address).is_loopback})


def list_destroyed(plan: Plan, given: t.Sequence[str], lost: t.Sequence[str]) -> list[str]:
    """List the addresses that the option destroyed_hosts stands for; raise ConfigError for any other value."""
    if wrong := [name for name in given if name != LOST and not is_ip(name)]:
        problem = f"expected IP addresses or the word {LOST}, got {', '.join(wrong)}"
        raise ConfigError(problem, where=DESTROYED, hint="Nothing was changed")
    return list_lost_addresses(plan, [*filter(is_ip, given), *(lost if LOST in given else ())])


def plan_change(
    plan: Plan, looks: HostStates, lost: t.Sequence[str] = (), destroyed: t.Collection[str] = ()
) -> ShutOut | None:
    """Return what each host is to shut out; None if no host was ever replaced.

    ``lost``: hosts or addresses. ``destroyed``: addresses that need no ban. A new host learns the rest from the others.
    """
    changes = collect_changes(looks)
    for address in {*list_lost_addresses(plan, lost), *destroyed}:
        count = changes.get(address, 0)
        is_banned, needs_ban = bool(count % 2), address not in destroyed
        if is_banned != needs_ban:
            changes[address] = count + 1
    if not changes:
        return None
    return {"changes": changes, "admit": list_admitted(plan), "ports": _list_ports(plan, looks)}


def list_admitted(plan: Plan) -> list[str]:
    """List the addresses and advertised names of the hosts that stay, which no ban may keep out."""
    staying = [host for host, machine in plan["hosts"].items() if not machine["leaving"]]
    advertised = filter(None, (plan["hosts"][host].get("advertise_host") for host in staying))
    return [*_list_addresses(plan, staying), *advertised]


def list_wanted(change: ShutOut | None) -> list[str]:
    """List the addresses that are banned after a change."""
    banned = shut_out.list_banned(change["changes"]) if change else []
    return [address for address in banned if change and address not in change["admit"]]


def _list_ports(plan: Plan, looks: HostStates) -> list[int]:
    """List the ports of the planned servers, and those at which the deployed ones listen or look for others."""
    endpoints: list[str | None] = []
    for machine in plan["hosts"].values():
        for planned in list_machine_servers(machine):
            endpoints += planned["listen"]
    for record in filter(None, (look.get("deployed") for look in looks.values())):
        for server in (*record["nodes"], *record["managers"]):
            if server["is_ours"]:
                endpoints += [server["address"], server["internal"], *(server["options"] or {}).get("GossipSeed", ())]
    return sorted({Endpoint.parse(endpoint, names=True).port for endpoint in filter(None, endpoints)})


def check_names(plan: Plan, lost: t.Sequence[str], destroyed: t.Sequence[str]) -> Problem | None:
    """Refuse lost hosts whose IP addresses are not known. DNS may already lead to another host, such as a client."""
    given = [name for name in lost if name not in plan["hosts"]]
    unknown = [name for name in given if not is_ip(name)]
    gone = [host for host in lost if host in plan["hosts"] and plan["hosts"][host]["leaving"]]
    unknown += [host for host in gone if not list_machine_addresses(plan, host)]
    if LOST in destroyed or len(unknown) <= sum(map(is_ip, given)):
        return None
    return Problem(
        "may-return",
        f"{', '.join(unknown)} could vote again after a boot, because the nodes can ban only an IP address",
        "Nothing was changed",
        remedies=[
            Remedy("To ban it, with the ADDRESS that the host had", Again({LOST: ",".join([*lost, "ADDRESS"])})),
            Remedy(_IF_DESTROYED, Again({DESTROYED: ",".join([*destroyed, LOST])})),
        ],
    )


def give_up(
    plan: Plan, gossip: GossipFacts, looks: HostStates, lost: t.Sequence[str], destroyed: t.Sequence[str]
) -> list[str] | Problem:
    """Return the addresses to ban when new hosts take the place of a lost majority, unless too few are known.

    ``lost``: those that the survivors or the operator know. ``destroyed``: the option destroyed_hosts.
    """
    leaving = [host for host in lost_addresses.list_former_voters(plan, looks) if plan["hosts"][host]["leaving"]]
    spared = list_destroyed(plan, destroyed, [*lost, *leaving])
    shortfall = lost_addresses.find_shortfall(plan, gossip, looks, [*lost, *spared], with_unseen=True)
    if shortfall and LOST not in destroyed:
        return shortfall.report(Again({LOST: ",".join([*shortfall.known, "ADDRESS"])}), Again({DESTROYED: LOST}))
    return [address for address in list_lost_addresses(plan, [*lost, *leaving]) if address not in spared]


def warn_of_given_up(plan: Plan, absent: t.Sequence[str]) -> list[str]:
    """Tell of a lost majority that could vote again, in a playbook that cannot be given its addresses."""
    if all(map(is_ip, absent)) and (absent or not plan["dns"]):  # DNS discovery leaves no seeds to read
        return []
    text = "Lost hosts could vote again after a boot, unless the new hosts have their IP addresses"
    ban = Playbook("replace", {LOST: ",".join([*absent, "ADDRESS"])})
    return [f"{text}. {Remedy('To shut them out once there is a quorum, with each ADDRESS', ban)}"]


def describe_bans(addresses: t.Iterable[str]) -> list[str]:
    """Return a line for each banned address, with the command that lifts its ban."""
    lines = []
    for address in addresses:
        lift = Remedy("Once its host is destroyed or wiped, to lift the ban", Playbook("site", {DESTROYED: address}))
        lines.append(f"Banned: {address}, which was replaced. No client can connect from that address. {lift}")
    return lines


def report_gap(host: str, text: str, addresses: t.Sequence[str], destroyed: t.Sequence[str]) -> Problem:
    """Refuse to go on although a host cannot ban these addresses. ``destroyed``: what the operator has stated."""
    return Problem(
        shut_out.NOT_IN_FORCE,
        f"{text}. If the lost host runs again, two leaders become possible (split brain)",
        "No new node was started",
        host,
        [Remedy(_IF_DESTROYED, Again({DESTROYED: ",".join([*destroyed, *addresses])}))],
    )


def report_hosts(plan: Plan, looks: HostStates) -> t.Iterator[Problem]:
    """Yield for playbook status the hosts that a banned address reaches, or that still have a lifted ban."""
    banned = list_banned(looks)
    admitted = list_admitted(plan) if banned else []
    for host, look in looks.items():
        if host not in plan["hosts"] or plan["hosts"][host]["leaving"]:
            continue
        if passing := [address for address in list_passing(look, banned) if address not in admitted]:
            yield Problem(
                shut_out.NOT_IN_FORCE,
                f"the ban of {', '.join(passing)} is not in force, so a replaced host could vote again",
                "",
                host,
                [
                    Remedy("To put it in force, without a restart", Playbook("site")),
                    Remedy(_IF_DESTROYED, Playbook("site", {DESTROYED: ",".join(passing)})),
                ],
            )
        if stale := [address for address in look.get("deployed", {}).get("shut_out", ()) if address not in banned]:
            text = f"it still bans {', '.join(stale)}, which the other hosts have let in again"
            yield Problem("ban-left-over", text, "", host, [Remedy("To lift the ban there", Playbook("site"))])


def check_return(plan: Plan, looks: HostStates, gossip: GossipFacts) -> Problem | None:
    """Refuse to admit a replaced voter beside one that the inventory lacks, as an outdated inventory would."""
    denied = set(list_banned(looks))
    if not denied:
        return None
    voters = dict.fromkeys(name.partition("/")[0] for name in list_voting_nodes(plan))
    back = ", ".join(host for host in voters if denied.intersection(list_machine_addresses(plan, host)))
    unlisted = " and ".join(address for address, is_alive in find_unplanned_voters(gossip).items() if is_alive)
    if not back or not unlisted:
        return None
    return Problem(
        surplus.CODE,
        f"{back} has the address of a replaced host, which the nodes shut out, and a voter that is not in the "
        f"inventory runs at {unlisted}. With both, two leaders become possible (split brain)",
        f"Nothing was changed. Use the inventory that has {unlisted} instead. To go back to {back}, stop its service, "
        f"and put {unlisted} into the inventory with eventstore_leaving: true",
        remedies=[Remedy("Then", Playbook("scale"))],
    )


def _list_addresses(plan: Plan, hosts: t.Iterable[str]) -> list[str]:
    return [address for host in hosts for address in list_machine_addresses(plan, host)]
