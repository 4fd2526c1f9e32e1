# SPDX-License-Identifier: GPL-3.0-or-later
"""Problems in what servers know of each other: seeds not reached, members that are missing, dead or surplus."""

from __future__ import annotations

import typing as t

from ...common.errors import Playbook, Problem, Remedy
from ...common.http.certificate import describe_presented
from ...common.sentences import join_names
from . import members
from .findings import Findings, describe_liveness, join_titles
from .view import MANAGER

if t.TYPE_CHECKING:
    from ...common.endpoint import Endpoint
    from .view import ClusterView, ServerView, View

UNEXPECTED_MEMBER = "unexpected-member"


class _DeadManager(t.NamedTuple):
    """The text of the problem about a dead manager, and the database node that runs without it."""

    text: str
    node: ServerView


def check_forgotten_nodes(cluster: ClusterView) -> Findings:
    """Report nodes that are neither asked nor listed: gossip forgets a dead node after 30 minutes."""
    known = cluster.count_voters()
    if known < cluster.cluster_size <= len(cluster.nodes):
        yield Problem(
            "node-forgotten",
            f"only {known} of {cluster.cluster_size} voters are known, and the other nodes are read-only replicas: a "
            "site failover is incomplete, or voters have been down for more than 30 minutes",
            "",
            remedies=[
                Remedy("To apply the roles in the inventory", Playbook("promote")),
                Remedy("To start all nodes of the inventory", Playbook("start")),
            ],
        )
    elif known < cluster.cluster_size:
        yield Problem(
            "node-forgotten",
            f"only {known} of {cluster.cluster_size} nodes are known: the others have been down for more than 30 "
            "minutes, or were never started",
            "Start the missing nodes",
            remedies=[Remedy("To start all nodes of the inventory", Playbook("start"))],
        )


def check_dead_managers(cluster: ClusterView) -> Findings:
    """Report dead managers that were not asked; those that were asked and are silent have separate problems."""
    for text, node in _find_dead_managers(cluster).values():
        yield Problem(
            "dead-manager",
            text,
            f"Start the manager on {node.place}, unless it is already starting: without it, a crashed node is not "
            "restarted. If you have removed this manager, wait: a dead member is dropped after 30 minutes",
        )


def _find_dead_managers(cluster: ClusterView) -> dict[Endpoint, _DeadManager]:
    """Map each dead manager to a message and the database node that still runs on its machine."""
    served = {node.key.host for node in cluster.managers if node.is_alive}
    alone = {node.key.host: node for node in cluster.nodes if node.is_alive and node.key.host not in served}
    dead = {}
    for manager in cluster.managers:
        if not manager.target and manager.key.host in alone:
            node = alone[manager.key.host]
            reporters = join_titles(view for view, _member in manager.seen)
            text = f"the manager {manager.key} is dead in the gossip of {reporters}, and {node.name} runs without it"
            dead[manager.key] = _DeadManager(text, node)
    for seed in cluster.seeds:  # after 30 minutes it is forgotten, and a node that was restarted has never known it
        if seed.host in alone and cluster.node_at(seed) is None and _is_manager_seed(cluster, seed):
            node = alone[seed.host]
            dead[seed] = _DeadManager(f"{node.name} did not reach {seed}, the manager of its host", node)
    return dead


def _is_manager_seed(cluster: ClusterView, seed: Endpoint) -> bool:
    """Tell whether a seed is a manager: it has the managers' port, or only its own machine lists it, as only seed."""
    if any(node.key.port == seed.port for node in cluster.managers):
        return True
    views = _find_views_listing(cluster, [seed])
    seeds = {member.key.host for view in views for member in view.listed if member.is_unresolved_seed}
    return seeds | {view.own.key.host for view in views if view.own} == {seed.host}


def check_unresolved_seeds(cluster: ClusterView) -> Findings:
    """Report unreached seeds at which a server of this cluster should be. Other rules report silent or dead ones."""
    seeds = _find_unexplained_seeds(cluster)
    if not seeds:
        return
    there = [server.key for server in cluster.servers if server.key.host in {seed.host for seed in seeds}]
    is_port = there and {seed.port for seed in seeds}.isdisjoint(server.key.port for server in cluster.servers)
    which = f"these hosts have {join_names(map(str, there))}" if there else "no given endpoint has these addresses"
    reporters, places = _describe_reporters(cluster, seeds)
    yield Problem(
        "gossip-port" if is_port else "unresolved-seed",
        f"{reporters} could not reach the gossip seeds {join_names(map(str, seeds))} yet; {which}",
        f"If a manager or a node should be there, start it, and check the network to it from {places}. If not, correct "
        "GossipSeed on these hosts, or ClusterGossipPort and the records of ClusterDns",
    )


def _find_unexplained_seeds(cluster: ClusterView) -> list[Endpoint]:
    """Find the unreached seeds that are not spare, and at which no server is known to be silent or dead."""
    dead = _find_dead_managers(cluster)
    seeds = []
    for seed in cluster.seeds:
        if seed in dead or cluster.is_spare(seed):
            continue
        server = cluster.node_at(seed)
        if server is None or server.own or (server.is_alive and not server.target):
            seeds.append(seed)
    return seeds


def check_unreached_seeds(cluster: ClusterView) -> Findings:
    """Report unreached seeds that do no harm, as no server of this cluster can be there."""
    seeds = list(filter(cluster.is_spare, cluster.seeds))
    if seeds:
        reporters, places = _describe_reporters(cluster, seeds)
        yield Problem(
            "unreached-seed",
            f"{reporters} could not reach the gossip seeds {join_names(map(str, seeds))}, and no node has these "
            "addresses",
            "Ignore this if new nodes will be started there. Otherwise, or if their site is lost, correct GossipSeed "
            f"on {places} or the ClusterDns records",
        )


def _describe_reporters(cluster: ClusterView, seeds: t.Sequence[Endpoint]) -> tuple[str, str]:
    """Name the servers that list one of these seeds as not reached, and their machines."""
    views = _find_views_listing(cluster, seeds)
    return join_titles(views), join_names(dict.fromkeys(view.target.place for view in views))


def _find_views_listing(cluster: ClusterView, seeds: t.Sequence[Endpoint]) -> list[View]:
    return [
        view
        for view in cluster.trusted
        if any(member.is_unresolved_seed and member.key in seeds for member in view.listed)
    ]


def check_missing_member(cluster: ClusterView) -> Findings:
    if cluster.never_formed:
        return
    others = [view for view in cluster.trusted if view.target.kind != MANAGER]
    for node in [*cluster.asked, *cluster.managers]:
        is_listed = node.seen or node.key in cluster.seeds
        if node.view not in cluster.trusted or is_listed or all(view is node.view for view in others):
            continue
        if node in cluster.managers:
            hint = f"the node on the same host must have {node.key} in GossipSeed"
        else:
            reach = f"that other servers can reach {node.key}"
            hint = f"check its GossipSeed, or ClusterDns and ClusterGossipPort, and {reach}"
        yield Problem(
            "missing-member",
            f"{node.label} answers, but no other node lists it: it is not in the cluster, or has just started",
            f"If it persists, on {node.place}: {hint}",
        )


def check_cut_off(cluster: ClusterView) -> Findings:
    for node in cluster.servers:
        blind = join_titles(view for view, member in node.seen if not member.is_alive)
        if not blind or node.view not in cluster.trusted:
            continue
        if _is_dead_to_peers(cluster, node):
            # As it dials the others itself, it follows although they cannot reach it (23.10.6, 24.10.4: a SAN without
            # its address; a certificate that the others do not trust, when connections are 10 minutes old).
            yield Problem(
                "dead-to-peers",
                f"{node.label} says that it is {node.state}, but is dead in the gossip of {blind}: they cannot reach "
                f"it at {node.key}{describe_presented(node.view.answer.certificate) if node.view else ''}",
                f"It may miss votes in the next election. Check that its certificate covers {node.key.host}, has not "
                "expired, and is signed by a CA in the others' TrustedRootCertificatesPath. Then check the network "
                "and the firewalls between the nodes",
            )
        else:
            yield Problem(
                "cut-off",
                f"{node.label} answers, but is dead in the gossip of {blind}",
                f"If it persists, check the network and firewalls from there to the internal address {node.key} on "
                f"{node.place}, HTTP and TCP",
            )


def _is_dead_to_peers(cluster: ClusterView, node: ServerView) -> bool:
    """Tell whether a node leads or follows and sees others alive, while all of them list it as dead."""
    if not (cluster.is_modern and node.view and node.own and node.own.is_alive and node.own.is_in_sync):
        return False
    own = node.own.instance_id
    others = [member for member in node.view.listed if member.instance_id != own and not member.is_unresolved_seed]
    return any(member.is_alive for member in others) and not node.is_seen_alive


def check_surplus_node(cluster: ClusterView) -> Findings:
    """Report nodes beyond ClusterSize. The leader makes each exit with 0 when it joins; a supervisor restarts it."""
    for node in _find_surplus(cluster):
        yield Problem(
            "surplus-node",
            f"{node.label} is a member ({describe_liveness(node)}), but the leader already has {cluster.cluster_size} "
            "nodes, its ClusterSize, so this node exits with code 0 whenever it joins",
            f"Stop the node on {node.place} permanently, make it a ReadOnlyReplica, or increase ClusterSize on all "
            "nodes, the leader last",
        )


def _find_surplus(cluster: ClusterView) -> list[ServerView]:
    """Find the voters that are joining, or were a moment ago, although no node is missing."""
    if not cluster.is_modern or not cluster.has_quorum or len(cluster.in_sync) < cluster.cluster_size:
        return []
    wants = members.JOINING | members.STOPPING
    voters = [(node, node.member) for node in cluster.nodes if node.member and node.member.is_voting]
    return [node for node, member in voters if member.state in wants and cluster.is_recent(member)]


def check_unexpected_member(cluster: ClusterView) -> Findings:
    are_all_given = len(cluster.asked) >= cluster.cluster_size
    dead = _find_dead_managers(cluster)
    managers = [node for node in cluster.managers if node.key not in dead]
    if not any(node.target for node in cluster.managers):
        managers = [node for node in managers if not node.is_alive]  # who asks no manager expects none
    surplus = _find_surplus(cluster) if are_all_given else []
    for node in [*cluster.nodes, *managers]:
        if node.target or node in surplus:
            continue
        if not are_all_given and node in cluster.nodes:
            yield Problem(
                "not-asked",
                f"{node.label} is a member ({describe_liveness(node)}), but was not queried",
                "Add it to endpoints: only nodes that answer directly count towards the quorum",
            )
        elif node.is_alive:
            yield Problem(
                UNEXPECTED_MEMBER,
                f"{node.label} is a member ({describe_liveness(node)}), but no given endpoint has this address",
                "If its host was replaced, switch that off. Add it to endpoints if it belongs to the cluster. "
                "Otherwise, two clusters share a seed or a DNS name: "
                f"fix GossipSeed or ClusterDns on {node.key.host}",
            )
        else:
            yield Problem(
                "old-member",
                f"{node.label} is still listed ({describe_liveness(node)}), but no given endpoint has this address",
                "If you have removed this host, wait: a dead member is dropped after 30 minutes without an election",
            )
