# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells whether a host or the controller has backups with events. What cannot be read is an error, and never "no"."""

from __future__ import annotations

import os

from ...common.dry_runs import read_only
from ...common.errors import HostError
from . import mounts, store


@read_only
def has_backups(directory: str, cluster: str, data: str = "") -> bool:
    """Look in ``directory``, which may have ~ and variables. ``data``: the Db of a node of this host."""
    backups = store.Store(os.path.expanduser(os.path.expandvars(directory)), cluster)
    for point in mounts.find_missing(str(backups.path), data):
        raise HostError(f"no disk is mounted at {point}", where=str(backups.path), hint="Mount it")
    try:
        os.listdir(backups.path)  # a search would find nothing in a directory that it cannot read
    except FileNotFoundError:
        return False
    except OSError as error:
        raise HostError(str(error.strerror), where=str(backups.path)) from None
    return has_events(backups)


def has_events(backups: store.Store) -> bool:
    """Tell whether a client has written to the log of any backup. One that cannot be read counts."""
    return any(not backup.is_empty for backup in backups.all()) or bool(backups.describe_unlisted())
