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

from ansible_collections.eventstore.cluster.plugins.module_utils import database
from ansible_collections.eventstore.cluster.plugins.module_utils.backup import copying, move_aside, store
from ansible_collections.eventstore.cluster.plugins.module_utils.backup.copying import DB, INDEX
from ansible_collections.eventstore.cluster.plugins.module_utils.backup.disk import LOCAL, Disk, Wanted
from ansible_collections.eventstore.cluster.plugins.module_utils.database import ASIDE, COPY, WRITER
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import FormatError, ServiceError

LAST = f"{DB}/{WRITER}"


class Restorer:
    """Restores a backup to the directories of one node."""

    def __init__(self, db: str, index: str, backup: store.Backup, disk: Disk = LOCAL) -> None:
        self._data_dirs = move_aside.locate_data_directories(db, index)
        self._backup, self._disk = backup, disk
        copying.look_at(backup, disk)
        self.look()

    def look(self) -> None:
        """Look at the data, and at the copies among them."""
        move_aside.look(self._data_dirs, self._disk)
        for tag in self._list_tags():
            copies = self._locate(COPY, tag)
            for copy in copies.values():
                self._disk.look(copy)
            self._disk.look_at_file(copies[DB] / store.MANIFEST)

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
        disk, db, files = self._disk, self._data_dirs[DB], self._backup.files
        disk.make_directories(self._data_dirs[INDEX], like=db)
        self._require_space()
        with disk.open_directories(self._locate(COPY, tag)) as copies:
            for part, target in copies.items():
                keys = [key for key in files if os.path.dirname(key) == part and key != LAST]
                wanted = [Wanted(os.path.basename(key), files[key].used) for key in keys]
                for number, file in enumerate(
                    disk.copy(self._backup.path / part, target, wanted, lambda: None, like=db)
                ):
                    if file != files[keys[number]]:
                        raise copying.report_damage(keys[number], self._backup.path, disk)
            disk.write(copies[DB] / store.MANIFEST, (self._backup.path / store.MANIFEST).read_bytes())
            disk.write(copies[DB] / WRITER, (self._backup.path / LAST).read_bytes(), like=db)
        self.look()

    def _require_space(self) -> None:
        """Raise ServiceError unless each disk has space for what comes to it: the index can have one of its own."""
        devices = {part: self._disk.measure_space(path).device for part, path in self._data_dirs.items()}
        sizes: t.Counter[str] = collections.Counter()
        for key, file in self._backup.files.items():
            sizes[devices[os.path.dirname(key)]] += file.used if self._disk.has_holes else file.size
        for part, path in self._data_dirs.items():
            if needed := sizes.pop(devices[part], 0):
                copying.require_space(path, needed, self._disk)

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
        """Move the old files aside, and those of the copy into their place."""
        disk, data_dirs = self._disk, self._data_dirs
        # Until the old data begin to go, a file of the same name among them says nothing.
        has_begun = self._locate(ASIDE, tag)[DB].exists()
        with disk.open_directories(self._locate(COPY, tag)) as copies:
            new = store.load(copies[DB])
            self._require_all(new.files, tag, *([data_dirs] if has_begun else []), copies)
            old = database.find(str(data_dirs[DB])) if (data_dirs[DB] / WRITER).exists() else None
            # What is noted about the backups of another database would hide that this one has none.
            keeps_notes = old is None or old.identity == (new.database or self._identify(new))

            def stays(part: str, name: str) -> bool:
                has_come = f"{part}/{name}" in new.files and not (copies[part] / name).exists()
                return has_come or (keeps_notes and name in move_aside.BACKUP_NOTES)

            move_aside.clear(data_dirs, f"{ASIDE}{tag}", stays, disk)
            for part in (INDEX, DB):
                coming = [name for name in sorted(os.listdir(copies[part])) if f"{part}/{name}" in new.files]
                disk.move_all(copies[part], data_dirs[part], [name for name in coming if name != WRITER])
            move_aside.look(data_dirs, disk)
            self._require_all(new.files.keys() - {LAST}, tag, data_dirs)
            disk.move_all(copies[DB], data_dirs[DB], [WRITER])
        self._drop(tag)

    def _identify(self, copied: store.Backup) -> str:
        """Read the id of the database in a backup of release 2.0, which does not state it."""
        return store.identify(self._backup.path, copied.position) if copied.name == self._backup.name else ""

    def _require_all(self, keys: t.Iterable[str], tag: str, *places: move_aside.DataDirectories) -> None:
        """Raise ServiceError unless each file is in one of the places: a virus scanner can take one away."""
        for key in keys:
            part, _slash, name = key.partition("/")
            if not any((place[part] / name).is_file() for place in places):
                raise ServiceError(
                    "is missing in the copy of the backup",
                    where=str(self._locate(COPY, tag)[part] / name),
                    hint=f"The old data were not removed. Move the directories {COPY}{tag} away, and restore again",
                )

    def _drop(self, tag: str) -> None:
        """Remove a copy, the mark of a complete one first."""
        copies = self._locate(COPY, tag)
        with self._disk.open_directories(copies) as opened:
            self._disk.remove_notes(opened[DB], [WRITER])
        for part in (INDEX, DB):
            self._disk.remove_scratch(copies[part])
        self.look()

    def _locate(self, prefix: str, tag: str) -> move_aside.DataDirectories:
        return move_aside.locate_subdirectories(self._data_dirs, f"{prefix}{tag}")


__all__ = ["Restorer"]
