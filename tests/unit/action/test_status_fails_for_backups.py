# SPDX-License-Identifier: GPL-3.0-or-later
"""Without any option, the playbook status fails while scheduled backups fail, and only then."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest
from ansible.errors import AnsibleActionFail

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import mismatches, timers, units
from tests.unit.action.test_status_of_backups import CONTESTED, DAY, FRESH, show_status
from tests.unit.plugin_utils.recovery.test_job_review import describe_host

DAILY = {"eventstore_backup_schedule": "02:30"}
CONTINUOUS = {**DAILY, "eventstore_backup_repository": "/share", "eventstore_continuous_backup": "10s"}
FAILED = {"code": "backup-storage", "text": "not mounted"}
NEEDED = Problem("backup-needed", "none", "").facts()


def describe(last: t.Any = (), jobs: t.Any = (), problems: t.Any = (), **protection: t.Any) -> dict[str, t.Any]:
    found = {"noted": {"last": dict(last), "jobs": dict(jobs)}, "problems": [each.facts() for each in problems]}
    return {"found": found, "stored": describe_host({}, **protection)["stored"]}


def describe_missing_timer(job: str) -> dict[str, t.Any]:
    found = dict.fromkeys(units.list_unit_files("es"), mock.Mock(timers.Unit, is_masked=False, is_loaded=False))
    return describe(FRESH, problems=mismatches.compare_units("es", {job: "*-*-* 02:30:00"}, found, [job]))


def run_status(host: t.Any, **options: bool) -> str:
    """Return the error of status; empty if it passes."""
    try:
        show_status(host, **options)
    except AnsibleActionFail as error:
        return str(error)
    return ""


@pytest.mark.parametrize(
    ("host", "reason"),
    [
        (DAILY | describe(FRESH, {"backup": FAILED}), "the job backup has failed on es1"),
        (DAILY | describe({}, {"backup": FAILED}), "the job backup has failed on es1"),
        (DAILY | describe_missing_timer("backup"), "job-mismatch on es1"),
        (DAILY | describe(FRESH, problems=[mismatches.report_unusable_file("jobs.json")]), "job-mismatch on es1"),
        (DAILY | describe(FRESH, problem=CONTESTED), "backup-contested"),
        (DAILY | describe(FRESH, problem=NEEDED), "backup-needed"),
        (CONTINUOUS | describe({"uploaded": {"age": 900}}), "the continuous backup is 900 s behind"),
    ],
)
def test_failing_backups_fail_status_unless_it_is_told_otherwise(host: t.Any, reason: str) -> None:
    assert f"Backups do not work: {reason}" in run_status(host)
    assert run_status(host, status_require_backups=False) == run_status(host, status_fail=False) == ""
    assert "Backups do not work" in run_status(host, status_require_backups=True, status_fail=False)


@pytest.mark.parametrize(
    "host",
    [
        pytest.param(describe({}, {"backup": FAILED}, problem=CONTESTED), id="no schedule"),
        pytest.param(DAILY | describe(), id="not due yet"),
        pytest.param(DAILY | describe(problem=NEEDED), id="nothing was sent yet"),
        pytest.param(CONTINUOUS | describe({}, {"continuous": {**NEEDED}}, problem=NEEDED), id="the first backup runs"),
        pytest.param(DAILY | describe({"backup": {"age": 6 * DAY}}), id="no run was missed"),
        pytest.param(DAILY | describe(FRESH, {"backup": FAILED | {"waiting_s": 60}}), id="an election"),
        pytest.param(DAILY | describe(FRESH, {"scavenge": FAILED}), id="another job"),
        pytest.param(DAILY | describe_missing_timer("scavenge"), id="another timer"),
        pytest.param(DAILY | describe(FRESH, problems=[mismatches.report_unknown("no sudo")]), id="unknown"),
    ],
)
def test_status_passes_if_no_scheduled_backup_fails(host: t.Any) -> None:
    assert run_status(host) == ""


def test_required_backups_need_a_schedule() -> None:
    assert "eventstore_backup_schedule" in run_status(describe(FRESH), status_require_backups=True)
    assert run_status(DAILY | describe(FRESH), status_require_backups=True) == ""
