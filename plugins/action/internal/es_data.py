# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_data, which on Windows removes only logs."""

from __future__ import annotations

import typing as t

from ...module_utils.database import gate
from ...modules.internal.es_data import ARGUMENTS
from ...plugin_utils.common.action import HostAction, Result
from ...plugin_utils.common.terminal import show
from ...plugin_utils.deploy import unmanaged

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost


class ActionModule(HostAction):
    """Runs the module es_data on a POSIX host."""

    on_windows_hint = "Nothing was removed. Remove the directories of the nodes' data manually"

    def run_on_posix(self) -> Result:
        unmanaged.refuse(self, "the removal of data or logs")
        return super().run_on_posix()

    def on_windows(self, host: WindowsHost) -> Result:
        from ...plugin_utils.windows import logs

        if self._task.args.get("content") != "logs":
            return super().on_windows(host)
        params = self.read_arguments(ARGUMENTS)
        result = logs.remove_old(host, params["directories"], params["days"])
        for line in self.describe(result):
            show(f"{self.subject}: {line}")
        return result

    def describe(self, result: Result) -> t.Iterator[str]:
        days, removed = self._task.args.get("days"), result.get("removed")
        if days is not None and removed:
            yield f"{'would remove' if self._task.check_mode else 'removed'} the logs in {gate.list_names(removed)}"
        elif days is not None:
            yield f"no logs are older than {days} days"
