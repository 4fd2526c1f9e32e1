# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_projection, on the controller."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.admin import queries
from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.definitions import NODES, DefinitionsAction
from ansible_collections.eventstore.cluster.plugins.plugin_utils.query_files import read_projections


class ActionModule(DefinitionsAction):
    """Brings projections to the wanted state."""

    spec = NODES | {
        "projections": {"type": "list", "elements": "dict", "required": True, "options": queries.SPEC},
        "reset": {"type": "list", "elements": "str", "default": []},
    }

    def read_definitions(self, params: Result) -> list[queries.Query]:
        return read_projections(self, params["projections"], params["reset"])
