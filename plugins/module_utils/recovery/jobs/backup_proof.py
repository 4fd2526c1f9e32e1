# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies a backup of this host for a playbook, and records the result next to the data for status and the metrics."""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from pathlib import Path

from ...common import server_traits
from ...common.errors import ServiceError
from ...config import document
from ...database import history_marker, move_aside
from ...host.files import atomic, locations, state_files
from ..backup import store, trial_start
from . import results


class Request(t.NamedTuple):
    """Which ``backup`` to verify, by default the newest, and the planned server that is started with it.

    ``data``: the directory of the node next to which the result is recorded; empty to record none.
    """

    cluster: str
    software: trial_start.Software
    timeout_s: float
    backup: str | None = None
    data: str = ""

    def find_software(self) -> trial_start.Software:
        """Return the planned server, or before an upgrade has installed that, the one that runs."""
        return self.software if os.path.exists(self.software.executable) else find_running(self.software, self.data)


class Verified(t.NamedTuple):
    """``event``: the path and the ID of the event that was read, if any. ``seconds``: None in a dry run."""

    backup: str
    position: int
    event: str
    seconds: float | None = None
    warnings: t.Sequence[str] = ()


def verify(request: Request, path: str, *, check: bool) -> Verified | None:
    """Start a node with a backup in the directory ``path``; None if this host has none. A dry run only finds it.

    Neither the backup nor the cluster changes. The host needs memory for one more node, but little space.
    """
    document.require_yaml()
    backups, data = store.Store(locations.expand(path), request.cluster), request.data
    with store.leave_unmarked(is_dry_run=check):
        backup = backups.find(request.backup)
    if backup is None:
        return None
    if check:
        return Verified(backup.name, backup.position, backup.event)
    began = time.monotonic()
    has_data = os.path.isdir(data) and results.is_of_database(backup.database, data)
    try:
        unread = trial_start.verify_backup(backup, request.find_software(), request.timeout_s)
    except ServiceError:
        if has_data and backups.noted(backup.name, store.FAILED):
            with contextlib.suppress(OSError):  # the backup's failure matters more than a full data disk
                state_files.write_job_note(Path(data), move_aside.FAILED_PROOF, f"{backup.name}\n", time.time())
        raise
    warnings = [f"The backup has its whole log, but {unread}"] if unread else []
    if has_data:
        try:
            state_files.write_job_note(Path(data), move_aside.LAST_PROOF, f"{backup.name}\n", time.time())
            atomic.remove(state_files.locate_notes(data) / move_aside.FAILED_PROOF)
        except OSError as error:
            warnings.append(store.describe_failed_note(error))
    return Verified(backup.name, backup.position, "" if unread else backup.event, time.monotonic() - began, warnings)


def end_alarm(data: str, *, has_drilled: bool, check: bool) -> None:
    """End a failure of the job proof that was blamed on the repository, which another host has just verified."""
    if not check:
        results.clear_proof(data, has_drilled=has_drilled, is_here=False)


def find_running(software: trial_start.Software, data: str) -> trial_start.Software:
    """Return the version that the node in ``data`` runs, if it is installed beside the given one.

    Before an upgrade, the inventory is ahead of the node. After it, the settings of the jobs are behind.
    """
    mark = history_marker.read_mark(data) if data else None
    if not (mark and mark.version) or mark.version == software.version:
        return software
    home = Path(software.executable).parent.parent / mark.version
    if not home.is_dir():
        return software
    executable = home / Path(software.executable).name
    if not executable.exists():
        executable = home / server_traits.traits(mark.version).executable
    return software._replace(executable=str(executable), version=mark.version)
