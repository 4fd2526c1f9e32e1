# SPDX-License-Identifier: GPL-3.0-or-later
"""What status and backups say of the results that were found on the hosts."""

from __future__ import annotations

import typing as t
from unittest.mock import MagicMock, patch

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import read_problem
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored.findings import Protection
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import job_review
from tests.doubles.steps import make_task

SCHEDULE = {"eventstore_backup_schedule": "02:30", "eventstore_backup_send": "true"}


def make_review_task(hostvars: dict[str, t.Any], **variables: object) -> t.Any:
    machine = {"nodes": [], "manager": {"service": "es-orders"}, "exporter": None}
    plan = {"hosts": dict.fromkeys(hostvars, machine), "endpoints": [], "cluster_name": "orders", "cluster": {}}
    return make_task({"preflight_plan": plan, "hostvars": hostvars, **variables})


def run(hostvars: dict[str, t.Any], task: t.Any = None) -> job_review.Review:
    """``found`` among the variables of a host is its state, or only what is noted there."""
    states = {host: own.get("found", {}) for host, own in hostvars.items()}
    states = {host: {"noted": state} if "jobs" in state else state for host, state in states.items()}
    with answer_for_repository(hostvars.values()):
        return job_review.review_hosts(task or make_review_task(hostvars), states)


def answer_for_repository(hosts: t.Iterable[t.Any]) -> t.ContextManager[object]:
    """Let the check of the repository give what ``describe_host`` has put among the variables of a host."""
    found = next((host["stored"] for host in hosts if host.get("stored")), None)
    return patch.object(job_review, "check_protection", return_value=found)


def list_facts(result: job_review.Review) -> list[str]:
    return [f"{fact.name}: {fact.value}" for fact in result.facts]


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
    assert [problem["code"] for problem in result.problems] == ["backup-failed", "job-failed"]
    assert "access denied" in result.problems[1]["text"]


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
    monkeypatch.setattr(job_review.backups, "summarize", summarize)
    monkeypatch.setattr(job_review.verification, "summarize_stored", summarize)
    run({"a": {}, "b": {**SCHEDULE, "eventstore_verify_schedule": "Sun 04:00"}, "c": {}})
    assert [call.kwargs["is_scheduled"] for call in summarize.call_args_list] == [True, True]


@pytest.mark.parametrize("job", ["backup", "send", "continuous", "proof"])
def test_each_backup_job_that_fails_is_a_fault(job: str) -> None:
    variables = {**SCHEDULE, "eventstore_continuous_backup": "10s", "eventstore_backup_verify_schedule": "05:00"}
    found = {"last": {"backup": {"age": 1}, "sent": {"age": 1}}, "jobs": {job: {"code": "failed", "text": ""}}}
    assert run({"es1": {**variables, "found": found}}).faults == [f"the job {job} has failed on es1"]


def describe_host(node: dict[str, t.Any], last: t.Any = (), **protection: t.Any) -> dict[str, t.Any]:
    found = {"noted": {"last": dict(last), "jobs": {}}, "nodes": [{"name": "database", **node}]}
    if protection.get("problem"):
        protection["problem"] = read_problem(protection["problem"])
    return {**SCHEDULE, "found": found, "stored": Protection(**protection) if protection else None}


def test_lost_data_do_not_deny_the_backups_and_lead_to_the_restore() -> None:
    lost = describe_host({"has_data": None, "is_data_missing": True}, lacks_log=True, backup_age_s=120)
    backup, _copy, verification, advice = list_facts(run({"es1": lost}))
    assert (backup, verification) == ("Last backup: 2 min ago in the repository", "Last backup verification: unknown")
    assert advice.endswith("restore -e backup_name=latest -e stop_cluster=orders`")
    backup, *_others, advice = list_facts(run({"es1": describe_host({"has_data": False})}))
    assert (backup, advice.endswith("cluster.backups`")) == ("Last backup: unknown", True)
    for other in (
        SCHEDULE,
        describe_host({"has_data": True}),
        describe_host({"has_data": None}),
    ):  # it may have the data
        assert "restore" not in str(list_facts(run({"es1": lost, "es2": other})))


def test_a_repository_on_the_host_promises_nothing() -> None:
    host = describe_host({"log_end": 5}, {"uploaded": {"age": 1}}, at_risk_s=0, backup_age_s=1, is_on_host=True)
    _backup, copy, _verification, loss = list_facts(run({"es1": host}))
    assert ("on this host" in copy, "would destroy the repository" in loss) == (True, True)


@pytest.mark.parametrize(("age", "is_cured"), [(60, True), (7200, False), (-1e6, False)])
def test_a_later_backup_of_another_host_ends_the_failure_of_the_job(age: float, is_cured: bool) -> None:
    failed = {"last": {}, "jobs": {"backup": {"code": "failed", "text": "no space", "failed_s": 3600}}}
    made = {"last": {"backup": {"name": "b", "age": age}}, "jobs": {}}
    result = run({"es1": {**SCHEDULE, "found": failed}, "es2": {**SCHEDULE, "found": made}})
    assert (not result.failures, not result.problems) == (is_cured, is_cured)


def test_the_last_failure_of_a_job_that_a_read_only_clone_has_lost_does_not_count() -> None:
    failed = {"last": {}, "jobs": {"backup": {"code": "backup-storage", "text": "denied"}}}
    with patch.object(job_review.job_timers, "only_reads", return_value=True):
        result = run({"es1": {"eventstore_backup_schedule": "02:30", "found": failed}})
    assert (result.failures, result.problems) == ([], [])
