# SPDX-License-Identifier: GPL-3.0-or-later
"""Estimates the disk space, the traffic and the outage of a migration."""

from __future__ import annotations

import statistics
import typing as t

from ...common import server_traits
from ...common.meter import format_duration
from ...common.space import format_byte_size
from ...config.settings import build_settings
from ..backup.node_copy import RESERVE_BYTES

if t.TYPE_CHECKING:
    from ..backup.trial_start import Software
    from .listing import Listing

_LOG_BYTES_PER_INDEX_BYTE = 5  # of the secondary indexes, measured on 26.0.3 with small events
# From tests/bench/migrate.py. The tasks of the outage take as long as so many calls to a host. The rest is spent
# waiting for the services and the election, which a faster host does not shorten.
_CALLS, _WAITS_S = 8, 1.5
_INDEXED_BYTES_PER_S = 10 * 1024 * 1024
_LEAST_COPIED_BYTES_PER_S = 1024 * 1024  # the rate of a small copy is mostly that of its connection's setup
_SLOW_MBIT_PER_S, _NOTABLE_S = 20, 60


class Timing(t.NamedTuple):
    """How long the server of a new host took to open its copy, and how long the call to that host took besides."""

    start_s: float
    call_s: float


def estimate_space(log: Listing, software: Software) -> int:
    """Return the bytes that a new node needs for this log, and for the secondary indexes that it builds later."""
    needed = log.stored_bytes + log.chunks[-1].size + RESERVE_BYTES  # a trial node gets its own active chunk
    if server_traits.traits(software.version).secondary_indexes:
        settings = build_settings(software.version, software.options, software.environment)
        if settings.is_on("SecondaryIndexing.Enabled", default=True):
            needed += log.stored_bytes // _LOG_BYTES_PER_INDEX_BYTE
    return needed


def describe_traffic(log: Listing, copied_ends: t.Sequence[int]) -> list[str]:
    """Say how much passes through the controller, if the new nodes have the log up to these positions."""
    total = 0
    for end in copied_ends:
        for chunk in log.chunks:
            if end <= chunk.start:
                total += chunk.stored_bytes
            elif end < chunk.end:
                total += min(chunk.stored_bytes, max(0, min(log.end, chunk.end) - end))
    line = (
        f"About {format_byte_size(total)} will pass through this controller, because it sends the log to each new "
        "host. For a large log, use a controller in the same network as the hosts."
    )
    if (slow_s := total * 8 / (_SLOW_MBIT_PER_S * 10**6)) >= _NOTABLE_S:
        line += f" At {_SLOW_MBIT_PER_S} Mbit/s, this copy takes {format_duration(slow_s)}."
    return [line] if total else []


def estimate_start(timings: t.Iterable[Timing]) -> float:
    """Return the seconds until a majority of the new nodes have opened their copies, and can elect a leader."""
    return statistics.median_high(timing.start_s for timing in timings)


def estimate_outage(timings: t.Sequence[Timing], left_bytes: int, copied_bytes_per_s: float) -> float:
    """Return the seconds without writes, if the switch still has to copy and index ``left_bytes``."""
    tasks_s = _WAITS_S + _CALLS * statistics.mean(timing.call_s for timing in timings)
    copy_s = left_bytes / max(copied_bytes_per_s, _LEAST_COPIED_BYTES_PER_S)
    return tasks_s + copy_s + left_bytes / _INDEXED_BYTES_PER_S + estimate_start(timings)
