# SPDX-License-Identifier: GPL-3.0-or-later
"""The one grammar of all time options: a time, a duration, or a log position. Times are the server's ticks."""

from __future__ import annotations

import re
import time
import typing as t
from datetime import datetime, timedelta

from ...common.errors import ConfigError
from ...common.quantities import read_duration
from ...common.untrusted_input import make_printable

SECOND = 10_000_000  # ticks have 100 ns, and are counted from the year 1 in UTC
LAST_TICK = 3_155_378_975_999_999_999  # of the year 9999
UNIX_EPOCH = 621_355_968_000_000_000
_YEAR_ONE = datetime(1, 1, 1)
_TIME = re.compile(
    r"(\d{4})-?(\d\d)-?(\d\d)[T ](\d\d):?(\d\d)(?::?(\d\d)(?:[.,](\d{1,9}))?)? ?"
    r"(?:Z|UTC|GMT|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)",
    re.ASCII | re.IGNORECASE,
)
_POSITION = re.compile(r"(\d{1,18})|C:(\d{1,18})/P:\d{1,18}", re.ASCII | re.IGNORECASE)
_UNIX_TIME = re.compile(r"@([0-9]{1,11})")
_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_WEEKDAY = re.compile(r"^(?:mon|tue|wed|thu|fri|sat|sun),? ", re.IGNORECASE)
_MONTH, _DAY, _YEAR = f"(?P<month>{'|'.join(_MONTHS)})", r"(?P<day>\d\d?)", r"(?P<year>\d{4})"
_CLOCK = r"(?P<hour>\d\d?):(?P<minute>\d\d?)(?::(?P<second>\d\d?))?(?: (?P<half>am|pm))?"
_ZONE = r"(?P<zone>utc|gmt|[+-][\d:]+)"
# What date prints in the English locales, and with -R. strptime would depend on the locale of this process.
_DATES = (
    f"{_MONTH} {_DAY} {_CLOCK} {_ZONE} {_YEAR}",
    f"{_DAY} {_MONTH} {_CLOCK} {_ZONE} {_YEAR}",
    f"{_DAY} {_MONTH} {_YEAR} {_CLOCK} {_ZONE}",
)
# 20261218 with an optional time of day, or a Unix time from 2011 to 2039 in seconds or milliseconds.
_LIKE_A_TIME = re.compile(r"20[1-3]\d(0[1-9]|1[0-2])[0-3]\d([0-2]\d([0-5]\d){0,2})?|(1[3-9]|2[01])\d{8}(\d{3})?")
_TIME_OF_DAY = re.compile(r"0\d([0-5]\d){1,2}")
_ASIDE = re.compile(r"(?:.*/)?(before-restore-[0-9]{8}T[0-9]{6}Z)/?")
_TIMES = "2026-12-18T14:05:00Z, 2026-12-18T15:05+01:00 or @1797602700"


class Point(t.NamedTuple):
    """A place in a log. ``value``: ticks if ``is_time``, else a position. ``is_like_clock``: typed as in 0824.

    ``aside``: in place of a value, the name of a directory with a log that a restore has set aside. It means its end.
    """

    value: int
    is_time: bool
    is_like_clock: bool = False
    aside: str = ""

    @property
    def looks_like_time(self) -> bool:
        """Whether this is a position that may have been meant as a date or a Unix time. Only the log can tell."""
        return not self.is_time and bool(_LIKE_A_TIME.fullmatch(str(self.value)))

    def __str__(self) -> str:
        """Name the point for a message."""
        if self.aside:
            return f"the end of {self.aside}"
        return format_time(self.value) if self.is_time else f"position {self.value}"


def parse_point(text: str, *, where: str, needs_zone: bool = True) -> Point:
    """Parse a time or a position, or raise ConfigError.

    ``needs_zone``: for options that discard data. They take no time without a zone, and no duration, which would mean
    different times in the dry run, the real run, and the run that finishes an interrupted one. Only they take
    the name of a directory ``before-restore-TIME``.
    """
    text = text.strip()
    if needs_zone and (aside := _ASIDE.fullmatch(text)):
        return Point(0, is_time=False, aside=aside[1])
    is_like_clock = bool(_TIME_OF_DAY.fullmatch(text))
    if (position := _POSITION.fullmatch(text)) and not (is_like_clock and needs_zone):
        return Point(int(position[1] or position[2]), is_time=False, is_like_clock=is_like_clock)
    ticks = _parse_exact_time(text)
    if ticks is None and not needs_zone:
        ticks = _parse_inexact_time(text, time.time())
    if ticks is not None:
        return Point(ticks, is_time=True)
    expected = "a time with a zone" if needs_zone else "a time, a duration such as 90m,"
    hint = _suggest_exact_time(text) or f"Write a time as {_TIMES}, and a position as 73418 or C:73418/P:73418"
    problem = f"expected {expected} or a position in the log, got '{make_printable(text)}'"
    raise ConfigError(problem, where=where, hint=hint)


def parse_exact_time(text: str, *, where: str) -> int:
    """Parse an option that takes no position and must mean the same time in every task, and return ticks."""
    text = text.strip()
    ticks = _parse_exact_time(text)
    if ticks is None:
        hint = _suggest_exact_time(text) or f"Write a time as {_TIMES}"
        raise ConfigError(f"expected a time with a zone, got '{make_printable(text)}'", where=where, hint=hint)
    return ticks


def _suggest_exact_time(text: str) -> str:
    """Say what to write in place of a duration or a time without a zone; empty for any other text."""
    ticks = _parse_inexact_time(text, time.time())
    if ticks is None:
        return ""
    exact = format_time(ticks).replace(".0000000", "")
    if _read_age(text) is None:
        return f"If you mean UTC, write {exact}"
    return f"A duration would change from run to run. Right now it means {exact}"


def parse_time(text: str, *, where: str, now: float | None = None) -> int:
    """Parse an option that takes no position, and return ticks. A time without a zone is in UTC."""
    text = text.strip()
    ticks = _parse_exact_time(text) or _parse_inexact_time(text, time.time() if now is None else now)
    if ticks is None:
        hint = f"Write a duration as 90m, 24h or 2d, and a time as {_TIMES}"
        raise ConfigError(f"'{make_printable(text)}' is neither a time nor a duration", where=where, hint=hint)
    return ticks


def _parse_exact_time(text: str) -> int | None:
    """Return the ticks of a time that means the same anywhere and at any moment; None for any other text."""
    if unix := _UNIX_TIME.fullmatch(text):
        return UNIX_EPOCH + int(unix[1]) * SECOND
    text = _WEEKDAY.sub("", " ".join(text.split()))
    for pattern in _DATES:
        if date := re.fullmatch(pattern, text.lower(), re.ASCII):
            return _read_date(date)
    return read_time(text)


def _read_date(date: re.Match[str]) -> int | None:
    """Return the ticks of a match of one of ``_DATES``; None if there is no such time."""
    day, hour, minute, second = (int(date[name] or 0) for name in ("day", "hour", "minute", "second"))
    if date["half"]:
        if not 1 <= hour <= 12:
            return None
        hour = hour % 12 + (12 if date["half"] == "pm" else 0)
    month = _MONTHS.index(date["month"]) + 1
    return read_time(f"{date['year']}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}{date['zone']}")


def _read_age(text: str) -> float | None:
    """Return the seconds of "90m" or "2 hours ago". The unit is required, as a number may be a date or a position."""
    duration = text.removesuffix(" ago")
    return read_duration(duration) if duration[-1:].isalpha() else None


def _parse_inexact_time(text: str, now: float) -> int | None:
    """Return the ticks of a duration before ``now``, or of a time without a zone, taken as UTC; else None."""
    if (age := _read_age(text)) is not None:
        ticks = UNIX_EPOCH + int(now) * SECOND - round(age * SECOND)
        return ticks if ticks >= 0 else None
    try:
        moment = datetime.fromisoformat(text.replace("Z", "+00:00"))
    except ValueError:
        return read_time(f"{text}Z")
    return read_time(f"{text}Z") or read_time(moment.isoformat() + ("" if moment.tzinfo else "Z"))


def read_time(text: str) -> int | None:
    """Parse a time with a zone, as in RFC 3339 or in the name of a backup, into ticks; None for any other text."""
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
