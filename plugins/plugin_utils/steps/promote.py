# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook promote: it reads the logs, decides, prepares the stopped nodes, and gives each its role."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace

from ...module_utils.cluster.admin.nodes import ClusterPoller
from ...module_utils.cluster.gossip import election
from ...module_utils.cluster.gossip.report import report
from ...module_utils.cluster.gossip.view import ClusterView
from ...module_utils.common.errors import Problem, ProblemFacts
from ...module_utils.common.wait import wait_until
from ...module_utils.config.plan_types import Plan, list_voting_nodes
from ...module_utils.config.state_types import HostStates, get_host_state
from ...module_utils.database import identity
from ...module_utils.database.log.points import SECOND, read_time
from ...module_utils.deploy.deployed.following import follow_record
from ...module_utils.deploy.fence.record import find_fence
from ...module_utils.deploy.plan.lost import list_lost
from ...module_utils.host.coordination import Note, Notes
from ...module_utils.recovery.failover import catch_up, decision, logs, machines, messages, nodes, refusals, steps
from ...module_utils.recovery.failover.sites import Sites, divide
from ...module_utils.recovery.overtaking import Seen
from ...module_utils.service.providers import keep_installed
from ...module_utils.service.starting import holds
from ..common import job
from ..common.action import TaskFailure
from ..common.playbook_options import list_typed, read_given
from ..common.remote import notes
from ..common.runs import is_other_run_here
from ..common.terminal import show
from ..deploy import hooks, open_projections
from ..recovery import node_logs
from ..service import service_calls
from . import deploy, deploy_services, fence, summary
from .report import end_dry_run

if t.TYPE_CHECKING:
    from ...module_utils.recovery.restore.choice.candidates import CutFacts
    from ..common.step import StepResult, Task

OBSERVED: Notes[logs.Observation] = Notes("log")
DECISION: Note[decision.Decision] = Note("promotion")
OWN_EVENTS: Notes[logs.Own | None] = Notes("own events")

_PASSING_S = 20.0
_PATIENCE_S = 120.0
_UNIX_EPOCH = read_time("1970-01-01T00:00Z") or 0


@dataclass(frozen=True)
class _Seen:
    """One sweep, and what follows from it."""

    cluster: ClusterView
    sites: Sites
    request: steps.Request
    refusal: Problem | None

    @property
    def is_final(self) -> bool:
        return self.refusal is None or self.refusal.code not in refusals.PASSING


# -- the decision ------------------------------------------------------------------------------------------------------


def read_log(task: Task) -> None:
    if task.host_plan["nodes"]:
        notes.keep(OBSERVED.of(task.host), node_logs.observe(task))


def decide(task: Task, *, is_stopped: bool = False) -> StepResult:
    """Ask the nodes, and refuse or print the steps. Return the hosts of each part of the playbook.

    ``is_stopped``: this run has stopped all nodes since it inspected the hosts.
    """
    plan, looks, request = task.plan, task.preflight_results, _read_request(task)
    _refuse([refusals.check_request(plan, request, looks)])
    _refuse(holds.find_foreign_holds(identity.index_seen_nodes(looks), nodes.PLAYBOOK, is_other_run_here))
    seen = _observe(task, looks, request, is_stopped=is_stopped)
    if not is_stopped or seen.refusal:
        _show(messages.format_logs(seen.sites))
    _refuse([seen.refusal])
    if not is_stopped:
        _fail(machines.check_machines(report(seen.cluster), plan, looks, seen.sites, seen.request))
        open_projections.require_closed(task, plan)
    return conclude(task, seen.sites, seen.request, is_stopped=is_stopped)


def _read_request(task: Task) -> steps.Request:
    given = read_given(task.variables, task._templar)
    return steps.Request(
        task.plan["cluster_name"],
        task.plan["cluster_size"],
        lost=list_lost(task.plan),
        given_up=given.read("start_empty"),
        typed=list_typed(nodes.PLAYBOOK, given),
    )


def _make_poller(task: Task, plan: Plan, hosts: t.Container[str]) -> ClusterPoller:
    endpoints = [endpoint for endpoint in plan["endpoints"] if endpoint["host"] in hosts]
    return ClusterPoller(endpoints, plan["cluster_size"], task.load_trust(plan["tls"]))


def _observe(task: Task, looks: HostStates, request: steps.Request, *, is_stopped: bool) -> _Seen:
    """Ask the nodes at their deployed addresses, until no refusal is left that can be over in a moment."""
    read = {host: notes.need(OBSERVED.of(host)).log for host in looks if task.plan["hosts"][host]["nodes"]}
    deployed = follow_record(task.plan, looks, nodes.PLAYBOOK)
    poll = _make_poller(task, deployed, read if is_stopped else deployed["hosts"])

    def observe() -> _Seen:
        cluster = poll()
        found = nodes.describe_nodes(task.plan, looks, read, cluster)
        if is_stopped:
            found = [replace(node, runs=False, is_held=True) for node in found]
        sites = divide(found, request.given_up)
        kept = find_fence({node.host: looks[node.host] for node in sites.current})
        known = {*read, *(kept["against"] if kept else ())}
        asked = replace(request, absent_voters=nodes.list_absent_voters(cluster, known))
        return _Seen(cluster, sites, asked, refusals.find_refusal(sites, asked))

    seen = observe()
    if not seen.sites.leader and not is_stopped:
        current = [node.host for node in seen.sites.current]
        election.await_election_end(_make_poller(task, deployed, current or read))
    elif seen.is_final:
        return seen
    return wait_until(observe, lambda each: each.is_final, timeout_s=_PASSING_S, longest_pause_s=0.5).last


def conclude(task: Task, sites: Sites, request: steps.Request, *, is_stopped: bool) -> StepResult:
    """Do the part of ``decide`` that follows the refusals."""
    now = notes.need(OBSERVED.of(t.cast("nodes.FailoverNode", sites.best).host)).time
    made = decision.make(sites, request, _UNIX_EPOCH + int(now * SECOND))
    notes.keep(DECISION, made)
    if not is_stopped:
        _show(messages.format_steps(sites, made.steps, is_full_stop=made.is_full_stop, forks=bool(made.fork)))
    return {
        "changed": bool(made.steps and task.is_dry_run),
        "warnings": made.repairs,
        "steps": [_describe_step(made, number) for number in range(len(made.steps))],
        "stops": made.stops,
        "installs": [*made.returning, *made.new],
        "turns": [*made.stops, *(host for step in made.steps for host in step["starts"])],
        "left_stopped": made.left_stopped,
        "prepares": bool(made.stops or made.new),
        "is_full_stop": made.is_full_stop,
        "runs_hooks": made.runs_hooks,
        "has_old_data": bool(made.returning or made.returned),
        "only_previews": _only_previews(task, made),
    }


def _describe_step(made: decision.Decision, number: int) -> StepResult:
    """``changes``: the hosts that start, and were not prepared together with others."""
    step = made.steps[number]
    return {**step, "number": number, "changes": [host for host in step["starts"] if host not in made.stops]}


def _only_previews(task: Task, made: decision.Decision) -> bool:
    return task.is_dry_run or made.unconfirmed is not None


def choose_fence(task: Task) -> StepResult:
    """Keep the fence of the current site. Only a failover makes a new one."""
    made = notes.need(DECISION)
    return fence.choose(task, valid=made.current, lost=list_lost(task.plan) if made.fork else [])


def end_preview(task: Task) -> None:
    """Refuse a real run for which the name of the cluster was not typed."""
    if not task.is_dry_run:
        _refuse([notes.need(DECISION).unconfirmed])


def show_result(task: Task) -> None:
    """Print the outcome of a dry run, or the summary of ``finish`` with the events that only the old site has."""
    if task.is_dry_run:
        _end_dry_run(task, notes.need(DECISION))
    else:
        _show_summary(task, _describe_own_events(task))


def _show_summary(task: Task, lines: list[str]) -> None:
    _leave_out_lost(task)
    summary.show(task, lines=lines)


def _end_dry_run(task: Task, made: decision.Decision) -> None:
    hosts = task.variables["ansible_play_hosts"] if made.steps or made.stops or made.new else []
    outcome = "the steps above would be run" if hosts else "no node would change its role"
    end_dry_run(task, [f"{task.plan['cluster_name']}: {outcome} (check mode)"], hosts)


# -- the nodes that stop together --------------------------------------------------------------------------------------


def hold(task: Task) -> StepResult | None:
    """Stop a node together with others. Its hold names the options with which a later run goes on."""
    if task.host in notes.need(DECISION).new:
        return None
    require_as_seen(task)
    given = read_given(task.variables, task._templar)
    arguments = {
        "lost": ",".join(list_lost(task.plan)),
        "stop_cluster": given.read("stop_cluster"),  # also keeps release_hold out: see Hold.may_be_released
        "start_empty": ",".join(given.read("start_empty")),
        "fence": given.read("fence") or "",
        "archive_closed": given.read("archive_closed") or "",
    }
    return service_calls.bring(task, service_calls.Intent("stopped", hold=holds.PROMOTE, hold_arguments=arguments))


def require_as_seen(task: Task) -> None:
    """Before a stop, refuse if another run has worked on the node since this one has read its log."""
    history = notes.need(OBSERVED.of(task.host)).log["history"]
    seen = Seen.of(get_host_state(task.variables)["nodes"][0])._replace(history=history)
    task.call(logs.require_as_seen, node_logs.locate(task), seen)


def list_preparations(task: Task) -> StepResult:
    """Schedule what the stopped nodes need before the first start.

    Each task ends on all hosts before the next begins: one old node with a new file, beside one that runs, joins the
    two sites.
    """
    made = notes.need(DECISION)
    tasks = [
        job.JobTask("Set aside the old site's data", "put_aside", made.returning),
        # Before the fence: a node with the fence and without the mark would pass for one of the old site.
        job.JobTask("Record the promotion in each data directory", "mark", made.fork["hosts"] if made.fork else []),
        job.JobTask("Fence the old site", "fence", task.variables["ansible_play_hosts"]),
        job.JobTask("Write the certificates and the files for the new roles", "write", [*made.stops, *made.new]),
        # After the fence and the files: with its new mark, a node counts as one of the current site.
        job.JobTask("Keep the part of the old site's log that is still valid", "rewind", made.rewound),
    ]
    return job.schedule(prepare, [each for each in tasks if each.hosts])


def prepare(task: Task, *, step: str) -> StepResult | None:
    """Do a task of ``list_preparations``."""
    task.shows_progress = True
    return _PREPARATIONS[step](task)


def _put_aside(task: Task) -> StepResult:
    return {"changed": task.call(logs.put_aside, node_logs.locate(task), notes.need(DECISION).history)}


def _mark(task: Task) -> StepResult:
    fork = t.cast("steps.Fork", notes.need(DECISION).fork)
    proposal = fork["proposal"] if task.host_plan["nodes"][0]["role"] == "voting" else None
    task.call(logs.mark, node_logs.locate(task), fork["history"], task.plan["version"], proposal)
    return {"changed": True}


def _rewind(task: Task) -> StepResult:
    made = notes.need(DECISION)
    kept = t.cast("CutFacts", made.kept)  # no node is rewound without it
    warning = task.call(logs.rewind, node_logs.locate(task), kept, made.history, task.plan["version"])
    if warning:
        task.warn(warning)
    return {"changed": not warning}


_PREPARATIONS: dict[str, t.Callable[[Task], StepResult | None]] = {
    "put_aside": _put_aside,
    "mark": _mark,
    "fence": fence.write,
    "write": deploy.configure,
    "rewind": _rewind,
}


# -- one step after the other ------------------------------------------------------------------------------------------


def require_space(task: Task) -> None:
    """Fail if the node is empty, and the leader's log does not fit. After a full stop that would prolong the outage."""
    made = notes.need(DECISION)
    if task.host in made.empty and not made.is_full_stop:
        task.call(logs.require_space, node_logs.locate(task).db, made.log_size)


def stop(task: Task) -> StepResult:
    """Stop and hold a node that changes its role under a leader. es_service checks the quorum, whatever was typed."""
    require_as_seen(task)
    _leave_out_lost(task)
    return service_calls.bring(task, service_calls.Intent("stopped", hold=holds.PROMOTE, override=""))


def start(task: Task) -> StepResult:
    """Start a node in its planned role. es_service checks that a voter has a place."""
    _leave_out_lost(task)
    consent = service_calls.read_consent(task.variables, task._templar)
    if notes.need(DECISION).is_full_stop and not get_host_state(task.variables)["nodes"][0].get("has_data"):
        # An empty voter may be a part of the first majority, as the best log is a part of it too.
        consent = replace(consent, new_cluster=task.plan["cluster_name"])
    elif "new_cluster" not in read_given(task.variables, task._templar).passed:
        consent = replace(consent, new_cluster="")
    intent = service_calls.Intent("started", redefine=[keep_installed.ALL], hold=holds.PROMOTE, override="")
    return service_calls.make_calls(task, service_calls.build_calls(task.plan, task.host, intent, consent))


def _leave_out_lost(task: Task) -> None:
    task.plan = task.variables["preflight_plan"] = _reduce_plan(task, notes.need(DECISION))


def _reduce_plan(task: Task, made: decision.Decision) -> Plan:
    """Return the plan of the hosts that the cluster goes on with."""
    plan = task.plan
    endpoints = [endpoint for endpoint in plan["endpoints"] if endpoint["host"] in (*made.current, *made.returning)]
    hosts = {host: planned for host, planned in plan["hosts"].items() if host in task.variables["ansible_play_hosts"]}
    reduced: Plan = {**plan, "lost": [], "hosts": hosts, "endpoints": endpoints}
    return {**reduced, "cluster": {**plan["cluster"], "endpoints": endpoints}}


def redeploy(task: Task) -> StepResult:
    """Write the files for the new roles, and set up the services, the exporter and the timers for them."""
    written = deploy.write_files(task)
    task.plan = {**task.plan, "cluster": _reduce_plan(task, notes.need(DECISION))["cluster"]}
    started = deploy_services.start(task, replace(deploy_services.WITH_FILES, hold=holds.PROMOTE, override=""))
    return {**started, **service_calls.combine([written, started])}


def await_log(task: Task, *, number: int) -> None:
    """Wait until the nodes that a step concerns have their roles and the log of the leader."""
    if roles := notes.need(DECISION).steps[number]["follow"]:
        catch_up.await_log(_make_poller(task, task.plan, roles), roles, patience_s=_PATIENCE_S, tell=show)


def release(task: Task) -> StepResult:
    """Remove the hold of a node that stays stopped."""
    return {"changed": task.call(logs.release, node_logs.locate(task))}


# -- the outcome -------------------------------------------------------------------------------------------------------


def finish(task: Task) -> StepResult:
    """Wait for the cluster, and summarise it with the fence, how clients connect, and what is left to do."""
    made = notes.need(DECISION)
    lines = [*fence.describe(task), *messages.format_end(task.plan, made.history), *made.repairs]
    if not made.runs_hooks:
        lines += hooks.note_skipped(task, task.preflight_results)
    _leave_out_lost(task)
    ending = summary.Ending("quorum", done="in its planned roles", lines=lines, is_deferred=True)
    return summary.finish(task, ending).to_result()


def count_own_events(task: Task) -> None:
    """Find the events that only this node has, in the log that it had before it returned."""
    made = notes.need(DECISION)
    if task.host in (*made.returning, *made.returned):
        is_aside = task.host in made.returned or not _only_previews(task, made)
        task.shows_progress = True
        try:
            own = task.call(logs.compare, node_logs.locate(task).db, made.kept, is_aside=is_aside)
        except Exception:
            _show_summary(task, [])  # the roles have changed, and the run ends here
            raise
        notes.keep(OWN_EVENTS.of(task.host), own)


def report_own_events(task: Task) -> None:
    """Print how many events only the old site has."""
    _show(_describe_own_events(task))


def _describe_own_events(task: Task) -> list[str]:
    found = {host: notes.recall(OWN_EVENTS.of(host)) for host in task.variables["ansible_play_hosts"]}
    voters = {name.partition("/")[0] for name in list_voting_nodes(task.plan)} - set(notes.need(DECISION).returning)
    return messages.format_own_events({host: own for host, own in found.items() if own}, voters)


def _show(lines: t.Iterable[str]) -> None:
    for line in lines:
        show(line)


def _refuse(problems: t.Iterable[Problem | None]) -> None:
    _fail([problem.facts() for problem in problems if problem])


def _fail(problems: t.Sequence[ProblemFacts]) -> None:
    if problems:
        raise TaskFailure.of(problems)
