# SPDX-License-Identifier: GPL-3.0-or-later
"""Logs that move or stand still: first those of real nodes, then each case by itself."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import report, view
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.replication import (
    Entry,
    Replication,
    Verdict,
)
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import FROZEN, cluster_of, codes, judge_logs, node, problem

RECORDED = json.loads((Path(__file__).parents[3] / "fixtures/gossip/moving-logs.json").read_text())
CURRENT, BEHIND, OPEN = Verdict.CURRENT, Verdict.BEHIND, Verdict.OPEN
STATES = ("Leader", "Follower", "Follower")
KEYS = [picture.member(f"10.0.0.{number}", "Follower").key for number in (1, 2, 3)]


def add(logs, second, *words, stamps=None):
    """Add a sweep of nodes in the words of ``picture``, and return the verdicts."""
    entries = []
    for number, said in enumerate(words):
        member = picture.member(f"10.0.0.{number + 1}", said)
        entries.append(Entry(replace(member, time_stamp=stamps[number] if stamps else str(second)), second))
    logs.add_entries(entries[0], entries[1:])
    return [logs.judge(key) for key in KEYS[: len(words)]]


def add_positions(logs, second, *positions):
    return add(logs, second, *(f"{state} at={int(at)}" for state, at in zip(STATES, positions)))


def replay(rows):
    logs = Replication()
    for second, *entries in rows:
        words = [f"{state} at={writer} chaser={chaser}" for state, (_, writer, chaser) in zip(STATES, entries)]
        yield second - rows[0][0], add(logs, second, *words, stamps=[entry[0] for entry in entries]), logs


@pytest.mark.parametrize(
    ("name", "expected", "within_s"),
    [
        ("idle", [CURRENT] * 3, 0),
        ("five-events-a-second", [CURRENT] * 3, 2.5),
        ("flood", [CURRENT] * 3, 2.5),
        ("follower-disk-hangs", [CURRENT, BEHIND, CURRENT], 5),
        ("leader-disk-hangs", [BEHIND, CURRENT, CURRENT], 5),
    ],
)
def test_real_logs_are_judged_rightly_wherever_the_look_begins(name, expected, within_s):
    rows = RECORDED[name]
    for first in range(len(rows) - 11):
        for second, verdicts, logs in replay(rows[first:]):
            if logs.is_open():
                assert second < within_s
            else:
                assert verdicts == expected
                assert logs.is_leader_stuck == (name == "leader-disk-hangs")


def test_one_missing_record_is_enough_after_four_seconds():
    logs = Replication()
    assert add_positions(logs, 0, 100, 100, 99) == [CURRENT, CURRENT, OPEN]
    assert add_positions(logs, 3.9, 100, 100, 99)[2] is OPEN
    assert add_positions(logs, 4, 100, 100, 99)[2] is BEHIND
    assert add_positions(logs, 5, 100, 100, 100)[2] is CURRENT


def test_a_record_that_is_written_but_not_on_the_disk_is_missing():
    logs = Replication()
    for second in (0, 4):
        verdicts = add(logs, second, "Leader at=100", "Follower at=100", "Follower at=100 chaser=50")
    assert verdicts == [CURRENT, CURRENT, BEHIND]


def test_an_entry_that_was_not_refreshed_shows_no_standstill():
    logs = Replication()
    words = ("Leader at=100", "Follower at=100", "Follower at=50")
    assert [add(logs, second, *words, stamps="aaa")[2] for second in (0, 6.9, 7)] == [OPEN, OPEN, BEHIND]


@pytest.mark.parametrize(("delay_s", "expected"), [(6, {OPEN, CURRENT}), (20, {OPEN, BEHIND})])
def test_a_log_that_moves_is_behind_only_by_a_long_delay_and_then_without_a_break(delay_s, expected):
    logs = Replication()
    seen = {add_positions(logs, at, 1000 + at, 1000 + at, 1000 + at - delay_s)[2] for at in range(100)}
    assert seen == expected


def test_a_node_that_has_caught_up_under_load_is_current_again():
    logs = Replication()
    seen = [add_positions(logs, at, 1000 + at, 1000 + at, 999 + at if at > 5 else 0)[2] for at in range(9)]
    assert seen == [*[OPEN] * 4, *[BEHIND] * 3, CURRENT, CURRENT]


def test_a_log_that_stops_later_is_found_but_a_first_write_after_a_rest_is_not_blamed():
    logs = Replication()
    add_positions(logs, 0, 100, 100, 100)
    assert add_positions(logs, 60, 200, 100, 100) == [CURRENT] * 3
    assert add_positions(logs, 63, 200, 200, 100) == [CURRENT] * 3
    assert add_positions(logs, 64, 200, 200, 100) == [CURRENT, CURRENT, BEHIND]


def test_a_chaser_that_moves_is_never_stuck():
    logs = Replication()
    for second in range(20):
        add(logs, second, f"Leader at=1000 chaser={second}", "Follower at=1000")
        assert not logs.is_leader_stuck


def test_a_follower_that_lacks_what_a_stuck_leader_has_on_its_disk_is_behind_too():
    logs = Replication()
    for second in (0, 4):
        verdicts = add(logs, second, "Leader at=101 chaser=100", "Follower at=100", "Follower at=99")
    assert verdicts == [BEHIND, CURRENT, BEHIND]


@pytest.mark.parametrize(
    "words", [("Leader at=100 id=new", "Follower at=50"), ("Leader at=100", "Follower at=50 start=2")]
)
def test_an_election_or_a_restart_begins_anew(words):
    logs = Replication()
    add_positions(logs, 0, 100, 50)
    assert add(logs, 4, *words) == [CURRENT, OPEN]


def test_nodes_that_do_not_follow_are_not_judged():
    logs = Replication()
    assert add(logs, 0, "Leader at=100 chaser=50", "CatchingUp at=1", "Follower dead at=1") == [None] * 3
    assert not logs.is_open(replicas=True)


def test_a_replica_is_waited_for_only_on_request():
    logs = Replication()
    add(logs, 0, "Leader at=100", "ReadOnlyReplica at=50")
    assert (logs.is_open(), logs.is_open(replicas=True)) == (False, True)


def test_the_wait_for_a_silent_node_does_not_count_as_time_that_the_others_had():
    words, logs = cluster_of("Master at=100", "Slave at=50", "Slave at=100"), Replication()
    logs.add(view.ClusterView([node(number, words) for number in (1, 2, 3)], 3), 0)
    logs.add(view.ClusterView([node(1, words), node(2, words), node(3, FROZEN._replace(seconds=15))], 3), 15.1)
    assert logs.judge(KEYS[1]) is OPEN


@pytest.mark.parametrize(
    ("states", "expected", "in_sync", "has_quorum"),
    [
        (("Master at=9", "Slave at=9", "Slave at=8"), {"lagging"}, [True, True, False], True),
        (("Master at=9", "Slave at=8", "Slave at=8"), {"lagging"}, [True, False, False], False),
        (("Master at=9 chaser=8", "Slave at=8", "Slave at=8"), {"leader-stuck"}, [False, True, True], False),
    ],
)
def test_only_a_node_that_keeps_up_counts_in_the_facts(states, expected, in_sync, has_quorum):
    facts = judge_logs(*(node(number, cluster_of(*states)) for number in (1, 2, 3)))
    assert codes(facts) == expected
    assert [member["in_sync"] for member in facts["members"]] == in_sync
    assert (facts["has_quorum"], facts["can_lose"], facts["healthy"]) == (has_quorum, 0, False)
    assert facts["is_stalled"] != has_quorum


def test_a_stuck_leader_is_named_with_its_cure():
    words = cluster_of("Master at=9 chaser=8", "Slave at=8", "Slave at=8")
    stuck = problem(judge_logs(*(node(number, words) for number in (1, 2, 3))), "leader-stuck")
    assert "the leader n1 on host1" in stuck["text"]
    assert stuck["remedies"][0]["commands"][0]["playbook"] == "move_leader"


def test_one_sweep_blames_no_node():
    words = cluster_of("Master at=100000000", "Slave at=1", "Slave at=1")
    assert report.report(view.ClusterView([node(number, words) for number in (1, 2, 3)], 3))["healthy"]


def test_a_manager_judges_by_the_entries_that_it_has_heard():
    logs, states = Replication(), ("Slave at=9", "Master at=9", "Slave at=8", "Manager")
    for second in (0, 15):
        logs.add_gossip([picture.member(f"10.0.0.{number}", said) for number, said in enumerate(states, 1)], second)
    assert logs.list_behind() == {KEYS[2]}


def test_a_cluster_whose_logs_stand_still_has_not_lost_its_leader():
    words = cluster_of("Master at=9", "Slave at=8", "Slave at=8")
    assert report.has_elected_leader(judge_logs(*(node(number, words) for number in (1, 2, 3))))
    assert not report.has_elected_leader(judge_logs(*(node(number, words) for number in (1, 2)), size=5))
