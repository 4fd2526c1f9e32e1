# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Says what a restore discards of a node's log, and what clients must do afterwards."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.cuts.surveying import Kept
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import FormatError, Playbook
from ansible_collections.eventstore.cluster.plugins.module_utils.log import summary, wording
from ansible_collections.eventstore.cluster.plugins.module_utils.log.reading import Log

if t.TYPE_CHECKING:
    from pathlib import Path

LISTED_DELETIONS = 20


class Loss(t.TypedDict):
    """What a restore does to a log. ``shared``: up to where it stays as it is; None if that is not known.

    ``dropped``: the events after that; None if that is not known, or if the log is that of another database.
    """

    shared: int | None
    dropped: summary.Summary | None
    unknown: str


def find_shared_end(log: Log, kept: Kept) -> int | None:
    """Return up to where two logs have the same bytes: until the first leaves their last common epoch."""
    common = max((epoch.position for epoch in log.epochs if kept["epochs"].get(epoch.id) == epoch.position), default=-1)
    if common < 0:
        return None if log.epochs and log.epochs[0].id == kept["database"] else 0
    starts = [*(epoch.position for epoch in log.epochs), *kept["epochs"].values()]
    return min(log.end, kept["end"], *(start for start in starts if start > common))


def measure(directory: Path, kept: Kept) -> Loss:
    """Read what would be dropped of the log in a directory. A log that cannot be read keeps no one from restoring."""
    try:
        log = Log(directory)
        shared = find_shared_end(log, kept)
        if shared is None:
            return Loss(shared=None, dropped=None, unknown="the two logs have parted too many elections ago")
        return Loss(
            shared=shared, dropped=summary.summarize(log, shared, log.end, rows=0) if shared else None, unknown=""
        )
    except (FormatError, OSError) as error:
        return Loss(shared=None, dropped=None, unknown=str(error))


def format_kept(kept: Kept) -> str:
    """Name the last event of the log after the restore."""
    return f"Last event kept:     {wording.format_event(kept['last']) if kept['last'] else 'none'}"


def format_loss(loss: Loss, kept: Kept) -> list[str]:
    """Return the lines that say what is dropped, which deletions are undone, and what comes back."""
    shared, dropped = loss["shared"], loss["dropped"]
    if shared is None:
        return [f"What is dropped is not known: {loss['unknown']}"]
    if dropped is None:
        return ["Dropped: all events that the nodes have now, which are those of another database"]
    if dropped["first"] and dropped["last"]:
        lines = [
            f"First event dropped: {wording.format_event(dropped['first'])}",
            f"Dropped: {wording.format_amount(dropped)} up to {dropped['last']['time']}, and all until the stop",
        ]
    else:
        lines = ["Dropped: no event so far, but all that is written until the stop"]
    if shared < kept["end"]:
        lines.append(f"Comes back: the events from position {shared} to {kept['end']}, which the nodes do not have")
    if not dropped["deletion_count"]:
        return [*lines, "Deletions undone: none"]
    table = wording.format_deletions(dropped, LISTED_DELETIONS)
    return [*lines, f"Deletions undone: {dropped['deletion_count']:,}", *(f"  {line}" for line in table)]


def format_revival(base: str) -> str:
    """Warn that the chunks of this backup can bring erased events back."""
    return (
        f"Warning: events that a scavenge or a redaction erased after backup {base} come back. Scavenge and redact "
        "again before you rebuild read models. With UnsafeIgnoreHardDelete, first delete those streams again"
    )


def warn_of_rebuild(directory: Path) -> list[str]:
    """Warn if a node has the database of its secondary indexes and schema registry, which no restore brings back."""
    if not (directory / "kurrent.ddb").exists():
        return []
    return [
        "Warning: secondary indexes give incomplete results until they are rebuilt, and the schema registry may be "
        "empty after the restore. If you use it, save its schemas first"
    ]


def advise_clients(shared: int | None) -> list[str]:
    """Say what clients must do after a restore that has kept the log up to ``shared``; None if that is not known."""
    place = f"at or after position {shared}" if shared else "after the last event that was kept"
    other = ["The nodes had another database before: reset each client that has read from that one too."]
    return [
        "Positions and event numbers of dropped events are used again: a subscriber skips the new events in silence.",
        f"Reset each client whose checkpoint is {place}, and rebuild its read model.",
        *(other if shared == 0 else []),
        "Persistent subscriptions and connectors deliver again. From 25.1 on, wait for the secondary indexes to be "
        "rebuilt, and check the schema registry.",
        f"Passwords and ACLs went back too: run {Playbook('users')}.",
    ]


__all__ = [
    "Loss",
    "advise_clients",
    "find_shared_end",
    "format_kept",
    "format_loss",
    "format_revival",
    "measure",
    "warn_of_rebuild",
]
