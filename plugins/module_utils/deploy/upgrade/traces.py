# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what an upgrade must know of a Linux host. It takes only small reads, so preflight does it."""

from __future__ import annotations

import time
import typing as t
from pathlib import Path

from ...common.errors import FormatError
from ...config.state_types import UpgradeTraces
from ...database.data_directory import DataDirectory
from ...database.log.chunks import read_chunk
from .note import SUFFIX


def read_traces(config: str, data: t.Sequence[str]) -> UpgradeTraces:
    """Raise OSError if the note is unreadable. ``config``: of the host's first node. ``data``: of each of them."""
    path = Path(config + SUFFIX)
    note = path.read_text("utf-8", "replace") if path.exists() else ""
    age_s = time.time() - path.stat().st_mtime if note else 0.0
    return UpgradeTraces(note=note, note_age_s=age_s, chunk_sizes=[_read_chunk_size(Path(db)) for db in data])


def _read_chunk_size(directory: Path) -> int:
    """Return the size that the header of the last chunk states; 0 if it cannot be read."""
    try:
        names = DataDirectory(directory).list_newest()
        return read_chunk(directory / names[max(names)]).chunk_size if names else 0
    except (FormatError, OSError):
        return 0
