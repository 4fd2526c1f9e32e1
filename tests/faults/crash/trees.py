# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a directory tree into memory, and puts such a tree back on the disk."""

from __future__ import annotations

import dataclasses
import os
import stat
import typing as t
from pathlib import Path


@dataclasses.dataclass(frozen=True)
class Inode:
    """A file, a directory or a symbolic link, whose ``content`` is its target."""

    mode: int
    owner: tuple[int, int]
    content: bytes
    mtime_ns: int = dataclasses.field(compare=False)


class Name(t.NamedTuple):
    """An entry of the directory with this inode number."""

    directory: int
    text: str


class Entry(t.NamedTuple):
    path: str
    number: int
    inode: Inode


@dataclasses.dataclass
class Tree:
    """A file system as the kernel has it: inodes by number, and names that lead to numbers."""

    top: int
    inodes: dict[int, Inode]
    names: dict[Name, int]

    def list_entries(self) -> tuple[Entry, ...]:
        """Return what can be reached from the top, each directory before its content."""
        children: dict[int, list[tuple[str, int]]] = {}
        for name, number in sorted(self.names.items()):
            children.setdefault(name.directory, []).append((name.text, number))
        entries = [Entry("", self.top, self.inodes[self.top])]
        for parent in entries:
            for text, number in children.pop(parent.number, []):
                entries.append(Entry(f"{parent.path}/{text}", number, self.inodes[number]))
        return tuple(entries[1:])


class Directory:
    """A real directory. Files keep their inode numbers when a tree is put back, unless the code has deleted them."""

    def __init__(self, path: Path, spare: Path) -> None:
        self.path, self._spare = path, spare
        self._pins: dict[int, int] = {}  # open descriptors keep the kernel from using a number again
        self._known: dict[int, tuple[tuple[int, ...], Inode]] = {}

    def close(self) -> None:
        while self._pins:
            os.close(self._pins.popitem()[1])

    def forget(self, path: Path) -> None:
        """Read this file again next time: its times are too coarse to show each write."""
        if path.exists():
            self._known.pop(path.stat().st_ino, None)

    def read(self) -> Tree:
        top = self.path.stat()
        tree = Tree(top.st_ino, {top.st_ino: self._read_inode(str(self.path), top)}, {})
        folders = [(str(self.path), top.st_ino)]
        for folder, number in folders:
            for found in list(os.scandir(folder)):
                status = found.stat(follow_symlinks=False)
                tree.names[Name(number, found.name)] = status.st_ino
                tree.inodes[status.st_ino] = self._read_inode(found.path, status)
                if stat.S_ISDIR(status.st_mode):
                    folders.append((found.path, status.st_ino))
        return tree

    def _read_inode(self, path: str, status: os.stat_result) -> Inode:
        stamp = (status.st_size, status.st_mtime_ns, status.st_ctime_ns, status.st_mode, status.st_uid, status.st_gid)
        known_stamp, inode = self._known.get(status.st_ino, ((), None))
        if inode is None or known_stamp != stamp:
            if status.st_ino not in self._pins:
                self._pins[status.st_ino] = os.open(path, os.O_PATH | os.O_NOFOLLOW)
            content = b""
            if stat.S_ISLNK(status.st_mode):
                content = os.fsencode(os.readlink(path))
            elif stat.S_ISREG(status.st_mode):
                content = Path(path).read_bytes()
            inode = Inode(status.st_mode, (status.st_uid, status.st_gid), content, status.st_mtime_ns)
            self._known[status.st_ino] = stamp, inode
        return inode

    def put_back(self, entries: t.Sequence[Entry]) -> None:
        """Make the directory hold exactly these entries."""
        self._known.clear()
        self._empty(str(self.path))
        placed: dict[int, str] = {}
        for entry in entries:
            path = f"{self.path}{entry.path}"
            if stat.S_ISDIR(entry.inode.mode):
                os.mkdir(path)
            elif stat.S_ISLNK(entry.inode.mode):
                os.symlink(entry.inode.content, path)
            elif entry.number in placed:
                os.link(placed[entry.number], path)
            else:
                self._place_file(entry, path)
                placed[entry.number] = path
        for entry in reversed(entries):
            path = f"{self.path}{entry.path}"
            os.chown(path, *entry.inode.owner, follow_symlinks=False)
            if not stat.S_ISLNK(entry.inode.mode):
                os.chmod(path, stat.S_IMODE(entry.inode.mode))
                os.utime(path, ns=(entry.inode.mtime_ns, entry.inode.mtime_ns))

    def _empty(self, folder: str) -> None:
        for found in list(os.scandir(folder)):
            spare = f"{self._spare}/{found.inode()}"
            if found.is_dir(follow_symlinks=False):
                os.chmod(found.path, 0o700)
                self._empty(found.path)
                os.rmdir(found.path)
            elif found.is_file(follow_symlinks=False) and found.inode() in self._pins and not os.path.exists(spare):
                os.rename(found.path, spare)
            else:
                os.unlink(found.path)

    def _place_file(self, entry: Entry, path: str) -> None:
        spare = f"{self._spare}/{entry.number}"
        if os.path.exists(spare):
            os.rename(spare, path)
            os.chmod(path, 0o600)
            if Path(path).read_bytes() == entry.inode.content:
                return
        Path(path).write_bytes(entry.inode.content)
