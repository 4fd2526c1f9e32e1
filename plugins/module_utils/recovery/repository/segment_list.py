# SPDX-License-Identifier: GPL-3.0-or-later
"""Spreads the segments of an epoch over directories, and lists only those directories that a question needs.

A month has 260,000 segments, and storage lists 1,000 names in a request. So an epoch begins a new directory after
1,000 segments, whose name says where and when it begins. Until a directory is listed, one placeholder stands for all
its segments. The code that chooses a log thus sees the whole tree of epochs, and then lists the part that it needs.

Release 2.5.0 writes only to an epoch's first directory, also after a later release has begun others. That directory can
therefore have any part of the epoch, and is always listed.
"""

from __future__ import annotations

import collections
import typing as t

from . import layout, segments
from .segments import Segment

if t.TYPE_CHECKING:
    from .rclone import Rclone

DIRECTORY_SEGMENTS = 1000


def parse_directory(path: str) -> Segment | None:
    """Describe the beginning of a directory as a placeholder without length; None if it is not one of segments."""
    found = segments.DIRECTORY.fullmatch(path)
    if not found:
        return None
    position = int(found[5])
    start, ticks, began = map(int, found[6].split("_")[1:]) if found[6] else (position, 0, 0)
    return Segment(f"{path}/", 0, found[1], int(found[2]), found[3], found[4], position, start, start, ticks, began)


def _group_by_epoch(paths: t.Iterable[str]) -> dict[str, list[Segment]]:
    """Map each epoch's ID to the beginnings of its directories, in the order of the log."""
    by_epoch: dict[str, list[Segment]] = {}
    for each in sorted(filter(None, map(parse_directory, paths)), key=lambda each: (each.start, each.ticks)):
        by_epoch.setdefault(each.epoch_id, []).append(each)
    return by_epoch


class SegmentList:
    """The complete segments of a repository. At first, only both ends of each epoch are listed."""

    def __init__(self, rclone: Rclone, database: str = "") -> None:
        """List the directories of one database, by default of all, and the first and last directory of each epoch."""
        self._rclone, self._listed = rclone, list[Segment]()
        self._placeholders: dict[Segment, int] = {}  # each with the time of its first segment
        root = f"{layout.SEGMENTS}/{database}".rstrip("/")
        self.directories = rclone.list_directories(root, depth=1 if database else 2)
        epochs = _group_by_epoch(self.directories).values()
        self._damage_notes = rclone.list_files(layout.DAMAGED) if epochs else {}
        outer = []
        for directories in epochs:
            for own, following in zip(directories, directories[1:]):
                if own.ticks:
                    self._placeholders[own._replace(end=following.start, ticks=following.ticks - 1)] = own.ticks
                else:
                    outer.append(own)
            outer.append(directories[-1])
        if self._placeholders:
            self._list(outer)
            filled = {each.directory for each in self._listed}  # a killed upload can leave an empty directory
            ended = {directories[-1].epoch_id for directories in epochs if directories[-1].directory in filled}
            self.open(lambda each: each.epoch_id not in ended)
        elif epochs:
            self._add(rclone.list_files(root))

    @property
    def segments(self) -> list[Segment]:
        """The segments that were listed, and the placeholders of all others."""
        return [*self._listed, *self._placeholders]

    def open(self, is_needed: t.Callable[[Segment], bool]) -> bool:
        """Replace the placeholders that are needed with their segments, and tell whether there was any."""
        needed = list(filter(is_needed, self._placeholders))
        self._list(needed)
        for placeholder in needed:
            del self._placeholders[placeholder]
        return bool(needed)

    def open_range(self, database: str, start: int, end: float = float("inf")) -> bool:
        """Do ``open`` for the log between two positions, on every branch."""
        return self.open(lambda each: each.database == database and start < each.end and each.start <= end)

    def open_time(self, ticks: int) -> None:
        """List the directories that may have the segments around a time, on every branch."""
        self.open(lambda each: (self._placeholders[each] < ticks) == (ticks <= each.ticks + 1))

    def _list(self, directories: t.Iterable[Segment]) -> None:
        """Add the segments in the directories of these placeholders."""
        by_parent: dict[str, list[str]] = {}
        for each in directories:
            parent, _slash, name = each.directory.rpartition("/")
            by_parent.setdefault(parent, []).append(name)
        for parent, names in by_parent.items():
            self._add(self._rclone.list_files_in(parent, names))

    def _add(self, sizes: t.Mapping[str, int]) -> None:
        """Add the complete segments among listed files."""
        for path, size in sizes.items():
            if segment := Segment.parse(path, size):
                self._listed.append(segment.with_state(self._rclone.archived, self._damage_notes))


class Directories:
    """Chooses the directory of each new segment, so that an epoch's last directory always has the end of its log."""

    def __init__(self, listed: t.Sequence[Segment], directories: t.Iterable[str] = ()) -> None:
        """``listed``: the segments and placeholders of one database. ``directories``: all, also the empty ones."""
        self._counts = collections.Counter(each.directory for each in listed)
        self._counts.update(dict.fromkeys(directories, 0))
        self._by_epoch = _group_by_epoch(self._counts)
        self._ends = {each.epoch_id: each.end for each in sorted(listed, key=lambda each: each.end)}

    def find_limit(self, epoch_id: str, position: int) -> int | None:
        """Return where the next directory after a position begins. A segment that refills a gap must end there."""
        return next(
            (each.start for each in self._by_epoch.get(epoch_id, ()) if each.start > position and each.ticks), None
        )

    def place(self, segment: Segment) -> Segment:
        """Return a segment with a new path, in the directory in whose range it lies."""
        first = segment.with_new_path().directory
        begun = [each.directory for each in self._by_epoch.get(segment.epoch_id, ()) if each.start < segment.end]
        directory = begun[-1] if begun else first
        if self._counts[directory] >= DIRECTORY_SEGMENTS and segment.start >= self._ends[segment.epoch_id]:
            directory = f"{first}_{segment.start}_{segment.ticks}_{segment.history_began}"
        return segment.with_new_path(directory)

    def add(self, segment: Segment) -> None:
        """Count a segment that has been stored."""
        self._counts[segment.directory] += 1
        self._ends[segment.epoch_id] = max(segment.end, self._ends.get(segment.epoch_id, 0))
        if self._counts[segment.directory] == 1:
            self._by_epoch = _group_by_epoch(self._counts)
