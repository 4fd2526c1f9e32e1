# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Lets the hosts of one task do several steps, none of which begins before the last has ended on all hosts.

Each host's worker holds a lock while it takes part, and stores how many steps it has ended. A worker that fails
needs to write nothing: the others see that its lock is free, and begin no further step. All workers must run at the
same time, so Ansible needs a fork for each host.
"""

from __future__ import annotations

import multiprocessing
import os
import time
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import RunState

ARRIVAL_S = 120.0  # a task can fail for a host before its action begins, as with an undefined variable
_FIRST_PAUSE_S, _LONGEST_PAUSE_S = 0.005, 0.1


class Lockstep:
    """One host's part in a task. ``task``: the same for all ``hosts``, and another for each task of the run."""

    def __init__(self, state: RunState, task: str, host: str, hosts: t.Sequence[str]) -> None:
        self._state, self._task, self._host = state, task, host
        self._others = [other for other in hosts if other != host]

    def walk(self, steps: t.Sequence[str], do: t.Callable[[str], None]) -> bool:
        """Do each step. Return False at once if another host has failed, whose own result then ends the play."""
        with self._state.lock(self._name(self._host)):
            for ended, step in enumerate(steps):
                self._state.store(self._name(self._host), ended)
                if ended and not all(self._await(other, ended) for other in self._others):
                    return False
                _require_playbook()
                do(step)
        return True

    def _await(self, host: str, steps: int) -> bool:
        """Wait until a host has ended so many steps; return False if it has left the task before that."""
        pause_s, deadline = _FIRST_PAUSE_S, time.monotonic() + ARRIVAL_S
        while (ended := self._state.load(self._name(host))) is None or ended < steps:
            if ended is not None and not self._state.is_locked(self._name(host)):
                return bool(self._state.load(self._name(host), is_required=True) >= steps)
            if ended is None and time.monotonic() > deadline:
                raise ServiceError(
                    f"{host} has not begun this task within {ARRIVAL_S:g} s, and the other hosts cannot go on alone",
                    hint="Fix the error of that host above. If it has none, run the playbook again with --forks 1",
                )
            _require_playbook()
            time.sleep(pause_s)  # the workers share only files, which have to be polled
            pause_s = min(2 * pause_s, _LONGEST_PAUSE_S)
        return True

    def _name(self, host: str) -> str:
        return f"steps {host} {self._task}"


def _require_playbook() -> None:
    """Raise ServiceError if ansible-playbook was killed. Its workers outlive it, and must begin nothing new."""
    playbook = multiprocessing.parent_process()
    if playbook and playbook.pid != os.getppid():
        raise ServiceError("ansible-playbook has ended, so no further step begins")


__all__ = ["Lockstep"]
