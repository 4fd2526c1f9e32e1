# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the log of a node or a backup for an operator, and changes nothing. An encrypted log is refused."""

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

from ..common import meter, transport
from ..common.dry_runs import read_only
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
from ..database.log.summary import Summary
from ..host import procfs
from ..host.files import locations
from .backup import catalog, lookup, store

if t.TYPE_CHECKING:
    from ..database.log.reader import Log

Send = t.Callable[[t.Union[dict[str, t.Any], bytes]], None]
NICE = 10  # the server comes first
LAG_BYTES = 64 * 1024 * 1024  # running nodes are looked at at different moments, so their logs differ by this much
CHECKED_BYTES = 256 * 1024 * 1024  # each host checks this much of the span before one is chosen
BATCH_BYTES = 4 * 1024 * 1024
PAGE_BYTES = 8 * 1024 * 1024  # of an export, compressed; a module's result is held in memory several times


class Request(t.NamedTuple):
    """What to read: the newest log in ``data``, or its data that were put ``aside``, or a ``backup`` in ``path``.

    ``since``, ``until``: a time, a duration or a position. ``show``: one of ``messages.PARTS``. ``exports``: the events
    are wanted too, with their data. ``nice``: by how much the process lowers its priority.
    """

    cluster: str
    path: str
    data: t.Sequence[str] = ()
    backup: str | None = None
    aside: str | None = None
    since: str | None = None
    until: str | None = None
    stream: str | None = None
    show: str = messages.ALL
    exports: bool = False
    nice: int = 0

    def read_span(self) -> tuple[Point | None, Point | None]:
        """Parse ``since`` and ``until`` into times or log positions; None for one that is not given."""
        since, until = (
            None if text is None else parse_point(text, where=name, needs_zone=False)
            for name, text in (("since", self.since), ("until", self.until))
        )
        return since, until


class Condition(t.NamedTuple):
    """The state of a log. ``end``: up to where it can be read. ``removed``: the bytes that scavenges have freed."""

    end: int
    faults: t.Sequence[str]
    removed: int
    is_running: bool


class Located(t.NamedTuple):
    """The log that a host would read, if it has one. ``rank``: sorts last on the host with the newest log.

    ``backups``: the times at which the backups of the host were begun.
    """

    backups: list[str]
    rank: list[int | str]
    directory: str = ""
    condition: Condition | None = None


class Page(t.NamedTuple):
    """A part of an export, and the log position of the ``next``. Compression keeps the events out of Ansible's logs."""

    packed: str  # Base64
    next: int

    def unpack(self) -> t.Iterator[bytes]:
        """Yield the lines, in blocks."""
        return unpack(base64.b64decode(self.packed), zlib.decompressobj().decompress)


class Inspected(t.NamedTuple):
    """The summary of the log in a directory, and the first page of an export."""

    directory: str
    summary: Summary
    page: Page | None = None


def locate(request: Request) -> Located:
    """Say which log this host would read, without opening it."""
    backups = store.Store(locations.expand(request.path), request.cluster)
    name, present = request.backup, move_aside.now()
    entries = [entry for entry in backups.all() if not entry.cut_of]
    found: list[tuple[list[int | str], str]]
    if name is None:
        logs = filter(None, map(data_directory.find, _list_directories(request)))
        found = [([data.epoch, data.log_end], data.directory) for data in logs]
    else:
        if name == lookup.LATEST:  # as for a restore
            name = lookup.find_latest(lookup.Places({}, catalog.describe(backups)), present)
        found = [([entry.time <= present, name], str(entry.path)) for entry in entries if entry.name == name]
    rank, directory = max(found, default=([], ""))
    if found and not request.aside:  # an old site can have the longer log, and the later backup
        marks = filter(None, map(read_mark, request.data))
        promotion = find_last_promotion(History.parse(mark.history) for mark in marks)
        rank = [promotion.began if promotion else 0, *rank]
    return Located([entry.time for entry in entries], rank, directory)


@read_only
def survey(request: Request) -> Located:
    """Find the log that this host would read, and report its length, corruption and scavenged bytes.

    The controller chooses a host by these results.
    """
    os.nice(request.nice)
    located = locate(request)
    if not located.directory:
        return located
    is_running = bool(procfs.find_writers(located.directory, procfs.all_pids()))
    end, removed = 0, 0
    faults: list[str] = []
    try:
        log = open_log(Path(located.directory), for_inspection=True)
        end = log.end if log.truncate is None else min(log.end, log.truncate)
        faults += log.describe_damage()
        faults += map(format_finding, list_known(log))
        removed = log.start
        for chunk in log.chunks:
            if chunk.is_scavenged:
                with open_chunk(chunk, log.end) as reader:
                    removed += chunk.end - chunk.start - reader.used
        with contextlib.suppress(ConfigError):  # the host that is chosen reports it
            span = event_selection.select(log, *request.read_span())
            faults += map(format_finding, check_range(log, max(span.start, span.end - CHECKED_BYTES), span.end))
    except (FormatError, OSError) as error:
        faults.append(str(error))
    return located._replace(condition=Condition(end, faults, removed, is_running))


class _Drawbacks(t.NamedTuple):
    """What speaks against reading the log of a host, the weightiest first. The host with the least is read."""

    bytes_behind: int  # beyond the lag that is normal for a running node
    is_corrupt: bool
    scavenged_bytes: int
    is_leader: bool
    bytes_shorter: int


def order_hosts(surveys: t.Mapping[str, Located], leader: str = "") -> list[str]:
    """List the hosts that have the newest log, best first: intact, least scavenged, and not the leader."""
    states = {host: found.condition for host, found in surveys.items() if found.condition}
    ranks = {host: surveys[host].rank for host in states}
    readable = [host for host in ranks if states[host].end] or list(ranks)
    if not readable:
        return []
    newest = max(ranks[host] for host in readable)
    # The rank of a node ends with the length of its log, and that of a backup with its name.
    equal = [
        host
        for host in readable
        if ranks[host] == newest or (isinstance(newest[-1], int) and ranks[host][:-1] == newest[:-1])
    ]
    longest = max(states[host].end for host in equal)

    def rate(host: str) -> _Drawbacks:
        """Return what speaks against the log of this host, as a key for sorting."""
        state = states[host]
        behind = max(0, longest - state.end - (LAG_BYTES if state.is_running else 0))
        return _Drawbacks(behind, bool(state.faults), state.removed, host == leader, longest - state.end)

    return sorted(equal, key=rate)


def compare_hosts(surveys: t.Mapping[str, Located], host: str, end: int) -> list[str]:
    """Say what other hosts have that the log of this one, which was read up to ``end``, may lack."""
    states = {name: found.condition for name, found in surveys.items() if found.condition}
    lines, own = [], states[host]
    for other, state in states.items():
        if other == host:
            continue
        if state.faults:
            lines.append(f"the log on {other} was not used: {state.faults[-1]}")
        elif state.removed < own.removed or own.end <= end < state.end:
            lines.append(f"{other} may have events that {host} lacks. To read its log, add --limit {other}")
    return lines


def _list_directories(request: Request) -> list[str]:
    """List the data directories of the nodes, or with ``aside`` the set-aside data of that name in each."""
    aside = request.aside
    if aside is None:
        return list(request.data)
    if not (aside.startswith(data_directory.ASIDE) and data_directory.is_known_directory(aside)):
        text = f"expected a name such as {data_directory.ASIDE}20261218T140500Z, got '{make_printable(aside)}'"
        raise ConfigError(text, where="aside", hint="Give the name of the directory, without its path")
    return [str(Path(db, aside)) for db in request.data]


def stream_export(fields: t.Mapping[str, t.Any], send: Send) -> dict[str, str]:
    """Read the log once: send the whole export as a zlib stream, and return the ``answer`` of ``inspect``.

    ``fields``: those of the request. The message ``begin`` (re)starts the export, ``line`` shows progress, and an empty
    one keeps the connection alive.
    """
    with meter.report_to(lambda line: send({"line": line})):
        try:
            return {"answer": transport.encode(inspect(Request(**fields), send))}
        except EventStoreError:  # the controller then makes a call, which reports it in full
            return {}


@read_only
def inspect(request: Request, send: Send | None = None) -> Inspected:
    """Read the selected events once, and return their summary. Most exports fit into the page that comes with it."""
    log = _open_log(request)

    def read() -> Inspected:
        selection = _select(log, request)
        selection.check = check_range
        page = _PageWriter(selection.stream, selection.end, send)
        if send:
            send({"begin": True})
            selection.alive = functools.partial(send, {})
        with meter.step("reading the log", selection.end - selection.start, read_only=True):
            events = selection.read()
            if request.exports:
                events = itertools.chain(page.fill(events), events)
            rows = summary.ROWS if request.show == messages.SIZES else messages.BRIEF_ROWS
            listed = summary.LISTED if request.show == messages.EVENTS else 0
            found = summary.summarize_selection(selection, events, rows=rows, listed=listed)
        return Inspected(str(log.directory), found, page.finish() if request.exports else None)

    return log.read_intact(read)


@read_only
def read_page(request: Request, position: int) -> Page:
    """Return the part of an export that begins at a position."""
    log = _open_log(request)

    def read() -> Page:
        selection = _select(log, request)
        selection.start = max(selection.start, position)
        page = _PageWriter(selection.stream, selection.end, None)
        with meter.step("reading the log", selection.end - selection.start, read_only=True):
            collections.deque(page.fill(selection.read()), maxlen=0)
        return page.finish()

    return log.read_intact(read)


def _open_log(request: Request) -> Log:
    """Open the requested log, or raise ServiceError if this host lacks it."""
    os.nice(request.nice)
    directory = locate(request).directory
    if not directory and request.aside:
        there = []
        for db in request.data:
            there += [path.name for path in data_directory.DataDirectory(Path(db)).list_set_aside(includes_links=True)]
        there.sort()
        hint = f"Nothing was read. This host has {', '.join(there) or 'no data that were put aside'}"
        raise ServiceError(f"found no log in {request.aside}", hint=hint)
    if not directory:
        raise _report_missing_log(request)
    return open_log(Path(directory), for_inspection=True)


def _select(log: Log, request: Request) -> event_selection.Selection:
    stream = None if request.stream is None else request.stream.encode()
    return event_selection.select(log, *request.read_span(), stream)


def _report_missing_log(request: Request) -> ServiceError:
    """Return the error for a log that no host has, with the way to read it if the repository has it."""
    name, copy = request.backup, f"/var/tmp/{request.cluster}-export"  # noqa: S108 -- an export makes it private
    export = Playbook("backup_export", {"backup_name": name or lookup.LATEST, "export_path": copy})
    read = Shell("", shlex.join(["python3", "/opt/eventstore/es-manager.pyz", "inspect", copy]))
    purpose = "To read a backup that is only in the repository, export it to a host with room for it (add --limit)"
    return ServiceError(
        f"found no backup {name} on the hosts" if name else "found no node with a log",
        hint="Nothing was read",
        remedies=[Remedy("To list the backups", Playbook("backups")), Remedy(purpose, export, read)],
    )


class _PageWriter:
    """Makes a page of an export. With ``send``, the page is passed on as it grows, and is never full."""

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

    def finish(self) -> Page:
        """End the page."""
        self._packed += self._packer.flush()
        self._send_compressed()
        return Page(base64.b64encode(self._packed).decode(), self._next)


def unpack(packed: bytes, decompress: t.Callable[[bytes], bytes]) -> t.Iterator[bytes]:
    """Decompress a part of an export in small steps, which bound the memory, and yield the blocks."""
    step = 16 * 1024
    for start in range(0, len(packed), step):
        yield decompress(packed[start : start + step])
