# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTML report of playbook inspect: the writes over time, with deletions, elections and backups marked."""

from __future__ import annotations

import typing as t

from ...module_utils.common.space import format_byte_size
from ...module_utils.database.log import messages
from ...module_utils.database.log.points import SECOND, format_second, read_time
from .page_parts import View, fill_template

if t.TYPE_CHECKING:
    from ...module_utils.database.log.summary import Summary, TableFacts

WIDTH, HEIGHT = 1000, 100  # of the drawing's viewBox
MARK_WIDTH = 5
_UNITS = ((86400, "day"), (3600, "hour"), (60, "minute"), (1, "second"))


def render(cluster: str, place: str, summary: Summary, backup_times: t.Iterable[str]) -> str:
    """Return the report of the log at ``place``. ``backup_times``: as in the names of backups."""
    first, last = summary["first"], summary["last"]
    content = {
        "name": cluster,
        "place": place,
        "amount": messages.format_amount(summary),
        "size": format_byte_size(summary["size"]),
        "ends": [("First", messages.format_event(first)), ("Last", messages.format_event(last))]
        if first and last
        else [],
        "warnings": messages.format_warnings(summary),
        "drawing": lay_out(summary, backup_times) if summary["events"] else None,
        "deletions": [{**each, "stream": messages.format_name(each["stream"])} for each in summary["deletions"]],
        "deletion_count": summary["deletion_count"],
        "tables": [
            _describe_table(title, table, summary["size"]) for title, table in messages.list_tables(summary).items()
        ],
    }
    return fill_template("page_log_html.j2", content)


def lay_out(summary: Summary, backup_times: t.Iterable[str]) -> View:
    """Return the bars of the writes, and below them a lane of marks for each kind of incident."""
    counts, seconds = summary["timeline"]["events"], summary["timeline"]["seconds"]
    start, length = read_time(summary["timeline"]["start"]) or 0, len(counts) * seconds * SECOND
    step, most = WIDTH / len(counts), max(counts)
    bars = []
    for number, count in enumerate(counts):
        height = max(1.0, round(HEIGHT * count / most, 1))  # one event stays visible beside a million
        label = f"{format_second(start + number * seconds * SECOND)}: {messages.format_count(count, 'event')}"
        bars += [{"x": round(number * step, 1), "height": height, "label": label}] if count else []

    def place(labels: t.Iterable[tuple[str, str]]) -> list[View]:
        offsets = [((read_time(time) or 0) - start, f"{time}: {label}") for time, label in labels]
        room = WIDTH - MARK_WIDTH
        return [
            {"x": round(room * offset / length, 1), "label": label} for offset, label in offsets if 0 <= offset < length
        ]

    deletions = [
        (each["time"], f"{each['how']}, {messages.format_name(each['stream'])}") for each in summary["deletions"]
    ]
    elections = [(each["time"], f"epoch {each['epoch']}") for each in summary["elections"]]
    size, unit = next((size, unit) for size, unit in _UNITS if seconds % size == 0)
    shown = slice(5, 10) if length > 4 * 86400 * SECOND else slice(11, 19)  # the day, or the time of day
    interval = messages.format_count(seconds // size, unit)
    return {
        "bars": bars,
        "bar_width": round(step * 0.85, 1),
        "mark_width": MARK_WIDTH,
        "scale": f"The highest bar has {messages.format_count(most, 'event')} in {interval}",
        "lanes": [
            {"name": "deletions", "tone": "bad", "marks": place(deletions)},
            {"name": "elections", "tone": "doubtful", "marks": place(elections)},
            {"name": "backups", "tone": "good", "marks": place((time, "backup") for time in sorted(set(backup_times)))},
        ],
        "start": format_second(start),
        "ticks": [format_second(start + length * part // 4)[shown] for part in range(5)],
        "end": format_second(start + length),
    }


def _describe_table(title: str, table: TableFacts, total: int) -> View:
    rows = [
        {
            "name": messages.format_name(row["name"]),
            "amount": f"{messages.format_count(row['events'], 'event')}, {format_byte_size(row['size'])}",
            "bar": round(WIDTH * row["size"] / total),
        }
        for row in table["rows"]
    ]
    return {"title": title, "rows": rows, "missed": format_byte_size(table["missed"]) if table["missed"] else ""}
