# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the progress of long operations, and ends read-only work when the operator interrupts the playbook.

An operation opens a ``step``, and the loops that read or copy call ``advance``. A module cannot print while it runs, so
it answers on an abstract Unix socket, which the controller polls (``module_progress.py``). Unlike a file, that
works on a full disk and across ``become``, and leaves nothing behind. Any local account can read the line, so a title
must not contain secrets or the content of events. A second line changes whenever the first has news, and a third
whenever the work has made progress.
"""

from __future__ import annotations

import contextlib
import os
import select
import socket
import threading
import time
import typing as t

from .errors import EventStoreError
from .space import format_byte_size

# Names the socket. It must not begin with EVENTSTORE_, which a server started by the module would read as an option.
VARIABLE = "ES_PROGRESS_SOCKET"
FIRST_LINE_S, LINE_S = 10.0, 20.0
SILENCE_S = 30.0  # after which the controller prints a line also without news
WORKING = "working"  # the title of work that has no step of its own
CANCEL_CHECK_S = 0.5

Printer = t.Callable[[str], object]


class Cancelled(EventStoreError):
    """The playbook that started this work has ended."""


class Meter:
    """The progress of one step through ``total`` bytes, or an unknown number. ``show`` gets a line periodically."""

    def __init__(self, title: str, total: int | None, show: Printer | None = None, *, read_only: bool = False) -> None:
        self.title, self.total, self.done = title, total, 0
        self._show, self._is_cancellable = show, read_only and VARIABLE in os.environ
        self._began = self._next_check = time.monotonic()
        self._next_line = self._began + FIRST_LINE_S

    def add(self, length: int) -> None:
        """Count bytes as done. Raise Cancelled if the step is read-only and nobody waits for its result."""
        self.done += length
        now = time.monotonic()
        if self._is_cancellable and now >= self._next_check:
            self._next_check = now + CANCEL_CHECK_S
            if _is_abandoned():
                raise Cancelled(f"interrupted while {self.title}")
        if self._show and now >= self._next_line:
            self._next_line = now + LINE_S
            self._show(self.describe())

    @property
    def news(self) -> str:
        """What ``describe`` tells apart from the time; empty if that is nothing."""
        return "" if self.title == WORKING and not self.done else f"{self.title} {self.done}"

    def describe(self) -> str:
        """Return the amount done, the average rate and the time left, as far as they are known."""
        seconds, done, total = time.monotonic() - self._began, self.done, self.total
        if done <= 0 or seconds <= 0:
            return f"{self.title}: running for {format_duration(seconds)}"
        amount, rate = format_byte_size(done), f"{format_byte_size(done / seconds)}/s"
        if total is None or done > total:
            return f"{self.title}: {amount}, {rate}, running for {format_duration(seconds)}"
        left = format_duration((total - done) * seconds / done)
        return f"{self.title}: {amount} of {format_byte_size(total)}, {rate}, {left} left"


_steps: list[Meter] = []
_printers: list[Printer] = []
_progress_at = [0.0]


@contextlib.contextmanager
def step(title: str, total: int | None = None, *, read_only: bool = False) -> t.Iterator[Meter]:
    """Measure the work inside the block. Of nested steps, the innermost is counted and shown."""
    current = Meter(title, total, _printers[-1] if _printers else None, read_only=read_only)
    with contextlib.ExitStack() as stack:
        if not _steps and VARIABLE in os.environ:
            with contextlib.suppress(OSError):  # the work matters more than its progress
                stack.enter_context(_serve(os.environ[VARIABLE]))
        _steps.append(current)
        stack.callback(_steps.remove, current)
        yield current


def advance(length: int = 0) -> None:
    """Count bytes for the current step, if there is one."""
    note_progress()
    if _steps:
        _steps[-1].add(length)


def note_progress(wait_s: float = 0.0) -> None:
    """Note that the work does not hang. ``wait_s``: it now begins a wait that ends by itself after so long."""
    _progress_at[0] = time.monotonic() + wait_s


def get_last_progress() -> float:
    """Return until when the work is known not to hang, on the monotonic clock."""
    return _progress_at[0]


@contextlib.contextmanager
def report_to(show: Printer) -> t.Iterator[None]:
    """Print the progress of the steps inside the block; for timers, command lines and the controller."""
    _printers.append(show)
    try:
        yield
    finally:
        _printers.pop()


def format_duration(seconds: float) -> str:
    minutes = round(seconds / 60)
    if seconds < 90:
        return f"{seconds:.0f} s"
    return f"{minutes} min" if minutes < 90 else f"{minutes // 60} h {minutes % 60} min"


def _is_abandoned() -> bool:
    """Tell whether standard output has lost its reader. Without a terminal, sshd sends no signal on Ctrl-C."""
    poll = select.poll()
    poll.register(1, select.POLLERR | select.POLLHUP)
    return bool(poll.poll(0))


@contextlib.contextmanager
def _serve(name: str) -> t.Iterator[None]:
    """Answer each connection with the line of the current step. A thread does so, in case the work hangs on a disk."""

    def answer() -> None:
        with contextlib.suppress(OSError):  # the listener was shut down
            while True:
                with listener.accept()[0] as client, contextlib.suppress(OSError, IndexError):
                    current = _steps[-1]
                    lines = f"{current.describe()}\n{current.news}\n{get_last_progress()}"
                    client.send(lines.encode(errors="replace"), socket.MSG_NOSIGNAL)

    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(f"\0{name}")
        listener.listen()
        thread = threading.Thread(target=answer, daemon=True)
        thread.start()
        try:
            yield
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join(1)
