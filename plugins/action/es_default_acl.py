# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_default_acl, on the controller."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.admin import streams
from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.definitions import NODES, DefinitionsAction


class ActionModule(DefinitionsAction):
    """Sets the ACL of streams that have none of their own."""

    spec = NODES | streams.ACL

    def read_definitions(self, params: Result) -> list[streams.DefaultAcl]:
        return [streams.DefaultAcl(params)]
