# SPDX-License-Identifier: GPL-3.0-or-later
"""What an operator reads while a restarted node copies what it lacks."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.progress import Progress
from ansible_collections.eventstore.cluster.plugins.module_utils.common.space import format_byte_size
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, node, status


def behind(position: int) -> view.ClusterView:
    words = cluster_of("Master at=10485760", "Slave at=10485760", f"CatchingUp at={position}")
    return view.ClusterView([node(number, words) for number in (1, 2, 3)], 3)


def test_rate_and_estimate_count_from_the_first_look():
    progress = Progress()
    assert progress.lines(behind(0), 100.0) == ["n3 is CatchingUp, 10.0 MiB behind"]
    assert progress.lines(behind(0), 110.0) == ["n3 is CatchingUp, 10.0 MiB behind, no progress for 10 s"]
    assert progress.lines(behind(5242880), 120.0) == ["n3 is CatchingUp, 5.0 MiB behind, 256.0 KiB/s, about 20 s left"]


def test_only_those_that_are_not_in_sync_are_told_of():
    progress = Progress()
    assert progress.lines(view.ClusterView([node(number, HEALTHY) for number in (1, 2, 3)], 3), 0.0) == []
    silent = view.ClusterView([node(1, HEALTHY), node(2, HEALTHY), node(3, REFUSED)], 3)
    assert progress.lines(silent, 0.0) == ["n3 is not up yet"]


@pytest.mark.parametrize(
    ("number", "text"),
    [
        *((0, "0 B"), (1023, "1023 B"), (1024, "1.0 KiB"), (1536, "1.5 KiB"), (2**20 - 1, "1.0 MiB")),
        *((2**30, "1.0 GiB"), (2**60, "1048576.0 TiB")),
    ],
)
def test_sizes(number, text):
    assert format_byte_size(number) == text


@pytest.mark.parametrize(("position", "lines"), [(10**9, 0), (0, 1)])
def test_a_replica_is_shown_only_while_it_is_behind(position, lines):
    words = cluster_of(f"Master at={10**9}", f"Slave at={10**9}", f"ReadOnlyReplica at={position}")
    assert len(Progress().lines(view.ClusterView([node(n, words) for n in (1, 2, 3)], 3), 0.0)) == lines


def test_with_closed_gossip_the_state_in_info_decides():
    views = [node(n, status(401), state) for n, state in enumerate(("Leader", "Follower", "CatchingUp"), start=1)]
    assert Progress().lines(view.ClusterView(views, 3), 0.0) == ["n3 is CatchingUp"]
