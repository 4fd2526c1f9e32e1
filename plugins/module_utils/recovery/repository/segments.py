# SPDX-License-Identifier: GPL-3.0-or-later
"""Names the segments of a continuous backup, and finds those that continue a backup, from their names alone.

A segment is a piece of the committed log that lies in one chunk and one epoch. Each epoch names the one before it, so
restores and promotions make a tree of them. A restore follows one branch. Segments may overlap.
"""

from __future__ import annotations

import collections
import re
import sys
import typing as t

from . import layout

if t.TYPE_CHECKING:
    from .storage import Repository

NO_EPOCH = "none"  # before the first one
UNFINISHED = ".part"  # ends the name of a segment in a directory until it is on the disk
# An epoch's first directory has no suffix. Each later one ends with the START, TICKS and HISTORY of its first segment.
DIRECTORY = re.compile(
    rf"{layout.SEGMENTS}/([0-9a-f-]+)/(\d+)_([0-9a-f-]+)_([0-9a-f-]+|{NO_EPOCH})_(\d+)(_\d+_\d+_\d+)?", re.ASCII
)
_PATH = re.compile(rf"{DIRECTORY.pattern}/(\d+)-(\d+)-(\d+)-(\d+)-(\d+)\.[0-9a-f]+", re.ASCII)


class Segment(t.NamedTuple):
    """What the path ``segments/DATABASE/NUMBER_EPOCH_PREVIOUS_POSITION/START-END-TICKS-HISTORY-SIZE.RUN`` says.

    ``end``: the position after it, which is the next chunk's start if it completes a chunk. ``ticks``: the time of the
    last record up to there. ``history_began``: the ticks of the last restore or promotion before it, or 0.

    If the record of an epoch did not fit into a chunk, the epoch's first segment only completes that chunk. On another
    branch, the previous epoch can have a record there.
    """

    path: str
    size: int
    database: str
    epoch_number: int
    epoch_id: str
    previous_id: str
    epoch_position: int
    start: int
    end: int
    ticks: int
    history_began: int = 0
    is_archived: bool = False
    is_damaged: bool = False

    @classmethod
    def parse(cls, path: str, size: int) -> Segment | None:
        """Describe a listed file; None if it is no segment, or only the part of one that a killed upload has left."""
        named = cls.parse_name(path)
        return named if named and named.size == size and not path.endswith(UNFINISHED) else None

    @classmethod
    def parse_name(cls, path: str) -> Segment | None:
        """Describe the segment that a file is or was to become; None if no upload gives a file this name."""
        found = _PATH.fullmatch(path.removesuffix(UNFINISHED))
        if not found:
            return None
        database, epoch_id, previous_id = map(sys.intern, found.group(1, 3, 4))  # an expiry holds all segments
        number, position, start, end, ticks, began, size = map(int, found.group(2, 5, 7, 8, 9, 10, 11))
        return cls(path, size, database, number, epoch_id, previous_id, position, start, end, ticks, began)

    def with_state(self, archived: t.Container[str], damage_notes: t.Container[str]) -> Segment:
        """Return a listed segment with what the repository says about its file."""
        is_damaged = layout.locate_damage_note(self.path) in damage_notes
        return self._replace(is_archived=self.path in archived, is_damaged=is_damaged)

    @property
    def is_intact(self) -> bool:
        """True if a restore can rely on this segment."""
        return not (self.is_archived or self.is_damaged)

    @property
    def is_placeholder(self) -> bool:
        """True if this stands for all segments of a directory that was not listed. See ``segment_list.py``."""
        return self.path.endswith("/")

    @property
    def directory(self) -> str:
        """The path of the directory that has this segment."""
        return self.path.rpartition("/")[0]

    @property
    def fork(self) -> int:
        """The position at which the log leaves the previous epoch. Valid only in an epoch's first segment."""
        return min(self.start, self.epoch_position)

    def with_new_path(self, directory: str = "") -> Segment:
        """Return the segment with a path that states its fields, and that no other upload uses.

        ``directory``: by default the first one of its epoch.
        """
        epoch = f"{self.epoch_number}_{self.epoch_id}_{self.previous_id}_{self.epoch_position}"
        name = f"{self.start:016}-{self.end:016}-{self.ticks}-{self.history_began}-{self.size}"
        directory = directory or f"{layout.SEGMENTS}/{self.database}/{epoch}"
        return self._replace(path=f"{directory}/{name}.{layout.make_run_id()}")


class Chain(t.NamedTuple):
    """The segments that continue a backup, in order. Without ``is_complete``, they end at a gap.

    Where the next epoch has replaced the rest of a segment, its ``end`` is lowered to the fork.
    """

    segments: list[Segment]
    is_complete: bool


def list_segments(repository: Repository) -> list[Segment]:
    """List the complete segments of all databases."""
    return list_uploads(repository)[0]


def list_uploads(repository: Repository) -> tuple[list[Segment], list[Segment]]:
    """List the complete segments, and apart from them those whose upload is running or was killed."""
    complete, unfinished = [], []
    damage_notes = repository.rclone.list_files(layout.DAMAGED)
    for path, size in repository.rclone.list_files(layout.SEGMENTS).items():
        if segment := Segment.parse(path, size):
            complete.append(segment.with_state(repository.rclone.archived, damage_notes))
        elif segment := Segment.parse_name(path):
            unfinished.append(segment)
    return complete, unfinished


def find_tip(segments: t.Iterable[Segment]) -> Segment | None:
    """Return the last segment of a database's current log, as opposed to logs that a restore has abandoned.

    That is the branch of the last restore or promotion, whose epoch numbers can be lower than those that it replaced.
    """
    return max(segments, key=lambda each: (each.history_began, each.epoch_number, each.end, each.ticks), default=None)


def find_chain(position: int, epoch_id: str, segments: t.Sequence[Segment], tip: Segment | None = None) -> Chain | None:
    """Return the segments that lead from the end of a backup to ``tip``, by default that of the current branch.

    ``position`` and ``epoch_id``: the backup's. ``segments``: those of its database. Return None if the backup is on
    another branch, ends in records that were never committed, or has a later epoch than ``tip``.
    """
    tip = tip or find_tip(segments)
    if tip is None:
        return Chain([], is_complete=True)
    by_epoch: dict[str, list[Segment]] = {}
    for segment in sorted(segments, key=lambda each: each.start):
        by_epoch.setdefault(segment.epoch_id, []).append(segment)
    later: list[Segment] = []  # the first segment of each epoch after the backup's, the newest first
    current = tip.epoch_id
    while current != epoch_id:
        if current not in by_epoch or by_epoch[current][0] in later:
            return Chain(_follow_to_gap(position, epoch_id, by_epoch), is_complete=False)
        later.append(by_epoch[current][0])
        if later[-1].fork < position:
            return None
        current = later[-1].previous_id
    chain = _join_epochs(position, epoch_id, later[::-1], by_epoch)
    chain = [each for each in chain if each.start < tip.end]
    is_reached = (chain[-1].end if chain else position) >= tip.end
    return Chain(chain, is_reached)


def _follow_to_gap(position: int, epoch_id: str, by_epoch: t.Mapping[str, list[Segment]]) -> list[Segment]:
    """Return the segments that continue a backup up to a missing epoch. Where logs diverge, follow the newer one."""
    later: list[Segment] = []
    current, lowest = epoch_id, position
    firsts = [same[0] for same in by_epoch.values()]
    while child := find_tip(each for each in firsts if each.previous_id == current and each.fork >= lowest):
        later.append(child)
        current, lowest = child.epoch_id, child.epoch_position + 1
    return _join_epochs(position, epoch_id, later, by_epoch)


def _join_epochs(
    position: int, epoch_id: str, later: t.Sequence[Segment], by_epoch: t.Mapping[str, list[Segment]]
) -> list[Segment]:
    """Return the segments from a position through its epoch and the ``later`` ones, up to the first gap."""
    chain: list[Segment] = []
    for following in later:
        for segment in join(position, by_epoch.get(epoch_id, ())):
            if position < following.fork:
                position = min(segment.end, following.fork)
                chain.append(segment._replace(end=position))
        if position < following.fork:
            return chain
        epoch_id = following.epoch_id
    return chain + join(position, by_epoch.get(epoch_id, ()))


def join(position: int, segments: t.Iterable[Segment]) -> list[Segment]:
    """Return segments of one epoch that continue the log from a position without a gap, as far as possible.

    An archived or damaged segment is taken only where no other one has the position.
    """
    ordered = sorted(segments, key=lambda each: (each.start, -each.end, each.path))
    intact = collections.deque(each for each in ordered if each.is_intact)
    others = collections.deque(each for each in ordered if not each.is_intact)
    chain = []
    while segment := _take_next(position, intact) or _take_next(position, others):
        chain.append(segment)
        position = segment.end
    return chain


def _take_next(position: int, ordered: collections.deque[Segment]) -> Segment | None:
    """Remove segments up to the first that has a position, and return that one; None at a gap."""
    while ordered and ordered[0].start <= position:
        if position < (segment := ordered.popleft()).end:
            return segment
    return None
