# SPDX-License-Identifier: GPL-3.0-or-later
"""What the end of a play prints, writes into the HTML report, and fails for."""

from __future__ import annotations

import contextlib
import typing as t
from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleActionFail

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.health import Health
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.turns import (
    REGISTERED,
    format_restart_table,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import findings
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.admin_login import AdminLogin
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.command_line import CommandLine
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import job_review, page_parts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import drift, health, report, status, summary
from tests.doubles import pages, steps
from tests.doubles.gossip.answers import REFUSED, judge, node
from tests.doubles.pages import healthy, nine, plan, watched

Result = dict[str, t.Any]


@pytest.fixture
def shown(monkeypatch: pytest.MonkeyPatch) -> list[tuple[str, str | None]]:
    """What goes to the terminal: text and colour."""
    lines: list[tuple[str, str | None]] = []
    for module in (report, page_parts):
        monkeypatch.setattr(module, "show", lambda text, color=None: lines.append((text, color)))
    return lines


def describe(hostvars: Result | None, known: Result) -> Result:
    hosts = {"ansible_play_hosts_all": list(hostvars or {}), "hostvars": hostvars or {}}
    return {"preflight_plan": plan("host1", "host2", "host3"), **hosts, **known}


def publish(
    check: bool = False, hostvars: Result | None = None, *, gossip: t.Any, outcome: t.Any = (), path: str = ""
) -> None:
    task = steps.make_task(describe(hostvars, {"eventstore_report": path}), check=check)
    report.publish(task, report.Report(gossip, outcome))


def test_the_table_is_shown_in_colours(shown):
    publish(gossip=nine("host{}"), outcome=["orders: deployed on host1"])
    colours = dict(shown)
    assert colours["orders has quorum, 5 of 9 nodes in sync, 5 needed, can lose 0"] == "green"
    assert {colour for text, colour in shown if "no answer" in text} == {"red"}
    assert shown[-1] == ("orders: deployed on host1", None)


@pytest.mark.parametrize(
    ("check", "outcome", "first"),
    [
        (True, ["orders: would be deployed"], "orders: no server runs yet"),
        (True, [], "orders NO QUORUM, 0 of 3 nodes in sync, 2 needed"),
        (False, ["orders: deployed"], "orders NO QUORUM, 0 of 3 nodes in sync, 2 needed"),
    ],
)
def test_the_check_of_a_first_deployment_shows_no_alarm(shown, check, outcome, first):
    publish(check, gossip=judge(*[node(number, REFUSED) for number in (1, 2, 3)]), outcome=outcome)
    assert shown[0][0] == first
    assert (len(shown) == 2) == (first == "orders: no server runs yet")


def test_lines_alone_need_no_plan_and_no_facts(shown):
    steps.run_step("report.tell", lines=["orders: stopped on host1"])
    with pytest.raises(AnsibleActionFail, match="too late"):
        steps.run_step("report.tell", lines=["first this"], failure="too late")
    assert shown == [("orders: stopped on host1", None), ("first this", None)]


def test_the_last_line_names_the_page(shown, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    publish(gossip=healthy(), path="cluster.html")
    assert shown[-1][0] == f"HTML report written to {tmp_path}/cluster.html"


@pytest.mark.usefixtures("shown")
@pytest.mark.parametrize("check", [False, True])
def test_the_page_has_the_outcome_the_notes_and_the_turns_of_this_play(tmp_path, check):
    path = tmp_path / "cluster.html"
    marks = {"stopped_s": 3.0, "answered_s": 9.0, "in_sync_s": 21.0, "back_s": 18.0, "copied_bytes": 0}
    results = {"results": [{"watched": watched("03:00:00", 30.0, **marks)}]}
    after = watched("03:01:00", 5.0)
    hostvars = {"host1": {"preflight_look": {"notes": ["1024 files are few"]}}, "host2": {REGISTERED: results}}
    publish(
        check,
        hostvars,
        gossip={**healthy(), "watched": after},
        outcome=["- host1: 1024 files are few.", *format_restart_table(hostvars, after), "done"],
        path=str(path),
    )
    text = path.read_text()
    assert text.count("1024 files are few") == 1
    assert "what else happened" not in text  # the timeline shows the turns
    for words in (
        "1 restart in 65 s",
        "<li>done</li>",
        "host1: 1024 files are few",
        '<span class="who">host2</span>',
        "After the last restart",
    ):
        assert words in text
    assert path.stat().st_mode & 0o777 == 0o600


@pytest.mark.usefixtures("shown")
def test_a_page_that_cannot_be_written_is_an_error_with_the_place(tmp_path):
    path = tmp_path / "missing" / "cluster.html"
    with pytest.raises(
        AnsibleActionFail, match=f"The HTML report was not written to {path}: No such file or directory"
    ):
        publish(gossip=healthy(), path=str(path))


ROLE = {"until": "quorum", "timeout": 60, "settle": 1, "done": "", "version": False}
JOBS = job_review.Review([{"code": "job", "text": "the backup failed", "hint": "Look", "where": "host1"}])


@pytest.fixture
def asked() -> list[Result]:
    """The arguments of each module that a step has run."""
    return []


@pytest.fixture
def ended(shown, asked, monkeypatch):
    """Run the end of a play: its result, the names of the modules that it runs, and the text of each line."""

    def ended(gossip: Result, hostvars: Result | None = None, not_met: str = "", **wait: t.Any) -> t.Any:
        ran: list[str] = []

        def step(_action: object, name: str, arguments: Result, **_how) -> Result:
            ran.append(name)
            asked.append(arguments)
            return {"not_met": not_met, "ansible_facts": {"es_gossip": gossip}}

        monkeypatch.setattr(Task, "run_step", step)
        monkeypatch.setattr(job_review, "review_hosts", lambda _task, _states: JOBS)
        monkeypatch.setattr(summary.after_start.first_passwords, "read_request", lambda _task: None)
        monkeypatch.setattr(health, "examine", lambda _task, seen, *_enable, **_how: (seen, Health(running=["p"])))
        planned = {**plan("host1", "host2", "host3"), "cluster": {}, "problems": [], **wait.pop("planned", {})}
        planned["endpoints"] = [{"host": "host1", "address": "10.0.0.1:2113"}] if "healthy" in wait else []
        for number, (host, machine) in enumerate(planned["hosts"].items(), 1):
            nodes = [{**machine["nodes"][0], "options": {"ExtIp": f"10.0.0.{number}", "ExtHttpPort": 2113}}]
            planned["hosts"][host] = {**machine, "leaving": False, "nodes": nodes}
        gossip = {**gossip, "watched": {"seconds": 1.0}, "problems": list(gossip["problems"])}
        seen = wait.pop("seen", {})
        monkeypatch.setattr(findings, "recall_status", lambda host: seen.get(host, {}))
        every = {host: (hostvars or {}).get(host, {}) for host in ("host1", "host2", "host3")}
        known = {
            "ansible_play_hosts": list(every),
            "ansible_play_batch": list(every),
            "ansible_facts": {},
            "preflight_plan": planned,
            "eventstore_report": wait.pop("path", ""),
            **wait.pop("known", {}),
        }
        known, result = describe(every, known), None
        if "healthy" in wait:
            result = steps.run_step("status.show", {**known, "status_fail": wait["healthy"]})
        elif "is_shown" in wait:
            summary.finish(steps.make_task(known), summary.Ending(until="quorum", **wait))
        else:
            name, check = wait.pop("step", "summary.end"), wait.pop("check", False)
            result = steps.run_step(name, known, check=check, **{**ROLE, **wait})
        return result, ran, [text for text, _colour in shown]

    return ended


def test_a_play_that_has_changed_nothing_on_a_healthy_cluster_ends_with_a_sentence(ended):
    _result, ran, lines = ended(healthy(), done="deployed")
    assert ran == ["es_gossip_facts"]
    assert lines == [
        "orders: deployed on host1, host2, host3; it has quorum, 3 of 3 nodes in sync, 2 needed, can lose 1"
    ]


@pytest.mark.parametrize(
    ("playbook", "changed", "given", "expected"),
    [("site", False, {}, 0.0), ("site", True, {}, 1.0), ("site", False, {"settle": 5}, 5.0), ("start", False, {}, 1.0)],
)
def test_only_an_unchanged_site_does_not_wait_for_the_cluster_to_settle(
    ended, asked, playbook, changed, given, expected
):
    ended(healthy(), {"host2": {REGISTERED: {"changed": changed}}}, known={"preflight_playbook": playbook}, **given)
    assert [each["settle"] for each in asked] == [expected]


@pytest.mark.parametrize(("has_started", "expected"), [(False, 0.0), (True, 1.0)])
def test_the_wait_before_the_first_turn_settles_only_after_a_start(ended, asked, has_started, expected):
    hostvars, known = {"host2": {REGISTERED: {"changed": has_started}}}, {"preflight_playbook": "rolling_restart"}
    ended(healthy(), hostvars, known=known, is_shown=False, stopping=["host1"])
    assert [each["settle"] for each in asked] == [expected]


def test_a_deferred_summary_comes_last_with_the_result_before_the_advice(ended, shown, monkeypatch, tmp_path):
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    assert ended(healthy(), is_shown=True, is_deferred=True, done="restored", lines=["To undo it: ..."])[2] == []
    hostvars = {host: {} for host in ("host1", "host2", "host3")}
    steps.run_step("summary.show", describe(hostvars, {}), lines=["Last restored event: 0@a"])
    last = ["orders: restored on host1, host2, host3", "Last restored event: 0@a", "To undo it: ..."]
    assert [text for text, _colour in shown[-3:]] == last
    assert steps.run_step("summary.show", describe(hostvars, {}))["skipped"]


def test_a_failure_is_not_deferred(ended):
    with pytest.raises(TaskFailure, match="too late"):
        ended(healthy(), is_shown=False, is_deferred=True, failure="too late")


def test_advice_stays_and_a_pending_restart_brings_the_table(ended):
    look = {"preflight_look": {"notes": ["1024 files are few"]}}
    lines = ended(healthy(), {"host1": look}, done="deployed", planned={"quorum_size": 2})[2]
    assert [line[:14] for line in lines] == ["- host1: 1024 ", "orders: deploy"]
    pending = {REGISTERED: {"results": [{"item": "es", "restart_needed": ["es.yaml was written"]}]}}
    assert ended(healthy(), {"host1": pending}, done="deployed")[2][2].startswith("orders has quorum")


def test_a_play_that_has_changed_something_ends_with_the_table(ended):
    _result, _ran, lines = ended(healthy(), {"host2": {REGISTERED: {"changed": True}}}, done="deployed")
    assert lines[0] == "orders has quorum, 3 of 3 nodes in sync, 2 needed, can lose 1"
    assert lines[-3:-1] == [
        "orders: deployed on host1, host2, host3",
        "Clients connect with: ConnectTo=discover://10.0.0.1:2113;UseSslConnection=false",
    ]


@pytest.mark.parametrize("check", [False, True], ids=["deployed", "before the first deployment"])
@pytest.mark.parametrize(("version", "code"), [("23.10.8", "support-ends"), ("26.0.3", "known-defect")])
def test_a_play_that_brings_a_version_says_what_status_would_say_of_it(ended, version, code, check):
    gossip = judge(*[node(number, REFUSED) for number in (1, 2, 3)]) if check else healthy()
    gossip["members"] = [{**member, "es_version": version} for member in gossip["members"]]
    given = {"done": "checked", "version": True, "planned": {"version": version}, "check": check}
    assert code not in "".join(ended(gossip, **given)[2])
    changed = {"host2": {REGISTERED: {"changed": True}}}
    assert f"- {code}: {version[:4]}" in "".join(ended(gossip, changed, **given)[2])


def test_a_deployment_does_not_warn_of_a_defect_that_no_release_fixes(ended):
    given = {"done": "checked", "version": True, "planned": {"version": "26.0.4"}}
    gossip = healthy()
    gossip["members"] = [{**member, "es_version": "26.0.4"} for member in gossip["members"]]
    assert "known-defect" not in "".join(ended(gossip, {"host2": {REGISTERED: {"changed": True}}}, **given)[2])


def test_without_show_only_a_failure_shows_the_cluster(ended):
    assert ended(healthy(), is_shown=False)[2] == []
    with pytest.raises(AnsibleActionFail, match=r"orders: no quorum\. The problems"):
        ended(healthy(), is_shown=False, not_met="no quorum")


def test_the_failure_of_the_status_does_not_list_advice(ended):
    gossip = judge(*[node(number, REFUSED) for number in (1, 2, 3)])
    gossip["problems"].append({"code": "support-ends", "text": "soon", "hint": "Upgrade", "where": ""})
    with pytest.raises(AnsibleActionFail, match=r"Not healthy: .*no-answer") as failed:
        ended(gossip, healthy=True)
    assert "support-ends" not in str(failed.value)


def test_the_status_has_failed_jobs_and_can_fail(ended, monkeypatch):
    schedule = {"eventstore_backup_schedule": "daily"}
    _result, ran, lines = ended(healthy(), healthy=False, known=schedule)
    assert ran == ["es_gossip_facts"]
    assert "- job: host1: the backup failed. Look." in lines
    monkeypatch.setattr(Task, "login", AdminLogin("admin", "secret"))
    differs = drift.Comparison([], [{"code": "drift", "text": "it differs", "hint": "Look", "where": "host1"}])
    monkeypatch.setattr(drift, "compare", lambda _task, _silent: differs)
    assert "- drift: host1: it differs. Look." in ended(healthy(), healthy=False)[2]
    with pytest.raises(AnsibleActionFail, match=r"Not healthy: .*no-answer"):
        ended(judge(*[node(number, REFUSED) for number in (1, 2, 3)]), healthy=True)


def test_a_dead_host_is_one_problem_and_no_failure_of_the_playbook(ended, shown, tmp_path):
    down = pages.renamed(pages.failed(), "host{}")
    symptoms = [
        {"code": "no-answer", "subject": "host2/database", "text": "it does not answer", "hint": "Look", "where": ""},
        {"code": "not-looked-at", "text": "the host could not be inspected", "hint": "Look", "where": "host2"},
    ]
    gossip = {**down, "problems": symptoms}
    silent = {"host2": {"is_silent": True}}
    page = tmp_path / "page.html"
    with pytest.raises(AnsibleActionFail, match=r"Not healthy: machine-unreachable, job\. "):
        ended(gossip, seen=silent, healthy=True, planned={"quorum_size": 2}, path=str(page))
    assert [text.split(":")[0] for text, _colour in shown if text.startswith("- ")] == [
        "- machine-unreachable",
        "- job",
    ]
    assert "No answer from host2." in page.read_text()
    assert "has failed" not in page.read_text()


def test_a_machine_runs_if_any_of_its_nodes_does():
    look = {"nodes": [{"running": each} for each in (False, True, False)]}
    known = {"ansible_play_hosts_all": ["a"], "hostvars": {"a": {"preflight_look": look}}}
    assert report._find_running(steps.make_task(known)) == {"a": True}


@pytest.mark.parametrize(
    ("found", "is_healthy"),
    [
        *((code, False) for code in ("data-corrupt", "data-damaged", "log-deleted")),
        *((code, True) for code in ("job-mismatch", "drift", "disk-full", "machine-unreachable")),
    ],
)
def test_the_severity_of_a_problem_on_a_host_decides_the_status(ended, found, is_healthy):
    problems = [{"code": code, "text": code, "hint": "", "where": ""} for code in (found, "job")]
    result = ended(healthy(), seen={"host1": {"problems": problems}}, healthy=False)[0]
    assert result["ansible_facts"]["es_gossip"]["healthy"] == is_healthy


@pytest.mark.parametrize(("code", "is_asked"), [("job", True), ("options-unknown", False)])
def test_options_are_compared_if_any_node_answers_and_none_has_refused_the_password(monkeypatch, code, is_asked):
    action, members = MagicMock(plan={"problems": []}), [{"name": name, "answers": name == "b"} for name in "abc"]
    gossip = {"members": members, "problems": [{"code": each} for each in ("no-answer", code, "no-answer")]}
    monkeypatch.setattr(drift, "compare", compare := MagicMock())
    status._find_drift(action, gossip)
    assert [call.args[1] for call in compare.call_args_list] == [["a", "c"]] * is_asked


def test_options_are_not_compared_with_a_plan_that_has_problems(monkeypatch):
    """An even ClusterSize, as after a dead host has left the inventory, must not keep status from showing the nodes."""
    action = MagicMock(plan={"problems": [{"code": "even-cluster"}]})
    monkeypatch.setattr(drift, "compare", compare := MagicMock())
    assert status._find_drift(action, {"members": [{"name": "a", "answers": True}], "problems": []}) == []
    compare.assert_not_called()


@pytest.mark.parametrize(
    ("wait", "is_refused"),
    [
        ({"stopping": ["host1", "host2"], "restarts": True}, True),
        ({"stopping": ["host1"], "restarts": True}, False),
        ({"stopping": ["host1", "host2"]}, False),
    ],
)
def test_no_host_is_stopped_if_one_that_is_to_restart_could_not_start(ended, wait, is_refused):
    fault = {"code": "cannot-start", "text": "StatsPeriodSek is unknown", "hint": "", "where": "database.yaml"}
    hostvars = {
        "host1": {"preflight_look": {"start_faults": []}},
        "host2": {"preflight_look": {"start_faults": [fault]}},
    }
    refusal = pytest.raises(AnsibleActionFail, match=r"because of problems on host2\.\n- cannot-start: database")
    with refusal if is_refused else contextlib.nullcontext():
        assert ended(healthy(), hostvars, is_shown=False, **wait)[2] == []


@pytest.mark.parametrize(
    ("later", "has_quorum", "awaited"),
    [
        ({"running": True, "has_data": True}, False, ["healthy"]),
        ({"running": False, "has_data": True}, True, ["healthy"]),
        ({"running": False, "has_data": False}, True, ["quorum"]),
        ({"running": False, "has_data": False}, False, []),
    ],
)
def test_a_batch_does_not_wait_for_the_new_nodes_of_later_ones(ended, asked, later, has_quorum, awaited):
    known = {"ansible_play_batch": ["host2"], "ansible_facts": {"es_gossip": {"has_quorum": has_quorum}}}
    ended(
        healthy(),
        {"host3": {"preflight_look": {"nodes": [later]}}},
        step="summary.end_batch",
        until="healthy",
        known=known,
    )
    assert [each["until"] for each in asked] == awaited


@pytest.mark.parametrize(("typed", "until", "timeout"), [((), "steady", 90), (("quorum_until",), "healthy", 90)])
def test_only_extra_vars_override_what_a_playbook_waits_for(monkeypatch, typed, until, timeout):
    monkeypatch.setattr(summary, "read_command_line", lambda: CommandLine(names=typed))
    task = steps.make_task({"quorum_until": "healthy", "quorum_timeout": "90"})
    ending = summary._obey_operator(task, summary.Ending(until="steady"))
    assert (ending.until, ending.timeout_s) == (until, timeout)


def test_an_unknown_condition_is_refused_also_in_a_dry_run(ended):
    with pytest.raises(AnsibleActionFail, match="quorum_until must be one of"):
        ended(healthy(), until="helthy", check=True)


def test_the_running_projections_are_kept_for_each_host_of_the_batch(ended):
    ended(healthy(), known={"ansible_play_batch": ["host2"]})
    kept = [health.recall(steps.make_task({"inventory_hostname": host})).running for host in ("host2", "host9")]
    assert kept == [["p"], ()]
