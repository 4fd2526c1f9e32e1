# SPDX-License-Identifier: GPL-3.0-or-later
"""The end of playbook users."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip.default_password import PASSWORD
from ..common.action import TaskFailure
from ..deploy import job_logins
from . import report

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def conclude(task: Task, *, changes: list[str], default_passwords: list[str]) -> StepResult:
    """Fail if a default password still works, or else print the changes. Both are results of es_user. Runs once."""
    of_jobs = job_logins.update_after_users(task, changes)
    if names := " and ".join(default_passwords):
        raise TaskFailure(
            f"{names}: the password is still {PASSWORD}, which everyone knows. Add {names} with another password to "
            "eventstore_users, and run this again."
        )
    lines = [_describe(change, is_dry_run=task.is_dry_run) for change in changes] or ["The users are as they should be"]
    report.tell(task, lines=[*lines, *of_jobs])
    return {"changed": bool(of_jobs)}


def _describe(change: str, *, is_dry_run: bool) -> str:
    line = f"{change} set" if change.endswith(" password") else change
    return line.replace(": ", " would be changed: ", 1) if is_dry_run else line
