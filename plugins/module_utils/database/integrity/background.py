# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads whole files next to a running server: at idle priority, at a limited rate, and past the page cache.

Direct I/O neither fills the cache nor drops the server's pages from it, and it returns what is really on the disk.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import mmap
import os
import shutil
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ...common import meter
from ...common.errors import ConfigError
from ...host import programs
from ...host.files.links import open_file

MIB = 1024 * 1024
BLOCK_BYTES = 4 * MIB


def lower_priority() -> None:
    """Give this process the lowest CPU and I/O priority. Python has no call for the latter, so this runs ionice."""
    os.nice(19)
    if ionice := shutil.which("ionice"):
        programs.run([ionice, "-c", "3", "-p", str(os.getpid())])


class Reader:
    """Reads files past the page cache, at most ``rate`` MiB a second; 0 means no limit."""

    def __init__(self, rate: int = 0) -> None:
        """Prepare to read files without filling the page cache, at most ``rate`` MiB a second; 0 means no limit."""
        if rate < 0:
            raise ConfigError(f"expected MiB per second, or 0 for no limit, got {rate}", where="rate limit")
        self._rate, self._due = rate * MIB, time.monotonic()
        self._buffers = [memoryview(mmap.mmap(-1, BLOCK_BYTES)) for _each in range(2)]  # aligned, for direct I/O

    def read(self, path: Path, start: int, end: int) -> t.Iterator[memoryview]:
        """Yield a range of a file. A block is valid until the next one is asked for."""
        # The kernel does not read ahead for direct I/O, so a thread does.
        with open_file(path) as descriptor, ThreadPoolExecutor(1) as thread:
            with contextlib.suppress(OSError, AttributeError):  # not every file system and platform has it
                fcntl.fcntl(descriptor, fcntl.F_SETFL, os.O_DIRECT)
            at = start - start % BLOCK_BYTES
            block = self._read_block(descriptor, at)
            while block:
                following = at + len(block)
                ahead = thread.submit(self._read_block, descriptor, following) if following < end else None
                yield block[max(0, start - at) : end - at]
                self.limit_rate(len(block))
                at, block = following, ahead.result() if ahead else block[:0]

    def _read_block(self, descriptor: int, at: int) -> memoryview:
        """Read the block at an offset into the buffer that is not in use, without direct I/O if that is refused."""
        self._buffers.reverse()
        buffer = self._buffers[0]
        try:
            return buffer[: os.preadv(descriptor, [buffer], at)]
        except OSError as error:
            if error.errno != errno.EINVAL:
                raise
            fcntl.fcntl(descriptor, fcntl.F_SETFL, 0)  # the file system accepts the flag, but not this read
            return buffer[: os.preadv(descriptor, [buffer], at)]

    def limit_rate(self, length: int) -> None:
        """Report the progress of one block, and sleep as long as the rate limit requires."""
        meter.advance(length)
        if self._rate:
            now = time.monotonic()
            self._due = max(now, self._due + length / self._rate)  # a stall earns no burst
            time.sleep(self._due - now)  # the rate limit
