# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_subscription, on the controller."""

from __future__ import annotations

from ..module_utils.cluster.admin import streams
from ..plugin_utils.cluster.definitions import NODES, DefinitionsAction
from ..plugin_utils.common.action import Arguments


class ActionModule(DefinitionsAction):
    """Brings persistent subscriptions to the wanted state."""

    spec = NODES | {
        "subscriptions": {"type": "list", "elements": "dict", "required": True, "options": streams.SUBSCRIPTION},
    }

    def read_definitions(self, params: Arguments) -> list[streams.Subscription]:
        return [streams.Subscription(entry) for entry in params["subscriptions"]]
