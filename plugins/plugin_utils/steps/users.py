# SPDX-License-Identifier: GPL-3.0-or-later
"""The end of playbook users."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip.default_password import PASSWORD
from ...module_utils.common.errors import Playbook
from ...module_utils.recovery.jobs import settings, units
from ..common.action import TaskFailure
from ..common.admin_login import ADMIN
from ..common.inventory_variables import Reader
from ..deploy.host_variables import read_cluster
from . import report

if t.TYPE_CHECKING:
    from ..common.step import Task


def conclude(task: Task, *, changes: list[str], default_passwords: list[str]) -> None:
    """Fail if a default password still works, or else print the changes. Both are results of es_user. Runs once."""
    if names := " and ".join(default_passwords):
        raise TaskFailure(
            f"{names}: the password is still {PASSWORD}, which everyone knows. Add {names} with another password to "
            "eventstore_users, and run this again."
        )
    lines = [_describe(change, is_dry_run=task.is_dry_run) for change in changes] or ["The users are as they should be"]
    if _rotates_own_password(task) and _has_scheduled_scavenge(task):
        lines.append(
            "The scheduled scavenge has its own copy of the password. Set eventstore_admin_password to the new one, "
            f"and run {Playbook('site')}."
        )
    report.tell(task, lines=lines)


def _describe(change: str, *, is_dry_run: bool) -> str:
    line = f"{change} set" if change.endswith(" password") else change
    return line.replace(": ", " would be changed: ", 1) if is_dry_run else line


def _rotates_own_password(task: Task) -> bool:
    read = Reader.of(task).read_if_defined
    name, present = read("eventstore_admin_user") or ADMIN, str(read("eventstore_admin_password") or "")
    own = [user for user in read("eventstore_users") or () if user.get("name") == name]
    return any(user.get("password") and str(user["password"]) != present for user in own)


def _has_scheduled_scavenge(task: Task) -> bool:
    readers = read_cluster(list(task.plan["hosts"]), task.variables["hostvars"])
    return any(reader.read_if_defined(settings.SCHEDULES[units.SCAVENGE]) for reader in readers.values())
