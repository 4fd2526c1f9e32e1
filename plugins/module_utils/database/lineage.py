# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes where a log comes from, and finds the position up to which two logs are the same.

Logs part in three ways:

- Different *databases* have nothing in common. The ID of the first epoch identifies a database.
- A restore or a promotion begins a new *history* of a database. The old one can live on in backups, in set-aside
  directories and on the old site. The server knows nothing of histories; their names are in our history markers.
- Each election begins an *epoch*. A node that missed it can end with writes that were never acknowledged.

A promotion is named like ``promotion-73418@20261218T140500Z``: the position from which the new site continues, and the
time. For the names of restores, see ``restore_name.py``.
"""

from __future__ import annotations

import enum
import re
import typing as t
from dataclasses import dataclass

from .identity import ANY_HISTORY, ORIGINAL
from .log.points import SECOND, format_second, read_time
from .restore_name import RestoreName

# A description of a log lists at most this many of its newest epochs.
LISTED_EPOCHS = 200
_PROMOTION = re.compile(r"promotion-(\d{1,18})@\w+")


# -- histories ---------------------------------------------------------------------------------------------------------


class Origin(enum.Enum):
    """What began a history. UNKNOWN is for data that were copied from nodes whose history nobody has seen."""

    ORIGINAL = enum.auto()
    RESTORE = enum.auto()
    PROMOTION = enum.auto()
    UNKNOWN = enum.auto()


class Stamp(t.NamedTuple):
    """The position of a record in the log, and the time at which it was written, in ticks."""

    position: int
    time: int


@dataclass(frozen=True)
class History:
    """The life of a database from its creation, a restore or a promotion up to the next restore or promotion.

    ``name``: as backups store it; empty if the history is unknown. ``began``: in ticks; 0 if original or unknown.
    ``fork``: the position at which it leaves the former history; None if the name does not say that.
    """

    origin: Origin
    name: str = ""
    began: int = 0
    fork: int | None = None

    @classmethod
    def parse(cls, name: str) -> History:
        """Parse the name of a history. Backups store an unknown one as "", and history markers as "unknown"."""
        if name in ("", ANY_HISTORY):
            return cls(Origin.UNKNOWN)
        if name == ORIGINAL:
            return cls(Origin.ORIGINAL, name)
        restore = RestoreName.parse(name)
        began = read_time(restore.time) or 0
        if promotion := _PROMOTION.fullmatch(name):
            return cls(Origin.PROMOTION, name, began, int(promotion[1]))
        return cls(Origin.RESTORE, name, began, restore.fork)

    @property
    def is_known(self) -> bool:
        """False if the data may belong to any history."""
        return self.origin is not Origin.UNKNOWN

    @property
    def stored(self) -> str:
        """The name as a history marker stores it, which is never empty."""
        return self.name or ANY_HISTORY

    @property
    def began_text(self) -> str:
        """When this history began, such as 20261218T201501Z; empty if it is the original one or unknown."""
        return RestoreName.parse(self.name).time

    @property
    def promoted_at(self) -> int | None:
        """The position at which a promotion began this history; None if no promotion did."""
        return self.fork if self.origin is Origin.PROMOTION else None

    def precedes(self, other: History) -> bool:
        """Tell whether this history is known to have begun before another. An unknown one precedes none."""
        return self.is_known and self.began < other.began

    def had_begun_at(self, record: Stamp) -> bool:
        """Tell whether a record was written after the restore or promotion that began this history.

        Clocks can be wrong, so the record's time counts only if the name of the history has no position.
        """
        if self.fork is None:
            return self.began <= record.time
        return self.fork <= record.position


ORIGINAL_HISTORY, UNKNOWN_HISTORY = History.parse(ORIGINAL), History.parse(ANY_HISTORY)


def name_promotion(fork: int, now: int, former_times: t.Iterable[int]) -> str:
    """Name the history that a promotion begins at the position ``fork``. Times are in ticks.

    The time in the name is later than all ``former_times``, even if a controller's clock was wrong.
    """
    time = max([now, *(former + SECOND for former in former_times)])
    return f"promotion-{fork}@{re.sub('[-:]', '', format_second(time))}"


def find_last_promotion(of_nodes: t.Iterable[History], of_copies: t.Iterable[History] = ()) -> History | None:
    """Return the history of the last promotion; None if there was none, or if the nodes have not continued from it.

    ``of_nodes``: the histories of the nodes that have the database now. ``of_copies``: those of backups and old data.
    """
    current = [history for history in of_nodes if history.is_known]
    promotions = [history for history in (*current, *of_copies) if history.origin is Origin.PROMOTION]
    if current:
        newest = max(history.began for history in current)
        promotions = [history for history in promotions if history.began <= newest]
    return max(promotions, key=lambda history: history.began, default=None)


def is_history_begun_between(own: History, histories: t.Iterable[History], record: Stamp, next_epoch: Stamp) -> bool:
    """Tell whether a restore or a promotion lies between a record and the epoch after it, in a log of history ``own``.

    That log then does not show what the database had between their times: those events were dropped.
    """
    for history in histories:
        if not history.began or own.precedes(history):
            continue
        if history.had_begun_at(next_epoch) and not history.had_begun_at(record):
            return True
    return False


# -- logs --------------------------------------------------------------------------------------------------------------


class EpochStart(t.NamedTuple):
    """Where an epoch begins. ``id`` is None if it cannot be read, and ``time`` if it was not read.

    ``gap_start``: if the epoch's record did not fit into the previous chunk, where the records before it end.
    """

    position: int
    id: str | None
    time: int | None = None
    gap_start: int | None = None


class Relation(enum.Enum):
    """What is known about two logs. UNKNOWN: they may have a common part, but their listed epochs do not show it."""

    RELATED = enum.auto()
    UNRELATED = enum.auto()
    UNKNOWN = enum.auto()


class CommonEnd(t.NamedTuple):
    """The result of a comparison. Before ``position``, both logs have the same records; it is 0 unless RELATED."""

    relation: Relation
    position: int = 0

    @property
    def is_known(self) -> bool:
        """False if the logs may have more in common than ``position`` says."""
        return self.relation is not Relation.UNKNOWN


class LineageFacts(t.TypedDict):
    """A lineage as modules take and return it. ``epochs`` and ``gaps``: positions, by the ID of the epoch.

    ``fork``: where a promotion began the history, for a comparison with a log whose epochs are archived.
    """

    start: int
    end: int
    database: str
    epochs: dict[str, int]
    fork: int | None
    gaps: dict[str, int]


class _Epoch(t.Protocol):
    """An epoch of ``log.records``. That package is not imported, because every start of a node uses this file."""

    @property
    def position(self) -> int:
        """Where the epoch begins."""

    @property
    def id(self) -> str:
        """The random ID of the epoch."""

    @property
    def time(self) -> int:
        """When the epoch began, in ticks."""


class _Log(t.Protocol):
    """An open log of ``log.reader``."""

    start: int
    end: int

    @property
    def epochs(self) -> t.Sequence[_Epoch]:
        """All epochs of the log, the oldest first."""


@dataclass(frozen=True)
class Lineage:
    """What is known of the origin of one log, which ends at ``end``.

    ``epochs``: the newest ones, without a gap, the oldest of them first. ``database``: empty if it is not known.
    ``start``: above 0 if the first chunks are only in an archive; ``database`` is then the ID of a later epoch.
    """

    end: int
    epochs: tuple[EpochStart, ...] = ()
    database: str = ""
    history: History = UNKNOWN_HISTORY
    start: int = 0

    @classmethod
    def of_log(cls, log: _Log) -> Lineage:
        """Describe an open log, with all its epochs. A log does not know its history."""
        epochs = tuple(EpochStart(epoch.position, epoch.id, epoch.time) for epoch in log.epochs)
        return cls(log.end, epochs, database=log.epochs[0].id if epochs else "", start=log.start)

    @classmethod
    def of_facts(cls, facts: LineageFacts, history: History = UNKNOWN_HISTORY) -> Lineage:
        """Read the description that a module has returned."""
        gaps = facts.get("gaps", {})
        epochs = []
        for epoch_id, position in facts["epochs"].items():
            epochs.append(EpochStart(position, epoch_id, gap_start=gaps.get(epoch_id)))
        epochs.sort(key=lambda epoch: epoch.position)
        return cls(facts["end"], tuple(epochs), facts["database"], history, facts.get("start", 0))

    def facts(self) -> LineageFacts:
        """Return the description for the result of a module."""
        epochs, gaps = {}, {}
        for epoch in self.epochs:
            if epoch.id is not None:
                epochs[epoch.id] = epoch.position
                if epoch.gap_start is not None:
                    gaps[epoch.id] = epoch.gap_start
        fork = self.history.promoted_at
        return LineageFacts(start=self.start, end=self.end, database=self.database, epochs=epochs, fork=fork, gaps=gaps)

    def locate_epoch(self, epoch_id: str) -> int | None:
        """Return the position at which an epoch begins; None if it is not among the listed ones."""
        return next((epoch.position for epoch in self.epochs if epoch.id == epoch_id), None)

    def has_same_history(self, other: Lineage) -> bool:
        """Tell whether both logs are known to belong to the same history of the same database."""
        is_known = bool(self.database) and self.history.is_known
        return is_known and self.database == other.database and self.history == other.history

    def has_other_history(self, other: Lineage) -> bool:
        """Tell whether the logs are known to belong to different databases, or to different histories."""
        if self.database and other.database and self.database != other.database:
            return True
        return self.history.is_known and other.history.is_known and self.history != other.history

    def is_beginning_of(self, other: Lineage) -> bool:
        """Tell whether the other log has all records of this one. If this one lists no epoch, only the ends count."""
        if not self.epochs:
            return self.end <= other.end
        return self.common_end(other).position == self.end

    def common_end(
        self,
        other: Lineage,
        *,
        tolerate_corrupt_ids: bool = False,
        trust_other_before_its_epoch: bool = False,
        has_own_records: t.Callable[[int, int], bool] | None = None,
    ) -> CommonEnd:
        """Find up to where two logs have the same records: until either ends, or leaves their last common epoch.

        Histories play no part: a restored log does share its beginning with the log that it has replaced.

        ``tolerate_corrupt_ids``: epochs at one position are also the same if their times are, or if an ID is
        unreadable. A search for corruption needs that, or a corrupt ID would pass for another election.

        ``trust_other_before_its_epoch``: without a common epoch, assume that the logs agree up to the last epoch of
        the other one. This is for two nodes of one cluster, of which only the last epochs are known. It proves nothing.

        ``has_own_records(start, end)``: reads this log. Without it, the unused end of a chunk before the other log's
        next epoch counts as common, although this log can have a short record there. A cut must not keep that record.
        """
        common = self._find_last_common_epoch(other, tolerate_corrupt_ids=tolerate_corrupt_ids)
        if common is None:
            if trust_other_before_its_epoch:
                return self._assume_common_end(other)
            return CommonEnd(Relation.UNRELATED if self._is_unrelated(other) else Relation.UNKNOWN)
        later_starts = [epoch.position for epoch in (*self.epochs, *other.epochs) if epoch.position > common.position]
        end = min(self.end, other.end, *later_starts)
        for epoch in other.epochs:
            if has_own_records is None or epoch.gap_start is None or epoch.position <= common.position:
                continue
            if epoch.gap_start < end and has_own_records(epoch.gap_start, end):
                end = epoch.gap_start
        return CommonEnd(Relation.RELATED, end)

    def _find_last_common_epoch(self, other: Lineage, *, tolerate_corrupt_ids: bool) -> EpochStart | None:
        """Return the newest epoch that both logs list at the same position; None if there is none."""
        by_position = {epoch.position: epoch for epoch in other.epochs}
        for ours in reversed(self.epochs):
            theirs = by_position.get(ours.position)
            if theirs is None:
                continue
            if ours.id is None or theirs.id is None:
                is_same = tolerate_corrupt_ids
            else:
                has_same_time = ours.time is not None and ours.time == theirs.time
                is_same = ours.id == theirs.id or (tolerate_corrupt_ids and has_same_time)
            if is_same:
                return ours
        return None

    def _is_unrelated(self, other: Lineage) -> bool:
        """Tell whether two logs that list no common epoch certainly have no record in common."""
        if self.start or other.start:
            return False  # a common epoch may be in the archive
        if self.database and other.database:
            return self.database != other.database  # else a common epoch is too old to be listed
        return not (self.end and other.end)

    def _assume_common_end(self, other: Lineage) -> CommonEnd:
        """Take the logs for the same up to the other one's last epoch; UNKNOWN if a last epoch is not known."""
        if not (self.epochs and other.epochs):
            return CommonEnd(Relation.UNKNOWN)
        ours, theirs = self.epochs[-1], other.epochs[-1]
        if theirs.position > ours.position and None in (ours.id, theirs.id):
            return CommonEnd(Relation.UNKNOWN)  # the checkpoint that gave the position may be wrong too
        return CommonEnd(Relation.RELATED, min(self.end, other.end, theirs.position))
