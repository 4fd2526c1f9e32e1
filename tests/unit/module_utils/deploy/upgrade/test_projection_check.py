# SPDX-License-Identifier: GPL-3.0-or-later
"""A projection passes only when it has caught up, and is broken only if its fault recurs."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import client, health
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.projection_check import (
    Trial,
    Verdict,
    check_projections,
    format_verdicts,
    list_running,
)
from tests.doubles.projections import (
    BROKEN,
    BUSY,
    FAULTED,
    HEALTHY,
    SLOW,
    STARTING,
    STOPPING,
    WELL,
    Phases,
    ScriptedLeader,
)
from tests.doubles.waited_time import WaitedTime

SECOND = {**WELL, "progress": 0, "epoch": 0, "partitionStateCacheSize": 0}
CASES = {
    "healthy": ([HEALTHY], "PASSED", 10),
    "busy after its pass": ([{0: WELL, 1: BUSY}], "PASSED", 6),
    "idle": ([{0: {**STARTING, "progress": 100.0}}], "UNTESTED", 6),
    "lagging": ([{0: {**WELL, "progress": 98.9}}], "UNDECIDED", 300),
    "stalled": ([{0: BUSY}], "UNDECIDED", 300),
    "second engine": ([{0: SECOND}], "UNDECIDED", 36),
    "second engine, broken": ([{0: SECOND, 27: FAULTED}], "BROKEN", 63),
    "disabled": ([{0: {"status": "Stopped/Faulted"}}], "STOPPED", 6),
    "broken": ([BROKEN], "BROKEN", 41),
    "broken at once": ([{0: FAULTED}], "BROKEN", 16),
    "broken after its pass": ([{0: WELL, 4: {**WELL, "status": STOPPING["status"]}, 8: FAULTED}], "BROKEN", 25),
    "faulted once": ([BROKEN, HEALTHY], "PASSED", 29),
    "slow three times": ([{0: SLOW}] * 3 + [HEALTHY], "PASSED", 33),
    "slow, then lagging": ([{0: SLOW}] * 2 + [{0: BUSY}], "UNDECIDED", 300),
    "slow, then broken": ([{0: SLOW}, BROKEN], "BROKEN", 25),
    "always slow": ([{0: STARTING, 19: SLOW}], "BROKEN", 300),
}


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> WaitedTime:
    return WaitedTime(monkeypatch)


def judge(leader: ScriptedLeader, *names: str) -> list[str]:
    return [trial.verdict.name for trial in check_projections(leader.connect(), names, bool) or ()]


@pytest.mark.parametrize(("starts", "verdict", "most_s"), CASES.values(), ids=CASES)
def test_the_rule(clock: WaitedTime, starts: list[Phases], verdict: str, most_s: int) -> None:
    leader = ScriptedLeader(clock, first=[{0: WELL}], p=starts, faulted_before=[{0: FAULTED}])
    assert judge(leader, "first", "p", "gone") == ["PASSED", verdict, "STOPPED"]
    assert most_s - 2 <= clock.now <= most_s
    assert {name for name, _at in leader.enabled} <= {"p"}


def test_a_projection_that_is_only_listed_as_faulted_is_not_enabled(clock: WaitedTime) -> None:
    leader = ScriptedLeader(clock, p=[{0: {**FAULTED, "status": "Faulted/Running (Enabled)"}}])
    assert judge(leader, "p") == ["UNDECIDED"]
    assert not leader.enabled


def test_a_busy_server_gets_time_to_enable_a_projection(clock: WaitedTime) -> None:
    leader = ScriptedLeader(clock, p=[{0: FAULTED}, HEALTHY])
    leader.delay_s, leader.answers_commands = 40, False
    assert judge(leader, "p") == ["PASSED"]


def test_a_fault_that_could_not_be_retried_says_so(clock: WaitedTime, monkeypatch: pytest.MonkeyPatch) -> None:
    leader = ScriptedLeader(clock, p=[{0: SLOW}, HEALTHY])
    monkeypatch.setattr(client.client, "send", MagicMock(return_value=MagicMock(status=401)))
    monkeypatch.setattr(leader, "change", lambda _target, change: client.Admin(None).change(MagicMock(), change))
    (trial,) = check_projections(leader.connect(), ["p"], bool) or ()
    assert (trial.verdict.name, trial.enables, clock.now < 7) == ("BROKEN", 0, True)
    assert "enable it in the web UI" in trial.reason


@pytest.mark.parametrize(("status", "noted"), [(503, None), (404, [])])
def test_silence_passes_nothing(clock: WaitedTime, status: int, noted: object) -> None:
    leader = ScriptedLeader(clock, p=[HEALTHY])
    leader.status = status
    with pytest.raises(GossipError, match="has not listed them"):
        judge(leader, "p")
    assert list_running(leader.connect()) == noted


def test_an_old_fault_is_not_noted_as_running_just_after_an_election(clock: WaitedTime) -> None:
    leader = ScriptedLeader(clock, a=[BROKEN], b=[HEALTHY], c=[{0: {"status": "Stopped"}}], d=[{0: BUSY}])
    assert list_running(leader.connect()) == ["b", "d"]


@pytest.mark.parametrize(
    ("phases", "ran", "after_start", "code"),
    [
        (BROKEN, [], False, "faulted"),
        ({0: {**WELL, "progress": 40}, 14: FAULTED}, ["p"], False, "enabled"),
        ({0: BUSY}, [], False, "stalled"),
        ({0: BUSY}, [], True, "unknown"),
    ],
)
def test_other_playbooks_wait_for_the_start_too(
    clock: WaitedTime, phases: Phases, ran: list[str], after_start: bool, code: str
) -> None:
    found, leader = health.Health(), ScriptedLeader(clock, p=[phases, HEALTHY])
    health._check_projections(found, leader.connect(), ran, 10, after_start=after_start)
    assert [problem.code for problem in found.problems] == [f"projections-{code}"]


@pytest.mark.parametrize("later", [WELL, {"status": "Stopped"}])
def test_a_projection_stays_broken_while_others_are_awaited(clock: WaitedTime, later: dict[str, object]) -> None:
    leader = ScriptedLeader(clock, p=[{0: FAULTED}, {0: STARTING, 2: FAULTED, 4: later}], q=[{0: BUSY, 20: WELL}])
    assert judge(leader, "p", "q") == ["BROKEN", "PASSED"]


def test_the_second_engine_does_not_end_the_wait_for_others(clock: WaitedTime) -> None:
    leader = ScriptedLeader(clock, a=[{0: SECOND}], p=[{0: BUSY, 50: WELL}], z=[{0: SECOND}])
    assert judge(leader, "a", "p", "z") == ["UNDECIDED", "PASSED", "UNDECIDED"]


@pytest.mark.parametrize(
    ("verdict", "enables", "ago_s", "is_broken"),
    [("UNDECIDED", 1, 1, True), ("UNDECIDED", 1, 9, False), ("UNDECIDED", 2, 9, True), ("PASSED", 2, 1, False)],
)
def test_a_recent_fault_decides_when_the_time_is_up(verdict: str, enables: int, ago_s: int, is_broken: bool) -> None:
    trial = Trial("p", Verdict[verdict], "took too long", enables, faulted_at=100)
    trial.conclude(100 + ago_s)
    assert trial.verdict.name == ("BROKEN" if is_broken else verdict)


def test_projections_that_are_switched_off_are_not_awaited(clock: WaitedTime, monkeypatch: pytest.MonkeyPatch) -> None:
    leader = ScriptedLeader(clock, p=[HEALTHY])
    monkeypatch.setattr(health.projections.Projections, "are_off", lambda _self: True)
    assert (list_running(leader.connect()), judge(leader, "p"), clock.now) == ([], ["STOPPED"], 0)


def test_a_projection_that_was_not_running_is_not_expected_to(clock: WaitedTime) -> None:
    states = ("Loaded", "Completed", "Aborted", "Running/FaultedStopping", "Running")
    leader = ScriptedLeader(clock, **{state: [{0: {**WELL, "status": state}}] for state in states})
    assert list_running(leader.connect()) == ["Running"]


def test_only_those_that_have_passed_are_counted() -> None:
    first, *others = format_verdicts([Trial(each.name, each) for each in Verdict], "26.0.4")
    assert first.startswith("1 of 5 ")
    assert [line.split()[-1] for line in others] == ["UNTESTED", "UNDECIDED", "STOPPED", "BROKEN"]


def test_a_start_does_not_excuse_the_stall_of_a_projection_that_ran_before() -> None:
    found, stalled = health.Health(), [health.projections.Projection(name, "Running") for name in ("new", "old")]
    assert health._excuse_slow_starts(found, stalled, ["old"], 10) == stalled[1:]
    assert [problem.text.split()[0] for problem in found.problems] == ["new"]


@pytest.mark.parametrize(
    ("phases", "restarted", "seconds"),
    [
        ({0: STARTING, 4: {**WELL, "progress": 99.0}}, [], 4),
        ({0: STARTING, 4: FAULTED}, [], 4),
        ({0: BUSY}, [], 0),
        ({0: BUSY}, ["p"], 30),
        ({0: SECOND}, ["p"], 0),
    ],
)
def test_a_start_is_awaited_only_until_it_is_decided(
    clock: WaitedTime, phases: Phases, restarted: list[str], seconds: int
) -> None:
    ScriptedLeader(clock, p=[phases]).connect().settled(restarted)
    assert clock.now == seconds


def test_a_missed_request_does_not_end_the_wait_for_a_start(clock: WaitedTime) -> None:
    leader = ScriptedLeader(clock, p=[BROKEN])
    clock.events.update({2: lambda: setattr(leader, "status", 503), 3: lambda: setattr(leader, "status", 200)})
    assert [each.is_faulted for each in leader.connect().settled() or ()] == [True]


@pytest.mark.parametrize(("version", "most_s"), [("22.10.5.0", 36), ("23.10.8", 300)])
def test_an_idle_projection_of_22_10_is_not_awaited(clock: WaitedTime, version: str, most_s: int) -> None:
    leader = ScriptedLeader(clock, p=[{0: STARTING}])
    leader.version = version
    assert judge(leader, "p") == ["UNDECIDED"]
    assert most_s - 2 <= clock.now <= most_s
