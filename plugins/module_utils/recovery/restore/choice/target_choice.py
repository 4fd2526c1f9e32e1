# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the log that the cluster gets from the surveys of all hosts, and describes it to the operator. No I/O."""

from __future__ import annotations

import typing as t

from ....common.errors import Again, Problem, Remedy
from ....database.log.points import Point, format_time
from ....database.restore_name import RestoreName
from . import losses, source_choice
from .candidates import Candidate, CutFacts, Offer, OfferSurvey, list_candidates
from .sources import ASIDE, NODE


class HostLogs(t.TypedDict):
    """What ``cut_task.survey`` has found on one host."""

    survey: OfferSurvey
    nodes: list[list[t.Any]]  # the first three fields of NodeLog, for each node that has data


class NodeLog(t.NamedTuple):
    """How far the log of a node goes. The greatest is the most advanced."""

    epoch: int
    end: int
    directory: str
    host: str


class TargetChoice(t.NamedTuple):
    """The ``source`` of the restored log, the ``lines`` about it, and the ``longest`` log that a node has now.

    ``source`` is None if the backup is unreadable or not downloaded, and ``longest`` if there is nothing to compare.
    """

    source: Offer | None
    lines: list[str]
    longest: NodeLog | None = None
    reasons: t.Sequence[str] = ()  # why each log was chosen or passed over, for -v
    may_lack_events: bool = False  # nothing proves that the source has all events before the time


def choose_target(
    logs: t.Mapping[str, HostLogs], point: Point | None, *, cluster: str, backup: str, history: str, is_resumed: bool
) -> TargetChoice:
    """Do ``choose_log`` for a restore, which also replaces the logs of the nodes. ``logs``: by host."""
    surveys = {host: found["survey"] for host, found in logs.items()}
    choice = choose_log(surveys, point, cluster, backup, history=history, is_resumed=is_resumed)
    if choice.source is None:
        return TargetChoice(None, [f"What this restore discards is not known: {_explain_no_copy(surveys, backup)}"])
    completed = add_longest_log(logs, choice.source, choice.lines, list(choice.reasons))
    return completed._replace(may_lack_events=choice.may_lack_events)


def choose_log(
    surveys: t.Mapping[str, OfferSurvey],
    point: Point | None,
    receiver: str,
    backup: str,
    *,
    history: str = "",
    is_resumed: bool = False,
) -> TargetChoice:
    """Choose the log to cut at the point, or without one the backup. Raise an EventStoreError if no log has the point.

    ``receiver``: what gets the log, for the preview. ``history``: the name of this restore.
    """
    reasons: list[str] = []
    may_lack_events = False
    if point:
        choice = source_choice.choose_source(surveys, point, named=backup, unfinished=history)
        source, reasons = choice.offer, choice.explain()
        lines = _describe_cut(receiver, point, source)
        if point.aside:
            lines += _warn_of_unread_logs(surveys)
        else:
            lines += _check_continuation(surveys, point, source, is_resumed=is_resumed)
        if point.is_time:
            may_lack_events = not source["reaches"] or any(_warn_of_missing_events(surveys, point, choice.chosen))
        if may_lack_events:
            lines += _warn_of_unread_logs(surveys)
        lines += _warn_of_doubts(surveys, point, source)
    elif copies := source_choice.collect_offers(surveys):
        source = copies[0]
        lines = [f"{receiver} gets backup {source['name']}, which ends at position {source['kept']['end']}"]
    else:
        return TargetChoice(None, [])
    lines.append(losses.format_kept(source["kept"]))
    return TargetChoice(source, lines, reasons=reasons, may_lack_events=may_lack_events)


def require_no_longer_backup(surveys: t.Mapping[str, OfferSurvey], point: Point | None, target: TargetChoice) -> None:
    """Raise ServiceError if the chosen log may end early only because a longer backup is marked FAILED."""
    source = target.source
    if point and source and target.may_lack_events and source["time_before"] + 1 < point.value:
        shorter = source_choice.suggest_end(source)
        source_choice.refuse_failed_backup(surveys, point, source["kept"], shorter, reaches_point=source["reaches"])


def check_same_log(
    surveys: t.Mapping[str, OfferSurvey], history: str, kept: CutFacts, *, is_in_doubt: bool
) -> Problem | None:
    """Return a problem if the rest of an interrupted restore to a point would not get the events it began with.

    Without a restored node to compare with, only a log that ``is_in_doubt`` is judged, by the end in the name.
    """
    restored = [log for log in list_candidates(surveys) if log.history.name == history and not log.faults]
    has_same_end = RestoreName.parse(history).fork in (None, kept["end"])
    remedies = []
    if restored:
        # The last event alone does not decide: a node that was started may have scavenged it.
        begun = [epoch for epoch, position in kept["epochs"].items() if position < kept["end"]]
        epoch = max(begun, key=kept["epochs"].__getitem__, default="")
        others = (log for log in restored if not (has_same_end and log.epoch_id == epoch))
        if not kept["last"] or all(log.offer["kept"]["last"] == kept["last"] for log in others):
            return None
        again = Again({"restore_until": format_time(restored[0].record_before.time + 1)})
        purpose = f"To begin a new restore, up to the last restored record on {restored[0].machine}"
        remedies.append(Remedy(purpose, again, discards="all later events"))
    elif has_same_end or not is_in_doubt:
        return None
    text = f"the interrupted restore {history} began with another log, so the nodes would get different events"
    hint = "Make its source available again, such as the repository, or restore to another point"
    return Problem(source_choice.NOT_IN_LOG, text, hint, remedies=remedies)


def add_longest_log(
    logs: t.Mapping[str, HostLogs], source: Offer | None, lines: list[str], reasons: list[str]
) -> TargetChoice:
    """Complete a choice with the node's log in which the dropped events are counted."""
    longest = _find_longest_log(logs)
    if longest is None:
        lines.append("Dropped: nothing, as no node has data")
    else:
        reasons.append(f"counts the dropped events in {longest.directory} on {longest.host}: no node has a later log")
    return TargetChoice(source, lines, longest, reasons)


def _describe_cut(receiver: str, point: Point, source: Offer) -> list[str]:
    """Say where the restored log ends, and where it comes from."""
    extent = f"{'up to' if point.aside else 'before'} {point}"
    base = f", and backup {source['base']}" if source["base"] not in ("", source["name"]) else ""
    return [
        f"{receiver} gets the log {extent}, which ends at position {source['kept']['end']}",
        f"It comes from {source_choice.describe_source(source)}{base}",
    ]


def _explain_no_copy(surveys: t.Mapping[str, OfferSurvey], backup: str) -> str:
    """Say why no host could describe the named backup."""
    for survey in surveys.values():
        if survey["unread"]:
            return survey["unread"][0]
    return f"no host has backup {backup} yet"


def _find_longest_log(logs: t.Mapping[str, HostLogs]) -> NodeLog | None:
    """Return the most advanced log of any node; None if no node has data."""
    found = []
    for host, of_host in logs.items():
        for epoch, end, directory in of_host["nodes"]:
            found.append(NodeLog(epoch, end, directory, host))
    return max(found, default=None)


def _check_continuation(
    surveys: t.Mapping[str, OfferSurvey], point: Point, source: Offer, *, is_resumed: bool
) -> list[str]:
    """Warn if a backup or old data go on after the point. Raise ConfigError if the point looks like a mistaken undo."""
    longer = source_choice.find_continuation(surveys, source)
    if longer is None:
        return []
    if not is_resumed:  # a restore that has begun has to be finished
        source_choice.refuse_time_of_name(surveys, point, longer)
    whole = f"backup_name={longer['name']} alone"
    if longer["kind"] == ASIDE:
        whole = f"restore_until={source_choice.name_directory(longer)}"
    return [
        f"Warning: the log in {source_choice.describe_source(longer)} goes on after that, until "
        f"{format_time(longer['last_time'])} and position {longer['progress'][1]}. To get all of it, use {whole}"
    ]


def _warn_of_unread_logs(surveys: t.Mapping[str, OfferSurvey]) -> t.Iterator[str]:
    """Name the logs that cannot be read. They may be longer than the chosen one."""
    for host, survey in surveys.items():
        for error in survey["unread"]:
            place = host or "the controller"
            yield f"Warning: a log on {place} cannot be read, so any events that only it has do not come back: {error}"


def _warn_of_doubts(surveys: t.Mapping[str, OfferSurvey], point: Point, source: Offer) -> t.Iterator[str]:
    """Warn of a position that may be meant as a time, of corrupt logs, and of events that may be missing."""
    if point.looks_like_time:
        yield f"Warning: {point.value} was read as a position, not as a time"
    last_faults = {}
    for offer in source_choice.collect_offers(surveys):
        if offer["faults"]:
            last_faults[offer["machine"]] = offer["faults"][-1]
    for host, fault in last_faults.items():
        yield f"Warning: corruption on {host or 'the controller'} in {fault}"
    if point.is_time:
        yield from _warn_of_missing_events(surveys, point, Candidate.parse(source["machine"], source))


def _warn_of_missing_events(surveys: t.Mapping[str, OfferSurvey], point: Point, log: Candidate) -> t.Iterator[str]:
    """Warn if nothing proves that the database was idle between the last record that is kept and the time."""
    # A log records only its last restore. The traces of earlier ones can have expired, or been lost with the hosts.
    if log.election_after and log.history.began and not log.history.had_begun_at(log.record_before):
        yield losses.format_possible_gap(log.record_before.time, log.election_after.time)
    same_history = (other for other in list_candidates(surveys) if other.is_marked_like(log))
    if log.copied_at and not any(other.kind == NODE or other.reaches_point for other in same_history):
        yield losses.format_possible_lag(log.record_before.time, log.copied_at)
    if log.replaced_at and not log.reaches_point and max(log.replaced_at, log.record_before.time + 1) < point.value:
        yield losses.format_possible_successor(log.record_before.time, point.value)
