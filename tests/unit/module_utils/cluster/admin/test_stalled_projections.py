# SPDX-License-Identifier: GPL-3.0-or-later
"""Only a projection that is stalled under one leader is aborted, and none is left aborted in silence."""

from __future__ import annotations

import json
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import health, projections
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Change
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.projections import Progress, Projection
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from tests.doubles.waited_time import WaitedTime

BUSY = Projection("p", "Running", progress=Progress(buffered="5"))


class Leader:
    """Has the projections in ``states``. A command has its ``effects`` after ``delay_s``, even if ``unanswered``."""

    def __init__(self, clock: WaitedTime) -> None:
        self.clock, self.role, self.status = clock, "leader", 200
        self.states = {"p": "Running", "other": "Stopped"}
        self.buffered = 5
        self.effects = {"abort": "Aborted/Stopped", "enable": "Running"}
        self.unanswered, self.delay_s = "", 2
        self.commands: list[tuple[str, str]] = []  # each with the state in which it found the projection

    def get(self, *_asked: object, as_user: bool, **_how: object) -> list[object]:
        assert not as_user  # a wrong password would fail a request that is open to all
        listed = [
            {"name": name, "status": state, "bufferedEvents": self.buffered} for name, state in self.states.items()
        ]
        body = json.dumps({"state": self.role, "projections": listed}).encode()
        return [SimpleNamespace(status=self.status, error="" if self.status == 200 else "status", body=body)]

    def change(self, _target: object, change: Change) -> None:
        command = change.path.removeprefix("/projection/p/command/")
        self.commands.append((command, self.states["p"]))
        self.clock.events[self.clock.now + self.delay_s] = lambda: self.states.update(p=self.effects[command])
        if command == self.unanswered:
            raise GossipError("no answer")

    def connect(self, *, only_system: bool = False) -> projections.Projections:
        return projections.Projections(t.cast("t.Any", self), t.cast("t.Any", self), only_system=only_system)


@pytest.fixture
def leader(monkeypatch: pytest.MonkeyPatch) -> Leader:
    return Leader(WaitedTime(monkeypatch))


def list_states(found: projections.Found) -> dict[str, str]:
    return {each.name: each.status for each in found or ()}


def make_busy(**progress: str) -> Projection:
    return BUSY._replace(progress=BUSY.progress._replace(**progress))


def test_a_projection_is_stalled_only_if_it_has_work_and_does_none() -> None:
    writing = make_busy(checkpoint_status="Writing")
    assert BUSY.is_stalled_since(BUSY)
    assert make_busy(checkpoint_status="Writing", position="9").is_stalled_since(writing)
    moved = [make_busy(**{field: "9"}) for field in ("checkpoint", "pending_before", "position", "processed")]
    for other in (*moved, make_busy(buffered=""), BUSY._replace(status="Stopped")):
        assert not other.is_stalled_since(writing)
        assert not writing.is_stalled_since(other)


def test_one_sign_of_progress_clears_a_projection_and_a_missed_sample_does_not(leader: Leader) -> None:
    assert projections.watch_for_stalls([BUSY], iter([[BUSY], [make_busy(position="9")]]).__next__, 5) == []
    assert leader.clock.now == 1
    assert projections.watch_for_stalls([BUSY], iter([None, [BUSY, BUSY._replace(name="new")]]).__next__, 1) == [BUSY]
    assert projections.watch_for_stalls([BUSY], lambda: None, 1) is None


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_stall_or_a_fault_counts_only_if_the_node_still_leads(leader: Leader, role: str) -> None:
    leader.role, asked = role, leader.connect()
    assert asked.find_stalled(None, 5) == []
    assert asked.find_stalled(asked.settled(), 5) == ([BUSY] if role == "leader" else None)
    leader.states["p"] = "Faulted"
    assert list_states(asked.settled()) == (leader.states if role == "leader" else {})


def test_a_node_that_stops_answering_is_not_taken_for_the_leader(
    leader: Leader, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(leader, "get", lambda *_asked, **_how: [SimpleNamespace(status=0, error="closed", body=b"")])
    assert leader.connect().settled() is None


@pytest.mark.parametrize(("status", "found"), [(401, []), (404, []), (503, None)])
def test_an_error_lists_no_projections(leader: Leader, status: int, found: object) -> None:
    leader.status = status
    assert leader.connect().read() == found


def test_an_answer_of_another_form_is_not_an_empty_list(leader: Leader, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(leader, "get", lambda *_asked, **_how: [SimpleNamespace(status=200, error="", body=b"[]")])
    assert leader.connect(only_system=True).read() is None


def test_projections_that_the_nodes_are_not_meant_to_start_are_left_out(leader: Leader) -> None:
    leader.states = {
        "$streams": "Loaded",
        "a": "Loaded",
        "b": "Stopped (Enabled)",
        "c": "Stopped",
        "d": "Faulted (Enabled)",
    }
    assert list_states(leader.connect().read()) == leader.states
    assert list(list_states(leader.connect(only_system=True).read())) == ["$streams", "c", "d"]


def test_a_faulted_projection_is_enabled_without_an_abort(leader: Leader) -> None:
    leader.states["p"] = "Faulted"
    assert list_states(leader.connect().enable(["p"]))["p"] == "Running"
    assert leader.commands == [("enable", "Faulted")]


def test_a_stalled_projection_is_enabled_as_soon_as_its_abort_has_taken_effect(leader: Leader) -> None:
    leader.status = 503
    leader.clock.events[1] = lambda: setattr(leader, "status", 200)
    assert list_states(leader.connect().enable(["p"], ["p"]))["p"] == "Running"
    assert (leader.commands, leader.clock.now) == ([("abort", "Running"), ("enable", "Aborted/Stopped")], 4)


@pytest.mark.parametrize("unanswered", ["abort", "enable"])
@pytest.mark.parametrize("delay_s", [2, 25])
def test_a_restart_on_a_busy_server_is_judged_by_the_state(leader: Leader, unanswered: str, delay_s: int) -> None:
    leader.unanswered, leader.delay_s = unanswered, delay_s
    assert list_states(leader.connect().enable(["p"], ["p"]))["p"] == "Running"
    assert set(leader.commands[1:]) == {("enable", "Aborted/Stopped")}


def test_an_unanswered_enable_fails_only_if_the_projection_stays_faulted(leader: Leader) -> None:
    leader.unanswered, leader.states["p"] = "enable", "Faulted"
    assert list_states(leader.connect().enable(["p"]))["p"] == "Running"
    leader.states["p"] = leader.effects["enable"] = "Faulted"
    with pytest.raises(GossipError, match="no answer"):
        leader.connect().enable(["p"])


def list_codes_after_an_election(leader: Leader) -> list[str]:
    found = health.Health()
    health._check_projections(found, leader.connect(), ["p"], projections.WATCH_S)
    return [problem.code.removeprefix("projections-") for problem in found.problems]


@pytest.mark.parametrize(
    ("effect", "codes"),
    [({"enable": "Aborted/Stopped"}, ["faulted", "stopped"]), ({"abort": "Running"}, ["unknown", "stalled"])],
)
def test_a_failed_restart_ends_with_an_enable_and_reports_the_state_after_it(
    leader: Leader, effect: dict[str, str], codes: list[str]
) -> None:
    leader.effects.update(effect)
    assert list_codes_after_an_election(leader) == codes
    assert leader.commands[-1][0] == "enable"


def test_a_slow_projection_is_not_aborted(leader: Leader) -> None:
    leader.clock.events[25] = lambda: setattr(leader, "buffered", 0)
    assert (list_codes_after_an_election(leader), leader.commands) == ([], [])


@pytest.mark.parametrize(
    ("status", "reason", "codes"),
    [
        ("Running", "", []),
        ("Faulted/Stopped", "a syntax error", []),
        ("Faulted/Stopped (Enabled)", "a syntax error", ["projections-faulted"]),
        ("Faulted", "EventReaderCoreService is stopped", ["projections-faulted"]),
        ("Stopped (Enabled)", "", ["projections-stuck"]),
        ("Starting", "", ["projections-unknown"]),
    ],
)
def test_a_projection_that_should_run_and_does_not_is_reported_once(status: str, reason: str, codes: list[str]) -> None:
    problems = list(projections.find_projection_problems([Projection("p", status, reason)]))
    assert [each.code for each in problems] == codes
    assert all(reason in each.text for each in problems)


def test_neither_silence_nor_a_new_fault_is_reported_as_a_success() -> None:
    for found, code in ((None, "projections-unknown"), ([Projection("p", "Faulted")], "projections-faulted")):
        assert [each.code for each in projections.find_projection_problems(found, ["p"])] == [code]
        assert list(projections.report_stopped(found, ["p"])) == []


def test_the_second_engine_is_recognised_only_by_all_of_its_signs() -> None:
    second = {"name": "p", "status": "Running", "partitionStateCacheSize": 0, "epoch": 0}
    changes: list[dict[str, object]] = [
        {},
        {"position": "C:1/P:1"},
        {"partitionStateCacheSize": None},
        {"checkpointStatus": ""},
        {"epoch": -1},
        {"status": "Stopped"},
    ]
    found = projections.read({"projections": [{**second, **change} for change in changes]}) or []
    assert [each.engine for each in found] == [2, 1, None, None, None, None]


def test_projections_have_settled_only_when_each_has() -> None:
    assert not projections._are_all_settled([SimpleNamespace(is_settled=each) for each in (True, False, True)])


def test_a_restart_waits_for_its_projection_wherever_that_is_listed(monkeypatch: pytest.MonkeyPatch) -> None:
    leader = Leader(WaitedTime(monkeypatch))
    leader.states = {"first": "Stopped", **leader.states}
    leader.connect()._restart("p")
    assert leader.commands == [("abort", "Running"), ("enable", "Aborted/Stopped")]


@pytest.mark.parametrize(
    ("more", "is_stalled"),
    [
        ({}, False),
        ({"readsInProgress": 0}, True),
        ({"writesInProgress": 1}, True),
        ({"bufferedEvents": 3}, True),
        ({"checkpointStatus": "Writing (1)"}, True),
    ],
)
def test_events_that_were_read_back_after_a_start_are_no_work(more: dict[str, object], is_stalled: bool) -> None:
    """A real 21.10.11 has shown these counts for minutes, although it had written every link."""
    entry = {"name": "p", "status": "Running", "readsInProgress": 1, "writePendingEventsAfterCheckpoint": 1000}
    (idle,) = projections.read({"projections": [{**entry, **more}]}) or ()
    assert idle.is_stalled_since(idle) == is_stalled


def test_a_projection_that_is_only_listed_as_faulted_is_never_enabled(leader: Leader) -> None:
    leader.states["p"] = "Faulted/Running (Enabled)"
    found = health.Health()
    health._check_projections(found, leader.connect(), ["*"], 10)
    assert leader.commands == []
    (problem,) = found.problems
    assert (problem.code, problem.remedies[0]) == ("projections-misreported", projections.ELECT)
