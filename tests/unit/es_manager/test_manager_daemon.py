# SPDX-License-Identifier: GPL-3.0-or-later
"""Which options make the manager run, and which of its ends stops the nodes. Nothing listens."""

from __future__ import annotations

import asyncio
import logging
import os
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config import document
from es_manager import background_tasks, daemon, exporter, logs, options, retention, rounds
from es_manager.process import Node


@pytest.fixture
def done(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[list[str]]:
    """The steps of a manager that is asked to stop as soon as it runs."""
    steps = []

    def note(step: str) -> t.Callable[..., t.Awaitable[None]]:
        async def take(*given: object) -> None:
            steps.append(step.format(*given))

        return take

    def make_part(name: str) -> t.Callable[..., object]:
        return lambda *_given, **_more: SimpleNamespace(
            start=note(f"start {name}"), stop=note(f"stop {name}"), failed=lambda: asyncio.sleep(0)
        )

    nodes = [Node("a", (), tmp_path, log=Path("/logs")), Node("b", (), tmp_path)]
    monkeypatch.setattr(options, "nodes", lambda *_given: (nodes, []))
    monkeypatch.setattr(options, "check", lambda _effective: steps.append("check"))
    monkeypatch.setattr(daemon, "State", lambda _path: SimpleNamespace(lock=lambda: steps.append("lock")))
    monkeypatch.setattr(daemon, "GossipServer", make_part("server"))
    monkeypatch.setattr(daemon, "Supervisor", make_part("nodes"))
    monkeypatch.setattr(daemon, "signalled", asyncio.Event)
    monkeypatch.setattr(daemon, "until_stopped", lambda _stopped, *work: asyncio.gather(*work))
    monkeypatch.setattr(exporter, "run", note("export"))
    monkeypatch.setattr(rounds, "gossip", note("gossip"))
    monkeypatch.setattr(rounds, "discover", note("discover"))
    monkeypatch.setattr(retention, "keep", note("keep {} for {} days"))
    root = logging.RootLogger(logging.WARNING)
    monkeypatch.setattr(logging, "root", root)
    monkeypatch.setattr(logging, "raiseExceptions", True)
    monkeypatch.setattr(daemon, "log", root)
    monkeypatch.chdir(tmp_path)
    yield steps
    for handler in root.handlers:
        handler.close()


def run(**changes: object) -> int:
    given = {"EnableWatchdog": True, "WatchdogConfig": "/w", "DiscoverViaDns": False, "LogDays": 0, "Log": "log/es"}
    Path("manager.yaml").write_text("".join(f"{name}: {value}\n" for name, value in (given | changes).items()))
    return daemon.main(["--config", "manager.yaml"])


@pytest.mark.parametrize(
    ("flag", "printed"), [("--help", "Usage"), ("--version", "built into"), ("--what-if", "WATCHDOG")]
)
def test_a_question_starts_nothing(
    done: list[str], capsys: pytest.CaptureFixture[str], flag: str, printed: str
) -> None:
    assert (daemon.main([flag]), done) == (0, [])
    assert printed in capsys.readouterr().out


def test_a_manager_that_cannot_read_its_options_starts_nothing(
    done: list[str], capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    assert (run(LogDays="many"), "many" in capsys.readouterr().err) == (2, True)
    monkeypatch.setattr(document, "HAS_YAML", False)
    assert (run(), "es-manager: PyYAML is missing for" in capsys.readouterr().err, done) == (2, True, [])


def test_the_nodes_start_last_and_stop_first(done: list[str]) -> None:
    assert run(IntHttpPort=0) == 0
    assert done == ["check", "lock", "start server", "start nodes", "gossip", "stop nodes", "stop server"]
    assert "es-manager stopped" in Path("log/es/es-manager.log").read_text()


def test_a_manager_that_fails_leaves_its_nodes_running(done: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(daemon, "until_stopped", background_tasks.until_stopped)
    Path("log/es").mkdir(parents=True)
    assert (run(), done[-1], "stop nodes" in done) == (1, "stop server", False)
    assert "es-manager exits" in Path("log/es/es-manager.log").read_text()


def test_only_the_logs_of_nodes_are_removed_and_only_on_request(done: list[str]) -> None:
    assert run(EnableWatchdog=False, LogDays=7, DiscoverViaDns=True) == 0
    assert done[2:-1] == ["gossip", "discover", "keep {PosixPath('/logs')} for 7 days"]


def test_an_exporter_touches_no_node_and_no_file(done: list[str]) -> None:
    assert (run(EnableWatchdog=False, IntHttpPort=0), done, os.listdir()) == (0, ["export"], ["manager.yaml"])


@pytest.mark.usefixtures("done")
def test_messages_about_the_network_neither_fill_the_log_nor_break_its_lines() -> None:
    run()
    for _message in range(3 * logs.LINES_A_MINUTE):
        logging.root.handle(logging.LogRecord(logs.NETWORK, logging.INFO, "", 0, "bad\ngossip", (), None))
    assert 0 < Path("log/es/es-manager.log").read_text().count("bad?gossip") < 3 * logs.LINES_A_MINUTE


@pytest.mark.usefixtures("done")
def test_what_if_names_the_ignored_options(capsys: pytest.CaptureFixture[str]) -> None:
    run(WhatIf=True, Config="/other")
    assert "Config: ignored" in capsys.readouterr().err


@pytest.mark.usefixtures("done")
@pytest.mark.parametrize("is_set", [True, False])
def test_the_parts_follow_the_options_and_the_unit(monkeypatch: pytest.MonkeyPatch, is_set: bool) -> None:
    parts = {name: mock.Mock() for name in ("State", "Trust", "Supervisor")}
    parts["Supervisor"].return_value = watchdog = mock.AsyncMock()
    monkeypatch.setattr(os, "environ", {"INVOCATION_ID": "1"} if is_set else {})
    with mock.patch.multiple(daemon, **parts):
        assert run(Config="/other", **{"WatchdogState": "/own", "DiscoverViaDns": True} if is_set else {}) == 0
    assert parts["State"].call_args.args[0].name == ("own" if is_set else "w.state")
    assert (parts["Supervisor"].call_args.kwargs["patience"] > 0) == is_set
    assert (parts["Trust"].return_value.found.called, watchdog.failed.await_count) == (not is_set, 1)
    logged = Path("log/es/es-manager.log").read_text()
    assert all(words in logged for words in ("serves gossip on", "Config: ignored", "was asked to stop"))
