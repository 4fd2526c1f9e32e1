# SPDX-License-Identifier: GPL-3.0-or-later
"""es_config on a Windows host: why a file is not written."""

from __future__ import annotations

import typing as t
from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleActionFail
from ansible.plugins.shell import powershell

from ansible_collections.eventstore.cluster.plugins.action import es_watchdog
from ansible_collections.eventstore.cluster.plugins.action.es_config import ActionModule
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import files
from tests.unit.plugin_utils.windows.scripted import Scripted, Step, content

PATH = "c:\\es\\database.yaml"


def refusal(*steps: Step, **arguments: t.Any) -> str:
    """What the task says of a file that is not written."""
    options = {"CertificatePassword": "hunter2"}
    given = {"path": PATH, "kind": "database", "version": "3.4.0", "options": options, **arguments}
    task = MagicMock(action="eventstore.cluster.es_config", async_val=0, check_mode=False, args=given)
    connection = MagicMock(transport="winrm", _shell=powershell.ShellModule())
    mocks = {name: MagicMock() for name in ("play_context", "loader", "templar", "shared_loader_obj")}
    action = ActionModule(task=task, connection=connection, **mocks)
    with Scripted(*steps) as host:
        action.run_on_windows = lambda: action.on_windows(host)  # type: ignore[method-assign]
        with pytest.raises(AnsibleActionFail) as refused:
            action.run(task_vars={"inventory_hostname": "win1"})
    return str(refused.value)


def test_an_option_that_does_not_exist_is_named_and_no_secret_is() -> None:
    said = refusal(content(PATH, "ClusterSise: hunter2\n"), exclusive=False)
    assert "ClusterSise" in said
    assert "hunter2" not in said


def test_a_watchdog_file_without_a_directory_is_refused_as_that_option() -> None:
    options = {"IntIp": "192.168.1.11", "WatchdogConfig": "watchdog.esconfig"}
    said = refusal(content(PATH, None), kind="manager", options=options)
    assert "WatchdogConfig: 'watchdog.esconfig' is not an absolute path" in said


def test_what_only_posix_knows_of_files_is_refused_as_such() -> None:
    assert "mode, owner: this has no effect on Windows" in refusal(mode="0644", owner="es")


def test_a_watchdog_file_is_written_by_the_same_action_although_it_has_no_options(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    replace = MagicMock(return_value={"changed": True})
    monkeypatch.setattr(es_watchdog.ActionModule.task, "run", replace)
    action = object.__new__(es_watchdog.ActionModule)
    action._task = MagicMock(args={"path": "c:\\es\\watchdog.esconfig", "nodes": []})
    with Scripted() as host:
        assert action.on_windows(host)["changed"]
    assert replace.call_args.args[1] is files
