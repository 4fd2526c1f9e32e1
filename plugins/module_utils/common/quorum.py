# SPDX-License-Identifier: GPL-3.0-or-later
"""Quorum arithmetic: how many database nodes have to agree, and when a split brain becomes possible.

A node counts votes and acknowledgements by its ClusterSize alone, and no node compares sizes with
another (measured on 3.4.0, 4.1.4, 23.10.6 and 24.10.4).
"""

from __future__ import annotations

import typing as t


def quorum(cluster_size: int) -> int:
    """Return how many nodes, itself included, a node with this ClusterSize needs to elect or to acknowledge a write."""
    return cluster_size // 2 + 1


def rate_logs(logs: t.Mapping[str, tuple[int | None, int, int]]) -> dict[str, tuple[int, int]]:
    """Return sort keys by which the highest log wins, as in the server's ElectionsService: last epoch, then length.

    ``logs``: the number and the position of each last epoch, and the end. Positions count only if a number is unknown,
    because a deposed leader can have an older epoch at a later position.
    """
    if any(end and number is None for number, _position, end in logs.values()):
        return {name: (position, end) for name, (_number, position, end) in logs.items()}
    return {name: (number or 0, end) for name, (number, _position, end) in logs.items()}


def count_common_nodes(cluster_sizes: t.Iterable[int]) -> int:
    """Return how many nodes any two groups that can each elect a leader must share; below 1 they may share none."""
    majorities = sorted(map(quorum, cluster_sizes))
    return sum(majorities[:2]) - len(majorities) if len(majorities) > 1 else 1


def allows_split_brain(cluster_sizes: t.Iterable[int]) -> bool:
    """Tell whether a network partition can cause a split brain among nodes with these ClusterSizes.

    It cannot while the two smallest majorities add up to more nodes than there are: then two groups that elect a
    leader have a node in common. Every node counts that runs or may return.
    """
    return count_common_nodes(cluster_sizes) < 1
