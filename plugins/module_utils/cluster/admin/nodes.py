# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the nodes of a cluster that answer, and their leader, and prepares a switchover.

From 20.6 on the leader resigns; before that, its machine is restarted.
"""

from __future__ import annotations

import typing as t

from ...common.errors import SEE_STATUS, Again, GossipError, Playbook, Problem, Remedy, ServiceError
from ...common.http import sweep
from ..gossip import election, query, rules_quorum, view
from .client import Admin, Change

if t.TYPE_CHECKING:
    import ssl

SWEEP_S = 2.0
# docs/docsite/rst/limits.rst has the measurements.
RESIGN_COST = "writes pause until a new leader is elected: a few seconds, or longer on busy hosts. Clients must retry"
RESTART_COST = "writes pause until a new leader is elected: several seconds. Clients must retry"


def list_database_nodes(endpoints: t.Sequence[t.Any]) -> list[view.Target]:
    """The database nodes among the endpoints."""
    return [target for target in query.read_endpoints(endpoints, names=True) if target.kind != view.MANAGER]


class ClusterPoller:
    """A callable that returns the current view of the cluster; ``tls`` as for a sweep."""

    def __init__(self, endpoints: t.Sequence[t.Any], cluster_size: int | None, tls: ssl.SSLContext | None) -> None:
        self._targets = list_database_nodes(endpoints)
        self._size = cluster_size
        self._sweeper = sweep.Sweeper(sweep.Access(tls))

    def __call__(self) -> view.ClusterView:
        return view.ClusterView(query.ask(self._targets, SWEEP_S, self._sweeper), self._size)


def find_living_nodes(endpoints: t.Sequence[t.Any], tls: ssl.SSLContext | None) -> list[view.Target]:
    """The nodes that answer, the leader first; GossipError if there is no leader that all agree on."""
    cluster = election.await_election_end(
        ClusterPoller(endpoints, 1 if len(list_database_nodes(endpoints)) == 1 else None, tls)
    )
    master = cluster.master.target if cluster.master else None
    if master is None:
        require_reached(cluster)
        silent = [f"{node.label}: {node.view.text}" for node in cluster.nodes if node.view and node.view.error]
        raise GossipError(
            "no node is leader, so no change can be written" + (f" ({'; '.join(silent)})" if silent else ""),
            hint="Restore the quorum first",
            remedies=[SEE_STATUS],
        )
    answering = [node.target for node in cluster.nodes if node.target and node.answers]
    return sorted(answering, key=lambda target: target is not master)


def require_reached(cluster: view.ClusterView) -> None:
    """Raise GossipError, with the reason, if it is unknown whether the cluster has quorum."""
    for problem in rules_quorum.check_has_quorum(cluster):
        if isinstance(problem, Problem) and problem.code == rules_quorum.QUORUM_UNKNOWN:
            raise GossipError.of(problem)


def make_command_sender(
    cluster: view.ClusterView, trust: ssl.SSLContext | None, user: str, password: str
) -> t.Callable[[view.ServerView, str], None]:
    """Return a function that sends an empty POST to a node as this user; without one, as the certificate in ``trust``.

    Raise GossipError if the leader does not know the user. The function raises it if a node refuses the request.
    """

    def target(node: view.ServerView) -> view.Target:
        if node.target is None:
            raise GossipError(f"{node.name} is not one of the endpoints", hint="List all nodes in endpoints")
        return node.target

    first = target(t.cast("view.ServerView", cluster.master))
    admin = Admin.of([first], trust, user, password) if user else Admin(trust)
    if admin.user:
        admin.require_password(first)
    return lambda node, path: admin.change(target(node), Change("POST", path, None, ""))


def select_nodes_on(cluster: view.ClusterView, machine: str) -> list[view.ServerView]:
    """Return the nodes of a machine or, if ``machine`` is empty, all nodes except the leader."""
    if not machine:
        return [node for node in cluster.nodes if node is not cluster.master]
    found = [node for node in cluster.nodes if node.target and node.target.host == machine]
    if not found:
        hosts = ", ".join(sorted({node.target.host for node in cluster.nodes if node.target}))
        raise ServiceError.of(Problem("no-candidate", f"no node runs on {machine}", f"Name one of {hosts}"))
    return found


def check_restart_elects(cluster: view.ClusterView, wanted: t.Sequence[view.ServerView]) -> Problem | None:
    """Return a problem unless a restart of the leader is sure to elect one of these nodes (up to 5.x).

    Of nodes that have all of the log, the one with the highest NodePriority wins: 23 of 23 elections (measured).
    """
    others = [node for node in cluster.in_sync if node is not cluster.master]
    candidates = [node for node in others if node in wanted]
    if not candidates:
        return Problem(
            "no-candidate", "no other node that may be leader is in sync", "Start it, and wait until it is in sync"
        )
    rest = [node for node in others if node not in wanted]
    if rest and max(map(_get_priority, candidates)) <= max(map(_get_priority, rest)):
        names = ", ".join(node.name for node in candidates)
        return Problem(
            "no-priority",
            f"{names} might not win the election: its NodePriority is not the highest among the remaining nodes",
            "Set NodePriority: 1 in the eventstore_database_options of that host only",
            remedies=[Remedy("Then", Playbook("site"), Playbook("rolling_restart"), Again())],
        )
    return None


def _get_priority(node: view.ServerView) -> int:
    return node.own.node_priority if node.own else 0
