# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the finished files of an interrupted backup for the next backup of the same node.

The journal gets one JSON line for each file that the node never changes, once that file is verified and on disk.
"""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from ...database import gate
from ...database.backup_manifest import Backup
from ...database.disk import File, lock_directory
from .store import UNFINISHED, Store

if t.TYPE_CHECKING:
    from pathlib import Path

JOURNAL = "copied.jsonl"


class Partial:
    """The unfinished backup of a node. ``files``: those that were copied, and that the node still has unchanged."""

    def __init__(self, backups: Store, node: str, data_dirs: t.Mapping[str, Path]) -> None:
        """Locate the directory of a node's unfinished backup, from which an interrupted copy resumes."""
        self._backups, self._data_dirs = backups, data_dirs
        self.path = backups.path / f"{UNFINISHED}copy-{node.replace('/', '-')}"
        self.files = self._read_journal()

    def _read_journal(self) -> dict[str, File]:
        """Return the files that the journal lists as copied, if neither the node's file nor its copy has changed."""
        files = {}
        # Without a readable journal, all files are copied again.
        with contextlib.suppress(OSError), open(self.path / JOURNAL, "rb") as lines:
            for line in lines:
                with contextlib.suppress(OSError, ValueError, TypeError, KeyError):  # a torn line, or the file is gone
                    name, file, stamps = json.loads(line)
                    if stamps == self._read_fingerprint(str(name)):
                        files[name] = File(*file)
        return files

    def _read_fingerprint(self, name: str) -> list[int]:
        """Return the inode, sizes and times by which the journal notices that a file or its copy has changed."""
        part, _slash, base = name.partition("/")
        source, copy = (self._data_dirs[part] / base).lstat(), (self.path / name).lstat()
        return [source.st_ino, source.st_size, source.st_mtime_ns, copy.st_size, copy.st_mtime_ns]

    @contextlib.contextmanager
    def open(self, new: Backup) -> t.Iterator[None]:
        """Lock this directory for a new backup, and delete what cannot be resumed, also of other unfinished backups.

        After a failure the directory stays for the next run. It is deleted if it has no finished file, or if the disk
        has failed.
        """
        disk, new.path = self._backups.disk, self.path
        disk.make_directories(self.path, *(self.path / part for part in self._data_dirs))
        with lock_directory(self.path, "another run is writing this backup"):
            self._backups.clear()
            self.files = self._read_journal()
            self._delete_files_except(self.files)
            try:
                yield
            except OSError:
                self.files = {}
                raise
            finally:
                if not self.files and self.path.exists():
                    with contextlib.suppress(OSError):  # the first error matters more
                        disk.remove_scratch(self.path)

    def add(self, name: str, file: File) -> None:
        """Record in the journal that a file is copied and verified, so that a resumed backup can skip it."""
        line = json.dumps([name, file, self._read_fingerprint(name)])
        with open(self.path / JOURNAL, "a", encoding="utf-8") as journal:
            journal.write(f"\n{line}")  # the line before it may be torn
        self.files[name] = file

    def seal(self, names: t.Container[str]) -> None:
        """Delete the journal and all files but these, so that only the finished backup is left."""
        self._delete_files_except(names)
        self._backups.disk.remove_notes(
            self.path, [name for name in os.listdir(self.path) if name not in self._data_dirs]
        )
        self.files = {}

    def _delete_files_except(self, names: t.Container[str]) -> None:
        """Delete each file of the unfinished backup that is not among these names."""
        for part in self._data_dirs:
            for path in (self.path / part).iterdir():
                if f"{part}/{path.name}" not in names:
                    gate.remove_file(path)
