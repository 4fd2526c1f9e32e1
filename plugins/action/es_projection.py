# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_projection, on the controller."""

from __future__ import annotations

from ..module_utils.cluster.admin import projection_definitions
from ..plugin_utils.cluster.definitions import NODES, DefinitionsAction
from ..plugin_utils.cluster.query_files import read_projections
from ..plugin_utils.common.action import Arguments


class ActionModule(DefinitionsAction):
    """Brings projections to the wanted state."""

    spec = NODES | {
        "projections": {"type": "list", "elements": "dict", "required": True, "options": projection_definitions.SPEC},
        "reset": {"type": "list", "elements": "str", "default": []},
    }

    def read_definitions(self, params: Arguments) -> list[projection_definitions.Query]:
        return read_projections(self, params["projections"], params["reset"])
