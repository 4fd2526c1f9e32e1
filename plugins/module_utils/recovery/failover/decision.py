# SPDX-License-Identifier: GPL-3.0-or-later
"""All that a run of playbook promote will do, once nothing forbids it."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from . import messages, refusals, steps
from .sites import Sites, list_returned

if t.TYPE_CHECKING:
    from ...common.errors import Problem
    from ..restore.choice.candidates import CutFacts
    from .nodes import FailoverNode
    from .steps import Fork, Request, Step


@dataclass(frozen=True)
class Decision:
    """The steps of a run, and the hosts that each of its parts concerns."""

    steps: list[Step]
    is_full_stop: bool  # all nodes are stopped, and the planned voters elect their first leader
    fork: Fork | None
    runs_hooks: bool
    unconfirmed: Problem | None  # the name of the cluster has to be typed
    repairs: list[str]  # how the nodes in left_stopped get back
    # The log that goes on
    history: str  # after the fork, if there is one
    kept: CutFacts | None  # None if it cannot be read
    log_size: int
    # Hosts
    current: list[str]  # their logs go on, the best one first
    returning: list[str]  # their data go aside
    rewound: list[str]  # those of them that get back the part of their log which the leader has too
    returned: list[str]  # they have returned in an earlier run, and still keep their old data
    stops: list[str]  # their nodes stop together, before the steps
    new: list[str]  # they have no node yet
    empty: list[str]  # they may have to copy the whole log
    left_stopped: list[str]  # their nodes are not started, because their logs are corrupt


def make(sites: Sites, request: Request, now: int) -> Decision:
    """Decide for sites that have a log to go on with. ``now``: in ticks, by the clock of the host with the best one."""
    best, everyone = t.cast("FailoverNode", sites.best), [*sites.current, *sites.returning]
    is_full_stop = steps.needs_full_stop(sites, request)
    fork = steps.plan_fork(sites, now) if is_full_stop else None
    corrupt = steps.list_left_stopped(sites, request)
    return Decision(
        steps=(steps.plan_first_election if is_full_stop else steps.plan_swaps)(sites, request),
        is_full_stop=is_full_stop,
        fork=fork,
        runs_hooks=not (is_full_stop or request.lost),  # they may depend on the lost site
        unconfirmed=refusals.require_confirmation(sites, request),
        repairs=messages.advise_repair(corrupt),
        history=fork["history"] if fork else best.log["history"],
        kept=best.log["kept"],
        log_size=sites.current[0].log["size"],
        current=_list_hosts(sites.current),
        returning=_list_hosts(sites.returning),
        rewound=[] if fork else _list_hosts(steps.list_rewound(sites, request)),
        returned=[] if fork else _list_hosts(list_returned(sites)),
        stops=_list_hosts(everyone if is_full_stop else sites.returning),
        new=_list_hosts(node for node in everyone if node.file_votes is None),
        empty=_list_hosts([*sites.returning, *(node for node in sites.current if not node.log["end"])]),
        left_stopped=_list_hosts(corrupt),
    )


def _list_hosts(nodes: t.Iterable[FailoverNode]) -> list[str]:
    return [node.host for node in nodes]
