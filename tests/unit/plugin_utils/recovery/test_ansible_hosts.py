# SPDX-License-Identifier: GPL-3.0-or-later
"""A step of a restore or a repair runs on the host that it is meant for, and its failure is never overlooked."""

from __future__ import annotations

from unittest import mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import ansible_hosts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.ansible_hosts import AnsibleHosts


@pytest.fixture
def action(monkeypatch: pytest.MonkeyPatch) -> mock.MagicMock:
    """An action on es1. Its ``visit`` records the logins to other hosts."""
    made = mock.MagicMock(target="es1")
    monkeypatch.setattr(ansible_hosts, "visit_host", made.visit)
    return made


def test_a_module_runs_on_the_named_host_without_its_unset_options(action: mock.MagicMock) -> None:
    action.run_module = lambda given: {"here": given, "invocation": given}
    action.visit.return_value.__enter__.return_value.run_module = lambda given: {"there": given}
    hosts, arguments = AnsibleHosts(action, "es_repair"), {"discard": False, "path": None}
    assert hosts.run("es1", "es_repair", arguments) == {"here": {"discard": False}}
    assert hosts.run("es2", "es_repair", arguments) == {"there": {"discard": False}}
    action.visit.assert_called_once_with(action, "es2")


@pytest.mark.parametrize("check", [False, True])
def test_another_module_goes_through_its_action_and_keeps_check_mode(action: mock.MagicMock, check: bool) -> None:
    action.run_step.return_value = {}
    AnsibleHosts(action, "es_repair").run("es1", "es_service", {"state": "stopped"}, check=check)
    assert action.mock_calls == [mock.call.run_step("es_service", {"state": "stopped"}, check=check)]


@pytest.mark.parametrize(("host", "module", "check"), [("es1", "es_repair", True), ("es2", "es_service", False)])
def test_nothing_runs_for_real_or_here_instead(action: mock.MagicMock, host: str, module: str, check: bool) -> None:
    with pytest.raises(ValueError, match="cannot run"):
        AnsibleHosts(action, "es_repair").run(host, module, {}, check=check)
    assert action.mock_calls == []


@pytest.mark.parametrize(("host", "key"), [("es1", "failed"), ("es1", "unreachable"), ("es2", "changed")])
def test_a_failed_module_or_login_ends_the_work(action: mock.MagicMock, host: str, key: str) -> None:
    action.run_module.return_value = {key: True, "msg": "reason of es1"}
    action.visit.side_effect = AnsibleConnectionFailure("reason of es2")
    with pytest.raises(ModuleFailed, match=f"reason of {host}"):
        AnsibleHosts(action, "es_repair").run(host, "es_repair", {})


def test_the_operator_sees_the_lines_of_the_coordinator(action: mock.MagicMock) -> None:
    with mock.patch.object(ansible_hosts.terminal, "show") as show:
        AnsibleHosts(action).show("Dropped: 3 events")
    show.assert_called_once_with("Dropped: 3 events")
