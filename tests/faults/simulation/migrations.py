# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the steps of playbook migrate between two model clusters, and watches that only one of them can take writes.

The files and the decisions are the product's. The services, the network and the trial node are models.
"""

from __future__ import annotations

import contextlib
import functools
import hashlib
import json
import os
import random
import shutil
import tempfile
import time
import typing as t
from pathlib import Path
from unittest import mock

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import projection_commands
from ansible_collections.eventstore.cluster.plugins.module_utils.common import transport
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    EventStoreError,
    Problem,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host import activity, procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Note, T
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.trial_start import Software
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import (
    comparison,
    copying,
    failure_report,
    hosts,
    later_events,
    receiver,
    record,
    run,
    situation,
    step_notes,
    trial,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.client_settings import (
    ClientSettings,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import (
    NEW,
    OLD,
    Answer,
    Gossip,
    HttpRequest,
    Login,
    SourceChanged,
    Stalled,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.listing import (
    Listing,
    LocalFiles,
    Part,
    try_listing,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.receiver import Receiver
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.situation import Situation, Wish
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.steps import (
    STEPS,
    Kind,
    Progress,
    Refusal,
    describe_failure,
    list_hosts,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.doubles.calls import call_here
from tests.faults.simulation import oracle, reader
from tests.faults.simulation.cluster import Cluster
from tests.faults.simulation.ledger import Ledger
from tests.faults.simulation.machines import Killed, Machines, list_files
from tests.faults.simulation.node import RECENT, Node, Release
from tests.faults.simulation.reader import require

# The model does not mark its metadata as JSON, which the scan of the log reports as a loss.
PREPARE, SWITCH = Wish(), Wish(stop_cluster="old", accepted=["metadata-not-json"])
BACK, ABANDON = Wish(is_back=True), Wish(stop_cluster="new", is_back=True)
PROJECTION = "$by_category"
# The ways in which a host fails. No check can tell beforehand that a node exits.
UNREACHABLE, DISK_FULL, DATA_MISSING, EXITS = FAULTS = ("unreachable", "disk full", "data missing", "exits")
# A host on which every task hangs, and one on which only those hang that write. Their nodes go on as they were.
HANGS, DISK_STALLS = STALLS = ("hangs", "disk stalls")
LIMIT_S = 90  # of a step, with the default eventstore_service_timeout
_ELECTION_S = 120
_WINDOW_BYTES = 64  # as on a real node, far less than a chunk
_READ = "/streams/orders-0/0/forward/1?embed=rich"


class MemoryState:
    """The notes of a run without their files, which would take a third of the time."""

    def __init__(self) -> None:
        self._values: dict[str, str] = {}

    def keep(self, note: Note[T], value: T) -> None:
        self._values[note.name] = transport.encode(value)

    def recall(self, note: Note[T]) -> T | None:
        return t.cast("T | None", transport.decode(self._values.get(note.name, "null")))

    def need(self, note: Note[T]) -> T:
        require(note.name in self._values, f"no step has written the note {note.name}")
        return t.cast("T", self.recall(note))

    def lock_note(self, name: str) -> t.ContextManager[None]:  # noqa: ARG002 -- there is one process
        return contextlib.nullcontext()


class Migration:
    """Two clusters. ``sent``: the bytes that have left the old hosts. ``paused``: by cluster. ``faults``: by host.

    ``answers``: of the old cluster, by path. A trial node gives the same, except for the paths in ``trial_lacks``.
    """

    def __init__(self, root: str, seed: int = 0, size: int = 3) -> None:
        self.size = size
        self.rng, self.machines = random.Random(seed), Machines(root)
        os.mkdir(self.machines.controller)
        self.clusters = {
            OLD: self._make_cluster(OLD, Release("3.4.0", is_recent=False)),
            NEW: self._make_cluster(NEW, RECENT),
        }
        self.old, self.new = self.clusters[OLD], self.clusters[NEW]
        self.nodes = {node.host: node for cluster in self.clusters.values() for node in cluster.nodes}
        self.paused = {OLD: False, NEW: False}
        self.lines: list[str] = []
        self.sent = self.runs = 0
        self.has_switched = self.are_projections_faulted = False
        self.faults: dict[str, str] = {}
        self.identity = holds.Migration(NEW, OLD, NEW, ["10.0.1.1:2113"])  # for the holds
        self.answers = {
            comparison.GROUPS: '[{"eventStreamId": "orders-0", "groupName": "mail"}]',
            _READ: '{"entries": [{"eventId": "1"}]}',
        }
        self.trial_lacks: list[str] = []
        self.meanwhile: dict[str, t.Callable[[], object]] = {}  # done once, before this step or kind of access
        self.measure_old_node: t.Callable[[], activity.Usage | None] = lambda: None
        self.obstacles: dict[str, list[Problem]] = {OLD: [], NEW: []}
        self.link_returns_at = 0.0  # until then the controller reaches no host and no node
        self.stalled: set[str] = set()  # the hosts on which a task of this run has reached its time limit
        self.hung_starts: list[t.Callable[[], object]] = []  # they go on when the hosts are repaired
        self.reboot()

    def _make_cluster(self, name: str, release: Release) -> Cluster:
        nodes = [
            Node(self.machines.root, f"{name}{it}", release, self.rng, is_voter=True) for it in range(1, self.size + 1)
        ]
        return Cluster(nodes, self.machines, self.rng)

    @contextlib.contextmanager
    def install(self) -> t.Iterator[None]:
        with (
            self.machines.install(),
            mock.patch.object(procfs, "all_pids", list),
            mock.patch.object(copying, "WINDOW_BYTES", _WINDOW_BYTES),
            mock.patch.object(receiver, "WINDOW_BYTES", _WINDOW_BYTES),
            mock.patch.multiple(projection_commands, CALM_S=0.0, REPEAT_S=0.0),
            mock.patch.object(trial, "_run", self._index),
        ):
            yield

    @contextlib.contextmanager
    def _index(self, scratch: Path, *_options: object) -> t.Iterator[str]:
        """Do what a node without a leader does: fill the tables, and change the header of the active chunk."""
        with self.machines.suspend_kill(), tempfile.TemporaryDirectory(dir=self.machines.controller) as home:
            node = Node(home, "trial", RECENT, self.rng, is_voter=True)
            node.db = f"{scratch}/db"
            os.symlink(scratch / "index", f"{node.db}/index")
            node.start()
            node.flush()
            with open(f"{node.db}/{node.data.chunks[-1].name}", "r+b") as active:
                active.write(b"\2\3")
        yield ""

    # -- the clusters --------------------------------------------------------------------------------------------------

    def write(self, cluster: Cluster, count: int = 1) -> None:
        for _write in range(count):
            cluster.write(b"orders-%d" % self.rng.randrange(4), [self.rng.randrange(600)] * self.rng.randint(1, 3))
        cluster.replicate()

    def start(self, node: Node) -> None:
        found = record.read(node.config)
        if found and found.fork is not None and not self.has_switched:
            self.has_switched, self.new.ledger = True, Ledger()
            self.new.ledger.current, self.paused[NEW] = self.old.ledger.current, self.paused[OLD]
            oracle.check_directory(node.db, self.old.ledger.current)
        node.start()
        self.clusters[node.host[:3]].settle()
        self.check()

    def reboot(self) -> None:
        """Restart all hosts. A node that is not held starts."""
        for cluster in self.clusters.values():
            for node in cluster.present:
                cluster.stop(node)
            for node in cluster.present:
                if not holds.read_hold(node.config) and node.host not in self.faults:
                    self.start(node)

    def break_host(self, host: str, fault: str) -> None:
        node, cluster = self.nodes[host], self.clusters[host[:3]]
        self.faults[host], node.is_lost = fault, fault == UNREACHABLE
        if fault in (UNREACHABLE, DATA_MISSING):
            cluster.stop(node)
            cluster.settle()
        if fault == DATA_MISSING:
            os.rename(node.db, f"{node.db}-unmounted")
            os.mkdir(node.db)

    def drop_link(self, seconds: float) -> None:
        self.link_returns_at = time.monotonic() + seconds

    def explain_silence(self, host: str) -> str:
        if time.monotonic() < self.link_returns_at or self.nodes[host].is_lost:
            return "no route"
        return "no progress" if self.faults.get(host) == HANGS else ""

    def repair_hosts(self) -> None:
        self.link_returns_at = 0.0
        for host, fault in list(self.faults.items()):
            node = self.nodes[host]
            node.is_lost = False
            del self.faults[host]
            if fault == DATA_MISSING and os.path.exists(f"{node.db}/writer.chk"):  # it has a new copy by now
                continue
            if fault == DATA_MISSING:
                shutil.rmtree(node.db)
                os.rename(f"{node.db}-unmounted", node.db)
            if not (node.runs or holds.read_hold(node.config)):
                self.start(node)
        while self.hung_starts:
            with contextlib.suppress(ServiceError):
                self.hung_starts.pop()()

    def list_serving(self) -> list[str]:
        """List the clusters that take writes. The empty one that playbook site has started does not count."""
        return [
            name for name, cluster in self.clusters.items() if cluster.leader and (name == OLD or self.has_switched)
        ]

    def check(self) -> None:
        """Require that a reboot could not give both clusters a leader, once the new one has a part of the old log."""
        if not any(record.read(node.config) for node in self.new.nodes):
            return
        free = {
            name: [node.host for node in cluster.nodes if node.runs or not holds.read_hold(node.config)]
            for name, cluster in self.clusters.items()
        }
        require(min(map(len, free.values())) < self.old.quorum, f"both clusters can take writes: {free}")

    def check_serves(self, name: str) -> None:
        """Require that this cluster alone takes writes, has every event, and runs its projections."""
        for other, cluster in self.clusters.items():
            require(bool(cluster.leader) == (other == name), f"{other} has {cluster.leader and 'a'} leader")
        for node in self.clusters[name].present:
            require(node.runs, f"{node.host} is down")
            oracle.check_directory(node.db, self.clusters[name].ledger.current)
        require(not self.paused[name], "a projection stays disabled")

    # -- the playbook --------------------------------------------------------------------------------------------------

    def describe(self, node: Node) -> hosts.MigrationNode:
        hold = holds.read_hold(node.config)
        return hosts.MigrationNode(
            f"{node.host}/database",
            node.config,
            node.db,
            f"{node.db}/index",
            size=self.size,
            is_running=node.runs,
            options={"RunProjections": "System"},
            hold=hold.operation if hold else "",
            holder=hold.owner if hold else "",
            migration=hold.migration if hold else None,
        )

    def _inspect(self, wish: Wish) -> Situation:
        def describe(name: str) -> situation.Cluster:
            cluster = self.clusters[name]
            silent = {node.host: why for node in cluster.nodes if (why := self.explain_silence(node.host))}
            gossip = ModelHosts(self, "", "", {}).read_gossip(name)
            version = cluster.nodes[0].release.version
            nodes = [self.describe(node) for node in cluster.nodes if node.host not in silent]
            return situation.Cluster(
                name,
                name,
                version,
                nodes,
                silent,
                gossip,
                voters=self.size,
                addresses=self.identity.addresses,
                obstacles=self.obstacles[name],
            )

        new = describe(NEW)
        found = {it.name: it.locate_files("").inspect(counts=wish.is_back) for it in new.nodes}
        return Situation(describe(OLD), new, found)

    def list_tasks(self, wish: Wish) -> t.Iterator[str]:
        """Run the playbook, and yield after each host's part of each step. A rollback ends with a Refusal too."""
        self.runs += 1
        self.stalled.clear()
        owner, state, held = f"run {self.runs}", MemoryState(), dict[str, str]()

        def connect(host: str) -> ModelHosts:
            return ModelHosts(self, host, owner, held)

        progress = Progress.begin(self._inspect(wish), wish, state)
        yield from self._take_steps(progress, connect)
        rollback = progress.find_rollback()
        if not rollback:
            self.lines += progress.report
            return
        self._await_hosts(progress, rollback)
        owner += " rollback"
        progress = Progress.begin(self._inspect(wish.reverse())._replace(rollback=rollback), wish.reverse(), state)
        yield from self._take_steps(progress, connect, "rollback ")
        lines, problem = failure_report.describe(progress, rollback, wish, connect(""))
        self.lines += lines
        raise Refusal([problem])

    def _await_hosts(self, progress: Progress, rollback: situation.Rollback) -> None:
        def look(host: str) -> bool:
            if self.faults.get(host) == HANGS:
                self.wait_for_limit([host])
            return not self.explain_silence(host)

        for host in self.nodes:  # their tasks run at the same time
            progress.remember(step_notes.HAS_ANSWERED.of(host), not self.explain_silence(host))
        for host in sorted(self.nodes, key=self.faults.__contains__):
            progress.await_host(host, rollback, functools.partial(look, host))
            for other in self.nodes:
                progress.remember(step_notes.HAS_ANSWERED.of(other), not self.explain_silence(other))

    def wait_for_limit(self, names: t.Collection[str], *, is_stop: bool = False) -> None:
        """Let the time pass for which the tasks of these hosts hang, all at once."""
        if names:
            shorter_s = LIMIT_S / 2 + (30 if is_stop else 0)
            time.sleep(shorter_s if self.stalled.issuperset(names) else LIMIT_S)
            self.stalled.update(names)

    def _take_steps(
        self, progress: Progress, connect: t.Callable[[str], ModelHosts], prefix: str = ""
    ) -> t.Iterator[str]:
        for step in progress.steps:
            self.happen(prefix + step)
            errors, stalled = [], []
            for host in list_hosts(step, progress.now):
                before = {node.host: list_files(node.db) for node in self.old.nodes}
                edge = connect(host)
                try:
                    with _let_only_faults_be_caught():
                        run.Run(progress, host, edge).do(step)
                except (Refusal, EventStoreError, ModuleFailed) as error:  # the other hosts still do this task
                    errors.append(error)
                after = {node.host: list_files(node.db) for node in self.old.nodes}
                require(before == after or edge.has_let_servers_work, f"{step} has changed files of the old cluster")
                self.check()
                stalled += [host] if edge.has_stalled else []
                yield f"{prefix}{step} on {host}"
            self.wait_for_limit(stalled, is_stop=STEPS[step].kind in (Kind.STOP, Kind.CLAIM))
            if errors:
                raise errors[0]

    def play(self, wish: Wish) -> list[str]:
        return list(self.list_tasks(wish))

    def play_until_killed(self, wish: Wish, changes: int) -> bool:
        """Run the playbook until it has made so many changes of files. Tell whether it was killed."""
        self.machines.kill_after(changes)
        try:
            self.play(wish)
        except Killed:
            return True
        finally:
            self.machines.kill_after(None)
        return False

    def happen(self, moment: str) -> bool:
        event = self.meanwhile.pop(moment, None)
        if event:
            with self.machines.suspend_kill():
                event()
        return bool(event)


def _let_only_faults_be_caught() -> t.ContextManager[object]:
    """A run survives any exception in the outage, which would hide its own bugs and the findings of the model."""

    def describe(step: str, host: str, error: Exception) -> situation.Failure:
        if not isinstance(error, (Refusal, EventStoreError, ModuleFailed)):
            raise error
        return describe_failure(step, host, error)

    return mock.patch.object(run, "describe_failure", describe)


class _Hangs(BaseException):
    """Ends the work of a task as its time limit does, past every handler."""


class ModelSource:
    def __init__(self, edge: ModelHosts, node: hosts.MigrationNode) -> None:
        self._edge, self._world, self._node = edge, edge.world, node

    def list_log(self, *, is_stopped: bool = False) -> Listing:
        require(not (is_stopped and self._world.nodes[self._node.host].runs), f"{self._node.name} still runs")
        found = try_listing(self._node.db, is_stopped=is_stopped)
        if isinstance(found, str):
            raise SourceChanged(found)
        return found

    def count_later_events(self, fork: later_events.Fork) -> int | None:
        return later_events.count(LocalFiles(Path(self._node.db)), fork)

    def find_shared_end(self, fork: later_events.Fork) -> int | None:
        return later_events.find_shared_end(LocalFiles(Path(self._node.db)), fork)

    def measure_work(self) -> activity.Usage | None:
        return self._world.measure_old_node()

    def hash_part(self, part: Part) -> str:
        return hashlib.sha256(self._read(part)).hexdigest()

    def _read(self, part: Part) -> bytes:
        with contextlib.suppress(FileNotFoundError):
            content = LocalFiles(Path(self._node.db)).read(part)
            if len(content) == part.length:
                return content
        raise SourceChanged(f"{part.name} is gone")

    def read(self, parts: t.Sequence[Part]) -> t.Iterator[bytes]:
        for part in parts:
            self._edge.has_let_servers_work |= self._world.happen(f"read {part.name}")
            self._world.sent += part.length * self._node.host.startswith(OLD)
            yield self._read(part)

    def ask(self, requests: t.Sequence[HttpRequest]) -> list[Answer]:
        return list(map(self._answer, requests))

    def _answer(self, request: HttpRequest) -> Answer:
        if request.path == "/info":
            return Answer(200, json.dumps({"state": "initializing" if self._world.happen("opening") else "unknown"}))
        require(self._world.nodes[self._node.host] is self._world.old.leader, "a request went to a follower")
        if request.method == "POST":
            self._world.paused[OLD] = request.path.endswith("/disable")
        if request.path != comparison.PROJECTIONS:
            return Answer(200, self._world.answers.get(request.path, "[]"))
        status = "Stopped" if self._world.paused[OLD] else "Running"
        if self._world.are_projections_faulted:
            status = "Faulted/Initial (Enabled)"
        return Answer(200, json.dumps({"projections": [{"name": PROJECTION, "status": status}]}))


class ModelHosts:
    """Implements ``Hosts``. A hold is the real file, and a start checks it as es_service does."""

    def __init__(self, world: Migration, host: str, owner: str, held: dict[str, str]) -> None:
        self._held = held  # the owners as which this run has held the hosts
        self.world, self._host, self._owner = world, host, owner
        self.has_let_servers_work = self.has_stalled = self._is_timed = False

    @contextlib.contextmanager
    def limit_time(self, describe_outage: t.Callable[[], str]) -> t.Iterator[None]:
        self._is_timed = True
        try:
            yield
        except _Hangs:
            self.has_stalled = True
            self.show(describe_outage())
            raise Stalled("it has made no progress") from None

    def _hang(self) -> t.NoReturn:
        if self._is_timed:
            raise _Hangs
        require(bool(self.world.list_serving()), "a step of the outage has no time limit")
        raise ServiceError("the operator has interrupted a task that hangs")

    def show(self, line: str) -> None:
        self.world.lines.append(line)

    def locate(self, node: hosts.MigrationNode) -> Receiver:
        return node.locate_files(self._held.get(node.host, ""))

    def describe_software(self, _node: hosts.MigrationNode) -> Software:
        return Software("", "26.1.0")

    def read_client_settings(self) -> ClientSettings:
        return ClientSettings()

    def read_login(self) -> Login:
        return Login("admin", "")

    def call(self, host: str, function: t.Callable[..., t.Any], /, *arguments: t.Any, **keywords: t.Any) -> t.Any:
        operation = function.__name__
        if operation == "require_privacy":  # the model starts no server
            return None
        is_question = operation in ("list_epochs", "describe_change")
        require(host.startswith(NEW) and (host == self._host or is_question), f"{operation} ran on {host}")
        self.world.happen(f"call {operation}")
        self._reach(host)
        if operation == "rehearse":
            bodies = {**self.world.answers, **dict.fromkeys(self.world.trial_lacks, "[]")}
            return {path: Answer(200, body) for path, body in bodies.items()}
        if operation == "clear":
            self.world.has_switched = False
        is_harmless = is_question or operation in ("inspect", "enter", "reopen", "scan_log")
        require(is_harmless or not self.world.nodes[host].runs, f"{operation} ran beside the node of {host}")
        with self._use_disk(host, writes=not is_question and operation != "inspect"):
            return call_here(function, *arguments, **keywords)

    def _reach(self, host: str) -> None:
        if time.monotonic() < self.world.link_returns_at:
            raise ModuleFailed({"unreachable": True, "msg": "no route to host"})
        if self.world.faults.get(host) == HANGS:
            self._hang()
        if self.world.faults.get(host) == UNREACHABLE:
            raise ServiceError("no route to host", where=host)
        require(not self.world.nodes[host].is_lost, f"a login to the lost host {host}")

    @contextlib.contextmanager
    def _use_disk(self, host: str, *, writes: bool = True) -> t.Iterator[None]:
        """Let the work on a faulty host fail as its module would."""
        self._reach(host)
        if writes and self.world.faults.get(host) == DISK_STALLS:
            self._hang()
        if host not in self.world.faults:
            yield
            return
        self.world.machines.kill_after(0 if self.world.faults[host] == DISK_FULL else None)
        try:
            yield
        except (Killed, OSError) as error:
            raise ServiceError(str(error) or "No space left on device", where=host) from None
        finally:
            self.world.machines.kill_after(None)

    def open_source(self, node: hosts.MigrationNode) -> t.ContextManager[ModelSource]:
        self._reach(node.host)
        return contextlib.nullcontext(ModelSource(self, node))

    def send(self, source: hosts.Source, node: hosts.MigrationNode, files: t.Mapping[str, t.Sequence[Part]]) -> None:
        with self._use_disk(node.host):
            for name, parts in files.items():
                Path(node.db, ".migration-incoming", name).write_bytes(b"".join(source.read(parts)))

    def stop_services(self, *, is_trial: bool = False) -> bool:
        node = self.world.nodes[self._host]
        with self._use_disk(self._host):
            if is_trial:
                return True
            if self._host in self._held:
                holds.require_own(node.config, self._held[self._host])
            holds.acquire(node.config, holds.MIGRATE, self._owner, arguments=self.world.identity.to_arguments())
        self._held[self._host] = self._owner
        self._let_servers_work(lambda cluster: cluster.stop(node))
        self._let_servers_work(Cluster.settle)
        return True

    def start_services(self, *, is_trial: bool = False) -> bool:
        node, fault = self.world.nodes[self._host], self.world.faults.get(self._host)
        owner = "" if is_trial else self._held.pop(self._host, "")
        self._reach(self._host)
        require(bool(owner) or is_trial, f"{self._host} was started by a run that has not held it")

        def release() -> None:
            holds.require_own(node.config, owner)
            holds.release(node.config)

        holds.require_own(node.config, owner)
        if fault == DISK_FULL or (fault == DATA_MISSING and not os.path.exists(f"{node.db}/writer.chk")):
            raise ServiceError(f"it cannot be started: {fault}")
        if is_trial:
            return True
        if self.world.happen(f"start of {self._host} hangs") or fault == DISK_STALLS:
            self.world.hung_starts.append(lambda: (release(), self.world.start(node)))  # type: ignore[func-returns-value]
            self._hang()
        release()
        if fault == EXITS:
            raise ServiceError("it exited")
        self._let_servers_work(lambda _cluster: self.world.start(node))
        if self.world.happen(f"{self._host} answers late"):
            raise ServiceError("it did not answer, and was left running")
        return True

    def _let_servers_work(self, work: t.Callable[[Cluster], object]) -> None:
        self.has_let_servers_work = True
        with self.world.machines.suspend_kill():
            work(self.world.clusters[self._host[:3]])

    def read_gossip(self, cluster: str, *, awaits_leader: bool = False) -> Gossip:
        found = self.world.clusters[cluster]
        if awaits_leader and self.world.happen(f"{cluster} is late"):
            self.has_let_servers_work = True
            raise ServiceError(f"{cluster} has no leader in time")
        gap_s = self.world.link_returns_at - time.monotonic()
        if awaits_leader and (gap_s > 0 or not found.leader):
            time.sleep(min(gap_s, _ELECTION_S) if found.leader else _ELECTION_S)
        if not found.leader or time.monotonic() < self.world.link_returns_at:
            if awaits_leader:
                raise ServiceError(f"{cluster} has no leader")
            return Gossip()
        return Gossip(
            f"{found.leader.host}/database", [f"{it.host}/database" for it in found.running if it is not found.leader]
        )

    def check_old_nodes(self, _scan: object) -> list[t.Any]:
        return []

    def enable_projections(self, names: t.Sequence[str]) -> dict[str, str]:
        if self.world.happen("projections are slow"):
            return dict.fromkeys(names, "Stopped")
        self.world.paused[NEW] &= PROJECTION not in names
        return {}

    def update_jobs(self) -> None:
        self.world.happen(f"jobs of {self._host}")

    def set_users(self) -> list[str]:
        return []


def read_records(node: Node) -> list[reader.Record]:
    return reader.read_database(node.db).records
