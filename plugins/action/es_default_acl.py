# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_default_acl, on the controller."""

from __future__ import annotations

from ..module_utils.cluster.admin import streams
from ..plugin_utils.cluster.definitions import NODES, DefinitionsAction
from ..plugin_utils.common.action import Arguments


class ActionModule(DefinitionsAction):
    """Sets the ACL of streams that have none of their own."""

    spec = NODES | streams.ACL

    def read_definitions(self, params: Arguments) -> list[streams.DefaultAcl]:
        return [streams.DefaultAcl(params)]
