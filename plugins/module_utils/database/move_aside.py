# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves the data of a stopped node aside, into a subdirectory."""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from pathlib import Path

from ..common.data_files import WRITER
from ..common.errors import ServiceError
from ..common.times import format_stamp, parse_stamp
from . import data_directory
from .data_directory import ASIDE, DataDirectory
from .disk import LOCAL, Disk

# Where a node has its database and its index.
DB, INDEX = "db", "index"
DataDirectories = dict[str, Path]
# Tells by its part and its name whether a file of the node stays.
Stays = t.Callable[[str, str], bool]
# Next to the data, each with the name of a backup and the time of the file: the last one that was made, sent, verified,
# and the one that has failed the last verification.
LAST_SENT, LAST_PROOF, FAILED_PROOF = (f"{data_directory.NOTES}{name}" for name in ("sent", "proof", "proof-failed"))
BACKUP_NOTES = (data_directory.LAST_BACKUP, LAST_SENT, LAST_PROOF, FAILED_PROOF)
BUSY = "another restore of this node is in progress"


def put_aside(db: str, index: str, disk: Disk = LOCAL, *, name: str = "") -> str:
    """Move all data of a stopped node to before-restore-TIME, and return that directory. Delete its staged files.

    ``name``: the directory of an interrupted move, which is then finished.
    """
    planned = locate_data_directories(db, index)
    look(planned, disk)
    data_dirs = {part: path for part, path in planned.items() if path.is_dir()}
    name = name or f"{ASIDE}{make_tag(planned[DB])}"
    with disk.lock(data_dirs[DB], BUSY):
        clear(data_dirs, name, lambda _part, _name: False, disk)
        for path in data_dirs.values():  # a later restore would take the rest of a copy for a whole one
            for copy in DataDirectory(path).list_staging():
                disk.remove_scratch(copy)
    return str(data_dirs[DB] / name)


def locate_data_directories(db: str, index: str) -> DataDirectories:
    """Return the directories of a node's log and index. A relative ``index`` is inside ``db``."""
    return {DB: Path(db), INDEX: Path(db, index)}


def locate_subdirectories(data_dirs: DataDirectories, name: str) -> DataDirectories:
    """Return the subdirectories of this name in the directories of the log and of the index."""
    return {part: path / name for part, path in data_dirs.items()}


def look(data_dirs: DataDirectories, disk: Disk) -> None:
    """Refresh what ``disk`` knows of a log and its index. Only a Windows host needs that, before files are read."""
    for part, path in data_dirs.items():
        (disk.look_at_log if part == DB else disk.look_at_index)(path)


def now() -> str:
    """Return the present time in UTC, as the names of backups and restores have it."""
    return format_stamp(time.time())


def make_tag(db: Path, *earlier: str) -> str:
    """Return the TIME for a new directory before-restore-TIME.

    It sorts after those in ``db`` and the ``earlier`` names, even if the clock has stepped back.
    """
    tags = [now()]
    present = [path.name for path in DataDirectory(db).list_set_aside(includes_links=True)]
    for name in (*earlier, *present):
        with contextlib.suppress(ValueError):  # renamed by an operator
            tags.append(format_stamp(parse_stamp(name.removeprefix(ASIDE)).timestamp() + 1))
    return max(tags)


def clear(data_dirs: DataDirectories, subdirectory: str, stays: Stays, disk: Disk) -> None:
    """Move the files of a stopped node into a subdirectory, except those for which ``stays`` is true. None is deleted.

    writer.chk goes before the log, as no node starts without it. Files that no node has written stay too.
    """
    for path in data_dirs.values():
        disk.require_unused(path)
    with disk.open_directories(locate_subdirectories(data_dirs, subdirectory)) as asides:
        for part, path in data_dirs.items():
            aside = asides[part]
            disk.look(aside)
            leaving = _list_leaving(part, path, stays)
            taken = [name for name in leaving if (aside / name).exists()]
            for twice in taken:
                disk.move(path / twice, find_free_name(aside / twice))
            names = [name for name in leaving if name not in taken]
            first = names.index(WRITER) + 1 if WRITER in names else 0
            if first:  # synced first, as a power cut may keep a later rename and lose an earlier one
                disk.move_all(path, aside, names[:first])
            disk.move_all(path, aside, names[first:])
    look(data_dirs, disk)
    for part, path in data_dirs.items():
        if left := _list_leaving(part, path, stays):
            hint = "Check that no node runs with these data, and run the playbook again"
            raise ServiceError(f"{', '.join(left)} could not be moved aside", where=str(path), hint=hint)


def _list_leaving(part: str, path: Path, stays: Stays) -> list[str]:
    """List the names in a directory that move aside, in the order in which they do.

    The notes about backups are first: only while the log is there can the next run tell whether they belong to it.
    """
    names = [name for name in os.listdir(path) if _belongs_to_node(part, name) and not stays(part, name)]
    return sorted(names, key=lambda name: (name not in BACKUP_NOTES, name != WRITER, name))


def _belongs_to_node(part: str, name: str) -> bool:
    """Tell whether a name in the directory of the log or the index is that of a node's data, or of a note on them."""
    if part == INDEX:
        return bool(data_directory.INDEX_FILE.fullmatch(name) or data_directory.INDEX_DIRECTORY.fullmatch(name))
    is_note = name in (
        data_directory.MARK,
        data_directory.LAST_SCAVENGE,
        data_directory.LAST_VERIFICATION,
        *BACKUP_NOTES,
    )
    return is_note or bool(data_directory.LOG_FILE.fullmatch(name) or data_directory.LOG_DIRECTORY.fullmatch(name))


def find_free_name(path: Path) -> Path:
    """Return the path, with ``~`` appended while it exists: a node that was started meanwhile has left such files."""
    while path.exists():
        path = path.with_name(f"{path.name}~")
    return path
