# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a run stand still before each of its tasks, while a second one does all the work and clients write.

The first run must then stop no node, and discard no event.
"""

from __future__ import annotations

import contextlib
import itertools
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import overtaking
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import NEW, OLD
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.situation import Wish
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.steps import Refusal
from tests.faults.simulation import activity, damage, history, promotions, restores, targets
from tests.faults.simulation.migrations import BACK, PREPARE, SWITCH
from tests.faults.simulation.node import RECENT
from tests.faults.simulation.product import NAME
from tests.faults.simulation.reader import require
from tests.faults.simulation.test_migration import begin
from tests.faults.simulation.watch import End, Outcome, Overtaking, Watch
from tests.faults.simulation.world import Layout, World

Story = t.Callable[[World, int], "Outcome | None"]
_CONFIRMED = {"stop_cluster": NAME}


def play_each_moment(story: Story, layout: Layout, tasks: t.Iterable[int] | None = None) -> tuple[set[str], str]:
    """Return the codes with which the first run has failed, and the first violation."""
    codes, outcomes = set[str](), list["Outcome | None"]()
    for task in itertools.count() if tasks is None else tasks:

        def step(world: World, task: int = task) -> None:
            outcomes.append(story(world, task))
            nodes = world.cluster.present
            require(world.cluster.running == nodes, "a node is down")
            require(not any(map(world.product.is_in_operation, nodes)), "an operation has not ended")

        played = history.History(1, layout, {0: step})
        if (result := history.play(played)).error:
            return codes, history.format_report(played, result)
        if outcomes[-1] is None:
            break
        codes |= outcomes[-1].codes
    return codes, ""


def restore_twice(world: World, task: int) -> Outcome | None:
    target = targets.name_moment(world.cluster.ledger.moments[-1])
    activity.write(world)
    return restores.overtake(world, target, task)


def restore_another_point(world: World, task: int) -> Outcome | None:
    earlier = targets.name_moment(world.cluster.ledger.moments[-1])
    activity.write(world)
    later = targets.name_moment(world.cluster.ledger.moments[-1])
    activity.write(world)
    return restores.overtake(world, later, task, earlier)


def run_twice(world: World, task: int, playbook: t.Callable[[Watch], None]) -> Outcome | None:
    first, second, outcomes = Watch(world), Watch(world), list[Outcome]()

    def happen() -> None:
        second.copies = first.list_copies()  # a failback begins again from the old data
        outcomes.append(second.run(lambda: playbook(second)))
        require(outcomes[0].end is End.DONE, f"the second run has failed: {outcomes[0].message}")
        activity.write(world)

    first.overtaking = Overtaking(task, happen)
    outcome = first.run(lambda: playbook(first))
    return outcome if outcomes else None


def repair_twice(world: World, task: int) -> Outcome | None:
    node = next(node for node in world.cluster.nodes if node is not world.cluster.leader)
    while not (chosen := damage.choose(damage.Kind.FLIPPED_CHUNK, node, world.rng)):
        activity.write(world)
    chosen.inflict(f"{world.machines.controller}/damaged")
    world.product.verify(node)
    return run_twice(world, task, lambda watch: world.product.repair(watch, _CONFIRMED, node))


def fail_over_twice(world: World, task: int) -> Outcome | None:
    promotions.lose_voters(world)
    return run_twice(world, task, lambda watch: world.product.promote(watch, _CONFIRMED))


def fail_back_twice(world: World, task: int) -> Outcome | None:
    fail_over_twice(world, -1)
    promotions.bring_back(world, [node for node in world.cluster.nodes if node.is_lost])
    return run_twice(world, task, lambda watch: world.product.promote(watch, _CONFIRMED))


_ONE, _THREE, _TWO_SITES = Layout(1, 0, RECENT), Layout(3, 0, RECENT), Layout(3, 3, RECENT)
_BEFORE_THE_FIRST_STOP = range(1, 8, 2)  # six nodes are slow, and the holds guard all later tasks
STORIES = [
    (restore_twice, _ONE, None),
    (restore_twice, _THREE, range(8, 18, 3)),
    (restore_another_point, _ONE, range(1, 18, 2)),
    (repair_twice, _THREE, None),
    (fail_over_twice, _TWO_SITES, _BEFORE_THE_FIRST_STOP),
    (fail_back_twice, _TWO_SITES, _BEFORE_THE_FIRST_STOP),
]


@pytest.mark.parametrize(("story", "layout", "tasks"), STORIES)
def test_an_overtaken_run_stops_no_node_and_discards_no_event(story: Story, layout: Layout, tasks: t.Any) -> None:
    codes, violation = play_each_moment(story, layout, tasks)
    assert not violation, violation
    assert overtaking.OVERTAKEN in codes


@pytest.mark.parametrize(("story", "layout", "tasks"), STORIES)
def test_the_simulation_notices_a_run_that_goes_on(
    monkeypatch: pytest.MonkeyPatch, story: Story, layout: Layout, tasks: t.Any
) -> None:
    monkeypatch.setattr(overtaking, "refuse", lambda *_given: None)
    assert "was stopped by a run whose work another one had done" in play_each_moment(story, layout, tasks)[1]


@pytest.mark.parametrize(
    ("earlier", "wish", "step", "others", "serving"),
    [
        ([], PREPARE, "hold", [SWITCH], NEW),
        ([], SWITCH, "hold", [SWITCH], NEW),
        ([PREPARE], SWITCH, "hold", [SWITCH], NEW),
        ([], SWITCH, "pause", [SWITCH, BACK], OLD),
        ([], SWITCH, "stop", [SWITCH, BACK], OLD),
        ([SWITCH], BACK, "claim", [BACK], OLD),
        ([SWITCH], BACK, "hold", [BACK, SWITCH], NEW),
    ],
)
def test_an_overtaken_migration_stops_neither_cluster(
    tmp_path: Path, earlier: list[Wish], wish: Wish, step: str, others: list[Wish], serving: str
) -> None:
    with begin(tmp_path, writes=3) as world:

        def overtake() -> None:
            for other in others:
                world.play(other)
            world.write(world.clusters[serving])

        for each in earlier:
            world.play(each)
        world.meanwhile[step] = overtake
        with contextlib.suppress(Refusal, ServiceError):
            world.play(wish)
            pytest.fail("the first run has succeeded")
        assert not world.meanwhile
        world.check_serves(serving)


def test_a_switch_is_finished_only_when_the_jobs_have_the_login(tmp_path: Path) -> None:
    def fail() -> None:
        raise ServiceError("the connection was lost")

    with begin(tmp_path, writes=3) as world:
        world.meanwhile["jobs of new2"] = fail
        with pytest.raises(ServiceError, match="connection was lost"):
            world.play(SWITCH)
        updated: list[bool] = []
        world.meanwhile["jobs of new2"] = lambda: updated.append(True)
        world.play(SWITCH)
        assert updated
