# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Decides whether a node may join its cluster: one too many, or one without data, could outvote the others."""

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


def explain_surplus(policy: StopPolicy, own: t.AbstractSet[Endpoint], cluster_size: int, before: int = 0) -> str:
    """Explain why a voting node must not start next to those that run; empty if it may, or if the operator says so.

    ``before``: the ClusterSize with which it runs until then.
    """
    if policy.override or not policy.targets:
        return ""
    cluster = policy.sweep(max(policy.size, cluster_size))
    problem = conditions.check_surplus(cluster, own, cluster_size, before=before, sizes=policy.sizes(cluster))
    return f"{problem.text}. {problem.hint}" if problem else ""


def split_known_data(policy: StopPolicy, stop: conditions.Stop) -> KnownData:
    """Split what is known of the nodes' data into the nodes of ``stop`` and all others."""
    own = {address for addresses in stop.nodes for address in addresses}
    known = KnownData(own={}, others={})
    for target in policy.targets:
        if target.kind != view.MANAGER:
            name = target.name or str(target.address)
            side = known.own if own & {target.address, target.internal} else known.others
            side[name] = policy.data.get(name)
    return known


def check_other_database(policy: StopPolicy, stop: conditions.Stop, database: str) -> Problem | None:
    """Return the problem if the others have another database: the node would delete its own to join them."""
    own, known = split_known_data(policy, stop)
    others = [name for name, has in known.items() if isinstance(has, str) and identity.are_different(has, database)]
    if not others or policy.new:
        return None
    return Problem(
        identity.TWO,
        f"{', '.join(own)} has another database than {', '.join(others)}, or one from before a restore; one side "
        "would delete its events to join the other",
        "Playbook eventstore.cluster.site says how to keep either; -e start_empty=<host> discards that host's",
        f"{stop.service} of {policy.name} was not started",
    )


def refuse_new(policy: StopPolicy, stop: conditions.Stop, *, check_mode: bool, alone: bool = True) -> None:
    """Raise ServiceError if these nodes, without data, could outvote others. ``alone``: the service has no others."""
    new, has_data = split_known_data(policy, stop)
    # Where no one has looked at the machines, the first start of a cluster cannot be told from one after a loss.
    if policy.new or not has_data or not policy.data:
        return
    problem = check_empty_nodes(list(new) or [stop.service], has_data, policy.name)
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
    """Raise ServiceError unless the others have quorum: a node that starts empty copies everything from them."""
    if policy is None:
        text = "start_empty is set and cluster is not, so the quorum of the other nodes cannot be checked"
        hint, where = "Set cluster with name, endpoints and cluster_size", f"{stop.service} was not started"
        raise ServiceError.of(Problem(EMPTY, text, hint, where))
    cluster = election.await_election_end(lambda: policy.sweep(max(policy.size, stop.cluster_size or 0, 1)))
    gone = {node.key for node in conditions.find_stopped_nodes(cluster, stop)}
    left = [node.name for node in cluster.in_sync if node.key not in gone]
    if cluster.master is None or len(left) < cluster.quorum_size:
        problem = Problem(
            EMPTY,
            f"start_empty is set, but without this service {len(left)} of {cluster.cluster_size} nodes are in sync "
            f"and {cluster.quorum_size} are needed: acknowledged writes could be lost",
            "Restore the quorum of the nodes that have data first: playbook eventstore.cluster.recover",
            f"{stop.service} of {policy.name} was not started",
        )
        raise ServiceError.of(problem)


def check_empty_nodes(empty: t.Sequence[str], has_data: HasData, cluster: str) -> Problem | None:
    """Return the problem with empty nodes that start while the others have no quorum; None for a new cluster."""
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
    "check_empty_nodes",
    "check_other_database",
    "explain_surplus",
    "refuse_new",
    "refuse_to_empty",
    "split_known_data",
]
