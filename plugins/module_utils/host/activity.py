# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells a node that is opening a large database from one that hangs: it reads, writes and computes.

Before it answers, a node verifies its chunks and may rebuild its index, which takes minutes to hours.
"""

from __future__ import annotations

import contextlib
import typing as t

from ..common import meter
from ..common.wait import Waited, wait_until
from . import procfs

T = t.TypeVar("T")

# One step of work. It is far more than the log and the statistics of an idle node come to in a minute.
STEP_BYTES = 16 * 2**20
# The last one counts what comes from the disk, also through mapped files.
_COUNTERS = ("rchar", "wchar", "read_bytes")
# A node that indexes cached chunks reads nothing. This is more than an idle one uses in half a minute.
STEP_CPU_S = 1.5
# A node that only computes for longer is in a loop: it writes a table for each million events, which take about 25 s.
LONGEST_CPU_S = 120.0
# A node exits up to twice to truncate its log. One that goes on exiting makes no progress.
MOST_EXITS = 3


class Usage(t.NamedTuple):
    """What the present processes of a node have done: ``steps`` of reading and writing, and processor time."""

    steps: float = 0.0
    cpu_s: float = 0.0


class Work:
    """Adds up the work of a node over its restarts. ``read`` returns the usage of its present processes."""

    def __init__(self, read: t.Callable[[], Usage], longest_cpu_s: float | None = None) -> None:
        self._longest_cpu_s = longest_cpu_s or LONGEST_CPU_S
        self._read, self._last = read, Usage()
        self._steps = self._cpu_steps = 0.0
        self._cpu_left_s, self._exits = self._longest_cpu_s, 0

    def count_steps(self) -> float:
        """Return a number that grows while the node makes progress, and never falls."""
        last, now = self._last, self._read()
        self._last = now
        if now.steps <= last.steps - 1 or now.cpu_s <= last.cpu_s - STEP_CPU_S:
            self._exits, last = self._exits + 1, Usage()
        if self._exits <= MOST_EXITS:
            cpu_s = min(max(0.0, now.cpu_s - last.cpu_s), self._cpu_left_s)
            self._cpu_steps += cpu_s / STEP_CPU_S
            self._cpu_left_s -= cpu_s
            before = self._steps
            self._steps += max(0.0, now.steps - last.steps)
            if int(self._steps) > int(before):
                self._cpu_left_s = self._longest_cpu_s
        return self._steps + self._cpu_steps


def measure(pids: t.Collection[int]) -> Usage:
    return Usage(count_steps(pids), sum(map(procfs.read_cpu_seconds, pids)))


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

    def look() -> T:
        meter.note_progress()  # this wait ends by itself, so the controller need not end it
        return observe()

    with meter.step("waiting for the node"):
        waited = wait_until(look, holds, timeout_s=timeout_s / 2)  # each program reads much as it starts
        elapsed_s, is_working = waited.elapsed_s, True
        while not waited.ok and is_working:
            before = work()
            waited = wait_until(look, holds, timeout_s=timeout_s / 2)
            elapsed_s, is_working = elapsed_s + waited.elapsed_s, work() - before >= 1
    return Waited(waited.ok, waited.last, elapsed_s)
