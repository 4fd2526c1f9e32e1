# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that make the plan of a playbook or a role, or refuse the run before it connects to a host."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals, handed_plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import planning
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import patches
from tests.doubles.steps import run_step

HOSTS = ["es1", "es2", "es3"]
SECRET = "hunter2"  # noqa: S105 the word that must not get out


def describe(**given: object) -> dict[str, t.Any]:
    """Return the variables of a task. ``given`` are those of the inventory."""
    common = {"eventstore_version": "3.4.0", "eventstore_environment": {"TOKEN": SECRET}, **given}
    hostvars = {host: {**common, "eventstore_int_ip": f"10.0.0.{host[-1]}"} for host in HOSTS}
    plays = dict.fromkeys(("ansible_play_hosts", "ansible_play_hosts_all", "ansible_play_batch"), HOSTS)
    return {**hostvars["es1"], **plays, "hostvars": hostvars, "groups": {"eventstore": HOSTS, "all": HOSTS}}


def begin(playbook: str, variables: t.Any, **arguments: object) -> t.Any:
    given: t.Any = {"playbook": playbook, "group": "eventstore", "plans": True, **arguments}
    return run_step("planning.begin", variables, **given)


def take() -> t.Any:
    return handed_plan.take()


@pytest.fixture(autouse=True)
def _play(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ansible_internals, "list_host_patterns", lambda: ["eventstore"])


@pytest.mark.parametrize("playbook", ["rolling_restart", "rolling_upgrade", "patch", "stop", "scale", "apply"])
def test_no_playbook_stops_a_node_after_a_failed_host(playbook: str) -> None:
    with pytest.raises(TaskFailure, match="host-failed: es3"):
        begin(playbook, {**describe(), "ansible_play_hosts": HOSTS[:2]})


def test_a_failed_host_stops_no_start_and_can_be_declared_lost() -> None:
    assert begin("start", {**describe(), "ansible_play_hosts": HOSTS[:2]})["lost"] == []
    assert begin("replace", {**describe(lost="es3"), "ansible_play_hosts": HOSTS[:2]})["lost"] == ["es3"]


def test_the_plan_is_handed_over_and_not_returned() -> None:
    assert SECRET not in str(begin("site", describe()))
    assert (list(take()["hosts"]), SECRET in str(take())) == (HOSTS, True)


@pytest.mark.parametrize(
    ("playbook", "typed", "arguments", "lost", "probed"),
    [
        ("site", {}, {}, [], []),
        ("site", {"lost": "es3"}, {}, ["es3"], ["es3"]),  # to be refused
        ("restore", {}, {}, [], HOSTS),
        ("restore", {}, {"probes_later": True}, [], []),
        ("restore", {"lost": "es3"}, {"probes_later": True}, ["es3"], HOSTS),
        ("migrate", {"lost": "es3"}, {"lost": []}, [], []),
    ],
)
def test_hosts_are_probed_if_all_are_needed_or_some_are_lost(playbook, typed, arguments, lost, probed) -> None:
    result = begin(playbook, {**describe(), **typed}, **arguments)
    assert (result["lost"], result["probed"]) == (lost, probed)


@pytest.mark.parametrize(
    ("variables", "group", "code"),
    [
        (describe(), "other", "no-machines"),
        ({**describe(), "stop_wait": "soon"}, "eventstore", "option-invalid"),
        (describe(eventstore_version="new"), "eventstore", "eventstore_version"),
    ],
)
def test_a_run_with_a_problem_is_refused(variables: t.Any, group: str, code: str) -> None:
    with pytest.raises(TaskFailure, match=code):
        begin("rolling_restart", variables, group=group)


def test_status_takes_a_plan_with_problems_if_it_has_addresses() -> None:
    known = describe()
    known["groups"] = {"eventstore": HOSTS[:2]}
    assert run_step("planning.begin_status", known, group="eventstore")["hosts"] == HOSTS[:2]
    assert [problem["code"] for problem in take()["problems"]] == ["even-cluster"]
    with pytest.raises(TaskFailure, match="eventstore_version"):
        run_step("planning.begin_status", describe(eventstore_version="new"), group="eventstore")


def test_status_also_inspects_the_other_cluster_of_a_migration() -> None:
    known = describe(eventstore_migrate_from="old")
    known["hostvars"] |= {"old1": {}, "next1": {"eventstore_migrate_from": "eventstore"}, "web": {}}
    known["groups"]["old"], known["ansible_play_hosts"] = ["old1"], list(known["hostvars"])
    assert run_step("planning.begin_status", known, group="eventstore")["hosts"] == [*HOSTS, "old1", "next1"]


def test_no_node_is_stopped_for_patches_that_cannot_be_installed(monkeypatch: pytest.MonkeyPatch) -> None:
    begin("site", describe())
    monkeypatch.setattr(patches, "check_collection", lambda _machines: Problem("not-for-windows", "", ""))
    assert [each["code"] for each in planning.fit_to_playbook(take(), "patch", ["es1"])["problems"]] == [
        "not-for-windows"
    ]


@pytest.mark.parametrize(
    ("changes", "more", "is_needed"),
    [
        ({}, {}, False),
        ({}, {"preflight_with_leaving": True}, True),
        ({"hosts": {"other1": {}}}, {}, True),
        ({"deployed_for": "start"}, {}, True),
        ({"deployed_for": "start"}, {"preflight_playbook": "start"}, False),
    ],
)
def test_a_role_plans_unless_the_stored_plan_holds(changes: t.Any, more: t.Any, is_needed: bool) -> None:
    assert run_step("role_planning.plan", describe())["is_needed"]
    known = {**describe(), "preflight_plan": {**take(), **changes}, **more}
    assert run_step("role_planning.plan", known)["is_needed"] is is_needed
    assert run_step("role_planning.plan", known, anew=True)["is_needed"]


def test_a_role_plans_again_if_only_some_hosts_have_the_plan() -> None:
    run_step("role_planning.plan", known := describe())
    known["preflight_plan"] = known["hostvars"]["es1"]["preflight_plan"] = take()
    assert run_step("role_planning.plan", known)["is_needed"]


def test_a_role_refuses_other_hosts_and_a_plan_with_problems() -> None:
    with pytest.raises(TaskFailure, match="not-in-group"):
        run_step("role_planning.plan", {**describe(), "ansible_play_hosts_all": [*HOSTS, "web"]})
    with pytest.raises(TaskFailure, match="eventstore_version"):
        run_step("role_planning.plan", describe(eventstore_version="new"))
