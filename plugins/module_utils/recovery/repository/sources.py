# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds out, with one listing, from which nodes the repository has backups. ``source_node.rank`` prefers those."""

from __future__ import annotations

from ...common import explanations
from ...common.dry_runs import read_only
from ...common.errors import EventStoreError
from . import settings, storage
from .rclone import Rclone


@read_only
def list_stored_names(settings_path: str, cluster: str) -> list[str]:
    """List the backups in the repository, for the choice of the node. An outage must not prevent a local backup."""
    try:
        return storage.Repository(Rclone(settings.load(settings_path), cluster)).list_names()
    except (EventStoreError, OSError) as error:
        explanations.explain(f"choosing the node without regard to the repository: {error}")
        return []
