# SPDX-License-Identifier: GPL-3.0-or-later
"""Status says what the loss of all hosts would cost."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backups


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
    assert "at most 390 s" in summarize(backups.Protection(at_risk_s=390), es1=2.0)[0].value
    unread = backups.read_protection([{"skipped": True}, {"unread": "no answer"}])
    for protection in (backups.Protection(), unread):
        assert "could cost all events" in summarize(protection, es1=2.0)[0].value


def test_new_hosts_report_the_backup_that_the_repository_has():
    facts = backups.summarize(
        {"es1": {"last": {}}}, [], is_scheduled=True, protection=backups.Protection(backup_age_s=780)
    )
    assert [fact.value for fact in facts] == ["13 min ago in the repository", "13 min ago in the repository", "never"]


@pytest.mark.parametrize(
    ("change", "failed_job", "faults"),
    [
        ({}, "scavenge", []),
        ({}, "continuous", ["the job continuous has failed on es1"]),
        ({"at_risk_s": 71}, "", ["the continuous backup is 71 s behind"]),
        ({"backup_age_s": 3 * backups.DAY_S}, "", ["no backup of the last 2 days is known"]),
        ({"problem": backups.Problem("backup-needed", "", "")}, "", ["backup-needed"]),
    ],
)
def test_what_counts_as_backups_that_do_not_work(change, failed_job, faults):
    found = {"es1": {"last": {}, "jobs": {failed_job: {"code": "failed"}}}}
    schedules = {"es1": {"backup": "daily", "scavenge": "weekly", "continuous": "10s"}}
    assert backups.list_faults(found, schedules, backups.Protection(None, 70, 60)._replace(**change)) == faults
