# SPDX-License-Identifier: GPL-3.0-or-later
"""After start_empty, only a node that joins or copies counts as started."""

from __future__ import annotations

import contextlib
import itertools
from dataclasses import replace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import joining
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from tests.doubles.gossip.answers import REFUSED, cluster_of, node
from tests.doubles.waited_time import WaitedTime

OWN = Stop("es", (frozenset({Endpoint("10.0.0.3", 2113)}),))


def wait(state: str, *, step: int | None = None, exit_reason: str = "") -> None:
    positions = itertools.count(0, step or 0)

    def sweep() -> ClusterView:
        views = [node(number, cluster_of("Master", "Slave", state)) for number in (1, 2, 3)]
        if step is not None:
            position, gossip = next(positions), views[2].gossip
            assert gossip
            members = tuple(replace(member, writer_checkpoint=position) for member in gossip.members)
            views[2] = replace(views[2], gossip=replace(gossip, members=members))
        return ClusterView(views, 3)

    with pytest.MonkeyPatch.context() as patch:
        WaitedTime(patch)
        joining.Joining(OWN, sweep, 0.3).wait(lambda: exit_reason, float)


def test_a_node_must_be_in_sync_or_have_a_growing_log() -> None:
    wait("Slave")
    wait("CatchingUp", step=10)
    with pytest.raises(ServiceError, match=r"has not joined.*n3 is CatchingUp"):
        wait("CatchingUp", step=0)


def test_a_node_that_answers_and_keeps_exiting_has_failed() -> None:
    with pytest.raises(joining.NodeExited, match="4 times"):
        wait("Initializing", exit_reason="was started 4 times")


def test_an_earlier_exit_does_not_count_against_a_node_that_has_caught_up() -> None:
    wait("Slave", exit_reason="has truncated its log")
    wait("Clone", exit_reason="has truncated its log")


def test_the_first_position_that_a_node_reports_is_no_progress(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = WaitedTime(monkeypatch)
    own = node(3, cluster_of("Master", "Slave", "CatchingUp"))

    def sweep() -> ClusterView:
        members = tuple(replace(member, writer_checkpoint=0 if clock.now else -1) for member in own.gossip.members)
        return ClusterView([replace(own, gossip=replace(own.gossip, members=members))], 3)

    with pytest.raises(ServiceError, match="has not joined"):
        joining.Joining(OWN, sweep, 3).wait(str, float)


def test_a_silent_node_is_waited_for_while_it_works_whatever_the_others_say(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = WaitedTime(monkeypatch)
    cluster = ClusterView([node(1, cluster_of("Master", "Slave", "Slave")), node(3, REFUSED)], 3)
    with pytest.raises(ServiceError, match="has not joined") as failure:
        joining.Joining(OWN, lambda: cluster, 2).wait(str, lambda: min(clock.now, 5))
    assert (clock.now, failure.type) == (8, ServiceError), "after NodeExited its data would go aside"


def test_a_replica_that_only_the_others_describe_has_joined(monkeypatch: pytest.MonkeyPatch) -> None:
    WaitedTime(monkeypatch)
    cluster = ClusterView([node(1, cluster_of("Master", "Slave", "ReadOnlyReplica"))], 2)
    joining.Joining(OWN, lambda: cluster, 0).wait(str, float)


def test_several_nodes_of_a_manager_join_as_clones(monkeypatch: pytest.MonkeyPatch) -> None:
    WaitedTime(monkeypatch)
    gossip = cluster_of("Master", "Slave", "Slave", "Clone", "Clone")
    cluster = ClusterView([node(number, gossip) for number in range(1, 6)], 3)
    own = Stop("es", tuple(frozenset({Endpoint(f"10.0.0.{number}", 2113)}) for number in (4, 5)))
    joining.Joining(own, lambda: cluster, 0.3).wait(str, float)


# ----------------------------------------------------------------------------------------------------------------------
# A node that starts empty need not be among the endpoints: replace asks only the nodes that already run.


@pytest.mark.parametrize(("state", "has_joined"), [("Slave", True), ("Slave dead", False), ("Unknown", False)])
def test_the_gossip_of_the_others_decides(monkeypatch: pytest.MonkeyPatch, state: str, has_joined: bool) -> None:
    monkeypatch.setattr(joining, "SETTLE_S", 0)
    said = cluster_of("Master", "Slave", state)
    cluster = ClusterView([node(1, said), node(2, said)], 2)
    waiting = joining.Joining(Stop("new", (cluster.nodes[2].addresses,)), lambda: cluster, 0)
    with contextlib.nullcontext() if has_joined else pytest.raises(ServiceError, match="has not joined"):
        waiting.wait(str, float)
