# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook move_data stops a node that keeps exiting between two of its starts."""

from __future__ import annotations

import contextlib
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service import defined_task
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from tests.doubles.gossip.clusters import ask


def make_stop_request(*, check_mode: bool = False) -> MagicMock:
    """Return the request with which move_data stops a node that was down."""
    cluster = MagicMock(hold="move_data", maintenance=False)
    return MagicMock(state="stopped", check_mode=check_mode, timeout=0, cluster=cluster, replaces=None)


@pytest.mark.parametrize(
    ("state", "hold", "maintenance", "looks"),
    [
        ("stopped", "move_data", False, 2),
        ("stopped", "move_data", True, 0),  # an ordinary turn, whose node is not expected to exit
        ("stopped", "restore", False, 0),
        ("started", "move_data", False, 0),
    ],
)
def test_only_the_stop_of_a_node_that_is_down_waits_for_its_exit(
    state: str, hold: str, maintenance: bool, looks: int
) -> None:
    request = MagicMock(
        state=state, check_mode=False, timeout=60, cluster=MagicMock(hold=hold, maintenance=maintenance)
    )
    running = MagicMock()
    running.nodes.side_effect = [MagicMock(nodes=("a node",)), MagicMock(nodes=())]
    defined_task._await_exit_if_down(request, running, None)
    assert running.nodes.call_count == looks


@pytest.mark.parametrize(("state", "is_refused"), [("Follower", True), ("Initializing", False)])
def test_a_node_that_has_joined_instead_of_exiting_is_not_stopped(
    monkeypatch: pytest.MonkeyPatch, state: str, is_refused: bool
) -> None:
    cluster = ClusterView(ask("Leader", state, "Follower"), 3)
    request, control = make_stop_request(), MagicMock()
    request.make_peers.return_value.sweep.return_value = cluster
    control.running.nodes.return_value = Stop("es-orders", (cluster.nodes[1].addresses,))
    monkeypatch.setattr(defined_task, "_make_control", MagicMock(return_value=control))
    monkeypatch.setattr(defined_task, "_refuse_stop_for_good", MagicMock())
    with pytest.raises(ServiceError, match="has joined") if is_refused else contextlib.nullcontext():
        defined_task.run(request, MagicMock(), MagicMock())
    assert control.bring_to.called is not is_refused


def test_a_dry_run_does_not_wait_for_the_exit() -> None:
    request, running = make_stop_request(check_mode=True), MagicMock()
    defined_task._await_exit_if_down(request, running, None)
    running.nodes.assert_not_called()


def test_a_node_that_has_exited_is_stopped_without_asking_the_others() -> None:
    request, peers = make_stop_request(), MagicMock()
    defined_task._await_exit_if_down(request, MagicMock(nodes=lambda: Stop("es-orders", ())), peers)
    peers.sweep.assert_not_called()


def test_a_node_without_peers_is_not_taken_to_have_joined() -> None:
    request, running = make_stop_request(), MagicMock()
    defined_task._await_exit_if_down(request, running, None)
    running.nodes.assert_called_once()
