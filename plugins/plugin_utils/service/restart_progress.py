# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints how far the nodes are while a restart takes long."""

from __future__ import annotations

import contextlib
import threading
import time
import typing as t

from ...module_utils.cluster.gossip import query, view
from ...module_utils.cluster.gossip.progress import Progress
from ...module_utils.common.errors import EventStoreError
from ...module_utils.common.playbooks.table import Operation
from ..common.remote import notes
from ..common.terminal import show

# A restart that takes longer than this shows its progress, and again after each such time.
PROGRESS_INTERVAL_S = 10.0


def announce_outage(cluster: t.Mapping[str, t.Any], operation: Operation) -> None:
    """Say what the stop of a cluster's only node means. A migration has its own estimate, and also stops idle nodes."""
    if str(cluster.get("cluster_size")) != "1" or operation.traits.is_migration:
        return
    name = cluster.get("name")
    if not notes.read(f"outage of {name}"):  # a run can rehearse the stop first
        notes.write(f"outage of {name}", True)
        show(f"{name} has only one node, so it serves no clients while that node is stopped")


@contextlib.contextmanager
def show_progress(cluster: t.Mapping[str, t.Any], host: str) -> t.Iterator[None]:
    """During a restart, print the progress of the nodes that are not in sync, if this controller can reach them."""
    try:
        targets = query.read_endpoints(cluster.get("endpoints") or [], names=True)
        cluster_size = int(cluster.get("cluster_size") or 0) or None  # text where a template gives it, up to 2.18
        sweeper = query.build_sweeper(cluster.get("tls"))
    except (EventStoreError, ValueError, TypeError):
        yield  # the module says what is wrong
        return
    over = threading.Event()

    def follow() -> None:
        progress = Progress()
        while not over.wait(PROGRESS_INTERVAL_S):
            found = view.ClusterView(query.ask(targets, PROGRESS_INTERVAL_S / 2, sweeper), cluster_size)
            for line in progress.lines(found, time.monotonic()):
                show(f"While {host} restarts: {line}")

    thread = threading.Thread(target=follow, daemon=True)
    thread.start()
    try:
        yield
    finally:
        over.set()
        # Wait no longer: a thread that fails can hang in a lock that this worker was forked with.
        thread.join(PROGRESS_INTERVAL_S)
