# SPDX-License-Identifier: GPL-3.0-or-later
"""The tasks of playbook restore, which playbook clone has too. ``recovery/restore/steps/schedule.py`` lists most.

The coordinator does all steps that concern data. The others check the hosts, and stop and start the services.
"""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleConnectionFailure

from ...module_utils.common.errors import Problem
from ...module_utils.config.state_types import get_host_state
from ...module_utils.deploy.plan import lost
from ...module_utils.deploy.reports.summary import format_play_outcome
from ...module_utils.recovery.restore.steps import schedule
from ..common import job
from ..common.action import TaskFailure
from ..common.playbook_options import Given, list_typed
from ..common.remote import notes
from ..common.remote.logins import visit_host
from ..recovery import restore_services
from . import backlogs, preflight, report, restore_host, summary

if t.TYPE_CHECKING:
    from ...module_utils.recovery.restore.steps.run import RestoreRun
    from ..common.step import StepResult, Task


def inspect(task: Task) -> StepResult:
    """Return what preflight finds on this host, or in ``silent`` why it does not answer."""
    request = restore_host.read_request(task)
    if dropped := [host for host in request.hosts if host not in task.variables["ansible_play_batch"]]:
        raise TaskFailure(  # it would miss its part of the restore
            f"A restore needs all its hosts, but {', '.join(dropped)} failed earlier in this run. Nothing was "
            "restored. Fix the error above, and run the playbook again"
        )
    may_be_silent = task.host_plan["platform"] == "linux" and not request.prepares_clone  # which takes no lost hosts
    return preflight.inspect(task, may_be_silent=may_be_silent)


def require_hosts(task: Task) -> None:
    """Fail if a host has not answered. It could start later with the data from before."""
    hostvars, request = task.variables["hostvars"], restore_host.read_request(task)
    silent = {host: why for host in request.hosts if (why := get_host_state(hostvars[host]).get("silent"))}
    if silent:
        typed = list_typed("restore", Given(hostvars[task.host].get, passed=()))
        asked = lost.PlaybookRun("restore", list(request.lost_hosts), typed, list(request.hosts))
        found = lost.decide(task.plan, asked, lost.Probes(silent, [], []), members=[])
        if isinstance(found, Problem):
            raise TaskFailure.of([found.facts()])


def look(task: Task) -> None:
    """List the backups of this host, and check that its nodes would keep restored data."""
    restore_host.coordinate(task, restore_host.open_run(task), "look")


def find(task: Task) -> StepResult:
    """Find the backup, also on the hosts outside of --limit, and decide whether the restore begins or continues."""
    run = restore_host.open_run(task)
    for host in run.request.other_hosts:
        try:
            _coordinate_outside(task, run, host, "look")
        except AnsibleConnectionFailure as error:  # noqa: PERF203 -- each turn logs in
            task.warn(f"The backups on {host} were not listed: {' '.join(error.message.split())}")
    return {"changed": restore_host.coordinate(task, run, "decide")}


# -- the steps of the schedule -----------------------------------------------------------------------------------------


def prepare(task: Task) -> StepResult:
    """List the tasks that plan the restore, and stage its files."""
    return _list_tasks(task, schedule.PREPARE)


def exchange(task: Task) -> StepResult:
    """List the tasks that stop the nodes, and replace their data."""
    return _list_tasks(task, schedule.EXCHANGE)


def _list_tasks(task: Task, phase: t.Iterable[schedule.Step]) -> StepResult:
    run = restore_host.open_run(task)
    hosts = {schedule.Where.EACH: run.request.hosts, schedule.Where.FIRST: run.request.hosts[:1]}
    return job.schedule(do, [job.JobTask(it.title, it.name, hosts[it.where]) for it in phase if it.is_needed(run)])


def do(task: Task, *, step: str) -> StepResult | None:
    """Do this host's part of a step of the schedule."""
    run = restore_host.open_run(task)
    if step in ("retry_stop", "stop"):  # in the same task, because a run can stand still between two
        run.require_approved_plan()
        restore_host.coordinate(task, run, "confirm")
    if step in _OWN_STEPS:
        return _OWN_STEPS[step](task, run)
    return {"changed": restore_host.coordinate(task, run, step)}


def _describe_outside(task: Task, run: RestoreRun) -> None:
    for host in run.outside_sources:
        _coordinate_outside(task, run, host, "describe")


def _relay_outside(task: Task, run: RestoreRun) -> None:
    for host in run.outside_sources:
        _coordinate_outside(task, run, host, "relay")


def _coordinate_outside(task: Task, run: RestoreRun, host: str, step: str) -> None:
    with visit_host(task, host) as visitor:
        visitor.plan = task.plan
        restore_host.coordinate(visitor, restore_host.open_run(visitor, run.request), step)
        for warning in visitor.passed_on.get("warnings", ()):
            task.warn(warning)


def _warn(task: Task, _run: RestoreRun) -> None:
    backlogs.warn_of_restore(task)


def _relay(task: Task, run: RestoreRun) -> None:
    with notes.lock_note("restore relay"):  # each host adds what the others did not have
        restore_host.coordinate(task, run, "relay")


_OWN_STEPS: dict[str, t.Callable[[Task, RestoreRun], StepResult | None]] = {
    "describe_outside": _describe_outside,
    "warn": _warn,
    "try_stop": restore_services.try_stop,
    "relay": _relay,
    "relay_outside": _relay_outside,
    "retry_stop": restore_services.retry_stop,
    "stop": restore_services.stop,
}


# -- after the exchange ------------------------------------------------------------------------------------------------


def start(task: Task) -> StepResult:
    """Start the services. A run that has not stopped them must not release the holds of another one."""
    run = restore_host.open_run(task)
    if not run.plan.must_replace:
        restore_host.coordinate(task, run, "confirm")
    return restore_services.start(task, run)


def review(task: Task) -> None:
    """Describe the logs that were set aside on this host."""
    restore_host.coordinate(task, restore_host.open_run(task), "review")


def wait(task: Task) -> StepResult:
    """Wait until all nodes are in sync, and prepare the summary with the advice, which says how to undo the restore."""
    run = restore_host.open_run(task)
    advice = restore_host.make_coordinator(task, run).advise()
    resumed = "restored by the interrupted run, and started with all events written since,"
    done = "restored" if run.plan.must_replace else resumed
    ending = summary.Ending(
        done=done, lines=advice["to_do"], operation=advice, sets_login=not run.request.other_hosts, is_deferred=True
    )
    notes.keep(restore_host.UNDO, advice["to_do"][-1])
    try:  # with a quorum alone, the last node could still be copying data
        return summary.finish(task, ending).to_result()
    except TaskFailure as failure:
        if run.request.other_hosts:
            raise
        text = (
            f"{failure.text} The nodes were started with the backup, and may still be opening it. To finish, run this "
            "playbook again with the same arguments: it keeps the events that were written since. "
            f"{advice['to_do'][-1]}"
        )
        raise TaskFailure(text, t.cast("list[str] | None", failure.result.get("codes"))) from None


@restore_host.tell_undo_on_failure()
def finish(task: Task) -> StepResult:
    """Record the end of the restore, and remove what only it has needed.

    Until then, the same command finishes the restore. Afterwards, that command is refused.
    """
    run = restore_host.open_run(task)
    has_finished = restore_host.coordinate(task, run, "finish")
    return {"changed": restore_host.coordinate(task, run, "tidy") or has_finished}


@restore_host.tell_undo_on_failure()
def summarize(task: Task) -> None:
    """Show the cluster, what was restored, and then the advice. A dry run says on which hosts it would restore."""
    run = restore_host.open_run(task)
    if task.is_dry_run:
        hosts = run.request.hosts
        report.end_dry_run(task, format_play_outcome(run.cluster, "restored", hosts, hosts, check=True), hosts)
        return
    with restore_host.report_failures():
        lines = [] if run.request.other_hosts else restore_host.make_coordinator(task, run).summarize()
    summary.show(task, lines=lines)
