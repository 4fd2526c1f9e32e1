# SPDX-License-Identifier: GPL-3.0-or-later
"""The next step of a cluster that grows or shrinks, as ``scaling`` and ``conversion`` choose it."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from ...database.identity import ANY_HISTORY

if t.TYPE_CHECKING:
    from ...config.plan_types import Plan, PlannedEndpoint


@dataclass(frozen=True)
class Members:
    """The servers that run at one time, as a cluster of this size."""

    endpoints: list[PlannedEndpoint]
    size: int

    def reduce(self, plan: Plan) -> Plan:
        """Return the plan with only these endpoints."""
        made: Plan = {**plan, "endpoints": self.endpoints, "cluster_size": self.size}
        return {**made, "cluster": {**plan["cluster"], "endpoints": self.endpoints, "cluster_size": self.size}}


@dataclass(frozen=True)
class NextStep:
    """An ``action`` for the node of ``host``. Both are empty if the cluster is as planned."""

    action: str
    host: str
    way: t.Sequence[str]  # a line for this step, and for each later one
    before: Members
    after: Members
    hands_over: bool  # the leader resigns on the way, which needs a user of the database
    awaits_leader: bool = True  # the members ``after`` the step elect one
    # Only between clusters
    services: t.Sequence[str] = ()
    calm_s: int = 0  # that must have passed since the last election
    is_unchecked: bool = False  # the node can be stopped only with the name of the cluster
    joining: t.Sequence[str] = ()  # the hosts on which a node starts on the way
    left: t.Sequence[str] = ()  # the hosts that leave, and no longer run a node
    outdated: t.Sequence[str] = ()  # the hosts that a half-done upgrade has not reached
    # Only between a single node and a cluster
    converts: bool = False
    others: t.Sequence[str] = ()  # the other hosts of the step, in their order
    history: str = ANY_HISTORY  # of the single node
