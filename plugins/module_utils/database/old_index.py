# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a node from running with an index that its version misreads: an upgrade sets it aside for a rebuild.

- 3.9 and 4.0 drop the entries of other streams when they merge a table of format 1, which 3.8 and older write
  (measured on 3.9.4 and 4.0.3).
- 4.0 changed the event number of a hard delete. With an index of 3.x, later versions serve deleted streams again
  (measured on 4.0.3, 4.1.4, 5.0.11 and 26.1.0).
- From 21.10 on, a table of format 1 is rejected (22.10.5 exits).

A node without an index map builds a new index from its log, so the map leaves first and returns last. Whenever a run
is killed, the node has either a whole index or none.
"""

from __future__ import annotations

import contextlib
import os
import typing as t
from pathlib import Path

from ..common import meter, server_traits
from ..common.errors import DistributionError, HostError, ServiceError, StorageError
from ..common.space import format_byte_size
from ..common.versions import is_release
from ..host.files import directories
from . import contents, index_tables
from .data_directory import INDEX_FILE, INDEX_MAP, OLD_INDEX, DataDirectory
from .disk import LOCAL, Disk

FIRST_FORMAT = 1
# Opens a directory of a host: yields its disk, and the path by which that disk knows it.
Opener = t.Callable[[str], t.ContextManager[tuple[Disk, Path]]]


class Survey(t.TypedDict):
    """The index of a node: the ``formats`` of its tables, their ``entries``, and the bytes ``free`` on its ``device``.

    ``problem``: why these are not known. ``obstacle``: why it could not be set aside.
    ``has_old``: an upgrade has set its predecessor aside.
    """

    formats: list[int]
    entries: int
    log_bytes: int
    device: str
    free: int
    problem: str
    obstacle: str
    has_old: bool


def must_rebuild(start: str, end: str, formats: t.Container[int] = ()) -> bool:
    """Tell whether version ``end`` needs a new index on a node of ``start`` whose tables have these formats."""
    if not (server_traits.is_supported(start) and server_traits.is_supported(end)) or is_release(start, end):
        return False
    old, new = server_traits.traits(start), server_traits.traits(end)
    if old.long_event_numbers != new.long_event_numbers:
        return True
    may_have_kept_tables = old.reads_first_index_format or old.family == server_traits.LEGACY
    has_first_format = old.writes_first_index_format or (may_have_kept_tables and FIRST_FORMAT in formats)
    return has_first_format and not new.reads_first_index_format


def may_rebuild(start: str, end: str) -> bool:
    """Tell whether any index would be rebuilt. If not, none needs to be read."""
    return must_rebuild(start, end, [FIRST_FORMAT])


def read_formats(index: Path, disk: Disk = LOCAL) -> list[int]:
    """Return the formats of the tables of an index. One that cannot be read may have the first format."""
    try:
        return sorted({table.format for table in _read_tables(disk, index)})
    except OSError:
        return [FIRST_FORMAT]


def is_misread(index: Path, start: str, end: str, disk: Disk = LOCAL) -> bool:
    """Tell whether version ``end`` would misread an index that ``start`` has used. Read it only if that matters."""
    return must_rebuild(start, end) or (may_rebuild(start, end) and must_rebuild(start, end, read_formats(index, disk)))


@contextlib.contextmanager
def open_local(directory: str) -> t.Iterator[tuple[Disk, Path]]:
    """The ``Opener`` of this machine."""
    try:
        yield LOCAL, Path(directory)
    except OSError as error:
        where = str(error.filename or directory)
        raise StorageError(f"cannot be read or changed: {error.strerror}", where=where) from error
    except DistributionError as error:
        raise StorageError(error.problem, where=error.where, hint=error.hint) from error


class Rebuild:
    """The indexes of the stopped nodes of a service that goes from version ``start`` to ``end``."""

    def __init__(self, start: str, end: str, indexes: t.Sequence[str], opener: Opener = open_local) -> None:
        self._start, self._end, self._open = start, end, opener
        self._indexes = indexes if may_rebuild(start, end) else ()
        self._emptied: list[str] = []
        self._kept: list[str] = []

    def set_aside(self) -> None:
        """Move each index that ``end`` would misread into its subdirectory. It replaces one of an earlier attempt."""
        for path in self._indexes:
            with self._open(path) as (disk, index):
                if not must_rebuild(self._start, self._end, [table.format for table in _read_tables(disk, index)]):
                    continue
                if names := _list_files(disk, index):
                    disk.require_unused(index)
                    _remove_aside(disk, index)
                    with disk.open_directories({OLD_INDEX: index / OLD_INDEX}) as opened:
                        self._kept.append(path)  # first, so that a move that fails halfway is undone
                        disk.move_all(index, opened[OLD_INDEX], names)
                self._emptied.append(path)

    def discard_new(self) -> None:
        """Delete what ``end`` has indexed. Call it before the service gets the files of ``start`` again."""
        for path in self._emptied:
            with self._open(path) as (disk, index):
                disk.remove_files(index, _list_files(disk, index))

    def put_back(self) -> None:
        """Undo ``set_aside``. Call it when the service has the files of ``start``, so that ``end`` cannot run.

        An index that an earlier run has set aside stays there: the log may have been restored since.
        """
        for path in self._kept:
            with self._open(path) as (disk, index):
                with disk.open_directories({OLD_INDEX: index / OLD_INDEX}) as opened:
                    disk.move_all(opened[OLD_INDEX], index, _list_files(disk, opened[OLD_INDEX])[::-1])
                _remove_aside(disk, index)


def remove_old(indexes: t.Sequence[str], opener: Opener = open_local, *, is_dry_run: bool) -> bool:
    """Delete the indexes that were set aside in these directories, and tell whether there were any."""
    has_removed = False
    for path in indexes:
        with opener(path) as (disk, index):
            disk.look(index)
            if not (index / OLD_INDEX).is_dir() or (index / OLD_INDEX).is_symlink():
                continue
            has_removed |= bool(_list_files(disk, index / OLD_INDEX))
            if not is_dry_run:
                _remove_aside(disk, index)
    return has_removed


def survey(db: str, index: str, opener: Opener = open_local) -> Survey:
    """Read what a rebuild depends on. The node may be running."""
    with opener(db) as (disk, directory):
        disk.look(directory)
        chunks = DataDirectory(directory).list_newest().values() if directory.is_dir() else ()
        log_bytes = sum((directory / name).stat().st_size for name in chunks)
    with opener(index) as (disk, directory):
        tables, space = _read_tables(disk, directory), disk.measure_space(directory)
        obstacle = _explain_obstacle(disk, directory)
        disk.look(directory)
        has_old = (directory / OLD_INDEX).is_dir()
    formats, entries = sorted({table.format for table in tables}), sum(table.entries for table in tables)
    return Survey(
        formats=formats,
        entries=entries,
        log_bytes=log_bytes,
        device=space.device,
        free=space.free,
        problem="",
        obstacle=obstacle,
        has_old=has_old,
    )


def try_survey(db: str, index: str, opener: Opener = open_local) -> Survey:
    """Do as ``survey``, but report a failure in the result: an estimate must not prevent an upgrade."""
    try:
        return survey(db, index, opener)
    except (StorageError, HostError) as error:
        return Survey(
            formats=[], entries=0, log_bytes=0, device="", free=0, problem=str(error), obstacle="", has_old=False
        )


def describe_rebuilds(start: str, end: str, nodes: t.Mapping[str, Survey]) -> tuple[list[str], list[str]]:
    """Return a line for each node of one host that rebuilds its index, and warnings."""
    lines, warnings = [], []
    needed: dict[str, int] = {}
    for name, found in nodes.items():
        if found["problem"]:
            warnings.append(f"{name} may have to rebuild its index for {end}, at an unknown cost: {found['problem']}")
        elif must_rebuild(start, end, found["formats"]):
            # While two tables are merged, both they and the result are on the disk.
            size = 2 * found["entries"] * index_tables.ENTRY_BYTES[index_tables.MIDPOINTS_VERSION]
            duration = meter.format_duration(
                index_tables.estimate_rebuild_seconds(found["entries"], found["log_bytes"])
            )
            free = format_byte_size(found["free"])
            lines.append(
                f"{name} rebuilds its index for {end}, and serves no client meanwhile: about {duration}, and up to "
                f"{format_byte_size(size)} more on its disk ({free} free)"
            )
            total = needed[found["device"]] = needed.get(found["device"], 0) + size
            if total > found["free"]:
                warnings.append(
                    f"The disk of the index of {name} may fill up: it has {free} free, and the upgrade needs up to "
                    f"{format_byte_size(total)} there. Make room first"
                )
    return lines, warnings


def warn_of_kept(start: str, end: str, nodes: t.Mapping[str, Survey]) -> list[str]:
    """Return a warning for each of these nodes, which have ``end`` already, that shows no sign of a due rebuild."""
    warnings = []
    for name, found in nodes.items():
        may_have_tables = found["formats"] or found["problem"]
        if may_have_tables and not found["has_old"] and must_rebuild(start, end, found["formats"]):
            warnings.append(
                f"{name} already has {end}, but may have kept its index of {start}, which can hide streams or bring "
                "deleted ones back. This run does not rebuild that index. Afterwards, follow 'Rebuilding the indexes' "
                "in the guide to upgrades for this node"
            )
    return warnings


def list_obstacles(start: str, end: str, nodes: t.Mapping[str, Survey]) -> list[str]:
    """Return a line for each node whose upgrade would fail after its stop, because its index cannot be moved."""
    return [
        f"The index of {name} cannot be set aside, as {end} requires: {found['obstacle']}"
        for name, found in nodes.items()
        if found["obstacle"] and must_rebuild(start, end, found["formats"])
    ]


def _explain_obstacle(disk: Disk, index: Path) -> str:
    """Say which link would keep ``Rebuild.set_aside`` from moving an index; empty if none would."""
    if not disk.is_local or not _list_files(disk, index):
        return ""
    if (index / OLD_INDEX).is_symlink():
        return f"{index / OLD_INDEX} is a link. Move it away"
    try:
        with directories.opened(str(index / OLD_INDEX), directories.Others()):
            return ""
    except ServiceError as error:
        return f"{error.problem}. Set Index to {index.resolve()} in eventstore_database_options"


class _Table(t.NamedTuple):
    format: int
    entries: int


def _read_tables(disk: Disk, index: Path) -> list[_Table]:
    """Describe the tables that the map names. A corrupt one is left out, as it makes the node rebuild its index."""
    disk.look_at_index(index)
    tables = []
    for name in contents.read_index_tables(index):
        # On a running node, a merge can have removed it.
        with contextlib.suppress(FileNotFoundError), contents.open_without_links(index / name) as stream:
            table_format = int.from_bytes(stream.read(2)[1:], "little")
            if table_format in index_tables.ENTRY_BYTES:
                size = os.fstat(stream.fileno()).st_size
                tables.append(_Table(table_format, size // index_tables.ENTRY_BYTES[table_format]))
    return tables


def _list_files(disk: Disk, index: Path) -> list[str]:
    """List the files of an index, beginning with its map and the copies of that."""
    disk.look(index)
    names = filter(INDEX_FILE.fullmatch, os.listdir(index) if index.exists() else ())
    return sorted(names, key=lambda name: (not name.startswith(INDEX_MAP), name == INDEX_MAP, name))


def _remove_aside(disk: Disk, index: Path) -> None:
    disk.look(index)
    if (index / OLD_INDEX).is_symlink():
        raise StorageError("is a link, which is not followed", where=str(index / OLD_INDEX), hint="Move it away")
    if (index / OLD_INDEX).is_dir():
        disk.remove_backup(index / OLD_INDEX)
