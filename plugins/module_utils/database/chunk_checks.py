# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Compares the chunks that are inspected or cut with their checksums. A record alone does not show a changed byte."""

from __future__ import annotations

import zlib

from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.database.chunk_files import Chunk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import CHUNK
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.verifying_read import (
    Checksums,
    ServerChecksum,
    read_blocks,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log

_ALTERED = "wrong checksum, so events in it may be altered"


def list_known(log: Log) -> list[str]:
    """Return a sentence for each chunk of the log that the last verification of this node found corrupt."""
    faults = last_verification.read_faults(log.directory)
    return [f"{log.directory / name}: {text}" for name, text in faults.items() if CHUNK.fullmatch(name)]


def check_range(log: Log, start: int, end: int) -> list[str]:
    """Read the complete chunks between two positions, and return a sentence for each that fails its checksum."""
    faults, known = [], log.cache.checksums
    while start < end and (chunk := log.find_chunk(start)):
        if chunk.end < log.written:
            if chunk.path not in known:
                known[chunk.path] = _matches_checksum(chunk)
            if not known[chunk.path]:
                faults.append(f"{chunk.path}: {_ALTERED}")
        start = chunk.end
    return faults


def check_last_of_backup(log: Log, position: int) -> list[str]:
    """Return a sentence if a position is in the unfinished chunk of a backup, and that differs from ``backup.json``."""
    chunk = log.find_chunk(position)
    if chunk is None or chunk.end < log.written:
        return []
    file = backup_manifest.load(log.directory.parent).files.get(f"{log.directory.name}/{chunk.name}")
    if file is None:
        return []
    crc32 = 0
    for block in read_blocks(chunk.path, 0, file.used, reports_progress=False):
        crc32 = zlib.crc32(block, crc32)
    return [] if crc32 == file.crc32 else [f"{chunk.path}: {_ALTERED}"]


def _matches_checksum(chunk: Chunk) -> bool:
    """Read a complete chunk, and tell whether it matches its MD5. One that states no MD5 passes."""
    size = chunk.path.lstat().st_size
    checksums = Checksums(size, ServerChecksum.AT_END)
    checksums.add_all(read_blocks(chunk.path, 0, size, reports_progress=False))  # the caller counts positions
    return checksums.is_valid or checksums.has_blank_checksum


__all__ = ["check_last_of_backup", "check_range", "list_known"]
