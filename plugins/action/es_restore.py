# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_restore: transfers the backup to the machine, and prints where the old data are."""

from __future__ import annotations

import os
import shlex
import sys
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import HostAction, Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.fetching import Fetcher, Sender, suppress_logging
from ansible_collections.eventstore.cluster.plugins.plugin_utils.terminal import show


class ActionModule(HostAction):
    """Runs the module es_restore on a POSIX host."""

    _supports_async = False

    @property
    def source(self) -> tuple[str, str]:
        """The cluster of the backup, and the data whose owner its files get."""
        return self._task.args["cluster"]["name"], str(self._task.args["data"])

    def run_on_posix(self) -> Result:
        """Transfer the backup if necessary, then run the module."""
        self._inline_authorities()
        fetch, name = self._task.args.get("fetch"), self._task.args.get("backup")
        if fetch and name:
            try:
                found = self._transfer(os.path.abspath(os.path.expanduser(fetch)), str(name), *self.source)
            except (EventStoreError, OSError) as error:
                raise TaskFailure(f"Nothing was restored. The backup was not copied: {error}") from None
            if found is not None:
                return found
        return super().run_on_posix()

    def describe(self, result: Result) -> t.Iterator[str]:
        if result.get("previous"):
            yield f"restored up to position {result['position']}. The data that were there are in {result['previous']}"

    def _transfer(self, fetch: str, name: str, cluster: str, data: str) -> Result | None:
        """Copy the backup from or to ``fetch`` on the controller; return the result if the module need not run."""
        args = self._task.args
        here, there = Path(fetch, cluster, name), f"{args.get('path', store.DIRECTORY)}/{cluster}"
        is_here = (here / store.MANIFEST).exists()
        if args.get("state") == "fetched":
            if not (is_here or self._task.check_mode):
                Fetcher(self._run_command).fetch(f"{there}/{name}", fetch, sys.maxsize)
            return {"changed": not is_here}
        if (
            not is_here
            or self._run_command(f"test -e {shlex.quote(f'{there}/{name}')} || echo missing").strip()[-7:] != "missing"
        ):
            return None
        if self._task.check_mode:
            backup = store.load(here)
            return {"changed": True, "position": backup.position, "size": backup.size}
        scratch = self._connection._shell.join_path(self._connection._shell.tmpdir or self._make_tmp_path(), "part")
        Sender(self._run_command, self._transfer_file).send(here, there, scratch, data, self.host)
        show(f"{args.get('name')}: got backup {name} from {here} of the controller")
        return None

    def _run_command(self, command: str) -> str:
        with suppress_logging(self._play_context, self._connection._play_context):
            done = self._low_level_execute_command(command)
        if done["rc"]:
            raise ServiceError(done["stderr"].strip() or f"a command exited with {done['rc']}", where=command[:100])
        return str(done["stdout"])
