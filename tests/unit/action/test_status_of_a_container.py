# SPDX-License-Identifier: GPL-3.0-or-later
"""A container whose port cannot be reached may be serving its clients, so its quorum is unknown."""

from __future__ import annotations

import typing as t
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action.internal import es_health
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import health
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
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
    monkeypatch.setattr(es_health, "check_health", lambda *_asked, **_how: health.Health())
    monkeypatch.setattr(es_health, "review_sites", lambda facts, *_hosts: facts)
    monkeypatch.setattr(es_health, "_find_machine_problems", lambda *_asked: [])
    monkeypatch.setattr(es_health.requested_version, "check_version_is_set", lambda *_asked: None)
    action: t.Any = object.__new__(es_health.ActionModule)
    action._task, action._templar = Mock(check_mode=False), Mock(template=lambda value: value)
    hosts = {"db1": {"nodes": [{"name": "database", "role": "voting"}]}}
    action.plan = {"is_unmanaged": True, "endpoints": ["10.0.0.1:2113"], "tls": None, "hosts": hosts}
    action.variables = {
        "ansible_facts": {"es_gossip": judge(node(1, answer), size=1)},
        "hostvars": {"db1": {"status_services": {"nodes": seen}}},
    }
    result = action.work({"user": "admin", "password": None, "enable": [], "support": True})
    assert overview.format_quorum_verdict(result["ansible_facts"]["es_gossip"]) == verdict
