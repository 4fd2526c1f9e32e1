# SPDX-License-Identifier: GPL-3.0-or-later
"""When the checks of clients and options refuse a migration. test_applications.py has their rules."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import applications, steps
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import NEW, OLD
from tests.faults.simulation.migrations import PREPARE, SWITCH, Migration, ModelHosts
from tests.faults.simulation.test_migration import begin, refuse

ANSWER = {"clients": [{"address": "10.9.0.1", "name": "shop", "is_old": False}], "found": {}, "unchecked": []}


@pytest.fixture
def world(tmp_path: Path) -> t.Iterator[Migration]:
    with begin(tmp_path, writes=1) as made:
        yield made


def connect_client(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ModelHosts, "check_old_nodes", lambda _self, _scan: [ANSWER])
    monkeypatch.setattr(applications, "_find_plugin_port", lambda *_given, **_more: 0)  # the model has no such files


def test_a_tcp_client_refuses_only_an_unconfirmed_switch(world: Migration, monkeypatch: pytest.MonkeyPatch) -> None:
    connect_client(monkeypatch)
    assert "cannot serve these TCP clients of old: 10.9.0.1 (shop)" in refuse(world, SWITCH)
    world.play(PREPARE)
    assert "migration-clients" in world.lines[-1]
    world.play(SWITCH._replace(accepted=[*SWITCH.accepted, "migration-clients"]))
    world.check_serves(NEW)
    assert "What to do for the applications now:" in world.lines


def test_a_client_that_connects_during_the_copy_refuses_too(world: Migration, monkeypatch: pytest.MonkeyPatch) -> None:
    world.meanwhile["copy"] = lambda: connect_client(monkeypatch)
    with pytest.raises(steps.Refusal, match="migration-clients"):
        world.play(SWITCH)
    world.check_serves(OLD)


def test_the_warnings_come_before_the_hold(world: Migration) -> None:
    early: list[str] = []
    world.meanwhile["hold"] = lambda: early.extend(world.lines)
    world.play(PREPARE)
    assert "EnableAtomPubOverHttp" in str(early)


def test_a_later_preparation_refuses_another_chunk_size(world: Migration, monkeypatch: pytest.MonkeyPatch) -> None:
    world.play(PREPARE)
    describe, options = world.describe, {"RunProjections": "All", "ChunkSize": 12345}
    monkeypatch.setattr(
        world, "describe", lambda it: describe(it)._replace(options=options) if it.host == "new3" else describe(it)
    )
    assert "chunk-size-differs new3/database" in refuse(world, PREPARE)
