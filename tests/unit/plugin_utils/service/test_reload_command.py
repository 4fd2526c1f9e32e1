# SPDX-License-Identifier: GPL-3.0-or-later
"""The command that a refused reload prints connects as the task did."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import peer_verdict
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import reloads


@pytest.mark.parametrize(("become", "flag"), [(True, " --become"), (None, "")])
def test_sudo_is_used_only_if_the_task_has_used_it(become: bool | None, flag: str) -> None:
    task = mock.MagicMock(become=become, delegate_to=None, throttle=0, args={})
    task.get_play.return_value.hosts = ["db"]
    roster = reloads.Roster.of(task, {"ansible_play_batch": ["es1"], "ansible_inventory_sources": ["hosts.yml"]}, "es1")
    assert f"`ansible --inventory=hosts.yml db{flag} -m " in peer_verdict.advise_to_reload("es", roster.ansible)


def test_the_command_has_a_fork_for_each_host() -> None:
    task = mock.MagicMock(become=None, delegate_to=None, throttle=0, args={})
    task.get_play.return_value.hosts = ["db"]
    variables = {"ansible_play_batch": ["es1"], "ansible_play_hosts": ["es1", "es2", "es3"], "ansible_forks": 1}
    assert reloads.Roster.of(task, variables, "es1").ansible == "ansible db --forks=3"
