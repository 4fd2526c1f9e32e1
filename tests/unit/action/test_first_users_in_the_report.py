# SPDX-License-Identifier: GPL-3.0-or-later
"""What the summary of the first site says about users."""

from __future__ import annotations

from unittest.mock import MagicMock, Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action.internal import es_report


@pytest.mark.parametrize("remembered", [[], ["ops"]])
def test_the_first_site_says_which_users_need_a_restart(monkeypatch: pytest.MonkeyPatch, remembered: list[str]) -> None:
    done = {"changes": ["ops: removed"], "default_passwords": [], "restart_required": remembered, "warnings": ["why"]}
    monkeypatch.setattr(es_report, "first_passwords", Mock(set_passwords=lambda *_given: done))
    action = MagicMock(_task=Mock(check_mode=False))
    action.run_step.return_value = {"ansible_facts": {"es_gossip": {"has_quorum": True, "problems": []}}}
    _answer, lines = es_report.ActionModule._await_cluster(action, {"until": "healthy"}, [])
    assert lines == ["Users and passwords set: ops", *["why"] * len(remembered)]
