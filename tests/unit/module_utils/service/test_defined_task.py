# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook move_data stops a node that keeps exiting between two of its starts."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service import defined_task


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
    defined_task._await_exit_if_down(request, running)
    assert running.nodes.call_count == looks
