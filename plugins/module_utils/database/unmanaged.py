# SPDX-License-Identifier: GPL-3.0-or-later
"""The data of a node that somebody else runs, as in a container. Nothing of the collection is written among them.

A node is unmanaged exactly if its host has a directory for its notes, so the jobs and modules need no option for it.
"""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ..common import data_files
from ..common.errors import Playbook, Remedy
from ..host import procfs
from ..host.files import atomic, state_files
from . import chunk_files, data_directory

VARIABLE = "eventstore_managed"
CODE = "unmanaged"
TAKE_OVER = Remedy(f"To let the collection run it, remove {VARIABLE}. Then", Playbook("adopt"), Playbook("take_over"))
MISMATCH = "unmanaged-mismatch"
LOOPBACK = "127.0.0.1"
OLDEST_VERSION = "20.6.0"  # earlier nodes are asked at an internal port


def suggest_export(purpose: str, cluster: str) -> Remedy:
    """Return the command that takes the place of a restore."""
    return Remedy(
        purpose, Playbook("backup_export", {"export_path": f"/srv/{cluster}-restored", "backup_name": "latest"})
    )


def is_unmanaged(db: Path | str) -> bool:
    """Tell whether somebody else runs the node with these data."""
    return os.path.isdir(state_files.locate_outside(db))


def register(db: Path | str) -> None:
    """Keep the notes on these data outside their directory from now on."""
    atomic.make_directory(state_files.locate_outside(db), 0o755)


def hand_over(db: Path) -> None:
    """Move the notes into the data directory, because the collection is about to run the node itself."""
    if not is_unmanaged(db):
        return
    outside = state_files.locate_outside(db)
    for path in (outside / data_directory.MARK, *outside.glob(f"{data_directory.NOTES}*")):
        if note := state_files.read(path):
            state_files.write(db / path.name, note.content, like=db, modified_at=note.modified_at)
    # In one step, so that a crash never leaves a part of the notes in force.
    os.rename(outside, outside.with_name(f"{outside.name}.taken-over-{os.urandom(4).hex()}"))
    atomic.sync_parent(outside)


class Writer(t.NamedTuple):
    """A process that writes a log. ``started`` tells it from a later one with the same ID."""

    pid: int
    started: int


def find_writer(db: Path | str) -> Writer | None:
    """Return the process that runs the node, also in a container; None if there is none, or it cannot be seen."""
    checkpoint = os.path.join(os.path.realpath(db), data_files.WRITER)
    for pid, files in sorted(procfs.find_writers(str(db), procfs.all_pids()).items()):
        if checkpoint in files and (started := procfs.start_time(pid)) is not None:
            return Writer(pid, started)
    return None


class Run(t.NamedTuple):
    """What changes when the owner restarts, scavenges or rolls back a node, and not when clients write."""

    writer: Writer | None
    rewritten: frozenset[str]

    @classmethod
    def read(cls, db: Path) -> Run:
        """Look at the node that has these data."""
        chunks = filter(chunk_files.CHUNK.fullmatch, (path.name for path in db.glob("chunk-*")))
        return cls(find_writer(db), frozenset(name for name in chunks if not name.endswith(".000000")))
