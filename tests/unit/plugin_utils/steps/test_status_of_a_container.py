# SPDX-License-Identifier: GPL-3.0-or-later
"""A container whose port cannot be reached may be serving its clients, so its quorum is unknown."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import health
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import findings
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import health as health_steps
from tests.doubles import steps
from tests.doubles.gossip.answers import AWAY, FROZEN, REFUSED, judge, node


@pytest.mark.parametrize("answer", [REFUSED, FROZEN, AWAY])
@pytest.mark.parametrize(
    ("seen", "verdict"),
    [
        ([{"name": "database", "is_down": False}], "QUORUM UNKNOWN"),
        ([], "QUORUM UNKNOWN"),
        ([{"name": "database", "is_down": True}], "NO QUORUM"),
    ],
)
def test_only_its_host_can_tell_that_it_is_down(
    monkeypatch: pytest.MonkeyPatch, answer: t.Any, seen: list[t.Any], verdict: str
) -> None:
    monkeypatch.setattr(health_steps, "check_health", lambda *_asked, **_how: health.Health())
    monkeypatch.setattr(health_steps, "review_sites", lambda facts, *_hosts: facts)
    monkeypatch.setattr(health_steps, "_find_machine_problems", lambda *_asked: [])
    monkeypatch.setattr(findings, "recall_status", lambda _host: {"nodes": seen})
    hosts = {"db1": {"nodes": [{"name": "database", "role": "voting"}]}}
    plan = {"is_unmanaged": True, "endpoints": ["10.0.0.1:2113"], "tls": None, "hosts": hosts}
    known = {"hostvars": {"db1": {}}, "eventstore_admin_password": "secret"}
    task, asked = steps.make_task({"preflight_plan": plan, **known}), judge(node(1, answer), size=1)
    assert overview.format_quorum_verdict(health_steps.examine(task, asked, [], is_status=True)[0]) == verdict
