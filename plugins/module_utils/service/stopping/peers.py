# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks the servers of a cluster before a stop or a start."""

from __future__ import annotations

import contextlib
import typing as t

from ...cluster.gossip import query, view
from ...cluster.gossip.replication import Replication
from ...common.errors import ConfigError, Problem, ServiceError
from ...common.http.sweep import Access, Request, Sweeper
from ...config.certificates import loading
from ...database.identity import NodeData
from ..context import TaskContext
from . import conditions
from .cluster_options import ClusterOptions
from .lease import LeaseClient
from .node_queries import OPTIONS, Identity, parse_cluster_size

SWEEP_TIMEOUT_S = 2.0

_IN_PLAYBOOKS = "; in the collection's playbooks, give that name in the variable stop_cluster"


class ClusterClient:
    """The queries to the nodes that the option ``cluster`` names. ``given`` is that option, parsed or not.

    ``alarm``: signal.alarm, in a process that may be killed if it is paused before a stop; the caller then sets it
    to 0. ``node_tls``: trusts the CAs like ``tls``, and shows the node's certificate.
    ``is_rehearsal``: the real run follows at once, so it is left to that to watch the logs.
    """

    def __init__(
        self,
        given: ClusterOptions | t.Mapping[str, t.Any],
        alarm: t.Callable[[int], object] = lambda _seconds: None,
        *,
        context: TaskContext | None = None,
    ) -> None:
        context = context or TaskContext()
        options = given if isinstance(given, ClusterOptions) else ClusterOptions.parse(given)
        self.name, self.size, self.whole = options.name, options.cluster_size or 0, options.whole
        self.targets = query.read_endpoints(options.endpoints, names=True) if options.endpoints else []
        self.override, self.new, self.break_lease = options.override, options.new, options.break_lease
        self.data = {name: NodeData.parse(seen) for name, seen in context.data.items()}
        self.starting, self.corrupt, self.gone = context.starting, context.corrupt, context.gone
        self.alarm, self.as_node, self.shut_out = alarm, context.as_node, context.shut_out
        self.owner, self.operation, self.release_hold = (
            options.owner,
            context.name_operation(options.hold),
            options.release_hold,
        )
        self.hold_arguments = context.hold_arguments
        self.hold_limit, self.hold_owner = context.hold_limit, context.hold_owner
        self.maintenance, self.is_rehearsal = context.is_maintenance, context.is_rehearsal
        self._sweeper = query.build_sweeper(options.tls)
        self.tls = self._sweeper.tls
        self.node_tls = query.build_sweeper(options.tls).tls
        self._sizes: dict[str, int | None] = {}  # with which each process runs
        self.settle_s, self.wait_s = options.settle, options.wait
        self.stall_s, self.calm_s = options.stall, options.calm
        self._in_playbooks = "" if context.reader else _IN_PLAYBOOKS  # a handler has no such variables
        _refuse_bad_values(options, self._in_playbooks)

    def introduce(self, identity: Identity) -> None:
        """Ask the nodes with the certificate of one, for what they tell only each other."""
        self._sizes.clear()
        if self.node_tls:
            with contextlib.suppress(OSError, ValueError, ConfigError):  # one that cannot be loaded: nothing is known
                loading.load_identity(self.node_tls, *identity)

    def sweep(self, size: int | None = None) -> view.ClusterView:
        """Ask all servers once. ``size``: the ClusterSize to count by, else the one that is given.

        The node's certificate is shown only where gossip needs it, because a node may refuse a new one.
        """
        views = query.ask(self.targets, SWEEP_TIMEOUT_S, self._sweeper)
        is_protected = any(each.answer.status == 401 for each in views)
        if is_protected and self._sweeper.tls is not self.node_tls:
            self._sweeper = Sweeper(Access(self.node_tls))
            views = query.ask(self.targets, SWEEP_TIMEOUT_S, self._sweeper)
        return view.ClusterView(views, size or self.size or None)

    def sizes(self, cluster: view.ClusterView) -> conditions.ByNode:
        """Ask each node for its ClusterSize: a node counts by its own, and gossip does not show it.

        Nodes from 20.6 on say it to everyone without TLS, and over TLS to other nodes; up to 5.x only users are told.
        """
        nodes = [(node, node.own.instance_id, node.target) for node in cluster.nodes if node.own and node.target]
        new = [(instance, target) for _node, instance, target in nodes if instance not in self._sizes]
        if new and cluster.is_modern:
            with Sweeper(Access(self.node_tls)) as sweeper:
                requests = [Request(target.address, OPTIONS, target.server_name) for _instance, target in new]
                answers = sweeper.sweep(requests, timeout_s=SWEEP_TIMEOUT_S)
            self._sizes.update(
                (instance, parse_cluster_size(answer.body))
                for (instance, _target), answer in zip(new, answers)
                if answer.status
            )
        found = {node.key: self._sizes.get(instance) for node, instance, _target in nodes}
        return {key: size for key, size in found.items() if size}

    def refusals(
        self, sweeps: t.Sequence[view.ClusterView], stop: conditions.Stop, logs: Replication | None = None
    ) -> list[Problem]:
        """Call ``conditions.find_refusals`` with the ClusterSize of each node."""
        sizes = self.sizes(sweeps[-1])
        return conditions.find_refusals(sweeps, stop, sizes, whole=self.whole, maintenance=self.maintenance, logs=logs)

    def advise_override(self) -> str:
        """Say how to stop without the checks, as the end of a sentence."""
        return (
            f"add cluster: {{override: {self.name}}} to the task, whose hosts then all stop at the same time"
            f"{self._in_playbooks}"
        )

    def make_lease_client(self, refused: str = "not stopped") -> LeaseClient | None:
        """Make a client for the lease; None without managers. ``refused``: what a refusal begins with."""
        managers = [target.internal or target.address for target in self.targets if target.kind == view.MANAGER]
        return LeaseClient(managers, self.owner, cluster=self.name, refused=refused) if managers else None


def _refuse_bad_values(options: ClusterOptions, in_playbooks: str) -> None:
    """Raise ServiceError for a time that is none, and for a confirmation that is not the cluster's name."""
    name = options.name
    times = {"settle": options.settle, "wait": options.wait, "stall": options.stall, "calm": options.calm}
    for option, seconds in times.items():
        if not 0 <= seconds < float("inf"):
            raise ServiceError(f"expected a number of 0 or more, got {seconds}", where=f"cluster.{option}")
    hints = {
        "override": f"Nothing was stopped. Type the name of the cluster that may lose its quorum{in_playbooks}",
        "new": "Nothing was started. Type the name of the cluster that may start without data; in a playbook, that is "
        "the variable new_cluster",
    }
    for option, typed in (("override", options.override or name), ("new", options.new or name)):
        if typed != name:
            hint = hints[option]
            raise ServiceError(f"{option} is {typed!r}, but the cluster is {name!r}", where="cluster", hint=hint)
