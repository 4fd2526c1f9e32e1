# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Backups on a Windows host, in the format of Linux: made, listed, fetched and sent.

The code for Linux decides on a mirror; these subclasses replace what changes a file.
"""

from __future__ import annotations

import contextlib
import ntpath
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import copying, listing, store
from ansible_collections.eventstore.cluster.plugins.module_utils.backup.copying import DB, INDEX
from ansible_collections.eventstore.cluster.plugins.module_utils.database import LAST_BACKUP, MARK, WRITER
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import (
    EventStoreError,
    FormatError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.files import gate
from ansible_collections.eventstore.cluster.plugins.module_utils.operations import backup, results
from ansible_collections.eventstore.cluster.plugins.module_utils.paths import is_within, normalize_path
from ansible_collections.eventstore.cluster.plugins.module_utils.windows import acl, answers, script
from ansible_collections.eventstore.cluster.plugins.module_utils.windows.data_script import Copy
from ansible_collections.eventstore.cluster.plugins.plugin_utils.fetching import Fetcher
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.host import FILE, Host
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.logs import PART_BYTES
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import LOG, Mirror, open_mirror
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.work import HostExclusive, lock_directory

Params = t.Mapping[str, t.Any]

DIRECTORY = "c:\\EventStore-Backups"
_ADMINISTRATORS = [f"*{acl.ALIASES[alias]}:(OI)(CI)F" for alias in ("BA", "SY")]


def locate_backups(path: str) -> str:
    """Return the directory for backups: the option ``path``, whose default is a path of Linux."""
    return script.check_path(DIRECTORY if path == store.DIRECTORY else path, where="path (eventstore_backup_dir)")


def mount_data(mirror: Mirror, params: Params) -> tuple[Path, Path]:
    """Return the places of the options ``data`` and ``index`` in the mirror."""
    db = mirror.mount(params["data"], where="data")
    index = mirror.mount(params["index"] or ntpath.join(params["data"], INDEX), where="index")
    if index == db:
        hint = "Nothing was changed. Give the index a directory of its own"
        raise ServiceError("on Windows, this needs an Index that differs from Db", where=params["index"], hint=hint)
    return db, index


def _overlap(one: str, other: str) -> bool:
    one, other = normalize_path(one, windows=True), normalize_path(other, windows=True)
    return is_within(one, other) or is_within(other, one)


def has_backup(host: Host, path: str, cluster: str, name: str) -> bool:
    return bool(name) and host.kind_of(ntpath.join(locate_backups(path), cluster, name, store.MANIFEST)) == FILE


def make_backup(host: Host, params: Params) -> dict[str, t.Any]:
    """Do the work of es_backup."""
    with open_mirror(host) as mirror:
        db, index = mount_data(mirror, params)
        path = mirror.mount(locate_backups(params["path"]))
        mirrored = {**params, "data": str(db), "index": str(index), "path": str(path)}
        result = backup.run(mirrored, check=host.check_mode, source=HostSource(mirror, mirrored))
        warnings = [mirror.translate(text) for text in result.get("warnings", ())]
        return {**result, "directory": mirror.locate(Path(result["directory"])), "warnings": warnings}


def describe_backups(host: Host, params: Params) -> dict[str, t.Any]:
    """Do the work of es_backup_info. Windows has no timers, and so no results of jobs."""
    found: dict[str, t.Any] = {"changed": False, "backups": [], "last": {}, "jobs": {}}
    with open_mirror(host) as mirror:
        if params["data"]:
            db = mirror.mount(params["data"], where="data")
            mirror.look(db, ["last-*"])
            found["last"] = results.read_last(str(db))
        if not params["brief"]:
            found["backups"] = listing.describe(HostStore.open(mirror, params["path"], params["cluster"]))
    return found


class HostStore(store.Store):
    """The backups of a cluster on a Windows host. Only administrators can read or change them."""

    def __init__(self, mirror: Mirror, path: Path, cluster: str) -> None:
        super().__init__(str(path), cluster)
        self._mirror = mirror
        self._look()

    @classmethod
    def open(cls, mirror: Mirror, path: str, cluster: str) -> HostStore:
        """Return the store in the directory of the option ``path``."""
        return cls(mirror, mirror.mount(locate_backups(path)), cluster)

    def _look(self) -> None:
        mirror = self._mirror
        folders = [entry.name for entry in mirror.look(self.path) if entry.is_directory and not entry.is_link]
        mirror.pull(*(self.path / name / store.MANIFEST for name in folders if not name.startswith(".")))
        if store.NOTES in folders:
            notes = [entry for entry in mirror.look(self.path / store.NOTES) if entry.name.endswith(store.FAILED)]
            mirror.pull(*(self.path / store.NOTES / entry.name for entry in notes))
        for entry in self.all():
            if not entry.database:  # release 2.0 has not noted it
                mirror.look(entry.path / DB, ["chunk-000000.*"])

    def create(self) -> None:
        """Create the store's directory, and lock it until the task ends."""
        mirror, remote = self._mirror, self._mirror.locate(self.path)
        mirror.make_directories(self.path)
        sddl = mirror.host.ask(script.query_permissions(remote), expected="SDDL", where=remote)
        if not acl.is_for_administrators_only(sddl):
            self._refuse_foreign()
            command = ["icacls.exe", remote, "/inheritance:r", "/grant:r", *_ADMINISTRATORS]
            mirror.host.require(command, mirror.host.change_all([command])[0])
        mirror.held.enter_context(lock_directory(mirror, self.path, "another run is writing to these backups"))
        self._look()

    def _refuse_foreign(self) -> None:
        """Raise ServiceError if the directory serves something else, whose accounts would lose their permissions."""
        names = [path.name for path in self.path.iterdir() if not path.name.startswith(".")]
        if names and not any(self.path.glob(f"*/{store.MANIFEST}")):
            problem = f"holds {gate.list_names(names)} and no backup, and would be restricted to administrators"
            hint = "Nothing was changed. Set eventstore_backup_dir to a directory that is only for backups"
            raise ServiceError(problem, where=str(self.path), hint=hint)

    def note(self, name: str, kind: str, text: str = "") -> None:
        if not self._mirror.host.check_mode:
            self._mirror.make_directories(self.path / store.NOTES)
            self._mirror.write(self._locate_note(name, kind), text.encode())

    def forget(self, name: str, *kinds: str) -> None:
        notes = [self._locate_note(name, kind) for kind in kinds or store.KINDS]
        self._mirror.remove_notes(self.path / store.NOTES, [path.name for path in notes if path.exists()])

    def _is_shared(self, one: Path, other: Path, file: str) -> bool:
        """Take two files with one checksum for links to the same file, which the mirror does not show."""
        with contextlib.suppress(FormatError, KeyError):
            return store.load(one).files[file] == store.load(other).files[file]
        return False

    @contextlib.contextmanager
    def begun(self, backup: store.Backup) -> t.Iterator[None]:
        self.clear()
        backup.path = self.path / f"{store.UNFINISHED}{backup.name}"
        self._mirror.make_directories(backup.path / DB, backup.path / INDEX)
        try:
            yield
        except (EventStoreError, OSError, copying.Moved):
            with contextlib.suppress(EventStoreError, OSError):  # the next run removes it
                self.clear()
            raise

    def clear(self) -> None:
        """Remove the unfinished and the half removed backups; the lock says that no run is writing one."""
        for path in self.path.glob(f"{store.UNFINISHED}*"):
            if not path.is_symlink():
                self._mirror.remove_scratch(path)
        for path in self.path.glob(f"{store.REMOVED}*"):
            if not path.is_symlink():
                self._finish_removal(path)

    def _finish_removal(self, hidden: Path) -> None:
        if self._mirror.remove_backup(hidden):
            self._mirror.rename(hidden, self._locate_other_files(hidden))

    def publish(self, backup: store.Backup) -> None:
        final = self.path / backup.name
        if final.exists():
            problem = "the backup cannot get its name: that directory exists"
            raise ServiceError(problem, where=str(final), hint="Move that directory away")
        self._mirror.write(backup.path / store.MANIFEST, (backup.path / store.MANIFEST).read_bytes())
        self.forget(backup.name)  # the notes of an earlier copy that was removed by hand
        self._mirror.rename(backup.path, final)
        backup.path = final

    def remove(self, backup: store.Entry | store.Backup) -> bool:
        hidden = self.path / f"{store.REMOVED}{backup.name}"
        self._mirror.rename(backup.path, hidden)
        self._finish_removal(hidden)
        self.forget(backup.name)
        return True

    def receive(self, source: Path) -> None:
        """Copy a backup of the controller to the host, where it is seen when it is whole."""
        mirror, new = self._mirror, store.load(source)
        copying.require_whole(new)
        copying.require_sound(new)
        self.create()
        self.clear()  # what a killed run has left takes space
        sizes = [file.size for file in new.files.values()]
        copying.require_free(self.path, mirror.measure_free_bytes(self.path), sum(sizes) + max(sizes))
        with self.begun(new):
            scratch = new.path / "sent"
            mirror.make_directories(scratch)
            for key, file in new.files.items():
                part, _slash, name = key.partition("/")
                mirror.send(source / key, scratch / name, file.used)
                if mirror.copy(scratch, new.path / part, [Copy(name, file.used, file.size)]) != [file]:
                    hint = "Run the playbook again"
                    raise ServiceError("was damaged in transfer", where=str(new.path / key), hint=hint)
                mirror.remove_notes(scratch, [name])
            mirror.remove_scratch(scratch)
            (new.path / store.MANIFEST).write_bytes((source / store.MANIFEST).read_bytes())
            self.publish(new)


class HostSource(backup.Source):
    """A node of a Windows host. ``params``: the arguments of es_backup, with the paths of the mirror."""

    def __init__(self, mirror: Mirror, params: Params) -> None:
        super().__init__(params)
        self._mirror, self._db, self._index = mirror, Path(self.place.db), Path(self.place.index)
        self.backups = HostStore(mirror, Path(params["path"]), params["cluster"]["name"])
        self.stops = HostExclusive(mirror, self._db, params["cluster"], backup.REFUSED)

    def overlaps_backups(self) -> bool:
        """Compare the paths, and look for a database above the store: a junction gives the data another path."""
        path, *inner = map(self._mirror.locate, (self.backups.path, self._db, self._index))
        if any(_overlap(path, data) for data in inner):
            return True
        while not self._mirror.has_database(path):
            if path == ntpath.dirname(path):
                return False
            path = ntpath.dirname(path)
        return True

    def find_activity(self) -> tuple[bool, bool]:
        mirror, listed = self._mirror, self._index / "scavenging"
        mirror.look(self._db, [MARK])
        is_scavenged = any(self._db.glob("*.scavenge.tmp"))
        # SQLite has these only while the list is open, or after a crash. A probe of the list could fail its opening.
        for entry in mirror.look(listed):
            if entry.name.endswith(("-wal", "-journal")) and mirror.is_written(listed / entry.name):
                is_scavenged = True
        return mirror.is_written(self._db / WRITER), is_scavenged

    def require_mounted(self) -> None:
        """Do nothing: the path of a drive that is away leads nowhere."""

    def estimate_bytes(self, last: store.Backup | None) -> int:
        self._mirror.look(self._index)
        return copying.estimate_bytes(self.place.db, self.place.index, last, has_holes=False)

    def require_space(self, needed: int) -> None:
        copying.require_free(self.backups.path, self._mirror.measure_free_bytes(self.backups.path), needed)

    def fill(self, new: store.Backup, last: store.Backup | None, _keep: t.Callable[[], None]) -> int:
        # After a failed check nothing is linked: only a copy reads a file.
        linked = None if last is None or copying.has_failed(last) else last
        return HostCopier(self._mirror, self._db, self._index, new, linked).fill(self.backups)

    def note(self, name: str, _began: float) -> None:
        self._mirror.write(self._db / LAST_BACKUP, f"{name}\n".encode())


class HostCopier(copying.Copier):
    """Copies on the host. The mirror renews locks and claims."""

    def __init__(self, mirror: Mirror, db: Path, index: Path, new: store.Backup, last: store.Backup | None) -> None:
        super().__init__(db, index, new, last, lambda: None)
        self._mirror = mirror
        if last:
            mirror.look_at_backup(last.path)

    def _look(self, part: str) -> Path:
        return self._look_at(part, self._data_dirs[part])

    def _look_at(self, part: str, directory: Path) -> Path:
        if part == DB:
            self._mirror.look(directory, LOG)
        else:
            self._mirror.look_at_index(directory)
        return directory

    def _take(self, part: str, wanted: t.Sequence[copying.Wanted]) -> None:
        files, target = self._new.files, self._new.path / part
        if self._last:
            same = [name for name, _used, is_final in wanted if is_final and self._find_unchanged(part, name)]
            for name in self._mirror.link(self._last.path / part, target, same):
                files[f"{part}/{name}"] = self._last.files[f"{part}/{name}"]
        copies = [Copy(name, used) for name, used, is_final in wanted if not (is_final and f"{part}/{name}" in files)]
        for copy, file in zip(copies, self._mirror.copy(self._data_dirs[part], target, copies)):
            files[f"{part}/{copy.name}"] = file
            self._copied_bytes += file.used
        self._look_at(part, target)


class HostFetcher(Fetcher):
    """Copies a backup of a Windows host to the controller."""

    def __init__(self, mirror: Mirror) -> None:
        super().__init__(str)  # it runs no shell
        self._mirror = mirror

    def _read_pieces(self, path: str) -> t.Iterator[bytes]:
        path, start = ntpath.normpath(path), 0
        while not start % PART_BYTES:
            said = self._mirror.host.ask(script.read_part(path, start, PART_BYTES), expected="PART", where=path)
            if not said:
                return
            piece = answers.decode_content(said)
            start += len(piece)
            yield piece

    def _note_damage(self, directory: str, name: str) -> None:
        parent, backup_name = ntpath.split(ntpath.normpath(directory))
        with contextlib.suppress(EventStoreError):
            HostStore.open(self._mirror, *ntpath.split(parent)).note_failure(backup_name, [name])


def fetch_backup(host: Host, directory: str, path: str, keep: int) -> Path:
    """Do as ``Fetcher.fetch``."""
    with open_mirror(host) as mirror:
        return HostFetcher(mirror).fetch(directory, path, keep)


def send_backup(host: Host, source: Path, path: str, cluster: str, data: t.Iterable[str | None] = ()) -> None:
    """Copy a backup of the controller to the directory of the option ``path``. ``data``: the node's directories."""
    there = ntpath.join(locate_backups(path), cluster)
    if any(_overlap(there, directory) for directory in data if directory):
        raise backup.explain_overlap(there)
    with open_mirror(host) as mirror:
        HostStore.open(mirror, path, cluster).receive(source)


__all__ = [
    "HostStore",
    "describe_backups",
    "fetch_backup",
    "has_backup",
    "locate_backups",
    "make_backup",
    "mount_data",
    "send_backup",
]
