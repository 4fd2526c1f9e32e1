# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a long read of the log from pushing the server's own data out of the page cache."""

from __future__ import annotations

import contextlib
import os
import typing as t

from ...host.files.links import open_file

if t.TYPE_CHECKING:
    from pathlib import Path

    from .reader import Log

SLICE_BYTES = 16 * 1024 * 1024  # one byte in its middle stands for a slice


def spare_cache(log: Log, ranges: t.Iterable[tuple[int, int]]) -> t.Iterator[tuple[int, int]]:
    """Pass on the ranges of positions that the caller reads, and undo its effect on the page cache.

    After each complete chunk, the parts that were not cached before are evicted.
    """
    uncached: dict[Path, list[int]] = {}
    for low, high in ranges:
        paths = {chunk.path for chunk in map(log.find_chunk, (low, high - 1)) if chunk and chunk.end < log.end}
        for path in uncached.keys() - paths:
            _evict(path, uncached.pop(path))
        uncached |= {path: list(_find_uncached(path)) for path in paths - uncached.keys()}
        yield low, high


def _find_uncached(path: Path) -> t.Iterator[int]:
    """Yield the offsets of a file's slices that are not in the page cache; none if the system cannot tell."""
    # Not every platform and file system can probe the cache, which is then left as it is.
    with contextlib.suppress(OSError, AttributeError, NotImplementedError), open_file(path) as descriptor:
        os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_RANDOM)  # a probe must not read ahead
        for start in range(0, os.fstat(descriptor).st_size, SLICE_BYTES):
            with contextlib.suppress(BlockingIOError):  # which means that the slice is not cached
                os.preadv(descriptor, [bytearray(1)], start + SLICE_BYTES // 2, os.RWF_NOWAIT)
                continue
            yield start


def _evict(path: Path, starts: t.Iterable[int]) -> None:
    """Drop the slices of a file that begin at these offsets from the page cache."""
    with contextlib.suppress(OSError), open_file(path) as descriptor:  # a scavenge may have replaced it
        for start in starts:
            os.posix_fadvise(descriptor, start, SLICE_BYTES, os.POSIX_FADV_DONTNEED)
