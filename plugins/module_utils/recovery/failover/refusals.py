# SPDX-License-Identifier: GPL-3.0-or-later
"""The reasons why playbook promote must not go on. Pure: the nodes come in, and the first reason goes out."""

from __future__ import annotations

import typing as t

from ...cluster.gossip.members import COPYING
from ...common import server_traits
from ...common.errors import SEE_STATUS, Playbook, Problem, Remedy
from ...common.playbooks.table import get_rules
from ...common.quorum import quorum
from ...common.versions import Version
from ...database import identity
from ...database.log.points import format_second
from ...deploy.plan.lost import LOST, list_lost
from ...deploy.upgrade import support
from .nodes import PLAYBOOK, FailoverNode, join_hosts
from .sites import Sites, is_only_marked
from .steps import Request, list_promoted, needs_full_stop, plan_fork

if t.TYPE_CHECKING:
    from ...config.plan_types import Plan

Problems = t.Iterator[Problem]
UNCHANGED = "Nothing was changed"
# These can be over in a moment: a replica lists its lost leader as alive for 12 s (measured).
PASSING = frozenset({"promote-leader-alive", "promote-no-leader", "not-healthy"})


def check_request(plan: Plan, request: Request, hosts: t.Container[str]) -> Problem | None:
    """Return a problem if the inventory or the command forbids promote, without asking a machine; else None.

    ``hosts``: those of the play.
    """
    present = [host for host, machine in plan["hosts"].items() if host not in list_lost(plan) and machine["nodes"]]
    crowded = [host for host in present if len(plan["hosts"][host]["nodes"]) > 1]
    unknown = [host for host in request.given_up if host not in present]
    left_out = [host for host in present if host not in hosts]
    typed = request.typed.get("stop_cluster", request.cluster)
    if server_traits.traits(plan["version"]).managers:
        text = f"playbook promote needs read-only replicas, which servers have from 20.6 on; this is {plan['version']}"
        version = Version.parse(plan["version"])
        upgrade = support.advise_to_plan(version, support.get_today(), "To see the way to such a version")
        return Problem("promote-unsupported", text, UNCHANGED, remedies=upgrade)
    if crowded:
        text = "playbook promote needs one node on each host, as the nodes of a host get their files together"
        return Problem(
            "promote-unsupported", text, f"{UNCHANGED}. {get_rules('promote').on_windows}", ", ".join(crowded)
        )
    if typed != request.cluster:
        text = f"stop_cluster is {typed}, but the cluster is {request.cluster}"
        return Problem("promote-unconfirmed", text, f"{UNCHANGED}. Check that this is the inventory that you mean")
    if unknown:
        text = f"start_empty names {', '.join(unknown)}, but the hosts that are not lost are {', '.join(present)}"
        return Problem("lost-unknown", text, f"{UNCHANGED}. Use the names of the inventory, with commas")
    if left_out:
        text = f"--limit leaves out {', '.join(left_out)}, whose nodes may vote, or have the best log"
        return Problem("promote-limited", text, UNCHANGED, remedies=[Remedy("To look at all", repeat(request))])
    return None


def find_refusal(sites: Sites, request: Request) -> Problem | None:
    """Return the first reason against the run; None if there is none."""
    own = WITHOUT_A_LEADER if needs_full_stop(sites, request) else UNDER_A_LEADER
    return next((problem for condition in (*CONDITIONS, *own) for problem in condition(sites, request)), None)


def require_confirmation(sites: Sites, request: Request) -> Problem | None:
    """Return a problem if the run stops nodes without a check of quorum, and stop_cluster was not typed; else None."""
    if "stop_cluster" in request.typed or not (sites.returning or needs_full_stop(sites, request)):
        return None
    if needs_full_stop(sites, request):
        text = "this stops all nodes, and the cluster goes on from the best log above"
    else:
        text = f"this stops the nodes of {join_hosts(sites.returning)}, and their clients with them"
    remedy = Remedy("If you want that, type the name of the cluster", repeat(request, stop_cluster=request.cluster))
    return Problem("promote-unconfirmed", text, UNCHANGED, remedies=[remedy])


def repeat(request: Request, **more: str) -> Playbook:
    """Return the promote command as it was typed, with more variables for a remedy. An empty value removes one."""
    given = {**request.typed, LOST: ",".join(request.lost), **more}
    return Playbook(PLAYBOOK, {name: value for name, value in given.items() if value})


def advise_to_give_up(request: Request, nodes: t.Sequence[FailoverNode]) -> Remedy:
    """Return the remedy that repeats promote with these nodes in start_empty, which sets their data aside."""
    hosts = ",".join([*request.given_up, *(node.host for node in nodes)])
    return Remedy(
        f"To go on without the data of {join_hosts(nodes)}",
        repeat(request, start_empty=hosts, stop_cluster=request.cluster),
        discards="the events that only they have, which are counted and put aside",
    )


def _advise_to_start_voters(request: Request, sites: Sites) -> list[Remedy]:
    """Return the commands that get a leader from the nodes that have a vote now; none if they are too few."""
    voters = [node for node in sites.current if node.votes and node.log["end"] and not node.is_held]
    if not voters or len(voters) < quorum(max(node.size for node in voters)):
        return []
    stopped = join_hosts((node for node in voters if not node.runs), ",")
    if not stopped:
        return [SEE_STATUS]
    start = Playbook("start", {"release_hold": stopped}, [node.host for node in voters])
    return [Remedy("To go on under a leader, which loses no event", start, repeat(request))]


# -- in each case ------------------------------------------------------------------------------------------------------


def _check_log_exists(sites: Sites, request: Request) -> Problems:
    """Refuse if no node has a log from which the cluster can continue."""
    if sites.best is None:
        text = f"no node{' outside start_empty' if request.given_up else ''} has a log from which the cluster can go on"
        backups = Remedy("If the data are lost, to list the backups", Playbook("backups"))
        yield Problem("promote-no-log", text, f"{UNCHANGED}. Mount the disks of the replicas", remedies=[backups])


def _check_one_database(sites: Sites, request: Request) -> Problems:
    """Refuse if the nodes that keep their data have different databases."""
    voter = next((node for node in sites.current if node.is_to_vote and node.log["database"]), None)
    own = (sites.leader or voter or sites.current[0]).log["database"]
    others = [node for node in sites.current if own and node.log["database"] not in ("", own)]
    if others:
        text = f"{join_hosts(others)} has another database than the other nodes"
        hint = f"{UNCHANGED}. Check that these hosts belong to {request.cluster}"
        yield Problem(identity.TWO, text, hint, remedies=[advise_to_give_up(request, others)])


def _check_start_empty_spares_followers(sites: Sites, request: Request) -> Problems:
    """Refuse start_empty for a node that follows the current leader, and so has the cluster's own log."""
    current = {node.host for node in sites.current if node.is_leader}
    members = [node for node in sites.returning if node.host in request.given_up and node.leader in current]
    if members:
        text = f"start_empty names {join_hosts(members)}, which follows the leader, and so has the cluster's log"
        others = ",".join(host for host in request.given_up if host not in {node.host for node in members})
        again = Remedy("To keep these data", repeat(request, start_empty=others))
        yield Problem("promote-leader-alive", text, UNCHANGED, remedies=[again])


def _check_abandoned_history_not_archived(sites: Sites, request: Request) -> Problems:
    """Refuse to abandon a failover whose log may be in the archive, from where it would overwrite the kept log."""
    kept = sites.best.history.began if sites.best else 0
    newer = [node for node in sites.returning if node.history.began > kept and not is_only_marked(node)]
    if newer and any(node.uses_archive for node in (*sites.current, *newer)):
        yield Problem(
            "promote-archive",
            f"the failover to {join_hosts(newer)} cannot be abandoned, because the archive may contain their log. It "
            "would replace the log that you want to keep",
            f"{UNCHANGED}. Keep the roles of the failover in the inventory",
            remedies=[Remedy("To take the old site back and export its events", repeat(request, start_empty=""))],
        )


def _list_premature_voters(sites: Sites, request: Request) -> list[FailoverNode]:
    """List the planned voters that lack the current log and would win an election or exceed ClusterSize."""
    old = [node for node in sites.returning if node.is_to_vote]
    if needs_full_stop(sites, request):
        return [] if any(node.is_to_vote and node.log["end"] for node in sites.current) else old
    new = [node for node in sites.current if node.is_to_vote and node.file_votes is None and not node.log["end"]]
    places = len(old) + sum(node.votes or node.is_to_vote for node in sites.current)
    return [*old, *new] if places > request.size else []


def _check_old_site_gets_no_vote(sites: Sites, request: Request) -> Problems:
    """Refuse an inventory that gives votes to nodes which lack the current log, as one from before the promotion."""
    old = _list_premature_voters(sites, request)
    if not old:
        return
    best, voters = t.cast("FailoverNode", sites.best), [node for node in sites.current if node.votes]
    time = best.history.began
    since = f", which has gone on without them since {format_second(time)}" if time else ""
    is_fork = any(node.log["end"] for node in old)
    is_interrupted = any(map(is_only_marked, old))
    cause = "The voters are back before the promotion has led" if is_interrupted else "A colleague may have promoted"
    yield Problem(
        "promote-old-site",
        f"the inventory gives votes to {join_hosts(old)}, which do not have the log of {best.host}{since}",
        f"{UNCHANGED}. {cause}. Let the inventory give votes only to {join_hosts(voters or [best])}, and set "
        "eventstore_role: read_only for all others. When these have copied the log, exchange the roles to move there",
        remedies=[
            Remedy("Each time that the roles have changed", repeat(request)),
            *(
                [advise_to_give_up(request, [node for node in sites.current if node.log["end"]])]
                if is_fork and not best.uses_archive
                else []
            ),
        ],
    )


def _check_old_node_replaces_no_absent_voter(sites: Sites, request: Request) -> Problems:
    """Refuse to give a returning node a vote while an absent, unfenced voter may come back too."""
    old = join_hosts(node for node in sites.returning if node.is_to_vote)
    # A failover fences the lost machines before any node starts.
    fenced = request.lost if not sites.leader and plan_fork(sites, now=0) else ()
    if old and set(request.absent_voters) - set(fenced):
        text = f"the inventory gives a vote to {old}, and {', '.join(request.absent_voters)} may return as a voter too"
        hint = f"{UNCHANGED}. Leave the vote with that host, and let {old} return as a replica first"
        yield Problem("promote-leader-alive", text, hint, remedies=[Remedy("Then", repeat(request))])


def _check_no_other_leader(sites: Sites, request: Request) -> Problems:
    """Refuse if a node sees a leader other than that of the current nodes, which may still acknowledge writes."""
    leader = sites.leader.host if sites.leader else ""
    seeing = [
        node for node in sites.current if node.leader not in ("", leader) or (node.is_leader and node.host != leader)
    ]
    if not seeing:
        return
    other = seeing[0].leader or seeing[0].host
    text = f"the node on {other} leads, as {join_hosts(seeing)} can see, and may acknowledge writes"
    if other in request.lost:
        hint = f"{UNCHANGED}. A site that its replicas still reach is not lost. Bring it back, or switch it off"
        again = Remedy("When they answer, to move without a loss", repeat(request, lost="", stop_cluster=""))
    elif other in request.given_up:
        hint, again = UNCHANGED, Remedy("To move without a loss", repeat(request, start_empty="", stop_cluster=""))
    else:
        hint = f"{UNCHANGED}. The inventory must have all hosts of both sites"
        again = SEE_STATUS
    yield Problem("promote-leader-alive", text, hint, remedies=[again])


CONDITIONS: tuple[t.Callable[[Sites, Request], Problems], ...] = (
    _check_log_exists,
    _check_one_database,
    _check_start_empty_spares_followers,
    _check_abandoned_history_not_archived,
    _check_old_site_gets_no_vote,
    _check_old_node_replaces_no_absent_voter,
    _check_no_other_leader,
)


# -- where replicas take over ------------------------------------------------------------------------------------------


def _check_inventory_has_all_voters(sites: Sites, request: Request) -> Problems:
    """Refuse if the cluster has voters that the inventory lacks: no fence would be set against them."""
    size = max(node.size for node in sites.current)
    known = sum(node.file_votes is not False for node in sites.current)
    known += sum(node.file_votes is not False or node.is_held for node in sites.returning)
    if known + len(request.lost) < size and not any(node.is_held for node in sites.current):
        yield Problem(
            "promote-voters-unknown",
            f"the replicas belong to a cluster of {size} voters, and the inventory has {known + len(request.lost)} of "
            "them. The others may only be cut off",
            f"{UNCHANGED}. Put their hosts back into the inventory, with eventstore_role: read_only",
            remedies=[Remedy("Then", repeat(request))],
        )


def _check_running_nodes_answer(sites: Sites, request: Request) -> Problems:
    """Refuse if a running node does not answer, as it may see a leader."""
    silent = [node for node in sites.current if node.runs and not node.state]
    if silent:
        stop = Playbook("stop", {"stop_cluster": request.cluster}, [node.host for node in silent])
        text = f"{join_hosts(silent)} runs and does not answer, so it is not known whether it sees a leader"
        remedies = [SEE_STATUS, Remedy("If it hangs", stop, repeat(request))]
        yield Problem("not-healthy", text, UNCHANGED, remedies=remedies)


def _check_failover_is_needed(sites: Sites, request: Request) -> Problems:
    """Refuse a failover if a majority of the voters is there with their data, and only has to be started."""
    remedies = _advise_to_start_voters(request, sites)
    is_asked_for = request.lost or sites.returning or sites.leader or any(node.is_held for node in sites.current)
    if remedies and not is_asked_for:
        text = "the cluster has no leader, but a majority of its voters is there, with their data"
        yield Problem("promote-no-leader", text, UNCHANGED, remedies=remedies)


def _check_lost_have_no_vote(sites: Sites, request: Request) -> Problems:
    """Refuse an inventory in which the replicas have got their votes, and some lost machines have kept theirs."""
    size, planned = max(node.size for node in sites.current), [*sites.current, *sites.returning]
    if request.size > max(size, sum(node.is_to_vote for node in planned)) and size > 1:
        yield Problem(
            "cluster-size-changes",
            f"the inventory has {request.size} voters, lost hosts among them, and the cluster had {size}",
            f"{UNCHANGED}. Set eventstore_role: read_only for {', '.join(request.lost)}",
            remedies=[Remedy("Then", repeat(request))],
        )


def _check_archive_is_closed(sites: Sites, request: Request) -> Problems:
    """Refuse an archive that both sites use: at each start a node takes from it what its log lacks, unchecked."""
    using = [node for node in sites.current if node.uses_archive]
    if using and request.lost and list_promoted(sites) and request.typed.get("archive_closed") != request.cluster:
        yield Problem(
            "promote-archive",
            "both sites use one archive, which no fence covers. A node that starts replaces the end of its log with "
            "newer chunks from the archive, so either site could overwrite the other's events",
            f"{UNCHANGED}. Revoke the lost hosts' permission to read and to write the archive. Then check that it "
            f"has no chunk that ends after position {sites.current[0].log['end']}",
            join_hosts(using),
            [Remedy("When they can neither read nor write it", repeat(request, archive_closed=request.cluster))],
        )


def _check_best_log_is_intact(sites: Sites, request: Request) -> Problems:
    """Refuse if the best log is corrupt and a shorter one is intact, so that the operator chooses between them."""
    intact = next((node for node in sites.current if node.log["end"] and not node.is_corrupt), None)
    better = sites.current[: sites.current.index(intact)] if intact else []
    if intact and better:
        repair = Remedy("To keep its events", Playbook("repair", limit=[better[0].host]), repeat(request))
        yield Problem(
            "promote-better-log",
            f"{better[0].host} has the best log, but it is corrupt: {better[0].log['corruption'][0]}. The best intact "
            f"log, on {intact.host}, ends at position {intact.log['end']} instead of {better[0].log['end']}",
            "No node was started",
            remedies=[repair, advise_to_give_up(request, better)],
        )


def _check_best_log_votes(sites: Sites, request: Request) -> Problems:
    """Refuse if a planned replica has a better log than all planned voters: it would delete the difference."""
    first = next((node for node in sites.current if node.is_to_vote), None)
    better = [node for node in sites.current[: sites.current.index(first) if first else None] if node.log["end"]]
    if better:
        yield Problem(
            "promote-better-log",
            f"{join_hosts(better)} has a better log than each planned voter, and would delete the difference",
            f"No node was started. To keep all events, exchange the roles of {better[0].host} and one planned voter",
            remedies=[
                *_advise_to_start_voters(request, sites),
                Remedy("Then", repeat(request)),
                advise_to_give_up(request, better),
            ],
        )


WITHOUT_A_LEADER: tuple[t.Callable[[Sites, Request], Problems], ...] = (
    _check_inventory_has_all_voters,
    _check_running_nodes_answer,
    _check_failover_is_needed,
    _check_lost_have_no_vote,
    _check_archive_is_closed,
    _check_best_log_is_intact,
    _check_best_log_votes,
)


# -- where roles are swapped, or the old site returns ------------------------------------------------------------------


def _check_leader_exists(sites: Sites, request: Request) -> Problems:
    """Refuse if the cluster has no leader, and no replica is to be promoted."""
    if sites.leader is None:
        recover = [Remedy("To bring back the voters", Playbook("recover"))]
        yield Problem(
            "promote-no-leader",
            "the cluster has no leader, and the inventory gives no replica a vote",
            f"{UNCHANGED}. If the voters are lost, exchange the roles of the two sites in the inventory",
            remedies=_advise_to_start_voters(request, sites) or recover,
        )


def _check_size_unchanged(sites: Sites, request: Request) -> Problems:
    """Refuse if the inventory has another number of voters than the leader's ClusterSize."""
    size = t.cast("FailoverNode", sites.leader).size
    if size not in (0, request.size):
        yield Problem(
            "cluster-size-changes",
            f"the inventory has {request.size} voters, and the leader runs with ClusterSize {size}",
            f"{UNCHANGED}. Exchange the roles of as many voters as replicas. For another size, set the roles back, let "
            "the hosts leave with eventstore_leaving, and add them again in their new role",
            remedies=[Remedy("For each of these two changes", Playbook("scale"))],
        )


def _check_no_absent_voter_replaced(sites: Sites, request: Request) -> Problems:
    """Refuse to fill the place of a voter that may return: there would be one more than ClusterSize."""
    voters = [node for node in sites.current if node.votes]
    if request.absent_voters and len(voters) < request.size and any(not node.votes for node in list_promoted(sites)):
        leader = t.cast("FailoverNode", sites.leader)
        text = f"{leader.host} leads, and {', '.join(request.absent_voters)} may return as a voter"
        stop = Playbook("stop", {"stop_cluster": request.cluster}, [node.host for node in voters])
        again = repeat(request, stop_cluster=request.cluster)
        remedies = [Remedy("Else, to promote behind a fence, with an outage", stop, again)] if request.lost else []
        hint = f"{UNCHANGED}. A move under a leader needs all voters in the inventory, and switched on"
        yield Problem("promote-leader-alive", text, hint, remedies=remedies)


def _check_all_nodes_follow(sites: Sites, request: Request) -> Problems:
    """Refuse to begin a swap of roles while a running node does not follow the leader."""
    away = [node for node in sites.current if node.runs and not node.follows and node.state not in COPYING]
    if away and not all(node.has_its_role for node in sites.current):
        states = ", ".join(f"{node.host} is {node.state or 'silent'}" for node in away)
        remedies = [SEE_STATUS]
        if not any(node.votes for node in away):  # as when the link between the sites is down
            voters = [node.host for node in sites.current if node.votes]
            stop = Playbook("stop", {"stop_cluster": request.cluster}, voters)
            again = repeat(request, lost=",".join([*request.lost, *voters]), stop_cluster=request.cluster)
            cost = "the events that have not reached a replica, until the return exports them"
            remedies.append(Remedy("To give up the site of the voters", stop, again, discards=cost))
        text = f"roles are swapped only while all nodes follow the leader: {states}"
        yield Problem("not-healthy", text, UNCHANGED, remedies=remedies)


UNDER_A_LEADER: tuple[t.Callable[[Sites, Request], Problems], ...] = (
    _check_leader_exists,
    _check_size_unchanged,
    _check_no_absent_voter_replaced,
    _check_all_nodes_follow,
)
