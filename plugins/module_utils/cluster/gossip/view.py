# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a cluster according to the answers of all its servers: leader, nodes in sync, and quorum.

No single answer is believed. A dead leader stays listed next to the new one, a frozen leader looks alive in the gossip
of the others, a seed that was never reached looks like a live manager, and a node that was given ClusterSize 1 is
its own leader and shows in no one's gossip (all measured on 3.4.0). So each node has to speak for itself, and the
others have to agree.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ...common.endpoint import Endpoint, is_ip
from ...common.errors import GossipError
from ...common.http import sweep
from ...common.quorum import quorum
from ...common.server_traits import can_replicate
from ...common.untrusted_input import make_printable
from . import members
from .members import ClusterInfo, Member

if t.TYPE_CHECKING:
    from ...common.http.sweep import Result

DATABASE, MANAGER = "database", "manager"
NOT_GOSSIP = "not_gossip"  # next to the client's kinds of failure
# The answers of one sweep are some milliseconds apart, in which a busy leader writes some megabytes.
ALLOWED_LAG_BYTES = 16 * 1024 * 1024
# A node that exited so long ago is not about to come back: of surplus nodes that a supervisor starts again, the slowest
# was seen every 13 s (24.10.4).
JUST_ENDED_S = 120.0

# What nodes of 20.x and later say of a version that they do not know.
_NO_VERSIONS = frozenset({"unknown_version", "old_version"})

# GET /info writes states in lower case.
_STATES = {state.lower(): state for state in members.STATES}


@dataclass(frozen=True)
class Target:
    """An endpoint to ask. ``kind`` is empty where it is not known; ``internal`` is the node's key in gossip.

    ``server_name``: what its certificate has to carry, where that is not the host of ``address``. ``cluster_size``:
    that with which the node runs, 0 where only the cluster's is known. ``options``: those that set ``address``, in
    words, where the version is known.
    """

    address: Endpoint
    name: str = ""
    host: str = ""
    kind: str = ""
    internal: Endpoint | None = None
    server_name: str = ""
    cluster_size: int = 0
    options: str = ""

    @property
    def title(self) -> str:
        """The target's name, or else its address."""
        return self.name or str(self.address)

    @property
    def place(self) -> str:
        """The machine on which the target runs."""
        return self.host or self.address.host

    @property
    def label(self) -> str:
        """The target's name, host and address, without repeating any."""
        if not self.name:
            return f"{self.host} ({self.address})" if self.host else str(self.address)
        host = f" on {self.host}" if self.host and self.host not in self.name else ""
        return f"{self.name}{host} ({self.address})"


@dataclass(frozen=True, eq=False)
class View:
    """The answer of one target: its gossip, or the reason why there is none, and its state in ``GET /info``."""

    target: Target
    answer: Result
    gossip: ClusterInfo | None
    error: str
    text: str
    clock_offset_s: float | None
    state: str
    es_version: str

    @property
    def own(self) -> Member | None:
        """The target's own entry in its gossip."""
        return self.gossip.own if self.gossip else None

    @property
    def masters(self) -> frozenset[Endpoint]:
        """The live leaders that the target knows of."""
        return frozenset(member.key for member in self.listed if member.is_master and member.is_alive)

    @property
    def listed(self) -> tuple[Member, ...]:
        return self.gossip.members if self.gossip else ()


def read(target: Target, gossip: Result, info: Result | None) -> View:
    """Read what a target answered to ``GET /gossip`` and ``GET /info``; a manager is asked the first only."""
    cluster, error, text = None, gossip.error, gossip.text
    if not error:
        try:
            cluster = members.parse(gossip.body, where=f"http://{target.address}/gossip")
        except GossipError as failure:
            error, text = NOT_GOSSIP, f"{failure.where}: {failure.problem}"
    own = cluster.own if cluster else None
    state, es_version = _read_info(target, info)
    return View(
        target=target,
        answer=gossip,
        gossip=cluster,
        error=error,
        text=text,
        clock_offset_s=members.parse_time_stamp(own.time_stamp) - gossip.time if own else None,
        state=state,
        es_version=es_version or (own.es_version if own and own.es_version not in _NO_VERSIONS else ""),
    )


def _read_info(target: Target, info: Result | None) -> tuple[str, str]:
    if info is None or info.error:
        return "", ""
    try:
        data = members.parse_object(info.body, where=f"http://{target.address}/info")
    except GossipError:
        return "", ""  # what answers no gossip is its own problem; /info only adds to it
    state, es_version = data.get("state"), data.get("esVersion")
    return (
        _STATES.get(state.lower(), "") if isinstance(state, str) else "",
        make_printable(es_version, 40) if isinstance(es_version, str) else "",
    )


@dataclass(eq=False)
class ServerView:
    """A database node or a manager: as a target, as it describes itself (``own``), as others list it (``seen``)."""

    key: Endpoint
    target: Target | None = None
    view: View | None = None
    own: Member | None = None
    seen: list[tuple[View, Member]] = field(default_factory=list)

    @property
    def name(self) -> str:
        return self.target.title if self.target else str(self.seen[0][1].external_http)

    @property
    def label(self) -> str:
        return self.target.label if self.target else str(self.seen[0][1].external_http)

    @property
    def place(self) -> str:
        """The machine on which the server runs."""
        return (self.target.host if self.target else "") or self.key.host

    @property
    def member(self) -> Member | None:
        """The server's own gossip entry, or else the latest entry that another server has for it."""
        if self.own or not self.seen:
            return self.own
        return max(
            (member for _view, member in self.seen), key=lambda member: members.parse_time_stamp(member.time_stamp)
        )

    @property
    def state(self) -> str:
        if self.own:
            return self.own.state
        if self.view and self.view.state:
            return self.view.state
        return self.member.state if self.member else ""

    @property
    def version(self) -> str:
        """The version that the server reports; empty if it has not answered."""
        return self.view.es_version if self.view else ""

    @property
    def addresses(self) -> frozenset[Endpoint]:
        """All known HTTP addresses of the server."""
        member = self.member
        asked = {self.target.address} if self.target else set()
        return frozenset({self.key, *asked, *((member.internal_http, member.external_http) if member else ())})

    @property
    def is_alive(self) -> bool:
        """Tell whether the server answers, or another server lists it as alive."""
        return self.answers or self.is_seen_alive

    @property
    def is_seen_alive(self) -> bool:
        return any(member.is_alive for _view, member in self.seen)

    @property
    def answers(self) -> bool:
        return self.view is not None and (self.view.gossip is not None or bool(self.view.state))

    @property
    def claims_master(self) -> bool:
        return bool(self.own and self.own.is_master) or bool(self.view and self.view.state in members.MASTERS)


class _Servers(t.NamedTuple):
    nodes: list[ServerView]
    managers: list[ServerView]


class _Identified(t.NamedTuple):
    server: ServerView
    is_manager: bool


class ClusterView:
    """Leader, quorum, agreement and lag of a cluster, from the views of all its servers."""

    def __init__(self, views: t.Sequence[View], cluster_size: int | None = None) -> None:
        self.views = tuple(views)
        self.impostors = tuple(_find_impostors(views))
        self.trusted = tuple(view for view in views if view.gossip and view not in self.impostors)
        self.is_modern = any(view.gossip and view.gossip.is_modern for view in self.trusted)
        self.nodes, self.managers = self._sort_members()
        self.servers = [*self.nodes, *self.managers]
        self._by_key = {node.key: node for node in reversed(self.servers)}
        self.seeds = self._find_seeds()
        self.asked = [node for node in self.nodes if node.target]
        self.size_is_given = cluster_size is not None
        self.cluster_size = cluster_size or max(1, self.count_voters())
        self.quorum_size = quorum(self.cluster_size)
        self.claimants = [node for node in self.nodes if node.claims_master]
        self.master = self._find_master()
        self.in_sync = [node for node in self.nodes if self._is_in_sync(node)]
        self.has_quorum = self._has_quorum()
        self.can_lose = len(self.in_sync) - self.quorum_size if self.has_quorum else 0
        self.agreed = self._all_agree()

    @property
    def single(self) -> bool:
        """Tell whether the cluster has one node. That never gossips, nor opens ports for it, so only /info counts."""
        return self.cluster_size == 1

    @property
    def clock_skew_s(self) -> float:
        """The largest difference between the clocks of two servers; the asker's own clock cancels out."""
        offsets = [view.clock_offset_s for view in self.trusted if view.clock_offset_s is not None]
        return max(offsets) - min(offsets) if offsets else 0.0

    def count_voters(self) -> int:
        """Count the known nodes that have a vote. A node that no gossip describes is taken to have one."""
        return sum(1 for node in self.nodes if not node.member or node.member.is_voting)

    def lag_bytes(self, node: ServerView) -> int | None:
        """Return how many bytes of the log the leader has written and the node has not; None if unknown."""
        master = self.master.own if self.master else None
        if master is None or node.member is None or node.member.writer_checkpoint < 0:
            return None
        return max(0, master.writer_checkpoint - node.member.writer_checkpoint)

    def is_too_old(self, node: ServerView) -> bool:
        """Tell whether the leader's version cannot replicate to a node, although gossip shows nothing wrong.

        Such a node stays in ``in_sync``: every upgrade has one between its last switchover and its last stop.
        """
        return self.master is not None and not can_replicate(self.master.version, node.version)

    def node_at(self, key: Endpoint) -> ServerView | None:
        return self._by_key.get(key)

    def name_at(self, key: Endpoint) -> str:
        node = self.node_at(key)
        return node.name if node else str(key)

    def is_recent(self, member: Member) -> bool:
        """Tell whether a member is alive, or was a moment ago."""
        now = max(members.parse_time_stamp(entry.time_stamp) for view in self.trusted for entry in view.listed)
        return member.is_alive or now - members.parse_time_stamp(member.time_stamp) < JUST_ENDED_S

    @property
    def never_formed(self) -> bool:
        """Tell whether several nodes answer, and none of them lists another database node."""
        own = [node.view for node in self.nodes if node.own and node.view]
        return len(own) > 1 and all(sum(not member.is_manager for member in view.listed) == 1 for view in own)

    def is_spare(self, seed: Endpoint) -> bool:
        """Tell whether no server of this cluster can be at a seed: no machine has its address, no node is missing.

        Nodes that restart while a cluster grows know the machines whose nodes start later.
        """
        is_vacant = seed.host not in self._list_known_hosts() or self._is_on_removed_host(seed)
        return self.is_modern or (len(self.in_sync) >= self.cluster_size and is_vacant)

    def _is_on_removed_host(self, seed: Endpoint) -> bool:
        """Tell whether a seed is no member, and its host has only dead members that were not asked."""
        there = [node for node in self.servers if seed.host in {endpoint.host for endpoint in node.addresses}]
        return bool(there) and not self.node_at(seed) and not any(node.is_alive or node.target for node in there)

    def _find_seeds(self) -> list[Endpoint]:
        """Find the unresolved seeds. From 20.x on, those at a known machine stay listed for good, and are left out."""
        seeds = {member.key for view in self.trusted for member in view.listed if member.is_unresolved_seed}
        known = self._list_known_hosts() if self.is_modern else frozenset()
        return sorted(seed for seed in seeds if seed.host not in known)

    def _list_known_hosts(self) -> frozenset[str]:
        """List the addresses and names of all machines, from the targets and from the members."""
        hosts = {endpoint.host for node in self.servers for endpoint in node.addresses}
        hosts |= {view.target.internal.host for view in self.views if view.target.internal}
        hosts |= {host for member in self._list_members() for host in member.hosts}
        return frozenset(hosts)

    def _list_members(self) -> list[Member]:
        return [member for view in self.trusted for member in view.listed if not member.is_unresolved_seed]

    def _sort_members(self) -> _Servers:
        """Match targets and gossip members by key, in the order of the targets; members that were not asked follow."""
        nodes: dict[Endpoint, ServerView] = {}
        managers: dict[Endpoint, ServerView] = {}
        for view in self.views:
            server, is_manager = self._identify(view)
            same_kind = managers if is_manager else nodes
            same_kind.setdefault(server.key, server)
        for view in self.trusted:
            own = view.own
            for member in view.listed:
                if not member.is_unresolved_seed and member is not own:
                    same_kind = managers if member.is_manager else nodes
                    same_kind.setdefault(member.key, ServerView(member.key)).seen.append((view, member))
        order = {view.target: number for number, view in enumerate(self.views)}

        def rank(node: ServerView) -> tuple[int, Endpoint]:
            return (order[node.target] if node.target else len(order), node.key)

        return _Servers(sorted(nodes.values(), key=rank), sorted(managers.values(), key=rank))

    def _identify(self, view: View) -> _Identified:
        """Find the key and the kind of the server that a view has asked."""
        target = view.target
        own = view.own if view in self.trusted else None
        # A server's own answer decides its kind; the gossip of others is enough to find its key.
        known = own or self._find_listed(target)
        if known and (own or self.is_modern or not target.internal):
            key = known.key
        else:
            key = target.internal or target.address
        is_manager = known.is_manager if known and (own or not target.kind) else target.kind == MANAGER
        return _Identified(ServerView(key, target, None if view in self.impostors else view, own), is_manager)

    def _find_listed(self, target: Target) -> Member | None:
        """Find the entry that other servers have for a target that does not answer with gossip."""
        addresses = [target.address, *([target.internal] if self.is_modern and target.internal else [])]
        if self.is_modern and target.server_name and not target.internal:  # a seed that was resolved to its address
            addresses.append(Endpoint(target.server_name.partition(",")[0], target.address.port))
        for address in addresses:
            for member in self._list_members():
                # A node that advertises a name shows the address of its machine for TCP alone.
                if address in (member.external_http, member.internal_http) or (
                    self.is_modern and address.port == member.external_http.port and address.host in member.hosts
                ):
                    return member
        return None

    def _find_master(self) -> ServerView | None:
        """Find the only node that claims to be leader in its own /gossip, if its own /info agrees."""
        claimants = [
            node
            for node in self.claimants
            if (node.own and node.own.is_master and node.own.is_alive and _info_fits(node))
            or (self.single and self._may_be_single(node))
        ]
        return claimants[0] if len(claimants) == 1 else None

    def _may_be_single(self, node: ServerView) -> bool:
        """Tell whether a node may be a cluster of one.

        A node that was asked alone may have gossip switched off; one with ClusterSize 1 lets /gossip hang.
        """
        return self.size_is_given or bool(node.view and lets_gossip_hang(node.view))

    def _is_in_sync(self, node: ServerView) -> bool:
        """Tell whether a node calls itself in sync, lists only this leader, and is in sync in the leader's gossip."""
        if self.master is None or node is self.master:
            return node is self.master
        if not (
            node.own
            and node.view
            and node.own.is_alive
            and node.own.is_in_sync
            and node.own.is_voting
            and _info_fits(node)
        ):
            return False
        by_leader = next((member for view, member in node.seen if view is self.master.view), None)
        return bool(
            node.view.masters == {self.master.key} and by_leader and by_leader.is_alive and by_leader.is_in_sync
        )

    def _has_quorum(self) -> bool:
        return (
            self.master is not None
            and len(self.claimants) == 1
            and self.quorum_size <= len(self.in_sync) <= self.cluster_size
        )

    def _all_agree(self) -> bool:
        if len(self.claimants) != 1 or not all(_info_fits(node) for node in self.nodes):
            return False
        if self.single:
            return True
        return len({collect_live_states(view) for view in self.trusted}) == 1


def lets_gossip_hang(view: View) -> bool:
    """Tell whether /gossip hangs, as with ClusterSize 1 or unresolved seeds: 408 after 10 s, or our own deadline."""
    return view.answer.status == 408 or (view.error == sweep.TIMEOUT and bool(view.state))


def collect_live_states(view: View) -> frozenset[tuple[Endpoint, str]]:
    """Return the live database nodes in a view, with their states; each node drops the dead in its own time."""
    return frozenset((member.key, member.state) for member in view.listed if member.is_alive and not member.is_manager)


def _info_fits(node: ServerView) -> bool:
    """Tell whether /info and gossip show the same state. /info is some ms ahead while the node changes its state."""
    return not (node.own and node.view and node.view.state) or node.own.state == node.view.state


def _find_impostors(views: t.Sequence[View]) -> t.Iterator[View]:
    """Yield the views in which another server than the target answered; they are not counted.

    Behind NAT a node may well give an address that was not asked; but not another target's.
    """
    owners: dict[Endpoint, Target] = {}
    for view in views:
        for endpoint in filter(None, (view.target.address, view.target.internal)):
            owners.setdefault(endpoint, view.target)
    taken: dict[Endpoint, Target] = {}
    for view in views:
        if view.gossip is None:
            continue
        target, own = view.target, view.own
        if own is None and target.kind != MANAGER:
            yield view
            continue
        advertised = {view.gossip.server, *((own.internal_http, own.external_http) if own else ())}
        others = {owners[endpoint] for endpoint in advertised if endpoint in owners} - {target}
        is_asked = target.address in advertised or target.internal in advertised
        # From 20.x on a node may advertise a name, which is no address of anybody's.
        is_named = view.gossip.is_modern and not is_ip(view.gossip.server.host)
        is_translated = not others and (is_named or not target.internal)
        if not (is_asked or is_translated) or taken.setdefault(view.gossip.server, target) is not target:
            yield view
