# SPDX-License-Identifier: GPL-3.0-or-later
"""This plugin of the soak notes each task that works on a machine, and pauses one or lets it fail.

The collection has no hook for tests, so the plugin wraps the action of each task; Ansible's workers inherit that.
SOAK_RUN names the folder of a run. The plugin reads gate.json there, and writes tasks.jsonl and reached.json.
"""

from __future__ import annotations

import fcntl
import json
import os
import time
import typing as t
from pathlib import Path

from ansible.executor.task_executor import TaskExecutor
from ansible.plugins.callback import CallbackBase

ON_THE_CONTROLLER = (
    "assert",
    "debug",
    "fail",
    "set_fact",
    "group_by",
    "add_host",
    "include_vars",
    "validate_argument_spec",
)


def reaches_gate(folder: Path, gate: dict[str, t.Any], task: dict[str, t.Any]) -> bool:
    """Count the task, and say whether it is the one that the gate waits for. Only one of a run is."""
    with (folder / "count").open("ab") as counter:
        fcntl.flock(counter, fcntl.LOCK_EX)
        os.write(counter.fileno(), b".")
        if gate["at"].isdigit():
            matches = os.fstat(counter.fileno()).st_size == int(gate["at"])
        else:
            matches = bool(gate["at"]) and gate["at"] in task["name"] and gate["on"] in ("", task["machine"])
        if not matches or (folder / "reached.json").exists():
            return False
        (folder / "reached.new").write_text(json.dumps(task))
        (folder / "reached.new").rename(folder / "reached.json")
        return True


def wrap(action: t.Any, machine: str) -> None:
    folder, run = Path(os.environ["SOAK_RUN"]), action.run
    gate = json.loads((folder / "gate.json").read_text())
    optional = bool(action._task.failed_when or action._task.ignore_errors or action._task.until)
    task = {"name": str(action._task.name), "machine": machine, "optional": optional}

    def run_at_gate(*arguments: t.Any, **keywords: t.Any) -> t.Any:
        if reaches_gate(folder, gate, task):
            if gate["fail"]:
                return {"failed": True, "changed": False, "msg": "the soak lets this task fail"}
            while not (folder / "go").exists():
                time.sleep(0.2)
        result = run(*arguments, **keywords)
        with (folder / "tasks.jsonl").open("a") as log:
            log.write(
                json.dumps({**task, "changed": bool(result.get("changed")) and not action._task.check_mode}) + "\n"
            )
        return result

    action.run = run_at_gate


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "soak_gate"

    def v2_playbook_on_start(self, _playbook: object) -> None:
        find_action = TaskExecutor._get_action_handler_with_module_context

        def find_and_wrap(executor: t.Any, *arguments: t.Any, **keywords: t.Any) -> t.Any:
            action, context = find_action(executor, *arguments, **keywords)
            if executor._task.action.rpartition(".")[2] not in ON_THE_CONTROLLER:
                wrap(action, executor._host.name)
            return action, context

        TaskExecutor._get_action_handler_with_module_context = find_and_wrap
