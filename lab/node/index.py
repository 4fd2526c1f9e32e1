# SPDX-License-Identifier: GPL-3.0-or-later
"""The directory of the index. The stand-in keeps no index, but treats the directory as the server does."""

from __future__ import annotations

from pathlib import Path

MAP = "indexmap"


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


__all__ = ["clean", "find_directory"]
