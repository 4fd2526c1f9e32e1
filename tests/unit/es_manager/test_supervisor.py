# SPDX-License-Identifier: GPL-3.0-or-later
"""When the watchdog starts, adopts, stops and kills a node. No process runs, and no time passes."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import time
import typing as t
from pathlib import Path
from signal import SIGKILL, SIGTERM
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import client
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.readiness import SAYS_IT_EXITS
from es_manager import conditions, supervisor
from es_manager.process import AddressHeldError, Node, Process, Running
from es_manager.supervisor import PAUSES_S, RAN_WELL_S, Restarts

COMMAND = ("/node",)


class Host:
    """``signals``: the pid and the number of each. ``found``: the node, if someone else has started it."""

    def __init__(self, root: Path) -> None:
        self.node, self.loop, self.now = Node("a", COMMAND, root / "out"), asyncio.new_event_loop(), 0.0
        self.starts, self.signals, self.saved, self.found, self.obstacle, self.fatal = (
            0,
            [],
            [],
            None,
            "",
            {SIGTERM, SIGKILL},
        )
        self.exits: dict[int, asyncio.Event] = collections.defaultdict(asyncio.Event)
        self.said = -1

    def skip(self, seconds: float) -> list[object]:
        self.now += seconds
        assert self.now < 1000, "the wait does not end"
        return []

    def start(self, node: Node) -> Process:
        self.starts += 1
        return Process(Running(100 + self.starts, 1, node.command, self.said))

    def send(self, pid: int, number: int) -> None:
        self.signals.append((pid, number))
        if number in self.fatal:
            self.exits[pid].set()

    def supervise(self, *recorded: Running, **given: t.Any) -> None:
        state = SimpleNamespace(
            load=lambda: recorded, save=lambda all_running: self.saved.append([each.pid for each in all_running])
        )
        self.watchdog = supervisor.Supervisor([self.node], state=state, **given)

        async def count_starts() -> int:
            await self.watchdog.start()
            return self.starts

        self.first_starts = self.loop.run_until_complete(count_starts())
        self.wait(1)

    def wait(self, seconds: float) -> None:
        self.loop.run_until_complete(asyncio.sleep(seconds))

    def stop(self) -> None:
        self.loop.run_until_complete(self.watchdog.stop())


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Host]:
    made = Host(tmp_path)

    async def wait(process: Process) -> str:
        await made.exits[process.running.pid].wait()
        return "exit code 0"

    monkeypatch.setattr(time, "monotonic", lambda: made.now)
    monkeypatch.setattr(made.loop._selector, "select", made.skip)
    monkeypatch.setattr(Process, "start", made.start)
    monkeypatch.setattr(Process, "send", lambda process, number: made.send(process.running.pid, number))
    monkeypatch.setattr(Process, "wait", wait)
    monkeypatch.setattr(conditions, "obstacle", lambda *_node: made.obstacle)
    for name in ("find_running", "look_for"):
        monkeypatch.setattr(supervisor, name, lambda _node: made.found)
    monkeypatch.setattr(client, "request", mock.AsyncMock(side_effect=GossipError("no answer")))
    asyncio.set_event_loop(made.loop)  # in Python 3.9, a new Event takes this loop
    with contextlib.closing(made.loop):
        yield made
        made.stop()
    asyncio.set_event_loop(None)


@pytest.mark.parametrize("is_recorded", [True, False])
def test_a_running_node_is_adopted_and_not_started_a_second_time(host: Host, is_recorded: bool) -> None:
    running = Running(7, 1, COMMAND)
    host.found, host.obstacle = None if is_recorded else running, "the disk is full"
    host.supervise(*[running] * is_recorded)
    assert (host.starts, host.signals, host.saved) == (0, [], [[7]])


@pytest.mark.parametrize("signals", [[SIGTERM], [SIGTERM, SIGKILL]])
def test_a_former_or_stopping_node_is_killed_only_after_its_grace_period(host: Host, signals: list[int]) -> None:
    host.fatal = {signals[-1]}
    host.supervise(Running(7, 1, ("/former",)))
    host.stop()
    assert host.signals == [(pid, number) for pid in (7, 101) for number in signals]
    assert (host.saved, round(host.now)) == ([[101], []], 21 if SIGKILL in signals else 1)


def test_a_node_that_exits_is_restarted_only_while_nothing_is_in_the_way(host: Host) -> None:
    host.supervise()
    for obstacle in ("", "it is held"):
        host.obstacle = obstacle
        host.exits[host.node.pid].set()
        host.wait(5)
        assert (host.starts, host.node.is_held) == (2, bool(obstacle))
    host.stop()
    assert host.starts == 2


def test_a_node_that_has_missed_a_restore_is_not_started(host: Host) -> None:
    host.supervise(ask_peers=lambda _node: asyncio.sleep(0, "the others were restored"))
    assert (host.starts, host.node.is_held) == (0, True)


def test_a_node_is_stopped_for_its_own_last_words_and_not_for_earlier_ones(host: Host) -> None:
    host.node.output.write_text(SAYS_IT_EXITS)
    host.supervise()
    host.wait(15)
    assert host.signals == []
    host.node.output.write_text(f"{SAYS_IT_EXITS}\n" * 2)
    host.wait(15)
    assert (host.signals, host.starts) == ([(101, SIGTERM)], 2)


@pytest.mark.parametrize(
    ("limit_s", "answers", "is_killed"), [(15, 1, True), (15, 2, False), (15, 0, False), (0, 1, False)]
)
def test_a_silent_node_is_killed_only_on_request_and_never_while_it_starts(
    host: Host, monkeypatch: pytest.MonkeyPatch, limit_s: int, answers: int, is_killed: bool
) -> None:
    left = [SimpleNamespace(body=b"{}")] * answers

    async def request(*_asked: object, **_limit: object) -> object:
        if not left:
            raise GossipError("no answer")
        return left.pop()

    monkeypatch.setattr(client, "request", request)
    host.node.endpoint, host.node.silence_limit_s = Endpoint("192.0.2.1", 2113), limit_s
    host.supervise()
    host.wait(35)
    assert host.signals == ([(101, SIGKILL)] if is_killed else [])


@pytest.mark.parametrize(
    ("count", "starts", "told"), [(1, 1, "given up"), (2, 2, "started again at once. Its last output: now")]
)
def test_the_log_says_whether_a_node_is_given_up(
    host: Host, caplog: pytest.LogCaptureFixture, count: int, starts: int, told: str
) -> None:
    host.node.output.write_text("earlier\nnow\n")
    host.said = len("earlier\n")
    host.supervise(failure_count=count, time_window_s=60)
    host.exits[101].set()
    host.wait(1)
    assert (host.starts, told in caplog.text) == (starts, True)


def test_a_start_and_a_stop_wait_for_the_exit_of_a_killed_node(host: Host) -> None:
    host.fatal = set()
    host.loop.call_at(50, host.exits[7].set)
    host.loop.call_at(100, host.exits[101].set)
    host.supervise(Running(7, 1, ("/former",)))
    assert (host.now, host.first_starts) == (51, 1)
    host.watchdog.nodes.append(Node("held", COMMAND, host.node.output))
    host.stop()
    assert (host.now, host.node.restarts) == (100, 0)


def test_a_watchdog_without_nodes_does_not_fail(host: Host) -> None:
    host.watchdog = supervisor.Supervisor([], state=None)
    with pytest.raises(asyncio.TimeoutError):
        host.loop.run_until_complete(asyncio.wait_for(host.watchdog.failed(), 5))


@pytest.mark.parametrize(("error", "end"), [(OSError, ServiceError), (AddressHeldError, asyncio.TimeoutError)])
def test_the_manager_gives_way_to_another_one_only_if_that_can_help(
    host: Host, caplog: pytest.LogCaptureFixture, error: type[Exception], end: type[Exception]
) -> None:
    with mock.patch.object(supervisor, "look_for", side_effect=error("no")):
        host.supervise(patience=3)
        with pytest.raises(end):
            host.loop.run_until_complete(asyncio.wait_for(host.watchdog.failed(), 1))
    assert (host.starts, caplog.text.count("cannot be started")) == (0, 3 if error is OSError else 4)


def test_a_node_that_could_not_be_watched_is_not_started_again_and_is_still_stopped(
    host: Host, caplog: pytest.LogCaptureFixture
) -> None:
    host.fatal, asked = {SIGKILL}, mock.AsyncMock(return_value="")
    with mock.patch.object(Process, "wait", side_effect=OSError):
        host.supervise(ask_peers=asked)
    host.stop()
    assert (host.starts, asked.call_count, host.signals) == (1, 1, [(101, SIGTERM), (101, SIGKILL)])
    assert "cannot be watched" in caplog.text


@pytest.mark.parametrize("obstacle", ["", "the disk is full"])
def test_a_node_that_someone_starts_during_a_pause_is_adopted(host: Host, obstacle: str) -> None:
    changes = []
    host.supervise(on_change=lambda: changes.append(host.node.pid))
    host.obstacle = obstacle
    host.exits[101].set()
    host.exits[102].set()
    host.wait(0.1)
    host.found = Running(7, 1, COMMAND)
    host.wait(5)
    assert (host.node.pid, changes) == (7, [None] * (1 if obstacle else 2))


def test_a_restart_does_not_wait_for_other_hosts(host: Host) -> None:
    host.supervise(ask_peers=mock.AsyncMock(side_effect=["", "no"]))
    host.exits[101].set()
    host.wait(1)
    assert host.starts == 2


@pytest.mark.parametrize(("obstacle", "lines"), [("", 1), ("held", 0)])
def test_an_obstacle_and_its_end_are_logged_once(
    host: Host, caplog: pytest.LogCaptureFixture, obstacle: str, lines: int
) -> None:
    caplog.set_level("INFO", "es-manager")
    host.obstacle = "held"
    host.supervise()
    host.obstacle = obstacle
    host.exits[101].set()
    host.wait(5)
    host.stop()
    assert [caplog.text.count(words) for words in ("not started", "can be started", "a stopped")] == [1, lines, lines]


@pytest.mark.parametrize(("ran_s", "lacks_files"), [(59, True), (60, False)])
def test_only_the_output_of_the_last_run_decides_on_the_next_start(host: Host, ran_s: int, lacks_files: bool) -> None:
    host.node.output.write_text("Disk full\nToo many open files\n")
    host.said = len("Disk full\n")
    host.supervise()
    host.now = ran_s
    host.exits[101].set()
    with mock.patch.object(conditions, "obstacle", return_value="") as obstacle:
        host.wait(1)
    last = obstacle.call_args.args[1]
    assert (last.disk_full, last.max_files > 0) == (False, lacks_files)


@pytest.mark.parametrize("reason", ["Address in use", "Corrupt"])
def test_a_node_that_has_given_up_gets_time_before_each_signal(
    host: Host, caplog: pytest.LogCaptureFixture, reason: str
) -> None:
    host.node.output.write_text(f"{SAYS_IT_EXITS} {reason}\n")
    host.said, host.fatal = 0, {SIGKILL}
    host.supervise(failure_count=1, time_window_s=60)
    for seconds, signals in ((3, []), (10, [SIGTERM]), (10, [SIGTERM, SIGKILL])):
        host.wait(seconds)
        assert host.signals == [(101, number) for number in signals]
    assert ("its ports" in caplog.text) == ("Address" in reason)


def test_a_silent_node_is_reported_once_and_killed_at_its_limit(host: Host, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level("INFO", "es-manager")
    host.node.endpoint, host.node.silence_limit_s = Endpoint("192.0.2.1", 2113), 20
    silence, answer = GossipError("no answer"), SimpleNamespace(body=b"{}")
    with mock.patch.object(client, "request", side_effect=[*[silence] * 7, answer, answer, silence, silence]):
        host.supervise()
        host.wait(110)
    told = [line.partition(" (")[0].split(" ")[-2:] for line in caplog.messages if "answer" in line]
    assert (told, host.signals) == ([["60", "s"], ["at", "http://192.0.2.1:2113"], ["20", "s"]], [(101, SIGKILL)])


def test_a_node_without_an_address_is_not_asked(host: Host) -> None:
    with mock.patch.object(client, "request") as request:
        host.supervise()
        host.wait(11)
    assert not request.called


def test_a_node_that_is_given_up_leaves_no_task_and_does_not_end_the_manager(host: Host) -> None:
    host.exits[101].set()
    host.supervise(failure_count=1, time_window_s=60)
    with pytest.raises(asyncio.TimeoutError):
        host.loop.run_until_complete(asyncio.wait_for(host.watchdog.failed(), 1))
    assert asyncio.all_tasks(host.loop) == set()


NO_BUDGET = [(-1, -1), (-1, 60), (3, -1), (1, -1)]


@pytest.mark.parametrize(("count", "window"), NO_BUDGET)
def test_pauses_grow_to_the_longest_and_nothing_is_given_up(count, window):
    restarts = Restarts(failure_count=count, time_window_s=window)
    pauses = [restarts.ended(started=now, now=now) for now in range(20)]
    assert pauses[:8] == list(PAUSES_S)
    assert set(pauses[8:]) == {30.0}


def test_the_first_start_again_is_at_once():
    assert Restarts(failure_count=-1, time_window_s=-1).ended(started=0, now=0.1) == 0


def test_a_node_that_ran_well_begins_anew():
    restarts = Restarts(failure_count=-1, time_window_s=-1)
    assert [restarts.ended(started=0, now=1) for _end in range(4)] == [0, 0.5, 1, 2]
    assert restarts.ended(started=10, now=10 + RAN_WELL_S - 1) == 4
    assert restarts.ended(started=100, now=100 + RAN_WELL_S) == 0


def test_a_node_is_given_up_at_the_count_of_failures_within_the_window():
    restarts = Restarts(failure_count=3, time_window_s=60)
    assert restarts.ended(started=0, now=1) is not None
    assert restarts.ended(started=1, now=2) is not None
    assert restarts.ended(started=2, now=3) is None


def test_failures_before_the_window_do_not_count():
    restarts = Restarts(failure_count=3, time_window_s=60)
    ends = [restarts.ended(started=now, now=now) for now in (0, 30, 61, 92, 123)]
    assert None not in ends
    assert restarts.ended(started=130, now=130) is None


def test_a_limit_of_zero_is_a_limit_and_a_failure_at_the_edge_of_the_window_counts() -> None:
    assert Restarts(failure_count=0, time_window_s=0).ended(started=0, now=1) is None
    restarts = Restarts(failure_count=2, time_window_s=60)
    assert [restarts.ended(started=0, now=now) for now in (1, 61)] == [0, None]


def test_a_start_that_was_impossible_is_tried_again_soon_and_is_no_failure() -> None:
    restarts = Restarts(failure_count=2, time_window_s=60)
    assert [restarts.not_started() for _try in range(6)] == [0, 0.5, 1, 2, 4, 4]
    assert restarts.ended(started=0, now=1) is not None
