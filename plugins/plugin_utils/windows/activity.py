# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Measures how much the processes of a Windows service read and write, for the waits of ``host/activity.py``."""

from __future__ import annotations

import time
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.host.activity import STEP_BYTES
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import network, script

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost

# A measurement costs a start of PowerShell, and most nodes are up before the first one is due.
INTERVAL_S = 10.0


class Activity:
    """The work of a service, with that of the nodes that a manager or a wrapper has started."""

    def __init__(self, host: WindowsHost, find_pid: t.Callable[[], int | None]) -> None:
        self._host, self._find_pid = host, find_pid
        self._steps, self._measured = 0.0, time.monotonic()

    def count_steps(self) -> float:
        """Return how much the processes have read and written, as last measured."""
        pid = self._find_pid()
        if pid and time.monotonic() - self._measured >= INTERVAL_S:
            answer = self._host.ask(script.list_transfers(), expected="PROCESSES", where="processes")
            family = network.find_process_tree(network.read_processes(answer), pid)
            self._steps = sum(int(count) for process in family for count in process.command.split()) / STEP_BYTES
            self._measured = time.monotonic()
        return self._steps
