# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Time limits for work over Ansible's connections, which wait for ever for a machine that hangs."""

from __future__ import annotations

import contextlib
import contextvars
import os
import signal
import subprocess
import sys
import threading
import time
import typing as t
from concurrent.futures import Future
from concurrent.futures import TimeoutError as NotDone

if t.TYPE_CHECKING:
    from types import FrameType

_Result = t.TypeVar("_Result")


class TimeIsUp(BaseException):
    """No Exception, because Ansible catches those and then tries another command on the same machine."""


def patience() -> float:
    """By how much to stretch a limit: a controller with far more work than processors is slow itself. From 1 to 5."""
    return min(5.0, max(1.0, os.getloadavg()[0] / (2 * (os.cpu_count() or 1))))


class Job(t.Generic[_Result]):
    """Work in a thread that does not keep the process from ending."""

    def __init__(self, work: t.Callable[[], _Result]) -> None:
        self.future: Future[_Result] = Future()
        # From ansible-core 2.19 on, templates need the context of their task.
        self._thread = threading.Thread(target=contextvars.copy_context().run, args=(self._run, work), daemon=True)
        self._thread.start()

    def _run(self, work: t.Callable[[], _Result]) -> None:
        try:
            self.future.set_result(work())
        except Exception as error:  # raised again for the one who waits
            self.future.set_exception(error)

    def result(self, seconds: float | None = None) -> _Result:
        """What the work returns or raises; after ``seconds`` it is abandoned with TimeIsUp."""
        try:
            return self.future.result(seconds)
        except NotDone:
            if self.future.done():
                return self.future.result()
            self.abandon()
            raise TimeIsUp from None

    def abandon(self) -> None:
        """End the programs that the work waits for."""
        if not self.future.done():
            _end_programs(sys._current_frames().get(self._thread.ident or 0))


@contextlib.contextmanager
def limited(seconds: float, extended: t.Callable[[], float] = float) -> t.Iterator[None]:
    """TimeIsUp after ``seconds``, for the main thread; later for as long as ``extended`` gives a longer time.

    The keyword timeout of a task goes on afterwards.
    """

    def give_up(_number: int, frame: FrameType | None) -> None:
        if time.monotonic() - began < extended():
            signal.setitimer(signal.ITIMER_REAL, 0.25)
            return
        _end_programs(frame)
        raise TimeIsUp

    began = time.monotonic()
    handler = signal.signal(signal.SIGALRM, give_up)
    left_s, _interval = signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, handler)
        if left_s:
            signal.setitimer(signal.ITIMER_REAL, max(0.001, left_s - (time.monotonic() - began)))


def _end_programs(frame: FrameType | None) -> None:
    """End the programs of a call stack: a connection plugin keeps its ssh in a local variable, and nowhere else."""
    while frame:
        for value in list(frame.f_locals.values()):
            if isinstance(value, subprocess.Popen):
                value.terminate()
        frame = frame.f_back


__all__ = ["Job", "TimeIsUp", "limited", "patience"]
