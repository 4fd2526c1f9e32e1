# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of move_data on a node that does not run; how data are copied is in test_move_data.py."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants
from ansible.errors import AnsibleActionFail

from ansible_collections.eventstore.cluster.plugins.module_utils.config import document
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.waits import Absence
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import move_data
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import findings, runs, step
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import schedule, service_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import move as move_steps
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import report
from tests.doubles.database import Database
from tests.doubles.steps import note_absent, run_step

Values = dict[str, t.Any]


@pytest.fixture(autouse=True)
def _own_notes(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path_factory.mktemp("notes")))


def run(name: str, task: Values, *, check: bool = False, absence: str = "") -> Values:
    plan = {"version": task["version"], "hosts": {"es1": {"nodes": task["nodes"]}}}
    known = {"preflight_plan": plan}
    note_absent(plan, {"es1": absence})
    runs.note_hold("es1", "database", task.get("hold_owner", ""))
    with mock.patch.object(move_steps, "build_config_entries", return_value=task["files"]):
        return run_step(f"move.{name}", known, check=check)


def move(task: Values, *, check: bool = False) -> Values:
    """Check what has to move, and copy it."""
    found = run("survey", task, check=check)
    return found if check or found.get("failed") else run("copy_rest", task)


def list_former() -> str:
    with mock.patch.object(report, "show") as show:
        run_step("move.show_former")
    return str(show.call_args_list)


def test_the_data_of_a_machine_go_where_the_plan_has_them(tmp_path: Path) -> None:
    Database(tmp_path / "old").write(1500)
    config = tmp_path / "database.yaml"
    config.write_text(f"---\nDb: '{tmp_path}/old'\nIntIp: 127.0.0.1\n")
    Path(f"{config}.data").write_text(f"{tmp_path}/old\n")
    options = {"Db": f"{tmp_path}/new", "IntIp": "127.0.0.1"}
    task = {
        "nodes": [{"config": str(config), "options": options, "environment": {}}],
        "files": [{"path": str(config), "kind": "database", "options": options}],
        "version": "3.4.0",
    }
    other = [{**task["files"][0], "options": {**options, "StatsPeriodSec": 240}}]
    assert "the plan also changes StatsPeriodSec" in move({**task, "files": other})["msg"]
    moves = {
        when: {"data": [f"{tmp_path}/{name}", f"{tmp_path}/{name}/index"]}
        for when, name in (("before", "old"), ("after", "new"))
    }
    checked = move(task, check=True)
    assert (checked["changed"], checked["diff"]) == (True, moves)
    assert not (tmp_path / "new").exists()
    assert move(task)["diff"] == moves
    with pytest.raises(AnsibleActionFail, match=f"still in {tmp_path}/old, .* Remove nothing"):
        run("confirm", task)
    assert (tmp_path / "new/writer.chk").read_bytes() == (tmp_path / "old/writer.chk").read_bytes()
    config.write_text(f"---\nDb: '{tmp_path}/new'\nIntIp: 127.0.0.1\n")
    assert run("confirm", task) == {"changed": False}
    assert not move(task)["changed"]
    (tmp_path / "new").rename(tmp_path / "away")
    (tmp_path / "old").rename(tmp_path / "gone")
    assert "had its data in" in move(task)["msg"]


@pytest.fixture
def task(tmp_path: Path) -> dict[str, t.Any]:
    """The arguments that move a held node from ``old`` to ``new``."""
    Database(tmp_path / "old").write(10)
    config, options = str(tmp_path / "database.yaml"), {"Db": f"{tmp_path}/new"}
    Path(config).write_text(f"Db: '{tmp_path}/old'\n")
    holds.acquire(config, "move_data", "me")
    return {
        "nodes": [{"config": config, "options": options, "environment": {}}],
        "files": [{"path": config, "kind": "database", "options": options}],
        "version": "3.4.0",
        "hold_owner": "me",
    }


def test_nothing_is_copied_of_a_node_that_another_run_holds(tmp_path: Path, task: dict[str, t.Any]) -> None:
    assert move({**task, "hold_owner": "another"})["codes"] == [holds.HOLD_LOST]
    assert not (tmp_path / "new").exists()


def test_a_copy_does_not_count_if_the_node_was_released_meanwhile(task: dict[str, t.Any]) -> None:
    with mock.patch.object(move_data.Mover, "copy", side_effect=lambda: holds.release(task["nodes"][0]["config"])):
        assert move(task)["codes"] == [holds.HOLD_LOST]


@pytest.mark.parametrize("used_by", ["Db", "Index", "logs"])
def test_the_removal_of_a_directory_that_stays_in_use_is_not_advised(
    tmp_path: Path, task: dict[str, t.Any], used_by: str
) -> None:
    node, below = task["nodes"][0], f"{tmp_path}/old/below"
    if used_by == "logs":
        node["directories"] = [below]
    else:
        node["options"].update({"Index": f"{tmp_path}/fast", used_by: below})
    move(task, check=True)
    assert f"must stay, as it holds {below}" in list_former()


def test_other_changes_are_no_obstacle_where_nothing_moves(tmp_path: Path, task: dict[str, t.Any]) -> None:
    task["nodes"][0]["options"].update(Db=f"{tmp_path}/old", StatsPeriodSec=240)
    assert move(task)["changed"] is False
    assert (list_former(), schedule.list_needing(["es1"])) == ("[]", [])


def test_a_host_without_pyyaml_is_told_so(task: Values, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(document, "HAS_YAML", False)
    assert "PyYAML" in move(task)["msg"]


@pytest.mark.parametrize(
    ("absence", "how"), [("", ""), ("down", ", first and without hooks, because the node is down")]
)
def test_a_dry_run_says_where_the_data_would_move(tmp_path: Path, task: Values, absence: str, how: str) -> None:
    with mock.patch.object(step, "show") as show:
        assert not run("survey", task, check=True, absence=absence)["goes_first"]
    show.assert_any_call(f"es1: the data of {tmp_path}/old would move to {tmp_path}/new{how}")
    assert run("copy_running", task, check=True)["skipped"]
    assert not (tmp_path / "new").exists()


@pytest.fixture
def bring(monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    monkeypatch.setattr(service_calls, "bring", made := mock.Mock(return_value={}))
    monkeypatch.setattr(schedule, "is_followed", lambda _task: False)
    return made


@pytest.mark.parametrize(("absence", "is_down"), [("", False), ("hung", False), ("outside", False), ("down", True)])
def test_only_a_host_that_is_down_moves_without_a_turn_and_without_waiting_for_the_others(
    task: Values, bring: mock.Mock, absence: str, is_down: bool
) -> None:
    assert run("survey", task, absence=absence) == {"changed": False, "goes_first": is_down}
    assert schedule.list_needing(["es1"]) == ([] if is_down else ["es1"])
    assert run("copy_running", task)["changed"] is not is_down
    run("stop", task)
    intent = bring.call_args.args[1]
    assert (intent.state, intent.is_maintenance) == ("stopped", not is_down)


@pytest.mark.parametrize(("absence", "is_started"), [("", True), ("hung", False), ("down", False)])
def test_a_stopped_node_is_started_where_its_data_are(
    tmp_path: Path, task: Values, bring: mock.Mock, absence: str, is_started: bool
) -> None:
    run("survey", task, absence=absence)
    run("revive", task, absence=absence)
    unmoved = [call.args[1].unmoved[f"{tmp_path}/new"] for call in bring.call_args_list]
    assert unmoved == [f"{tmp_path}/old"] * is_started


@pytest.mark.parametrize(
    ("absence", "is_copied", "has_both"), [("", False, True), ("down", False, False), ("down", True, True)]
)
def test_after_a_failure_a_node_gets_the_new_directory_only_if_that_exists(
    tmp_path: Path, task: Values, bring: mock.Mock, absence: str, is_copied: bool, has_both: bool
) -> None:
    run("survey", task, absence=absence)
    if is_copied:
        run("copy_rest", task)
    run("start_after_failure", task)
    intent = bring.call_args.args[1]
    assert (intent.state, f"{tmp_path}/old" in intent.writable, not intent.unmoved) == ("started", has_both, has_both)


@pytest.mark.parametrize(("absence", "fails"), [("down", False), ("", True)])
def test_a_node_that_stays_down_does_not_hide_why_the_run_has_failed(
    task: Values, bring: mock.Mock, absence: str, fails: bool
) -> None:
    run("survey", task, absence=absence)
    bring.side_effect = ModuleFailed({"failed": True, "msg": "the disk is full"})
    result = run("start_after_failure", task)
    assert (bool(result.get("failed")), "still down" in str(result.get("warnings"))) == (fails, not fails)


@pytest.mark.parametrize(("has_quorum", "answers", "is_told"), [(0, 0, True), (1, 0, False), (0, 1, False)])
def test_a_host_that_is_partly_down_is_told_to_stop_the_cluster_if_it_has_no_quorum(
    task: Values, monkeypatch: pytest.MonkeyPatch, has_quorum: int, answers: int, is_told: bool
) -> None:
    run("survey", task, absence="outside")
    plan: t.Any = {"cluster_name": "orders"}
    gossip: t.Any = {"has_quorum": has_quorum, "members": [{"host": "es1", "answers": answers}]}
    monkeypatch.setattr(
        findings, "recall_verdict", lambda _plan: findings.Verdict(gossip, absent={"es1": Absence.OUTSIDE})
    )
    monkeypatch.setattr(move_steps.turn, "await_start", mock.Mock(side_effect=TaskFailure("no quorum", ["no-quorum"])))
    with pytest.raises(AnsibleActionFail, match="no quorum") as refusal:
        run_step("move.await_start", {"preflight_plan": plan, "ansible_play_hosts": ["es1"]})
    assert ("eventstore.cluster.stop -e stop_cluster=orders" in str(refusal.value)) == is_told


def test_nothing_moves_if_a_host_has_dropped_out() -> None:
    with pytest.raises(AnsibleActionFail, match="es2 could not be checked"):
        run_step("move.require_hosts", {"ansible_play_hosts": ["es1"], "ansible_play_hosts_all": ["es1", "es2"]})


def test_a_move_that_another_run_has_done_leaves_the_services_alone(tmp_path: Path) -> None:
    Database(tmp_path / "old").write(1500)
    config, options = tmp_path / "database.yaml", {"Db": f"{tmp_path}/new"}
    config.write_text(f"Db: {tmp_path}/old\n")
    task = {"nodes": [{"config": str(config), "options": options, "environment": {}}], "files": [], "version": "3.4.0"}
    assert move(task)["changed"]
    config.write_text(f"Db: {tmp_path}/new\n")
    with mock.patch.object(service_calls, "bring") as bring:
        for name in ("revive", "stop"):
            with pytest.raises(AnsibleActionFail, match="another run has moved the data"):
                run(name, task)
        assert run("start_after_failure", task)["skipped"]
    bring.assert_not_called()
