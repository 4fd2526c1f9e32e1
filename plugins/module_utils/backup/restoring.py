# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Puts a backup in the place of a node's data, which stay in ``before-restore-TIME``.

The backup is copied to ``.restore-TIME`` among the data first, also while the node runs. Then only names change: the
old files go aside, writer.chk first, and the new ones come, writer.chk last. Without that file no node starts, and a
copy that has it is complete. So a run that was killed at any moment is finished by the next one.
"""

from __future__ import annotations

import collections
import os
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import copying, move_aside, store
from ansible_collections.eventstore.cluster.plugins.module_utils.backup.copying import DB, INDEX
from ansible_collections.eventstore.cluster.plugins.module_utils.database import ASIDE, COPY, WRITER
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.files import atomic, directories, gate

if t.TYPE_CHECKING:
    from pathlib import Path

LAST = f"{DB}/{WRITER}"


def make_arrival_test(copies: move_aside.DataDirectories) -> t.Callable[[str, str], bool]:
    """Return a function that tells whether a file among the data has already come from the copy, and so stays."""
    new = store.load(copies[DB]).files
    return lambda part, name: f"{part}/{name}" in new and not (copies[part] / name).exists()


def list_coming(copy: Path) -> list[str]:
    """List the files of a copy in the order in which they come."""
    return sorted(set(os.listdir(copy)) - {store.MANIFEST}, key=move_aside.writer_last)


class Restorer:
    """Restores a backup to the directories of one node. For Windows, a subclass replaces what changes files."""

    def __init__(self, db: str, index: str, backup: store.Backup) -> None:
        self._data_dirs = move_aside.locate_data_directories(db, index)
        self._backup = backup

    @property
    def is_done(self) -> bool:
        """Tell whether the backup is restored, and no copy of it is left."""
        return not self._list_tags() and self._is_restored()

    def _is_restored(self) -> bool:
        """Tell whether the data are those of the backup, and no node has written since."""
        for name, file in self._backup.files.items():
            there = self._data_dirs[os.path.dirname(name)] / os.path.basename(name)
            if not there.is_file() or there.stat().st_size != file.size:
                return False
            if copying.read_ends(there) != copying.read_ends(self._backup.path / name):
                return False
        return True

    @property
    def is_copied(self) -> bool:
        """Tell whether a complete copy of the backup is next to the data, so that only renames remain."""
        return any(self._read_copied_name(tag) == self._backup.name for tag in self._list_tags())

    def copy(self) -> None:
        """Copy the backup next to the data, if no run has done so."""
        for tag in self._list_tags():
            if self._read_copied_name(tag) == self._backup.name:
                return
            if self._read_copied_name(tag) and (self._data_dirs[DB] / f"{ASIDE}{tag}").exists():
                self._replace(tag)  # another backup, half in its place
            self._drop(tag)
        if self._is_restored():
            return
        copying.require_whole(self._backup)
        self._fill(move_aside.now())

    def _fill(self, tag: str) -> None:
        """Make the copy of this tag, writer.chk last."""
        owner = store.read_owner(self._data_dirs[DB])
        if not self._data_dirs[INDEX].exists():
            directories.give(str(self._data_dirs[INDEX]), owner, ())
        sizes: t.Counter[int] = collections.Counter()
        for name, file in self._backup.files.items():
            sizes[self._data_dirs[os.path.dirname(name)].stat().st_dev] += file.used
        for directory in self._data_dirs.values():  # the index can have a disk of its own
            if needed := sizes.pop(directory.stat().st_dev, 0):
                copying.require_space(directory, needed)
        with self._open_subdirectories(COPY, tag) as copies:
            for name, file in self._backup.files.items():
                target = copies[os.path.dirname(name)] / os.path.basename(name)
                if name != LAST:
                    if copying.copy_file(self._backup.path / name, target, file.used) != file:
                        raise copying.report_damage(name, self._backup.path)
                    os.chown(target, *owner)
            atomic.write(copies[DB] / store.MANIFEST, (self._backup.path / store.MANIFEST).read_bytes(), mode=0o600)
            atomic.sync(copies[INDEX])
            position = (self._backup.path / LAST).read_bytes()
            atomic.write(copies[DB] / WRITER, position, mode=0o644, owner=owner)

    def put(self) -> str:
        """Replace the data by the copy, if there is one. Return the directory with the old data."""
        for tag in self._list_tags():
            self._replace(tag)
            return str(self._data_dirs[DB] / f"{ASIDE}{tag}")
        return ""

    def _list_tags(self) -> list[str]:
        """The times of the copies that killed runs have left."""
        return sorted(path.name[len(COPY) :] for path in self._data_dirs[DB].glob(f"{COPY}*"))

    def _read_copied_name(self, tag: str) -> str:
        """The name of the backup whose copy is complete, empty if it is not."""
        copy = self._data_dirs[DB] / f"{COPY}{tag}"
        try:
            return store.load(copy).name if (copy / WRITER).exists() else ""
        except (FileNotFoundError, FormatError):
            return ""

    def _replace(self, tag: str) -> None:
        with self._open_subdirectories(COPY, tag) as copies, self._open_subdirectories(ASIDE, tag) as old:
            move_aside.clear(self._data_dirs, old, make_arrival_test(copies))
            for part in (INDEX, DB):
                for name in list_coming(copies[part]):
                    if name == WRITER:
                        atomic.sync(self._data_dirs[part])
                    gate.move(copies[part] / name, self._data_dirs[part] / name)
                atomic.sync(self._data_dirs[part])
        self._drop(tag)

    def _drop(self, tag: str) -> None:
        """Remove a copy, the mark of a complete one first."""
        with self._open_subdirectories(COPY, tag) as copies:
            gate.remove_file(copies[DB] / WRITER)
        for part in (INDEX, DB):
            gate.remove_scratch(self._data_dirs[part] / f"{COPY}{tag}")

    def _open_subdirectories(self, prefix: str, tag: str) -> t.ContextManager[move_aside.DataDirectories]:
        return move_aside.open_subdirectories(self._data_dirs, f"{prefix}{tag}")


__all__ = ["LAST", "Restorer", "list_coming", "make_arrival_test"]
