# SPDX-License-Identifier: GPL-3.0-or-later
"""The scheduled scavenge gets each new login."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import admin_login
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import job_logins
from tests.doubles.steps import make_task

STORED = {"keep": 7, "user": "admin", "password": "old"}
ROTATION = {"eventstore_admin_password": "old", "eventstore_users": [{"name": "admin", "password": "new"}]}
SCHEDULED = {**ROTATION, "eventstore_scavenge_schedule": "daily"}


@pytest.fixture
def jobs(tmp_path: Path) -> Path:
    (tmp_path / "jobs.json").write_text(json.dumps(STORED))
    return tmp_path / "jobs.json"


def open_task(jobs: Path, variables: t.Mapping[str, object], *, check: bool = False) -> t.Any:
    machine = {"platform": "linux", "nodes": [{}], "config_dir": str(jobs.parent)}
    known = {**variables, "preflight_plan": {"hosts": {"es1": machine}}, "hostvars": {"es1": variables}}
    return make_task(known, check=check)


def test_only_the_login_changes_and_only_once(jobs: Path) -> None:
    with mock.patch.object(admin_login, "find", return_value=admin_login.AdminLogin("ansible", "made", is_kept=True)):
        assert [job_logins.update(open_task(jobs, {}), "es1") for _run in range(2)] == [True, False]
    assert json.loads(jobs.read_text()) == {"keep": 7, "user": "ansible", "password": "made"}
    assert jobs.stat().st_mode & 0o777 == 0o600


def test_a_personal_login_reaches_no_job(jobs: Path) -> None:
    personal = {"eventstore_admin_user": "ann", "eventstore_admin_password": "hers"}
    assert not job_logins.update(open_task(jobs, personal), "es1")


def test_a_host_without_a_scavenge_gets_no_password(jobs: Path) -> None:
    jobs.write_text(json.dumps({**STORED, "password": None}))
    assert not job_logins.update(open_task(jobs, ROTATION), "es1")
    jobs.unlink()
    assert not job_logins.update(open_task(jobs, ROTATION), "es1")
    assert not jobs.exists()


@pytest.mark.parametrize(("check", "password"), [(True, "old"), (False, "new")])
def test_a_repeated_run_brings_the_password_that_a_killed_one_has_set(jobs: Path, check: bool, password: str) -> None:
    assert job_logins.update_after_users(open_task(jobs, SCHEDULED, check=check), [])
    assert json.loads(jobs.read_text())["password"] == password


def test_the_hosts_are_needed_only_for_a_new_password_of_a_scheduled_scavenge(jobs: Path) -> None:
    with mock.patch.object(job_logins.host_calls, "call_on", side_effect=ModuleFailed({"msg": "no route"})):
        assert not job_logins.update_after_users(open_task(jobs, ROTATION), ["admin: password"])
        assert not job_logins.update_after_users(open_task(jobs, {**SCHEDULED, "eventstore_users": []}), [])
        with pytest.raises(TaskFailure, match="still has the old password"):  # a repeated run
            job_logins.update_after_users(open_task(jobs, SCHEDULED), [])
        with pytest.raises(TaskFailure, match=r"(?s)still has the old password.*es1: no route.*can be reached"):
            job_logins.update_after_users(open_task(jobs, SCHEDULED), ["admin: password"])
