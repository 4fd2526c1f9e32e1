# SPDX-License-Identifier: GPL-3.0-or-later
"""What status and backups tell an operator who is about to rely on a backup."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.overview import DOUBTFUL, GOOD
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored.findings import Protection
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backups
from tests.unit.module_utils.recovery.backup.test_lookup import NEW, OLD, listed


@pytest.mark.parametrize(
    ("ages", "host", "tone"),
    [
        ([172_801, 172_800], "es2", GOOD),
        ([172_801, -61], "es1", DOUBTFUL),
        ([172_801, -60], "es2", GOOD),
        ([-61], "es1", DOUBTFUL),
    ],
)
def test_the_newest_backup_counts_unless_it_is_dated_in_the_future(ages: list[int], host: str, tone: str) -> None:
    found = {f"es{number}": {"last": {"backup": {"age": age}}} for number, age in enumerate(ages, 1)}
    made, sent, verified = backups.summarize({**found, "es3": {"last": {}}}, [], is_scheduled=False)
    assert (made.value.split()[-1], made.tone) == (host, tone)
    assert sent[1:] == verified[1:] == ("never", DOUBTFUL)


def test_never_is_said_only_if_all_hosts_were_read() -> None:
    def summarize(unread: list[str], *, is_scheduled: bool) -> list[str]:
        return [fact.value for fact in backups.summarize({"es1": {"last": {}}}, unread, is_scheduled=is_scheduled)]

    assert "eventstore_backup_schedule" in summarize([], is_scheduled=False)[0]
    assert summarize(["es2"], is_scheduled=False) == []
    assert summarize(["es2"], is_scheduled=True) == ["unknown", "unknown", "unknown", "es2"]


def test_a_failed_verification_is_a_problem_of_its_host() -> None:
    problems = backups.find_problems({"es1": {"last": {}}, "es2": {"last": {"failed": {"name": OLD}}}})
    assert [(problem.code, problem.where) for problem in problems] == [("backup-failed", "es2")]


def test_a_doubt_about_the_repository_is_reported() -> None:
    stored = {"error": None, "doubt": Problem("backup-unknown", "a gap", "").facts()}
    assert [problem.text for problem in backups.find_stored_problems(stored)] == ["a gap"]
    assert backups.find_stored_problems(None) == []


def test_each_copy_is_listed_once_with_its_own_state() -> None:
    found = {
        "es1": {
            "backups": [
                listed(OLD, verified=60, size=7, version="26.0.4"),
                listed(NEW, verified=60, failed=120, database=""),
            ]
        },
        "es2": {"backups": [listed("blank", is_empty=True, size=None)]},
    }
    assert backups.list_rows(found, ["blank", "friday"], {"backups": [listed(OLD)]}) == [
        (OLD, "es1", "one", "26.0.4", "1", "7 B", "1970-01-01 00:01", "yes"),
        (NEW, "es1", "unknown", "", "1", "1 B", "FAILED", "no"),
        ("blank", "es2", "empty", "", "1", "0 B", "no", "yes"),
        (OLD, "repository", "one", "", "1", "1 B", "see status", "yes"),
        ("friday", "other storage", "", "", "", "", "", "yes"),
    ]


@pytest.mark.parametrize(
    ("away", "stored", "said"),
    [
        (None, None, "eventstore_backup_list"),
        ([], None, "nor in other storage"),
        (None, {"backups": [], "error": None}, "nor in the repository"),
    ],
)
def test_only_storage_that_was_listed_is_called_empty(away: list[str] | None, stored: t.Any, said: str) -> None:
    assert said in backups.tabulate({"es1": {"backups": []}}, away, stored)[0]


def test_the_age_of_a_backup_comes_from_its_name() -> None:
    assert [backups.parse_name_time(name) for name in ("19700102T000001Z-es1-database", "friday")] == [86401, None]


# ----------------------------------------------------------------------------------------------------------------------
# Status says what the loss of all hosts would cost.


def summarize(protection=None, **ages):
    found = {host: {"last": {"uploaded": {"name": "", "age": age}}} for host, age in ages.items()}
    return backups.summarize({"es3": {"last": {}}, **found}, [], is_scheduled=True, protection=protection)[3:]


def test_the_host_that_is_furthest_behind_counts():
    assert summarize() == []
    assert summarize(es1=2.0, es2=8.2) == [
        ("Loss of all hosts", "would cost at most 9 s of events (es2)", overview.GOOD)
    ]
    assert summarize(es1=2.0, es2=61.0)[0].tone == overview.DOUBTFUL
    assert summarize(es1=2.0, es2=60.0)[0].tone == overview.GOOD


def test_the_repository_overrules_the_times_of_the_hosts():
    assert "at most 390 s" in summarize(Protection(at_risk_s=390), es1=2.0)[0].value
    unread = Protection(Problem("backup-storage", "the repository was not read", ""))
    for protection in (Protection(), unread):
        assert "could cost all events" in summarize(protection, es1=2.0)[0].value


def test_new_hosts_report_the_backup_that_the_repository_has():
    facts = backups.summarize({"es1": {"last": {}}}, [], is_scheduled=True, protection=Protection(backup_age_s=780))
    assert [fact.value for fact in facts] == ["13 min ago in the repository", "13 min ago in the repository", "never"]


@pytest.mark.parametrize(
    ("change", "failed_job", "faults"),
    [
        ({}, "scavenge", []),
        *(({}, job, [f"the job {job} has failed on es1"]) for job in ("backup", "continuous", "proof")),
        ({}, "send", []),  # it is no longer scheduled
        ({"at_risk_s": 311}, "", ["the continuous backup is 311 s behind"]),
        ({"backup_age_s": 3 * backups.DAY_S}, "", ["no backup of the last 2 days is known"]),
        ({"problem": backups.Problem("backup-needed", "", "")}, "", ["backup-needed"]),
    ],
)
def test_what_counts_as_backups_that_do_not_work(change, failed_job, faults):
    found = {"es1": {"last": {}, "jobs": {failed_job: {"code": "failed"}}}}
    schedules = {"es1": {"backup": "daily", "scavenge": "weekly", "continuous": "10s", "proof": "daily"}}
    assert backups.list_faults(found, schedules, Protection(None, 310, 60)._replace(**change)) == faults
