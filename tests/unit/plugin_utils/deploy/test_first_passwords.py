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
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import admin_login
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import first_passwords
from tests.doubles.sites import FIRST, plan_sites

LOGIN, DEFAULTS = admin_login.AdminLogin("admin", "new"), {"admin": "changeit", "ops": "changeit"}
EMPTY, FULL = (False, False, False), (True, True, True)


class Action(SimpleNamespace):
    @property
    def login(self) -> t.Any:
        return admin_login.find(t.cast("t.Any", self))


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
    return Action(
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
    assert ask() == ask(data=(False, False)) == (LOGIN, [], True, DEFAULTS)


@pytest.mark.parametrize("state", [{}, {"data": FULL, "marked": 3}], ids=["new", "resumed"])
def test_without_the_vault_site_fails_and_sets_no_password(state: t.Any) -> None:
    """Setting admin's password would end the first deployment, and leave the default password to ops."""
    calls = MagicMock()
    action = make_action(variables={"eventstore_users": [{"name": "ops", "password": "{{ vault_ops }}"}]}, **state)
    action.load_trust, action.run_step = calls.trust, calls.run_step
    request = first_passwords.read_request(action)
    assert request
    with pytest.raises(first_passwords.TaskFailure, match="still accepts the password changeit"):
        first_passwords.set_passwords(action, request)
    calls.run_step.assert_not_called()


def test_an_interrupted_deployment_is_resumed() -> None:
    assert ask(data=(True, True, False), marked=2) == (LOGIN, [], False, DEFAULTS)


def test_only_a_new_cluster_with_passwords_is_marked() -> None:
    assert "database.yaml.first-passwords" in str(first_passwords.plan_marker(make_action()))
    assert first_passwords.plan_marker(make_action((False, True, True))) is None
    outdated = first_passwords.plan_marker(make_action(marked=3, password="changeit"))  # noqa: S106
    assert outdated == first_passwords.File("/marker", None)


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
        {"data": FULL, "marked": 3, "password": "changeit"},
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


def complete(users: list[t.Any], user: str = "admin", password: str = "new", **first: str) -> dict[str, t.Any]:  # noqa: S107
    request = first_passwords.PasswordRequest(
        admin_login.AdminLogin(user, password), users, True, {**DEFAULTS, **first}
    )
    return {entry["name"]: entry.get("password") for entry in first_passwords.complete_users(users, request)}


def test_no_default_user_stays_open_and_admin_comes_last() -> None:
    found = complete([{"name": "admin"}, {"name": "shop", "password": "of-shop"}])
    assert (list(found), found["admin"], len(found["ops"])) == (["shop", "ops", "admin"], "new", 32)
    assert complete([{"name": "ops", "password": "of-ops"}])["ops"] == "of-ops"
    assert complete([{"name": "ops", "state": "absent"}])["ops"] is None
    assert complete([], admin="first", ops="first") == {"admin": "new"}
    assert complete([], password="changeit") == {"admin": "changeit"}  # noqa: S106
    found = complete([], user="ann")
    assert (found["ann"], len(found["admin"])) == ("new", 32)


@pytest.mark.parametrize(
    ("given", "users"),
    [
        ({}, ["admin", "ops"]),
        ({"variables": {"eventstore_users": [{"name": "ops", "password": "changeit"}]}}, ["admin"]),
        ({"password": "changeit"}, []),
    ],
)
def test_the_default_password_is_a_fault_unless_the_inventory_says_it(
    given: t.Any, users: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(first_passwords, "_Leader", lambda _action: SimpleNamespace(accepts=lambda *_login: True))
    assert first_passwords.list_open_users(make_action(FULL, **given)) == users
