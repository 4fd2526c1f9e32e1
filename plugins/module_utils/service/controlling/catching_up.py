# SPDX-License-Identifier: GPL-3.0-or-later
"""Waits until the nodes of an installed service have caught up, so that the next host can stop."""

from __future__ import annotations

import time
import typing as t

from ...cluster.gossip.timeline import Watch
from ...cluster.gossip.view import ClusterView
from ...common.errors import ServiceError
from ...common.wait import wait_until
from ...host import procfs
from ..stopping.conditions import Stop, find_stopped_nodes, missing
from ..stopping.peers import ClusterClient
from ..stopping.rejoin import RejoinWait


def wait_until_caught_up(
    own: Stop,
    find_peers: t.Callable[[], ClusterClient | None],
    problem: t.Callable[[], str],
    work: t.Callable[[], float],
    *,
    was_started: bool,
    wait_s: float,
    is_new: bool = False,
) -> list[str]:
    """Wait as after a restart. The first host of a stopped cluster cannot, and gets a warning after ``wait_s``.

    A node that ran already and makes no progress gets a warning too, because a later task may be its repair. That does
    not hold if it ``is_new``: the same run has started it, as by a reboot, and must not go on to the next host.
    """
    if not own.nodes or own.cluster_size == 1:
        return []
    if not all(own.nodes):
        return [f"{own.service} runs, but whether it has caught up is not known, because its options name no address"]
    peers = find_peers()
    watch = Watch(address for known in own.nodes for address in known)

    def look() -> ClusterView:
        nonlocal peers
        cluster = peers.sweep() if peers else ClusterView([])
        asked = [node for node in find_stopped_nodes(cluster, own) if node.target]
        if not cluster.master or len(asked) < len(own.nodes):  # gossip lists a node only once it has started
            peers = find_peers() or peers
        watch.add(cluster, time.monotonic())
        return cluster

    elected = wait_until(lambda: look().master, bool, timeout_s=wait_s)
    if not elected.ok or not peers:
        return [f"{own.service} runs, but its cluster has no leader yet"]
    if not was_started and _is_surplus(look(), own):
        return []
    comeback = RejoinWait(own, (), look, watch, stall_s=peers.stall_s, calm_s=peers.calm_s if was_started else 0.0)
    try:
        comeback.wait(peers.name, problem, work)
    except ServiceError:
        if was_started or problem():
            raise
        text = f"it runs, but has made no progress for {peers.stall_s:g} s: {'; '.join(missing(look(), own))}"
        hint = "Read its log and correct the cause. Then use state: restarted, which takes this node first"
        if not is_new:
            return [f"{own.service}: {text}. {hint}"]
        raise ServiceError(text, where=own.service, hint=hint, codes=["not-back"]) from None
    return []


def is_younger(pid: int | None, seconds: float) -> bool:
    """Tell whether a process was started within the last ``seconds``."""
    started = procfs.started_at(pid) if pid and seconds else None
    return started is not None and time.time() - started < seconds


def _is_surplus(cluster: ClusterView, own: Stop) -> bool:
    """Tell whether the nodes are clones for good, because the cluster has all its voters."""
    states = {node.state for node in find_stopped_nodes(cluster, own) if node not in cluster.in_sync}
    return states == {"Clone"} and len(cluster.in_sync) >= cluster.cluster_size
