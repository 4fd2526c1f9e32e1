# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_backlogs, on the controller."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.admin import backlogs
from ...module_utils.cluster.admin.nodes import ClusterPoller
from ...module_utils.cluster.gossip import query
from ...module_utils.common import server_traits
from ...module_utils.common.errors import EventStoreError
from ...plugin_utils.common.action import USER, Arguments, ControllerAction, Result
from ...plugin_utils.common.terminal import show
from ...plugin_utils.service.switchover import WAIT_S, Operator


class ActionModule(ControllerAction):
    """Checks the backlogs of persistent subscriptions before a play stops its first node."""

    spec: t.ClassVar = {
        **query.PARTS,
        **USER,
        "stopping": {"type": "list", "elements": "str", "default": []},
        "restore": {"type": "bool", "default": False},
        "wait": {"type": "float", "default": WAIT_S},
    }
    rules = query.RULES

    def work(self, params: Arguments) -> Result:
        warnings = self._warn_of_restore(params) if params["restore"] else self._protect(params)
        return {"changed": False, "warnings": warnings}

    def _make_operator(self, params: Arguments) -> Operator:
        operator = Operator(self.variables, self._templar)
        if params["password"]:
            operator.user, operator.password = params["user"], params["password"]
        return operator

    def _protect(self, params: Arguments) -> list[str]:
        trust = self.load_trust(params["tls"])
        cluster = ClusterPoller(params["endpoints"], params["cluster_size"], trust)()
        if not (cluster.master and cluster.master.target and cluster.master.target.host in params["stopping"]):
            return []
        operator = self._make_operator(params)
        if trust and not operator.is_known_to([cluster.master.target], trust):
            return []  # es_service checks them before it stops the leader, with the node's certificate
        return operator.protect_subscriptions(cluster, trust, params["wait"])

    def _warn_of_restore(self, params: Arguments) -> list[str]:
        """Return warnings whatever happens: a restore must work when the cluster does not."""
        try:
            trust = self.load_trust(params["tls"])
            cluster = ClusterPoller(params["endpoints"], params["cluster_size"], trust)()
            groups = self._make_operator(params).find_groups(cluster, trust)
            if groups:
                return backlogs.warn_of_restore(groups, params["wait"])
        except EventStoreError as error:
            return [f"Persistent subscriptions were not checked, and a restore can make them skip events: {error}"]
        if not cluster.master and not server_traits.traits(self.plan["version"]).managers:
            show("Persistent subscriptions were not checked for unprocessed events, because no leader was found.")
        return []
