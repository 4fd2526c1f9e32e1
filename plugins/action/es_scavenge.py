# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_scavenge: blocks the stops of this controller in the same cluster meanwhile."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.turns import ExclusiveAction


class ActionModule(ExclusiveAction):
    """Runs the module es_scavenge on a POSIX host."""

    on_windows_hint = "Nothing was started. Send POST /admin/scavenge as user ops to one node after the other"
    work = "scavenge"

    def describe(self, result: Result) -> list[str]:
        if "after" not in result:
            return [f"scavenge: {note}" for note in result["notes"]]
        before, after = (size // 2**20 for size in (result["before"], result["after"]))
        return [f"scavenge: {result['outcome']}, {before} MiB before, {after} MiB after", *result["notes"]]
