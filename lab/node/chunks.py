# SPDX-License-Identifier: GPL-3.0-or-later
"""The bytes of the log in files as the server has them: ``chunk-000000.000000`` and so on, each after a header.

A restore shows the same dangers: a node ends where a chunk is missing, or where there is one more than writer.chk says.
"""

from __future__ import annotations

import os
import struct
import typing as t
import uuid

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import EventStoreError

if t.TYPE_CHECKING:
    from pathlib import Path

# ChunkHeader.cs: kind of file, version, size, first and last number, scavenged, GUID; zeros up to 128 bytes.
HEADER = struct.Struct("<BBiiii16s")
HEADER_BYTES = 128
CHUNK_FILE, VERSION = 2, 3
# The bytes of the log in each chunk of a new database, for tests that want many of them.
SIZE = "LAB_CHUNK_BYTES"
DEFAULT_SIZE = 256 * 1024 * 1024
FORMER = "events.log"


class MissingChunk(EventStoreError):
    """The files are no whole log."""


class Chunks:
    """The log as one row of bytes."""

    def __init__(self, directory: Path, written: int) -> None:
        """``written``: up to where the log goes."""
        self._directory = directory
        names = sorted(path.name for path in directory.glob("chunk-" + "[0-9]" * 6 + ".??????"))
        self._size = int(os.environ.get(SIZE, DEFAULT_SIZE))
        if names:
            self._size = HEADER.unpack((directory / names[0]).read_bytes()[: HEADER.size])[2]
        for number in range(-(-written // self._size)):
            if self._name(number) not in names:
                raise MissingChunk(f"Could not find any chunk #{number}.", where=str(directory))
        excess = names[written // self._size + 1 :]
        if excess:
            raise MissingChunk(
                f"Corrupt database detected. Unexpected files: {', '.join(excess)}.", where=str(directory)
            )
        self._files = [os.open(directory / name, os.O_RDWR | os.O_CLOEXEC) for name in names]

    @property
    def end(self) -> int:
        """The bytes that are there."""
        if not self._files:
            return 0
        return (len(self._files) - 1) * self._size + os.fstat(self._files[-1]).st_size - HEADER_BYTES

    def write(self, data: bytes, position: int) -> None:
        """Write and bring to the disk."""
        view = memoryview(data)
        while view:
            number, offset = divmod(position, self._size)
            if number == len(self._files):
                self._files.append(self._create(number))
            written = os.pwrite(self._files[number], view[: self._size - offset], HEADER_BYTES + offset)
            os.fdatasync(self._files[number])
            view = view[written:]
            position += written

    def read(self, length: int, position: int) -> bytes:
        """What is there of these bytes."""
        found = b""
        while len(found) < length:
            number, offset = divmod(position + len(found), self._size)
            wanted = min(length - len(found), self._size - offset)
            data = os.pread(self._files[number], wanted, HEADER_BYTES + offset) if number < len(self._files) else b""
            if not data:
                break
            found += data
        return found

    def truncate(self, end: int) -> None:
        last = max(end - 1, 0) // self._size
        while len(self._files) > last + 1:
            os.close(self._files.pop())
            (self._directory / self._name(len(self._files))).unlink()
        if self._files:
            os.ftruncate(self._files[last], HEADER_BYTES + end - last * self._size)
            os.fsync(self._files[last])

    def close(self) -> None:
        for file in self._files:
            os.close(file)

    def _create(self, number: int) -> int:
        path = self._directory / self._name(number)
        file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o644)
        header = HEADER.pack(CHUNK_FILE, VERSION, self._size, number, number, 0, uuid.uuid4().bytes)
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
    chunks.close()
    former.unlink()


__all__ = ["FORMER", "HEADER_BYTES", "Chunks", "MissingChunk", "take_former"]
