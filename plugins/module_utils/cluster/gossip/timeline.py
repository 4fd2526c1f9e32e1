# SPDX-License-Identifier: GPL-3.0-or-later
"""A span of time: what happened to a cluster from its first sweep to its last.

That a cluster is healthy now does not say that it was: after a rejoin two nodes were leader for 1.6 s, one of them
exited, and an acknowledged write was gone, while it was healthy before and after (measured on 5.0.11).
"""

from __future__ import annotations

import itertools
import typing as t

from ...common import times
from . import members

if t.TYPE_CHECKING:
    from ...common.endpoint import Endpoint
    from .view import ClusterView, ServerView

Instance = tuple["Endpoint", str]


class Marks(t.TypedDict, total=False):
    """Milestones of the planned restart, in seconds since ``began``.

    ``no_write_s``: the longest time in which no event was acknowledged, where some were written to find out.
    ``switchover_elections``: the elections of the switchover before the stop, which ``elections`` does not count.
    ``switchover``: all events of that switchover.
    """

    silent_s: float
    answered_s: float
    in_sync_s: float
    no_write_s: float
    switchover_elections: int
    switchover: Watched


class Watched(Marks):
    """The events between the first sweep and the last."""

    began: str
    seconds: float
    sweeps: int
    calm_s: float
    elections: int
    epochs: list[int]
    masters: list[str]
    two_masters_s: float
    two_masters: list[str]
    no_quorum_s: float
    restarted: list[str]
    ended: list[str]


class Rejoined(Watched):
    """A restart: seconds from the stop until its nodes had caught up (None if not seen), and the bytes they copied."""

    back_s: float | None
    copied_bytes: int


class Watch:
    """Records the changes since the first sweep. ``restarts``: addresses of nodes for which one restart is planned."""

    def __init__(self, restarts: t.Iterable[Endpoint] = ()) -> None:
        self._wanted = frozenset(restarts)
        self._began = ""
        self._sweeps = 0
        self.stopped_at = 0.0
        self._first = self._last = self._calm_since = 0.0
        self._signature: tuple[object, ...] | None = None
        self._epochs: list[int] = []
        self._masters: list[str] = []
        self._elections = 0
        self._started: dict[Endpoint, set[str]] = {}
        self._restarted: list[str] = []
        self._stopping: set[Instance] = set()
        self._ended: list[str] = []
        self._marks: dict[str, float] = {}
        self._two_masters = _Span()
        self._no_quorum = _Span()

    @property
    def calm_s(self) -> float:
        """Seconds for which the cluster has been stable, up to the last sweep.

        Stable means quorum, the same leader and epoch, and no node that started, exited or stopped answering.
        """
        return self._last - self._calm_since

    def add(self, cluster: ClusterView, now: float) -> None:
        """Take one more sweep; ``now`` is its time on the monotonic clock."""
        if not self._sweeps:
            self._began = times.format_iso()
            self._first = now
        for node in cluster.nodes:
            self._add_exits(node)
            self._add_starts(node)
        self._add_marks(cluster, now)
        self._add_master(cluster)
        self._two_masters.add(now, [node.name for node in cluster.claimants], len(cluster.claimants) > 1)
        self._no_quorum.add(now, [], not cluster.has_quorum)
        signature = _compute_signature(cluster)
        if signature is None or signature != self._signature:
            self._calm_since = now
        self._signature = signature
        self._last = now
        self._sweeps += 1

    def facts(self) -> Watched:
        """Return the recorded events in plain types."""
        return {
            "began": self._began,
            "seconds": round(self._last - self._first, 3),
            "sweeps": self._sweeps,
            "calm_s": round(self.calm_s, 3),
            "elections": self._elections,
            "epochs": list(self._epochs),
            "masters": list(self._masters),
            "two_masters_s": round(self._two_masters.seconds, 3),
            "two_masters": list(self._two_masters.names),
            "no_quorum_s": round(self._no_quorum.seconds, 3),
            "restarted": list(self._restarted),
            "ended": list(self._ended),
            **t.cast("Marks", {f"{mark}_s": round(second, 3) for mark, second in self._marks.items()}),
        }

    def stop(self, now: float) -> None:
        """Record that the stop of the planned restart is sent."""
        self.stopped_at = now
        self._marks["stopped"] = now - self._first

    def _add_marks(self, cluster: ClusterView, now: float) -> None:
        """Record the milestones of the planned restart since the stop. No sweep is made while the service starts."""
        wanted = [node for node in cluster.nodes if not self._wanted.isdisjoint(node.addresses)]
        if "stopped" not in self._marks or not wanted or not all(node.answers for node in wanted):
            return
        self._marks.setdefault("answered", now - self._first)
        if all(node in cluster.in_sync for node in wanted):
            self._marks.setdefault("in_sync", now - self._first)

    def _add_master(self, cluster: ClusterView) -> None:
        """Record the leader, and count elections by epochs. Of two leaders, the one with the later epoch counts."""
        claims = [(node.own.epoch_number, node.name) for node in cluster.claimants if node.own]
        if not claims:
            return
        epoch, name = max(claims, key=lambda claim: (claim[0], claim[1] in self._masters[-1:]))
        is_first, is_other = not self._masters, self._masters[-1:] != [name]
        risen = epoch - self._epochs[-1] if self._epochs else 0
        if is_first or risen > 0:
            self._epochs.append(epoch)
        if is_other:
            self._masters.append(name)
        if not is_first:
            self._elections += max(risen, int(is_other))

    def _add_starts(self, node: ServerView) -> None:
        """Record restarts: an instance id is new at every start, and others may list it before the node answers."""
        instances = {member.instance_id for member in _list_entries(node)}
        known = self._started.setdefault(node.key, set(instances))
        if instances - known and not self._is_wanted(node):
            self._restarted.append(node.name)
        known |= instances

    def _add_exits(self, node: ServerView) -> None:
        """Record exits. A node that exits by itself announces that, and stays listed so; a killed one does not."""
        for member in _list_entries(node):
            instance = node.key, member.instance_id
            if member.state not in members.STOPPING or instance in self._stopping:
                continue
            self._stopping.add(instance)
            if (self._sweeps or member.is_alive) and not self._is_wanted(node):
                self._ended.append(node.name)

    def _is_wanted(self, node: ServerView) -> bool:
        """Tell whether a restart of the node is planned and has not been seen yet."""
        return len(self._started.get(node.key, ())) < 2 and not self._wanted.isdisjoint(node.addresses)


class _Span:
    """The longest time for which something held, up to the first sweep in which it did not; ``names``: their nodes."""

    def __init__(self) -> None:
        self.seconds = 0.0
        self.names: list[str] = []
        self._since: float | None = None
        self._names: list[str] = []

    def add(self, now: float, names: list[str], holds: bool) -> None:
        if self._since is None and holds:
            self._since, self._names = now, names
        if self._since is not None and now - self._since >= self.seconds:
            self.seconds, self.names = now - self._since, self._names
        if not holds:
            self._since = None


def _list_entries(node: ServerView) -> list[members.Member]:
    return [*([node.own] if node.own else []), *(member for _view, member in node.seen)]


def _compute_signature(cluster: ClusterView) -> tuple[object, ...] | None:
    """Return the values that stay the same while the cluster is stable; None while it is not."""
    is_stopping = any(
        entry.is_alive and entry.state in members.STOPPING for node in cluster.nodes for entry in _list_entries(node)
    )
    if cluster.master is None or not cluster.has_quorum or is_stopping:
        return None
    master = cluster.master
    answering = sorted((node.key, node.own.instance_id) for node in cluster.nodes if node.own)
    return master.key, master.own.epoch_number if master.own else None, *answering


def describe_watched(watched: Watched) -> list[str]:
    """Describe each event in a sentence without its full stop."""
    events = []
    if watched["elections"]:
        epochs, masters = watched["epochs"], ", then ".join(watched["masters"])
        number = format_elections(watched["elections"])
        events.append(f"{number}: epoch {epochs[0]} to {epochs[-1]}, leader {masters}")
    if watched["two_masters"]:
        events.append(
            f"{' and '.join(watched['two_masters'])} were leader at the same time for {watched['two_masters_s']:.1f} "
            "s: acknowledged writes of this time may be lost"
        )
    if watched["no_quorum_s"]:  # it may have begun between two sweeps, and none is made while a service starts
        events.append(f"no quorum for over {watched['no_quorum_s']:.1f} s")
    events += [f"{name} exited unexpectedly{times}; see its log" for name, times in _count_names(watched["ended"])]
    events += [f"{name} restarted{times}" for name, times in _count_names(watched["restarted"])]
    return events


def describe_switchover(watched: Watched) -> list[str]:
    """Describe a switchover: first its elections and the longest time without a leader, then any other events."""
    summary = f"a switchover with {format_elections(watched['elections'])}"
    if watched["no_quorum_s"]:
        summary += f" and {watched['no_quorum_s']:.1f} s without a leader"
    return [summary, *describe_watched({**watched, "elections": 0, "no_quorum_s": 0.0})]


def format_elections(count: int) -> str:
    return f"{count} election{'' if count == 1 else 's'}"


def _count_names(names: t.Iterable[str]) -> t.Iterator[tuple[str, str]]:
    for name, same in itertools.groupby(sorted(names)):
        times = len(list(same))
        yield name, f" {times} times" if times > 1 else ""
