# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares what a node has really opened before a stop and after the next start, however its unit starts it."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t
from dataclasses import asdict, dataclass
from pathlib import Path

from ...common.errors import StorageError
from ...host import procfs
from ...host.files import atomic, locations, notes
from ..starting.place import Place
from . import database_summary, process_tree
from .database_summary import DatabaseSummary

FORMAT = 3
_READABLE = (1, 2, FORMAT)  # format 2 has no mount, and format 1 no database either
ListPeers = t.Callable[[], t.Sequence[str]]


class Opened(t.NamedTuple):
    """The ``directory`` of a node's database, empty for one in memory, and its ClusterSize if that is known.

    ``mount``: where that directory really is, from ``locations.identify``.
    """

    directory: str
    size: int | None
    database: DatabaseSummary | None = None
    mount: str = ""


@dataclass(frozen=True)
class NodeAtStop:
    """A node at its stop. ``directory`` is empty if it had none open. ``dependants``: the units that stopped with it.

    ``is_restart`` is false after ``state: stopped``, and for a node that was last seen running. The operator may then
    restore a backup, replace a member's disk, or change ClusterSize on purpose.

    ``mount``: as in ``Opened``. The operator may replace the data there. It is empty within a restart, where nobody
    had the chance to, and after a restart that has brought up another database.
    ``peers``: the instance IDs of the members that ran at ``state: stopped``. Each start gives a node a new one.
    """

    directory: str = ""
    size: int | None = None
    dependants: t.Sequence[str] = ()
    is_restart: bool = True
    database: DatabaseSummary | None = None
    mount: str = ""
    peers: t.Sequence[str] = ()


class Difference(t.NamedTuple):
    """How a node differs from its former self. It must not run with a ``fault``, and may with a ``warning``."""

    fault: str = ""
    warning: str = ""


def read(pids: t.Sequence[int], *, is_fresh: bool = False) -> Opened | None:
    """Describe the node among these processes; None until it has a database.

    ``is_fresh``: it has just been started, so its files tell its options, even if its start script has written them.
    """
    nodes = list(filter(process_tree.is_node, pids)) or [pid for pid, _address in procfs.listening(pids)]
    for pid in set(nodes).difference(map(procfs.parent, nodes)):  # a script can have the program's name
        directory, database = database_summary.find_open([pid])
        if directory or _is_in_memory(pid):
            options = process_tree.read_process_options(pid) if is_fresh else None
            size = options.value("ClusterSize") if options else process_tree.read_cluster_size(pid)
            return Opened(directory, size, database, database_summary.identify_mount(pid, directory))
    return None


def describe(now: Opened | None, size: int | None, dependants: t.Sequence[str] = (), *, is_restart: bool) -> NodeAtStop:
    """Return what a later start is compared with."""
    if not now:
        return NodeAtStop("", size, dependants, is_restart)
    return NodeAtStop(now.directory, size, dependants, is_restart, now.database, "" if is_restart else now.mount)


def foresee(place: Place, size: int | None) -> Opened:
    """Describe what a node with these options would open."""
    if place.in_memory:
        return Opened("", size)
    directory = os.path.realpath(place.db)
    return Opened(directory, size, database_summary.read_directory(directory), locations.identify(directory))


def _is_in_memory(pid: int) -> bool:
    options = process_tree.read_process_options(pid) if procfs.listening([pid]) else None
    return bool(options and options.value("MemDb"))


def compare(
    before: NodeAtStop,
    now: Opened,
    leader_has: t.Callable[[int], bool] = lambda _end: False,
    list_peers: ListPeers = tuple,
) -> Difference:
    """Compare a node with its former self. Its data may have been moved, or copied in full.

    ``leader_has``: tells whether its cluster has a leader whose log reaches a position.
    ``list_peers``: returns the instance IDs of the members that run now.
    """
    difference = _compare_data(before, now, leader_has, list_peers)
    if difference.fault or not (before.size and now.size) or now.size == before.size:
        return difference
    if now.size == 1:
        text = f"it was one of {before.size} nodes, but now starts as a cluster of one"
        return Difference(fault=text) if before.is_restart else Difference(warning=text)
    if before.is_restart:
        return Difference(warning=f"it has started with ClusterSize {now.size} instead of {before.size}")
    return difference


def _compare_data(
    before: NodeAtStop, now: Opened, leader_has: t.Callable[[int], bool], list_peers: ListPeers
) -> Difference:
    is_in_place = now.directory == before.directory
    left = _read_left_behind(before)
    old, new = left if left and not is_in_place else before.database, now.database
    if not (old and old.writer) or (is_in_place and database_summary.is_unreadable(new)):
        return Difference()
    is_member = _stays_a_member(before, now)
    if new and old.is_same(new):
        # A member gets the rest from the others. Its switchover has added an epoch, which no earlier copy has.
        if new.writer >= old.writer or (is_member and (before.is_restart or leader_has(old.writer))):
            return Difference()
        text = f"its log reached {old.writer} in {before.directory}, but only reaches {new.writer} in {now.directory}"
        return Difference(warning=text) if is_in_place else Difference(fault=text)
    is_emptied = not left and not (new and new.id)
    if is_emptied and is_member and not before.is_restart and leader_has(old.writer):
        return Difference(warning=f"its data are gone from {before.directory}, so it copies those of the leader")
    return _compare_other_database(before, now, old.writer, leader_has, list_peers)


def _compare_other_database(
    before: NodeAtStop, now: Opened, old_end: int, leader_has: t.Callable[[int], bool], list_peers: ListPeers
) -> Difference:
    """Accept files that were replaced on the same mount, unless the node would then harm its former cluster."""
    refusal = Difference(fault=_describe_other(before.directory, now.directory))
    if not before.mount or (now.directory, now.mount) != (before.directory, before.mount):
        return refusal
    if before.peers and set(before.peers).intersection(list_peers()):  # they could lose an election to this node
        return Difference(fault=f"{refusal.fault}, while other members still run with the former one")
    warning = f"its files in {now.directory} were deleted or replaced, so it now has another database"
    if (before.size or 1) > 1:
        warning += ". Any member that still has the former one can lose it at the next election"
        # Such a leader has not been given the same files, and could lose the next election to them.
        is_ahead_of_leader = now.database and leader_has(old_end) and not leader_has(now.database.writer)
        if is_ahead_of_leader or not _stays_a_member(before, now):
            return refusal
    return Difference(warning=warning)


def _stays_a_member(before: NodeAtStop, now: Opened) -> bool:
    return (before.size or 1) > 1 and now.size != 1 and bool(now.directory)


def _describe_other(former: str, directory: str) -> str:
    if directory == former:
        return f"its data were in {former}, but it now finds another database there, or none"
    return f"its data were in {former}, but it now starts with another database in {directory or 'memory'}"


def _read_left_behind(before: NodeAtStop) -> DatabaseSummary | None:
    """Describe the node's database if that is still in its former directory. It may have grown since the note."""
    found = database_summary.read_directory(before.directory) if before.directory else None
    if found and before.database and not before.database.is_same(found):
        return None
    return found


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
        if stored.pop("format") in _READABLE:
            database = stored.pop("database", None)
            return NodeAtStop(**stored, database=database and DatabaseSummary(**database))
    hint = "Check that the node's options name its own database, and remove the file"
    raise StorageError(f"expected a note of format {FORMAT} about the node's database", where=str(note), hint=hint)
