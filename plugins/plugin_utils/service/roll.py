# SPDX-License-Identifier: GPL-3.0-or-later
"""Ends the restarts of a task at the first node that does not come back.

Ansible runs a task on all hosts of a batch, also with any_errors_fatal, and the quorum check alone would let a bad
change take down every node that the cluster can spare.
"""

from __future__ import annotations

import os
import time
import typing as t

from ansible import constants

from ...module_utils.common.errors import ConfigError, Problem, ServiceError
from ...module_utils.common.quorum import quorum
from ...module_utils.host import procfs
from ..common.remote import notes
from .stop_lock import name_locks

if t.TYPE_CHECKING:
    from ...module_utils.service.result_types import ServiceResult

_NOTE = "failed restarts"
_OUTSIDE_NOTE = "restarts without a leader"
_FAILED = "failed to start or to rejoin the cluster"
_UNKNOWN = "was not seen to finish its restart"


def measure_run_s() -> float:
    """Return for how long this run of Ansible has lasted; 0 if that is unknown."""
    began = procfs.started_at(os.getppid())
    if began is None:  # macOS has no /proc
        began = getattr(os.stat(constants.DEFAULT_LOCAL_TMP), "st_birthtime", None)  # type: ignore[attr-defined]
    return time.time() - began if began else 0.0


class Roll:
    """The restart of one service, among those that ``task`` makes in the same cluster. ``batch`` names its hosts."""

    def __init__(self, task: str, cluster: t.Mapping[str, t.Any], host: str, service: str, batch: str = "") -> None:
        self._alone_note = f"started alone {task} {batch} {service}"
        self._task, self._members = task, name_locks(cluster)
        self._service, self._node = service, f"{service} on {host}"
        self._size = int(cluster.get("cluster_size") or 0)

    def refuse_if_ended(self) -> None:
        """Raise ServiceError if another node has not come back. Call it under the lock of the stops."""
        for node, failure in (notes.load(_NOTE) or {}).items():
            if node != self._node and self._is_of_this_roll(failure):
                problem = Problem(
                    "roll-ended",
                    f"not restarted, because {node} {failure['reason']}",
                    "This node was left as it is. Correct the cause that the error of that host names, also on the "
                    "other hosts, and then restart the nodes. Ansible will not remember a notified handler",
                    self._service,
                )
                raise ServiceError.of(problem)

    def _is_of_this_roll(self, entry: t.Mapping[str, t.Any]) -> bool:
        return entry["task"] == self._task and not set(self._members).isdisjoint(entry["members"])

    def has_lone_node(self) -> bool:
        """Tell whether a node of this batch was started, and was not seen to join, as with wrong seeds."""
        return bool(notes.load(self._alone_note))

    def watch(self, restart: t.Callable[[], ServiceResult], *, is_absent: bool) -> ServiceResult:
        """Make the restart, and record a failure for the other hosts.

        ``is_absent``: the node is stopped or outside the cluster, perhaps because of the same change in an earlier run.
        Only then does a refusal count too, unless it is about the quorum of the others.
        """
        try:
            result = restart()
        except (ServiceError, ConfigError):  # a refusal on Windows
            if is_absent:
                self._record(_FAILED)
            raise
        except BaseException:  # a lost connection, or the task's timeout
            self._record(_UNKNOWN)
            raise
        is_alone, is_outside = result.pop("is_alone", False), result.pop("is_outside", False)
        if is_alone:
            notes.store(self._alone_note, self._node)
        if is_outside:
            result = self._count_outside(result)
        elif result.get("changed") and not is_alone:
            self._forget_outside()
        if not (result.get("failed") or result.get("unreachable")):
            self._record("")
        elif result.get("changed"):
            self._record(_FAILED)
        elif "codes" not in result:  # the module has crashed, or was killed
            self._record(_UNKNOWN)
        elif is_absent and "no-majority" not in result["codes"]:
            self._record(_FAILED)
        return result

    def _count_outside(self, result: ServiceResult) -> ServiceResult:
        """Fail once a majority has restarted without finding a leader: with sound files it would have elected one."""
        with notes.lock_note(_OUTSIDE_NOTE):
            entries = notes.load(_OUTSIDE_NOTE) or {}
            entries[self._node] = {"task": self._task, "members": self._members}
            notes.store(_OUTSIDE_NOTE, entries)
        nodes = [node for node, entry in entries.items() if self._is_of_this_roll(entry)]
        if self._size <= 1 or len(nodes) < quorum(self._size):
            return result
        problem = Problem(
            "not-back",
            f"{len(nodes)} of {self._size} nodes were restarted and have found no leader: {', '.join(nodes)}",
            "They were left running. Check their seeds, their certificates and the network, and then restart them",
            self._service,
        )
        return {
            **result,
            "msg": str(ServiceError.of(problem)),
            "codes": [problem.code],
            "failed": True,
            "changed": True,
        }

    def _forget_outside(self) -> None:
        """Begin the count again, because a node has found a leader."""
        with notes.lock_note(_OUTSIDE_NOTE):
            entries = notes.load(_OUTSIDE_NOTE) or {}
            others = {node: entry for node, entry in entries.items() if not self._is_of_this_roll(entry)}
            notes.store(_OUTSIDE_NOTE, others)

    def _record(self, reason: str) -> None:
        with notes.lock_note(_NOTE):
            failures = notes.load(_NOTE) or {}
            failures.pop(self._node, None)
            if reason:
                failures[self._node] = {"task": self._task, "members": self._members, "reason": reason}
            notes.store(_NOTE, failures)
