# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies all files of one node, continues an interrupted run, and stores the result."""

from __future__ import annotations

import contextlib
import json
import os
import time
import typing as t
from pathlib import Path

from ...common import meter
from ...common.errors import ServiceError
from ...common.space import format_byte_size
from .. import checkpoints, chunk_files, data_directory
from ..chunk_files import UNKNOWN, Chunk
from ..data_directory import DataDirectory
from ..findings import Finding
from ..log.messages import format_count
from . import background, last_verification, scanner
from .structure import IndexFile, Survey, survey

RECENT_S = 7 * 86400  # how long a verified file is trusted, by a scavenge and by a resumed run
SAVE_S = 30.0

_File = t.TypeVar("_File", Chunk, IndexFile)


class Verified(t.NamedTuple):
    """A file that was intact at ``time``. ``stamp`` changes when the file is written or replaced."""

    stamp: str
    time: float
    digest: int


class Progress(t.NamedTuple):
    """``began``: when the unfinished run began; 0 if the last run has finished."""

    began: float
    files: dict[str, Verified]


def parse_progress(content: bytes) -> Progress:
    """Parse the stored progress. If it is invalid, all files are read again."""
    try:
        stored = json.loads(content)
        files = {
            name: Verified(str(stamp), float(when), int(digest))
            for name, (stamp, when, digest) in stored["files"].items()
        }
        return Progress(float(stored["began"]), files)
    except (AttributeError, KeyError, OverflowError, RecursionError, TypeError, ValueError):
        return Progress(0, {})


class Verification:
    """One run over a node's files. Without ``keeps_notes`` it neither uses nor stores earlier results.

    ``notes``: what the operator should know besides the faults, such as what could not be verified.
    ``has_archive``: None if the caller does not know; the last run that knew has stored it.
    """

    def __init__(
        self,
        db: Path,
        index: Path | None = None,
        *,
        has_archive: bool | None = False,
        rate: int = 0,
        keeps_notes: bool = True,
    ) -> None:
        """Survey the files and load the earlier results; ServiceError if the directory has no database."""
        self._reader, self._keeps_notes = background.Reader(rate), keeps_notes
        if not db.exists() or not data_directory.is_database(os.listdir(db)):
            raise ServiceError("expected a database, found neither chunks nor writer.chk", where=str(db))
        stored = last_verification.read(db) if keeps_notes else last_verification.Record(0, {})
        self._has_archive = True if has_archive is None and stored.has_archive else has_archive
        self.found = survey(db, index or db / "index", has_archive=self._has_archive)
        self.notes = list(_list_unverified_parts(self.found))
        self._faults = {name: self._make_fault(finding) for name, finding in self.found.faults.items()}
        self._progress = parse_progress(
            last_verification.read_note(db, data_directory.VERIFIED_FILES) if keeps_notes else b""
        )
        self._reported = stored.faults
        self._saved = time.monotonic()

    def run(self, *, skips_recent: bool = False) -> dict[str, str]:
        """Verify the checksums, store the result, and return a sentence for each corrupt file.

        That includes the files that differed in the last comparison of nodes. ``skips_recent``: do not read the
        unchanged files that were intact within RECENT_S.
        """
        found, now = self.found, time.time()
        began = self._progress.began if now - RECENT_S < self._progress.began <= now else now
        sizes = {found.db / file.name: file.size for file in found.chunks if file.is_complete}
        sizes.update({found.index / file.name: file.size for file in found.index_files})
        done = dict(self._find_verified(sizes, now - RECENT_S if skips_recent else began))
        self._progress = Progress(began, done)
        if done and not skips_recent:
            self.notes.append(f"resumed an interrupted run, which had verified {len(done)} of {len(sizes)} files")
        try:
            total = sum(size for path, size in sizes.items() if path.name not in done)
            with meter.step("verifying checksums", total, read_only=True):
                found.chunks = [self._verify_unless_done(found.db, file, self._verify_chunk) for file in found.chunks]
                found.index_files = [
                    self._verify_unless_done(found.index, file, self._verify_index_file) for file in found.index_files
                ]
        except BaseException:
            self._save()
            raise
        self._progress = Progress(0, done)
        self._save(min([now, *(file.time for file in done.values())]))
        return {name: fault.finding.text for name, fault in self._faults.items()}

    def _find_verified(self, paths: t.Iterable[Path], since: float) -> t.Iterator[tuple[str, Verified]]:
        """Yield the files that were intact at some time after ``since`` and have not changed, so need not be read."""
        # Bit rot does not change a stamp, and a backup may have found it since.
        suspects = {Path(name).name for name, fault in self._reported.items() if not fault.is_difference}
        for path in paths:
            known = None if path.name in suspects else self._progress.files.get(path.name)
            if known and since <= known.time <= time.time() and known.stamp == _read_stamp(path):
                yield path.name, known

    def _verify_unless_done(self, directory: Path, file: _File, verify: t.Callable[[_File], _File]) -> _File:
        """Verify a file, unless it is known to be corrupt or intact, record the outcome, and save now and then."""
        path = directory / file.name
        if file.fault:
            return file
        if known := self._progress.files.get(path.name):
            return file._replace(digest=known.digest)
        stamp, file = _read_stamp(path), verify(file)
        if file.fault:
            self._faults[file.fault.file] = self._make_fault(file.fault)
        elif file.digest == UNKNOWN:
            self._add_note("not verified: files that the server replaced during the run")
        else:
            self._progress.files[path.name] = Verified(stamp, time.time(), file.digest)
        if time.monotonic() - self._saved >= SAVE_S:
            self._save()
        return file

    def _verify_chunk(self, file: Chunk) -> Chunk:
        """Verify the checksum of a chunk. Return it as unverified if the node has rewritten it since the survey."""
        verified = scanner.verify_chunk(self.found.db, file, self._reader.read)
        # Hours can have passed since the survey, and a truncation reuses the name of a chunk.
        current = chunk_files.describe(self.found.db / file.name)
        return verified if current == file or current.fault else file

    def _verify_index_file(self, file: IndexFile) -> IndexFile:
        """Verify an index table or a Bloom filter, within the rate limit."""
        return scanner.verify_index_file(self.found.index, file, self._reader.read)

    def _make_fault(self, finding: Finding) -> last_verification.Fault:
        """Make a fault that lasts until the file of a finding is replaced."""
        return last_verification.tie_to_file(self.found.db, self.found.index, finding)

    def _add_note(self, text: str) -> None:
        """Add a remark for the operator, unless it is there already."""
        if text not in self.notes:
            self.notes.append(text)

    def _save(self, verified: float = 0) -> None:
        """Store the progress and the faults. Only a finished run, which gives ``verified``, clears earlier faults."""
        db, self._saved = self.found.db, time.monotonic()
        if not self._keeps_notes:
            return
        try:
            before = last_verification.read(db)
            reread = self._reported if verified else {}
            kept = {name: fault for name, fault in before.faults.items() if fault.is_difference or name not in reread}
            faults = {**kept, **self._faults}
            if verified:
                self._faults = faults
            result = before._replace(time=verified or before.time, faults=faults, has_archive=bool(self._has_archive))
            last_verification.write(db, result)
            last_verification.write_note(db, data_directory.VERIFIED_FILES, self._progress._asdict())
        except OSError as error:  # a full or read-only disk is worth verifying too
            self._add_note(f"the result could not be stored in {db}: {error.strerror}")


def _read_stamp(path: Path) -> str:
    """Return a text that changes whenever a file is written or replaced; empty if the file cannot be examined."""
    with contextlib.suppress(OSError):  # the read that follows reports the file
        status = path.lstat()
        return f"{status.st_ino}:{status.st_size}:{status.st_mtime_ns}"
    return ""


def _list_unverified_parts(found: Survey) -> t.Iterator[str]:
    """Yield a remark for each part of a log that cannot be verified: archived, encrypted or about to be truncated."""
    files = [*found.chunks, *filter(None, [found.active])]
    if archived := (files[-1].last + 1 - sum(file.last + 1 - file.first for file in files) if files else 0):
        yield f"not verified: {format_count(archived, 'chunk')} that only the archive is expected to have"
    if encrypted := sum(file.is_encrypted for file in files):
        yield f"not verified: the records of encrypted chunks ({encrypted} of {len(files)}), apart from the checksums"
    truncate = DataDirectory(found.db).read_checkpoints().positions.get(checkpoints.TRUNCATE, 0)
    if 0 < truncate < found.tail.end:
        yield f"not verified: the end of the log, which the next start truncates at position {truncate}"


def summarize(found: Survey, faults: t.Sized) -> str:
    """Return the verdict and the amount of data in one line."""
    files: list[Chunk | IndexFile] = [*found.chunks, *found.index_files]
    size = format_byte_size(sum(file.size for file in files if file.digest != UNKNOWN))
    verdict = format_count(len(faults), "corrupt file") if len(faults) else "no corruption found"
    chunks = format_count(len(found.chunks) + bool(found.active), "chunk")
    return f"{verdict} ({chunks}, {format_count(len(found.index_files), 'index file')}, {size} checksummed)"
