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

LAST = f"{DB}/{WRITER}"


class Restorer:
    """Restores a backup to the directories of one node."""

    def __init__(self, db: str, index: str, backup: store.Backup) -> None:
        self._rooms = move_aside.rooms_of(db, index)
        self._backup = backup

    @property
    def is_done(self) -> bool:
        """Whether there is nothing to do."""
        return not self._tags() and self._is_restored()

    def _is_restored(self) -> bool:
        """Whether the data are those of the backup, and no node has written since."""
        for name, file in self._backup.files.items():
            there = self._rooms[os.path.dirname(name)] / os.path.basename(name)
            if not there.is_file() or there.stat().st_size != file.size:
                return False
            if copying.ends(there) != copying.ends(self._backup.path / name):
                return False
        return True

    @property
    def is_copied(self) -> bool:
        """Whether only names have to change."""
        return any(self._copied(tag) == self._backup.name for tag in self._tags())

    def copy(self) -> None:
        """Copy the backup next to the data, if no run has done so."""
        for tag in self._tags():
            if self._copied(tag) == self._backup.name:
                return
            if self._copied(tag) and (self._rooms[DB] / f"{ASIDE}{tag}").exists():
                self._replace(tag)  # another backup, half in its place
            self._drop(tag)
        if self._is_restored():
            return
        copying.require_whole(self._backup)
        tag = move_aside.now()
        owner = store.account(self._rooms[DB])
        if not self._rooms[INDEX].exists():
            directories.give(str(self._rooms[INDEX]), owner, ())
        sizes: t.Counter[int] = collections.Counter()
        for name, file in self._backup.files.items():
            sizes[self._rooms[os.path.dirname(name)].stat().st_dev] += file.used
        for room in self._rooms.values():  # the index can have a disk of its own
            if needed := sizes.pop(room.stat().st_dev, 0):
                copying.require_space(room, needed)
        with self._opened(COPY, tag) as copies:
            for name, file in self._backup.files.items():
                target = copies[os.path.dirname(name)] / os.path.basename(name)
                if name != LAST:
                    if copying.copy_file(self._backup.path / name, target, file.used) != file:
                        raise copying.damaged(name, self._backup.path)
                    os.chown(target, *owner)
            atomic.write(copies[DB] / store.MANIFEST, (self._backup.path / store.MANIFEST).read_bytes(), mode=0o600)
            atomic.sync(copies[INDEX])
            position = (self._backup.path / LAST).read_bytes()
            atomic.write(copies[DB] / WRITER, position, mode=0o644, owner=owner)

    def put(self) -> str:
        """Let the copy and the data change places, if there is a copy. Gives where the old data are."""
        for tag in self._tags():
            self._replace(tag)
            return str(self._rooms[DB] / f"{ASIDE}{tag}")
        return ""

    def _tags(self) -> list[str]:
        """The times of the copies that killed runs have left."""
        return sorted(path.name[len(COPY) :] for path in self._rooms[DB].glob(f"{COPY}*"))

    def _copied(self, tag: str) -> str:
        """The name of the backup whose copy is complete, empty if it is not."""
        copy = self._rooms[DB] / f"{COPY}{tag}"
        try:
            return store.load(copy).name if (copy / WRITER).exists() else ""
        except (FileNotFoundError, FormatError):
            return ""

    def _replace(self, tag: str) -> None:
        with self._opened(COPY, tag) as copies, self._opened(ASIDE, tag) as old:
            new = store.load(copies[DB]).files
            # What has already come from the copy stays.
            move_aside.clear(
                self._rooms, old, lambda room, name: f"{room}/{name}" in new and not (copies[room] / name).exists()
            )
            for room in (INDEX, DB):
                for name in sorted(set(os.listdir(copies[room])) - {store.MANIFEST}, key=move_aside.writer_last):
                    if name == WRITER:
                        atomic.sync(self._rooms[room])
                    gate.move(copies[room] / name, self._rooms[room] / name)
                atomic.sync(self._rooms[room])
        self._drop(tag)

    def _drop(self, tag: str) -> None:
        """Remove a copy, the mark of a complete one first."""
        with self._opened(COPY, tag) as copies:
            gate.remove_file(copies[DB] / WRITER)
        for room in (INDEX, DB):
            gate.remove_scratch(self._rooms[room] / f"{COPY}{tag}")

    def _opened(self, prefix: str, tag: str) -> t.ContextManager[move_aside.Rooms]:
        return move_aside.opened(self._rooms, f"{prefix}{tag}")


__all__ = ["Restorer"]
