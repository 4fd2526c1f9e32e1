# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_inspect: prints the summary, and writes the export and the HTML report."""

from __future__ import annotations

import os
import typing as t
import zlib
from pathlib import Path

from ...module_utils.common import meter
from ...module_utils.common.errors import HostError, ServiceError
from ...module_utils.common.space import format_byte_size
from ...module_utils.database import gate
from ...module_utils.database.log import json_export, messages
from ...module_utils.host.files import atomic
from ...module_utils.recovery import inspection
from ...modules.internal.es_inspect import ARGUMENTS, RULES
from ...plugin_utils.common.action import Arguments, HostAction, Result, TaskFailure
from ...plugin_utils.common.terminal import show
from ...plugin_utils.recovery import page_log, transfer

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost

LARGE_BYTES, BYTES_PER_S = 2**30, 100e6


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

    def receive(self, host: transfer.End, params: Arguments) -> Result | None:
        """Get the whole export over a stream, and return the module's result. After a failure, keep nothing."""
        unpacker, result = zlib.decompressobj(), None
        try:
            for item in host.call(inspection.stream_export, params):
                if isinstance(item, bytes):
                    self.write(inspection.unpack(item, unpacker.decompress))
                elif "begin" in item:
                    self.clear()
                    unpacker = zlib.decompressobj()
                elif "line" in item:
                    show(f"{host.name}: {item['line']}")
                else:
                    result = item.get("result")
        except (ServiceError, zlib.error) as error:
            show(f"{host.name}: exporting in pieces, which is slow. A stream failed: {error}")
        if result and unpacker.eof:
            return dict(result)
        self.clear()
        return None


class ActionModule(HostAction):
    """Runs the module es_inspect on a POSIX host, or does its work on a backup of the controller."""

    _supports_async = False
    shows_progress = True

    def on_windows(self, host: WindowsHost) -> Result:
        raise HostError(
            "inspect is not offered on Windows",
            where=host.name,
            hint="Fetch a backup with eventstore_backup_fetch, and read it with es-manager.pyz inspect on Linux",
        )

    def _read_params(self) -> Result:
        if "before" in self._task.args:  # until is set below, and an alias would override it
            self._task.args["until"] = self._task.args.pop("before")
        params = self.read_arguments(ARGUMENTS, **RULES)
        for name, point in zip(("since", "until"), inspection.read_span(params)):
            if point and point.is_time:  # a duration must mean the same time in each part of an export
                params[name] = self._task.args[name] = str(point)
        return params

    def run_on_posix(self) -> Result:
        params = self._read_params()
        reachable = [host for host, found in params["located"].items() if "backups" in found]
        hosts = inspection.order_hosts(params["located"], params["leader"]) or reachable or list(params["located"])
        if hosts and hosts[0] != self.host:
            return {"changed": False}
        if params["export"] and params["stream"] is None and params["since"] is None:
            raise TaskFailure(
                "export needs stream or since. Nothing was read. For all events of the log, set since to 0"
            )
        if params["export"] and os.path.lexists(_expand(params["export"])):
            raise TaskFailure(f"{_expand(params['export'])} exists. Nothing was read. Set export to another file")
        if params["locate"]:
            return self.run_module()
        try:
            if not params["export"] or self._task.check_mode:
                return self._inspect(params, None)
            path = _expand(params["export"])
            with atomic.staged(path, b"", durable=False) as unfinished:  # it gets its name when it is complete
                with open(unfinished, "wb") as file:
                    export = _Export(file)
                    result = self._inspect(params, export)
                atomic.sync_file(unfinished)  # it may be the last copy of events that a restore discards
                gate.move(Path(unfinished), Path(path))
            atomic.sync_parent(path)
        except OSError as error:
            raise TaskFailure(f"{error.filename or params['export']} on the controller: {error.strerror}") from None
        show(f"{messages.format_count(export.count, 'event')} exported to {path}")
        return result

    def _inspect(self, params: Arguments, export: _Export | None) -> Result:
        here = inspection.locate(_locate_here(params)) if params["backup"] and params["fetch"] else {}
        if here.get("rank", []) <= params["rank"]:
            params["fetch"] = None
        condition = None if params["fetch"] else params["located"].get(self.host, {}).get("condition")
        if condition and condition["end"] > LARGE_BYTES and params["since"] is None:
            size, duration = format_byte_size(condition["end"]), meter.format_duration(condition["end"] / BYTES_PER_S)
            show(f"Reading up to {size} on {self.host}, which can take {duration}. To read less, add `-e since=2h`")
        result = self._begin_export(params, export) if export else self._read(params, export=None)
        found, page = result["summary"], {key: result.pop(key, None) for key in ("page", "next")}
        if condition and not params["backup"]:
            found["warnings"] += inspection.compare_hosts(params["located"], self.host, found["end"])
        place = f"{result['directory']} on {'the controller' if params['fetch'] else self.host}"
        place += _describe_request(params)
        for line in (f"{params['cluster']}: {place}", *messages.format_summary(found, params["show"])):
            show(line)
        if params["report"]:
            html = page_log.render(params["cluster"], place, found, params["backup_times"])
            atomic.write(_expand(params["report"]), html.encode(), mode=0o644, durable=False)
            show(f"HTML report written to {_expand(params['report'])}")
        if export:
            self._finish_export(params, export, page, found["end"])
            if found["generated"] and params["stream"] is None:
                show('Events marked "generated" come from projections or the server. Do not append them again')
        return {**result, "changed": bool(params["export"])}

    def _read(self, params: Arguments, **more: t.Any) -> Result:
        if params["fetch"]:
            return inspection.inspect({**_locate_here(params), **more})
        result = self.run_module({**self._task.args, "located": {}, **more})
        if result.get("failed") or result.get("unreachable"):
            raise TaskFailure(str(result.get("msg")), codes=result.get("codes"))
        return result

    def _begin_export(self, params: Arguments, export: _Export) -> Result:
        """Return the summary and the first page. A stream brings everything at once, and leaves that page empty."""
        # Only a module expands ~ and variables in paths for the host.
        is_plain = not {"~", "$"} & {*str([self._task.args.get(name) for name in ("data", "path")])}
        channel = transfer.Machine(self).open_stream() if is_plain and not params["fetch"] else None
        if channel is None:
            return self._read(params)
        return export.receive(transfer.End(self.target, lambda: channel), {**params, "located": {}}) or self._read(
            params
        )

    def _finish_export(self, params: Arguments, export: _Export, page: Result, end: int) -> None:
        """Write this page and all that follow."""
        with meter.step("exporting", end - page["next"]):
            while True:
                export.write(inspection.unpack_page(page["page"]))
                if (position := page["next"]) >= end:
                    break
                page = self._read(params, export_from=position, until=params["until"] or str(end))
                if page["next"] <= position:
                    raise TaskFailure("the log became shorter during the export. Run the playbook again")
                meter.advance(page["next"] - position)
        if not export.count:
            raise json_export.explain_empty(params["stream"])


def _describe_request(params: Arguments) -> str:
    """Repeat the stream and the span as they were understood."""
    stream = "" if params["stream"] is None else f", stream {params['stream']!r}"
    span = (f", {name} {params[name].replace('.0000000', '')}" for name in ("since", "until") if params[name])
    return stream + "".join(span)


def _locate_here(params: Arguments) -> Result:
    """Return the arguments with which the backups of the controller are read."""
    return {**params, "path": _expand(params["fetch"]), "data": []}


def _expand(path: str) -> str:
    return os.path.abspath(os.path.expanduser(path))
