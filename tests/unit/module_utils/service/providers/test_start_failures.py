# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook status names the cause of a node's last exit, from a journal that also has all that came before."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import start_failures

STARTED = "Started es.service - Event Store."
STOPPING = "Stopping es.service - Event Store..."
STOPPED = "Stopped es.service - Event Store."
KILLED = "es.service: Main process exited, code=killed, status=9/KILL"
FAILED = "es.service: Main process exited, code=exited, status=1/FAILURE"
HARMLESS = "[  812,15,11:50:09.332,ERR] Failed to write the $maxAge of 30 days"
SHUT_DOWN = "[  812,15,11:50:40.000,INF] ========== [10.0.0.1:2113] IS SHUT DOWN."
TRUNCATES = "[  812,15,11:50:09.332,INF] Truncation successful"
LICENCE = "[  812,15,11:50:09.332,WRN] Shutting down due to licensing error: A license is required"
ORDERLY = "Exit reason: Shutdown and exit from process was requested."
GIVEN_UP = "node a failed 5 times within 60 s"


def fatal(pid: int = 812, at: str = "11:50") -> str:
    return f"[{pid:5},15,{at}:30.000,FTL] Disk full"


def read(monkeypatch: pytest.MonkeyPatch, lines: list[str], manager: object = None) -> str:
    monkeypatch.setattr(start_failures, "_read_output", lambda *_service: "\n".join(lines))
    machine: t.Any = {"manager": manager, "nodes": [{"name": "a"}]}
    return start_failures.read_reasons(machine, ["a"]).get("a", "")


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([STARTED, HARMLESS, STOPPING, STOPPED], ""),
        ([STARTED, STOPPING, fatal(), FAILED, STOPPED], ""),
        ([STARTED, KILLED, STARTED, STOPPING, STOPPED], ""),
        ([STARTED, KILLED, STARTED], ""),
        ([HARMLESS, SHUT_DOWN], ""),
        ([HARMLESS, SHUT_DOWN, ORDERLY], ""),
        ([STARTED, STOPPING, STOPPED, STARTED, fatal(), FAILED], "exited: Disk full"),
        ([STARTED, fatal(), FAILED, STOPPED, "Failed to start es.service - Event Store."], "exited: Disk full"),
        ([STARTED, TRUNCATES, STARTED, fatal(813)], "exited: Disk full"),
        ([HARMLESS, TRUNCATES, fatal(813)], "exited: Disk full"),
        ([STARTED, HARMLESS, TRUNCATES, fatal(at="03:10")], "exited: Disk full"),
        (
            [fatal(at="23:59"), "[  812,15,00:00:01.000,INF] Flushed", SHUT_DOWN.replace("11:50", "00:00")],
            "exited: Disk full",
        ),
        ([STARTED, LICENCE, SHUT_DOWN, ORDERLY], "exited: A license is required"),
        ([STARTED, "Exit reason: Address already in use", KILLED], "exited: Address already in use"),
    ],
)
def test_only_the_last_exit_is_explained(monkeypatch: pytest.MonkeyPatch, lines: list[str], expected: str) -> None:
    assert read(monkeypatch, lines) == expected


def test_a_killed_node_is_not_blamed_for_what_it_has_logged(monkeypatch: pytest.MonkeyPatch) -> None:
    assert "killed by SIGKILL" in read(monkeypatch, [STARTED, HARMLESS, KILLED])
    oom = "es.service: A process of this unit has been killed by the OOM killer."
    assert "the kernel killed it" in read(monkeypatch, [STARTED, HARMLESS, oom, KILLED])


def test_a_manager_is_not_quoted_from_before_its_stop(monkeypatch: pytest.MonkeyPatch) -> None:
    assert read(monkeypatch, [STARTED, GIVEN_UP, FAILED, STARTED], {"service": "es"}) == "failed 5 times within 60 s"
    assert read(monkeypatch, [STARTED, GIVEN_UP, STOPPING, STOPPED, STARTED], {"service": "es"}) == ""
