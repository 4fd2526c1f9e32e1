# SPDX-License-Identifier: GPL-3.0-or-later
"""What status and backups say of the results that the machines have registered."""

from __future__ import annotations

import typing as t
from unittest.mock import MagicMock

from ansible_collections.eventstore.cluster.plugins.action import es_jobs

SCHEDULE = {"eventstore_backup_schedule": "02:30", "eventstore_backup_send": "true"}


def run(hostvars: dict[str, t.Any]) -> dict[str, t.Any]:
    task = MagicMock(args={"registered": "found"}, async_val=0, check_mode=False, diff=False, delegate_to=None)
    action = es_jobs.ActionModule(task, MagicMock(), MagicMock(), MagicMock(), MagicMock(), MagicMock())
    machine = {"nodes": [], "manager": {"service": "es-orders"}, "exporter": None}
    plan = {"hosts": dict.fromkeys(hostvars, machine), "endpoints": []}
    return action.run(task_vars={"preflight_plan": plan, "hostvars": hostvars})


def list_facts(result: dict[str, t.Any]) -> list[str]:
    return [f"{fact['name']}: {fact['value']}" for fact in result["backups"]]


def test_ages_and_failures_are_shown_without_a_manager_or_an_exporter() -> None:
    last = {"backup": {"name": "b", "age": 5 * 3600}, "failed": {"name": "b", "age": 1}}
    jobs = {"send": {"code": "failed", "text": "access denied"}, "scavenge": {"code": "failed", "text": "no timer"}}
    ahead = {"last": {"backup": {"name": "a", "age": -1e6}}, "jobs": {}}
    result = run({"es1": {**SCHEDULE, "found": ahead}, "es2": {**SCHEDULE, "found": {"last": last, "jobs": jobs}}})
    assert list_facts(result) == [
        "Last backup: 5 h ago on es2",
        "Last off-site copy: never",
        "Last backup verification: never",
    ]
    assert [problem["code"] for problem in result["problems"]] == ["backup-failed", "job-failed"]
    assert "access denied" in result["problems"][1]["text"]


def test_the_backups_of_an_old_site_do_not_count() -> None:
    def seen(history: str, hours: int) -> dict[str, t.Any]:
        noted = {"last": {"backup": {"name": "b", "age": hours * 3600}}, "jobs": {}}
        return {**SCHEDULE, "found": {"noted": noted, "nodes": [{"name": "database", "history": history}]}}

    result = run({"es1": seen("original", 2), "es4": seen("promotion-900@20261218T120000Z", 9)})
    assert list_facts(result)[0] == "Last backup: 9 h ago on es4"


def test_a_machine_that_was_not_read_is_named_and_a_cluster_without_backups_has_one_line() -> None:
    assert list_facts(run({"es1": SCHEDULE}))[::3] == ["Last backup: unknown", "Not read: es1"]
    (line,) = list_facts(run({"es1": {"found": {"last": {}, "jobs": {}}}}))
    assert line.startswith("Last backup: never")


def test_a_job_counts_as_scheduled_if_any_host_has_it(monkeypatch) -> None:
    summarize = MagicMock(return_value=[])
    monkeypatch.setattr(es_jobs.backups, "summarize", summarize)
    monkeypatch.setattr(es_jobs.verification, "summarize_stored", summarize)
    run({"a": {}, "b": {**SCHEDULE, "eventstore_verify_schedule": "Sun 04:00"}, "c": {}})
    assert [call.kwargs["is_scheduled"] for call in summarize.call_args_list] == [True, True]
