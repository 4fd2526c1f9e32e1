# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts summaries and events into words for a terminal. Clients choose the names, so each is made printable."""

from __future__ import annotations

import typing as t

from ...common.space import format_byte_size
from ...common.tables import align_columns
from .records import LARGEST_NUMBERS

if t.TYPE_CHECKING:
    from .summary import EventFacts, Summary, TableFacts

ALL, DELETIONS, SIZES, EVENTS = PARTS = "all", "deletions", "sizes", "events"
NAME_LENGTH = 1000
BRIEF_ROWS = 10


def format_name(name: str, limit: int = NAME_LENGTH) -> str:
    """Show a name as text: a character that is not printable is shown by its code, as in ``\\x1b``."""
    shown = "".join(char if char.isprintable() else char.encode("unicode_escape").decode() for char in name[:limit])
    return shown if len(name) <= limit else f"{shown}..."


def format_count(number: int, noun: str) -> str:
    """Format a number with its noun: ``1 event``, ``1,204 events``."""
    return f"{number:,} {noun}{'' if number == 1 else 's'}"


def format_event(event: EventFacts) -> str:
    """Name an event as clients do, with its time and its position."""
    is_tombstone = event["number"] in LARGEST_NUMBERS and event["type"] == "$streamDeleted"
    number = "hard delete of " if is_tombstone else f"{event['number']}@"
    name = f"{number}{format_name(event['stream'])} ({format_name(event['type'])})"
    return f"{name}, {event['time']}, position {event['position']}"


def format_amount(summary: Summary) -> str:
    """Say how many events in how many streams a summary has."""
    about = "" if summary["is_stream_count_exact"] else "about "
    amount = f"{format_count(summary['events'], 'event')} in {about}{format_count(summary['stream_count'], 'stream')}"
    if generated := summary.get("generated"):
        return (
            f"{amount} ({summary['events'] - generated:,} from clients, {generated:,} from projections or the server)"
        )
    return amount


def format_warnings(summary: Summary) -> list[str]:
    """Return the lines that say what a summary may lack, and what puts its events at risk."""
    lines = [f"Warning: {warning}" for warning in summary["warnings"]]
    if summary["scavenged_until"]:
        lines.append(f"A scavenge may have removed events before position {summary['scavenged_until']}")
    if point := summary["scavenge_point"]:
        lines.append(
            f"Warning: a scavenge began at {point['time']}, position {point['position']}. Undoing an earlier deletion "
            "with metadata will not last: export the events, or use restore_until"
        )
    return lines


def format_deletions(summary: Summary, most: int) -> list[str]:
    """Return the table of the newest deletions."""
    listed = summary["deletions"][-most:]
    rows = [(each["time"], str(each["position"]), each["how"], format_name(each["stream"])) for each in listed]
    more = summary["deletion_count"] - len(listed)
    rest = [f"and {more:,} earlier ones"] if more else []
    return [*align_columns([("time", "position", "deletion", "stream"), *rows]), *rest]


def format_summary(summary: Summary, part: str = ALL) -> list[str]:
    """Return the lines of a summary for a terminal: a short form of all parts, or one part in full."""
    if not summary["first"] or not summary["last"]:
        lines = [f"No events between the positions {summary['start']} and {summary['end']}"]
    else:
        lines = [
            f"{format_amount(summary)}, {format_byte_size(summary['size'])}",
            f"First: {format_event(summary['first'])}",
            f"Last:  {format_event(summary['last'])}",
        ]
    lines += format_warnings(summary)
    if not summary["events"]:
        return lines
    if part == EVENTS:
        more = summary["events"] - len(summary["listed"])
        rest = [f"and {more:,} more. To see them, set since to the last position"] if more else []
        return [*lines, "", *map(format_event, summary["listed"]), *rest]
    if part != DELETIONS:
        most = BRIEF_ROWS if part == ALL else None
        for title, table in list_tables(summary).items():
            lines += ["", *_format_table(title, table, summary["size"], most)]
    if part != SIZES:
        listed = BRIEF_ROWS if part == ALL else len(summary["deletions"])
        lines += [
            "",
            *(format_deletions(summary, listed) if summary["deletions"] else ["No stream was deleted or truncated"]),
        ]
    if part == ALL and summary["elections"]:
        count = format_count(len(summary["elections"]), "election")
        lines += ["", f"{count}, the last at {summary['elections'][-1]['time']}"]
    return lines


def list_tables(summary: Summary) -> dict[str, TableFacts]:
    """Return the tables of a summary by the heading of their name column: stream, category and type."""
    return {"stream": summary["streams"], "category": summary["categories"], "type": summary["types"]}


def _format_table(title: str, table: TableFacts, total: int, most: int | None) -> list[str]:
    """Return the lines of a table of the ``most`` largest names, with each one's share of ``total`` bytes."""
    width = 30 if any("first" in row for row in table["rows"]) else 0
    lines = [f"{'events':>13} {'size':>10} {'share':>5}  {'first written'.ljust(width)[:width]}{title}"]
    for row in table["rows"][:most]:
        size, share, first = format_byte_size(row["size"]), row["size"] / total, row.get("first", "").ljust(width)
        lines.append(f"{row['events']:>13,} {size:>10} {share:>5.0%}  {first}{format_name(row['name'])}")
    if table["missed"]:
        lines.append(f"Among so many names, each can have up to {format_byte_size(table['missed'])} more than is shown")
    return lines
