# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds where a directory really is. A path does not tell: links and mounts give one directory many names."""

from __future__ import annotations

import functools
import os
import re
import typing as t
from pathlib import Path

if t.TYPE_CHECKING:
    AnyPath = t.Union[str, os.PathLike[str]]


class Mount(t.NamedTuple):
    """A line of mountinfo in proc(5): the directory ``root`` of the file system on ``device`` is at ``point``."""

    number: str
    device: str
    root: Path
    point: Path
    kind: str  # the type of the file system


class Location(t.NamedTuple):
    """A directory as its file system names it, wherever that is mounted."""

    device: str
    path: Path


def expand(path: str) -> str:
    """Expand ~ and variables in a path of the operator, as Ansible does in the options of a module."""
    return os.path.expanduser(os.path.expandvars(path))


def read_mounts(process: int | str = "self") -> list[Mount]:
    """Read all mounts that a process sees, bind mounts too; there are none on a controller without /proc."""
    try:
        text = Path(f"/proc/{process}/mountinfo").read_text(encoding="utf-8", errors="surrogateescape")
    except FileNotFoundError:
        return []
    return list(_parse_mounts(text))


@functools.lru_cache(maxsize=1)  # each removal reads the mounts again, and they rarely change
def _parse_mounts(text: str) -> tuple[Mount, ...]:
    mounts = []
    for line in text.rstrip("\n").split("\n"):
        number, _parent, device, root, point = line.split(" ")[:5]
        kind = line.partition(" - ")[2].partition(" ")[0]
        mounts.append(Mount(number, device, Path(_unescape(root)), Path(_unescape(point)), kind))
    return tuple(mounts)


def read_mount_points() -> set[str]:
    """Read where something is mounted."""
    return {str(mount.point) for mount in read_mounts()}


def is_same(one: AnyPath, other: AnyPath) -> bool:
    """Tell whether two paths are one directory, by device and inode, or will be when it is made."""
    return is_inside(one, other) and is_inside(other, one)


def is_inside(inner: AnyPath, outer: AnyPath) -> bool:
    """Tell whether ``inner`` is ``outer`` or lies in it, under any name: removing ``outer`` would then reach it."""
    inner, outer = Path(os.path.realpath(inner)), Path(os.path.realpath(outer))
    above = [inner, *inner.parents]
    if outer in above:
        return True
    inode = _read_inode(outer)
    if inode and inode in map(_read_inode, above):
        return True
    mounts = read_mounts()
    reached = [_locate(outer, mounts)]
    reached += [Location(mount.device, mount.root) for mount in mounts if outer in mount.point.parents]
    location = _locate(inner, mounts)
    return any(part.device == location.device and location.path.is_relative_to(part.path) for part in reached)


def find_outside(pid: int, directory: str) -> str:
    """Find the path that a directory of a container's process has here, as that of a volume; empty if it has none."""
    inside = Path(directory)
    wanted = _read_inode(Path(f"/proc/{pid}/root{inside}"))
    mounts = read_mounts()
    for theirs in (mount for mount in read_mounts(pid) if inside.is_relative_to(mount.point)):
        on_device = theirs.root / inside.relative_to(theirs.point)
        for ours in mounts:
            if ours.device == theirs.device and on_device.is_relative_to(ours.root):
                outside = ours.point / on_device.relative_to(ours.root)
                if wanted and _read_inode(outside) == wanted:
                    return str(outside)
    return ""


def identify(directory: str, inside: str = "", process: int | str = "self") -> str:
    """Return a name for a directory that a mount changes, but deleting or creating it does not; empty if unknown.

    ``inside``: a path through /proc to that directory as ``process`` sees it, or to a file that it has open there.
    """
    path = Path(directory)
    existing = Path(inside or next(part for part in (path, *path.parents) if _read_inode(part)))
    try:
        number, file_system = _read_mount_number(existing), os.statvfs(existing).f_fsid
        mounts = read_mounts(process)
    except OSError:
        return ""
    for mount in mounts:
        if mount.number == number and path.is_relative_to(mount.point):
            # A new disk can get the device number of the one that it replaces.
            return f"{mount.device} {file_system:x} {mount.root / path.relative_to(mount.point)}"
    return ""


def _locate(path: Path, mounts: t.Sequence[Mount]) -> Location:
    candidates = [mount for mount in mounts if path.is_relative_to(mount.point)]
    if not candidates:
        return Location("", path)
    # A later mount hides an earlier one at or below its point, so the kernel is asked which of them is seen.
    number = _read_mount_number(next(part for part in (path, *path.parents) if _read_inode(part)))
    mount = max(reversed(candidates), key=lambda mount: (mount.number == number, len(mount.point.parts)))
    return Location(mount.device, mount.root / path.relative_to(mount.point))


def _read_mount_number(path: Path) -> str:
    descriptor = os.open(path, os.O_PATH | os.O_CLOEXEC)
    try:
        found = re.search(r"^mnt_id:\s*(\d+)", Path(f"/proc/self/fdinfo/{descriptor}").read_text(), re.MULTILINE)
    finally:
        os.close(descriptor)
    return found[1] if found else ""


def _read_inode(path: Path) -> tuple[int, int] | None:
    try:
        status = path.stat()
    except OSError:
        return None
    return status.st_dev, status.st_ino


def _unescape(field: str) -> str:
    """Turn the octal codes of spaces and backslashes into these."""
    return re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), field)
