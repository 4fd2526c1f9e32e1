# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops and starts the unit of a built-in manager as it is installed."""

from __future__ import annotations

import shutil
import signal
import typing as t

from ..starting.conditions import StartReason
from .catching_up import is_younger, wait_until_caught_up
from .control import Control

if t.TYPE_CHECKING:
    from ..request import ServiceOptions
    from ..running.manager_cluster import ManagerCluster
    from ..running.processes import ServiceProcesses
    from ..states import ServiceOutcome
    from ..stopping.permission import Permission


class ManagerControl(Control):
    """``found``: the manager's cluster before the task."""

    def __init__(self, running: ServiceProcesses, found: ManagerCluster, request: ServiceOptions) -> None:
        super().__init__(
            running,
            cluster=found.make_peers(request, signal.alarm),
            is_dry_run=request.is_dry_run,
            enabled=request.enabled,
            is_rehearsal=request.context.is_rehearsal,
            survey=request.make_survey(),
        )
        self._found, self._request = found, request

    def find_obstacles(self, occasion: StartReason) -> list[str]:
        problems = super().find_obstacles(occasion)
        if occasion is not StartReason.RESTART:
            return problems
        for program in {self.running.start.resolve_program(command[0]) for command in self.running.node_commands}:
            if not (self._may_lack_files or shutil.which(program)):
                problems.append(f"the program of its nodes, {program}, is missing or not executable")
        if not (self._cluster and self._cluster.override):
            problems += self._found.find_restart_obstacles()
        return problems

    def begin(self, result: ServiceOutcome, permitted: Permission) -> None:
        super().begin(result, permitted)
        if not result.seen:
            self._wait_until_in_sync(result, was_started=True)

    def _check_running(self, result: ServiceOutcome, pid: int) -> None:
        super()._check_running(result, pid)
        if not self.running.find_restart_reasons(pid):  # a pending change may be what a node needs to join
            self._wait_until_in_sync(result, was_started=False)

    def _wait_until_in_sync(self, result: ServiceOutcome, *, was_started: bool) -> None:
        if not self._is_dry_run:
            result.warnings += wait_until_caught_up(
                self._found.manager.planned,
                lambda: self._found.find_again().make_peers(self._request),
                self._check_exits,
                self.measure_work,
                was_started=was_started,
                wait_s=self._request.cluster.wait,
                is_new=is_younger(self._main, self._request.context.run_s),
            )
