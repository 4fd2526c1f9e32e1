# SPDX-License-Identifier: GPL-3.0-or-later
"""A job that an operator has stopped stays stopped, and a job with an outdated password says what to do."""

from __future__ import annotations

import json
import signal
import time
import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_scavenge
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Unauthorized
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results, timers
from es_manager import jobs
from tests.doubles.systemd import Systemd

JOB = "es-job-scavenge"
TIMER, SERVICE = f"{JOB}.timer", f"{JOB}.service"


@pytest.fixture
def systemd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Systemd:
    made = Systemd(tmp_path, monkeypatch)
    (tmp_path / TIMER).touch()
    made.active.add(TIMER)
    return made


def is_resumed_after_a_boot(data: Path, monkeypatch: pytest.MonkeyPatch) -> bool:
    start = MagicMock()
    monkeypatch.setattr(procfs, "boot_id", lambda: "another")
    monkeypatch.setattr(jobs, "_start_job", start)
    jobs.resume({"units": "es-job", "nodes": [{"data": str(data)}], "schedules": {"scavenge": "04:00 UTC"}})
    return start.called


def terminate_job(data: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Send the job SIGTERM, and keep it from ending this process afterwards."""
    send = signal.raise_signal
    monkeypatch.setattr(signal, "raise_signal", lambda _number: None)
    with jobs._record_if_stopped(str(data), "scavenge"):
        send(signal.SIGTERM)


@pytest.mark.parametrize(("state", "is_resumed"), [("stopping", True), ("", True), ("degraded", False)])
def test_a_boot_resumes_a_job_only_if_the_shutdown_may_have_stopped_it(
    tmp_path: Path, systemd: Systemd, monkeypatch, state: str, is_resumed: bool
) -> None:
    systemd.state = state
    terminate_job(tmp_path, monkeypatch)
    assert results.read_results(tmp_path)["scavenge"]["code"] == "interrupted"
    assert is_resumed_after_a_boot(tmp_path, monkeypatch) == is_resumed


@pytest.mark.usefixtures("systemd")
def test_a_stop_holds_until_the_next_run(tmp_path: Path, monkeypatch) -> None:
    terminate_job(tmp_path, monkeypatch)
    assert not is_resumed_after_a_boot(tmp_path, monkeypatch)
    monkeypatch.setattr(procfs, "boot_id", lambda: "before the power cut")
    results.note_start(str(tmp_path), "scavenge")
    assert is_resumed_after_a_boot(tmp_path, monkeypatch)


def test_no_job_is_resumed_while_its_timer_is_stopped(tmp_path: Path, systemd: Systemd, monkeypatch) -> None:
    results.note(str(tmp_path), "scavenge", "no-quorum", "refused")
    systemd.active.clear()
    assert not is_resumed_after_a_boot(tmp_path, monkeypatch)


@pytest.mark.usefixtures("systemd")
def test_a_new_timer_owes_nothing_from_before(tmp_path: Path, monkeypatch) -> None:
    (tmp_path / "last-run-scavenge").write_text(json.dumps({"code": "failed", "time": time.time() - 600}))
    monkeypatch.setattr(jobs.calendar, "find_skipped", lambda _schedule, now: now - 300)
    assert is_resumed_after_a_boot(tmp_path, monkeypatch)
    timers.reset_stamp(TIMER)
    assert not is_resumed_after_a_boot(tmp_path, monkeypatch)


def stop(data: Path, monkeypatch: pytest.MonkeyPatch, node: MagicMock, *, check: bool = False) -> dict[str, t.Any]:
    monkeypatch.setattr(scavenge, "_connect", lambda *_arguments: (node, None))
    return scavenge.run({"state": "stopped", "job": JOB, "data": str(data)}, check=check, machine=MagicMock())


@pytest.mark.parametrize(
    ("failure", "kept"),
    [
        (results.Failure("interrupted", "by a shutdown", is_waiting=True), ""),
        (results.Failure("interrupted", "it was killed"), "interrupted"),
        (results.Failure("no-quorum", ""), "no-quorum"),
    ],
)
def test_a_stop_reaches_the_job_that_waits(
    tmp_path: Path, systemd: Systemd, monkeypatch, failure: results.Failure, kept: str
) -> None:
    idle = MagicMock(stop=lambda: False, current=lambda: "")
    systemd.active.add(SERVICE)
    results.note_failure(str(tmp_path), "scavenge", failure)
    assert (stop(tmp_path, monkeypatch, idle, check=True)["changed"], systemd.commands) == (True, [])
    assert [stop(tmp_path, monkeypatch, idle)["changed"] for _run in range(2)] == [True, False]
    assert systemd.active == {TIMER}
    assert results.read_results(tmp_path)["scavenge"]["code"] == kept
    assert not is_resumed_after_a_boot(tmp_path, monkeypatch)


def test_the_job_of_a_node_that_is_down_is_stopped(tmp_path: Path, systemd: Systemd, monkeypatch) -> None:
    systemd.active.add(SERVICE)
    with pytest.raises(GossipError):
        stop(tmp_path, monkeypatch, MagicMock(stop=MagicMock(side_effect=GossipError("no answer"))))
    assert SERVICE not in systemd.active


def test_the_node_is_stopped_although_its_job_cannot_be(tmp_path: Path, systemd: Systemd, monkeypatch) -> None:
    node = MagicMock()
    systemd.active.add(SERVICE)
    systemd.refused.add("stop")
    with pytest.raises(ServiceError, match="Access denied"):
        stop(tmp_path, monkeypatch, node)
    assert node.stop.called


def test_a_refused_password_is_renewed_by_site(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(jobs.scavenge, "run", MagicMock(side_effect=Unauthorized("the password is wrong")))
    monkeypatch.setattr(jobs, "_read_cluster_state", lambda _settings: {"master": None})
    with pytest.raises(ServiceError, match=r"the password is wrong.*eventstore\.cluster\.site"):
        jobs.scavenge_nodes({"cluster": {"tls": None}, "nodes": [{"name": "es1/database"}]})


def test_a_backup_says_that_its_event_was_refused(monkeypatch: pytest.MonkeyPatch, capsys) -> None:
    refusal = ServiceError("the password is wrong", codes=["canary-unwritten"])
    monkeypatch.setattr(jobs.nodes, "find_living_nodes", lambda *_arguments: [])
    monkeypatch.setattr(jobs.canary, "write_canary", MagicMock(side_effect=refusal))
    assert jobs._write_event({"cluster": {"tls": None, "endpoints": []}, "user": "admin", "password": "old"}) == ""
    assert "no event by which to verify it: the password is wrong" in capsys.readouterr().err


@pytest.mark.parametrize(("after", "is_explained"), [(12, True), (8, False)])
def test_a_log_that_has_grown_in_a_scavenge_is_explained(after: int, is_explained: bool) -> None:
    result = {"outcome": "success", "before": 10, "after": after, "notes": []}
    (line,) = es_scavenge.ActionModule.describe(MagicMock(), result)
    assert ("begins a new chunk" in line) == is_explained
