# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak draws the same steps for a seed, reads what it prints, and shrinks a failure."""

from __future__ import annotations

import pytest

from tests.faults.soak import losses, nights, sequence, steps
from tests.faults.soak.runs import Task
from tests.faults.soak.shrinking import shrink
from tests.faults.soak.steps import Step


def test_a_seed_gives_one_sequence() -> None:
    assert steps.draw(7, 12) == steps.draw(7, 20)[:12]
    assert steps.draw(7, 12) != steps.draw(8, 12)


def test_a_new_kind_leaves_the_other_steps_of_a_seed_as_they_were(monkeypatch: pytest.MonkeyPatch) -> None:
    before = steps.draw(7, 100)
    monkeypatch.setitem(steps.KINDS, "new", steps.Kind(5))
    assert {new.name for new, old in zip(steps.draw(7, 100), before) if new != old} == {"new"}


def test_the_seeds_reach_every_step_trouble_and_setup() -> None:
    drawn = [step for seed in range(200) for step in steps.draw(seed, 12)]
    offered = {(name, how) for name, kind in steps.KINDS.items() for how in kind.hows + kind.slips}
    assert {(step.name, step.how) for step in drawn} == offered
    assert {trouble for step in drawn for trouble in step.troubles} == {*steps.TROUBLES, steps.SECOND_LOSS}
    assert {steps.choose_setup(seed) for seed in range(1, 6)} == {"managers", "nodes", "tls"}
    assert [steps.choose_setup(seed) for seed in range(100)].count("tls") == 50


def test_every_step_can_be_performed() -> None:
    assert set(sequence.PERFORMERS) == set(steps.KINDS)
    assert set(nights.NIGHTS) == set(steps.KINDS["night"].hows)
    assert set(losses.LOSSES) == set(steps.KINDS["lose"].hows)


def test_what_is_printed_can_be_typed() -> None:
    sequence = [*steps.draw(1, 300), Step("patch", "", "leader", "Run the operator's tasks; all", ("kill", "site"))]
    assert steps.parse(steps.show(sequence)) == sequence


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("night; pach", "'pach' is no step; expected one of: site, "),
        ("patch where=node1", "'where' is no key of patch"),
        ("move_data how=aliased", "'aliased' is no how of move_data"),
        ("reboot on=node9", "'node9' is no machine"),
        ("patch at=3 troubles=flood", "'flood' is no trouble"),
        ("night at=3 troubles=kill", "'kill' is no trouble; expected one of: none"),
        ("patch troubles=kill", "expected both at= and troubles="),
    ],
)
def test_a_mistyped_step_is_refused(text: str, error: str) -> None:
    with pytest.raises(ValueError, match=error):
        steps.parse(text)


@pytest.mark.parametrize("needed", [(), (3,), (0, 10), (2, 5, 9)])
def test_shrinking_keeps_only_the_steps_that_are_needed(needed: tuple[int, ...]) -> None:
    sequence = [Step("night", on=str(number)) for number in range(12)]
    cause = [sequence[number] for number in (*needed, 11)]
    tried: list[tuple[Step, ...]] = []

    def fails(candidate: list[Step]) -> bool:
        tried.append(tuple(candidate))
        return set(cause) <= set(candidate)

    assert shrink(sequence, fails) == cause
    assert len(set(tried)) == len(tried) <= (40 if needed else 1)


def test_shrinking_drops_troubles_that_are_not_needed() -> None:
    sequence = steps.parse("move_data at=4 troubles=kill; patch at=9 troubles=kill,site")
    shortest = shrink(sequence, lambda candidate: len(candidate) == 2 and "site" in candidate[-1].troubles)
    assert steps.show(shortest) == "move_data; patch at=9 troubles=site"


@pytest.mark.parametrize(
    ("one_machine", "expected"),
    [
        (True, [("Stop", "leader"), ("Start", "node1"), ("Copy", "")]),
        (False, [(name, machine) for name in ("Stop", "Start", "Copy") for machine in ("leader", "node1", "node3")]),
    ],
)
def test_each_task_that_changes_something_is_made_to_fail(one_machine: bool, expected: list[tuple[str, str]]) -> None:
    tasks = [Task(name, host, False, name != "Read") for name in ("Read", "Stop", "Start") for host in steps.MACHINES]
    tasks.append(Task("Copy", "node2", False, True))
    failures = sequence.list_failures(Step("restore"), tasks, one_machine=one_machine)
    assert [(step.at, step.on) for step in failures] == expected
