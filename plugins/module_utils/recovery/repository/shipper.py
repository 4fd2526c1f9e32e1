# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Uploads the committed log of a leader as segments. It stores no state: the repository says what it has."""

from __future__ import annotations

import enum
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import refuse_log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import UNKNOWN_HISTORY
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Cache, Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import segments
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.branch import Branch, Piece
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segments import Segment

if t.TYPE_CHECKING:
    from pathlib import Path

    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import Manifest
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.storage import Repository

# So much of the log before the newest backup is still uploaded, so that older backups can be continued too.
_BACKLOG_BYTES = 1024**3


class Defect(enum.Enum):
    """Why a restore would not get the uploaded log."""

    NO_BACKUP = "the repository has no backup that the uploaded log continues"
    OTHER_DATABASE = "the repository has only backups of another database"
    GAP = "a scavenge has rewritten a part of the log before it was uploaded, so a restore ends there"
    SUPERSEDED = "the repository has a newer history of this database, which a restore would take"


class Upload(t.NamedTuple):
    """A segment that is ready to be stored."""

    segment: Segment
    content: bytes


class Holdings(t.NamedTuple):
    """What a repository has: the names of all manifests, the intact backups, and the segments of one database."""

    backup_names: list[str]
    backups: list[Manifest]
    segments: list[Segment]


def list_holdings(repository: Repository, database: str) -> Holdings:
    """List what the repository has. This takes time in proportion to the segments, and opens no file of a node."""
    names = repository.list_names()
    backups = [each for each in repository.list_backups().backups if not each.backup.corrupt]
    return Holdings(names, backups, segments.list_segments(repository, database))


def read_database_id(db: Path) -> str:
    """Return the ID under which the segments of a log are stored, which is that of its first epoch."""
    return Branch(Log(db)).spans[0].epoch.id


class Shipper:
    """Follows the log in ``db`` during one term of a leader. Make a new one after each election and restart.

    ``position``: up to where the log is uploaded. ``backup_names``: the manifests that the repository had at the start.
    """

    def __init__(self, db: Path, holdings: Holdings) -> None:
        """Find the position from which to upload the log in ``db``, given what the repository already has."""
        self._db, self._cache = db, Cache()
        branch = self._read_branch()
        database = self._database = branch.spans[0].epoch.id
        self._history = history_marker.read_history(db, if_unmarked=UNKNOWN_HISTORY)
        mark = history_marker.read_mark(str(db))
        self._version = mark.version if mark else ""
        self.chunk_size = branch.log.chunks[-1].chunk_size
        self.backup_names, backups, listed = holdings
        ends = [each.backup.position for each in backups if branch.has(each.epoch_id, each.backup.position)]
        self._backup_end = max(ends, default=-1)
        self.defect = None if ends else Defect.NO_BACKUP
        databases = {each.backup.database for each in backups if not each.backup.is_empty}
        if databases and database not in databases:
            self.defect = Defect.OTHER_DATABASE
        self._stored = [each for each in listed if branch.find_epoch_span(each.epoch_id)]
        self._history_began = self._rank_history(branch, segments.find_tip(listed))
        self.position = self._choose_start(branch)
        self._skip_stored(branch)
        self._epoch_id = branch.spans[-1].epoch.id

    def _read_branch(self) -> Branch:
        """Open the log as it is now; raise FormatError if the node is about to cut it."""
        log = Log(self._db, cache=self._cache)
        if log.truncate is not None:
            raise refuse_log("is about to be truncated", self._db)
        return Branch(log)

    def _rank_history(self, branch: Branch, tip: Segment | None) -> int:
        """Return the time at which this log's history began. Each segment stores it, so that restores find the newest.

        Set ``defect`` if the repository has a later history or epoch, whose last segment is ``tip``.
        """
        began = self._history.began
        if not self._history.is_known:
            began = max((each.history_began for each in self._stored), default=0)
        if tip and branch.has(tip.epoch_id, tip.end):
            return max(began, tip.history_began)
        if tip and (tip.history_began, tip.epoch_number) > (began, branch.spans[-1].epoch.number):
            self.defect = Defect.SUPERSEDED
        return began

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
            if not branch.is_rewritten(chunk):
                piece = branch.cut_piece(chunk, self.position, last_commit)
                return piece and self._pack(branch, piece)
            explanations.explain(f"not uploading {chunk.name}: it was rewritten after position {self.position}")
            if chunk.end > self._backup_end:
                self.defect = self.defect or Defect.GAP
            self.position = chunk.end
            self._skip_stored(branch)
        return None

    def _pack(self, branch: Branch, piece: Piece) -> Upload:
        """Turn a piece of the log into a segment to upload: its path in the repository, and its bytes."""
        span = branch.find_span(self.position)
        content = piece.content._replace(history=self._history.name, version=self._version).to_bytes()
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
        return Upload(segment.with_new_path(), content)

    def confirm(self, upload: Upload) -> None:
        """Advance the upload position past a segment that the repository now has."""
        self.position = upload.segment.end


__all__ = ["Defect", "Holdings", "Shipper", "Upload", "list_holdings", "read_database_id"]
