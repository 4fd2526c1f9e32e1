# SPDX-License-Identifier: GPL-3.0-or-later
"""The step of playbook backup_import."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ...module_utils.common.errors import ConfigError
from ...module_utils.recovery.importing import imported_backup
from ..common.playbook_options import read_given
from ..recovery import host_backups

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def import_copy(task: Task) -> StepResult:
    """Make a backup from the copy at import_path on the play's only host. A dry run verifies the whole copy too."""
    source = read_given(task.variables, task._templar).read("import_path")
    if not source or len(task.variables["ansible_play_hosts_all"]) > 1:
        raise ConfigError(
            "Nothing was imported. Name the directory of the copy with -e import_path, and the one host that has it "
            "with --limit."
        )
    host_backups.require_linux(task, "backup_import", "Import the copy on a Linux host")
    request = imported_backup.Request(
        Path(source),
        host_backups.locate_backups(task),
        task.plan["cluster_name"],
        task.plan["version"],
        data=host_backups.locate_notes(task),
        repository=host_backups.locate_repository(task),
    )
    task.shows_progress = True
    imported = task.call(imported_backup.run, request, check=task.is_dry_run)
    for line in imported_backup.format_result(imported, check=task.is_dry_run):
        task.say(line)
    return {"changed": imported.is_changed, "warnings": imported.warnings}
