# SPDX-License-Identifier: GPL-3.0-or-later
"""The verdicts on pairs of responses that were recorded from 24.10.14 and 26.1.0."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import (
    backlogs,
    group_health,
    health,
    projections,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.backlogs import Backlog, Risk
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.groups import (
    Group,
    Groups,
    Name,
    parse_group,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.advice_generated import ADVICE
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, Problem, ServiceError
from tests.doubles.waited_time import WaitedTime

CAPTURES = Path(__file__).parents[3] / "fixtures/consumers"
VERDICTS = {
    "never-ack": "subscription-not-acknowledged",
    "no-consumer": "subscription-no-consumer",
    "parked": "subscription-parked",
    "stalled": "projections-stalled",
    "faulted": "projections-faulted",
}


def load(name: str) -> t.Any:
    return json.loads((CAPTURES / f"{name}.json").read_text())


def read_group(info: object) -> Group:
    group = parse_group(json.dumps(info).encode())
    assert group
    return group


def load_groups(name: str) -> list[Group]:
    return [read_group(load(name)[key]) for key in ("first", "second")]


def expect(name: str) -> list[str]:
    return [code for word, code in VERDICTS.items() if word in name]


def serve(*samples: Group | None) -> t.Any:
    """Return a leader that gives these samples of one group, and then repeats the last."""

    class Leader:
        asked = 0

        def count_connections(self) -> dict[Name, int]:
            return {each.name: each.connections for each in samples if each}

        def find_filtered(self, names: t.Iterable[Name]) -> set[Name]:
            return {name for name in names if name.stream == "$all"}

        def sample(self, names: t.Collection[Name]) -> dict[Name, Group]:
            found = samples[min(self.asked, len(samples) - 1)]
            self.asked += len(names)
            return {name: found for name in names if found}

    return Leader()


@pytest.mark.parametrize("name", sorted(path.stem for path in CAPTURES.glob("group-*")))
def test_each_recorded_group_gets_its_verdict_as_a_warning(name: str) -> None:
    first, second = load_groups(name)
    stall = group_health.find_stall(first, second, load(name)["seconds"])
    assert [each.code for each in group_health.report_group(second, stall)] == expect(name)
    assert set(expect(name)) <= set(ADVICE)


@pytest.mark.parametrize("name", sorted(path.stem for path in CAPTURES.glob("projection-*")))
def test_each_recorded_projection_gets_its_verdict(name: str) -> None:
    first, second = (projections.read({"projections": [load(name)[key]]}) or [] for key in ("first", "second"))
    stalled = projections.watch_for_stalls(first, lambda: second, 0) or []
    found = [*projections.find_projection_problems(second), *(projections.report_stall(each, 10) for each in stalled)]
    assert [each.code for each in found] == expect(name)
    assert set(expect(name)).isdisjoint(ADVICE)


def test_idle_consumers_need_one_sample() -> None:
    idle = projections.read({"projections": [load("projection-idle.26")["first"]]}) or []
    assert projections.watch_for_stalls(idle, lambda: pytest.fail("sampled again"), 60) == []
    leader = serve(*load_groups("group-stream-idle-after-writes.24"))
    assert list(group_health.check_groups(leader, leader.count_connections(), 60)) == []
    assert leader.asked == 1


def test_a_group_that_cannot_be_read_again_is_unknown() -> None:
    leader = serve(load_groups("group-ce-no-consumer.24")[0], None)
    found = group_health.check_groups(leader, leader.count_connections(), 60)
    assert [each.code for each in found] == ["subscriptions-unknown"]


@pytest.mark.parametrize(("name", "status"), [("stream", "Live"), ("stream", "Behind"), ("all", "Behind")])
def test_a_group_that_delivers_nothing_while_events_arrive_is_stalled(name: str, status: str) -> None:
    idle = load_groups(f"group-{name}-idle.26")[0]
    first, second = (
        idle._replace(status=status, last_known=tuple(part + lag for part in idle.checkpoint)) for lag in (500, 82000)
    )

    def check(*samples: Group) -> list[str]:
        return [each.code for each in group_health.check_groups(serve(*samples), [idle.name], 0.1)]

    assert check(first, first, second) == ["subscription-not-delivering"]
    assert check(first, first) == []
    assert check(first, second._replace(delivered=26)) == []
    assert check(first, second._replace(checkpoint=first.last_known)) == []


@pytest.mark.parametrize("status", ["Running/Paused", "Running/StateLoaded"])
def test_a_projection_that_stays_paused_with_empty_buffers_is_stalled(status: str) -> None:
    idle = load("projection-idle.26")["first"]
    stuck, moved = (
        projections.read({"projections": [{**idle, "status": status, **more}]}) or []
        for more in ({}, {"eventsProcessedAfterRestart": 261})
    )
    assert projections.watch_for_stalls(stuck, lambda: stuck, 0) == stuck
    assert projections.watch_for_stalls(stuck, lambda: moved, 0) == []


def test_a_slow_consumer_of_a_server_without_the_outstanding_count_is_not_stalled() -> None:
    info = load("group-stream-slow.26")["first"]
    del info["outstandingMessagesCount"]
    assert group_health.find_stall(read_group(info), read_group(info), 10) == ""


@pytest.mark.parametrize(
    ("status", "entries", "codes"),
    [(200, [{}], ["subscription-parked"]), (200, [], []), (404, [], []), (500, [], ["subscriptions-unknown"])],
)
def test_parked_messages_are_found_on_a_server_that_does_not_count_them(
    status: int, entries: list[object], codes: list[str]
) -> None:
    info = load("group-stream-idle.26")["first"]
    del info["parkedMessageCount"]
    server: t.Any = SimpleNamespace(
        label="n1",
        get_paths=lambda *_asked, **_how: [SimpleNamespace(body=json.dumps(info).encode())],
        send=lambda *_asked, **_how: SimpleNamespace(status=status, body=json.dumps({"entries": entries}).encode()),
    )
    found = list(group_health.check_groups(Groups(server, server), [read_group(info).name], 0))
    assert [each.code for each in found] == codes
    assert all("parked 0" not in each.text for each in found)


def test_a_replay_that_never_ends_is_reported() -> None:
    group = read_group(load("replay.26")["info after stopAt=0"][1])
    assert group_health.find_stall(group, group, 10) == "subscription-replay-stuck"


def test_only_a_consumer_that_was_there_before_is_missed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(group_health, "RECONNECT_S", 0)
    group = load_groups("group-stream-idle.26")[0]
    gone, before = serve(group._replace(connections=0)), [str(group.name)]
    assert [each.code for each in group_health.check_resumed(gone, before, 0)] == ["subscription-no-consumer"]
    assert not list(group_health.check_resumed(gone, ["other::group"], 0))
    assert not list(group_health.check_resumed(serve(group), before, 0))


@pytest.mark.parametrize(
    ("name", "risk"),
    [
        ("busy.26", Risk.NONE),
        ("idle.26", Risk.NONE),
        ("parked.26", Risk.NONE),
        ("no-consumer.24", Risk.SKIPS),
        ("no-consumer.26", Risk.SKIPS),
        ("never-acks.26", Risk.SKIPS),
        ("slow.26", Risk.SKIPS),
    ],
)
def test_the_risk_of_an_election(name: str, risk: Risk) -> None:
    backlog = Backlog()
    for sample in load_groups(f"group-all-{name}"):
        backlog.add(sample)
    assert backlog.risk is risk


def test_a_slow_consumer_is_refused_although_its_checkpoint_jumps_back() -> None:
    first = load_groups("group-all-slow.26")[1]
    ahead = first._replace(delivered=50, checkpoint=(420000, 420000), last_known=(440000, 440000))
    backlog = Backlog()
    for sample in (first, ahead, ahead._replace(checkpoint=(286699, 286699))):
        backlog.add(sample)
    assert backlog.risk is Risk.SKIPS


def test_the_recorded_loss_is_refused_unless_the_group_is_named() -> None:
    leader = serve(read_group(load("filtered-all-loss.26")["filtered before"][1]))
    with pytest.raises(ServiceError, match=r"\$all::f-none \(backlog 50.*allow_skipped_events=true,f-none"):
        backlogs.await_backlogs(leader, ["true"], 0)
    assert "will skip events" in backlogs.await_backlogs(leader, ["f-none"], 0)[0]


def test_a_checkpoint_that_is_briefly_ahead_of_a_healthy_consumer_does_not_block() -> None:
    group = read_group(load("whole-entries.26")["info"])
    leader = serve(group, group._replace(outstanding=0))
    assert (backlogs.await_backlogs(leader, [], 60), leader.asked) == ([], 2)


@pytest.mark.parametrize("value", [None, "x", -1, 1.5, [], {}, [[]], 10**60])
def test_any_value_in_any_field_is_survived(value: object) -> None:
    info = load("group-stream-never-acks.26")["first"]
    assert parse_group(json.dumps(value).encode()) is None
    for key in set(info) - {"readBufferCount"}:
        group = read_group({**info, key: value})
        assert group_health.find_stall(group, group, 60) in {"", *ADVICE}


def test_a_compilation_timeout_names_its_own_option() -> None:
    slow = projections.Projection("count", "Faulted", "Projection script took too long to compile (took: 00:00:00.50")
    assert "ProjectionCompilationTimeout" in next(projections.find_projection_problems([slow])).hint


def test_a_node_without_projections_is_recognized() -> None:
    assert projections.are_off(b'{"esVersion": "3.4.0.0", "projectionsMode": "None"}')
    assert not any(map(projections.are_off, (b'{"projectionsMode": "All"}', b"{}", b"")))


def heal(enable: str, failures: int = 0, **state: str) -> tuple[list[str], list[str]]:
    """Return the commands that a stalled projection gets, and the problem codes. The first enables can fail."""
    entry, sent = {**load("projection-stalled.26")["first"], "name": "p", **state}, []

    def get(*_asked: object, **_how: object) -> list[object]:
        body = json.dumps({"state": "leader", "projections": [entry]}).encode()
        return [SimpleNamespace(status=200, error="", body=body)]

    def change(_target: object, request: t.Any, *_hint: str) -> None:
        sent.append(request.text)
        if 0 < sent.count("enable") <= failures:
            raise GossipError("HTTP status 503")
        entry.clear()
        entry.update(name="p", status="Running" if request.text == "enable" else "Aborted/Stopped")

    leader: t.Any = SimpleNamespace(get=get, change=change)
    found = health.Health()
    with pytest.MonkeyPatch.context() as patch:
        WaitedTime(patch)
        health._check_projections(found, projections.Projections(leader, leader), [enable], 0)
    return sent, [each.code for each in found.problems]


def test_an_aborted_projection_is_enabled_although_the_first_request_fails() -> None:
    assert heal("p", failures=1) == (["abort", "enable", "enable"], ["projections-enabled"])


def test_a_projection_that_retries_its_checkpoint_is_aborted_only_on_request() -> None:
    assert heal("p", checkpointStatus="Writing (3)") == ([], ["projections-stalled"])
    assert heal("*", checkpointStatus="Writing (3)")[0] == ["abort", "enable"]


def test_a_projection_that_was_left_stopped_is_reported() -> None:
    assert heal("*", status="Aborted/Stopped") == heal("p", status="Stopped") == ([], ["projections-stopped"])
    assert heal("*", status="Stopped") == ([], [])


def test_the_wait_for_consumers_goes_on_while_any_group_has_none(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = WaitedTime(monkeypatch)
    counts = {Name("orders", name): int(name != "b") for name in "abc"}
    groups: t.Any = SimpleNamespace(count_connections=lambda: counts)
    assert next(group_health.check_resumed(groups, list(map(str, counts)), 0)).code == "subscription-no-consumer"
    assert clock.now >= group_health.RECONNECT_S


def test_advice_does_not_hide_a_finding_that_makes_the_cluster_unhealthy() -> None:
    found = health.Health(problems=[Problem(code, "", "") for code in (min(ADVICE), "disk-full", max(ADVICE))])
    assert not found.added_to({"members": [], "problems": [], "healthy": True})["healthy"]
