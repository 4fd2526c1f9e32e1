# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Finds the run of a timer that systemd leaves out when the clocks go forward: there is no 02:30 in that night."""

from __future__ import annotations

import calendar
import re
import time
import typing as t
import zoneinfo
from datetime import datetime, timezone

from ansible_collections.eventstore.cluster.plugins.module_utils.host import programs

if t.TYPE_CHECKING:
    from datetime import tzinfo

DAY_S = 86400


def find_skipped(schedule: str, now: float) -> float | None:
    """Return when the clocks went forward over a time of ``schedule``, if they did in the last day."""
    times, zone = _split(schedule)

    def offset(moment: int) -> int:
        shift = datetime.fromtimestamp(moment, timezone.utc).astimezone(zone).utcoffset()
        return int(shift.total_seconds()) if shift else 0

    minute = int(now) // 60 * 60
    before, after = offset(minute - DAY_S), offset(minute)
    if after <= before:
        return None
    change = next(moment for moment in range(minute - DAY_S, minute + 1, 60) if offset(moment) == after)
    # UTC has all times of the day, so systemd is asked about the missing ones as if they were in UTC.
    base = f"--base-time=@{change + before - 1}"
    answer = programs.said("env", "TZ=UTC", "systemd-analyze", "calendar", base, times)
    elapse = re.search(r"Next elapse: \w+ (\S+ \S+) UTC", answer)
    if elapse and calendar.timegm(time.strptime(elapse[1], "%Y-%m-%d %H:%M:%S")) < change + after:
        return change
    return None


def _split(schedule: str) -> tuple[str, tzinfo | None]:
    """Return the schedule without its time zone, and that zone; None for the zone of the machine."""
    times, _blank, last = schedule.strip().rpartition(" ")
    try:
        return times, timezone.utc if last == "UTC" else zoneinfo.ZoneInfo(last)
    except (KeyError, ValueError, OSError):
        return schedule, None


__all__ = ["find_skipped"]
