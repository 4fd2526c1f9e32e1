# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads truncate.chk: whether a node is about to truncate its log, or would delete all of it.

The server pads a short file with zeros, and truncates the log to that position (measured on 3.4.0 to 26.1.0).
"""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

from ..common.errors import EventStoreError
from .checkpoints import CHECKPOINT_BYTES, TRUNCATE, read_checkpoint
from .chunk_files import CHUNK
from .findings import Finding, Kind

INCOMPLETE = Finding(TRUNCATE, Kind.EMPTY_TRUNCATE).text


def is_incomplete(db: str) -> bool:
    """Tell whether a directory has a log and a truncate.chk of under 8 bytes, with which a node deletes that log."""
    path = os.path.join(db, TRUNCATE)
    return (
        os.path.isfile(path) and os.path.getsize(path) < CHECKPOINT_BYTES and any(map(CHUNK.fullmatch, os.listdir(db)))
    )


def read_pending(db: str) -> int | None:
    """Return the position to which a node truncates its log at its next start; None if there is none to read."""
    with contextlib.suppress(OSError, EventStoreError):
        position = read_checkpoint(Path(db), TRUNCATE)
        return position if position is not None and position >= 0 else None
    return None
