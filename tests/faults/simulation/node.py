# SPDX-License-Identifier: GPL-3.0-or-later
"""The model of one server: what it does to its files."""

from __future__ import annotations

import os
import random
import typing as t
import uuid
from dataclasses import replace

from tests.faults.simulation import formats, reader
from tests.faults.simulation.formats import CHUNK_BYTES, HEADER_BYTES
from tests.faults.simulation.reader import Chunk, Database, Entry, Record, Table

TABLE_ENTRIES = 7


class Release(t.NamedTuple):
    """``is_recent``: scavenges have points, batches never span chunks, and followers copy the headers of chunks."""

    version: str
    is_recent: bool


RECENT, OLD = Release("26.1.0", is_recent=True), Release("21.10.11", is_recent=False)


class Node:
    """``data``: what the running server knows. It reads its files only at a start, so it notices no later damage.

    ``lags``: it runs, but copies from the leader only when the quorum depends on it.
    """

    def __init__(self, root: str, host: str, release: Release, rng: random.Random, *, is_voter: bool) -> None:
        self.host, self.release, self.is_voter, self._rng = host, release, is_voter, rng
        self.home = f"{root}/{host}"
        self.db, self.config, self.backups = f"{self.home}/data", f"{self.home}/node.yaml", f"{self.home}/backups"
        self.runs = self.lags = self.is_lost = False
        self.starts = 0
        self.set_up()

    def set_up(self) -> None:
        """Make the files of a new host."""
        self.data, self.proposal = Database(), 0
        os.makedirs(self.db)
        os.mkdir(self.backups, 0o700)
        write_in_place(self.config, f"Db: {self.db}\n".encode())

    def start(self) -> None:
        os.makedirs(f"{self.db}/index", exist_ok=True)
        if not any(name.startswith(("chunk-", "writer.chk")) for name in os.listdir(self.db)):
            for name, value in {"writer": 0, "chaser": 0, "epoch": -1}.items():
                self._write_checkpoint(name, value)
        self.data = reader.read_database(self.db)
        has_proposal = os.path.exists(f"{self.db}/proposal.chk")
        self.propose(reader.read_checkpoint(self.db, "proposal") if has_proposal else 0)
        self._write_checkpoint("truncate", -1)
        self.open_chunk()
        self.runs, self.lags, self.starts = True, False, self.starts + 1

    @property
    def rank(self) -> tuple[int, int]:
        """Decides an election: the number of the last epoch, then the length of the log."""
        return max((epoch.number for epoch in self.data.epochs), default=-1), self.data.end

    def propose(self, number: int) -> None:
        self.proposal = number
        self._write_checkpoint("proposal", number)

    def open_chunk(self, header: bytes = b"") -> Chunk:
        """Return the active chunk, and create it if there is none."""
        chunks, start = self.data.chunks, self.data.end
        if not chunks or chunks[-1].is_complete:
            end = start + CHUNK_BYTES
            chunks.append(Chunk(_name_chunk(start, 0), header or self._make_header(start, end), start, end))
            write_in_place(f"{self.db}/{chunks[-1].name}", formats.encode_chunk(chunks[-1]))
        return chunks[-1]

    def append(self, records: t.Sequence[Record]) -> None:
        chunk, content = self.open_chunk(), b"".join(record.raw for record in records)
        write_in_place(f"{self.db}/{chunk.name}", content, HEADER_BYTES + self.data.end - chunk.start)
        chunk.records += records
        self.data.end += len(content)

    def complete_chunk(self) -> None:
        """Add the footer. As on a server, its checksum is that of what was written, whatever is on the disk now."""
        chunk = self.open_chunk()
        chunk.is_complete = True
        content, used = formats.encode_chunk(chunk), HEADER_BYTES + self.data.end - chunk.start
        write_in_place(f"{self.db}/{chunk.name}", content[used:], used)
        os.truncate(f"{self.db}/{chunk.name}", len(content))
        self.data.end = chunk.end

    def flush(self, *, is_acknowledged: bool = True) -> None:
        """Write the checkpoints, and index what a majority has."""
        self.open_chunk()
        epochs = self.data.epochs
        self._write_checkpoint("writer", self.data.end)
        self._write_checkpoint("chaser", self.data.end)
        self._write_checkpoint("epoch", epochs[-1].position if epochs else -1)
        if is_acknowledged:
            self._fill_tables()

    def follow(self, leader: Database) -> bool:
        """Copy what the leader has. Return whether the node had records that the leader lacks."""
        shared = _find_shared_end(self.data, leader)
        has_diverged = shared < self.data.end
        self._truncate(shared)
        while chunk := next((it for it in leader.chunks if it.is_complete and it.end > self._completed), None):
            if not chunk.is_scavenged:
                self._copy_records(chunk)
                self.complete_chunk()
            elif chunk.start < self.data.end:  # a scavenged chunk comes only as a whole
                self._truncate(chunk.start)
            else:
                self._replace_chunks([it for it in self.data.chunks if it.start >= chunk.start], replace(chunk))
                self.data.end = chunk.end
        self._copy_records(leader.chunks[-1])
        self.flush()
        return has_diverged

    @property
    def _completed(self) -> int:
        return max((chunk.end for chunk in self.data.chunks if chunk.is_complete), default=0)

    def _copy_records(self, chunk: Chunk) -> None:
        self.open_chunk(chunk.header if self.release.is_recent else b"")
        self.append([record for record in chunk.records if record.position >= self.data.end])

    def _truncate(self, position: int) -> None:
        data = self.data
        while data.end > position:
            chunk = data.chunks.pop()
            os.remove(f"{self.db}/{chunk.name}")
            data.end = chunk.start
            if chunk.start < position and not chunk.is_scavenged:
                self.open_chunk(chunk.header)
                self.append([record for record in chunk.records if record.position < position])
        if data.indexed >= data.end:
            data.indexed = -1
            self._replace_tables([])

    def _fill_tables(self) -> None:
        tables, entries = list(self.data.tables), list[Entry]()
        for event in reader.list_events(it for it in self.data.records if it.position > self.data.indexed):
            entries.append(Entry(formats.hash_stream(event.stream), event.number, event.position))
            if len(entries) >= TABLE_ENTRIES and event.flags & reader.ENDS:
                tables.append(self._write_table(0, entries))
                self.data.indexed, entries = event.position, []
        if len(tables) > len(self.data.tables):
            self._replace_tables(tables)

    def merge_tables(self) -> bool:
        """Merge the tables of each level that has several. Return whether there were any."""
        tables, count = self.data.tables, len(self.data.tables)
        for level in sorted({table.level for table in tables}):
            same = [table for table in tables if table.level == level]
            if len(same) > 1:
                merged = self._write_table(level + 1, [entry for table in same for entry in table.entries])
                at = tables.index(same[0])
                tables = [*tables[:at], merged, *tables[at + len(same) :]]
                self._replace_tables(tables)
        return len(tables) < count

    def scavenge(self, limit: int) -> int:
        """Remove what the records before ``limit`` hide. Return how many records that were."""
        hidden = list_removable([record for record in self.data.records if record.position < limit])
        removed = set[int]()
        for chunk in [it for it in self.data.chunks if it.is_complete and it.end <= limit]:
            found = hidden.intersection(record.position for record in chunk.records)
            if found and self._rng.random() < 0.8:  # a server skips chunks in which it would gain too little
                self._rewrite([chunk], found)
                removed |= found
        if self._rng.random() < 0.5:
            self._merge_chunks(limit)
        dropped, tables = hidden if self.release.is_recent else removed, []
        for table in self.data.tables:
            entries = [entry for entry in table.entries if entry.position not in dropped]
            tables.append(table if entries == table.entries else self._write_table(table.level, entries))
        self._replace_tables(tables)
        return len(removed)

    def _merge_chunks(self, limit: int) -> None:
        complete = [chunk for chunk in self.data.chunks if chunk.is_complete and chunk.end <= limit]
        for pair in zip(complete[::2], complete[1::2]):
            if sum(len(record.raw) for chunk in pair for record in chunk.records) < CHUNK_BYTES:
                self._rewrite(pair, ())

    def _rewrite(self, old: t.Sequence[Chunk], removed: t.Container[int]) -> None:
        start, end = old[0].start, old[-1].end
        records = [record for chunk in old for record in chunk.records if record.position not in removed]
        header = self._make_header(start, end, is_scavenged=True)
        self._replace_chunks(old, Chunk("", header, start, end, is_scavenged=True, is_complete=True, records=records))

    def _replace_chunks(self, old: t.Sequence[Chunk], new: Chunk) -> None:
        new.name = _name_chunk(new.start, int(old[0].name[-6:]) + 1 if old else 1)
        write_in_place(f"{self.db}/{new.name}", formats.encode_chunk(new))
        for chunk in old:
            os.remove(f"{self.db}/{chunk.name}")
            self.data.chunks.remove(chunk)
        self.data.chunks = sorted([*self.data.chunks, new], key=lambda chunk: chunk.start)

    def _make_header(self, start: int, end: int, *, is_scavenged: bool = False) -> bytes:
        version = 4 if self.release.is_recent else 0
        return formats.encode_header(start, end, self._rng.randbytes(16), version, is_scavenged=is_scavenged)

    def _write_table(self, level: int, entries: list[Entry]) -> Table:
        table = Table(level, str(uuid.UUID(bytes=self._rng.randbytes(16))), entries)
        write_in_place(f"{self.db}/index/{table.name}", formats.encode_table(entries))
        return table

    def _replace_tables(self, tables: list[Table]) -> None:
        index = f"{self.db}/index"
        if tables:
            write_in_place(f"{index}/indexmap.backup", formats.encode_map(tables, self.data.indexed))
            os.replace(f"{index}/indexmap.backup", f"{index}/indexmap")
        elif self.data.tables:
            os.remove(f"{index}/indexmap")
        for name in {table.name for table in self.data.tables} - {table.name for table in tables}:
            os.remove(f"{index}/{name}")
        self.data.tables = tables

    def _write_checkpoint(self, name: str, value: int) -> None:
        write_in_place(f"{self.db}/{name}.chk", value.to_bytes(8, "little", signed=True))


def list_removable(records: t.Sequence[Record]) -> set[int]:
    """List the positions of the hidden events. The last one of each stream stays, because it has the number."""
    streams, removable = reader.read_streams(records), set()
    for event in reader.list_events(records):
        stream = streams[event.stream]
        if event.number not in stream.visible and event.number != stream.last:
            removable.add(event.position)
    return removable


def write_in_place(path: str, content: bytes, offset: int = 0) -> None:
    """Write as a server does, so that each hard link to the file changes too."""
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT, 0o640)
    try:
        os.pwrite(descriptor, content, offset)
    finally:
        os.close(descriptor)


def _name_chunk(start: int, version: int) -> str:
    return f"chunk-{start // CHUNK_BYTES:06}.{version:06}"


def _find_shared_end(own: Database, leader: Database) -> int:
    """Return where the first of two logs leaves their last common epoch."""
    ends = [own.end, leader.end]
    for log, other in ((own, leader), (leader, own)):
        unshared = {epoch.position for epoch in {*log.epochs} - {*other.epochs}}
        ends += unshared
        for chunk in log.chunks:  # an epoch that did not fit has left a gap, in which the other log can have a record
            if chunk.end in unshared and not chunk.is_scavenged:
                ends.append(chunk.start + sum(len(record.raw) for record in chunk.records))
    return min(ends)
