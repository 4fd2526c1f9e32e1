# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds where an old log leaves the copy of the switch, and counts its later events. It only reads, also on Windows."""

from __future__ import annotations

import typing as t

from ...common import meter
from ...common.dry_runs import read_only
from ...common.errors import FormatError
from ...database import emptiness
from ...database.identity import HEADER_BYTES
from ...database.log import records
from .listing import Files, Listing, Part, read_listing

LONGEST_BYTES = 1024**3  # if more has been written, the count is unknown
_BLOCK_BYTES, _EPOCH_BYTES = 4 * 1024 * 1024, 4096


class Fork(t.NamedTuple):
    """The ``position`` at which the old log ended at the switch, and its last ``epochs``: their IDs by position."""

    position: int
    epochs: t.Mapping[int, str]


@read_only
def count(files: Files, fork: Fork) -> int | None:
    """Return how many events of clients this log has that the copy lacks; None if that cannot be told."""
    try:
        log = read_listing(files)
        start = _find_own_start(files, log, fork)
        if log.end - start > LONGEST_BYTES:
            return None
        with meter.step("counting the later events", log.end - start, read_only=True):
            return sum(map(_is_of_client, _walk(files, log, start, _BLOCK_BYTES)))
    except (FormatError, OSError):
        return None


@read_only
def find_shared_end(files: Files, fork: Fork) -> int | None:
    """Return how far this log has the epochs of the copy; None if that cannot be told."""
    try:
        epoch, end = _find_shared_epoch(files, read_listing(files), fork)
    except (FormatError, OSError):
        return None
    return min(end, fork.position, *(position for position in fork.epochs if position > epoch))


def _is_of_client(record: records.Record) -> bool:
    return bool(record.flags & (records.DATA | records.DELETES)) and emptiness.is_of_client(record)


def _find_own_start(files: Files, log: Listing, fork: Fork) -> int:
    """Return where the log leaves the copy. That is before the fork if the host was reset to an earlier snapshot.

    Example: the copy ends at 900, and has epochs at 0 and 500.

    - The old cluster has written on to 1200. It has the copy's last epoch, so its own records begin at 900.
    - It was reset to a snapshot that ends at 700, and has begun a new epoch there. Its own records begin at 700.
    - The snapshot ends at 300. Only the epoch at 0 is shared, and the log leaves the copy with its new epoch at 300.
    """
    epoch, end = _find_shared_epoch(files, log, fork)
    return min(end, fork.position) if epoch == max(fork.epochs) else end


def _find_shared_epoch(files: Files, log: Listing, fork: Fork) -> tuple[int, int]:
    """Return where the last epoch that the copy has too begins and ends in this log."""
    start, position = log.end, log.epoch
    while 0 <= position < start:
        record = None
        if not any(chunk.is_scavenged and chunk.start <= position < chunk.end for chunk in log.chunks):
            record = next(_walk(files, log, position, _EPOCH_BYTES), None)
        epoch = records.parse_epoch(record) if record else None  # a scavenge moves it, and leaves only its position
        if position in fork.epochs and (epoch is None or epoch.id == fork.epochs[position]):
            return position, start
        if epoch is None:
            break
        start, position = position, epoch.previous
    raise FormatError("the log has no epoch in common with the copy")


def _walk(files: Files, log: Listing, start: int, block_bytes: int) -> t.Iterator[records.Record]:
    """Yield the records from a position on. Raise FormatError where a scavenge has moved them."""
    for chunk in log.chunks:
        if chunk.end <= start:
            continue
        if chunk.is_scavenged:
            raise FormatError(f"{chunk.name} has been scavenged")
        block = b""
        for offset in range(max(0, start - chunk.start), chunk.used, block_bytes):
            block += files.read(Part(chunk.name, HEADER_BYTES + offset, min(block_bytes, chunk.used - offset)))
            meter.advance(min(block_bytes, chunk.used - offset))
            at = 0
            while len(block) - at >= records.FRAME_BYTES:
                length = records.read_length(block, at)
                if at + length > len(block):
                    break
                yield records.parse_record(block, at, length)
                at += length
            block = block[at:]
        if block:
            raise FormatError(f"{chunk.name} ends inside a record")
