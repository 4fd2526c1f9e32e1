# SPDX-License-Identifier: GPL-3.0-or-later
"""Only one manager watches a node, and it takes no other process for that node."""

from __future__ import annotations

import os
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from es_manager.process import Running
from es_manager.state import State
from tests.doubles.waited_time import WaitedTime


@pytest.mark.parametrize("has_pid", [True, False])
def test_a_second_manager_waits_briefly_and_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, has_pid: bool
) -> None:
    clock, first, second = WaitedTime(monkeypatch), State(tmp_path / "state"), State(tmp_path / "state")
    (tmp_path / "state.lock").write_text("9" * 20)
    first.lock()
    if not has_pid:
        (tmp_path / "state.lock").write_text("")
    with (
        mock.patch("os.close", wraps=os.close) as close,
        pytest.raises(ServiceError, match=f"pid {os.getpid() if has_pid else 'unknown'},"),
    ):
        second.lock()
    assert (clock.now, close.call_count) == (2, 1)
    clock.events[3] = lambda: os.close(first._lock)
    second.lock()
    os.close(second._lock)


def test_only_running_processes_of_this_boot_are_nodes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    state, running = State(tmp_path / "state"), Running(2, 20, ("node",), 7)
    monkeypatch.setattr(procfs, "is_running", lambda *process: process == (2, 20))
    assert state.load() == []
    state.save([Running(2, 10, ("node",)), running])
    assert state.load() == [running]
    monkeypatch.setattr(procfs, "boot_id", lambda: "later")
    assert state.load() == []


def test_a_corrupt_file_is_ignored_and_an_unreadable_one_is_not(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    (tmp_path / "state").write_text("{")
    assert (State(tmp_path / "state").load(), "is corrupt" in caplog.text) == ([], True)
    unusable = State(tmp_path / "state/below")
    for work in (unusable.load, unusable.lock):
        with pytest.raises(ServiceError, match="could be started twice"):
            work()
    unusable.save([])
    assert "cannot be written" in caplog.text
