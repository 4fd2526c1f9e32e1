# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_master, on the controller."""

from __future__ import annotations

import functools
import typing as t

from ..module_utils.cluster.admin import nodes
from ..module_utils.cluster.gossip import election, query
from ..module_utils.common.errors import SEE_STATUS, Problem, ServiceError
from ..module_utils.service.stopping import handover
from ..plugin_utils.cluster import endpoint_hosts
from ..plugin_utils.common.action import USER, Arguments, ControllerAction, Result
from ..plugin_utils.common.admin_login import AdminLogin
from ..plugin_utils.common.terminal import show
from ..plugin_utils.service.switchover import WAIT_S, Operator

if t.TYPE_CHECKING:
    from ..module_utils.cluster.gossip.view import ClusterView, ServerView


class ActionModule(ControllerAction):
    """Makes another node the leader, or returns the machine that has to be restarted for that."""

    spec = (
        query.PARTS
        | USER
        | {
            "machine": {"type": "str"},
            "wait": {"type": "float", "default": WAIT_S},
        }
    )
    rules = query.RULES

    def work(self, params: Arguments) -> Result:
        trust = self.load_trust(params["tls"])
        endpoints = endpoint_hosts.complete(params["endpoints"], self.variables, keeps_labels=True).endpoints
        look = handover.ignore_leaderless(nodes.ClusterPoller(endpoints, params["cluster_size"], trust))
        cluster = election.await_election_end(look)
        if cluster.master is None or not (cluster.has_quorum and cluster.agreed):
            nodes.require_reached(cluster)
            text = "nothing was changed: the nodes do not agree on one leader with quorum"
            raise ServiceError.of(Problem("no-one-master", text, "", remedies=[SEE_STATUS]))
        wanted = nodes.select_nodes_on(cluster, params["machine"] or "")
        before = cluster.master.name
        if cluster.master in wanted and not handover.list_stale_leaders(cluster):
            return {"changed": False, "before": before, "after": before, "restart": ""}
        if not cluster.is_modern:
            return self._plan_restart(cluster, wanted)
        post = nodes.make_command_sender(cluster, trust, params["user"], params["password"] or "")
        operator = Operator(self.variables, self._templar, AdminLogin(params["user"], params["password"] or ""))
        protect = functools.partial(operator.protect_subscriptions, trust=trust, wait_s=params["wait"])
        warnings = protect(cluster)
        if not cluster.can_lose:
            warnings.append(
                "The cluster can spare no node. If the election makes one exit, writes stop until it is back"
            )
        show(f"{before} {'would resign' if self._task.check_mode else 'resigns'}: {nodes.RESIGN_COST}")
        if self._task.check_mode:
            return {"changed": True, "before": before, "after": "", "restart": "", "warnings": warnings}
        to = [node.key for node in wanted] if params["machine"] else []
        result = handover.hand_over(look, post, to, protect, needs_sole_leader=True)
        if result.resigned:
            show(result.describe())
        return {
            "changed": bool(result.resigned),
            "before": before,
            "after": result.after,
            "restart": "",
            "warnings": [*warnings, *result.warnings],
        }

    def _plan_restart(self, cluster: ClusterView, wanted: list[ServerView]) -> Result:
        problem = nodes.check_restart_elects(cluster, wanted)
        if problem:
            raise ServiceError.of(problem)
        node = t.cast("ServerView", cluster.master)
        verb = "would be" if self._task.check_mode else "is"
        show(f"{node.name} {verb} restarted, as nodes up to 5.x cannot resign: {nodes.RESTART_COST}")
        return {"changed": False, "before": node.name, "after": "", "restart": node.target.host if node.target else ""}
