# SPDX-License-Identifier: GPL-3.0-or-later
"""Each check can prevent the next step of scale. No step is chosen from the state of a host that may have changed."""

from __future__ import annotations

import functools
import typing as t
from dataclasses import replace
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import OTHER_VERSION
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.next_step import Members, NextStep
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import scale_choice

NO = [Problem("no", "", "")]
OUTDATED = Problem(OTHER_VERSION, "", "").facts()
CONVERTS, STUCK = (SimpleNamespace(steps=steps, problem=problem) for steps, problem in ((["a"], None), ([], NO[0])))
STEP = NextStep("restart", "es2", ["scale"], Members([], 3), Members([], 3), hands_over=False)
ANSWERS = {
    "check_fence": [],
    "check_pending_changes": [],
    "check_secrets_stay": [],
    "holds.find_holds": [],
    "all_machines.check_all_machines": [],
    "last_verification.has_corrupt_log": False,
    "conversion.describe_nodes": [],
    "conversion.find_way": SimpleNamespace(steps=[], problem=None),
    "conversion.check_way": [],
    "conversion.describe_next_step": replace(STEP, way=["convert"]),
    "scaling.check_scaling": [],
    "scaling.list_outdated_machines": ["es1"],
    "scaling.plan_next_step": STEP,
}


def plan_step(lost: str = "", empty: str = "es3", leader: str = "es1", **answers: object) -> t.Any:
    """Plan for es1 and es2, which stay, and es3, with stand-ins. Also return the keyword arguments of each check."""
    hosts, asked = ["es1", "es2", "es3"], {}
    plan: t.Any = {"version": "24.10.14", "hosts": {host: {"leaving": host == "es3"} for host in hosts}}
    looks: t.Any = {
        host: {"nodes": [{"name": "database", "has_data": host != empty}], "problems": []} for host in hosts
    }

    def answer(name: str, usual: object, *_given: object, **how: object) -> object:
        asked[name] = how
        return answers.get(name, usual)

    with pytest.MonkeyPatch.context() as patch:
        for path, usual in ANSWERS.items():
            patch.setattr(f"{scale_choice.__name__}.{path}", functools.partial(answer, path.rpartition(".")[2], usual))
        gossip: t.Any = {"master": {"name": f"{leader}/database"} if leader else None}
        return scale_choice.choose(gossip, plan, looks, {}, scale_choice.Typed(lost.split(), "typed")), asked


@pytest.mark.parametrize(
    "answers",
    [
        {"check_fence": NO},
        {"check_scaling": NO},
        {"check_pending_changes": NO},
        {"check_secrets_stay": NO},
        {"find_way": CONVERTS, "find_holds": NO},
        {"find_way": STUCK, "check_way": NO},
        {"lost": "es3", "check_all_machines": [NO[0].facts()]},
        {"check_all_machines": [OUTDATED]},
    ],
)
def test_one_objection_prevents_the_step(answers: t.Any) -> None:
    with pytest.raises(TaskFailure) as raised:
        plan_step(**answers)
    assert len(raised.value.result["codes"]) == 1


def test_the_step_is_checked_with_what_the_operator_has_confirmed() -> None:
    for (step, asked), way, check in (
        (plan_step(), "scale", "check_scaling"),
        (plan_step(leader="", find_way=CONVERTS), "convert", "check_way"),
    ):
        assert (step.way, step.outdated, asked[check]["lost"], asked[check]["confirmed"]) == ([way], [], "", "typed")
        assert ("looks" in asked[check]) == (way == "scale")
        assert asked["check_all_machines"] == {"sizes_change": True}


def test_a_lost_node_can_be_removed_during_an_upgrade() -> None:
    assert plan_step("es3", check_all_machines=[OUTDATED])[0].outdated == ["es1"]


def test_a_corrupt_leader_matters_only_to_a_node_that_joins() -> None:
    assert plan_step(has_corrupt_log=True)[0].way == plan_step(empty="es2")[0].way == ["scale"]
    with pytest.raises(TaskFailure, match="es1/database"):
        plan_step(empty="es2", has_corrupt_log=True)


BEFORE: scale_choice.Processes = {f"{host}/database": host for host in ("es1", "es2", "es3")}


def look(*, running: bool, service: str = "es", **more: object) -> t.Any:
    deployed = {"nodes": [{"is_ours": True, "service": service}]}
    return {"nodes": [{"name": "database", "running": running}], "deployed": deployed, "problems": [], **more}


def list_stale(step: NextStep = STEP, looks: t.Any = None, **instances: str | None) -> list[str]:
    """Ask after a step of es1, es2 and es3, which es1 leads, and the new es4. An empty instance id is a silent node."""
    members = [
        {"name": f"{host}/database", "answers": instance != "", "instance_id": instance or None}
        for host, instance in {"es1": "es1", "es2": "es2", "es3": "es3", "es4": "", **instances}.items()
    ]
    gossip: t.Any = {"members": members, "master": {"host": "es1"}}
    seen = {host: look(running=True) for host in ("es1", "es2", "es3")} | {"es4": look(running=False, service="")}
    return scale_choice.list_stale(step, seen | (looks or {}), BEFORE, gossip)


def test_only_the_host_of_a_step_is_inspected_again() -> None:
    assert list_stale() == ["es2"]
    assert list_stale(replace(STEP, action="hand-over")) == []


def test_the_leader_is_inspected_while_a_node_has_yet_to_copy_its_log() -> None:
    assert list_stale(replace(STEP, joining=["es4"])) == ["es1", "es2"]
    assert list_stale(replace(STEP, action="start", host="es4", joining=["es4"])) == ["es4"]


def test_a_host_with_a_firewall_is_inspected_after_a_node_has_left() -> None:
    seen = look(running=True)
    seen["deployed"]["replication_port"] = {"connected": {"192.0.2.1:1112": ["192.0.2.2"]}}
    assert list_stale(replace(STEP, action="stop"), {"es1": seen}) == ["es1", "es2"]
    assert list_stale(STEP, {"es1": seen}) == ["es2"]


@pytest.mark.parametrize(
    ("host", "instance"), [("es3", "restarted"), ("es3", ""), ("es3", None), ("es4", "started"), ("es4", None)]
)
def test_a_node_that_is_another_process_now_is_inspected_again(host: str, instance: str | None) -> None:
    assert list_stale(STEP, None, **{host: instance}) == ["es2", host]


@pytest.mark.parametrize(
    "seen",
    [
        look(running=False),  # it can start at any time, and answers only once it has opened its database
        look(running=True),  # it has never answered
        look(running=False, service="", unreached_peers=[{"host": "es2"}]),
        look(running=False, service="", problems=[OUTDATED]),
        look(running=False, service="", hook_marker="/etc/unfinished-hooks"),
        {},
    ],
)
def test_a_host_for_which_gossip_cannot_vouch_is_inspected_again(seen: t.Any) -> None:
    assert list_stale(STEP, {"es4": seen}) == ["es2", "es4"]
