# SPDX-License-Identifier: GPL-3.0-or-later
"""Which process the manager takes for a node, and which gets a signal. No process runs."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
import typing as t
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from es_manager import output, process
from es_manager.process import AddressHeldError, Node, Process, Running, find_running, look_for
from tests.unit.module_utils.service.running.test_process_tree import HTTP, Processes

COMMAND = ("/opt/es/run-node.sh", "--config", "/a.yaml")


@pytest.fixture
def processes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Processes:
    monkeypatch.setattr(procfs, "PROC", tmp_path)
    for pid in "2345":
        (tmp_path / pid).mkdir()
    return Processes(monkeypatch)


def test_the_very_command_is_adopted_and_else_the_oldest_process_with_its_file(
    processes: Processes, monkeypatch: pytest.MonkeyPatch
) -> None:
    for pid, started in ((2, 20), (3, 10), (4, None)):
        processes.add(pid, "node", *COMMAND[1:], start_time=started)
    assert (find_running(COMMAND), find_running(COMMAND[:1])) == (Running(3, 10, COMMAND), None)
    processes.add(5, *COMMAND, start_time=30)
    assert find_running(COMMAND).pid == 5
    monkeypatch.setattr(os, "geteuid", lambda: os.getuid() + 1)
    assert find_running(COMMAND) is None


def test_no_node_starts_next_to_an_unknown_process_on_its_address(processes: Processes, tmp_path: Path) -> None:
    node = Node("a", COMMAND, tmp_path, HTTP)
    processes.add(2, "unknown", listens=[HTTP])
    with pytest.raises(AddressHeldError):
        look_for(node)
    assert (look_for(replace(node, endpoint=None)), node.pid) == (None, None)
    processes.add(3, *COMMAND)
    node.process = Process(look_for(node))
    assert node.pid == 3


def test_a_process_that_has_inherited_the_pid_gets_no_signal(
    processes: Processes, monkeypatch: pytest.MonkeyPatch
) -> None:
    sent = []
    monkeypatch.setattr(os, "kill", lambda *signalled: sent.append(signalled))
    processes.add(2, start_time=20)
    Process(Running(2, 10, COMMAND)).send(signal.SIGKILL)
    Process(Running(2, 20, COMMAND)).send(signal.SIGTERM)
    for pid, code in ((3, None), (4, 0)):
        Process(Running(pid, 0, COMMAND), SimpleNamespace(poll=lambda code=code: code)).send(signal.SIGTERM)
    assert sent == [(2, signal.SIGTERM), (3, signal.SIGTERM)]


def test_a_node_has_its_own_session_and_only_long_output_is_rotated(
    processes: Processes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    pids = [3, 2, 2]

    def launch(_command: object, **how: t.Any) -> SimpleNamespace:
        assert how["start_new_session"]
        how["stdout"].write(b"up\n")
        return SimpleNamespace(pid=pids.pop())

    monkeypatch.setattr(subprocess, "Popen", launch)
    monkeypatch.setattr(process, "MAX_OUTPUT_BYTES", 3)
    processes.add(2, start_time=20)
    for started, said in ((20, 0), (20, 3), (0, 0)):
        running = Process.start(Node("a", COMMAND, tmp_path / "out")).running
        assert (running.started, running.said) == (started, said)
    assert (tmp_path / "out.1").read_text() == "up\nup\n"


@pytest.mark.parametrize(("code", "how"), [(0, "exit code 0"), (-9, "signal 9"), (None, "is not known")])
def test_what_outlives_a_node_is_stopped_after_its_exit_and_killed_after_the_grace_period(
    monkeypatch: pytest.MonkeyPatch, code: int | None, how: str
) -> None:
    pauses, sent = [], []
    child = None if code is None else SimpleNamespace(poll=lambda: code if pauses else None, wait=lambda: code)
    monkeypatch.setattr(asyncio, "sleep", mock.AsyncMock(side_effect=pauses.append))
    monkeypatch.setattr(process, "time", SimpleNamespace(monotonic=lambda: len(pauses)))
    monkeypatch.setattr(os, "pidfd_open", mock.Mock(side_effect=OSError), raising=False)
    monkeypatch.setattr(os, "killpg", lambda *signalled: sent.append((len(pauses), *signalled)))
    monkeypatch.setattr(procfs, "is_running", mock.Mock(side_effect=[True, False]))
    monkeypatch.setattr(procfs, "list_process_group", mock.Mock(side_effect=[*[[3]] * 11, []]))
    assert how in asyncio.run(Process(Running(2, 20, COMMAND), child).wait())
    assert (sent, max(pauses)) == ([(1, 2, signal.SIGTERM), (11, 2, signal.SIGKILL)], process.POLL_S)


@pytest.mark.parametrize("is_running", [True, False])
def test_the_wait_ends_with_the_node_and_not_with_an_heir_of_its_pid(
    monkeypatch: pytest.MonkeyPatch, is_running: bool
) -> None:
    descriptor, other_end = os.pipe()
    monkeypatch.setattr(os, "killpg", mock.Mock(side_effect=ProcessLookupError))
    monkeypatch.setattr(procfs, "is_running", lambda *_process: is_running)

    async def watch() -> None:
        # Not earlier: from Python 3.14 on, a new event loop calls it too.
        monkeypatch.setattr(os, "pidfd_open", lambda _pid: descriptor, raising=False)
        waiting = asyncio.create_task(Process(Running(2, 20, COMMAND)).wait())
        await asyncio.sleep(0)
        assert waiting.done() != is_running
        os.close(other_end)
        await waiting
        assert not asyncio.get_running_loop().remove_reader(descriptor)
        assert not os.path.exists(f"/proc/self/fd/{descriptor}")

    asyncio.run(watch())


def test_any_word_is_found_in_any_of_the_last_lines(tmp_path: Path) -> None:
    log = tmp_path / "log"
    log.write_text("starting\ntruncation is needed\nexiting\n")
    assert output.says(["corrupt", "truncation", "full"], {log: 0})
    assert not output.says(["corrupt", "full"], {log: 0})
