# SPDX-License-Identifier: GPL-3.0-or-later
"""Uploads the committed log of a leader as segments. It stores no state: the repository says what it has."""

from __future__ import annotations

import typing as t

from ...common import explanations
from ...database import history_marker
from ...database.findings import refuse_log
from ...database.lineage import UNKNOWN_HISTORY, History
from ...database.log.points import SECOND, UNIX_EPOCH
from ...database.log.reader import Cache, Log
from . import layout, segment_list, segments, standing
from .held_chunks import HeldChunks
from .segment_cutter import Branch, Piece
from .segment_list import Directories
from .segments import Segment
from .standing import Defect
from .survey import Survey

if t.TYPE_CHECKING:
    from pathlib import Path

    from .manifest import Manifest
    from .storage import Repository

# So much of the log before the newest backup is still uploaded, so that older backups can be continued too.
_BACKLOG_BYTES = 1024**3


class Upload(t.NamedTuple):
    """A segment that is ready to be stored."""

    segment: Segment
    content: bytes


class Holdings(t.NamedTuple):
    """What a repository has: the names of all manifests, the intact backups, and the segments of one database.

    ``defect``: that another cluster uses it, or that files are lost. ``files``: how many were listed to learn this.
    ``directories``: those of the segments. ``history``: that of an unmanaged node.
    """

    backup_names: list[str]
    backups: list[Manifest]
    segments: list[Segment]
    defect: Defect | None = None
    files: int = 0
    directories: t.Sequence[str] = ()
    history: History | None = None


def list_holdings(
    repository: Repository, own: standing.OwnLog, *, may_object: bool = False, survey: Survey | None = None
) -> Holdings:
    """List what the repository has of a log since its newest backup. This opens no file of a node.

    ``may_object``: if the log was superseded, record there that its cluster still runs. ``survey``: one to reuse.
    """
    survey = survey or Survey(repository, with_archived=False)
    own = own.settle(survey)
    defect, files = standing.find_conflict(survey, own), 0
    if may_object and defect is Defect.SUPERSEDED:
        standing.object_to_successor(survey, own)
    if defect is not Defect.OTHER_DATABASE and (base := own.find_base(survey.backups)):
        survey.segment_list.open_range(own.database, base.backup.position)
        if survey.list_lost_files([base.backup.name]):
            defect = Defect.LOST_FILES
        files = len(survey.copies)
    listed = survey.claims.newest.rank_segments(each for each in survey.segments if each.database == own.database)
    backups = [each for each in survey.backups if not each.backup.corrupt]
    directories, history = survey.segment_list.directories, own.history if own.is_unmanaged else None
    return Holdings(survey.names, backups, listed, defect, files + len(listed), directories, history)


def has_news(repository: Repository, own: standing.OwnLog, holdings: Holdings) -> bool:
    """Tell with two requests whether backups have come, something has gone, or another cluster has uploaded."""
    if repository.list_names() != holdings.backup_names:
        return True
    root = f"{layout.SEGMENTS}/{own.database}"
    listed = set(repository.rclone.list_directories(root, 1))
    if any(each.startswith(f"{root}/") and each not in listed for each in holdings.directories):
        return True
    new = listed.difference(holdings.directories)
    return any(each and each.epoch_id not in own.epochs for each in map(segment_list.parse_directory, new))


def date_position(log: Log, position: int) -> float | None:
    """Return the Unix time of the first record from a position on; None at the end of the log."""
    record = log.find_next(position)
    return (record.time - UNIX_EPOCH) / SECOND if record else None


class Shipper:
    """Follows the log in ``db`` during one term of a leader. Make a new one after each election and restart.

    ``position``: up to where the log is uploaded. ``backup_names``: the manifests that the repository had at the start.
    """

    def __init__(self, db: Path, holdings: Holdings, node: str = "", held: HeldChunks | None = None) -> None:
        """Find the position from which to upload the log in ``db``, given what the repository already has."""
        self._db, self._cache, self._node, self._held = db, Cache(), node, held
        branch = self._read_branch()
        self._database = branch.spans[0].epoch.id
        self._history = holdings.history or history_marker.read_history(db, if_unmarked=UNKNOWN_HISTORY)
        mark = history_marker.read_mark(str(db))
        self._version = mark.version if mark else ""
        self.chunk_size = branch.log.chunks[-1].chunk_size
        self.backup_names, backups, listed = holdings.backup_names, holdings.backups, holdings.segments
        self._directories = Directories(listed, holdings.directories)
        ends = [each.backup.position for each in backups if branch.has(each.epoch_id, each.backup.position)]
        self._backup_end = max(ends, default=-1)
        self.defect = holdings.defect
        if not ends:
            self._note_defect(Defect.NO_BACKUP)
        self._stored = [each for each in listed if branch.find_epoch_span(each.epoch_id)]
        self._history_began = self._rank_history(branch, segments.find_tip(listed))
        self.position = self._choose_start(branch)
        histories = {each.history_began for each in backups} | {each.history_began for each in self._stored}
        if self._history_began not in histories:  # its first segment becomes the latest state, and must not be older
            self.position = max(self.position, self._backup_end)
        self._skip_stored(branch)
        self._epoch_id = branch.spans[-1].epoch.id

    def _read_branch(self) -> Branch:
        """Open the log as it is now; raise FormatError if the node is about to cut it."""
        log = Log(self._db, cache=self._cache)
        if log.truncate is not None:
            raise refuse_log("is about to be truncated", self._db)
        return Branch(log)

    def is_in_last_epoch(self) -> bool:
        """Tell whether the log still ends in the epoch that is being uploaded."""
        return self._read_branch().spans[-1].epoch.id == self._epoch_id

    def follow_restart(self, epoch_id: str) -> bool:
        """Go on in the new epoch of a single node. Return False if its log lacks something that is stored."""
        if not self._read_branch().has(self._epoch_id, max(self.position, self._backup_end)):
            return False
        self._epoch_id = epoch_id
        return True

    def _rank_history(self, branch: Branch, tip: Segment | None) -> int:
        """Return the time at which this log's history began. Each segment stores it, so that restores find the newest.

        Set ``defect`` if the repository has a later history or epoch, whose last segment is ``tip``.
        """
        began = self._history.began
        if not self._history.is_known:
            began = max([0, *(each.history_began for each in self._stored)])
        if tip and branch.has(tip.epoch_id, tip.end):
            return max(began, tip.history_began)
        if tip and (tip.history_began, tip.epoch_number) >= (began, branch.spans[-1].epoch.number):
            self._note_defect(Defect.SUPERSEDED)
        return began

    @property
    def is_restorable(self) -> bool:
        """True if a restore would get the uploaded log, if need be by its name."""
        return self.defect in (None, Defect.SHARED)

    def _note_defect(self, defect: Defect) -> None:
        """Keep the first defect, unless that one leaves the log restorable."""
        if self.is_restorable:
            self.defect = defect

    def find_oldest_at_risk(self) -> float | None:
        """Return the Unix time of the first record that a restore would not get; None if it would get all."""
        position = max(self.position, self._backup_end)
        if self.defect is Defect.GAP:
            position = self._backup_end
        elif not self.is_restorable:
            position = 0
        return date_position(self._read_branch().log, position)

    def _choose_start(self, branch: Branch) -> int:
        """Return the position from which the repository should have every segment."""
        ends = []
        for segment in self._stored:
            span = branch.find_epoch_span(segment.epoch_id)
            if span and segment.start < span.end:
                ends.append(min(segment.end, span.end))
        if self._backup_end < 0:  # the first backup is still to come, and will end after this position
            return max(ends, default=branch.log.chunks[-1].start)
        furthest = max(ends, default=self._backup_end)
        return furthest if 0 < self._backup_end - furthest <= _BACKLOG_BYTES else self._backup_end

    def _skip_stored(self, branch: Branch) -> None:
        """Advance over the segments that the repository had at the start."""
        while True:
            span = branch.find_span(self.position)
            self._stored = [each for each in self._stored if each.end > self.position]
            joined = segments.join(self.position, (each for each in self._stored if each.epoch_id == span.epoch.id))
            if not joined:
                return
            self.position = min(joined[-1].end, span.end)

    def read_next(self, last_commit: int) -> Upload | None:
        """Return the next segment, through the write that holds ``last_commit``; None if all that is uploaded.

        Check before each call that the node still leads. Raise FormatError if the log cannot be read now.
        """
        if self.position > last_commit:
            return None
        branch = self._read_branch()
        if branch.spans[-1].epoch.id != self._epoch_id:
            raise refuse_log("has begun another epoch", self._db)
        self._skip_stored(branch)
        while self.position < branch.log.end and (chunk := branch.log.find_chunk(self.position)):
            source = branch
            if self._held and branch.is_rewritten(chunk) and (original := self._held.find(branch, self.position)):
                source, chunk = original, original.log.chunks[0]
            if not source.is_rewritten(chunk):
                limit = self._directories.find_limit(branch.find_span(self.position).epoch.id, self.position)
                through = min(last_commit, limit - 1) if limit and limit < chunk.end else last_commit
                piece = source.cut_piece(chunk, self.position, through)
                return piece and self._pack(branch, piece)
            explanations.explain(f"not uploading {chunk.name}: it was rewritten after position {self.position}")
            if chunk.end > self._backup_end:
                self._note_defect(Defect.GAP)
            self.position = chunk.end
            self._skip_stored(branch)
        return None

    def _pack(self, branch: Branch, piece: Piece) -> Upload:
        """Turn a piece of the log into a segment to upload: its path in the repository, and its bytes."""
        span = branch.find_span(self.position)
        content = piece.content._replace(history=self._history.name, version=self._version, node=self._node).to_bytes()
        segment = Segment(
            path="",
            size=len(content),
            database=self._database,
            epoch_number=span.epoch.number,
            epoch_id=span.epoch.id,
            previous_id=span.previous_id,
            epoch_position=span.epoch.position,
            start=self.position,
            end=piece.end,
            ticks=piece.ticks,
            history_began=self._history_began,
        )
        return Upload(self._directories.place(segment), content)

    def confirm(self, upload: Upload) -> None:
        """Advance the upload position past a segment that the repository now has."""
        self.position = upload.segment.end
        self._directories.add(upload.segment)
