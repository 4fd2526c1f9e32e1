# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_backup_proof, which prints what was verified."""

from __future__ import annotations

import typing as t

from ...plugin_utils.common.action import HostAction, Result
from ...plugin_utils.recovery import repository_access


class ActionModule(HostAction):
    """Runs the module es_backup_proof on a POSIX host."""

    shows_progress = True

    def run_on_posix(self) -> Result:
        if self._task.args.get("repository") and "preflight_plan" in self.variables:
            self._task.args["settings"] = repository_access.build_arguments(self, self.host).get("settings", "")
        return super().run_on_posix()

    def describe(self, result: Result) -> t.Iterator[str]:
        if "seconds" in result and "position" not in result:  # a repository
            yield f"{result['msg']}; {result['seconds']:.1f} s"
        elif "seconds" in result:
            event = result["event"].partition(" ")[0]
            yield (
                f"a node started with backup {result['backup']} has its log up to "
                f"{result['position']}{f' and the event {event}' if event else ''}; {result['seconds']:.1f} s"
            )
        elif result.get("backup"):  # in check mode
            directory = self._task.args.get("drill")
            drill = f", and a drill would start a node on a copy in {directory}" if directory else ""
            yield f"backup {result['backup']} would be verified{drill}"
