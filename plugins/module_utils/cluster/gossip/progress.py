# SPDX-License-Identifier: GPL-3.0-or-later
"""Progress of the nodes that are not in sync yet: bytes behind, the rate, and the estimated time left."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ...common.space import format_byte_size
from .members import JOINING, MASTERS, REPLICA, SLAVES, STOPPING
from .view import ALLOWED_LAG_BYTES

if t.TYPE_CHECKING:
    from ...common.endpoint import Endpoint
    from .view import ClusterView, ServerView

# A node that finds a leader with another log exits, truncates its own, exits again, and joins at the third start.
_STARTS = 3
# It is silent while it opens a large database, for minutes. The time limit of a wait is multiplied by this for it.
_REOPENING = 10
_JOINING = JOINING | {"PreReadOnlyReplica"}


@dataclass
class _Way:
    """How far a node has come. ``steps``: the instances and states in which it was seen; ``at``: its last advance."""

    at: float
    steps: list[tuple[str, str]] = field(default_factory=list)
    position: int = -1


class Advance:
    """Tells how long the nodes that are not in sync are still worth waiting for."""

    def __init__(self) -> None:
        self._ways: dict[Endpoint, _Way] = {}
        self._silent: set[Endpoint] = set()

    def add(self, cluster: ClusterView, now: float) -> None:
        """Take one more sweep. A new state and a longer log count as an advance, but not an endless row of starts."""
        self._silent = {node.key for node in cluster.asked if not node.own}
        for node in cluster.asked:
            if node in cluster.in_sync:
                self._ways.pop(node.key, None)
            elif node.own:
                way = self._ways.setdefault(node.key, _Way(now))
                step, position = (node.own.instance_id, node.own.state), node.own.writer_checkpoint
                is_new = step not in way.steps
                is_copying = node.own.state in _JOINING and position > way.position
                way.steps += [step] * is_new
                way.position = position
                if (is_new or is_copying) and len(dict(way.steps)) <= _STARTS:
                    way.at = now

    def find_deadline(self, patience_s: float) -> float:
        """Return the time until which a node may still come, if each advance takes at most ``patience_s``."""
        deadlines = [0.0]
        for key, way in self._ways.items():
            is_reopening = key in self._silent and way.steps[-1][1] in _JOINING | STOPPING
            deadlines.append(way.at + patience_s * (_REOPENING if is_reopening else 1))
        return max(deadlines)


class Progress:
    """Compares each sweep with the first one, so that the estimate is stable."""

    def __init__(self) -> None:
        self._first: dict[Endpoint, tuple[float, int]] = {}

    def lines(self, cluster: ClusterView, now: float) -> list[str]:
        """Return one line for each node of the endpoints that is not in sync."""
        return [self._describe(cluster, node, now) for node in cluster.asked if not _has_arrived(cluster, node)]

    def _describe(self, cluster: ClusterView, node: ServerView, now: float) -> str:
        text = f"{node.name} is {node.state if node.answers else 'not up yet'}"
        lag = cluster.lag_bytes(node) if node.answers else None
        if lag is None:
            return text
        text += f", {format_byte_size(lag)} behind"
        began, first = self._first.setdefault(node.key, (now, lag))
        if now <= began:
            return text
        rate = (first - lag) / (now - began)
        if rate <= 0:
            return f"{text}, no progress for {now - began:.0f} s"
        return f"{text}, {format_byte_size(rate)}/s, about {lag / rate:.0f} s left"


def _has_arrived(cluster: ClusterView, node: ServerView) -> bool:
    if node.view and node.view.answer.status == 401:  # its gossip is closed, so only /info tells
        return node.view.state in (*MASTERS, *SLAVES, REPLICA)
    if node.answers and node.state == REPLICA:
        return (cluster.lag_bytes(node) or 0) <= ALLOWED_LAG_BYTES
    return node in cluster.in_sync
