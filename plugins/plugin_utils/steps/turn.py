# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of ``roles/services/tasks/take_turn.yml``, and those with which a playbook prepares its turns."""

from __future__ import annotations

import contextlib
import typing as t
from dataclasses import dataclass

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.errors import EventStoreError
from ...module_utils.host.coordination import ModuleFailed, Notes
from ..common import modules
from ..common.action import TaskFailure
from ..common.modules import require_success
from ..common.refusals import describe_failure
from ..common.remote import notes
from ..common.terminal import show
from ..deploy.hooks import read_settings
from ..service import schedule
from ..service.schedule import Stage, Turn
from . import backlogs, hooks, summary, support

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


@dataclass(frozen=True)
class Failure:
    """The error that Ansible has shown. ``task``: its name; empty if an include or another host has failed."""

    task: str
    error: str
    codes: t.Sequence[str] = ()


_FAILURES = Notes[Failure]("failure of the turn")


class Decision(t.TypedDict, total=False):
    """What the tasks of a turn depend on."""

    is_now: bool
    has_hooks: bool
    services: list[str]


_NOT_NOW: Decision = {"is_now": False, "has_hooks": False}


def await_start(task: Task, *, done: str) -> StepResult:
    """Do as ``await_cluster``. A dry run takes no turns, so it prepares its summary here."""
    stopping = schedule.list_needing(task.variables["ansible_play_hosts"])
    ending = summary.Ending(done=done, stopping=stopping, is_shown=False, is_deferred=task.is_dry_run)
    return await_cluster(task, ending)


def await_cluster(task: Task, ending: summary.Ending) -> StepResult:
    """Wait until the first turn can begin. ``unfinished``: the hosts that must first finish an earlier run's hooks.

    A host whose node is not in sync keeps those hooks for its turn.
    """
    answer = summary.finish(task, ending)
    unfinished = hooks.list_unfinished(task.variables["ansible_play_hosts"])
    return {**answer.to_result(), "unfinished": [host for host in unfinished if host not in answer.excused]}


def protect_backlogs(task: Task) -> None:
    """Do as ``backlogs.protect`` for the hosts that need a turn."""
    if stopping := schedule.list_needing(task.variables["ansible_play_hosts"]):
        backlogs.protect(task, stopping=stopping)


def decide(task: Task) -> Decision:
    """Decide whether this host takes its turn now. The leader's host lets the others pass, but only once."""
    turn = schedule.find_turn(task.host)
    if turn is None or not schedule.list_waiting([task.host]):
        return _NOT_NOW
    if turn.spares_leader and _can_wait(task) and _has_leader(task):
        schedule.advance(task.host, Stage.POSTPONED)
        return _NOT_NOW
    schedule.advance(task.host, Stage.BEGUN)
    has_hooks = turn.runs_hooks and bool(read_settings(task).keys() - {"patch"})
    if has_hooks and turn.is_alone and read_settings(task).get("after") and not task.is_dry_run:
        _announce_hooks(task)
    return {"is_now": True, "has_hooks": has_hooks, "services": list(turn.services)}


def _announce_hooks(task: Task) -> None:
    """Say in advance what a summary would. Ansible ends the run at once if a hook's own task finds no host."""
    done = ", ".join(_list_finished(task)) or "none"
    task.say(f"its turn begins (done so far: {done}). It may be drained until its 'after' hooks have finished")


def begin(task: Task) -> StepResult:
    """Do as ``decide`` in a play that has chosen this host by itself, and prints no summary after a failure."""
    schedule.assign(task, task.host, Turn("", is_rehearsed=True, spares_leader=False, is_alone=False))
    return decide(task)


def begin_alone(task: Task) -> StepResult:
    """Do as ``begin`` in a play that takes one host after the other, so that a failure names those that are done."""
    schedule.assign(task, task.host, Turn("", is_rehearsed=True, spares_leader=False))
    return decide(task)


def _can_wait(task: Task) -> bool:
    """Tell whether this is the host's first chance, and another host has yet to get its own."""
    due = [host for host in task.variables["ansible_play_hosts"] if schedule.find_stage(host) is Stage.DUE]
    return task.host in due and len(due) > 1


def _has_leader(task: Task) -> bool:
    # The stop judges the logs.
    asked: modules.GossipOptions = {"cluster": task.plan["cluster"], "await_election": True, "await_logs": False}
    leader = get_gossip(require_success(modules.GOSSIP_FACTS(asked).run(task)))["master"]
    return bool(leader and leader["host"] == task.host)


def try_write(task: Task) -> StepResult:
    """Write a test event and read it from every node, if eventstore_turn asks for that."""
    if not read_settings(task).get("canary"):
        return {"skipped": True}
    cluster = task.resolve(task.variables.get("services_canary")) or task.plan["cluster"]
    return modules.CANARY({"cluster": cluster}).run(task)


def note_work(task: Task) -> None:
    schedule.advance(task.host, Stage.WORKED)


def keep_evidence(task: Task) -> StepResult:
    """After a failure, tell the next run about the hooks, and collect a support bundle if the operator wants one."""
    changed = hooks.record_failure(task)
    if directory := read_settings(task).get("support"):
        with contextlib.suppress(EventStoreError, ModuleFailed, TaskFailure):  # the first error is the one to report
            support.collect(task, directory=directory)
    return {"changed": changed}


def pass_on(task: Task) -> StepResult:
    """End a rescue that only cleans up: fail again, without repeating the error."""
    failure = _read_failure(task)
    notes.keep(_FAILURES.of(task.host), failure)
    is_alone = set(task.variables["ansible_play_batch"]) <= {task.host}
    unnamed = "An include" if is_alone else "An include or another host"
    what = f"The task '{failure.task}'" if failure.task else unnamed
    bundle = notes.recall(support.ARCHIVE)
    where = f" What explains it is in {bundle}" if bundle else ""
    codes = f" [{', '.join(failure.codes)}]" if failure.codes else ""  # for an operator's rescue
    return {"failed": True, "msg": f"{what} has failed. Its error is above.{where}{codes}"}


def fail(task: Task) -> StepResult:
    """End the playbook after a failed turn, with the state of the cluster and the hosts that are done."""
    turn, lines = schedule.find_turn(task.host), _describe_hooks(task)
    if not (turn and turn.done):
        if turn and turn.is_alone:
            show(f"{task.host} has failed in its turn. Done so far: {', '.join(_list_finished(task)) or 'none'}.")
        for line in lines:
            show(line)
        return pass_on(task)
    failure = _read_failure(task)
    ending = summary.Ending(
        done=turn.done,
        lines=lines,
        failure=f"{task.host} has failed" + (f" at the task '{failure.task}'" if failure.task else ""),
    )
    finished = _list_finished(task)
    return summary.fail_turn(task, ending, finished=finished, is_restart=turn.is_restart, cause=failure.error)


def _describe_hooks(task: Task) -> list[str]:
    """Say whether the operator's hooks have left this host out of service; nothing if it has none."""
    host = task.host
    if hooks.list_unfinished([host]):
        left = f"The 'after' hooks have NOT finished on {host}, so it may still be drained"
        return [f"{left}. The next run of this playbook begins with them."]
    if not read_settings(task).get("before"):
        return []
    if hooks.list_cut_short([host]):
        return [f"The 'before' hooks have begun on {host}, so it may still be drained. It has no 'after' hooks."]
    return [f"No hook has left {host} drained."]


def _list_finished(task: Task) -> list[str]:
    return [host for host in task.variables["ansible_play_hosts_all"] if _is_done(host, current=task.host)]


def _is_done(host: str, *, current: str) -> bool:
    turn, stage = schedule.find_turn(host), schedule.find_stage(host)
    if host == current:
        return stage is Stage.WORKED
    return stage in (Stage.BEGUN, Stage.WORKED) or bool(turn and turn.is_restart and not turn.is_needed)


def _read_failure(task: Task) -> Failure:
    """Return the failure that has led to this rescue, or the first one if an inner rescue has passed it on.

    Ansible names none if an include fails, or if any_errors_fatal sends a host into a rescue for another's failure.
    """
    failed, result = task.variables.get("ansible_failed_task"), task.variables.get("ansible_failed_result")
    if not (failed and result):
        return Failure("", "see the output of Ansible")
    if (failed.get("args") or {}).get("run") == "turn.pass_on":
        return notes.need(_FAILURES.of(task.host))
    items = [each for each in result.get("results") or () if isinstance(each, t.Mapping)]
    codes = dict.fromkeys(str(code) for each in (result, *items) for code in each.get("codes") or ())
    error = "its error is hidden by no_log" if failed.get("no_log") else describe_failure(result)
    return Failure(str(failed.get("name") or failed["action"]), error, list(codes))  # a hook's task may have no name
