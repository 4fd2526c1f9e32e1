# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Reads the log of a node or a backup for an operator; this is the work of es_inspect."""

from __future__ import annotations

import base64
import typing as t
import zlib
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import database
from ansible_collections.eventstore.cluster.plugins.module_utils.backup import finding, listing, move_aside, store
from ansible_collections.eventstore.cluster.plugins.module_utils.backup.lineage import find_promotion, read_beginning
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import (
    ConfigError,
    Playbook,
    Remedy,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.log import exporting, summary, wording
from ansible_collections.eventstore.cluster.plugins.module_utils.log.points import Point, parse_point
from ansible_collections.eventstore.cluster.plugins.module_utils.log.reading import open_log
from ansible_collections.eventstore.cluster.plugins.module_utils.log.records import COMMITTED
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.last_data import read_mark
from ansible_collections.eventstore.cluster.plugins.module_utils.untrusted_input import make_printable

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.log.reading import Log

Params = t.Mapping[str, t.Any]
PAGE_BYTES = 2 * 1024 * 1024  # of an export; a module's result is held in memory several times


def read_span(params: Params) -> tuple[Point | None, Point | None]:
    """Read ``since`` and ``until``."""
    since, until = (
        None if params[name] is None else parse_point(params[name], where=name) for name in ("since", "until")
    )
    return since, until


def locate(params: Params) -> dict[str, t.Any]:
    """Say which log this machine would read, with a ``rank`` that is highest on the machine with the newest one."""
    backups, name, present = store.Store(params["path"], params["cluster"]), params["backup"], move_aside.now()
    entries = [entry for entry in backups.all() if not entry.cut_of]
    found: list[tuple[list[t.Any], str]]
    if name is None:
        logs = filter(None, map(database.find, _list_directories(params)))
        found = [([data.epoch, data.log_end], data.directory) for data in logs]
    else:
        if name == finding.LATEST:  # as for a restore
            name = finding.find_latest(finding.Places({}, listing.describe(backups)), present)
        found = [([entry.time <= present, name], str(entry.path)) for entry in entries if entry.name == name]
    located = dict(zip(("rank", "directory"), max(found))) if found else {}
    if located and not params.get("aside"):  # an old site can have the longer log, and the later backup
        marks = filter(None, map(read_mark, params["data"] or ()))
        located["rank"] = [read_beginning(find_promotion(mark.history for mark in marks)), *located["rank"]]
    return {"changed": False, "backups": [entry.time for entry in entries], **located}


def _list_directories(params: Params) -> list[str]:
    """List the directories of the nodes, or those in them that ``aside`` names."""
    aside = params["aside"]
    if aside is None:
        return list(params["data"])
    if not (aside.startswith(database.ASIDE) and database.is_known_directory(aside)):
        text = f"expected a name such as {database.ASIDE}20261218T140500Z, got '{make_printable(aside)}'"
        raise ConfigError(text, where="aside", hint="Give the name of the directory, without its path")
    return [str(Path(db, aside)) for db in params["data"]]


def inspect(params: Params) -> dict[str, t.Any]:
    """Return the summary of the log; with ``export_from``, the next part of the export."""
    directory = locate(params).get("directory")
    if directory is None and params["aside"]:
        there = sorted(path.name for db in params["data"] for path in Path(db).glob(f"{database.ASIDE}*"))
        hint = f"Nothing was read. This machine has {', '.join(there) or 'no data that were put aside'}"
        raise ServiceError(f"found no log in {params['aside']}", hint=hint)
    if directory is None:
        raise ServiceError(
            f"found no backup {params['backup']}" if params["backup"] else "found no node with a log",
            hint="Nothing was read",
            remedies=[Remedy("To list the backups", Playbook("backups"))],
        )
    log = open_log(Path(directory))
    start, end = summary.find_span(log, *read_span(params))
    stream = None if params["stream"] is None else params["stream"].encode()
    if params["export_from"] is not None:
        return {"changed": False, **_export(log, stream, max(start, params["export_from"]), end)}
    rows = summary.ROWS if params["show"] == wording.SIZES else wording.BRIEF_ROWS
    found = summary.summarize(log, start, end, rows=rows, stream=stream)
    return {"changed": False, "directory": directory, "summary": found}


def _export(log: Log, stream: bytes | None, start: int, end: int) -> dict[str, t.Any]:
    """Return a page of lines, packed so that no log of Ansible shows them, and the position of the next page."""
    lines, following = bytearray(), end
    for event in log.read_events(start, end):
        if stream in (None, event.stream):
            lines += f"{exporting.format_event(event, with_data=True)}\n".encode()
            if (
                len(lines) >= PAGE_BYTES and event.flags & COMMITTED
            ):  # the events of a transaction lie before its commit
                following = event.end
                break
    return {"page": base64.b64encode(zlib.compress(lines, 1)).decode(), "next": following}


def unpack_page(page: str) -> bytes:
    """Return the lines in a page of an export."""
    return zlib.decompress(base64.b64decode(page))


__all__ = ["inspect", "locate", "read_span", "unpack_page"]
