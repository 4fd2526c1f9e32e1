# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore that changes the version: its dry run, its files, and the commands that undo it."""

from __future__ import annotations

import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Playbook, read_remedy
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import all_machines
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import undo
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import other_logs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import restore_version
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.requirements import _require_stop
from tests.doubles.arguments import parse_command_line
from tests.doubles.steps import make_task
from tests.support.advice import Command, read_advice
from tests.unit.module_utils.recovery.restore.choice.test_undo import EARLIER, FIRST, Cluster
from tests.unit.plugin_utils.steps import test_restore_tasks

use_own_notes = test_restore_tasks.use_own_notes
OLD, NEW = "26.0.3", "26.1.0"
PLAN = plan({"es1": {"eventstore_int_ip": "10.0.0.1", "eventstore_version": OLD, "eventstore_tls": "insecure"}})


def list_calls(work: t.Any, last: str, *, typed: str = OLD, is_installed: bool = True) -> list[tuple[str, bool]]:
    calls = []

    def run_step(name: str, _arguments: object, *, check: bool = False) -> dict[str, bool]:
        calls.append((name, check))
        return {"changed": True}

    look = {"last_versions": {"es": last} if last else {}, "software_installed": is_installed}
    action = SimpleNamespace(variables={"preflight_look": look}, run_step=run_step)
    run = SimpleNamespace(cluster=PLAN, host="es1", request=SimpleNamespace(clone_of="", is_dry_run=False))
    work(action, run, typed)
    return calls


@pytest.mark.parametrize("last", [NEW, ""])
def test_the_configuration_is_tried_before_the_stop_and_written_before_the_start(last: str) -> None:
    assert list_calls(restore_version.install, last) == [("es_config", True)]
    assert list_calls(restore_version.install, last, is_installed=False) == [("es_step", False), ("es_config", True)]
    assert list_calls(restore_version.configure, last) == [("es_config", False)]


@pytest.mark.parametrize(("last", "typed"), [(OLD, OLD), (OLD, ""), ("", "")])
def test_a_restore_in_the_same_version_writes_no_configuration(last: str, typed: str) -> None:
    for work in (restore_version.install, restore_version.configure):
        assert list_calls(work, last, typed=typed) == []


@pytest.mark.parametrize("fails", [False, True])
def test_the_steps_of_a_restore_do_that_work(monkeypatch: pytest.MonkeyPatch, fails: bool) -> None:
    monkeypatch.setattr(restore_version, "build_config_entries", lambda _machine: [])
    answers = {"es_config": {"changed": True, "failed": fails, "msg": "unknown option"}}
    cluster = test_restore_tasks.Cluster(answers=answers, preflight_last_version="1")
    cluster.variables["preflight_look"] = {"last_versions": {"db": "2"}}
    if fails:
        with pytest.raises(ModuleFailed, match="unknown option"):
            cluster.run()
        assert cluster.done[-2:] == ["approve", "es_config"]
    else:
        assert "replace replace es_config started es_config started" in cluster.run()
        assert [cluster.results[step][0]["changed"] for step in ("try_stop", "start")] == [False, True]


def test_only_the_dry_run_passes_while_the_other_version_runs() -> None:
    gossip: t.Any = {"members": [{"name": "es1/database", "es_version": NEW}]}
    other = {"code": "log-deleted"}
    problems: t.Any = [*all_machines.check_running_versions(gossip, PLAN), other]
    task = make_task({"ansible_play_hosts_all": ["es1"], "preflight_plan": PLAN}, check=True)
    assert _require_stop(task, problems, gossip) == [other]
    assert "The real run needs all nodes to be stopped" in task.passed_on["warnings"][0]
    task._task.check_mode = False
    refusal, kept = _require_stop(task, problems, gossip)
    assert (refusal["code"], kept) == ("other-version", other)
    assert f"cluster.stop -e eventstore_version={NEW} -e stop_cluster=cluster1`, then the same" in refusal["hint"]
    typed = ["eventstore.cluster.restore", "-e", "backup_name=B"]
    assert [(each.playbook, each.arguments[-1]) for each in read_commands(refusal["hint"], typed)] == [
        ("restore", "--check"),
        ("stop", "stop_cluster=cluster1"),
        ("restore", "backup_name=B"),
    ]
    assert str(read_remedy(refusal["remedies"][0])) in refusal["hint"]


def read_commands(text: str, typed: list[str]) -> t.Sequence[Command]:
    (advice,) = read_advice(parse_command_line(typed).complete(text))
    return advice.commands


@pytest.mark.parametrize("is_dry_run", [False, True])
@pytest.mark.parametrize("lost", [[], ["es2"]])
def test_a_restore_with_a_limit_is_not_told_to_stop_the_nodes_that_it_needs(is_dry_run: bool, lost: list[str]) -> None:
    gossip: t.Any = {"members": [{"name": "es1/database", "es_version": NEW}]}
    problems = all_machines.check_running_versions(gossip, PLAN)
    planned = {**PLAN, "hosts": {"es1": {}, "es2": {}}, "lost": lost}
    task = make_task({"ansible_play_hosts_all": ["es1"], "preflight_plan": planned}, check=is_dry_run)
    is_unchanged = _require_stop(task, problems, gossip) == problems
    assert is_unchanged is not bool(lost)


def list_versions(text: str) -> list[tuple[str, str, bool]]:
    (advice,) = read_advice(text)
    return [
        (each.playbook, each.arguments[1].partition("=")[2], "--check" in each.arguments) for each in advice.commands
    ]


BACK_UP = [("restore", NEW, True), ("stop", OLD, False), ("restore", NEW, False)]


def test_the_undo_returns_to_the_version_of_the_old_log(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path)
    cluster.set_aside("es1", FIRST, history=EARLIER)
    (line,) = undo.format_undo(cluster.find_undo(), "orders", [], OLD)
    assert list_versions(line) == BACK_UP
    assert f"-e preflight_last_version={NEW} -e restore_until={FIRST}" in line
    (line,) = undo.format_undo(cluster.find_undo(), "orders", [], NEW)
    assert list_versions(line) == [("restore", FIRST, False)]


def test_a_later_log_of_the_repository_is_restored_in_its_version() -> None:
    def build(source: dict[str, str]) -> Playbook:
        return undo.build_restore(source, "orders")

    other = other_logs.OtherLog(name="log", until="noon", event="", has_all=True, is_given_up=False, version=NEW)
    assert list_versions(other_logs.format_line(other, build, "events", OLD)) == BACK_UP


def test_the_new_configuration_keeps_the_fence_of_a_promotion() -> None:
    given = {"eventstore_int_ip": "10.0.0.1", "eventstore_version": OLD, "eventstore_certificates": "certificates"}
    look = {"last_versions": {"es": NEW}, "deployed": {"fence": {"name": "site-b"}}}
    action: t.Any = SimpleNamespace(variables={"preflight_look": look}, run_step=lambda _name, given, **_how: given)
    run: t.Any = SimpleNamespace(cluster=plan({"es1": given}), host="es1", request=SimpleNamespace(clone_of=""))
    (written,) = restore_version.configure(action, run, OLD)
    assert written["files"][0]["options"].get("CertificateReservedNodeCommonName") == "site-b"


@pytest.mark.parametrize(
    ("runs", "check", "expected"),
    [(False, False, ["es_service", "es_config"]), (False, True, ["es_service"]), (True, False, [])],
)
def test_a_manager_replaces_the_service_of_a_stopped_node(runs: bool, check: bool, expected: list[str]) -> None:
    node = {"service": "es-cluster1-database", "config": "/etc/database.yaml", "running": runs, "is_ours": True}
    look = {"last_versions": {"es": NEW}, "deployed": {"nodes": [node], "managers": []}}
    action: t.Any = SimpleNamespace(variables={"preflight_look": look}, run_step=Mock(return_value={}))
    old = plan({"es1": {"eventstore_int_ip": "10.0.0.1", "eventstore_version": "5.0.11"}})
    run: t.Any = SimpleNamespace(cluster=old, host="es1", request=SimpleNamespace(clone_of=""))
    run.request.is_dry_run = False
    restore_version.replace_services(action, run, "5.0.11", {}, check=check)
    calls = action.run_step.call_args_list
    assert [(call.args[0], call.kwargs["check"]) for call in calls] == [(name, check) for name in expected]
    run.request.is_dry_run = check
    restore_version.install(action, run, "5.0.11")
    action.run_step.assert_any_call("es_step", {"run": "deploy.install_software"})  # with the manager


@pytest.mark.parametrize(("other", "removed"), [({}, ["es"]), ({"running": True}, ["es"]), ({"is_ours": False}, [])])
def test_a_version_without_managers_removes_its_own(other: dict[str, bool], removed: list[str]) -> None:
    manager = {"service": "es", "config": "/etc/manager.yaml", "version": "5.0.11", "running": False, "is_ours": True}
    look = {"last_versions": {"es": "5.0.11"}, "deployed": {"nodes": [], "managers": [manager | other]}}
    action: t.Any = SimpleNamespace(variables={"preflight_look": look}, run_step=lambda _name, given, **_how: given)
    new = plan({"es1": {"eventstore_int_ip": "10.0.0.1", "eventstore_version": NEW}})
    run: t.Any = SimpleNamespace(cluster=new, host="es1", request=SimpleNamespace(clone_of=""))
    calls = restore_version.replace_services(action, run, NEW, {}, check=False)
    assert [call["name"] for call in calls if call.get("state") == "absent"] == removed
    assert "files" in calls[-1]
    assert restore_version.runs_former_manager(action, run, NEW) == ("running" in other)


def test_the_files_are_written_if_an_interrupted_run_has_removed_the_manager() -> None:
    node = {"service": "", "running": False, "is_ours": True}
    look = {"last_versions": {}, "deployed": {"nodes": [node], "managers": []}}
    action: t.Any = SimpleNamespace(variables={"preflight_look": look}, run_step=lambda _name, given, **_how: given)
    new = plan({"es1": {"eventstore_int_ip": "10.0.0.1", "eventstore_version": NEW}})
    run: t.Any = SimpleNamespace(cluster=new, host="es1", request=SimpleNamespace(clone_of=""))
    (written,) = restore_version.replace_services(action, run, NEW, {}, check=False)
    assert (written["version"], len(written["files"])) == (NEW, 1)
