# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import types

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import facts, findings, query
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.facts import ConditionNotMet
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.progress import Progress
from ansible_collections.eventstore.cluster.plugins.module_utils.common import wait
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, node

GOOD = [node(number, HEALTHY) for number in (1, 2, 3)]
TWO = [*GOOD[:2], node(3, REFUSED)]
ELECTING = [node(1, REFUSED), *(node(n, cluster_of("Unknown dead", "Unknown", "Unknown")) for n in (2, 3))]
ONE = [node(1, cluster_of("Master", "Slave dead", "Slave dead")), node(2, REFUSED), node(3, REFUSED)]


def params(**changes):
    defaults = {name: spec.get("default") for name, spec in facts.ARGUMENT_SPEC.items()}
    return {**defaults, "endpoints": ["10.0.0.1:2113"], "cluster_size": 3, **changes}


@pytest.fixture(autouse=True)
def time(monkeypatch):
    """A clock that goes on by what is slept, and a little with each call, whatever else the computer does."""
    now = [1000.0]

    def advance(seconds):
        now[0] += seconds

    def monotonic():
        advance(0.001)
        return now[0]

    clock = types.SimpleNamespace(monotonic=monotonic, process_time=lambda: 0.0, sleep=advance)
    for module in (facts, wait):
        monkeypatch.setattr(module, "time", clock)
    return clock


@pytest.fixture
def sweeps(monkeypatch):
    """Play these views one after the other in place of sweeps; the last one stays."""
    played = []

    def play(*views):
        rest = list(views)

        def ask(targets, timeout_s, _sweeper):
            played.append((len(targets), timeout_s))
            return rest.pop(0) if len(rest) > 1 else rest[0]

        monkeypatch.setattr(query, "ask", ask)
        return played

    return play


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"cluster_size": 0}, "cluster_size: expected a number from 1 on, got 0"),
        ({"timeout": 0.0}, "timeout: expected a number from 0.001 on"),
        ({"timeout": float("nan")}, "timeout: expected a number"),
        ({"timeout": float("inf")}, "timeout: expected a number"),
        ({"wait_timeout": -1.0}, "wait_timeout: expected a number from 0 on"),
        ({"settle": -1.0}, "settle: expected a number from 0 on"),
        ({"until": "quorum", "wait_timeout": 1.0, "settle": 2.0}, "settle: it is longer than wait_timeout (1 s)"),
        ({"watch": -1.0}, "watch: expected a number from 0 on"),
        ({"watch": float("inf")}, "watch: expected a number from 0 on"),
        ({"watch": 1.0, "until": "healthy"}, "watch: expected one of watch and until, got both (1 and healthy)"),
    ],
)
def test_numbers_that_are_none_are_refused_before_anybody_is_asked(sweeps, changes, expected):
    asked = sweeps(GOOD)
    with pytest.raises(GossipError) as caught:
        facts.gather(params(**changes))
    assert expected in str(caught.value)
    assert asked == []


def test_without_until_one_sweep_is_enough(sweeps):
    asked = sweeps(ONE)
    assert facts.gather(params(settle=5.0))["has_quorum"] is False
    assert asked == [(1, 2.0)]


@pytest.mark.parametrize("awaited", [False, True])
def test_an_election_is_awaited_only_on_request(sweeps, awaited):
    asked = sweeps(ELECTING, ELECTING, GOOD)
    assert facts.gather(params(await_election=awaited))["has_quorum"] is awaited
    assert len(asked) == (3 if awaited else 1)


def test_an_election_without_an_end_is_reported_as_no_quorum(sweeps):
    sweeps(ELECTING)
    found = facts.gather(params(await_election=True))
    assert found["has_quorum"] is False
    assert found["watched"]["seconds"] == pytest.approx(15, abs=0.2)


@pytest.mark.parametrize(
    ("until", "views"), [("quorum", [ONE, ONE, TWO]), ("healthy", [ONE, TWO, GOOD]), ("answered", [ONE, TWO, GOOD])]
)
def test_until(sweeps, until, views):
    asked = sweeps(*views)
    assert facts.gather(params(until=until))["has_quorum"]
    assert len(asked) == 3


@pytest.mark.parametrize(
    ("until", "views", "expected"),
    [
        ("quorum", ONE, "the cluster has no quorum, "),
        ("healthy", TWO, "the cluster is not healthy, "),
        ("answered", TWO, "not every endpoint answers, "),
    ],
)
def test_until_fails_with_the_problems_and_the_last_facts(sweeps, until, views, expected):
    sweeps(views)
    with pytest.raises(ConditionNotMet) as caught:
        facts.gather(params(until=until, wait_timeout=0.05))
    lines = str(caught.value).splitlines()
    assert lines[0].startswith(expected)
    found = caught.value.last["problems"]
    assert lines[1:] == [f"- {each['code']}: {each['text']}. {each['hint']}." for each in found]
    assert "n3 on host3 (10.0.0.3:2113) does not answer: connection refused" in str(caught.value)


def test_settle_begins_anew_after_a_break(sweeps, time):
    asked = sweeps(GOOD, GOOD, ONE, GOOD)
    start = time.monotonic()
    facts.gather(params(until="quorum", settle=0.2))
    assert time.monotonic() - start >= 0.2
    assert len(asked) > 4


def test_what_holds_but_did_not_settle_is_not_called_no_quorum(sweeps):
    sweeps(ONE, ONE, ONE, GOOD)
    with pytest.raises(ConditionNotMet) as caught:
        facts.gather(params(until="quorum", settle=0.2, wait_timeout=0.2))
    assert caught.value.last["has_quorum"]
    assert "the condition was not true for 0.2 s without interruption, " in str(caught.value)


def copying(position):
    """A third node that has come so far."""
    states = ("Master at=900000000", "Slave at=900000000", f"CatchingUp at={position}")
    return [node(number, cluster_of(*states)) for number in (1, 2, 3)]


def test_a_node_that_copies_is_waited_for_as_long_as_it_makes_progress(sweeps, time):
    """A copy of all data takes hours, and the wait is for seconds."""
    asked = params(until="healthy", wait_timeout=0.5, copying=True)
    slow = [copying(number * 1000000) for number in range(1, 80)]
    told = []
    start = time.monotonic()
    sweeps(*slow, GOOD)
    assert facts.gather(asked, told.append)["healthy"]
    assert time.monotonic() - start > 3 * 0.5
    assert Progress().lines(told[0], 0.0)[0].endswith("MiB behind")
    sweeps(*slow[:9], slow[9])
    with pytest.raises(ConditionNotMet, match="the cluster is not healthy, "):
        facts.gather(asked)
    sweeps(*slow, GOOD)
    with pytest.raises(ConditionNotMet):
        facts.gather({**asked, "copying": False})


def test_a_node_that_exits_to_truncate_its_log_has_the_time_to_open_it_again(sweeps):
    asked = params(until="healthy", wait_timeout=0.5, copying=True)
    joining = [node(number, cluster_of("Master", "Slave", "PreReplica")) for number in (1, 2, 3)]
    sweeps(joining, *[TWO] * 30, GOOD)
    assert facts.gather(asked)["healthy"]
    sweeps(joining, *[TWO] * 200, GOOD)
    with pytest.raises(ConditionNotMet):
        facts.gather(asked)
    sweeps(*[TWO] * 30, GOOD)  # a node that was never seen has made no progress
    with pytest.raises(ConditionNotMet):
        facts.gather(asked)


AGAIN = [node(number, cluster_of("Master epoch=2", "Slave epoch=2", "Slave epoch=2")) for number in (1, 2, 3)]
FALLEN = [node(number, cluster_of("Unknown", "Slave", "Slave")) for number in (1, 2, 3)]


def test_one_sweep_says_that_it_is_one(sweeps):
    sweeps(GOOD)
    found = facts.gather(params())["watched"]
    assert (found["sweeps"], found["seconds"], found["calm_s"]) == (1, 0.0, 0.0)


def test_watch_asks_for_so_long_and_tells_what_happened_meanwhile(sweeps, time):
    asked = sweeps(GOOD, FALLEN, FALLEN, AGAIN)
    start = time.monotonic()
    found = facts.gather(params(watch=0.4))
    assert time.monotonic() - start >= 0.4
    assert found["healthy"]
    assert found["watched"]["seconds"] >= 0.4
    assert found["watched"]["sweeps"] == len(asked) > 4
    assert (found["watched"]["epochs"], found["watched"]["elections"]) == ([1, 2], 1)
    assert 0 < found["watched"]["no_quorum_s"] < 0.4


def test_steady_is_healthy_without_an_election_or_a_restart_for_the_settle_time(sweeps):
    asked = sweeps(GOOD, GOOD, AGAIN, AGAIN, GOOD)
    found = facts.gather(params(until="steady", settle=0.3))
    assert found["watched"]["calm_s"] >= 0.3
    assert found["watched"]["elections"] == 1
    assert len(asked) > 6
    sweeps(GOOD)
    assert facts.gather(params(until="steady"))["watched"]["sweeps"] == 2


def test_steady_fails_with_what_happened(sweeps):
    sweeps(GOOD, FALLEN, AGAIN)
    with pytest.raises(ConditionNotMet) as caught:
        facts.gather(params(until="steady", settle=0.15, wait_timeout=0.15))
    assert "the condition was not true for 0.15 s without interruption" in str(caught.value)
    assert "- watched: 1 election: epoch 1 to 2, leader n1." in str(caught.value).splitlines()
    sweeps(FALLEN)
    with pytest.raises(ConditionNotMet) as caught:
        facts.gather(params(until="steady", wait_timeout=0.05))
    assert "the cluster is not healthy and stable, " in str(caught.value)


TWO_MASTERS = [GOOD[0], node(2, cluster_of("Slave", "Master", "Slave")), GOOD[2]]


def codes(found):
    return [problem["code"] for problem in found["problems"]]


def test_what_may_be_told_only_when_it_stays_costs_more_sweeps_and_nothing_else_does(sweeps, monkeypatch, time):
    monkeypatch.setattr(findings, "CONFIRM_AFTER_S", 0.3)
    asked = sweeps(TWO_MASTERS)
    start = time.monotonic()
    assert "several-masters" in codes(facts.gather(params()))
    assert 0.3 <= time.monotonic() - start < 5
    assert len(asked) > 2
    # As soon as it is over, nothing is left to wait for, and nothing of it is told.
    asked = sweeps(TWO_MASTERS, GOOD)
    found = facts.gather(params())
    assert (found["healthy"], found["watched"]["two_masters"], found["watched"]["sweeps"]) == (True, ["n1", "n2"], 2)
    for views in (GOOD, TWO, ONE):
        sweeps(views)
        assert facts.gather(params())["watched"]["sweeps"] == 1


def test_what_stays_is_told_while_waiting_too(sweeps, monkeypatch):
    monkeypatch.setattr(findings, "CONFIRM_AFTER_S", 0.2)
    sweeps(TWO_MASTERS)
    with pytest.raises(ConditionNotMet) as caught:
        facts.gather(params(until="quorum", wait_timeout=0.5))
    assert "- several-masters: 2 nodes report themselves as leader" in str(caught.value)
    with pytest.raises(ConditionNotMet) as caught:
        facts.gather(params(until="quorum", wait_timeout=0.0))
    assert "several-masters" not in str(caught.value)


def test_doubts_that_change_all_the_time_do_not_keep_a_task_for_ever(sweeps, monkeypatch):
    monkeypatch.setattr(findings, "CONFIRM_AFTER_S", 0.2)
    monkeypatch.setattr(facts, "CONFIRM_AFTER_S", 0.2)
    third = [GOOD[0], GOOD[1], node(3, cluster_of("Slave", "Slave", "Master"))]
    sweeps(*[TWO_MASTERS, third] * 50)
    assert codes(facts.gather(params()))[:2] == ["no-quorum", "no-master"]


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"user": "ops", "password": "s3cret"}, "user: a password is sent over TLS only"),
        ({"tls": {"ca": "/x"}, "user": "ops"}, "password: expected user and password together"),
        ({"tls": {"ca": "/x"}, "password": "s3cret"}, "user: expected user and password together"),
        ({"tls": {"ca": "/x"}, "user": "a:b", "password": "s3cret"}, "user: expected a user without a colon"),
        ({"tls": {"ca": "/nowhere"}}, "tls, ca, /nowhere: expected a certificate of a CA"),
    ],
)
def test_access_that_cannot_be_is_refused_before_anything_is_asked(given, expected):
    with pytest.raises(GossipError) as caught:
        facts.gather(params(**given))
    assert str(caught.value).startswith(expected)
    assert "s3cret" not in str(caught.value)


def at(*positions):
    words = cluster_of(*(f"{state} at={each}" for state, each in zip(("Master", "Slave", "Slave"), positions)))
    return [node(number, words) for number in (1, 2, 3)]


@pytest.mark.parametrize("until", ["none", "quorum", "healthy"])
def test_logs_are_looked_at_again_only_while_they_differ(sweeps, until):
    asked = sweeps(at(9, 9, 9))
    assert facts.gather(params(until=until))["healthy"]
    assert len(asked) == 1
    sweeps(at(9, 9, 1), at(20, 9, 5), at(30, 20, 9), ONE)
    assert facts.gather(params(until=until, wait_timeout=0.0))["healthy"]
    assert len(asked) == 4


def test_a_log_that_stands_still_is_found_without_watch(sweeps):
    sweeps(at(9, 9, 8), at(9, 9, 8))
    found = facts.gather(params())
    assert [problem["code"] for problem in found["problems"]] == ["lagging"]
    assert 4 <= found["watched"]["seconds"] < 4.5


@pytest.mark.parametrize(("until", "wait_timeout"), [("quorum", 0.0), ("healthy", 30.0), ("steady", 1.0)])
def test_no_condition_is_met_while_the_logs_stand_still(sweeps, until, wait_timeout):
    sweeps(at(9, 8, 8), at(9, 8, 8))
    with pytest.raises(ConditionNotMet, match="1 bytes behind the leader"):
        facts.gather(params(until=until, wait_timeout=wait_timeout))


def test_a_task_that_needs_only_the_leader_does_not_wait_for_the_logs(sweeps):
    asked = sweeps(at(9, 8, 8))
    assert facts.gather(params(await_election=True, await_logs=False))["master"]["name"] == "n1"
    assert len(asked) == 1
