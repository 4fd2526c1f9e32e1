# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks on the controller itself, without a connection to the host; the module runs for ``from: target`` only."""

from __future__ import annotations

import contextlib
import time
import typing as t

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ..module_utils.cluster.gossip import query
from ..module_utils.cluster.gossip.facts import (
    ARGUMENT_SPEC,
    ConditionNotMet,
    build_not_met_result,
    gather,
    warn_of_unread_quorum,
)
from ..module_utils.cluster.gossip.progress import Progress
from ..module_utils.cluster.gossip.types import GossipFacts, MasterFacts, ServerFacts, ViewFacts, get_gossip
from ..module_utils.cluster.gossip.view import ClusterView
from ..module_utils.common.errors import EventStoreError
from ..module_utils.config import addresses
from ..module_utils.config.plan_types import Plan, list_voting_nodes, map_node_roles
from ..module_utils.deploy.plan import waits
from ..module_utils.deploy.plan.lost import list_lost
from ..plugin_utils.cluster import endpoint_hosts
from ..plugin_utils.common.action import HostAction, Result, TaskFailure
from ..plugin_utils.common.refusals import is_ours
from ..plugin_utils.common.remote import router
from ..plugin_utils.common.terminal import show


class ActionModule(HostAction):
    """The controller half of es_gossip_facts."""

    _supports_async = False  # there is no process on the host to come back to
    limits_time = True  # a query from the controller must not wait for a host that hangs

    on_windows_hint = (
        "It needs Python there. Remove 'from' to query from the controller, or delegate the task to a Linux host that "
        "reaches the nodes"
    )

    def query_from(self) -> object:
        return router.CONTROLLER if self._task.args.get("from") == "controller" else super().query_from()

    def _ask_for_operator(self) -> Result:
        """Query the endpoints of an operator's task, and name the host of each server, also of those that are found."""
        arguments = self._task.args
        given = arguments["cluster"] if isinstance(arguments.get("cluster"), dict) else arguments
        if not given.get("endpoints"):
            return self._ask()
        asked_from = self.target if arguments.get("from") == "target" else ""
        named = self._complete(given["endpoints"], asked_from)
        given["endpoints"] = named.endpoints
        result = self._ask()
        gossip = get_gossip(result)
        if gossip and len(gossip["views"]) != len(named.endpoints):
            named = self._name_servers(gossip, asked_from)
        _warn_of_unclear(named)
        return result

    def _name_servers(self, gossip: GossipFacts, asked_from: str) -> endpoint_hosts.Completed:
        servers: list[ServerFacts] = [*gossip["members"], *gossip["managers"]]
        internal = {server["address"]: server["internal"] for server in servers}
        entries = [
            {"address": view["address"], "host": view["host"], "internal": internal.get(view["address"])}
            for view in gossip["views"]
        ]
        named = self._complete(entries, asked_from)
        hosts = {entry["address"]: entry["host"] for entry in named.endpoints}
        described: list[MasterFacts | ViewFacts | None] = [*servers, *gossip["views"], gossip["master"]]
        for server in filter(None, described):
            server["host"] = hosts.get(server["address"], server["host"])
        return named

    def _complete(self, endpoints: t.Any, asked_from: str) -> endpoint_hosts.Completed:
        return endpoint_hosts.complete(endpoints, self.variables, asked_from=asked_from, keeps_labels=True)

    def _ask_from_node(self) -> Result:
        """Let the host list the endpoints of its node's cluster, name their hosts, and let it query them."""
        params = self.read_arguments(ARGUMENT_SPEC)
        if self.is_on_windows or self._task.args.get("from") == "controller":
            raise TaskFailure(
                "One of the options endpoints and cluster is required. Only a Linux host can find the cluster from "
                "its node, and it also sends the queries then."
            )
        self.retire_dead_connection()
        secret = {"gossip_password": params.pop("password")}
        listed = self.run_step("es_servers", {"gossip": {**params, "host": self.target}, **secret})
        if listed.get("failed"):
            return listed
        named = self._complete(listed["endpoints"], self.target)
        _warn_of_unclear(named)
        endpoints = named.endpoints
        for entry in endpoints:
            del entry["internal"]  # it has served to find the host
        return self.run_step("es_servers", {"gossip": {**params, "endpoints": endpoints}, **secret})

    def act(self) -> Result:
        if self._task.args.get("endpoints") is None and self._task.args.get("cluster") is None:
            return _warn_of_unknown_quorum(self._ask_from_node())
        if is_ours(self._task):  # the plan names every host, and the playbook reports the problems
            return self._ask()
        return _warn_of_unknown_quorum(self._ask_for_operator())

    def _choose_condition(self, until: str) -> waits.Readiness | None:
        """Return a condition in place of ``until``: a cluster with lost hosts never becomes healthy."""
        if until in ("healthy", "steady") and list_lost(self.plan or {}):
            return waits.Readiness(waits.list_present_hosts(self.plan))
        return None

    def _ask(self) -> Result:
        params = query.expand_cluster_option(self.validate_argument_spec(ARGUMENT_SPEC, **query.RULES)[1])
        if params["from"] != "controller":
            self.retire_dead_connection()
            return super().act()
        if params["tls"]:
            with contextlib.suppress(AnsibleError):  # the error of the query says more
                params["tls"]["ca"] = self._find_needle("files", params["tls"]["ca"])
        if params["cluster"] and self.plan and self.plan.get("endpoints") == params["endpoints"]:
            params["options"] = _name_address_options(self.plan)
            params["replicas"] = len(map_node_roles(self.plan)) - len(list_voting_nodes(self.plan))
        params["condition"] = self._choose_condition(params["until"])
        progress = Progress()

        def tell(cluster: ClusterView) -> None:
            for line in progress.lines(cluster, time.monotonic()):
                show(line)

        try:
            return {"changed": False, "ansible_facts": {"es_gossip": gather(params, tell)}}
        except ConditionNotMet as error:
            return build_not_met_result(error, params["fail"])
        except EventStoreError as error:
            return {"failed": True, "msg": str(error)}


class Awaiting(ActionModule):
    """Runs es_gossip_facts for an operation, which waits only for a quorum and the nodes of ``hosts``."""

    def __init__(self, hosts: t.Collection[str] = (), **given: t.Any) -> None:
        super().__init__(**given)
        self._hosts = hosts

    def _choose_condition(self, until: str) -> waits.Readiness:
        del until
        return waits.Readiness(self._hosts)


def _warn_of_unclear(named: endpoint_hosts.Completed) -> None:
    if named.unclear:
        Display().warning(
            f"Do not compare the key host in es_gossip with inventory_hostname, because {'; '.join(named.unclear)}. "
            f"{endpoint_hosts.ADVICE}"
        )


def _warn_of_unknown_quorum(result: Result) -> Result:
    """Add a warning, because a task that depends on has_quorum would be skipped in silence."""
    gossip = get_gossip(result)
    if gossip and not result.get("failed"):
        for warning in warn_of_unread_quorum(gossip):
            result.setdefault("warnings", []).append(warning)
    return result


def _name_address_options(plan: Plan) -> dict[str, str]:
    """Map each node to the options that set its HTTP address; their names depend on the version."""
    found = {}
    for host, machine in plan["hosts"].items():
        for node in machine["nodes"]:
            port = addresses.list_http_ports(node["options"])[-1]
            found[f"{host}/{node['name']}"] = f"{addresses.LISTENERS[port]} and {port}"
    return found
