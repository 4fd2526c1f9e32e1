# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a host run backups, scavenges and its other jobs on a schedule."""

from __future__ import annotations

import typing as t

from ...module_utils.common.quantities import is_off
from ...module_utils.config.state_types import get_host_state
from ...module_utils.recovery.jobs import units
from ...module_utils.recovery.jobs.settings import SCHEDULES
from ..common.inventory_variables import Reader
from ..deploy import job_timers
from . import filter_signs

if t.TYPE_CHECKING:
    from ...module_utils.recovery.jobs.setup import Outcome
    from ..common.step import StepResult, Task


_SKIPPED: StepResult = {"skipped": True}


def set_up(task: Task, *, only_if_used: bool = False) -> StepResult:
    """Give the host the timers of the inventory. ``only_if_used``: skip a host without schedules and timers."""
    if only_if_used and not are_used(task):
        return _SKIPPED
    return job_timers.describe(write(task))


def write(task: Task) -> Outcome:
    """Give the host the timers of the inventory, and return what was done."""
    return job_timers.set_up(task, check=task.is_dry_run, filter_was_used=filter_signs.must_tell_timer(task))


def update_continuous_backup(task: Task) -> StepResult | None:
    """Do as ``set_up`` if the inventory has a continuous backup, whose settings say how to reach the nodes."""
    return None if is_off(Reader.of(task).read_if_defined(SCHEDULES[units.CONTINUOUS])) else set_up(task)


def remove(task: Task) -> StepResult:
    """Stop and remove all jobs of the host, and their settings."""
    return job_timers.describe(job_timers.remove(task)) if may_exist(task) else _SKIPPED


def may_exist(task: Task) -> bool:
    """Tell whether a host can have timers. A schedule that was deleted from the inventory has left its timer."""
    if task.plan.get("is_unmanaged") or are_used(task):
        return True
    has_systemd = task.host_plan["platform"] == "linux" and task.plan["provider"] != "process"
    return has_systemd and _has_services(task)


def are_used(task: Task) -> bool:
    """Tell whether a host has timers or schedules. An empty schedule counts, because it removes a timer."""
    has_schedule = any(name in task.variables for name in SCHEDULES.values())
    has_timer = bool(get_host_state(task.variables).get("deployed", {}).get("timers"))
    return (has_schedule or has_timer) and _has_services(task)


def _has_services(task: Task) -> bool:
    return bool(task.host_plan["manager"] or task.host_plan["nodes"])
