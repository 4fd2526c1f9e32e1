# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups on a Windows host, in the format of Linux: made, listed, fetched and sent."""

from __future__ import annotations

import contextlib
import ntpath
import typing as t
from pathlib import Path

from ...module_utils.common.data_files import WRITER
from ...module_utils.common.errors import EventStoreError, ServiceError
from ...module_utils.common.paths import is_within, normalize_path
from ...module_utils.database import backup_manifest, gate, move_aside
from ...module_utils.database.data_directory import LAST_BACKUP
from ...module_utils.database.move_aside import DB, INDEX
from ...module_utils.host.windows import acl, answers, script
from ...module_utils.host.windows.data_script import Copy
from ...module_utils.recovery.backup import catalog, keys, node_backup, node_copy, presence, store
from ...module_utils.recovery.jobs import results
from ...module_utils.recovery.jobs.host_listing import Noted
from ...module_utils.recovery.restore.choice.sources import LogQuery
from ..common.windows_host import FILE, WindowsHost
from ..recovery import transfer
from .disk import WindowsDisk
from .logs import PART_BYTES
from .mirror import Mirror, open_mirror
from .work import WindowsExclusive, lock_directory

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


def has_backup(host: WindowsHost, path: str, cluster: str, name: str) -> bool:
    return (
        bool(name) and host.kind_of(ntpath.join(locate_backups(path), cluster, name, backup_manifest.MANIFEST)) == FILE
    )


def make_backup(host: WindowsHost, params: Params) -> dict[str, t.Any]:
    """Do the work of es_backup."""
    with open_mirror(host) as mirror:
        db, index = mount_data(mirror, params)
        source = node_backup.Source(
            {DB: db, INDEX: index},
            WindowsStore.open(mirror, params["path"], params["cluster"]["name"]),
            WindowsExclusive(mirror, db, params["cluster"], node_backup.REFUSED),
            WindowsMachine(mirror),
        )
        result = node_backup.run(params, check=host.is_dry_run, source=source)
        warnings = [mirror.translate(text) for text in result.get("warnings", ())]
        return {**result, "directory": mirror.locate(Path(result["directory"])), "warnings": warnings}


def describe_backups(host: WindowsHost, query: LogQuery) -> Noted:
    """List the backups of a host. Windows has no timers, and so no results of jobs."""
    last = {}
    with open_mirror(host) as mirror:
        if query.data:
            db = mirror.mount(query.data[0], where="data")
            mirror.look(db, ["last-*"])
            last = results.read_last(str(db))
        return Noted(backups=catalog.describe(WindowsStore.open(mirror, query.path, query.cluster)), last=last, jobs={})


def has_backups(host: WindowsHost, path: str, cluster: str) -> bool:
    """Tell whether the directory ``path`` of a host has backups with events."""
    with open_mirror(host) as mirror:
        return presence.has_events(WindowsStore.open(mirror, path, cluster))


class WindowsStore(store.Store):
    """The backups of a cluster on a Windows host. Only administrators can read or change them."""

    def __init__(self, mirror: Mirror, path: Path, cluster: str) -> None:
        super().__init__(str(path), cluster, WindowsDisk(mirror))
        self._mirror = mirror
        self._look()

    @classmethod
    def open(cls, mirror: Mirror, path: str, cluster: str) -> WindowsStore:
        """Return the store in the directory of the option ``path``."""
        return cls(mirror, mirror.mount(locate_backups(path)), cluster)

    def _look(self) -> None:
        mirror = self._mirror
        folders = [entry.name for entry in mirror.look(self.path) if entry.is_directory and not entry.is_link]
        mirror.pull(*(self.path / name / backup_manifest.MANIFEST for name in folders if not name.startswith(".")))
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
        if names and not any(self.path.glob(f"*/{backup_manifest.MANIFEST}")):
            problem = f"holds {gate.list_names(names)} and no backup, and would be restricted to administrators"
            hint = "Nothing was changed. Set eventstore_backup_dir to a directory that is only for backups"
            raise ServiceError(problem, where=str(self.path), hint=hint)

    def note_failure(self, name: str, files: t.Collection[str] = ()) -> None:
        if not self._mirror.host.is_dry_run:
            super().note_failure(name, files)

    def receive(self, source: Path) -> None:
        """Copy a backup of the controller to the host, where it is seen when it is whole."""
        mirror, new = self._mirror, backup_manifest.load(source)
        node_copy.require_whole(new)
        node_copy.require_sound(new)
        self.create()
        self.clear()  # what a killed run has left takes space
        sizes = [file.size for file in new.files.values()]
        node_copy.require_space(self.path, sum(sizes) + max(sizes), self.disk)
        with self.begun(new):
            scratch = new.path / "sent"
            mirror.make_directories(scratch)
            for key, file in new.files.items():
                part, _slash, name = key.partition("/")
                mirror.send(source / key, scratch / name, file.used)
                if mirror.copy(scratch, new.path / part, [Copy(name, file.used, file.size)]) != [file]:
                    hint = "Run the playbook again"
                    raise ServiceError("was corrupted in transfer", where=str(new.path / key), hint=hint)
                mirror.remove_notes(scratch, [name])
            mirror.remove_scratch(scratch)
            mirror.write(new.path / backup_manifest.MANIFEST, (source / backup_manifest.MANIFEST).read_bytes())
            self.publish(new)


class WindowsMachine:
    """The ``Machine`` of a node on a Windows host."""

    def __init__(self, mirror: Mirror) -> None:
        self._mirror = mirror

    def overlaps(self, backups: Path, data_dirs: move_aside.DataDirectories) -> bool:
        """Compare the paths, and look for a database above the store: a junction gives the data another path."""
        path, *inner = map(self._mirror.locate, (backups, *data_dirs.values()))
        if any(_overlap(path, data) for data in inner):
            return True
        while not self._mirror.has_database(path):
            if path == ntpath.dirname(path):
                return False
            path = ntpath.dirname(path)
        return True

    def find_activity(self, data_dirs: move_aside.DataDirectories) -> node_backup.Activity:
        mirror, db, listed = self._mirror, data_dirs[DB], data_dirs[INDEX] / "scavenging"
        mirror.look(db)
        is_scavenged = any(db.glob("*.scavenge.tmp"))
        # SQLite has these only while the list is open, or after a crash. A probe of the list could fail its opening.
        for entry in mirror.look(listed):
            if entry.name.endswith(("-wal", "-journal")) and mirror.is_written(listed / entry.name):
                is_scavenged = True
        return node_backup.Activity(is_open=mirror.is_written(db / WRITER), is_scavenging=is_scavenged)

    def require_mounted(self, backups: Path, db: Path) -> None:
        """Do nothing: the path of a drive that is away leads nowhere."""

    def read_keys(self, db: Path, version: str) -> keys.Keys:  # noqa: ARG002 -- as in Machine
        """Read none: the keys would have to come to the controller."""
        return {}

    def has_archive(self, db: Path, version: str) -> bool:  # noqa: ARG002 -- as in Machine
        """Say that none is known: the node's settings are not read."""
        return False

    def note(self, backup: backup_manifest.Backup, db: Path, began: float) -> list[str]:  # noqa: ARG002 -- as in Machine
        self._mirror.write(db / LAST_BACKUP, f"{backup.name}\n".encode())
        return []


class WindowsSource:
    """The backups of a Windows host, as a ``transfer.Source``."""

    def __init__(self, mirror: Mirror) -> None:
        self.name = mirror.host.name
        self._mirror = mirror

    def read_manifest(self, directory: str) -> bytes:
        content = b""
        while not len(content) % PART_BYTES:
            piece = self._read_piece(f"{directory}/{backup_manifest.MANIFEST}", len(content), PART_BYTES)
            if not piece:
                break
            content += piece
        return content

    def read(self, parts: t.Sequence[transfer.Part]) -> t.Iterator[bytes]:
        for path, first, length in parts:
            for start in range(first, first + length, PART_BYTES):
                wanted = min(PART_BYTES, first + length - start)
                piece = self._read_piece(path, start, wanted)
                if len(piece) < wanted:
                    raise transfer.Damaged(path)
                yield piece

    def _read_piece(self, path: str, start: int, length: int) -> bytes:
        path = ntpath.normpath(path)
        said = self._mirror.host.ask(script.read_part(path, start, length), expected="PART", where=path)
        return answers.decode_content(said) if said else b""

    def note_damage(self, directory: str, name: str) -> None:
        parent, backup_name = ntpath.split(ntpath.normpath(directory))
        with contextlib.suppress(EventStoreError):
            WindowsStore.open(self._mirror, *ntpath.split(parent)).note_failure(backup_name, [name])


def fetch_backup(host: WindowsHost, directory: str, path: str, keep: int) -> Path:
    """Do as ``transfer.fetch``."""
    with open_mirror(host) as mirror:
        return transfer.fetch(WindowsSource(mirror), directory, path, keep, host.name)


def send_backup(host: WindowsHost, source: Path, path: str, cluster: str, data: t.Iterable[str | None] = ()) -> None:
    """Copy a backup of the controller to the directory of the option ``path``. ``data``: the node's directories."""
    there = ntpath.join(locate_backups(path), cluster)
    if any(_overlap(there, directory) for directory in data if directory):
        raise node_backup.explain_overlap(there)
    with open_mirror(host) as mirror:
        WindowsStore.open(mirror, path, cluster).receive(source)
