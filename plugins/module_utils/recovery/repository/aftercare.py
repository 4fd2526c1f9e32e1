# SPDX-License-Identifier: GPL-3.0-or-later
"""The work on a repository that follows each successful upload."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ...common.errors import ServiceError, StorageError
from ...database import emptiness, history_marker
from . import expiry, standing
from .survey import Survey

if t.TYPE_CHECKING:
    from .storage import Repository


def run(repository: Repository, db: Path, version: str = "") -> list[str]:
    """Delete what has expired, if there is a limit of age. Return the warnings, such as for unreadable manifests.

    ``db``: the data of a node. While another cluster competes with it, nothing expires: its limit can be another one.
    ``version``: the node's.
    """
    try:
        survey = Survey(repository)
        own = standing.OwnLog.read(db).settle(survey)
    except StorageError as error:  # the backup has succeeded
        return [f"The repository could not be listed after the backup, so old backups have not expired: {error}"]
    if own.is_unmanaged:
        history_marker.record_unmanaged(db, own.history, version)
    keep_days = repository.rclone.settings.keep_days
    if conflict := standing.find_conflict(survey, own):
        standing.object_to_successor(survey, own)
        consequence = "Old backups do not expire: " if keep_days else ""
        cluster, is_empty = repository.rclone.cluster, emptiness.is_empty(db)
        problem = conflict.report(cluster, is_empty=is_empty, is_unmanaged=own.is_unmanaged)
        return [f"{consequence}{ServiceError.of(problem)}"]
    if keep_days:
        return expiry.expire(repository, keep_days, survey.claims.newest).warnings
    where = repository.rclone.location
    return [f"{where}: {name} cannot be restored: {reason}" for name, reason in survey.unreadable]
