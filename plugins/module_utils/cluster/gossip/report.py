# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns the answers of all servers into the fact ``es_gossip``: leader, quorum, members and problems."""

from __future__ import annotations

import typing as t

from ...common.endpoint import Endpoint, is_any
from ...common.http.certificate import read
from ...common.sentences import group_by_statement
from . import rules_membership, rules_quorum, rules_reachability
from .advice_generated import UNHEALTHY
from .findings import Doubts, Findings
from .replica_lag import Meter, summarise_replicas
from .replication import Replication
from .types import ClusterFacts, MasterFacts, MemberFacts, ServerFacts, ViewFacts
from .view import ClusterView, ServerView, View

UNREACHABLE = "Unreachable"
_BEHIND = ("leader-stuck", "lagging", "replica-lagging")

# In the order of importance. Each code that a rule reports has an entry in scripts/generate/problem_codes.yml, whose
# severity decides whether it leaves the cluster healthy.
RULES: tuple[t.Callable[[ClusterView], Findings], ...] = (
    rules_quorum.check_has_quorum,
    rules_quorum.check_voter_count,
    rules_quorum.check_several_leaders,
    rules_reachability.check_own_cluster,
    rules_reachability.check_silent_leader,
    rules_reachability.check_no_answer,
    rules_membership.check_forgotten_nodes,
    rules_membership.check_dead_managers,
    rules_reachability.check_wildcard_address,
    rules_reachability.check_impostor,
    rules_quorum.check_has_leader,
    rules_membership.check_unresolved_seeds,
    rules_membership.check_missing_member,
    rules_membership.check_cut_off,
    rules_membership.check_surplus_node,
    rules_membership.check_unexpected_member,
    rules_quorum.check_nodes_in_sync,
    rules_quorum.check_can_replicate,
    rules_quorum.check_agreement,
    rules_quorum.check_replicas_have_leader,
)
# These come after the nodes that are behind.
LESSER_RULES: tuple[t.Callable[[ClusterView], Findings], ...] = (
    rules_reachability.check_certificate_expiry,
    rules_quorum.check_clock_skew,
    rules_quorum.check_same_version,
    rules_membership.check_unreached_seeds,
)


def report(
    cluster: ClusterView,
    doubts: Doubts | None = None,
    now: float = 0.0,
    meter: Meter | None = None,
    replicas: int = 0,
    replication: Replication | None = None,
) -> ClusterFacts:
    """Apply all rules to one sweep, and return the facts of the cluster.

    ``doubts`` remembers the findings of earlier sweeps that count only if they last. Without it, none is confirmed.
    ``meter`` remembers the leader's positions, and gets this sweep. ``replicas``: their number in the inventory.
    ``replication`` gets this sweep too. Without it, no node is behind, because one sweep cannot tell.
    """
    meter, replication = meter or Meter(), replication or Replication()
    meter.add(cluster, now)
    replication.add(cluster, now)
    in_sync = [node for node in cluster.in_sync if not replication.is_behind(node.key) and not cluster.is_too_old(node)]
    has_quorum = _takes_writes(cluster, replication)
    nodes = [_describe_member(cluster, node, meter, in_sync=node in in_sync) for node in cluster.nodes]
    problems = (doubts or Doubts()).settle(list(_apply_rules(cluster, replication)), now)
    master = _describe_node(cluster.master) if cluster.master else None
    leader = master["host"] if master else ""
    return {
        "cluster_size": cluster.cluster_size,
        "quorum_size": cluster.quorum_size,
        "has_quorum": has_quorum,
        "is_stalled": cluster.has_quorum and not has_quorum,
        "can_lose": max(0, len(in_sync) - cluster.quorum_size) if has_quorum else 0,
        "agreed": cluster.agreed,
        "healthy": has_quorum and cluster.agreed and is_healthy_with(problem.code for problem in problems),
        "leader": leader,
        "followers": _list_followers(nodes, leader),
        "master": master,
        "members": nodes,
        "managers": [_describe_server(node) for node in cluster.managers],
        "standby": summarise_replicas(nodes, replicas),
        "unresolved_seeds": [str(seed) for seed in cluster.seeds],
        "nodes_by_state": group_by_statement((_get_shown_state(node), node.name) for node in cluster.nodes),
        "clock_skew_s": round(cluster.clock_skew_s, 3),
        "views": [_describe_view(cluster, view) for view in cluster.views],
        "problems": [problem.facts() for problem in problems],
    }


def _list_followers(nodes: t.Iterable[MemberFacts], leader: str) -> list[str]:
    """List the other hosts with a node in sync; none if the leader's host is unknown, as it may be one of them."""
    hosts = dict.fromkeys(node["host"] for node in nodes if node["in_sync"])
    return [host for host in hosts if leader and host not in ("", leader)]


def name_hosts(facts: ClusterFacts, hosts: t.Mapping[str, str]) -> None:
    """Give the servers in the facts their hosts in the inventory. ``hosts`` maps the name of a server to its host."""
    described: list[MasterFacts | ViewFacts | None] = [
        facts["master"],
        *facts["members"],
        *facts["managers"],
        *facts["views"],
    ]
    for server in filter(None, described):
        server["host"] = hosts.get(server["name"], server["host"])
    facts["leader"] = facts["master"]["host"] if facts["master"] else ""
    facts["followers"] = _list_followers(facts["members"], facts["leader"])


def use_client_addresses(facts: ClusterFacts, cluster: ClusterView) -> None:
    """Replace the internal address at which a server up to 5.x was asked with its address for clients."""
    if cluster.is_modern:
        return
    external = {}
    for member in filter(None, (server.member for server in cluster.servers)):
        host, port = member.external_http
        external[str(member.key)] = str(Endpoint(member.key.host if is_any(host) else host, port))
    described: list[MasterFacts | None] = [facts["master"], *facts["members"], *facts["managers"]]
    for server in filter(None, described):
        server["address"] = external.get(server["address"], server["address"])


def _takes_writes(cluster: ClusterView, replication: Replication) -> bool:
    """Tell whether the cluster has quorum without the nodes that are behind."""
    keeping_up = [node for node in cluster.in_sync if not replication.is_behind(node.key)]
    return cluster.has_quorum and cluster.master in keeping_up and len(keeping_up) >= cluster.quorum_size


def _apply_rules(cluster: ClusterView, replication: Replication) -> Findings:
    yield from rules_quorum.check_stuck_leader(cluster, replication)
    for rule in RULES:
        yield from rule(cluster)
    yield from rules_quorum.check_lag(cluster, replication)
    for rule in LESSER_RULES:
        yield from rule(cluster)


def has_elected_leader(gossip: ClusterFacts) -> bool:
    """Tell whether a majority follows one leader, even if logs stand still. Such a cluster may take writes again."""
    return gossip["has_quorum"] or gossip.get("is_stalled", False)


def list_behind(gossip: ClusterFacts) -> set[str]:
    """Return the names of the nodes whose logs do not keep up, read-only replicas included."""
    return {problem.get("subject", "") for problem in gossip.get("problems", ()) if problem["code"] in _BEHIND}


def is_healthy_with(codes: t.Iterable[str]) -> bool:
    """Tell whether problems with these codes leave a cluster healthy, by their severities."""
    return UNHEALTHY.isdisjoint(codes)


def _get_shown_state(node: ServerView) -> str:
    is_up = node.answers if node.target else node.is_alive
    return node.state if is_up else UNREACHABLE


def _describe_node(node: ServerView) -> MasterFacts:
    external = node.member.external_http if node.member else None
    return {
        "name": node.name,
        "host": node.target.host if node.target else "",
        "address": str(node.target.address if node.target else external),
        "internal": str(node.key),
    }


def _describe_server(node: ServerView) -> ServerFacts:
    return {
        **_describe_node(node),
        "is_alive": node.is_alive,
        "asked": node.target is not None,
        "answers": node.answers,
    }


def _describe_member(cluster: ClusterView, node: ServerView, meter: Meter, *, in_sync: bool) -> MemberFacts:
    member = node.member
    return {
        **_describe_server(node),
        "state": node.state,
        "in_sync": in_sync,
        "is_replica": not member.is_voting if member else None,
        "lag_bytes": cluster.lag_bytes(node),
        "lag_s": meter.measure_lag(node),
        "es_version": node.version,
        "instance_id": member.instance_id if member else None,
        "time_stamp": member.time_stamp if member else None,
        "last_commit_position": member.last_commit_position if member else None,
        "writer_checkpoint": member.writer_checkpoint if member else None,
        "chaser_checkpoint": member.chaser_checkpoint if member else None,
        "epoch_number": member.epoch_number if member else None,
        "epoch_id": member.epoch_id if member else None,
        "node_priority": member.node_priority if member else None,
        "free_bytes": None,
    }


def _describe_view(cluster: ClusterView, view: View) -> ViewFacts:
    offset = view.clock_offset_s
    certificate = read(view.answer.certificate)
    return {
        "name": view.target.title,
        "host": view.target.host,
        "kind": view.target.kind,
        "address": str(view.target.address),
        "ok": view in cluster.trusted,
        "error": "not_itself" if view in cluster.impostors else view.error,
        "text": view.text,
        "status": view.answer.status,
        "is_unreached": view.answer.is_unreached,
        "seconds": round(view.answer.seconds, 4),
        "state": view.state,
        "masters": [cluster.name_at(key) for key in sorted(view.masters)],
        "clock_offset_s": None if offset is None else round(offset, 3),
        "certificate": certificate.facts() if certificate else None,
    }
