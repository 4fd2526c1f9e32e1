# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts of one task wait for each other between its steps, and begin no step after a failure."""

from __future__ import annotations

import contextlib
import multiprocessing
import os
import threading
import types
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import RunState
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import lockstep
from tests.doubles.waited_time import WaitedTime

HOSTS, STEPS = ("es1", "es2", "es3"), ("stage", "stop", "replace")


def walk(folder: Path, do: t.Callable[[str, str], None], task: str = "task") -> list[BaseException | None]:
    """Let each host walk in a thread, and return what each has raised."""

    def work(host: str) -> None:
        lockstep.Lockstep(RunState(str(folder)), task, host, HOSTS).walk(STEPS, lambda step: do(host, step))

    with ThreadPoolExecutor(len(HOSTS)) as pool:
        return [future.exception() for future in [pool.submit(work, host) for host in HOSTS]]


def test_no_step_begins_before_the_last_has_ended_on_all_hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    done: list[str] = []
    is_awaited = threading.Event()
    monkeypatch.setattr(lockstep.time, "sleep", lambda _seconds: is_awaited.set())

    def do(host: str, step: str) -> None:
        if (host, step) == ("es2", "stage"):
            assert is_awaited.wait(60)
        done.append(step)

    for task in ("first", "second"):
        assert walk(tmp_path, do, task) == [None] * 3
        assert done == [step for step in STEPS for _host in HOSTS]
        done.clear()
        is_awaited.clear()


@pytest.mark.parametrize("failing", HOSTS)
@pytest.mark.parametrize("last", STEPS)
def test_after_a_failure_the_others_end_that_step_and_begin_no_other(tmp_path: Path, failing: str, last: str) -> None:
    done, error = [], ServiceError("no space")

    def do(host: str, step: str) -> None:
        done.append(step)
        if (host, step) == (failing, last):
            raise error

    assert walk(tmp_path, do) == [error if host == failing else None for host in HOSTS]
    assert done == [step for step in STEPS[: STEPS.index(last) + 1] for _host in HOSTS]


def test_a_host_that_never_begins_fails_the_others(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lockstep, "ARRIVAL_S", 0.0)
    done: list[str] = []
    with pytest.raises(ServiceError, match="es2 has not begun this task"):
        lockstep.Lockstep(RunState(str(tmp_path)), "task", "es1", HOSTS).walk(STEPS, done.append)
    assert done == ["stage"]


def test_a_worker_that_outlives_the_playbook_begins_no_step(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    playbook = types.SimpleNamespace(pid=os.getppid())
    monkeypatch.setattr(multiprocessing, "parent_process", lambda: playbook)
    done = []

    def do(step: str) -> None:
        done.append(step)
        playbook.pid += 1

    with pytest.raises(ServiceError, match="ansible-playbook has ended"):
        lockstep.Lockstep(RunState(str(tmp_path)), "task", "es1", ["es1"]).walk(STEPS, do)
    assert done == ["stage"]


def test_a_slow_host_is_awaited_beyond_the_time_for_its_arrival(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lockstep, "ARRIVAL_S", 3.0)
    state, clock, begun = RunState(str(tmp_path)), WaitedTime(monkeypatch), dict[str, float]()
    clock.events = {6: lambda: state.store("steps es2 task", 1), 8: lambda: state.store("steps es2 task", 2)}
    with contextlib.ExitStack() as other:

        def arrive() -> None:
            other.enter_context(state.lock("steps es2 task"))
            state.store("steps es2 task", 0)

        clock.events[2] = arrive
        own = lockstep.Lockstep(state, "task", "es1", HOSTS[:2])
        assert own.walk(STEPS, lambda step: begun.update({step: clock.now}))
    assert begun == {"stage": 0, "stop": 6, "replace": 8}


def test_a_host_that_finishes_between_two_polls_has_not_failed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    state, done = RunState(str(tmp_path)), list[str]()
    state.store("steps es2 task", 0)
    monkeypatch.setattr(RunState, "is_locked", lambda _state, name: state.store(name, 1))
    assert lockstep.Lockstep(state, "task", "es1", HOSTS[:2]).walk(STEPS[:2], done.append)
    assert done == ["stage", "stop"]


def test_a_worker_stops_waiting_when_the_playbook_is_killed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    playbook, clock = types.SimpleNamespace(pid=os.getppid()), WaitedTime(monkeypatch)
    monkeypatch.setattr(multiprocessing, "parent_process", lambda: playbook)
    clock.events[2] = lambda: setattr(playbook, "pid", -1)
    with pytest.raises(ServiceError, match="ansible-playbook has ended"):
        lockstep.Lockstep(RunState(str(tmp_path)), "task", "es1", HOSTS).walk(STEPS, lambda _step: None)
    assert clock.now == 2
