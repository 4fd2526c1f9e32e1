# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the files of a survey, verifies their checksums, and computes the digests by which nodes are compared."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ...common import meter
from .. import checkpoints
from ..chunk_files import UNKNOWN, Chunk
from ..findings import Finding, Kind, classify_error, suppress_faults
from ..identity import HEADER_BYTES
from . import background
from .structure import BLOOM, IndexFile, Survey
from .verifying_read import Checksums, Read, ServerChecksum, read_blocks

_FILTER_HEADER_BYTES = 64
_EMPTY_TABLE_BYTES = 272  # header, footer and MD5


def digest_records(path: Path, length: int) -> int:
    """Compute the CRC-32 of the first ``length`` bytes of a chunk's records, to compare it with another node's."""
    checksums = Checksums(length, ServerChecksum.NONE, range(length))
    checksums.add_all(read_blocks(path, HEADER_BYTES, HEADER_BYTES + length))
    return checksums.crc32


def verify_chunk(db: Path, file: Chunk, read: Read = read_blocks) -> Chunk:
    """Read a complete chunk, and return it with its digest, and with a fault if it fails its checksum or a read."""
    if file.fault or not file.is_complete:
        return file
    try:
        is_valid, digest = _verify_md5(db / file.name, file.size, HEADER_BYTES, HEADER_BYTES + file.used, read)
    except OSError as error:
        return file._replace(fault=_classify_read_error(file.name, error), digest=UNKNOWN)
    return file._replace(fault=None if is_valid else Finding(file.name, Kind.WRONG_CHECKSUM), digest=digest)


def verify_index_file(index: Path, file: IndexFile, read: Read = read_blocks) -> IndexFile:
    """Read an index table or a Bloom filter, and return it with its digest, and with a fault if it is corrupt."""
    if file.fault:
        return file
    path, kind = index / file.name, Kind.BLANK if file.is_filter else Kind.WRONG_CHECKSUM
    try:
        is_valid, digest = (
            _verify_filter(path, file.size, read)
            if file.is_filter
            else _verify_md5(path, file.size, 0, file.size, read)
        )
    except OSError as error:
        return file._replace(fault=_classify_read_error(file.key, error), digest=UNKNOWN)
    return file._replace(fault=None if is_valid else Finding(file.key, kind), digest=digest)


class _Scanned(t.NamedTuple):
    """Whether a file has passed its check, and the CRC-32 by which nodes compare it."""

    is_valid: bool
    digest: int


def _verify_md5(path: Path, size: int, start: int, end: int, read: Read) -> _Scanned:
    """Check the MD5 at the end of a chunk or a table, and compute the digest of its bytes from ``start`` to ``end``."""
    checksums = Checksums(size, ServerChecksum.AT_END, range(start, end))
    checksums.add_all(read(path, 0, size))
    return _Scanned(checksums.is_valid, checksums.crc32)


def _verify_filter(path: Path, size: int, read: Read) -> _Scanned:
    """Compute the digest of a Bloom filter, which is invalid if it has only zeros although it must have streams.

    The server accepts such a filter, and then does not find the streams (measured).
    """
    checksums, is_blank = Checksums(size, ServerChecksum.NONE, range(size)), True
    has_streams = _must_have_streams(path)  # before the filter is read, as the server may flush it meanwhile
    for block in read(path, _FILTER_HEADER_BYTES, size):
        checksums.add(block)
        is_blank = is_blank and bytes(block).count(0) == len(block)
    return _Scanned(not (is_blank and has_streams), checksums.crc32)


def _must_have_streams(path: Path) -> bool:
    """Tell whether a Bloom filter must have entries, so that one of only zeros is corrupt.

    A scavenge can empty a table, and the filter of all streams is blank until its first flush.
    """
    if path.suffix == BLOOM:
        with suppress_faults():
            return path.with_suffix("").stat().st_size > _EMPTY_TABLE_BYTES
        return True
    return (
        checkpoints.parse(b"".join(read_blocks(path.with_suffix(".chk"), 0, checkpoints.CHECKPOINT_BYTES))) or 0
    ) > 0


def _classify_read_error(name: str, error: OSError) -> Finding | None:
    """Return the finding for a failed read; None if the file has vanished, as a scavenge or a merge replaces files."""
    finding = classify_error(name, error)
    return None if finding.kind is Kind.MISSING else finding


def scan(
    found: Survey, suspects: t.Container[str] = (), is_enough: t.Callable[[bool], bool] = lambda _bad: False
) -> bool:
    """Verify the files of a survey in place: the suspects, then the chunks from the newest on, then the index.

    After the suspects, it stops once ``is_enough``, which is told whether there is a fault. Return whether it read all.
    """
    files: list[tuple[int, Chunk | IndexFile]] = [*enumerate(found.chunks)]
    files.reverse()
    files += enumerate(found.index_files)
    has_fault = bool(found.faults)
    read = background.Reader().read  # the page cache can still have an intact copy of a corrupt block
    with meter.step("verifying checksums", sum(file.size for _number, file in files), read_only=True):
        for number, file in sorted(files, key=lambda item: item[1].name not in suspects):
            if file.name not in suspects and is_enough(has_fault):
                return False
            if isinstance(file, Chunk):
                found.chunks[number] = verify_chunk(found.db, file, read)
                has_fault |= bool(found.chunks[number].fault)
            else:
                found.index_files[number] = verify_index_file(found.index, file, read)
                has_fault |= bool(found.index_files[number].fault)
    return True
