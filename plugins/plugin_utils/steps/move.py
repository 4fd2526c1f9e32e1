# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook move_data, which copies the data of nodes to their planned directories. The old copy stays.

While a node runs, only the files that it never changes again are copied, which is nearly all of a large database. Its
turn stops it, copies the rest, writes its configuration and starts it.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.common.errors import Again, HostError, Playbook, Remedy, append_remedies
from ...module_utils.deploy.plan.services import build_config_entries
from ...module_utils.deploy.plan.waits import Absence
from ...module_utils.host.coordination import ModuleFailed, Notes
from ...module_utils.recovery import move_data, overtaking
from ..common import findings
from ..common.action import TaskFailure
from ..common.remote import notes
from ..common.runs import find_hold_owner
from ..service import schedule, service_calls
from . import report, service, summary, turn

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


class Planned(t.NamedTuple):
    """What moves on a host. ``directories``: planned -> present. ``former``: what may be removed afterwards.

    ``is_down``: its nodes move first, and without hooks. They may be unable to start where they are, and the quorum may
    need more than one of them. ``is_copied``: the copy was finished while they were stopped.
    ``is_overtaken``: another run has moved the data, so this one leaves the services alone.
    """

    directories: dict[str, str]
    former: list[str]
    is_down: bool
    is_copied: bool = False
    is_overtaken: bool = False


PLANNED = Notes[Planned]("planned move", lasts_for_playbook=True)
_SKIPPED = {"skipped": True}


def require_hosts(task: Task) -> None:
    """Fail if a host has dropped out of the checks."""
    left = task.variables["ansible_play_hosts"]
    if missing := [host for host in task.variables["ansible_play_hosts_all"] if host not in left]:
        raise TaskFailure.of([], f"{', '.join(missing)} could not be checked. The error is above. Nothing was changed.")


def survey(task: Task) -> StepResult:
    """Find what has to move, check that it fits, and give the host a turn unless it ``goes_first``."""
    found = _copy(task, check=True)
    absence = findings.recall_verdict(task.plan).absent.get(task.host)
    directories = {str(moved.new): str(moved.old) for moved in found.moved}
    planned = Planned(directories, found.former, is_down=bool(directories) and absence == Absence.DOWN)
    notes.keep(PLANNED.of(task.host), planned)
    goes_first = planned.is_down and not task.is_dry_run
    schedule.assign(task, task.host, schedule.Turn("moved", bool(directories) and not goes_first))
    if not task.is_dry_run:
        return {"goes_first": goes_first}
    how = ", first and without hooks, because the node is down" if planned.is_down else ""
    for new, old in directories.items():
        task.say(f"the data of {old} would move to {new}{how}")
    return {**_describe(found), "goes_first": False}


def copy_running(task: Task) -> StepResult:
    """Copy what can be copied while the nodes run."""
    planned = _recall(task)
    if task.is_dry_run or planned.is_down or not planned.directories:
        return _SKIPPED
    return _describe(_copy(task, check=task.is_dry_run))


def revive(task: Task) -> StepResult:
    """Start what an interrupted run has left stopped, where it is now: without it, no other host can be stopped."""
    planned = _recall(task)
    if planned.is_down or service.is_hung(task):
        return _SKIPPED
    _require_as_planned(task)
    return service_calls.bring(task, replace(service.read_intent(task), unmoved=planned.directories))


def await_start(task: Task) -> StepResult:
    """Wait until the first turn can begin. A dry run takes no turns, so it prepares its summary here."""
    done = "moved to the planned directories, where that is needed," if task.is_dry_run else "checked"
    try:
        return turn.await_start(task, done=done)
    except TaskFailure as failure:
        if not (hosts := _list_partly_down(task)):
            raise
        stop = Playbook("stop", {"stop_cluster": task.plan["cluster_name"]})
        remedy = Remedy("To move them without a quorum, first stop the whole cluster", stop, Again())
        text = f"{failure.text}\nThe data of {', '.join(hosts)} were not moved, because some nodes there still run."
        codes = t.cast("list[str] | None", failure.result.get("codes"))
        raise TaskFailure(append_remedies(text, [remedy]), codes, [remedy]) from None


def _list_partly_down(task: Task) -> list[str]:
    """List the hosts that wait for a turn although some of their nodes are down, in a cluster without a quorum."""
    verdict = findings.recall_verdict(task.plan)
    if not verdict.gossip or verdict.gossip["has_quorum"]:
        return []
    silent = {member["host"] for member in verdict.gossip["members"] if not member["answers"]}
    waiting = schedule.list_needing(task.variables["ansible_play_hosts"])
    return [host for host in waiting if host in silent and verdict.absent.get(host) == Absence.OUTSIDE]


def _require_as_planned(task: Task) -> None:
    """Fail if another run has moved the data of this host since this one has looked at them."""
    planned = _recall(task).directories
    if planned and not task.is_dry_run:
        left = {str(moved.new): str(moved.old) for moved in _copy(task, check=True).moved}
        if left != planned:
            notes.keep(PLANNED.of(task.host), _recall(task)._replace(is_overtaken=True))
            overtaking.refuse("has moved the data of this host", task.host)


def stop(task: Task) -> StepResult:
    """Stop the services, if all other voters are in sync. Nodes that are down already cost the cluster nothing."""
    _require_as_planned(task)
    intent = replace(service.read_intent(task), state="stopped", is_maintenance=not _recall(task).is_down)
    return service_calls.bring(task, intent)


def copy_rest(task: Task) -> StepResult:
    """Finish the copy. It fails if this run does not hold the stopped nodes any more."""
    done = _copy(task, check=task.is_dry_run)
    notes.keep(PLANNED.of(task.host), _recall(task)._replace(is_copied=True))
    return _describe(done)


def start_after_failure(task: Task) -> StepResult:
    """Start the services with both directories, because their configuration can name either.

    But a node that was down has had no first copy, so the new directory may not exist.
    """
    planned, intent = _recall(task), replace(service.read_intent(task), state="started")
    if planned.is_overtaken:
        return _SKIPPED
    if not planned.is_down or planned.is_copied:
        return service_calls.bring(task, replace(intent, writable=list(planned.directories.values())))
    try:
        return service_calls.bring(task, replace(intent, unmoved=planned.directories))
    except ModuleFailed:  # as before the run, so this error must not hide the one that has ended it
        task.warn(f"The nodes of {task.host} are still down, and their data were not moved")
        return _SKIPPED


def rejoin(task: Task) -> StepResult:
    """Start the services. Nodes that were down are not waited for: they may need each other."""
    return service.rejoin(task, is_awaited=not _recall(task).is_down)


def confirm(task: Task) -> None:
    """Fail unless the nodes run in the planned directories."""
    if _recall(task).directories and (left := _copy(task, check=True).moved):
        places = ", ".join(str(moved.old) for moved in left)
        text = f"The data of {task.host} are still in {places}. Remove nothing, and run this playbook again."
        raise TaskFailure.of([], text)


def show_former(task: Task) -> None:
    """Say what the operator may remove. A whole directory is named only if nothing else is in it."""
    if former := _recall(task).former:
        heading = f"The former data of {task.host} are still there. Remove them when you no longer need them:"
        report.tell(task, lines=[heading, *former])


def conclude(task: Task) -> StepResult | None:
    """Wait until the cluster is stable, and print the summary. A dry run has prepared it before."""
    if task.is_dry_run:
        return summary.show(task)
    return summary.finish(task, summary.Ending(done="checked, with its data in the planned directories,")).to_result()


def _recall(task: Task) -> Planned:
    return notes.need(PLANNED.of(task.host))


def _copy(task: Task, *, check: bool) -> move_data.Moves:
    if task.is_on_windows:
        hint = f"Stop the node, copy its data, change eventstore_data_dir, and run {Playbook('site')}"
        raise HostError("move_data does not run on Windows", where=task.host, hint=hint)
    task.shows_progress = True
    return task.call(
        move_data.move,
        nodes=task.host_plan["nodes"],
        files=build_config_entries(task.host_plan),
        version=task.plan["version"],
        hold_owner=find_hold_owner(task.host),
        check=check,
    )


def _describe(done: move_data.Moves) -> StepResult:
    old, new = [str(moved.old) for moved in done.moved], [str(moved.new) for moved in done.moved]
    return {"changed": bool(done.moved), "diff": {"before": {"data": old}, "after": {"data": new}}}
