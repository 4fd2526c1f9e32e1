# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of persistent subscriptions before the first stop of a play."""

from __future__ import annotations

import typing as t
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import backlogs
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backlogs as steps
from tests.doubles.steps import run_step
from tests.unit.action import test_admin_actions

cluster = test_admin_actions.cluster


@pytest.fixture(autouse=True)
def _ask_the_double(cluster: t.Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(steps, "ClusterPoller", lambda *_given: lambda: cluster.view)
    monkeypatch.setattr(Task, "load_trust", lambda _task, tls: tls)


def warn(step: str, version: str = "26.1.0", tls: object = None, **arguments: t.Any) -> list[str]:
    plan = {"version": version, "cluster": {"endpoints": ["127.0.0.1:9"], "cluster_size": 3, "tls": tls}}
    variables = {"preflight_plan": plan, "eventstore_admin_password": "inventory", "stop_wait": "40"}
    return list(run_step(f"backlogs.{step}", variables, **arguments).get("warnings", ()))


def test_backlogs_are_awaited_only_if_the_leader_is_about_to_stop(cluster: t.Any) -> None:
    assert warn("protect", stopping=["host2", "host1"]) == ["a backlog"]
    assert warn("protect", stopping=["host2"]) == []
    for master in (None, SimpleNamespace(target=None)):
        vars(cluster.view)["master"] = master
        assert warn("protect", stopping=["host1"]) == []


def test_a_group_that_would_skip_events_fails_the_step(cluster: t.Any) -> None:
    cluster.await_backlogs.side_effect = ServiceError("would skip events")
    with pytest.raises(TaskFailure, match="would skip events"):
        warn("protect", stopping=["host1"])


def test_backlogs_are_read_as_the_user_of_the_inventory(cluster: t.Any) -> None:
    warn("protect", tls={"ca": "ca.crt"}, stopping=["host1"])
    assert cluster.logins == [("admin", "inventory")]


def test_a_restore_is_warned_of_backlogs_and_never_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(backlogs, "warn_of_restore", Mock(side_effect=[["may skip"], GossipError("no answer")]))
    assert warn("warn_of_restore") == ["may skip"]
    assert "no answer" in warn("warn_of_restore")[0]


def test_a_restore_without_a_leader_says_that_backlogs_were_not_checked(
    cluster: t.Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    shown: list[str] = []
    monkeypatch.setattr(steps, "show", shown.append)
    vars(cluster.view)["master"] = None
    assert warn("warn_of_restore", version="5.0.11") == shown == []
    assert (warn("warn_of_restore"), len(shown)) == ([], 1)
