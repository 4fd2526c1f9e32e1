# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes the logs of days long ago: nodes up to 5.x write a directory for each day and never remove one (measured)."""

from __future__ import annotations

import asyncio
import datetime
import logging
import re
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.database import gate

log = logging.getLogger("es-manager")

INTERVAL_S = 3600.0
_DAY = re.compile(r"\d{4}-\d\d-\d\d", re.ASCII)


async def keep(directories: t.Collection[Path], days: int) -> None:
    """Remove the logs that are older than ``days``, once an hour and without end."""
    while True:
        today = datetime.datetime.now(datetime.timezone.utc).date()  # as the nodes name their directories
        await asyncio.to_thread(remove, directories, today - datetime.timedelta(days=days))
        await asyncio.sleep(INTERVAL_S)


def remove(directories: t.Iterable[Path], before: datetime.date) -> None:
    """Remove the directories of earlier days, by their names. Nodes hold no log file open (measured)."""
    old = [
        path
        for directory in directories
        if directory.is_dir()
        for path in directory.iterdir()
        if _DAY.fullmatch(path.name) and path.name < before.isoformat() and path.is_dir() and not path.is_symlink()
    ]
    for path in sorted(old):
        _remove_day(path)


def _remove_day(path: Path) -> None:
    try:
        left = gate.remove_logs(path)
    except OSError as error:
        log.warning("%s cannot be removed: %s", path, error.strerror)
        return
    if not left:
        log.info("%s was removed, as it is older than LogDays", path)
