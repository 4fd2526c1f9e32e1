# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the logs of a repository that compete for being the current one. Does no I/O.

A restore or a promotion begins a history that outranks all earlier ones. That is right if the earlier log has ended by
then. If it goes on, as production does beside a rehearsal, the two compete, and only the operator can choose. So do
two databases. A *claim* records the choice.

``history_began`` is the time of that restore or promotion, or 0. Three things follow from it:

- It identifies the history within its database: ``EpochRange.history`` and ``identify_history``.
- It ranks the histories: ``EpochRange.rank``. A claim lowers it to GIVEN_UP, which is no time: ``is_given_up``.
- It tells a history's own records from those that it has inherited: ``has_own_records``.
"""

from __future__ import annotations

import dataclasses
import json
import typing as t

from ...common.errors import FormatError
from ...common.untrusted_input import parse_json
from ...database.backup_manifest import BackupName
from ...database.lineage import History
from ...database.log.points import read_time

if t.TYPE_CHECKING:
    from .manifest import Manifest
    from .segments import Segment

GIVEN_UP = -1  # as the beginning of a history, this ranks below every other
_ANY = "*"


class EpochRange(t.NamedTuple):
    """What the repository has of one epoch in one history, in segments or as the end of backups.

    ``start``, ``end``: positions. ``first``, ``last``: the earliest and the latest known time, in ticks.
    ``restored``: the time of the history's first record, if a backup states it.
    """

    database: str
    history_began: int
    epoch_id: str
    epoch_number: int
    start: int
    end: int
    first: int
    last: int
    restored: int = 0

    @property
    def history(self) -> tuple[str, int]:
        """Identifies the history among those of all databases."""
        return self.database, self.history_began

    @property
    def key(self) -> tuple[str, int, str]:
        """Identifies the stretch, also when it has grown."""
        return self.database, self.history_began, self.epoch_id

    @property
    def rank(self) -> tuple[int, int, int]:
        """Without a claim, the stretch with the highest rank is the end of its database's current log."""
        return self.history_began, self.epoch_number, self.end


class Claim(t.NamedTuple):
    """The operator's word that a log is the current one: the one of this ``database`` and ``history_began``.

    ``given_up``: where each stretch that is no part of it ended at that moment, by ``EpochRange.key``. A claim says
    nothing about what is written later, so a later restore outranks it, and later events of another log compete again.
    ``demoted``: the keys of those that could outrank this or an earlier claim. The epoch * stands for a whole history.
    """

    database: str = ""
    history_began: int = GIVEN_UP
    given_up: t.Mapping[tuple[str, int, str], int] = {}
    demoted: frozenset[tuple[str, int, str]] = frozenset()

    def renew(self, history: tuple[str, int], epochs: t.Container[str], stretches: t.Sequence[EpochRange]) -> Claim:
        """Return the claim that follows this one, for the log of a history that has these epochs."""
        others = [each for each in stretches if each.history != history or each.epoch_id not in epochs]
        own = {history, *(each.history for each in stretches if each.epoch_id and each.epoch_id in epochs)}
        demoted = {key for key in self.demoted if key[2] not in epochs and (key[2] != _ANY or key[:2] not in own)}
        for each in others:
            if each.history == history:  # as on a copy of a virtual machine
                demoted.add(each.key)
            elif each.database == history[0] and each.history > history:
                demoted.add((*each.history, _ANY))
        return Claim(*history, {each.key: each.end for each in others}, frozenset(demoted))

    @classmethod
    def parse(cls, content: bytes) -> Claim:
        """Read a stored claim; raise FormatError if it is damaged."""
        stored = parse_json(content)
        try:
            given_up = {
                (str(database), int(began), str(epoch)): int(end) for database, began, epoch, end in stored["given_up"]
            }
            demoted = frozenset((str(database), int(began), str(epoch)) for database, began, epoch in stored["demoted"])
            return cls(str(stored["database"]), int(stored["history_began"]), given_up, demoted)
        except (LookupError, TypeError, ValueError, OverflowError) as error:
            raise FormatError(f"the claim is incomplete: {error!r}") from None

    def to_bytes(self) -> bytes:
        """Return the claim as it is stored."""
        given_up = sorted([*key, end] for key, end in self.given_up.items())
        return json.dumps({**self._asdict(), "given_up": given_up, "demoted": sorted(self.demoted)}).encode() + b"\n"

    @property
    def history(self) -> tuple[str, int]:
        """The claimed history, as ``EpochRange.history``."""
        return self.database, self.history_began

    def demotes(self, database: str, history_began: int, epoch_id: str) -> bool:
        """Tell whether an epoch was given up that could outrank the claimed log of the same database."""
        return (database, history_began, epoch_id) in self.demoted or (database, history_began, _ANY) in self.demoted

    def find_end(self, stretch: EpochRange) -> int:
        """Return the position up to which the log of a stretch was given up, in this or an earlier epoch; else 0."""
        if stretch.key in self.given_up or stretch.history == self.history:
            return self.given_up.get(stretch.key, 0)
        return max((end for key, end in self.given_up.items() if key[:2] == stretch.history), default=0)

    def list_dismissed(self, stretches: t.Sequence[EpochRange]) -> set[str]:
        """Return the other databases that were given up, and have not been restored since."""
        known = {key[:2] for key in self.given_up}
        restored = {each.database for each in stretches if each.history not in known}
        return {database for database, _began in known} - restored - {self.database}

    def rank_segments(self, listed: t.Iterable[Segment]) -> list[Segment]:
        """Return the segments, with the lowest rank for those that this claim demotes."""
        ranked = []
        for each in listed:
            is_demoted = self.demotes(each.database, each.history_began, each.epoch_id)
            ranked.append(each._replace(history_began=GIVEN_UP) if is_demoted else each)
        return ranked

    def rank_backups(self, backups: t.Iterable[Manifest]) -> list[Manifest]:
        """Return the backups, with the lowest rank for those that this claim demotes."""
        ranked = []
        for each in backups:
            is_demoted = self.demotes(each.backup.database, each.history_began, each.epoch_id)
            ranked.append(dataclasses.replace(each, rank=GIVEN_UP) if is_demoted else each)
        return ranked


def is_given_up(ranked: Segment | Manifest) -> bool:
    """Tell whether a claim has demoted a segment or a backup, as ``rank_segments`` and ``rank_backups`` return it."""
    return ranked.history_began == GIVEN_UP


def identify_history(segment: Segment) -> tuple[str, int]:
    """Return the history that has uploaded a segment, as ``EpochRange.history``."""
    return segment.database, segment.history_began


def has_own_records(segment: Segment) -> bool:
    """Tell whether a segment was written in its history. A restored node also uploads records from before that."""
    return segment.history_began <= segment.ticks


def infer_histories(backups: t.Iterable[Manifest], listed: t.Iterable[Segment]) -> list[Manifest]:
    """Rank each backup of an unknown history with the segments of its epoch, or else with the backup before it."""
    of_epoch = {each.epoch_id: each.history_began for each in sorted(listed, key=lambda each: each.end)}
    ranked, previous = [], dict[str, int]()
    for each in backups:
        began = of_epoch.get(each.epoch_id, previous.get(each.backup.database, 0))
        ranked.append(each if History.parse(each.backup.history).is_known else dataclasses.replace(each, rank=began))
        previous[each.backup.database] = ranked[-1].history_began
    return ranked


def describe_segment(segment: Segment) -> EpochRange:
    """Return the stretch that one segment shows."""
    epoch = (segment.epoch_id, segment.epoch_number, segment.epoch_position)
    return EpochRange(segment.database, segment.history_began, *epoch, segment.end, segment.ticks, segment.ticks)


def describe_backup(manifest: Manifest) -> EpochRange:
    """Return the stretch that one backup shows. Its date stands in for times that its manifest lacks."""
    backup, made = manifest.backup, read_time(manifest.backup.time) or 0
    epoch = (manifest.epoch_id, manifest.epoch_number, backup.epoch)
    times = (manifest.times.elected or made, manifest.times.ended or made, manifest.times.restored)
    return EpochRange(backup.database, manifest.history_began, *epoch, backup.position, *times)


def list_stretches(backups: t.Iterable[Manifest], listed: t.Iterable[Segment]) -> list[EpochRange]:
    """List what running clusters have stored, the lowest rank first. Imported and cut backups compete with nothing."""
    copies = [each for each in backups if not (each.backup.cut_of or BackupName.parse(each.backup.name).is_imported)]
    by_key: dict[tuple[str, int, str], EpochRange] = {}
    for new in (*map(describe_backup, copies), *map(describe_segment, listed)):
        old = by_key.get(new.key, new)
        by_key[new.key] = new._replace(
            end=max(old.end, new.end),
            first=min(old.first, new.first),
            last=max(old.last, new.last),
            restored=old.restored,
        )
    return sorted(by_key.values(), key=lambda each: each.rank)


class Rival(t.NamedTuple):
    """The end of a log that competes if it has a client's event after the time ``since`` and from ``position`` on.

    ``has_objected``: its cluster was running when it was superseded, so it competes even without such an event.
    """

    stretch: EpochRange
    since: int
    position: int
    has_objected: bool


def name_objection(history: tuple[str, int], superseded_by: int) -> str:
    """Name the note by which a running cluster says that it has seen a later history of its database."""
    return f"running_{history[0]}_{history[1]}_{superseded_by}"


def list_rivals(
    current: EpochRange, stretches: t.Sequence[EpochRange], claim: Claim, notes: t.Container[str]
) -> list[Rival]:
    """List the logs that have gone on since the ``current`` one has taken their place, or was claimed.

    ``stretches``: the lowest rank first. ``notes``: the names of the objections.
    """
    own = [each for each in stretches if each.history == current.history]
    others = {each.history: each for each in stretches if each.history != current.history}
    rivals = []
    for end in (*others.values(), *_list_dead_ends(own, current)):
        if bool(end.database) != bool(current.database):  # encryption hides the ID, so they can be the same
            continue
        since, position = _find_takeover(end, current, stretches), claim.find_end(end)
        has_objected = _has_objected(end, current, stretches, claim, notes)
        if has_objected or (end.last > since and end.end > position):
            rivals.append(Rival(end, since, position, has_objected))
    return rivals


def _has_objected(
    end: EpochRange, current: EpochRange, stretches: t.Sequence[EpochRange], claim: Claim, notes: t.Container[str]
) -> bool:
    """Tell whether a log's cluster has objected to a restore, and no claim or restore of that log has settled it."""
    later = [each for each in stretches if each.database == current.database and each.history <= current.history]
    for each in later:
        is_claimed = each.database == claim.database and (each.history <= claim.history or claim.demotes(*each.key))
        if not is_claimed and name_objection(end.history, each.history_began) in notes:
            is_restored = any(it.history > each.history and it.start == end.end for it in later)
            if not is_restored:
                return True
    return False


def _list_dead_ends(own: t.Sequence[EpochRange], current: EpochRange) -> list[EpochRange]:
    """List the epochs of the current history at which a log has branched off. ``own``: the lowest rank first."""
    if not current.epoch_id:  # encryption hides the epochs, so they cannot be compared
        return []
    known = [each for each in own if each.epoch_id]
    dead_ends = []
    for epoch, following in zip(known, [*known[1:], None]):
        # Nothing continues the highest epoch. If it is not the current one, a claim has chosen a lower one instead.
        is_continued = following is not None and not _goes_beyond(epoch, following)
        if not is_continued and epoch.epoch_id != current.epoch_id:
            dead_ends.append(epoch)
    return dead_ends


def _goes_beyond(earlier: EpochRange, later: EpochRange) -> bool:
    """Tell whether an epoch goes on after a later one has begun. Times count only if epochs between are unknown."""
    return earlier.end > later.start or (later.epoch_number > earlier.epoch_number + 1 and earlier.last > later.first)


def _find_takeover(end: EpochRange, current: EpochRange, stretches: t.Sequence[EpochRange]) -> int:
    """Return the time at which the current log took another's place; 0 if nobody has decided that."""
    own = [each for each in stretches if each.history == current.history]
    if end.history == current.history:
        return min([current.first, *(each.first for each in own if each.rank > end.rank)])
    began = current.history_began
    # A restore replaces the new database of rebuilt hosts, but not one that was in the repository first.
    eldest = min((it for it in stretches if it.database in (end.database, current.database)), key=lambda it: it.first)
    if not began or eldest.database != current.database:
        return 0
    # The former nodes go on writing while a restore is prepared, so it is the first record afterwards that counts.
    return min((each.restored or each.first for each in own if each.first >= began), default=began)
