# SPDX-License-Identifier: GPL-3.0-or-later
"""Knows the files of a database that a backup needs, the order in which to read them, and when a copy is complete.

Measured on 3.4.0, 4.1.4, 23.10.6, 24.10.4 and 26.1.0: a node starts with a copy whose ``.chk`` files were read before
any chunk, chaser.chk before writer.chk, and never with one whose ``.chk`` files were read last. A chunk above that of
writer.chk, or one that is missing, stops the start.

What a node makes again from its log is left out: the filter of existing streams, as an old one next to a new log makes
streams look absent; the progress of scavenges; kurrent.ddb of 25.1 and later, with the secondary indexes. That file
also has the schema registry, which the server does not rebuild. It can be copied only from a stopped node.
"""

from __future__ import annotations

import contextlib
import io
import os
import typing as t
from pathlib import Path

from ..common import data_files
from ..common.errors import FormatError, blame_file
from . import checkpoints, chunk_files, data_directory
from .checkpoints import CHASER, EPOCH, TRUNCATE
from .chunk_files import Chunk
from .data_directory import DataDirectory, Gaps, find_table_names
from .findings import Kind
from .identity import HEADER_BYTES


class BadChunk(FormatError):
    """A chunk is missing or has no valid header. During a scavenge that can be temporary."""


class MissingChunk(BadChunk):
    """No file has a chunk. It can be in an archive."""


@contextlib.contextmanager
def open_without_links(path: Path) -> t.Iterator[io.FileIO]:
    """Open a file of the node without following a link, which the node's account could have put in its place."""
    with blame_file(path), open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_CLOEXEC), "rb", buffering=0) as stream:
        yield stream


def order_checkpoints(names: t.Iterable[str]) -> list[str]:
    """Select the checkpoint files, in the order for copying them: chaser.chk must not be ahead of writer.chk."""
    order = {CHASER: 0, data_files.WRITER: 2}
    checkpoints = [name for name in names if name.endswith(".chk") and data_directory.LOG_FILE.fullmatch(name)]
    return sorted(checkpoints, key=lambda name: (order.get(name, 1), name))


def read_positions(db: Path) -> dict[str, int]:
    """Read the checkpoints that exist, by file name; FormatError if one has the wrong length."""
    by_file = {}
    for name in (CHASER, EPOCH, TRUNCATE, data_files.WRITER):
        # Old servers lack some of them, and require_positions refuses a log without writer.chk.
        with contextlib.suppress(FileNotFoundError), blame_file(db / name):
            content = (db / name).read_bytes()
            position = checkpoints.parse(content)
            if position is None:
                raise FormatError(f"{name} has {len(content)} bytes, expected 8")
            by_file[name] = position
    return by_file


def require_positions(found: t.Mapping[str, int]) -> None:
    """Raise FormatError for positions with which a node does not start, or starts and truncates its log."""
    writer = found.get(data_files.WRITER, 0)
    if writer <= 0:
        raise FormatError("the database is empty")
    for name in (CHASER, EPOCH):
        if found.get(name, 0) > writer:
            raise FormatError(f"{name} is at {found[name]}, after {data_files.WRITER} at {writer}")
    if found.get(TRUNCATE, -1) != -1:
        raise FormatError(f"the node is about to truncate its log at {found[TRUNCATE]}")


def was_truncated(before: t.Mapping[str, int], after: t.Mapping[str, int]) -> bool:
    """Tell whether a node has truncated its log between two reads, and perhaps written other events there."""
    writer = before[data_files.WRITER]
    return after[data_files.WRITER] < writer or before.get(EPOCH) != after.get(EPOCH, -1) < writer


def read_index_tables(index: Path) -> list[str]:
    """Read the names of the tables from an index map; none if a small node keeps its index in memory."""
    index_map = index / data_directory.INDEX_MAP
    with blame_file(index_map):
        return find_table_names(index_map.read_text("utf-8", "replace")) if index_map.exists() else []


def list_chunks(db: Path, writer: int, *, skips_gaps: bool = False) -> list[Chunk]:
    """List the chunk files that a copy of the log up to ``writer`` needs; BadChunk if one is missing or unusable.

    A header is accepted if it says where the next file begins. So the chunks of a later server can be copied, and it is
    the checksum that condemns a corrupt one. ``skips_gaps``: a node with an archive can lack any complete chunk.
    """
    chunks: list[Chunk] = []
    # A node that has filled its last chunk exactly may have made the next one, or not.
    for chunk in DataDirectory(db).follow_log(max(0, writer) + 1, Gaps.ANYWHERE if skips_gaps else Gaps.NOWHERE):
        number = chunk_files.parse_number(chunk.name)
        is_optional = bool(chunks) and chunks[-1].end == writer
        if is_optional and (chunk.has_fault(Kind.MISSING) or number != chunks[-1].last + 1):
            break
        if chunk.has_fault(Kind.MISSING):
            raise MissingChunk(f"chunk {number} is missing")
        if not chunk.chunk_size or chunk.last < number:
            raise BadChunk(f"{chunk.name} does not begin as a chunk")
        chunks.append(chunk)
    return chunks


def count_bytes_to_copy(chunk: Chunk, writer: int) -> int:
    """Return how much of a chunk file holds the log up to ``writer``. The rest of the active chunk is only reserved."""
    if chunk.end <= writer or chunk.is_encrypted:  # encryption moves the records to other places in the file
        return chunk.size
    return min(HEADER_BYTES + writer - chunk.start, chunk.size)


def has_checksum(path: Path, descriptor: int) -> bool:
    """Tell whether an open file of a node or a backup must match an MD5 that the server wrote into it.

    That of an encrypted chunk covers the encrypted bytes, and so needs no key (TFChunk.cs).
    """
    if path.name == data_directory.INDEX_MAP or find_table_names(path.name) == [path.name]:
        return True
    if not chunk_files.CHUNK.fullmatch(path.name):
        return False
    header = chunk_files.parse_header(os.pread(descriptor, HEADER_BYTES, 0))
    with contextlib.suppress(OSError):  # without writer.chk, as in a staging directory, the footer decides
        writer = checkpoints.parse(path.with_name(data_files.WRITER).read_bytes()) or 0
        if writer > header.end:  # a chunk before the active one is complete, even if it has lost its footer
            return True
        if (
            header.is_encrypted
        ):  # an active one is copied to its end, where the node may have written the footer meanwhile
            return False
    return chunk_files.ends_with_checksum(descriptor)


def find_first_chunk(names: t.Iterable[str]) -> int:
    """Return the lowest chunk number among file names, which is above 0 if older chunks are archived."""
    return min(chunk_files.select_newest(names), default=0)
