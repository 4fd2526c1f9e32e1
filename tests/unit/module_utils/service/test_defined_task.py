# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook move_data stops a node that keeps exiting between two of its starts."""

from __future__ import annotations

import contextlib
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import Operation
from ansible_collections.eventstore.cluster.plugins.module_utils.service import defined_task
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling.control import Control
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from tests.doubles.gossip.clusters import ask


def make_stop_request(*, is_dry_run: bool = False) -> MagicMock:
    """Return the request with which move_data stops a node that was down."""
    held = {"operation": Operation.of_playbook("move_data"), "context": TaskContext()}
    return MagicMock(state="stopped", is_dry_run=is_dry_run, timeout=0, replaces=None, **held)


def find_stopped_nodes(monkeypatch: pytest.MonkeyPatch, request: MagicMock, *seen: Stop) -> Stop:
    """Run the task while the service's nodes are these in turn, and return those on which its stop is decided."""
    running = MagicMock(effective=None, nodes=MagicMock(side_effect=seen))
    control, found = Control(running), []
    control.bring_to = lambda *_given: found.append(control.find_running_nodes())
    monkeypatch.setattr(defined_task, "_make_control", MagicMock(return_value=control))
    monkeypatch.setattr(defined_task, "_refuse_stop_for_good", MagicMock())
    defined_task.run(request, MagicMock(), MagicMock())
    return found[0]


STARTING, EXITED = Stop("es-orders", (frozenset(),)), Stop("es-orders", ())


def test_a_node_that_keeps_exiting_is_stopped_although_its_next_start_follows(monkeypatch: pytest.MonkeyPatch) -> None:
    request = make_stop_request()
    request.timeout = 60
    assert find_stopped_nodes(monkeypatch, request, STARTING, EXITED, STARTING) == EXITED
    request.make_peers.return_value.sweep.assert_not_called()


@pytest.mark.parametrize(
    ("state", "hold", "maintenance", "is_dry_run"),
    [
        ("stopped", "move_data", True, False),  # an ordinary turn, whose node is not expected to exit
        ("stopped", "move_data", False, True),
        ("stopped", "restore", False, False),
        ("started", "move_data", False, False),
    ],
)
def test_no_other_task_waits_for_the_exit(
    monkeypatch: pytest.MonkeyPatch, state: str, hold: str, maintenance: bool, is_dry_run: bool
) -> None:
    request = make_stop_request(is_dry_run=is_dry_run)
    request.configure_mock(
        state=state,
        timeout=60,
        config="",
        operation=Operation.of_playbook(hold),
        context=TaskContext(is_maintenance=maintenance),
    )
    assert find_stopped_nodes(monkeypatch, request, STARTING, EXITED) == STARTING


@pytest.mark.parametrize(("state", "is_refused"), [("Follower", True), ("Initializing", False)])
def test_a_node_that_has_joined_instead_of_exiting_is_not_stopped(
    monkeypatch: pytest.MonkeyPatch, state: str, is_refused: bool
) -> None:
    cluster, request = ClusterView(ask("Leader", state, "Follower"), 3), make_stop_request()
    request.make_peers.return_value.sweep.return_value = cluster
    stop = Stop("es-orders", (cluster.nodes[1].addresses,))
    with pytest.raises(ServiceError, match="has joined") if is_refused else contextlib.nullcontext():
        assert find_stopped_nodes(monkeypatch, request, stop) == stop  # whose stop the cluster must permit


@pytest.mark.parametrize(("third", "is_refused"), [(STARTING, True), (EXITED, False)])
def test_a_node_is_refused_as_soon_as_it_stays_in_the_cluster(
    monkeypatch: pytest.MonkeyPatch, third: Stop, is_refused: bool
) -> None:
    monkeypatch.setattr(defined_task, "JOINED_S", 0)
    monkeypatch.setattr(defined_task.conditions, "missing", MagicMock(side_effect=[["not yet"], [], []]))
    request = make_stop_request()
    request.timeout = 60
    with pytest.raises(ServiceError, match="has joined") if is_refused else contextlib.nullcontext():
        assert find_stopped_nodes(monkeypatch, request, STARTING, STARTING, third) == EXITED


def test_a_node_without_peers_is_not_taken_to_have_joined(monkeypatch: pytest.MonkeyPatch) -> None:
    request = make_stop_request()
    request.make_peers.return_value = None
    assert find_stopped_nodes(monkeypatch, request, STARTING) == STARTING
