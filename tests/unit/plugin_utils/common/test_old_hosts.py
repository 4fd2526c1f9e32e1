# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits of old hosts: their Python, and on Windows the commands of one WinRM shell."""

from __future__ import annotations

import subprocess
import sys
import typing as t
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import shell_look
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import foreign, script
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Action
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost
from tests.unit.plugin_utils.windows.scripted import Scripted, ran, rows


@pytest.mark.parametrize(
    ("version", "is_old"), [("2.7.6", True), ("3.8.10", True), ("3.9.0", False), ("3.12.1", False)]
)
def test_a_module_that_crashes_on_an_old_python_names_it(version: str, is_old: bool) -> None:
    action: t.Any = Action(
        MagicMock(delegate_to=None), MagicMock(), MagicMock(), MagicMock(), MagicMock(template=str), MagicMock()
    )
    action.variables = {"inventory_hostname": "old1", "ansible_python_interpreter": "/opt/python"}
    action.execute_module = MagicMock(return_value={"failed": True, "msg": "SyntaxError", "module_stderr": ""})
    action.run_command = MagicMock(return_value={"stdout": f"Welcome\r\nPython {version} /opt/python\r\n"})
    expected = f"old1: /opt/python is Python {version}, expected 3.9 or newer" if is_old else "SyntaxError"
    assert action.run_module()["msg"].startswith(expected)
    assert action.run_command.call_args.args[0].startswith("/opt/python ")


def test_the_shell_prints_the_version_and_the_path_of_a_python() -> None:
    output = subprocess.check_output(["/bin/sh", "-c", shell_look.build_python_query(sys.executable)], text=True)
    assert output.split() == ["Python", ".".join(map(str, sys.version_info[:3])), sys.executable]


def test_five_winrm_shells_stay_below_the_quota_of_their_user() -> None:
    action: t.Any = Scripted(ran("whoami.exe", again=True))
    closed_at = [0]
    action.connection.close = lambda: closed_at.append(action.starts)
    for _command in range(700):
        WindowsHost(action, "win1", is_dry_run=False).run("whoami.exe")
        assert 5 * (action.starts - closed_at[-1]) < 1500


def test_windows_variables_are_read_in_any_case() -> None:
    with Scripted(
        rows(script.query_registry(foreign.MACHINE_VARIABLES), ("EventStore_Db", "d:"), ("Path", "c:"))
    ) as host:
        assert host.read_registry(foreign.MACHINE_VARIABLES) == {"EVENTSTORE_DB": "d:", "Path": "c:"}
    of_service = foreign.read_variables({"Environment": "EVENTSTORE_DB=d:"}, {"AppEnvironment": "eventstore_db=e:"})
    assert of_service == {"EVENTSTORE_DB": "e:"}


@pytest.mark.parametrize("code", [-9, 137])
def test_a_module_that_was_killed_says_to_run_the_playbook_again(code: int) -> None:
    action: t.Any = Action(MagicMock(delegate_to=None), *(MagicMock() for _argument in range(5)))
    action.variables = {"inventory_hostname": "es1"}
    failure = {"failed": True, "msg": "Module result deserialization failed", "module_stderr": "", "rc": code}
    action.execute_module = MagicMock(return_value=failure)
    message = action.run_module()["msg"]
    assert message.startswith("es1: the task was killed on its host by SIGKILL")
    assert "Run the playbook again" in message
