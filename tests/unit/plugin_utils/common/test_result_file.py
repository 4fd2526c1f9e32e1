# SPDX-License-Identifier: GPL-3.0-or-later
"""The JSON report, from the first step of a playbook to its summary or its failure."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.action import es_step
from ansible_collections.eventstore.cluster.plugins.module_utils.common import times
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    SEE_STATUS,
    Playbook,
    Problem,
    Remedy,
    Shell,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.result import Due, Result, derive_due
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import current_playbook
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import report, role_planning
from tests.doubles import steps

HOSTS = ["es1", "es2", "es3"]
STORED = Path(__file__).parents[2] / "promises/stored/4.0.0/report/status.json"
SITE, RESTART = Playbook("site"), Playbook("rolling_restart")


def drift(where: str, *remedies: Remedy, code: str = "drift") -> t.Any:
    return Problem(code, "runs with StatsPeriodSec 30, but the inventory has 60", "", where, remedies).facts()


class Play:
    """The tasks of one run with a JSON report."""

    def __init__(self, path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.path, self.monkeypatch = path, monkeypatch
        self.hostvars: dict[str, t.Any] = {host: {} for host in HOSTS}

    def make_task(self, *, check: bool = False, left: t.Sequence[str] = HOSTS) -> t.Any:
        hosts = {"ansible_play_hosts_all": HOSTS, "ansible_play_hosts": left, "hostvars": self.hostvars}
        known = {"eventstore_report": str(self.path), "preflight_plan": {"cluster_name": "orders"}}
        return steps.make_task({**hosts, **known}, check=check)

    def begin(self, playbook: str) -> None:
        self.monkeypatch.setattr(current_playbook, "name_begun", lambda: playbook)
        report.begin_result(self.make_task(), playbook)

    def fail(self, failure: TaskFailure, **keywords: object) -> None:
        def step(_task: object) -> None:
            raise failure

        self.monkeypatch.setattr(es_step, "find_step", lambda _name: step)
        task = self.make_task()
        plain = {"ignore_errors": None, "failed_when": [], "until": [], "no_log": False, "_parent": None}
        task._task.configure_mock(args={"run": "any.step"}, **{**plain, **keywords})
        with pytest.raises(TaskFailure):
            task.run(task_vars=task.variables)

    def read(self, *keys: str) -> t.Any:
        whole = json.loads(self.path.read_text(encoding="utf-8"))
        return tuple(whole[key] for key in keys) if keys else whole


@pytest.fixture
def play(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Play:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    return Play(tmp_path / "result.json", monkeypatch)


def test_a_report_has_all_that_the_first_format_had(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(times, "format_iso", lambda: "2027-01-09T22:00:00Z")
    restart = Remedy("To restart it with the inventory's value", SITE, RESTART)
    gossip: t.Any = {"healthy": True, "problems": [drift("es2/database", restart)]}
    play.begin("status")
    report.publish(play.make_task(), report.Report(gossip, ["Last backup: 2 h ago"]), shown=[])
    stored = json.loads(STORED.read_text(encoding="utf-8"))
    assert dict(zip(stored, play.read(*stored), strict=True)) == stored
    assert play.path.stat().st_mode & 0o777 == 0o600


def test_a_run_first_replaces_the_success_of_an_earlier_one(play: Play) -> None:
    play.path.write_text('{"verdict": "ok"}')
    play.begin("site")
    assert play.read("playbook", "verdict", "healthy") == ("site", "unfinished", None)


def test_a_playbook_without_reports_leaves_the_file_of_the_inventory(play: Play) -> None:
    play.begin("stop")
    assert not play.path.exists()


def test_a_path_that_cannot_be_written_is_refused_at_the_start(play: Play) -> None:
    play.path = play.path.parent / "missing/result.json"
    with pytest.raises(StorageError, match="JSON report cannot be written"):
        play.begin("site")


@pytest.mark.parametrize(
    ("result", "verdict"),
    [
        (Result(), "ok"),
        (Result(True), "ok"),
        (Result(True, due=[Due("site", "drift")]), "due"),
        (Result(True, due=[Due("site", "drift")], errors=["no"]), "failed"),
        (Result(False, errors=["no"]), "unhealthy"),
        (Result(False), "unhealthy"),
    ],
)
def test_the_verdict(play: Play, result: Result, verdict: str) -> None:
    report.write_result(play.make_task(), result)
    assert play.read("verdict") == (verdict,)


def test_a_refusal_is_reported_with_its_codes_and_hosts(play: Play) -> None:
    play.begin("site")
    play.fail(TaskFailure.of([drift("es2/database, es3"), drift("eventstore_version", code="unknown")]), run_once=True)
    assert play.read("verdict", "cluster") == ("failed", "orders")
    found = [(each["code"], each["hosts"]) for each in play.read()["problems"]]
    assert found == [("drift", ["es2", "es3"]), ("unknown", [])]


def test_the_failure_of_a_host_outlasts_the_summary_and_the_next_playbook(play: Play) -> None:
    play.begin("site")
    play.fail(TaskFailure("the disk is full", ["disk-full"]))
    play.begin("rolling_restart")
    report.write_result(play.make_task(), Result(True))
    assert play.read("verdict", "errors") == ("failed", ["es1: the disk is full"])
    assert [(each["code"], each["hosts"]) for each in play.read()["problems"]] == [("disk-full", ["es1"])]


def test_a_host_that_has_left_the_play_is_a_failure(play: Play) -> None:
    report.write_result(play.make_task(left=["es1", "es3"]), Result(True))
    assert play.read("verdict", "errors") == ("failed", ["The run has failed on es2."])


def test_an_ignored_failure_does_not_count(play: Play) -> None:
    play.begin("status")
    play.fail(TaskFailure("no login"), ignore_errors=True)
    assert play.read("verdict", "errors") == ("unfinished", [])


def test_a_task_with_no_log_keeps_its_message_to_itself(play: Play) -> None:
    play.begin("site")
    play.fail(TaskFailure.of([Problem("bad", "got hunter2", "").facts()]), no_log=True)
    assert play.read("verdict") == ("failed",)
    assert "hunter2" not in play.path.read_text(encoding="utf-8")


def test_imported_playbooks_do_not_finish_the_report_of_the_one_that_leads(play: Play) -> None:
    play.begin("site")
    report.announce_result(play.make_task(), Result(due=[Due("rolling_restart", "an option", ["es1"])]))
    play.begin("rolling_restart")
    report.write_result(play.make_task(), Result(True))
    due = [{"playbook": "rolling_restart", "reason": "an option", "hosts": ["es1"]}]
    assert play.read("playbook", "verdict", "due") == ("site", "unfinished", due)
    report.write_result(play.make_task(), Result(True), is_last=True)
    assert play.read("playbook", "verdict", "due") == ("site", "ok", [])


def test_a_dry_run_lists_itself_and_the_restart_as_due(play: Play) -> None:
    play.hostvars["es2"] = {"services_results": {"changed": True, "results": [{"restart_needed": ["A would change"]}]}}
    play.begin("site")
    gossip: t.Any = {"healthy": True, "problems": []}
    report.publish(play.make_task(check=True), report.Report(gossip), shown=[])
    assert play.read("verdict", "dry_run") == ("due", True)
    assert [tuple(each.values()) for each in play.read()["due"]] == [
        ("site", "the dry run has found changes", ["es2"]),
        ("rolling_restart", "A would change", ["es2"]),
    ]


def test_playbooks_are_due_in_the_order_of_the_remedies() -> None:
    problems = [drift("es1/a", Remedy("To", RESTART), code="old"), drift("es3/a", Remedy("To", SITE, RESTART))]
    assert derive_due(problems, HOSTS) == [
        Due("site", "drift", ["es3"]),
        Due("rolling_restart", "old, drift", HOSTS[::2]),
    ]


@pytest.mark.parametrize(
    "remedies",
    [
        [Remedy("To", SITE, discards="all events")],
        [Remedy("To", Playbook("stop", {"stop_cluster": "orders"}), SITE)],
        [Remedy("To", Shell("es1", "mount /data"), Playbook("start"))],
        [Remedy("To", SITE), Remedy("Or", RESTART)],
        [SEE_STATUS],
    ],
)
def test_what_needs_a_person_is_not_due(remedies: list[Remedy]) -> None:
    assert derive_due([drift("es1", *remedies)], HOSTS) == []


def test_a_playbook_that_does_not_begin_a_report_writes_no_success(play: Play) -> None:
    """Its next run could fail, and would leave that success in place."""
    play.begin("move_data")
    report.write_result(play.make_task(), Result())
    assert not play.path.exists()


def test_a_role_in_an_own_play_replaces_the_report_of_an_earlier_run(play: Play) -> None:
    play.path.write_text('{"verdict": "ok"}', encoding="utf-8")
    task = play.make_task()
    task.variables.update(groups={"eventstore": []}, eventstore_inventory_group="eventstore")
    with pytest.raises(TaskFailure, match="no-machines"):
        role_planning.plan(task, anew=True)
    assert play.read("playbook", "verdict") == ("", "unfinished")


def test_apply_finishes_its_report_after_a_playbook_that_has_none(play: Play) -> None:
    play.begin("apply")
    report.announce_result(play.make_task(), Result())
    play.begin("definitions")
    report.write_result(play.make_task(), Result(), is_last=True)
    assert play.read("playbook", "verdict") == ("apply", "ok")
