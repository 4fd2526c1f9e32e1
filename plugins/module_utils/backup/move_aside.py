# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Moves the data of a stopped node aside, into a subdirectory."""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import database
from ansible_collections.eventstore.cluster.plugins.module_utils.database import ASIDE, COPY, WRITER
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.files import atomic, directories, gate

# Where a node has its database and its index.
DB, INDEX = "db", "index"
DataDirectories = dict[str, Path]


def put_aside(db: str, index: str) -> str:
    """Move the data of a stopped node aside, and return the directory that has them now."""
    data_dirs = {part: path for part, path in locate_data_directories(db, index).items() if path.is_dir()}
    name = f"{ASIDE}{now()}"
    with open_subdirectories(data_dirs, name) as aside:
        clear(data_dirs, aside, lambda _part, _name: False)
    for path in data_dirs.values():  # a later restore would take the rest of a copy for a whole one
        for copy in path.glob(f"{COPY}*"):
            gate.remove_scratch(copy)
    return str(data_dirs[DB] / name)


def locate_data_directories(db: str, index: str) -> DataDirectories:
    return {DB: Path(db), INDEX: Path(db, index)}


def now() -> str:
    return time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())


def clear(data_dirs: DataDirectories, aside: DataDirectories, stays: t.Callable[[str, str], bool]) -> None:
    """Move a node's files aside, first writer.chk, without which no node starts. Other files stay."""
    for path in data_dirs.values():
        gate.require_unused(path, (name for name in gate.survey(path).known if not name.startswith((COPY, ASIDE))))
    for part, path in data_dirs.items():
        for name in list_leaving(part, path, stays):
            gate.move(path / name, find_free_name(aside[part] / name))
        atomic.sync(aside[part])
        atomic.sync(path)


def list_leaving(part: str, path: Path, stays: t.Callable[[str, str], bool]) -> list[str]:
    """List the names that go aside, in the order in which they do."""
    names = sorted(os.listdir(path), key=writer_last, reverse=True)
    return [name for name in names if _belongs_to_node(part, name) and not stays(part, name)]


def _belongs_to_node(part: str, name: str) -> bool:
    if part == INDEX:
        return bool(database.INDEX_FILE.fullmatch(name) or database.INDEX_DIRECTORY.fullmatch(name))
    return name == database.MARK or bool(database.LOG_FILE.fullmatch(name))


@contextlib.contextmanager
def open_subdirectories(data_dirs: DataDirectories, name: str) -> t.Iterator[DataDirectories]:
    """Create and open a subdirectory in each of the node's directories, safe from links of the node's account."""
    with contextlib.ExitStack() as held:
        found = {}
        for part, above in data_dirs.items():
            path = str(above / name)
            descriptor = held.enter_context(directories.opened(path, directories.Others(), make=0o700))
            if descriptor is None or os.fstat(descriptor).st_uid != os.geteuid():
                raise ServiceError("belongs to another account", where=path, hint="Move it away")
            found[part] = Path(f"/proc/self/fd/{descriptor}")
        yield found


def writer_last(name: str) -> tuple[bool, str]:
    return name == WRITER, name


def find_free_name(path: Path) -> Path:
    """Return the path, with ``~`` appended while it exists: a node that was started meanwhile has left such files."""
    while path.exists():
        path = path.with_name(f"{path.name}~")
    return path


__all__ = [
    "DB",
    "INDEX",
    "DataDirectories",
    "clear",
    "find_free_name",
    "list_leaving",
    "locate_data_directories",
    "now",
    "open_subdirectories",
    "put_aside",
    "writer_last",
]
