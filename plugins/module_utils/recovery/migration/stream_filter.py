# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Prepares the stream existence filter of a copy before the outage, and makes sure that it lacks no stream.

From 21.10 on, a node completes that filter before it can be elected: from its whole index if the filter has no
checkpoint, and otherwise from the log after the checkpoint. It saves the filter 30 s after a change, slowly, and never
at its exit (StreamExistenceFilter.cs). On 26.0.3, the first checkpoint appeared after 72 s.

A stream that the filter lacks counts as absent. The index has only committed events, and from the log the node takes
only the streams of prepare records (LogV2StreamExistenceFilterInitializer.cs). So it would miss an explicit transaction
whose prepares are before the checkpoint, and whose commit has arrived with a later part of the copy.

The rule is therefore that a saved filter has every stream with an event that was committed before its checkpoint.
``make_safe`` keeps that true across each start, and ``vouch`` notes the checkpoint up to which it is known to be.
"""

from __future__ import annotations

import contextlib
from pathlib import Path

from ...common import meter
from ...common.errors import FormatError
from ...common.wait import wait_until
from ...database import checkpoints, data_directory, gate, index_tables
from ...database.integrity.structure import STREAM_FILTER
from ...database.log.reader import Log
from ...database.log.records import COMMIT, COMMITTED, PREPARE
from ...host.files import atomic, state_files

# For as many streams, 26.0.3 builds the filter in 2.8 s, which is only 1 s more than it needs to load a saved one.
LARGE_INDEX_ENTRIES = 500_000
UNSAVED_LOG_BYTES = 32 * 1024 * 1024  # a node reads as much in about 2 s, even with small events
SAVING_S = 240.0  # two rounds, because one may have begun before the filter was complete
VOUCHED = f"{data_directory.INCOMING}/stream-filter.chk"  # in the data directory, until the copy is final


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


def make_safe(db: Path, index: Path) -> bool:
    """Make the next start with this log complete the filter, or else remove the filter. Tell whether it was removed."""
    saved = _read_checkpoint(index)
    if saved is None or saved < 0:  # the node builds it from the index
        return False
    try:
        start = _find_start(Log(db), saved) if checkpoints.read_checkpoint(db, VOUCHED) == saved else None
    except FormatError:
        start = None
    if start is None:
        remove(index)
    elif start < saved:
        _write_position(_locate_checkpoint(index), start, db)
        vouch(db, index)
    return start is None


def vouch(db: Path, index: Path) -> None:
    """Note the checkpoint that a node has saved after ``make_safe``. A filter with any other one is not trusted."""
    saved = _read_checkpoint(index)
    if saved is not None and saved >= 0:
        (db / VOUCHED).parent.mkdir(0o700, exist_ok=True)
        _write_position(db / VOUCHED, saved, db)


def remove(index: Path) -> None:
    """Remove the filter. Its checkpoint goes first, because with that a node would take an empty filter for full."""
    path = _locate_checkpoint(index)
    if path.exists():
        gate.remove_file(path)
        atomic.sync(path.parent)
        gate.remove_scratch(path.parent)


def _find_start(log: Log, saved: int) -> int | None:
    """Return from where a node must read to see a prepare of every later commit; None if the log ends earlier."""
    if saved > log.end:
        return None
    start, seen = saved, set()
    with meter.step("checking the stream existence filter", log.end - saved):
        for record in log.walk(saved):
            meter.advance(record.length)
            if record.kind == PREPARE and not record.flags & COMMITTED:
                seen.add(record.transaction)
            elif record.kind == COMMIT and record.transaction not in seen:
                start = min(start, record.transaction)
    return start


def _write_position(path: Path, position: int, db: Path) -> None:
    state_files.write(path, checkpoints.encode(position), mode=0o640, like=db, removes_leftovers=True)


def _locate_checkpoint(index: Path) -> Path:
    return (index / STREAM_FILTER).with_suffix(".chk")


def _read_checkpoint(index: Path) -> int | None:
    """Return the position up to which the filter is saved, or -1. Return None if the node has no filter."""
    path = _locate_checkpoint(index)
    try:
        return checkpoints.read_checkpoint(path.parent, path.name) if path.exists() else None
    except FormatError:  # a node was killed while it created the file
        return -1


def _measure_tables(index: Path) -> int:
    """Return the bytes of all tables. The map is not read, because a running node replaces it at each merge."""
    size = 0
    for path in index.iterdir():
        if data_directory.find_table_names(path.name) == [path.name]:
            with contextlib.suppress(FileNotFoundError):  # it has just been merged into a table that is counted
                size += path.stat().st_size
    return size
