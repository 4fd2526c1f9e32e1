# SPDX-License-Identifier: GPL-3.0-or-later
"""Who reads the repository for the playbooks status and backups, and which time ranges are offered."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleError

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import restorable as logs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.spans import Span
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored.findings import Listing
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import host_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote.limits import TimeIsUp
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import job_review
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backups as backup_steps
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import restorable
from tests.doubles import steps

NEWEST = {"running": True, "history": "b@20261218T120000Z", "epoch": 500, "log_end": 900}
STORED = Listing(backups=[], latest="b", until="noon", error=None, doubt=None)
REPOSITORY = {"eventstore_backup_repository": "/repository"}


@pytest.fixture(autouse=True)
def _use_own_notes(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(notes, "open_run_state", lambda: RunState(str(tmp_path)))


def make_task(hosts: t.Sequence[str] = ("es1",), **variables: object) -> t.Any:
    host = {"platform": "linux", "config_dir": "/etc", "nodes": [{"options": {"Db": "/nonexistent"}}]}
    plan = {"cluster_name": "orders", "hosts": dict.fromkeys(("es1", "es2", "es3"), host)}
    known = {"preflight_plan": plan, "ansible_play_hosts": hosts, "hostvars": dict.fromkeys(plan["hosts"], variables)}
    return steps.make_task({**known, "eventstore_backup_fetch": "/nonexistent", **variables})


@pytest.mark.parametrize(
    "behind",
    [
        {"running": False, "history": "b@20261219T120000Z", "epoch": 600, "log_end": 999},
        {"history": "original", "epoch": 600, "log_end": 999},
        {"epoch": 400, "log_end": 999},
        {"log_end": 800},
    ],
)
def test_only_the_running_node_with_the_newest_log_is_compared(behind: dict[str, object]) -> None:
    states: t.Any = {host: {"nodes": [NEWEST | ({} if host == "es2" else behind)]} for host in ("es1", "es2", "es3")}
    with mock.patch.object(host_calls, "call_on") as call:
        assert job_review.check_protection(make_task(), states) is None  # without a repository
        assert job_review.check_protection(make_task(**REPOSITORY), states) is call.return_value
    assert [each.args[1] for each in call.call_args_list] == ["es2"]


def test_unreadable_data_are_not_taken_for_lost_ones() -> None:
    states: t.Any = {"es1": {"nodes": [{"has_data": None}]}}
    assert job_review.check_protection(make_task(**REPOSITORY), states) is None


@pytest.mark.parametrize("error", [ModuleFailed({"msg": "no Python"}), AnsibleError("no"), TimeIsUp()])
def test_a_repository_that_was_not_read_is_a_problem(error: BaseException) -> None:
    states: t.Any = {"es1": {"nodes": [NEWEST]}}
    with mock.patch.object(host_calls, "call_on", side_effect=error):
        found: t.Any = job_review.check_protection(make_task(**REPOSITORY), states)
    assert found.problem.code == "backup-storage"


@pytest.mark.parametrize("hosts", [[], ["es1"]])
def test_the_controller_lists_the_repository_if_no_host_can(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], hosts: list[str]
) -> None:
    access = stored_task.Access("a", "", settings="{}")
    monkeypatch.setattr(restorable.repository_access, "build_access", lambda *_given: access)
    monkeypatch.setattr(restorable.rclone, "find_program", lambda: "rclone")
    monkeypatch.setattr(stored_task, "check_stored", lambda _access: STORED)
    monkeypatch.setattr(host_calls, "call", lambda *_given: {"lacks_rclone": True})
    restorable.list_repository(make_task(hosts, **REPOSITORY))
    assert notes.recall(restorable.STORED) == STORED
    assert ("To restore everything" in capsys.readouterr().out) == (not hosts)


def test_a_list_without_the_repository_fails() -> None:
    restorable.require_complete(make_task())
    notes.keep(restorable.STORED, {**STORED, "error": Problem("backup-storage", "no access", "").facts()})
    with pytest.raises(TaskFailure, match="list is incomplete"):
        restorable.require_complete(make_task())


def test_the_spans_of_the_repository_join_those_of_the_hosts_if_one_can_cut_logs() -> None:
    local, stored = (Span(database="d", after=start * 10**8, until=(start + 2) * 10**8) for start in (1, 2))
    notes.keep(restorable.STORED, {**STORED, "spans": [stored]})
    restorable.show_spans(make_task())
    assert notes.recall(restorable.SPANS) is None
    notes.keep(restorable.LOGS.of("es1"), logs.Restorable({"logs": [], "is_complete": True}, [local]))
    restorable.show_spans(make_task())
    assert notes.recall(restorable.SPANS) == [{**local, "until": stored["until"]}]


def test_a_failed_disk_fails_its_host_only_after_the_list(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(logs, "find_spans", mock.Mock(side_effect=OSError("Input/output error")))
    backup_steps.read_host(make_task())
    with pytest.raises(TaskFailure, match="es1: Input/output error"):
        restorable.require_complete(make_task())
