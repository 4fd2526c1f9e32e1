# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The name of the history that a promotion begins, such as ``promotion-73418@20261218T140500Z``.

It has the position at which the new site goes on, and ends with its time, as the history of a restore does.
"""

from __future__ import annotations

import re
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.log.points import SECOND, format_second, read_time

_NAME = re.compile(r"promotion-(\d{1,18})@\w+")


def read_fork(history: str) -> int | None:
    """Return the position at which a promotion has begun this history; None for any other history."""
    found = _NAME.fullmatch(history)
    return int(found[1]) if found else None


def read_beginning(history: str) -> int:
    """Return when a restore or a promotion has begun this history, in ticks; 0 for the first history of a cluster."""
    return read_time(history.rpartition("@")[2]) or 0


def name_history(fork: int, now: int, former: t.Iterable[str]) -> str:
    """Name a new history. It is later than the ``former`` ones, whatever the clocks of their controllers said."""
    time = max([now, *(read_beginning(history) + SECOND for history in former)])
    return f"promotion-{fork}@{re.sub('[-:]', '', format_second(time))}"


__all__ = ["name_history", "read_beginning", "read_fork"]
