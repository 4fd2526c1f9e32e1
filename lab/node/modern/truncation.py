# SPDX-License-Identifier: GPL-3.0-or-later
"""The log cut at the start, as far as a running node has asked for it in ``truncate.chk``, or a restore does."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from lab.node.log import Checkpoint, FileLog

NONE = -1


class TooFar(EventStoreError):
    """More than MaxTruncation would be lost."""


def checkpoint(directory: Path) -> Checkpoint:
    return Checkpoint(directory / "truncate.chk", NONE)


def truncate(directory: Path, limit: int, log: t.Callable[[str], None]) -> bool:
    """Whether there was something to do. ``limit``: MaxTruncation, -1 for none."""
    if not (directory / "truncate.chk").is_file():
        return False
    wanted = checkpoint(directory)
    try:
        position = wanted.position
        if position == NONE:
            return False
        _cut(directory, position, limit, log)
        log(f"Resetting TruncateCheckpoint to {NONE}.")
        wanted.write(NONE, sync=True)
    finally:
        wanted.close()
    return True


def _cut(directory: Path, position: int, limit: int, log: t.Callable[[str], None]) -> None:
    disk = FileLog(directory)
    try:
        writer, chaser = disk.end, disk.chaser.position
        log(f"Truncate checkpoint is present. Truncate: {position}, Writer: {writer}, Chaser: {chaser}")
        if 0 <= limit < writer - position:
            told = f"MaxTruncation {limit} vs requested truncation {writer - position}"
            raise TooFar(f"MaxTruncation is set and truncate checkpoint is out of bounds. {told}")
        if chaser > position:
            log(f"Truncating chaser from {chaser} to {position}.")
            disk.chaser.write(position, sync=True)
        if writer > position:
            log(f"Truncating writer from {writer} to {position}.")
            disk.truncate(disk.index_at(position))
    finally:
        disk.close()
