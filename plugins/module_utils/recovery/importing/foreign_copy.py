# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the intact log in a snapshot or a plain copy of a data directory. Changes nothing.

The files may have been copied in any order while the node wrote and scavenged, so the checkpoints are only limits. The
rules were measured with 144 copies on 24.10.14 and 26.1.0.
"""

from __future__ import annotations

import collections
import contextlib
import os
import typing as t
from pathlib import Path

from ...common import data_files
from ...common.errors import Again, CorruptionError, FormatError, Remedy, ServiceError
from ...common.sentences import join_names
from ...database import checkpoints, chunk_files, data_directory, scavenge_safety
from ...database.chunk_files import Chunk
from ...database.data_directory import DataDirectory
from ...database.identity import HEADER_BYTES
from ...database.integrity.verifying_read import Checksums, ServerChecksum, read_blocks
from ...database.log import records
from ...database.log.chunks import open_chunk
from ...database.log.reader import Cache, Log

REFUSED = "Nothing was imported"
_USE_ANOTHER = f"{REFUSED}. Use another copy"
_SHOWN_CANDIDATES = 10
_EPOCH_KEY = b'"epochId"'  # in the JSON of each epoch


class ChosenLog(Log):
    """The log that these chunks hold up to ``end``, whatever other files and checkpoints their directory has."""

    def __init__(self, directory: Path, chunks: t.Iterable[Chunk], end: int) -> None:
        """Open no file. The chunks must begin at position 0 and have no gaps."""
        self.directory, self.cache, self.findings, self.truncate = directory, Cache(), [], None
        self.start, self.end, self.written = 0, end, end
        self.chunks = [chunk for chunk in chunks if chunk.start < end]
        self._ends, self._salvage, self._last_epoch = [chunk.end for chunk in self.chunks], False, -1


class IntactLog(t.NamedTuple):
    """What can be imported of a copy: the ``log`` up to its last complete batch, and its last ``epoch``.

    ``reached``: how far the node is known to have written. ``verified``: the names of the chunks whose checksums have
    been compared already.
    """

    log: Log
    epoch: records.Epoch
    reached: int
    verified: frozenset[str]
    warnings: list[str]

    def is_whole(self, chunk: Chunk) -> bool:
        """Tell whether the whole file of a chunk belongs to the log, so that it must match its checksum."""
        return chunk.is_complete and chunk.end <= self.log.end


def find_database(path: Path) -> Path:
    """Return the one data directory at or below a path; raise ServiceError if there is none, or there are several.

    Directories inside a data directory, such as before-restore-TIME, count only if they are named.
    """

    def refuse_unreadable(error: OSError) -> t.NoReturn:
        """Stop the search, because the directory that cannot be listed may have a database."""
        hint = f"{REFUSED}. Check import_path, the host in --limit, and that the playbook runs with --become"
        raise ServiceError(f"cannot be searched for a database: {error.strerror}", where=error.filename, hint=hint)

    if os.path.isfile(path):
        hint = f"{REFUSED}. If it is an archive, unpack it, as with tar -xf, and name that directory in import_path"
        raise ServiceError("expected a directory, found a file", where=str(path), hint=hint)
    found = []
    for directory, subdirectories, files in os.walk(path, onerror=refuse_unreadable):
        subdirectories.sort()
        if data_directory.is_database(files):
            found.append(directory)
            subdirectories.clear()
    if not found:
        hint = f"{REFUSED}. Mount the snapshot or unpack the archive, and name its directory in import_path"
        raise ServiceError("expected a directory with chunk files here or below", where=str(path), hint=hint)
    if len(found) > 1:
        raise ServiceError(
            f"expected one database, found {len(found)}",
            where=str(path),
            hint=REFUSED,
            remedies=[Remedy(f"To import {db}", Again({"import_path": db})) for db in found[:_SHOWN_CANDIDATES]],
        )
    return Path(found[0])


def find_intact_log(db: Path) -> IntactLog:
    """Choose the chunks of a copy and the end of its log. Raise ServiceError or FormatError if it cannot be saved.

    Only the chunks on which that decision depends are verified here, so that an import reads the others once.
    """
    positions = DataDirectory(db).read_checkpoints().positions
    writer, truncate = positions.get(data_files.WRITER), positions.get(checkpoints.TRUNCATE, -1)
    files = _ChunkFiles(db, writer)
    chunks = files.choose_chain()
    last = chunks[-1]
    # A chunk with the right checksum is taken whole: writer.chk may be older, and even lie inside a scavenged chunk.
    limit = last.end if writer is None or files.is_intact(last) else max(last.start, min(writer, last.end))
    limit = data_directory.find_log_end(limit, truncate)
    chunks = [chunk for chunk in chunks if chunk.start < limit]
    if not chunks:
        raise ServiceError("the log is empty, or truncate.chk discards all of it", where=str(db), hint=_USE_ANOTHER)
    walked = _walk_last_chunk(chunks[-1], limit, is_intact=files.is_intact(chunks[-1]))
    readable, reached = walked.end, max(walked.reached, writer or 0)
    if last != chunks[-1] and not last.is_complete:  # the log ends before this chunk, so all its records are cut
        reached = max(reached, _walk_last_chunk(last, limit, is_intact=False).reached)
    if writer is None or data_directory.find_log_end(writer, truncate) > readable:
        files.require_no_later_chunk(last)
    log = ChosenLog(db, chunks, _find_last_batch_end(ChosenLog(db, chunks, readable), writer))
    epoch = _find_last_epoch(log)
    if log.end < readable and log.chunks[-1] != chunks[-1]:
        files.require_intact(log.chunks[-1])  # the cut removes its checksum
    warnings = [*_check_scavenges(log, writer), *_warn_of_lost_end(db, last, readable, writer, truncate)]
    return IntactLog(log, epoch, reached, files.list_verified(), warnings)


def matches_checksum(chunk: Chunk) -> bool:
    """Read a complete chunk, and tell whether it matches the MD5 in its footer."""
    checksums = Checksums(chunk.size, ServerChecksum.AT_END)
    checksums.add_all(read_blocks(chunk.path, 0, chunk.size))
    return checksums.is_complete and checksums.is_valid


def report_corruption(path: Path, reason: str = "its content does not match its checksum") -> CorruptionError:
    """Return the error for a corrupt file of the copy."""
    return CorruptionError(f"{path.name} is corrupt: {reason}", where=str(path.parent), hint=_USE_ANOTHER)


class _ChunkFiles:
    """All chunk files of a copy, which can have several versions of a chunk, and a partial copy of the newest."""

    def __init__(self, db: Path, writer: int | None) -> None:
        """List the files, without opening them. ``writer``: the position in writer.chk, if that is usable."""
        self._db, self._writer = db, writer or 0
        self._is_intact: dict[str, bool] = {}
        self._versions: dict[int, list[str]] = collections.defaultdict(list)  # by number, the newest first
        for name in sorted(filter(chunk_files.CHUNK.fullmatch, os.listdir(db)), reverse=True):
            self._versions[chunk_files.parse_number(name)].append(name)

    def choose_chain(self) -> list[Chunk]:
        """Return one file for each chunk from the first on, up to a gap or to a chunk that was not complete yet."""
        if 0 not in self._versions:
            raise self._report_gap(0)
        chain: list[Chunk] = []
        number = 0
        while number in self._versions:
            versions = [chunk_files.describe(self._db / name) for name in self._versions[number]]
            if any(chunk.is_encrypted for chunk in versions):
                raise ServiceError(
                    "is encrypted, so its last complete batch cannot be found",
                    where=str(versions[0].path),
                    hint=f"{REFUSED}. Start a node that has the master keys with the copy, and back up that node",
                )
            usable = [chunk for chunk in versions if not chunk.fault]
            usable = [chunk for chunk in usable if not chain or chunk.chunk_size == chain[0].chunk_size]
            complete = self._choose_complete(usable)
            chunk = complete or next((chunk for chunk in usable if not chunk.is_scavenged), None)
            if chunk is None and chain and 0 < self._writer <= chain[-1].end:
                break  # the node was only just writing this file, and the log does not need it
            if chunk is None:
                fault = versions[0].fault
                raise report_corruption(versions[0].path, fault.text if fault else "it is incomplete or altered")
            chain.append(chunk)
            if not complete:
                break
            number = chunk.last + 1
        return chain

    def _choose_complete(self, versions: t.Sequence[Chunk]) -> Chunk | None:
        """Return the newest intact version of a chunk. One that the log needs in any case is not verified yet."""
        for chunk in versions:
            is_needed = len(versions) == 1 and chunk.end < self._writer and chunk.last + 1 in self._versions
            if chunk.is_complete and (is_needed or self.is_intact(chunk)):
                return chunk
        return None

    def is_intact(self, chunk: Chunk) -> bool:
        """Tell whether a chunk is complete and matches its checksum. Each file is read only once."""
        if chunk.name not in self._is_intact:
            self._is_intact[chunk.name] = chunk.is_complete and matches_checksum(chunk)
        return self._is_intact[chunk.name]

    def require_intact(self, chunk: Chunk) -> None:
        """Raise CorruptionError unless a chunk is complete and matches its checksum."""
        if not self.is_intact(chunk):
            raise report_corruption(chunk.path)

    def list_verified(self) -> frozenset[str]:
        """Return the names of the chunks that have been found to match their checksums."""
        return frozenset(name for name, is_intact in self._is_intact.items() if is_intact)

    def require_no_later_chunk(self, last: Chunk) -> None:
        """Raise ServiceError if the copy has chunks after ``last``: then a part of the middle of its log is lost."""
        if max(self._versions) <= last.last:
            return
        if last.last + 1 not in self._versions:
            raise self._report_gap(last.last + 1)
        raise report_corruption(last.path, "it is incomplete or altered, and later chunks exist")

    def _report_gap(self, first: int) -> ServiceError:
        """Return the error for the missing chunks from the number ``first`` up to the next file."""
        following = min((number for number in self._versions if number > first), default=first + 1)
        missing = join_names(map(chunk_files.format_name, range(first, following)))
        return ServiceError(
            f"the copy lacks {missing}, in any version",
            where=str(self._db),
            hint=f"{_USE_ANOTHER}. A scavenge may have renamed chunks while they were copied, or archived them",
        )


class _Walk(t.NamedTuple):
    """Where the unbroken records of a chunk end: ``reached`` for all of them, and ``end`` for those within a limit."""

    end: int
    reached: int


def _walk_last_chunk(chunk: Chunk, limit: int, *, is_intact: bool) -> _Walk:
    """Read the records of the last chunk up to the first broken one. A scavenged chunk cannot be cut at ``limit``.

    Raise CorruptionError for a wrong checksum, unless a missing record shows that the chunk was still being written.
    """
    if is_intact and (chunk.is_scavenged or limit == chunk.end):
        return _Walk(chunk.end, chunk.end)
    if chunk.is_scavenged:
        raise report_corruption(chunk.path)
    stored_end = chunk.start + (chunk.used if chunk.is_complete else min(chunk.chunk_size, chunk.size - HEADER_BYTES))
    end = reached = chunk.start
    with contextlib.suppress(FormatError), open_chunk(chunk, stored_end) as reader:  # the walk ends at a broken record
        for record in reader.walk(0):
            reached = record.end
            end = reached if reached <= limit else end
    if chunk.is_complete and not is_intact and reached == stored_end:
        raise report_corruption(chunk.path)
    return _Walk(end, reached)


def _find_last_batch_end(log: Log, writer: int | None) -> int:
    """Return the end of the last complete batch. On old servers, a batch can begin in an earlier chunk."""
    scavenged = [chunk for chunk in log.chunks if chunk.is_scavenged]
    end, earliest = log.end, scavenged[-1].end if scavenged else 0
    for record in log.walk_back(log.end):
        ends_batch = record.flags & records.ENDS or not record.flags & records.COMMITTED
        if record.position < earliest:
            if ends_batch or writer == earliest or record.position < scavenged[-1].start:
                return max(end, earliest)
            raise ServiceError(
                f"{scavenged[-1].name} is scavenged and ends inside a batch, whose rest the copy lacks",
                where=str(log.directory),
                hint=_USE_ANOTHER,
            )
        # A scavenge point must end a complete chunk, or later cuts would not find it.
        is_open_point = record.stream == records.SCAVENGE_POINTS and end < log.chunks[-1].end
        if ends_batch and not (is_open_point and record.position >= log.chunks[-1].start):
            break
        end = record.position
    return end


def _find_last_epoch(log: Log) -> records.Epoch:
    """Search the log backwards for its last epoch, because epoch.chk can be older or newer than the chunks."""
    for chunk in reversed(log.chunks):
        if _contains(chunk, _EPOCH_KEY):
            epochs = [record for record in log.walk(chunk.start, chunk.end) if record.kind == records.EPOCH]
            if epochs:
                return records.parse_epoch(epochs[-1])
    raise ServiceError("the log has no complete record", where=str(log.directory), hint=_USE_ANOTHER)


def _contains(chunk: Chunk, text: bytes) -> bool:
    """Tell whether these bytes occur anywhere in a chunk file. That is much faster than parsing its records."""
    carried = b""
    for block in read_blocks(chunk.path, 0, chunk.size):
        if text in block or text in carried + block[: len(text)]:
            return True
        carried = block[-len(text) :]
    return False


def _check_scavenges(log: Log, writer: int | None) -> list[str]:
    """Raise ServiceError if a scavenge has removed events because of deletions that the log lacks.

    Return a warning if that cannot be told, as for servers before 22.10, which write no scavenge points.
    """
    if scavenge_safety.find_safe_start(log) is not None:
        return []
    chunk = [chunk for chunk in log.chunks if chunk.is_scavenged][-1]
    needs_point = chunk.version >= chunk_files.ENCRYPTED_VERSION or log.find_scavenge_point() is not None
    if needs_point or (writer is not None and writer < chunk.end):
        raise ServiceError(
            f"{chunk.name} was scavenged after the end of the log was copied, so it may lack events that were visible",
            where=str(log.directory),
            hint=_USE_ANOTHER,
        )
    return [f"{log.directory} has no scavenge point. If a scavenge ran during the copy, older events may be missing"]


def _warn_of_lost_end(db: Path, last: Chunk, readable: int, writer: int | None, truncate: int) -> list[str]:
    """Return a warning if the readable log ends before the position that the node had reached, or that is unknown."""
    if writer is None:
        return [f"{db} has no usable {data_files.WRITER}, so it is not known whether the end of its log is missing"]
    if readable >= writer:
        return []
    if readable >= data_directory.find_log_end(writer, truncate):
        return [f"{db}/{checkpoints.TRUNCATE} discards the log from position {truncate} to {writer}"]
    lacking = [f"the end of {last.name}"] if readable < last.end else []
    lacking += map(chunk_files.format_name, range(last.last + 1, (writer - 1) // last.chunk_size + 1))
    return [
        f"The node had written up to position {writer}, but {db} is intact only up to {readable}. It lacks "
        f"{join_names(lacking)}, and so does the backup. This is normal if the chunks were copied first"
    ]
