# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects this host and its jobs to the backup repository. ``plugin_utils/steps/repository.py`` calls it."""

from __future__ import annotations

import typing as t
from dataclasses import replace
from pathlib import Path

from ...common.dry_runs import read_only
from ...common.errors import StorageError
from ..backup import mounts
from ..repository import contents, host_setup, rclone, rclone_setup, settings, storage
from . import results


class SetupRequest(t.NamedTuple):
    """The inventory's settings, and the file ``path`` in which this host keeps them.

    ``program``: the rclone of eventstore_rclone_archive. ``data``: the directories of the nodes. ``database``: as
    ``contents.identify_database`` returns it; None unless the host is to describe what the repository has.
    """

    wanted: settings.Settings
    cluster: str
    path: Path
    leave: host_setup.SetupPermissions = host_setup.SetupPermissions()
    program: rclone_setup.Supplied | None = None
    data: t.Sequence[str] = ()
    database: str | None = None
    is_unmanaged: bool = False


@read_only
def check_first(request: SetupRequest) -> None:
    """Raise an error if rclone or new settings could not be used."""
    if not rclone_setup.provide(request.program, check=True):
        host_setup.check_first(request.wanted, request.cluster, request.path, request.leave)


@read_only
def has_backups(request: SetupRequest) -> bool | None:
    """Tell whether the repository has events of the cluster; None without rclone. Raise StorageError if unreadable."""
    if rclone_setup.provide(request.program, check=True):
        return None
    wanted, cluster, stored = request.wanted, request.cluster, host_setup.load_if_usable(request.path)
    if stored and stored.location == wanted.location and not request.leave.forgets:  # one that is gone is an error
        wanted = replace(wanted, ids=stored.ids)
    wanted = rclone_setup.choose_environment(wanted, stored, request.leave.original or cluster)
    if wanted.is_directory:
        mounts.require_mounted(wanted.location)
    try:
        with rclone_setup.hide_login():
            return contents.has_events(storage.open_repository(wanted, cluster))
    except storage.NoRepository:
        return False
    except StorageError:
        if request.leave.original and cluster not in wanted.ids:  # a clone's key may open only its original's part
            return False
        raise


def set_up(request: SetupRequest, *, check: bool) -> host_setup.SetupOutcome | rclone_setup.Missing:
    """Store the settings. The record of the last verification is deleted when the host gets another repository."""
    if missing := rclone_setup.provide(request.program, check=check):
        return missing
    former = _read_stored_id(request)
    outcome = host_setup.set_up(request.wanted, request.cluster, request.path, request.leave, check=check)
    if former and former != _read_stored_id(request):
        for data in request.data:
            results.forget_repository(data)
    return outcome._replace(lines=_describe(request, outcome, check=check))


def _describe(request: SetupRequest, outcome: host_setup.SetupOutcome, *, check: bool) -> list[str]:
    """Say that the repository is new, or on request what it has."""
    if outcome.id is None and not (check and outcome.is_missing):
        return []
    files = rclone.Rclone(request.wanted if check else settings.load(str(request.path)), request.cluster)
    if request.leave.creates or outcome.is_missing:
        return contents.describe_new(files, check=check)
    if request.database is None:
        return []
    return contents.describe(files, request.database, is_unmanaged=request.is_unmanaged)


def _read_stored_id(request: SetupRequest) -> str | None:
    """Return the ID of the repository that this host uses; None if that is not known."""
    stored = host_setup.load_if_usable(request.path)
    return stored.ids.get(request.cluster) if stored else None
