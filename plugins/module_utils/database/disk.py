# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of one machine, as backups and restores use them. The order of their steps is written over ``Disk``.

``LocalDisk`` is the Linux machine that runs this code. ``plugin_utils/windows/disk.py`` is a Windows host.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import stat
import sys
import typing as t
from pathlib import Path

from ..common.errors import CorruptionError, ServiceError, blame_file, is_damage
from ..host import procfs
from ..host.files import atomic, directories, locks, state_files
from . import contents, gate
from .data_directory import ASIDE, COPY
from .integrity.verifying_read import Checksums, ServerChecksum, read_open_file

MIB = 1024 * 1024
# Writeback starts after each slice, and is awaited after each batch. A backup to the node's own disk awaits each
# slice instead, because every commit of the node has to wait for the backlog.
SLICE_BYTES, BATCH_BYTES = MIB, 16 * MIB
# Of the files that a node gets. Those of a backup on an SMB share have the mode of the mount.
NODE_MODE = 0o640

# Is called repeatedly during a long read, to keep a lock alive or to check that the work may go on.
Keep = t.Callable[[], None]


class File(t.NamedTuple):
    """A file of a backup. ``used``: its first bytes; after them it is empty.

    ``crc32`` of these bytes shows damage. SHA-256 takes longer than the copy, and only root can change a backup.
    """

    size: int
    used: int
    crc32: int


class Wanted(t.NamedTuple):
    """A request to copy the first ``used`` bytes of a file.

    ``is_final``: the node never changes the file again. ``is_checked``: the copy fails if the server's checksum does.
    ``size``: the least size of the copy. A node trims a chunk when it completes it, but a restored node writes on.
    """

    name: str
    used: int = sys.maxsize
    is_final: bool = False
    is_checked: bool = True
    size: int = 0


class Corrupt(CorruptionError):
    """A file cannot be read, or does not match the checksum that the server wrote into it."""

    def __init__(self, path: Path, reason: str = "its content does not match its checksum") -> None:
        hint = "It was not copied. Repair the node, or use another node or backup"
        super().__init__(f"{path.name} is corrupt: {reason}", where=str(path.parent), hint=hint, codes=["data-damaged"])
        self.path, self.reason = path, reason


@contextlib.contextmanager
def detect_damage(*sources: Path) -> t.Iterator[None]:
    """Raise Corrupt for a file that the disk cannot read. ``sources``: files or directories that are only read."""
    try:
        yield
    except OSError as error:
        path = Path(str(error.filename))
        if is_damage(error) and any(map(path.is_relative_to, sources)):
            raise Corrupt(path, f"it cannot be read ({error.strerror})") from None
        raise


class Space(t.NamedTuple):
    """A file system, and its free bytes."""

    device: str
    free: int


class Disk(t.Protocol):
    """The files of a machine. After a look at a directory, ordinary calls can read what that look names.

    ``has_holes``: the part of a file that was never written takes no space. ``like``: a node's directory; what is made
    then belongs to that node, and otherwise only to the administrator. ``is_local``: this process reads the files
    itself, so it can compare the server's checksums and resume a copy.
    """

    has_holes: bool
    is_local: bool

    def look(self, directory: Path) -> None:
        """Make the names and sizes in a directory readable by ordinary calls. For Windows, this mirrors them."""

    def look_at_file(self, path: Path) -> None:
        """Make the whole content of a small file readable by ordinary calls."""

    def look_at_log(self, db: Path) -> None:
        """Make the names in a data directory readable by ordinary calls, and the first and last bytes of its files."""

    def look_at_index(self, index: Path) -> None:
        """Make an index readable by ordinary calls: its names, its map, and the first and last bytes of its tables."""

    def measure_space(self, directory: Path) -> Space:
        """Measure the file system on which a directory is, or would be."""

    def is_sound(self, path: Path, file: File, keep: Keep) -> bool:
        """Tell whether a file of a backup is known to match its checksums. ``keep`` is called during the read."""

    def may_be_linked(self, one: Path, other: Path) -> bool:
        """Tell whether two paths can be links to one file."""

    def name_writers(self, db: Path) -> str:
        """Name the processes that have a database open; empty if none has."""

    def require_unused(self, directory: Path) -> None:
        """Raise an error if the files of a node must not be moved now."""

    def lock(self, directory: Path, refused: str) -> t.ContextManager[None]:
        """Lock a directory; raise ServiceError with the text ``refused`` if another run holds the lock."""

    def make_directories(self, *paths: Path, like: Path | None = None) -> None:
        """Create the directories that are missing."""

    def open_directories(self, paths: t.Mapping[str, Path]) -> t.ContextManager[dict[str, Path]]:
        """Create directories among a node's data, and yield paths that its account cannot redirect by a link."""

    def write(self, path: Path, content: bytes, *, like: Path | None = None) -> None:
        """Replace a small file in one step, when its content is on the disk."""

    def flush(self) -> None:
        """Send the state files that ordinary calls have written to the machine, if it is not this one."""

    def copy(
        self, source: Path, target: Path, wanted: t.Sequence[Wanted], keep: Keep, *, like: Path | None = None
    ) -> t.Iterator[File]:
        """Copy files in their order, and yield the size and the CRC of each. FileNotFoundError if one is missing."""

    def link(self, source: Path, target: Path, names: t.Sequence[str]) -> list[str]:
        """Make hard links where the file system has them, and return the names that got one."""

    def move(self, source: Path, target: Path) -> None:
        """Give a file or a directory another name, and replace nothing."""

    def move_all(self, source: Path, target: Path, names: t.Sequence[str]) -> None:
        """Move entries of a directory in their order, and replace nothing. Afterwards the names are on the disk."""

    def remove_notes(self, directory: Path, names: t.Sequence[str]) -> None:
        """Delete state files that this collection has written, and sync their directory."""

    def remove_files(self, directory: Path, names: t.Sequence[str]) -> None:
        """Delete files of a stopped node in their order. Afterwards they are gone from the disk."""

    def remove_scratch(self, directory: Path) -> None:
        """Delete a temporary directory that this collection has made for one job, with all that is in it."""

    def remove_backup(self, directory: Path) -> bool:
        """Delete the files of a backup; return whether the directory stays, because it has other files."""


class LocalDisk:
    """The ``Disk`` of this machine."""

    has_holes = is_local = True

    def look(self, directory: Path) -> None:
        """Do nothing, as local files need not be mirrored before they are read."""

    def look_at_file(self, path: Path) -> None:
        """Do nothing, as a local file need not be mirrored before it is read."""

    def look_at_log(self, db: Path) -> None:
        """Do nothing, as a local log need not be mirrored before it is read."""

    def look_at_index(self, index: Path) -> None:
        """Do nothing, as a local index need not be mirrored before it is read."""

    def flush(self) -> None:
        """Do nothing, as local state files are written in their place and need not be sent."""

    def measure_space(self, directory: Path) -> Space:
        """Return the device and the free bytes of the file system on which a directory is, or would be."""
        while not directory.exists():
            directory = directory.parent
        space = os.statvfs(directory)
        return Space(str(directory.stat().st_dev), space.f_bavail * space.f_frsize)

    def is_sound(self, path: Path, file: File, keep: Keep) -> bool:
        """Read a file of a backup, and tell whether it matches its checksums."""
        return is_sound(path, file, keep)

    def may_be_linked(self, one: Path, other: Path) -> bool:
        """Tell whether two paths are hard links to one file."""
        try:
            return one.samefile(other)
        except OSError:  # a file that is missing or unreadable shares its data with no other
            return False

    def name_writers(self, db: Path) -> str:
        """Name the processes that have a database open for writing; empty if none has."""
        pids = procfs.find_writers(str(db), procfs.all_pids())
        return f"process {', '.join(map(str, pids))}" if pids else ""

    def require_unused(self, directory: Path) -> None:
        """Raise DistributionError if a process uses the live files of a database, as opposed to staged or old ones."""
        names = gate.survey(directory).known
        gate.require_unused(directory, (name for name in names if not name.startswith((COPY, ASIDE))))

    def lock(self, directory: Path, refused: str) -> t.ContextManager[None]:
        """Lock a directory; raise ServiceError with the text ``refused`` if another run holds the lock."""
        return lock_directory(directory, refused)

    def make_directories(self, *paths: Path, like: Path | None = None) -> None:
        """Create the missing directories, for the owner of the directory ``like``, or else for this user alone."""
        for path in paths:
            if path.is_dir():
                continue
            if like is None:
                path.mkdir(0o700, exist_ok=True)
                atomic.sync_parent(path)
            else:
                directories.give(str(path), state_files.read_owner(like), ())

    @contextlib.contextmanager
    def open_directories(self, paths: t.Mapping[str, Path]) -> t.Iterator[dict[str, Path]]:
        """Create and open directories among a node's data, and yield paths that its account cannot redirect.

        Raise ServiceError if one belongs to another account.
        """
        with contextlib.ExitStack() as held:
            found = {}
            for part, path in paths.items():
                try:
                    descriptor = held.enter_context(directories.opened(str(path), directories.Others(), make=0o700))
                except OSError as error:
                    error.filename = str(path)  # in place of its last step
                    raise
                if descriptor is None or os.fstat(descriptor).st_uid != os.geteuid():
                    raise ServiceError("belongs to another account", where=str(path), hint="Move it away")
                found[part] = Path(f"/proc/self/fd/{descriptor}")
            with _name_real_paths():
                yield found

    def write(self, path: Path, content: bytes, *, like: Path | None = None) -> None:
        """Replace a small file durably, for the owner of the directory ``like``, or else for this user alone."""
        with _name_real_paths():
            state_files.write(path, content, mode=NODE_MODE if like else 0o600, like=like)

    def copy(
        self, source: Path, target: Path, wanted: t.Sequence[Wanted], keep: Keep, *, like: Path | None = None
    ) -> t.Iterator[File]:
        """Copy files in their order, deleting any of the same name in the target; yield the size and CRC of each."""
        for name, used, _is_final, is_checked, size in wanted:
            if os.path.lexists(target / name):  # the map of an index is copied again after a merge
                gate.remove_file(target / name)
            yield copy_file(source / name, target / name, used, keep, like=like, is_checked=is_checked, size=size)

    def link(self, source: Path, target: Path, names: t.Sequence[str]) -> list[str]:
        """Make hard links in ``target`` to files in ``source``, and return the names for which that worked."""
        linked = []
        for name in names:
            with contextlib.suppress(OSError):  # the file system has no links, or no more of them
                os.link(source / name, target / name)
                linked.append(name)
        return linked

    def move(self, source: Path, target: Path) -> None:
        """Rename a file or a directory; FileExistsError if the target exists."""
        gate.move(source, target)

    def move_all(self, source: Path, target: Path, names: t.Sequence[str]) -> None:
        """Move entries of a directory to another in their order, replacing nothing, and sync both directories."""
        for name in names:
            gate.move(source / name, target / name)
        atomic.sync(target)
        atomic.sync(source)

    def remove_notes(self, directory: Path, names: t.Sequence[str]) -> None:
        """Delete state files that this collection has written, and sync their directory."""
        present = [name for name in names if os.path.lexists(directory / name)]
        for name in present:
            (directory / name).unlink(missing_ok=True)
        if present:
            atomic.sync(directory)

    def remove_files(self, directory: Path, names: t.Sequence[str]) -> None:
        """Delete files of a database in their order; raise DistributionError if a process uses one."""
        gate.require_unused(directory, names)
        for name in names:
            gate.remove_file(directory / name)
        if names:
            atomic.sync(directory)

    def remove_scratch(self, directory: Path) -> None:
        """Delete a temporary directory that this collection has made for one job, with all that is in it."""
        gate.remove_scratch(directory)

    def remove_backup(self, directory: Path) -> bool:
        """Delete the files of a backup; return whether the directory stays, because it has other files."""
        return bool(gate.remove_backup(directory))


LOCAL: Disk = LocalDisk()


@contextlib.contextmanager
def _name_real_paths() -> t.Iterator[None]:
    """Replace a path below /proc/self/fd in an OSError by the real one, which an operator can recognise."""
    try:
        yield
    except OSError as error:
        if str(error.filename).startswith("/proc/"):  # with "self", or the pid for another program
            error.filename = os.path.realpath(error.filename)
        raise


def copy_file(
    source: Path,
    target: Path,
    used: int,
    keep: Keep = lambda: None,
    *,
    like: Path | None = None,
    is_checked: bool = True,
    reserves: bool = False,
    size: int = 0,
) -> File:
    """Copy the first ``used`` bytes of a file; the rest of the new file, which has at least ``size``, is a hole.

    It gets the owner and the mode of the old one, or with ``like`` those of a file of the node in that directory.
    ``is_checked``: raise Corrupt if a whole file fails the server's checksum; the copy then stays incomplete.
    ``reserves``, or ``like``: allocate the rest, as the server does for its active chunk.
    A source that the disk cannot read is Corrupt too. An OSError has the path of the file at fault.
    """
    done = 0
    with contextlib.ExitStack() as held:
        held.enter_context(detect_damage(source))
        reader = held.enter_context(contents.open_without_links(source))
        status = os.fstat(reader.fileno())
        held.enter_context(blame_file(target))
        writer = held.enter_context(open(target, "xb"))
        shares_disk = not like and status.st_dev == os.fstat(writer.fileno()).st_dev
        checksums = _prepare_checksums(source, reader.fileno(), used, is_checked=is_checked)
        for block in _read_verified(source, reader.fileno(), checksums):
            keep()
            writer.write(block)
            done += len(block)
            if done % SLICE_BYTES < len(block):
                os.posix_fadvise(reader.fileno(), done, SLICE_BYTES, os.POSIX_FADV_WILLNEED)  # read meanwhile
                os.posix_fadvise(writer.fileno(), done - SLICE_BYTES, 0, os.POSIX_FADV_DONTNEED)  # starts writeback
            if done % (SLICE_BYTES if shares_disk else BATCH_BYTES) < len(block):
                os.fdatasync(writer.fileno())
        writer.flush()
        size = max(size, status.st_size)
        os.ftruncate(writer.fileno(), size)
        if (like or reserves) and done < size:
            with contextlib.suppress(OSError):  # a sparse chunk works too
                os.posix_fallocate(writer.fileno(), done, size - done)
        if like:
            os.fchown(writer.fileno(), *state_files.read_owner(like))
        elif os.geteuid() == 0:
            with contextlib.suppress(PermissionError):  # NFS takes root for no one, unless it has no_root_squash
                os.fchown(writer.fileno(), status.st_uid, status.st_gid)
        os.fchmod(writer.fileno(), NODE_MODE if like else stat.S_IMODE(status.st_mode))
        os.fsync(writer.fileno())
        # The pages of the copy would take the place of those that the node needs.
        os.posix_fadvise(writer.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    return File(size, done, checksums.crc32)


def _prepare_checksums(path: Path, descriptor: int, used: int, *, is_checked: bool) -> Checksums:
    """Return the checksums for the first ``used`` bytes of an open file. The server's own covers only a whole file."""
    with blame_file(path):
        is_whole = used >= os.fstat(descriptor).st_size
        has_checksum = is_checked and is_whole and contents.has_checksum(path, descriptor)
        # The size is read again, as a node trims a chunk when it completes it.
        length = min(used, os.fstat(descriptor).st_size)
    return Checksums(length, ServerChecksum.locate(path.name, has_checksum=has_checksum), range(length))


def _read_verified(path: Path, descriptor: int, checksums: Checksums) -> t.Iterator[bytes]:
    """Yield the blocks of an open file, and raise Corrupt in place of the last one if the server's checksum fails."""
    with blame_file(path):
        # The unused end of the active chunk is not read: a bad sector there does no harm.
        yield from checksums.pass_on(read_open_file(descriptor, 0, checksums.length))
    if not checksums.is_valid:
        raise Corrupt(path)


def is_sound(path: Path, file: File, keep: Keep = lambda: None) -> bool:
    """Read a file of a backup, and tell whether it matches both the CRC in the manifest and the server's checksum."""
    try:
        with open(path, "rb", buffering=0) as reader:
            checksums = _prepare_checksums(path, reader.fileno(), file.used, is_checked=True)
            for _block in _read_verified(path, reader.fileno(), checksums):
                keep()
            if hasattr(os, "posix_fadvise"):  # leave the page cache to the server; a controller can be macOS
                os.posix_fadvise(reader.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    except Corrupt:
        return False
    except OSError as error:
        if not is_lost(error):
            raise
        return False
    return checksums.crc32 == file.crc32


def is_lost(error: OSError) -> bool:
    """Tell whether a read has failed because the file is missing or damaged, and not for a permission or a limit."""
    return is_damage(error) or error.errno in (errno.ENOENT, errno.ENOTDIR, errno.EISDIR)


@contextlib.contextmanager
def lock_directory(directory: Path, refused: str) -> t.Iterator[None]:
    """Lock a directory; raise ServiceError with the text ``refused`` if another run holds the lock."""
    try:
        with locks.lock(directory, fcntl.LOCK_EX | fcntl.LOCK_NB):
            yield
    except BlockingIOError:
        raise ServiceError(refused, where=str(directory), hint="Wait until the other run has finished") from None
