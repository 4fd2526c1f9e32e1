# SPDX-License-Identifier: GPL-3.0-or-later
"""A node from 20.6 on: one HTTP port, no managers, names as addresses, and ends that only a new start heals."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import functools
import json
import os
import socket
import ssl
import typing as t
from dataclasses import replace
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import discovery, members, membership
from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint, is_ip
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import certificate
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.client import request
from lab.node.modern import gossip, tls, truncation
from lab.node.modern.log import DEBUG, ERROR, FATAL, WARNING
from lab.node.modern.proposals import ProposalBox
from lab.node.modern.raft import ModernRaft, TruncationNeeded
from lab.node.modern.series import series
from lab.node.node import DNS_RETRY_S, FORWARD_TIMEOUT_S, Node, NotReady, WriteTimeout
from lab.node.peers import Peer
from lab.node.raft import Role, Vote
from lab.node.users import FIRST_PASSWORD, Users, first_users
from lab.node.version import VERSION

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import ClusterInfo, Member
    from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.client import Answer
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import Effective
    from lab.node.membership import Membership
    from lab.node.modern.log import Log
    from lab.node.peers import Connection
    from lab.node.raft import BallotBox, Request

# Servers open new connections for gossip after this time: so long may two nodes that trust each other no more go on.
CONNECTION_LIFE_S = 600.0
LIFE = "LAB_CONNECTION_LIFE_S"
# Measured: 0.1 to 1 s as ResigningLeader, and 0.17 to 0.47 s from SIGTERM to the end, in 24.10 now and then 6.1 s.
RESIGNING_S = 0.2
STOPPING_S = 0.3
# /health/live says 503 for 0 to 2 s after the first answer; with users, until the node has once led or followed.
READY_S = 0.2
JOINED = ("Leader", "Follower", "ReadOnlyReplica")
STOPPING = "LAB_STOPPING_S"
# A leader of 26.1.0 with clients connected over gRPC needs 7.7 to 8.7 s to end, and refuses new connections meanwhile.
WITH_CLIENTS = "LAB_STOPPING_WITH_CLIENTS_S"
COPYING = "LAB_COPYING_S"
# Of 13 leaders of 23.10.6 that resigned with the priority of the others, 3 were elected again.
RETURNS = 0.25
RETURNING = "LAB_RESIGNS_IN_VAIN"
# Each request of a peer shows its certificate.
_parse_certificate = functools.lru_cache(certificate.parse)
# The reserved name when a connection was first judged; each connection is a task, and so has its own value.
_RESERVED: contextvars.ContextVar[str] = contextvars.ContextVar("reserved")
# A replica whose leader is gone keeps its state for 7 s, and lists that leader as alive for 12 s. The lab is faster.
LEADERLESS_S, UNCHANGED_SHARE = 3.0, 7 / 12
LEADERLESS = "LAB_LEADERLESS_S"
SHUT_DOWN = "Shutdown and exit from process was requested."

_SAID = {
    "Leader": "IS LEADER... SPARTA!",
    "PreLeader": "PRE-LEADER STATE, WAITING FOR CHASER TO CATCH UP...",
    "Unknown": "IS UNKNOWN...",
    "DiscoverLeader": "IS ATTEMPTING TO DISCOVER EXISTING LEADER...",
    "ResigningLeader": "IS RESIGNING LEADER...",
    "ReadOnlyLeaderless": "IS READ ONLY REPLICA WITH UNKNOWN LEADER...",
    "ShuttingDown": "IS SHUTTING DOWN...",
}
_FOLLOWING = {
    "PreReplica": "PRE-REPLICA STATE, WAITING FOR CHASER TO CATCH UP... LEADER IS",
    "CatchingUp": "IS CATCHING UP... LEADER IS",
    "Clone": "IS CLONE... LEADER IS",
    "Follower": "IS FOLLOWER... LEADER IS",
    "PreReadOnlyReplica": "PRE-READ ONLY REPLICA STATE, WAITING FOR CHASER TO CATCH UP... LEADER IS",
    "ReadOnlyReplica": "IS READ ONLY REPLICA... LEADER IS",
}
OLD_ENTRY = "LAB_OLD_ENTRY"


def newest_names(options: Effective) -> dict[str, t.Any]:
    """Every value by the newest name of its option: HttpPort of 22.10 is NodePort."""
    values = options.by_name
    renamed = {setting.option.renamed: values[name] for name, setting in options.items() if setting.option.renamed}
    return {**renamed, **values}


class ModernNode(Node):
    """``log`` takes a level and a source, too."""

    raft: ModernRaft
    membership: gossip.ModernMembership

    def __init__(
        self,
        options: Effective,
        nameservers: t.Sequence[str],
        log: Log,
        identity: tls.Identity | None,
        reread: t.Callable[[], dict[str, t.Any]],
    ) -> None:
        """``identity``: None for an insecure node. ``reread``: the options as the files have them now."""
        self.series, self.traits = series(VERSION), server_traits.traits(VERSION)
        self.log = log
        self.named = newest_names(options)
        self.authentication = "insecure" if identity is None else str(self.named["AuthenticationType"]).lower()
        self._reread = reread
        self.identity = identity
        self._misnamed: set[str] = set()
        self._resigning = False
        self._resigns_in_vain = os.environ.get(RETURNING)
        self._gossips: dict[Endpoint, Peer] = {}
        self._elected = ""
        self._yields_to: Member | None = None  # the leader of a cluster that this single node has heard of
        self._led_at = float("-inf")
        self._began = asyncio.get_running_loop().time()
        self._exchanged: Member | None = None
        super().__init__(options, nameservers, log)
        self.users = Users(self)
        self.is_ready = False  # for /health/live
        self.is_deaf = asyncio.Event()  # to clients
        self.copying_s = float(os.environ.get(COPYING, "0"))
        self.raft.copies_slowly = self.copying_s > 0
        self.truncation = truncation.checkpoint(Path(options.value("Db")))

    def _make_ballot_box(self, last_term: int) -> BallotBox:
        if not server_traits.has(VERSION, "20.10.0"):
            return super()._make_ballot_box(last_term)
        return ProposalBox(self.disk.path, last_term, is_replica=self.named["ReadOnlyReplica"])

    def _make_raft(self, **parts: t.Any) -> ModernRaft:
        allows = self.named.get("UnsafeAllowSurplusNodes", False)
        is_behind = isinstance(parts["box"], ProposalBox) and parts["box"].was_behind
        raft = ModernRaft(
            **parts, is_replica=self.named["ReadOnlyReplica"], allows_surplus=allows, accepts_low_epoch=is_behind
        )
        raft.uses_proto3 = server_traits.traits(VERSION).replicates_with_proto3
        raft.find_chunk = lambda: self.disk.end // self.disk.chunk_size
        return raft

    def _make_membership(self, own: Member) -> Membership:
        return gossip.ModernMembership(own, rng=self._rng, now=membership.utc_now)

    def start(self) -> None:
        self.gossip_works.set()
        super().start()
        if self.identity is None:
            self._loop.call_later(READY_S, self._get_ready)

    def _get_ready(self) -> None:
        self.is_ready = not self._stopping

    async def stop(self) -> None:
        for peer in self._gossips.values():
            peer.close()
        self.truncation.close()
        await super().stop()

    # -- what it is --------------------------------------------------------------------------------------------------

    @property
    def title(self) -> str:
        """The node as its log calls it."""
        return f"========== [{self.log.quoted(str(self.membership.own.external_http))}]"

    @property
    def state(self) -> str:
        raft = self.raft
        if self._stopping:
            return "ShuttingDown"
        if self._yields_to:
            return "PreReplica"
        if raft.role is Role.LEADER:
            return "ResigningLeader" if self._resigning else "Leader" if raft.is_established else "PreLeader"
        if raft.is_replica:
            return self._state_of_replica()
        if not raft.leader:
            is_new = not raft.last_leader and self.is_cluster
            is_discovering = is_new and self._loop.time() < self._began + raft.timing.settle
            return "DiscoverLeader" if is_discovering else "PreReplica" if raft.last_leader else "Unknown"
        if not raft.matched:
            return "PreReplica"
        if not raft.caught_up:
            return "CatchingUp"
        return "Follower" if raft.me in raft.voters else "Clone"

    def _state_of_replica(self) -> str:
        waited = self._measure_wait_for_leader()
        if waited >= 1:
            return "ReadOnlyLeaderless"
        return "ReadOnlyReplica" if self.raft.caught_up and waited < UNCHANGED_SHARE else "PreReadOnlyReplica"

    def _measure_wait_for_leader(self) -> float:
        """Return how much of its wait for a lost leader a replica has behind it; 1 is all."""
        if self.raft.leader:
            return 0.0
        return (self._loop.time() - self._led_at) / float(os.environ.get(LEADERLESS, LEADERLESS_S))

    def own_info(self) -> ClusterInfo:
        info = super().own_info()
        if not self.raft.is_replica or self.raft.leader or self._measure_wait_for_leader() >= 1:
            return info
        lost = self.master
        return replace(info, members=tuple(replace(m, is_alive=True) if m == lost else m for m in info.members))

    def exchange_info(self) -> ClusterInfo:
        """The gossip for another node. Only such an exchange refreshes the own entry of a real node."""
        info = self.own_info()
        self._exchanged = info.own
        return info

    def show_info(self) -> ClusterInfo:
        """The gossip for a client."""
        info, old = self.own_info(), self._exchanged
        if not (old and os.environ.get(OLD_ENTRY)):
            return info
        return replace(info, members=tuple(old if member.key == old.key else member for member in info.members))

    @property
    def leads(self) -> bool:
        return super().leads and not self._resigning and not self._yields_to

    @property
    def master(self) -> Member | None:
        return self._yields_to or super().master

    def _addresses(self) -> dict[str, t.Any]:
        named = self.named
        http = Endpoint(
            named["NodeHostAdvertiseAs"] or self._seen_as(named["NodeIp"]),
            named["NodePortAdvertiseAs"] or named["NodePort"],
        )
        host = named["ReplicationHostAdvertiseAs"] or self._seen_as(named["ReplicationIp"])
        port = named["ReplicationTcpPortAdvertiseAs"] or named["ReplicationPort"]
        is_secure = not named["Insecure"]
        return {
            "internal_tcp": Endpoint(host, 0 if is_secure else port),
            "internal_secure_tcp_port": port if is_secure else 0,
            "external_tcp": Endpoint(http.host, named["NodeTcpPort"] if self.series.gossip_shows_tcp_port else 0),
            "external_secure_tcp_port": 0,
            "internal_http": http,
            "external_http": Endpoint(
                named.get("AdvertiseHostToClientAs") or http.host,
                named.get("AdvertiseNodePortToClientAs") or http.port,
            ),
            "is_read_only_replica": named["ReadOnlyReplica"],
            "es_version": f"{VERSION}.0" if self.series.four_numbers else VERSION,
        }

    def _seen_as(self, ip: str) -> str:
        """0.0.0.0 is for the others the first address of the machine, and on a single node 127.0.0.1."""
        if ip != "0.0.0.0":
            return ip
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            try:
                sock.connect(("192.0.2.1", 9))  # sends nothing
            except OSError:
                return "127.0.0.1"
            return sock.getsockname()[0] if self.is_cluster else "127.0.0.1"

    def _note_state(self) -> None:
        state = self.state
        if state == self._last_state:
            return
        self._last_state = state
        text = _SAID.get(state) or f"{_FOLLOWING[state]} [{self.log.quoted(self.raft.leader or self.raft.last_leader)}]"
        self.log(f"{self.title} {text}", source="ClusterVNodeController")
        if state in JOINED:
            self._loop.call_later(READY_S, self._get_ready)
        if state == "Leader" and self.identity and not self.users.all():
            self._spawn(self._create_users())

    async def _create_users(self) -> None:
        """At the first start with TLS; the passwords are those of the leader's environment then."""
        named = self.named
        passwords = [named.get(f"Default{name}Password", FIRST_PASSWORD) for name in ("Admin", "Ops")]
        for user in first_users(*passwords, product=self.series.users_of):
            with contextlib.suppress(NotReady, WriteTimeout):
                await self.users.save(user)
                self.log(f"'{user.login}' user added to $users.", source="UserManagementService")

    # -- ends --------------------------------------------------------------------------------------------------------

    def shut_down(self) -> None:
        """In order, because a client or the node itself asks for it."""
        self._leave(SHUT_DOWN)

    def end_without_licence(self, problem: str) -> None:
        """In order too, so the exit code is that of a good end."""
        self.log(f"Shutting down due to licensing error: {problem}", WARNING, source="ClusterVNode")
        self.log(problem, FATAL, source="LicenseService")
        self._leave(SHUT_DOWN)

    def stopped(self) -> None:
        """In order too, after SIGTERM, SIGINT or SIGQUIT, of which the log does not speak.

        Until a leader with clients has ended, the others go on following it.
        """
        seconds = float(os.environ.get(WITH_CLIENTS, "0"))
        if not seconds or not self.leads:
            self._leave("")
        elif not self.is_deaf.is_set():
            self.is_deaf.set()
            self._loop.call_later(seconds, self._leave, "")

    def _leave(self, reason: str) -> None:
        if self._stopping:
            return
        self._stopping, self.is_ready = True, False
        self._note_state()
        self._loop.call_later(float(os.environ.get(STOPPING, STOPPING_S)), self._end, 0, reason)

    def _drive(self, event: t.Callable[[], t.Any]) -> t.Any:
        if self._stopping:
            return None
        if self.raft.leader:
            self._led_at = self._loop.time()
        try:
            result = super()._drive(event)
        except TruncationNeeded as needed:
            self._truncate_later(needed)
            return None
        if self.raft.leader != self._elected:
            self._elected = self.raft.leader
            if self._elected and self.raft.has_elected:
                self.membership.elections_done(Endpoint.parse(self._elected, names=True))
        if self.raft.is_surplus:
            leader = self.log.quoted(self.raft.leader)
            why = "THIS MEANS THAT THERE IS A SURPLUS OF NODES IN THE CLUSTER, SHUTTING DOWN."
            self.log(f"{self.title} DROP SUBSCRIPTION REQUEST RECEIVED FROM [{leader}]. {why}")
            self._leave(SHUT_DOWN)
        return result

    def _truncate_later(self, needed: TruncationNeeded) -> None:
        """The others have another log: end, and cut the own one at the next start."""
        position = self.disk.end_of(needed.index)
        self.log(f"ONLINE TRUNCATION IS NEEDED. NOT IMPLEMENTED. OFFLINE TRUNCATION WILL BE PERFORMED. {needed}")
        self.log("Offline truncation will happen, shutting down ReplicationTrackingService")
        self.log(f"Setting the truncate checkpoint to: {position} ({position:#x})")
        self.truncation.write(position, sync=True)
        self._leave(SHUT_DOWN)

    # -- certificates ------------------------------------------------------------------------------------------------

    @property
    def scheme(self) -> str:
        return "https" if self.identity else "http"

    @property
    def served(self) -> t.Callable[[], ssl.SSLContext] | None:
        """What a new connection gets; None for plain HTTP."""
        return (lambda: t.cast("tls.Identity", self.identity).served) if self.identity else None

    def is_node(self, shown: bytes, named: str = "", *, keeps_denial: bool = True) -> bool:
        """Whether who shows this certificate is a node of the cluster, if ``named``, the one at this host.

        Insecure, anybody may be one. A connection keeps its first verdict across reloads.
        """
        if self.identity is None or not shown:
            return self.identity is None
        parsed = _parse_certificate(shown)
        known_as = next((name for name in self._names_of(named) if tls.carries(parsed, name)), named)
        reserved = _RESERVED.get(self.identity.reserved)
        is_accepted = self._accepts(parsed, reserved, known_as)
        if is_accepted or keeps_denial:
            _RESERVED.set(reserved)
        return is_accepted

    def _accepts(self, shown: certificate.Certificate, reserved: str, named: str = "") -> bool:
        why = tls.denial(shown, reserved, self.traits, named)
        if not why and self.traits.key_usages:  # a reload does not change this option
            why = tls.check_usages(shown, needs_client=not self.named.get("DisableClientAuthEkuValidation"))
        if why:
            self.log(f"Connection from node was denied because {why}", WARNING, source="ClusterVNode")
        return not why

    def reload(self, why: str) -> None:
        """Read certificates again. Where that fails, the old ones stay."""
        self.log(f"Reloading the node's configuration since {why}", source="ClusterVNode")
        with contextlib.suppress(EventStoreError):
            self.log.set_level(self._reread().get("LogLevel"))
        if self.identity is None:
            self.log("Skipping reload of certificates since TLS is disabled.", source="ClusterVNode")
        else:
            try:
                self.identity = tls.load(self._reread(), self.log, self.traits, self.identity)
            except (tls.Refused, EventStoreError) as refused:
                if isinstance(refused, tls.Refused) and refused.line:
                    self.log(refused.line, ERROR, source="OptionsCertificateProvider")
                text = "An error has occurred while reloading the configuration"
                self.log(text, ERROR, source="ClusterVNode", exception=str(refused))
                return
        self.log("The node's configuration was successfully reloaded", source="ClusterVNode")

    # -- the leader's hand-over --------------------------------------------------------------------------------------

    def resign(self) -> None:
        """Leave the lead to another node; on other nodes, and without a majority, nothing happens."""
        self.log("Request to resign node.", source="ElectionsService")
        if self.leads:
            self._resigning = True
            self._note_state()
            self._loop.call_later(RESIGNING_S, self._resign)

    def _resign(self) -> None:
        self._resigning = False
        self._drive(lambda: self.raft.resign(self._loop.time(), self._successor()))

    def _successor(self) -> str:
        """The node with the whole log, by priority. Up to 23.10 the old leader is one of the candidates."""
        listed = {str(member.key): member.node_priority for member in self.membership.members.values()}
        whole = [name for name in self.raft.voters if name != self.raft.me]
        complete = [name for name in whole if self.raft.progress[name].match == self.disk.last_index]
        best = max(complete or whole, key=lambda name: (listed.get(name, 0), name), default=self.raft.me)
        return self.raft.me if self.priority >= listed.get(best, 0) and self._returns() else best

    def _returns(self) -> bool:
        if self._resigns_in_vain is None:
            return self.series.old_leader_returns and self._rng.random() < RETURNS
        left = int(self._resigns_in_vain)
        self._resigns_in_vain = str(max(0, left - 1))
        return left > 0

    # -- the others --------------------------------------------------------------------------------------------------

    def _tell(self, lines: list[str]) -> None:
        for line in lines:
            self.log(line, DEBUG, source="GossipServiceBase")
        nodes = [each for each in self.membership.members.values() if not each.is_unresolved_seed]
        others = [each for each in nodes if each.key != self.membership.own.key]
        if not self.is_cluster:  # no node can follow it, but it gives way to another leader until its restart
            leaders = (each for each in others if each.is_alive and each.state == "Leader")
            self._yields_to = next(leaders, self._yields_to)
            self._note_state()
            return
        names = [str(each.key) for each in others]
        self.raft.replicas = frozenset(str(each.key) for each in nodes if each.is_read_only_replica)
        self._drive(lambda: self.raft.discovered(self._loop.time(), names))

    async def _dial(self, name: str) -> Connection:
        """Open a connection for replication, which lasts."""
        member = self.membership.members.get(Endpoint.parse(name, names=True))
        if member is None or member.is_unresolved_seed:  # of a seed only the HTTP port is known
            raise ConnectionRefusedError(f"where {name} replicates is not known")
        port = member.internal_tcp.port or member.internal_secure_tcp_port
        context = self.identity.replicating if self.identity else None
        opened = await self._connect(Endpoint(member.internal_tcp.host, port), self.named["ReplicationIp"], context)
        if self.identity:
            shown = certificate.parse(opened[1].get_extra_info("ssl_object").getpeercert(True))
            # A real follower dials its leader, which judges it then.
            if name != self.raft.leader and not self._accepts(shown, self.identity.reserved):
                opened[1].close()
                raise ConnectionRefusedError(f"{name} has not the certificate of a node")
            is_right = any(tls.carries(shown, known_as) for known_as in self._names_of(member.internal_http.host))
            (self._misnamed.discard if is_right else self._misnamed.add)(name)
        return opened

    async def _watch(self, name: str) -> None:
        """A certificate that is no longer trusted does not end replication, whose connection lasts."""
        try:
            await self._peer(name).connect()
        except OSError as error:
            if name != self.raft.leader or not isinstance(error, ssl.SSLError):
                self._lost(name, str(error))

    async def _ask(self, name: str, to_send: Request) -> None:
        """Nodes call each other for votes by name, so one whose certificate has another name does not vote."""
        if isinstance(to_send, Vote) and name in self._misnamed:
            return
        await super()._ask(name, to_send)

    def _names_of(self, host: str) -> list[str]:
        """The names of which the certificate of a node at this host must carry one (read in EndpointExtensions.cs)."""
        takes_cluster_dns = self.traits.cluster_dns_in_certificates and self.named["DiscoverViaDns"] and is_ip(host)
        return [host, self.named["ClusterDns"]] if takes_cluster_dns else [host]

    async def _connect(self, endpoint: Endpoint, own_ip: str, context: ssl.SSLContext | None) -> Connection:
        host = await self._address(endpoint.host)
        connect = functools.partial(asyncio.open_connection, host, endpoint.port, local_addr=(own_ip, 0), ssl=context)
        *names, last = self._names_of(endpoint.host)
        for name in names if context else ():
            with contextlib.suppress(ssl.SSLCertVerificationError):
                return await connect(server_hostname=name)
        return await connect(server_hostname=last if context else None)

    async def _address(self, host: str) -> str:
        if not self._nameservers:
            return host
        found = await self._loop.run_in_executor(None, lambda: discovery.resolve(host, nameservers=self._nameservers))
        return found[0]

    def _gossip_peer(self, target: Endpoint) -> Peer:
        if target not in self._gossips:
            life = float(os.environ.get(LIFE, CONNECTION_LIFE_S))
            self._gossips[target] = Peer(target, lambda: self._call(target), life_s=life)
        return self._gossips[target]

    async def _call(self, target: Endpoint) -> Connection:
        context = self.identity.asking if self.identity else None
        return await self._connect(target, self.named["NodeIp"], context)

    async def ask_master(self, method: str, path: str, body: bytes, headers: t.Mapping[str, str]) -> Answer:
        if self.master is None:
            raise GossipError("no leader is known")
        context = self.identity.asking if self.identity else None
        how = {"timeout_s": FORWARD_TIMEOUT_S, "server_name": ",".join(self._names_of(self.master.key.host))}
        return await request(method, self.master.key, path, body=body, headers=headers, tls=context, **how)

    async def _send_gossip(self) -> None:
        target = self.membership.target()
        if target is None:
            return
        info = super().own_info()
        self._exchanged = info.own
        body = json.dumps(gossip.render_between_nodes(info)).encode()
        try:
            answer = await self._gossip_peer(target).post("/lab/gossip", body, self.named["GossipTimeoutMs"] / 1000)
            self.receive_gossip(members.parse(answer, where=f"gossip of {target}"))
        except (OSError, GossipError) as error:
            if str(target) != self.raft.leader:  # of the leader the replication connection decides
                why = tls.problem(error)
                self.log(f"Looks like node [{target}] is DEAD (Gossip send failed): {why}", source="GossipServiceBase")
                self._mark_dead(str(target), f"gossip failed: {error}")

    async def _find_seeds(self) -> list[Endpoint]:
        if not self.named["DiscoverViaDns"]:
            return list(self.named["GossipSeed"])
        name = self.named["ClusterDns"]
        while True:
            try:
                found = await self._loop.run_in_executor(
                    None, lambda: discovery.resolve(name, nameservers=self._nameservers)
                )
                port = self.named.get("ClusterGossipPort", self.named["NodePort"])
                return [Endpoint(ip, port) for ip in found]
            except GossipError as error:
                self.log(f"Error while retrieving cluster members through DNS: {error}", ERROR)
            await asyncio.sleep(DNS_RETRY_S)
