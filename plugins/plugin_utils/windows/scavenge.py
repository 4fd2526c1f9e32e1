# SPDX-License-Identifier: GPL-3.0-or-later
"""Scavenges a node of a Windows host: the controller sends the requests, and the host says what is on its disks."""

from __future__ import annotations

import ntpath
import time
import typing as t
from pathlib import Path

from ...module_utils.common.data_files import WRITER
from ...module_utils.common.errors import FormatError, ServiceError
from ...module_utils.config.plan_types import NodePlan
from ...module_utils.database.data_directory import LAST_SCAVENGE, STREAM_FILTER_DIRECTORY
from ...module_utils.recovery import scavenge
from ...module_utils.recovery import server_scavenge as admin
from ..common.windows_host import WindowsHost
from . import logs
from .backups import mount_data
from .mirror import Mirror, open_mirror
from .work import WindowsExclusive


def scavenge_node(host: WindowsHost, params: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Do the work of es_scavenge."""
    with open_mirror(host) as mirror:
        return scavenge.run(params, check=host.is_dry_run, machine=WindowsMachine(mirror, params))


def has_stream_filter(host: WindowsHost, node: NodePlan) -> bool:
    """Tell whether a node has run with the stream existence filter."""
    with open_mirror(host) as mirror:
        db, index = mount_data(mirror, {"data": node["options"]["Db"], "index": node["options"].get("Index")})
        return WindowsFiles(mirror, db, index, "").has_stream_filter()


class WindowsMachine(scavenge.Machine):
    """A Windows host."""

    def __init__(self, mirror: Mirror, params: t.Mapping[str, t.Any]) -> None:
        super().__init__(params)
        self._mirror = mirror
        self._db, self._index = mount_data(mirror, params)
        self.stops = WindowsExclusive(mirror, self._db, params["cluster"], scavenge.REFUSED)

    def open_files(self, _version: str) -> admin.NodeFiles:
        host = self._mirror.host
        machine = (host.plan or {}).get("hosts", {}).get(host.name)
        log = self._params["log"] or (logs.locate_default(machine) if machine else "")
        self._mirror.look(self._db)
        return WindowsFiles(self._mirror, self._db, self._index, log)

    def find_corruption(self, files: admin.NodeFiles, *, check: bool) -> dict[str, str]:
        del files, check
        raise ServiceError("checksums cannot be verified on Windows")

    def note_end(self) -> None:
        self._mirror.write(self._db / LAST_SCAVENGE, b"")


class WindowsFiles(admin.NodeFiles):
    """The directories of a node on a Windows host. The paths of logs are those of the host."""

    can_read_log = False

    def __init__(self, mirror: Mirror, data: Path, index: Path, log: str) -> None:
        super().__init__(data, index, Path(log))
        self._mirror, self._log = mirror, log

    def measure_logs(self) -> dict[Path, int]:
        """Open each recent file: the size in a directory is that of the last time that a writer closed it."""
        sizes = {}
        for log in logs.list_logs(self._mirror.host, self._log):
            if log.path.endswith(admin.LOGS) and log.written > time.time() - admin.RECENT_S:
                local = self._mirror.mount_file(log.path)
                self._mirror.look(local.parent, [ntpath.basename(log.path)])
                sizes[Path(log.path)] = local.stat().st_size
        return sizes

    def read_lines(self, path: Path, start: int) -> t.Iterator[bytes]:
        yield from logs.read_content(self._mirror.host, str(path), start).splitlines(keepends=True)

    def measure_largest_table(self) -> int:
        self._mirror.look(self.index)
        return super().measure_largest_table()

    def measure_chunks(self) -> int:
        return sum(entry.size for entry in self._mirror.look(self.data) if entry.name.startswith("chunk-"))

    def measure_free_bytes(self, directory: Path) -> int:
        return self._mirror.measure_free_bytes(directory)

    def is_on_one_disk(self) -> bool:
        return self._mirror.get_drive(self.data) == self._mirror.get_drive(self.index)

    def find_endangered(self) -> None:
        raise FormatError("reading the log is not supported on Windows")

    def has_stream_filter(self) -> bool:
        self._mirror.look(self.index / STREAM_FILTER_DIRECTORY)
        return super().has_stream_filter()

    def read_log_end(self) -> int:
        self._mirror.look(self.data, [WRITER])
        return super().read_log_end()

    def has_temporary_file(self) -> bool:
        self._mirror.look(self.data)
        return super().has_temporary_file()
