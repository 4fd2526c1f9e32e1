# SPDX-License-Identifier: GPL-3.0-or-later
"""The end of playbook users."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip.default_password import PASSWORD
from ...module_utils.common.errors import HostError
from ..common import admin_login, kept_secrets, kept_users, passwords
from ..common.action import TaskFailure
from ..common.admin_login import ADMIN
from ..common.playbook_options import read_given
from ..deploy import job_logins, rotation
from . import report

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def conclude(task: Task, *, changes: list[str], default_passwords: list[str]) -> StepResult:
    """Fail if a default password still works, or else print the changes. Both are results of es_user. Runs once."""
    is_replaced = _is_generated_login_replaced(task, changes)
    of_jobs = job_logins.update_after_users(task, changes, replaces_user=is_replaced)
    retired = _retire_generated_logins(task) if is_replaced else []
    if names := " and ".join(default_passwords):
        raise TaskFailure(
            f"{names}: the password is still {PASSWORD}, which everyone knows. Add {names} with another password to "
            "eventstore_users, and run this again."
        )
    lines = [*(_describe(change, is_dry_run=task.is_dry_run) for change in changes), *retired]
    hints = [] if task.is_dry_run or not changes else kept_users.describe(task, changes)
    report.tell(task, lines=[*(lines or ["The users are as they should be"]), *of_jobs, *hints])
    return {"changed": bool(of_jobs or retired)}


def _is_generated_login_replaced(task: Task, changes: t.Sequence[str]) -> bool:
    """Tell whether the hosts keep a login whose place a supplied one has taken for good.

    An operator who passes a login that works already, as their own, leaves the generated one to everyone else.
    """
    login, kept = task.login, kept_secrets.read(task)
    if login.is_kept or not kept.password or kept.pending or admin_login.find_lasting(task).password == kept.password:
        return False
    passed = read_given(task.variables, task._templar).passed
    if login.user == kept.user or not {passwords.VARIABLE, admin_login.USER_VARIABLE}.intersection(passed):
        return True
    return login.user == ADMIN and f"{ADMIN}: password" in changes


def _retire_generated_logins(task: Task) -> list[str]:
    """End all generated passwords of administrators. The file changes last, so an interrupted run is repeated."""
    kept = kept_secrets.read(task)
    if task.is_dry_run:
        return [
            "The generated login would end. If admin, ops or ansible has a generated password, and is neither the "
            "login nor in eventstore_users, it would get one that nobody keeps"
        ]
    retired = rotation.retire_logins(kept)
    names = rotation.set_passwords(task, admin_login.find_lasting(task), retired, of_admins=True, only_generated=True)
    try:
        kept_secrets.change(task, retired)
    except HostError as error:
        task.warn(f"The hosts still show the generated login, which no longer works: {error}")
    return [f"{name}: its former password no longer logs in" for name in names]


def _describe(change: str, *, is_dry_run: bool) -> str:
    line = f"{change} set" if change.endswith(" password") else change
    return line.replace(": ", " would be changed: ", 1) if is_dry_run else line
