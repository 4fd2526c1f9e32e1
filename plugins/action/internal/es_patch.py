# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_patch: says in a line what a machine gets and why it must reboot."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import Playbook
from ...modules.internal.es_patch import ARGUMENTS
from ...plugin_utils.common.action import HostAction, Result
from ...plugin_utils.common.terminal import show

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost

SHOWN = 5  # packages; --diff shows all


class ActionModule(HostAction):
    """Runs the module es_patch on a POSIX host, and on Windows the actions of ansible.windows."""

    def on_windows(self, host: WindowsHost) -> Result:
        from ...plugin_utils.windows import patches

        result = patches.install_updates(host, self.read_arguments(ARGUMENTS), self.run_step)
        for line in self.describe(result):
            show(f"{self.subject}: {line}")
        return result

    def run_on_posix(self) -> Result:
        result = super().run_on_posix()
        if result.get("unattended_reboot"):
            result.setdefault("warnings", []).append(
                f"{self.host} reboots automatically after updates, time: {result['unattended_reboot']} "
                "(unattended-upgrades or dnf-automatic). These reboots ignore the quorum, and hosts with the same "
                "schedule go down together. Set Automatic-Reboot to false, or reboot = never, and run "
                f"{Playbook('patch')}"
            )
        if result.get("pinned_release"):
            result.setdefault("warnings", []).append(f"{self.host}: {result['pinned_release']}")
        if result.get("kept_back"):
            result.setdefault("warnings", []).append(
                f"{self.host}: apt does not update {', '.join(result['kept_back'])}: on hold, or the update would "
                "remove other packages (see apt-get --simulate full-upgrade)"
            )
        return result

    def describe(self, result: Result) -> t.Iterator[str]:
        if not self._task.args.get("update", True):
            return
        updates, reboot = result["updates"], result["reboot"]
        rest = [f"{len(updates) - SHOWN} more"] if len(updates) > SHOWN else []
        found = f"{len(updates)} {'update' if len(updates) == 1 else 'updates'}"
        names = f" ({', '.join([*updates[:SHOWN], *rest])})" if updates else ""
        yield (
            f"{found} {'pending' if self._task.check_mode else 'installed'}{names}; "
            f"{'must reboot: ' + '; '.join(reboot) if reboot else 'no reboot needed'}"
            + (
                f"; {len(result['after_reboot'])} can be installed only after that"
                if result.get("after_reboot")
                else ""
            )
            + (f"; has not booted kernel {result['not_booted']}" if result.get("not_booted") else "")
        )
