# SPDX-License-Identifier: GPL-3.0-or-later
"""Which fence a task keeps, and when a host of the old site may get it."""

from __future__ import annotations

import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import fence
from tests.unit.module_utils.deploy.fence.test_fence import make_fence

FENCE = make_fence(against={})
OUTSIDE = {"deployed": {"nodes": [{"is_ours": True}]}}
INSIDE = {"deployed": {"nodes": [{"is_ours": True}], "fence": FENCE}}
PROMOTING = {"preflight_playbook": "promote", "promotion_fence": {"fence": FENCE}}


def make_action(others: object, version: str = "26.1.0", platform: str = "linux", **variables: object) -> t.Any:
    """Return a task on es1. ``others``: what preflight has seen on the other hosts."""
    hosts = {host: {"platform": platform, "nodes": []} for host in ("es1", "es2", "es3")}
    plan = {"version": version, "cluster_name": "orders", "hosts": hosts}
    return SimpleNamespace(
        host="es1", plan=plan, variables=variables, preflight_results=others, resolve=lambda value: value
    )


def test_only_the_planned_hosts_whose_records_were_read_count() -> None:
    action = make_action({"es2": INSIDE, "es3": {"failed": True}, "stranger": INSIDE}, preflight_look=OUTSIDE)
    assert fence.collect_looks(action) == {"es1": OUTSIDE, "es2": INSIDE}


def test_the_fence_that_was_seen_applies_until_promote_decides_on_another() -> None:
    def find(playbook: str, decision: object) -> object:
        return fence.find_fence(make_action({"es2": INSIDE}, preflight_playbook=playbook, promotion_fence=decision))

    assert find("promote", None) == find("promote", {"skipped": True}) == find("site", {"fence": None}) == FENCE
    assert find("promote", {"fence": None}) is None
    assert fence.find_fence(make_action({}), {"es2": INSIDE}) == FENCE


def test_hosts_that_cannot_fail_over_are_not_asked_for_a_fence() -> None:
    old, windows = make_action({"es2": INSIDE}, version="5.0.11"), make_action({}, platform="windows")
    assert fence.find_fence(old) is None
    assert [fence.require_fence(action, check_mode=False) for action in (old, windows)] == [None, None]


@pytest.mark.parametrize(("check_mode", "owner"), [(True, ""), (False, "me")])
def test_promote_fences_an_old_node_that_it_holds_or_would_hold(
    monkeypatch: pytest.MonkeyPatch, check_mode: bool, owner: str
) -> None:
    monkeypatch.setattr(fence, "find_hold_owner", {"es1": owner}.get)
    action = make_action({})
    action.variables = {"preflight_look": OUTSIDE, **PROMOTING}
    assert fence.require_fence(action, check_mode=check_mode) == FENCE


@pytest.mark.parametrize(
    ("variables", "owner"),
    [
        ({"preflight_look": OUTSIDE}, "me"),
        ({"preflight_look": OUTSIDE, **PROMOTING}, ""),
        ({"preflight_look": INSIDE, **PROMOTING, "promotion_fence": {"fence": None}}, ""),
    ],
)
def test_no_other_node_crosses_the_fence_in_either_direction(
    monkeypatch: pytest.MonkeyPatch, variables: dict[str, t.Any], owner: str
) -> None:
    monkeypatch.setattr(fence, "find_hold_owner", {"es1": owner}.get)
    with pytest.raises(TaskFailure, match="outside-fence"):
        fence.require_fence(make_action({"es2": INSIDE}, **variables), check_mode=False)


def test_a_cluster_that_never_failed_over_gets_no_fence() -> None:
    assert fence.require_fence(make_action({"es2": OUTSIDE}, preflight_look=OUTSIDE), check_mode=False) is None


@pytest.mark.parametrize("failure", ["failed", "unreachable"])
def test_a_record_that_cannot_be_read_is_not_taken_for_no_fence(failure: str) -> None:
    action = make_action({})
    action.run_step = lambda *_step: {failure: True, "msg": "no answer"}
    with pytest.raises(TaskFailure, match="no answer"):
        fence.require_fence(action, check_mode=False)
