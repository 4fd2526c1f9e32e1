# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Detects a truncate.chk with which a node would delete its log.

The server pads a short file with zeros, and truncates the log to that position (measured on 3.4.0 to 26.1.0).
"""

from __future__ import annotations

import os

from ansible_collections.eventstore.cluster.plugins.module_utils.database.checkpoints import CHECKPOINT_BYTES
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import CHUNK, TRUNCATE
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Finding, Kind

INCOMPLETE = Finding(TRUNCATE, Kind.EMPTY_TRUNCATE).text


def is_incomplete(db: str) -> bool:
    """Tell whether a directory has a log and a truncate.chk of under 8 bytes, with which a node deletes that log."""
    path = os.path.join(db, TRUNCATE)
    return (
        os.path.isfile(path) and os.path.getsize(path) < CHECKPOINT_BYTES and any(map(CHUNK.fullmatch, os.listdir(db)))
    )
