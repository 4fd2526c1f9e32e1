# SPDX-License-Identifier: GPL-3.0-or-later
"""Waiting for a condition, on the monotonic clock."""

from __future__ import annotations

import time
import typing as t
from dataclasses import dataclass

T = t.TypeVar("T")

FIRST_PAUSE_S = 0.02
LONGEST_PAUSE_S = 0.1
LEAST_REST = 3  # pauses for each second of the processor that an observation takes: the machine runs nodes


@dataclass(frozen=True)
class Waited(t.Generic[T]):
    """The result of a wait. ``ok``: the condition held; ``last``: the last observation; ``elapsed_s``: its seconds."""

    ok: bool
    last: T
    elapsed_s: float


def wait_until(
    observe: t.Callable[[], T],
    holds: t.Callable[[T], bool],
    *,
    timeout_s: float,
    settle_s: float = 0.0,
    longest_pause_s: float = LONGEST_PAUSE_S,
) -> Waited[T]:
    """Observe until ``holds`` has been true for ``settle_s`` without a break, or ``timeout_s`` is over.

    Pauses grow from 20 ms to 100 ms, so a fast condition is seen fast and a slow one costs little. An observation that
    keeps the processor busy is followed by a longer pause. The last pause ends with the settle time.
    ``longest_pause_s``: for what can take hours.
    At least one observation is made. Exceptions of ``observe`` pass through.
    """
    start = time.monotonic()
    pause = FIRST_PAUSE_S
    held_since: float | None = None
    while True:
        worked = -time.process_time()
        last = observe()
        worked += time.process_time()
        now = time.monotonic()
        if not holds(last):
            held_since = None
        else:
            held_since = now if held_since is None else held_since
            if now - held_since >= settle_s:
                return Waited(True, last, now - start)
        if now - start >= timeout_s:
            return Waited(False, last, now - start)
        rest = max(pause, LEAST_REST * worked)
        settled_in_s = rest if held_since is None else held_since + settle_s - now
        time.sleep(min(rest, settled_in_s, max(0.0, timeout_s - (now - start))))
        pause = min(pause * 1.5, longest_pause_s)
