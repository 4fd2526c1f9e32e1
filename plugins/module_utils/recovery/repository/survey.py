# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads which logs a repository has. Restores, reports and the continuous backup all decide from this one view."""

from __future__ import annotations

import contextlib
import functools
import typing as t

from ...common.errors import CorruptionError, FormatError, StorageError
from ...database.file_key import FileKey
from . import competition, layout, segment_file
from .competition import Claim, EpochRange, Rival
from .manifest import Manifest
from .rclone import make_scratch
from .segment_list import SegmentList

if t.TYPE_CHECKING:
    from .segments import Segment
    from .storage import Repository


class Claims(t.NamedTuple):
    """The ``newest`` claim, which is the only one that counts, its ``number``, and the ``names`` of all notes."""

    newest: Claim
    number: int
    names: list[str]


def read_claims(repository: Repository) -> Claims:
    """Read the directory of claims. A damaged claim counts as none, so that its logs compete again."""
    names = sorted(path.partition("/")[2] for path in repository.rclone.list_files(layout.CLAIMS))
    numbered = [name for name in names if name.partition(".")[0].isdecimal()]
    if not numbered:
        return Claims(Claim(), 0, names)
    path, claim = f"{layout.CLAIMS}/{numbered[-1]}", Claim()
    with make_scratch() as scratch, contextlib.suppress(FileNotFoundError, FormatError):  # as after a killed write
        if path not in repository.rclone.archived:
            repository.download_readable([path], scratch)
        claim = Claim.parse((scratch / path).read_bytes())
    return Claims(claim, int(numbered[-1].partition(".")[0]), names)


class Writers(t.NamedTuple):
    """The ``hosts`` that have uploaded a log, and the name of its ``history``. Both are empty if they are unknown."""

    hosts: list[str]
    history: str


class Survey:
    """One look at a repository. ``backups``: the oldest first, without their files.

    ``left_out``: the names of backups that must not be chosen, although they still show which logs exist.
    """

    def __init__(self, repository: Repository, *, with_archived: bool = True) -> None:
        """List the repository; raise StorageError if that fails.

        ``with_archived``: count archived and damaged segments as stored. A restore does, because it must not end
        before them unasked, and they may have been retrieved or put back for it.
        """
        self.repository, self.with_archived = repository, with_archived
        self.left_out: set[str] = set()
        self.names = repository.list_names()
        backups, self.unreadable = repository.list_backups(self.names)
        self.segment_list, self.claims = SegmentList(repository.rclone), read_claims(repository)
        # The first record after a restore says which logs have gone on beside it.
        by_start = sorted(self.segment_list.segments, key=lambda each: -each.start)
        firsts = {each.history_began: each for each in by_start if each.history_began}
        self.segment_list.open(lambda each: each in firsts.values())
        self.backups = competition.infer_histories(backups, self.segment_list.segments)

    @property
    def segments(self) -> list[Segment]:
        """The segments that count as stored, with placeholders for those that were not listed."""
        return [each for each in self.segment_list.segments if self.with_archived or each.is_intact]

    def list_stretches(self) -> list[EpochRange]:
        """List the stretches of the databases that have a backup. Segments alone cannot be restored."""
        databases = {each.backup.database for each in self.backups}
        listed = [each for each in self.segment_list.segments if each.database in databases]
        return competition.list_stretches(self.backups, listed)

    def list_rivals(self, current: EpochRange) -> list[Rival]:
        """List the logs that may compete with the one that ends in this stretch."""
        return competition.list_rivals(current, self.list_stretches(), self.claims.newest, self.claims.names)

    @functools.cached_property
    def copies(self) -> dict[str, list[layout.Copy]]:
        """The stored files of the backups, by SHA-256. They are listed at their first use."""
        return self.repository.list_copies()

    def list_lost_files(self, names: t.Sequence[str]) -> dict[str, list[str]]:
        """Map each of these backups that cannot be restored to its chunks and checkpoints without an intact copy.

        Missing index files do not count, because the server rebuilds them. A restore waits for archived ones.
        """
        lost = {}
        for found in self.repository.read_manifests(names):
            if isinstance(found, Manifest):
                keys = [key for key in found.objects if self._is_lost(found, key)]
                if keys:
                    lost[found.backup.name] = keys
        return lost

    def _is_lost(self, manifest: Manifest, key: str) -> bool:
        """Tell whether a file of a backup has no intact copy, and a restore does not go on without it."""
        copies = self.copies.get(manifest.objects[key].sha256, ())
        if any(copy.is_intact(manifest.backup.files[key].used) for copy in copies):
            return False
        return FileKey.parse(key).is_log or any(copy.is_archived for copy in copies)

    def find_writers(self, stretch: EpochRange) -> Writers:
        """Find out who has written a stretch: from the backups of its history, and from its last segment."""
        own = [each.backup for each in self.backups if competition.describe_backup(each).history == stretch.history]
        written = [(each.node, each.history) for each in own]
        listed = [each for each in self.segments if competition.describe_segment(each).key == stretch.key]
        if last := max(listed, key=lambda each: each.end, default=None):
            unreadable = (FileNotFoundError, CorruptionError, StorageError)
            with make_scratch() as scratch, contextlib.suppress(*unreadable):  # its writer is then unknown
                self.repository.download_readable([last.path], scratch)
                content = segment_file.read(scratch / last.path)
                written.append((content.node, content.history))
        hosts = sorted({node.partition("/")[0] for node, _history in written if node})
        return Writers(hosts, max((history for _node, history in written), default=""))
