# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds a running node whose log was deleted, and says how to save it.

Such a node serves all events from its open files, acknowledges more, and looks healthy. Its exit ends them: 0 of 16,918
were left (measured on 26.1.0). Windows deletes no file that a node has open.
"""

from __future__ import annotations

import glob
import os
import shlex
import typing as t

from ...common.data_files import WRITER
from ...common.errors import Playbook, Problem, Remedy, ServiceError, Shell
from ...database import history_marker
from ...database.chunk_files import CHUNK
from ...database.data_directory import MARK
from ...host import procfs
from . import process_tree

LOG_DELETED = "log-deleted"
_DELETED = " (deleted)"  # what the kernel appends to the name of an open file
# Checkpoints first, as in a backup: the chunks then have all that these name. A node opens each chunk several times.
_SAVE = (
    'mkdir "$to" && for kind in "*.chk" "chunk-*"; do for fd in /proc/{pid}/fd/*; do name=$(readlink "$fd"); '
    'name=${{name% (deleted)}}; name=${{name##*/}}; case $name in $kind) [ -e "$to/$name" ] || cp -p "$fd" "$to/$name"'
    ";; esac; done; done"
)


class LostLog(t.NamedTuple):
    """The files of a log in ``directory`` that only the process ``pid`` still has. ``note``: CONFIG.history, if any."""

    pid: int
    directory: str
    names: t.Sequence[str]
    note: str = ""


def find(pids: t.Iterable[int]) -> list[LostLog]:
    """Find those of the processes that have deleted files of a log open."""
    found = []
    for pid in pids:
        targets = {target for _number, target in procfs.list_descriptors(pid) if target.endswith(_DELETED)}
        paths = sorted(filter(_is_needed, (target.removesuffix(_DELETED) for target in targets)))
        if paths:
            note = str(history_marker.locate_marks_note(process_tree.find_config_file(pid) or "/"))
            names = [os.path.basename(path) for path in paths]
            found.append(LostLog(pid, os.path.dirname(paths[0]), names, note if os.path.exists(note) else ""))
    return found


def is_on_disk(pid: int) -> bool | None:
    """Tell whether the node of a process has its log on its disk; None if its files may not be seen."""
    return not find([pid, *procfs.list_descendants([pid])]) if procfs.is_visible(pid) else None


def find_of_node(config: str) -> list[LostLog]:
    """Find the deleted log of the node with this configuration."""
    pids = process_tree.find_with_config([config])
    return find({*pids, *procfs.list_descendants(pids)}) if pids else []


def check_node(config: str) -> list[Problem]:
    """Report the node with this configuration if it runs without its log."""
    return [explain(lost) for lost in find_of_node(config)]


def refuse(pids: t.Iterable[int], where: str) -> None:
    """Raise ServiceError if one of the processes is a node that runs without its log."""
    for lost in find(pids):
        raise ServiceError.of(explain(lost, where))


def explain(lost: LostLog, where: str = "", machine: str = "") -> Problem:
    shown = ", ".join(lost.names[:2]) + (f" and {len(lost.names) - 2} more" if lost.names[2:] else "")
    saved = f"{lost.directory}-saved-{lost.pid}"
    return Problem(
        LOG_DELETED,
        f"the log of the running node (pid {lost.pid}) is not on its disk: {shown} in {lost.directory} were deleted. "
        "Its events end with this process, so no playbook stops it",
        "Do not stop it, and do not reboot. First stop all clients that write, and save the log on each such host. "
        "Only then stop the service by hand, remove the cause (such as an Index that leads to this directory), and "
        f"copy the files of {saved} to {lost.directory} with cp -p",
        where,
        [
            Remedy("To save the log", Shell(machine, _build_save_command(lost, saved))),
            Remedy("When the files are back", Playbook("start")),
        ],
    )


def _build_save_command(lost: LostLog, target: str) -> str:
    line = f"to={shlex.quote(target)}; {_SAVE.format(pid=lost.pid)}"
    # The mark went with the log, and without it the data would count as from before any restore.
    return f'{line}; tail -n 1 {shlex.quote(lost.note)} >"$to/{MARK}"' if lost.note else line


def _is_needed(path: str) -> bool:
    """Tell whether a deleted file was a part of the log. A scavenge replaces a chunk by its next version."""
    directory, name = os.path.split(path)
    chunk = CHUNK.fullmatch(name)
    if not chunk:
        return name == WRITER
    versions = glob.glob(os.path.join(glob.escape(directory), f"chunk-{chunk[1]}.*"))
    return not any(os.path.basename(version) > name for version in versions)
