# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the steps of playbook promote from what runs now, so that an interrupted run goes on where it was.

Both orders were measured on 24.10.14 and 26.1.0. Under a leader, one voter and one replica swap at a time. Without one,
all nodes are stopped, and the best log starts with just so many others that no majority can be without it: where it
started last, 101 of 301 acknowledged events were lost.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ...common.quorum import quorum
from ...database.data_directory import EPOCH_LEAD
from ...database.lineage import name_promotion
from .nodes import FailoverNode, join_hosts
from .sites import Sites, is_only_marked


@dataclass(frozen=True)
class Request:
    """A run of promote. ``size``: the planned ClusterSize. ``given_up``: the machines in start_empty.

    ``absent_voters``: the nodes that were not looked at, may vote, and are behind no fence.
    ``typed``: the variables of the command.
    """

    cluster: str
    size: int
    lost: t.Sequence[str] = ()
    given_up: t.Sequence[str] = ()
    absent_voters: t.Sequence[str] = ()
    typed: t.Mapping[str, str] = field(default_factory=dict)


class Step(t.TypedDict):
    """The machines whose nodes stop, and then those that start with their planned files.

    ``follow``: machine -> whether its node votes, for all that must have the leader's log before the next step.
    """

    line: str
    stops: list[str]
    starts: list[str]
    follow: dict[str, bool]


class Fork(t.TypedDict):
    """The mark and the proposal that the logs of these machines get where replicas take over without a leader."""

    history: str
    proposal: int
    hosts: list[str]


def needs_full_stop(sites: Sites, request: Request) -> bool:
    """Tell whether all nodes must be stopped, so that the planned voters can elect their first leader."""
    if sites.leader:  # a cluster of one has no place for another node
        return sites.leader.size == 1 < request.size
    is_begun = any(node.is_held or is_only_marked(node) for node in sites.current)
    return is_begun or bool(list_promoted(sites) or sites.returning)


def list_promoted(sites: Sites) -> list[FailoverNode]:
    """List the current nodes that are to get a vote."""
    return [node for node in sites.current if node.is_to_vote and not node.has_its_role]


def list_rewound(sites: Sites, request: Request) -> list[FailoverNode]:
    """List the returning nodes that keep the part of their log which the leader has too, instead of copying it.

    Corrupt ones and those in start_empty do not.
    """
    best = sites.best
    if not best or not best.log["kept"] or not best.history.is_known:
        return []
    return [node for node in sites.returning if node.host not in request.given_up and not node.is_corrupt]


def list_left_stopped(sites: Sites, request: Request) -> list[FailoverNode]:
    """List the corrupt nodes that the run does not need. They keep their data, as a repair is faster than a copy."""
    corrupt = [node for node in sites.current if node.is_corrupt]
    if needs_full_stop(sites, request):
        majority = _choose_first_majority(sites, request)
        return [node for node in corrupt if node not in majority]
    return [node for node in corrupt if not node.runs] if all(node.has_its_role for node in sites.current) else []


def _choose_first_majority(sites: Sites, request: Request) -> list[FailoverNode]:
    """Return the planned voters that start first after a full stop: the best log, and just enough for quorum."""
    best, *voters = (node for node in (*sites.current, *sites.returning) if node.is_to_vote)
    voters.sort(key=lambda node: node.is_corrupt and node in sites.current)  # such a node may not start
    return [best, *voters[: quorum(request.size) - 1]]


def plan_fork(sites: Sites, now: int) -> Fork | None:
    """Return the history name and the epoch proposal that a failover writes to the stopped nodes; None if done.

    That shows in the roles of the configuration files, which are written after all markers.
    """
    best, nodes = sites.best, [*sites.current, *sites.returning]
    histories = {node.history for node in sites.current if node.history.is_known}
    if best is None or (len(histories) <= 1 and all(node.file_votes for node in sites.current if node.is_to_vote)):
        return None
    highest = max(max(node.log["epoch_number"] or 0, node.log["proposal"]) for node in nodes)
    former_times = [max(node.history.began, node.aside_time) for node in nodes]
    history = name_promotion(best.log["end"], now, former_times)
    return Fork(
        history=history, proposal=highest + EPOCH_LEAD, hosts=[node.host for node in sites.current if node.log["end"]]
    )


def plan_first_election(sites: Sites, request: Request) -> list[Step]:
    """Return the steps that start the nodes after a full stop, in an order in which only the best log can win."""
    stopped = list_left_stopped(sites, request)
    nodes = [node for node in (*sites.current, *sites.returning) if node not in stopped]
    best, *others = _choose_first_majority(sites, request)
    rest = [node for node in nodes if node is not best and node not in others]
    steps = [_make_start_step(f"start {best.host}, which has the best log", [best], () if others else [best])]
    if others:
        line = f"start {join_hosts(others)}, and wait until {best.host} leads, or a node with the same log"
        steps.append(_make_start_step(line, others, [best, *others]))
    if rest:
        steps.append(_make_start_step(f"only then start {join_hosts(rest)}", rest, nodes))
    return steps


def plan_swaps(sites: Sites, request: Request) -> list[Step]:
    """Return the steps that exchange voters and replicas one by one while the cluster has a leader.

    At most ClusterSize nodes vote at any time, and the leader is the last to stop.
    """
    follow = {node.host: node.process_votes for node in sites.current if node.runs}
    stopped = list_left_stopped(sites, request)
    ready, waiting, demoted = _group_by_change(node for node in sites.current if node not in stopped)
    steps: list[Step] = []

    def add(line: str, nodes: t.Sequence[FailoverNode], *, stops: bool) -> None:
        """Append a step that starts these nodes in their planned roles; with ``stops``, it stops them first."""
        follow.update((node.host, node.is_to_vote) for node in nodes)
        hosts = [node.host for node in nodes]
        steps.append(Step(line=line, stops=hosts if stops else [], starts=hosts, follow=dict(follow)))

    if ready:
        add(f"start {join_hosts(ready)}", ready, stops=False)
    if sites.returning:
        add(f"start {join_hosts(sites.returning)}, to copy what they lack of the log", sites.returning, stops=False)
    if not steps and (waiting or demoted):
        add("wait until all replicas have the leader's log", [], stops=False)
    while waiting or demoted:
        is_full = sum(follow.values()) >= request.size
        needs_place = not waiting or (waiting[0].is_to_vote and not waiting[0].process_votes and is_full)
        node = (demoted if demoted and needs_place else waiting).pop(0)
        add(_describe_swap(node), [node], stops=node.runs)
    return steps


class _Changes(t.NamedTuple):
    """The nodes that only have to start, those that wait for their role, and the running voters that lose theirs."""

    ready: list[FailoverNode]
    waiting: list[FailoverNode]
    demoted: list[FailoverNode]


def _group_by_change(nodes: t.Iterable[FailoverNode]) -> _Changes:
    """Group the nodes by what they need: only a start, a new role, or the loss of their vote."""
    found = _Changes([], [], [])
    # Those whose file or process votes already come first: an interrupted run, or playbook site, has begun with them.
    for node in sorted(nodes, key=lambda node: (not node.votes, node.is_leader)):
        if not node.runs and (node.votes or not node.is_to_vote):
            found.ready.append(node)
        elif node.process_votes and not node.is_to_vote:
            found.demoted.append(node)
        elif not node.has_its_role:
            found.waiting.append(node)
    return found


def _make_start_step(line: str, nodes: t.Sequence[FailoverNode], follow: t.Sequence[FailoverNode]) -> Step:
    """Return a step that starts ``nodes``, and waits until those in ``follow`` have the leader's log."""
    roles = {node.host: node.is_to_vote for node in follow}
    return Step(line=line, stops=[], starts=[node.host for node in nodes], follow=roles)


def _describe_swap(node: FailoverNode) -> str:
    """Say for the list of steps which role a node gets, and what that means for writes."""
    if node.is_to_vote:
        return f"make {node.host} a voter"
    if node.is_leader:
        return f"move the leader, and make {node.host} a replica: writes pause for one election"
    return f"make {node.host} a replica: writes go on, but until the next step the cluster can lose no voter"
