# SPDX-License-Identifier: GPL-3.0-or-later
"""The empty file beside a node's data whose time says until when its committed events could be restored.

Only the leader uploads. Followers keep their time current, so the oldest time of a cluster is the one that counts.
"""

from __future__ import annotations

import os
import time
from pathlib import Path

from ...database.data_directory import NOTES
from ...host.files import state_files

NAME = f"{NOTES}uploaded"


def read_time(data: str | Path) -> float | None:
    """Return the time before which all of the node's events are uploaded; None without a continuous backup."""
    try:
        return Path(state_files.locate_notes(data), NAME).lstat().st_mtime
    except (FileNotFoundError, NotADirectoryError):
        return None


def create_if_missing(data: Path) -> None:
    """Create the state file from which the age of the last upload is measured, with the present time."""
    if read_time(data) is None:
        state_files.write_job_note(data, NAME, "", time.time())


def renew(data: Path, when: float) -> None:
    """Record that the repository has all events that were committed before this time."""
    os.utime(state_files.locate_notes(data) / NAME, (when, when), follow_symlinks=False)


def remove(data: str) -> None:
    """Delete the time of the last upload when a node has no continuous backup any more, which ends its metric."""
    Path(state_files.locate_notes(data), NAME).unlink(missing_ok=True)
