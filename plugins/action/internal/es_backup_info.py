# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_backup_info, which lets playbook status go on without a connection to the machine."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.errors import HostError
from ...modules.internal.es_backup_info import ARGUMENTS
from ...plugin_utils.common.action import HostAction, Result

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost


class ActionModule(HostAction):
    """Runs the module es_backup_info on a POSIX host, or on Windows does its work from here."""

    def on_windows(self, host: WindowsHost) -> Result:
        from ...plugin_utils.windows import backups

        params = self.read_arguments(ARGUMENTS)
        if params["command"]:
            hint = "Nothing was changed. Remove it from the inventory"
            raise HostError("eventstore_backup_list does not run on Windows", where=host.name, hint=hint)
        if params["backup"] is not None:
            exists = backups.has_backup(host, params["path"], params["cluster"], params["backup"])
            return {"changed": False, "backups": [], "last": {}, "jobs": {}, "exists": exists}
        try:
            return backups.describe_backups(host, params)
        except (AnsibleError, HostError):
            if params["brief"]:
                return {"changed": False}
            raise

    def run_on_posix(self) -> Result:
        if not self._task.args.get("brief"):
            return super().run_on_posix()
        try:
            found = self.run_module()
        except AnsibleError:
            return {"changed": False}
        return {"changed": False} if found.get("failed") else found
