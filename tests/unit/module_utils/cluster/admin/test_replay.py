# SPDX-License-Identifier: GPL-3.0-or-later
"""Replays whose consumer or leader fails, on a simulated clock."""

from __future__ import annotations

import json
import typing as t
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import replay
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Unauthorized
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.groups import Name
from ansible_collections.eventstore.cluster.plugins.module_utils.common import wait
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError

GROUP = {"eventStreamId": "orders", "groupName": "mail", "status": "Live", "readBufferCount": 0, "connections": [{}]}
CONFIG = {"messageTimeoutMilliseconds": 30000, "maxRetryCount": 10}
RETRIES_S = 330


class Leader:
    """Has numbers 1 to 120 parked. Its consumer ignores the ``failing`` ones, until the server parks them again.

    ``state``: more fields of the group. ``events``: what happens at which second; 0 is the first request to replay.
    ``stops``: the stopAt of each such request. ``answers``: statuses or errors for the next ones, which do nothing.
    """

    def __init__(self) -> None:
        self.version, self.now, self.sent_at = "26.1.0", 0.0, 0.0
        self.first, self.end, self.pending = 1, 121, 0
        self.failing: t.Container[int] = ()
        self.label, self.own = "es1", SimpleNamespace(instance_id=1, epoch_number=1)
        self.view: t.Any = SimpleNamespace(master=SimpleNamespace(target=self, own=self.own))
        self.state: dict[str, object] = {}
        self.events: dict[float, t.Callable[[], object]] = {}
        self.stops: list[int] = []
        self.answers: list[int | Exception] = []
        self.outcome = (range(0), 0)

    def change_at(self, second: float, **state: object) -> None:
        self.events[second] = lambda: self.state.update(state)

    def elect(self) -> None:
        self.own.epoch_number += 1

    def sleep(self, _seconds: float) -> None:
        self.now += 5
        assert self.now < 1000, "the wait does not end"
        self.events.pop(self.now, bool)()
        if self.now > self.sent_at + RETRIES_S:
            self.end, self.pending = self.end + self.pending, 0

    def ask(self, *_asked: object, **_how: object) -> object:
        return [GROUP]

    def get_paths(self, *_asked: object, **_how: object) -> object:
        return [respond({**GROUP, "config": CONFIG, "outstandingMessagesCount": self.pending, **self.state})]

    def send(self, method: str, _target: object, path: str, **_how: object) -> object:
        if method == "POST":
            stop = int(path.partition("=")[2])
            self.stops.append(stop)
            if self.answers:
                answer = self.answers.pop(0)
                if isinstance(answer, Exception):
                    raise answer
                return SimpleNamespace(status=answer)
            self.pending += sum(number in self.failing for number in range(self.first, stop))
            self.first, self.sent_at = stop if self.version == "26.1.0" else max(stop, self.first), self.now
            self.events.pop(0, bool)()
            return respond({})
        number = int(path.split("/")[-3].replace("head", str(self.end - 1)))
        if not self.end:
            return SimpleNamespace(status=404)
        return respond({"eTag": f"{number};1", "entries": [{"title": f"{number}@orders"}] * (number >= self.first)})

    def replay(self, **how: t.Any) -> set[str]:
        made = replay.Replay(lambda: self.view, t.cast("t.Any", self), Name("orders", "mail"), print)
        self.outcome = made.run(**how)
        return made.warnings


def respond(body: object) -> object:
    return SimpleNamespace(status=200, body=json.dumps(body).encode())


@pytest.fixture
def leader(monkeypatch: pytest.MonkeyPatch) -> Leader:
    made = Leader()
    for module in (wait, replay):
        monkeypatch.setattr(
            module, "time", SimpleNamespace(monotonic=lambda: made.now, sleep=made.sleep, process_time=float)
        )
    return made


def test_a_message_that_fails_again_does_not_block_the_others(leader: Leader) -> None:
    leader.failing = [7]
    assert "parked 1 more" in leader.replay().pop()
    assert (leader.first, leader.end) == (121, 122)


def test_a_consumer_that_hangs_times_out_and_the_next_command_continues_there(leader: Leader) -> None:
    leader.first, leader.failing = 30, range(51, 121)
    with pytest.raises(GossipError, match=r"after 50 .* within 65 s.*parked again.*replay_limit=20 -e replay_from=51"):
        leader.replay(start=1, limit=70)
    assert leader.first == 51


def test_a_server_that_cannot_park_again_has_only_one_message_in_doubt(leader: Leader) -> None:
    leader.version, leader.failing = "26.1.2", range(7, 121)
    with pytest.raises(GossipError, match="Check that the application processed event 7@orders"):
        leader.replay()
    assert leader.first == 8
    with pytest.raises(GossipError, match="cannot park a replayed message again"):
        leader.replay(start=7, check=True)


def fail(leader: Leader, **how: t.Any) -> str:
    with pytest.raises(GossipError) as raised:
        leader.replay(**how)
    return str(raised.value)


@pytest.mark.parametrize(
    ("first", "how", "stops", "outcome"),
    [
        (0, {}, [1, 51, 101, 121], (range(121), 0)),
        (30, {"limit": 10}, [40], (range(30, 40), 81)),
        (30, {"start": 30, "limit": 10}, [40], (range(30, 40), 81)),
        (100, {"start": 90}, [90, 121], (range(90, 121), 0)),
        (100, {"start": 90, "check": True}, [], (range(90, 121), 0)),
    ],
)
def test_only_the_chosen_messages_leave_the_parked_stream(
    leader: Leader, first: int, how: dict[str, int], stops: list[int], outcome: object
) -> None:
    leader.first = first
    assert leader.replay(**how) == set()
    assert (leader.stops, leader.outcome) == (stops, outcome)


@pytest.mark.parametrize("end", [0, 121])
def test_a_group_without_parked_messages_needs_no_consumer(leader: Leader, end: int) -> None:
    leader.first, leader.end, leader.state = end, end, {"connections": []}
    leader.replay()
    assert (leader.stops, leader.outcome) == ([], (range(0), 0))


@pytest.mark.parametrize(
    ("state", "start", "reason"),
    [
        ({}, 31, "cannot start at number 31"),
        ({"connections": []}, 20, "no consumer"),
        ({"status": "Live, ReplayingParkedMessages"}, 20, "another replay"),
        ({"readBufferCount": None}, 20, "did not report"),
    ],
)
def test_an_unsafe_replay_sends_nothing(leader: Leader, state: dict[str, object], start: int, reason: str) -> None:
    leader.first, leader.state = 30, state
    assert reason in fail(leader, start=start)
    assert leader.stops == []


def test_a_misspelt_group_is_not_taken_for_an_empty_one(leader: Leader, monkeypatch: pytest.MonkeyPatch) -> None:
    leader.end = 0
    monkeypatch.setattr(leader, "ask", lambda *_asked, **_how: [{**GROUP, "groupName": "mails"}])
    assert "orders::mails" in fail(leader)


def test_a_feed_without_numbers_is_not_taken_for_an_empty_one(leader: Leader, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(leader, "send", lambda *_asked, **_how: respond({"entries": [{}]}))
    assert "replay-refused" in fail(leader)


def test_a_replay_needs_a_leader_that_answers(leader: Leader) -> None:
    for master in (None, SimpleNamespace(target=None, own=leader.own), SimpleNamespace(target=leader, own=None)):
        leader.view.master = master
        assert "no leader" in fail(leader)


def test_nothing_is_replayed_if_the_start_was_scavenged(leader: Leader) -> None:
    leader.first, leader.answers = 30, [200] * 99
    assert "could not be parked again" in fail(leader, start=20)
    assert set(leader.stops) == {20}


def test_a_request_to_park_again_is_repeated_until_it_works(leader: Leader) -> None:
    leader.first, leader.answers = 100, [503, 200]
    leader.replay(start=90)
    assert leader.stops == [90, 90, 90, 121]


def test_an_election_parks_the_batch_again(leader: Leader) -> None:
    leader.events[0] = leader.elect
    said = fail(leader)
    assert "election" in said
    assert "none is lost" in said
    assert "replay_" not in said
    assert leader.stops == [51, 1]


@pytest.mark.parametrize("master", [None, SimpleNamespace(target=None, own=None)])
def test_a_batch_that_cannot_be_parked_again_is_named_for_the_next_run(leader: Leader, master: object) -> None:
    leader.first, leader.events[0] = 30, lambda: setattr(leader.view, "master", master)
    said = fail(leader)
    assert "Do not scavenge" in said
    assert "replay_from=30" in said


@pytest.mark.parametrize("limit", [1, 5])
def test_number_0_is_never_parked_again_as_that_would_block_all_replays(leader: Leader, limit: int) -> None:
    leader.first, leader.events[0] = 0, leader.elect
    said = fail(leader, limit=limit)
    assert "0@orders" in said
    assert (f"replay_limit={limit - 1}" in said) == (limit > 1)
    assert leader.stops == [1]


def test_the_messages_of_a_concurrent_replay_are_not_parked_again(leader: Leader) -> None:
    leader.events[0] = lambda: setattr(leader, "first", 121)
    assert "someone else" in fail(leader)
    assert leader.stops == [51]


@pytest.mark.parametrize(("status", "reason"), [(500, "HTTP status 500"), (200, "replayed nothing")])
def test_a_request_without_effect_ends_the_replay(leader: Leader, status: int, reason: str) -> None:
    leader.answers = [status]
    assert reason in fail(leader)
    assert leader.stops == [51]


def test_a_refused_user_is_the_whole_error_only_while_the_batch_is_parked(
    leader: Leader, monkeypatch: pytest.MonkeyPatch
) -> None:
    leader.answers = [Unauthorized("no permission")]
    assert fail(leader) == "no permission"
    leader.events[0] = lambda: monkeypatch.setattr(leader, "send", Mock(side_effect=Unauthorized("disabled")))
    assert "Do not scavenge" in fail(leader)


@pytest.mark.parametrize("state", [{"connections": []}, {"totalItemsProcessed": 0}])
def test_a_consumer_that_disconnects_gets_its_batch_parked_again(leader: Leader, state: dict[str, object]) -> None:
    leader.state = {"totalItemsProcessed": 9}
    leader.change_at(0, **state)
    assert "disconnected" in fail(leader)
    assert leader.stops == [51, 1]


def test_a_batch_is_parked_again_only_after_the_server_has_finished_with_it(leader: Leader) -> None:
    leader.change_at(0, status="ReplayingParkedMessages", connections=[])
    leader.change_at(20, status="Live")
    fail(leader)
    assert (leader.stops, leader.sent_at) == ([51, 1], 20)


@pytest.mark.parametrize("state", [{"status": "ReplayingParkedMessages"}, {"retryBufferCount": 1}])
def test_the_next_batch_waits_until_the_last_is_delivered(leader: Leader, state: dict[str, object]) -> None:
    leader.change_at(0, **state)
    leader.events[20] = leader.state.clear
    leader.replay(limit=51)
    assert (leader.stops, leader.sent_at) == ([51, 52], 20)


def test_a_group_that_is_never_idle_passes_after_one_message_timeout_with_a_warning(leader: Leader) -> None:
    leader.change_at(0, outstandingMessagesCount=3, lastCheckpointedEventPosition="7", lastKnownEventPosition="9")
    assert "in flight" in leader.replay(limit=1).pop()
    assert leader.now == 35


@pytest.mark.parametrize("position", ["lastCheckpointedEventPosition", "lastKnownEventPosition"])
def test_messages_in_flight_are_excused_only_if_new_events_both_arrive_and_are_processed(
    leader: Leader, position: str
) -> None:
    leader.change_at(0, outstandingMessagesCount=3, **{position: "9"})
    assert "did not acknowledge" in fail(leader, limit=1)
    assert leader.stops == [2, 1]


def test_a_message_whose_event_has_no_title_is_still_parked(leader: Leader, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(leader, "send", lambda *_asked, **_how: respond({"eTag": "2;1", "entries": [{"title": ""}]}))
    leader.replay(check=True)
    assert leader.outcome == (range(3), 0)
