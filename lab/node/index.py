# SPDX-License-Identifier: GPL-3.0-or-later
"""The directory of the index. The stand-in writes no index, but treats the directory as the server does."""

from __future__ import annotations

import shutil
import struct
import time
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.server_traits import traits

MAP = "indexmap"
FIRST_FORMAT_ERROR = "The Stream Existence Filter is not supported with V1 index files"


def find_directory(db: str, index: str | None) -> Path:
    """Return the directory for the options Db and Index."""
    return Path(index) if index else Path(db, "index")


def clean(directory: Path) -> None:
    """Delete each file that the map does not name, whatever it is; subdirectories stay.

    Measured on 3.4.0, 4.1.4 and 26.1.0: with Index as the directory of Db, a node deletes its own log, and runs on.
    """
    if not directory.is_dir():
        return
    named = (directory / MAP).read_text("utf-8", "replace") if (directory / MAP).is_file() else ""
    kept = {MAP, f"{MAP}.backup"}
    for line in named.splitlines():
        table = line.rpartition(",")[2]
        kept |= {table, f"{table}.bloomfilter"}
    for path in directory.iterdir():
        if path.name not in kept and not path.is_dir():
            path.unlink()


def is_fatal(directory: Path, version: str) -> bool:
    """Tell whether this version exits because of a table of format 1."""
    if not traits(version).exits_on_first_index_format or not (directory / MAP).is_file():
        return False
    lines = (directory / MAP).read_text("utf-8", "replace").split()
    tables = [directory / line.rpartition(",")[2] for line in lines if "," in line]
    return any(table.is_file() and table.read_bytes()[1:2] == b"\1" for table in tables)


class Stored(t.NamedTuple):
    """The log position up to which the tables go, and the positions of the events that they have."""

    reach: int = -1
    positions: frozenset[int] = frozenset()

    def hides(self, position: int) -> bool:
        """Tell whether a read of its stream misses the event at a position. A server indexes later ones itself."""
        return position <= self.reach and position not in self.positions


def load(directory: Path) -> Stored:
    """Read tables of version 4. As measured on 26.0.3, a node copies an index that it rejects, and starts anyway."""
    if not (directory / MAP).is_file():
        return Stored()
    lines, positions = (directory / MAP).read_text("utf-8", "replace").split(), set[int]()
    try:
        for line in lines[4:]:
            table = (directory / line.rpartition(",")[2]).read_bytes()
            if table[1] != 4:
                raise ValueError("unknown version")
            end = len(table) - 144 - 24 * int.from_bytes(table[-142:-138], "little")
            positions.update(position for (position,) in struct.iter_unpack("<16xq", table[128:end]))
        return Stored(int(lines[2].partition("/")[2]), frozenset(positions))
    except (OSError, ValueError, IndexError, struct.error):
        shutil.copytree(directory, directory.with_name(time.strftime("index-backup-%Y-%m-%d_%H-%M-%S.000")))
        return Stored()
