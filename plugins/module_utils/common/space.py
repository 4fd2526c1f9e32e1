# SPDX-License-Identifier: GPL-3.0-or-later
"""Free space for databases. A node allocates its whole next chunk at once, and exits if that does not fit."""

from __future__ import annotations

import typing as t

from .errors import Playbook, Problem, Remedy

MIB = 1024 * 1024
CHUNK_BYTES = 256 * MIB
_UNITS = ("KiB", "MiB", "GiB", "TiB")
FULL, NEARLY_FULL = "disk-full", "disk-nearly-full"
MAKE_ROOM = 'Free space there, or make the disk larger. See "A data disk is full" in the manual'


def check_free_space(free: int, place: str, nodes: int = 1) -> Problem | None:
    """Report a disk with too few free bytes for ``nodes`` growing databases; None if two chunks of each fit."""
    chunks = free // (nodes * CHUNK_BYTES)
    if chunks >= 2:
        return None
    many = f" of each of its {nodes} nodes" if nodes > 1 else ""
    situation = (
        f"the disk of {place} has {free // MIB} MiB left, and the next chunk{many} takes {CHUNK_BYTES // MIB} MiB"
    )
    after = "a node exits when its next chunk does not fit" if chunks < 1 else "there is no room for the one after it"
    return Problem(
        FULL if chunks < 1 else NEARLY_FULL,
        f"{situation}: {after}",
        MAKE_ROOM,
        remedies=[
            Remedy("Or set eventstore_data_dir to a directory on a larger disk, and then", Playbook("move_data"))
        ],
    )


def read_free_bytes(stats: t.Any) -> int | None:
    """Read the free bytes of the data disk from a node's answer to ``GET /stats``; None if it has none."""
    system = stats.get("sys") if isinstance(stats, dict) else None
    return _find_free_bytes(system.get("drive") if isinstance(system, dict) else None)


def _find_free_bytes(drive: t.Any) -> int | None:
    """Search at any depth for the free bytes: a dash in the name of a disk makes one more level."""
    if not isinstance(drive, dict):
        return None
    free = drive.get("availableBytes")
    if isinstance(free, int):
        return free
    return next((inner for inner in map(_find_free_bytes, drive.values()) if inner is not None), None)


def format_byte_size(number: float) -> str:
    """Format a number of bytes for people: ``0 B``, ``16.0 MiB``."""
    if number < 1024:
        return f"{number:.0f} B"
    for unit in _UNITS:
        number /= 1024
        if number < 1023.95 or unit == _UNITS[-1]:
            break
    return f"{number:.1f} {unit}"
