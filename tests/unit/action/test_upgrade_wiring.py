# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions about upgrades, projections and hooks get the right inputs, and reach what the playbooks print."""

from __future__ import annotations

import typing as t
from unittest.mock import MagicMock, Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action.internal import es_health, es_preflight, es_report
from ansible_collections.eventstore.cluster.plugins.filter import es_upgrade_check
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import health
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import is_release
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.last_version import (
    advise_on_other_version,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import check_empty_nodes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.command_line import CommandLine
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.limited_runs import spare_excluded_hosts
from tests.unit.module_utils.deploy.upgrade.test_upgrade_report import gossip, planned, text
from tests.unit.playbooks.yaml_tasks import ROOT, find, list_tasks, load

OLD, NEW = "23.10.0", "24.10.14"
PLAN = planned(eventstore_version=NEW, eventstore_tls="insecure", eventstore_discovery="seeds")


def see(leader: str = "node2", **more: object) -> Result:
    """Only node2 has the old version."""
    facts: Result = gossip(NEW, OLD, NEW, master={"name": f"{leader}/database"}, has_quorum=True)
    for member in facts["members"]:
        member.update(answers=True, in_sync=True)
    return facts | more


@pytest.mark.parametrize(("leader", "is_risky"), [("node1", True), ("node2", False)])
def test_status_names_the_ways_out_of_a_pause(monkeypatch: pytest.MonkeyPatch, leader: str, is_risky: bool) -> None:
    monkeypatch.setattr(es_report, "add_ways_back", lambda facts, *_hosts: facts["problems"])
    action, facts = MagicMock(plan=PLAN, read_looks=dict, _leaving_nodes=()), see(leader)
    es_report.ActionModule._add_status(action, {"wait": {"backups": False, "problems": [], "password": None}}, facts)
    (problem,) = facts["problems"]
    assert f"{OLD} on node2/database;" in problem["text"]
    assert f"upgrade_abandon={NEW}" in problem["hint"]
    assert (f"upgrade_accept={OLD}" in problem["hint"]) == is_risky


@pytest.fixture
def check_health(monkeypatch: pytest.MonkeyPatch) -> Mock:
    made = Mock(side_effect=lambda *_asked, **_how: health.Health())
    monkeypatch.setattr(es_health, "check_health", made)
    monkeypatch.setattr(es_health, "review_sites", lambda facts, *_hosts: facts)
    return made


def run_health(facts: Result, *, is_status: bool = False, check: bool = False, **given: object) -> t.Any:
    action: t.Any = object.__new__(es_health.ActionModule)
    action._task, action._templar = Mock(check_mode=check), Mock(template=lambda value: value)
    action.plan = PLAN
    action.variables = {
        "ansible_facts": {"es_gossip": facts},
        "hostvars": {host: {} for host in PLAN["hosts"]},
        **given,
    }
    return action.work({"user": "admin", "password": None, "enable": ["p"], "support": is_status})


@pytest.mark.parametrize("is_status", [False, True])
@pytest.mark.parametrize("changed", [False, True])
def test_only_a_start_excuses_a_stall_and_never_in_status(check_health: Mock, is_status: bool, changed: bool) -> None:
    given: Result = {
        "services_results": {"changed": changed},
        "status_watch": "20",
        "quorum_health": {"consuming": ["g"]},
    }
    result = run_health(see(), is_status=is_status, **given)
    assert check_health.call_args.kwargs["watch"] == (20, is_status, ["g"], changed and not is_status)
    assert ("CVE-2024-26133" in str(result["problems"])) == is_status  # of the old node, not of the inventory


@pytest.mark.parametrize(("has_quorum", "check", "names"), [(True, False, ["p"]), (False, False, []), (True, True, [])])
def test_projections_are_enabled_only_on_a_leader_with_quorum(
    check_health: Mock, has_quorum: bool, check: bool, names: list[str]
) -> None:
    run_health(see(has_quorum=has_quorum), check=check)
    _nodes, leader, _admin, _plan, enable, _versions = check_health.call_args.args
    assert (leader.name, enable) == ("node2/database", names)


def test_a_faulted_projection_makes_the_cluster_unhealthy(check_health: Mock) -> None:
    check_health.side_effect = [health.Health(problems=[Problem("projections-faulted", "p", "")], running=["q"])]
    result = run_health(see())
    assert (result["ansible_facts"]["es_gossip"]["healthy"], result["running"]) == (False, ["q"])


@pytest.mark.parametrize("after_start", [False, True])
def test_the_start_is_known_to_the_check_of_projections(monkeypatch: pytest.MonkeyPatch, after_start: bool) -> None:
    monkeypatch.setattr(health, "_check_projections", check := Mock())
    health.check_health([], Mock(), MagicMock(), PLAN, ["p"], {}, watch=health.Watch(20, after_start=after_start))
    assert (check.call_args.args[2:], check.call_args.kwargs) == ((["p"], 20), {"after_start": after_start})


@pytest.mark.usefixtures("check_health")
def test_the_dry_run_of_an_upgrade_checks_the_backlogs_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_health, "ClusterPoller", look := Mock())
    monkeypatch.setattr(es_health.Operator, "protect_subscriptions", lambda *asked: [f"waited {asked[-1]:g} s"])
    given: Result = {"upgrade_hop": {"to": NEW}, "upgrade_previous": {**PLAN, "endpoints": ["old"]}, "stop_wait": "40"}
    assert run_health(see(), check=True, **given)["warnings"] == ["waited 40 s"]
    run_health(see(), check=True, quorum_health={}, **given)
    run_health(see(), **given)
    look.assert_called_once_with(["old"], 3, None)


def test_the_check_of_a_host_mentions_its_unfinished_hooks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_preflight.unplanned_variables, "check_host", lambda _action: [])
    action = Mock(plan=PLAN, variables={"preflight_playbook": "site"}, is_on_windows=False)
    action.read_arguments.return_value = {"plan": PLAN["hosts"]["node1"], "certificates": False}
    action._inspect.return_value = {"problems": [], "notes": [], "hook_marker": "/marker"}
    action._complete_problems, action._warn_of_proxy = lambda result, _plan: result, lambda result: result
    assert "`rm /marker`" in str(es_preflight.ActionModule.run_on_posix(action)["notes"])


def test_the_plan_says_what_remains_to_be_done_about_a_fixed_defect() -> None:
    assert "Reset the passwords after the upgrade" in text(gossip(OLD, OLD, OLD), "23.10.8", PLAN)


def test_a_distant_version_is_planned_with_its_target() -> None:
    assert f"upgrade_plan -e upgrade_to={NEW}`" in str(advise_on_other_version("4.1.4", NEW)[1][0])


def test_a_leader_that_was_built_from_source_has_its_release() -> None:
    assert is_release(f"{NEW}-prerelease", NEW)
    assert not is_release(f"{NEW}-prerelease", "24.10.1")


@pytest.mark.parametrize("limit", ["", "node1"])
def test_the_limit_and_the_pause_reach_the_refusals(monkeypatch: pytest.MonkeyPatch, limit: str) -> None:
    monkeypatch.setattr(es_upgrade_check, "read_command_line", lambda: CommandLine(limit=limit))
    monkeypatch.setattr(es_upgrade_check.refusals, "check", check := Mock())
    es_upgrade_check.es_upgrade_check(Mock(), PLAN, ["node1"], {"node1": {}}, pause=True)
    asked = check.call_args.args[-1]
    assert (asked.is_limited, asked.pause, list(asked.typed)) == (bool(limit), True, ["upgrade_pause"])
    assert "pause=__upgrade_pause" in load(ROOT / "roles/upgrade/vars/main.yml")["__upgrade_check"]


def test_a_lost_host_outside_of_the_limit_may_still_be_given_up() -> None:
    problem = check_empty_nodes(["node1/a"], {"node2/a": True, "node3/a": None}, "cluster1")
    assert problem
    failure = ServiceError.of(problem).facts()
    assert spare_excluded_hosts(failure, {**PLAN, "lost": ["node3"]}, ["node1", "node2"]) == failure
    assert spare_excluded_hosts(failure, None, ["node1"]) == failure


def test_the_steps_are_registered_where_the_action_reads_them() -> None:
    steps = {"inspect": "inspected", "review": "reviewed", "turn": "turn"}
    for step, name in steps.items():
        file = "upgrade/restart" if step == "turn" else "upgrade/hop"
        assert find(file, f"es_upgrade step={step}").get("register") == f"upgrade_{name}"
    assert find("upgrade/hop", "es_cut registered=upgrade_inspected").get("register") == "upgrade_repository"


def test_the_marker_exists_from_before_the_first_hook_until_after_the_last() -> None:
    steps = ["es_hooks state=begun", "include_tasks services_file", "es_service", "set_fact is_restarted"]
    remaining = iter(list_tasks("services/turn"))
    for step in (*steps, "es_canary", "include_tasks services_file", "es_hooks state=finished"):
        assert any(task.matches(step) for task in remaining), step
