# SPDX-License-Identifier: GPL-3.0-or-later
"""The seconds that a loss of the voters would cost are never too few, and what is unknown is not 0."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import (
    facts,
    query,
    replica_lag,
    replication,
    view,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.report import report
from tests.doubles.gossip.answers import AWAY, FROZEN, HEALTHY, codes, judge, node, problem
from tests.doubles.gossip.two_sites import FENCED, FIRST, LEADERLESS, PROMOTED, SECOND, VOTERS, ask, place, sweep


def measure(*sweeps, replicas=0):
    """Return the facts after these sweeps, which are 10 s apart."""
    meter = replica_lag.Meter()
    return [report(cluster, now=10.0 * count, meter=meter, replicas=replicas) for count, cluster in enumerate(sweeps)][
        -1
    ]


def test_a_cluster_without_replicas_has_no_figure():
    assert judge(*(node(number, HEALTHY) for number in FIRST))["standby"] is None


def test_an_idle_cluster_in_sync_would_lose_nothing_however_long_it_is_idle():
    found = measure(*[sweep(place(900, 900, 900, 900))] * 3)
    assert found["standby"] == {"replicas": 3, "answering": 3, "best": "es4/database", "loss_s": 0}


def test_the_best_replica_counts_and_each_has_its_own_figure():
    found = measure(*(sweep(place(end, 50, min(end, 250), min(end, 150))) for end in (100, 200, 300, 400)))
    assert (found["standby"]["best"], found["standby"]["loss_s"]) == ("es5/database", 20)
    assert [member["lag_s"] for member in found["members"]] == [None, None, None, None, 20, 30]


def test_idle_time_before_the_first_lacking_write_does_not_count():
    found = measure(*(sweep(place(end, 100, 100, 100)) for end in (100, 100, 100, 200, 200)))
    assert found["standby"]["loss_s"] == 20


def test_a_replica_that_is_down_does_not_count_though_gossip_shows_it_in_sync():
    said = {**place(900, 900, 900, 900), 4: "ReadOnlyReplica dead at=900"}
    assert measure(sweep(said, silent=[4]))["standby"]["best"] == "es5/database"
    nothing = {"replicas": 3, "answering": 0, "best": None, "loss_s": None}
    assert measure(sweep(FENCED, silent=SECOND))["standby"] == nothing
    assert measure(sweep(VOTERS, silent=SECOND), replicas=3)["standby"] == nothing  # gossip has forgotten them


def test_a_leaderless_replica_loses_more_with_each_second():
    cut = dict.fromkeys(SECOND, "ReadOnlyLeaderless at=100")
    found = measure(sweep(place(100, 100, 100, 100)), *(sweep({**place(end), **cut}) for end in (200, 300, 400)))
    assert found["standby"]["loss_s"] == 30


def test_a_long_log_of_another_epoch_says_nothing():
    said = {**place(100), **dict.fromkeys(SECOND, "ReadOnlyLeaderless at=9000 id=other")}
    assert measure(sweep(said), sweep(said))["standby"]["loss_s"] is None


@pytest.mark.parametrize("replica", ["at=9000", "at=150 id=next"])
def test_after_an_election_a_replica_has_what_the_former_leader_had(replica):
    voters = {number: f"{state} at=300 id=next" for number, state in VOTERS.items()}
    later = sweep({**voters, **dict.fromkeys(SECOND, f"ReadOnlyReplica {replica}")})
    assert measure(sweep(place(100, 100, 100, 100)), later, later)["standby"]["loss_s"] == 20


def test_without_one_leader_the_last_figure_is_not_kept():
    assert measure(sweep(place(9, 9, 9, 9)), sweep(LEADERLESS, silent=FIRST))["standby"]["loss_s"] is None
    two = sweep({**VOTERS, 4: PROMOTED[4], 5: "ReadOnlyReplica", 6: "ReadOnlyReplica"})
    assert measure(two)["standby"]["loss_s"] is None


def test_a_long_watch_keeps_few_samples_and_the_oldest(monkeypatch):
    monkeypatch.setattr(replica_lag, "MAX_SAMPLES", 8)
    assert measure(*(sweep(place(100 * count, 100, 100, 100)) for count in range(1, 31)))["standby"]["loss_s"] == 290


@pytest.mark.parametrize(
    ("positions", "count", "is_known"),
    [([(100, 100)], 1, True), ([(200, 100), (300, 150), (400, 250)], 3, True), ([(200, 100)], None, False)],
)
def test_one_query_sweeps_again_only_until_the_replicas_have_what_it_saw(monkeypatch, positions, count, is_known):
    monkeypatch.setattr(replica_lag, "WAIT_S", 60.0 if is_known else 0.05)
    monkeypatch.setattr(replication, "LONGEST_S", 60.0 if is_known else 0.05)
    rest = [sweep(place(end, at, at, at)).views for end, at in positions]
    monkeypatch.setattr(query, "ask", lambda *_arguments: rest.pop(0) if len(rest) > 1 else rest[0])
    found = facts.gather({**facts.DEFAULTS, "endpoints": ["10.0.0.1:2113"], "cluster_size": 3})
    assert (found["standby"]["loss_s"] is not None) == is_known
    assert found["watched"]["sweeps"] == count or not is_known


def test_replicas_are_not_counted_for_an_election():
    hint = problem(judge(*ask(FIRST, AWAY), *ask(SECOND, LEADERLESS)), "no-master")["hint"]
    assert "read-only replicas do not count: start 2 more of es1/database" in hint
    assert "network" not in hint


def test_restarted_replicas_that_know_only_their_seeds_are_no_cluster_that_never_formed():
    alone = [each for number in SECOND for each in ask([number], {number: "ReadOnlyLeaderless"})]
    assert "never-formed" not in codes(judge(*ask(FIRST, AWAY), *alone))


def test_voters_that_only_their_replicas_reach_have_not_lost_their_quorum():
    found = codes(judge(*sweep(place(9, 9, 9, 9), silent=FIRST).views))
    assert "quorum-unknown" in found
    assert found.isdisjoint({"no-quorum", "no-master"})


def watch(*sweeps: view.ClusterView) -> replica_lag.Meter:
    meter = replica_lag.Meter()
    for count, cluster in enumerate(sweeps):
        meter.add(cluster, 10.0 * count)
    return meter


def ask_leader_and_replica(said: dict[int, str]) -> view.ClusterView:
    return view.ClusterView(ask([1, 4], said), 3)


def test_only_a_replica_with_all_of_the_log_lacks_nothing_and_the_other_is_waited_for() -> None:
    cluster = view.ClusterView(ask([1, 4, 5], place(100, 100, 99)), 3)
    meter = watch(cluster)
    assert [meter.measure_lag(each) for each in cluster.asked] == [None, 0, None]
    assert meter.is_open(cluster)


@pytest.mark.parametrize("answering", [[1, 4], [4]])
def test_nothing_is_measured_or_waited_for_while_a_node_leads_by_its_info_alone(answering: list[int]) -> None:
    cluster = view.ClusterView([*ask(answering, place(100, 100)), node(2, FROZEN, "Leader")], 3)
    meter = watch(cluster)
    assert {meter.measure_lag(each) for each in cluster.nodes} == {None}
    assert not meter.is_open(cluster)


def test_idle_sweeps_do_not_make_the_figure_coarser(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(replica_lag, "MAX_SAMPLES", 4)
    *earlier, idle = (ask_leader_and_replica(place(end, min(end, 200))) for end in (100, 200, 300, 400))
    assert watch(*earlier, idle, idle, idle).measure_lag(idle.asked[1]) == 40
    # One more position thins out the samples, which raises the bound from 30 s and never lowers it.
    assert watch(*earlier, idle, ask_leader_and_replica(place(500, 200))).measure_lag(idle.asked[1]) == 40


def describe_member(name: str, lag_s: float | None = None, **more: bool) -> t.Any:
    return {"name": name, "lag_s": lag_s, "is_replica": True, "answers": True, "asked": True, "is_alive": True, **more}


def test_the_summary_counts_neither_voters_nor_replicas_that_have_left() -> None:
    voter = describe_member("voter", is_replica=False)
    left = describe_member("left", answers=False, asked=False, is_alive=False)
    unasked = describe_member("unasked", answers=False, asked=False)
    found = replica_lag.summarise_replicas([voter, left, unasked, describe_member("a", 9), describe_member("b", 2)])
    assert found == {"replicas": 3, "answering": 2, "best": "b", "loss_s": 2}
    assert replica_lag.summarise_replicas([voter, left]) is None
