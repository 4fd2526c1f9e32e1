# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""What differs in a restore on Windows: no log is read there, so each node gets a full copy of a whole backup."""

from __future__ import annotations

from ....host.coordination import Result
from ..choice import undo
from .coordinator import RestoreCoordinator


class WindowsCoordinator(RestoreCoordinator):
    """Does the steps for a Windows host."""

    _staged_option = None

    def run_step(self, step: str) -> Result:
        """Do one step, unless it reads a log or the files that were set aside."""
        if step == "survey" and self._request.point is not None:
            self._run_es_cut("survey")  # which refuses a point
        return {"changed": False} if step in ("survey", "describe", "review", "tidy") else super().run_step(step)

    def measure(self) -> Result:
        """In a dry run, check that the backup could be copied."""
        if self._request.is_dry_run and self._run.plan.reads_sources:
            self._stage(is_relayed=False)
        return super().measure()

    def _explain_missing_preview(self) -> list[str]:
        """Say why the dropped events are not known."""
        return super()._explain_missing_preview() or ["On Windows, the dropped events are not listed"]

    def _stage(self, *, is_relayed: bool) -> Result:
        """Stage all files of the backup, once this host or the controller has it."""
        run = self._run
        if not (is_relayed or run.host in run.plan.backup_hosts or run.is_backup_on_controller):
            return {"changed": False, "waits": True}
        for node in run.nodes:
            run.run_es_restore(node, "copied", fetch=self._request.fetch_directory)
        return {"changed": True, "waits": False}

    def relay(self) -> None:
        """Copy the backup to the controller, if this is the first host that has it."""
        run = self._run
        if not self._find_refusal() and run.host == run.plan.backup_hosts[0]:
            any_node = run.cluster["hosts"][self._find_host_with_nodes(run.cluster["hosts"])]["nodes"][0]
            run.run_es_restore(any_node, "fetched", fetch=self._request.fetch_directory)

    def _find_undo(self) -> undo.Undo:
        """Say why there is no undo."""
        return undo.Undo(obstacle="on Windows, no playbook reads the old data in before-restore-TIME")
