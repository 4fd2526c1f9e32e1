# SPDX-License-Identifier: GPL-3.0-or-later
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

from ....module_utils.common import meter

if t.TYPE_CHECKING:
    from types import FrameType

CLEANUP_S = 5.0
_Result = t.TypeVar("_Result")


class TimeIsUp(BaseException):
    """A time limit has passed. Not an Exception: Ansible catches those, and tries another command on the machine."""


def measure_patience() -> float:
    """Return the factor, from 1 to 5, by which to stretch a limit: an overloaded controller is slow itself."""
    return min(5.0, max(1.0, os.getloadavg()[0] / (2 * (os.cpu_count() or 1))))


class Job(t.Generic[_Result]):
    """Work in a thread that does not keep the process from exiting."""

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
        """Return or raise the outcome of the work; after ``seconds``, abandon it and raise TimeIsUp."""
        try:
            return self.future.result(seconds)
        except NotDone:
            if self.future.done():
                return self.future.result()
            self.abandon()
            raise TimeIsUp from None

    def abandon(self) -> None:
        """Kill the programs that the work waits for."""
        if not self.future.done():
            _kill_programs(sys._current_frames().get(self._thread.ident or 0))


@contextlib.contextmanager
def limit_time(seconds: float, extended: t.Callable[[], float] = float) -> t.Iterator[None]:
    """Raise TimeIsUp in the main thread after ``seconds``, or later for as long as ``extended`` gives a longer time.

    The keyword timeout of a task goes on afterwards.
    """

    def give_up(_number: int, frame: FrameType | None) -> None:
        if time.monotonic() - began < extended():
            signal.setitimer(signal.ITIMER_REAL, 0.25)
            return
        _kill_programs(frame)
        signal.setitimer(signal.ITIMER_REAL, CLEANUP_S)  # a finally block may wait for the same host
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


def limit_stall(seconds: float) -> t.ContextManager[None]:
    """Raise TimeIsUp once the work has made no progress for ``seconds``, as ``meter`` counts it."""
    meter.note_progress()
    began = time.monotonic()
    return limit_time(seconds, lambda: meter.get_last_progress() + seconds - began)


def _kill_programs(frame: FrameType | None) -> None:
    """Kill the programs of a call stack: a connection plugin keeps its ssh in a local variable only."""
    while frame:
        for value in list(frame.f_locals.values()):
            if isinstance(value, subprocess.Popen):
                value.terminate()
        frame = frame.f_back
