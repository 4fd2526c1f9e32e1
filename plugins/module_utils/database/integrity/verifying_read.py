# SPDX-License-Identifier: GPL-3.0-or-later
"""The one verifying read, for backups, restores, repairs, inspections and verify_data.

``Checksums`` takes the blocks of a file from any source: ``read_blocks``, the direct I/O of ``background.py``, or the
network. In the same pass it checks the checksum that the server wrote, and computes a CRC-32 for the caller to compare.
"""

from __future__ import annotations

import collections
import enum
import os
import typing as t
import zlib
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from ...common import meter
from ...host.files.links import open_file
from ..data_directory import INDEX_MAP
from .checksums import Md5Check, is_valid_map

BLOCK_BYTES = 256 * 1024  # stays in the processor's cache between its reading, its checksum and its writing
PENDING_BLOCKS = 32  # enough to keep the MD5 thread busy while a copy waits for the disk

Block = t.Union[bytes, memoryview]
# Yields the bytes of a file from a start to an end.
Read = t.Callable[[Path, int, int], t.Iterator[Block]]


class ServerChecksum(enum.Enum):
    """Where a file has a checksum that the server wrote."""

    NONE = enum.auto()  # the active chunk, checkpoints and Bloom filters
    AT_END = enum.auto()  # complete chunks and index tables
    IN_FIRST_LINE = enum.auto()  # the index map

    @classmethod
    def locate(cls, name: str, *, has_checksum: bool) -> ServerChecksum:
        """Return where a file of this name has its checksum, if it has one."""
        if not has_checksum:
            return cls.NONE
        return cls.IN_FIRST_LINE if name == INDEX_MAP else cls.AT_END


class Checksums:
    """Checks the first ``length`` bytes of one file as they pass.

    ``crc32`` covers the offsets in ``crc_range``, and continues the CRC ``crc_before``. ``done``: the bytes so far.
    """

    def __init__(self, length: int, stored: ServerChecksum, crc_range: range = range(0), crc_before: int = 0) -> None:
        """Begin to check the first ``length`` bytes of a file. ``stored`` says where the server has put its MD5."""
        self.length, self._stored, self._crc_range = length, stored, crc_range
        self._md5, self._map = Md5Check(length), bytearray()
        self.crc32, self.done = crc_before, 0

    @property
    def is_valid(self) -> bool:
        """Whether the bytes so far match the server's checksum. True for a file that has none."""
        if self._stored is ServerChecksum.IN_FIRST_LINE:
            return is_valid_map(bytes(self._map))
        return self._stored is ServerChecksum.NONE or self._md5.is_valid

    @property
    def is_complete(self) -> bool:
        """Whether all expected bytes have passed, which they do not if the file is too short."""
        return self.done >= self.length

    @property
    def has_blank_checksum(self) -> bool:
        """Whether the file ends with zeros in place of an MD5."""
        return not any(self._md5.stored)

    def add(self, block: Block) -> None:
        """Take the next block of the file."""
        self._add_to_server_checksum(block)
        self._add_to_crc(block)

    def add_all(self, blocks: t.Iterable[Block]) -> None:
        """Take all blocks of the file. Each is used before the next one is asked for."""
        for block in blocks:
            self.add(block)

    def pass_on(self, blocks: t.Iterable[bytes]) -> t.Iterator[bytes]:
        """Take all blocks and yield them, while a thread computes the MD5, which takes longer than the rest of a copy.

        The last block of a corrupt file is withheld, so that no corrupt copy looks whole. Ask ``is_valid`` afterwards.
        """
        last = b""
        pending: collections.deque[Future[None]] = collections.deque()
        with ThreadPoolExecutor(1) as thread:  # it starts only when it gets work
            for block in blocks:
                if self._stored is not ServerChecksum.NONE:
                    pending.append(thread.submit(self._add_to_server_checksum, block))
                self._add_to_crc(block)
                if last:
                    yield last
                last = block
                if len(pending) == PENDING_BLOCKS:
                    pending.popleft().result()
        if last and self.is_valid:
            yield last

    def _add_to_server_checksum(self, block: Block) -> None:
        """Add the next block to the MD5, or keep it if it is a part of the index map, which is small."""
        if self._stored is ServerChecksum.AT_END:
            self._md5.add(block)
        elif self._stored is ServerChecksum.IN_FIRST_LINE:
            self._map += block

    def _add_to_crc(self, block: Block) -> None:
        """Count the next block, and add its part within ``crc_range`` to the CRC."""
        start, stop = max(0, self._crc_range.start - self.done), max(0, self._crc_range.stop - self.done)
        self.crc32 = zlib.crc32(memoryview(block)[start:stop], self.crc32)
        self.done += len(block)


def read_blocks(path: Path, start: int, end: int, *, reports_progress: bool = True) -> t.Iterator[bytes]:
    """Yield the bytes of a file from ``start`` to ``end``, or to its own end if it is shorter. Follow no link."""
    with open_file(path) as descriptor:
        yield from read_open_file(descriptor, start, end, reports_progress=reports_progress)


def read_open_file(descriptor: int, start: int, end: int, *, reports_progress: bool = True) -> t.Iterator[bytes]:
    """Yield the bytes of an open file from ``start`` to ``end``, or to its own end if it is shorter."""
    while start < end and (block := os.pread(descriptor, min(BLOCK_BYTES, end - start), start)):
        if reports_progress:
            meter.advance(len(block))
        start += len(block)
        yield block
