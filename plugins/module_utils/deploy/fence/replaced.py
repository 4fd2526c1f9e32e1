# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which addresses the nodes shut out, so that a replaced host never votes again. No I/O.

A node accepts any other with the right certificate, and no check sees a crash or a reboot that frees a voter's place.
"""

from __future__ import annotations

import ipaddress
import typing as t

from ...common.endpoint import is_ip
from ...common.errors import Playbook, Problem, Remedy
from ...config.plan_types import list_voting_nodes
from ...service.stopping import surplus
from ..plan.host_addresses import list_machine_addresses
from ..plan.lost import list_lost
from ..plan.scaling import find_unplanned_voters

if t.TYPE_CHECKING:
    from ...cluster.gossip.types import GossipFacts
    from ...config.plan_types import Plan
    from ...config.state_types import HostStates
    from ...service.context import ShutOut


def list_gone_addresses(plan: Plan) -> list[str]:
    """List the addresses and advertised names of the hosts that leave, or are declared lost."""
    hosts = [host for host, machine in plan["hosts"].items() if machine.get("leaving") or host in list_lost(plan)]
    advertised = filter(None, (plan["hosts"][host].get("advertise_host") for host in hosts))
    return [*_list_addresses(plan, hosts), *advertised]


def plan_change(plan: Plan, looks: HostStates, lost: t.Sequence[str] = ()) -> ShutOut | None:
    """Return what each host is to shut out; None if no host was ever replaced. ``lost``: hosts or addresses.

    A new host learns of earlier replacements from the others.
    """
    deny = _collect_denied(looks)
    deny.update(_list_addresses(plan, [host for host in lost if host in plan["hosts"]]))
    deny.update(name for name in lost if name not in plan["hosts"])
    deny = {address for address in deny if is_ip(address) and not ipaddress.ip_address(address).is_loopback}
    if not deny:
        return None
    staying = [host for host, machine in plan["hosts"].items() if not machine["leaving"]]
    advertised = filter(None, (plan["hosts"][host].get("advertise_host") for host in staying))
    return {"deny": sorted(deny), "admit": [*_list_addresses(plan, staying), *advertised]}


def warn_of_names(plan: Plan, lost: t.Sequence[str]) -> list[str]:
    """Tell of lost hosts whose IP addresses are not known. DNS may already lead to another host, such as a client."""
    given = [name for name in lost if name not in plan["hosts"]]
    unknown = [name for name in given if not is_ip(name)]
    gone = [host for host in lost if host in plan["hosts"] and plan["hosts"][host]["leaving"]]
    unknown += [host for host in gone if not list_machine_addresses(plan, host)]
    if len(unknown) <= sum(map(is_ip, given)):
        return []
    text = f"{', '.join(unknown)} could vote again after a boot, because the nodes can shut out only an IP address"
    again = Playbook("replace", {"lost": ",".join([*lost, "ADDRESS"])})
    return [f"{text}. {Remedy('To shut it out, with the ADDRESS that the host had', again)}"]


def warn_of_given_up(plan: Plan, absent: t.Sequence[str]) -> list[str]:
    """Say what keeps a lost majority from voting again. ``absent``: as far as its addresses are known."""
    warnings = []
    if banned := ", ".join(filter(is_ip, absent)):
        warnings.append(
            f"The lost hosts must never run again. Under systemd, the nodes deny all traffic with {banned}, so do not "
            "give these addresses to clients"
        )
    if not all(map(is_ip, absent)) or (plan["dns"] and not absent):  # DNS discovery leaves no seeds to read
        text = "Lost hosts could vote again after a boot, unless the new hosts have their IP addresses"
        ban = Playbook("replace", {"lost": ",".join([*absent, "ADDRESS"])})
        warnings.append(f"{text}. {Remedy('To shut them out once there is a quorum, with each ADDRESS', ban)}")
    return warnings


def check_return(plan: Plan, looks: HostStates, gossip: GossipFacts) -> Problem | None:
    """Refuse to admit a replaced voter beside one that the inventory lacks, as an outdated inventory would."""
    denied = _collect_denied(looks)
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


def list_banned(looks: HostStates) -> list[str]:
    """List the addresses that the cluster has banned."""
    return sorted(_collect_denied(looks))


def _collect_denied(looks: HostStates) -> set[str]:
    return {address for look in looks.values() for address in look.get("deployed", {}).get("shut_out", ())}


def _list_addresses(plan: Plan, hosts: t.Iterable[str]) -> list[str]:
    return [address for host in hosts for address in list_machine_addresses(plan, host)]
