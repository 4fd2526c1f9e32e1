# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that only playbook full_stop_upgrade has.

Each host has a mark from when the cluster, with all nodes in sync, is cleared to stop until all hosts have started. A
later run that finds it goes on although nodes are down.
"""

from __future__ import annotations

import typing as t

from ...module_utils.config.state_types import get_host_state
from ...module_utils.deploy.upgrade import status
from ..common.action import TaskFailure
from ..service import service_calls
from . import service, summary, upgrade_run
from .upgrade_run import UpgradeRun

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

_SYNC_S = 15.0


def await_sync(task: Task) -> StepResult | None:
    """Refuse the stop if a host has dropped out since the checks, or if a node may lack an acknowledged write."""
    run, looks = UpgradeRun(task), upgrade_run.read_reached(task)
    if refusal := status.refuse_left_out_machines(task.plan, looks):
        raise TaskFailure.of([], refusal)
    if not run.hop or status.is_full_stop_interrupted(looks):
        return None
    run.use_previous_plan()
    return summary.finish(task, summary.Ending(timeout_s=_SYNC_S)).to_result()


def try_stop(task: Task) -> None:
    """Fail if this host would refuse its stop, which would leave the others down."""
    run = UpgradeRun(task)
    if task.host in run.changing_hosts:
        run.use_previous_plan()
        service_calls.bring(task, run.make_intent("stopped"), is_trial=True)


def mark(task: Task) -> StepResult | None:
    hop = UpgradeRun(task).hop
    return _replace_mark(task, f"{hop['from']} -> {hop['to']}\n") if hop else None


def stop(task: Task, *, leader: bool) -> StepResult:
    """Stop and hold this host's nodes if they have the previous version; either on the leader's host, or on the others.

    The plan of that version also finds nodes whose manager has exited.
    """
    run = UpgradeRun(task)
    if task.host not in run.changing_hosts or service.has_leader(task) != leader:
        return {"skipped": True}
    run.use_previous_plan()
    return service_calls.bring(task, run.make_intent("stopped"))


def choose_first(task: Task) -> StepResult:
    return {"hosts": UpgradeRun(task).assess().first}


def unmark(task: Task) -> StepResult:
    return _replace_mark(task, "")


def _replace_mark(task: Task, content: str) -> StepResult:
    return {"changed": upgrade_run.replace_file(task, get_host_state(task.variables)["full_stop_mark"], content)}
