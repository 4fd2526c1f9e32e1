# SPDX-License-Identifier: GPL-3.0-or-later
"""Waits after a restart until the nodes are back, also those that exited at the rejoin, and no election follows.

It waits while there is progress: a copy may take hours, but a node that stands still is a failure.
"""

from __future__ import annotations

import time
import typing as t

from ...cluster.gossip.timeline import Watch, describe_watched
from ...common.errors import SEE_STATUS, Problem, ServiceError
from ...common.wait import wait_until
from . import conditions

if t.TYPE_CHECKING:
    from ...cluster.gossip.view import ClusterView, ServerView


class OthersAway(ServiceError):
    """The wait after a restart has failed because of other nodes. That is no reason to stop the restarted one."""


class RejoinWait:
    """The wait after one restart. ``before``: the nodes in sync before the stop. ``watch`` records the sweeps.

    ``stall_s``: the longest time without progress. ``calm_s``: how long leader and epoch must be stable.
    """

    def __init__(
        self,
        stop: conditions.Stop,
        before: t.Iterable[ServerView],
        look: t.Callable[[], ClusterView],
        watch: Watch,
        *,
        stall_s: float,
        calm_s: float,
    ) -> None:
        self._stop, self._look, self._watch = stop, look, watch
        self._before = {node.key for node in before}
        self._stall_s, self._calm_s = stall_s, calm_s
        self._best: dict[object, float] = {}
        self._moved = time.monotonic()
        self._back_s: float | None = None
        self._most_behind = 0

    def wait(
        self, cluster_name: str, problem: t.Callable[[], str], work: t.Callable[[], float] = float
    ) -> dict[str, t.Any]:
        """Wait, and return what was seen; raise ServiceError if ``problem`` reports one, or progress has stopped.

        ``work`` grows while a node opens its database, of which gossip shows nothing.
        ``back_s``: seconds from the stop until its nodes were caught up for good; ``copied_bytes``: at the least.
        """
        stuck = state = ""
        away: list[str] = []

        def look() -> list[str]:
            nonlocal state, away
            cluster = self._look()
            state = conditions.make_fingerprint(cluster)
            now = time.monotonic()
            lacks = conditions.missing(cluster, self._stop)
            self._note_back(cluster, now, is_back=not lacks)
            away = self._report_absent(cluster) if not lacks or self._lacks_voters(cluster) else []
            lacks = [*lacks, *away]
            for key, left in self._measure_progress(cluster, work, is_back=not lacks):
                if key not in self._best or left < self._best[key]:
                    self._best[key] = left
                    self._moved = now
            return lacks or self._report_unstable()

        def is_over(lacks: list[str]) -> bool:
            nonlocal stuck
            if lacks:
                stuck = problem()
                if stuck:
                    away.clear()
                if not stuck and time.monotonic() - self._moved > self._stall_s:
                    stuck = f"it made no progress for {self._stall_s:g} s"
            return not lacks or bool(stuck)

        waited = wait_until(look, is_over, timeout_s=float("inf"))
        watched = self._watch.facts()
        if away:
            raise self._explain_absence(cluster_name, [*away, *describe_watched(watched)])
        if waited.last:
            failure = Problem(
                "not-back",
                f"it was restarted, but {stuck}: {'; '.join([*waited.last, *describe_watched(watched)])}",
                "It was left as it is. Read its log before another node is stopped",
                self._stop.name_in(cluster_name),
            )
            error = ServiceError.of(failure)
            error.if_stopped = ServiceError(failure.text, where=failure.where, hint="Read its log", codes=error.codes)
            raise error
        return {
            "state": state,
            "seconds": self._watch.calm_s,
            "calm": self._watch.calm_s,
            "watched": {**watched, "back_s": self._back_s, "copied_bytes": self._most_behind},
        }

    def _explain_absence(self, cluster_name: str, reasons: t.Sequence[str]) -> OthersAway:
        text = f"after its restart, other nodes made no progress for {self._stall_s:g} s: {'; '.join(reasons)}"
        hint = "It was left running. Start the other nodes or read their logs, and run it again when they are in sync"
        return OthersAway.of(Problem("not-back", text, hint, self._stop.name_in(cluster_name), [SEE_STATUS]))

    def _lacks_voters(self, cluster: ClusterView) -> bool:
        """Tell whether the restarted nodes are ready, and cannot join because too few others are to elect a leader."""
        own = conditions.find_stopped_nodes(cluster, self._stop)
        ready = [node for node in cluster.nodes if node.answers and node.state != "Initializing"]
        if cluster.master or len(own) < len(self._stop.nodes) or not all(node in ready for node in own):
            return False
        return sum(map(conditions.votes, ready)) < cluster.quorum_size

    def _note_back(self, cluster: ClusterView, now: float, *, is_back: bool) -> None:
        lags = [cluster.lag_bytes(node) or 0 for node in conditions.find_stopped_nodes(cluster, self._stop)]
        self._most_behind = max([self._most_behind, *lags])
        if not is_back:
            self._back_s = None
        elif self._back_s is None:
            self._back_s = round(now - self._watch.stopped_at, 3)

    def _measure_progress(
        self, cluster: ClusterView, work: t.Callable[[], float], *, is_back: bool
    ) -> t.Iterator[tuple[object, float]]:
        """Yield each thing that is waited for, with a number that falls with progress."""
        for node in cluster.nodes:
            lag = cluster.lag_bytes(node)
            yield (node.key, node.state, lag is None), lag or 0
        own = conditions.find_stopped_nodes(cluster, self._stop)
        if not own or any(not node.answers or node.state == "Initializing" for node in own):
            yield "work", -int(work())
        if is_back:
            yield "calm", -self._watch.calm_s

    def _report_absent(self, cluster: ClusterView) -> list[str]:
        """Report the nodes that were in sync before the stop and are not now: a rejoin can make other nodes exit."""
        there = [*cluster.in_sync, *conditions.find_stopped_nodes(cluster, self._stop)]
        away = [node for node in cluster.nodes if node.key in self._before and node not in there]
        return [f"{node.name} was in sync before the stop, and is not in sync now" for node in away]

    def _report_unstable(self) -> list[str]:
        """Report that the cluster is not stable yet.

        A healthy one had an election 1 s after that of the rejoin, two leaders, and a node that exited 1.6 s after that
        (measured on 5.0.11).
        """
        calm_s = self._watch.calm_s
        return [] if calm_s >= self._calm_s else [f"the cluster had one leader and one epoch only for {calm_s:.1f} s"]
