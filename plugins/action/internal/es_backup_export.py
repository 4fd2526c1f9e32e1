# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_backup_export: gives the host what it needs to read the repository."""

from __future__ import annotations

from ...plugin_utils.common.action import HostAction, Result
from ...plugin_utils.common.terminal import show
from ...plugin_utils.recovery.repository_access import build_arguments


class ActionModule(HostAction):
    """Runs the module es_backup_export on a POSIX host."""

    shows_progress = True
    on_windows_hint = "Nothing was changed. Export the backup on a Linux host"

    def run_on_posix(self) -> Result:
        arguments = {**build_arguments(self, self.host), **self._task.args}
        if "repository" in arguments:
            installed = self.run_step("es_repository", {"state": "installed"})
            if installed.get("failed"):
                return installed
            if installed.get("changed") and self._task.check_mode:
                show(f"{self.host}: rclone would be installed. Until then, a dry run cannot read the repository")
                return {"changed": True}
        result = self.run_module(arguments)
        for line in result.get("lines", ()):
            show(line)
        return result
