# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a step of a playbook in this process. Its calls to a host are packed and unpacked, and run here too."""

from __future__ import annotations

import typing as t
from unittest import mock

from ansible.plugins.shell import sh

from ansible_collections.eventstore.cluster.plugins.action import es_step
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.waits import Absence
from ansible_collections.eventstore.cluster.plugins.module_utils.host import calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import findings

Values = dict[str, t.Any]


def make_task(variables: t.Mapping[str, t.Any] | None = None, *, check: bool = False) -> es_step.ActionModule:
    """Return a task of the host es1, with which a test can call a step directly."""

    def execute(module_args: dict[str, str], **_how: object) -> Values:
        try:
            return calls.serve(module_args["call"])
        except EventStoreError as error:
            return {"failed": True, **error.facts()}

    task = mock.MagicMock(args={}, async_val=0, check_mode=check, delegate_to=None, module_defaults=[])
    task.run_once = False
    connection = mock.MagicMock(_shell=sh.ShellModule())
    templar = mock.MagicMock(template=lambda value, **_how: value)
    action = es_step.ActionModule(task, connection, mock.MagicMock(), mock.MagicMock(), templar, mock.MagicMock())
    action.variables = {"inventory_hostname": "es1", "hostvars": {}, **(variables or {})}
    vars(action)["_execute_module"] = execute
    return action


def run_step(
    name: str, variables: t.Mapping[str, t.Any] | None = None, *, check: bool = False, **arguments: object
) -> Values:
    """Run a step as Ansible does, and return the result of its task."""
    action = make_task(variables, check=check)
    action._task.args = {"run": name, **arguments}
    return action.run(task_vars=action.variables)


def note_absent(plan: t.Any, absent: t.Mapping[str, str]) -> None:
    """Leave the verdict that has these hosts down, hung or outside. The test needs its own notes."""
    findings.keep_verdict(plan, findings.Verdict(absent={host: Absence(why) for host, why in absent.items() if why}))
