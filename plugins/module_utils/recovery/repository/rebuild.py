# SPDX-License-Identifier: GPL-3.0-or-later
"""Appends segments to a private copy of a log. The chunks become byte for byte what the server wrote."""

from __future__ import annotations

import hashlib
import os
import struct
import typing as t

from ...common.errors import CorruptionError, blame_file
from ...database import chunk_files
from ...database.chunk_files import ALIGNMENT, FOOTER_BYTES, MD5_BYTES
from ...database.identity import HEADER_BYTES
from . import segment_file

if t.TYPE_CHECKING:
    from pathlib import Path

# The flags "complete" and "wide map", the bytes of the records on the disk and in the log, and the bytes of the map.
_FOOTER, _FLAGS = struct.Struct("<Biqi"), 3
_BLOCK_BYTES = 1024 * 1024


def append(db: Path, position: int, segment: Path, limit: int | None = None) -> int:
    """Continue the log that ends at ``position`` with a downloaded segment, at most to ``limit``; return its new end.

    This overwrites the last chunk in ``db``, which must not be a link to a backup's file. The caller writes the
    checkpoints and syncs. Raise CorruptionError if the segment is damaged or does not continue this log.
    """
    content = segment_file.read(segment)
    header = chunk_files.parse_header(content.header)
    end = header.end if content.footer else content.start + len(content.records)
    stop = end if limit is None else min(end, limit)
    if stop <= position:
        return position
    if content.start > position:
        raise _build_mismatch(segment, f"the log from position {position} to {content.start} is missing")
    names = chunk_files.select_newest(os.listdir(db))
    if position == header.start and header.first - 1 in names:
        _complete_if_full(db / names[header.first - 1])
    if position > header.start and header.first not in names:
        raise _build_mismatch(segment, f"the beginning of chunk {header.first} is missing")
    path = db / names.get(header.first, chunk_files.format_name(header.first))
    records = content.records[: stop - content.start]
    offset = content.start - header.start
    with blame_file(path), open(os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o640), "r+b") as stream:
        stream.seek(HEADER_BYTES + offset)
        if stream.read(position - content.start) != records[: position - content.start]:
            raise _build_mismatch(segment, f"the segment differs from the log before position {position}")
        stream.seek(0)
        stream.write(content.header)
        stream.seek(HEADER_BYTES + offset)
        stream.write(records)
        stream.truncate()
        stream.truncate(_align(HEADER_BYTES + header.chunk_size + FOOTER_BYTES))
    # The server's MD5 covers the part of the backup and of all segments of this chunk.
    if content.footer and stop == end and complete_chunk(path, offset + len(records)) != content.footer:
        raise _build_mismatch(segment, f"the rebuilt chunk {header.first} does not have the server's checksum")
    return stop


def _complete_if_full(path: Path) -> None:
    """Complete a chunk that records fill exactly, which the server leaves without a footer until the next write."""
    chunk = chunk_files.describe(path)
    if not chunk.fault and not chunk.is_complete:
        complete_chunk(path, chunk.chunk_size)


def complete_chunk(path: Path, used: int) -> bytes:
    """Cut an active chunk after ``used`` bytes of records, and write and return its footer as the server would."""
    md5 = hashlib.md5(usedforsecurity=False)
    footer = _FOOTER.pack(_FLAGS, used, used, 0).ljust(FOOTER_BYTES - MD5_BYTES, b"\0")
    with blame_file(path), open(os.open(path, os.O_RDWR | os.O_NOFOLLOW), "r+b") as stream:
        stream.truncate(HEADER_BYTES + used)
        stream.seek(_align(HEADER_BYTES + used + FOOTER_BYTES) - FOOTER_BYTES)
        stream.write(footer)
        stream.seek(0)
        while block := stream.read(_BLOCK_BYTES):
            md5.update(block)
        stream.write(md5.digest())
    return footer + md5.digest()


def _align(size: int) -> int:
    """Round a size up to that of a chunk file."""
    return size + -size % ALIGNMENT


def _build_mismatch(segment: Path, problem: str) -> CorruptionError:
    """Return the error for a segment that does not fit the log."""
    return CorruptionError(problem, where=segment.name, hint="Restore to a time before it, or from another backup")
