# SPDX-License-Identifier: GPL-3.0-or-later
"""Each finding about backups reaches the output of the playbooks status and backups, and the exit code."""

from __future__ import annotations

import contextlib
import typing as t
from unittest import mock

import pytest
from ansible.errors import AnsibleActionFail, AnsibleError

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backups, job_review
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backups as backup_steps
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import report, servers, status, summary
from tests.doubles import pages, steps
from tests.doubles.backup_steps import Play, play
from tests.unit.plugin_utils.recovery.test_job_review import SCHEDULE, describe_host, list_facts, make_review_task, run

__all__ = ["play"]
DAY = 86400
FRESH = {"backup": {"age": 1}, "sent": {"age": 1}}
CONTESTED = Problem("backup-contested", "two logs compete", "").facts()
STORED = {"backups": [], "latest": "b", "until": "noon", "error": None, "doubt": None}


def make_action(module: t.Any, arguments: t.Any = (), **variables: object) -> t.Any:
    task = mock.MagicMock(args=dict(arguments), async_val=0, check_mode=False, diff=False, delegate_to=None)
    action = module.ActionModule(task, *[mock.MagicMock(template=lambda value: value)] * 5)
    machine = {"nodes": [], "manager": {"service": "es"}, "exporter": None, "platform": "linux"}
    plan = {"hosts": dict.fromkeys(["es1", "es2"], machine), "endpoints": [], "cluster_name": "orders"}
    action.variables = {"preflight_plan": plan, "inventory_hostname": "es1", **variables}
    return action


def show_status(host: t.Any, *, is_unmanaged: bool = True, **options: object) -> str:
    """Return what status prints for a healthy cluster, with these findings on each host."""
    plan = {**pages.plan("host1", "host2", "host3"), "is_unmanaged": is_unmanaged, "problems": [], "endpoints": [{}]}
    known = {"hostvars": {"host1": host}, "ansible_play_hosts": ["host1"], "ansible_play_hosts_all": []}
    task: t.Any = steps.make_task({"preflight_plan": plan, **known, **options})
    task.read_looks, review = lambda: {"host1": host["found"]}, run({"es1": host})
    answer = summary.Answer({**pages.healthy(), "watched": {"seconds": 1.0}})
    unchanged = mock.Mock(side_effect=lambda gossip, *_others: gossip["problems"])
    with (
        mock.patch.multiple(status, add_ways_back=unchanged, add_half_done_changes=unchanged),
        mock.patch.multiple(status, _ask=lambda *_task, **_how: (answer, []), _find_drift=lambda *_given: []),
        mock.patch.object(status.migration_status, "add_migration", lambda _task, gossip, _looks: gossip),
        mock.patch.object(job_review, "review_hosts", return_value=review),
        mock.patch.object(report, "show") as show,
    ):
        status.show(task)
    return str(show.call_args_list)


def list_codes(result: t.Any) -> list[str]:
    return [problem["code"] for problem in result.problems]


@pytest.mark.parametrize("is_unmanaged", [False, True])
@pytest.mark.parametrize("code", ["backup-contested", "job-mismatch", "unmanaged-mismatch", "disk-full"])
def test_status_fails_for_any_doubt_about_the_backups_on_request(code: str, is_unmanaged: bool) -> None:
    is_stored = code == "backup-contested"
    host = describe_host({}, FRESH, problem=CONTESTED if is_stored else None)
    registered = {
        "stored": host["stored"],
        **SCHEDULE,
    }

    def run_status(is_required: bool) -> str:
        problems = [] if is_stored else [Problem(code, "found on a host", "").facts()]
        seen = {**registered, "found": {**host["found"], "problems": problems}}
        return show_status(seen, is_unmanaged=is_unmanaged, status_require_backups=is_required, status_fail=False)

    said = run_status(is_required=False)
    assert (code in said, "Last backup: 0 min ago" in said) == (True, True)
    refusal = pytest.raises(AnsibleActionFail, match=f"Backups do not work: {code}")
    with contextlib.nullcontext() if code == "disk-full" else refusal:
        run_status(is_required=True)


@pytest.mark.parametrize("is_unmanaged", [False, True])
@pytest.mark.parametrize("answer", [[Problem("job-mismatch", "stopped", "").facts()], AnsibleError("no")])
def test_timers_that_are_stopped_or_unknown_are_reported(monkeypatch, tmp_path, answer, is_unmanaged: bool) -> None:
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    plan = {"hosts": {"es1": {}}, "is_unmanaged": is_unmanaged}
    action: t.Any = steps.make_task({"preflight_plan": plan, **SCHEDULE})
    monkeypatch.setattr(servers.job_timers, "inspect", inspect := mock.Mock(side_effect=[answer]))
    found = {"problems": [], "nodes": [{}], "roles": {} if is_unmanaged else {"db": ""}}
    with mock.patch.object(servers, "inspect_nodes", return_value=found):
        servers.inspect(action, jobs=True)
    assert [problem["code"] for problem in action.read_looks()["es1"]["problems"]] == ["job-mismatch"]
    inspect.assert_called_once_with(action)


def test_a_repository_that_was_not_read_is_a_fault() -> None:
    unread = describe_host({}, problem=Problem("backup-storage", "the repository was not read", "").facts())
    result = run({"es1": describe_host({}, FRESH), "es2": unread})
    assert list_codes(result) == result.faults == ["backup-storage"]
    assert "Last backup verification: unknown" in list_facts(result)


@pytest.mark.parametrize(("kind", "title"), [("backup", "backup"), ("sent", "off-site copy")])
@pytest.mark.parametrize("age", [3 * DAY, -DAY])
def test_one_host_needs_a_recent_backup_and_copy(kind: str, title: str, age: int) -> None:
    old = describe_host({}, {**FRESH, kind: {"age": age}})
    assert run({"es1": old}).faults == [f"no {title} of the last 2 days is known"]
    assert run({"es1": old, "es2": describe_host({}, FRESH)}).faults == []


def test_a_recent_backup_of_the_old_site_is_not_enough() -> None:
    promoted = describe_host({"history": "promotion-900@20261218T120000Z"})
    assert run({"es1": describe_host({"history": "original"}, FRESH), "es4": promoted}).faults


def test_the_jobs_of_a_host_come_from_its_own_variables() -> None:
    failed = {"found": {"last": FRESH, "jobs": {"send": {"code": "failed", "text": ""}}}}
    uploads = {f"eventstore_backup_{name}": "set" for name in ("schedule", "repository", "dir")}
    assert run({"es1": failed, "es2": failed | uploads}).faults == ["the job send has failed on es2"]


def test_the_metrics_speak_for_a_host_that_has_jobs_and_was_not_read() -> None:
    with mock.patch.object(job_review._Reviewer, "_ask", return_value={"es2": {"send": "failed"}}) as ask:
        assert list_codes(run({"es1": describe_host({}), "es2": SCHEDULE, "es3": {}})) == ["job-failed"]
    ask.assert_called_once_with(["es2"])


@pytest.mark.parametrize(("job", "is_fault"), [("backup", True), ("send", True), ("scavenge", False), ("proof", False)])
def test_a_scheduled_backup_job_is_a_fault_if_only_the_metrics_show_its_failure(job: str, is_fault: bool) -> None:
    hosts = {"es1": describe_host({}, FRESH), "es2": {**SCHEDULE, "eventstore_scavenge_schedule": "04:00"}}
    action = make_review_task(hosts)
    action.plan["endpoints"].append({"host": "es2", "kind": "manager", "address": "127.0.0.1:30778"})
    answer = mock.Mock(body=f'eventstore_machine_job_failed{{job="{job}",reason="disk-full"}} 1\n'.encode())
    with mock.patch.object(job_review.sweep.Sweeper, "sweep", return_value=[answer]):
        result = run(hosts, action)
    assert list_codes(result) == ["job-failed"]
    assert result.faults == ([f"the job {job} has failed on es2"] if is_fault else [])


def test_known_corruption_is_a_problem() -> None:
    with mock.patch.object(
        job_review.verification.last_verification, "report", return_value=Problem("corrupt", "", "")
    ):
        assert list_codes(run({"es1": describe_host({"verification": {"faults": {"db/chunk": "short"}}})})) == [
            "corrupt"
        ]


def test_a_listing_with_a_doubt_promises_nothing() -> None:
    found = {"es1": {"last": {"uploaded": {"age": 1}}, "jobs": {}}}
    result = job_review.review_listings(make_review_task({"es1": SCHEDULE}), found, STORED | {"doubt": CONTESTED})
    assert (list_codes(result), "could cost all events" in list_facts(result)[-1]) == (["backup-contested"], True)


@pytest.mark.parametrize("protection", [{}, {"backup_age_s": 1, "problem": CONTESTED}])
def test_lost_data_do_not_lead_to_a_restore_that_would_be_refused(protection: t.Any) -> None:
    said = list_facts(
        run({"es1": describe_host({"has_data": False}, {"uploaded": {"age": 1}}, lacks_log=True, **protection)})
    )
    assert (said[-1].endswith("cluster.backups`"), "Loss of all hosts" in str(said)) == (True, False)
    assert list_facts(run({"es1": {"found": describe_host({"has_data": False})["found"]}})) == []


def test_an_empty_or_local_repository_does_not_hide_the_last_backup() -> None:
    empty = describe_host({}, problem=Problem("backup-needed", "none", "").facts())
    assert list_facts(run({"es1": empty}))[0] == "Last backup: never"
    assert list_facts(run({"es1": describe_host({}, FRESH, is_on_host=True)}))[0] == "Last backup: 0 min ago on es1"


@pytest.mark.parametrize(("days", "tone"), [(8, backups.overview.GOOD), (9, backups.overview.DOUBTFUL)])
def test_the_newest_drill_is_shown(days: int, tone: str) -> None:
    hosts = {}
    for host, age in (("es1", 30), ("es2", days), ("es3", -30)):
        hosts[host] = describe_host({}, {"drill": {"age": age * DAY, "name": "0@a", "restore_s": age}})
    drill, estimate = run(hosts).facts[-2:]
    assert (drill.value, drill.tone) == (f"{days} days ago on es2; it served 0@a", tone)
    assert f"about {days} s" in estimate.value


@pytest.mark.parametrize(
    ("last", "line"),
    [
        (None, "not sent yet"),
        ({"code": "", "text": "", "sent_s": 120}, "sent 2 min ago"),
        ({"code": "", "text": "", "sent_s": 4 * 3600}, "overdue, last sent 4 h ago"),
        ({"code": "", "text": "no backup", "is_withheld": True}, "withheld (no backup), never sent"),
        ({"code": "failed", "text": "exited with 6"}, "FAILED, never sent"),
    ],
)
def test_status_and_backups_show_the_heartbeat(play: Play, last: t.Any, line: str) -> None:
    found = {"jobs": {"heartbeat": last} if last else {}, "last": FRESH, "backups": []}
    host = {"found": found, "eventstore_backup_heartbeat": "curl t0ken", **SCHEDULE}
    for name in ("es1", "es2"):
        notes.keep(backup_steps.NOTED.of(name), found)
    backup_steps.show_table(make_review_task({"es1": host, "es2": host}))
    assert f"Heartbeat: {line} on es1, es2" in play.read_lines()
    result = run({"es1": host, "es2": host})
    assert f"{line} on es1, es2" in [fact.value for fact in result.facts]
    assert list_codes(result) == ["job-failed"] * 2 * ("FAILED" in line)
    assert (result.faults, "t0ken" in str(result)) == ([], False)


@pytest.mark.parametrize("variables", [{}, {"eventstore_backup_heartbeat": False}])
def test_a_cluster_without_a_heartbeat_has_no_line_for_it(variables: t.Any) -> None:
    host = {"found": {"jobs": {}, "last": FRESH}, **variables, **SCHEDULE}
    assert "Heartbeat" not in str(run({"es1": host}))
