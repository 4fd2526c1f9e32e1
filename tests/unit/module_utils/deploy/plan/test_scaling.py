# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps from the nodes that run to the planned ones, against the orders that were measured on real clusters."""

from __future__ import annotations

import itertools
from dataclasses import replace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.quorum import quorum
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import scaling
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.scaling import Voter
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.half_done import (
    report_unfinished_scaling,
)


def cluster(before: int, after: int, master: int = 0) -> tuple[Voter, ...]:
    """n1, n2, …: those that run, and those that are planned."""
    return tuple(
        Voter(f"n{number + 1}", before if number < before else 0, after if number < after else 0, number == master)
        for number in range(max(before, after))
    )


def walk(voters: tuple[Voter, ...], *, resigns: bool) -> list[tuple[tuple[Voter, ...], str]]:
    """Each state with the step that leaves it."""
    found = []
    while (step := scaling.choose_safest_step(voters, resigns=resigns)) is not None:
        found.append((voters, f"{step.action} {'/'.join(step.names)}"))
        voters = step.after
    return [*found, (voters, "")]


def steps(voters: tuple[Voter, ...], *, resigns: bool) -> list[str]:
    return [step for _state, step in walk(voters, resigns=resigns)][:-1]


def test_a_cluster_of_3_to_5_grows_in_the_measured_order():
    assert steps(cluster(3, 5), resigns=False) == ["restart n2", "restart n3", "start n4", "restart n1", "start n5"]


def test_a_later_one_hands_over_first_as_its_master_would_end_the_fourth_node():
    expected = ["restart n2", "restart n3", "hand-over n2/n3", "start n4", "restart n1", "start n5"]
    assert steps(cluster(3, 5), resigns=True) == expected


def test_a_cluster_shrinks_in_the_measured_order():
    expected = ["stop n4", "restart n2", "stop n5", "restart n3", "restart n1"]
    assert steps(cluster(5, 3), resigns=False) == expected
    expected = ["stop n4", "restart n2", "stop n5", "hand-over n2", "restart n1", "restart n3"]
    assert steps(cluster(5, 3), resigns=True) == expected


@pytest.mark.parametrize("resigns", [False, True])
@pytest.mark.parametrize(("before", "after"), [(3, 5), (5, 3), (5, 7), (7, 5)])
def test_no_step_makes_two_masters_possible_whoever_leads(before, after, resigns):
    for master in range(before):
        states = walk(cluster(before, after, master), resigns=resigns)
        assert all(voter.size == voter.planned for voter in states[-1][0])
        for state, _step in states:
            sizes = [voter.size for voter in state if voter.size]
            for cut in itertools.chain.from_iterable(
                itertools.combinations(range(len(sizes)), count) for count in range(1, len(sizes))
            ):
                one = [sizes[number] for number in cut]
                other = [sizes[number] for number in range(len(sizes)) if number not in cut]
                assert not all(any(len(part) >= quorum(size) for size in part) for part in (one, other)), state


def test_a_removed_master_goes_last():
    assert steps(cluster(5, 3, master=4), resigns=False)[0] == "stop n4"


def test_an_interrupted_growth_goes_on():
    voters = (Voter("n1", 3, 5, True), Voter("n2", 5, 5), Voter("n3", 5, 5), Voter("n4", 5, 5), Voter("n5", 0, 5))
    assert scaling.choose_safest_step(voters, resigns=False).names == ("n1",)


def test_an_unsafe_state_is_left_without_another_start():
    """New machines run next to {3,3,3}: two leaders are possible until the old ones have the new size."""
    voters = (*cluster(3, 5)[:3], Voter("n4", 5, 5), Voter("n5", 0, 5))
    assert steps(voters, resigns=False) == ["restart n2", "restart n3", "restart n1", "start n5"]
    voters = (*cluster(3, 5)[:3], Voter("n4", 5, 5), Voter("n5", 5, 5))
    assert steps(voters, resigns=False) == ["restart n2", "restart n3", "restart n1"]


def test_without_a_master_there_is_no_step():
    assert (
        scaling.choose_safest_step([replace(voter, is_master=False) for voter in cluster(3, 5)], resigns=True) is None
    )


def test_what_a_step_does_to_writes_is_told():
    shrinking = cluster(5, 3)
    said = []
    while (step := scaling.choose_safest_step(shrinking, resigns=False)) and step.names != ("n1",):
        said.append(step.writes)
        shrinking = step.after
    assert said[:2] == ["writes go on"] * 2
    assert "can lose no node" in said[2]
    assert said[3] == "writes stop until the node is back"


@pytest.mark.parametrize(
    ("before", "after", "code"), [(1, 3, "single-node"), (3, 1, "single-node"), (3, 7, "two-hops"), (3, 5, None)]
)
def test_what_no_order_can_do_is_refused(before, after, code):
    problem = scaling.check_size_change(cluster(before, after))
    assert (problem.code if problem else None) == code


@pytest.mark.parametrize("resigns", [False, True])
@pytest.mark.parametrize(("before", "after"), [(3, 5), (5, 3)])
def test_a_change_can_be_abandoned_after_each_step(before, after, resigns):
    for state, _step in walk(cluster(before, after), resigns=resigns):
        back = tuple(replace(voter, planned=before * (number < before)) for number, voter in enumerate(state))
        assert all(voter.size == voter.planned for voter in walk(back, resigns=resigns)[-1][0])


def test_status_names_a_change_that_has_not_finished():
    nodes = {"n1": {"running": True, "cluster_size": 3}, "n2": {"running": False, "cluster_size": 5}}
    assert not list(report_unfinished_scaling(nodes))
    (problem,) = report_unfinished_scaling({**nodes, "n3": {"running": True, "cluster_size": 5}})
    assert problem.text.endswith("ClusterSize is 3 on n1; 5 on n3")


def sized(sizes: str, planned: str, master: int = 1) -> list[Voter]:
    """Return n1, n2, … from one digit for each."""
    pairs = enumerate(zip(sizes, planned), start=1)
    return [Voter(f"n{number}", int(size), int(goal), number == master) for number, (size, goal) in pairs]


@pytest.mark.parametrize(("sizes", "planned"), [("1", "1"), ("10", "10"), ("55555", "33300")])
def test_a_single_node_may_stay_and_a_cluster_may_lose_two_nodes(sizes: str, planned: str) -> None:
    assert scaling.check_size_change(sized(sizes, planned)) is None


@pytest.mark.parametrize(
    ("sizes", "writes"), [("0533", "writes pause for an election"), ("0530", "writes stop until the node is back")]
)
def test_the_restart_of_the_leader_is_an_outage_unless_the_others_can_elect_one(sizes: str, writes: str) -> None:
    step = scaling.choose_safest_step(sized(sizes, sizes.replace("5", "3"), master=2), resigns=False)
    assert (step.action, step.names, step.writes) == ("restart", ("n2",), writes)
    assert [voter.name for voter in step.after if voter.is_master] == ["n3"]


def test_no_node_is_made_leader_that_would_make_another_one_exit() -> None:
    assert steps(tuple(sized("5333", "0333")), resigns=True) == ["stop n1"]


def test_writes_may_stop_without_the_leader_if_any_successor_would_lack_its_majority() -> None:
    leader = Voter("n1", 3, 5, is_master=True)
    for others in itertools.permutations([Voter("n2", 5, 5), Voter("n3", 3, 5)]):
        assert scaling._rate_absence(leader, leader, [leader, *others]) == scaling._OUTAGE


def test_the_planned_size_is_reached_only_when_every_node_has_it() -> None:
    assert not scaling._has_planned_size([Voter("n1", 5, 5), Voter("n2", 3, 5), Voter("n3", 5, 5)])
