# SPDX-License-Identifier: GPL-3.0-or-later
"""The one grammar of durations, and the one of sizes. ``database/log/points.py`` has that of times."""

from __future__ import annotations

import re
from fractions import Fraction

_SECONDS = {
    **dict.fromkeys(("s", "sec", "secs", "second", "seconds"), 1),
    **dict.fromkeys(("m", "min", "mins", "minute", "minutes"), 60),
    **dict.fromkeys(("h", "hr", "hrs", "hour", "hours"), 3600),
    **dict.fromkeys(("d", "day", "days"), 86400),
    **dict.fromkeys(("w", "week", "weeks"), 7 * 86400),
}
_BYTES = {"b": 1, "k": 1024, "m": 1024**2, "g": 1024**3, "t": 1024**4}
_NUMBER = r"[0-9]{1,20}(?:\.[0-9]{1,20})?"
_TERM = re.compile(rf"({_NUMBER}) *([A-Za-z]+) *")
_SIZE = re.compile(rf"({_NUMBER}) *(b|[kmgt]i?b?)?(?:/s)?", re.ASCII | re.IGNORECASE)
_BITS = re.compile(r"[KMGT]i?b")


def read_duration(value: object, unit: str = "s") -> int | float | None:
    """Return a duration such as 10, "10 s" or "1h 30min" as a number of ``unit``; None for any other value.

    A number alone is in ``unit`` already. A whole result is an int. M is refused, because systemd reads it as months.
    """
    text = str(value).strip()
    if re.fullmatch(_NUMBER, text):
        return _simplify(Fraction(text))
    if not re.fullmatch(f"(?:{_TERM.pattern})+", text):
        return None
    seconds = Fraction()
    for number, name in _TERM.findall(text):
        if name == "M" or name.lower() not in _SECONDS:
            return None
        seconds += Fraction(number) * _SECONDS[name.lower()]
    return _simplify(seconds / _SECONDS[unit])


def read_size(value: object, unit: str = "B") -> int | float | None:
    """Return a size or rate such as "512k" or "50 MiB/s" as a number of ``unit``; None for any other value.

    A number alone is in ``unit`` already. A whole result is an int. Every prefix is a power of 1024, as in rclone.
    Mb is refused, because it usually means megabits.
    """
    found = _SIZE.fullmatch(str(value).strip())
    if not found or _BITS.search(found[0]):
        return None
    given = found[2] or unit
    return _simplify(Fraction(found[1]) * _BYTES[given[0].lower()] / _BYTES[unit[0].lower()])


def is_off(value: object) -> bool:
    """Tell whether a value turns an interval, a schedule or a limit off. An INI inventory and -e give only text."""
    return not value or str(value).strip().lower() in ("false", "no", "off", "0")


def _simplify(number: Fraction) -> float:
    return int(number) if number.denominator == 1 else float(number)
