# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_backup: blocks stops meanwhile, and fetches a copy if asked."""

from __future__ import annotations

import functools
import os
import typing as t

from ..module_utils.common.errors import EventStoreError
from ..module_utils.common.space import format_byte_size
from ..module_utils.recovery.backup import mounts
from ..modules.es_backup import ARGUMENTS
from ..plugin_utils.common.action import Result, TaskFailure
from ..plugin_utils.common.refusals import is_ours
from ..plugin_utils.common.terminal import show
from ..plugin_utils.deploy import new_secrets
from ..plugin_utils.recovery import transfer
from ..plugin_utils.service.stop_lock import ExclusiveAction

if t.TYPE_CHECKING:
    from pathlib import Path

    from ..plugin_utils.common.windows_host import WindowsHost


class ActionModule(ExclusiveAction):
    """Runs the module es_backup on a POSIX host, or on Windows does its work from here."""

    work = "backup"
    shows_progress = True

    def run_on_posix(self) -> Result:
        if self.optional_plan and is_ours(self._task):
            new_secrets.require_password_for_backups(self)
        if self._task.args.get("fetch"):  # only a local backup can be fetched
            self._task.args["local"] = True
        fetch = functools.partial(transfer.fetch, transfer.Machine(self), subject=self.subject)
        return self._fetch(super().run_on_posix(), fetch)

    def run_on_windows(self) -> Result:
        if self._task.args.get("repository"):
            raise TaskFailure("no backup was made: a backup repository needs Linux")
        from ..plugin_utils.common import windows_host
        from ..plugin_utils.windows import backups

        fetch = functools.partial(backups.fetch_backup, windows_host.WindowsHost(self, self.host, is_dry_run=False))
        return self._fetch(super().run_on_windows(), fetch)

    def on_windows(self, host: WindowsHost) -> Result:
        from ..plugin_utils.windows import backups

        return backups.make_backup(host, self.read_arguments(ARGUMENTS))

    def _fetch(self, result: Result, fetch: t.Callable[[str, str, int], Path]) -> Result:
        """Copy the new backup to the controller if the task asks for it, and return the result of the task."""
        path = self._task.args.get("fetch")
        if path and "position" in result:
            keep = int(self._task.args.get("keep", ARGUMENTS["keep"]["default"]))
            try:
                made = fetch(result["directory"], os.path.abspath(os.path.expanduser(path)), keep)
            except (EventStoreError, OSError) as error:
                raise TaskFailure(
                    f"the backup is in {result['directory']} of the host, but was not copied to {path}: {error}"
                ) from None
            show(f"{self._task.args.get('name')}: copied to {made} on the controller")
            result["fetched"] = str(made)
            result["warnings"] = [*result.get("warnings", ()), *mounts.warn_of_modes(made)]
        return result

    def describe(self, result: Result) -> t.Iterator[str]:
        if "copied" in result:
            size, copied = (format_byte_size(number) for number in (result["size"], result["copied"]))
            yield (
                f"backup up to position {result['position']}, {size}, {copied} of them new, in "
                f"{result['seconds']:.1f} s: {result['directory']}"
            )
        elif "size" in result and self._task.check_mode:
            yield f"a backup would copy about {format_byte_size(result['size'])} to {result['directory']}"
        if "uploaded" in result:
            yield f"backup {result['uploaded']} is in the repository"
