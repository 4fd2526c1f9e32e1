# SPDX-License-Identifier: GPL-3.0-or-later
"""Which fence a task keeps, and when a host of the old site may get it."""

from __future__ import annotations

import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals, host_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import fence
from tests.unit.module_utils.deploy.fence.test_fence import make_fence

FENCE = make_fence(against={})
OUTSIDE = {"deployed": {"nodes": [{"is_ours": True}]}}
INSIDE = {"deployed": {"nodes": [{"is_ours": True}], "fence": FENCE}}
PROMOTING, GIVING_UP = fence.Decision(FENCE, is_new=False), fence.Decision(None, is_new=False)


@pytest.fixture(autouse=True)
def _own_notes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))


def make_action(others: object, version: str = "26.1.0", platform: str = "linux", **variables: object) -> t.Any:
    """Return a task on es1. ``others``: what preflight has seen on the other hosts."""
    hosts = {host: {"platform": platform, "nodes": [], "config_dir": "/etc"} for host in ("es1", "es2", "es3")}
    plan = {"version": version, "cluster_name": "orders", "hosts": hosts}
    return SimpleNamespace(
        host="es1", plan=plan, variables=variables, preflight_results=others, resolve=lambda value: value
    )


def test_only_the_planned_hosts_whose_records_were_read_count() -> None:
    action = make_action({"es2": INSIDE, "es3": {"failed": True}, "stranger": INSIDE}, preflight_look=OUTSIDE)
    assert fence.collect_looks(action) == {"es1": OUTSIDE, "es2": INSIDE}


def test_the_fence_that_was_seen_applies_until_promote_decides_on_another(monkeypatch: pytest.MonkeyPatch) -> None:
    action = make_action({"es2": INSIDE})
    assert fence.find_fence(action) == FENCE
    notes.keep(fence.DECISION, GIVING_UP)
    assert fence.find_fence(action) is None
    monkeypatch.setattr(ansible_internals, "identify_play", lambda: "a later play")
    assert fence.find_fence(action) == FENCE
    assert fence.find_fence(make_action({}), {"es2": INSIDE}) == FENCE


def test_hosts_that_cannot_fail_over_are_not_asked_for_a_fence() -> None:
    old, windows = make_action({"es2": INSIDE}, version="5.0.11"), make_action({}, platform="windows")
    assert fence.find_fence(old) is None
    assert [fence.require_fence(action, is_dry_run=False) for action in (old, windows)] == [None, None]


@pytest.mark.parametrize(("is_dry_run", "owner"), [(True, ""), (False, "me")])
def test_promote_fences_an_old_node_that_it_holds_or_would_hold(
    monkeypatch: pytest.MonkeyPatch, is_dry_run: bool, owner: str
) -> None:
    monkeypatch.setattr(fence, "find_hold_owner", {"es1": owner}.get)
    notes.keep(fence.DECISION, PROMOTING)
    action = make_action({}, preflight_look=OUTSIDE)
    assert fence.require_fence(action, is_dry_run=is_dry_run) == FENCE


@pytest.mark.parametrize(
    ("look", "decision", "owner"), [(OUTSIDE, None, "me"), (OUTSIDE, PROMOTING, ""), (INSIDE, GIVING_UP, "")]
)
def test_no_other_node_crosses_the_fence_in_either_direction(
    monkeypatch: pytest.MonkeyPatch, look: object, decision: fence.Decision | None, owner: str
) -> None:
    if decision:
        notes.keep(fence.DECISION, decision)
    monkeypatch.setattr(fence, "find_hold_owner", {"es1": owner}.get)
    with pytest.raises(TaskFailure, match="outside-fence"):
        fence.require_fence(make_action({"es2": INSIDE}, preflight_look=look), is_dry_run=False)


def test_a_cluster_that_never_failed_over_gets_no_fence() -> None:
    assert fence.require_fence(make_action({"es2": OUTSIDE}, preflight_look=OUTSIDE), is_dry_run=False) is None


@pytest.mark.parametrize("failure", ["failed", "unreachable"])
def test_a_record_that_cannot_be_read_is_not_taken_for_no_fence(monkeypatch: pytest.MonkeyPatch, failure: str) -> None:
    action = make_action({})
    monkeypatch.setattr(host_calls, "call", Mock(side_effect=ModuleFailed({failure: True, "msg": "no answer"})))
    with pytest.raises(TaskFailure, match="no answer"):
        fence.require_fence(action, is_dry_run=False)
