# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a schedule with systemd, and finds the run that a timer leaves out when the clocks go forward over 02:30."""

from __future__ import annotations

import calendar
import re
import typing as t
import zoneinfo
from datetime import datetime, timezone

from ...common.errors import ConfigError
from ...host import programs

if t.TYPE_CHECKING:
    from datetime import tzinfo

DAY_S = 86400
NEVER = "never"
_WEEKDAYS = ("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun")
_NORMALIZED = re.compile(
    r"(?:(?P<weekdays>[A-Za-z,.]+) )?(?P<years>[^ -]+)-(?P<months>[^ ~-]+)(?P<from>[~-])(?P<days>\S+) "
    r"(?P<hours>[^:]+):(?P<minutes>[^:]+):"
)


class Schedule(t.NamedTuple):
    """What systemd makes of a schedule. ``next_run``: in the time zone of the machine, or NEVER."""

    normalized: str
    next_run: str


def read_schedule(schedule: str, where: str = "") -> Schedule:
    """Let systemd parse a schedule; raise ConfigError if it is invalid. ``where``: the variable that has it."""
    code, output, errors = programs.run(["systemd-analyze", "calendar", schedule])
    if code:
        reason = errors.strip().partition("\n")[0]
        raise ConfigError(
            f"{schedule!r} is not a valid time for systemd: {reason}",
            where=where,
            hint="Nothing was changed. Write a time as in OnCalendar=, such as 02:30 or Sun 04:00",
        )
    fields = dict(line.strip().partition(": ")[::2] for line in output.splitlines())
    return Schedule(fields.get("Normalized form", ""), fields.get("Next elapse", ""))


def find_skipped(schedule: str, now: float) -> float | None:
    """Return when the clocks went forward over a time of ``schedule``, if they did in the last day."""
    times, zone = _split_off_time_zone(schedule)

    def offset(moment: int) -> int:
        """Return by how many seconds the schedule's time zone is ahead of UTC at this moment."""
        shift = datetime.fromtimestamp(moment, timezone.utc).astimezone(zone).utcoffset()
        return int(shift.total_seconds()) if shift else 0

    minute = int(now) // 60 * 60
    before, after = offset(minute - DAY_S), offset(minute)
    if after <= before:
        return None
    change = next(moment for moment in range(minute - DAY_S, minute + 1, 60) if offset(moment) == after)
    # Before 244, as on RHEL 8, systemd-analyze cannot be asked about the past. UTC has the times that are missing here.
    normalized = read_schedule(times).normalized
    missing = (datetime.fromtimestamp(moment, timezone.utc) for moment in range(change + before, change + after, 60))
    return change if any(includes_minute(normalized, moment) for moment in missing) else None


def is_due_between(normalized: str, start: float, end: float) -> bool:
    """Tell whether a schedule in normalized form has a time after the minute of ``start``, and before ``end``."""
    times, zone = _split_off_time_zone(normalized)
    any_minute = re.sub(":[^:]+:", ":*:", times)
    moment = int(max(start, end - 366 * DAY_S)) // 60 * 60 + 60
    while moment < end:
        local = datetime.fromtimestamp(moment, zone)
        if includes_minute(times, local):
            return True
        moment += 60 if includes_minute(any_minute, local) else 60 * (60 - local.minute)
    return False


def includes_minute(normalized: str, moment: datetime) -> bool:
    """Tell whether a schedule in systemd's normalized form has a time in this minute, by the clock on the wall."""
    found = _NORMALIZED.match(normalized)
    if not found:
        return False
    weekdays = re.sub("[A-Za-z]+", lambda name: str(_WEEKDAYS.index(name[0])), found["weekdays"] or "*")
    last_day = calendar.monthrange(moment.year, moment.month)[1] if found["from"] == "~" else 0
    return (
        _field_includes(weekdays, moment.weekday())
        and _field_includes(found["years"], moment.year)
        and _field_includes(found["months"], moment.month)
        and _field_includes(found["days"], moment.day, last_day)
        and _field_includes(found["hours"], moment.hour)
        and _field_includes(found["minutes"], moment.minute)
    )


def _field_includes(field: str, value: int, last_day: int = 0) -> bool:
    """Match a field such as ``*`` or ``01..07,10/5``. With ``last_day``, its numbers count back from that day."""
    if field == "*":
        return True
    for item in field.split(","):
        span, _slash, step = item.partition("/")
        ends = sorted(last_day + 1 - int(end) if last_day else int(end) for end in span.split(".."))
        last = value if step and len(ends) == 1 else ends[-1]
        if value in range(ends[0], last + 1, int(step or 1)):
            return True
    return False


def _split_off_time_zone(schedule: str) -> tuple[str, tzinfo | None]:
    """Return the schedule without its time zone, and that zone; None for the zone of the machine."""
    times, _blank, last = schedule.strip().rpartition(" ")
    try:
        return times, timezone.utc if last == "UTC" else zoneinfo.ZoneInfo(last)
    except (KeyError, ValueError, OSError):  # the last word is no time zone
        return schedule, None
