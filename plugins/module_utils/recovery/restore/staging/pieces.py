# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes one file of a restore well enough to recognize it on another host, without reading all of it."""

from __future__ import annotations

import hashlib
import os
import typing as t
from pathlib import Path

from ....database import chunk_files, contents, identity
from ....database.chunk_files import Chunk
from ....host.files.links import open_file

END_BYTES, INNER_BYTES = identity.HEADER_BYTES, 512
_RANGE_BYTES = 18  # of a chunk's header: its format, its numbers and whether it is scavenged, but not its GUID
_MD5_DIGITS = 32  # at the end of a complete chunk or a table, in hex
NO_CRC = -1


class FileFingerprint(t.NamedTuple):
    """What all copies of a file have in common: the size, the start of the header, and samples of the content."""

    size: int
    header: str
    samples: str


class Piece(t.NamedTuple):
    """A file of ``size`` bytes, of which the first ``used`` come from ``path`` and the rest are zeros.

    ``head`` and ``tail`` are the ends of those bytes in hex, and ``middle`` is a digest of samples between them.
    ``has_md5``: they include a checksum that the server wrote. ``is_final``: a node never changes this file.
    """

    path: str
    size: int
    used: int
    head: str
    middle: str
    tail: str
    has_md5: bool
    crc32: int = NO_CRC
    is_final: bool = False

    @property
    def likeness(self) -> FileFingerprint:
        """The size, header fields and samples that all nodes' copies of this file share, to find a matching one.

        Before 24.6, each node writes its own chunk header and footer.
        """
        return FileFingerprint(self.size, self.head[: 2 * _RANGE_BYTES], self.middle)

    @property
    def footer_sizes(self) -> str:
        """The footer of a complete chunk without its MD5. It states how many bytes of records the chunk has."""
        return self.tail[:-_MD5_DIGITS]

    @property
    def ends_with_md5(self) -> bool:
        """Whether the last bytes, where the server writes its MD5, are anything but zeros."""
        return bool(self.tail[-_MD5_DIGITS:].strip("0"))

    @property
    def is_from_backup(self) -> bool:
        """Whether this is a whole file of a backup, whose manifest has given it a CRC."""
        return self.crc32 != NO_CRC

    def has_ends_of(self, other: Piece) -> bool:
        """Tell whether two files have the same header and footer, and so state the same MD5."""
        return (self.head, self.tail) == (other.head, other.tail)


def sample(path: Path, used: int | None = None) -> Piece:
    """Describe a file, or its first ``used`` bytes, by reading its two ends and two short ranges between them."""
    with open_file(path) as descriptor:
        size = os.fstat(descriptor).st_size
        end = size if used is None else used
        head = os.pread(descriptor, min(END_BYTES, end), 0).hex()
        tail = os.pread(descriptor, min(END_BYTES, end), max(0, end - END_BYTES)).hex()
        # Event data can repeat, but the first record has a unique ID.
        inner = b""
        for start in (END_BYTES, end // 2):
            inner += os.pread(descriptor, max(0, min(INNER_BYTES, end - END_BYTES - start)), start)
        middle = hashlib.sha256(inner).hexdigest()[:16]
        has_md5 = end == size and contents.has_checksum(path, descriptor)
    return Piece(str(path), size, end, head, middle, tail, has_md5)


def cut_chunk(chunk: Chunk, cut: int) -> Piece:
    """Describe the chunk in which a log ends after a cut: its bytes before that position, then zeros, and no footer.

    Restores, derived backups and repairs all end a log with this file, on which the node goes on writing.
    """
    return sample(chunk.path, identity.HEADER_BYTES + cut - chunk.start)._replace(size=chunk.active_bytes)


def count_bytes_after(chunks: t.Iterable[Piece], position: int) -> int:
    """Add up the bytes of chunk files after a position. Positions would not tell: they jump at a scavenge point."""
    total = 0
    for chunk in chunks:
        header = chunk_files.parse_header(bytes.fromhex(chunk.head))
        if position < header.end:
            total += max(0, chunk.used - END_BYTES - max(0, position - header.start))
    return total
