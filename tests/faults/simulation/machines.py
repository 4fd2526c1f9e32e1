# SPDX-License-Identifier: GPL-3.0-or-later
"""The clock, the disks and the kills of the simulated machines, put in the place of Python's own functions."""

from __future__ import annotations

import contextlib
import functools
import os
import sys
import typing as t
from unittest import mock

from tests.support.kills import CHANGES

# Before the time of any real file, so that nothing looks stale on one computer and fresh on another.
START = 1_704_110_400
PLENTY_BYTES = 2**40

_BLOCK_BYTES = 4096


class Killed(BaseException):
    """Ends a run. Every later change of a file raises it again, so that no handler can clean up."""


class File(t.NamedTuple):
    """Changes whenever the file is written or replaced."""

    inode: int
    size: int
    modified: int


class Machines:
    """``now``: the true Unix time, to which the product's clock adds ``clock_error``. ``root`` has the hosts."""

    current: t.ClassVar[Machines | None] = None

    def __init__(self, root: str) -> None:
        self.root, self.now, self.clock_error = root, START, 0
        self.controller = f"{root}/controller"
        self._slept = 0.0
        self._capacities: dict[str, int] = {}
        self._changes_left: int | None = None

    @contextlib.contextmanager
    def install(self) -> t.Iterator[None]:
        replacements = {
            "time.time": lambda: float(self.now + self.clock_error),
            "time.monotonic": lambda: self.now + self._slept,
            "time.sleep": self._sleep,
            "os.fsync": lambda _descriptor: None,
            "os.fdatasync": lambda _descriptor: None,
            "os.statvfs": self._measure_disk,
        }
        with contextlib.ExitStack() as stack:
            for name, replacement in replacements.items():
                stack.enter_context(mock.patch(name, replacement))
            stack.enter_context(mock.patch.object(Machines, "current", self))
            yield

    def _sleep(self, seconds: float) -> None:
        self._slept += seconds

    def limit_disk(self, directory: str, free: int) -> None:
        """Put a directory on a disk of its own, which has so many bytes free now."""
        self._capacities[directory] = _measure_use(directory) + free

    def enlarge_disks(self) -> None:
        self._capacities.clear()

    def _measure_disk(self, path: str | os.PathLike[str]) -> os.statvfs_result:
        free = PLENTY_BYTES
        for directory, capacity in self._capacities.items():
            if os.path.realpath(path).startswith(directory):
                free = max(0, capacity - _measure_use(directory))
        return os.statvfs_result((1, 1, PLENTY_BYTES, free, free, 0, 0, 0, 0, 255))

    def kill_after(self, changes: int | None) -> None:
        """Let so many changes of files on the hosts pass, and raise Killed for all later ones. None lets all pass."""
        _begin_audit()
        self._changes_left = changes

    @contextlib.contextmanager
    def suspend_kill(self) -> t.Iterator[None]:
        """Let the servers work: a kill ends only the playbook."""
        left, self._changes_left = self._changes_left, None
        try:
            yield
        finally:
            self._changes_left = left

    def count_change(self, event: str, arguments: tuple[t.Any, ...]) -> None:
        if self._changes_left is None or str(arguments[0]).startswith(self.controller):
            return
        if event == "open" and (not arguments[2] & (os.O_WRONLY | os.O_RDWR) or "__pycache__" in str(arguments[0])):
            return
        if event == "open" and isinstance(arguments[0], int):  # only wraps a descriptor, which would leak
            return
        if not self._changes_left:
            raise Killed
        self._changes_left -= 1


def list_files(directory: str) -> dict[str, File]:
    """Describe the files below a directory, by path. The links of a killed upload lead to reused descriptors."""
    files = {}
    with os.scandir(directory) as entries:
        for entry in entries:
            if entry.is_dir(follow_symlinks=False):
                files.update(list_files(entry.path))
            else:
                status = entry.stat(follow_symlinks=False)
                files[entry.path] = File(status.st_ino, status.st_size, status.st_mtime_ns)
    return files


def _measure_use(directory: str) -> int:
    """Count whole blocks, as a file system does."""
    return sum(-(-file.size // _BLOCK_BYTES) * _BLOCK_BYTES for file in set(list_files(directory).values()))


def _audit(event: str, arguments: tuple[t.Any, ...]) -> None:
    if event in CHANGES and Machines.current:
        Machines.current.count_change(event, arguments)


@functools.cache
def _begin_audit() -> None:
    """Add the hook at its first use: it cannot be removed, and slows down every other test of the process."""
    sys.addaudithook(_audit)
