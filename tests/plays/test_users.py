# SPDX-License-Identifier: GPL-3.0-or-later
"""The first passwords of a cluster, as its operator sets them: with users.yml, after what status.yml says."""

from __future__ import annotations

from pathlib import Path

from tests.doubles.admin import Nodes
from tests.integration.admin.test_users import OTHER, SECRET, playbook

STATES = {"127.0.122.1": "Slave", "127.0.122.2": "Master", "127.0.122.3": "Slave"}


def test_the_playbook_replaces_the_default_passwords(tmp_path: Path) -> None:
    hosts = {f"node{number}": {"eventstore_int_ip": ip} for number, ip in enumerate(STATES, 1)}
    variables = {"eventstore_version": "3.4.0", "eventstore_cluster_mode": "nodes", "eventstore_discovery": "seeds"}
    first, more = {"eventstore_admin_password": SECRET}, {"eventstore_users": [{"name": "ops", "password": OTHER}]}

    def run(book: str, fails: bool = False, **given: object) -> str:
        group = {"hosts": hosts, "vars": {**variables, **given}}
        return playbook(tmp_path, f"playbooks/{book}.yml", fails=fails, eventstore=group)

    with Nodes(dict(STATES)) as nodes:
        assert "eventstore_admin_password" in run("users", fails=True)
        assert "default-password" in run("status", eventstore_admin_password="changeit")  # noqa: S106
        assert nodes.changes() == []
        assert "default-password" in run("status", fails=True)
        assert "ops: the password is still changeit" in run("users", fails=True, **first)
        assert "ops: password set" in run("users", **first, **more)
        assert "The users are as they should be" in run("users", **first, **more)
        told = run("status", **first, **more)
        group = {"stream": "orders", "group": "billing"}
        others = {"eventstore_users": [{"name": "ops", "password": SECRET}], "eventstore_subscriptions": [group]}
        said = run("definitions", **first, **others)
        assert "user ops: password set" in said
        assert "persistent subscription orders::billing: created" in said
    assert "default-password" not in told
    assert SECRET not in told + said
