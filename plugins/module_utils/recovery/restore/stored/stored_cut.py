# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds where a log of the repository has to end for a point, from its last chunks and without a copy of its backup."""

from __future__ import annotations

import contextlib
import typing as t

from ....common.errors import CorruptionError, FormatError, ServiceError, StorageError
from ....database.log import records, search
from ....database.log.points import Point, read_time
from ....database.log.reader import Log
from ...repository import segment_file
from ...repository.log_name import LogName
from ...repository.rclone import make_scratch
from ...repository.segments import Segment
from ..choice import losses
from ..choice.source_choice import NOT_IN_LOG
from . import stored_logs
from .stored_logs import StoredLog
from .stored_reader import StoredReader

if t.TYPE_CHECKING:
    from ...repository.storage import Repository
    from ...repository.survey import Survey

_READ_SEGMENTS = 2  # after the one with a time, to see whether the clock has stepped back


class Cut(t.NamedTuple):
    """The ``position`` at which a restored log ends, and the ``warnings`` about the events before it.

    ``crossing``: where the log passes the point, which can be inside a batch.
    ``is_passed``: a record at or after the point was read.
    """

    position: int
    warnings: list[str]
    time_before: int
    crossing: int
    is_passed: bool


def find_cut(reader: StoredReader, point: Point) -> Cut | None:
    """Return where a log ends if it has only the writes before a point; None if its last chunks do not tell.

    Raise ServiceError for a position at which no record begins or ends, which is probably mistyped.
    """
    with reader.download_end() as (db, _positions):
        log = Log(db)
        position = search.find_position(log, point)
        before, after = log.find_previous(position), log.find_next(position)
        if before is None:
            return None
        if position not in (before.end, after.position if after else log.end):
            hint = f"{stored_logs.UNCHANGED}. Give the position of a record, or a time as 2026-12-18T14:05:00Z"
            raise ServiceError(f"no record begins or ends at {point}", hint=hint, codes=[NOT_IN_LOG])
        warnings = []
        if point.is_time and after and reader.log.is_restored_at(after.position):
            warnings.append(losses.format_possible_gap(before.time, after.time))
        end = search.find_cut(log, Point(position, is_time=False))
        return Cut(end, warnings, before.time, position, is_passed=after is not None)


def require_unique_time(repository: Repository, point: Point, start: int, following: t.Iterable[Segment]) -> None:
    """Raise ServiceError if a log that has passed a time at the position ``start`` has an earlier record after that.

    The name of a segment has only the time of its last record. So those are read that end soonest after the time:
    these are the next ones, or else those in which the clock has resumed after a longer step.
    """
    listed = [each for each in following if not each.is_placeholder]
    nearest = sorted(listed, key=lambda each: each.ticks)[:_READ_SEGMENTS]
    if any(each.ticks < point.value for each in nearest):
        raise stored_logs.report_clock_step(point)
    readable = [each for each in nearest if each.is_intact]
    # A restore does not need these files, so their loss must not prevent it.
    with contextlib.suppress(OSError, CorruptionError, FormatError, StorageError), make_scratch() as scratch:
        repository.download_readable([each.path for each in readable], scratch)
        for segment in readable:
            block = segment_file.read(scratch / segment.path).records
            if _has_earlier_record(block, start, segment.end, point.value):
                raise stored_logs.report_clock_step(point)


def _has_earlier_record(block: bytes, start: int, end: int, time: int) -> bool:
    """Tell whether the records of a segment, between two positions, include one from before a time."""
    at = 0
    while at < len(block):
        record = records.parse_record(block, at, records.read_length(block, at))
        if start <= record.position < end and record.time < time:
            return True
        at += record.length
    return False


def cut_named_log(survey: Survey, named: StoredLog, point: Point) -> tuple[StoredLog, Cut] | None:
    """Return the beginning of a log up to a point; None if only a copy of its backup can show where that is.

    Only backups and segments that lead to the end of this very log are read. So the result is a beginning of that log,
    wherever other logs diverge from it, and whichever of them was claimed.
    """
    for log in _list_equal_logs(survey, named, point):
        try:
            cut = _cut_in_segments(survey.repository, log, point)
        except (CorruptionError, StorageError):
            if log is named:
                raise
            continue  # the named log does not need this earlier backup
        if cut:
            return log.cut(cut.position), cut
    return None


def _list_equal_logs(survey: Survey, named: StoredLog, point: Point) -> t.Iterator[StoredLog]:
    """Yield a log as each backup that ends before a point and its segments make it up, the newest backup first."""

    def is_before_point(log: StoredLog) -> bool:
        """Tell whether the backup of a log may end before the point. A manifest of release 2.5 has only its date."""
        manifest = log.manifest
        if point.is_time:
            return (manifest.times.ended or read_time(manifest.backup.time) or 0) < point.value
        return manifest.backup.position <= point.value

    if is_before_point(named):
        yield named
    base, name = named.manifest.backup, LogName.parse(named.name)
    for manifest in stored_logs.list_usable(survey.backups):
        is_earlier = manifest.backup.database == base.database and manifest.backup.position < base.position
        if name and is_earlier and is_before_point(StoredLog(manifest)):
            survey.segment_list.open_range(base.database, manifest.backup.position, named.end)
            own = [each for each in survey.segments if each.database == base.database]
            try:
                log = stored_logs.follow_name(name, manifest, own)
            except ServiceError:  # it is of another branch, or a segment is missing
                continue
            yield log


def _cut_in_segments(repository: Repository, log: StoredLog, point: Point) -> Cut | None:
    """Find a point after the backup of a log; None unless the records on both sides of it were read."""
    reaching = next((each for each in log.segments if _is_known_to_reach(each, point)), log.segments[-1])
    reader = StoredReader(repository, log.cut(reaching.end))
    if lost := reader.list_lost_chunks():
        raise reader.report_lost(lost)
    cut = find_cut(reader, point)
    if cut is None or cut.position < log.manifest.backup.position:
        return None
    if not cut.is_passed:  # the end of the log will do only if no record fits in between
        is_at_point = point.value == (cut.time_before + 1 if point.is_time else log.end)
        return cut if is_at_point and reaching.end == log.end else None
    if point.is_time:
        following = [each for each in log.segments if each.end > reaching.end]
        require_unique_time(repository, point, reaching.end, following)
    return cut


def _is_known_to_reach(segment: Segment, point: Point) -> bool:
    """Tell, without downloading a segment, whether it has a record at or after a point.

    Its name has its end position and the time of its last record. For example, a segment whose last record is from
    10:05 reaches 10:03. But a log can use only the beginning of a segment, as after a restore. The record from 10:05
    is then not a part of this log, and proves nothing.
    """
    if not point.is_time:
        return segment.end > point.value
    stored = Segment.parse_name(segment.path)
    is_used_whole = stored is not None and stored.end == segment.end
    return is_used_whole and segment.ticks >= point.value
