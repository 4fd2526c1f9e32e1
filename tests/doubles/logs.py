# SPDX-License-Identifier: GPL-3.0-or-later
"""Logs for tests: the directories that real servers wrote, and a writer for what those do not have."""

from __future__ import annotations

import atexit
import functools
import hashlib
import json
import shutil
import struct
import tarfile
import tempfile
import typing as t
import uuid
from pathlib import Path

FIXTURES = Path(__file__).parents[1] / "unit/fixtures/logs"
SERVERS = ("3.4.0", "4.1.4", "24.10.14-to-26.1.0", "26.1.0")
COPIES = ("before", "after", "scavenged", "later")
SECOND = 10**7
NOON = 639_331_920_000_000_000  # 2026-12-18T12:00:00Z


@functools.cache
def unpack(server: str) -> Path:
    """Return the directory with the copies of one server's data. Tests share it, so none may change it."""
    folder = tempfile.mkdtemp(prefix="logs-")
    atexit.register(shutil.rmtree, folder)
    with tarfile.open(FIXTURES / f"{server}.tar.xz") as archive:
        for member in archive:
            content = archive.extractfile(member) if member.isfile() else None
            if content:
                Path(folder, member.name).parent.mkdir(parents=True, exist_ok=True)
                Path(folder, member.name).write_bytes(content.read())
    return Path(folder, server)


def read_lines(path: Path) -> list[dict[str, t.Any]]:
    return [json.loads(line) for line in path.read_text("utf-8").splitlines()]


def list_cuts() -> list[tuple[str, dict[str, t.Any]]]:
    """Return each cut that a server has confirmed, with the name of its directory."""
    return [(server, cut) for server in SERVERS for cut in read_lines(unpack(server) / "cuts.jsonl")]


def _text(value: bytes) -> bytes:
    size, head = len(value), b""
    while size > 0x7F:
        size, head = size >> 7, head + bytes([size & 0x7F | 0x80])
    return head + bytes([size]) + value


class Writer:
    """Writes a log as 4.0 and later do. Each record is one ``step`` later than the one before, from ``time`` on."""

    version = 1  # of the prepares; 0 is that of release 3

    def __init__(self, directory: Path, *, chunk_size: int = 65536, step: int = SECOND) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        self.directory, self.time, self.position = directory, NOON, 0
        self._size, self._step, self._epoch, self._epochs = chunk_size, step, -1, 0
        self._records = bytearray()

    def elect(self) -> int:
        """Write an epoch, and return its position."""
        content = {"epochNumber": self._epochs, "epochId": str(uuid.uuid4()), "prevEpochPosition": self._epoch}
        data = json.dumps(content).encode()
        self._make_room(40 + len(data))
        self._epoch, self._epochs = self.position, self._epochs + 1
        return self._append(struct.pack("<BBqqBBqi", 2, 0, self.position, self.time, 1, 2, 0, len(data)) + data)

    def write(
        self,
        stream: bytes,
        number: int = 0,
        data: bytes = b"{}",
        *,
        flags: int = 0x127,
        part_of: tuple[int, int] | None = None,
        kind: bytes = b"Noted",
    ) -> int:
        """Write a batch of one event, and return its position. ``part_of``: a transaction, and the offset in it."""
        rest = _text(stream) + bytes(32) + struct.pack("<q", self.time) + _text(kind)
        rest += struct.pack("<i", len(data)) + data + bytes(4)
        self._make_room(40 + len(rest))
        place = part_of or (self.position, 0)
        head = "<BBqHqiq" if self.version else "<BBqHqii"
        return self._append(struct.pack(head, 0, self.version, self.position, flags, *place, number - 1) + rest)

    def commit(self, transaction: int, number: int) -> int:
        """Commit an explicit transaction, whose first event gets this number."""
        self._make_room(58)
        return self._append(
            struct.pack("<BBqqqq16xq", 1, 1, self.position, transaction, number, self.position, self.time)
        )

    def fork(self, directory: Path) -> Writer:
        """Return a writer that goes on in a copy of this log."""
        shutil.copytree(self.close(), directory)
        other = Writer(directory)
        vars(other).update(vars(self), directory=directory, _records=bytearray(self._records))
        return other

    def _make_room(self, length: int) -> None:
        if len(self._records) + length > self._size:
            footer = struct.pack("<Biqi", 3, len(self._records), len(self._records), 0).ljust(128, b"\0")
            self._write_chunk(footer, 256 + len(self._records))
            self.position += self._size - len(self._records)
            self._records = bytearray()

    def _append(self, body: bytes) -> int:
        position, frame = self.position, struct.pack("<i", len(body))
        self._records += frame + body + frame
        self.position, self.time = position + len(body) + 8, self.time + self._step
        return position

    def _write_chunk(self, footer: bytes, size: int) -> None:
        number = (self.position - len(self._records)) // self._size
        with open(self.directory / f"chunk-{number:06}.000000", "w+b") as stream:
            stream.write(struct.pack("<BBiiii", 2, 3, self._size, number, number, 0).ljust(128, b"\0"))
            stream.write(self._records)
            stream.seek(size + -size % 4096 - 128)
            stream.write(footer)
            if footer[0]:
                end = stream.tell() - 16
                stream.seek(0)
                stream.write(hashlib.md5(stream.read(end), usedforsecurity=False).digest())

    def close(self) -> Path:
        """Bring all to the disk, and return the directory. The writer can go on afterwards."""
        self._write_chunk(bytes(128), 256 + self._size)
        positions = {"writer": self.position, "chaser": self.position, "epoch": self._epoch, "truncate": -1}
        for name, value in positions.items():
            (self.directory / f"{name}.chk").write_bytes(struct.pack("<q", value))
        return self.directory
