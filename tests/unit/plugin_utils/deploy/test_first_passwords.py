# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook site sets passwords only on a cluster that it creates."""

from __future__ import annotations

import typing as t
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleUndefinedVariable

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks.all_machines import (
    collect_preflight_results,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import first_passwords
from tests.doubles.sites import FIRST, plan_sites

EMPTY, FULL = (False, False, False), (True, True, True)


def make_action(
    data: t.Any = EMPTY, playbook: str = "site", marked: int = 0, node: t.Any = (), **given: t.Any
) -> t.Any:
    hosts: dict[str, t.Any] = {
        host: {"preflight_look": {"nodes": [{"name": "database", "has_data": has_data, **dict(node)}]}}
        for host, has_data in zip(FIRST, data)
    }
    for host in list(hosts)[:marked]:
        hosts[host]["preflight_look"]["first_passwords_marker"] = "/marker"
    known = {"preflight_playbook": playbook, "ansible_facts": {}, "ansible_play_hosts_all": hosts, "hostvars": hosts}
    known |= given.pop("variables", {})
    return SimpleNamespace(
        variables={**known, "eventstore_admin_password": given.pop("password", "new")},
        plan=plan_sites(FIRST, **given),
        host=next(iter(hosts)),
        preflight_results=collect_preflight_results(hosts, hosts),
        resolve=template,
        _templar=SimpleNamespace(template=template),
    )


def template(value: object) -> object:
    if "{{" in str(value):
        raise AnsibleUndefinedVariable("'vault_ops' is undefined")
    return value


def ask(**given: t.Any) -> t.Any:
    return first_passwords.read_request(make_action(**given))


def test_a_new_cluster_gets_the_password() -> None:
    assert ask() == ask(data=(False, False)) == ("new", [], True)


@pytest.mark.parametrize("state", [{}, {"data": FULL, "marked": 3}], ids=["new", "resumed"])
def test_without_the_vault_site_warns_and_sets_no_password(state: t.Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """Setting admin's password would end the first deployment, and leave the default password to ops."""
    calls = MagicMock()
    monkeypatch.setattr(first_passwords, "find_living_nodes", calls.find)
    monkeypatch.setattr(first_passwords, "accepts_default_password", lambda *_given: True)
    monkeypatch.setattr(first_passwords, "wait_until", calls.wait)
    monkeypatch.setattr(first_passwords, "Display", lambda: calls)
    action = make_action(variables={"eventstore_users": [{"name": "ops", "password": "{{ vault_ops }}"}]}, **state)
    action.load_trust, action.run_step = calls.trust, calls.run_step
    request = first_passwords.read_request(action)
    assert request
    assert first_passwords.set_passwords(action, request) is None
    calls.run_step.assert_not_called()
    assert "still accepts the password changeit" in calls.warning.call_args.args[0]


def test_an_interrupted_deployment_is_resumed() -> None:
    assert ask(data=(True, True, False), marked=2) == ("new", [], False)


def test_only_a_new_cluster_with_passwords_is_marked() -> None:
    assert "database.yaml.first-passwords" in str(first_passwords.plan_marker(make_action()))
    assert first_passwords.plan_marker(make_action((False, True, True))) is None
    outdated = first_passwords.plan_marker(make_action(marked=3, password=""))
    assert outdated == ("ansible.builtin.file", {"path": "/marker", "state": "absent"})


@pytest.mark.parametrize(
    "given",
    [
        {"data": (False, False, True)},
        {"data": (False, False, None)},
        {"data": (False,)},
        {"data": FULL, "marked": 1},
        {"data": FULL, "marked": 3, "node": {"history": "restore-1"}},
        {"data": FULL, "marked": 3, "node": {"is_exchanged": True}},
        {"playbook": "scale"},
        {"password": ""},
        {"variables": {"eventstore_first_passwords": False}},
        {"variables": {"eventstore_first_passwords": "no"}},
        {"tls": "insecure"},
        {"database_options": {"AuthenticationType": "ldaps", "Licensing": {"LicenseKey": "any"}}},
    ],
)
def test_any_other_cluster_keeps_its_passwords(given: t.Any) -> None:
    assert ask(**given) is None


def test_one_node_with_restored_data_or_external_users_keeps_the_passwords() -> None:
    restored, external = make_action(FULL, marked=3), make_action()
    restored.preflight_results["es2"]["nodes"][0]["history"] = "restore-1"
    external.plan["hosts"]["es2"]["nodes"][0]["options"]["AuthenticationType"] = "ldaps"
    assert first_passwords.read_request(restored) is None
    assert first_passwords.read_request(external) is None


def test_a_cluster_that_was_created_without_the_vault_is_marked_for_the_next_run() -> None:
    without: dict[str, t.Any] = {"password": "{{ vault_admin }}"}
    assert "first-passwords" in str(first_passwords.plan_marker(make_action(**without)))
    assert first_passwords.plan_marker(make_action(FULL, **without)) is None
    assert first_passwords.plan_marker(make_action(variables={"eventstore_first_passwords": False}, **without)) is None
