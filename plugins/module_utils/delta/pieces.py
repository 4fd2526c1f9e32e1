# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Describes one file of a restore well enough to recognize it on another host, without reading all of it."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.backup import contents
from ansible_collections.eventstore.cluster.plugins.module_utils.log.chunks import open_file

END_BYTES, MIDDLE_BYTES = identity.HEADER_BYTES, 48
_RANGE_BYTES = 18  # of a chunk's header: its format, its numbers and whether it is scavenged, but not its GUID
NO_CRC = -1


class Piece(t.NamedTuple):
    """A file of ``size`` bytes, of which the first ``used`` come from ``path`` and the rest are zeros.

    ``head``, ``middle`` and ``tail`` are samples of those bytes, in hex. ``is_final``: a node never changes this file.
    ``has_md5``: they include a checksum that the server wrote.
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
    def likeness(self) -> tuple[int, str, str]:
        """What all nodes' copies of a file have in common. Before 24.6 each writes its own chunk header and footer."""
        return self.size, self.head[: 2 * _RANGE_BYTES], self.middle

    def has_ends_of(self, other: Piece) -> bool:
        """Tell whether two files have the same header and footer, and so state the same MD5."""
        return (self.head, self.tail) == (other.head, other.tail)


def sample(path: Path, used: int | None = None) -> Piece:
    """Describe a file, or its first ``used`` bytes, with three small reads."""
    with open_file(path) as descriptor:
        size = os.fstat(descriptor).st_size
        end = size if used is None else used
        places = ((0, END_BYTES), (end // 2, MIDDLE_BYTES), (max(0, end - END_BYTES), END_BYTES))
        head, middle, tail = (os.pread(descriptor, min(length, end - start), start).hex() for start, length in places)
        has_md5 = end == size and contents.has_checksum(path, descriptor)
    return Piece(str(path), size, end, head, middle, tail, has_md5)


__all__ = ["END_BYTES", "NO_CRC", "Piece", "sample"]
