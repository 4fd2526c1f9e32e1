# SPDX-License-Identifier: GPL-3.0-or-later
"""5.x lists its projections only for a user, and has no TLS. Playbook status asks from the leader's own host."""

from __future__ import annotations

import json
import os
import typing as t
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import health, projections
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import Target
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
from ansible_collections.eventstore.cluster.plugins.module_utils.host import calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.admin_login import AdminLogin
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import health as health_steps
from tests.doubles import pages
from tests.doubles.gossip.server import Act, ScriptedCluster

WORKER = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0")[2:])  # two workers can run tests of this file at once
ADDRESS = f"127.{WORKER}.93.41:2113"
LEADER = Target(Endpoint.parse(ADDRESS), "host1/database", "host1")
FAULTED = {"projections": [{"name": "totals", "status": "Faulted", "stateReason": "a typo"}]}


def call_here(host: str, function: t.Any, *arguments: object, **keywords: object) -> object:
    assert host == LEADER.host
    return calls.unpack(host, function, calls.serve(calls.pack(function, arguments, keywords)))


@pytest.mark.parametrize(
    ("password", "platform", "seen", "said"),
    [
        ("right", "linux", [{}], "projections-faulted: totals is Faulted"),
        ("wrong", "linux", [{}], "projections (the leader refuses eventstore_admin_password)"),
        ("", "linux", [{}], "projections (set eventstore_admin_password)"),
        ("right", "windows", [{}], "projections (on Windows"),
        ("right", "linux", [], "projections (the leader is asked from its host host1"),
    ],
)
def test_a_faulted_projection_is_named_or_not_checked(
    monkeypatch: pytest.MonkeyPatch, password: str, platform: str, seen: list[object], said: str
) -> None:
    monkeypatch.setattr(projections, "CONFIRM_S", 0.0)
    action = MagicMock(call_on=call_here, is_dry_run=False, login=AdminLogin("admin", password))
    action.plan = {"hosts": {"host1": {"platform": platform, "nodes": []}}}
    action.read_looks.return_value = {"host1": {"nodes": seen}}

    def ask(leader: Target) -> health.Health:
        return health_steps._ask_own_host(action, [], health.Watch(0.0, all_groups=True), leader)

    with ScriptedCluster({"admin": "right"}) as cluster:
        cluster.answer(ADDRESS, "/info", Act(b'{"state": "master", "projectionsMode": "All"}'))
        cluster.answer(ADDRESS, "/projections/any", Act(json.dumps(FAULTED).encode(), needs_user=True))
        found = health.check_health(
            [LEADER], LEADER, Admin(None), action.plan, [], {ADDRESS: "5.0.11"}, ask_own_host=ask
        )
    plan = pages.plan("host1", "host2", "host3")
    lines = overview.format_cluster_table(found.added_to(pages.healthy()), plan, is_status=True)
    text = "\n".join(line.text for line in lines)
    assert said in text
    assert "persistent subscriptions" in text.partition("Not checked: ")[2]


@pytest.mark.parametrize(
    ("password", "enable", "commands", "unchecked"),
    [
        ("right", ["*"], 1, ""),
        ("", ["*"], 0, "Whether projections can be enabled: set eventstore_admin_password"),
        ("right", ["totals"], 0, ""),  # after a restart, which reports the fault with the command of status
    ],
)
def test_a_leader_that_lists_projections_for_anyone_enables_them_only_for_a_user(
    monkeypatch: pytest.MonkeyPatch, password: str, enable: list[str], commands: int, unchecked: str
) -> None:
    monkeypatch.setattr(projections, "CONFIRM_S", 0.0)
    action = MagicMock(call_on=call_here, is_dry_run=False, login=AdminLogin("admin", password))
    action.plan = {"hosts": {"host1": {"platform": "linux", "nodes": []}}}
    action.read_looks.return_value = {"host1": {"nodes": [{}]}}
    listed, accepted = dict(FAULTED), []

    def ask(leader: Target) -> health.Health:
        return health_steps._ask_own_host(action, enable, health.Watch(0.0, all_groups=True), leader)

    def accept() -> bytes:
        accepted.append("enable")
        listed["projections"] = [{"name": "totals", "status": "Running"}]
        return b"{}"

    with ScriptedCluster({"admin": "right"}) as cluster:
        cluster.answer(ADDRESS, "/info", Act(b'{"state": "master", "projectionsMode": "All"}'))
        cluster.answer(ADDRESS, "/projections/any", Act(lambda: json.dumps(listed).encode()))
        cluster.answer(ADDRESS, "/projection/totals/command/enable", Act(accept, needs_user=True))
        found = health.check_health(
            [LEADER], LEADER, Admin(None), action.plan, enable, {ADDRESS: "3.4.0"}, ask_own_host=ask
        )
    assert len(accepted) == commands
    assert [problem.code for problem in found.problems] == [
        "projections-enabled" if commands else "projections-faulted"
    ]
    assert "".join(found.unchecked[:-1]) == unchecked
