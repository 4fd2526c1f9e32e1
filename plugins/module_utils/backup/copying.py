# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Copies the files of a node, also while it writes; files that the last backup of the same node has are linked."""

from __future__ import annotations

import contextlib
import fcntl
import os
import stat
import sys
import typing as t
import zlib
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import contents
from ansible_collections.eventstore.cluster.plugins.module_utils.backup.move_aside import DB, INDEX
from ansible_collections.eventstore.cluster.plugins.module_utils.backup.store import (
    FAILED,
    UNFINISHED,
    Backup,
    File,
    Store,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import CHUNK, EPOCH, INDEX_MAP, WRITER
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import FormatError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.files import gate

BLOCK_BYTES = 256 * 1024  # stays in the processor's cache between its reading, its checksum and its writing
MIB = 1024 * 1024
# So much goes to the disk at once. A node's writes would wait behind all that the disk still has to write.
SLICE_BYTES = MIB
RESERVE_BYTES = 2 * 256 * MIB  # two new chunks

# Completed chunks and tables of the index end with a checksum of their content (ChunkFooter.cs, PTable.cs).
ENDS_BYTES = 128
ATTEMPTS = 5


class Moved(Exception):
    """The node has replaced files, so that what was copied does not fit together."""


def copy_file(source: Path, target: Path, used: int, keep: t.Callable[[], None] = lambda: None) -> File:
    """Copy the first ``used`` bytes of a file, with its owner and mode; the rest of the new file is a hole."""
    checksum, block = 0, memoryview(bytearray(BLOCK_BYTES))
    with contents.open_without_links(source) as reader, open(target, "xb") as writer:
        status = os.fstat(reader.fileno())
        todo = used = min(used, status.st_size)
        while todo and (length := reader.readinto(block[:todo])):
            keep()
            checksum = zlib.crc32(block[:length], checksum)
            writer.write(block[:length])
            todo -= length
            if (used - todo) % SLICE_BYTES < length:
                os.posix_fadvise(reader.fileno(), used - todo, SLICE_BYTES, os.POSIX_FADV_WILLNEED)  # read meanwhile
                os.fdatasync(writer.fileno())
        writer.flush()
        os.ftruncate(writer.fileno(), status.st_size)
        if os.geteuid() == 0:
            with contextlib.suppress(PermissionError):  # NFS takes root for no one, unless it has no_root_squash
                os.fchown(writer.fileno(), status.st_uid, status.st_gid)
        os.fchmod(writer.fileno(), stat.S_IMODE(status.st_mode))
        os.fsync(writer.fileno())
        # The pages of the copy would take the place of those that the node needs.
        os.posix_fadvise(writer.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    return File(status.st_size, used - todo, checksum)


def fill(backups: Store, new: Backup, db: str, index: str, last: Backup | None, keep: t.Callable[[], None]) -> int:
    """Copy the files of a node into the new backup, and return the number of bytes copied.

    Raise Moved if the files do not fit together. ``last``: a backup whose files may be linked. ``keep`` is called
    repeatedly until the end.
    """
    return Copier(Path(db), Path(index), new, last, keep).fill(backups)


class Wanted(t.NamedTuple):
    """A file for a backup, up to ``used``. ``is_final``: the node never changes it."""

    name: str
    used: int = sys.maxsize
    is_final: bool = False


class Copier:
    """One attempt at a backup. For a Windows host, a subclass replaces ``_look`` and ``_take``."""

    def __init__(self, db: Path, index: Path, new: Backup, last: Backup | None, keep: t.Callable[[], None]) -> None:
        self._data_dirs = {DB: db, INDEX: index}
        self._new, self._last, self._keep = new, last, keep
        self._is_doubtful = bool(last and has_failed(last))
        self._copied_bytes = 0

    def fill(self, backups: Store) -> int:
        """Do as the function ``fill``."""
        self._new.files = {}
        with backups.begun(self._new):
            self._run()
            require_whole(self._new)
            backups.finish(self._new)
        return self._copied_bytes

    def _run(self) -> None:
        """Copy the index, the checkpoints and the log. Raise Moved if the copy has to start over."""
        try:
            self._copy_index()
            self._take(DB, [Wanted(name) for name in contents.order_checkpoints(os.listdir(self._look(DB)))])
            positions = contents.read_positions(self._new.path / DB)
            contents.require_positions(positions)
            self._new.position, self._new.epoch = positions[WRITER], positions.get(EPOCH, -1)
            chunks = contents.log(self._look(DB), positions[WRITER])
            self._take(DB, [Wanted(chunk.name, chunk.used, chunk.is_full) for chunk in chunks])
            after = contents.read_positions(self._look(DB))
        except FileNotFoundError as error:
            raise Moved(f"{error.filename} has vanished") from None
        except FormatError as error:
            raise Moved(str(error)) from None
        if contents.was_truncated(positions, after):
            raise Moved("the node has truncated its log")

    def _copy_index(self) -> None:
        """Copy the tables that the map names. A merge replaces tables, and then the map, so it is read again."""
        index = self._look(INDEX)
        if not (index / INDEX_MAP).exists():  # a small node keeps its index in memory
            if any(contents.find_table_names(path.name) for path in index.glob("*")):
                raise Moved("the node replaces the map of its index")
            return
        for _attempt in range(ATTEMPTS):
            with contextlib.suppress(FileNotFoundError):
                names = contents.read_index_tables(self._look(INDEX))
                tables = [Wanted(name, is_final=True) for name in names if f"{INDEX}/{name}" not in self._new.files]
                # Only tables from 21.10 on have a filter.
                filters = [Wanted(f"{name}.bloomfilter") for name in names if (index / f"{name}.bloomfilter").exists()]
                self._take(INDEX, [*tables, *filters, Wanted(INDEX_MAP)])
                if contents.read_index_tables(self._new.path / INDEX) == names:
                    return
        raise Moved("the node merges its index")

    def _look(self, part: str) -> Path:
        """Return the directory with the present files of the node."""
        return self._data_dirs[part]

    def _take(self, part: str, wanted: t.Sequence[Wanted]) -> None:
        """Copy or link files, in their order."""
        for name, used, is_final in wanted:
            key = f"{part}/{name}"
            target = self._new.path / key
            self._new.files.pop(key, None)
            gate.remove_file(target)
            file = self._link(part, name) if is_final else None
            if file is None:
                file = copy_file(self._data_dirs[part] / name, target, used, self._keep)
                self._copied_bytes += file.used
            self._new.files[key] = file

    def _link(self, part: str, name: str) -> File | None:
        """Link the file from the last backup if it has not changed, and return it; None if it has to be copied."""
        file = self._find_unchanged(part, name)
        if file and self._last:
            old = self._last.path / part / name
            with contextlib.suppress(OSError):  # also where the file system has no links, or no more of them
                if not self._is_doubtful or is_sound(old, file, self._keep):
                    os.link(old, self._new.path / part / name)
                    return file
        return None

    def _find_unchanged(self, part: str, name: str) -> File | None:
        """Return the file of the last backup if the node still has the same one."""
        file = self._last.files.get(f"{part}/{name}") if self._last else None
        if file and self._last:
            source, old = self._data_dirs[part] / name, self._last.path / part / name
            with contextlib.suppress(OSError):
                if file.used == file.size == source.stat().st_size and read_ends(source) == read_ends(old):
                    return file
        return None


def require_whole(backup: Backup) -> None:
    """Raise ServiceError if the names, sizes or positions in a backup would keep a node from starting."""
    try:
        for name, file in backup.files.items():
            size = (backup.path / name).stat().st_size
            if size != file.size:
                raise FormatError(f"{name} has {size} bytes, expected {file.size}")
        db, index = backup.path / DB, backup.path / INDEX
        positions = contents.read_positions(db)
        contents.require_positions(positions)
        names = {chunk.name for chunk in contents.log(db, positions[WRITER])}
        excess = sorted({*filter(CHUNK.fullmatch, os.listdir(db))} - names)
        if excess:
            raise FormatError(f"{', '.join(excess)} would stop the start of a node")
        missing = [name for name in contents.read_index_tables(index) if not (index / name).exists()]
        if missing:
            raise FormatError(f"the index has no {', '.join(missing)}")
    except (FormatError, OSError) as error:
        text = error.problem if isinstance(error, FormatError) else f"{error.filename}: {error.strerror}"
        raise ServiceError(
            f"the backup is incomplete: {text}", where=str(backup.path), hint="Use another backup"
        ) from None


def require_sound(backup: Backup) -> None:
    """Read all files of a backup, and raise ServiceError if a checksum is wrong."""
    names = [name for name, file in backup.files.items() if not is_sound(backup.path / name, file)]
    if names:
        note_failure(backup.path, names)
        raise report_damage(names[0], backup.path)


def is_sound(path: Path, file: File, keep: t.Callable[[], None] = lambda: None) -> bool:
    """Return whether a file can be read and has its checksum."""
    checksum, todo = 0, file.used
    try:
        with open(path, "rb") as stream:
            while todo and (block := stream.read(min(BLOCK_BYTES, todo))):
                keep()
                checksum = zlib.crc32(block, checksum)
                todo -= len(block)
    except PermissionError:  # says nothing about the file
        raise
    except OSError:
        return False
    return checksum == file.crc32


def has_failed(backup: Backup) -> bool:
    """Return whether a backup has failed a check. Its files are then read before they are linked."""
    return Store.around(backup.path).noted(backup.name, FAILED) is not None


def note_failure(directory: Path, names: t.Collection[str] = ()) -> None:
    """Keep later backups from linking the damaged files of a finished one."""
    if not any(part.startswith(UNFINISHED) for part in directory.parts):
        Store.around(directory).note_failure(directory.name, names)


def report_damage(name: str, directory: Path) -> ServiceError:
    """Note that a file of a backup has another checksum, and return the error for it."""
    note_failure(directory, [name])
    return ServiceError(
        f"{name} is damaged: its checksum has changed since it was copied",
        where=str(directory),
        hint="Use another backup, and check the disk. The next backup copies this file from the node again",
    )


@contextlib.contextmanager
def lock_directory(directory: Path, refused: str) -> t.Iterator[None]:
    """Lock a directory; raise ServiceError with the text ``refused`` if another run holds the lock."""
    descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield
    except BlockingIOError:
        raise ServiceError(refused, where=str(directory), hint="Wait until the other run has finished") from None
    finally:
        os.close(descriptor)


def estimate_bytes(db: str, index: str, last: Backup | None, *, has_holes: bool = True) -> int:
    """Return the most space that a backup takes: that of all files that are not in the last one with their size.

    ``has_holes``: the part of a file that was never written takes no space.
    """
    had = last.files if last else {}
    total = 0
    for part, directory in ((DB, db), (INDEX, index)):
        with contextlib.suppress(FileNotFoundError), os.scandir(directory) as entries:
            for entry in entries:
                with contextlib.suppress(FileNotFoundError):
                    status = entry.stat(follow_symlinks=False)
                    old = had.get(f"{part}/{entry.name}")
                    if stat.S_ISREG(status.st_mode) and not (old and old.used == old.size == status.st_size):
                        total += min(status.st_size, status.st_blocks * 512) if has_holes else status.st_size
    return total


def require_space(directory: Path, needed: int) -> None:
    """Raise ServiceError unless ``needed`` bytes and a reserve are free: a node whose disk is full exits."""
    there = directory
    while not there.exists():
        there = there.parent
    space = os.statvfs(there)
    require_free(directory, space.f_bavail * space.f_frsize, needed)


def require_free(directory: Path, free: int, needed: int) -> None:
    """Do as ``require_space``, with the free bytes given."""
    if free < needed + RESERVE_BYTES:
        raise ServiceError(
            f"{free // MIB} MiB are free, and {needed // MIB} MiB for the copy and {RESERVE_BYTES // MIB} MiB for the "
            "node are needed",
            where=str(directory),
            hint="Nothing was copied. Add space, or remove old backups and data",
        )


def read_ends(path: Path) -> bytes:
    """The first and the last bytes of a file: a chunk begins with its GUID."""
    with contents.open_without_links(path) as stream:
        first = stream.read(ENDS_BYTES)
        stream.seek(-min(ENDS_BYTES, os.fstat(stream.fileno()).st_size), os.SEEK_END)
        return first + stream.read()


__all__ = [
    "DB",
    "INDEX",
    "Copier",
    "Moved",
    "Wanted",
    "copy_file",
    "estimate_bytes",
    "fill",
    "has_failed",
    "is_sound",
    "lock_directory",
    "note_failure",
    "read_ends",
    "report_damage",
    "require_free",
    "require_sound",
    "require_space",
    "require_whole",
]
