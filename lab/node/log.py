# SPDX-License-Identifier: GPL-3.0-or-later
"""The log and the ballot on disk.

``chunk-*``     the entries, in the layout that the first of them has chosen
``writer.chk``  8 bytes: up to here the log was on disk when someone was told so
``chaser.chk``  8 bytes: up to here it is committed
``epoch.chk``   8 bytes: where the newest epoch begins, -1 where there is none; for others to read, as in the server
``ballot.chk``  term and vote, as JSON with a CRC

What lies *behind* writer.chk is a write that a crash interrupted; no one was told of it, so it is cut off.
A bad record *before* writer.chk is damage: the node must not start, for it would forget what it acknowledged.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import struct
import typing as t
import zlib
from array import array

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from lab.node.chunks import CHUNKS, FORMER, Chunks, take_former
from lab.node.failures import DamagedLog, UnexpectedContent, fail_chaser, fail_verification
from lab.node.former_layout import FormerLayout, read_first_epoch
from lab.node.frames import MAX_PAYLOAD_BYTES
from lab.node.layout import Layout, ServerLayout, Stored
from lab.node.raft import SERVER_LAYOUT, Ballot, Entry, Kind

if t.TYPE_CHECKING:
    from pathlib import Path

CHECKPOINT = struct.Struct("<q")  # as the server writes them


class DiskFull(EventStoreError):
    """There is no room for what the node could be told to store."""


class Checkpoint:
    """A position in its own file; written in place, since eight bytes never cross a sector."""

    def __init__(self, path: Path, empty: int = 0) -> None:
        """``empty``: the position in a new file. Like the server, it reads an existing file without bytes as 0."""
        self.path = path
        empty = 0 if path.exists() else empty
        self._fd = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o644)
        stored = os.pread(self._fd, CHECKPOINT.size, 0)
        if stored and len(stored) != CHECKPOINT.size:
            raise DamagedLog(f"{len(stored)} bytes, expected {CHECKPOINT.size}", where=str(path))
        self.position: int = CHECKPOINT.unpack(stored)[0] if stored else empty
        if not stored:
            self.write(empty, sync=True)
            _sync_directory(path.parent)

    def write(self, position: int, *, sync: bool = False) -> None:
        os.pwrite(self._fd, CHECKPOINT.pack(position), 0)
        if sync:
            os.fsync(self._fd)
        self.position = position

    def close(self) -> None:
        os.close(self._fd)


class FileLog:
    """Raft's log in a directory; holds the directory's lock while open."""

    def __init__(self, directory: Path) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        disk = os.statvfs(directory)
        if disk.f_bavail * disk.f_frsize < MAX_PAYLOAD_BYTES:
            # It would win elections by its long log, and end at the next event, again and again.
            raise DiskFull(f"less than {MAX_PAYLOAD_BYTES} bytes are free", where=str(directory), hint="Make room")
        self.path = directory
        self._lock = _lock(directory)
        existed = any(directory.glob(CHUNKS)) or (directory / FORMER).exists()
        if existed and not (directory / "writer.chk").exists():
            raise DamagedLog(
                "the file is missing, so a damaged log could not be told from an interrupted write",
                where=str(directory / "writer.chk"),
                hint="Restore the whole directory from a backup, or empty it: the node then replicates from scratch",
            )
        self.writer = Checkpoint(directory / "writer.chk")
        self.chaser = Checkpoint(directory / "chaser.chk")
        if self.chaser.position and not self.writer.position:
            raise DamagedLog("Checkpoint 'chaser' has greater value than writer checkpoint.")
        take_former(directory, self.writer.position)
        self._chunks = Chunks(directory, self.writer.position)
        self._epoch = Checkpoint(directory / "epoch.chk")
        self._layout: Layout
        self.cut_bytes = self._load()
        self._check_epoch()
        self._note_epoch()
        if not existed:
            _sync_directory(directory)

    @property
    def last_index(self) -> int:
        return len(self._terms) - 1

    @property
    def end(self) -> int:
        """The position at which the log ends."""
        return self._ends[-1]

    @property
    def chunks(self) -> Chunks:
        """The files, for a scavenge. It changes no position, and no number of an entry."""
        return self._chunks

    @property
    def chunk_size(self) -> int:
        return self._chunks.size

    def start_of(self, index: int) -> int:
        return self._starts[index]

    def end_of(self, index: int) -> int:
        return self._ends[index]

    def index_at(self, position: int) -> int:
        """The entry that ends at ``position``; DamagedLog if none does."""
        for index in range(self.last_index, -1, -1):
            if position in (self._ends[index], self._chunks.skip_unused(self._ends[index])):
                return index
        raise DamagedLog(
            f"entries are committed up to byte {position}, but none ends there (the log has {self.end} bytes)",
            where=str(self.path),
            hint="Restore the whole directory from a backup, or empty it: the node then replicates from scratch",
        )

    def term_at(self, index: int) -> int:
        return self._terms[index]

    def kind_at(self, index: int) -> Kind:
        return Kind(self._kinds[index])

    def last_epoch(self) -> int:
        """The index of the newest EPOCH entry, 0 if there is none."""
        return max(self._kinds.rfind(int(Kind.EPOCH)), 0)

    def append(self, entries: t.Sequence[Entry]) -> None:
        if entries and not self.last_index:
            self._choose_layout(json.dumps(SERVER_LAYOUT).strip("{}").encode() in entries[0].payload)
        for entry in entries:
            self._remember(self._layout.write(entry, self.end))
        self._chunks.sync()
        self.writer.write(self.end, sync=isinstance(self._layout, ServerLayout))
        self._note_epoch()

    def truncate(self, last_index: int) -> None:
        self.writer.write(self._ends[last_index], sync=True)
        self._chunks.truncate(self.writer.position)
        self._load()
        self._note_epoch()

    def read(self, first_index: int, max_bytes: int) -> list[Entry]:
        """Entries from ``first_index``, at least one if there is one, up to ``max_bytes``."""
        entries: list[Entry] = []
        for index in range(first_index, self.last_index + 1):
            max_bytes -= self._ends[index] - self._starts[index]
            if entries and max_bytes < 0:
                break
            try:
                entries.append(self._layout.read(self._starts[index]).entry)
            except ValueError as error:
                raise DamagedLog(f"{error}, at byte {self._starts[index]}", where=str(self.path)) from None
        return entries

    def verify_chunk(self, number: int) -> None:
        """Raise Terminating if a complete chunk has a wrong checksum."""
        if self._chunks.has_wrong_checksum(number):
            raise fail_verification(number)

    def lists_of_voters(self) -> t.Iterable[tuple[int, Entry]]:
        for index in range(1, self.last_index + 1):
            if self._kinds[index] != Kind.EVENTS:
                yield index, self.read(index, 0)[0]

    def close(self) -> None:
        self.writer.close()
        self.chaser.close()
        self._epoch.close()
        self._chunks.close()
        os.close(self._lock)

    def _load(self) -> int:
        """Read and check every record; the number of bytes cut off behind the last whole one."""
        size, durable = self._chunks.end, self.writer.position
        self._terms, self._kinds = array("Q", [0]), bytearray(1)
        self._starts, self._ends = array("Q", [0]), array("Q", [0])
        # As the server, it flushes writer.chk and reads up to there. The former layout keeps whole records behind it.
        is_servers = b'"timeStamp"' in read_first_epoch(self._chunks)
        self._choose_layout(is_servers)
        if is_servers:
            self._chunks.read_footers(durable)
        try:
            while self._chunks.skip_unused(self.end) < (durable if is_servers else size):
                self._remember(self._layout.read(self.end))
        except ValueError as error:
            if is_servers:
                number = self._chunks.skip_unused(self.end) // self.chunk_size
                self.verify_chunk(number)
                raise fail_chaser(str(error), number) from None
            if self.end < durable:
                raise self._damage(f"{error}, at byte {self.end} of {size}") from None
        self._ends[-1] = self._chunks.skip_unused(self.end)
        if self.end < durable:
            raise self._damage(f"it ends at byte {self.end}, but {durable} bytes were written")
        is_reserved = is_servers and not any(self._chunks.read(8, self.end))
        self._chunks.truncate(self.end)
        self.writer.write(self.end, sync=True)
        return 0 if is_reserved else size - self.end

    def _choose_layout(self, is_servers: bool) -> None:
        self._layout = ServerLayout(self._chunks) if is_servers else FormerLayout(self._chunks)

    def _damage(self, problem: str) -> DamagedLog:
        hint = "Restore the whole directory from a backup, or empty it: the node then replicates from scratch"
        return DamagedLog(problem, where=str(self.path), hint=hint)

    def _check_epoch(self) -> None:
        position = self._epoch.position
        epochs = {start for start, kind in zip(self._starts, self._kinds) if kind == Kind.EPOCH}
        if isinstance(self._layout, ServerLayout) and 0 < position < self.end and position not in epochs:
            raise UnexpectedContent(f"LogRecord is not SystemLogRecord: LogPosition: {position}")

    def _note_epoch(self) -> None:
        index = self.last_epoch()
        position = self._starts[index] if index else -1
        if position != self._epoch.position:
            self._epoch.write(position)

    def _remember(self, stored: Stored) -> None:
        self._layout.note(stored)
        self._terms.append(stored.entry.term)
        self._kinds.append(stored.entry.kind)
        self._starts.append(stored.start)
        self._ends.append(stored.end)


class FileBallotBox:
    """The ballot, replaced as a whole so that a crash leaves the old or the new one."""

    def __init__(self, directory: Path, last_term: int = 0) -> None:
        """``last_term``: that of the log, which counts where the ballot is older, as in a log that was cut."""
        self._directory = directory
        self._path = directory / "ballot.chk"
        self.ballot = self._read() if self._path.exists() else Ballot()
        if self.ballot.term < last_term:
            self.ballot = Ballot(last_term)

    def save(self, ballot: Ballot) -> None:
        text = json.dumps(ballot._asdict())
        part = self._path.with_suffix(".tmp")
        with part.open("w", encoding="utf-8") as file:
            file.write(f"{zlib.crc32(text.encode()):08x} {text}\n")
            file.flush()
            os.fsync(file.fileno())
        part.replace(self._path)
        _sync_directory(self._directory)
        self.ballot = ballot

    def _read(self) -> Ballot:
        crc, _blank, text = self._path.read_text(encoding="utf-8", errors="replace").rstrip("\n").partition(" ")
        if crc != f"{zlib.crc32(text.encode()):08x}":
            raise DamagedLog(
                "the checksum is wrong",
                where=str(self._path),
                hint="Restore the whole directory from a backup, or empty it: the node then replicates from scratch",
            )
        stored = json.loads(text)  # that of an earlier lab has more fields
        return Ballot(stored["term"], stored["voted_for"])


def _lock(directory: Path) -> int:
    """The real 3.4.0 on Linux lets two processes destroy one directory; its stand-in does not."""
    fd = os.open(directory / "lock", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o644)
    try:
        fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        os.close(fd)
        raise EventStoreError("another process has this directory open", where=str(directory)) from None
    return fd


def _sync_directory(directory: Path) -> None:
    fd = os.open(directory, os.O_RDONLY)
    with contextlib.suppress(OSError):  # some file systems cannot
        os.fsync(fd)
    os.close(fd)


__all__ = ["CHECKPOINT", "Checkpoint", "DamagedLog", "DiskFull", "FileBallotBox", "FileLog"]
