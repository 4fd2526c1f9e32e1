# SPDX-License-Identifier: GPL-3.0-or-later
"""A node of the cluster: gossip, Raft over HTTP, and what both add up to. What HTTP clients see is in ``web``."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import json
import os
import random
import typing as t
import uuid
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import discovery, members, membership
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import EMPTY_ID, Member
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.client import Answer, request
from ansible_collections.eventstore.cluster.plugins.module_utils.config.addresses import find_advertised_address
from lab.node import index as index_files
from lab.node.failures import Terminating
from lab.node.log import FileBallotBox, FileLog
from lab.node.membership import Membership
from lab.node.modern import truncation
from lab.node.peers import Connection, Peer
from lab.node.raft import BallotBox, Kind, Raft, Request, Role, Timing, TruncationNeeded, Unsafe
from lab.node.streams import Streams, to_payload

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import ClusterInfo
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import Effective

DNS_RETRY_S = 1.0
# A node that has just started looks around quickly, then once per GossipIntervalMs.
STARTUP_ROUNDS, STARTUP_INTERVAL_S = 20, 0.1
# Measured: a write without a quorum is answered after 2.6 to 3.0 s, with PrepareTimeoutMs and CommitTimeoutMs 2000.
WRITE_TIMEOUT_SLACK_S = 0.6
FORWARD_TIMEOUT_S = 20.0
ELECTION = "LAB_ELECTION_S"
# Seconds until the check of the chunks finds a wrong checksum. A real node with 2 GiB took 7 to 36.
VERIFYING = "LAB_VERIFYING_S"
DISK_HANGS = "lab-disk-hangs"
UNWRITTEN_BYTES = 116  # a real writer is one record ahead of its chaser while the disk hangs
# Seconds between two events of statistics. Up to 5.0, a real node appends one of 16 to 18 kB every 30 s (measured).
STATISTICS, STATISTICS_BYTES = "LAB_STATISTICS_S", 17_000


class NotReady(Exception):
    """No master here; where to go is in ``Node.state`` and ``Node.master``."""


class WriteTimeout(Exception):
    """No quorum had it in time. It may still be committed later, so it must be repeated with the same eventId."""


class Node:
    """``exit`` is resolved with (exit code, reason) when the process is to end."""

    def __init__(self, options: Effective, nameservers: t.Sequence[str], log: t.Callable[[str], None]) -> None:
        self.options = options
        self._values = options.by_name
        self.is_cluster = options.value("ClusterSize") > 1
        self.priority: int = options.value("NodePriority")
        self._nameservers = nameservers
        self._log = log
        self._rng = random.Random()  # noqa: S311  (elections and gossip, no secrets)
        self._loop = asyncio.get_running_loop()
        self.exit: asyncio.Future[tuple[int, str]] = self._loop.create_future()
        self.gossip_works = asyncio.Event()
        self._stopping = False

        directory = Path(options.value("Db"))
        self.disk = FileLog(directory)
        self._disk_fault = directory / DISK_HANGS
        self._epoch: tuple[int, dict[str, t.Any]] = (0, {"epochId": EMPTY_ID})
        self._instance_id = str(uuid.uuid4())
        own = self._own_member(None)
        self.raft = self._make_raft(
            me=str(own.key),
            cluster_size=options.value("ClusterSize"),
            log=self.disk,
            box=self._make_ballot_box(self.disk.term_at(self.disk.last_index)),
            rng=self._rng,
            new_id=lambda: str(uuid.uuid4()),
            now=self._loop.time(),
            commit=self.disk.index_at(self.disk.chaser.position),
            timing=Timing(election=float(os.environ.get(ELECTION, 0))),
        )
        self.index_directory = index_files.find_directory(options.value("Db"), options.value("Index"))
        index_files.clean(self.index_directory)
        # Only for a replica, as in a drill: other tests give their nodes tables without real entries.
        is_replica = "ReadOnlyReplica" in options and options.value("ReadOnlyReplica")
        self._stored_index = index_files.load(self.index_directory) if is_replica else index_files.Stored()
        self.streams = Streams(lambda index: self.disk.read(index, 0)[0].payload)
        self._applied = 0
        self._writes: list[tuple[bytes, asyncio.Future[int]]] = []
        self._promised: dict[int, tuple[int, asyncio.Future[int]]] = {}
        self.membership = self._make_membership(own)
        self._peers: dict[str, Peer] = {}
        self._timer: asyncio.TimerHandle | None = None
        self._tasks: set[asyncio.Task[None]] = set()
        self._last_state = ""
        self._reported: set[str] = set()
        if self.disk.cut_bytes:
            log(f"{self.disk.path}: cut off {self.disk.cut_bytes} bytes of a write that was interrupted")

    def _make_ballot_box(self, last_term: int) -> BallotBox:
        return FileBallotBox(self.disk.path, last_term)

    def _make_raft(self, **parts: t.Any) -> Raft:
        return Raft(**parts)

    def _make_membership(self, own: Member) -> Membership:
        return Membership(own, rng=self._rng, now=membership.utc_now)

    # -- life --------------------------------------------------------------------------------------------------------

    def start(self) -> None:
        if self.is_cluster:
            self._spawn(self._gossip())
        if not self.options.value("SkipDbVerify"):
            self._spawn(self._verify_chunks(self.disk.end // self.disk.chunk_size))
        if STATISTICS in os.environ and ("WriteStatsToDb" not in self.options or self.options.value("WriteStatsToDb")):
            self._spawn(self._write_statistics(float(os.environ[STATISTICS])))
        self._drive(lambda: None)

    async def _write_statistics(self, period_s: float) -> None:
        while True:
            await asyncio.sleep(period_s)
            event = {
                "eventId": str(uuid.uuid4()),
                "eventType": "$statsCollected",
                "data": {"x": "0" * STATISTICS_BYTES},
            }
            payload = to_payload(f"$stats-{self.raft.me}", json.dumps([event]).encode(), self.disk.chunk_size)
            with contextlib.suppress(NotReady, WriteTimeout):
                await self.append(payload)

    async def _verify_chunks(self, complete: int) -> None:
        """Verify the chunks that were complete at the start, newest first, while the node already serves."""
        await asyncio.sleep(float(os.environ.get(VERIFYING, "2")))
        try:
            for number in reversed(range(complete)):
                self.disk.verify_chunk(number)
                await asyncio.sleep(0)
        except Terminating as error:
            self._end(1, str(error))

    async def stop(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        if self._timer is not None:
            self._timer.cancel()
        for peer in self._peers.values():
            peer.close()
        self.disk.close()

    def shut_down(self) -> None:
        self._log("Shutdown and exit from process was requested.")
        self._stopping = True
        self._note_state()
        self._loop.call_later(0.2, self._end, 0, "Shutdown and exit from process was requested.")

    def _end(self, code: int, reason: str) -> None:
        if not self.exit.done():
            self.exit.set_result((code, reason))

    def _spawn(self, work: t.Coroutine[t.Any, t.Any, None]) -> None:
        task = self._loop.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._finished)

    def _finished(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        error = None if task.cancelled() else task.exception()
        if error is not None:
            self._end(1, f"{type(error).__name__}: {error}")

    @property
    def scheme(self) -> str:
        return "http"

    # -- what the node is --------------------------------------------------------------------------------------------

    @property
    def state(self) -> str:
        """The state as the gossip names it."""
        raft = self.raft
        if self._stopping:
            return "ShuttingDown"
        if raft.role is Role.LEADER:
            return "Master" if raft.is_established else "PreMaster"
        if not raft.leader:
            # Measured: a slave that lost its master waits as PreReplica, a master that lost its slaves is Unknown.
            return "PreReplica" if raft.last_leader else "Unknown"
        if not raft.matched:
            return "PreReplica"
        if not raft.caught_up:
            return "CatchingUp"
        return "Slave" if raft.me in raft.voters else "Clone"

    @property
    def leads(self) -> bool:
        """It takes writes."""
        return self.raft.is_established and not self._stopping

    @property
    def has_users(self) -> bool:
        """Users are created by the first master, so a cluster that never formed has none."""
        return self.raft.commit > 0

    @property
    def master(self) -> Member | None:
        """The master as far as known, also when it does not answer any more."""
        name = self.raft.leader or self.raft.last_leader
        return self.membership.members.get(_endpoint(name)) if name else None

    def own_info(self) -> ClusterInfo:
        self.membership.set_own(self._own_member(self.raft))
        return self.membership.info()

    def _own_member(self, raft: Raft | None) -> Member:
        commit = raft.commit if raft else 0
        epoch = self.disk.last_epoch()
        if epoch and epoch != self._epoch[0]:
            self._epoch = (epoch, json.loads(self.disk.read(epoch, 0)[0].payload))

        return Member(
            instance_id=self._instance_id,
            time_stamp=membership.utc_now(),
            state=self.state if raft else "Initializing",
            is_alive=True,
            **self._addresses(),
            last_commit_position=self.disk.start_of(commit) if commit else -1,
            writer_checkpoint=self.disk.end + (UNWRITTEN_BYTES if raft and raft.has_unwritten else 0),
            chaser_checkpoint=self.disk.end,  # a real chaser reads all that is on the disk, committed or not
            epoch_position=self.disk.start_of(epoch) if epoch else -1,
            epoch_number=self.disk.term_at(epoch) if epoch else -1,
            epoch_id=self._epoch[1]["epochId"],
            node_priority=self.priority,
        )

    def _addresses(self) -> dict[str, t.Any]:
        """The fields of a Member that never change."""
        return {
            "internal_tcp": find_advertised_address(self._values, "IntTcpPort"),
            "internal_secure_tcp_port": self._values["IntSecureTcpPort"],
            "external_tcp": find_advertised_address(self._values, "ExtTcpPort"),
            "external_secure_tcp_port": self._values["ExtSecureTcpPort"],
            "internal_http": find_advertised_address(self._values, "IntHttpPort"),
            "external_http": find_advertised_address(self._values, "ExtHttpPort"),
        }

    # -- writes ------------------------------------------------------------------------------------------------------

    async def write(self, payload: bytes) -> int:
        """The number of the first event, once a quorum has it on disk."""
        if not self.leads:
            raise NotReady
        written: asyncio.Future[int] = self._loop.create_future()
        if not self._writes:
            self._loop.call_soon(self._flush)
        self._writes.append((payload, written))
        timeout = max(self.options.value("PrepareTimeoutMs"), self.options.value("CommitTimeoutMs")) / 1000
        try:
            return await asyncio.wait_for(written, timeout + WRITE_TIMEOUT_SLACK_S)
        except asyncio.TimeoutError:
            raise WriteTimeout from None

    async def append(self, payload: bytes) -> None:
        """Write here or, as a slave, through the master."""
        try:
            await self.write(payload)
        except NotReady:
            name = self.raft.leader
            if not name or name == self.raft.me:
                raise
            try:
                answer = await self._peer(name).post("/lab/append", payload)
            except OSError:
                raise WriteTimeout from None
            if answer == b"null":
                raise NotReady from None

    def _flush(self) -> None:
        """All writes that came at once get on the disk at once."""
        writes, self._writes = self._writes, []

        def propose() -> None:
            if self.raft.role is not Role.LEADER:
                for _payload, written in writes:
                    if not written.done():
                        written.set_exception(NotReady())
                return
            if self.raft.disk_hangs:
                self.raft.has_unwritten = True
                return
            last = self.raft.propose(self._loop.time(), [payload for payload, _written in writes])
            for index, (_payload, written) in enumerate(writes, last - len(writes) + 1):
                self._promised[index] = (self.raft.term, written)

        self._drive(propose)

    def _apply(self) -> None:
        """Take what was committed since, and tell all that wait for it."""
        while self._applied < self.raft.commit:
            self._applied += 1
            index = self._applied
            first = -1
            if self.disk.kind_at(index) is Kind.EVENTS and not self._stored_index.hides(self.disk.start_of(index)):
                first = self.streams.apply(index, self.disk.read(index, 0)[0].payload)
            term, written = self._promised.pop(index, (0, None))
            if written is not None and not written.done():
                if term == self.disk.term_at(index):
                    written.set_result(first)
                else:
                    written.set_exception(WriteTimeout())
        position = self.disk.end_of(self.raft.commit)
        if position != self.disk.chaser.position:
            self.disk.chaser.write(position)

    async def ask_master(self, method: str, path: str, body: bytes, headers: t.Mapping[str, str]) -> Answer:
        """A client's request, sent on; GossipError if the master does not answer."""
        master = self.master
        if master is None:
            raise GossipError("no master is known")
        return await request(method, master.key, path, body=body, headers=headers, timeout_s=FORWARD_TIMEOUT_S)

    # -- Raft --------------------------------------------------------------------------------------------------------

    def handle(self, received: Request) -> t.Any:
        """Answer a peer's request; the fields of an Answer, or None for a stranger."""
        answer = self._drive(lambda: self.raft.handle(self._loop.time(), received))
        if self.raft.leader == received.sender:
            self._spawn(self._watch(received.sender))
        return vars(answer) if answer else None

    def _drive(self, event: t.Callable[[], t.Any]) -> t.Any:
        """Let something happen to Raft, and carry out what follows. A disk that fails ends the process."""
        self.raft.disk_hangs = self._disk_fault.exists()
        self.raft.has_unwritten &= self.raft.disk_hangs
        try:
            result = event()
            self._apply()
        except TruncationNeeded as needed:
            self._end_to_truncate(needed)
            raise ConnectionAbortedError(str(needed)) from needed
        except (Unsafe, EventStoreError, OSError) as error:
            self._end(1, str(error))
            raise ConnectionAbortedError(str(error)) from error
        outbox, self.raft.outbox = self.raft.outbox, []
        for name, to_send in outbox:
            self._spawn(self._ask(name, to_send))
        self._note_state()
        if self._timer is not None:
            self._timer.cancel()
        self._timer = self._loop.call_at(max(self.raft.deadline(), self._loop.time() + 0.001), self._tick)
        return result

    def _end_to_truncate(self, needed: TruncationNeeded) -> None:
        """The master has another log, so this node ends, and cuts its own at the next start."""
        position = self.disk.end_of(needed.index)
        writer = self.disk.end
        self._log(
            f"Master [{self.raft.leader}] subscribed us at {position}, which is less than our writer checkpoint "
            f"{writer}. TRUNCATION IS NEEDED."
        )
        self._log(f"OFFLINE TRUNCATION IS NEEDED (SubscribedAt {position}). SHUTTING DOWN NODE.")
        wanted = truncation.checkpoint(self.disk.path)
        wanted.write(position, sync=True)
        wanted.close()
        self._end(0, "Shutdown and exit from process was requested.")

    def _tick(self) -> None:
        followed = self.raft.leader
        self._drive(lambda: self.raft.tick(self._loop.time()))
        if followed and followed != self.raft.me and not self.raft.leader:
            self._mark_dead(followed, f"no heartbeat for {self.raft.timing.silence:g} s")
        for name, progress in self.raft.progress.items():
            if self._loop.time() - progress.answered_at > self.raft.timing.silence:
                self._mark_dead(name, f"no answer for {self.raft.timing.silence:g} s")

    async def _ask(self, name: str, to_send: Request) -> None:
        answer = await self._peer(name).ask(to_send)
        self._drive(lambda: self.raft.answered(self._loop.time(), name, to_send, answer))

    def _peer(self, name: str) -> Peer:
        if name not in self._peers:
            self._peers[name] = Peer(_endpoint(name), lambda: self._dial(name), lambda: self._spawn(self._broken(name)))
        return self._peers[name]

    async def _dial(self, name: str) -> Connection:
        local = (self.options.value("IntIp"), 0)
        return await asyncio.open_connection(*_endpoint(name), local_addr=local)

    async def _watch(self, name: str) -> None:
        """Keep a connection to the master, to see at once when its process ends."""
        try:
            await self._peer(name).connect()
        except OSError as error:
            self._lost(name, str(error))

    async def _broken(self, name: str) -> None:
        """A connection ended: idle ones are closed by the server, so only a refused new one means that it is dead."""
        if name == self.raft.leader or self.raft.role is Role.LEADER:
            await self._watch(name)

    def _lost(self, name: str, why: str) -> None:
        self._drive(lambda: self.raft.lost(self._loop.time(), name))
        self._mark_dead(name, why)

    def _note_state(self) -> None:
        state = self.state
        if state != self._last_state:
            self._last_state = state
            leader = f", master {self.raft.leader}" if self.raft.leader else ""
            self._log(f"{self.raft.me} is {state} in term {self.raft.term}{leader}")
        for stranger in self.raft.strangers - self._reported:
            self._reported.add(stranger)
            self._log(
                f"{stranger} belongs to another cluster: its log and this one were begun apart. "
                "Empty the Db directory of the one that is not wanted"
            )

    # -- gossip ------------------------------------------------------------------------------------------------------

    def receive_gossip(self, info: ClusterInfo) -> None:
        """Merge what another member sent; GossipError if it cannot be passed on."""
        master = _endpoint(self.raft.leader) if self.raft.leader else None
        self._tell(self.membership.receive(info, master=master))

    def _mark_dead(self, name: str, why: str) -> None:
        self._tell(self.membership.send_failed(_endpoint(name), why))

    def _tell(self, lines: list[str]) -> None:
        for line in lines:
            self._log(line)
        own = self.membership.own.key
        nodes = [str(m.key) for m in self.membership.members.values() if not m.is_manager and m.key != own]
        self._drive(lambda: self.raft.discovered(self._loop.time(), nodes))

    async def _gossip(self) -> None:
        seeds = await self._find_seeds()
        self._tell(self.membership.add_seeds(seeds))
        self.gossip_works.set()
        rounds = 0
        while True:
            self._spawn(self._send_gossip())
            rounds += 1
            quick = rounds <= STARTUP_ROUNDS
            await asyncio.sleep(STARTUP_INTERVAL_S if quick else self.options.value("GossipIntervalMs") / 1000)

    async def _find_seeds(self) -> list[Endpoint]:
        value = self.options.value
        if not value("DiscoverViaDns"):
            if not value("GossipSeed"):
                self._log("DNS discovery is disabled, but no gossip seed endpoints have been specified.")
            return list(value("GossipSeed"))
        name = value("ClusterDns")
        while True:
            try:
                found = await self._loop.run_in_executor(
                    None, lambda: discovery.resolve(name, nameservers=self._nameservers)
                )
                return [Endpoint(ip, value("ClusterGossipPort")) for ip in found]
            except GossipError as error:
                self._log("Error while retrieving cluster members through DNS.")
                self._log(f"Could not resolve host '{name}': {error}")
            await asyncio.sleep(DNS_RETRY_S)

    async def _send_gossip(self) -> None:
        target = self.membership.target()
        if target is None:
            return
        where = f"http://{target}/gossip"
        try:
            answer = await request(
                "POST",
                target,
                "/gossip",
                body=json.dumps(membership.render(self.own_info())).encode(),
                headers={"Content-Type": "application/json"},
                timeout_s=self.options.value("GossipTimeoutMs") / 1000,
                local_ip=self.options.value("IntIp"),
            )
            if answer.status != 200:
                raise GossipError(f"expected status 200, but came {answer.status}", where=where)
            info = members.parse(answer.body, where=where)
            # The server that answers on a member's port is that member: it knows its own name best.
            self.receive_gossip(dataclasses.replace(info, server=target))
        except GossipError as error:
            if str(target) != self.raft.leader:  # of the master the replication connection decides
                self._mark_dead(str(target), f"gossip failed: {error}")


def _endpoint(name: str) -> Endpoint:
    """The endpoint that a node has as its name in Raft."""
    return Endpoint.parse(name, names=True)
