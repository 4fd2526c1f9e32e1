# SPDX-License-Identifier: GPL-3.0-or-later
"""The tasks in which the roles call a public module."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import HostAction
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import named_tasks


def test_an_option_that_the_role_omits_keeps_its_module_default(monkeypatch: pytest.MonkeyPatch) -> None:
    defaults = {"enabled": False, "timeout": 5}
    task = MagicMock(action="eventstore.cluster.es_service", args={"timeout": 60}, module_defaults=[defaults])
    monkeypatch.setattr(named_tasks.ansible_internals, "find_task", lambda: task)
    monkeypatch.setattr(HostAction, "act", lambda action: {"arguments": action._task.args})
    monkeypatch.setattr(HostAction, "add_module_defaults", lambda _action, _name, given, _known: defaults | given)
    action = named_tasks.DeployingAction(task, *[MagicMock()] * 5)
    action.variables = {"__services_deploys": True}
    assert action.act()["arguments"] == {"enabled": False, "timeout": 60}
