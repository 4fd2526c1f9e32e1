# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTML report of playbook backups: which backups exist, and to which times the cluster can be restored."""

from __future__ import annotations

import time
import typing as t
from dataclasses import dataclass
from datetime import datetime

from ...module_utils.common.errors import Playbook, ProblemFacts
from ...module_utils.common.sentences import group_by_statement
from ...module_utils.database.log.points import SECOND, UNIX_EPOCH
from ...module_utils.deploy.reports.overview import BAD, DOUBTFUL, GOOD, PLAIN
from ...module_utils.recovery.restore.choice.spans import Span, format_spans
from . import backups, page_parts
from .page_parts import BAR, View

_MARK_WIDTH = 8
_TICKS = 5
_RECENT_S = 2 * backups.DAY_S
_RANGE = "range"  # the tone of a span
_KEYS = {_RANGE: "restore_until", GOOD: "verified backup", PLAIN: "not verified", BAD: "failed a check"}
# The fields of backups.Row after the name.
_HEADS = {
    "host": "Host",
    "database": "Database",
    "version": "Version",
    "position": "Position",
    "size": "Size",
    "verified": "Verified (UTC)",
    "sent": "Sent",
}


@dataclass(frozen=True)
class Findings:
    """What the playbook has read. ``away`` and ``spans`` are None if they were not read.

    ``away``: the names of the backups in other storage. ``unread``: the hosts whose backups are unknown.
    ``unread_logs``: the other hosts whose spans are unknown. ``facts``: the ages, as status shows them.
    """

    found: backups.Found
    away: t.Sequence[str] | None = None
    stored: backups.Stored | None = None
    spans: t.Sequence[Span] | None = None
    unread: t.Sequence[str] = ()
    unread_logs: t.Sequence[str] = ()
    facts: t.Sequence[backups.Fact] = ()
    problems: t.Sequence[ProblemFacts] = ()


class _Copy(t.NamedTuple):
    """A backup in one place. ``made``: None if its name has no time."""

    row: backups.Row
    made: int | None
    is_verified: bool
    has_failed: bool
    is_empty: bool


class _Axis(t.NamedTuple):
    """The Unix times at the two ends of the timeline."""

    start: float
    end: float

    def place(self, start: float, end: float, tone: str, label: str) -> View:
        """Return the mark for a time range: wide enough to be seen, and within the axis."""
        left, right = (BAR * max(0, moment - self.start) / (self.end - self.start) for moment in (start, end))
        width = max(_MARK_WIDTH, round(right - left))
        return {"x": min(round(left), BAR - width), "width": width, "tone": tone, "label": label}


def render(cluster: str, findings: Findings, *, asked: datetime) -> str:
    """Return the report."""
    copies = _list_copies(findings)
    content = {
        "name": cluster,
        "banner": _make_banner(findings, copies, asked.timestamp()),
        "facts": findings.facts,
        "problems": page_parts.describe_problems(findings.problems),
        "keys": _KEYS,
        "timeline": _lay_out_timeline(copies, findings.spans or (), asked.timestamp()),
        "restorable": list(_list_restorable(findings.spans)),
        "heads": _HEADS,
        "rows": copies,
        "asked": page_parts.format_moment(asked),
    }
    return page_parts.fill_template("page_backups_html.j2", content)


def _list_copies(findings: Findings) -> list[_Copy]:
    """List all copies of backups, the newest first."""
    copies = []
    for row in backups.list_rows(findings.found, findings.away, findings.stored):
        on_host = findings.found.get(row.host, {}).get("backups", ())
        known: View = next((backup for backup in on_host if backup["name"] == row.name), {})
        copies.append(
            _Copy(
                row,
                backups.parse_name_time(row.name),
                is_verified=bool(known.get("verified")),
                has_failed=bool(known.get("failed") or known.get("corrupt_files")),
                is_empty=bool(known.get("is_empty")),
            )
        )
    return sorted(copies, key=lambda copy: -(copy.made or 0))


def _make_banner(findings: Findings, copies: t.Sequence[_Copy], now: float) -> page_parts.Banner:
    usable = [copy for copy in copies if not (copy.has_failed or copy.is_empty)]
    failed = list(dict.fromkeys(copy.row.name for copy in copies if copy.has_failed))
    has_empty = any(copy.is_empty for copy in copies)
    lines = page_parts.name_failures(findings.problems)
    lines += [f"Failed a check: {', '.join(failed)}."] if failed else []
    if not usable:
        lines += ["A backup from before the first event does not count."] if has_empty else []
        verdict = "No usable backup" if copies else "No backup"
        verdict, tone = f"{verdict} found" if findings.unread else verdict, BAD
    elif lines:
        verdict, tone = "Backups have failures", BAD
    else:
        lines = _list_doubts(findings, usable, now)
        verdict, tone = ("Backups need attention", DOUBTFUL) if lines else ("Backups are current", GOOD)
    return page_parts.Banner(verdict, tone, lines, _describe_usable(usable, now), list(_list_unchecked(findings)))


def _list_doubts(findings: Findings, usable: t.Sequence[_Copy], now: float) -> list[str]:
    """Say what is overdue or unknown. A job's record of a recent backup does not show that the backup still exists."""
    lines = [f"{fact.name}: {fact.value}." for fact in findings.facts if fact.tone == DOUBTFUL]
    if not any(-backups.MINUTE_S <= now - (copy.made or 0) <= _RECENT_S for copy in usable):
        lines.insert(0, f"No usable backup is from the last {_RECENT_S // backups.HOUR_S} hours.")
    return lines


def _describe_usable(usable: t.Sequence[_Copy], now: float) -> str:
    if not usable:
        return ""
    count, newest = len({copy.row.name for copy in usable}), usable[0]
    age = "" if newest.made is None else f", {backups.format_age(now - newest.made)}"
    return f"{count} backup{'s' if count > 1 else ''}; the newest is {newest.row.name}{age}"


def _list_unchecked(findings: Findings) -> t.Iterator[str]:
    if findings.unread:
        yield f"The backups and logs on {', '.join(findings.unread)}"
    if findings.spans is None:
        yield "The times that restore_until accepts"
    elif findings.unread_logs:
        yield f"The times that restore_until accepts from {', '.join(findings.unread_logs)}"
    if findings.away is None and not findings.stored:
        yield "Backups in other storage: set eventstore_backup_list"
    yield "Copies on the controller"
    yield f"Whether the backups are intact now: {Playbook('backup_verify')}"


def _list_restorable(spans: t.Sequence[Span] | None) -> t.Iterator[str]:
    """Yield the exact time ranges, in the words of the terminal, and the commands of a restore."""
    if spans is not None:
        heading, *ranges = format_spans(spans)
        yield from [f"{heading} {text.strip().replace('  ', ', ')}" for text in ranges] or [heading]
    yield f"To restore a time: {Playbook('restore', {'restore_until': 'TIME'})}"
    yield f"To restore a backup: {Playbook('restore', {'backup_name': 'NAME'})}"
    yield "A restore drops all later events. Add `--check` first, to see which."


def _lay_out_timeline(copies: t.Sequence[_Copy], spans: t.Sequence[Span], now: float) -> View | None:
    """Place the spans of each database and the backups of each host on one axis; None if there are neither."""
    made = [copy.made for copy in copies if copy.made is not None]
    starts = [_to_unix_time(span["after"]) for span in spans]
    if not made and not starts:
        return None
    axis = _choose_axis(made, starts, now)
    marks = []
    for span in spans:
        start, end = _to_unix_time(span["after"]), _to_unix_time(span["until"])
        if end >= axis.start:
            mark = axis.place(start, end, _RANGE, format_spans([span])[-1].strip())
            marks.append((f"Any time, database {span['database'][:8]}", mark))
    # A failed backup is drawn last, so that no other hides it.
    for copy in sorted(copies, key=lambda each: (each.has_failed, each.row.host)):
        if copy.made is not None:
            tone = BAD if copy.has_failed else GOOD if copy.is_verified else PLAIN
            marks.append((f"Backups: {copy.row.host}", axis.place(copy.made, copy.made, tone, copy.row.name)))
    return {
        "lanes": [{"name": name, "marks": own} for name, own in group_by_statement(marks).items()],
        "ticks": _format_ticks(axis),
        "is_cut": any(start < axis.start for start in starts),
    }


def _choose_axis(made: t.Sequence[float], span_starts: t.Sequence[float], now: float) -> _Axis:
    """Begin shortly before the oldest backup: a log of years would squeeze the backups of a week into one mark."""
    end, start = max([now, *made]), min([*made, *span_starts])
    if made:
        start = max(start, min(made) - max(backups.DAY_S, (end - min(made)) / 4))
    return _Axis(min(start, end - backups.MINUTE_S), end)


def _format_ticks(axis: _Axis) -> list[str]:
    length = axis.end - axis.start
    form = "%H:%M:%S" if length < backups.HOUR_S else "%b %d %H:%M" if length < 30 * backups.DAY_S else "%Y-%m-%d"
    return [time.strftime(form, time.gmtime(axis.start + length * tick / (_TICKS - 1))) for tick in range(_TICKS)]


def _to_unix_time(ticks: int) -> float:
    return (ticks - UNIX_EPOCH) / SECOND
