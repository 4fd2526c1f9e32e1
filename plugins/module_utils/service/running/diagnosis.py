# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells from its files whether a node fails because they are corrupt.

The server's wording differs by version and kind of corruption, so its output only says which chunks to read first.
"""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from pathlib import Path

from ...config.settings import read_settings
from ...database import chunk_files
from ...database.integrity import last_verification, scanner
from ...database.integrity.structure import survey
from ...database.integrity.verifying_read import read_blocks

if t.TYPE_CHECKING:
    from ..starting.place import Place
    from .processes import ServiceProcesses

# Reading all chunks can take hours. The server checks the newest first, so an early exit is about one of those.
SCAN_S = 10.0
_ERROR_LOGS = ("*/log-err*.json", "*/*-cluster-node-err.*")
_TAIL_BYTES, _RECENT_S, _MOST_SUSPECTS = 64 * 1024, 86400, 8


def list_suspects(db: str, log: str, output: str = "") -> set[str]:
    """List the files that the node's recent errors name, unless they were replaced since."""
    named = [match[0] for match in chunk_files.CHUNK.finditer(output)]
    for path in (path for pattern in _ERROR_LOGS for path in Path(log).glob(pattern)) if log else ():
        with contextlib.suppress(OSError):
            named += _read_named_chunks(path, db)
    return set(list(dict.fromkeys(reversed(named)))[:_MOST_SUSPECTS])


def _read_named_chunks(path: Path, db: str) -> list[str]:
    status = path.stat()
    if time.time() - status.st_mtime > _RECENT_S:
        return []
    text = b"".join(read_blocks(path, max(0, status.st_size - _TAIL_BYTES), status.st_size))
    chunks = (Path(db, match[0]) for match in chunk_files.CHUNK.finditer(text.decode(errors="replace")))
    return [chunk.name for chunk in chunks if chunk.exists() and chunk.stat().st_mtime < status.st_mtime]


def find_corruption(db: str, suspects: t.Container[str], *, has_archive: bool | None, seconds: float) -> list[str]:
    """Name the corrupt chunks and checkpoints. Chunks other than the suspects are read for ``seconds`` at most.

    A corrupt index does not count, as the server rebuilds it.
    """
    deadline = time.monotonic() + seconds
    try:
        found = survey(Path(db), Path(db), has_archive=has_archive)
        scanner.scan(found, suspects, lambda has_fault: has_fault or time.monotonic() >= deadline)
    except OSError:  # no data, or no permission: nothing is known
        return []
    return [f"{os.path.join(db, name)} {fault.text}" for name, fault in found.log_faults.items()]


def diagnose_service(running: ServiceProcesses, place: Place, output: str = "", seconds: float = SCAN_S) -> list[str]:
    """Name the corrupt files of one node of a service."""
    if place.in_memory:
        return []
    definition, log = running.definition, place.effective.value("Log") if place.effective else ""
    home = os.path.dirname(definition.program)
    settings = read_settings(
        running.options.version, place.config, definition.environment, home=home, arguments=definition.argv[1:]
    )
    has_archive = settings.is_on("Archive.Enabled") is not False
    reported = {}
    with contextlib.suppress(OSError):  # nothing is known then
        reported = last_verification.read(Path(place.db)).faults
    # Only verify_data can find these, and start_empty is the way out where a repair is not possible.
    differing = [name for name, fault in reported.items() if fault.is_difference and chunk_files.CHUNK.fullmatch(name)]
    if differing:
        return [f"{os.path.join(place.db, name)} {reported[name].finding.text}" for name in differing]
    suspects = {*list_suspects(place.db, log, output), *reported}
    return find_corruption(place.db, suspects, has_archive=has_archive, seconds=seconds)
