# SPDX-License-Identifier: GPL-3.0-or-later
"""Which deployed files, addresses and versions replace those of the inventory when nodes are stopped or started."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.following import (
    follow_addresses,
    follow_record,
    is_half_upgraded,
)
from tests.unit.module_utils.deploy.deployed.test_changes import (
    MODERN,
    MOVED,
    OLD,
    OTHER_PORT,
    UNREADABLE,
    look_with,
    plan_with,
)


@pytest.mark.parametrize("node", [{**MOVED, **OTHER_PORT, "is_ours": False}, UNREADABLE])
def test_neither_the_node_of_another_cluster_nor_an_unreadable_one_is_followed(node: t.Any) -> None:
    assert follow_record(plan_with(), look_with(node), "stop") == plan_with()


def test_the_deployed_index_and_log_are_used() -> None:
    looks = look_with({"index": "/fast", "options": {"Index": "/fast"}, "log": None})
    (node,) = follow_record(plan_with(), looks, "start")["hosts"]["es1"]["nodes"]
    assert (node["options"]["Index"], node["log"]) == ("/fast", "/var/log/kurrentdb")
    (node,) = follow_record(plan_with(nodes=[node]), look_with({"log": "/old"}), "start")["hosts"]["es1"]["nodes"]
    assert ("Index" in node["options"], node["log"]) == (False, "/old")


def test_a_manager_that_is_not_deployed_keeps_its_planned_file() -> None:
    plan, looks = plan_with(OLD), look_with(MOVED, version=OLD)
    looks["es1"]["deployed"]["managers"] = []
    manager = follow_record(plan, looks, "start")["hosts"]["es1"]["manager"]
    assert (manager["config"], manager["directories"][0]) == (plan["hosts"]["es1"]["manager"]["config"], "/old")


def test_a_node_is_asked_at_its_deployed_address_under_the_planned_name_of_its_certificate() -> None:
    plan = plan_with()
    plan["endpoints"] = [{**plan["endpoints"][0], "server_name": "es1.example"}]
    followed = follow_addresses(plan, look_with({**MOVED, **OTHER_PORT}))
    (endpoint,) = followed["cluster"]["endpoints"]
    assert (endpoint["address"], endpoint["server_name"]) == ("10.0.0.1:2213", "es1.example")
    assert followed["hosts"] == plan["hosts"]


@pytest.mark.parametrize(
    "versions", [[MODERN], [MODERN, None], [MODERN, "20.10.6"], ["24.10.4", "25.1.4"], ["24.10.4", "25.1.4", MODERN]]
)
def test_other_versions_than_those_of_a_rolling_upgrade_are_not_started_side_by_side(
    versions: list[str | None],
) -> None:
    assert not is_half_upgraded(plan_with(), look_with(*({"name": str(each), "version": each} for each in versions)))


def test_only_a_half_done_upgrade_changes_the_software_and_never_for_remove() -> None:
    plan, old = plan_with(), look_with({"version": "26.0.1"})
    half = look_with({}, {"name": "other", "version": "26.0.1"})
    assert follow_record(plan, half, "start")["hosts"]["es1"]["software"]["home"].endswith("/26.0.1")
    assert follow_record(plan, half, "remove") == follow_record(plan, old, "start") == plan


def test_a_manager_is_stopped_by_its_deployed_file() -> None:
    looks = look_with(MOVED, version=OLD)
    record = looks["es1"]["deployed"]
    record["managers"] = [{**record["managers"][0], "config": "/old/manager.yaml", "log": "/old/log"}]
    manager = follow_record(plan_with(OLD), looks, "stop")["hosts"]["es1"]["manager"]
    assert (manager["config"], manager["directories"][-1]) == ("/old/manager.yaml", "/old/log")


def test_an_upgraded_machine_keeps_its_plan_in_a_half_done_upgrade() -> None:
    looks = {**look_with({}), "es2": look_with({"version": "26.0.1"})["es1"]}
    assert follow_record(plan_with(), looks, "start")["hosts"]["es1"] == plan_with()["hosts"]["es1"]
