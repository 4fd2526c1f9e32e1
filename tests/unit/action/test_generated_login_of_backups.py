# SPDX-License-Identifier: GPL-3.0-or-later
"""Up to 5.x, nothing regains the login of a restored database, so a backup must not outlive its password."""

from __future__ import annotations

import typing as t
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import Secrets
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import kept_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import new_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backup_export, certificates
from tests.doubles.steps import make_task

FILE = "/etc/eventstore/cluster.secrets"


def make_action(plugin: t.Any, version: str, **variables: str) -> t.Any:
    action = plugin.ActionModule(MagicMock(args={}, delegate_to=None), *[MagicMock()] * 5)
    given = {"eventstore_version": version, "eventstore_int_ip": "10.0.0.1"}
    action.variables = {**variables, "preflight_plan": plan({"es1": given}), "inventory_hostname": "es1"}
    action._templar.template = lambda value: value
    action.run_module = action.run_step = MagicMock(return_value={})
    return action


@pytest.mark.parametrize(
    ("version", "looked", "stays"),
    [
        ("5.0.11", {"stat": {"exists": True}}, True),
        ("5.0.11", {"failed": True}, True),
        ("5.0.11", {"stat": {"exists": False}}, False),
        ("24.10.4", {"stat": {"exists": True}}, False),
    ],
)
def test_the_login_stays_with_the_local_backups(
    version: str, looked: object, stays: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(certificates, "find_folder", MagicMock())
    monkeypatch.setattr(certificates, "has_key_for", MagicMock())
    made = plan({"es1": {"eventstore_version": version, "eventstore_int_ip": "10.0.0.1"}})
    task = make_task({"preflight_plan": made, "database_remove_data": "cluster1"})
    monkeypatch.setattr(task, "call", lambda *_given: {"kept": [FILE], "removable": []})
    monkeypatch.setattr(task, "run_step", lambda *_given: looked)
    result: t.Any = certificates.find_secrets(task)
    assert (FILE in result["kept"], FILE in result["msg"], result["removable"]) == (stays, stays, [])


def test_an_export_needs_the_password_in_the_inventory(monkeypatch: pytest.MonkeyPatch) -> None:
    known = kept_secrets.SecretsSurvey("cluster1", ["es1"], Secrets("admin", "generated").format())
    monkeypatch.setattr(kept_secrets, "survey", lambda _action: known)
    monkeypatch.setattr(new_secrets, "describe", lambda _action: ["To see the login"])

    def export(version: str, **variables: str) -> object:
        planned = plan({"es1": {"eventstore_version": version, "eventstore_int_ip": "10.0.0.1"}})
        task: t.Any = make_task(
            {**variables, "preflight_plan": planned, "export_path": "/copy", "ansible_play_hosts_all": ["es1"]}
        )
        task.call = MagicMock(return_value=[])
        return backup_export.write(task)

    with pytest.raises(TaskFailure, match="with backup_export, backups leave the hosts"):
        export("5.0.11")
    assert export("5.0.11", eventstore_admin_password="typed") == {"changed": True}  # noqa: S106
    assert export("24.10.4") == {"changed": True}
