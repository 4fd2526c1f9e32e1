# SPDX-License-Identifier: GPL-3.0-or-later
"""The bytes of the log in files as the server has them: ``chunk-000000.000000`` and so on, each after a header.

A restore shows the same dangers: a node ends where a chunk is missing, or where there is one more than writer.chk says.
"""

from __future__ import annotations

import hashlib
import os
import struct
import typing as t
import uuid

from lab.node import gaps
from lab.node.failures import DamagedLog, UnexpectedContent

if t.TYPE_CHECKING:
    from pathlib import Path

# ChunkHeader.cs: kind of file, version, size, first and last number, scavenged, GUID; zeros up to 128 bytes.
HEADER = struct.Struct("<BBiiii16s")
HEADER_BYTES = 128
CHUNK_FILE, VERSION = 2, 3
# ChunkFooter.cs: flags, bytes of the records, of the log, and of the map; zeros up to the MD5 of the file before it.
FOOTER = struct.Struct("<Biqi95x")
FOOTER_BYTES, IS_COMPLETE, ALIGNMENT = 128, 3, 4096
# The bytes of the log in each chunk of a new database, for tests that want many of them.
SIZE = "LAB_CHUNK_BYTES"
DEFAULT_SIZE = 256 * 1024 * 1024
FORMER = "events.log"
CHUNKS = "chunk-" + "[0-9]" * 6 + ".??????"  # the server ignores all other names


class MissingChunk(DamagedLog):
    """The files are no whole log."""


class Chunks:
    """The log as one row of bytes."""

    def __init__(self, directory: Path, written: int) -> None:
        """``written``: up to where the log goes."""
        self._directory = directory
        versions = sorted(path.name for path in directory.glob(CHUNKS))
        self._names = {int(name[6:12]): name for name in versions}  # of each chunk the newest
        names = list(self._names.values())
        self.size = int(os.environ.get(SIZE, DEFAULT_SIZE))
        for name in names[: max(1, -(-written // self.size))]:
            with (directory / name).open("rb") as stream:
                header = stream.read(HEADER_BYTES)
            if len(header) < HEADER_BYTES:
                raise MissingChunk(f"Chunk file '{directory / name}' is too short to even read ChunkHeader.")
            if header[0] != CHUNK_FILE:
                raise MissingChunk("Exception of type 'EventStore.Core.Exceptions.InvalidFileException' was thrown.")
            if name == names[0]:
                self.size = HEADER.unpack_from(header)[2]
        for number in range(-(-written // self.size)):
            if number not in self._names:
                raise MissingChunk(f"{directory / self._name(number)} not found.")
        excess = names[written // self.size + 1 :]
        if excess:
            raise MissingChunk(f"Unexpected files: {', '.join(excess)}.", where=str(directory))
        self._files = [os.open(directory / name, os.O_RDWR | os.O_CLOEXEC) for name in names]
        self._used: dict[int, int] = {}  # of each complete chunk, the bytes that have records
        self._unsynced: set[int] = set()
        self._scavenged: dict[int, bytes] = {}  # the records of each such chunk, with fillers
        for replaced in set(versions) - set(names):  # by a scavenge that was killed
            (directory / replaced).unlink()

    @property
    def end(self) -> int:
        """The bytes that are there."""
        if not self._files:
            return 0
        return (len(self._files) - 1) * self.size + os.fstat(self._files[-1]).st_size - HEADER_BYTES

    def has_room(self, length: int, position: int) -> bool:
        """Tell whether a record fits into the chunk. None fills it, as only a complete chunk may look full."""
        return position % self.size + length < self.size

    def complete(self, end: int) -> int:
        """Give the last chunk its footer; return where the next one begins."""
        number, used = divmod(end, self.size)
        file = self._files[number]
        content = os.pread(file, HEADER_BYTES + used, 0)
        os.pwrite(file, _make_ending(content, FOOTER.pack(IS_COMPLETE, used, used, 0)), len(content))
        self._used[number] = used
        self._unsynced.add(number)
        if gaps.has_fillers(content):  # they came from a scavenged node
            self.scavenge(number, ())
        return (number + 1) * self.size

    def list_complete(self) -> list[int]:
        """Return the numbers of the chunks that have their footer."""
        return sorted(self._used)

    def scavenge(self, number: int, removed: t.Container[int]) -> None:
        """Replace a complete chunk by its next version, without the events at the ``removed`` positions."""
        start, used = number * self.size, self._used[number]
        parts = gaps.compact(self.read(used, start), removed)
        header = HEADER.pack(CHUNK_FILE, VERSION, self.size, number, number, 1, uuid.uuid4().bytes)
        content = header.ljust(HEADER_BYTES, b"\0") + b"".join(parts)
        content += _make_ending(content, FOOTER.pack(IS_COMPLETE, len(parts.records), used, len(parts.map)))
        old, temporary = self._directory / self._name(number), self._directory / f"{uuid.uuid4()}.scavenge.tmp"
        new = old.with_suffix(f".{int(old.suffix[1:]) + 1:06}")
        with temporary.open("wb") as stream:
            stream.write(content)
            stream.flush()
            os.fsync(stream.fileno())
        temporary.rename(new)
        old.unlink()
        os.close(self._files[number])
        self._files[number], self._names[number] = os.open(new, os.O_RDWR | os.O_CLOEXEC), new.name
        self._scavenged[number] = gaps.expand(parts, start)

    def read_footers(self, written: int) -> None:
        """Learn where the records of the chunks before ``written`` end."""
        for number, file in enumerate(self._files[: written // self.size]):
            footer = os.pread(file, FOOTER.size, max(os.fstat(file).st_size - FOOTER_BYTES, 0))
            if len(footer) != FOOTER.size or footer[0] != IS_COMPLETE:
                raise UnexpectedContent("Wrong MapSize 1633771873 -- not divisible by PosMap.Size 8.")
            _flags, stored, logical, map_bytes = FOOTER.unpack(footer)
            self._used[number] = stored
            if HEADER.unpack(os.pread(file, HEADER.size, 0))[5] == 1:
                rest = os.pread(file, os.fstat(file).st_size - HEADER_BYTES - FOOTER_BYTES, HEADER_BYTES)
                parts = gaps.Compacted(rest[:stored], rest[stored : stored + map_bytes], rest[stored + map_bytes :])
                try:
                    self._scavenged[number], self._used[number] = gaps.expand(parts, number * self.size), logical
                except (ValueError, TypeError):
                    raise UnexpectedContent(f"{self._name(number)} has no readable table of its gaps.") from None

    def has_wrong_checksum(self, number: int) -> bool:
        """Tell whether a chunk is complete and does not match the MD5 in its footer."""
        if number not in self._used:
            return False
        content = os.pread(self._files[number], os.fstat(self._files[number]).st_size, 0)
        return hashlib.md5(content[:-16], usedforsecurity=False).digest() != content[-16:]

    def skip_unused(self, position: int) -> int:
        """Return the position, or the start of the next chunk if a complete one has no record there."""
        number, offset = divmod(position, self.size)
        return (number + 1) * self.size if offset >= self._used.get(number, self.size) else position

    def sync(self) -> None:
        """Bring what was written to the disk."""
        while self._unsynced:
            os.fdatasync(self._files[self._unsynced.pop()])

    def write(self, data: bytes, position: int) -> None:
        view = memoryview(data)
        while view:
            number, offset = divmod(position, self.size)
            if number == len(self._files):
                self._files.append(self._create(number))
            written = os.pwrite(self._files[number], view[: self.size - offset], HEADER_BYTES + offset)
            self._unsynced.add(number)
            view = view[written:]
            position += written

    def read(self, length: int, position: int) -> bytes:
        """What is there of these bytes."""
        found = b""
        while len(found) < length:
            number, offset = divmod(position + len(found), self.size)
            wanted = min(length - len(found), self.size - offset)
            data = b""
            if number in self._scavenged:
                data = self._scavenged[number][offset : offset + wanted]
            elif number < len(self._files):
                data = os.pread(self._files[number], wanted, HEADER_BYTES + offset)
            if not data:
                break
            found += data
        return found

    def truncate(self, end: int) -> None:
        last = max(end - 1, 0) // self.size
        while len(self._files) > last + 1:
            os.close(self._files.pop())
            (self._directory / self._name(len(self._files))).unlink()
            self._names.pop(len(self._files), None)
            self._scavenged.pop(len(self._files), None)
        self._used = {number: used for number, used in self._used.items() if number < end // self.size}
        if self._files and last not in self._used:
            os.ftruncate(self._files[last], HEADER_BYTES + end - last * self.size)
            os.fsync(self._files[last])

    def close(self) -> None:
        for file in self._files:
            os.close(file)

    def _create(self, number: int) -> int:
        path = self._directory / self._name(number)
        file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o644)
        header = HEADER.pack(CHUNK_FILE, VERSION, self.size, number, number, 0, uuid.uuid4().bytes)
        os.pwrite(file, header.ljust(HEADER_BYTES, b"\0"), 0)
        return file

    def _name(self, number: int) -> str:
        return self._names.get(number, f"chunk-{number:06}.000000")


def _make_ending(content: bytes, footer: bytes) -> bytes:
    """Return the padding, the footer and the checksum that complete a file."""
    rest = bytes(-(len(content) + FOOTER_BYTES) % ALIGNMENT) + footer
    return rest + hashlib.md5(content + rest, usedforsecurity=False).digest()


def take_former(directory: Path, written: int) -> None:
    """Move the log of the lab of release 1.0 into chunks: it had the same bytes in one file.

    That file goes last, so a run that was killed is done again. One that is shorter than the log was made by a node of
    that release on the data of a later one.
    """
    former = directory / FORMER
    if not former.exists() or former.stat().st_size < written:
        return
    for unfinished in directory.glob(CHUNKS):
        unfinished.unlink()
    chunks = Chunks(directory, 0)
    with former.open("rb") as stream:
        while block := stream.read(DEFAULT_SIZE // 64):
            chunks.write(block, chunks.end)
    chunks.sync()
    chunks.close()
    former.unlink()
