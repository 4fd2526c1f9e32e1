# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The option ``cluster`` of es_service: whom to ask before a stop or a start, and what the operator has typed."""

from __future__ import annotations

import contextlib
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    FormatError,
    Problem,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.sweep import Access, Request, Sweeper
from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import parse_json
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import loading
from ansible_collections.eventstore.cluster.plugins.module_utils.database.identity import NodeData
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import conditions
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseClient

SWEEP_TIMEOUT_S = 2.0
OPTIONS = "/info/options"

# Certificate, key and password of the key. A PKCS #12 file has the key itself, and then that one is empty.
Identity = tuple[str, str, str]

# The controller takes this out of the messages of an operator's own handler.
IN_PLAYBOOKS = "; in the collection's playbooks, give that name in the variable stop_cluster"

_TYPED = {
    "override": f"Nothing was stopped. Type the name of the cluster that may lose its quorum{IN_PLAYBOOKS}",
    "new": "Nothing was started. Type the name of the cluster that may start without data; in a playbook, that is the "
    "variable new_cluster",
}


class ClusterClient:
    """The parsed option ``cluster``, and the queries to the nodes that it names.

    ``alarm``: signal.alarm, in a process that may be killed if it is paused before a stop; the caller then sets it
    to 0. ``data``: what the play has seen of each node's data. ``starting``: the hosts that it starts now.
    ``as_node``: the option of that name. ``node_tls``: trusts the CAs like ``tls``, and shows the node's certificate.
    """

    def __init__(self, given: t.Mapping[str, t.Any], alarm: t.Callable[[int], object] = lambda _seconds: None) -> None:
        self.name: str = given["name"]
        self.targets = query.read_endpoints(given["endpoints"], names=True) if given.get("endpoints") else []
        self.size: int = given.get("cluster_size") or 0
        self.whole = bool(given.get("whole"))
        self.override: str = given.get("override") or ""
        self.new: str = given.get("new") or ""
        self.break_lease: str = given.get("break_lease") or ""
        self.data = {name: NodeData.parse(seen) for name, seen in (given.get("data") or {}).items()}
        self.starting: t.Sequence[str] = given.get("starting") or ()
        self.corrupt: t.Sequence[str] = given.get("corrupt") or ()
        self.alarm = alarm
        self.owner: str = given.get("owner") or ""
        self.hold: str = given.get("hold") or ""
        self.hold_arguments = _select_given(given.get("hold_arguments") or {})
        self.hold_limit: str = given.get("hold_limit") or ""
        self.hold_owner: str = given.get("hold_owner") or ""
        self.release_hold = bool(given.get("release_hold"))
        self.as_node: t.Mapping[str, t.Any] | None = given.get("as_node")
        self._sweeper = query.build_sweeper(given.get("tls"))
        self.tls = self._sweeper.tls
        self.node_tls = query.build_sweeper(given.get("tls")).tls
        self._sizes: dict[str, int | None] = {}  # with which each process runs
        times: dict[str, float] = {option: given.get(option, 0.0) for option in ("settle", "wait", "stall", "calm")}
        self.settle_s, self.wait_s, self.stall_s, self.calm_s = times.values()
        _refuse_bad_values(given, times)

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

    def refusals(self, sweeps: t.Sequence[view.ClusterView], stop: conditions.Stop) -> list[Problem]:
        """Call ``conditions.find_refusals`` with the ClusterSize of each node."""
        return conditions.find_refusals(sweeps, stop, self.sizes(sweeps[-1]), whole=self.whole)

    def advise_override(self) -> str:
        """Say how to stop without the checks, as the end of a sentence."""
        return (
            f"add cluster: {{override: {self.name}}} to the task, whose hosts then all stop at the same time"
            f"{IN_PLAYBOOKS}"
        )

    def make_lease_client(self, refused: str = "not stopped") -> LeaseClient | None:
        """Make a client for the lease; None without managers. ``refused``: what a refusal begins with."""
        managers = [target.internal or target.address for target in self.targets if target.kind == view.MANAGER]
        return LeaseClient(managers, self.owner, cluster=self.name, refused=refused) if managers else None


def _select_given(arguments: t.Mapping[str, t.Any]) -> dict[str, str]:
    return {str(name): str(value) for name, value in arguments.items() if value not in ("", None)}


def _refuse_bad_values(given: t.Mapping[str, t.Any], times: t.Mapping[str, float]) -> None:
    """Raise ServiceError for a time that is none, and for a confirmation that is not the cluster's name."""
    name = given["name"]
    for option, seconds in times.items():
        if not 0 <= seconds < float("inf"):
            raise ServiceError(f"expected a number of 0 or more, got {seconds}", where=f"cluster.{option}")
    for option, hint in _TYPED.items():
        typed = given.get(option) or name
        if typed != name:
            raise ServiceError(f"{option} is {typed!r}, but the cluster is {name!r}", where="cluster", hint=hint)


def parse_options(body: bytes) -> dict[str, str]:
    """Map the name of each option in an answer of ``GET /info/options``, in lower case, to its value."""
    with contextlib.suppress(FormatError, TypeError, KeyError, AttributeError):
        return {option["name"].lower(): str(option.get("value") or "") for option in parse_json(body)}
    return {}


def parse_cluster_size(body: bytes) -> int | None:
    """Return the ClusterSize in an answer of ``GET /info/options``."""
    with contextlib.suppress(ValueError):
        return int(parse_options(body).get("clustersize", ""))
    return None
