# SPDX-License-Identifier: GPL-3.0-or-later
"""What ends the wait for a node that does not become a follower."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import catching_up
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop


def wait(monkeypatch: pytest.MonkeyPatch, *, voters: int, was_started: bool) -> list[str]:
    """Wait for a clone that makes no progress."""
    peers = MagicMock(stall_s=120)
    peers.sweep.return_value = MagicMock(in_sync=["voter"] * voters, cluster_size=3)
    monkeypatch.setattr(catching_up, "Watch", MagicMock())
    monkeypatch.setattr(catching_up, "find_stopped_nodes", lambda *_of: [MagicMock(state="Clone")])
    monkeypatch.setattr(catching_up, "missing", lambda *_of: ["es1 is Clone"])
    monkeypatch.setattr(catching_up.RejoinWait, "wait", MagicMock(side_effect=ServiceError("no progress")))
    own = Stop("es", (frozenset({Endpoint("127.0.0.1", 2113)}),), 3)
    return catching_up.wait_until_caught_up(own, lambda: peers, str, float, was_started=was_started, wait_s=0)


def test_a_running_clone_for_which_the_cluster_has_no_place_is_not_waited_for(monkeypatch: pytest.MonkeyPatch) -> None:
    assert wait(monkeypatch, voters=3, was_started=False) == []


def test_a_running_node_that_makes_no_progress_fails_the_task(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(ServiceError, match="it runs, but has made no progress for 120 s: es1 is Clone"):
        wait(monkeypatch, voters=2, was_started=False)
