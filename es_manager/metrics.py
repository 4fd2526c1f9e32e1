# SPDX-License-Identifier: GPL-3.0-or-later
"""Serves the Prometheus metrics of a manager or an exporter, from one table that says how each value is read.

No other server is asked for an answer to ``GET /metrics``, and no disk delays it.

Format: https://prometheus.io/docs/instrumenting/exposition_formats/, version 0.0.4. Labels are addresses of listed
members, states of the servers and names of configuration files, so their number is bounded.
"""

from __future__ import annotations

import contextlib
import os
import resource
import time
import typing as t
from dataclasses import dataclass
from itertools import islice

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import membership
from ansible_collections.eventstore.cluster.plugins.module_utils.common.quorum import quorum
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import (
    LAST_BACKUP,
    LAST_SCAVENGE,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import continuous_note
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import lost_log
from es_manager.disks import Disk, Disks

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import Member
    from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.types import StandbyFacts
    from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
    from es_manager.process import Node

CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"
GAUGE, COUNTER = "gauge", "counter"
MAX_QUEUES = 64  # a node has about 20


@dataclass(frozen=True)
class Facts:
    """All that the metrics are read from."""

    members: t.Sequence[Member]
    clock_skew_s: float
    own_nodes: t.Sequence[Node]
    standby: StandbyFacts | None = None
    behind: t.AbstractSet[Endpoint] = frozenset()  # the nodes whose logs do not keep up

    @property
    def cluster_size(self) -> int | None:
        """The ClusterSize of this machine's nodes; None if it is unknown, or 1."""
        size = max((own.cluster_size for own in self.own_nodes), default=1)
        return size if size > 1 else None

    @property
    def nodes(self) -> list[Member]:
        return [member for member in self.members if not member.is_manager]

    @property
    def masters(self) -> int:
        return sum(node.is_alive and node.is_master for node in self.nodes)

    @property
    def in_sync(self) -> int:
        return sum(node.is_alive and node.is_in_sync and node.key not in self.behind for node in self.nodes)

    @property
    def has_quorum(self) -> bool | None:
        if not self.cluster_size:
            return None
        is_stuck = any(node.is_master and node.key in self.behind for node in self.nodes)
        return self.masters == 1 and not is_stuck and self.in_sync >= quorum(self.cluster_size)

    def lag_bytes(self, node: Member) -> int | None:
        master = membership.find_latest_leader(self.members)
        if master is None or node.writer_checkpoint < 0:
            return None
        return max(0, master.writer_checkpoint - node.writer_checkpoint)


Value = t.Union[float, None]
Samples = t.Iterable[tuple[tuple[str, ...], Value]]


# For which servers a metric is.
ALL, WITH_MANAGERS, OPEN_STATS = "all", "with managers", "up to 22.10"


class Metric(t.NamedTuple):
    """One row: ``read`` gives the values, each with those of the labels. There is no sample for None."""

    name: str
    help: str
    labels: tuple[str, ...]
    read: t.Callable[[Facts], Samples]
    kind: str = GAUGE
    servers: str = ALL


def _one(name: str, text: str, read: t.Callable[[Facts], Value], kind: str = GAUGE) -> Metric:
    return Metric(name, text, (), lambda facts: [((), read(facts))], kind)


def _member(name: str, text: str, read: t.Callable[[Facts, Member], Value]) -> Metric:
    return Metric(name, text, ("node",), lambda facts: [((str(node.key),), read(facts, node)) for node in facts.nodes])


def _own(name: str, text: str, read: t.Callable[[Node], Value], kind: str = GAUGE, servers: str = ALL) -> Metric:
    return _own_by(name, (), text, lambda own: {(): read(own)}, kind, servers)


def _own_by(
    name: str,
    labels: tuple[str, ...],
    text: str,
    read: t.Callable[[Node], t.Mapping[tuple[str, ...], Value]],
    kind: str = GAUGE,
    servers: str = ALL,
) -> Metric:
    """Define a metric with several values for each node of this machine, told apart by ``labels``."""
    return Metric(
        name,
        text,
        ("name", *labels),
        lambda facts: [((own.name, *by), value) for own in facts.own_nodes for by, value in read(own).items()],
        kind,
        servers,
    )


def _disk(name: str, text: str, read: t.Callable[[Disk], Value]) -> Metric:
    """Define a metric of a node's disks; the fullest disk that has a value supplies it."""
    return _own(name, text, lambda own: next((found for found in map(read, own.disks) if found is not None), None))


def _stat(name: str, text: str, path: str, kind: str = GAUGE, unit: float = 1) -> Metric:
    """Define a metric from the node's own statistics, under the name that existing exporters use."""
    return _own(name, text, lambda own: _read_number(own.stats, path, unit), kind, OPEN_STATS)


def _queue(name: str, text: str, key: str, kind: str = GAUGE) -> Metric:
    def read(own: Node) -> dict[tuple[str, ...], Value]:
        queues = _look_up(own.stats, "es/queue")
        found = islice(queues.values(), MAX_QUEUES) if isinstance(queues, dict) else ()
        return {(str(_look_up(queue, "queueName")),): _read_number(queue, key) for queue in found}

    return _own_by(name, ("queue",), text, read, kind, OPEN_STATS)


def _look_up(value: t.Any, path: str) -> t.Any:
    for key in path.split("/"):
        value = value.get(key) if isinstance(value, dict) else None
    return value


def _read_number(stats: t.Any, path: str, unit: float = 1) -> Value:
    """Return the number at a path in a node's statistics; None for -1, which means not counted yet."""
    value = _look_up(stats, path)
    return value * unit if isinstance(value, (int, float)) and value >= 0 else None


def _count_files(pid: int | None) -> tuple[int | None, int | None]:
    """Return the number of open files of a process, and its limit; None for a process of another account."""
    with contextlib.suppress(OSError):
        if pid:
            return len(os.listdir(procfs.PROC / str(pid) / "fd")), resource.prlimit(pid, resource.RLIMIT_NOFILE)[0]
    return None, None


def _measure_backup_loss(own: Node) -> Value:
    """Return the age of the moment up to which the repository has a running node's events."""
    times = [disk.times[continuous_note.NAME] for disk in own.disks if continuous_note.NAME in disk.times]
    return round(max(0.0, time.time() - min(times)), 1) if times and own.runs else None


METRICS = (
    _one(
        "eventstore_cluster_size",
        "ClusterSize of the nodes of this host. Missing if it is 1, as such a node does not gossip.",
        lambda facts: facts.cluster_size,
    ),
    _one(
        "eventstore_cluster_has_quorum",
        "1 if one leader and enough followers in sync acknowledge writes. Missing if the cluster size is missing.",
        lambda facts: facts.has_quorum,
    ),
    _one("eventstore_cluster_masters", "Nodes that are alive and leader.", lambda facts: facts.masters),
    _one(
        "eventstore_cluster_in_sync_nodes",
        "Nodes that are alive and leader or follower, and whose logs keep up.",
        lambda facts: facts.in_sync,
    ),
    _one(
        "eventstore_cluster_clock_skew_seconds",
        "Largest difference between the clocks of two servers that are alive.",
        lambda facts: facts.clock_skew_s,
    ),
    _one(
        "eventstore_cluster_replicas",
        "Read-only replicas in the inventory or in gossip. Missing if there are none.",
        lambda facts: facts.standby["replicas"] if facts.standby else None,
    ),
    _one(
        "eventstore_cluster_replicas_answering",
        "Read-only replicas that answer this host.",
        lambda facts: facts.standby["answering"] if facts.standby else None,
    ),
    _one(
        "eventstore_cluster_standby_loss_seconds",
        "Seconds of writes, at most, that a loss of all voters would cost now: the age of the oldest write that the"
        " best read-only replica lacks. Missing if it is unknown.",
        lambda facts: facts.standby["loss_s"] if facts.standby else None,
    ),
    Metric(
        "eventstore_cluster_node_state",
        "Always 1; the label has the last known state of the node.",
        ("node", "state"),
        lambda facts: [((str(node.key), node.state), 1) for node in facts.nodes],
    ),
    _member(
        "eventstore_cluster_node_alive",
        "1 if the node answers gossip. A dead one is listed for 30 minutes.",
        lambda _, node: node.is_alive,
    ),
    _member(
        "eventstore_cluster_node_lag_bytes",
        "Bytes of the leader's log that the node does not have yet.",
        Facts.lag_bytes,
    ),
    _member(
        "eventstore_cluster_node_epoch_number",
        "Number of the node's epoch; each election begins one.",
        lambda _, node: node.epoch_number,
    ),
    _own(
        "eventstore_machine_node_running",
        "1 if the process of the node runs, or an unmanaged node answers.",
        lambda own: own.runs,
    ),
    _own(
        "eventstore_machine_node_restarts_total",
        "Restarts of the node after it had exited by itself, since this program started.",
        lambda own: own.restarts,
        COUNTER,
    ),
    _own(
        "eventstore_machine_node_last_exit_code",
        "Exit code of the node's last unrequested exit; -9: killed by signal 9.",
        lambda own: own.exit_code,
        servers=WITH_MANAGERS,
    ),
    _own(
        "eventstore_machine_node_held",
        "1 if the manager does not start the node, because its disk is full, read-only or without its data.",
        lambda own: own.is_held,
        servers=WITH_MANAGERS,
    ),
    _own(
        "eventstore_machine_node_log_on_disk",
        "0 if files of the running node's log were deleted: its events end with its process.",
        lambda own: lost_log.is_on_disk(own.pid) if own.pid else None,
    ),
    _own("eventstore_machine_node_open_fds", "Open files of the node.", lambda own: _count_files(own.pid)[0]),
    _own(
        "eventstore_machine_node_max_fds",
        "Maximum number of files that the node may open.",
        lambda own: _count_files(own.pid)[1],
    ),
    _disk(
        "eventstore_machine_data_free_bytes",
        "Free space for the data of the node, on the fullest of its disks.",
        lambda disk: disk.free,
    ),
    _disk("eventstore_machine_data_size_bytes", "Size of that disk.", lambda disk: disk.size),
    _disk(
        "eventstore_machine_last_backup_timestamp_seconds",
        "Unix time at which the data of the node were last backed up. Missing if they never were.",
        lambda disk: disk.times.get(LAST_BACKUP),
    ),
    _disk(
        "eventstore_machine_last_sent_timestamp_seconds",
        "Unix time at which eventstore_backup_send last sent a backup. Missing if it never did.",
        lambda disk: disk.times.get(move_aside.LAST_SENT),
    ),
    _own(
        "eventstore_machine_backup_loss_seconds",
        "Seconds of writes, at most, that a loss of all hosts would cost now; the highest value of a cluster counts."
        " Missing without continuous backup, and while the node is stopped.",
        _measure_backup_loss,
    ),
    _disk(
        "eventstore_machine_last_proof_timestamp_seconds",
        "Unix time at which this host last verified a backup or the repository.",
        lambda disk: disk.times.get(move_aside.LAST_PROOF),
    ),
    _disk(
        "eventstore_machine_last_drill_timestamp_seconds",
        "Unix time at which a restore drill last succeeded on this host.",
        lambda disk: disk.drill and disk.drill.time,
    ),
    _disk(
        "eventstore_machine_last_drill_event_timestamp_seconds",
        "Unix time of the last event that the node of that drill has served.",
        lambda disk: disk.drill and disk.drill.event_time,
    ),
    _disk(
        "eventstore_machine_restore_estimate_seconds",
        "Time to download the database and start a node, at the rates of that drill.",
        lambda disk: disk.drill and disk.drill.restore_s,
    ),
    _disk(
        "eventstore_machine_last_scavenge_timestamp_seconds",
        "Unix time at which the last scavenge of the node ended. Missing if it never was scavenged.",
        lambda disk: disk.times.get(LAST_SCAVENGE),
    ),
    _disk(
        "eventstore_machine_last_verification_timestamp_seconds",
        "Unix time at which the last complete verification of the node's data began. Missing if there was none.",
        lambda disk: disk.verification.time or None,
    ),
    _disk(
        "eventstore_machine_corrupt_files",
        "Files of the node that a verification found corrupt and that have not been replaced. Missing if unknown.",
        lambda disk: len(disk.verification.faults) or (0 if disk.verification.time else None),
    ),
    _own_by(
        "eventstore_machine_job_failed",
        ("timer", "job", "reason"),
        "1 if the last run of a timer's job was refused or failed, with the code of the problem as reason. The jobs are"
        " backup, send, scavenge, verify, proof, certificates and heartbeat. Use the label timer:"
        " Prometheus renames job to exported_job.",
        lambda own: {(job, job, code): bool(code) for disk in own.disks for job, code in disk.jobs.items()},
    ),
    _own(
        "eventstore_machine_certificate_start_timestamp_seconds",
        "Unix time from which the certificate that the node serves is valid. Missing without TLS.",
        lambda own: own.certificate_begins,
    ),
    _own(
        "eventstore_machine_certificate_end_timestamp_seconds",
        "Unix time at which the certificate that the node serves expires. Missing without TLS.",
        lambda own: own.certificate_ends,
    ),
    _stat("eventstore_process_memory_bytes", "Memory of the node.", "proc/mem"),
    _stat(
        "eventstore_process_cpu",
        "CPU cores that the node uses. Always 0 in 3.4.0 on Linux.",
        "proc/cpu",
        unit=0.01,
    ),
    _stat("eventstore_disk_io_read_bytes", "Bytes that the node has read.", "proc/diskIo/readBytes", COUNTER),
    _stat("eventstore_disk_io_written_bytes", "Bytes that the node has written.", "proc/diskIo/writtenBytes", COUNTER),
    _stat("eventstore_tcp_connections", "TCP connections of clients and other nodes.", "proc/tcp/connections"),
    _stat("eventstore_tcp_received_bytes", "Bytes received over TCP.", "proc/tcp/receivedBytesTotal", COUNTER),
    _stat("eventstore_tcp_sent_bytes", "Bytes sent over TCP.", "proc/tcp/sentBytesTotal", COUNTER),
    _stat(
        "eventstore_tcp_pending_send_bytes",
        "Bytes that wait to be sent over TCP, as to a slow node or client.",
        "proc/tcp/pendingSend",
    ),
    _own_by(
        "eventstore_gc_collections_total",
        ("generation",),
        "Garbage collections. Always 0 in 3.4.0 on Linux.",
        lambda own: {(str(age),): _read_number(own.stats, f"proc/gc/gen{age}ItemsCount") for age in range(3)},
        COUNTER,
        OPEN_STATS,
    ),
    _stat(
        "eventstore_writer_mean_flush_seconds",
        "Mean time of a flush to the disk, of the last 1,000.",
        "es/writer/meanFlushDelayMs",
        unit=0.001,
    ),
    _stat(
        "eventstore_writer_queued_flush_messages",
        "Writes that wait for a flush to the disk.",
        "es/writer/queuedFlushMessages",
    ),
    _own_by(
        "eventstore_read_index_record_reads_total",
        ("cache",),
        "Records read, from the cache or from the disk.",
        lambda own: {
            ("hit",): _read_number(own.stats, "es/readIndex/cachedRecord"),
            ("miss",): _read_number(own.stats, "es/readIndex/notCachedRecord"),
        },
        COUNTER,
        OPEN_STATS,
    ),
    _queue("eventstore_queue_length", "Messages that wait in the queue.", "length"),
    _queue(
        "eventstore_queue_items_processed_total",
        "Messages that the queue has processed.",
        "totalItemsProcessed",
        COUNTER,
    ),
    # Names and meanings of all Prometheus client libraries.
    _one(
        "process_start_time_seconds",
        "Unix time at which this program started.",
        lambda _: procfs.started_at(os.getpid()),
    ),
    _one("process_cpu_seconds_total", "CPU time of this program.", lambda _: time.process_time(), COUNTER),
    _one(
        "process_resident_memory_bytes",
        "Memory of this program.",
        lambda _: int((procfs.PROC / "self/statm").read_text().split()[1]) * resource.getpagesize(),
    ),
    _one("process_open_fds", "Open files of this program.", lambda _: _count_files(os.getpid())[0]),
    _one("process_max_fds", "Maximum number of open files of this program.", lambda _: _count_files(os.getpid())[1]),
)


class Metrics:
    """The text for Prometheus, from what is known of the nodes of this machine and of the cluster."""

    def __init__(self, own_nodes: t.Sequence[Node]) -> None:
        self._own_nodes = own_nodes
        self._disks = Disks(directory for own in own_nodes for directory in own.data)

    def text(
        self,
        members: t.Iterable[Member],
        clock_skew_s: float,
        standby: StandbyFacts | None = None,
        behind: t.AbstractSet[Endpoint] = frozenset(),
    ) -> str:
        found = self._disks.read()
        for own in self._own_nodes:
            disks = [found[directory] for directory in own.data if directory in found]
            own.disks = sorted(disks, key=lambda disk: disk.free / disk.size)
        return render(Facts(tuple(members), clock_skew_s, self._own_nodes, standby, behind))


def render(facts: Facts) -> str:
    """Return the text that Prometheus reads."""
    return "".join(line for metric in METRICS for line in _render_metric(metric, facts))


def _render_metric(metric: Metric, facts: Facts) -> t.Iterator[str]:
    yield f"# HELP {metric.name} {_escape(metric.help)}\n# TYPE {metric.name} {metric.kind}\n"
    for values, value in metric.read(facts):
        if value is not None:
            pairs = ",".join(f'{label}="{_escape_label(text)}"' for label, text in zip(metric.labels, values))
            yield f"{metric.name}{f'{{{pairs}}}' if pairs else ''} {value + 0!r}\n"  # + 0: True is 1


def _escape(text: str) -> str:
    return text.replace("\\", r"\\").replace("\n", r"\n")


def _escape_label(text: str) -> str:
    return _escape(text).replace('"', r"\"")
