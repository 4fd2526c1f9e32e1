# SPDX-License-Identifier: GPL-3.0-or-later
"""Whose turn it is, what its start waits for, and what is said when it fails."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import schedule
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.schedule import Turn
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backlogs, hooks, service, summary, turn
from tests.doubles.gossip.clusters import make_plan
from tests.doubles.steps import make_task

PLAN, HOSTS = make_plan(), ["es1", "es2", "es3"]
DRAIN = {"ansible_failed_task": {"name": "Drain"}, "ansible_failed_result": {"failed": True, "msg": "no balancer"}}
PASSED_ON = {"ansible_failed_task": {"args": {"run": "turn.pass_on"}}, "ansible_failed_result": {"failed": True}}


@pytest.fixture(autouse=True)
def run_step(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    found = mock.Mock(return_value={})
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(Task, "run_step", found)
    return found


def make(host: str = "es1", *, check: bool = False, **variables: object) -> Task:
    hosts = {"ansible_play_hosts": HOSTS, "ansible_play_hosts_all": HOSTS, "ansible_play_batch": [host]}
    return make_task({"inventory_hostname": host, "preflight_plan": PLAN, **hosts, **variables}, check=check)


def assign(*needing: str, check: bool = False, **fields: t.Any) -> None:
    for host in HOSTS:
        schedule.assign(make(check=check), host, Turn("patched", host in needing, **fields))


def lead(run_step: mock.Mock, leader: str) -> None:
    run_step.return_value = {"ansible_facts": {"es_gossip": {"master": {"host": leader} if leader else None}}}


def take_turns() -> list[str]:
    """Run both plays of take_turns.yml."""
    return [host for host in HOSTS * 2 if turn.decide(make(host))["is_now"]]


@pytest.mark.parametrize(
    ("leader", "needing", "order"),
    [("es3", HOSTS, HOSTS), ("", HOSTS, HOSTS), ("es1", HOSTS, ["es2", "es3", "es1"]), ("es1", ["es1"], ["es1"])],
)
def test_each_host_gets_one_turn_and_the_leaders_is_the_last(
    run_step: mock.Mock, leader: str, needing: list[str], order: list[str]
) -> None:
    lead(run_step, leader)
    assign(*needing)
    assert (take_turns(), schedule.list_waiting(HOSTS)) == (order, [])


def test_a_host_waits_only_once_however_the_leader_moves(run_step: mock.Mock) -> None:
    run_step.side_effect = [{"ansible_facts": {"es_gossip": {"master": {"host": host}}}} for host in HOSTS]
    assign(*HOSTS)
    assert take_turns() == ["es3", "es1", "es2"]


def test_no_turn_begins_if_the_cluster_cannot_be_asked(run_step: mock.Mock) -> None:
    run_step.return_value = {"failed": True}
    assign(*HOSTS)
    with pytest.raises(ModuleFailed):
        turn.decide(make())


def test_no_turn_is_taken_without_a_decision_or_in_a_dry_run_that_cannot_rehearse_it() -> None:
    assert take_turns() == []
    assign("es2", check=True)
    assert (take_turns(), schedule.list_needing(HOSTS)) == ([], ["es2"])
    assign("es2", check=True, is_rehearsed=True)
    assert take_turns() == ["es2"]


@pytest.mark.parametrize(
    ("settings", "runs_hooks", "has_hooks"),
    [({"canary": True}, True, True), ({"after": ["a"]}, False, False), ({"patch": ["a"]}, True, False)],
)
def test_which_turns_have_hooks(settings: object, runs_hooks: bool, has_hooks: bool) -> None:
    assign("es1", runs_hooks=runs_hooks)
    assert turn.decide(make(eventstore_turn=settings))["has_hooks"] == has_hooks


def test_only_a_turn_before_another_one_shortens_its_wait() -> None:
    assign("es1", "es2", spares_leader=False)
    assert not service.read_intent(make()).has_next_turn
    for host, is_followed in (("es1", True), ("es2", False)):
        turn.decide(make(host))
        assert service.read_intent(make(host)).has_next_turn == is_followed


def test_written_files_let_a_start_change_the_whole_unit() -> None:
    assert service.read_intent(make()).redefine == []
    assert service.read_intent(make(services_is_written=True)).redefine == ["all"]


def test_a_host_has_rejoined_only_when_the_cluster_is_stable(run_step: mock.Mock) -> None:
    run_step.side_effect = [{"changed": True}, {"failed": True, "changed": False}]
    result = service.rejoin(make())
    started, awaited = (call.args[1] for call in run_step.call_args_list)
    assert (started["state"], awaited["until"], result["failed"], result["changed"]) == (
        "started",
        "steady",
        True,
        True,
    )


def test_the_checks_before_the_first_stop_concern_the_hosts_that_need_a_turn(monkeypatch: pytest.MonkeyPatch) -> None:
    finish = mock.Mock(return_value=summary.Answer(t.cast("t.Any", {}), excused=["es3"]))
    monkeypatch.setattr(summary, "finish", finish)
    monkeypatch.setattr(backlogs, "protect", protect := mock.Mock())
    monkeypatch.setattr(hooks, "list_unfinished", lambda _hosts: ["es1", "es3"])
    assign("es2", "es3", check=True)
    assert turn.await_start(make(), done="patched")["unfinished"] == ["es1"]
    turn.protect_backlogs(make())
    assert finish.call_args.args[1].stopping == protect.call_args.kwargs["stopping"] == ["es2", "es3"]


def test_the_canary_runs_only_on_request_and_its_failure_is_that_of_the_task(run_step: mock.Mock) -> None:
    run_step.return_value = {"failed": True}
    assert turn.try_write(make()) == {"skipped": True}
    assert turn.try_write(make(eventstore_turn={"canary": True})) == {"failed": True}
    run_step.assert_called_once_with("es_canary", {"cluster": PLAN["cluster"]})


def fail(monkeypatch: pytest.MonkeyPatch, host: str, variables: t.Any) -> tuple[summary.Ending, t.Any]:
    monkeypatch.setattr(summary, "fail_turn", told := mock.Mock(side_effect=TaskFailure("failed")))
    with pytest.raises(TaskFailure):
        turn.fail(make(host, **variables))
    return told.call_args.args[1], told.call_args.kwargs


@pytest.mark.parametrize(
    ("is_restart", "has_worked", "finished"), [(False, False, []), (True, False, ["es1"]), (False, True, ["es2"])]
)
def test_the_summary_of_a_failure_names_the_hosts_that_are_done(
    monkeypatch: pytest.MonkeyPatch, is_restart: bool, has_worked: bool, finished: list[str]
) -> None:
    assign("es2", "es3", is_restart=is_restart, spares_leader=False)
    turn.decide(make("es2"))
    if has_worked:
        turn.note_work(make("es2"))
    ending, told = fail(monkeypatch, "es2", DRAIN)
    assert (told["finished"], told["cause"]) == (finished, "no balancer")
    assert (ending.failure, ending.lines) == ("es2 has failed at the task 'Drain'", [])


def test_the_first_error_outlasts_the_rescues_that_pass_it_on(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(hooks, "list_unfinished", list)
    assign("es1")
    refused = {"failed": True, "results": [{"failed": True, "msg": "no quorum", "codes": ["no-majority"]}, "text"]}
    first = turn.pass_on(make(ansible_failed_task={"name": "", "action": "stop"}, ansible_failed_result=refused))
    assert first == {"failed": True, "msg": "The task 'stop' has failed. Its error is above. [no-majority]"}
    assert turn.pass_on(make(**t.cast("t.Any", PASSED_ON))) == first
    ending, told = fail(monkeypatch, "es1", PASSED_ON)
    assert told["cause"] == "no quorum"
    assert "hooks have NOT finished on es1" in ending.lines[0]


def test_a_turn_without_a_summary_still_fails() -> None:
    assert turn.begin(make())["is_now"]
    assert turn.fail(make()) == {"failed": True, "msg": "An include has failed. Its error is above."}


def test_the_error_of_a_task_with_no_log_is_not_kept(monkeypatch: pytest.MonkeyPatch) -> None:
    assign("es1")
    hidden = {**DRAIN, "ansible_failed_task": {"name": "Drain", "no_log": True}}
    assert "balancer" not in fail(monkeypatch, "es1", hidden)[1]["cause"]


@pytest.mark.parametrize(
    ("found", "said"),
    [
        (hooks.Hooks(is_open=True, is_unfinished=True), "NOT finished on es1, so it may still be drained"),
        (hooks.Hooks(is_open=True), "have begun on es1, so it may still be drained"),
        (hooks.Hooks(), "No hook has left es1 drained"),
    ],
)
def test_a_failure_says_whether_the_host_is_drained(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], found: hooks.Hooks, said: str
) -> None:
    variables = {**DRAIN, "eventstore_turn": {"before": ["drain.yml"]}}
    assign("es1")
    turn.decide(make())
    hooks._keep(make(), found)
    assert said in fail(monkeypatch, "es1", variables)[0].lines[0]
    turn.begin(make())  # as in an operator's play, which has no summary
    assert turn.fail(make(**t.cast("t.Any", variables)))["failed"]
    assert said in " ".join(capsys.readouterr().out.split())


def test_a_turn_with_hooks_first_names_the_hosts_that_are_done(capsys: pytest.CaptureFixture[str]) -> None:
    assign("es1", "es2", spares_leader=False)
    turn.decide(make("es1"))
    assert capsys.readouterr().out == ""
    turn.decide(make("es2", eventstore_turn={"after": ["undrain.yml"]}))
    assert "es2: its turn begins (done so far: es1)" in capsys.readouterr().out


def test_a_turn_without_a_summary_names_the_hosts_that_are_done(capsys: pytest.CaptureFixture[str]) -> None:
    turn.begin_alone(make("es1"))
    turn.begin_alone(make("es2", eventstore_turn={"after": ["undrain.yml"]}))
    assert "es2: its turn begins (done so far: es1)" in capsys.readouterr().out
    assert turn.fail(make("es2", **t.cast("t.Any", DRAIN)))["failed"]
    assert "es2 has failed in its turn. Done so far: es1." in capsys.readouterr().out
