# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of the modules that define something in the database; they run on the controller."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.admin import nodes
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.admin.definitions import Definition, apply_definitions
from ...module_utils.cluster.gossip import query
from ..common.action import USER, Arguments, ControllerAction, Result, Spec

NODES: Spec = {**query.PARTS, **USER}


class DefinitionsAction(ControllerAction):
    """Changes what differs from ``read_definitions``, on the leader."""

    rules = query.RULES

    def read_definitions(self, params: Arguments) -> t.Sequence[Definition]:
        """Return the definitions of the task; raise ConfigError for one that no node would accept."""
        raise NotImplementedError

    def work(self, params: Arguments) -> Result:
        wanted = self.read_definitions(params)
        context = self.load_trust(params["tls"])
        living = nodes.find_living_nodes(params["endpoints"], context)
        admin = Admin.of(living, context, params["user"], params["password"] or "")
        return apply_definitions(living[0], admin, wanted, check=self._task.check_mode)
