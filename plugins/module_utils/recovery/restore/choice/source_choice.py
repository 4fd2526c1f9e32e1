# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the log that is cut, from the surveys of all machines. Does no I/O.

A time means the database as it was then, whichever restores came later. A position refers to the current log. The
name of a directory before-restore-TIME means the end of the history that a restore has set aside there.
"""

from __future__ import annotations

import enum
import os
import typing as t

from ....common.errors import Again, ConfigError, Playbook, Remedy, ServiceError
from ....database.backup_manifest import BackupName
from ....database.lineage import History, find_last_promotion, is_history_begun_between
from ....database.log.points import Point, format_time
from ....database.log.search import AMBIGUOUS
from .candidates import Candidate, CutFacts, Offer, OfferSurvey, Progress, has_other_last_record, list_candidates
from .sources import ASIDE, BACKUP, NODE

NOT_IN_LOG, SCAVENGED = "point-not-in-log", "point-scavenged"
REFUSED = "Nothing was restored"
_SPANS = Remedy("To see the spans of time that can be restored", Playbook("backups"))

Surveys = t.Mapping[str, OfferSurvey]  # by machine; the controller has an empty name


class Reason(enum.Enum):
    """Why a log was chosen or passed over. The values are for the operator."""

    CHOSEN = "it has all events up to the point, and no other log that has them is better or takes less work"
    UNFINISHED = "an interrupted run of this restore has written it"
    OLD_SITE = "it is of the old site, and the point is not known to be before the promotion"
    FOREIGN_IMPORT = "it was imported, and is not the database that the cluster had at that time"
    REPLACED = "a restore had replaced it before that time"
    NO_WITNESS = "it ends before the point, or is not of the history that the database had then"
    OTHER_END = "it does not end where the longest log of the named history does"
    OTHER_EPOCH = "it has other records at the point than the log that decides, as after a missed election"
    SCAVENGED = "a scavenge may have removed events that the database had at the point"
    UNFIT_VERSION = "the nodes may not start with data of its version, and another log has one that fits"
    MAY_REVIVE = "it may bring back erased events, and another log does not"
    CORRUPT = "it is corrupt, and another log is not"
    MORE_WORK = "the chosen log gives the same events with no more work"


class Choice(t.NamedTuple):
    """The log that is cut, and the ``reasons`` for all logs. ``offer``: for the machine that makes the cut."""

    chosen: Candidate
    offer: Offer
    reasons: t.Mapping[Candidate, Reason]

    def explain(self) -> list[str]:
        """Return a line for each log that says why it was chosen or passed over, the chosen one first."""
        lines = [f"chose {describe_source(self.offer)}: {Reason.CHOSEN.value}"]
        for candidate, reason in self.reasons.items():
            if reason is not Reason.CHOSEN:
                lines.append(f"passed over {describe_source(candidate.offer)}: {reason.value}")
        return lines


class _Selection:
    """The candidates that are ``left``, and the ``reasons`` why the others were passed over."""

    def __init__(self, candidates: t.Iterable[Candidate]) -> None:
        """Begin with all candidates left, and none passed over."""
        self.left = list(candidates)
        self.reasons: dict[Candidate, Reason] = {}

    def keep(self, kept: t.Iterable[Candidate], *, otherwise: Reason) -> None:
        """Keep only these candidates, and record for the others why they were passed over."""
        wanted = set(kept)
        for candidate in self.left:
            if candidate not in wanted:
                self.reasons[candidate] = otherwise
        self.left = [candidate for candidate in self.left if candidate in wanted]

    def prefer(self, preferred: t.Collection[Candidate], *, otherwise: Reason) -> None:
        """Keep only these candidates, unless there are none."""
        if preferred:
            self.keep(preferred, otherwise=otherwise)


class _Missing(Exception):
    """No log has the point, for the reason in the message."""


def choose_source(surveys: Surveys, point: Point, *, named: str = "", unfinished: str = "") -> Choice:
    """Choose the log that a restore cuts at the point. Raise ServiceError or ConfigError if none is known to be right.

    ``named``: the only backup that was surveyed. ``unfinished``: the history of this very restore, which an interrupted
    run has given to some nodes.
    """
    selection = _Selection(list_candidates(surveys))
    if unfinished:
        selection.keep((log for log in selection.left if log.history.name != unfinished), otherwise=Reason.UNFINISHED)
    usable = selection.left
    _require_unique_time(surveys, usable)
    try:
        if point.aside:
            reference = _select_set_aside(selection, point.aside)
        else:
            if not named:
                selection.keep(_list_without_old_site(selection.left, point), otherwise=Reason.OLD_SITE)
            reference = _select_witnesses(selection, _collect_histories(surveys), point)
    except _Missing as missing:
        raise _report_missing_point(str(missing), surveys, usable, named) from None
    chosen = _choose_among_witnesses(selection, reference, point)
    if chosen.around:  # as a date, a Unix time, or a position that lacks a digit
        raise ServiceError(
            f"no record begins or ends at {point}. The nearest begin at {chosen.around}",
            hint=f"{REFUSED}. Give the position of a record, or a time as 2026-12-18T14:05:00Z or @1797602700",
            remedies=[Remedy("To see what the log holds", Playbook("inspect"))],
            codes=[NOT_IN_LOG],
        )
    # A node that has seen a higher proposal would refuse to elect any of the new history.
    proposal = max(log.proposal for log in usable if log.database == chosen.database)
    return Choice(chosen, {**chosen.offer, "proposal": proposal}, {chosen: Reason.CHOSEN, **selection.reasons})


def _collect_histories(surveys: Surveys) -> set[History]:
    """Return the histories of all logs, also of those that are unreadable or were not surveyed."""
    histories: set[History] = set()
    for survey in surveys.values():
        histories.update(map(History.parse, survey["histories"]))
    return histories


def _report_missing_point(problem: str, surveys: Surveys, logs: t.Iterable[Candidate], named: str) -> ServiceError:
    """Return the error for a point that no log has. It names one corrupt or unreadable log, which may be the cause."""
    cause = ""
    for survey in surveys.values():
        if survey["unread"]:
            cause = f". Not read: {survey['unread'][-1]}"
    for log in logs:
        if log.faults:
            cause = f". Corruption in {log.faults[-1]}"
    only = f". Only backup {named} was looked at; without backup_name, all logs are" if named else ""
    return ServiceError(f"{problem}{cause}", hint=f"{REFUSED}{only}", codes=[NOT_IN_LOG], remedies=[_SPANS])


def _require_unique_time(surveys: Surveys, logs: t.Sequence[Candidate]) -> None:
    """Raise ConfigError for a time that matches two positions because the clock stepped back.

    A log that a restore had replaced by that time does not count.
    """
    for survey in surveys.values():
        for ambiguous in survey["ambiguous"]:
            history = History.parse(ambiguous["history"])
            if not any(_had_replaced(log, history) for log in logs):
                hint = "Give a position instead of the time"
                raise ConfigError(ambiguous["problem"], where=ambiguous["name"], hint=hint, codes=[AMBIGUOUS])


def _had_replaced(log: Candidate, history: History) -> bool:
    """Tell whether a log is of a later history than ``history``, and was already being written at the point."""
    return history.precedes(log.history) and log.history.had_begun_at(log.record_before) and log.reaches_point


# -- the end of a set-aside log ----------------------------------------------------------------------------------------


def _select_set_aside(selection: _Selection, name: str) -> Candidate:
    """Return the longest log of the history in a directory before-restore-TIME, and keep the logs that end as it does.

    Each host names its directory by its own clock, and the node of the named one may have lagged behind the others.
    """
    asides = sorted((log for log in selection.left if log.kind == ASIDE), key=lambda log: log.directory_name)
    named = [log for log in asides if log.directory_name == name]
    if not named:
        known = ", ".join(dict.fromkeys(log.directory_name for log in asides)) or "none"
        raise _Missing(f"no host has a readable log in {name}. The directories that have one are: {known}")
    if not all(log.is_marked_like(named[0]) for log in named):
        places = " and ".join(describe_source(log.offer) for log in named)
        raise _Missing(f"{places} are of different histories. Give the name that another host has for the one you want")
    related = [log for log in asides if log.history.is_known and log.is_marked_like(named[0])]
    # One log for each node: the named one if it has that, and else its newest.
    by_node = {(log.machine, os.path.dirname(log.name)): log for log in (*related, *named)}
    longest = max([*by_node.values(), *_list_unreplaced_nodes(selection.left, named)], key=lambda log: log.progress)
    selection.keep((log for log in selection.left if log.cut == longest.cut), otherwise=Reason.OTHER_END)
    return longest


def _list_unreplaced_nodes(logs: t.Sequence[Candidate], set_aside: t.Sequence[Candidate]) -> list[Candidate]:
    """Return the nodes that still have the history which an interrupted restore has set aside on others."""
    nodes = [log for log in logs if log.kind == NODE]
    history = set_aside[0].history
    with_data = {(node.machine, node.name) for node in nodes}
    is_half_done = any((log.machine, os.path.dirname(log.name)) not in with_data for log in set_aside)
    is_replaced = any(history.precedes(node.history) for node in nodes)
    if history.is_known and (is_half_done or is_replaced):
        return [node for node in nodes if node.is_marked_like(set_aside[0])]
    return []


# -- a time or a position ----------------------------------------------------------------------------------------------


def _list_without_old_site(logs: t.Sequence[Candidate], point: Point) -> list[Candidate]:
    """Return the logs without those that would bring what an old site has written after a promotion."""
    kept = []
    for log in logs:
        related = [other for other in logs if other.database == log.database]
        of_nodes = [other.history for other in related if other.kind == NODE]
        promotion = find_last_promotion(of_nodes, [other.history for other in related])
        if promotion is None or not log.history.precedes(promotion) or _is_before_promotion(point, promotion, related):
            kept.append(log)
    return kept


def _is_before_promotion(point: Point, promotion: History, logs: t.Sequence[Candidate]) -> bool:
    """Tell whether the promoted site had written nothing yet at the point, as its own logs show."""
    fork = promotion.promoted_at or 0
    if not point.is_time:
        return point.value <= fork
    promoted = [log for log in logs if log.history == promotion]
    for log in promoted:
        epoch_start = log.lineage.locate_epoch(log.epoch_id)
        if (-1 if epoch_start is None else epoch_start) >= fork:
            return False
    return any(log.reaches_point or not log.faults for log in promoted)


def _select_witnesses(selection: _Selection, histories: t.Collection[History], point: Point) -> Candidate:
    """Return the log that decides what the database had at the point, and keep the logs that may have the same."""
    if not selection.left:
        raise _Missing(f"no log was found that could be cut at {point}")
    if point.is_time:
        selection.keep(_list_without_foreign_imports(selection.left), otherwise=Reason.FOREIGN_IMPORT)
        selection.keep(_list_without_replaced(selection.left), otherwise=Reason.REPLACED)
        selection.keep(_list_witnesses_of_time(selection.left, histories, point), otherwise=Reason.NO_WITNESS)
        # Logs that end in the same epoch have not diverged, and a corrupt time would move the cut.
        reference = max(
            selection.left,
            key=lambda log: (log.reaches_point, log.progress.epoch_number, not log.faults, log.progress.log_end),
        )
    else:
        reference = _find_current_log(selection.left)
        if point.value > reference.progress.log_end:
            raise _Missing(f"{point} is beyond the newest log, which ends at {reference.progress.log_end}")
        selection.keep(
            (log for log in selection.left if point.value <= log.progress.log_end), otherwise=Reason.NO_WITNESS
        )
    if not reference.epoch_id:
        raise _Missing(f"the log begins after {point}")
    return reference


def _list_without_foreign_imports(logs: t.Sequence[Candidate]) -> list[Candidate]:
    """Return the logs without imports of other databases, unless no log of the cluster had begun at the time."""
    own = [log for log in logs if not (log.kind == BACKUP and BackupName.parse(log.name).is_imported)]
    databases = {log.database for log in own if log.epoch_id}
    return [log for log in logs if log in own or log.database in databases or not databases]


def _list_without_replaced(logs: t.Sequence[Candidate]) -> list[Candidate]:
    """Return the logs without those that were discarded before the time, and reach it only by a wrong clock."""
    kept = []
    for log in logs:
        related = (other for other in logs if other.database == log.database)
        replacing = (other for other in related if _had_replaced(other, log.history))
        if all(log.lineage.locate_epoch(other.epoch_id) is not None for other in replacing):
            kept.append(log)
    return kept


def _find_current_log(logs: t.Sequence[Candidate]) -> Candidate:
    """Return the longest log of the history that the cluster has now.

    Timestamps of records decide only between unrelated logs: a discarded log can have the latest ones.
    """
    nodes = [log for log in logs if log.kind == NODE]
    database = max(nodes or logs, key=lambda log: log.last_time).database
    related = [log for log in logs if log.database == database]
    running = {node.history for node in nodes if node.history.is_known}
    running_on = {node.machine: node.history for node in nodes}
    # A node that missed a restore still runs the history that the others have set aside.
    replaced = set()
    for log in related:
        successor = running_on.get(log.machine)
        if log.kind == ASIDE and successor and successor.is_known and successor != log.history:
            replaced.add(log.history)
    is_any_known = any(log.history.is_known for log in related)

    def rank(log: Candidate) -> tuple[bool, bool, int, Progress]:
        """Prefer a history that nodes run, then one that was not set aside, then the newest, then the longest log."""
        is_running = log.kind == NODE or (log.kind == BACKUP and log.history in running)
        return (
            is_running,
            log.history not in replaced,
            log.history.began if is_any_known else log.last_time,
            log.progress,
        )

    return max(related, key=rank)


def _list_witnesses_of_time(
    logs: t.Sequence[Candidate], histories: t.Collection[History], point: Point
) -> list[Candidate]:
    """Return the logs that show the database as it was at a time: those of the history that was last written before."""
    newest = max(logs, key=lambda log: log.record_before.time)
    is_past = any(log.reaches_point for log in logs)
    witnesses = []
    for log in logs:
        is_newest = log.record_before.time == newest.record_before.time
        is_same_history = log.history.is_known and log.is_marked_like(newest)
        # Nothing was written until the time: the log was set aside, or the database was idle until a later backup.
        is_set_aside = log.kind == ASIDE and is_past and not _has_unreadable_successor(log, logs, point)
        is_idle = log.history.began <= point.value and (is_set_aside or log.copied_at >= point.value)
        is_final = is_idle and is_newest and not log.faults
        if (is_newest or is_same_history) and (log.reaches_point or is_final) and not _is_time_dropped(log, histories):
            witnesses.append(log)
    if witnesses := witnesses or _list_ending_at(logs, point):
        return witnesses
    last = f"The last record that is known before it is of {format_time(max(0, newest.record_before.time))}"
    if is_past:
        cause = "a restore or a promotion" if find_last_promotion((), histories) else "a restore"
        raise _Missing(f"no log is left of the database as it was at {point}: {cause} has replaced it. {last}")
    raise _Missing(f"no log has a record at or after {point}. {last}")


def _has_unreadable_successor(log: Candidate, logs: t.Sequence[Candidate], point: Point) -> bool:
    """Tell whether a later history may have been running at a time, and corruption hides that in all its logs."""
    later = [other for other in logs if log.history.precedes(other.history) and other.history.began <= point.value]
    readable = {other.history for other in later if other.reaches_point or not other.faults}
    return any(other.history not in readable for other in later)


def _is_time_dropped(log: Candidate, histories: t.Collection[History]) -> bool:
    """Tell whether the time falls between the end of a restored or promoted log and the election that continued it."""
    if log.election_after is None:
        return False
    return is_history_begun_between(log.history, histories, log.record_before, log.election_after)


def _list_ending_at(logs: t.Sequence[Candidate], point: Point) -> list[Candidate]:
    """Return the intact logs with a record one tick before a time, as at the end of a span. None can be later."""
    return [log for log in logs if log.record_before.time + 1 == point.value and not log.faults]


def _choose_among_witnesses(selection: _Selection, reference: Candidate, point: Point) -> Candidate:
    """Return the log that has the bytes of the ``reference`` up to the point, lacks no event, and takes the least work.

    Raise ServiceError if a scavenge may have removed events from all of them.
    """
    # A log with a later cut has bytes that an election has removed.
    same = (log for log in selection.left if log.epoch_id == reference.epoch_id and log.cut <= reference.cut)
    same = (log for log in same if not has_other_last_record(log.offer, reference.offer))
    selection.keep(same, otherwise=Reason.OTHER_EPOCH)
    selection.keep((log for log in selection.left if log.is_whole), otherwise=Reason.SCAVENGED)
    if not selection.left:
        raise ServiceError(
            f"a scavenge may have removed events that the database had at {point}, and a node would start without them",
            where=describe_source(reference.offer),
            hint=f"{REFUSED}. It takes a backup from between that point and the scavenge. If that is scavenged too, "
            "the same host needs one from before the point",
            codes=[SCAVENGED],
            remedies=[_SPANS],
        )
    selection.prefer(
        [log for log in selection.left if "unfit_version" not in log.offer], otherwise=Reason.UNFIT_VERSION
    )
    selection.prefer([log for log in selection.left if not log.may_revive], otherwise=Reason.MAY_REVIVE)
    selection.prefer([log for log in selection.left if not log.faults], otherwise=Reason.CORRUPT)
    chosen = max(selection.left, key=lambda log: (log.base_end, bool(log.machine), log.kind == BACKUP))
    selection.keep([chosen], otherwise=Reason.MORE_WORK)
    return chosen


# -- around the choice -------------------------------------------------------------------------------------------------


def find_continuation(surveys: Surveys, offer: Offer) -> Offer | None:
    """Return the longest log of the chosen offer's history if it goes on after the cut, and no node has it."""
    chosen = Candidate.parse(offer["machine"], offer)
    same = [log for log in list_candidates(surveys) if log.is_marked_like(chosen) and log.epoch_id == chosen.epoch_id]
    longest = max(same, key=lambda log: (log.progress, log.kind == NODE, log.kind == ASIDE))
    is_live = chosen.kind == NODE and longest.kind == BACKUP  # the node may only have been surveyed first
    if is_live or longest.kind == NODE or longest.progress.log_end <= chosen.cut:
        return None
    return longest.offer


def refuse_time_of_name(surveys: Surveys, point: Point, continuation: Offer) -> None:
    """Raise ConfigError if the point is the TIME of a directory before-restore-TIME whose log goes on after it.

    The operator probably wants to undo that restore, but the nodes accepted writes after TIME, until they stopped.
    """
    if not point.is_time:
        return
    longer = Candidate.parse(continuation["machine"], continuation)
    for log in list_candidates(surveys):
        name = log.directory_name
        if log.replaced_at == point.value and log.is_marked_like(longer):
            raise ConfigError(
                f"{point} is the time in the name {name}, but the nodes accepted writes after it, until "
                f"{format_time(longer.last_time)}",
                where="restore_until",
                hint=REFUSED,
                codes=[AMBIGUOUS],
                remedies=[
                    Remedy("To undo that restore", Again({"restore_until": name})),
                    Remedy(
                        "To go to that time anyway",
                        Again({"restore_until": format_time(point.value + 1)}),
                        discards="those writes",
                    ),
                ],
            )


def pick_download(codes: t.Collection[str], point: Point, offsite: t.Iterable[str], local: t.Container[str]) -> str:
    """Return the off-site backup that may resolve a refusal with these codes; empty if none is left to try.

    That is the first backup after the time. If a scavenge is in the way, the last one before it is needed too.
    """
    if not point.is_time or not {NOT_IN_LOG, SCAVENGED}.intersection(codes):
        return ""
    dated = sorted((BackupName.parse(name).ticks or 0, name) for name in offsite)
    after = [name for time, name in dated if time >= point.value][:1]
    before = [name for time, name in dated if time < point.value and SCAVENGED in codes][-1:]
    return next((name for name in (*after, *before) if name not in local), "")


def pick_longer_backup(
    surveys: Surveys, point: Point, kept: CutFacts, backups: t.Iterable[t.Mapping[str, t.Any]], *, reaches_point: bool
) -> str:
    """Return the first of these off-site backups after a time that may have more events before it than are ``kept``.

    ``reaches_point``: that log goes on after the time, so only a history that had begun by then can have more.
    """
    related = [log for log in list_candidates(surveys) if log.database == kept["database"]]
    for backup in sorted(backups, key=lambda backup: backup["name"]):
        was_made_after_point = (BackupName.parse(backup["name"]).ticks or 0) >= point.value
        if backup["database"] != kept["database"] or not was_made_after_point:
            continue
        history = History.parse(backup["history"])
        best_end = _estimate_end_before(point, history, backup["position"], reaches_point=reaches_point)
        searched = [log for log in related if log.history == history]
        is_covered = any(log.reaches_point or log.cut >= best_end for log in searched)
        if best_end > kept["end"] and not is_covered:
            return str(backup["name"])
    return ""


def _estimate_end_before(point: Point, history: History, position: int, *, reaches_point: bool) -> int:
    """Return the furthest position up to which a backup that ends at ``position`` can have events before a time."""
    if history.began <= point.value:
        return position
    # The history began after the time, so its earlier events are inherited. A log that reaches the time has them all.
    if reaches_point:
        return 0
    return history.fork or position


def suggest_end(offer: Offer) -> Remedy:
    """Return the command that restores a log up to its last record before the time, and looks for no later one."""
    again = Again({"restore_until": format_time(offer["time_before"] + 1)})
    return Remedy(f"To restore only up to {format_time(offer['time_before'])}", again, discards="later events")


def refuse_failed_backup(
    surveys: Surveys, point: Point, kept: CutFacts, shorter: Remedy, *, reaches_point: bool
) -> None:
    """Raise ServiceError if a backup that is marked FAILED may have more events before a time than are ``kept``."""
    failed = [backup for survey in surveys.values() for backup in survey.get("failed", ())]
    if name := pick_longer_backup(surveys, point, kept, failed, reaches_point=reaches_point):
        raise ServiceError(
            f"backup {name} may have more events before {point} than any other log, but is marked FAILED",
            hint=REFUSED,
            codes=[NOT_IN_LOG],
            remedies=[Remedy("To try that backup anyway", Again({"backup_name": name})), shorter],
        )


def refuse_shorter_log(surveys: Surveys, point: Point, kept: CutFacts, last_time: int) -> None:
    """Raise ServiceError if a host's log, which cannot be cut at a time, has later records before it than a stored one.

    ``kept`` and the ``last_time`` of a record describe the stored log.
    """
    for log in _list_without_replaced(_list_without_old_site(list_candidates(surveys), point)):
        if log.database == kept["database"] and log.record_before.time > last_time and log.cut != kept["end"]:
            fault = f". Corruption in {log.faults[-1]}" if log.faults else ""
            last_record = Again({"restore_until": format_time(log.record_before.time + (0 if log.faults else 1))})
            stored = Again({"restore_until": format_time(last_time + 1)})
            raise ServiceError(
                f"the repository has the log only until {format_time(last_time)}. {describe_source(log.offer)} goes "
                f"on until {format_time(log.record_before.time)}, but cannot be restored to {point}{fault}",
                hint=REFUSED,
                codes=[NOT_IN_LOG],
                remedies=[
                    Remedy("To restore up to the end of that log", last_record),
                    Remedy("To restore only what the repository has", stored, discards="the later events"),
                ],
            )


def describe_source(offer: Offer) -> str:
    """Name the log of an offer, and where it is."""
    return f"{'backup ' if offer['kind'] == BACKUP else ''}{offer['name']} on {offer['machine'] or 'the controller'}"


def collect_offers(surveys: Surveys) -> list[Offer]:
    """Return the offers of all machines, each with the name of its machine."""
    return [candidate.offer for candidate in list_candidates(surveys)]


def name_directory(offer: Offer) -> str:
    """Return the name of the directory of a log that was set aside, as restore_until takes it."""
    return os.path.basename(offer["name"])
