# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects this host and its jobs to the backup repository. ``plugin_utils/steps/repository.py`` calls it."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ...common.dry_runs import read_only
from ..repository import contents, host_setup, rclone, rclone_setup, settings
from . import results


class Request(t.NamedTuple):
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
def check_first(request: Request) -> None:
    """Raise an error if rclone or new settings could not be used."""
    if not rclone_setup.provide(request.program, check=True):
        host_setup.check_first(request.wanted, request.cluster, request.path, request.leave)


def set_up(request: Request, *, check: bool) -> host_setup.Outcome | rclone_setup.Missing:
    """Store the settings. The record of the last verification is deleted when the host gets another repository."""
    if missing := rclone_setup.provide(request.program, check=check):
        return missing
    former = _read_stored_id(request)
    outcome = host_setup.set_up(request.wanted, request.cluster, request.path, request.leave, check=check)
    if former and former != _read_stored_id(request):
        for data in request.data:
            results.forget_repository(data)
    return outcome._replace(lines=_describe(request, outcome, check=check))


def _describe(request: Request, outcome: host_setup.Outcome, *, check: bool) -> list[str]:
    """Say that the repository is new, or on request what it has."""
    if outcome.id is None and not (check and outcome.is_missing):
        return []
    files = rclone.Rclone(request.wanted if check else settings.load(str(request.path)), request.cluster)
    if request.leave.creates or outcome.is_missing:
        return contents.describe_new(files, check=check)
    if request.database is None:
        return []
    return contents.describe(files, request.database, is_unmanaged=request.is_unmanaged)


def _read_stored_id(request: Request) -> str | None:
    """Return the ID of the repository that this host uses; None if that is not known."""
    stored = host_setup.load_if_usable(request.path)
    return stored.ids.get(request.cluster) if stored else None
