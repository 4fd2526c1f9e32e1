# SPDX-License-Identifier: GPL-3.0-or-later
"""What differs in a restore on Windows: no log is read there, so each node gets a full copy of a whole backup."""

from __future__ import annotations

import typing as t

from ....common.errors import HostError
from ..choice import undo
from ..choice.source_choice import REFUSED
from .coordinator import RestoreCoordinator, Transfers

if t.TYPE_CHECKING:
    from ..choice.sources import LogQuery
    from .node_restore import Look, Order, RestoreOutcome
    from .run import RestoreRun


class WindowsFiles(t.Protocol):
    """The controller does the work of a Windows host. See plugin_utils/steps/backup_copies.py."""

    def look(self, query: LogQuery, orders: t.Sequence[Order]) -> Look:
        """Do as ``node_restore.look``."""

    def fetch(self, order: Order) -> bool:
        """Copy the backup to the controller, unless it is there."""

    def put(self, order: Order, *, only_copies: bool) -> RestoreOutcome:
        """Do as ``node_restore.put_backup``. The backup comes from the controller if the host lacks it."""

    def confirm(self, order: Order) -> None:
        """Do as ``node_restore.require_as_planned``. Staged files need no check: ``put`` stages missing ones again."""

    def finish(self, order: Order) -> bool:
        """Do as ``node_restore.finish``."""


class WindowsCoordinator(RestoreCoordinator):
    """Does the steps for a Windows host."""

    def __init__(self, run: RestoreRun, transfers: Transfers, files: WindowsFiles) -> None:
        super().__init__(run, transfers)
        self._files = files

    def run_step(self, step: str) -> bool:
        """Do one step, unless it reads a log or the files that were set aside."""
        if step == "survey" and self._request.point is not None:
            hint = f"{REFUSED}. Restore a whole backup, with backup_name alone"
            raise HostError("restore_until is not offered on Windows", where=self._run.host, hint=hint)
        return step not in ("survey", "describe", "review", "tidy") and super().run_step(step)

    def _look(self, orders: t.Sequence[Order]) -> Look:
        return self._files.look(self._run.locate_backups(), orders)

    def measure(self) -> bool:
        """In a dry run, check that the backup could be copied."""
        if self._request.is_dry_run and self._run.plan.reads_sources:
            self._stage(is_relayed=False)
        return super().measure()

    def _explain_missing_preview(self) -> list[str]:
        """Say why the dropped events are not known."""
        return super()._explain_missing_preview() or ["On Windows, the dropped events are not listed"]

    def _stage(self, *, is_relayed: bool) -> bool:
        """Stage all files of the backup, once this host or the controller has it."""
        run = self._run
        if not (is_relayed or run.host in run.plan.backup_hosts or run.is_backup_on_controller):
            return False
        for node in run.nodes:
            run.warnings += self._files.put(run.order(node), only_copies=True).warnings
        return True

    def relay(self) -> None:
        """Copy the backup to the controller, if this is the first host that has it."""
        run = self._run
        if not self._find_refusal() and run.host == run.plan.backup_hosts[0]:
            any_node = run.cluster["hosts"][run.find_host_with_nodes(run.cluster["hosts"])]["nodes"][0]
            self._files.fetch(run.order(any_node))

    def _confirm(self, order: Order) -> None:
        self._files.confirm(order)

    def _replace(self, order: Order) -> RestoreOutcome:
        return self._files.put(order, only_copies=False)

    def _finish(self, order: Order) -> bool:
        return self._files.finish(order)

    def _find_undo(self) -> undo.Undo:
        """Say why there is no undo."""
        return undo.Undo(obstacle="on Windows, no playbook reads the old data in before-restore-TIME")

    def _read_restored_log(self) -> None:
        """Read none."""
