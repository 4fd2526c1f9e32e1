# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Which nodes of a cluster answer, which of them is the leader, and how an operator makes another one the leader.

By a hand-over from 20.6 on, before that by a restart of the leader's machine.
"""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.admin.client import Admin, Change
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import GossipError, Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import election, query, rules_quorum, view
from ansible_collections.eventstore.cluster.plugins.module_utils.http import sweep

if t.TYPE_CHECKING:
    import ssl

SWEEP_S = 2.0
# Measured: on 23.10.6 to 26.1.0 while nothing else kept the machine busy, on 3.4.0 and 4.1.4 under writes.
COST = "writes pause for one election: {} in measurements. Clients without retries notice it"
RESIGN_COST, RESTART_COST = COST.format("0.3 to 2.2 s"), COST.format("0.4 to 5.5 s")


def listed(endpoints: t.Sequence[t.Any]) -> list[view.Target]:
    """The database nodes among the endpoints."""
    return [each for each in query.read_endpoints(endpoints, names=True) if each.kind != view.MANAGER]


class Look:
    """Gives the cluster as it is now; ``tls`` as for a sweep."""

    def __init__(self, endpoints: t.Sequence[t.Any], cluster_size: int | None, tls: ssl.SSLContext | None) -> None:
        self._targets = listed(endpoints)
        self._size = cluster_size
        self._sweeper = sweep.Sweeper(sweep.Access(tls))

    def __call__(self) -> view.ClusterView:
        return view.ClusterView(query.ask(self._targets, SWEEP_S, self._sweeper), self._size)


def living(endpoints: t.Sequence[t.Any], tls: ssl.SSLContext | None) -> list[view.Target]:
    """The nodes that answer, the leader first; GossipError if there is no leader that all agree on."""
    cluster = election.awaited(Look(endpoints, 1 if len(listed(endpoints)) == 1 else None, tls))
    master = cluster.master.target if cluster.master else None
    if master is None:
        require_reached(cluster)
        silent = [f"{node.label}: {node.view.text}" for node in cluster.nodes if node.view and node.view.error]
        raise GossipError(
            "no node is leader, so that no change can be written" + (f" ({'; '.join(silent)})" if silent else ""),
            hint="Run playbook eventstore.cluster.status, and restore the quorum first",
        )
    answering = [node.target for node in cluster.nodes if node.target and node.answers]
    return sorted(answering, key=lambda target: target is not master)


def require_reached(cluster: view.ClusterView) -> None:
    """GossipError where nothing is known of the quorum, with the reason."""
    for problem in rules_quorum.no_quorum(cluster):
        if isinstance(problem, Problem) and problem.code == rules_quorum.QUORUM_UNKNOWN:
            raise GossipError.of(problem)


def operator(
    cluster: view.ClusterView, trust: ssl.SSLContext | None, user: str, password: str
) -> t.Callable[[view.ServerView, str], None]:
    """Sends an empty POST to a node as this user; GossipError where it is refused, or the leader knows no such user."""

    def target(node: view.ServerView) -> view.Target:
        if node.target is None:
            raise GossipError(f"{node.name} is not one of the endpoints", hint="Give the endpoints of all nodes")
        return node.target

    first = target(t.cast("view.ServerView", cluster.master))
    admin = Admin.of([first], trust, user, password)
    if admin.user and not admin.knows_password(first):
        raise admin.refusal(first)
    return lambda node, path: admin.change(target(node), Change("POST", path, None, ""))


def nodes_on(cluster: view.ClusterView, machine: str) -> list[view.ServerView]:
    """The nodes of a machine; all other nodes than the leader without a machine."""
    if not machine:
        return [node for node in cluster.nodes if node is not cluster.master]
    found = [node for node in cluster.nodes if node.target and node.target.host == machine]
    if not found:
        hosts = ", ".join(sorted({node.target.host for node in cluster.nodes if node.target}))
        raise ServiceError.of(Problem("no-candidate", f"no node runs on {machine}", f"Name one of {hosts}"))
    return found


def restart_refusal(cluster: view.ClusterView, wanted: t.Sequence[view.ServerView]) -> Problem | None:
    """Why a restart of the leader would not surely make one of these nodes the leader, for nodes up to 5.x.

    Of nodes that have all of the log, the one with the highest NodePriority wins: 23 of 23 elections (measured).
    """
    others = [node for node in cluster.in_sync if node is not cluster.master]
    candidates = [node for node in others if node in wanted]
    if not candidates:
        return Problem("no-candidate", "no other node that may be leader is in sync", "Start it, and wait until it is")
    rest = [node for node in others if node not in wanted]
    if rest and max(map(_priority, candidates)) <= max(map(_priority, rest)):
        names = ", ".join(node.name for node in candidates)
        return Problem(
            "no-priority",
            f"{names} would not surely win the election, as its NodePriority is not the highest of those that are left",
            "Give NodePriority: 1 to that machine alone, in its eventstore_database_options; then run site, "
            "rolling_restart, and this again",
        )
    return None


def _priority(node: view.ServerView) -> int:
    return node.own.node_priority if node.own else 0


__all__ = [
    "RESIGN_COST",
    "RESTART_COST",
    "Look",
    "listed",
    "living",
    "nodes_on",
    "operator",
    "require_reached",
    "restart_refusal",
]
