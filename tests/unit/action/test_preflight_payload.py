# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook site inspects and deploys a host with one packed module."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.action.es_preflight import ActionModule

MACHINE = "eventstore.cluster.es_machine"


@pytest.mark.parametrize(
    ("playbook", "results", "modules"),
    [
        ("site", [{"problems": []}], [MACHINE]),
        ("site", [{"failed": True}, {"python": {"is_old": True}}], [MACHINE, None]),
        ("stop", [{"problems": []}], [None]),
    ],
)
def test_es_preflight_itself_runs_only_where_needed(playbook: str, results: list[object], modules: list[str]) -> None:
    action = MagicMock(variables={"preflight_playbook": playbook})
    action.run_module.side_effect = results
    assert ActionModule._inspect(action, {}) == results[-1]
    assert [call.kwargs.get("module_name") for call in action.run_module.call_args_list] == modules
