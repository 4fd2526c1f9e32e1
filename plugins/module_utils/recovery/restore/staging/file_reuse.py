# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which of a node's files a restore keeps, and which it has to copy. Changes nothing.

A chunk is kept in one of two places:

- ``_decide_to_keep`` is the usual one. It judges a file of the node that looks like a file of the blueprint.
- ``_keep_own_scavenged_chunks`` lets a node with a corrupt chunk keep the others, although they differ from the
  blueprint's because each node scavenges by itself.

``_choose_own_index`` decides whether the index is kept. ``staged_files.py`` then links the kept files, after it has
read those whose ``Match`` needs a check.
"""

from __future__ import annotations

import contextlib
import os
import typing as t
from dataclasses import replace
from pathlib import Path

from ....common.errors import FormatError
from ....database import (
    chunk_files,
    data_directory,
    history_marker,
    index_rewind,
    move_aside,
    old_index,
    scavenge_safety,
)
from ....database.chunk_files import Chunk
from ....database.data_directory import DataDirectory
from ....database.file_key import FileKey
from ....database.lineage import History
from ....database.log.chunks import read_chunk
from ....database.log.points import read_time
from ....database.log.reader import Log
from ....database.move_aside import DB, INDEX, DataDirectories
from ..choice import losses
from . import file_checks
from .blueprint import Blueprint
from .pieces import END_BYTES, Piece, sample

_EMPTY_CHUNK_BYTES = 4096
_FIRST_VERSION = ".000000"  # a scavenge or a redaction raises the version in the name of a chunk


class Match(t.NamedTuple):
    """A file of the node to keep in place of a piece. ``needs_check``: only if reading it shows that it is right."""

    own: Piece
    needs_check: bool


class Delta(t.NamedTuple):
    """The work for one node. ``pieces``: the files that it needs. ``matches``: those of them that it seems to have.

    ``rewind``: an index of its own, in place of the blueprint's. ``indexed``: how far the new index goes.
    ``shared``: the position up to which its log equals the target; 0 if that is not known.
    """

    pieces: dict[str, Piece]
    matches: dict[str, Match]
    rewind: index_rewind.Rewind | None
    indexed: int
    shared: int


class _Database(t.NamedTuple):
    """The node's live data, or data that a restore has set aside. Their log equals the target up to ``shared``.

    ``is_stale``: another restore has followed. What verify_data had found in the files that these data shared with
    their successor may have been deleted with it.
    """

    directories: DataDirectories
    is_live: bool
    shared: int = 0
    log: Log | None = None
    map: index_rewind.IndexMap | None = None
    is_stale: bool = False


class _Range(t.NamedTuple):
    """A range of the log, with the node's ``own`` chunks and the ``keys`` of the blueprint's files that cover it."""

    own: list[Chunk]
    keys: list[str]


def compare(
    data_dirs: DataDirectories, blueprint: Blueprint, *, verify: bool, keeps_index: bool = True, version: str = ""
) -> Delta:
    """Decide which files of a node's live and set-aside data a restore keeps. Files of backups are never kept.

    ``verify``: keep no chunk without reading it. ``keeps_index``: False if the node's own index has proved unusable.
    ``version``: the one with which the node will start.
    """
    databases = [_open_database(place, blueprint, is_live=place is data_dirs) for place in list_places(data_dirs)]
    databases = _mark_stale(databases)
    live, known = databases[0], _read_known_corruption(databases)
    indexed = [
        each for each in known.with_intact_index if keeps_index and not _is_index_misread(each, blueprint, version)
    ]

    pieces, matches = dict(blueprint.pieces), dict[str, Match]()
    if known.inodes and not verify and (own := _keep_own_scavenged_chunks(live, blueprint, known.inodes)):
        pieces, matches = own.pieces, own.matches
    rewind = _choose_own_index(indexed, replace(blueprint, pieces=pieces), verify=verify)
    if rewind:
        pieces = {key: piece for key, piece in pieces.items() if FileKey.parse(key).is_log}
    for database in databases:
        wanted = {key: piece for key, piece in pieces.items() if piece.is_final and key not in matches}
        if wanted:
            matches |= _find_files_to_keep(database, wanted, known.inodes, verify=verify)

    return Delta(pieces, matches, rewind, rewind.map.commit if rewind else blueprint.indexed, live.shared)


def _decide_to_keep(key: FileKey, own: Piece, wanted: Piece, database: _Database, *, verify: bool) -> Match | None:
    """Decide whether a restore keeps the node's file ``own``, which looks like the chunk or table ``wanted``.

    Return None to copy the file. A file is kept unread only if it is certain to have the wanted records.
    """
    if not (own.has_md5 or own.has_ends_of(wanted)):  # an active chunk can have all the records, but has no footer
        return None
    if key.is_log:
        is_source = own.path == wanted.path
        states_same_md5 = own.has_ends_of(wanted) and wanted.ends_with_md5
        if is_source or states_same_md5 or _has_same_records(own, wanted, database):
            # A file may have been set aside because it is corrupt.
            return Match(own, needs_check=verify or not (database.is_live or (is_source and not database.is_stale)))
    if wanted.is_from_backup and (key.is_log or own.has_ends_of(wanted)):
        return Match(own, needs_check=True)  # against the CRC in the backup's manifest
    return None


def _has_same_records(own: Piece, wanted: Piece, database: _Database) -> bool:
    """Tell whether a complete chunk differs from the wanted one only in the GUID and MD5 that each node writes.

    That is known only for a chunk before the position at which the two logs diverge.
    """
    try:
        chunk = read_chunk(Path(own.path))
    except (FormatError, OSError):  # an unreadable chunk is copied
        return False
    if chunk.end >= database.shared:
        return False
    if not chunk.is_scavenged:
        return wanted.path.endswith(_FIRST_VERSION)  # not redacted
    # The footers state how many records and bytes are left. A redaction changes only the version in the name.
    are_live = database.is_live and not wanted.is_from_backup and data_directory.ASIDE not in wanted.path
    return are_live and Path(own.path).name == Path(wanted.path).name and own.footer_sizes == wanted.footer_sizes


def _find_files_to_keep(
    database: _Database, wanted: t.Mapping[str, Piece], corrupt: t.Container[int], *, verify: bool
) -> dict[str, Match]:
    """Return the files of one database to keep, by the key of the wanted piece. ``corrupt``: inodes to leave out.

    Files are paired by content, as nodes give the same table, or the same scavenged chunk, different names.
    """
    sizes = {piece.size for piece in wanted.values()}
    own = {piece.likeness: piece for piece in sample_files(database.directories, sizes, corrupt)}
    similar = {key: own[piece.likeness] for key, piece in wanted.items() if piece.likeness in own}
    database = database._replace(shared=0 if verify else _find_shared_end_despite_damage(database, similar))
    matches = {}
    for key, piece in similar.items():
        if match := _decide_to_keep(FileKey.parse(key), piece, wanted[key], database, verify=verify):
            matches[key] = match
    return matches


def _find_shared_end_despite_damage(database: _Database, similar: t.Mapping[str, Piece]) -> int:
    """Return how far a log equals the target, also beyond a missing or unreadable chunk.

    ``similar``: its files that look like the target's. Two logs that have the same record at the same position are
    equal up to there.
    """
    if database.log and not (database.log.findings or database.log.start):
        return database.shared
    for key in sorted(similar, reverse=True):
        if FileKey.parse(key).is_log and similar[key].size > _EMPTY_CHUNK_BYTES:
            with contextlib.suppress(FormatError, OSError):  # an earlier chunk may be readable
                return max(database.shared, read_chunk(Path(similar[key].path)).start + 1)
    return database.shared


def sample_files(directories: DataDirectories, sizes: t.Container[int], corrupt: t.Container[int]) -> t.Iterator[Piece]:
    """Describe the chunks and index files that have one of these sizes, except those with a ``corrupt`` inode."""
    for part, pattern in ((DB, chunk_files.CHUNK), (INDEX, data_directory.INDEX_FILE)):
        directory = directories[part]
        if not directory.is_dir():
            continue
        for name in filter(pattern.fullmatch, os.listdir(directory)):
            with contextlib.suppress(OSError):  # a running node has replaced it, or the disk cannot read it
                status = (directory / name).lstat()
                if status.st_size in sizes and status.st_size > 2 * END_BYTES and status.st_ino not in corrupt:
                    yield sample(directory / name)


class _OwnChunks(t.NamedTuple):
    """The ``pieces`` of a blueprint with the node's own scavenged chunks put in, and the ``matches`` for these."""

    pieces: dict[str, Piece]
    matches: dict[str, Match]


def _keep_own_scavenged_chunks(live: _Database, blueprint: Blueprint, corrupt: t.Container[int]) -> _OwnChunks | None:
    """Let a node keep its own scavenged chunks in place of a peer's, if it needs the peer only for corrupt chunks.

    Return None if that is unsafe. The peer's files must be scavenged like those that they replace: a mix could have a
    deleted stream's events from one log, and lack its tombstone as the other does.
    """
    log, cut = live.log, blueprint.position
    try:
        if not log or log.findings or live.shared < cut or scavenge_safety.needs_base(log, cut):
            return None
        pieces, matches = dict(blueprint.pieces), dict[str, Match]()
        for own, keys in _list_common_ranges(log, blueprint):
            samples = {str(FileKey(DB, it.name)): sample(it.path)._replace(is_final=True) for it in own}
            if all(key.endswith(_FIRST_VERSION) for key in (*samples, *keys)):
                continue  # _decide_to_keep judges the chunks that were never rewritten
            if all(chunk.end <= cut and chunk.path.lstat().st_ino not in corrupt for chunk in own):
                for key in keys:
                    del pieces[key]
                pieces |= samples
                matches |= {key: Match(piece, needs_check=False) for key, piece in samples.items()}
            elif [piece.footer_sizes for piece in samples.values()] != [pieces[key].footer_sizes for key in keys]:
                return None
    except (FormatError, OSError):  # the node then takes the peer's files
        return None
    return _OwnChunks(pieces, matches)


def _list_common_ranges(log: Log, blueprint: Blueprint) -> t.Iterator[_Range]:
    """Pair the node's chunk files with the source's files that cover the same range: nodes merge chunks differently."""
    keys_by_start, own = _map_chunk_starts(blueprint, log), []
    for chunk in log.chunks:
        if chunk.start >= blueprint.position:
            continue
        own.append(chunk)
        if chunk.end in keys_by_start or chunk.end >= blueprint.position:
            starts = range(own[0].start, chunk.end, chunk.chunk_size)
            yield _Range(own, [keys_by_start[start] for start in starts if start in keys_by_start])
            own = []


def _map_chunk_starts(blueprint: Blueprint, log: Log) -> dict[int, str]:
    """Map the log position at which each chunk to restore begins to its file. ``log`` gives the size of a chunk."""
    keys_by_start = {}
    for key in blueprint.pieces:
        name = FileKey.parse(key).name
        if chunk_files.CHUNK.fullmatch(name):
            keys_by_start[chunk_files.parse_number(name) * log.chunks[0].chunk_size] = key
    return keys_by_start


def _choose_own_index(
    databases: t.Iterable[_Database], blueprint: Blueprint, *, verify: bool
) -> index_rewind.Rewind | None:
    """Choose the node's index that leaves the least to rebuild, and plan how to cut it; None to use the source's."""
    if verify and blueprint.indexed:  # only a backup has checksums of Bloom filters
        return None
    for database in sorted(databases, key=_get_usable_index_end, reverse=True):
        if not (database.map and database.log) or _get_usable_index_end(database) < max(1, blueprint.indexed):
            continue
        with contextlib.suppress(FormatError, OSError):  # an unreadable index is passed over
            if _would_hide_scavenge(database.log, blueprint):
                continue
            rewind = index_rewind.plan_rewind(database.directories[INDEX], database.map, database.log, database.shared)
            if rewind and all(path.is_file() for path in rewind.list_kept().values()):
                return rewind
    return None


def _is_index_misread(database: _Database, blueprint: Blueprint, version: str) -> bool:
    """Tell whether a node of this version could misread the index, because another version may have written it."""
    mark = history_marker.read_mark(str(database.directories[DB]))
    if mark is None:  # before an import, someone may have copied the old server's files here
        return blueprint.is_whole_backup and blueprint.kept is not None
    return old_index.is_misread(database.directories[INDEX], mark.version, version)


def _get_usable_index_end(database: _Database) -> int:
    """Return the log position up to which the index of a database also fits the target; 0 if it has no index."""
    return min(database.shared, database.map.commit) if database.map else 0


def _would_hide_scavenge(log: Log, blueprint: Blueprint) -> bool:
    """Tell whether the restored chunks would show no trace of a scavenge that has changed this log's index.

    Such an index must not be kept, as a later restore would take it for complete.
    """
    if not log.scavenged or log.scavenged[0] >= blueprint.position:
        return False
    rewritten = (start for start, key in _map_chunk_starts(blueprint, log).items() if not key.endswith(_FIRST_VERSION))
    return min(rewritten, default=log.end) > log.scavenged[0] and not log.find_scavenge_point()


def list_places(data_dirs: DataDirectories) -> list[DataDirectories]:
    """List the directories of the live data, then those of set-aside data, newest first."""
    asides = reversed(DataDirectory(data_dirs[DB]).list_set_aside())
    return [data_dirs, *(move_aside.locate_subdirectories(data_dirs, path.name) for path in asides)]


def _open_database(directories: DataDirectories, blueprint: Blueprint, *, is_live: bool) -> _Database:
    """Read the log and the index map of live or set-aside data, and find where that log diverges from the target.

    A whole backup has no facts for that comparison unless it was imported, so for its restore nothing is read.
    """
    if blueprint.kept is None:
        return _Database(directories, is_live)
    index_map = None
    with contextlib.suppress(FormatError, OSError):  # without a map, the index is not kept
        index_map = index_rewind.read_map(directories[INDEX])
    try:
        log = Log(directories[DB], salvage=True)
        return _Database(directories, is_live, losses.compare_with(log, blueprint.kept).position, log, index_map)
    except (FormatError, OSError):  # unreadable data are a reason to restore
        return _Database(directories, is_live)


def _mark_stale(databases: t.Sequence[_Database]) -> list[_Database]:
    """Mark the data that may have been set aside before the last restore began. The live data come first."""
    live, *asides = databases
    mark = history_marker.read_mark(str(live.directories[DB]))
    began = History.parse(mark.history if mark else "").began
    times = (read_time(each.directories[DB].name.removeprefix(data_directory.ASIDE)) or 0 for each in asides)
    return [live, *(each._replace(is_stale=not began or time < began) for each, time in zip(asides, times))]


class _KnownCorruption(t.NamedTuple):
    """The ``inodes`` of the files that verify_data has found corrupt, and the databases with an intact index."""

    inodes: set[int]
    with_intact_index: list[_Database]


def _read_known_corruption(databases: t.Iterable[_Database]) -> _KnownCorruption:
    """Read what verify_data has found in these databases, newest first. Mere differences between nodes do not count."""
    known, is_index_intact = _KnownCorruption(set(), []), True
    for database in databases:
        for name, fault in file_checks.list_findings(database.directories).items():
            if fault.is_difference:
                continue
            known.inodes.add(fault.inode)
            if FileKey.parse(name).is_index:
                is_index_intact = False  # also for all older data, which can have links to the same tables
        if is_index_intact:
            known.with_intact_index.append(database)
    return known
