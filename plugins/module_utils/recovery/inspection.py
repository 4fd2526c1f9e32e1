# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Reads the log of a node or a backup for an operator; this is the work of es_inspect."""

from __future__ import annotations

import base64
import collections
import contextlib
import functools
import itertools
import os
import shlex
import typing as t
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ..common import meter
from ..common.errors import ConfigError, EventStoreError, FormatError, Playbook, Remedy, ServiceError, Shell
from ..common.untrusted_input import make_printable
from ..database import data_directory, move_aside
from ..database.chunk_checks import check_range, list_known
from ..database.history_marker import read_mark
from ..database.lineage import History, find_last_promotion
from ..database.log import event_selection, json_export, messages, summary
from ..database.log.chunks import open_chunk
from ..database.log.points import Point, parse_point
from ..database.log.reader import format_finding, open_log
from ..database.log.records import COMMITTED, Record
from ..host import procfs
from .backup import catalog, lookup, store

if t.TYPE_CHECKING:
    from ..database.log.reader import Log

Params = t.Mapping[str, t.Any]
Send = t.Callable[[t.Union[dict[str, t.Any], bytes]], None]
NICE = 10  # the server comes first
LAG_BYTES = 64 * 1024 * 1024  # running nodes are looked at at different moments, so their logs differ by this much
CHECKED_BYTES = 256 * 1024 * 1024  # each host checks this much of the span before one is chosen
BATCH_BYTES = 4 * 1024 * 1024
PAGE_BYTES = 8 * 1024 * 1024  # of an export, compressed; a module's result is held in memory several times


def read_span(params: Params) -> tuple[Point | None, Point | None]:
    """Parse the arguments ``since`` and ``until`` into times or log positions; None for one that is not given."""
    since, until = (
        None if params[name] is None else parse_point(params[name], where=name, needs_zone=False)
        for name in ("since", "until")
    )
    return since, until


def locate(params: Params) -> dict[str, t.Any]:
    """Say which log this machine would read, with a ``rank`` that is highest on the machine with the newest one."""
    backups, name, present = store.Store(params["path"], params["cluster"]), params["backup"], move_aside.now()
    entries = [entry for entry in backups.all() if not entry.cut_of]
    found: list[tuple[list[t.Any], str]]
    if name is None:
        logs = filter(None, map(data_directory.find, _list_directories(params)))
        found = [([data.epoch, data.log_end], data.directory) for data in logs]
    else:
        if name == lookup.LATEST:  # as for a restore
            name = lookup.find_latest(lookup.Places({}, catalog.describe(backups)), present)
        found = [([entry.time <= present, name], str(entry.path)) for entry in entries if entry.name == name]
    located = dict(zip(("rank", "directory"), max(found))) if found else {}
    if located and not params.get("aside"):  # an old site can have the longer log, and the later backup
        marks = filter(None, map(read_mark, params["data"] or ()))
        promotion = find_last_promotion(History.parse(mark.history) for mark in marks)
        located["rank"] = [promotion.began if promotion else 0, *located["rank"]]
    return {"changed": False, "backups": [entry.time for entry in entries], **located}


class Condition(t.TypedDict):
    """The state of a log. ``end``: up to where it can be read. ``removed``: the bytes that scavenges have freed."""

    end: int
    faults: list[str]
    removed: int
    is_running: bool


def survey(params: Params) -> dict[str, t.Any]:
    """Find the log that this machine would read, and report its length, corruption and scavenged bytes.

    The controller chooses a host by these results.
    """
    located = locate(params)
    if "directory" not in located:
        return located
    is_running = bool(procfs.find_writers(located["directory"], procfs.all_pids()))
    found = Condition(end=0, faults=[], removed=0, is_running=is_running)
    try:
        log = open_log(Path(located["directory"]), for_inspection=True)
        found["end"] = log.end if log.truncate is None else min(log.end, log.truncate)
        found["faults"] = log.describe_damage()
        found["faults"] += map(format_finding, list_known(log))
        found["removed"] = log.start
        for chunk in log.chunks:
            if chunk.is_scavenged:
                with open_chunk(chunk, log.end) as reader:
                    found["removed"] += chunk.end - chunk.start - reader.used
        with contextlib.suppress(ConfigError):  # the host that is chosen reports it
            span = event_selection.select(log, *read_span(params))
            altered = check_range(log, max(span.start, span.end - CHECKED_BYTES), span.end)
            found["faults"] += map(format_finding, altered)
    except (FormatError, OSError) as error:
        found["faults"].append(str(error))
    return {**located, "condition": found}


class _Drawbacks(t.NamedTuple):
    """What speaks against reading the log of a host, the weightiest first. The host with the least is read."""

    bytes_behind: int  # beyond the lag that is normal for a running node
    is_corrupt: bool
    scavenged_bytes: int
    is_leader: bool
    bytes_shorter: int


def order_hosts(surveys: t.Mapping[str, Params], leader: str = "") -> list[str]:
    """List the hosts that have the newest log, best first: intact, least scavenged, and not the leader."""
    ranks = {host: found["rank"] for host, found in surveys.items() if "condition" in found}
    states: dict[str, Condition] = {host: surveys[host]["condition"] for host in ranks}
    readable = [host for host in ranks if states[host]["end"]] or list(ranks)
    if not readable:
        return []
    newest = max(ranks[host] for host in readable)
    # The rank of a node ends with the length of its log, and that of a backup with its name.
    equal = [
        host
        for host in readable
        if ranks[host] == newest or (isinstance(newest[-1], int) and ranks[host][:-1] == newest[:-1])
    ]
    longest = max(states[host]["end"] for host in equal)

    def rate(host: str) -> _Drawbacks:
        """Return what speaks against the log of this host, as a key for sorting."""
        state = states[host]
        behind = max(0, longest - state["end"] - (LAG_BYTES if state["is_running"] else 0))
        return _Drawbacks(behind, bool(state["faults"]), state["removed"], host == leader, longest - state["end"])

    return sorted(equal, key=rate)


def compare_hosts(surveys: t.Mapping[str, Params], host: str, end: int) -> list[str]:
    """Say what other hosts have that the log of this one, which was read up to ``end``, may lack."""
    lines, own = [], surveys[host]["condition"]
    for other, found in surveys.items():
        state = found.get("condition")
        if other == host or not state:
            continue
        if state["faults"]:
            lines.append(f"the log on {other} was not used: {state['faults'][-1]}")
        elif state["removed"] < own["removed"] or own["end"] <= end < state["end"]:
            lines.append(f"{other} may have events that {host} lacks. To read its log, add --limit {other}")
    return lines


def _list_directories(params: Params) -> list[str]:
    """List the data directories of the nodes, or with ``aside`` the set-aside data of that name in each."""
    aside = params["aside"]
    if aside is None:
        return list(params["data"])
    if not (aside.startswith(data_directory.ASIDE) and data_directory.is_known_directory(aside)):
        text = f"expected a name such as {data_directory.ASIDE}20261218T140500Z, got '{make_printable(aside)}'"
        raise ConfigError(text, where="aside", hint="Give the name of the directory, without its path")
    return [str(Path(db, aside)) for db in params["data"]]


def stream_export(params: Params, send: Send) -> dict[str, t.Any]:
    """Read the log once: send the whole export as a zlib stream, and return the ``result`` of ``inspect``.

    The message ``begin`` (re)starts the export, ``line`` shows progress, and an empty one keeps the connection alive.
    """
    os.nice(NICE)
    with meter.report_to(lambda line: send({"line": line})):
        try:
            return {"result": inspect(params, send)}
        except EventStoreError:  # the controller then runs the module, which reports it in full
            return {"result": None}


def inspect(params: Params, send: Send | None = None) -> dict[str, t.Any]:
    """Return the summary of the log; with ``export_from``, the next part of the export."""
    directory = locate(params).get("directory")
    if directory is None and params["aside"]:
        there = []
        for db in params["data"]:
            there += [path.name for path in data_directory.DataDirectory(Path(db)).list_set_aside(includes_links=True)]
        there.sort()
        hint = f"Nothing was read. This host has {', '.join(there) or 'no data that were put aside'}"
        raise ServiceError(f"found no log in {params['aside']}", hint=hint)
    if directory is None:
        raise _report_missing_log(params)
    log = open_log(Path(directory), for_inspection=True)
    return {
        "changed": False,
        "directory": directory,
        **log.read_intact(lambda: _summarize_or_export(log, params, send)),
    }


def _report_missing_log(params: Params) -> ServiceError:
    """Return the error for a log that no host has, with the way to read it if the repository has it."""
    name, copy = params["backup"], f"/var/tmp/{params['cluster']}-export"  # noqa: S108 -- an export makes it private
    export = Playbook("backup_export", {"backup_name": name or lookup.LATEST, "export_path": copy})
    read = Shell("", shlex.join(["python3", "/opt/eventstore/es-manager.pyz", "inspect", copy]))
    purpose = "To read a backup that is only in the repository, export it to a host with room for it (add --limit)"
    return ServiceError(
        f"found no backup {name} on the hosts" if name else "found no node with a log",
        hint="Nothing was read",
        remedies=[Remedy("To list the backups", Playbook("backups")), Remedy(purpose, export, read)],
    )


def _summarize_or_export(log: Log, params: Params, send: Send | None) -> dict[str, t.Any]:
    """Read the selected events once, and return their summary, a page of their export, or both."""
    stream = None if params["stream"] is None else params["stream"].encode()
    selection = event_selection.select(log, *read_span(params), stream)
    selection.start = max(selection.start, params["export_from"] or 0)
    selection.check = check_range if params["export_from"] is None else None
    page = _Page(stream, selection.end, send)
    if send:
        send({"begin": True})
        selection.alive = functools.partial(send, {})
    with meter.step("reading the log", selection.end - selection.start, read_only=True):
        events = selection.read()
        if params["export_from"] is not None:
            collections.deque(page.fill(events), maxlen=0)
            return page.finish()
        if params.get("export"):  # most exports fit into one page, so the log is read only once
            events = itertools.chain(page.fill(events), events)
        rows = summary.ROWS if params["show"] == messages.SIZES else messages.BRIEF_ROWS
        listed = summary.LISTED if params["show"] == messages.EVENTS else 0
        found = summary.summarize_selection(selection, events, rows=rows, listed=listed)
    return {"summary": found, **(page.finish() if params.get("export") else {})}


class _Page:
    """A part of an export. It is compressed, which also keeps the events' data out of Ansible's logs.

    With ``send``, the page is passed on as it grows, and is never full.
    """

    def __init__(self, stream: bytes | None, end: int, send: Send | None) -> None:
        self._stream, self._next, self._send = stream, end, send
        self._packer, self._packed = zlib.compressobj(1), bytearray()

    def fill(self, events: t.Iterator[Record]) -> t.Iterator[Record]:
        """Add the events to the export, and yield each of them for the summary, until the page is full."""
        pieces: list[str] = []
        size, batch_size = 0, min(BATCH_BYTES, PAGE_BYTES)
        with ThreadPoolExecutor(1) as thread:  # zlib takes as long as the formatting, and can run beside it
            packing = thread.submit(self._compress, [])
            for event in events:
                yield event
                for piece in (
                    json_export.format_pieces(event, with_data=True) if self._stream in (None, event.stream) else ()
                ):
                    pieces.append(piece)
                    size += len(piece)
                    if size >= batch_size:
                        packing.result()
                        self._send_compressed()
                        packing, pieces, size = thread.submit(self._compress, pieces), [], 0
                # The events of an explicit transaction lie before its commit, so no page can end at one.
                if len(self._packed) >= PAGE_BYTES and event.flags & COMMITTED and not self._send:
                    self._next = event.end
                    break
            packing.result()
        self._compress(pieces)

    def _compress(self, pieces: list[str]) -> None:
        """Compress these lines of the export, and add them to the page."""
        self._packed += self._packer.compress("".join(pieces).encode())

    def _send_compressed(self) -> None:
        """If the export is streamed, send what has been compressed so far and forget it."""
        if self._send and self._packed:
            self._send(bytes(self._packed))
            self._packed.clear()

    def finish(self) -> dict[str, t.Any]:
        """End the page. Return its content in Base64, and the log position at which the next page begins."""
        self._packed += self._packer.flush()
        self._send_compressed()
        return {"page": base64.b64encode(self._packed).decode(), "next": self._next}


def unpack_page(page: str) -> t.Iterator[bytes]:
    """Yield the lines in a page of an export, in blocks."""
    return unpack(base64.b64decode(page), zlib.decompressobj().decompress)


def unpack(packed: bytes, decompress: t.Callable[[bytes], bytes]) -> t.Iterator[bytes]:
    """Decompress a part of an export in small steps, which bound the memory, and yield the blocks."""
    step = 16 * 1024
    for start in range(0, len(packed), step):
        yield decompress(packed[start : start + step])
