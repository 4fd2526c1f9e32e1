# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs real code on a real directory, and then shows a test each state that a power cut or a disk fault can leave."""

from __future__ import annotations

import contextlib
import enum
import errno
import os
import typing as t
from pathlib import Path

from tests.faults.crash.cache import Cache
from tests.faults.crash.operations import Kind, Operation, intercept
from tests.faults.crash.trees import Directory, Entry

T = t.TypeVar("T")
Action = t.Callable[[], t.Any]


class Crash(t.NamedTuple):
    """A state after a power cut. ``is_done``: the action had returned before the power failed."""

    is_done: bool
    description: str


class Fault(enum.Enum):
    """How a disk fails. It does so from one operation on, until the action ends."""

    FULL = "ENOSPC for whatever needs space"
    UNWRITABLE = "EIO for each change and each sync"
    UNREADABLE = "EIO for each read of one file"

    def affects(self, operation: Operation) -> bool:
        if self is Fault.FULL:
            return operation.kind in (Kind.CREATE, Kind.WRITE)
        return (operation.kind is Kind.READ) == (self is Fault.UNREADABLE)


class Failure(t.NamedTuple):
    """A run in which ``operation`` failed first. The action raised ``error``, or else returned ``result``."""

    operation: Operation
    error: Exception | None
    result: t.Any


class Disks:
    """The directory ``root``, in which a test lays out its files. All that is there before an action is on the disk.

    ``is_full``: try all states, not the quick set. ``situation``: words for the state that the test is looking at.
    """

    def __init__(self, scratch: Path, *, is_full: bool) -> None:
        self.root, self.is_full = scratch.resolve() / "disks", is_full
        self.crash_states = self.faults = 0
        self.situation = ""
        self._mounts: list[Path] = []
        for path in (self.root, scratch / "spare"):
            path.mkdir()
        self._directory = Directory(self.root, scratch / "spare")

    def close(self) -> None:
        self._directory.close()

    def add(self, name: str) -> Path:
        """Make a directory that no rename or hard link can enter or leave during an action, as on another disk."""
        self._mounts.append(self.root / name)
        self._mounts[-1].mkdir()
        return self._mounts[-1]

    def cut_power(self, action: Action, *, quick: int | None = None, only_end: bool = False) -> t.Iterator[Crash]:
        """Run the action once. Then put each distinct state that a cut could have left into ``root``, and yield.

        ``quick``: the quick set has at most about this many states from before the end, evenly spread.
        ``only_end``: the power fails only after the end.
        """
        states = self._record(action, only_end=only_end)
        unfinished = [entries for entries, crash in states.items() if not (crash.is_done or only_end)]
        finished = [entries for entries, crash in states.items() if crash.is_done]
        assert len(states) > 1, "the action has changed nothing"
        for entries in (*self._thin_out(unfinished, quick), *finished):
            self._directory.put_back(entries)
            self.situation = states[entries].description
            self.crash_states += 1
            yield states[entries]
        self.situation = ""

    def inject(self, fault: Fault, action: Action, *, on: Path, quick: int | None = None) -> t.Iterator[Failure]:
        """Run the action from the present state once for each operation below ``on`` that the fault can hit.

        The disk works again when the failure is yielded. The present state is back after the last one.
        """
        start = self._directory.read().list_entries()
        rehearsal = _Injector(fault, on, None)
        self._run(action, rehearsal.watch)
        assert rehearsal.count, f"the action does nothing in {on} that could get {fault.value}"
        for number in self._thin_out(range(rehearsal.count), quick):
            self._directory.put_back(start)
            injector, error, result = _Injector(fault, on, number), None, None
            try:
                result = self._run(action, injector.watch)
            except Exception as raised:  # the test judges it
                error = raised
            assert injector.first, f"the action did not repeat its operation {number}; it ended with {error!r}"
            self.situation = f"{fault.value}, beginning with: {injector.first}\nThe action ended with {error!r}"
            self.faults += 1
            yield Failure(injector.first, error, result)
        self._directory.put_back(start)
        self.situation = ""

    def _record(self, action: Action, *, only_end: bool) -> dict[tuple[Entry, ...], Crash]:
        cache = Cache(self._directory.read())
        states: dict[tuple[Entry, ...], Crash] = {}

        def note_states(moment: str, *, is_done: bool = False) -> None:
            for tree, lost in cache.list_outcomes(is_full=self.is_full):
                entries = tree.list_entries()
                if is_done or entries not in states:
                    lines = [f"The power failed after: {moment}", *(f"Lost: {label}" for label in lost)]
                    states[entries] = Crash(is_done, "\n".join(lines).replace(f"{self.root}/", ""))

        @contextlib.contextmanager
        def watch(operation: Operation) -> t.Iterator[None]:
            yield
            if operation.kind is Kind.READ:
                return
            self._directory.forget(operation.path)
            cache.observe(self._directory.read(), str(operation))
            if operation.kind in (Kind.SYNC, Kind.SYNC_DATA) and operation.path.exists():
                cache.sync(operation.path.stat().st_ino, only_data=operation.kind is Kind.SYNC_DATA)
            if not only_end:
                note_states(str(operation))

        note_states("nothing")
        self._run(action, watch)
        cache.observe(self._directory.read(), "the work of another process")
        note_states("the end of the action", is_done=True)
        return states

    def _run(self, action: Action, watcher: t.Callable[[Operation], t.ContextManager[None]]) -> t.Any:
        def watch(operation: Operation) -> t.ContextManager[None]:
            source = operation.source or operation.path
            if any(source.is_relative_to(mount) != operation.path.is_relative_to(mount) for mount in self._mounts):
                raise _make_error(errno.EXDEV, operation)
            return watcher(operation)

        with intercept(self.root, watch):
            return action()

    def _thin_out(self, items: t.Sequence[T], quick: int | None) -> t.Sequence[T]:
        if self.is_full or quick is None or len(items) <= quick:
            return items
        return [items[(number + 1) * len(items) // quick - 1] for number in range(quick)]


class _Injector:
    """Counts the operations that a fault can hit, and lets it begin with that of this ``number``."""

    def __init__(self, fault: Fault, directory: Path, number: int | None) -> None:
        self._fault, self._directory, self._number = fault, directory, number
        self.count = 0
        self.first: Operation | None = None

    @contextlib.contextmanager
    def watch(self, operation: Operation) -> t.Iterator[None]:
        if self._fault.affects(operation) and operation.path.is_relative_to(self._directory):
            if self.count == self._number:
                self.first = operation
            self.count += 1
            if self.first and (self._fault is not Fault.UNREADABLE or operation.path == self.first.path):
                raise _make_error(errno.ENOSPC if self._fault is Fault.FULL else errno.EIO, operation)
        yield


def _make_error(number: int, operation: Operation) -> OSError:
    """Like the kernel's errors in Python, one of a call on an open file has no file name."""
    if operation.kind in (Kind.CREATE, Kind.RENAME, Kind.REMOVE):
        return OSError(number, os.strerror(number), str(operation.path))
    return OSError(number, os.strerror(number))
