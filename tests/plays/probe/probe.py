# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps that only write a journal, so that a test can run the YAML of turns and long jobs without a cluster.

As a callback plugin, this file adds itself to the collection's steps. The working directory has the file ``journal``,
and the name of the leader's host in ``leader``.
"""

from __future__ import annotations

import sys
import typing as t
from pathlib import Path

from ansible.plugins.callback import CallbackBase

from ansible_collections.eventstore.cluster.plugins.plugin_utils import steps
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import job
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import schedule
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import turn

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import StepResult, Task

LEADER = Path("leader")


def do(task: Task, *, step: str) -> StepResult:
    """Write a line. The variable ``results`` maps lines to their results, and ``elections`` to the next leader."""
    line = f"{step} {task.host}"
    with open("journal", "a", encoding="utf-8") as journal:
        journal.write(f"{line}\n")
    if elected := task.variables.get("elections", {}).get(line):
        LEADER.write_text(elected)
    return dict(task.variables.get("results", {}).get(line, {}))


def decide(task: Task) -> StepResult:
    """Schedule the rows of the variable ``table``."""
    do(task, step="decide")
    return job.schedule(do, [job.JobTask(f"Step {row['step']}", **row) for row in task.variables["table"]])


def assign(task: Task) -> StepResult:
    """Give a turn to the hosts in the variable ``needing``."""
    schedule.assign(task, task.host, schedule.Turn("", is_needed=task.host in task.variables["needing"]))
    return {"ansible_facts": {"es_gossip": {"master": {"host": LEADER.read_text()}, "members": [], "nodes": []}}}


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "probe"

    def v2_playbook_on_start(self, _playbook: object) -> None:
        for name in ("probe", __name__.rpartition(".")[2]):  # a job names its step after the module
            sys.modules[f"{steps.__name__}.{name}"] = sys.modules[__name__]
        turn._has_leader = lambda task: LEADER.read_text() == task.host
