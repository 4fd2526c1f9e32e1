# SPDX-License-Identifier: GPL-3.0-or-later
"""Corrupts the files of a node in the ways that were tried on real servers. Each returns the name of the bad file."""

from __future__ import annotations

import contextlib
import hashlib
import os
import stat
import struct
import typing as t
from pathlib import Path

CLUSTERS = ("26.1.0-healthy", "26.1.0-scavenged")
CHUNK = "chunk-000005.000000"


@contextlib.contextmanager
def writable(path: Path) -> t.Iterator[None]:
    """Let a user other than root change a read-only file, such as a complete chunk, and keep its mode."""
    mode = path.stat().st_mode
    path.chmod(mode | stat.S_IWUSR)
    try:
        yield
    finally:
        path.chmod(mode)


def flip(path: Path, at: int, bit: int = 0) -> str:
    content = bytearray(path.read_bytes())
    content[at] ^= 1 << bit
    with writable(path):
        path.write_bytes(content)
    return path.name


def renew_checksum(path: Path) -> None:
    """Give a corrupt chunk a valid checksum, as a scavenge and replication do."""
    content = path.read_bytes()[:-16]
    with writable(path):
        path.write_bytes(content + hashlib.md5(content, usedforsecurity=False).digest())


def read_position(path: Path) -> int:
    return int(struct.unpack("<q", path.read_bytes())[0])


def point(path: Path, position: int) -> str:
    path.write_bytes(struct.pack("<q", position))
    return path.name


def shift(path: Path, by: int) -> str:
    return point(path, read_position(path) + by)


def shorten(path: Path, size: int = 0) -> str:
    with writable(path):
        os.truncate(path, size)
    return path.name


def remove(path: Path) -> str:
    path.unlink()
    return path.name


def blank(path: Path) -> str:
    path.write_bytes(path.read_bytes()[:16].ljust(path.stat().st_size, b"\0"))
    return path.name


def find_active(db: Path) -> Path:
    return max(db.glob("chunk-*"))


def find_table(db: Path) -> Path:
    return db / "index" / (db / "index/indexmap").read_text().split()[-1].rpartition(",")[2]


def tear(db: Path, length: int = 40) -> str:
    """Zero the last bytes of the log."""
    with find_active(db).open("r+b") as chunk:
        (chunk_size,) = struct.unpack("<2xi", chunk.read(6))
        chunk.seek(128 + read_position(db / "writer.chk") % chunk_size - length)
        chunk.write(bytes(length))
    return find_active(db).name


KINDS: dict[str, t.Callable[[Path], str]] = {
    "chunk-byte": lambda db: flip(db / CHUNK, 5000),
    "chunk-header": lambda db: flip(db / CHUNK, 0),
    "chunk-checksum": lambda db: flip(db / CHUNK, -1),
    "chunk-footer": lambda db: flip(db / CHUNK, -50),
    "chunk-missing": lambda db: remove(db / CHUNK),
    "chunk-empty": lambda db: shorten(db / CHUNK),
    "chunk-halved": lambda db: shorten(db / CHUNK, 65536),
    "active-missing": lambda db: remove(find_active(db)),
    "active-empty": lambda db: shorten(find_active(db)),
    "tail-zeroed": tear,
    "writer-ahead": lambda db: shift(db / "writer.chk", 300) and find_active(db).name,
    "writer-behind": lambda db: shift(db / "writer.chk", -300),
    "writer-empty": lambda db: shorten(db / "writer.chk"),
    "writer-zero": lambda db: point(db / "writer.chk", 0),
    "writer-missing": lambda db: remove(db / "writer.chk"),
    "chaser-empty": lambda db: shorten(db / "chaser.chk"),
    "chaser-ahead": lambda db: shift(db / "chaser.chk", 300),
    "epoch-at-event": lambda db: point(db / "epoch.chk", 5 * 131072),
    "epoch-inside-record": lambda db: shift(db / "epoch.chk", 7),
    "truncate-empty": lambda db: shorten(db / "truncate.chk"),
    "table-byte": lambda db: f"index/{flip(find_table(db), 500)}",
    "table-missing": lambda db: f"index/{remove(find_table(db))}",
    "map-empty": lambda db: f"index/{shorten(db / 'index/indexmap')}",
    "filter-zeroed": lambda db: f"index/{blank(find_table(db).with_suffix('.bloomfilter'))}",
}
