# SPDX-License-Identifier: GPL-3.0-or-later
"""No part of a download outlives the process that watches the free disk space for it."""

from __future__ import annotations

import multiprocessing
import os
import signal
import threading
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import commands

# timeout moves to its own process group. The pipe stays open for as long as any of the processes lives.
DOWNLOAD = """timeout 60 sh -c 'exec >"$PIPE"; echo started; sleep 20; echo survived'; true"""


@pytest.mark.parametrize("interruption", [None, signal.SIGTERM, signal.SIGHUP])
def test_a_full_disk_or_a_signal_ends_all_processes(tmp_path: Path, interruption: int | None) -> None:
    pipe, full = tmp_path / "pipe", tmp_path / "full"
    os.mkfifo(pipe)
    supervised = multiprocessing.Event()

    def has_space() -> bool:
        supervised.set()
        return not full.exists()

    arguments = (DOWNLOAD, {"PIPE": str(pipe)}, len, has_space)
    module = multiprocessing.get_context("fork").Process(target=commands.run, args=arguments)
    module.start()
    with pipe.open() as output:
        assert output.readline() == "started\n"
        assert supervised.wait(15)
        if interruption:
            os.kill(module.pid, interruption)
        else:
            full.touch()
        assert output.read() == ""
    module.join()


@pytest.mark.parametrize(
    ("command", "secrets"),
    [
        ("PASSWORD=four TOKEN=abc NAME=orders send --password 'a b c'", {"four", "a b c"}),
        ("PASSWORD_FILE=/etc/one send --password-file /etc/two", set()),
        ("send https://me:hidden@store.test/ --password broken\\", {"hidden", "broken"}),
    ],
)
def test_secrets_are_told_from_the_names_of_their_files(command: str, secrets: set[str]) -> None:
    assert commands.find_secrets(command) == secrets


def test_only_quoted_text_that_runs_nothing_is_no_step() -> None:
    assert commands.has_several_steps('a "$(b; c)"')
    assert not commands.has_several_steps('a "b; c"')


@pytest.mark.parametrize(("has_bash", "step"), [(True, "false | true"), (False, "false")])
def test_a_failing_step_ends_the_command(monkeypatch: pytest.MonkeyPatch, has_bash: bool, step: str) -> None:
    if not has_bash:
        monkeypatch.setattr(commands.shutil, "which", lambda _name: None)
    assert commands.run(f"echo reason; echo; {step}; echo done", {}) == (1, "reason")


def test_a_command_that_ends_by_itself_is_not_killed(monkeypatch: pytest.MonkeyPatch) -> None:
    killed: list[int] = []
    monkeypatch.setattr(os, "killpg", lambda group, _signal: killed.append(group))
    before = signal.getsignal(signal.SIGTERM), threading.active_count()
    assert commands.run("exit 3", {}, may_continue=lambda: True).code == 3
    assert (killed, (signal.getsignal(signal.SIGTERM), threading.active_count())) == ([], before)


def test_only_the_groups_of_the_session_are_killed_and_the_shell_first(monkeypatch: pytest.MonkeyPatch) -> None:
    sessions, groups, killed = {7: 9, 8: 8, 9: 9}, {7: 6, 8: 8, 9: 9}, []
    system = SimpleNamespace(getsid=sessions.get, getpgid=groups.get, killpg=lambda group, _how: killed.append(group))
    monkeypatch.setattr(commands, "os", system)
    monkeypatch.setattr(commands.procfs, "all_pids", sessions.keys)
    commands._kill_session(9)
    assert killed == [9, 6]


def test_a_command_that_may_not_continue_is_killed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(commands, "POLL_S", 0)
    monkeypatch.setattr(commands.procfs, "all_pids", list)
    assert commands.run("exec sleep 20", {}, may_continue=lambda: False).code == -signal.SIGKILL


def test_a_command_without_supervision_leaves_signals_to_its_caller() -> None:
    handlers: list[object] = []
    commands.run("echo", {}, lambda _line: handlers.append(signal.getsignal(signal.SIGTERM)))
    assert handlers == [signal.getsignal(signal.SIGTERM)]


def test_a_python_without_memfd_create_runs_a_command_from_a_private_file(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(os, "memfd_create", raising=False)
    lines: list[str] = []
    commands.run('stat -L -c "mode %a, %h names" "$0"', {}, lines.append)
    assert [line.strip() for line in lines] == ["mode 600, 0 names"]
