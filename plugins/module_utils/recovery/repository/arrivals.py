# SPDX-License-Identifier: GPL-3.0-or-later
"""Hashes large files while rclone downloads them, and starts their writeback.

The network, the processor and the disk then work at the same time, and the page cache is left to the running node.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import typing as t
from concurrent.futures import ThreadPoolExecutor

from ...host.files.links import open_file

if t.TYPE_CHECKING:
    from pathlib import Path

# A file is followed from this size on, which also limits how many are open.
FOLLOWED_BYTES = 8 * 1024 * 1024
_BLOCK_BYTES = 256 * 1024
_THREADS = 4


class _File:
    """An open file, and the SHA-256 of as much of it as has been read."""

    def __init__(self, descriptor: int) -> None:
        """Begin at the start of the file. The caller closes it."""
        self.descriptor, self.digest, self._done = descriptor, hashlib.sha256(), 0

    def read_on(self) -> None:
        """Hash what has been appended since the last call."""
        while block := os.pread(self.descriptor, _BLOCK_BYTES, self._done):
            self.digest.update(block)
            self._done += len(block)

    def write_behind(self) -> None:
        """Hash the new bytes, start their writeback, and drop the pages that have been written since the last call."""
        self.read_on()
        # The last page is left alone, because rclone is about to change it.
        if length := self._done - self._done % _BLOCK_BYTES:
            os.posix_fadvise(self.descriptor, 0, length, os.POSIX_FADV_DONTNEED)


class Arrivals:
    """The files that arrive in a directory, for use with ``with``. Their writer may replace, but not overwrite them.

    They are known by their inodes, since rclone 1.63 and later gives a file its name only at the end.
    """

    def __init__(self, directory: Path, *, syncs: bool) -> None:
        """Prepare to follow a directory, which need not exist yet. ``syncs``: its files must reach the disk."""
        self._directory, self._syncs, self._pool = directory, syncs, ThreadPoolExecutor(_THREADS)
        self._followed: dict[int, _File] = {}
        self._opened = contextlib.ExitStack()

    def __enter__(self) -> Arrivals:
        """Return this object."""
        return self

    def __exit__(self, *_error: object) -> None:
        """Wait for the threads, and close the files."""
        self._pool.shutdown()
        self.forget()

    def follow(self) -> None:
        """Hash what has arrived since the last call."""
        for path in self._directory.glob("*"):
            with contextlib.suppress(FileNotFoundError):  # rclone has renamed it, or given it up
                status = path.stat()
                if status.st_size >= FOLLOWED_BYTES and status.st_ino not in self._followed:
                    descriptor = self._opened.enter_context(open_file(path))
                    self._followed[os.fstat(descriptor).st_ino] = _File(descriptor)
        list(self._pool.map(_File.write_behind if self._syncs else _File.read_on, self._followed.values()))

    def forget(self) -> None:
        """Discard what has been hashed. Call this before any file may be overwritten."""
        self._followed.clear()
        self._opened.close()

    def finish(self, paths: t.Iterable[Path]) -> list[str]:
        """Return the SHA-256 of each of these complete files, after any sync; empty if it has not arrived."""
        return list(self._pool.map(self._finish_file, paths))

    def _finish_file(self, path: Path) -> str:
        """Hash the rest of one file, and sync it."""
        with contextlib.suppress(FileNotFoundError), open_file(path) as descriptor:
            # The earlier descriptor is told of every failed writeback since it was opened.
            file = self._followed.get(os.fstat(descriptor).st_ino) or _File(descriptor)
            file.read_on()
            if self._syncs:
                os.fsync(file.descriptor)
            return file.digest.hexdigest()
        return ""
