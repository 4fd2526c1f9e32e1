# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Whether the other nodes of its cluster let a node start: one too many, or one without data, could outvote them."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ansible_collections.eventstore.cluster.plugins.module_utils import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import election, view
from ansible_collections.eventstore.cluster.plugins.module_utils.quorum import quorum
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping import conditions
from ansible_collections.eventstore.cluster.plugins.module_utils.wait import wait_until

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.endpoint import Endpoint
    from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.policy import StopPolicy

EMPTY = "start-empty"
# Node -> whether it has data; None where no one knows: its machine was not asked, or its disk is away.
HasData = t.Mapping[str, t.Optional[bool]]


class KnownData(t.NamedTuple):
    """The data of each node by its name: the identity of its database, whether it has any, or None if not known."""

    own: dict[str, t.Any]
    others: dict[str, t.Any]


def surplus(policy: StopPolicy, own: t.AbstractSet[Endpoint], cluster_size: int, before: int = 0) -> str:
    """Why a voting node must not start next to those that run; empty if it may, or if the operator says so.

    ``before``: the ClusterSize with which it runs until then.
    """
    if policy.override or not policy.targets:
        return ""
    cluster = policy.sweep(max(policy.size, cluster_size))
    problem = conditions.surplus(cluster, own, cluster_size, before=before, sizes=policy.sizes(cluster))
    return f"{problem.text}. {problem.hint}" if problem else ""


def known_data(policy: StopPolicy, stop: conditions.Stop) -> KnownData:
    """What is known of the data of these nodes, and of all others: which database, whether any, or None."""
    own = {address for addresses in stop.nodes for address in addresses}
    known = KnownData(own={}, others={})
    for target in policy.targets:
        if target.kind != view.MANAGER:
            name = target.name or str(target.address)
            side = known.own if own & {target.address, target.internal} else known.others
            side[name] = policy.data.get(name)
    return known


def other_database(policy: StopPolicy, stop: conditions.Stop, database: str) -> Problem | None:
    """Why a node must not join the others with its database: they have another one, and it would delete its own."""
    own, known = known_data(policy, stop)
    others = [name for name, has in known.items() if isinstance(has, str) and identity.are_different(has, database)]
    if not others or policy.new:
        return None
    return Problem(
        identity.TWO,
        f"{', '.join(own)} has another database than {', '.join(others)}, or one from before a restore; one side "
        "would delete its events to join the other",
        "Playbook eventstore.cluster.site says how to keep either; -e start_empty=<machine> gives up the one there",
        f"{stop.service} of {policy.name} was not started",
    )


def refuse_new(policy: StopPolicy, stop: conditions.Stop, *, check_mode: bool, alone: bool = True) -> None:
    """ServiceError if these nodes, without data, could outvote others. ``alone``: these may start now, too."""
    new, has_data = known_data(policy, stop)
    # Where no one has looked at the machines, the first start of a cluster cannot be told from one after a loss.
    if policy.new or not has_data or not policy.data:
        return
    problem = refuse_empty(list(new) or [stop.service], has_data, policy.name)
    # The machines of a play start at the same time, and a large database takes minutes to open.
    will_elect = sum(map(bool, has_data.values())) >= quorum(max(policy.size, 1))
    if problem is None or (check_mode and will_elect):
        return
    wait_s = 0.0 if check_mode or not alone else policy.stall_s if will_elect else policy.wait_s
    if not wait_until(lambda: _has_quorum_without(policy, stop), bool, timeout_s=wait_s).ok:
        where, hint = f"{stop.service} of {policy.name} was not started", f"{problem.hint} (es_service: cluster.new)"
        raise ServiceError.of(replace(problem, where=where, hint=hint))


def _has_quorum_without(policy: StopPolicy, stop: conditions.Stop) -> bool:
    cluster = policy.sweep(max(policy.size, 1))
    case = conditions.Case([cluster], stop, policy.sizes(cluster))
    return case.cluster.master in case.left and len(case.left) >= case.needed


def refuse_to_empty(policy: StopPolicy | None, stop: conditions.Stop) -> None:
    """ServiceError unless the others have a quorum, from which a node that is started empty gets everything."""
    if policy is None:
        text = "start_empty is given, and cluster is not, so whether the others have a quorum cannot be asked"
        hint, where = "Give cluster with name, endpoints and cluster_size", f"{stop.service} was not started"
        raise ServiceError.of(Problem(EMPTY, text, hint, where))
    cluster = election.awaited(lambda: policy.sweep(max(policy.size, stop.cluster_size or 0, 1)))
    gone = {node.key for node in conditions.nodes_stopped_by(cluster, stop)}
    left = [node.name for node in cluster.in_sync if node.key not in gone]
    if cluster.master is None or len(left) < cluster.quorum_size:
        problem = Problem(
            EMPTY,
            f"start_empty is given, but without its own {len(left)} of {cluster.cluster_size} nodes are in sync "
            f"and {cluster.quorum_size} are needed: acknowledged writes could be lost",
            "Restore the quorum of the nodes that have data first: playbook eventstore.cluster.recover",
            f"{stop.service} of {policy.name} was not started",
        )
        raise ServiceError.of(problem)


def refuse_empty(empty: t.Sequence[str], has_data: HasData, cluster: str) -> Problem | None:
    """Why nodes without data must not start while the others have no quorum; None at the first start of a cluster."""
    full = [name for name, has in has_data.items() if has]
    unknown = [name for name, has in has_data.items() if has is None]
    if has_data and not full and not unknown:
        return None
    known = [f"{', '.join(full)} {'have' if len(full) > 1 else 'has'} data"] if full else []
    if unknown:
        known.append(f"whether {', '.join(unknown)} {'have' if len(unknown) > 1 else 'has'} data is not known")
    first = (
        "First start the nodes that have data, and bring back the missing machines: playbook "
        "eventstore.cluster.recover shows how far each log goes"
        if full
        else "Switch on all planned machines, and run the playbook without --limit, so that each of them is checked"
    )
    return Problem(
        EMPTY,
        f"{', '.join(empty)} would start without data while the other nodes have no quorum, and count for a majority. "
        f"Then a node that returns loses its acknowledged writes: {'; '.join(known) or 'no other node is known'}",
        f"{first}. To give up all data that are not there now, type the name of the cluster: -e new_cluster={cluster}",
    )


__all__ = [
    "EMPTY",
    "HasData",
    "KnownData",
    "known_data",
    "other_database",
    "refuse_empty",
    "refuse_new",
    "refuse_to_empty",
    "surplus",
]
