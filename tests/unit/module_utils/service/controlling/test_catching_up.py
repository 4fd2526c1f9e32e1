# SPDX-License-Identifier: GPL-3.0-or-later
"""What ends the wait for a node that does not become a follower."""

from __future__ import annotations

import time
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import catching_up
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop


def wait(monkeypatch: pytest.MonkeyPatch, *, voters: int, was_started: bool, is_new: bool = False) -> list[str]:
    """Wait for a clone that makes no progress."""
    peers = MagicMock(stall_s=120)
    peers.sweep.return_value = MagicMock(in_sync=["voter"] * voters, cluster_size=3)
    monkeypatch.setattr(catching_up, "Watch", MagicMock())
    monkeypatch.setattr(catching_up, "find_stopped_nodes", lambda *_of: [MagicMock(state="Clone")])
    monkeypatch.setattr(catching_up, "missing", lambda *_of: ["es1 is Clone"])
    monkeypatch.setattr(catching_up.RejoinWait, "wait", MagicMock(side_effect=ServiceError("no progress")))
    own = Stop("es", (frozenset({Endpoint("127.0.0.1", 2113)}),), 3)
    return catching_up.wait_until_caught_up(
        own, lambda: peers, str, float, was_started=was_started, wait_s=0, is_new=is_new
    )


def test_a_running_clone_for_which_the_cluster_has_no_place_is_not_waited_for(monkeypatch: pytest.MonkeyPatch) -> None:
    assert wait(monkeypatch, voters=3, was_started=False) == []


def test_a_node_without_progress_fails_the_task_only_if_this_run_has_started_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    text = "it runs, but has made no progress for 120 s: es1 is Clone"
    assert text in wait(monkeypatch, voters=2, was_started=False)[0]
    with pytest.raises(ServiceError, match=text):
        wait(monkeypatch, voters=2, was_started=False, is_new=True)


def test_a_process_is_new_if_it_is_younger_than_the_run(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(catching_up.procfs, "started_at", lambda _pid: time.time() - 100)
    assert [catching_up.is_younger(7, run_s) for run_s in (0, 50, 500)] == [False, False, True]
