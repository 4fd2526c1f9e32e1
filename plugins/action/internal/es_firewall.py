# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_firewall, which does all of its work."""

from __future__ import annotations

import typing as t

from ...modules.internal.es_firewall import ARGUMENTS
from ...plugin_utils.common.action import HostAction, Result, TaskFailure

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost


class ActionModule(HostAction):
    """Brings the rules to their state and verifies it; on POSIX the module says that it makes none."""

    def on_windows(self, host: WindowsHost) -> Result:
        from ...plugin_utils.windows import firewall

        state = self.read_arguments(ARGUMENTS)["state"]
        if not self.plan or host.name not in self.plan["hosts"]:
            raise TaskFailure(f"{host.name} is in no plan. Run the role eventstore.cluster.preflight first.")
        return firewall.bring_to(host, self.plan, state)
