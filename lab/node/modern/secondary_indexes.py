# SPDX-License-Identifier: GPL-3.0-or-later
"""What a start does with ``kurrent.ddb`` (measured on 26.0.3 and 26.1.0).

Like a build from source, the stand-in makes no such file. One that a test has put there holds the name of a column.
"""

from __future__ import annotations

from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits

FILE, MIGRATED = "kurrent.ddb", b"created_at"
BINDER_ERROR = (
    'DuckDB.NET.Data.DuckDBException (0x80004005): Binder Error: Referenced column "created" not found in FROM clause!'
)


def open_file(db: Path, version: str) -> bool:
    """Migrate the file from 26.1 on. Return False if this version cannot start with it."""
    file = db / FILE
    if not file.is_file() or not server_traits.has(version, "25.1.0"):
        return True
    if not server_traits.has(version, "26.1.0"):
        return file.read_bytes() != MIGRATED
    file.write_bytes(MIGRATED)
    return True
