# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_backup_info, which lets playbook status go on without a connection to the machine."""

from __future__ import annotations

from ansible.errors import AnsibleError

from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import HostAction, Result


class ActionModule(HostAction):
    """Runs the module es_backup_info on a POSIX host."""

    on_windows_hint = "This collection makes no backups on Windows"

    def run_on_posix(self) -> Result:
        if not self._task.args.get("brief"):
            return super().run_on_posix()
        try:
            found = self.run_module()
        except AnsibleError:
            return {"changed": False}
        return {"changed": False} if found.get("failed") else found
