# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Finds the logs of a repository that compete for being the current one. Does no I/O.

A restore or a promotion begins a history that outranks all earlier ones. That is right if the earlier log has ended by
then. If it goes on, as production does beside a rehearsal, the two compete, and only the operator can choose. So do
two databases. A *claim* records the choice.
"""

from __future__ import annotations

import dataclasses
import json
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import parse_json
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import BackupName
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import History
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import read_time

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import Manifest
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segments import Segment

GIVEN_UP = -1  # as the beginning of a history, this ranks below every other


class Stretch(t.NamedTuple):
    """What the repository has of one epoch in one history, in segments or as the end of backups.

    ``start``, ``end``: positions. ``first``, ``last``: the earliest and the latest known time, in ticks.
    """

    database: str
    history_began: int
    epoch_id: str
    epoch_number: int
    start: int
    end: int
    first: int
    last: int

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

    ``given_up``: where each stretch that is no part of it ended at that moment, by ``Stretch.key``. A claim says
    nothing about what is written later, so a later restore outranks it, and later events of another log compete again.
    """

    database: str = ""
    history_began: int = GIVEN_UP
    given_up: t.Mapping[tuple[str, int, str], int] = {}

    @classmethod
    def make(cls, history: tuple[str, int], epochs: t.Container[str], stretches: t.Iterable[Stretch]) -> Claim:
        """Claim the log of a history that has these epochs."""
        others = (each for each in stretches if each.history != history or each.epoch_id not in epochs)
        return cls(*history, {each.key: each.end for each in others})

    @classmethod
    def parse(cls, content: bytes) -> Claim:
        """Read a stored claim; raise FormatError if it is damaged."""
        stored = parse_json(content)
        try:
            given_up = {
                (str(database), int(began), str(epoch)): int(end) for database, began, epoch, end in stored["given_up"]
            }
            return cls(str(stored["database"]), int(stored["history_began"]), given_up)
        except (LookupError, TypeError, ValueError, OverflowError) as error:
            raise FormatError(f"the claim is incomplete: {error!r}") from None

    def to_bytes(self) -> bytes:
        """Return the claim as it is stored."""
        given_up = sorted([*key, end] for key, end in self.given_up.items())
        return json.dumps({**self._asdict(), "given_up": given_up}).encode() + b"\n"

    @property
    def history(self) -> tuple[str, int]:
        """The claimed history, as ``Stretch.history``."""
        return self.database, self.history_began

    def demotes(self, database: str, history_began: int, epoch_id: str) -> bool:
        """Tell whether an epoch was given up that could outrank the claimed log of the same database."""
        if database != self.database or history_began < self.history_began:
            return False
        if history_began == self.history_began:  # as on a copy of a virtual machine
            return (database, history_began, epoch_id) in self.given_up
        return any(key[:2] == (database, history_began) for key in self.given_up)

    def find_end(self, stretch: Stretch) -> int:
        """Return the position up to which the log of a stretch was given up, in this or an earlier epoch; else 0."""
        if stretch.key in self.given_up or stretch.history == self.history:
            return self.given_up.get(stretch.key, 0)
        return max((end for key, end in self.given_up.items() if key[:2] == stretch.history), default=0)

    def list_dismissed(self, stretches: t.Sequence[Stretch]) -> set[str]:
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


def infer_histories(backups: t.Iterable[Manifest], listed: t.Iterable[Segment]) -> list[Manifest]:
    """Rank each backup of an unknown history with the segments of its epoch, or else with the backup before it."""
    of_epoch = {each.epoch_id: each.history_began for each in sorted(listed, key=lambda each: each.end)}
    ranked, previous = [], dict[str, int]()
    for each in backups:
        began = of_epoch.get(each.epoch_id, previous.get(each.backup.database, 0))
        ranked.append(each if History.parse(each.backup.history).is_known else dataclasses.replace(each, rank=began))
        previous[each.backup.database] = ranked[-1].history_began
    return ranked


def describe_segment(segment: Segment) -> Stretch:
    """Return the stretch that one segment shows."""
    epoch = (segment.epoch_id, segment.epoch_number, segment.epoch_position)
    return Stretch(segment.database, segment.history_began, *epoch, segment.end, segment.ticks, segment.ticks)


def describe_backup(manifest: Manifest) -> Stretch:
    """Return the stretch that one backup shows. Its date stands in for times that its manifest lacks."""
    backup, made = manifest.backup, read_time(manifest.backup.time) or 0
    epoch = (manifest.epoch_id, manifest.epoch_number, backup.epoch)
    times = (manifest.times.elected or made, manifest.times.ended or made)
    return Stretch(backup.database, manifest.history_began, *epoch, backup.position, *times)


def list_stretches(backups: t.Iterable[Manifest], listed: t.Iterable[Segment]) -> list[Stretch]:
    """List what running clusters have stored, the lowest rank first. Imported and cut backups compete with nothing."""
    copies = [each for each in backups if not (each.backup.cut_of or BackupName.parse(each.backup.name).is_imported)]
    by_key: dict[tuple[str, int, str], Stretch] = {}
    for new in (*map(describe_backup, copies), *map(describe_segment, listed)):
        old = by_key.get(new.key, new)
        by_key[new.key] = new._replace(
            end=max(old.end, new.end), first=min(old.first, new.first), last=max(old.last, new.last)
        )
    return sorted(by_key.values(), key=lambda each: each.rank)


class Rival(t.NamedTuple):
    """The end of a log that competes if it has a client's event after the time ``since`` and from ``position`` on.

    ``has_objected``: its cluster was running when it was superseded, so it competes even without such an event.
    """

    stretch: Stretch
    since: int
    position: int
    has_objected: bool


def name_objection(history: tuple[str, int], superseded_by: int) -> str:
    """Name the note by which a running cluster says that it has seen a later history of its database."""
    return f"running_{history[0]}_{history[1]}_{superseded_by}"


def list_rivals(current: Stretch, stretches: t.Sequence[Stretch], claim: Claim, notes: t.Container[str]) -> list[Rival]:
    """List the logs that have gone on since the ``current`` one has taken their place, or was claimed.

    ``stretches``: the lowest rank first. ``notes``: the names of the objections.
    """
    own = [each for each in stretches if each.history == current.history]
    others = {each.history: each for each in stretches if each.history != current.history}
    rivals = []
    for end in (*others.values(), *_list_dead_ends(own, current)):
        if bool(end.database) != bool(current.database):  # encryption hides the ID, so they can be the same
            continue
        since, position = _find_takeover(end, current, own), claim.find_end(end)
        has_objected = claim.history != current.history and name_objection(end.history, current.history_began) in notes
        if has_objected or (end.last > since and end.end > position):
            rivals.append(Rival(end, since, position, has_objected))
    return rivals


def _list_dead_ends(own: t.Sequence[Stretch], current: Stretch) -> list[Stretch]:
    """List the epochs of the current history that the next one does not continue, without the current epoch."""
    known = [each for each in own if each.epoch_id and current.epoch_id]
    ends = [each for each, following in zip(known, known[1:]) if each.end > following.start]
    return [each for each in (*ends, *known[-1:]) if each.epoch_id != current.epoch_id]


def _find_takeover(end: Stretch, current: Stretch, own: t.Sequence[Stretch]) -> int:
    """Return the time at which the current log, whose history has the stretches ``own``, took another's place."""
    if end.history == current.history:
        return min([current.first, *(each.first for each in own if each.rank > end.rank)])
    began = current.history_began
    if not began:  # nobody has chosen this log by restoring it
        return 0
    # The former nodes go on writing while a restore is prepared, so it is the first record afterwards that counts.
    return min((each.first for each in own if each.first >= began), default=began)


__all__ = [
    "GIVEN_UP",
    "Claim",
    "Rival",
    "Stretch",
    "describe_backup",
    "describe_segment",
    "infer_histories",
    "list_rivals",
    "list_stretches",
    "name_objection",
]
