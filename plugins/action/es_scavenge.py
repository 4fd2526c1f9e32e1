# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_scavenge: blocks the stops of this controller in the same cluster meanwhile."""

from __future__ import annotations

import typing as t

from ..module_utils.common.quantities import read_size
from ..module_utils.common.space import format_byte_size
from ..module_utils.recovery.jobs import settings, units
from ..modules.es_scavenge import ARGUMENTS
from ..plugin_utils.common.action import Result
from ..plugin_utils.service.stop_lock import ExclusiveAction

if t.TYPE_CHECKING:
    from ..plugin_utils.common.windows_host import WindowsHost

GROWTH = (
    "it freed less than was added: clients go on writing, rewritten chunks gain a map of their records, and from 22.10 "
    "on a scavenge begins a new chunk"
)


class ActionModule(ExclusiveAction):
    """Runs the module es_scavenge on a POSIX host, or on Windows does its work from here."""

    work = "scavenge"
    shows_progress = True
    spec = ARGUMENTS

    def act(self) -> Result:
        if (rate := read_size(self._task.args.get("verify_rate"), "MiB")) is not None:
            self._task.args["verify_rate"] = rate
        return super().act()

    def run_on_posix(self) -> Result:
        plan = self.optional_plan
        machine = plan.get("hosts", {}).get(self.target) if plan and self._task.args.get("state") == "stopped" else None
        if machine:
            self._task.args.setdefault("job", f"{settings.build_unit_prefix(machine)}-{units.SCAVENGE}")
        return super().run_on_posix()

    def on_windows(self, host: WindowsHost) -> Result:
        from ..plugin_utils.windows import scavenge

        return scavenge.scavenge_node(host, self.read_arguments(ARGUMENTS))

    def describe(self, result: Result) -> list[str]:
        if "after" not in result:
            return [f"scavenge: {line}" for line in (*self._describe_without_run(result), *result["notes"])]
        before, after = (format_byte_size(size) for size in (result["before"], result["after"]))
        growth = f" ({GROWTH})" if result["after"] > result["before"] else ""
        return [f"scavenge: {result['outcome']}, {before} before, {after} after{growth}", *result["notes"]]

    def _describe_without_run(self, result: Result) -> list[str]:
        """Say what a stop or a dry run has found. The notes say why any other node was passed over."""
        is_dry_run = self.is_dry_run
        if self._task.args.get("state") == "stopped":
            return [("would be stopped" if is_dry_run else "stopped") if result["changed"] else "none is running"]
        if is_dry_run and result.get("changed"):
            return [f"would run on {format_byte_size(result['before'])}"]
        return []
