# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_backup_import, which prints what was found."""

from __future__ import annotations

import typing as t

from ...module_utils.recovery.importing.imported_backup import format_result
from ...plugin_utils.common.action import HostAction, Result


class ActionModule(HostAction):
    """Runs the module es_backup_import on a POSIX host."""

    shows_progress = True
    on_windows_hint = "Nothing was changed. Import the copy on a Linux host"

    def describe(self, result: Result) -> t.Iterable[str]:
        return format_result(result, check=bool(self._task.check_mode))
