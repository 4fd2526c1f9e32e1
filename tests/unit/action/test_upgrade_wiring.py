# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions about upgrades, projections and hooks get the right inputs, and reach what the playbooks print."""

from __future__ import annotations

import typing as t
from unittest import mock
from unittest.mock import MagicMock, Mock

import pytest
from ansible.errors import AnsibleUndefinedVariable
from ansible.utils.display import Display

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import health
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import is_release
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.last_version import (
    advise_on_other_version,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import check_empty_nodes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.limited_runs import spare_excluded_hosts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import health as health_steps
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import status
from tests.doubles import steps
from tests.unit.module_utils.deploy.upgrade.test_upgrade_report import gossip, planned, text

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
    monkeypatch.setattr(status, "add_ways_back", lambda facts, *_hosts: facts["problems"])
    monkeypatch.setattr(status, "_find_drift", lambda *_given: [])
    action, facts = MagicMock(plan=PLAN, read_looks=dict, variables={}), see(leader)
    status._add_problems(action, t.cast("t.Any", facts), [], [])
    (problem,) = facts["problems"]
    assert f"{OLD} on node2/database;" in problem["text"]
    assert f"upgrade_abandon={NEW}" in problem["hint"]
    assert (f"upgrade_accept={OLD}" in problem["hint"]) == is_risky


@pytest.fixture
def check_health(monkeypatch: pytest.MonkeyPatch) -> Mock:
    made = Mock(side_effect=lambda *_asked, **_how: health.Health())
    monkeypatch.setattr(health_steps, "check_health", made)
    monkeypatch.setattr(health_steps, "review_sites", lambda facts, *_hosts: facts)
    return made


def make_task(*, check: bool = False, **given: object) -> t.Any:
    known = {"hostvars": {host: {} for host in PLAN["hosts"]}, "ansible_play_batch": ["es1"], **given}
    return steps.make_task({"preflight_plan": PLAN, "eventstore_admin_password": "secret", **known}, check=check)


def run_health(facts: t.Any, *, is_status: bool = False, check: bool = False, **given: object) -> t.Any:
    return health_steps.examine(make_task(check=check, **given), facts, ["p"], is_status=is_status)


@pytest.mark.parametrize("is_status", [False, True])
@pytest.mark.parametrize("changed", [False, True])
def test_only_a_start_excuses_a_stall_and_never_in_status(check_health: Mock, is_status: bool, changed: bool) -> None:
    health_steps.remember(make_task(), health.Health(consuming=["g"]))
    result, _found = run_health(see(), is_status=is_status, services_results={"changed": changed}, status_watch="20")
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
    result, found = run_health(see())
    assert (result["healthy"], found.running) == (False, ["q"])


@pytest.mark.parametrize("sets_login", [False, True])
def test_a_refused_login_is_no_problem_if_the_play_sets_it_next(check_health: Mock, sets_login: bool) -> None:
    refusal = Problem("options-unknown", "the password is wrong", "")
    check_health.side_effect = [health.Health(problems=[refusal], refusal=refusal)]
    result, _found = health_steps.examine(make_task(), t.cast("t.Any", see()), [], sets_login=sets_login)
    assert ("is wrong" in str(result["problems"])) != sets_login


@pytest.mark.usefixtures("check_health")
def test_a_password_with_an_undefined_template_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Display(), "warning", warn := Mock())
    task = make_task(eventstore_admin_password="{{ vault_pasword }}")  # noqa: S106 -- a template
    task._templar.template = Mock(side_effect=AnsibleUndefinedVariable("'vault_pasword' is undefined"))
    with mock.patch.object(health_steps, "_read_watch_time"):
        health_steps.examine(task, t.cast("t.Any", see()), [])
    warn.assert_called_once_with("eventstore_admin_password counts as not set: 'vault_pasword' is undefined")


@pytest.mark.parametrize("after_start", [False, True])
def test_the_start_is_known_to_the_check_of_projections(monkeypatch: pytest.MonkeyPatch, after_start: bool) -> None:
    monkeypatch.setattr(health, "_check_projections", check := Mock())
    health.check_health([], Mock(), MagicMock(), PLAN, ["p"], {}, watch=health.Watch(20, after_start=after_start))
    assert (check.call_args.args[2:], check.call_args.kwargs) == ((["p"], 20), {"after_start": after_start})


def test_the_plan_says_what_remains_to_be_done_about_a_fixed_defect() -> None:
    assert "Reset the passwords after the upgrade" in text(gossip(OLD, OLD, OLD), "23.10.8", PLAN)


def test_a_distant_version_is_planned_with_its_target() -> None:
    assert f"upgrade_plan -e upgrade_to={NEW}`" in str(advise_on_other_version("4.1.4", NEW)[1][0])


def test_a_leader_that_was_built_from_source_has_its_release() -> None:
    assert is_release(f"{NEW}-prerelease", NEW)
    assert not is_release(f"{NEW}-prerelease", "24.10.1")


def test_a_lost_host_outside_of_the_limit_may_still_be_given_up() -> None:
    problem = check_empty_nodes(["node1/a"], {"node2/a": True, "node3/a": None}, "cluster1")
    assert problem
    failure = ServiceError.of(problem).facts()
    assert spare_excluded_hosts(failure, {**PLAN, "lost": ["node3"]}, ["node1", "node2"]) == failure
    assert spare_excluded_hosts(failure, None, ["node1"]) == failure
