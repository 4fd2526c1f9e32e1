# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds where a database node has its data, and whether it would be started without them.

A node on an empty directory gets everything from the others; when all are, nothing is left, and no server says a word.
So the directory in which a node had a database is noted in ``CONFIG.data`` next to its configuration. While the note is
there, nothing starts the node where that database, or the same one that was moved, is not: a changed Db, a disk that is
not mounted and an emptied directory are one case. Who may start it empty, and only then, removes the note first.
"""

from __future__ import annotations

import os
import shlex
import typing as t
from pathlib import Path

from ...common.data_files import WRITER
from ...common.errors import EventStoreError, Playbook, Problem, Remedy
from ...common.sentences import EMPTY_HINT
from ...config import layers
from ...config.effective import Effective
from ...config.options import VERSIONS, option_set
from ...database.chunk_files import CHUNK
from ...database.data_directory import Data, find
from ...database.history_marker import DIRECTORY_SUFFIX as NOTE_SUFFIX
from ...database.history_marker import locate_directory_note as note_path
from ...database.history_marker import note_directory as note
from ...database.history_marker import read_directory as noted
from ...host import procfs
from ..starting.place import Place, make_place
from . import server_start


def list_directories(effective: Effective, home: Path = Path()) -> tuple[Path, ...]:
    """Return the directories to which a node writes: data and index. ``home``: its working directory."""
    node = make_place(effective, "")
    wanted = () if node.in_memory else (home / node.db, home / (effective.value("Index") or node.db))
    return tuple(dict.fromkeys(wanted))


def read_place(
    arguments: t.Sequence[str],
    environment: t.Mapping[str, str],
    current: t.Callable[[Path], Path] = lambda path: path,
) -> Place | None:
    """Return the data directories of a node that is started like this; None if its options cannot be read.

    ``current(path)``: where the configuration that it will have at ``path`` is now.
    """
    try:
        config = layers.find_config_file(option_set("database", VERSIONS[-1]), arguments)
    except EventStoreError:
        return None
    start = server_start.Start(list(arguments), dict(environment))
    effective = start.guess_options(str(current(Path(config))) if config else None)
    return make_place(effective, config or "") if effective else None


# -- what is known of where the data were ------------------------------------------------------------------------------


def used_by(pid: int) -> str | None:
    """Find the directory whose database a process or its descendants have open; None if none can be seen."""
    for process in (pid, *procfs.list_descendants([pid])):
        for _number, target in procfs.list_descriptors(process):
            directory, name = os.path.split(target)
            if name == WRITER or CHUNK.fullmatch(name):
                return directory
    return None


def is_scavenged(node: Place, pids: t.Iterable[int]) -> bool:
    """Tell whether a scavenge runs: there is a temporary chunk, which a start removes, or its list is open."""
    listing = os.path.join(node.index, "scavenging")
    return any(Path(node.db).glob("*.scavenge.tmp")) or bool(procfs.find_writers(listing, pids))


def find_open_databases(config: str, pids: t.Iterable[int]) -> list[str]:
    """Find the databases that are open in those of ``pids`` that were started with this configuration."""
    mine = (pid for pid in pids if any(config in word.split("=", 1) for word in procfs.command_line(pid)))
    return list(dict.fromkeys(filter(None, map(used_by, mine))))


def read_noted_beside(config: str) -> set[str]:
    """Return the noted data directories of all nodes whose configuration is in the same directory."""
    notes = Path(config).parent.glob(f"*{NOTE_SUFFIX}")
    return set(filter(None, (noted(str(path).removesuffix(NOTE_SUFFIX)) for path in notes)))


def follow(node: Place) -> None:
    """Note the new directory of data that were moved. Call it before a start: the unit's check reads the note."""
    if recall_directory(node) and not node.in_memory and find(node.db) and not losses(node):
        note(node.config, os.path.realpath(node.db))


# -- the rule ----------------------------------------------------------------------------------------------------------


def losses(node: Place, used: t.Iterable[str | None] = ()) -> list[Problem]:
    """Report the data that the node would be started without. ``used``: other directories that may have had some."""
    return find_losses(node, recall_directory(node), used)


def recall_directory(node: Place) -> str | None:
    """Return where the node had its data. A note that was emptied still says that it had some."""
    return noted(node.config) or (node.db if note_path(node.config).exists() else None)


def find_losses(node: Place, was: str | None, used: t.Iterable[str | None] = ()) -> list[Problem]:
    """Report the data that a node would be started without, which had its database in ``was``."""
    had = list(dict.fromkeys(filter(None, [was, *used])))
    here = None if node.in_memory else find(node.db, salvage=True)
    there = [data for directory in had if (data := find(directory, salvage=True))]
    behind = [former for former in there if former.writer > 0 and not _is_kept(node, here, former)]
    if behind:
        return [_report_left_behind(node, here, former) for former in behind]
    return [_report_missing(node, was)] if was and not (here or there) else []


def has_data(node: Place) -> bool | None:
    """Tell whether a node has written data where it looks for them; None if it had some, and they are gone."""
    found = None if node.in_memory else find(node.db, salvage=True)
    if found:  # a node that never had a leader has files, and nothing in them
        return found.writer > 0
    return None if recall_directory(node) else False


def require_own(config: str, db: str, index: str, *, refused: str) -> None:
    """Raise ServiceError unless these are the directories of the node: the inventory may name others by mistake.

    ``refused``: what the hint begins with, such as "Nothing was removed".
    """
    in_use = read_place(["--config", config], {}) if os.path.exists(config) else None
    from ...database import ownership  # rarely used

    used = ownership.Directories(in_use.db, in_use.index) if in_use else None
    ownership.require_own(ownership.Directories(db, index), used, noted(config), ownership.LocalPaths(), refused)


def _is_kept(node: Place, here: Data | None, there: Data) -> bool:
    return here is not None and (os.path.samefile(node.db, there.directory) or here.holds(there))


def _report_left_behind(node: Place, here: Data | None, there: Data) -> Problem:
    if node.in_memory:
        now, what = "MemDb is true", "set MemDb back to false"
    else:
        now = f"{node.option} is {node.db} now, which has {_describe_other(here, there)}"
        what = (
            "stop the node, move them yourself "
            f"(mv {shlex.quote(str(there.directory))} {shlex.quote(str(node.db))}) and run the task again; or set "
            f"{node.option} back to {there.directory} where you changed it (eventstore_data_dir, eventstore_nodes, "
            "eventstore_database_options or eventstore_environment)"
        )
    return Problem(
        "data-left-behind",
        f"the data of {node.name} would be left behind: they are in {there.directory} ({there.amount}), and {now}",
        f"To keep them, {what}. {EMPTY_HINT}",
        remedies=[] if node.in_memory else [Remedy("To have them moved", Playbook("move_data"))],
    )


def _describe_other(here: Data | None, there: Data) -> str:
    if here is None:
        return "no database"
    if here.header != there.header:
        return f"another database ({here.amount})"
    return f"an older copy of it ({here.amount})"


def _report_missing(node: Place, was: str) -> Problem:
    now = "MemDb is true" if node.in_memory else f"there is no database in {node.db}"
    return Problem(
        "data-missing",
        f"{node.name} had its data in {was}, and now {now}",
        "If the disk is not mounted, mount it. If the data were moved, move them back. If they are lost, the other "
        f"nodes or the backups may have a copy. {EMPTY_HINT}",
        remedies=[Remedy("If no node has them, to see how to restore a backup", Playbook("backups"))],
    )
