# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies the files of a node, also while it writes.

``NodeCopy`` has the order of the reads. It writes to a directory (``Copier``) or the repository (``node_upload``).
"""

from __future__ import annotations

import abc
import contextlib
import os
import stat
import typing as t
from pathlib import Path

from ...common import explanations, meter
from ...common.data_files import WRITER
from ...common.errors import CorruptionError, FormatError, Playbook, StorageError, is_damage
from ...common.sentences import join_names
from ...database import chunk_files, contents, data_directory, emptiness, move_aside, unmanaged
from ...database.backup_manifest import Backup, load
from ...database.checkpoints import EPOCH
from ...database.chunk_files import CHUNK, Chunk
from ...database.data_directory import INDEX_MAP
from ...database.disk import LOCAL, MIB, Corrupt, Disk, File, Keep, Wanted, detect_damage, is_lost, is_sound
from ...database.file_key import FileKey
from ...database.integrity.checksums import is_valid_map
from ...database.move_aside import DB, INDEX
from .partial_backup import Partial
from .store import FAILED, UNFINISHED, Store, is_marking

RESERVE_BYTES = 2 * 256 * MIB  # two new chunks

# Completed chunks and tables of the index end with a checksum of their content (ChunkFooter.cs, PTable.cs).
ENDS_BYTES = 128
ATTEMPTS = 5
FILTER = ".bloomfilter"
_MISMATCH = "its checksum does not match"
NO_LINKS = "This file system makes no hard links, so each backup is a full copy"


class Moved(Exception):
    """The node has replaced files, so that what was copied does not fit together."""


class NoSpace(StorageError):
    """A copy does not fit on its disk."""


def fill(backups: Store, new: Backup, db: str, index: str, last: Backup | None, keep: Keep) -> int:
    """Copy the files of a node into the new backup, and return the number of bytes copied.

    Raise Moved if the files do not fit together. ``last``: a backup whose files may be linked. ``keep`` is called
    repeatedly until the end.
    """
    return Copier(backups, new, {DB: Path(db), INDEX: Path(index)}, last, keep).fill().size


class Copied(t.NamedTuple):
    """The bytes that were copied; ``unlinked``: those of them that the last backup has too."""

    size: int
    unlinked: int


class NodeCopy(abc.ABC):
    """One attempt to read a consistent set of a running node's files into the backup ``new``.

    ``suspects``: files in which a verification has found corruption that their own checksum cannot show.
    """

    def __init__(self, new: Backup, data_dirs: move_aside.DataDirectories, disk: Disk = LOCAL) -> None:
        """Prepare the attempt. Nothing is read yet."""
        self._new, self._data_dirs, self._disk = new, data_dirs, disk
        self.suspects: t.Collection[str] = ()

    @abc.abstractmethod
    def _store(self, part: str, wanted: t.Sequence[Wanted]) -> None:
        """Put files of the log or the index into the destination, and enter them in ``new.files``.

        Checkpoints are read in the given order. They and the index map must then be readable below ``new.path``.
        """

    @abc.abstractmethod
    def _describe_log(self) -> None:
        """Note what the manifest says about the stored log. The node's own may be read: a truncation is noticed."""

    def _copy_index_and_log(self) -> None:
        """Make the copy. Raise Moved if it has to start over. No lock keeps the owner of an unmanaged node away."""
        db = self._data_dirs[DB]
        before = unmanaged.Run.read(db) if unmanaged.is_unmanaged(db) else None
        try:
            self._copy_in_order()
        finally:  # also after an error: a file that is overwritten while it is read looks corrupt
            if before and not (before.writer and before == unmanaged.Run.read(db)):
                raise Moved("the node was restarted or scavenged")

    def _copy_in_order(self) -> None:
        """Copy the index, the checkpoints and the log. Raise Moved if they do not fit together.

        In any other order, one of them could refer to events that the backup lacks.
        """
        try:
            self._copy_index()
            self._store(
                DB, [Wanted(name) for name in contents.order_checkpoints(os.listdir(self._refresh_directory(DB)))]
            )
            positions = contents.read_positions(self._new.path / DB)
            contents.require_positions(positions)
            self._new.position, self._new.epoch = positions[WRITER], positions.get(EPOCH, -1)
            chunks = contents.list_chunks(self._refresh_directory(DB), positions[WRITER])
            self._store(DB, [plan_chunk_copy(chunk, positions[WRITER]) for chunk in chunks])
            self._describe_log()
            after = contents.read_positions(self._refresh_directory(DB))
        except FileNotFoundError as error:
            raise Moved(f"{error.filename} has vanished") from None
        except FormatError as error:
            raise Moved(str(error)) from error
        if contents.was_truncated(positions, after):
            raise Moved("the node has truncated its log")

    def _copy_index(self) -> None:
        """Copy the tables that the map names. A merge replaces tables, and then the map, so it is read again."""
        index = self._refresh_directory(INDEX)
        if not (index / INDEX_MAP).exists():  # a small node keeps its index in memory
            if any(data_directory.find_table_names(path.name) for path in index.glob("*")):
                raise Moved("the node replaces the map of its index")
            return
        for _attempt in range(ATTEMPTS):
            with contextlib.suppress(FileNotFoundError):  # a merge has replaced a table, so try again
                names = contents.read_index_tables(self._refresh_directory(INDEX))
                filters = [f"{name}{FILTER}" for name in names if self._has_usable_filter(name)]
                missing = [name for name in (*names, *filters) if f"{INDEX}/{name}" not in self._new.files]
                self._store(INDEX, [*(Wanted(name, is_final=True) for name in missing), Wanted(INDEX_MAP)])
                if contents.read_index_tables(self._new.path / INDEX) == names:
                    return
        self._raise_lost_table()

    def _has_usable_filter(self, table: str) -> bool:
        """Tell whether a table has a Bloom filter that is not known to be corrupt, and so should be copied.

        Filters exist from 21.10 on. The server works without one, but a corrupt one hides events.
        """
        return (
            self._data_dirs[INDEX] / f"{table}{FILTER}"
        ).exists() and f"{INDEX}/{table}{FILTER}" not in self.suspects

    def _raise_lost_table(self) -> t.NoReturn:
        """Raise the error for an index that could not be copied: Moved during a merge, and else Corrupt.

        A merge replaces the map before it deletes tables, so an unchanged map that names a missing table is corruption.
        """
        index = self._data_dirs[INDEX]
        content = (index / INDEX_MAP).read_bytes()
        lost = [name for name in contents.read_index_tables(index) if not (index / name).exists()]
        if not (self._disk.is_local and lost and content == (index / INDEX_MAP).read_bytes()):
            raise Moved("the node merges its index")
        raise Corrupt(index / lost[0], "it is missing") if is_valid_map(content) else Corrupt(index / INDEX_MAP)

    def _refresh_directory(self, part: str) -> Path:
        """Return the node's data or index directory, after mirroring it again if the node is on Windows."""
        move_aside.look({part: self._data_dirs[part]}, self._disk)
        return self._data_dirs[part]


class Copier(NodeCopy):
    """One attempt at a backup in a directory. Files that the ``last`` backup of the same node has are linked.

    Set ``partial`` to resume an interrupted one, and ``keeps_corrupt`` to record corrupt files and continue.
    """

    def __init__(
        self, backups: Store, new: Backup, data_dirs: move_aside.DataDirectories, last: Backup | None, keep: Keep
    ) -> None:
        super().__init__(new, data_dirs, backups.disk)
        self._backups, self._last, self._keep = backups, last, keep
        self._must_verify_last = bool(last and _needs_verification(last, self._disk))
        self._copied_bytes = self._unlinked_bytes = 0
        self.partial: Partial | None = None
        self.keeps_corrupt = False

    def fill(self) -> Copied:
        """Copy the node's files, check that the backup is complete, and publish it. Raise Moved to ask for a retry."""
        self._new.files, self._new.corrupt, self._new.is_checked = {}, [], self._disk.is_local
        if self._last:
            look_at(self._last, self._disk)
        with self.partial.open(self._new) if self.partial else self._backups.begun(self._new):
            self._copy_index_and_log()
            self._new.corrupt = sorted({*self._new.corrupt, *(self._new.files.keys() & set(self.suspects))})
            if self.partial:
                self.partial.seal(self._new.files)
            _require_files(self._new, needs_index=True)
            self._backups.finish(self._new)
        return Copied(self._copied_bytes, self._unlinked_bytes)

    def _copy_index(self) -> None:
        """Copy the index. With ``keeps_corrupt``, go on without one that has lost a file: a node can rebuild it."""
        try:
            with detect_damage(self._data_dirs[INDEX]):
                super()._copy_index()
        except Corrupt as error:
            if not (self.keeps_corrupt and self.partial):
                raise
            self._new.files.clear()
            self._new.corrupt = [f"{INDEX}/{error.path.name}"]

    def _describe_log(self) -> None:
        """Note whether a client has written to the copied log."""
        self._new.is_empty = emptiness.is_empty(self._new.path / DB)

    def _store(self, part: str, wanted: t.Sequence[Wanted]) -> None:
        """Put files of the log or the index into the backup: link those that have not changed, and copy the others."""
        target = self._new.path / part
        resumed = self.partial.files if self.partial else {}
        done = {file.name for file in wanted if file.is_final and f"{part}/{file.name}" in resumed}
        self._new.files.update({f"{part}/{name}": resumed[f"{part}/{name}"] for name in sorted(done)})
        explanations.explain_files("kept", done, "already copied by an interrupted backup, and unchanged since")
        done |= self._link_unchanged(part, [file.name for file in wanted if file.is_final and file.name not in done])
        copies = [file for file in wanted if file.name not in done]
        final = [file.name for file in copies if file.is_final]
        explanations.explain_files("copying", final, "no identical file can be linked from the previous backup")
        changing = [file.name for file in copies if not file.is_final]
        explanations.explain_files("copying", changing, "still being written by the node, so never linked")
        while copies:
            try:
                for file in self._disk.copy(self._data_dirs[part], target, list(copies), self._keep):
                    self._record_copy(part, copies.pop(0), file)
            except Corrupt:  # noqa: PERF203 -- once for each corrupt file
                if not (self.keeps_corrupt and copies[0].is_checked):  # an unreadable file cannot be kept
                    raise
                self._new.corrupt.append(f"{part}/{copies[0].name}")
                copies[0] = copies[0]._replace(is_final=False, is_checked=False)
        move_aside.look({part: target}, self._disk)

    def _record_copy(self, part: str, wanted: Wanted, file: File) -> None:
        """Enter a copied file in the manifest, and if it is final, in the list from which a backup is resumed."""
        self._new.files[f"{part}/{wanted.name}"] = file
        self._copied_bytes += file.used
        if self.partial and wanted.is_final:
            self.partial.add(f"{part}/{wanted.name}", file)

    def _link_unchanged(self, part: str, names: t.Sequence[str]) -> set[str]:
        """Link those of the files from the last backup that have not changed, and return their names."""
        if not self._last:
            return set()
        old = self._last.path / part
        same = {name: file for name in names if (file := self._find_unchanged(part, name))}
        if self._must_verify_last:
            with meter.step("verifying the previous backup", sum(file.used for file in same.values())):
                bad = {name for name, file in same.items() if not self._disk.is_sound(old / name, file, self._keep)}
            explanations.explain_files("not linking", bad, f"corrupt in backup {self._last.name}")
            if bad and self._disk.is_local:
                note_failure(self._last.path, [f"{part}/{name}" for name in bad])
            same = {name: file for name, file in same.items() if name not in bad}
        linked = set(self._disk.link(old, self._new.path / part, list(same)))
        self._new.files.update({f"{part}/{name}": file for name, file in same.items() if name in linked})
        explanations.explain_files("linked", linked, f"unchanged since backup {self._last.name}")
        explanations.explain_files("not linking", same.keys() - linked, "the file system has refused a hard link")
        # The estimate before the backup has counted on links, which SMB and exFAT lack.
        if unlinked := sum(file.used for name, file in same.items() if name not in linked):
            self._unlinked_bytes += unlinked
            require_space(self._backups.path, unlinked, self._disk, note=f"{NO_LINKS}. ")
        return linked

    def _find_unchanged(self, part: str, name: str) -> File | None:
        """Return the file of the last backup if the node still has the same one."""
        file = self._last.files.get(f"{part}/{name}") if self._last else None
        if file and self._last:
            source, old = self._data_dirs[part] / name, self._last.path / part / name
            with contextlib.suppress(OSError):  # the file is copied instead, which reports a fault of the node's
                # A filter ends with no checksum, so only its time shows that a repair has replaced it.
                if name.endswith(FILTER) and not (
                    self._disk.is_local and source.stat().st_mtime <= old.stat().st_mtime
                ):
                    return None
                if file.used == file.size == source.stat().st_size and read_ends(source) == read_ends(old):
                    return file
        return None


def plan_chunk_copy(chunk: Chunk, writer: int) -> Wanted:
    """Say how much of a chunk a copy of the log up to ``writer`` needs, and whether the node can still change it."""
    is_final = chunk.end <= writer
    # The node can have completed and shortened the file since the checkpoint was read. In the copy it is still active.
    is_trimmed = not is_final and chunk.size < chunk.active_bytes and chunk_files.describe(chunk.path).is_complete
    size = chunk.active_bytes if is_trimmed else chunk.size
    return Wanted(chunk.name, contents.count_bytes_to_copy(chunk, writer), is_final, size=0 if is_final else size)


def list_large_files(data_dirs: move_aside.DataDirectories) -> list[tuple[str, Wanted]]:
    """List the chunks, tables and filters that a copy would need now, each with its part and its used bytes."""
    db, index = data_dirs[DB], data_dirs[INDEX]
    found: list[tuple[str, Wanted]] = []
    with contextlib.suppress(OSError, FormatError):  # the copy itself starts again, or reports the fault
        writer = contents.read_positions(db).get(WRITER, 0)
        found += [(DB, plan_chunk_copy(chunk, writer)) for chunk in contents.list_chunks(db, writer)]
        for table in contents.read_index_tables(index):
            paths = [path for path in (index / table, index / f"{table}{FILTER}") if path.exists()]
            found += [(INDEX, Wanted(path.name, path.stat().st_size, is_final=True)) for path in paths]
    return found


def _needs_verification(last: Backup, disk: Disk) -> bool:
    """Tell whether the files of the previous backup must be verified before a new backup links to them."""
    if disk.is_local and not last.is_checked:
        return True
    is_explained = last.corrupt and set(last.corrupt) == set(Store.around(last.path).damaged_files(last.name))
    return has_failed(last) and not is_explained


def look_at(backup: Backup, disk: Disk) -> None:
    """Make the log and the index of a backup readable by ordinary calls. For Windows, this mirrors them."""
    move_aside.look({part: backup.path / part for part in (DB, INDEX)}, disk)


def require_whole(backup: Backup, *, needs_index: bool = True) -> None:
    """Raise CorruptionError if the names, sizes or checkpoints in a backup would keep a node from starting."""
    with condemn_if_unreadable(backup):
        _require_files(backup, needs_index=needs_index)


def list_faults(directory: Path) -> list[str]:
    """Say why the log of a backup is incomplete, if it is. This reads no chunk."""
    try:
        require_whole(load(directory), needs_index=False)
    except (CorruptionError, FormatError) as error:
        return [error.problem]
    return []


def _require_files(backup: Backup, *, needs_index: bool) -> None:
    """Raise CorruptionError if a backup lacks a file, has one too many, or has a wrong size or checkpoint."""
    try:
        _require_sizes(backup, DB)
        db = backup.path / DB
        positions = contents.read_positions(db)
        contents.require_positions(positions)
        names = {chunk.name for chunk in contents.list_chunks(db, positions[WRITER])}
        excess = sorted({*filter(CHUNK.fullmatch, os.listdir(db))} - names)
        if excess:
            raise FormatError(f"{', '.join(excess)} would stop the start of a node")
        if needs_index:
            _require_whole_index(backup)
    except (FormatError, OSError) as error:
        if isinstance(error, OSError) and (is_damage(error) or not is_lost(error)):  # such as a stale NFS handle
            raise
        text = error.problem if isinstance(error, FormatError) else f"{error.filename}: {error.strerror}"
        raise CorruptionError(
            f"the backup is incomplete: {text}", where=str(backup.path), hint="Use another backup"
        ) from None


def has_whole_index(backup: Backup) -> bool:
    """Tell whether all files of a backup's index are there. Otherwise a restored node has to rebuild it."""
    try:
        _require_whole_index(backup)
    except FormatError:
        return False
    except OSError as error:
        if not is_lost(error):
            raise
        return False
    return True


def _require_whole_index(backup: Backup) -> None:
    """Raise FormatError or OSError if a file of a backup's index is missing or has the wrong size."""
    _require_sizes(backup, INDEX)
    index = backup.path / INDEX
    if missing := [name for name in contents.read_index_tables(index) if not (index / name).exists()]:
        raise FormatError(f"the index has no {', '.join(missing)}")


def _require_sizes(backup: Backup, part: str) -> None:
    """Raise FormatError if a file of a backup's log or index has another size than its manifest states."""
    for name, file in backup.files.items():
        if FileKey.parse(name).part == part and (size := (backup.path / name).stat().st_size) != file.size:
            raise FormatError(f"{name} has {size} bytes, expected {file.size}")


def require_sound(backup: Backup, *, needs_index: bool = True) -> list[str]:
    """Verify the checksums of all files of a backup; mark it as failed and raise CorruptionError if one is corrupt.

    Without ``needs_index``, corrupt index files are returned instead, and the index is dropped from ``files``: a node
    rebuilds it.
    """
    with meter.step(f"verifying backup {backup.name}", backup.size, read_only=True):
        names = [name for name, file in backup.files.items() if not is_sound(backup.path / name, file)]
    unseen = [name for name in backup.corrupt if name not in names]
    if corrupt := [*names, *unseen]:
        note_failure(backup.path, corrupt)
        if needs_index or not all(FileKey.parse(name).is_index for name in corrupt):
            raise _explain_damage(corrupt, backup.path, _MISMATCH if names else "the node's own copy was corrupt")
        backup.files = {name: file for name, file in backup.files.items() if not FileKey.parse(name).is_index}
    backup.is_checked = True
    return corrupt


def has_failed(backup: Backup) -> bool:
    """Return whether a backup has failed a check. Its files are then read before they are linked."""
    return Store.around(backup.path).noted(backup.name, FAILED) is not None


def note_failure(directory: Path, names: t.Collection[str] = (), disk: Disk = LOCAL) -> None:
    """Mark a finished backup as failed, with its damaged files, so that later backups do not link to those."""
    if not any(part.startswith(UNFINISHED) for part in directory.parts):
        Store.around(directory, disk).note_failure(directory.name, names)


def report_damage(name: str, directory: Path, disk: Disk = LOCAL) -> CorruptionError:
    """Mark a backup as failed because a file does not match its checksum, and return the error to raise."""
    note_failure(directory, [name], disk)
    return _explain_damage([name], directory, _MISMATCH)


@contextlib.contextmanager
def condemn_if_unreadable(backup: Backup) -> t.Iterator[None]:
    """If the disk cannot read a file of a backup in this block, mark the backup as failed; raise CorruptionError."""
    try:
        with detect_damage(backup.path):
            yield
    except Corrupt as error:
        name = os.path.relpath(error.path, backup.path)
        note_failure(backup.path, [name])
        raise _explain_damage([name], backup.path, error.reason) from None


def _explain_damage(names: t.Sequence[str], directory: Path, reason: str) -> CorruptionError:
    """Return the error for the damaged files of a backup. ``reason``: what is wrong with the first one."""
    more = f". Also corrupt: {join_names(names[1:])}" if names[1:] else ""
    hint = "The next restore or export prefers another copy. The next backup copies this file from the node again"
    if not is_marking():
        hint = (
            f"A dry run does not mark the backup as FAILED. A real run or {Playbook('backup_verify')} does, and the "
            "next restore or export then prefers another copy"
        )
    return CorruptionError(
        f"{names[0]} is corrupt: {reason}{more}", where=str(directory), hint=f"Check the disk. {hint}"
    )


def estimate_bytes(db: str, index: str, last: Backup | None, *, has_holes: bool = True) -> int:
    """Return the most space that a new backup can take: that of all files which it cannot link from ``last``.

    ``has_holes``: the part of a file that was never written takes no space.
    """
    had = last.files if last else {}
    total = 0
    for part, directory in ((DB, db), (INDEX, index)):
        # A small node has no index directory, and a running one replaces files meanwhile.
        with contextlib.suppress(FileNotFoundError), os.scandir(directory) as entries:
            for entry in entries:
                with contextlib.suppress(FileNotFoundError):  # it was replaced
                    status = entry.stat(follow_symlinks=False)
                    old = had.get(f"{part}/{entry.name}")
                    is_copied = stat.S_ISREG(status.st_mode) and not entry.name.startswith("kurrent.ddb")
                    if is_copied and not (old and old.used == old.size == status.st_size):
                        total += min(status.st_size, status.st_blocks * 512) if has_holes else status.st_size
    return total


def require_space(directory: Path, needed: int, disk: Disk = LOCAL, *, note: str = "") -> None:
    """Raise NoSpace unless ``needed`` bytes and a reserve are free: a node whose disk is full exits."""
    free = disk.measure_space(directory).free
    if free < needed + RESERVE_BYTES:
        raise NoSpace(
            f"not enough disk space: {free // MIB} MiB are free, but {(needed + RESERVE_BYTES) // MIB} MiB are needed, "
            f"including a reserve of {RESERVE_BYTES // MIB} MiB",
            where=str(directory),
            hint=f"Nothing was copied. {note}Add space, or remove old backups and data. They may hold the only copy of "
            "some events",
        )


def read_ends(path: Path) -> bytes:
    """Read the first and the last bytes of a file, which identify a chunk or a table by its ID and its checksum."""
    with contents.open_without_links(path) as stream:
        first = stream.read(ENDS_BYTES)
        stream.seek(-min(ENDS_BYTES, os.fstat(stream.fileno()).st_size), os.SEEK_END)
        return first + stream.read()
