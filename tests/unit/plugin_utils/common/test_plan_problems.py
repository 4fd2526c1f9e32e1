# SPDX-License-Identifier: GPL-3.0-or-later
"""A task that gets the key ``cluster`` of a plan says what is wrong with the inventory."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from ansible.utils.display import Display

from ansible_collections.eventstore.cluster.plugins.filter.es_plan import es_plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from tests.support.plugin_files import import_plugin

ROOT = Path(__file__).parents[4]
MODULES = ["es_gossip_facts", "es_service", "es_user", "es_master", "es_backup", "es_scavenge", "es_projection"]


@pytest.fixture
def warnings(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    said: list[str] = []
    monkeypatch.setattr(Display(), "warning", said.append)
    return said


def make_plan(count: int = 3, **of_first: object) -> t.Any:
    common = {"eventstore_version": "26.0.4", "eventstore_discovery": "seeds", "eventstore_tls": "insecure"}
    hostvars = {f"es{number}": {**common, "eventstore_int_ip": f"10.0.0.{number}"} for number in range(1, count + 1)}
    hostvars["es1"].update(of_first)
    return es_plan(list(hostvars), hostvars)


def run(module: str, plan: t.Any, written_in: str = "/project/play.yml") -> t.Any:
    """Run a task up to its own work, and return the arguments and the plan with which that would begin."""
    task = MagicMock(async_val=0, check_mode=False, args={"cluster": plan["cluster"]}, get_path=lambda: written_in)
    plugin = import_plugin("action", module)
    action = plugin.ActionModule(task, *(MagicMock() for _each in range(5)))
    action.act = lambda: {"arguments": task.args, "plan": action.plan}
    return action.run(task_vars={"inventory_hostname": "es1", "preflight_plan": plan})


@pytest.mark.parametrize("module", MODULES)
def test_a_plan_without_endpoints_fails_the_task_with_its_problems(module: str) -> None:
    with pytest.raises(TaskFailure, match=r"eventstore_node_port.*21l3") as failure:
        run(module, make_plan(eventstore_node_port="21l3"))
    assert failure.value.result["codes"] == ["wrong-value"]


def test_the_advice_for_two_clusters_fits_a_play_that_calls_the_filter() -> None:
    with pytest.raises(TaskFailure, match="Pass the hosts of one cluster to es_plan") as failure:
        run("es_gossip_facts", make_plan(eventstore_cluster_name="staging"))
    assert "eventstore_inventory_group" not in failure.value.text


@pytest.mark.parametrize("module", MODULES)
def test_a_plan_with_endpoints_still_works_and_warns(module: str, warnings: list[str]) -> None:
    result = run(module, make_plan(2))
    assert "even-cluster" in "".join(warnings)
    assert set(result["arguments"]["cluster"]) == {"name", "endpoints", "cluster_size", "tls"}
    assert result["plan"]["cluster"] == result["arguments"]["cluster"]


def test_the_playbooks_report_the_problems_themselves(warnings: list[str]) -> None:
    result = run("es_gossip_facts", make_plan(2), str(ROOT / "playbooks/status.yml"))
    assert "problems" not in result["arguments"]["cluster"]
    assert "even-cluster" not in "".join(warnings)


def test_the_cluster_of_a_plan_without_problems_has_no_further_key() -> None:
    assert set(make_plan()["cluster"]) == {"name", "endpoints", "cluster_size", "tls"}
