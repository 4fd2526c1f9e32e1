# SPDX-License-Identifier: GPL-3.0-or-later
"""Judges whether the repository protects the log of a running node, and lets the operator claim it for that log."""

from __future__ import annotations

import contextlib
import enum
import typing as t

from ...common.errors import FormatError, Playbook, Problem, Remedy, ServiceError, StorageError
from ...database import data_directory, emptiness, history_marker, unmanaged
from ...database.lineage import UNKNOWN_HISTORY, History, Origin
from ...database.log.reader import Log
from ..backup.lookup import CONTESTED
from . import competition, layout, rollback
from .competition import Claim, EpochRange
from .segment_cutter import Branch
from .survey import Survey, read_claims

if t.TYPE_CHECKING:
    from pathlib import Path

    from .manifest import Manifest
    from .storage import Repository

CLAIM_OPTION = "claim_repository"
NEEDED = "backup-needed"


class ForeignRepository(ServiceError):
    """The repository has only backups of another database."""


class Defect(enum.Enum):
    """Why a restore of the latest state would not get a node's log."""

    NO_BACKUP = "the repository has no backup that this cluster's log continues"
    LOST_FILES = "files of the newest backup are missing, corrupt or archived in the repository"
    GAP = "a scavenge has rewritten a part of the log before it was uploaded, so a restore ends there"
    OTHER_DATABASE = "the repository has only backups of another database, so the timers upload nothing"
    SUPERSEDED = "another cluster of this name, such as a rehearsal, has superseded this one in the repository"
    SHARED = "the repository also has the log of another cluster of this name, so a restore must name its backup"

    @property
    def needs_backup(self) -> bool:
        """True if a new backup ends this defect. The others need a decision of the operator."""
        return self in (Defect.NO_BACKUP, Defect.LOST_FILES, Defect.GAP)

    def report(self, cluster: str, *, is_empty: bool = False, is_unmanaged: bool = False) -> Problem:
        """Return the problem with its remedies. ``is_empty``: no client has written to the log, so it has no claim."""
        if self.needs_backup:
            hint = "Check the lifecycle rules of the bucket" if self is Defect.LOST_FILES else ""
            return Problem(NEEDED, self.value, hint, remedies=[Remedy("To make a new backup", Playbook("backup"))])
        way_out = suggest_restore(cluster, is_unmanaged=is_unmanaged) if is_empty else suggest_claim(cluster)
        return Problem(CONTESTED, self.value, "", remedies=[Remedy("To see what it has", Playbook("backups")), way_out])


def suggest_restore(cluster: str, *, is_unmanaged: bool) -> Remedy:
    """Return the command that brings the database of the repository back to new hosts."""
    if is_unmanaged:
        return unmanaged.suggest_export("To get that database back", cluster)
    restore = Playbook("restore", {"backup_name": "latest", "stop_cluster": cluster})
    return Remedy("To get that database back", restore)


def suggest_claim(cluster: str) -> Remedy:
    """Return the command that makes the running cluster the current one of its repository."""
    return Remedy("If this cluster has the data that you want to keep", Playbook("backup", {CLAIM_OPTION: cluster}))


class OwnLog(t.NamedTuple):
    """Identifies the log of a node. Encryption at rest hides its ``branch``, and can leave ``database`` empty."""

    database: str
    history: History
    branch: Branch | None
    is_unmanaged: bool = False

    @classmethod
    def read(cls, db: Path) -> OwnLog:
        """Read the log in a directory. No file stays open."""
        history = history_marker.read_history(db, if_unmarked=UNKNOWN_HISTORY)
        try:
            branch = Branch(Log(db))
        except FormatError:
            found = data_directory.find(str(db), salvage=True)
            return cls(found.identity if found else "", history, None)
        return cls(branch.spans[0].epoch.id, history, branch, unmanaged.is_unmanaged(db))

    def settle(self, survey: Survey) -> OwnLog:
        """Return this log with its present history, which for an unmanaged node only the repository shows."""
        if not (self.is_unmanaged and self.branch):
            return self
        return self._replace(history=rollback.find_history(self.branch, survey, self.history))

    @property
    def epochs(self) -> set[str]:
        """The IDs of the log's epochs. The empty one stands for those that cannot be read, as in a manifest."""
        return {span.epoch.id for span in self.branch.spans} if self.branch else {""}

    def find_base(self, backups: t.Iterable[Manifest]) -> Manifest | None:
        """Return the backup that has most of this log; None if it continues none. ``backups``: the oldest first."""
        own = [each for each in backups if each.backup.database == self.database and not each.backup.corrupt]
        if not self.branch:
            return own[-1] if own else None
        own = [each for each in own if self.branch.has(each.epoch_id, each.backup.position)]
        return max(reversed(own), key=lambda each: each.backup.position, default=None)

    def locate(self, stretches: t.Iterable[EpochRange]) -> EpochRange:
        """Return the stretch in which this log ends. An unknown history is taken from the stored ones."""
        began, epochs = self.history.began, self.epochs
        if not self.history.is_known:
            began = max((each.history_began for each in stretches if each.epoch_id in epochs), default=0)
        if not self.branch:
            return EpochRange(self.database, began, "", -1, 0, 0, began, began)
        epoch, end = self.branch.spans[-1].epoch, self.branch.log.end
        return EpochRange(self.database, began, epoch.id, epoch.number, epoch.position, end, epoch.time, epoch.time)


def is_foreign(database: str, backups: t.Sequence[Manifest], claim: Claim) -> bool:
    """Tell whether the repository has events only of other databases, and was not claimed for this one.

    The database of the oldest backup may have all its events in segments, so it is never foreign.
    """
    stored = {each.backup.database for each in backups if not each.backup.is_empty}
    return bool(database and stored) and database not in (*stored, claim.database, backups[0].backup.database)


def require_own(repository: Repository, database: str) -> None:
    """Raise ForeignRepository if a timer must not upload a backup of this database."""
    if is_foreign(database, repository.list_backups().backups, read_claims(repository).newest):
        raise ForeignRepository.of(Defect.OTHER_DATABASE.report(repository.rclone.cluster))


def find_conflict(survey: Survey, own: OwnLog) -> Defect | None:
    """Return the defect of a repository that another cluster uses too; None if there is no sign of one."""
    claim, stretches = survey.claims.newest, survey.list_stretches()
    if is_foreign(own.database, survey.backups, claim):
        return Defect.OTHER_DATABASE
    end = own.locate(stretches)
    is_given_up = claim.demotes(*end.key) or own.database in claim.list_dismissed([*stretches, end])
    if is_given_up or _find_successor(end, stretches, claim):
        return Defect.SUPERSEDED
    others = {each.backup.database for each in survey.backups if not each.backup.is_empty} - {own.database}
    rivals = competition.list_rivals(
        end, sorted([*stretches, end], key=lambda each: each.rank), claim, survey.claims.names
    )
    return Defect.SHARED if any(_is_evident(each, end, own, others) for each in rivals) else None


def _is_evident(rival: competition.Rival, end: EpochRange, own: OwnLog, others: t.Container[str]) -> bool:
    """Tell whether a rival counts without a look at its events. ``others``: the other databases that have events."""
    theirs = rival.stretch
    if rival.has_objected or theirs.database != own.database:
        return rival.has_objected or theirs.database in others
    if rival.position or (own.branch and own.branch.has(theirs.epoch_id, theirs.end)):  # given up, or part of this log
        return False
    if theirs.history == end.history:
        return theirs.start < end.end  # else this node may only lag
    return own.history.origin is not Origin.PROMOTION  # the servers of an old site write events of their own


def _find_successor(end: EpochRange, stretches: t.Sequence[EpochRange], claim: Claim) -> EpochRange | None:
    """Return the end of the newest history of the same database, if that is later and was not given up."""
    later = [each for each in stretches if each.database == end.database and each.history_began > end.history_began]
    return next((each for each in reversed(later) if not claim.demotes(*each.key)), None)


def object_to_successor(survey: Survey, own: OwnLog) -> None:
    """Record that this cluster still runs, if another one was restored from its backups.

    An idle log would otherwise look like one whose hosts were lost. The old site is expected to return after a
    promotion, so it does not object.
    """
    stretches = survey.list_stretches()
    end = own.locate(stretches)
    successor = _find_successor(end, stretches, survey.claims.newest)
    name = competition.name_objection(end.history, successor.history_began) if successor else ""
    if successor and name not in survey.claims.names:
        with contextlib.suppress(StorageError):  # the defect is reported anyway, and the next look tries again
            if History.parse(survey.find_writers(successor).history).origin is not Origin.PROMOTION:
                survey.repository.rclone.write(f"{layout.CLAIMS}/{name}", b"running\n")


def claim_repository(repository: Repository, db: Path, *, check: bool) -> list[str]:
    """Make the log in ``db`` the current one, and return a warning for each log that it displaces. Deletes nothing."""
    if emptiness.is_empty(db):
        raise ServiceError(
            "no client has written to this database, so it must not displace the ones in the repository",
            where=CLAIM_OPTION,
            hint="Nothing was changed. On new hosts, restore a backup instead",
            codes=[CONTESTED],
            remedies=[Remedy("To list them", Playbook("backups"))],
        )
    survey = Survey(repository)
    own = OwnLog.read(db).settle(survey)  # read last, so that it has every uploaded epoch
    stretches = survey.list_stretches()
    end = own.locate(stretches)
    claim = survey.claims.newest.renew(end.history, own.epochs, stretches)
    if claim == survey.claims.newest:
        return []
    if not check:
        path = f"{layout.CLAIMS}/{survey.claims.number + 1:06}.{layout.make_run_id()}"
        repository.rclone.write(path, claim.to_bytes())
    warnings = []
    for other in (each.stretch for each in survey.list_rivals(end)):
        hosts = ", ".join(survey.find_writers(other).hosts) or "another cluster"
        warnings.append(
            f"The log of {hosts} (database {other.database[:8]}, up to position {other.end}) "
            f"{'would be' if check else 'is'} given up. Its backups can still be restored by name. "
            "If that cluster still runs, give it another eventstore_backup_repository"
        )
    return warnings
