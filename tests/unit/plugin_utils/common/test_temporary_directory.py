# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible's temporary directory on a host holds the arguments of modules, so it must end with the task."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure
from ansible.playbook.play_context import PlayContext
from ansible.plugins.loader import connection_loader

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals


class Nesting(ansible_internals.Base):
    """Transfers a file from an action that is ``depth`` levels below this one."""

    def run(self, tmp: str | None = None, task_vars: t.Any = None) -> dict[str, t.Any]:
        del tmp
        if task_vars["depth"]:
            return self.execute_action(self._task, {**task_vars, "depth": task_vars["depth"] - 1}, Nesting)
        path = self.put_file(__file__, "arguments")
        if task_vars.get("fails"):
            raise AnsibleActionFail("the step has failed")
        return {"may_remove": self._should_remove_tmp_path(path)}


def make_action(remote_tmp: Path, async_s: int = 0) -> Nesting:
    context = PlayContext()
    connection = connection_loader.get("local", context, None)
    connection._shell.set_options(direct={"remote_tmp": str(remote_tmp)})
    loader = MagicMock(get_basedir=lambda: str(remote_tmp))
    return Nesting(MagicMock(async_val=async_s), connection, context, loader, MagicMock(), MagicMock())


@pytest.mark.parametrize(("depth", "fails", "async_s"), [(1, False, 0), (2, False, 0), (2, True, 0), (0, True, 60)])
def test_it_is_removed_at_the_end_of_the_task(tmp_path: Path, depth: int, fails: bool, async_s: int) -> None:
    action = make_action(tmp_path, async_s)
    with contextlib.suppress(AnsibleActionFail):
        action.run(task_vars={"depth": depth, "fails": fails})
    assert len(list(tmp_path.glob("*/arguments"))) == 1
    action.cleanup()
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("async_s", [0, 60])
def test_only_a_step_that_outlives_the_task_may_remove_the_files_of_its_caller(tmp_path: Path, async_s: int) -> None:
    action = make_action(tmp_path, async_s)
    action.put_file(__file__, "archive")
    assert action.run(task_vars={"depth": 1})["may_remove"] == bool(async_s)


def test_a_warning_names_it_if_the_host_is_lost(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    action, display = make_action(tmp_path), MagicMock()
    action.run(task_vars={"depth": 1})
    monkeypatch.setattr(ansible_internals, "Display", lambda: display)
    monkeypatch.setattr(action.connection, "exec_command", MagicMock(side_effect=AnsibleConnectionFailure("no route")))
    action.cleanup()
    (left,) = tmp_path.iterdir()
    assert str(left) in display.warning.call_args.args[0]


def test_it_is_removed_after_a_task_with_two_steps(tmp_path: Path) -> None:
    action = make_action(tmp_path)
    for _step in range(2):
        action.run(task_vars={"depth": 1})
    action.cleanup()
    assert list(tmp_path.iterdir()) == []
