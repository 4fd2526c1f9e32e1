# SPDX-License-Identifier: GPL-3.0-or-later
"""A node is started again only if it asked for that. With processes: tests/integration/service/test_restarter.py."""

from __future__ import annotations

import json
import os
import resource
import signal
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import restarter
from tests.doubles.waited_time import WaitedTime


class Node:
    """A node that has exited to truncate its log. ``prints``: its last words after each further start."""

    def __init__(self, directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.pid_file, self.lock, self.output = (directory / name for name in ("pid", "lock", "output"))
        self.directory_note = directory / "node.yaml.data"
        self.directory_note.write_text(f"{directory}\n")
        self.record = {"pid": 100, "start_time": 5, "argv": ["node"]}
        self.pid_file.write_text(json.dumps(self.record) + "\n")
        self.output.write_text("truncates")
        self.clock, self.started_at, self.prints, self.is_held, self.alive = WaitedTime(monkeypatch), [], [], False, {}
        monkeypatch.setattr(restarter, "_Child", self._launch)
        monkeypatch.setattr(restarter, "_read_start_time", self.alive.get)

    def _launch(self, argv: list[str], **_how: object) -> SimpleNamespace:
        assert self.lock.exists()
        if argv == ["node"]:
            self.started_at.append(self.clock.now)
            self.output.write_text(self.output.read_text() + (self.prints.pop(0) if self.prints else "killed"))
        return SimpleNamespace(pid=100 + len(self.started_at), wait=lambda: self.is_held)

    def watch(self) -> list[float]:
        files = {name: str(getattr(self, name)) for name in ("pid_file", "lock", "output", "directory_note")}
        more = {"output_start": 0, "pattern": "truncates", "check": ["check"], "launch": {}}
        restarter.watch({**files, **more, "record": self.record})
        return self.started_at


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    return Node(tmp_path, monkeypatch)


def test_a_node_is_started_after_its_exit_and_not_again_for_the_same_words(node: Node) -> None:
    node.alive.update({100: 5, 101: 7})
    node.clock.events = {2: lambda: node.alive.update({100: 6}), 3: node.alive.clear}  # first another gets its pid
    assert node.watch() == [2]
    assert json.loads(node.pid_file.read_text()) == {"pid": 101, "start_time": 7, "argv": ["node"]}
    assert (node.pid_file.stat().st_mode & 0o777, node.lock.exists()) == (0o644, False)


@pytest.mark.parametrize(("runs_s", "starts"), [(59, 4), (60, 5)])
def test_a_node_is_left_down_after_four_quick_restarts(node: Node, runs_s: int, starts: int) -> None:
    node.prints, node.alive[101], node.clock.events[runs_s] = ["truncates"] * 9, 7, node.alive.clear
    assert len(node.watch()) == starts


def test_a_truncation_is_known_without_a_line_about_it(node: Node, tmp_path: Path) -> None:
    def exit_with(position: int) -> None:
        (tmp_path / "truncate.chk").write_bytes(position.to_bytes(8, "little", signed=True))
        node.alive.pop(min(node.alive))

    node.output.write_text("")
    node.alive.update({100: 5, 101: 6, 102: 7})
    node.clock.events = {1: lambda: exit_with(9), 2: lambda: exit_with(-1), 3: lambda: exit_with(-1)}
    assert node.watch() == [1, 2]


def test_a_held_node_stays_down(node: Node) -> None:
    node.is_held = True
    assert node.watch() == []


def test_the_watch_ends_with_the_pid_file(node: Node) -> None:
    node.alive[100], node.clock.events[1] = 5, node.pid_file.unlink
    assert (node.watch(), node.clock.now) == ([], 1)


def test_a_task_that_works_on_the_service_is_waited_for(node: Node) -> None:
    before = len(os.listdir("/proc/self/fd"))
    descriptor = restarter.try_lock(node.lock)
    node.clock.events[2] = lambda: restarter.unlock(node.lock, descriptor)
    assert node.watch() == [2]
    assert len(os.listdir("/proc/self/fd")) <= before


def test_a_stop_right_before_the_lock_wins(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(restarter.fcntl, "flock", lambda *_lock: node.pid_file.unlink())
    assert node.watch() == []


def test_a_lock_whose_file_was_replaced_or_removed_is_given_up(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    descriptor = restarter.try_lock(node.lock)
    node.lock.unlink()
    restarter.unlock(node.lock, descriptor)
    monkeypatch.setattr(restarter.fcntl, "flock", lambda *_lock: node.output.replace(node.lock))
    assert restarter.try_lock(node.lock) == -1


def test_a_zombie_has_exited(monkeypatch: pytest.MonkeyPatch) -> None:
    numbers = " ".join(map(str, range(4, 53)))  # each field has its number in proc(5)
    texts = iter([f"1 (a) Z) S {numbers}", f"1 (a) Z {numbers}", ""])
    monkeypatch.setattr(restarter, "Path", lambda _path: SimpleNamespace(read_bytes=next(texts).encode))
    assert [restarter._read_start_time(1) for _text in range(3)] == [22, None, None]


def test_a_new_process_can_be_stopped_and_gets_no_fewer_open_files(monkeypatch: pytest.MonkeyPatch) -> None:
    handlers, limits, no_limit = {}, {}, resource.RLIM_INFINITY
    monkeypatch.setattr(signal, "signal", handlers.__setitem__)
    monkeypatch.setattr(resource, "getrlimit", limits.get)
    monkeypatch.setattr(resource, "setrlimit", limits.__setitem__)
    for soft, hard, raised in ((1024, 4096, 4096), (1024, no_limit, 32768), (65536,) * 3, (no_limit,) * 3):
        limits[resource.RLIMIT_NOFILE] = soft, hard
        restarter.prepare_process()
        assert limits[resource.RLIMIT_NOFILE] == (raised, hard)
    assert handlers[signal.SIGTERM] == signal.SIG_DFL
