# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Compares what a node has really opened before a stop and after the next start, however its unit starts it."""

from __future__ import annotations

import contextlib
import json
import typing as t
from dataclasses import asdict, dataclass
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic, notes
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data, process_tree

FORMAT = 1


class Opened(t.NamedTuple):
    """The ``directory`` of a node's database, empty for one in memory, and its ClusterSize if that is known."""

    directory: str
    size: int | None


@dataclass(frozen=True)
class NodeAtStop:
    """A node at its stop. ``directory`` is empty if it had none open. ``dependants``: the units that stopped with it.

    ``is_restart`` is false after ``state: stopped``, when the operator may change the node on purpose.
    """

    directory: str = ""
    size: int | None = None
    dependants: t.Sequence[str] = ()
    is_restart: bool = True


def read(pids: t.Sequence[int]) -> Opened | None:
    """Describe the node among these processes; None until it has a database."""
    nodes = list(filter(process_tree.is_node, pids)) or [pid for pid, _address in procfs.listening(pids)]
    for pid in set(nodes).difference(map(procfs.parent, nodes)):  # a script can have the program's name
        directory = data.used_by(pid)
        if directory or _is_in_memory(pid):
            return Opened(directory or "", process_tree.read_cluster_size(pid))
    return None


def _is_in_memory(pid: int) -> bool:
    options = process_tree.read_process_options(pid) if procfs.listening([pid]) else None
    return bool(options and options.value("MemDb"))


def find_fault(before: NodeAtStop, now: Opened) -> str:
    """Say why the node is not its former self; empty if it is. Its data may have been moved, or copied in full."""
    place = data.Place("", now.directory, "", in_memory=not now.directory, option="Db")
    if now.directory != before.directory and data.find_losses(place, None, [before.directory]):
        other = now.directory or "memory"
        return f"its data are in {before.directory}, but it now starts with another database in {other}"
    if now.size == 1 and (before.size or 1) > 1:
        return f"it was one of {before.size} nodes, but now starts as a cluster of one"
    return ""


def keep(note: Path, before: NodeAtStop) -> list[str]:
    """Leave the comparison to a later run, too. Return a warning if that fails: a full disk must not prevent a stop."""
    try:
        atomic.make_directory(note.parent, 0o755)
        notes.write(note, json.dumps({"format": FORMAT, **asdict(before)}) + "\n", 0o644)
    except (OSError, StorageError) as error:
        return [f"A later run cannot check which database the node opens: {error}"]
    return []


def recall(note: Path) -> NodeAtStop | None:
    """Read what ``keep`` has written; None if there is no note, and StorageError if it cannot be understood."""
    text = notes.read_if_exists(note)
    if text is None:
        return None
    with contextlib.suppress(ValueError, TypeError, KeyError, AttributeError):
        stored = json.loads(text)
        if stored.pop("format") == FORMAT:
            return NodeAtStop(**stored)
    hint = "Check that the node's options name its own database, and remove the file"
    raise StorageError(f"expected a note of format {FORMAT} about the node's database", where=str(note), hint=hint)
