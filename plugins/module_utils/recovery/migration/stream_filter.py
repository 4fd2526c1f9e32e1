# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Decides whether the node that builds the index should run until it has saved its stream existence filter.

From 21.10 on, a node completes that filter before it can be elected: from its whole index if the filter has no
checkpoint, and otherwise from the log after the checkpoint. It saves the filter 30 s after a change, slowly, and never
at its exit (StreamExistenceFilter.cs). On 26.0.3, the first checkpoint appeared after 72 s.
"""

from __future__ import annotations

import contextlib
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common import meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.database import checkpoints, contents, index_tables
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.structure import STREAM_FILTER

# For as many streams, 26.0.3 builds the filter in 2.8 s, which is only 1 s more than it needs to load a saved one.
LARGE_INDEX_ENTRIES = 500_000
UNSAVED_LOG_BYTES = 32 * 1024 * 1024  # a node reads as much in about 2 s, even with small events
SAVING_S = 240.0  # two rounds, because one may have begun before the filter was complete


def is_worth_saving(index: Path, end: int) -> bool:
    """Tell whether the next start with this index, and a log that ends at ``end``, would spend long on the filter."""
    saved = _read_checkpoint(index)
    if saved is None:
        return False
    if saved >= 0:
        return end - saved > UNSAVED_LOG_BYTES
    return _measure_tables(index) >= LARGE_INDEX_ENTRIES * max(index_tables.ENTRY_BYTES.values())


def await_saving(index: Path, end: int) -> None:
    """Wait until the running node has saved the filter. If it never does, the expected outage is that much longer."""
    with meter.step("waiting for the node to save its stream existence filter"):
        wait_until(lambda: not is_worth_saving(index, end), bool, timeout_s=SAVING_S, longest_pause_s=1.0)


def _read_checkpoint(index: Path) -> int | None:
    """Return the position up to which the filter is saved, or -1. Return None if the node has no filter."""
    path = (index / STREAM_FILTER).with_suffix(".chk")
    try:
        return checkpoints.read_checkpoint(path.parent, path.name) if path.exists() else None
    except FormatError:  # a node was killed while it created the file
        return -1


def _measure_tables(index: Path) -> int:
    """Return the bytes of all tables. The map is not read, because a running node replaces it at each merge."""
    size = 0
    for path in index.iterdir():
        if contents.find_table_names(path.name) == [path.name]:
            with contextlib.suppress(FileNotFoundError):  # it has just been merged into a table that is counted
                size += path.stat().st_size
    return size
