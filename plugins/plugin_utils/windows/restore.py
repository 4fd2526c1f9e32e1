# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Puts a backup in the place of a node's data on a Windows host, by the steps of ``backup/restoring.py``.

Windows itself moves no file that a node has open, and writer.chk goes first.
"""

from __future__ import annotations

import collections
import contextlib
import ntpath
import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import copying, move_aside, restoring, store
from ansible_collections.eventstore.cluster.plugins.module_utils.backup.copying import DB, INDEX
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import VERSIONS
from ansible_collections.eventstore.cluster.plugins.module_utils.database import ASIDE, COPY, MARK, WRITER, is_database
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.operations import restore
from ansible_collections.eventstore.cluster.plugins.module_utils.paths import normalize_path
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data, history
from ansible_collections.eventstore.cluster.plugins.module_utils.windows.data_script import Copy
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.backups import HostStore, mount_data
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.files import read_file_text
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.host import Host
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import LOG, Mirror, open_mirror
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.servers import parse_options
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.work import lock_directory

Params = t.Mapping[str, t.Any]
Stays = t.Callable[[str, str], bool]


def restore_node(host: Host, params: Params) -> dict[str, t.Any]:
    """Do the work of es_restore."""
    with open_mirror(host) as mirror:
        result = restore.run(HostTarget(mirror, params), check=host.check_mode)
        mirror.push()
        return {**result, "previous": mirror.translate(result["previous"])} if "previous" in result else result


class HostTarget(restore.Target):
    """A node of a Windows host."""

    def __init__(self, mirror: Mirror, given: Params) -> None:
        db, index = mount_data(mirror, given)
        config = str(mirror.mount_file(given["config"], where="config")) if given["config"] else None
        super().__init__({**given, "data": str(db), "index": str(index), "config": config})
        self._mirror, self._given = mirror, given
        mirror.look(db, LOG)
        # Of a restore that is killed between two of them, the next run must know.
        notes = [Path(f"{config}{history.RESTORE_SUFFIX}"), db / MARK, Path(f"{config}{history.NOTE_SUFFIX}")]
        mirror.watch(*(notes if config else [db / MARK]))

    def require_own(self) -> None:
        """Compare the directories with those in the node's file. Two paths of one directory count as two."""
        mirror, config = self._mirror, self._given["config"]
        db, index = mirror.locate(Path(self.db)), mirror.locate(Path(self.index))
        text = read_file_text(mirror.host, config)
        in_use = data.make_place(parse_options("database", VERSIONS[-1], text, config), config) if text else None
        around = ntpath.dirname(index)
        problem = ""
        if in_use is None:
            if os.path.isdir(self.db) and is_database(os.listdir(self.db)):
                problem = "has files of a database, and no node of this cluster is known to have used it"
        elif not _is_same(in_use.db, db):
            problem = f"is planned as the directory of the data, but the node has them in {in_use.db}"
        elif not _is_same(in_use.index, index):
            db, problem = index, f"is planned as the directory of the index, but the node has it in {in_use.index}"
        elif any(not _is_same(db, path) and mirror.has_database(path) for path in (index, around)):
            db, problem = index, "is planned as the directory of the index, but has or lies in another database"
        if problem:
            hint = f"{restore.REFUSED}. Correct eventstore_data_dir, data_dir in eventstore_nodes, or the option Index"
            raise ServiceError.of(Problem("other-directory", problem, hint, db))

    def open_store(self) -> store.Store:
        self._backups = HostStore.open(self._mirror, self.params["path"], self.params["cluster"]["name"])
        return self._backups

    def make_restorer(self, backup: store.Backup) -> restoring.Restorer:
        self._restorer = HostRestorer(self._mirror, self.db, self.index, backup, self._backups)
        return self._restorer

    @contextlib.contextmanager
    def lock(self) -> t.Iterator[None]:
        with lock_directory(self._mirror, Path(self.db), restore.BUSY):
            self._restorer.look()  # another run may have ended just now
            self._mirror.watch(Path(self.db, MARK))
            yield
            self._mirror.push()

    def name_writers(self) -> str:
        return "a process" if self._mirror.is_written(Path(self.db, WRITER)) else ""


class HostRestorer(restoring.Restorer):
    """Copies and moves on the host. ``backups``: the store of the backup."""

    def __init__(self, mirror: Mirror, db: str, index: str, backup: store.Backup, backups: store.Store) -> None:
        super().__init__(db, index, backup)
        self._mirror, self._backups = mirror, backups
        mirror.look_at_backup(backup.path)
        self.look()

    def look(self) -> None:
        """Mirror the data, and the copies among them."""
        self._mirror.look(self._data_dirs[DB], LOG)
        self._mirror.look_at_index(self._data_dirs[INDEX])
        for tag in self._list_tags():
            copies = _locate(self._data_dirs, f"{COPY}{tag}")
            for copy in copies.values():
                self._mirror.look(copy)
            self._mirror.pull(copies[DB] / store.MANIFEST)

    def put(self) -> str:
        self._mirror.push()  # the notes that have to be there before the data change
        previous = super().put()
        self._mirror.watch(self._data_dirs[DB] / MARK)
        return previous

    def _fill(self, tag: str) -> None:
        mirror, files = self._mirror, self._backup.files
        sizes: t.Counter[str] = collections.Counter()
        for key, file in files.items():
            sizes[mirror.get_drive(self._data_dirs[os.path.dirname(key)])] += file.size
        for directory in self._data_dirs.values():  # the index can have a disk of its own
            if needed := sizes.pop(mirror.get_drive(directory), 0):
                copying.require_free(directory, mirror.measure_free_bytes(directory), needed)
        copies = _locate(self._data_dirs, f"{COPY}{tag}")
        mirror.make_directories(*copies.values())
        for part, target in copies.items():
            keys = [key for key in files if os.path.dirname(key) == part and key != restoring.LAST]
            wanted = [Copy(os.path.basename(key), files[key].used) for key in keys]
            for key, file in zip(keys, mirror.copy(self._backup.path / part, target, wanted)):
                if file != files[key]:
                    self._backups.note_failure(self._backup.name, [key])
                    raise copying.report_damage(key, self._backup.path)
        position = (self._backup.path / restoring.LAST).read_bytes()
        mirror.write(copies[DB] / store.MANIFEST, (self._backup.path / store.MANIFEST).read_bytes())
        mirror.write(copies[DB] / WRITER, position)
        self.look()

    def _replace(self, tag: str) -> None:
        mirror, copies = self._mirror, _locate(self._data_dirs, f"{COPY}{tag}")
        expected = store.load(copies[DB]).files
        # Until the old data begin to go, a file of the same name among them says nothing.
        has_begun = (self._data_dirs[DB] / f"{ASIDE}{tag}").exists()
        self._require_all(expected, *([self._data_dirs] if has_begun else []), copies)
        _clear(mirror, self._data_dirs, f"{ASIDE}{tag}", restoring.make_arrival_test(copies))
        for part in (INDEX, DB):
            coming = [name for name in restoring.list_coming(copies[part]) if f"{part}/{name}" in expected]
            mirror.move(copies[part], self._data_dirs[part], [name for name in coming if name != WRITER])
            mirror.look(self._data_dirs[part])
        self._require_all(expected.keys() - {restoring.LAST}, self._data_dirs)
        mirror.rename(copies[DB] / WRITER, self._data_dirs[DB] / WRITER)
        self._drop(tag)

    def _require_all(self, keys: t.Iterable[str], *places: move_aside.DataDirectories) -> None:
        """Raise ServiceError unless each file is in one of the places: a virus scanner can take one away."""
        for key in keys:
            part, _slash, name = key.partition("/")
            if not any((place[part] / name).is_file() for place in places):
                hint = f"The old data were not removed. Rename the directories {COPY}TIME, and run the playbook again"
                raise ServiceError(
                    "is missing in the copy of the backup", where=str(places[-1][part] / name), hint=hint
                )

    def _drop(self, tag: str) -> None:
        copies = _locate(self._data_dirs, f"{COPY}{tag}")
        self._mirror.remove_notes(copies[DB], [WRITER])
        for part in (INDEX, DB):
            self._mirror.remove_scratch(copies[part])
        self.look()


def put_aside(mirror: Mirror, db: Path, index: Path) -> str:
    """Do as ``move_aside.put_aside``."""
    mirror.look(index)
    data_dirs = {part: path for part, path in ((DB, db), (INDEX, index)) if path.is_dir()}
    name = f"{ASIDE}{move_aside.now()}"
    with lock_directory(mirror, db, restore.BUSY):
        _clear(mirror, data_dirs, name, lambda _part, _name: False)
        for path in data_dirs.values():  # a later restore would take the rest of a copy for a whole one
            for copy in path.glob(f"{COPY}*"):
                mirror.remove_scratch(copy)
    return mirror.locate(db / name)


def _clear(mirror: Mirror, data_dirs: move_aside.DataDirectories, name: str, stays: Stays) -> None:
    """Do as ``move_aside.clear``, into the subdirectories of this name."""
    for part, aside in _locate(data_dirs, name).items():
        path = data_dirs[part]
        mirror.look(path)
        mirror.make_directories(aside)
        mirror.look(aside)
        leaving = move_aside.list_leaving(part, path, stays)
        taken = [name for name in leaving if (aside / name).exists()]
        for twice in taken:  # a node that was started meanwhile has left it
            mirror.rename(path / twice, move_aside.find_free_name(aside / twice))
        mirror.move(path, aside, [name for name in leaving if name not in taken])
        mirror.look(path)
        left = move_aside.list_leaving(part, path, stays)
        if left:
            hint = "Check that no node runs with these data, and run the playbook again"
            raise ServiceError(f"{', '.join(left)} could not be moved aside", where=str(path), hint=hint)


def _locate(data_dirs: move_aside.DataDirectories, name: str) -> move_aside.DataDirectories:
    return {part: path / name for part, path in data_dirs.items()}


def _is_same(one: str, other: str) -> bool:
    return normalize_path(one, windows=True) == normalize_path(other, windows=True)


__all__ = ["put_aside", "restore_node"]
