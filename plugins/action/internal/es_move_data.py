# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_move_data, which says what is copied to where."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import Playbook
from ...module_utils.deploy.plan.waits import Absence
from ...plugin_utils.common.action import HostAction, Result
from ...plugin_utils.common.runs import find_hold_owner


class ActionModule(HostAction):
    """Runs the module es_move_data on a POSIX host."""

    shows_progress = True
    on_windows_hint = f"Stop the node, copy its data, change eventstore_data_dir, and run {Playbook('site')}"

    def run_on_posix(self) -> Result:
        self._task.args["hold_owner"] = find_hold_owner(self.host)
        return super().run_on_posix()

    def describe(self, result: Result) -> t.Iterator[str]:
        if self.variables.get("ansible_check_mode"):
            absence = self.variables.get("preflight_together", {}).get("absent", {}).get(self.host)
            how = ", first and without hooks, because the node is down" if absence == Absence.DOWN else ""
            for move in result["moves"]:
                yield f"the data of {move['from']} would move to {move['to']}{how}"
