# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook site sets passwords only on a cluster that it creates."""

from __future__ import annotations

import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils import first_passwords
from tests.doubles.sites import FIRST, plan_sites


def ask(data: t.Any = (False, False, False), playbook: str = "site", password: str = "new", **given: t.Any) -> t.Any:  # noqa: S107
    hosts = {
        host: {"preflight_look": {"problems": [], "nodes": [{"name": "database", "has_data": has_data}]}}
        for host, has_data in zip(FIRST, data)
    }
    known = {"preflight_playbook": playbook, "ansible_facts": {}, "ansible_play_hosts_all": hosts, "hostvars": hosts}
    action: t.Any = SimpleNamespace(variables=known, plan=plan_sites(FIRST, **given), resolve=lambda value: value)
    return first_passwords.read_request(action, None, password)


def test_a_new_cluster_gets_the_password() -> None:
    assert {ask()["password"], ask((False, False))["password"]} == {"new"}


@pytest.mark.parametrize(
    "given",
    [
        {"data": (False, False, True)},
        {"data": (False, False, None)},
        {"data": (False,)},
        {"playbook": "scale"},
        {"password": ""},
        {"tls": "insecure"},
        {"database_options": {"AuthenticationType": "ldaps"}},
    ],
)
def test_any_other_cluster_keeps_its_passwords(given: t.Any) -> None:
    assert ask(**given) is None
