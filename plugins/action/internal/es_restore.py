# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_restore: transfers the backup to the machine, and prints where the old data are."""

from __future__ import annotations

import functools
import os
import sys
import typing as t
from pathlib import Path

from ...module_utils.common.errors import EventStoreError
from ...module_utils.database import backup_manifest
from ...module_utils.recovery.backup import store
from ...modules.internal.es_restore import ARGUMENTS, RULES
from ...plugin_utils.common import runs
from ...plugin_utils.common.action import HostAction, Result, TaskFailure
from ...plugin_utils.common.terminal import show
from ...plugin_utils.recovery import transfer

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost


class Route(t.NamedTuple):
    """The way between the controller and the backups of a cluster in ``directory`` of a machine."""

    directory: str
    has: t.Callable[[str], bool]
    fetch: t.Callable[[str, str, int], Path]
    send: t.Callable[[Path], None]


class ActionModule(HostAction):
    """Runs the module es_restore on a POSIX host, or on Windows does its work from here."""

    _supports_async = False
    shows_progress = True

    @property
    def source(self) -> tuple[str, str]:
        """The cluster of the backup, and the data whose owner its files get."""
        return self._task.args["cluster"]["name"], str(self._task.args["data"])

    def act(self) -> Result:
        if self._task.args.get("state", "restored") == "restored" and self._task.args.get("config"):
            self._task.args["hold_owner"] = runs.find_hold_owner(self.host)
        return super().act()

    def run_on_posix(self) -> Result:
        """Transfer the backup if necessary, then run the module."""
        self._inline_authorities()
        cluster, data = self.source
        there = f"{self._task.args.get('path', store.DIRECTORY)}/{cluster}"
        machine = transfer.Machine(self)

        def receive(source: transfer.Source, directory: str | Path) -> None:
            machine.receive(source, str(directory), there, data, self._task.args.get("index"))

        route = Route(
            there,
            lambda name: machine.has(f"{there}/{name}"),
            functools.partial(transfer.fetch, machine, subject=self.host),
            functools.partial(receive, transfer.Controller()),
        )
        if self._task.args.get("state") == "received":
            return self._receive(route, receive)
        found = self._transfer(route)
        return super().run_on_posix() if found is None else found

    def _receive(self, route: Route, receive: t.Callable[[transfer.Source, str], None]) -> Result:
        """Get the backup from the machine ``origin``, if there is a stream from it. The controller stores nothing."""
        params = self.read_arguments(ARGUMENTS, **RULES)
        if route.has(params["backup"]):
            return {"changed": False, "received": True}
        source = None if self._task.check_mode else transfer.reach(self, params["origin"]["host"])
        if source is None:
            return {"changed": False, "received": False}
        try:
            receive(source, f"{params['origin']['path']}/{self.source[0]}/{params['backup']}")
        except EventStoreError as error:
            raise TaskFailure(f"Nothing was restored. The backup was not copied: {error}") from None
        return {"changed": True, "received": True}

    def on_windows(self, host: WindowsHost) -> Result:
        from ...plugin_utils.windows import backups, restore

        self._inline_authorities()
        params = self.read_arguments(ARGUMENTS, **RULES)
        if params["state"] == "received":
            return {"changed": False, "received": False}
        path, cluster = backups.locate_backups(params["path"]), params["cluster"]["name"]
        route = Route(
            f"{path}\\{cluster}",
            functools.partial(backups.has_backup, host, path, cluster),
            functools.partial(backups.fetch_backup, host),
            lambda here: backups.send_backup(host, here, path, cluster, (params["data"], params["index"])),
        )
        result = self._transfer(route) or restore.restore_node(host, params)
        for line in self.describe(result):
            show(f"{self.subject}: {line}")
        return result

    def describe(self, result: Result) -> t.Iterator[str]:
        if result.get("previous"):
            yield f"restored up to position {result['position']}. The data that were there are in {result['previous']}"
        elif "previous" in result and result["changed"]:
            yield f"restored up to position {result['position']}"

    def _transfer(self, route: Route) -> Result | None:
        """Copy the backup from or to ``fetch`` on the controller; return the result if the module need not run."""
        fetch, name = self._task.args.get("fetch"), self._task.args.get("backup")
        if not fetch or not name:
            return None
        try:
            return self._copy(route, os.path.abspath(os.path.expanduser(fetch)), str(name))
        except (EventStoreError, OSError) as error:
            raise TaskFailure(f"Nothing was restored. The backup was not copied: {error}") from None

    def _copy(self, route: Route, fetch: str, name: str) -> Result | None:
        here = Path(fetch, self.source[0], name)
        is_here = (here / backup_manifest.MANIFEST).exists()
        if self._task.args.get("state") == "fetched":
            if not (is_here or self._task.check_mode):
                route.fetch(f"{route.directory}/{name}", fetch, sys.maxsize)
            return {"changed": not is_here}
        if not is_here or route.has(name):
            return None
        if self._task.check_mode:
            backup = backup_manifest.load(here)
            return {"changed": True, "position": backup.position, "size": backup.size}
        route.send(here)
        show(f"{self.subject}: got backup {name} from {here} of the controller")
        return None
