# SPDX-License-Identifier: GPL-3.0-or-later
"""Which host compares its log with the repository for playbook status."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action.internal import es_cut

NEWEST = {"running": True, "history": "b@20261218T120000Z", "epoch": 500, "log_end": 900}


@pytest.mark.parametrize(
    "behind",
    [
        {"running": False, "history": "b@20261219T120000Z", "epoch": 600, "log_end": 999},
        {"history": "original", "epoch": 600, "log_end": 999},
        {"epoch": 400, "log_end": 999},
        {"log_end": 800},
    ],
)
def test_only_the_running_node_with_the_newest_log_is_compared(behind: dict[str, object]) -> None:
    nodes, results = {"es1": NEWEST | behind, "es2": NEWEST, "es3": NEWEST | behind}, []
    hostvars = {host: {"seen": {"nodes": [node]}} for host, node in nodes.items()}
    for host in nodes:
        action: t.Any = es_cut.ActionModule(*(mock.MagicMock() for _ in range(6)))
        action.variables = {"inventory_hostname": host, "ansible_play_hosts": list(nodes), "hostvars": hostvars}
        action.read_arguments = mock.Mock(
            return_value={"step": "check_protection", "until": None, "registered": "seen"}
        )
        action._check_protection = mock.Mock(return_value="compared")
        results.append(action.act())
    assert results == [{"changed": False}, "compared", {"changed": False}]
