# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the log of the repository that ``latest`` or a time means, and refuses to guess between competing ones."""

from __future__ import annotations

import contextlib
import math
import typing as t

from ....common.errors import Again, CorruptionError, FormatError, Problem, Remedy, ServiceError
from ....database.log import messages
from ....database.log.points import Point, format_time
from ....database.log.summary import describe_event
from ...backup.lookup import CONTESTED
from ...repository import competition
from ...repository.competition import Claim, EpochRange, Rival
from . import stored_logs
from .stored_logs import StoredLog
from .stored_reader import StoredReader

if t.TYPE_CHECKING:
    from ....database.log.records import Record
    from ...repository.manifest import Manifest
    from ...repository.segments import Segment
    from ...repository.survey import Survey


class View(t.NamedTuple):
    """The backups and segments of some ``databases``, ranked by a ``claim``."""

    survey: Survey
    claim: Claim
    databases: t.Container[str]

    @classmethod
    def of_repository(cls, survey: Survey, point: Point | None = None) -> View:
        """Return the view without the databases that the operator has given up, or that did not exist at a time."""
        claim = survey.claims.newest
        databases = {each.backup.database for each in survey.backups}
        if point and point.is_time:
            unborn = {each.backup.database for each in survey.backups if each.times.created >= point.value}
            databases = databases - unborn or databases
        return cls(survey, claim, databases - claim.list_dismissed(survey.list_stretches()) or databases)

    @classmethod
    def of_stretch(cls, survey: Survey, end: EpochRange) -> View:
        """Return the view that a claim of the log with this end would give."""
        return cls(
            survey, survey.claims.newest.renew(end.history, {end.epoch_id}, survey.list_stretches()), {end.database}
        )

    @property
    def backups(self) -> list[Manifest]:
        """The backups, the oldest first."""
        own = (each for each in self.survey.backups if each.backup.database in self.databases)
        return self.claim.rank_backups(each for each in own if each.backup.name not in self.survey.left_out)

    @property
    def segments(self) -> list[Segment]:
        """The segments and placeholders, as far as they have been listed."""
        return self.claim.rank_segments(each for each in self.survey.segments if each.database in self.databases)

    def open_logs(self, choose: t.Callable[[], list[StoredLog]], *, to_end: bool = False) -> t.Iterator[StoredLog]:
        """Yield the logs that ``choose`` returns, each without placeholders. ``to_end``: nor any after its end.

        A placeholder stands for a directory of segments that was not listed yet (segment_list.py). Listing it can
        reveal a gap, so the choice is then repeated.
        """
        logs, done = choose(), set[str]()
        while log := next((each for each in logs if each.manifest.backup.name not in done), None):
            backup, end = log.manifest.backup, math.inf if to_end else log.end
            if backup.position < end and self.survey.segment_list.open_range(backup.database, backup.position, end):
                logs = choose()
            else:
                done.add(backup.name)
                yield log

    def _list_newest_logs(self) -> list[StoredLog]:
        """List the longest log of each database, with any archived or damaged segments."""
        listed = (each for each in self.survey.segment_list.segments if each.database in self.databases)
        return stored_logs.list_newest_logs(self.backups, self.claim.rank_segments(listed))

    def find_latest(self) -> StoredLog | None:
        """Return the newest log that has events of clients, so never that of a new cluster; None if there is none."""
        for whole in self.open_logs(self._list_newest_logs, to_end=True):
            log = whole if self.survey.with_archived else whole.keep_intact()
            backup = log.manifest.backup
            if (
                log is not whole
                or not backup.is_empty
                or (log.segments and StoredReader(self.survey.repository, log).has_events())
            ):
                return log
        return None


class Competitor(t.NamedTuple):
    """A ``log`` that the operator may want, the ``view`` in which it is the current one, and its ``last_event``."""

    view: View
    log: StoredLog
    last_event: Record | None

    def describe(self) -> str:
        """Say whose log this is, and how it ends."""
        hosts = ", ".join(self.view.survey.find_writers(self.log.stretch).hosts) or "unknown hosts"
        end = f"ends at about {format_time(self.log.last_ticks)}"
        if self.last_event:
            end = f"last event {messages.format_event(describe_event(self.last_event))}"
        return f"the log of {hosts} (database {self.log.manifest.backup.database[:8] or 'unknown'}, {end})"


def list_competitors(survey: Survey, current: EpochRange, rivals: t.Iterable[Rival]) -> list[Competitor]:
    """Return the current log and each rival with events that the operator may want; nothing if no rival has any."""
    wanted = []
    for rival in rivals:
        if found := _read_competitor(survey, rival.stretch):
            event = found.last_event  # what cannot be read may have any event
            is_later = not event or (event.time > rival.since and event.position >= rival.position)
            if is_later or rival.has_objected or found.log.beyond_gap:
                wanted.append(found)
    own = _read_competitor(survey, current) if wanted else None
    by_name = {each.log.name: each for each in (own, *wanted) if each}
    return list(by_name.values()) if len(by_name) > 1 else []


def _read_competitor(survey: Survey, end: EpochRange) -> Competitor | None:
    """Describe the longest log that leads to a stretch; None if there is none with events."""
    view, event = View.of_stretch(survey, end), None
    log = view.find_latest()
    if log is None:
        return None
    with contextlib.suppress(FormatError, CorruptionError, ServiceError):  # its restore would name the damage
        event = StoredReader(survey.repository, log).find_last_client_event()
    return Competitor(view, log, event)


def list_competitors_at(view: View, point: Point) -> list[Competitor]:
    """Return the logs that competed at a time, or that compete now for a position; nothing if only one log is meant."""
    survey = view.survey
    if not point.is_time:
        latest = view.find_latest()
        return list_competitors(survey, latest.stretch, survey.list_rivals(latest.stretch)) if latest else []
    created = {each.backup.database: each.times.created for each in survey.backups if each.times.created}
    stretches = survey.list_stretches()
    for each in stretches:  # a manifest of release 2.5 does not say when its database was created
        created[each.database] = min(each.first, created.get(each.database, each.first))
    stretches = [each for each in stretches if max(each.history_began, created[each.database]) < point.value]
    ranked = [each for each in stretches if each.database in view.databases and not view.claim.demotes(*each.key)]
    current = max(ranked, key=lambda each: (max(each.history_began, created[each.database]), each.rank), default=None)
    if current is None:
        return []
    rivals = competition.list_rivals(current, stretches, view.claim, survey.claims.names)
    # A database that had ended before the current one began is not what the cluster had at that time.
    return list_competitors(
        survey, current, (each for each in rivals if each.stretch.last >= created[current.database])
    )


def report_competition(commands: t.Sequence[tuple[Competitor, Again]], point: Point | None = None) -> Problem:
    """Return the refusal that offers a command for each competing log, or for its part before a ``point``."""
    text = (
        f"the repository has {len(commands)} competing logs, so it is not clear which one you mean. This happens when "
        "another cluster of the same name, such as a rehearsal or a new cluster, has used the repository"
    )
    purpose = f"To restore only the events before {point} from" if point else "To restore"
    remedies = [Remedy(f"{purpose} {competitor.describe()}", again) for competitor, again in commands]
    return Problem(CONTESTED, text, stored_logs.UNCHANGED, remedies=remedies)
