# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognises a database by its content. Its path does not tell, because a mount can put another one there."""

from __future__ import annotations

import contextlib
import os
import typing as t
from dataclasses import dataclass

from ...common.data_files import HEAD_BYTES, WRITER
from ...database import checkpoints, chunk_files, identity
from ...host import procfs
from ...host.files import locations
from . import data


@dataclass(frozen=True)
class DatabaseSummary:
    """A database whose log ends at ``writer``. ``header`` is empty if its first chunk cannot be read.

    ``id``: the same on all nodes of a cluster; empty for a new or an encrypted database.
    ``first_chunk`` and ``header``: the name of that file and its header in hexadecimal, which only copies share.
    """

    id: str = ""
    first_chunk: str = ""
    header: str = ""
    writer: int = 0

    def is_same(self, later: DatabaseSummary) -> bool:
        """Tell whether ``later`` is this database or a copy of it, of any age."""
        if self.id and later.id:
            return self.id == later.id
        has_grown = later.writer >= self.writer
        if self.header == later.header:
            return has_grown or not self.id
        return has_grown and self.first_chunk != later.first_chunk  # a scavenge has rewritten it


def is_unreadable(database: DatabaseSummary | None) -> bool:
    return database is not None and not database.header


def read_directory(directory: str) -> DatabaseSummary | None:
    """Describe the database in a directory; None if it has none."""
    try:
        return _read({name: os.path.join(directory, name) for name in os.listdir(directory)})
    except (FileNotFoundError, NotADirectoryError):
        return None
    except OSError:
        return DatabaseSummary()


def find_open(pids: t.Iterable[int]) -> tuple[str, DatabaseSummary | None]:
    """Return the directory of the database that one of these processes has open, and that database."""
    for pid in pids:
        directory = data.used_by(pid)
        if directory:
            return directory, _read_open(pid, directory)
    return "", None


def identify_mount(pid: int, directory: str) -> str:
    """Return ``locations.identify`` of the directory in which a node has its files open, even if it is hidden now."""
    opened = _list_open(pid, directory)
    inside = opened.get(WRITER) or next(iter(opened.values()), "")
    return locations.identify(directory, inside, pid) if inside else ""


def _list_open(pid: int, directory: str) -> dict[str, str]:
    """Return a path through /proc for the name of each file that a node has open in ``directory``."""
    opened = {}
    for process in (pid, *procfs.list_descendants([pid])):
        for number, target in procfs.list_descriptors(process):
            if os.path.dirname(target) == directory:
                opened[os.path.basename(target)] = f"{procfs.PROC}/{process}/fd/{number}"
    return opened


def _read_open(pid: int, directory: str) -> DatabaseSummary | None:
    """Describe the database that a node has open in ``directory``, even if a mount hides it now."""
    opened = _list_open(pid, directory)
    if WRITER in opened and 0 in chunk_files.select_newest(opened):
        with contextlib.suppress(OSError):  # it has closed the file since
            return _read(opened)
    as_it_sees = f"{procfs.PROC}/{pid}/root{directory}"  # its unit may have mounts of its own
    return read_directory(as_it_sees if os.path.isdir(as_it_sees) else directory)


def _read(paths: t.Mapping[str, str]) -> DatabaseSummary | None:
    """``paths``: where each file can be opened, by its name."""
    writer = 0
    if WRITER in paths:
        with open(paths[WRITER], "rb") as stream:
            writer = checkpoints.parse(stream.read(checkpoints.CHECKPOINT_BYTES + 1)) or 0
    chunks = chunk_files.select_newest(paths)
    if not chunks:
        return DatabaseSummary(writer=writer) if writer else None
    first = chunks[min(chunks)]
    with open(paths[first], "rb") as stream:
        head = stream.read(HEAD_BYTES)
    return DatabaseSummary(identity.read_database_id(head, writer), first, head[: identity.HEADER_BYTES].hex(), writer)
