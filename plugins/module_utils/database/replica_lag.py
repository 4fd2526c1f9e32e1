# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads in the log of a voter since when a read-only replica lacks its writes."""

from __future__ import annotations

import time
import typing as t
from pathlib import Path

from ..common.errors import FormatError
from .lineage import Lineage
from .log.points import SECOND, UNIX_EPOCH
from .log.reader import Log


class LogEnd(t.TypedDict):
    """Where the log of a replica ends, as its gossip says."""

    epoch_id: str
    writer_checkpoint: int


def date_replicas(directory: str | Path, ends: t.Mapping[str, LogEnd]) -> dict[str, float]:
    """Map each replica to the Unix time before which it has all events of this log.

    A replica is left out if that is unknown: the log is encrypted or unreadable, or does not have the replica's epoch.
    """
    now, times = time.time(), {}
    try:
        log = Log(Path(directory))
        for name, end in ends.items():
            shared = _find_replicated_end(log, end)
            if shared is not None:
                lacking = next(log.read_events(shared), None)
                times[name] = (lacking.time - UNIX_EPOCH) / SECOND if lacking else now
    except (FormatError, OSError):
        return {}  # the caller reports the figure as unknown
    return times


def _find_replicated_end(log: Log, end: LogEnd) -> int | None:
    """Return up to where a replica has this log; None if that is not known, or is in the archived part of the log."""
    own = Lineage.of_log(log)
    # Gossip names only the last epoch of the replica, whose position this log knows if it has that epoch.
    last_epoch = tuple(epoch for epoch in own.epochs if epoch.id == end["epoch_id"])
    common = own.common_end(Lineage(max(0, end["writer_checkpoint"]), last_epoch))
    return common.position if common.is_known and common.position >= log.start else None
