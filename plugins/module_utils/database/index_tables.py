# SPDX-License-Identifier: GPL-3.0-or-later
"""How large the tables of an index are, and how long a node takes to build them."""

from __future__ import annotations

ENTRY_BYTES = {1: 16, 2: 20, 3: 24, 4: 24}  # by the version of a table; each entry ends with its log position
MIDPOINTS_VERSION = 4
# 26.1.0 indexed this many cached events in a CPU second. A log of large events is limited by the disk instead.
_INDEXED_RECORDS_PER_S, _READ_BYTES_PER_S = 63_000, 200 * 2**20


def estimate_rebuild_seconds(records: float, log_bytes: int) -> int:
    """Estimate how long a node takes to index a log."""
    return max(1, round(records / _INDEXED_RECORDS_PER_S + log_bytes / _READ_BYTES_PER_S))
