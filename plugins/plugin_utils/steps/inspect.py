# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook inspect. They need no running server, and the data of events leave a host only in an export."""

from __future__ import annotations

import contextlib
import os
import typing as t
import zlib
from pathlib import Path

from ...module_utils.common import meter
from ...module_utils.common.errors import ConfigError, EventStoreError, HostError, ServiceError
from ...module_utils.common.space import format_byte_size
from ...module_utils.database import gate
from ...module_utils.database.log import json_export, messages
from ...module_utils.deploy.reports.result import Result
from ...module_utils.host import calls
from ...module_utils.host.coordination import ModuleFailed, Notes
from ...module_utils.host.files import atomic, git_ignore
from ...module_utils.recovery import inspection
from ...module_utils.recovery.inspection import Inspected, Located, Page, Request
from ..common.action import TaskFailure
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..recovery import host_backups, page_log, page_parts, transfer
from .report import read_html_path, write_result

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

LARGE_BYTES, BYTES_PER_S = 2**30, 100e6
_LOCATED = Notes[Located]("log of")


def locate(task: Task) -> None:
    """Find the log that this host would read."""
    task.shows_progress = True
    notes.keep(_LOCATED.of(task.host), task.call(inspection.survey, _read_request(task)))


def choose_host(task: Task) -> StepResult:
    """Return the ``host`` with the best log. The leader is spared a long read if another host has an equal log."""
    located, leader = _collect(task), ""
    if sum(bool(each.condition and each.condition.end > LARGE_BYTES) for each in located.values()) > 1:
        with contextlib.suppress(ModuleFailed, TaskFailure):  # the log can be read without a running cluster
            master = host_backups.ask_cluster(task)["master"]
            leader = master["host"] if master else ""
    return {"host": [*inspection.order_hosts(located, leader), *located, task.host][0]}


def read(task: Task) -> StepResult:
    """Print the summary of this host's log, or of a newer backup of the controller, and write the requested files."""
    task.shows_progress = True
    request, path = _read_request(task), _locate_export(task)
    try:
        if not path or task.is_dry_run:
            _summarize(task, request, None)
            return {"changed": bool(path)}
        name = git_ignore.escape(Path(path).name)
        git_ignore.add(Path(path).parent, f"/{name}", f"/.{name}.*.new")  # a killed run leaves the second
        with atomic.staged(path, b"", durable=False) as unfinished:  # it gets its name when it is complete
            with open(unfinished, "wb") as file:
                export = _Export(file)
                _summarize(task, request._replace(exports=True), export)
            atomic.sync_file(unfinished)  # it may be the last copy of events that a restore discards
            gate.move(Path(unfinished), Path(path))
        atomic.sync_parent(path)
    except OSError as error:
        raise TaskFailure(f"{error.filename or path} on the controller: {error.strerror}") from None
    show(f"{messages.format_count(export.count, 'event')} exported to {path}")
    return {"changed": True}


def _collect(task: Task) -> dict[str, Located]:
    """Return what the hosts have found. One that was unreachable is left out."""
    found = {str(host): notes.recall(_LOCATED.of(host)) for host in task.variables["ansible_play_hosts"]}
    return {host: located for host, located in found.items() if located}


def _locate_export(task: Task) -> str:
    """Return the new file on the controller that gets the events; empty if the operator has named none."""
    path = read_given(task.variables, task._templar).read("export")
    return host_backups.expand_here(path) if path else ""


def _read_request(task: Task) -> Request:
    """Return what the operator asks of this host's log, or refuse it."""
    if task.is_on_windows:
        hint = "Fetch a backup with eventstore_backup_fetch, and read it with es-manager.pyz inspect on Linux"
        raise HostError("inspect does not run on Windows", where=task.host, hint=hint)
    given = read_given(task.variables, task._templar)
    request = Request(
        task.plan["cluster_name"],
        host_backups.locate_backups(task),
        host_backups.list_data(task),
        backup=given.read("backup_name"),
        aside=given.read("aside"),
        since=given.read("since"),
        until=given.read("before"),
        stream=given.read("stream"),
        show=given.read("show") or messages.ALL,
        nice=inspection.NICE,
    )
    if request.backup and request.aside:
        raise ConfigError("backup_name and aside are mutually exclusive", hint="Nothing was read. Set one of them")
    if request.show not in messages.PARTS:
        raise ConfigError(f"expected one of {', '.join(messages.PARTS)}, got {request.show!r}", where="show")
    path = _locate_export(task)
    if path and request.stream is None and request.since is None:
        raise EventStoreError(
            "export needs stream or since. Nothing was read. For all events of the log, set since to 0"
        )
    if path and os.path.lexists(path):
        raise EventStoreError(f"{path} exists. Nothing was read. Set export to another file")
    since, until = request.read_span()  # a duration must mean the same time in each part of an export
    return request._replace(
        since=str(since) if since and since.is_time else request.since,
        until=str(until) if until and until.is_time else request.until,
    )


class _Export:
    """The file of an export, and the ``count`` of its events."""

    def __init__(self, file: t.BinaryIO) -> None:
        self._file, self.count = file, 0

    def write(self, blocks: t.Iterable[bytes]) -> None:
        for lines in blocks:
            self._file.write(lines)
            self.count += lines.count(b"\n")

    def clear(self) -> None:
        self._file.seek(0)
        self._file.truncate()
        self.count = 0

    def receive(self, host: transfer.End, request: Request) -> Inspected | None:
        """Get the whole export over a stream, and return the summary. After a failure, keep nothing."""
        unpacker, answer = zlib.decompressobj(), None
        try:
            for item in host.call(inspection.stream_export, request._asdict()):
                if isinstance(item, bytes):
                    self.write(inspection.unpack(item, unpacker.decompress))
                elif "begin" in item:
                    self.clear()
                    unpacker = zlib.decompressobj()
                elif "line" in item:
                    show(f"{host.name}: {item['line']}")
                elif "answer" in item:
                    answer = item
        except (ServiceError, zlib.error) as error:
            show(f"{host.name}: exporting in pieces, which is slow. A stream failed: {error}")
        if answer and unpacker.eof:
            return calls.unpack(host.name, inspection.inspect, dict(answer))
        self.clear()
        return None


class _Source(t.NamedTuple):
    """The log that is read: on the host of the task, or a backup of the controller."""

    task: Task
    request: Request
    is_here: bool

    def inspect(self, export: _Export | None) -> Inspected:
        """Return the summary, and the first page of an export. A stream brings all, and leaves that page empty."""
        if self.is_here:
            return inspection.inspect(self.request)
        is_plain = not {"~", "$"} & {*self.request.path}  # a stream lacks the environment of the task
        channel = transfer.Machine(self.task).open_stream() if export and is_plain else None
        streamed = export and channel and export.receive(transfer.End(self.task.target, lambda: channel), self.request)
        return streamed or self.task.call(inspection.inspect, self.request)

    def read_page(self, position: int, end: int) -> Page:
        request = self.request._replace(until=self.request.until or str(end))
        if self.is_here:
            return inspection.read_page(request, position)
        return self.task.call(inspection.read_page, request, position)


def _choose_source(task: Task, request: Request, own: Located | None) -> _Source:
    here = request._replace(path=host_backups.locate_fetched(task), data=[], nice=0)
    if request.backup and inspection.locate(here).rank > (own.rank if own else []):
        return _Source(task, here, is_here=True)
    return _Source(task, request, is_here=False)


def _summarize(task: Task, request: Request, export: _Export | None) -> None:
    """Read the log and print its summary. Write the HTML report, and the events into ``export``."""
    located = _collect(task)
    own, cluster = located.get(task.host), request.cluster
    source = _choose_source(task, request, own)
    condition = own.condition if own and not source.is_here else None
    if condition and condition.end > LARGE_BYTES and request.since is None:
        size, duration = format_byte_size(condition.end), meter.format_duration(condition.end / BYTES_PER_S)
        show(f"Reading up to {size} on {task.host}, which can take {duration}. To read less, add `-e since=2h`")
    directory, found, page = source.inspect(export)
    if condition and not request.backup:
        found["warnings"] += inspection.compare_hosts(located, task.host, found["end"])
    place = f"{directory} on {'the controller' if source.is_here else task.host}{_describe_request(request)}"
    lines = [f"{cluster}: {place}", *messages.format_summary(found, request.show)]
    for line in lines:
        show(line)
    write_result(task, Result(lines=lines))
    if report := read_html_path(task):
        html = page_log.render(cluster, place, found, [time for each in located.values() for time in each.backups])
        page_parts.write_report(report, html)
    if export and page:
        _finish_export(source, export, page, found["end"])
        if found["generated"] and request.stream is None:
            show('Events marked "generated" come from projections or the server. Do not append them again')


def _finish_export(source: _Source, export: _Export, page: Page, end: int) -> None:
    """Write this page and all that follow."""
    with meter.step("exporting", end - page.next):
        while True:
            export.write(page.unpack())
            if (position := page.next) >= end:
                break
            page = source.read_page(position, end)
            if page.next <= position:
                raise ServiceError("the log became shorter during the export", hint="Run the playbook again")
            meter.advance(page.next - position)
    if not export.count:
        raise json_export.explain_empty(source.request.stream)


def _describe_request(request: Request) -> str:
    """Repeat the stream and the span as they were understood."""
    stream = "" if request.stream is None else f", stream {request.stream!r}"
    span = {"since": request.since, "until": request.until}
    return stream + "".join(f", {name} {point.replace('.0000000', '')}" for name, point in span.items() if point)
