# SPDX-License-Identifier: GPL-3.0-or-later
"""Prepares a stop on the host, with the node's own certificate in place of a password.

Nodes grant such a certificate every request that this needs, if the leader is asked directly (measured on 24.10.14,
26.0.3 and 26.1.0). The key does not leave the host.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from . import conditions, preparation

if t.TYPE_CHECKING:
    from ...cluster.gossip.view import ClusterView
    from .peers import ClusterClient


def prepare(peers: ClusterClient, stop: conditions.Stop, *, is_dry_run: bool) -> dict[str, t.Any]:
    """Check the subscriptions and move the leader, as ``peers.as_node`` asks. Return a report for the controller.

    Raise ServiceError if the stop would make a subscription skip events.
    """
    given = peers.as_node
    if not (given and peers.targets and stop.nodes):
        return {}

    def look() -> ClusterView:
        return peers.sweep(max(peers.size, stop.cluster_size or 0) or None)

    cluster = look()
    own = {node.target for node in conditions.find_stopped_nodes(cluster, stop) if node.target}
    if not (own and cluster.is_modern):
        return {}
    needs_password = peers.tls is not None and not peers.sizes(cluster)
    peers.targets = [replace(target, host=given.host) if target in own else target for target in peers.targets]
    planned = preparation.PlannedStop(
        host=given.host,
        leaving=given.leaving,
        batch=given.batch,
        is_forced=bool(peers.override),
        is_exempt=given.is_exempt,
        wait_s=peers.wait_s,
        whole=peers.whole,
        is_dry_run=is_dry_run,
        maintenance=peers.maintenance,
    )

    def decide(protect: preparation.Protect) -> list[str]:
        return [] if given.is_decided else protect() or []

    caller = preparation.Caller(given.may_skip, given.unfiltered)
    handed = preparation.prepare(planned, planned.await_turn(look), look, peers.node_tls, caller, decide)
    return {
        "warnings": list(handed.warnings),
        "cost": handed.cost,
        "watched": handed.watched,
        "moved": handed.moved,
        "lines": caller.lines,
        "needs_password": needs_password,
    }
