# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells a scavenge from corruption when a restore misses chunks of a running node that it had chosen as its source."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ....common.errors import Again, Playbook, Remedy, ServiceError
from ....database import chunk_files, gate
from ....database.file_key import FileKey

if t.TYPE_CHECKING:
    from .pieces import Piece

SCAVENGED_MEANWHILE = "restore-scavenged"


def list_replaced_chunks(pieces: t.Mapping[str, Piece]) -> list[str]:
    """List the paths of the chunks of this host that are gone, and in whose place their node has a scavenged chunk."""
    replaced = []
    scavenged: dict[Path, set[int]] = {}  # by directory
    for key, piece in pieces.items():
        path = Path(piece.path)
        if FileKey.parse(key).is_log and not piece.is_from_backup and not os.path.lexists(path):
            if path.parent not in scavenged:
                scavenged[path.parent] = _list_scavenged_numbers(path.parent)
            if chunk_files.parse_number(path.name) in scavenged[path.parent]:
                replaced.append(piece.path)
    return replaced


def _list_scavenged_numbers(db: Path) -> set[int]:
    """Return the numbers of the chunks that a directory has in scavenged files, which can hold several."""
    numbers: set[int] = set()
    for name in chunk_files.select_newest(path.name for path in db.glob("chunk-*")).values():
        chunk = chunk_files.describe(db / name)
        if chunk.is_scavenged:
            numbers.update(range(chunk.first, chunk.last + 1))
    return numbers


def report_scavenge(
    missed: t.Mapping[str, t.Sequence[str]], replaced: t.Mapping[str, t.Collection[str]]
) -> ServiceError | None:
    """Return the error for a restore whose ``missed`` files a scavenge has ``replaced``; None if it has replaced none.

    Both give paths by host.
    """
    scavenged: list[str] = []
    corrupt: list[str] = []
    for host, paths in missed.items():
        by_scavenge = set(replaced.get(host, ()))
        for path in paths:
            places = scavenged if path in by_scavenge else corrupt
            places.append(f"{path} on {host or 'the controller'}")
    if not scavenged:
        return None
    text = f"a scavenge has replaced {gate.list_names(scavenged)} since the restore was planned"
    if corrupt:
        text += f". Also corrupt or missing, so check that disk: {gate.list_names(corrupt)}"
    return ServiceError(
        text,
        hint="Nothing was restored. The scavenge can remove events that the database had at the point",
        codes=[SCAVENGED_MEANWHILE],
        remedies=[
            Remedy("To stop it, and plan the restore again", Playbook("scavenge", {"scavenge_stop": "true"}), Again())
        ],
    )
