# SPDX-License-Identifier: GPL-3.0-or-later
"""The step of playbook clean_logs."""

from __future__ import annotations

import typing as t

from ...module_utils.database import gate, old_logs
from ..common.action import TaskFailure
from ..common.playbook_options import read_given
from ..deploy import unmanaged

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import MachinePlan
    from ..common.step import StepResult, Task

_DAYS = "clean_logs_days"


def clean(task: Task) -> StepResult:
    """Remove the directories of single days that have not changed for clean_logs_days. Other files in them stay.

    Nodes do not hold their log files open, so they need no signal (measured on 3.4.0 and 4.1.4).
    """
    days, directories = _read_days(task), _list_directories(task.host_plan)
    if task.is_on_windows:
        from ..windows import logs

        with task.open_windows() as host:
            done = logs.remove_old(host, directories, days)
    else:
        unmanaged.refuse(task, "the removal of data or logs")
        done = task.call(old_logs.remove_old, directories, days, check=task.is_dry_run)
    if done.removed:
        task.say(f"{'would remove' if task.is_dry_run else 'removed'} the logs in {gate.list_names(done.removed)}")
    else:
        task.say(f"no logs are older than {days} days")
    for warning in done.unreadable:
        task.warn(warning)
    if done.left:
        task.warn(f"These files are not node logs and were kept: {gate.list_names(done.left)}")
    return {"changed": bool(done.removed), "diff": {"before": {"logs": done.removed}, "after": {"logs": []}}}


def _read_days(task: Task) -> int:
    """Refuse a fraction, and also an empty value, for which other options take their default."""
    given = read_given(task.variables, task._templar)
    days = given.read(_DAYS)
    if days % 1 or (_DAYS in task.variables and not given.is_set(_DAYS)):
        typed = given.resolve(_DAYS) or ""
        raise TaskFailure(f"{_DAYS} is '{typed}', expected a whole number of days such as 30. Nothing was removed.")
    return int(days)


def _list_directories(host: MachinePlan) -> list[str]:
    default = f"{host['software']['home']}/logs" if host["platform"] == "windows" else "/var/log/eventstore"
    return list(dict.fromkeys(node["log"] or default for node in host["nodes"]))
