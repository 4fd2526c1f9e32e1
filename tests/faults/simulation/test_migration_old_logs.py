# SPDX-License-Identifier: GPL-3.0-or-later
"""A return proves that the old cluster has every event that it had acknowledged at the switch."""

from __future__ import annotations

import json
import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import record
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import OLD
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.situation import HAS_EVENTS
from tests.faults.simulation.ledger import State
from tests.faults.simulation.migrations import BACK, SWITCH, UNREACHABLE, Migration
from tests.faults.simulation.node import Node, write_in_place
from tests.faults.simulation.test_migration import begin, lose, refuse
from tests.faults.simulation.test_migration_failures import start_by_hand

ACCEPTED = BACK._replace(accepted=[HAS_EVENTS])
COMMAND = f"accept_loss={HAS_EVENTS}"


@pytest.fixture
def world(tmp_path: Path) -> t.Iterator[Migration]:
    with begin(tmp_path, writes=4) as made:
        yield made


def list_followers(world: Migration) -> list[Node]:
    return [node for node in world.old.nodes if node is not world.old.leader]


def switch_and_reset(world: Migration, nodes: t.Sequence[Node]) -> None:
    """Switch, and give these nodes a snapshot that lacks a few acknowledged events."""
    for node in nodes:
        shutil.copytree(node.db, f"{node.db}-snapshot")
    world.write(world.old, 3)
    world.play(SWITCH)
    for node in nodes:
        shutil.rmtree(node.db)
        os.rename(f"{node.db}-snapshot", node.db)


def record_as_release_2_12(world: Migration) -> None:
    for node in world.new.nodes:
        path = Path(node.config + record.SUFFIX)
        fields = json.loads(path.read_text())
        fields.pop("acknowledged", None)
        path.write_text(json.dumps(fields))


@pytest.mark.parametrize("is_of_2_12", [False, True])
def test_a_majority_that_lacks_a_few_events_is_refused(world: Migration, is_of_2_12: bool) -> None:
    switch_and_reset(world, list_followers(world))
    if is_of_2_12:
        record_as_release_2_12(world)
    assert COMMAND in refuse(world, BACK)


def test_short_logs_are_refused_also_if_a_host_is_lost(world: Migration) -> None:
    switch_and_reset(world, world.old.nodes)
    world.break_host("old3", UNREACHABLE)
    assert "but it reached" in refuse(world, BACK._replace(lost=["old3"]))


def test_a_log_that_has_grown_again_is_refused(world: Migration, monkeypatch: pytest.MonkeyPatch) -> None:
    earlier = world.old.ledger.current
    switch_and_reset(world, world.old.nodes)
    world.old.ledger.current = earlier
    start_by_hand(world, monkeypatch)
    while world.old.nodes[0].data.end <= world.new.nodes[0].data.end:
        world.old.write(b"late", [1])
        world.old.replicate()
    assert COMMAND in refuse(world, BACK)
    world.play(ACCEPTED)
    assert world.list_serving() == [OLD]


@pytest.mark.parametrize("is_back", [True, False])
def test_other_events_in_the_same_epoch_are_noticed(
    world: Migration, monkeypatch: pytest.MonkeyPatch, is_back: bool
) -> None:
    """A snapshot with the host's memory lets the leader go on without an election."""
    world.old.write(b"the-last-stream", [1])
    world.old.replicate()
    world.play(SWITCH)
    for node in world.old.nodes:
        for chunk in Path(node.db).glob("chunk-*"):
            if (offset := chunk.read_bytes().find(b"the-last-stream")) >= 0:
                write_in_place(str(chunk), b"one-more-stream", offset)
    if is_back:
        assert COMMAND in refuse(world, BACK)
    else:
        monkeypatch.setattr(world, "check", lambda: None)
        for node in world.old.nodes:
            os.remove(f"{node.config}.hold")
        assert "an unknown number of events to old" in refuse(world, SWITCH)


@pytest.mark.parametrize("has_grown", [False, True])
def test_after_a_scavenge_of_the_copy_an_old_log_must_not_have_grown_in_the_same_epoch(
    world: Migration, has_grown: bool
) -> None:
    """Its leader has gone on without an election, perhaps from a snapshot, and no records are left to compare."""
    world.play(SWITCH)
    fork = world.old.nodes[0].data.end
    world.write(world.new, 30)
    for node in world.new.nodes:
        node._rewrite([chunk for chunk in node.data.chunks if chunk.start < fork <= chunk.end], ())
    wish = BACK._replace(stop_cluster="new")
    if has_grown:
        for node in world.old.nodes:
            world.old._append(node, world.old._make_events(b"late", [b"{}"]), 0)
            node.flush()
        assert "cannot be compared" in refuse(world, wish)
    else:
        assert "hold on new3" in world.list_tasks(wish)


def test_one_short_log_does_not_prevent_a_return(world: Migration) -> None:
    switch_and_reset(world, list_followers(world)[:1])
    world.play(BACK)
    world.check_serves(OLD)


@pytest.mark.parametrize("is_of_2_12", [False, True])
def test_a_write_that_was_never_acknowledged_is_not_missed(world: Migration, is_of_2_12: bool) -> None:
    def write_to_the_leader_alone() -> None:
        world.old.write(b"unanswered", [1])
        assert world.old.leader
        world.old.leader.flush()
        for node in world.old.nodes:
            world.old.stop(node)

    world.meanwhile["stop"] = write_to_the_leader_alone
    world.play(SWITCH)
    world.old.ledger.current = State()  # the model knows one log, but the cluster may keep that write or drop it
    assert len({node.data.end for node in world.old.nodes}) == 2
    if is_of_2_12:
        record_as_release_2_12(world)
        assert "did not record" in refuse(world, BACK)
    world.play(ACCEPTED if is_of_2_12 else BACK)
    assert world.list_serving() == [OLD]


def test_any_new_node_with_the_copy_serves_for_the_proof(world: Migration) -> None:
    world.play(SWITCH)
    assert "hold on new3" in world.list_tasks(BACK)
    for chunk in Path(world.new.nodes[0].db).glob("chunk-*"):
        os.truncate(chunk, 10)
    world.play(BACK._replace(stop_cluster="new"))
    world.check_serves(OLD)


def test_without_a_readable_copy_the_operator_decides(world: Migration) -> None:
    world.play(SWITCH)
    assert "hold on new3" in world.list_tasks(BACK)
    for node in world.new.nodes:
        for chunk in Path(node.db).glob("chunk-*"):
            os.truncate(chunk, 10)
    assert "cannot be compared" in refuse(world, BACK._replace(stop_cluster="new"))
    world.play(ACCEPTED._replace(stop_cluster="new"))
    world.check_serves(OLD)


@pytest.mark.parametrize("lost", [["new1", "new2", "new3"], []], ids=["lost", "records deleted"])
def test_without_a_record_of_the_switch_the_operator_decides(world: Migration, lost: list[str]) -> None:
    earlier = world.old.ledger.current
    switch_and_reset(world, world.old.nodes)
    world.old.ledger.current = earlier
    for node in world.new.nodes:
        os.remove(node.config + record.SUFFIX)
    for host in lost:
        lose(world, host)
    assert COMMAND in refuse(world, BACK._replace(stop_cluster="new", lost=lost))
    world.play(ACCEPTED._replace(stop_cluster="new", lost=lost))
    assert world.list_serving() == [OLD]
