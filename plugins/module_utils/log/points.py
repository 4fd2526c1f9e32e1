# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Points in a log as an operator types them: a time with a zone, or a position. Times are the server's ticks."""

from __future__ import annotations

import re
import typing as t
from datetime import datetime, timedelta

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.untrusted_input import make_printable

SECOND = 10_000_000  # ticks have 100 ns, and are counted from the year 1 in UTC
LAST_TICK = 3_155_378_975_999_999_999  # of the year 9999
_YEAR_ONE = datetime(1, 1, 1)
_TIME = re.compile(
    r"(\d{4})-?(\d\d)-?(\d\d)[Tt ](\d\d):?(\d\d)(?::?(\d\d)(?:[.,](\d{1,9}))?)? ?"
    r"(?:[Zz]|UTC|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)",
    re.ASCII,
)
_POSITION = re.compile(r"[0-9]{1,18}")


class Point(t.NamedTuple):
    """A place in a log. ``value``: ticks if ``is_time``, else a position."""

    value: int
    is_time: bool

    def __str__(self) -> str:
        return format_time(self.value) if self.is_time else f"position {self.value}"


def parse_point(text: str, *, where: str) -> Point:
    """Read a time or a position; ConfigError for anything else, also for a time without a zone."""
    if _POSITION.fullmatch(text):
        return Point(int(text), is_time=False)
    ticks = read_time(text)
    if ticks is None:
        raise ConfigError(
            f"expected a time with a zone or a position in the log, got '{make_printable(text)}'",
            where=where,
            hint="Write it as 2026-12-18T14:05:00Z, as 2026-12-18T15:05+01:00, or as 73418",
        )
    return Point(ticks, is_time=True)


def read_time(text: str) -> int | None:
    """Return the ticks of a time with a zone, as in RFC 3339 or in the name of a backup; None if it is none."""
    found = _TIME.fullmatch(text)
    if not found:
        return None
    year, month, day, hour, minute, second, fraction, sign, zone_hours, zone_minutes = found.groups("0")
    try:
        moment = datetime(int(year), int(month), int(day), int(hour), int(minute), int(second))
    except ValueError:
        return None
    ahead_s = (int(zone_hours) * 60 + int(zone_minutes)) * (-60 if sign == "-" else 60)
    nanoseconds = int(fraction.ljust(9, "0"))
    ticks = ((moment - _YEAR_ONE) // timedelta(seconds=1) - ahead_s) * SECOND + (nanoseconds + 99) // 100
    return ticks if 0 <= ticks <= LAST_TICK else None


def format_time(ticks: int) -> str:
    """Format a time with all its digits, so that it names one record: ``2026-12-18T14:05:00.1234567Z``."""
    return f"{format_second(ticks)[:-1]}.{ticks % SECOND:07d}Z"


def format_second(ticks: int) -> str:
    """Format the second in which a time lies: ``2026-12-18T14:05:00Z``."""
    return f"{(_YEAR_ONE + timedelta(seconds=min(ticks, LAST_TICK) // SECOND)).isoformat()}Z"


__all__ = ["LAST_TICK", "SECOND", "Point", "format_second", "format_time", "parse_point", "read_time"]
