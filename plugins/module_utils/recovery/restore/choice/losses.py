# SPDX-License-Identifier: GPL-3.0-or-later
"""Says what a restore discards of a node's log, and what clients must do afterwards."""

from __future__ import annotations

import contextlib
import functools
import typing as t

from ....common import meter
from ....common.errors import FormatError, Playbook
from ....common.space import format_byte_size
from ....database.lineage import CommonEnd, Lineage
from ....database.log import messages, summary
from ....database.log.chunks import open_chunk
from ....database.log.points import format_time
from ....database.log.reader import Log
from .candidates import CutFacts, find_records_end
from .sources import Source, share_cache

if t.TYPE_CHECKING:
    from pathlib import Path

GO_BACK = "To undo a mistake, set restore_until to a time before it"
REBUILD_WARNING = (
    "Warning: secondary indexes give incomplete results until they are rebuilt. The server cannot rebuild its "
    "schema registry, which may then lack earlier schemas; they cannot be registered again under the same names"
)
LISTED_DELETIONS = 20
PREVIEW_BYTES = 256 * 1024 * 1024  # a preview reads this much of what it drops or brings back


class Loss(t.TypedDict):
    """What a restore does to a log. ``shared``: up to where it stays as it is; None if that is not known.

    ``dropped``: the events after that; None if that is not known, or if the log is that of another database.
    """

    shared: int | None
    dropped: summary.Summary | None
    unknown: str


def compare_with(log: Log, kept: CutFacts) -> CommonEnd:
    """Find up to where a log has the same bytes as the one that ``kept`` describes. It is safe to cut it there."""
    common = Lineage.of_log(log).common_end(
        Lineage.of_facts(kept), has_own_records=functools.partial(_may_have_record, log)
    )
    if common.position == kept["end"] and (theirs := kept.get("records_end")):
        ours = find_records_end(log, common.position)
        if ours and ours != theirs:
            return common._replace(position=min(ours, theirs))
    return common


def _may_have_record(log: Log, start: int, end: int) -> bool:
    """Tell whether a record begins between two positions; also True if that part of the log is unreadable."""
    try:
        return any(log.walk(start, end))
    except FormatError:
        return True


def measure(directory: Path, kept: CutFacts, *, most: int | None = None) -> Loss:
    """Count the events that a restore would drop from the log in a directory. ``kept`` describes the restored log.

    ``most``: how many bytes to read at most. An unreadable log gives an unknown loss, and does not prevent a restore.
    """
    try:
        log = Log(directory, salvage=True)
        common = compare_with(log, kept)
        shared = common.position if common.is_known else kept.get("fork")
        if shared is None:
            return Loss(
                shared=None, dropped=None, unknown="the last election that both logs have is archived or too old"
            )
        if not shared:
            return Loss(shared=0, dropped=None, unknown="")
        if log.lacks_chunks:
            return Loss(shared=None, dropped=None, unknown=log.describe_damage()[-1])
        return Loss(shared=shared, dropped=_summarize(log, shared, log.end, most), unknown="")
    except (FormatError, OSError) as error:
        return Loss(shared=None, dropped=None, unknown=str(error))


def _summarize(log: Log, start: int, end: int, most: int | None) -> summary.Summary:
    """Count the events and deletions between two positions. Warn if ``most`` bytes do not reach the end."""
    # Positions jump at a scavenge point, so the limit counts the bytes that are there.
    stop = end if most is None else _skip_bytes(log, start, end, most)
    with meter.step("counting events", stop - start, read_only=True):
        found = summary.summarize(log, start, stop, rows=0)
    found["warnings"] += [f"corruption in {fault}" for fault in log.describe_damage()]
    if stop < end:
        found["warnings"].append(
            f"another {format_byte_size(end - stop)} of the log are affected, whose events and deletions are not "
            f"counted here. To see them, inspect {log.directory} with since={stop}"
        )
    return found


def _skip_bytes(log: Log, start: int, end: int, most: int) -> int:
    """Return the position of the first record that is ``most`` bytes of records after the start, or else the end."""
    for chunk in log.chunks:
        if start < chunk.end and chunk.start < end:
            with open_chunk(chunk, log.end) as reader:
                size = reader.used - reader.seek(start)
            if size > most:
                record = log.find_next(max(start, chunk.start) + most)
                return min(end, record.position) if record else end
            most -= size
    return end


def format_kept(kept: CutFacts) -> str:
    """Name the last event of the log after the restore."""
    return f"Last event kept:     {_format_client_event(kept['last'], kept['last_of_clients'], 'followed')}"


def _format_client_event(event: summary.EventFacts | None, of_clients: summary.EventFacts | None, verb: str) -> str:
    """Name the first or last event of a range. Prefer a client's: a link or checkpoint means little to an operator."""
    if of_clients and of_clients != event:
        return f"{messages.format_event(of_clients)}, {verb} by events of projections or the server"
    return messages.format_event(event) if event else "none"


def format_loss(loss: Loss, kept: CutFacts) -> list[str]:
    """Return the lines that say what is dropped, and what comes back."""
    shared, dropped = loss["shared"], loss["dropped"]
    if shared is None:
        return [f"What is dropped is not known: {loss['unknown']}"]
    if dropped is None:
        return ["Dropped: all events that the nodes have now, which are those of another database"]
    if dropped["first"] and dropped["last"]:
        amount = f"{'at least ' if dropped['warnings'] else ''}{messages.format_amount(dropped)}"
        lines = [
            f"First event dropped: {_format_client_event(dropped['first'], dropped['first_of_clients'], 'preceded')}",
            f"Dropped: {amount} up to {dropped['last']['time']}, and everything written after that",
        ]
    else:
        lines = ["Dropped: no events so far, plus anything written before shutdown"]
    lines += _format_deletions("Deletions undone", dropped)
    if shared < kept["end"]:
        lines.append(f"Comes back: the events from position {shared} to {kept['end']}, which the nodes do not have")
    elif not (dropped["first_of_clients"] or dropped["warnings"]):
        lines.append(f"This restore would change no event of a client. {GO_BACK}")
    return lines


def format_applied(shared: int, kept: CutFacts, sources: t.Iterable[Source]) -> list[str]:
    """Return the lines that list the stream deletions which a restore brings back, if a source here has them."""
    if shared >= kept["end"]:
        return []
    title = "Deletions applied again"
    for source in reversed(share_cache(sources)):
        with contextlib.suppress(FormatError, OSError):  # the next source may be readable, and the last line says so
            if source.log.start <= shared and compare_with(source.log, kept).position == kept["end"]:
                return _format_deletions(title, _summarize(source.log, shared, kept["end"], PREVIEW_BYTES))
    return [f"{title}: any among these events. To list them, inspect their source with since={shared}"]


def _format_deletions(title: str, found: summary.Summary) -> list[str]:
    """Return a title with the number of deletions, a table of the first ones, and the warnings of the count."""
    warnings = [f"Warning: {warning}" for warning in found["warnings"]]
    if not found["deletion_count"]:
        return [f"{title}: none{' found' if warnings else ''}", *warnings]
    table = messages.format_deletions(found, LISTED_DELETIONS)
    count, streams = f"{found['deletion_count']:,}", {deletion["stream"] for deletion in found["deletions"]}
    if len(streams) < len(found["deletions"]) == found["deletion_count"]:
        # Among them can be limits that the server has set, and limits that were lifted later.
        count = f"{count} deletions and changes of limits, in {len(streams):,} stream{'s' if len(streams) > 1 else ''}"
    return [f"{title}: {count}", *(f"  {line}" for line in table), *warnings]


def format_revival(base: str) -> str:
    """Warn that the chunks of this backup can bring erased events back."""
    return (
        f"If a scavenge or a redaction has run, the events that it erased after backup {base} come back. Scavenge and "
        "redact again before you rebuild read models. With UnsafeIgnoreHardDelete, first delete those streams again."
    )


def is_unerased(directory: Path) -> bool:
    """Tell whether it is known that no scavenge or redaction has rewritten a chunk of the log in a directory."""
    try:
        log = Log(directory)
    except (FormatError, OSError):
        return False
    return not log.start and not any(chunk.is_rewritten for chunk in log.chunks)


def format_early_end(last_event: int, point: int) -> str:
    """Warn that the repository's log ends before the time of a restore. Times are in ticks."""
    return (
        f"Warning: the log has no record between {format_time(last_event)} and {format_time(point)}"
        ". If events of that time were lost before their upload, they do not come back"
    )


def format_possible_gap(last_record: int, election: int) -> str:
    """Warn that the time of a restore falls where an earlier restore may have left out events. Times are in ticks."""
    return (
        f"Warning: the log has no record between {format_time(last_record)} and an election at {format_time(election)}"
        ". If events of that time were dropped by a restore, or lost before their upload, they do not come back"
    )


def format_possible_lag(last_record: int, copied_at: int) -> str:
    """Warn that only a backup says that nothing was written before the time of a restore. Times are in ticks."""
    return (
        f"Warning: the log has no record between {format_time(last_record)} and its backup at {format_time(copied_at)}"
        ". If the node was behind the leader then, the events that it lacked do not come back"
    )


def format_possible_successor(last_record: int, point: int) -> str:
    """Warn that a log may have been out of use at the time of a restore. Times are in ticks."""
    return (
        f"Warning: the log has no record between {format_time(last_record)} and {format_time(point)}, when a restore "
        "had begun to replace it. If the restored cluster wrote events before then, they do not come back"
    )


def warn_of_rebuild(directory: Path) -> list[str]:
    """Warn if a node has the database of its secondary indexes and schema registry, which no restore brings back."""
    return [REBUILD_WARNING] if (directory / "kurrent.ddb").exists() else []


def advise_clients(shared: int | None, *, has_connectors: bool = True) -> list[str]:
    """Say what clients must do after a restore that has kept the log up to ``shared``; None if that is not known."""
    place = f"at or after position {shared}" if shared else "after the last event that was kept"
    other = ["The nodes had another database before: reset each client that has read from that one too."]
    consumers = "Persistent subscriptions and connectors" if has_connectors else "Persistent subscriptions"
    return [
        "Positions and event numbers of dropped events are used again, so subscribers can silently skip new events.",
        f"Reset each client whose checkpoint is {place}, and rebuild its read model.",
        *(other if shared == 0 else []),
        f"{consumers} resume at their restored checkpoints, so events can come twice. A "
        "group on filtered $all, or one that starts at the end and had no checkpoint, can skip unprocessed events.",
        "Projections and subscription groups are as they were in the restored log. If the inventory "
        f"defines any, run {Playbook('definitions')}.",
    ]
