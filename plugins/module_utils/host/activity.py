# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Tells a node that is opening a large database from one that hangs: it reads and writes.

Before it answers, a node verifies its chunks and may rebuild its index, which takes minutes to hours.
"""

from __future__ import annotations

import contextlib
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import Waited, wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs

T = t.TypeVar("T")

# One step of work. It is far more than the log and the statistics of an idle node come to in a minute.
STEP_BYTES = 16 * 2**20
# The last one counts what comes from the disk, also through mapped files.
_COUNTERS = ("rchar", "wchar", "read_bytes")


def count_steps(pids: t.Iterable[int]) -> float:
    """Return how much the processes have read and written; nothing of those that may not be seen."""
    return _add_counters(pids, _COUNTERS) / STEP_BYTES


def count_read_bytes(pids: t.Collection[int]) -> int:
    """Return how much the processes have read, by system calls or through mapped files."""
    return max(_add_counters(pids, ["rchar"]), _add_counters(pids, ["read_bytes"]))


def _add_counters(pids: t.Iterable[int], names: t.Container[str]) -> int:
    total = 0
    for pid in pids:
        with contextlib.suppress(OSError):
            lines = (line.partition(": ") for line in (procfs.PROC / str(pid) / "io").read_text().splitlines())
            total += sum(int(value) for name, _colon, value in lines if name in names)
    return total


def wait_while_working(
    observe: t.Callable[[], T], holds: t.Callable[[T], bool], *, timeout_s: float, work: t.Callable[[], float]
) -> Waited[T]:
    """Do as ``wait_until``, and go on for as long as ``work`` grows by a step in each half of the timeout."""
    waited = wait_until(observe, holds, timeout_s=timeout_s / 2)  # each program reads much as it starts
    elapsed_s, is_working = waited.elapsed_s, True
    while not waited.ok and is_working:
        before = work()
        waited = wait_until(observe, holds, timeout_s=timeout_s / 2)
        elapsed_s, is_working = elapsed_s + waited.elapsed_s, work() - before >= 1
    return Waited(waited.ok, waited.last, elapsed_s)
