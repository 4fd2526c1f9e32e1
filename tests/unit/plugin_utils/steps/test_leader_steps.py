# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook move_leader asks for, and when it has not got it."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import leader
from tests.doubles.steps import make_task

PLAN = {"cluster_name": "orders", "cluster": {"name": "orders"}}


@pytest.fixture(autouse=True)
def others(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    found = mock.Mock()
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(Task, "run_step", found.run_step)
    monkeypatch.setattr(leader, "show", found.show)
    return found


def move(others: mock.Mock, after: str, now: str, *, check: bool = False, **options: object) -> t.Any:
    """Move the leader away from es1, by a restart unless ``after`` is known. Return the last line."""
    others.run_step.return_value = {"before": "es1/a", "after": after, "restart": "" if after else "es1"}
    gossip = {"es_gossip": {"master": {"host": now, "name": f"{now}/a"} if now else None}}
    task = make_task({"preflight_plan": PLAN, "ansible_facts": gossip, **options}, check=check)
    leader.move(task)
    leader.conclude(task)
    return others.show.call_args.args[0]


def test_the_last_line_names_the_leader(others: mock.Mock) -> None:
    assert move(others, "es1/a", "es1") == "orders: es1/a stays the leader"
    assert move(others, "", "es1", check=True).endswith("would be the leader in place of es1/a (check mode)")
    assert move(others, "es3/a", "es3") == "orders: es3/a is the leader in place of es1/a"
    assert move(others, "", "es2", move_leader_to="es2", stop_wait="1m").startswith("orders: es2/a is the leader")
    assert others.run_step.call_args.args == ("es_master", {"cluster": PLAN["cluster"], "machine": "es2", "wait": 60})


@pytest.mark.parametrize(
    ("now", "wanted", "said"), [("es1", "", "es1 is leader"), ("es3", "es2", "es3 is leader"), ("", "", "No node")]
)
def test_a_restart_that_elects_another_node_than_wanted_fails(
    others: mock.Mock, now: str, wanted: str, said: str
) -> None:
    with pytest.raises(TaskFailure, match=said):
        move(others, "", now, move_leader_to=wanted)
