# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of an index with one table of a given format."""

from __future__ import annotations

import hashlib
import uuid
from pathlib import Path


def make_index(table_format: int, entries: int = 1, *, number: int = 1) -> dict[str, bytes]:
    """Return the content of each file. ``number`` decides the name of the table."""
    name = str(uuid.UUID(int=number))
    table = bytes([1, table_format]).ljust(128, b"\0") + bytes(entries * {1: 16, 2: 20}.get(table_format, 24))
    rest = f"\n1\n0/0\n0,0,{name}\n".encode()
    return {"indexmap": _digest(rest).hex().upper().encode() + rest, name: table + _digest(table)}


def write_files(directory: Path, files: dict[str, bytes]) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    for name, content in files.items():
        (directory / name).write_bytes(content)


def read_files(directory: Path) -> dict[str, bytes]:
    """Read the files directly in a directory."""
    return {path.name: path.read_bytes() for path in directory.glob("*") if path.is_file()}


def _digest(content: bytes) -> bytes:
    return hashlib.md5(content, usedforsecurity=False).digest()
