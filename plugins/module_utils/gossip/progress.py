# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Progress of the nodes that are not in sync yet: bytes behind, the rate, and the estimated time left."""

from __future__ import annotations

import typing as t

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.endpoint import Endpoint
    from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.view import ClusterView, ServerView

_UNITS = ("KiB", "MiB", "GiB", "TiB")


class Progress:
    """Compares each sweep with the first one, so that the estimate is stable."""

    def __init__(self) -> None:
        self._first: dict[Endpoint, tuple[float, int]] = {}

    def lines(self, cluster: ClusterView, now: float) -> list[str]:
        """Return one line for each node of the endpoints that is not in sync."""
        return [self._describe(cluster, node, now) for node in cluster.asked if node not in cluster.in_sync]

    def _describe(self, cluster: ClusterView, node: ServerView, now: float) -> str:
        text = f"{node.name} is {node.state if node.answers else 'silent'}"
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


def format_byte_size(number: float) -> str:
    """Format a number of bytes for people: ``0 B``, ``16.0 MiB``."""
    if number < 1024:
        return f"{number:.0f} B"
    for unit in _UNITS:
        number /= 1024
        if number < 1023.95 or unit == _UNITS[-1]:
            break
    return f"{number:.1f} {unit}"


__all__ = ["Progress", "format_byte_size"]
