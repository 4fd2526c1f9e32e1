# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook repair. ``recovery/repair/run.py`` has the repair of one node, and this file their order."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.cluster.gossip import election
from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.errors import ServiceError
from ...module_utils.config.state_types import get_host_state
from ...module_utils.host.coordination import Note, Notes
from ...module_utils.recovery.backup import store
from ...module_utils.recovery.repair.run import Planned, RepairRequest, RepairRun, Verdict
from ...module_utils.recovery.restore.staging.pieces import END_BYTES, Piece
from ...module_utils.service.stopping.peers import ClusterClient
from ..common import runs, terminal
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.remote.logins import visit_host
from ..recovery import host_backups, transfer
from ..service import service_calls
from . import report, service, summary

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ...module_utils.cluster.gossip.view import ClusterView
    from ...module_utils.host.calls import P, R
    from ...module_utils.recovery.repair.types import Transfer
    from ..common.step import StepResult, Task

# By host: all its nodes, in the order of their repair.
_VERDICTS = Notes[dict[str, Verdict]]("repair verdicts", lasts_for_playbook=True)
_PLANNED = Notes[Planned]("repair plan", lasts_for_playbook=True)
_HAS_LATE_NODES = Note[bool]("late nodes")


def examine(task: Task) -> StepResult:
    """Verify the nodes of this host. Return those to repair, in ``down`` unless all of them are in sync.

    Until the nodes that are down have been repaired, no other one may be stopped.
    """
    host_backups.require_linux(
        task, "repair", "Let the node replicate from scratch, with start_empty of playbook start"
    )
    hostvars = task.variables["hostvars"]
    looks = {host: get_host_state(hostvars[host]) for host in task.variables["ansible_play_hosts_all"]}
    found = {node["name"]: _open(task, node["name"]).examine(looks) for node in task.host_plan["nodes"]}
    order = sorted(found, key=lambda node: (found[node].is_in_sync, found[node].is_intact))
    notes.keep(_VERDICTS.of(task.host), {node: found[node] for node in order})
    due = _list_due(task.host)
    is_running = all(verdict.is_in_sync for verdict in due.values())
    return {
        "changed": any(verdict.was_interrupted for verdict in found.values()),
        "down": [] if is_running else list(due),
        "running": list(due) if is_running else [],
    }


def plan(task: Task, *, node: str) -> StepResult:
    """Plan the repair of a node, or refuse it. Return its ``service``, and which of the later tasks are needed."""
    planned = _open(task, node).plan(_collect_backup_directories(task))
    notes.keep(_PLANNED.of(task.host, node), planned)
    due = _list_due(task.host)
    later = list(due.values())[list(due).index(node) + 1 :]
    # A manager starts all of its nodes, and the next one may be down because it is corrupt.
    must_wait = task.host_plan["manager"] and later and not (later[0].is_intact or later[0].is_in_sync)
    return {
        "changed": planned.has_steps,
        "service": due[node].service,
        "stops": planned.has_steps,
        "exchanges": planned.has_steps and not task.is_dry_run,
        "starts": not (task.is_dry_run or must_wait),
    }


def stage(task: Task, *, node: str) -> StepResult:
    """Transfer and verify the new files, while the node runs."""
    size = _open(task, node).stage()
    return {"changed": size > 0, "transferred": size}


def stop(task: Task, *, node: str) -> StepResult:
    """Stop the service of a node, unless another run has made the plan obsolete."""
    _open(task, node).confirm()
    only = [_list_due(task.host)[node].service]
    return service_calls.bring(task, replace(service.read_intent(task), state="stopped", only=only))


def apply(task: Task, *, node: str) -> StepResult:
    """Exchange the files of the stopped node."""
    _open(task, node).apply(runs.find_hold_owner(task.host))
    return {"changed": True}


def require_intact(task: Task, *, node: str) -> None:
    """Fail if the plan has left corruption."""
    if left := notes.need(_PLANNED.of(task.host, node)).left:
        raise ServiceError(left)


def foretell(task: Task) -> None:
    """Say on which hosts a real run would repair something."""
    hosts = list(task.variables["ansible_play_hosts"])
    affected = [host for host in hosts if _would_change(host)]
    verdict = "would be repaired" if affected else "nothing to repair"
    line = f"{task.plan['cluster_name']}: {verdict} on {', '.join(affected or hosts)} (check mode)"
    report.end_dry_run(task, [line], affected)


def await_cluster(task: Task) -> StepResult:
    """Wait for the cluster, and prepare the summary. If a repaired node is late, show it at once: that one may fail."""
    answer = summary.finish(task, replace(_describe_ending(task), is_deferred=True))
    has_late_nodes = any(_list_late(answer.gossip, host) for host in task.variables["ansible_play_hosts"])
    notes.keep(_HAS_LATE_NODES, has_late_nodes)
    if has_late_nodes:
        summary.show(task)
    return answer.to_result()


def conclude(task: Task) -> StepResult | None:
    """Print the summary, for which the cluster is asked again if a node was late."""
    if task.is_dry_run:
        foretell(task)
        return None
    if notes.need(_HAS_LATE_NODES):
        return summary.finish(task, _describe_ending(task)).to_result()
    return summary.show(task)


def _describe_ending(task: Task) -> summary.Ending:
    """Ask for quorum if that can be expected, and say what was repaired."""
    lines = []
    for host in task.variables["ansible_play_hosts"]:
        has_job = bool(host_backups.list_hosts_with(task, "eventstore_verify_schedule", [host]))
        for node in _list_due(host):
            lines += _open(task, node, host).summarize(has_verify_job=has_job)
    expects_quorum = all(verdict.expects_quorum for verdict in notes.need(_VERDICTS.of(task.host)).values())
    return summary.Ending("quorum" if expects_quorum else summary.NONE, done="checked for corruption", lines=lines)


def await_late(task: Task) -> StepResult:
    """Wait for the repaired nodes that the fact es_gossip has not in sync.

    The other nodes are enough for a quorum, and a node can fall silent after it has joined.
    """
    gossip = get_gossip(task.variables)
    late = _list_late(gossip, task.host)
    if not late:
        return {"skipped": True}
    services = list(dict.fromkeys(verdict.service for verdict in late))
    result = service_calls.bring(task, replace(service.read_intent(task), state="started", only=services))
    if gossip["has_quorum"] and not (result.get("failed") or result.get("unreachable")):
        terminal.show(f"{', '.join(verdict.label for verdict in late)}: in the cluster now, or catching up with it")
    return result


def _list_late(gossip: GossipFacts, host: str) -> list[Verdict]:
    in_sync = {member["name"] for member in gossip["members"] if member["in_sync"]}
    return [verdict for verdict in _list_due(host).values() if verdict.label not in in_sync]


def _list_due(host: str) -> dict[str, Verdict]:
    """Return the nodes of a host that get a turn, in their order."""
    return {node: verdict for node, verdict in notes.need(_VERDICTS.of(host)).items() if verdict.is_due}


def _would_change(host: str) -> bool:
    for node, verdict in notes.need(_VERDICTS.of(host)).items():
        planned = notes.recall(_PLANNED.of(host, node))
        if verdict.was_interrupted or not verdict.is_intact or (planned and planned.has_steps):
            return True
    return False


def _open(task: Task, node: str, host: str = "") -> RepairRun:
    task.shows_progress = True
    reach = _Reach(task)
    return RepairRun(_read_request(task, host or task.host, node), reach, reach, notes.open_run_state())


def _read_request(task: Task, host: str, node: str) -> RepairRequest:
    """Read what the operator has asked for, and has accepted by typing the name of the cluster."""
    play_hosts, given = task.variables["ansible_play_hosts_all"], read_given(task.variables, task._templar)
    return RepairRequest(
        host,
        node,
        task.plan,
        play_hosts,
        is_named=bool(task.variables.get("ansible_limit")) and len(play_hosts) == 1,
        accepts_loss=given.read("repair_discard") == task.plan["cluster_name"],
        accepts_outage=given.read("stop_cluster") == task.plan["cluster_name"],
        is_dry_run=task.is_dry_run,
        has_repository=bool(Reader.of(task).read_if_defined("eventstore_backup_repository")),
    )


def _collect_backup_directories(task: Task) -> dict[str, str]:
    """Return the backup directory of each Linux host of the cluster, also of those outside --limit."""
    directories = {}
    for host, machine in task.plan["hosts"].items():
        if machine["platform"] == "linux":
            reader = Reader.of_host(host, task.variables["hostvars"])
            directories[host] = str(reader.read("eventstore_backup_dir") or store.DIRECTORY)
    return directories


class _Reach:
    """The hosts and the network of a repair."""

    def __init__(self, task: Task) -> None:
        self._task = task

    def call(self, host: str, function: t.Callable[P, R], /, *arguments: P.args, **keywords: P.kwargs) -> R:
        return self._task.call_on(host, function, *arguments, **keywords)

    def show(self, line: str) -> None:
        terminal.show(line)

    def read_cluster(self) -> ClusterView:
        cluster = self._task.read_authorities(dict(self._task.plan["cluster"]))
        return election.await_election_end(ClusterClient(cluster).sweep)

    def copy_file(self, file: Transfer, path: str, title: str) -> bool:
        last_bytes = transfer.Part(file.path, max(0, file.size - END_BYTES), min(END_BYTES, file.size))
        with visit_host(self._task, file.host) as visitor:
            source, receiver = transfer.Machine(visitor), transfer.Machine(self._task)
            try:
                tail = b"".join(source.read([last_bytes]))
                piece = Piece(file.path, file.size, file.size, head="", middle="", tail=tail.hex(), has_md5=False)
                return not receiver.put(source, {path: piece}, title)
            except transfer.Damaged:
                return False
