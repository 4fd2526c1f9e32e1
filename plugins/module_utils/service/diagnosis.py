# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Tells from its files whether a node fails because they are corrupt.

The server's wording differs by version and kind of corruption, so its output only says which chunks to read first.
"""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import database
from ansible_collections.eventstore.cluster.plugins.module_utils.config.settings import read_settings
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.integrity import record, scanning
from ansible_collections.eventstore.cluster.plugins.module_utils.integrity.survey import survey
from ansible_collections.eventstore.cluster.plugins.module_utils.service import process_tree
from ansible_collections.eventstore.cluster.plugins.module_utils.starting import truncation

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.deployed.types import DeployedServer, Record
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.processes import ServiceProcesses
    from ansible_collections.eventstore.cluster.plugins.module_utils.starting.place import Place

# Reading all chunks can take hours. The server checks the newest first, so an early exit is about one of those.
SCAN_S = 10.0
YOUNG_S = 60.0  # a node that keeps exiting is never much older
_ERROR_LOGS = ("*/log-err*.json", "*/*-cluster-node-err.*")
_TAIL_BYTES, _RECENT_S, _MOST_SUSPECTS = 64 * 1024, 86400, 8


def list_suspects(db: str, log: str, output: str = "") -> set[str]:
    """List the files that the node's recent errors name, unless they were replaced since."""
    named = [match[0] for match in database.CHUNK.finditer(output)]
    for path in (path for pattern in _ERROR_LOGS for path in Path(log).glob(pattern)) if log else ():
        with contextlib.suppress(OSError):
            named += _read_named_chunks(path, db)
    return set(list(dict.fromkeys(reversed(named)))[:_MOST_SUSPECTS])


def _read_named_chunks(path: Path, db: str) -> list[str]:
    status = path.stat()
    if time.time() - status.st_mtime > _RECENT_S:
        return []
    text = b"".join(scanning.read_blocks(path, max(0, status.st_size - _TAIL_BYTES), status.st_size))
    chunks = (Path(db, match[0]) for match in database.CHUNK.finditer(text.decode(errors="replace")))
    return [chunk.name for chunk in chunks if chunk.exists() and chunk.stat().st_mtime < status.st_mtime]


def find_corruption(db: str, suspects: t.Container[str], *, has_archive: bool, seconds: float) -> list[str]:
    """Name the corrupt chunks and checkpoints. Chunks other than the suspects are read for ``seconds`` at most.

    A corrupt index does not count, as the server rebuilds it.
    """
    deadline = time.monotonic() + seconds
    try:
        found = survey(Path(db), Path(db), has_archive=has_archive)
        scanning.scan(found, suspects, lambda has_fault: has_fault or time.monotonic() >= deadline)
    except OSError:  # no data, or no permission: nothing is known
        return []
    return [f"{os.path.join(db, name)} {fault}" for name, fault in found.log_faults.items()]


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
    reported = record.read(Path(place.db)).faults
    # Only verify_data can find these, and start_empty is the way out where a repair is not possible.
    differing = [name for name, fault in reported.items() if fault.is_difference and database.CHUNK.fullmatch(name)]
    if differing:
        return [f"{os.path.join(place.db, name)} {reported[name].text}" for name in differing]
    suspects = {*list_suspects(place.db, log, output), *reported}
    return find_corruption(place.db, suspects, has_archive=has_archive, seconds=seconds)


def add_corruption(inspected: t.Iterable[dict[str, t.Any]], record: Record | None) -> None:
    """Add the corrupt files to what playbook status has seen of each node."""
    deployed = {node["name"]: node for node in record["nodes"] if node["is_ours"]} if record else {}
    for node in inspected:
        is_being_changed = node.get("hold") or node.get("restore")
        if node["name"] in deployed and not is_being_changed and not node.get("is_data_missing"):
            corruption = _diagnose_deployed(deployed[node["name"]], node.get("reason", ""))
            node.update({"corruption": corruption} if corruption else {})


def _diagnose_deployed(node: DeployedServer, exit_reason: str) -> list[str]:
    """Name the corrupt files of a node. Those of a node that runs without errors are not read."""
    db = node["db"]
    if not db:
        return []
    suspects = list_suspects(db, node["log"] or "", exit_reason)
    starts = (procfs.started_at(pid) for pid in process_tree.find_with_config([node["config"]]))
    is_steady = any(start and time.time() - start > YOUNG_S for start in starts)
    if is_steady and not suspects and not truncation.is_incomplete(db):
        return []
    seconds = SCAN_S if exit_reason and not is_steady else 0.0
    return find_corruption(db, suspects, has_archive=node["archive"] is not False, seconds=seconds)


__all__ = ["add_corruption", "diagnose_service", "find_corruption", "list_suspects"]
