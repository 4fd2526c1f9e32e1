# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the work of the processes of a Windows service, for the waits of ``host/activity.py``."""

from __future__ import annotations

import time
import typing as t

from ...module_utils.host.activity import STEP_BYTES, Usage, Work
from ...module_utils.host.windows import network, script

if t.TYPE_CHECKING:
    from ..common.windows_host import WindowsHost

# A measurement costs a start of PowerShell, and most nodes are up before the first one is due.
INTERVAL_S = 10.0
_TICKS_PER_S = 10**7  # of UserModeTime (docs: Win32_Process)


class Activity:
    """The work of a service, with that of the nodes that a manager or a wrapper has started."""

    def __init__(self, host: WindowsHost, find_pid: t.Callable[[], int | None]) -> None:
        self._host, self._find_pid = host, find_pid
        self._usage, self._measured = Usage(), time.monotonic()
        self.count_steps = Work(self._measure).count_steps

    def _measure(self) -> Usage:
        """Return what the processes have done, as last measured."""
        pid = self._find_pid()
        if pid and time.monotonic() - self._measured >= INTERVAL_S:
            answer = self._host.ask(script.list_transfers(), expected="PROCESSES", where="processes")
            transferred = ticks = 0
            for process in network.find_process_tree(network.read_processes(answer), pid):
                counts = list(map(int, process.command.split()))
                transferred += sum(counts[:2])
                ticks += sum(counts[2:])
            self._usage, self._measured = Usage(transferred / STEP_BYTES, ticks / _TICKS_PER_S), time.monotonic()
        return self._usage
