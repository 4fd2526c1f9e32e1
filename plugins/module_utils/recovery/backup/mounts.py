# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a directory of backups whose disk is not mounted: they would fill the disk below, and be hidden later."""

from __future__ import annotations

import os
import re
import stat
import time
import typing as t
from pathlib import Path

from ...common.errors import Problem, StorageError
from ...database.data_directory import NOTES
from ...host.files import locations, state_files

FSTAB, UNITS = Path("/etc/fstab"), Path("/etc/systemd/system")
# Next to the data of a node: the directory of its last backup, and the mount point of that disk, each in a line.
LAST_DISK = f"{NOTES}backup-disk"
_NOTE_BYTES = 8192


def find_missing(path: str, data: str = "") -> list[str]:
    """Return the mount points above ``path`` that have no disk now.

    They are those of fstab and of mount units, and that of the last backup of the node in ``data``.
    """
    expected = {
        os.path.realpath(point) for point in (*_list_declared_mount_points(), *_read_last_mount_point(path, data))
    }
    return sorted(
        point for point in expected - locations.read_mount_points() if point != "/" and _is_below(path, point)
    )


def require_mounted(path: str, data: str = "") -> None:
    """Raise StorageError if the disk of ``path`` is not mounted."""
    for point in find_missing(path, data):
        source = (
            Path(state_files.locate_notes(data), LAST_DISK)
            if point in _read_last_mount_point(path, data)
            else "its entry in /etc/fstab, or its unit"
        )
        raise StorageError.of(
            Problem(
                "backup-not-mounted",
                f"expected a disk at {point} for the backups, but none is mounted there",
                f"Nothing was written. Mount it. If it is gone for good, remove {source}",
                path,
            )
        )


def remember(path: str, data: str) -> None:
    """Record next to a node's data on which disk its backup was made: one mounted by hand is gone after a reboot."""
    point = max((point for point in locations.read_mount_points() if _is_below(path, point)), key=len, default="/")
    state_files.write_job_note(Path(data), LAST_DISK, f"{path}\n{point}\n", time.time())


def is_on_host(path: str, data: str) -> bool:
    """Tell whether a directory is on a disk of this host: that of the system, of a node's data, or any block device."""
    own = [os.stat(each).st_dev for each in ("/", "/var", data) if os.path.exists(each)]
    device = os.stat(path).st_dev
    return device in own or os.major(device) != 0  # shares have the major number 0, but so have ZFS and Btrfs


def warn_of_modes(backup: Path) -> list[str]:
    """Return a warning if the directory of a backup has not kept its mode, as on an SMB share."""
    mode = stat.S_IMODE(backup.stat().st_mode)
    if not mode & 0o077:
        return []
    return [
        f"Other accounts can read the backups in {backup.parent}, with all events and the hashes of the passwords: the "
        f"file system has given the mode {mode:04o} instead of 0700. Mount it with dir_mode=0700,file_mode=0600"
    ]


def _is_below(path: str, point: str) -> bool:
    """Tell whether a path, with its links resolved, lies at or below a mount point."""
    return Path(os.path.realpath(path)).is_relative_to(point)


def _read_last_mount_point(path: str, data: str) -> list[str]:
    """Return, in a list, the mount point of the node's last backup if that went to ``path``; else an empty list."""
    if not data:
        return []
    try:
        note = state_files.read(Path(state_files.locate_notes(data), LAST_DISK), _NOTE_BYTES)
        if note is None:
            return []
        directory, point = note.content.decode().splitlines()
    except (OSError, ValueError):  # a failing data disk must not prevent a backup
        return []
    return [point] if directory == path else []


def _list_declared_mount_points() -> t.Iterator[str]:
    """Yield the mount points of /etc/fstab and of systemd's mount units."""
    for field in re.findall(r"^[ \t]*[^#\s]\S*[ \t]+(/\S*)", _read_text_or_empty(FSTAB), re.MULTILINE):
        yield re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), field)  # fstab(5)
    for unit in UNITS.glob("*.mount"):
        yield from re.findall(r"^Where *= *(/.*?) *$", _read_text_or_empty(unit), re.MULTILINE)


def _read_text_or_empty(path: Path) -> str:
    """Return the text of a file; empty if it cannot be read."""
    try:
        return path.read_text("utf-8", "surrogateescape")
    except OSError:  # a container has no fstab, and the link to a unit can lead nowhere
        return ""
