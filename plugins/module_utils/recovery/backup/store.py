# SPDX-License-Identifier: GPL-3.0-or-later
"""The backups of one cluster: ``orders/20261218T201501Z-es2-database`` and so on.

Each has ``db`` and ``index`` as a node has them, and ``backup.json``. A backup that is not finished, or half removed,
has a name that begins with a dot. A finished one never changes: what happens to it later is in ``.notes/NAME.KIND``.
"""

from __future__ import annotations

import contextlib
import contextvars
import errno
import fcntl
import functools
import json
import os
import re
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ...common.data_files import HEAD_BYTES
from ...common.errors import DistributionError, EventStoreError, FormatError, ServiceError, blame_file
from ...common.untrusted_input import parse_json
from ...database import identity
from ...database.backup_manifest import FORMAT, MANIFEST, Backup, BackupName, load, read, read_bytes
from ...database.disk import LOCAL, Disk, is_lost
from ...database.file_key import FileKey
from ...database.move_aside import DB, INDEX, now
from ...host.files import atomic, locks
from ...host.files.directories import Others, opened

DIRECTORY = "/var/backups/eventstore"
UNFINISHED = ".unfinished-"
# A backup on its way out. Unlike an unfinished one, it can hold files of an operator.
REMOVED = ".removed-"
NOTES = ".notes"
# The kinds of notes. DUE: the backup waits to be sent. FAILED has the names of the damaged files, one in each line.
# EXTRA: it was made for a scheduled scavenge, and does not count towards the number to keep.
DUE, SENT, VERIFIED, FAILED, EXTRA = KINDS = "due", "sent", "verified", "failed", "extra"
# backup.json begins with the fields that a list of backups needs. The files come after them, and can be thousands.
_HEAD_BYTES = 4096
_FILES = re.compile(rb',\s*"files"\s*:')

_IS_DRY_RUN = contextvars.ContextVar("is_dry_run", default=False)


@contextlib.contextmanager
def leave_unmarked(*, is_dry_run: bool) -> t.Iterator[None]:
    """In a dry run, mark no backup as failed inside this block. Whatever reads a backup can meet its corruption."""
    token = _IS_DRY_RUN.set(is_dry_run or _IS_DRY_RUN.get())
    try:
        yield
    finally:
        _IS_DRY_RUN.reset(token)


def is_marking() -> bool:
    """Tell whether a backup that is found to be corrupt is marked as failed."""
    return not _IS_DRY_RUN.get()


class Status(t.NamedTuple):
    """What has happened to a backup since it was made. Times are Unix times, and None if it has not happened.

    ``is_due``: it waits to be sent off-site. ``is_extra``: it was made for a scavenge, and displaces no regular backup.
    ``may_be_sent``: release 2.0 has made it, which noted only the last backup that it sent.
    """

    verified: float | None = None
    failed: float | None = None
    corrupt_files: t.Sequence[str] = ()
    sent: float | None = None
    is_due: bool = False
    is_extra: bool = False
    may_be_sent: bool = False


@dataclass(frozen=True)
class ListedBackup:
    """A finished backup and its status, without the list of its files. For the fields, see ``Backup``.

    ``size`` is None for a backup of release 2.0, which does not state it. ``path`` is empty for that of another host.
    ``epoch_id``: that of the last epoch in its log, if a description has given it.
    """

    path: Path
    node: str
    time: str
    database: str
    sequence: int
    position: int
    size: int | None
    history: str
    cut_of: str
    is_empty: bool
    read_status: t.Callable[[], Status] = field(compare=False, repr=False)
    epoch_id: str = ""
    version: str = ""
    cluster: str = field(default="", compare=False)  # known only where its manifest was read

    @property
    def name(self) -> str:
        """The name of the backup, and of its directory."""
        return str(BackupName.of_node(self.time, self.node))

    @functools.cached_property
    def status(self) -> Status:
        """Whether the backup was verified, has failed a check or was sent off-site. Read only at its first use."""
        return self.read_status()

    @property
    def is_usable_copy(self) -> bool:
        """True for a whole copy of a node that has events and has not failed a check."""
        return not (self.cut_of or self.is_empty or self.status.failed)

    @property
    def is_imported(self) -> bool:
        """True if it was made from an operator's own copy of a data directory, which can be of any age or database."""
        return BackupName(self.time, self.node).is_imported

    def is_copy_of(self, database: str, position: int) -> bool:
        """Tell whether a backup with the same name has the same log. A second cluster can have the same host names."""
        return self.position == position and len({self.database, database} - {""}) < 2

    def is_behind(self, other: ListedBackup) -> bool:
        """Tell whether another backup is known to have all of this one's log and more, whatever their dates are.

        One leader has written both ends. A cluster that goes back, by any means, begins a new epoch.
        """
        is_same_log = bool(self.epoch_id) and (self.epoch_id, self.history) == (other.epoch_id, other.history)
        return is_same_log and self.position < other.position

    def continues(self, other: ListedBackup) -> bool:
        """Tell whether this backup has the database and history of another one, with a longer log and no older date."""
        is_related = self.database == other.database and self.history == other.history
        return is_related and self.position > other.position and self.time >= other.time


def read_entry(directory: Path) -> ListedBackup:
    """Describe the backup in a directory from the beginning of its ``backup.json``; FormatError if that is damaged."""
    head, *files = _FILES.split(read_bytes(directory, _HEAD_BYTES), maxsplit=1)
    try:
        content = parse_json(head + b"}") if files else {}
        backup = read(json.dumps({"format": FORMAT, **content, "files": {}}))
        size = content["size"] if isinstance(content.get("size"), int) else None
    except FormatError:  # another program has written the fields in another order
        backup = load(directory)
        size = backup.size
    return ListedBackup(
        path=directory,
        node=backup.node,
        time=backup.time,
        database=backup.database or identify(directory, backup.position),
        sequence=backup.sequence,
        position=backup.position,
        size=size,
        history=backup.history,
        cut_of=backup.cut_of,
        is_empty=backup.is_empty,
        read_status=lambda: Store.around(directory).read_status(backup.name),
        version=backup.version,
        cluster=backup.cluster,
    )


def sort_entries(backups: t.Collection[ListedBackup]) -> list[ListedBackup]:
    """Sort backups by their sequence numbers, the oldest first.

    The timers of release 2.0 give no number, and can go on beside a newer playbook. Such a backup follows the numbered
    ones that have an earlier date and no longer log, unless its date is in the future. An imported backup has no number
    either. It follows the last backup that it continues, and else comes first.
    """
    present = now()
    numbered = [backup for backup in backups if backup.sequence]

    def make_sort_key(backup: ListedBackup) -> tuple[int, bool, int, str]:
        """Return a backup's sequence number as a sort key. One without a number follows the backup before it."""
        if backup.sequence:
            return backup.sequence, False, backup.position, backup.time
        earlier = [other for other in numbered if other.time < backup.time <= present]
        before = [other.sequence for other in earlier if other.position <= backup.position]
        return max(before, default=0), True, backup.position, backup.time

    ordered = sorted((backup for backup in backups if not backup.is_imported), key=make_sort_key)
    imported = [backup for backup in backups if backup.is_imported]
    # Each goes before the imports at its place, so the newest is inserted first.
    for backup in sorted(imported, key=lambda backup: (backup.time, backup.position), reverse=True):
        continued = [at for at, other in enumerate(ordered) if backup.continues(other) and not other.is_imported]
        ordered.insert(max(continued, default=-1) + 1, backup)
    return ordered


def identify(directory: Path, position: int) -> str:
    """Read the database ID from the first chunk of a backup whose log ends at ``position``; empty if unreadable."""
    first = directory / DB / "chunk-000000.000000"
    for path in [first] if os.path.exists(first) else first.parent.glob("chunk-000000.*"):
        # An unknown ID is safe: the backups of a known database never replace this one.
        with contextlib.suppress(OSError), open(path, "rb") as stream:
            return identity.read_database_id(stream.read(HEAD_BYTES), position)
    return ""


@contextlib.contextmanager
def keep_in_use(directory: Path) -> t.Iterator[None]:
    """Keep other runs from removing a backup, finished or not; FileNotFoundError if one has just done so."""
    with locks.lock(directory, fcntl.LOCK_SH):
        directory.stat()
        yield


def describe_failed_note(error: OSError) -> str:
    """Return the warning for work that is done, but whose state file a full or failing data disk has refused."""
    return f"{error.filename} cannot be written ({error.strerror}), so status will not show this run. Check that disk"


def _is_only_index(files: t.Collection[str]) -> bool:
    """Tell whether there are files in a list, and all belong to the index."""
    return bool(files) and all(FileKey.parse(file).is_index for file in files)


class Store:
    """The backups of a cluster. Only root, or the user who makes them, can change or read them."""

    def __init__(self, path: str, cluster: str, disk: Disk = LOCAL) -> None:
        """Open the store ``PATH/CLUSTER``. Nothing is read or created yet."""
        self.path, self.disk = Path(path, cluster), disk

    @classmethod
    def around(cls, directory: Path, disk: Disk = LOCAL) -> Store:
        """Return the store in which a backup lies."""
        return cls(str(directory.parent.parent), directory.parent.name, disk)

    def create(self) -> None:
        """Create the store's directory; raise ServiceError if another account could replace it."""
        with opened(str(self.path), Others(), make=0o711):  # a node that verifies a backup has to get through
            pass

    def all(self) -> list[ListedBackup]:
        """List the finished backups, the oldest first, without those that an operator keeps under another name."""
        entries = []
        for path in self.path.glob("[!.]*"):
            with contextlib.suppress(FileNotFoundError, NotADirectoryError, FormatError):  # see describe_unlisted
                entry = read_entry(path)
                if entry.name == path.name:
                    entries.append(entry)
        return sort_entries(entries)

    def describe_unlisted(self, name: str = "") -> list[str]:
        """Return a warning for each backup that ``all`` leaves out because its ``backup.json`` is damaged.

        With ``name``, look only at that backup.
        """
        warnings = []
        for path in [self.path / name] if name else sorted(self.path.glob("[!.]*")):
            try:
                read_entry(path)
            except (FileNotFoundError, NotADirectoryError):  # noqa: PERF203 -- a few backups
                continue  # this is no backup
            except FormatError as error:
                warnings.append(f"{path} is not listed, restored or removed: {error.problem}. Check that disk")
        return warnings

    def find(self, name: str | None) -> Backup | None:
        """Load the named backup, or for None the newest copy of a node; return None if there is none.

        If its list of files is damaged, mark it as failed and raise FormatError.
        """
        found = [entry for entry in self.all() if name == entry.name or (name is None and not entry.cut_of)]
        try:
            return load(found[-1].path) if found else None
        except FormatError as error:
            self.note_failure(found[-1].name)
            raise FormatError(error.problem, where=str(found[-1].path / MANIFEST), hint="Use another backup") from None

    def last_of(self, node: str) -> Backup | None:
        """Load the newest backup of a node without its corrupt files, so that the next backup can link to the rest."""
        for entry in reversed(self.all()):
            if entry.node == node:
                with contextlib.suppress(FileNotFoundError, FormatError):  # just removed, or damaged: try an older one
                    last = load(entry.path)
                    for name in (*last.corrupt, *self.damaged_files(last.name)):
                        last.files.pop(name, None)
                    return last
        return None

    def note(self, name: str, kind: str, text: str = "") -> None:
        """Write a small state file, or note, which says that a backup is due, sent, verified, failed or extra.

        ``kind`` is one of those. The modification time of the file says when it happened.
        """
        self.disk.make_directories(self.path / NOTES)
        self.disk.write(self._locate_note(name, kind), text.encode())

    def noted(self, name: str, kind: str) -> float | None:
        """Return the Unix time at which a backup was marked with this ``kind``, such as FAILED; None if it was not."""
        try:
            return self._locate_note(name, kind).stat().st_mtime
        except FileNotFoundError:
            return None

    def read_status(self, name: str) -> Status:
        """Read from the notes of a backup whether it was verified, has failed a check, or was sent off-site."""
        failed = self.noted(name, FAILED)
        return Status(
            verified=self.noted(name, VERIFIED),
            failed=failed,
            corrupt_files=[] if failed is None else self.damaged_files(name),
            sent=self.noted(name, SENT),
            is_due=self.noted(name, DUE) is not None,
            is_extra=self.noted(name, EXTRA) is not None,
        )

    def forget(self, name: str, *kinds: str) -> None:
        """Delete the state files that mark a backup as sent, failed and so on: these ``kinds``, or else all."""
        notes = [self._locate_note(name, kind) for kind in kinds or KINDS]
        self.disk.remove_notes(self.path / NOTES, [path.name for path in notes if path.exists()])

    def _locate_note(self, name: str, kind: str) -> Path:
        """Return the path ``.notes/NAME.KIND`` of the state file that marks a backup as sent, failed and so on."""
        return self.path / NOTES / f"{name}.{kind}"

    def damaged_files(self, name: str) -> list[str]:
        """Return the files of a backup that were found damaged."""
        path = self._locate_note(name, FAILED)
        try:
            with blame_file(path):
                return path.read_text("utf-8", "replace").splitlines()
        except OSError as error:
            if not is_lost(error):
                raise
            return []  # a damaged note still says that the backup has failed

    def has_failed_log(self, name: str) -> bool:
        """Tell whether a backup has failed a check, and not only for its index, which a node can rebuild."""
        if self.noted(name, FAILED) is None:
            return False
        return not _is_only_index(self.damaged_files(name))

    def note_failure(self, name: str, files: t.Collection[str] = ()) -> None:
        """Note that a backup has failed a check, and so have all backups with a link to one of its damaged files."""
        if not is_marking():
            return
        failed = {name: list(files)}
        for entry in self.all():
            shared = [file for file in files if self._is_shared(entry.path, self.path / name, file)]
            if shared:
                failed.setdefault(entry.name, shared)
        for holder, names in failed.items():
            with contextlib.suppress(OSError):  # on a read-only disk, the caller's error matters more than this one
                known = sorted({*self.damaged_files(holder), *names})
                if _is_only_index(known) and (not names or self.has_failed_log(holder)):
                    known.append(MANIFEST)  # which stands for the whole backup, as an empty list does
                self.note(holder, FAILED, "".join(f"{file}\n" for file in known))
                self.forget(holder, VERIFIED)

    def _is_shared(self, one: Path, other: Path, file: str) -> bool:
        """Tell whether two backups have links to the same file."""
        with contextlib.suppress(OSError, FormatError, KeyError):  # then the file is not known to be a part of both
            return (
                self.disk.may_be_linked(one / file, other / file) and load(one).files[file] == load(other).files[file]
            )
        return False

    @contextlib.contextmanager
    def unfinished(self, name: str) -> t.Iterator[Path]:
        """Yield an empty directory for a new backup, and delete it afterwards unless it was given its final name.

        Also delete the unfinished backups that killed runs have left.
        """
        self.clear()
        path = self.path / f"{UNFINISHED}{name}"
        if path.exists():
            raise ServiceError("another run is writing this backup", where=str(path), hint="Wait until it has finished")
        self.disk.make_directories(path)
        try:
            with keep_in_use(path):
                yield path
        finally:
            with contextlib.suppress(EventStoreError, OSError):  # the next run removes it, and fails if it cannot
                self.clear()

    @contextlib.contextmanager
    def begun(self, backup: Backup) -> t.Iterator[None]:
        """Create a directory for a new backup as ``backup.path``; delete it afterwards unless it was finished."""
        with self.unfinished(backup.name) as backup.path:
            self.disk.make_directories(backup.path / DB, backup.path / INDEX)
            yield

    def clear(self) -> None:
        """Delete the unfinished backups that no run is writing, and finish the deletions that were interrupted."""
        # BlockingIOError: another run is using the directory. FileNotFoundError: another run has just removed it.
        for path in self.path.glob(f"{UNFINISHED}*"):
            with (
                contextlib.suppress(BlockingIOError, FileNotFoundError),
                locks.lock(path, fcntl.LOCK_EX | fcntl.LOCK_NB),
            ):
                self.disk.remove_scratch(path)
        for path in self.path.glob(f"{REMOVED}*"):
            with (
                contextlib.suppress(BlockingIOError, FileNotFoundError),
                locks.lock(path, fcntl.LOCK_EX | fcntl.LOCK_NB),
            ):
                self._finish_removal(path)

    def _finish_removal(self, hidden: Path) -> None:
        """Delete a backup that was renamed to ``.removed-NAME``. An operator's files go to ``NAME.other-files``."""
        if self.disk.remove_backup(hidden):
            self.disk.move(hidden, self._locate_other_files(hidden))

    def _locate_other_files(self, hidden: Path) -> Path:
        """Return a free path for what an operator has put into a removed backup."""
        path = f"{self.path}/{hidden.name.removeprefix(REMOVED)}.other-files"
        while os.path.lexists(path):
            path += "~"
        return Path(path)

    def finish(self, backup: Backup) -> None:
        """Number a completely copied backup, write its ``backup.json``, and rename it to its final name."""
        last = max((entry.sequence for entry in self.all()), default=0)
        if not BackupName.parse(backup.name).is_imported:  # which is ordered by its log
            backup.sequence = max(backup.sequence, last + 1)  # a fetched one keeps its number if that is later
        backup.database = identify(backup.path, backup.position)
        self.disk.write(backup.path / MANIFEST, backup.to_text().encode())
        self.publish(backup)

    def publish(self, backup: Backup) -> None:
        """Sync a complete backup and give it its final name, so that it is listed. Mark a corrupt one as failed."""
        final = self.path / backup.name
        for part in (DB, INDEX):
            atomic.sync(backup.path / part)
        if not (final / MANIFEST).exists():
            self.forget(backup.name)  # the notes of an earlier copy that was removed by hand
            if backup.corrupt:
                self.note(backup.name, FAILED, "".join(f"{name}\n" for name in backup.corrupt))
        try:
            if os.path.lexists(final):
                raise FileExistsError(errno.EEXIST, "that directory exists")
            self.disk.move(backup.path, final)
        except OSError as error:
            if self.disk.is_local and not os.path.lexists(final):  # the disk has failed
                raise
            raise ServiceError(
                f"the backup cannot get its name: {error.strerror}", where=str(final), hint="Move that directory away"
            ) from None
        backup.path = final
        atomic.sync(self.path)

    def vacate(self, name: str) -> None:
        """DELETE a corrupt backup to make way for an intact copy. A directory that is not listed is only renamed."""
        path, entry = self.path / name, next((each for each in self.all() if each.name == name), None)
        if entry is None:
            self.disk.move(path, self._locate_other_files(path))
        elif not self.remove(entry):
            problem = "this corrupt copy cannot be replaced, because another program is using it"
            raise ServiceError(problem, where=str(path), hint="Wait until that has finished")

    def remove(self, backup: ListedBackup | Backup) -> bool:
        """Delete a backup and its notes unless it is being sent, verified or read; return whether it was deleted."""
        try:
            for directory in (backup.path, backup.path / DB):
                self.disk.require_unused(directory)
        except DistributionError:  # another program, such as rsync, has a file open; a later run removes the backup
            return False
        hidden = self.path / f"{REMOVED}{backup.name}"
        try:
            with locks.lock(backup.path, fcntl.LOCK_EX | fcntl.LOCK_NB):
                self.disk.move(backup.path, hidden)
                atomic.sync(self.path)  # or a power cut could leave a part of it under its name
                self._finish_removal(hidden)
        except BlockingIOError:
            return False
        self.forget(backup.name)
        return True


def advise_on_error(error: OSError) -> str:
    """Return the hint for a failure to write to the backup directory."""
    if isinstance(error, PermissionError) and os.geteuid() != 0:
        return "Run the playbook with --become, or set eventstore_backup_dir to a directory that this user can write to"
    return "Check the disk of eventstore_backup_dir"
