# SPDX-License-Identifier: GPL-3.0-or-later
"""Each finding about backups reaches the output of the playbooks status and backups, and the exit code."""

from __future__ import annotations

import contextlib
import typing as t
from unittest import mock

import pytest
from ansible.errors import AnsibleActionFail, AnsibleError

from ansible_collections.eventstore.cluster.plugins.action.internal import es_cut, es_jobs, es_report, es_servers
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backups
from tests.doubles import pages
from tests.unit.action.test_es_jobs_action import SCHEDULE, describe_host, list_facts, run
from tests.unit.playbooks.yaml_tasks import find

DAY = 86400
FRESH = {"backup": {"age": 1}, "sent": {"age": 1}}
CONTESTED = Problem("backup-contested", "two logs compete", "").facts()
STORED = {"backups": [], "latest": "b", "until": "noon", "error": None, "doubt": None}


def make_action(module: t.Any, arguments: t.Any = (), **variables: object) -> t.Any:
    task = mock.MagicMock(args=dict(arguments), async_val=0, check_mode=False, diff=False, delegate_to=None)
    action = module.ActionModule(task, *[mock.MagicMock()] * 5)
    machine = {"nodes": [], "manager": {"service": "es"}, "exporter": None, "platform": "linux"}
    plan = {"hosts": dict.fromkeys(["es1", "es2"], machine), "endpoints": [], "cluster_name": "orders"}
    action.variables = {"preflight_plan": plan, "inventory_hostname": "es1", **variables}
    return action


def run_jobs(arguments: t.Any, host: t.Any, **variables: object) -> t.Any:
    action = make_action(es_jobs, arguments, hostvars={"es1": host, "es2": host}, **variables)
    return action.run(task_vars=action.variables)


def list_codes(result: t.Any) -> list[str]:
    return [problem["code"] for problem in result["problems"]]


@pytest.mark.parametrize("is_unmanaged", [False, True])
@pytest.mark.parametrize("code", ["backup-contested", "job-mismatch", "unmanaged-mismatch", "disk-full"])
def test_status_fails_for_backups_only_on_request(code: str, is_unmanaged: bool) -> None:
    is_stored = code == "backup-contested"
    host = describe_host({}, FRESH, problem=CONTESTED if is_stored else None)
    registered = {
        find("status", "es_servers").get("register"): host["found"],
        find("status", "es_cut").get("register"): host["stored"],
    }

    def run_status(is_required: bool) -> str:
        problems = [] if is_stored else [Problem(code, "found on a host", "").facts()]
        action = make_action(es_report, {"wait": {"status": True, "backups": is_required, "problems": problems}})
        action.run_step = lambda _name, arguments: run_jobs(arguments, registered)

        def wait(params: t.Any) -> t.Any:
            params["gossip"] = pages.healthy()
            action._add_status(params, params["gossip"])
            return {}

        action._wait_and_summarize, action._find_drift, action.read_looks = wait, lambda *_given: [], dict
        plan = {**pages.plan("host1", "host2", "host3"), "is_unmanaged": is_unmanaged}
        unchanged = mock.Mock(side_effect=lambda gossip, *_others: gossip["problems"])
        with mock.patch.multiple(es_report, add_ways_back=unchanged, add_half_done_changes=unchanged):
            return str(action.run(task_vars={"preflight_plan": plan, "ansible_play_hosts_all": [], "hostvars": {}}))

    said = run_status(is_required=False)
    assert (code in said, "Last backup: 0 min ago" in said) == (True, True)
    refusal = pytest.raises(AnsibleActionFail, match=f"Backups do not work: {code}")
    with contextlib.nullcontext() if code == "disk-full" else refusal:
        run_status(is_required=True)


@pytest.mark.parametrize("is_unmanaged", [False, True])
@pytest.mark.parametrize("answer", [{"problems": [Problem("job-mismatch", "stopped", "").facts()]}, AnsibleError("no")])
def test_timers_that_are_stopped_or_unknown_are_reported(answer: object, is_unmanaged: bool) -> None:
    action = make_action(es_servers, {"nodes": [], "jobs": True}, **SCHEDULE)
    action.plan.update(provider="systemd", is_unmanaged=is_unmanaged)
    action.plan["hosts"]["es1"] = mock.MagicMock()
    action._inspect_nodes = lambda _look: {"problems": [], "nodes": [{}], "roles": {} if is_unmanaged else {"db": ""}}
    action.run_step = mock.Mock(side_effect=[answer])
    assert list_codes(action.run_on_posix()) == ["job-mismatch"]
    action.run_step.assert_called_once_with("es_timers", {"inspect": True})


@pytest.mark.parametrize("answer", [{"failed": True, "msg": "no Python"}, AnsibleError("no"), es_cut.TimeIsUp()])
def test_a_repository_that_was_not_read_is_a_fault(answer: object) -> None:
    with mock.patch.object(es_cut.es_restore.ActionModule, "act", side_effect=[answer]):
        stored = make_action(es_cut)._check_protection()
    result = run({"es1": describe_host({}, FRESH), "es2": {**describe_host({}), "stored": stored}})
    assert list_codes(result) == result["backup_faults"] == ["backup-storage"]
    assert "Last backup verification: unknown" in list_facts(result)


def test_unreadable_data_are_not_taken_for_lost_ones() -> None:
    action = make_action(es_cut, ansible_play_hosts=["es1"], hostvars={"es1": describe_host({"has_data": None})})
    action._params = {"registered": "found"}
    assert action._find_newest_log() == ""


@pytest.mark.parametrize(("kind", "title"), [("backup", "backup"), ("sent", "off-site copy")])
@pytest.mark.parametrize("age", [3 * DAY, -DAY])
def test_one_host_needs_a_recent_backup_and_copy(kind: str, title: str, age: int) -> None:
    old = describe_host({}, {**FRESH, kind: {"age": age}})
    assert run({"es1": old})["backup_faults"] == [f"no {title} of the last 2 days is known"]
    assert run({"es1": old, "es2": describe_host({}, FRESH)})["backup_faults"] == []


def test_a_recent_backup_of_the_old_site_is_not_enough() -> None:
    promoted = describe_host({"history": "promotion-900@20261218T120000Z"})
    assert run({"es1": describe_host({"history": "original"}, FRESH), "es4": promoted})["backup_faults"]


def test_the_jobs_of_a_host_come_from_its_own_variables_or_from_the_play() -> None:
    failed = {"found": {"last": FRESH, "jobs": {"send": {"code": "failed", "text": ""}}}}
    uploads = {f"eventstore_backup_{name}": "set" for name in ("schedule", "repository", "dir")}
    assert run({"es1": failed, "es2": failed | uploads})["backup_faults"] == ["the job send has failed on es2"]
    assert list_codes(run_jobs({"registered": "found"}, failed, **uploads)) == ["job-failed"] * 2


def test_the_metrics_speak_for_a_host_that_has_jobs_and_was_not_read() -> None:
    with mock.patch.object(es_jobs.ActionModule, "_ask", return_value={"es2": {"send": "failed"}}) as ask:
        assert list_codes(run({"es1": describe_host({}), "es2": SCHEDULE, "es3": {}})) == ["job-failed"]
    ask.assert_called_once_with(["es2"])


@pytest.mark.parametrize(("job", "is_fault"), [("backup", True), ("send", True), ("scavenge", False), ("proof", False)])
def test_a_scheduled_backup_job_is_a_fault_if_only_the_metrics_show_its_failure(job: str, is_fault: bool) -> None:
    hosts = {"es1": describe_host({}, FRESH), "es2": {**SCHEDULE, "eventstore_scavenge_schedule": "04:00"}}
    action = make_action(es_jobs, {"registered": "found"}, hostvars=hosts)
    action.plan["endpoints"].append({"host": "es2", "kind": "manager", "address": "127.0.0.1:30778"})
    answer = mock.Mock(body=f'eventstore_machine_job_failed{{job="{job}",reason="disk-full"}} 1\n'.encode())
    with mock.patch.object(es_jobs.sweep.Sweeper, "sweep", return_value=[answer]):
        result = action.run(task_vars=action.variables)
    assert list_codes(result) == ["job-failed"]
    assert result["backup_faults"] == ([f"the job {job} has failed on es2"] if is_fault else [])


def test_known_corruption_is_a_problem() -> None:
    with mock.patch.object(es_jobs.verification.last_verification, "report", return_value=Problem("corrupt", "", "")):
        assert list_codes(run({"es1": describe_host({"verification": {"faults": {"db/chunk": "short"}}})})) == [
            "corrupt"
        ]


def test_a_listing_with_a_doubt_promises_nothing() -> None:
    result = run_jobs(
        {"registered": "found", "stored": STORED | {"doubt": CONTESTED}}, describe_host({}, {"uploaded": {"age": 1}})
    )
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
    drill, estimate = run(hosts)["backups"][-2:]
    assert (drill["value"], drill["tone"]) == (f"{days} days ago on es2; it served 0@a", tone)
    assert f"about {days} s" in estimate["value"]


@pytest.mark.parametrize("hosts", [[], ["es1"]])
def test_the_controller_lists_the_repository_if_no_host_can(monkeypatch, hosts: list[str]) -> None:
    monkeypatch.setattr(es_cut.repository_access, "build_arguments", lambda *_given: {"settings": "{}"})
    monkeypatch.setattr(es_cut.rclone, "find_program", lambda: "rclone")
    monkeypatch.setattr(es_cut.stored_task, "check_stored", lambda _given: {"stored": STORED})
    action, shown = make_action(es_cut, ansible_play_hosts=hosts), list[str]()
    action._params, action._show, action.run_module = (
        {},
        shown.extend,
        lambda _given: {"stored": {"lacks_rclone": True}},
    )
    assert action._check_stored() == {"stored": STORED}
    assert ("To restore everything" in str(shown)) == (not hosts)


def test_the_spans_of_the_repository_join_those_of_the_hosts() -> None:
    local, stored = ({"database": "d", "after": start * 10**8, "until": (start + 2) * 10**8} for start in (1, 2))
    action = make_action(es_cut, ansible_play_hosts=["es1"], hostvars={"es1": {"found": {"spans": [local]}}})
    action._params = {"registered": "found", "fetch": "", "stored": {"spans": [stored]}}
    assert action._show_spans()["spans"] == [{**local, "until": stored["until"]}]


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
def test_status_and_backups_show_the_heartbeat(last: t.Any, line: str) -> None:
    found = {"jobs": {"heartbeat": last} if last else {}, "last": FRESH, "backups": []}
    host = {"found": found, "eventstore_backup_heartbeat": "curl t0ken", **SCHEDULE}
    with mock.patch.object(es_jobs, "show") as show:
        result = run_jobs({"registered": "found", "table": True}, host)
    show.assert_any_call(f"Heartbeat: {line} on es1, es2")
    assert f"{line} on es1, es2" in [fact["value"] for fact in result["backups"]]
    assert list_codes(result) == ["job-failed"] * 2 * ("FAILED" in line)
    assert (result["backup_faults"], "t0ken" in str(result)) == ([], False)


@pytest.mark.parametrize("variables", [{}, {"eventstore_backup_heartbeat": False}])
def test_a_cluster_without_a_heartbeat_has_no_line_for_it(variables: t.Any) -> None:
    host = {"found": {"jobs": {}, "last": FRESH}, **variables, **SCHEDULE}
    assert "Heartbeat" not in str(run_jobs({"registered": "found"}, host))
