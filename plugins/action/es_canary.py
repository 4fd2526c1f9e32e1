# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_canary, on the controller."""

from __future__ import annotations

from ..module_utils.cluster.admin import canary, nodes
from ..module_utils.cluster.admin.client import Admin
from ..module_utils.cluster.gossip import query
from ..module_utils.common.errors import EventStoreError
from ..plugin_utils.common.action import USER, Arguments, ControllerAction, Result


class ActionModule(ControllerAction):
    """Writes an event and reads it from every node."""

    spec = (
        query.PARTS
        | USER
        | {
            "required": {"type": "bool", "default": True},
        }
    )
    rules = query.RULES

    def work(self, params: Arguments) -> Result:
        trust = self.load_trust(params["tls"])
        there = nodes.find_living_nodes(params["endpoints"], trust)
        event = ""
        is_left_alone = not params["required"] and self.optional_plan and self.optional_plan.get("is_unmanaged")
        if not (self._task.check_mode or is_left_alone):
            try:
                event = canary.write_canary(there, Admin(trust, params["user"], params["password"] or ""))
            except EventStoreError:
                if params["required"]:
                    raise
        return {"changed": False, "nodes": [node.name or str(node.address) for node in there], "event": event}
