# SPDX-License-Identifier: GPL-3.0-or-later
"""Prepares the stop of a leader: checks the persistent subscriptions, and makes the switchover.

The controller does this as a user of the database, or the host with the certificate of its node.
"""

from __future__ import annotations

import typing as t

from ...cluster.admin import backlogs, group_health, nodes
from ...cluster.admin.client import Admin
from ...cluster.admin.groups import Groups, Name
from ...cluster.gossip import election, timeline
from ...common.errors import Again, EventStoreError
from . import handover

if t.TYPE_CHECKING:
    import ssl

    from ...cluster.gossip.view import ClusterView, ServerView
    from ...common.playbooks.table import Operation

_COST = "{} is the leader and is stopped without a switchover, so clients may be unable to write for up to 10 s: {}"
_UNCOUNTED = "Restart any consumer that has not reconnected after the switchover. They could not be counted: {}"

Look = t.Callable[[], "ClusterView"]
# Checks the subscriptions and returns warnings; None if the stop causes no election.
Protect = t.Callable[[], t.Optional[list[str]]]


class Caller:
    """Whoever sends the requests. Without a ``user``, they carry only the certificate of the TLS context, if any.

    ``may_skip``: the groups that may skip events. ``unfiltered``: the groups on $all that have no filter.
    ``checks_consumers``: False if a later task reports the consumers that have not come back.
    """

    def __init__(self, may_skip: t.Sequence[str] = (), unfiltered: t.Sequence[str] = ()) -> None:
        self.user = self.password = ""
        self.may_skip, self.unfiltered = may_skip, unfiltered
        self.rerun: backlogs.Rerun = Again
        self.lines: list[str] = []
        self.checks_consumers = True

    def show(self, line: str) -> None:
        """Keep a line for the operator."""
        self.lines.append(line)

    def protect_subscriptions(self, cluster: ClusterView, trust: ssl.SSLContext | None, wait_s: float) -> list[str]:
        """Wait for backlogs before an election and return warnings. Raise ServiceError if a group would skip events."""
        groups = self.find_groups(cluster, trust)
        if not groups:
            return []
        return backlogs.await_backlogs(groups, self.may_skip, wait_s, show=self.show, rerun=self.rerun)

    def count_consumers(self, cluster: ClusterView, trust: ssl.SSLContext | None) -> dict[Name, int]:
        """Count the consumers of each group that has any. ``protect_subscriptions`` warns of unreadable groups."""
        groups = self.find_groups(cluster, trust)
        if not (groups and self.checks_consumers):
            return {}
        try:
            return {name: count for name, count in groups.count_connections().items() if count}
        except EventStoreError:
            return {}

    def await_consumers(self, before: t.Mapping[Name, int], look: Look, trust: ssl.SSLContext | None) -> list[str]:
        """Wait for the consumers at the new leader, and return a warning for each group that lacks some."""
        groups = self.find_groups(election.await_election_end(look), trust)
        if not groups:
            return [_UNCOUNTED.format("there is no leader")]
        try:
            problems = list(group_health.check_reconnected(groups, before))
        except EventStoreError as error:
            return [_UNCOUNTED.format(error)]
        return [f"After the switchover, {problem.text}. {problem.hint} [{problem.code}]" for problem in problems]

    def find_groups(self, cluster: ClusterView, trust: ssl.SSLContext | None) -> Groups | None:
        """Return the subscription groups; None if there is no leader from 20.6 on to ask."""
        if not (cluster.is_modern and cluster.master and cluster.master.target):
            return None
        return Groups(cluster.master.target, Admin(trust, self.user, self.password if trust else ""), self.unfiltered)


class HandedOver(t.NamedTuple):
    """The result of a switchover: ``warnings``, and ``cost``, one more warning if the leader is stopped.

    ``watched``: the events of the switchover. ``skipped``: a warning if the endpoints of the task do not show
    whether the service is the leader. ``moved``: a sentence that names the new leader.
    """

    warnings: t.Sequence[str] = ()
    cost: str = ""
    has_ended: t.Callable[[], bool] = bool
    watched: timeline.Watched | None = None
    skipped: str = ""
    moved: str = ""

    def after(self, result: t.Mapping[str, t.Any]) -> list[str]:
        """Return the warnings for this result of es_service. If it has failed, ``has_ended`` looks up the leader."""
        was_stopped = self.cost and (self.has_ended() if result.get("failed") else result.get("changed"))
        return [*self.warnings, *([self.cost] if was_stopped else [])]


class PlannedStop(t.NamedTuple):
    """The stop of a service on ``host``.

    ``is_forced``: it may cost the quorum. Then ``batch`` has the hosts that stop at the same time, and ``leaving``
    those that must not become leader. ``is_exempt``: a backlog does not prevent it, unless it needs a switchover.
    """

    host: str
    leaving: t.Collection[str]
    batch: t.Collection[str]
    is_forced: bool
    is_exempt: bool
    wait_s: float
    whole: bool
    is_dry_run: bool
    maintenance: bool = False

    def await_turn(self, look: Look) -> handover.Switchover:
        """Wait until the stop would be permitted, and return the switchover that it needs."""
        wait_s = 0.0 if self.is_forced or self.is_dry_run else self.wait_s
        return handover.await_switchover(
            look, self.host, self.leaving, wait_s=wait_s, whole=self.whole, maintenance=self.maintenance
        )


def is_exempt(operation: Operation, *, removes: bool) -> bool:
    """Tell whether a forced stop belongs to a removal or a recovery."""
    return removes or operation.traits.is_recovery


def prepare(
    stop: PlannedStop,
    turn: handover.Switchover,
    look: Look,
    trust: ssl.SSLContext | None,
    caller: Caller,
    decide: t.Callable[[Protect], list[str]],
) -> HandedOver:
    """Make the switchover of ``turn``. Raise ServiceError if the stop would make a subscription skip events.

    Unless the stop is forced, also raise it if a node does not come back after the switchover.
    ``decide`` gives all hosts of a forced stop the same verdict on the subscriptions.
    """

    def protect(now: ClusterView = turn.cluster) -> list[str] | None:
        hosts = {stop.host, *stop.batch} if stop.is_forced else {stop.host}
        if not _ends_leadership(now, hosts, is_forced=stop.is_forced):
            return None
        return caller.protect_subscriptions(now, trust, stop.wait_s)

    if not stop.is_forced:
        warnings = protect() or []
    elif stop.is_exempt and not turn.successors:
        warnings = []
    else:
        warnings = decide(protect)
    if stop.is_dry_run or not (turn.successors or turn.refusal):
        return HandedOver(warnings)
    leader = t.cast("ServerView", turn.cluster.master)

    def has_ended() -> bool:
        running = {node.own.instance_id for node in look().nodes if node.own}
        return not (leader.own and leader.own.instance_id in running)

    if turn.refusal:
        return HandedOver(warnings, _COST.format(leader.name, turn.refusal), has_ended)
    consumers = caller.count_consumers(turn.cluster, trust)
    watch = timeline.Watch()
    try:
        post = nodes.make_command_sender(turn.cluster, trust, caller.user, caller.password)
        done = handover.hand_over(
            look, post, turn.successors, lambda now: caller.protect_subscriptions(now, trust, stop.wait_s), watch
        )
    except EventStoreError as error:
        if backlogs.CODE in error.codes or (handover.NOT_BACK in error.codes and not stop.is_forced):
            raise
        # The attempts can have taken minutes, and the stop causes one more election.
        warnings = list(dict.fromkeys([*warnings, *(protect(look()) or ())]))
        watched = watch.facts()
        return HandedOver(
            warnings, _COST.format(leader.name, error), has_ended, watched if watched["sweeps"] > 1 else None
        )
    if consumers:
        warnings += caller.await_consumers(consumers, look, trust)
    moved = done.describe(", which can be stopped now")
    return HandedOver([*warnings, *done.warnings], watched=done.watched, moved=moved)


def _ends_leadership(cluster: ClusterView, hosts: t.Container[str], *, is_forced: bool) -> bool:
    """Tell whether stopping these machines stops the leader or, in a forced stop, takes its quorum away."""
    staying = [node for node in cluster.in_sync if not (node.target and node.target.host in hosts)]
    loses_quorum = is_forced and len(staying) < min(cluster.quorum_size, len(cluster.in_sync))
    return cluster.master is not None and (cluster.master not in staying or loses_quorum)
