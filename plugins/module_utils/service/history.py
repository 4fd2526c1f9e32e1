# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Records which history the data of a node have, and whether they are those with which it ran last.

After a restore or a clone the first epoch is the same and the history is not. A node with data from before can win the
election, and the others then delete all newer events (measured on 26.1.0). The files of the server do not tell such a
fork from a tail that was never acknowledged, so the data get a mark: one line in the file ``log-history``.
``CONFIG.history`` has the same line. Where the two differ, someone has exchanged the data, and no boot starts the node.
"""

from __future__ import annotations

import contextlib
import os
import re
import typing as t
import uuid
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.database import MARK
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.service.definition import read_if_exists, write

NOTE_SUFFIX, RESTORE_SUFFIX = ".history", ".restore"
_LINE = re.compile(r"([0-9a-f]{32}) (\S+) (\S+)\n")
_LONGEST_BYTES = 1024


class Mark(t.NamedTuple):
    """The mark of a node's data. Only copies of these data have the same ``token``; ``version`` ran on them last."""

    token: str
    history: str
    version: str

    @property
    def line(self) -> str:
        return f"{self.token} {self.history} {self.version}\n"


def make_mark(history: str, version: str) -> Mark:
    """Make the mark of data that are new on this node."""
    return Mark(uuid.uuid4().hex, history, version)


def read_mark(directory: str) -> Mark | None:
    """Read the mark of the data in a directory; None if there is none."""
    try:
        # The node's account could put a link or a pipe there.
        descriptor = os.open(os.path.join(directory, MARK), os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC)
        with open(descriptor, "rb") as stream:
            found = _LINE.fullmatch((stream.read(_LONGEST_BYTES) or b"").decode(errors="replace"))
    except OSError:
        return None
    return Mark(*found.groups()) if found else None


def note_path(config: str) -> Path:
    return Path(f"{config}{NOTE_SUFFIX}")


def read_noted(config: str) -> list[Mark]:
    """Read the marks with which the node may start: one, or two while it changes."""
    return [Mark(*found) for found in _LINE.findall(read_if_exists(note_path(config)) or "")]


def is_exchanged(config: str, directory: str) -> bool:
    """Tell whether the data are others than those with which the node ran last."""
    noted = read_noted(config)
    return bool(noted) and read_mark(directory) not in noted


def read_history(config: str, directory: str) -> str:
    """Read the history of a node's data. Those without a mark are from before any restore that writes one."""
    mark = read_mark(directory)
    if mark is None or (mark.history == identity.ANY_HISTORY and is_exchanged(config, directory)):
        return identity.ORIGINAL
    return mark.history


def record(config: str, directory: str, mark: Mark) -> None:
    """Give the data this mark, and let the node start with it. A crash in between keeps no node from starting."""
    noted = read_noted(config) if config else []
    present = read_mark(directory)
    if present != mark:
        if present and present in noted:
            write(note_path(config), present.line + mark.line, 0o644)
        _write_mark(directory, mark)
    if config and noted != [mark]:
        write(note_path(config), mark.line, 0o644)


def read_unfinished(config: str) -> str:
    """Read the name of the restore that has begun on this node and has not ended; empty if there is none."""
    return (read_if_exists(Path(f"{config}{RESTORE_SUFFIX}")) or "").strip()


def note_unfinished(config: str, name: str) -> None:
    """Note that a restore of this name has begun; with an empty name, that it has ended."""
    path = Path(f"{config}{RESTORE_SUFFIX}")
    if not name:
        path.unlink(missing_ok=True)
    elif read_unfinished(config) != name:
        write(path, f"{name}\n", 0o644)


def _write_mark(directory: str, mark: Mark) -> None:
    try:
        status = os.stat(directory)
        owner = (status.st_uid, status.st_gid) if os.geteuid() == 0 else (-1, -1)
        with contextlib.suppress(OSError):
            atomic.clear(Path(directory, MARK))
        atomic.write(Path(directory, MARK), mark.line.encode(), mode=0o640, owner=owner)
    except OSError as error:
        raise ServiceError(
            f"cannot be written: {error.strerror}",
            where=os.path.join(directory, MARK),
            hint="Free space on the disk, or mount it for writing",
        ) from None


__all__ = [
    "Mark",
    "is_exchanged",
    "make_mark",
    "note_path",
    "note_unfinished",
    "read_history",
    "read_mark",
    "read_noted",
    "read_unfinished",
    "record",
]
