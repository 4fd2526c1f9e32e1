# SPDX-License-Identifier: GPL-3.0-or-later
"""The filters that leave hosts out of a playbook, or refuse it, before it begins."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.filter import es_plan_for
from ansible_collections.eventstore.cluster.plugins.filter.es_lost import es_lost
from ansible_collections.eventstore.cluster.plugins.filter.es_pending_changes import es_pending_changes
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from tests.unit.module_utils.deploy.deployed.test_changes import FORMER, look_with, plan_with
from tests.unit.module_utils.deploy.plan.test_lost import PLAN


def test_the_hosts_that_the_playbook_has_read_win_over_the_variable() -> None:
    hostvars = {host: {"lost": "es2"} for host in PLAN["hosts"]}
    assert es_lost(PLAN, hostvars, "start", [], list(hostvars), ["es3"])["lost"] == ["es3"]
    assert es_lost(PLAN, hostvars, "start", [], list(hostvars), [])["lost"] == []


def test_a_node_that_the_inventory_has_renamed_is_not_removed() -> None:
    problems = es_pending_changes(plan_with(), "remove", ["es1"], {"es1": {"preflight_look": look_with(FORMER)["es1"]}})
    assert [problem["code"] for problem in problems] == ["pending-change"]


def test_no_node_is_stopped_for_patches_that_cannot_be_installed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_plan_for.patches, "check_collection", lambda _machines: Problem("not-for-windows", "", ""))
    assert [problem["code"] for problem in es_plan_for.es_plan_for(PLAN, "patch", ["es1"])["problems"]] == [
        "not-for-windows"
    ]
