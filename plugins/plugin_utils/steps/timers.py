# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a host run backups, scavenges and its other jobs on a schedule."""

from __future__ import annotations

import typing as t

from ...module_utils.common.quantities import is_off
from ...module_utils.recovery.jobs import units
from ...module_utils.recovery.jobs.settings import SCHEDULES
from ..common.inventory_variables import Reader
from ..deploy import job_timers

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def set_up(task: Task) -> StepResult:
    """Give the host the timers of the inventory."""
    return job_timers.describe(job_timers.set_up(task, check=task.is_dry_run))


def update_continuous_backup(task: Task) -> StepResult | None:
    """Do as ``set_up`` if the inventory has a continuous backup, whose settings say how to reach the nodes."""
    return None if is_off(Reader.of(task).read_if_defined(SCHEDULES[units.CONTINUOUS])) else set_up(task)


def remove(task: Task) -> StepResult:
    """Stop and remove all jobs of the host, and their settings."""
    return job_timers.describe(job_timers.remove(task))
