# SPDX-License-Identifier: GPL-3.0-or-later
"""Downloads a backup from off-site storage to the backups of a host, unless that has an intact copy.

The backup gets its name only if it is the one that was asked for, and all its files have their checksums. Otherwise
nothing stays on the host. Each function tells whether the backup was missing.
"""

from __future__ import annotations

from ...backup import download
from ..choice.sources import LogQuery
from ..stored import stored_task


def from_repository(query: LogQuery, access: stored_task.Access, *, check: bool = False) -> bool:
    is_missing = _is_missing(query)
    if is_missing and not check:
        stored_task.receive(query.open_store(), query.backup, access.settings_file, access.as_of)
    return is_missing


def with_command(query: LogQuery, command: str, *, check: bool = False) -> bool:
    """Run eventstore_backup_receive, which is never shown."""
    is_missing = _is_missing(query)
    if is_missing and not check:
        download.receive(query.open_store(), query.backup, command)
    return is_missing


def _is_missing(query: LogQuery) -> bool:
    download.require_name(query.backup)
    return not download.has_intact_log(query.open_store(), query.backup)
