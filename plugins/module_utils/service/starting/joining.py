# SPDX-License-Identifier: GPL-3.0-or-later
"""Waits after start_empty or a repair until the nodes have joined the cluster, or are seen to copy its log.

A node with corrupt files can open its ports and answer before it exits, so an answer proves nothing.
"""

from __future__ import annotations

import time
import typing as t

from ...cluster.gossip.members import REPLICA
from ...common.errors import SEE_STATUS, ServiceError
from ...common.wait import wait_until
from ..stopping import conditions

if t.TYPE_CHECKING:
    from ...cluster.gossip.view import ClusterView, ServerView

SETTLE_S = 1.0


class NodeExited(ServiceError):
    """A node exits after its start, for a reason that may be in its files."""


class Joining:
    """The wait for the nodes of ``own``. It gives up after ``stall_s`` without progress."""

    def __init__(self, own: conditions.Stop, sweep: t.Callable[[], ClusterView], stall_s: float) -> None:
        self._own, self._sweep, self._stall_s = own, sweep, stall_s
        self._first_positions: dict[str, int] = {}

    def wait(self, find_exit: t.Callable[[], str], measure_work: t.Callable[[], float]) -> None:
        """Raise NodeExited if ``find_exit`` reports an exit, and ServiceError if the nodes make no progress."""
        work, worked_at = measure_work(), time.monotonic()

        def observe() -> list[str]:
            nonlocal work, worked_at
            missing = self._list_missing(self._sweep())
            if missing and (problem := find_exit()):
                raise NodeExited(problem, where=self._own.service, remedies=[SEE_STATUS])
            if missing and abs((done := measure_work()) - work) >= 1:  # it is opening a large database
                work, worked_at = done, time.monotonic()
            if missing and time.monotonic() - worked_at > self._stall_s:
                raise ServiceError(
                    f"it has not joined the cluster, with no progress for {self._stall_s:g} s: {'; '.join(missing)}",
                    where=self._own.service,
                    hint="It was left running. Read its log",
                    codes=["not-back"],
                    remedies=[SEE_STATUS],
                )
            return missing

        wait_until(observe, lambda missing: not missing, timeout_s=float("inf"), settle_s=SETTLE_S)

    def _list_missing(self, cluster: ClusterView) -> list[str]:
        copying = [node for node in conditions.find_stopped_nodes(cluster, self._own) if self._is_copying(node)]
        rest = (addresses for addresses in self._own.nodes if not any(addresses & node.addresses for node in copying))
        return conditions.missing(cluster, conditions.Stop(self._own.service, tuple(rest)))

    def _is_copying(self, node: ServerView) -> bool:
        """Tell whether the log of this process of the node has grown. A clone has caught up, and waits for a place."""
        own = node.own
        if not node.target and node.member and node.member.is_alive:  # only the gossip of the others describes it
            own = node.member
            if own.is_in_sync or own.state == REPLICA:
                return True
        if not own or own.writer_checkpoint < 0:
            return False
        first = self._first_positions.setdefault(own.instance_id, own.writer_checkpoint)
        return own.writer_checkpoint > first or own.state == "Clone"
