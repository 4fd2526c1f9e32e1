# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the chunks that are inspected or cut with their checksums. A record alone does not show a changed byte."""

from __future__ import annotations

import os
import zlib

from ..host.files.links import open_file
from . import backup_manifest
from .chunk_files import CHUNK
from .findings import Finding, Kind
from .integrity import last_verification
from .integrity.verifying_read import Checksums, ServerChecksum, read_blocks, read_open_file
from .log.reader import Log


def list_known(log: Log) -> list[Finding]:
    """Return the chunks of the log that the last verification of this node found corrupt, by their paths."""
    known = last_verification.read(log.directory).findings
    return [found._replace(file=str(log.directory / name)) for name, found in known.items() if CHUNK.fullmatch(name)]


def check_range(log: Log, start: int, end: int) -> list[Finding]:
    """Read the complete chunks between two positions, and return a finding for each that fails its checksum."""
    findings, known = [], log.cache.checksums
    while start < end and (chunk := log.find_chunk(start)):
        start = chunk.end
        if start < log.written:
            path = chunk.location
            if path not in known:
                known[path] = _matches_checksum(path)
            if not known[path]:
                findings.append(Finding(str(chunk.path), Kind.ALTERED))
    return findings


def check_last_of_backup(log: Log, position: int) -> list[Finding]:
    """Return a finding if a position is in the unfinished chunk of a backup, and that differs from ``backup.json``."""
    chunk = log.find_chunk(position)
    if chunk is None or chunk.end < log.written:
        return []
    file = backup_manifest.load(log.directory.parent).files.get(f"{log.directory.name}/{chunk.name}")
    if file is None:
        return []
    crc32 = 0
    for block in read_blocks(chunk.path, 0, file.used, reports_progress=False):
        crc32 = zlib.crc32(block, crc32)
    return [] if crc32 == file.crc32 else [Finding(str(chunk.path), Kind.ALTERED)]


def _matches_checksum(path: str) -> bool:
    """Read a complete chunk, and tell whether it matches its MD5. One that states no MD5 passes."""
    with open_file(path) as descriptor:
        size = os.fstat(descriptor).st_size
        checksums = Checksums(size, ServerChecksum.AT_END)
        checksums.add_all(read_open_file(descriptor, 0, size, reports_progress=False))  # the caller counts positions
    return checksums.is_valid or checksums.has_blank_checksum
