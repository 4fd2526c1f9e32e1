# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the logs on the hosts that have events which a backup lacks, for playbook backups."""

from __future__ import annotations

import typing as t

from ....common.errors import FormatError
from ....database import emptiness, history_marker
from ....database.lineage import History, Lineage
from ....database.log.points import read_time
from ....database.log.summary import EventFacts
from . import candidates
from .sources import Source, share_cache


class LogEnd(t.TypedDict):
    """The log of a node, or a set-aside one, in the directory ``name``.

    ``epoch``: the number of its last one. ``version``: of the server that ran on it last; empty if that is unknown.
    """

    kind: str
    name: str
    history: str
    epoch: int
    version: str
    kept: candidates.CutFacts


class Ends(t.TypedDict):
    """The ``logs`` of a host that may have events of clients. ``is_complete``: all its logs were read to their end."""

    logs: list[LogEnd]
    is_complete: bool


class HostLog(t.NamedTuple):
    """A log and its host."""

    host: str
    end: LogEnd

    @property
    def last_event(self) -> EventFacts | None:
        """The last event of a client. If that is too far from the end to be found, the last event of all."""
        return self.end["kept"]["last_of_clients"] or self.end["kept"]["last"]


class Target(t.NamedTuple):
    """The log that a command restores. ``epoch``: how the ID of its last one begins; empty if unknown."""

    database: str
    end: int
    epoch: str
    history: History
    time: int


def read_ends(sources: t.Iterable[Source]) -> Ends:
    """Describe how these logs end."""
    ends = Ends(logs=[], is_complete=True)
    for source in share_cache(sources):
        try:
            log = source.log
            kept = candidates.describe_kept(log, log.end) if log.epochs else None
        except (FormatError, OSError):  # an encrypted log can have anything
            ends["is_complete"] = False
            continue
        if log.end < log.written or (log.end and not kept):
            ends["is_complete"] = False
        if kept and (kept["last_of_clients"] or not emptiness.is_empty(source.directory)):
            ends["logs"].append(_describe(source, kept))
    return ends


def _describe(source: Source, kept: candidates.CutFacts) -> LogEnd:
    """Describe a log that has an epoch."""
    mark = history_marker.read_mark(str(source.directory))
    return LogEnd(
        kind=source.kind,
        name=source.name,
        history=source.history.name,
        epoch=source.log.epochs[-1].number,
        version=mark.version if mark else "",
        kept=kept,
    )


def list_left_out(logs: t.Sequence[HostLog], target: Target) -> list[HostLog]:
    """List the logs whose last event the target lacks, the newest history first.

    Of the copies of one history, only the most advanced counts: the others have less, or writes that no majority had.
    """
    leading: dict[tuple[str, str, str], HostLog] = {}
    for log in sorted(logs, key=lambda each: (each.end["epoch"], each.end["kept"]["end"])):
        leading[log.end["kind"], log.end["kept"]["database"], log.end["history"]] = log
    lineage = find_lineage(logs, target)
    left_out = [log for log in leading.values() if not _is_restored(log, target, lineage)]
    return sorted(left_out, key=lambda log: -History.parse(log.end["history"]).began)


def find_lineage(logs: t.Iterable[HostLog], target: Target) -> Lineage | None:
    """Take the epochs of the target from a log that has its last one; None if no log has."""
    for log in logs:
        epochs = Lineage.of_facts(log.end["kept"]).epochs
        for number, epoch in enumerate(epochs):
            if target.epoch and (epoch.id or "").startswith(target.epoch):
                return Lineage(target.end, epochs[: number + 1], target.database)
    return None


def _is_restored(log: HostLog, target: Target, lineage: Lineage | None) -> bool:
    """Tell whether the target is known to have the last event of a log."""
    event, kept = log.last_event, log.end["kept"]
    if event is None:
        return True
    common = lineage.common_end(Lineage.of_facts(kept)) if lineage else None
    if common and common.is_known:
        return event["position"] < common.position
    if kept["database"] != target.database or event["position"] >= target.end:
        return False
    history = History.parse(log.end["history"])
    if history.precedes(target.history):
        return event["position"] < (target.history.fork or 0)
    return history == target.history and (read_time(event["time"]) or 0) <= target.time
