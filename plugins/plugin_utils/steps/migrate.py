# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects ``recovery/migration/run.py``, which does the steps of playbook migrate, to Ansible.

The plan of the old cluster is in the variable migrate_old_plan, because it has secrets, which no note may hold.
"""

from __future__ import annotations

import contextlib
import time
import typing as t

from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ...module_utils.common.errors import Problem, end_sentence, read_problem, split_list
from ...module_utils.config.plan_types import Plan, list_voting_nodes
from ...module_utils.config.state_types import HostState
from ...module_utils.deploy.deployed.following import follow_record
from ...module_utils.deploy.plan.clients import describe_connection
from ...module_utils.deploy.plan.group import VARIABLE as GROUP
from ...module_utils.host.coordination import ModuleFailed, Note, Notes
from ...module_utils.recovery.migration import failure_report, run, situation, survey
from ...module_utils.recovery.migration.hosts import NEW, OLD, Gossip, Stalled
from ...module_utils.recovery.migration.situation import Cluster, Rollback, Situation, Wish
from ...module_utils.recovery.migration.steps import STEPS, Progress, Refusal, format_failures, list_hosts
from ...module_utils.recovery.migration.survey import Inspection
from ...module_utils.service.starting.holds import HELD, MIGRATE
from ..common import job, runs
from ..common.action import TaskFailure
from ..common.inventory_variables import Reader
from ..common.plan_problems import detach_problems
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..deploy import open_projections
from ..deploy.inventory_plan import make_plan
from ..recovery.migration_hosts import REMINDER_S, AnsibleHosts, limit_time, list_addresses
from ..windows import migration as windows_migration
from . import lost_hosts, planning, preflight

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

_OLD_PLAN = "migrate_old_plan"
_INSPECTION: Notes[Inspection] = Notes("migrate inspection")  # by host
_GOSSIP: Note[dict[str, Gossip]] = Note("migrate gossip")  # by cluster; empty until it has been read
_STEPS: Note[t.Sequence[str]] = Note("migrate steps")
# Once these exist, all later tasks belong to the rollback.
_ROLLBACK: Note[Rollback] = Note("migrate rollback")
_FAILED_SITUATION: Note[Situation] = Note("migrate failed situation")


def check(task: Task) -> None:
    """Refuse an inventory or options with which no migration is possible."""
    groups, source = task.variables["groups"], _read_old_group(task)
    _refuse(survey.check_source(source, _read_group(task), groups))
    old = planning.fit_to_playbook(make_plan(list(groups[source]), task.variables["hostvars"]), "stop", [])
    if old["problems"]:
        raise TaskFailure.of(old["problems"], f"The inventory of the old cluster, group {source}:")
    _refuse(survey.check_plans(old, task.plan, task.variables["ansible_play_hosts"], _read_wish(task).lost))


def inspect(task: Task) -> None:
    """Find out what this host has, or why it does not answer. A rollback gives it time to return."""
    task.shows_progress = True
    rollback = notes.recall(_ROLLBACK)
    if not rollback:
        _look_in_time(task, str)
        return
    failed = Progress(notes.need(_FAILED_SITUATION), _read_options(task), (), notes)
    began, next_line_s = time.monotonic(), 0.0

    def look() -> bool:
        nonlocal next_line_s
        silent = _look_in_time(task, failed.describe_outage)
        if silent and time.monotonic() - began >= next_line_s:
            next_line_s += REMINDER_S
            show(" ".join(filter(None, [f"{task.host} does not answer.", end_sentence(failed.describe_outage())])))
        return not silent

    failed.await_host(task.host, rollback, look)


def decide(task: Task) -> StepResult:
    """List the tasks of this run, or refuse it. A dry run has only those that change nothing."""
    now, wish = _recall_situation(task)[0], _read_wish(task)
    for node in (*now.old.held, *now.new.held):
        if runs.is_other_run_here(node.holder):
            text = f"it is kept stopped by playbook migrate (run ID {node.holder}), which still runs"
            _refuse([Problem(HELD, text, "Wait for that run to finish", node.name)])
    with _report_refusal():
        progress = Progress.begin(now, wish, notes)
    if "copy" in progress.steps:
        plans, options = _read_plans(task, {}), [node.options for node in (*now.old.nodes, *now.new.nodes)]
        open_projections.require_closed_copy(task, plans[OLD], plans[NEW], options)
    notes.keep(_STEPS, list(progress.steps))
    tasks = []
    for step in progress.steps:
        name = f"Rollback: {STEPS[step].title}" if now.rollback else STEPS[step].title
        tasks.append(job.JobTask(name, step, list_hosts(step, now), is_guarded=step in progress.guarded))
    return job.schedule(do, tasks)


def do(task: Task, *, step: str) -> StepResult:
    """Do this host's part of a step of ``recovery/migration/steps.py``."""
    task.shows_progress = True
    progress, hosts = _recall_progress(task)
    with _report_refusal():
        return {"changed": bool(run.Run(progress, task.host, hosts).do(step))}


def review(task: Task) -> StepResult:
    """Tell whether a step of the outage has failed, and begin the rollback if so."""
    progress = _recall_progress(task)[0]
    rollback = progress.find_rollback()
    if rollback:
        notes.keep(_FAILED_SITUATION, progress.now)
        notes.keep(_ROLLBACK, rollback)
        notes.keep(_GOSSIP, {})
    return {"needs_rollback": bool(rollback)}


def report(task: Task) -> StepResult:
    """Return the lines that end the playbook, or fail if it has not reached its target."""
    progress, hosts = _recall_progress(task)
    if progress.now.rollback:
        lines, problem = failure_report.describe(progress, progress.now.rollback, _read_options(task), hosts)
        text = "\n".join([f"{problem.code}: {problem.text}.", *lines, problem.hint])
        raise TaskFailure(text, [problem.code], problem.remedies)
    lines = [*format_failures(progress.list_failures()), *progress.report]
    if "resume" in progress.steps:
        lines += describe_connection(_read_plans(task, {})[OLD])
    return {"lines": lines}


# -- the inventory and the options -------------------------------------------------------------------------------------


def _read_group(task: Task) -> str:
    return str(task.resolve(task.variables.get(GROUP)) or "eventstore")


def _read_old_group(task: Task) -> str:
    first = task.variables["groups"][_read_group(task)][0]
    return str(Reader.of_host(first, task.variables["hostvars"]).read_if_defined(survey.SOURCE) or "")


def _is_rollback() -> bool:
    return notes.recall(_ROLLBACK) is not None


def _read_wish(task: Task) -> Wish:
    return _read_options(task).reverse() if _is_rollback() else _read_options(task)


def _read_options(task: Task) -> Wish:
    given = read_given(task.variables, task._templar)
    accepted = given.read("accept_loss") or []
    return Wish(
        given.read("stop_cluster") or "",
        given.read(situation.BACK),
        given.read("lost"),
        split_list(accepted) if isinstance(accepted, str) else list(map(str, accepted)),
        task.is_dry_run,
    )


def _read_plans(task: Task, looks: t.Mapping[str, HostState]) -> dict[str, Plan]:
    """Return the plans of both clusters as they are deployed. The task gets that of its host's cluster."""
    plans: dict[str, Plan] = {}
    for cluster, variable in ((OLD, _OLD_PLAN), (NEW, "preflight_plan")):
        plan: Plan = detach_problems(task.variables[variable])[0]
        plans[cluster] = follow_record(plan, {host: looks[host] for host in looks if host in plan["hosts"]}, MIGRATE)
    task.plan = plans[OLD if task.host in plans[OLD]["hosts"] else NEW]
    return plans


# -- the state of both clusters ----------------------------------------------------------------------------------------


def _look_in_time(task: Task, describe_outage: t.Callable[[], str]) -> str:
    """Note what this host has, and return why it does not answer, if so."""
    plans, wish = _read_plans(task, {}), _read_wish(task)
    is_timed = wish.stop_cluster or wish.is_back or _is_rollback()  # a preparation is in no hurry
    try:
        with limit_time(task, plans, describe_outage) if is_timed else contextlib.nullcontext():
            found = _look(task, plans, wish)
    except Stalled as error:
        found = Inspection(f"{error.problem} (eventstore_service_timeout raises this limit)", could_start=True)
    notes.keep(_INSPECTION.of(task.host), found)
    return found.silent


def _look(task: Task, plans: t.Mapping[str, Plan], wish: Wish) -> Inspection:
    probe = lost_hosts.probe_host(task)
    if probe.silent:
        return Inspection(probe.silent)
    # A host that was reinstalled, or whose disk has failed, can be declared lost although it answers.
    is_rollback = _is_rollback()
    may_be_lost = (task.host in wish.lost or is_rollback) and not probe.runs
    try:
        found = _describe_host(task, plans, wish)
    except (ModuleFailed, AnsibleError) as failure:
        if not (may_be_lost or is_rollback):
            raise
        if isinstance(failure, AnsibleConnectionFailure):
            task.forget_temporary_directory()  # Ansible would log in again to remove it, and fail the task
        return Inspection(str(failure), could_start=True)
    if may_be_lost and found.problems and not any(node.is_running for node in found.nodes):
        return Inspection(found.problems[0]["text"], could_start=survey.could_be_started(found.look))
    return found


def _describe_host(task: Task, plans: t.Mapping[str, Plan], wish: Wish) -> Inspection:
    plan, is_new, group = task.plan, task.plan is plans[NEW], _read_group(task)
    look = preflight.inspect_host(task)
    look.pop("warnings", None)
    side = survey.Side(group if is_new else _read_old_group(task), group, wish.lost)
    nodes, problems = survey.describe_host(task.host, plan, side, look)
    hosts = AnsibleHosts(task, plans, group, windows_migration.open_source)
    usage = {node.name: task.call(hosts.locate(node).inspect, counts=wish.is_back) for node in nodes if is_new}
    obstacles = survey.find_obstacles(task.host, plan, look)
    return Inspection(look=look, nodes=nodes, problems=problems, obstacles=obstacles, usage=usage)


def _recall_situation(task: Task) -> tuple[Situation, AnsibleHosts]:
    """Return what this run has found on all hosts at its beginning, and the way to them."""
    groups = {OLD: _read_old_group(task), NEW: _read_group(task)}
    names = [host for group in groups.values() for host in task.variables["groups"][group]]
    found = {host: notes.need(_INSPECTION.of(host)) for host in names}
    plans = _read_plans(task, {host: each.look for host, each in found.items() if not each.silent})
    rollback = notes.recall(_ROLLBACK)
    hosts = AnsibleHosts(task, plans, groups[NEW], windows_migration.open_source, is_rollback=bool(rollback))
    gossip = notes.recall(_GOSSIP) or {cluster: hosts.read_gossip(cluster) for cluster in plans}
    notes.keep(_GOSSIP, gossip)
    old, new = (_describe_cluster(plans[each], groups[each], gossip[each], found) for each in (OLD, NEW))
    usage = {node: used for each in found.values() for node, used in each.usage.items()}
    return Situation(old, new, usage, rollback), hosts


def _describe_cluster(plan: Plan, group: str, gossip: Gossip, found: t.Mapping[str, Inspection]) -> Cluster:
    own = {host: found[host] for host in plan["hosts"]}
    return Cluster(
        plan["cluster_name"],
        group,
        plan["version"],
        nodes=[node for each in own.values() for node in each.nodes],
        silent={host: each.silent for host, each in own.items() if each.silent},
        gossip=gossip,
        problems=[read_problem(problem) for each in own.values() for problem in each.problems],
        voters=len(list_voting_nodes(plan)),
        startable=[host for host, each in own.items() if each.could_start],
        obstacles=[problem for each in own.values() for problem in each.obstacles],
        addresses=list_addresses(plan),
    )


def _recall_progress(task: Task) -> tuple[Progress, AnsibleHosts]:
    now, hosts = _recall_situation(task)
    return Progress(now, _read_wish(task), notes.need(_STEPS), notes), hosts


@contextlib.contextmanager
def _report_refusal() -> t.Iterator[None]:
    try:
        yield
    except Refusal as refusal:
        raise TaskFailure.of([problem.facts() for problem in refusal.problems]) from None


def _refuse(problems: t.Iterable[Problem]) -> None:
    if found := [problem.facts() for problem in problems]:
        raise TaskFailure.of(found)
