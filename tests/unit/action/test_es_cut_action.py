# SPDX-License-Identifier: GPL-3.0-or-later
"""On Windows, what reads a log says that it is not offered, and a whole backup is still restored."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleActionFail
from ansible.plugins.shell import powershell, sh

from ansible_collections.eventstore.cluster.plugins.action import es_cut, es_inspect


def run(plugin: t.Any, *, windows: bool = True, **given: object) -> dict[str, t.Any]:
    task = MagicMock(action=plugin.__name__, async_val=0, args={"cluster": "orders", **given}, check_mode=False)
    connection = MagicMock(transport="winrm" if windows else "ssh", spec=["transport", "_shell", "has_native_async"])
    connection._shell = powershell.ShellModule() if windows else sh.ShellModule()
    context = MagicMock(check_mode=False, become=False)
    action = plugin.ActionModule(task, connection, context, MagicMock(), MagicMock(), MagicMock())
    action._load_name = task.action  # by the plugin loader; ansible-core before 2.19 needs it
    variables = {"inventory_hostname": "es1", "ansible_play_hosts": ["es1"], "hostvars": {"es1": {"before": {}}}}
    return dict(action.run(task_vars=variables))


def test_restore_until_and_inspect_are_refused_on_windows() -> None:
    with pytest.raises(AnsibleActionFail, match="es1: restore_until is not offered on Windows"):
        run(es_cut, step="survey", until="73418")
    with pytest.raises(AnsibleActionFail, match="es1: inspect is not offered on Windows"):
        run(es_inspect)


def test_the_restore_of_a_whole_backup_goes_on_without_a_count() -> None:
    assert run(es_cut, step="survey", backup="any") == {"changed": False}
    assert "not offered on Windows" in run(es_cut, step="choose", backup="any", registered="before")["lines"][0]


def test_an_export_replaces_no_file(tmp_path: Path) -> None:
    (tmp_path / "order-17.jsonl").write_text("earlier")
    with pytest.raises(AnsibleActionFail, match="exists"):
        run(es_inspect, windows=False, stream="order-17", export=str(tmp_path / "order-17.jsonl"))
