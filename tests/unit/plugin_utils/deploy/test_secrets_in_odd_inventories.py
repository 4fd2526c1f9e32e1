# SPDX-License-Identifier: GPL-3.0-or-later
"""Generated secrets in inventories that are not the usual one."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import admin_login, kept_authority, kept_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import first_passwords, new_secrets
from tests.unit.plugin_utils.deploy.test_first_passwords import make_action


@pytest.fixture(autouse=True)
def known(monkeypatch: pytest.MonkeyPatch) -> kept_secrets.SecretsSurvey:
    """Replace the hosts' files and the memory of the run."""
    made = kept_secrets.SecretsSurvey("cluster1", [])
    monkeypatch.setattr(kept_secrets, "survey", lambda _action: made)
    monkeypatch.setattr(kept_secrets, "remember", lambda _action, secrets: setattr(made, "text", secrets.format()))
    monkeypatch.setattr(kept_authority, "find_own_folder", lambda *_given: None)
    return made


@pytest.mark.parametrize(("host", "is_voter"), [("es1", True), ("es4", False)])
def test_a_windows_service_gets_no_first_passwords_and_may_be_the_first_leader(host: str, is_voter: bool) -> None:
    action = make_action(password="")
    action.host, action.plan["hosts"][host]["platform"] = host, "windows"
    new_secrets.generate(action, starts=True)
    assert admin_login.build_environment(action, "26.1.0") == {}
    request = first_passwords.read_request(action)
    assert request
    assert request.login.is_kept
    assert (request.first["admin"] == "changeit") == is_voter


def test_the_listed_password_of_admin_is_the_login(known: t.Any) -> None:
    action = make_action(password="", variables={"eventstore_users": [{"name": "admin", "password": "listed"}]})
    new_secrets.generate(action, starts=True)
    assert action.login == admin_login.AdminLogin("admin", "listed")
    assert not known.secrets.password
    action.variables["eventstore_admin_password"] = "former"  # noqa: S105
    assert action.login == admin_login.AdminLogin("admin", "former")
