# SPDX-License-Identifier: GPL-3.0-or-later
"""What the host asks of the preparation of a stop."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import AsNode, TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import as_node
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import ClusterClient


@pytest.mark.parametrize(("is_dry_run", "override"), [(True, ""), (False, ""), (False, "orders")])
def test_the_own_node_is_named_and_a_dry_run_stays_one(
    monkeypatch: pytest.MonkeyPatch, is_dry_run: bool, override: str
) -> None:
    context = TaskContext(as_node=AsNode("es1", is_decided=bool(override)))
    peers = ClusterClient(
        {"name": "orders", "endpoints": ["127.0.0.1:1", "127.0.0.2:1"], "override": override}, context=context
    )
    monkeypatch.setattr(peers, "sweep", MagicMock())
    monkeypatch.setattr(as_node.conditions, "find_stopped_nodes", lambda *_of: [MagicMock(target=peers.targets[1])])
    monkeypatch.setattr(as_node.preparation.PlannedStop, "await_turn", MagicMock())
    monkeypatch.setattr(as_node.preparation, "prepare", prepare := MagicMock())
    assert as_node.prepare(peers, Stop("es", ()), is_dry_run=is_dry_run) == {}
    assert not as_node.prepare(peers, Stop("es", (frozenset(),)), is_dry_run=is_dry_run)["needs_password"]
    planned, *_others, decide = prepare.call_args.args
    assert (planned.is_dry_run, planned.is_forced) == (is_dry_run, bool(override))
    assert [target.host == "es1" for target in peers.targets] == [False, True]
    assert decide(lambda: ["a backlog"]) == ([] if override else ["a backlog"])
