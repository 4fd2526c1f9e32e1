# SPDX-License-Identifier: GPL-3.0-or-later
"""Brings a directory to the state of a log in the repository, and downloads only the files that it lacks."""

from __future__ import annotations

import hashlib
import os
import time
import typing as t

from ...common import meter
from ...database import data_directory, gate
from ...database.file_key import FileKey
from ...database.move_aside import DB, INDEX
from ...host.files import atomic
from ..backup import node_copy
from ..repository import download

if t.TYPE_CHECKING:
    from pathlib import Path

    from ..restore.stored.stored_reader import StoredReader

# Key -> the content that a file had when it was verified, with its size and its time of modification then.
Stamps = dict[str, str]


class Work(t.NamedTuple):
    """So many bytes of whole files, or so many segments, were downloaded in so many seconds."""

    amount: int = 0
    seconds: float = 0.0


class StoredCopy:
    """The chunks and the index of a log, in the directory ``db``. The caller writes the checkpoints."""

    def __init__(self, reader: StoredReader, db: Path) -> None:
        """Prepare the copy. Raise CorruptionError if the log cannot be restored."""
        self._reader, self.directories = reader, {DB: db, INDEX: db / INDEX}
        corrupt = reader.log.manifest.backup.corrupt
        if lost := [*reader.list_lost_chunks(), *(key for key in corrupt if FileKey.parse(key).is_log)]:
            raise reader.report_lost(lost)
        self.pieces = {key: it for key, it in reader.list_pieces().items() if FileKey.parse(key).is_log or not corrupt}
        self._contents = {key: stored.sha256 for key, stored in reader.log.manifest.objects.items()}
        self._segments = {key: reader.files.list_segments(key) for key in reader.files.rebuilt}
        for key, own in self._segments.items():  # nothing in the repository is overwritten, so names identify content
            parts = [self._contents.get(key), *((each.path, each.end) for each in own)]
            self._contents[key] = hashlib.sha256(repr(parts).encode()).hexdigest()

    def locate(self, key: str) -> Path:
        """Return the path of a file of the copy."""
        return FileKey.parse(key).locate(self.directories)

    def update(self, stamps: t.Mapping[str, str]) -> tuple[Work, Work]:
        """Replace every file that is not known to be right. Return the work for whole files, and for segments.

        A file is right if its stamp is unchanged, or else if it has the SHA-256 of the manifest. If an index file is
        lost, the copy gets no index, and a server rebuilds it.
        """
        atomic.make_directory(self.directories[INDEX], 0o700)
        with meter.step("verifying the files that are already there", read_only=True):
            kept = {key for key in self.pieces if self._is_right(key, stamps.get(key))}
        self._remove_all_but(kept)
        rebuilt = [key for key in self._segments if key not in kept]
        whole = [key for key in self.pieces if key not in kept and key not in self._segments]
        node_copy.require_space(self.directories[DB], sum(self.pieces[key].size for key in (*whole, *rebuilt)))
        with meter.step("downloading from the repository", sum(self.pieces[key].used for key in (*whole, *rebuilt))):
            files = Work(sum(self.pieces[key].used for key in whole), self._fetch(whole))
            return files, Work(sum(len(self._segments[key]) for key in rebuilt), self._fetch(rebuilt))

    def _fetch(self, keys: t.Sequence[str]) -> float:
        """Download or rebuild these files, and return the seconds that it took."""
        began = time.monotonic()
        lost = self._reader.files.fetch(keys, self.directories)
        if chunks := [key for key in lost if FileKey.parse(key).is_log]:
            raise self._reader.report_lost(chunks)
        if lost:
            self.pieces = {key: piece for key, piece in self.pieces.items() if FileKey.parse(key).is_log}
            self._remove_all_but(self.pieces)
        return time.monotonic() - began

    def make_stamps(self) -> Stamps:
        """Return the stamps of the files after an update."""
        return {key: self._stamp(key) for key in self.pieces}

    def has_checksum(self, key: str) -> bool:
        """Tell whether the manifest has the SHA-256 of a whole file, so that ``update`` can keep it without a stamp."""
        return self.pieces[key].is_final and key not in self._segments

    def _stamp(self, key: str) -> str:
        """Describe a file without its mode and ctime, which a server changes through a hard link."""
        status = self.locate(key).lstat()
        return f"{self._contents[key]} {status.st_size} {status.st_mtime_ns}"

    def _is_right(self, key: str, stamp: str | None) -> bool:
        """Tell whether the directory has a file with its wanted content."""
        try:
            if self._stamp(key) == stamp:
                return True
            return self.has_checksum(key) and download.hash_file(self.locate(key)) == self._contents[key]
        except OSError:  # it is missing, a link, or on a bad sector
            return False

    def _remove_all_but(self, keys: t.Container[str]) -> None:
        """Delete the other files of a database from the copy."""
        for part, directory in self.directories.items():
            for entry in list(os.scandir(directory)):
                is_file = data_directory.is_known_file(entry.name) and not entry.is_dir(follow_symlinks=False)
                if is_file and str(FileKey(part, entry.name)) not in keys:
                    gate.remove_file(directory / entry.name)
