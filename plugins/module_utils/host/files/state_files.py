# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes the small files in which the collection keeps its state, such as the time of the last backup.

A write replaces the whole file in one step, and survives a power cut. The caller defines the format, and decides what
an OSError means. ``notes.py`` does both for the text files next to the configuration of a service.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import typing as t
from pathlib import Path

from ...common.errors import blame_file
from . import atomic

MAX_BYTES = 16 * 1024 * 1024
UNMANAGED_NOTES = Path("/var/lib/eventstore-jobs")


class StateFile(t.NamedTuple):
    """The content of a state file, and its modification time."""

    content: bytes
    modified_at: float


class Owner(t.NamedTuple):
    """A user and a group by number; -1 stands for that of this process."""

    user: int = -1
    group: int = -1


def read_owner(directory: Path) -> Owner:
    """Return the owner that new files in a node's directory must get. Only root can give a file to another account."""
    status = directory.stat()
    return Owner(status.st_uid, status.st_gid) if os.geteuid() == 0 else Owner()


def read(path: Path, max_bytes: int = MAX_BYTES, *, follows_link: bool = False) -> StateFile | None:
    """Read at most ``max_bytes`` of a state file. Return None if there is none, and raise OSError if it is unreadable.

    A node's account can put a link or a pipe among its data, so set ``follows_link`` only for a directory of root.
    """
    flags = os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC | (0 if follows_link else os.O_NOFOLLOW)
    try:
        descriptor = os.open(path, flags)
    except (FileNotFoundError, NotADirectoryError):
        return None
    try:
        with blame_file(path):
            status = os.fstat(descriptor)
            return StateFile(os.read(descriptor, min(max_bytes, status.st_size)), status.st_mtime)
    finally:
        os.close(descriptor)


def write(
    path: Path,
    content: bytes,
    *,
    mode: int = 0o644,
    like: Path | None = None,
    modified_at: float | None = None,
    removes_leftovers: bool = False,
) -> None:
    """Replace a state file, and wait until it is on the disk. After an OSError, the file is the old or the new one.

    ``like``: a node's directory, whose owner gets the file. ``removes_leftovers``: first delete the temporary files of
    killed writers. That would make a concurrent writer fail, so set it only if there can be none.
    """
    owner = read_owner(like) if like else Owner()
    if removes_leftovers:
        with contextlib.suppress(OSError):  # a leftover does no harm, and the write reports a failing disk
            atomic.clear(path)
    with blame_file(path):
        atomic.write(path, content, mode=mode, owner=owner, modified_at=modified_at)


def locate_outside(db: Path | str) -> Path:
    """Return the directory that has the notes on a node's data if the collection does not run that node."""
    return UNMANAGED_NOTES / hashlib.sha256(os.fsencode(os.path.abspath(db))).hexdigest()[:16]


def locate_notes(db: Path | str) -> Path:
    """Return the directory of the notes on a node's data: the data directory itself, unless the node is unmanaged."""
    outside = locate_outside(db)
    return outside if os.path.isdir(outside) else Path(db)


def write_job_note(db: Path, name: str, text: str, modified_at: float) -> None:
    """Record among a node's notes that a job, such as a backup, has run. The time of the file says when."""
    notes = locate_notes(db)
    write(notes / name, text.encode(), like=notes, modified_at=modified_at, removes_leftovers=True)
