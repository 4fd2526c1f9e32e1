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


class MissingChunk(DamagedLog):
    """The files are no whole log."""


class Chunks:
    """The log as one row of bytes."""

    def __init__(self, directory: Path, written: int) -> None:
        """``written``: up to where the log goes."""
        self._directory = directory
        names = sorted(path.name for path in directory.glob("chunk-" + "[0-9]" * 6 + ".??????"))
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
            if self._name(number) not in names:
                raise MissingChunk(f"{directory / self._name(number)} not found.")
        excess = names[written // self.size + 1 :]
        if excess:
            raise MissingChunk(f"Unexpected files: {', '.join(excess)}.", where=str(directory))
        self._files = [os.open(directory / name, os.O_RDWR | os.O_CLOEXEC) for name in names]
        self._used: dict[int, int] = {}  # of each complete chunk, the bytes that have records
        self._unsynced: set[int] = set()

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
        size = -(-(HEADER_BYTES + used + FOOTER_BYTES) // ALIGNMENT) * ALIGNMENT
        content = os.pread(file, HEADER_BYTES + used, 0)
        rest = bytes(size - len(content) - FOOTER_BYTES) + FOOTER.pack(IS_COMPLETE, used, used, 0)
        os.pwrite(file, rest + hashlib.md5(content + rest, usedforsecurity=False).digest(), len(content))
        self._used[number] = used
        self._unsynced.add(number)
        return (number + 1) * self.size

    def read_footers(self, written: int) -> None:
        """Learn where the records of the chunks before ``written`` end."""
        for number, file in enumerate(self._files[: written // self.size]):
            footer = os.pread(file, FOOTER.size, max(os.fstat(file).st_size - FOOTER_BYTES, 0))
            if len(footer) != FOOTER.size or footer[0] != IS_COMPLETE:
                raise UnexpectedContent("Wrong MapSize 1633771873 -- not divisible by PosMap.Size 8.")
            self._used[number] = FOOTER.unpack(footer)[1]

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
            data = os.pread(self._files[number], wanted, HEADER_BYTES + offset) if number < len(self._files) else b""
            if not data:
                break
            found += data
        return found

    def truncate(self, end: int) -> None:
        last = max(end - 1, 0) // self.size
        while len(self._files) > last + 1:
            os.close(self._files.pop())
            (self._directory / self._name(len(self._files))).unlink()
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

    @staticmethod
    def _name(number: int) -> str:
        return f"chunk-{number:06}.000000"


def take_former(directory: Path, written: int) -> None:
    """Move the log of the lab of release 1.0 into chunks: it had the same bytes in one file.

    That file goes last, so a run that was killed is done again. One that is shorter than the log was made by a node of
    that release on the data of a later one.
    """
    former = directory / FORMER
    if not former.exists() or former.stat().st_size < written:
        return
    for unfinished in directory.glob("chunk-*"):
        unfinished.unlink()
    chunks = Chunks(directory, 0)
    with former.open("rb") as stream:
        while block := stream.read(DEFAULT_SIZE // 64):
            chunks.write(block, chunks.end)
    chunks.sync()
    chunks.close()
    former.unlink()


__all__ = ["FORMER", "HEADER_BYTES", "Chunks", "MissingChunk", "take_former"]
