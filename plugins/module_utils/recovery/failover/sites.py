# SPDX-License-Identifier: GPL-3.0-or-later
"""Divides the nodes into those whose log goes on, and those that return with a log from before a promotion.

The marks of the logs decide, never the inventory: a colleague's older one must not turn the two round.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from ...common.quorum import rate_logs
from ...database.lineage import History

if t.TYPE_CHECKING:
    from .nodes import FailoverNode


@dataclass(frozen=True)
class Sites:
    """``current``: the nodes whose log goes on, the best one first. ``returning``: those whose data go aside."""

    current: t.Sequence[FailoverNode]
    returning: t.Sequence[FailoverNode]

    @property
    def leader(self) -> FailoverNode | None:
        """The current node that leads; None if there is none."""
        return next((node for node in self.current if node.is_leader), None)

    @property
    def best(self) -> FailoverNode | None:
        """The node with the best log; None if no node has one."""
        return next((node for node in self.current if node.log["end"]), None)


def divide(nodes: t.Sequence[FailoverNode], given_up: t.Container[str]) -> Sites:
    """Divide the nodes into those whose log continues, and those whose data are to be set aside.

    ``given_up``: the machines in start_empty, whose data are set aside whatever they hold.
    """
    kept = [node for node in nodes if node.host not in given_up and not _is_being_set_aside(node)]
    newest = max(filter(_has_written_history, kept), key=_rank_history, default=None)
    has_leader = any(node.is_leader and not _is_of_older_history(node, newest) for node in kept)
    current = []
    for node in kept:
        cannot_join = has_leader and _is_marked_by_failed_promotion(node, newest)
        if not (_is_of_older_history(node, newest) or cannot_join):
            current.append(node)
    return Sites(rank(current), [node for node in nodes if node not in current])


def rank(nodes: t.Sequence[FailoverNode]) -> list[FailoverNode]:
    """Sort nodes as an election does. Intact logs win ties, and then planned voters."""
    rates = rate_logs({node.host: (node.log["epoch_number"], node.log["epoch"], node.log["end"]) for node in nodes})
    return sorted(nodes, key=lambda node: (rates[node.host], not node.is_corrupt, node.is_to_vote), reverse=True)


def list_returned(sites: Sites) -> list[FailoverNode]:
    """List the nodes that have returned since the promotion, and still keep their old data."""
    if sites.best is None or sites.best.history.promoted_at is None:
        return []
    history = sites.best.history
    old = [node for node in sites.current if node.log["aside"] and node.log["aside_history"] != history.name]
    return [node for node in old if not _is_aside_older(node, history)]


def _is_aside_older(node: FailoverNode, promotion: History) -> bool:
    """Tell whether a node's data were set aside before this promotion, and so by an earlier operation.

    If the set-aside log is unreadable, the time in its name decides.

    A promotion is named after all old data of its nodes, and the data of a returning node after that promotion.
    """
    known = node.log.get("aside_is_older")
    return node.aside_time < promotion.began if known is None else known


def is_only_marked(node: FailoverNode) -> bool:
    """Tell whether a promotion has written its history marker to a node, but the log has not grown since."""
    fork = node.history.promoted_at
    return fork is not None and node.log["end"] <= fork and not node.is_leader


def _is_being_set_aside(node: FailoverNode) -> bool:
    """Tell whether an interrupted run has put the data of a node aside, or a part of them."""
    return node.log["is_half_aside"] or (node.is_held and not node.log["end"] and bool(node.log["aside"]))


def _has_written_history(node: FailoverNode) -> bool:
    """Tell whether a node's history is known, and is not only the marker of a promotion that has written nothing."""
    return node.history.is_known and not is_only_marked(node)


def _rank_history(node: FailoverNode) -> tuple[int, int]:
    """Return the key by which the node with the newest history, and then the longest log, sorts last."""
    return node.history.began, node.log["end"]


def _is_of_older_history(node: FailoverNode, newest: FailoverNode | None) -> bool:
    """Tell whether a node's log is from before the history of the node ``newest``, so that its data must go aside.

    Example: ``newest`` was promoted on Tuesday at position 500, and has begun an epoch there. Of the other nodes,

    - one that has written under another history is older;
    - one that has only the mark of Monday's promotion is older, but one with only Wednesday's is not;
    - one whose history is unknown is older, unless it has that epoch at 500, or a later one of ``newest``.
    """
    if newest is None or not node.log["end"] or node.history == newest.history:
        return False
    if _has_written_history(node):
        return True
    if is_only_marked(node):
        return node.history.began <= newest.history.began
    # Its mark does not say whose log it has copied. Of the new site's it would have an epoch.
    fork, own, theirs = newest.history.promoted_at, node.log["kept"], newest.log["kept"]
    if fork is None:
        return False
    shared = (own["epochs"].items() & theirs["epochs"].items()) if own and theirs else set()
    return not any(position >= fork for _id, position in shared)


def _is_marked_by_failed_promotion(node: FailoverNode, newest: FailoverNode | None) -> bool:
    """Tell whether a node was marked by a promotion that never led, and so cannot join the others as it is."""
    return is_only_marked(node) and newest is not None and node.history != newest.history
