# SPDX-License-Identifier: GPL-3.0-or-later
"""The two forms in which files and results state a time, both in UTC and to the second."""

from __future__ import annotations

import time
from datetime import datetime, timezone

_ISO = "%Y-%m-%dT%H:%M:%SZ"
_STAMP = "%Y%m%dT%H%M%SZ"


def format_iso(moment: float | None = None) -> str:
    """Format a Unix time, or the present, as in 2026-12-18T20:15:01Z."""
    return time.strftime(_ISO, time.gmtime(moment))


def parse_iso(text: str) -> datetime:
    return datetime.strptime(text, _ISO).replace(tzinfo=timezone.utc)


def format_stamp(moment: float | None = None) -> str:
    """Format a Unix time, or the present, as the names of backups and restores have it: 20261218T201501Z."""
    return time.strftime(_STAMP, time.gmtime(moment))


def parse_stamp(text: str) -> datetime:
    return datetime.strptime(text, _STAMP).replace(tzinfo=timezone.utc)
