# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides between the logs on the hosts and those in off-site storage, in the order of ``preferences.list_rules``.

A restore (offsite.py) and an export (exporting/export_source.py) both decide here, so that they get the same events.
"""

from __future__ import annotations

import contextlib
import enum
import functools
import typing as t

from ....common.errors import Again, CorruptionError, Remedy, ServiceError, StorageError, read_problem
from ....database.backup_manifest import BackupName
from ....database.log.points import format_time, read_time
from ....database.restore_name import RestoreName
from ....host.coordination import ModuleFailed
from ...repository.log_name import LogName
from ..choice import losses, source_choice, target_choice
from ..choice.candidates import Candidate, CutFacts, Offer, list_candidates
from ..choice.sources import can_start_with
from ..staging.blueprint import Blueprint
from .preferences import Rule, list_rules
from .stored_logs import suggest_name
from .stored_reader import Description
from .stored_task import AroundPoint, FoundPoint

if t.TYPE_CHECKING:
    from ....database.log.points import Point


# How unusable storage shows itself: to a restore as a failed module, and to an export directly.
_FAILURES = (ModuleFailed, StorageError, CorruptionError)


class Action(enum.Enum):
    """What the caller has to do with a decision."""

    USE_HOSTS = enum.auto()  # go on with the choice among the local logs, which may be a refusal
    USE_REPOSITORY = enum.auto()  # take the named backup or log straight from the repository
    DOWNLOAD = enum.auto()  # make the named backup a local one, survey it, and decide again


class Decision(t.NamedTuple):
    """An ``action`` on the backup or log ``name``, with ``warnings`` for the preview or the ``reason`` of a download.

    ``shorter``: the command for the source at hand, which ``refuse_early_end`` offers if the download fails.
    """

    action: Action
    name: str = ""
    warnings: t.Sequence[str] = ()
    reason: str = ""
    shorter: Remedy | None = None


_USE_HOSTS = Decision(Action.USE_HOSTS)


class Situation(t.NamedTuple):
    """What differs between one restore or export and another."""

    nothing_was_done: str  # the hint of a refusal
    has_repository: bool
    version: str = ""  # of the nodes that get the log; an export does not know it
    sees_all_hosts: bool = True  # an export sees only one, whose log may be outdated
    interrupted: str = ""  # the name of the restore that this run has to finish
    list_other_storage: t.Callable[[], t.Sequence[str]] | None = None  # runs eventstore_backup_list
    can_receive: bool = False  # eventstore_backup_receive is set


class Sources(t.Protocol):
    """What the search reads. None of this changes a file. ``downloaded``: the backups that this run has fetched."""

    downloaded: list[str]

    @property
    def surveys(self) -> source_choice.Surveys:
        """Where each local log would be cut, by place."""

    @property
    def home(self) -> str:
        """The place in which two backups would be combined."""

    def choose_local(self) -> target_choice.TargetChoice:
        """Choose among the local logs; raise ServiceError if none has the point."""

    def needs_stored_copy(self, name: str) -> bool:
        """Tell whether a backup has no intact local copy, and the repository may have one."""

    def look_around(self, point: Point, /) -> AroundPoint:
        """Find what the repository has at and before a point."""

    def describe(self, name: str) -> Description:
        """List the files of a backup or a log of the repository, and read its last event."""


class _LocalChoice(t.NamedTuple):
    """The best local log for a point. ``missing``: the refusal if there is none, and off-site storage could help."""

    source: Offer | None = None
    may_lack_events: bool = False
    missing: ServiceError | None = None


class PointSearch:
    """Makes the decisions of one run. ``describe`` remembers its answers, since each costs a download."""

    def __init__(self, sources: Sources, situation: Situation, warn: t.Callable[[str], None]) -> None:
        """Read nothing yet."""
        self._sources, self._situation, self._warn = sources, situation, warn
        self.describe = functools.cache(sources.describe)
        self._around: AroundPoint | None = None
        self._local: _LocalChoice | None = None

    def decide(self, name: str, point: Point | None) -> Decision:
        """Say where the log for backup_name and restore_until comes from. ``latest`` has become a name by now."""
        self._local = None  # a backup may have been downloaded since the last call
        for rule in list_rules(name, point, sees_all_hosts=self._situation.sees_all_hosts):
            if decision := self._apply(rule, name, point):
                return decision
        if point:
            self._refuse_with_stored_problem(point)
        return _USE_HOSTS

    def look_around(self, point: Point) -> AroundPoint:
        """Return what the repository has around the point of this run; nothing if there is no repository."""
        if self._around is None:
            self._around = self._sources.look_around(point) if self._situation.has_repository else AroundPoint()
        return self._around

    # The rules. Each returns None if it does not apply.

    def _apply(self, rule: Rule, name: str, point: Point | None) -> Decision | None:
        """Try one rule for a name or a point."""
        if rule is Rule.LOCAL_COPY:
            return None if self._sources.needs_stored_copy(name) else _USE_HOSTS
        if rule is Rule.STORED_COPY:
            action = Action.DOWNLOAD if point else Action.USE_REPOSITORY  # only a local backup can be cut
            return Decision(action, name, reason="There is no intact local copy")
        if rule is Rule.OLD_DATA:
            return _USE_HOSTS
        methods = {
            Rule.COMPLETE_SEGMENTS: self._try_complete_segments,
            Rule.BEFORE_UPGRADE: self._try_before_upgrade,
            Rule.INTERRUPTED: self._try_interrupted,
            Rule.LOCAL_LOG: self._try_local_log,
            Rule.MOST_EVENTS: self._try_most_events,
            Rule.SEGMENTS: self._try_segments,
            Rule.LATER_BACKUP: self._try_later_backup,
        }
        return methods[rule](point) if point else None

    def _try_complete_segments(self, point: Point) -> Decision | None:
        """Take segments that pass the point, without reading any local log."""
        found = self.look_around(point).at
        return _use_stored(found) if found.exact and not found.warnings else None

    def _try_before_upgrade(self, point: Point) -> Decision | None:
        """Look for another source if only an upgraded log has the point, and the nodes go back to the old version."""
        source = self._choose_local().source
        return self._find_before_upgrade(point, source) if source and "unfit_version" in source else None

    def _try_interrupted(self, point: Point) -> Decision | None:
        """Take the log with which an interrupted restore began, from the hosts if they have it."""
        history, local = self._situation.interrupted, self._choose_local()
        if history and local.missing:
            return self._find_log_of_interrupted_run(point)
        if not (history and local.source and point.is_time):
            return None
        surveys, kept = self._sources.surveys, local.source["kept"]
        if target_choice.check_same_log(surveys, history, kept, is_in_doubt=local.may_lack_events):
            return self._find_log_of_interrupted_run(point) or self._look_for_more(point, local.source)
        return _USE_HOSTS

    def _try_local_log(self, point: Point) -> Decision | None:
        """Stay with the hosts, unless they lack the point or may lack events before it."""
        local = self._choose_local()
        is_in_doubt = local.source and point.is_time and local.may_lack_events
        return None if local.missing or is_in_doubt else _USE_HOSTS

    def _try_most_events(self, point: Point) -> Decision | None:
        """Compare the best local log, if there is one, with off-site storage."""
        source = self._choose_local().source
        return self._look_for_more(point, source) if source else None

    def _try_segments(self, point: Point) -> Decision | None:
        """Take the segments that lead to the point. If they may lack events, look for those first."""
        found = self.look_around(point).at
        if not found.exact:
            return None
        if found.warnings and not self._situation.interrupted:
            return self._fill_gap(point, found)
        return _use_stored(found)

    def _try_later_backup(self, point: Point) -> Decision | None:
        """Download a backup that may have the point. Raise ServiceError if there is no command to get it."""
        situation, refusal = self._situation, self._choose_local().missing
        if refusal is None:
            return None
        name = self._pick_backup(point, refusal)
        if name and not (name in self.look_around(point).at.backups or situation.can_receive):
            hint = f"{situation.nothing_was_done} Off-site backup {name} may help: set eventstore_backup_receive"
            raise ServiceError(refusal.problem, hint=hint, codes=refusal.codes)
        if name := name or self._pick_past_corruption(point):
            return Decision(Action.DOWNLOAD, name, reason=f"No local log can be restored to {point}")
        return None

    def _choose_local(self) -> _LocalChoice:
        """Choose among the local logs, once for each decision."""
        if self._local is None:
            try:
                target = self._sources.choose_local()
                self._local = _LocalChoice(target.source, target.may_lack_events)
            except ServiceError as refusal:
                is_missing = {source_choice.NOT_IN_LOG, source_choice.SCAVENGED}.intersection(refusal.codes)
                self._local = _LocalChoice(missing=refusal if is_missing else None)
        return self._local

    # No local log has the point

    def _refuse_with_stored_problem(self, point: Point) -> None:
        """Raise the refusal of the hosts together with the repository's, if that says why it lacks the point too."""
        refusal, problem = self._choose_local().missing, self.look_around(point).at.problem
        if refusal and problem:
            stored, hint = read_problem(problem), self._situation.nothing_was_done
            text = f"{stored.text}. On the hosts, {refusal.problem}"
            raise ServiceError(text, hint=hint, codes=refusal.codes, remedies=stored.remedies)

    def _find_log_of_interrupted_run(self, point: Point) -> Decision | None:
        """Take the repository's log that ends where the name of the restore says; None if there is none."""
        fork, stored = RestoreName.parse(self._situation.interrupted).fork, self.look_around(point)
        ends = {backup["name"]: backup["position"] for backup in stored.backups}
        for found in (stored.at, *stored.earlier):
            log = LogName.parse(found.exact)
            if fork and fork == (log.end if log else ends.get(found.exact)):
                return _use_stored(found)
        return None

    def _pick_backup(self, point: Point, refusal: ServiceError) -> str:
        """Return the off-site backup that may resolve a refusal; empty if none is left to try."""
        sources, stored, list_others = (
            self._sources,
            self.look_around(point).at.backups,
            self._situation.list_other_storage,
        )
        offsite = [*stored, *list_others()] if list_others else stored
        name = source_choice.pick_download(refusal.codes, point, offsite, self._list_usable_backups())
        if name or source_choice.SCAVENGED not in refusal.codes:
            return name
        # The backups before and after a scavenge are combined only if both are in one place.
        own = [offer["name"] for offer in sources.surveys[sources.home]["offers"] if not offer["faults"]]
        return source_choice.pick_download(refusal.codes, point, stored, [*own, *sources.downloaded])

    def _pick_past_corruption(self, point: Point) -> str:
        """Return a backup of the repository that continues a local log which is corrupt before a time; else empty."""
        for offer in source_choice.collect_offers(self._sources.surveys) if point.is_time else ():
            is_cut_short = offer["faults"] and not offer["reaches"]
            if is_cut_short and (name := self._pick_longer_backup(point, offer["kept"], reaches_point=False)):
                return name
        return ""

    def _fill_gap(self, point: Point, found: FoundPoint) -> Decision:
        """Look for the events that an earlier restore has dropped from the repository's log, just before a time."""
        kept, shorter = self.describe(found.exact)["kept"], suggest_name(found.exact, found.time_before)
        if found.time_before + 1 < point.value:  # else no record fits into the gap
            with refuse_early_end(shorter):
                if name := self._pick_longer_backup(point, kept, reaches_point=True):
                    reason = f"The repository's log may lack events before {point}"
                    return Decision(Action.DOWNLOAD, name, reason=reason, shorter=shorter)
                found = self._find_earlier_log(point, found.database, found.time_before) or found
            kept, shorter = self.describe(found.exact)["kept"], suggest_name(found.exact, found.time_before)
            source_choice.refuse_failed_backup(self._sources.surveys, point, kept, shorter, reaches_point=True)
        source_choice.refuse_shorter_log(self._sources.surveys, point, kept, found.time_before)
        return _use_stored(found)

    def _find_before_upgrade(self, point: Point, local: Offer) -> Decision:
        """Take segments with all records of a local log before a point, or else a backup of a version that fits."""
        stored, kept = self.look_around(point), local["kept"]
        for found in (stored.at, *stored.earlier):
            if found.exact and (found.database, found.time_before) == (kept["database"], local["time_before"]):
                # A segment has the version of its uploader, which for the last old records can be the new one.
                uploader = Blueprint.unpack(self.describe(found.exact)["blueprint"]).version
                if can_start_with(self._situation.version, uploader):
                    return _use_stored(found)
        for backup in stored.backups:
            is_same_log = backup["database"] == kept["database"] and backup["history"] in ("", local["history"])
            if (
                is_same_log
                and backup["position"] >= kept["end"]
                and can_start_with(self._situation.version, backup["version"])
            ):
                if (backup["epoch_id"], backup["position"]) == (local["epoch"], kept["end"]):
                    return Decision(Action.USE_REPOSITORY, backup["name"])
                if not self._sources.downloaded:
                    reason = f"The local logs are of version {local['unfit_version']}"
                    return Decision(Action.DOWNLOAD, backup["name"], reason=reason)
        return _USE_HOSTS

    # The best local log may lack events

    def _look_for_more(self, point: Point, source: Offer) -> Decision:
        """Do ``_compare_with_storage``. If the storage cannot be used, refuse, and offer the end of the local log."""
        local, shorter = Candidate.parse(source["machine"], source), source_choice.suggest_end(source)
        if local.record_before.time + 1 == point.value and not self._situation.interrupted:  # no record can be missing
            return _USE_HOSTS
        with refuse_early_end(shorter):
            return self._compare_with_storage(point, local)._replace(shorter=shorter)

    def _compare_with_storage(self, point: Point, local: Candidate) -> Decision:
        """Prefer segments that pass a time, then a longer backup, then a longer log that ends before that time."""
        found = self.look_around(point).at
        is_related = found.database == local.database
        if found.warnings or not is_related:  # else the segments show all that was written until then
            name = self._pick_longer_backup(point, local.offer["kept"], reaches_point=local.reaches_point)
            if name := name or self._pick_second_backup(point, local):
                reason = f"The local logs may lack events before {point}"
                return Decision(Action.DOWNLOAD, name, reason=reason)
            known = max(local.record_before.time, found.time_before if is_related else 0)
            found = self._find_earlier_log(point, local.database, known) or found
        return self._prefer_to(local, found) if found.has_more_than(local) else _USE_HOSTS

    def _prefer_to(self, local: Candidate, found: FoundPoint) -> Decision:
        """Take a log of the repository that has later records than a local one, if its events follow those."""
        is_same_history = local.history.is_known and local.history.began == found.history_began
        if not (is_same_history or found.follows(local)):
            self._warn(
                "The repository has other events before that time: dropped by a restore, or possibly of the old site "
                f"after a promotion. To restore those instead, use backup_name={found.exact} without restore_until"
            )
            return _USE_HOSTS
        if self.describe(found.exact)["kept"]["last"] == local.offer["kept"]["last"]:  # it has only more elections
            return _USE_HOSTS
        end = format_time(local.record_before.time + 1)
        fallback = f"The hosts lack the last of these events. To restore only what they have, use restore_until={end}"
        return Decision(Action.USE_REPOSITORY, found.exact, [*found.warnings, fallback])

    def _find_earlier_log(self, point: Point, database: str, known: int) -> FoundPoint | None:
        """Return the repository's log whose last event is after the ``known`` time, and before the point."""
        for found in self.look_around(point).earlier:
            if found.database == database and found.time_before > known:
                written = self._read_last_time(found.exact)
                if known < written < point.value:
                    return found._replace(warnings=[losses.format_early_end(written, point.value)])
        return None

    def _pick_longer_backup(self, point: Point, kept: CutFacts, *, reaches_point: bool) -> str:
        """Return a backup of the repository that may have more events before a time than a log; empty if none may."""
        local = self._list_usable_backups()
        backups = [backup for backup in self.look_around(point).backups if backup["name"] not in local]
        longer = [it["name"] for it in backups if it["database"] == kept["database"] and it["position"] > kept["end"]]
        begun = max((name for name in longer if (BackupName.parse(name).ticks or 0) < point.value), default="")
        if begun and self._read_last_time(begun) >= point.value:
            return str(begun)  # it was still being copied at that time
        return source_choice.pick_longer_backup(
            self._sources.surveys, point, kept, backups, reaches_point=reaches_point
        )

    def _pick_second_backup(self, point: Point, local: Candidate) -> str:
        """Return a backup that can show whether the node of another has lagged. Other storage lists only names."""
        list_others, witnesses = self._situation.list_other_storage, list_candidates(self._sources.surveys)
        is_proven = any(log.reaches_point and log.is_marked_like(local) for log in witnesses)
        if is_proven or not (local.copied_at and list_others and self._situation.can_receive):
            return ""
        names = sorted({local.name, *list_others()})
        later = [name for name in names if (BackupName.parse(name).ticks or 0) >= point.value]
        return next((name for name in later[:2] if name not in self._list_usable_backups()), "")

    def _list_usable_backups(self) -> list[str]:
        """Name the backups that need no download. A corrupt local copy must not hide an intact one."""
        offers = source_choice.collect_offers(self._sources.surveys)
        return [*self._sources.downloaded, *(offer["name"] for offer in offers if not offer["faults"])]

    def _read_last_time(self, name: str) -> int:
        """Return the time of a stored log's last event; 0 if unknown. A listing says only when a backup was begun."""
        last = self.describe(name)["kept"]["last"]
        return (read_time(last["time"]) or 0) if last else 0


@contextlib.contextmanager
def refuse_early_end(shorter: Remedy | None) -> t.Iterator[None]:
    """Turn a failure to get a longer log into a refusal that offers the ``shorter`` one, if there is any."""
    try:
        yield
    except _FAILURES as error:
        if shorter is None:
            raise
        raise ServiceError(
            f"off-site storage may have more events up to that time, but they cannot be used: {error}",
            hint=source_choice.REFUSED,
            codes=[source_choice.NOT_IN_LOG],
            remedies=[Remedy("When you have fixed that", Again()), shorter],
        ) from None


def _use_stored(found: FoundPoint) -> Decision:
    """Return the decision for a log of the repository."""
    return Decision(Action.USE_REPOSITORY, found.exact, found.warnings)


def has_intact_copy(surveys: source_choice.Surveys) -> bool:
    """Tell whether a local copy of the named backup will do. An encrypted log has no offer, but can be complete."""
    for survey in surveys.values():
        is_intact = survey.get("is_complete") and not any(offer["faults"] for offer in survey["offers"])
        if is_intact or any(offer["reaches"] for offer in survey["offers"]):
            return True
    return False
