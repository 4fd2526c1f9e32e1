# SPDX-License-Identifier: GPL-3.0-or-later
"""Each check can prevent the next step of scale. The checks and the planners are stand-ins."""

from __future__ import annotations

import functools
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.filter import es_steps
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import OTHER_VERSION

NO = [Problem("no", "", "")]
CONVERTS, STUCK = (SimpleNamespace(steps=steps, problem=problem) for steps, problem in ((["a"], None), ([], NO[0])))
ANSWERS = {
    "check_fence": [],
    "check_pending_changes": [],
    "holds.find_holds": [],
    "all_machines.check_all_machines": [],
    "last_verification.has_corrupt_log": False,
    "conversion.describe_nodes": [],
    "conversion.find_way": SimpleNamespace(steps=[], problem=None),
    "conversion.check_way": [],
    "conversion.describe_next_step": {"way": ["convert"]},
    "scaling.check_scaling": [],
    "scaling.list_outdated_machines": ["es1"],
    "scaling.plan_next_step": {"way": ["scale"]},
}


def plan_step(lost: str = "", empty: str = "es3", leader: str = "es1", **answers: object) -> t.Any:
    """Plan for es1 and es2, which stay, and es3. ``asked`` in the result has the keyword arguments of each check."""
    hosts, asked = ["es1", "es2", "es3"], {}
    plan = {"version": "24.10.14", "hosts": {host: {"leaving": host == "es3"} for host in hosts}}
    known = {
        host: {"preflight_look": {"nodes": [{"name": "database", "has_data": host != empty}], "problems": []}}
        for host in hosts
    }

    def answer(name: str, usual: object, *_given: object, **how: object) -> object:
        asked[name] = how
        return answers.get(name, usual)

    with pytest.MonkeyPatch.context() as patch:
        for path, usual in ANSWERS.items():
            patch.setattr(f"{es_steps.__name__}.{path}", functools.partial(answer, path.rpartition(".")[2], usual))
        gossip = {"master": {"name": f"{leader}/database"} if leader else None}
        return es_steps.es_steps(gossip, plan, hosts, known, lost=lost, stop_cluster="typed") | {"asked": asked}


@pytest.mark.parametrize(
    "answers",
    [
        {"check_fence": NO},
        {"check_scaling": NO},
        {"check_pending_changes": NO},
        {"find_way": CONVERTS, "find_holds": NO},
        {"find_way": STUCK, "check_way": NO},
        {"lost": "es3", "check_all_machines": [{"code": "no"}]},
        {"check_all_machines": [{"code": OTHER_VERSION}]},
    ],
)
def test_one_objection_prevents_the_step(answers: t.Any) -> None:
    told = plan_step(**answers)
    assert (len(told["problems"]), told["way"]) == (1, [])


def test_the_step_is_checked_with_what_the_operator_has_confirmed() -> None:
    for told, way, check in (
        (plan_step(), "scale", "check_scaling"),
        (plan_step(leader="", find_way=CONVERTS), "convert", "check_way"),
    ):
        assert (told["way"], told["advice"], told["asked"][check]) == ([way], [], {"lost": "", "confirmed": "typed"})
        assert told["asked"]["check_all_machines"] == {"sizes_change": True}


def test_a_lost_node_can_be_removed_during_an_upgrade() -> None:
    assert "rolling_upgrade" in plan_step("es3", check_all_machines=[{"code": OTHER_VERSION}])["advice"][0]


def test_a_corrupt_leader_matters_only_to_a_node_that_joins() -> None:
    assert plan_step(has_corrupt_log=True)["way"] == plan_step(empty="es2")["way"] == ["scale"]
    assert "es1/database" in str(plan_step(empty="es2", has_corrupt_log=True)["problems"])
