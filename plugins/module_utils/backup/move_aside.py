# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The data of a node that does not run, moved out of its way."""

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
Rooms = dict[str, Path]


def put_aside(db: str, index: str) -> str:
    """Move the data of a node that does not run out of its way. Gives where they are."""
    rooms = {room: path for room, path in rooms_of(db, index).items() if path.is_dir()}
    name = f"{ASIDE}{now()}"
    with opened(rooms, name) as aside:
        clear(rooms, aside, lambda _room, _name: False)
    for path in rooms.values():  # a later restore would take the rest of a copy for a whole one
        for copy in path.glob(f"{COPY}*"):
            gate.remove_scratch(copy)
    return str(rooms[DB] / name)


def rooms_of(db: str, index: str) -> Rooms:
    return {DB: Path(db), INDEX: Path(db, index)}


def now() -> str:
    return time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())


def clear(rooms: Rooms, aside: Rooms, stays: t.Callable[[str, str], bool]) -> None:
    """Move what a node has aside, writer.chk first, without which no node starts. What is not a node's stays."""
    for path in rooms.values():
        gate.require_unused(path, (name for name in gate.survey(path).known if not name.startswith((COPY, ASIDE))))
    for room, path in rooms.items():
        for name in sorted(os.listdir(path), key=writer_last, reverse=True):
            if _is_the_nodes(room, name) and not stays(room, name):
                gate.move(path / name, _free(aside[room] / name))
        atomic.sync(aside[room])
        atomic.sync(path)


def _is_the_nodes(room: str, name: str) -> bool:
    if room == INDEX:
        return bool(database.INDEX_FILE.fullmatch(name) or database.INDEX_DIRECTORY.fullmatch(name))
    return name == database.MARK or bool(database.LOG_FILE.fullmatch(name))


@contextlib.contextmanager
def opened(rooms: Rooms, name: str) -> t.Iterator[Rooms]:
    """A directory of ours in each of the node's, whose account could put a link in its place."""
    with contextlib.ExitStack() as held:
        found = {}
        for room, above in rooms.items():
            path = str(above / name)
            descriptor = held.enter_context(directories.opened(path, directories.Others(), make=0o700))
            if descriptor is None or os.fstat(descriptor).st_uid != os.geteuid():
                raise ServiceError("belongs to another account", where=path, hint="Move it away")
            found[room] = Path(f"/proc/self/fd/{descriptor}")
        yield found


def writer_last(name: str) -> tuple[bool, str]:
    return name == WRITER, name


def _free(path: Path) -> Path:
    """The path, or one like it: a node that was started in between has left other files of this name."""
    while path.exists():
        path = path.with_name(f"{path.name}~")
    return path


__all__ = ["DB", "INDEX", "Rooms", "clear", "now", "opened", "put_aside", "rooms_of", "writer_last"]
