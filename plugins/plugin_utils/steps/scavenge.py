# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook scavenge. Those with the keyword ``node`` run es_scavenge on that node of their host."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.errors import Again, Remedy, ServiceError
from ...module_utils.database.integrity.last_verification import CORRUPT
from ...module_utils.host.coordination import Note, Notes
from ..common import modules
from ..common.action import TaskFailure
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..deploy import job_timers
from ..recovery import host_backups
from . import filter_signs

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


class _Turn(t.NamedTuple):
    """What became of a node that has had its turn. ``refusal``: why it was skipped as corrupt."""

    refusal: str = ""


_TURNS = Notes[_Turn]("scavenge of", lasts_for_playbook=True)
# The first node that is scavenged writes a scavenge point, and the others follow it.
_HAS_POINT = Note[bool]("scavenge point", lasts_for_playbook=True)
# By another run, whose operator does not want the next node to begin.
_IS_STOPPED = Note[bool]("scavenge stopped", lasts_for_playbook=True)
_SKIPPED: StepResult = {"skipped": True}


def decide(task: Task) -> StepResult:
    """Tell whether this run only ``stops`` scavenges, and whether it ``backs_up`` first."""
    given = read_given(task.variables, task._templar)
    stops = given.read("scavenge_stop")
    is_scheduled = bool(host_backups.list_hosts_with(task, "eventstore_backup_schedule", task.plan["hosts"]))
    reader = Reader.of(task)
    if is_scheduled and not stops and job_timers.only_reads(task, task.host, reader):
        is_scheduled = any(map(reader.read_if_defined, ("eventstore_backup_dir", "eventstore_backup_send")))
    return {"stops": stops, "backs_up": is_scheduled and given.read("scavenge_backup") and not stops}


def stop(task: Task, *, node: str) -> StepResult:
    """Stop the scheduled job and a running scavenge."""
    return modules.SCAVENGE({**_build_arguments(task, node), "state": "stopped"}).run(task)


def rehearse(task: Task, *, node: str) -> StepResult:
    """Refuse now what would be refused after the backup, which can take hours. A corrupt node is only skipped."""
    hosts, leader = task.variables["ansible_play_hosts"], _find_leader(task)
    arguments = _build_arguments(task, node)
    arguments.update({"verify": False, "cluster": task.plan["cluster"]})
    if task.host != next((host for host in hosts if host != leader), leader):
        arguments["discard_undeleted"] = True  # the first node's new scavenge point can end this danger
    return {**modules.SCAVENGE(arguments).run(task, check=True), "changed": False}


def refuse_without_backup(task: Task) -> None:
    """Fail in a rescue, with the reason why the backup has failed."""
    reason = task.variables.get("ansible_failed_result", {}).get("msg", "see above")
    remedy = Remedy(
        "To go on without one, as after an interrupted scavenge",
        Again({"scavenge_backup": "false"}),
        discards="the way back to the events that are scavenged",
    )
    raise TaskFailure.of([], f"Nothing was scavenged, because the backup before it has failed: {reason}", [remedy])


def run_unless_leading(task: Task, *, node: str) -> StepResult:
    """Scavenge a node, unless the fact es_gossip has the leader on its host."""
    return _SKIPPED if _find_leader(task) == task.host else _run(task, node)


def run_postponed(task: Task, *, node: str) -> StepResult:
    """Scavenge a node that has not had its turn."""
    return _SKIPPED if notes.recall(_TURNS.of(task.host, node)) else _run(task, node)


def require_all(task: Task) -> None:
    """Fail if a node of this host was not scavenged."""
    turns = [notes.recall(_TURNS.of(task.host, node["name"])) for node in task.host_plan["nodes"]]
    if refusals := [turn.refusal for turn in turns if turn and turn.refusal]:
        raise ServiceError(" ".join(refusals))
    if None in turns:
        purpose = "To go on with the nodes that were not scavenged in the last 24 hours"
        raise ServiceError(
            f"The nodes of {task.host} were not scavenged, because someone has stopped the scavenge of another node",
            remedies=[Remedy(purpose, Again({"scavenge_every": "24"}))],
        )


def _find_leader(task: Task) -> str:
    leader = get_gossip(task.variables).get("master")
    return leader["host"] if leader else ""


def _run(task: Task, node: str) -> StepResult:
    """Scavenge a node. If it is corrupt, the playbook goes on with the others, and fails at its end."""
    if notes.recall(_IS_STOPPED):
        return _SKIPPED
    result = modules.SCAVENGE({**_build_arguments(task, node), "sync_only": notes.recall(_HAS_POINT) is True}).run(task)
    is_corrupt = CORRUPT in result.get("codes", ())
    notes.keep(_TURNS.of(task.host, node), _Turn(result["msg"] if is_corrupt else ""))
    if result.get("outcome") in ("success", "ended"):
        notes.keep(_HAS_POINT, value=True)
    if result.get("outcome") == "stopped":
        notes.keep(_IS_STOPPED, value=True)
    if is_corrupt:
        return {key: value for key, value in result.items() if key != "exception"} | {"failed": False}
    return result


def _build_arguments(task: Task, name: str) -> modules.ScavengeOptions:
    """Return the options of es_scavenge that come from the plan, the inventory and the operator."""
    read, given = Reader.of(task).read_if_defined, read_given(task.variables, task._templar)
    (node,) = (each for each in task.host_plan["nodes"] if each["name"] == name)
    accepted = given.read("accept_misnumbered")
    choices = (given.read("scavenge_verify"), read("eventstore_scavenge_verify"), True)
    return {
        "name": f"{task.host}/{name}",
        "data": node["options"]["Db"],
        "index": node["options"].get("Index") or None,
        "log": node["log"] or None,
        "discard_undeleted": given.read("scavenge_discard_undeleted"),
        "verify": next(choice for choice in choices if choice not in (None, "")),
        "verify_rate": read("eventstore_verify_rate") or 0,
        "accept_misnumbered": None if accepted is None else int(accepted),
        "filter_was_used": not given.read("scavenge_stop") and filter_signs.was_used(task),
        "every": given.read("scavenge_every") or None,
        "cluster": {**task.plan["cluster"], "break_lease": given.read("break_lease")},
    }
