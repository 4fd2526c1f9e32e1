# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a node's database as real ones have them, of any size, without a node."""

from __future__ import annotations

import hashlib
import json
import os
import struct
import uuid
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Finding
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.last_verification import (
    Fault,
    tie_to_file,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.node_copy import fill
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.store import Store
from tests.doubles.corruption import writable

TABLE = "e41ccbe8-641d-4e2e-86f5-eb3edbebe78d"


def header(first: int, last: int, size: int, encryption: int = 0) -> bytes:
    """The beginning of a chunk, as ChunkHeader.cs writes it."""
    fields = (2, 4 if encryption else 3, size, first, last, 0, uuid.uuid4().bytes, 0, encryption)
    return struct.pack("<BBiiii16sBB", *fields).ljust(128, b"\0")


def sign(content: bytes) -> bytes:
    return content + hashlib.md5(content, usedforsecurity=False).digest()


def complete(content: bytes) -> bytes:
    """Add the footer of ChunkFooter.cs to a header and its records."""
    return sign(content + struct.pack("<Biqi95x", 3, len(content) - 128, len(content) - 128, 0))


class Database:
    """A directory that is written as a node writes it, ``size`` bytes of the log in each chunk."""

    def __init__(self, path: Path, size: int = 1000) -> None:
        self.path, self.size, self.writer = path, size, 0
        (path / "index").mkdir(parents=True)
        self._set("epoch.chk", 0)
        self._set("truncate.chk", -1)
        self._begin()

    def begin_epoch(self, name: str) -> None:
        """Begin the log as a server does (SystemLogRecord.cs); ``name``: the id of its first epoch."""
        data = json.dumps({"epochId": name, "prevEpochPosition": -1}, indent=2).encode()
        record = struct.pack("<BBqqBBqi", 2, 0, 0, 0, 1, 2, 0, len(data)) + data
        with writable(self.chunk(0)), self.chunk(0).open("r+b") as stream:
            stream.seek(128)
            stream.write(struct.pack("<i", len(record)) + record + struct.pack("<i", len(record)))
        if self.writer >= self.size:
            self._complete(self.chunk(0))

    def write(self, length: int) -> None:
        """Append random bytes to the log; a chunk that is full gets its footer, and the next one is begun."""
        while length:
            number, offset = divmod(self.writer, self.size)
            part = min(length, self.size - offset)
            path = self.chunk(number)
            with path.open("r+b") as stream:
                stream.seek(128 + offset)
                stream.write(os.urandom(part))
            if offset + part == self.size:
                self._complete(path)
            self.writer += part
            length -= part
            self._set("writer.chk", self.writer)
            self._set("chaser.chk", self.writer)
            if offset + part == self.size:
                path.chmod(0o444)
                self._begin()

    def scavenge(self, number: int) -> None:
        """Replace a complete chunk by a smaller one."""
        old = max(self.path.glob(f"chunk-{number:06}.*"))
        new = old.with_suffix(f".{int(old.suffix[1:]) + 1:06}")
        new.write_bytes(complete(header(number, number, self.size) + os.urandom(self.size // 2)))
        old.unlink()

    def add_table(self, name: str = TABLE) -> None:
        (self.path / "index" / name).write_bytes(sign(os.urandom(484)))
        lines = f"\n4\n1/1\n1000\n0,0,{name}\n"
        (self.path / "index/indexmap").write_text(sign(lines.encode())[-16:].hex().upper() + lines)

    def chunk(self, number: int) -> Path:
        return self.path / f"chunk-{number:06}.000000"

    def _complete(self, path: Path) -> None:
        with writable(path), path.open("r+b") as stream:
            stream.write(complete(stream.read(128 + self.size))[-128:])

    def _begin(self) -> None:
        number = self.writer // self.size
        with self.chunk(number).open("xb") as stream:
            stream.write(header(number, number, self.size))
            stream.truncate(self.size + 256)

    def _set(self, name: str, position: int) -> None:
        (self.path / name).write_bytes(position.to_bytes(8, "little", signed=True))


def back_up(source: Path, backups: Path, time: str, version: str = "3.4.0") -> Backup:
    """A backup of a database that no node has open."""
    store, new = Store(str(backups), "orders"), Backup("orders", "es2/database", version, time)
    store.create()
    fill(store, new, str(source), str(source / "index"), None, lambda: None)
    return new


def make_fault(db: Path, index: Path, name: str, text: str, *, is_difference: bool = False) -> Fault:
    """Make a fault from the stored sentence about a file and that file's present inode."""
    return tie_to_file(db, index, Finding.load(name, text), is_difference=is_difference)
