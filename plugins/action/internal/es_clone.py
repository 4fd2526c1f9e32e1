# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_clone, which brings the backup to the machine, and says whose passwords were replaced."""

from __future__ import annotations

import typing as t

from ...module_utils.recovery.restore.steps.run import record_staged_clone
from ...plugin_utils.common.action import HostAction, Result
from ...plugin_utils.common.passwords import require_typed_passwords
from ...plugin_utils.common.remote.notes import open_run_state
from . import es_restore


class ActionModule(es_restore.ActionModule):
    """Runs the module es_clone on a POSIX host."""

    on_windows = HostAction.on_windows  # which refuses

    def run_on_posix(self) -> Result:
        require_typed_passwords(self._task.args, self.variables, self._templar)
        result = super().run_on_posix()
        if "blueprint" in result:  # which can have a megabyte, and which only the steps of the restore read
            record_staged_clone(open_run_state(), self.host, result.pop("blueprint"))
        return result

    @property
    def source(self) -> tuple[str, str]:
        return str(self._task.args["source"]), str(self._task.args["options"]["Db"])

    @property
    def subject(self) -> str:
        return str(self._task.args["cluster"]["name"])

    def describe(self, result: Result) -> t.Iterator[str]:
        for line in result.get("changes", ()):
            yield f"user {line} set" if line.endswith(" password") else f"user {line}"
