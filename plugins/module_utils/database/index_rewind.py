# SPDX-License-Identifier: GPL-3.0-or-later
"""Rewinds an index to a position in its log, because a rebuild takes hours for each billion events.

Tables are filled in commit order. So the newest ones are dropped, at most one is rewritten without its late entries,
and all older ones stay. The node then indexes the rest of the log at its start (IndexMap.cs, PTable.cs).
"""

from __future__ import annotations

import contextlib
import functools
import hashlib
import os
import struct
import typing as t
import uuid
from pathlib import Path

from ..common import meter
from ..common.errors import FormatError, blame_file
from ..host.files.links import open_file
from . import data_directory, gate, scavenge_safety
from .disk import LOCAL
from .index_tables import ENTRY_BYTES, MIDPOINTS_VERSION
from .integrity.checksums import is_valid_map
from .log.reader import WINDOW_BYTES, Log
from .log.records import COMMIT, COMMITTED, SCAVENGE_POINTS

BLOOM = ".bloomfilter"
_HEADER_BYTES, _FOOTER_BYTES, _MD5_BYTES = 128, 128, 16
_MIDPOINT_BYTES = 24
_BLOCK_ENTRIES = 8192
_UNFINISHED_TABLE = "incoming.part"
_LONGEST_MAP_BYTES = 1024 * 1024


class Table(t.NamedTuple):
    """A line of the index map."""

    level: int
    number: int
    name: str


class IndexMap(t.NamedTuple):
    """The file indexmap. The tables, oldest first, have every event up to ``commit``/``prepare``."""

    version: str
    prepare: int
    commit: int
    settings: list[str]
    tables: list[Table]

    def encode(self) -> bytes:
        """Return the content of the file indexmap, which begins with its MD5."""
        tables = (",".join(map(str, table)) for table in sorted(self.tables))
        body = "\n".join(["", self.version, f"{self.prepare}/{self.commit}", *self.settings, *tables, ""]).encode()
        return hashlib.md5(body, usedforsecurity=False).hexdigest().upper().encode() + body


class Rewind(t.NamedTuple):
    """How the index in ``directory`` becomes ``map``. ``trimmed``: the table from which its newest one is made, if any.

    That table loses the entries from ``limit`` on, and the ``uncommitted`` ones, whose commit is cut off. Finding
    these reads the ``dropped`` bytes of the log, so it is put off until they are needed.
    """

    directory: Path
    map: IndexMap
    limit: int
    trimmed: str = ""
    uncommitted: t.Callable[[], frozenset[int]] = frozenset
    dropped: int = 0

    def list_kept(self) -> dict[str, Path]:
        """List the tables and Bloom filters that are kept unchanged: their present paths, by their new names.

        The filter of the trimmed table is among them, as it also fits a part of that table.
        """
        old_names = {table.name: table.name for table in self.map.tables}
        if self.trimmed:
            old_names[self.map.tables[-1].name] = self.trimmed
        filters = {f"{new}{BLOOM}": self.directory / f"{old}{BLOOM}" for new, old in old_names.items()}
        tables = {new: self.directory / old for new, old in old_names.items() if new == old}
        return {**tables, **{name: path for name, path in filters.items() if path.exists()}}


def read_map(directory: Path) -> IndexMap:
    """Read the map of an index; FormatError if it is corrupt or of an unknown version."""
    with open_file(directory / data_directory.INDEX_MAP) as descriptor:
        content = os.read(descriptor, _LONGEST_MAP_BYTES)
    with contextlib.suppress(ValueError, KeyError):  # reported below
        _md5, version, checkpoints, *rest = content.decode().split()
        settings = {"1": 0, "2": 1}[version]
        prepare, commit = map(int, checkpoints.split("/"))
        rows = (line.split(",") for line in rest[settings:])
        tables = [Table(int(level), int(number), str(uuid.UUID(name))) for level, number, name in rows]
        if is_valid_map(content):
            tables.sort(key=lambda table: (-table.level, table.number))
            return IndexMap(version, prepare, commit, rest[:settings], tables)
    raise FormatError("is not a valid index map", where=str(directory / data_directory.INDEX_MAP))


def read_reach(directory: Path) -> int:
    """Return the log position up to which an index goes; 0 if there is no readable one."""
    try:
        return max(0, read_map(directory).commit)
    except (FormatError, OSError):  # the node rebuilds such an index from the start
        return 0


def is_unspoiled(log: Log, limit: int) -> bool:
    """Tell whether the index of a log still has the entries of all events that were visible at position ``limit``.

    A scavenge can have removed some because of later deletions. From 22.10 on, it cleans the tables even if it rewrites
    no chunk. Its scavenge point ends a chunk.
    """
    ends = (log.find_previous(chunk.end) for chunk in log.chunks if chunk.end > limit)
    has_point = any(last and last.position >= limit and last.stream == SCAVENGE_POINTS for last in ends)
    return not has_point and scavenge_safety.is_whole(None, log, limit)


def plan_rewind(directory: Path, found: IndexMap, log: Log, limit: int) -> Rewind | None:
    """Plan an index without the events committed from ``limit`` on; None if nothing of this one is safe to keep.

    The map must be read before the log is opened, so that the log shows each scavenge that has changed its tables.
    """
    if not found.tables or found.commit >= log.end or not is_unspoiled(log, limit):
        return None
    if found.commit < limit:
        return Rewind(directory, found, limit)
    last = next((it for it in log.walk_back(limit) if it.kind == COMMIT or it.flags & COMMITTED), None)
    uncommitted, tables = functools.cache(lambda: _list_uncommitted(log, limit, found.commit)), list(found.tables)

    def is_committed_before_limit(position: int) -> bool:
        """Tell whether the event at a position before the limit was also committed before it."""
        record = log.find_next(position)
        commits_itself = bool(record and record.position == position and record.flags & COMMITTED)
        return commits_itself or position not in uncommitted()

    while last and tables:
        table = tables.pop()
        with _open_table(directory / table.name) as reader:
            if not any(at < limit and is_committed_before_limit(at) for at in reader.read_positions()):
                continue
        # Backups take tables of one name for the same file.
        tables.append(table._replace(name=str(uuid.uuid5(uuid.UUID(table.name), str(limit)))))
        new = found._replace(prepare=last.position, commit=last.position, tables=tables)
        return Rewind(directory, new, limit, table.name, uncommitted, found.commit - limit)
    return None


def _list_uncommitted(log: Log, limit: int, indexed: int) -> frozenset[int]:
    """List the positions of events that were written before ``limit`` but committed after it, to drop from an index."""
    begun: set[int] = set()
    with meter.step("looking for transactions that the restore cuts", indexed + 1 - limit, read_only=True):
        for low in range(limit, indexed + 1, WINDOW_BYTES):
            high = min(low + WINDOW_BYTES, indexed + 1)
            begun.update(it.transaction for it in log.walk(low, high) if it.kind == COMMIT and it.transaction < limit)
            meter.advance(high - low)
    return frozenset(it.position for it in log.walk(min(begun, default=limit), limit) if it.transaction in begun)


def write_rewound(rewind: Rewind, target: Path, db: Path) -> None:
    """Write the new files of a rewound index to a staging directory: the trimmed table, if it is missing, and the map.

    ``db``: the node's data directory, whose owner gets the map. Raise FormatError if the old table is corrupt.
    """
    newest, part = target / rewind.map.tables[-1].name, target / _UNFINISHED_TABLE
    if rewind.trimmed and not newest.exists():
        size = (rewind.directory / rewind.trimmed).stat().st_size
        with meter.step("rewinding the index", size), blame_file(part), open(part, "wb") as stream:
            _write_trimmed_table(rewind, stream)
            stream.flush()
            os.fsync(stream.fileno())
        gate.move(part, newest)
    LOCAL.write(target / data_directory.INDEX_MAP, rewind.map.encode(), like=db)


def _write_trimmed_table(rewind: Rewind, target: t.BinaryIO) -> None:
    """Write the newest kept table without the entries of events that are cut off. FormatError if it is corrupt.

    The midpoints are left out, as the node computes them.
    """
    md5 = hashlib.md5(usedforsecurity=False)

    def write(content: bytes) -> None:
        """Append bytes to the new table, and add them to its MD5."""
        md5.update(content)
        target.write(content)

    with _open_table(rewind.directory / rewind.trimmed) as reader:
        write(reader.header)
        for block in reader.read_blocks():
            write(reader.drop_cut_entries(block, rewind.limit, rewind.uncommitted()))
        write(reader.footer[:2].ljust(len(reader.footer), b"\0"))
    target.write(md5.digest())


@contextlib.contextmanager
def _open_table(path: Path) -> t.Iterator[_TableReader]:
    """Open an index table for reading; raise FormatError if its header or its size is invalid."""
    with open_file(path) as descriptor:
        yield _TableReader(descriptor, FormatError("is not a valid index table", where=str(path)))


class _TableReader:
    """An open table: a header, entries, from version 4 on midpoints and a footer, and the MD5 of all that."""

    def __init__(self, descriptor: int, error: FormatError) -> None:
        """Read the header and the footer. ``error`` is raised whenever the table proves to be corrupt."""
        self._descriptor, self._error = descriptor, error
        self._md5_at = self._end = os.fstat(descriptor).st_size - _MD5_BYTES
        self.header, self.footer = os.pread(descriptor, _HEADER_BYTES, 0), b""
        if self._end < _HEADER_BYTES or self.header[1] not in ENTRY_BYTES:
            raise error
        self._entry = struct.Struct(f"<{ENTRY_BYTES[self.header[1]] - 8}xq")
        if self.header[1] >= MIDPOINTS_VERSION:
            self.footer = os.pread(descriptor, _FOOTER_BYTES, self._end - _FOOTER_BYTES)
            self._end -= _FOOTER_BYTES + int.from_bytes(self.footer[2:6], "little") * _MIDPOINT_BYTES
        if self._end < _HEADER_BYTES or (self._end - _HEADER_BYTES) % self._entry.size:
            raise error

    def read_blocks(self) -> t.Iterator[bytes]:
        """Yield the entries in blocks, and verify the checksum after the last."""
        md5, step = hashlib.md5(self.header, usedforsecurity=False), _BLOCK_ENTRIES * self._entry.size
        for start in range(_HEADER_BYTES, self._md5_at, step):
            block = os.pread(self._descriptor, min(step, self._md5_at - start), start)
            md5.update(block)
            meter.advance(len(block))
            yield block[: max(0, self._end - start)]
        if md5.digest() != os.pread(self._descriptor, _MD5_BYTES, self._md5_at):
            raise self._error

    def read_positions(self) -> t.Iterator[int]:
        """Yield the log position of each entry of the table."""
        for block in self.read_blocks():
            for (position,) in self._entry.iter_unpack(block):
                yield position

    def drop_cut_entries(self, block: bytes, limit: int, uncommitted: frozenset[int]) -> bytes:
        """Return a block without the entries whose position is ``limit`` or later, or is among the ``uncommitted``."""
        kept, start, size = [], 0, self._entry.size
        for number, (position,) in enumerate(self._entry.iter_unpack(block)):
            if position >= limit or position in uncommitted:
                kept.append(block[start : number * size])
                start = (number + 1) * size
        return b"".join([*kept, block[start:]])
