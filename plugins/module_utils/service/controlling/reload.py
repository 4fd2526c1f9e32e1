# SPDX-License-Identifier: GPL-3.0-or-later
"""A reload: from 20.6 on a node reads its certificates and its log level again, on SIGHUP, and continues to run.

Neither the signal nor a request over HTTP has an answer: 200 comes before the work, also for files that do not fit, and
then the old certificate stays (measured on 23.10.6 to 26.1.0). So a reload is verified by the node's log, and by the
certificate that the node serves.
"""

from __future__ import annotations

import os
import signal
import typing as t

from ...common.errors import ServiceError
from ...common.wait import wait_until
from ...host import procfs
from ..providers import exit_reasons
from ..providers.definition import provide_run_dir
from ..states import Kind

if t.TYPE_CHECKING:
    from ..running.processes import ServiceProcesses
    from ..running.readiness import Readiness

DONE = "configuration was successfully reloaded"
FAILED = "error has occurred while reloading"
BUSY = "reload is already in progress"  # and this one was dropped
# It takes 0.2 to 1.2 s on an overloaded machine. With a log level above Information a node says nothing of it.
SILENT_S = 10.0


def refuse(running: ServiceProcesses, pid: int | None) -> None:
    """Raise ServiceError if the service cannot reload."""
    definition = running.definition
    why = ""
    if definition.kind == Kind.MANAGER or not definition.traits.sighup_reloads:
        why, hint = "only database nodes from 20.6.1 on reload", "Use state: restarted"
    elif pid is None:
        why, hint = "it does not run", "Use state: started"
    elif procfs.ignores(pid, signal.SIGHUP):
        why, hint = "it was started with SIGHUP ignored (as by nohup), and a reload needs it", "Use state: restarted"
    if why:
        raise ServiceError(f"not reloaded: {why}", where=definition.name, hint=hint)


def run(running: ServiceProcesses, pid: int) -> Readiness:
    """Reload, and return what the node answers then; ServiceError if it keeps what it had."""
    provide_run_dir(running.definition)  # a boot removes it, and systemd starts a node without it
    had_old_one = bool(running.inspect().outdated)

    def tell() -> None:
        running.provider.listen()
        os.kill(pid, signal.SIGHUP)

    def observe() -> str:
        output = running.provider.output()
        if BUSY in output and DONE not in output:
            tell()
        return output

    def is_over(output: str) -> bool:
        return DONE in output or FAILED in output or (had_old_one and not running.inspect().outdated)

    tell()
    output = wait_until(observe, is_over, timeout_s=SILENT_S).last
    seen = running.inspect()
    if FAILED in output or seen.problem or seen.outdated:
        raise ServiceError(
            f"not reloaded: {exit_reasons.read(output).reason or seen.problem or seen.outdated}",
            where=running.definition.name,
            hint="It keeps running with its former configuration. Correct its files, and reload it again",
        )
    running.record_reload(pid)
    return seen
