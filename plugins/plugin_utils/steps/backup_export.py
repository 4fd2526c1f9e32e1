# SPDX-License-Identifier: GPL-3.0-or-later
"""The step of playbook backup_export."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import ConfigError
from ...module_utils.recovery.exporting import export
from ...module_utils.recovery.restore.choice.sources import LogQuery
from ..common.playbook_options import read_given
from ..common.terminal import show
from ..deploy import new_secrets
from ..recovery import host_backups, repository_access
from . import repository

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def write(task: Task) -> StepResult:
    """Write a data directory at export_path on the play's only host, which playbook site need not have set up.

    For example, ``-e backup_name=latest -e export_path=/srv/copy --limit es1`` leaves a database in /srv/copy on es1.
    A dry run chooses the backup and checks the directory, but writes nothing.
    """
    given = read_given(task.variables, task._templar)
    dest = given.read("export_path")
    if not dest or len(task.variables["ansible_play_hosts_all"]) > 1:
        raise ConfigError(
            "Nothing was exported. Name a new or empty directory with -e export_path, and its one host with --limit."
        )
    host_backups.require_linux(task, "backup_export", "Export the backup on a Linux host")
    new_secrets.require_password_for_backups(task, "backup_export")
    access = repository_access.build_access(task, task.host)
    if access and not repository.provide_rclone(task):
        task.say("rclone would be installed. Until then, a dry run cannot read the repository")
        return {"changed": True}
    query = LogQuery(
        task.plan["cluster_name"],
        host_backups.locate_backups(task),
        host_backups.list_data(task),
        backup=given.read("backup_name") or "",
        until=host_backups.read_until(task),
    )
    task.shows_progress = True
    for line in task.call(export.run, query, access, dest, given.read("export_owner") or "", check=task.is_dry_run):
        show(line)
    return {"changed": True}
