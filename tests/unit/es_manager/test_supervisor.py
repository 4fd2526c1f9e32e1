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

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import client
from ansible_collections.eventstore.cluster.plugins.module_utils.service.readiness import SAYS_IT_EXITS
from es_manager import conditions, supervisor
from es_manager.process import Node, Process, Running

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
        self.loop.run_until_complete(self.watchdog.start())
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
    with contextlib.closing(made.loop):
        yield made
        made.stop()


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
    host.node.output.write_text(f"{SAYS_IT_EXITS}\n")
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
