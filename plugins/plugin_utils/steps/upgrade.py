# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the playbooks rolling_upgrade and full_stop_upgrade, in their order.

Each host keeps a note of the projections that ran and of the end of the log, so that any later run can check the new
version and the way back. Where to go on after an interruption follows from the version that each host runs or last ran.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ansible.utils.display import Display

from ...module_utils.cluster.admin.nodes import ClusterPoller
from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common import server_traits
from ...module_utils.config.state_types import get_host_state
from ...module_utils.database import old_index
from ...module_utils.deploy.plan.lost import list_lost
from ...module_utils.deploy.upgrade import refusals, status, way_back
from ...module_utils.deploy.upgrade.note import Note, format_note
from ...module_utils.deploy.upgrade.obstacles import assessment
from ...module_utils.service.providers import keep_installed
from ...module_utils.service.result_types import AnyResult
from ...module_utils.service.units.planned import locate_data
from ..common.action import TaskFailure
from ..common.command_line import read_command_line
from ..common.playbook_options import Given, list_typed, read_given
from ..common.refusals import describe_failure
from ..common.remote import notes
from ..deploy import inventory_plan, upgrade_scan
from ..service import schedule, service_calls
from ..service.switchover import Operator
from . import backlogs, deploy, hooks, report, summary, turn, upgrade_projections, upgrade_review, upgrade_run
from .upgrade_run import DECISION, FAILURE, FOUND, IS_CHECKED, REVIEW, UpgradeRun

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

_STABLE_S = 5.0


def decide(task: Task, *, stops_all: bool = False) -> StepResult:
    """Show the route to the planned version, and refuse its first hop unless that may begin now."""
    looks = upgrade_run.read_reached(task)
    verdict = refusals.check(get_gossip(task.variables), task.plan, looks, _read_request(task, stops_all=stops_all))
    report.tell(task, lines=verdict.lines, failure=verdict.refusal)
    notes.keep(DECISION, upgrade_run.Decision(verdict.hop, stops_all))
    run, stopped = UpgradeRun(task), status.list_stopped_machines(looks)
    done = f"{'running' if run.goes_back else 'upgraded to'} {run.plan['version']}"
    for host in () if stops_all else looks:
        is_needed = host in run.changing_hosts and host not in stopped  # a stopped one starts before the turns
        schedule.assign(task, host, schedule.Turn(done, is_needed, is_restart=True))
    return {
        "has_hop": bool(run.hop),
        "changing": run.changing_hosts,
        "stopped": stopped,
        "goes_back": run.goes_back,
        "pauses": run.pauses,
    }


def _read_request(task: Task, *, stops_all: bool) -> refusals.Asked:
    given, command = read_given(task.variables, task._templar), read_command_line()
    asked = refusals.Asked(
        stop_all=stops_all,
        accept=given.read("upgrade_accept") or "",
        stop_cluster=given.read("stop_cluster") or "",
        check=task.is_dry_run,
        start=given.read("upgrade_from") or "",
        shortest=given.read("upgrade_shortest"),
        abandon=given.read("upgrade_abandon") or "",
        pause=given.read(way_back.PAUSE),
        to=given.read("upgrade_to") or "",
        is_limited=bool(command.limit),
    )
    # A wrapper playbook passes the options of the request without -e.
    repeated = {*command.names, "stop_cluster", "upgrade_accept", "upgrade_from", "upgrade_shortest"}
    repeated |= {"upgrade_abandon", way_back.PAUSE}
    typed = list_typed(asked.playbook, Given(lambda name: given.resolve(name) if name in repeated else None, passed=()))
    return replace(asked, typed={"eventstore_version": task.plan["version"], **typed} if asked.abandon else typed)


def plan_previous(task: Task) -> StepResult:
    """Return the plan with the version and the TLS of the running nodes. It has secrets, so the task needs no_log."""
    run, plan = UpgradeRun(task), task.plan
    if run.hop:
        plan = inventory_plan.make_plan(
            list(plan["hosts"]), task.variables["hostvars"], run.hop["from"], run.hop["tls"]
        )
        plan["lost"] = list(list_lost(run.plan))
    return {"plan": plan, "losing_managers": run.changing_hosts if plan["mode"] != run.plan["mode"] else []}


def inspect(task: Task) -> None:
    """Note what this host has: the note of an unfinished upgrade, its chunks, and indexes that may need a rebuild."""
    hop = UpgradeRun(task).hop
    if task.host_plan["nodes"]:
        may_rebuild = bool(hop and old_index.may_rebuild(hop["from"], hop["to"]))
        notes.keep(FOUND.of(task.host), upgrade_run.inspect_host(task, with_indexes=may_rebuild))


def review(task: Task) -> None:
    """Make the checks before the first change, once for all hosts."""
    run = UpgradeRun(task)
    run.use_previous_plan()
    found = {host: each for host in run.plan["hosts"] if (each := notes.recall(FOUND.of(host)))}
    notes.keep(REVIEW, upgrade_review.review(run, found))


def stage(task: Task, *, copy_of: str | None = None) -> StepResult:
    """Install the planned version, and write its configuration next to the one in use.

    On the way back, the archive of the inventory may be that of the abandoned version, so installed software stays.
    """
    is_kept = UpgradeRun(task).goes_back and get_host_state(task.variables).get("software_installed")
    suffix = f".{task.plan['version']}"
    return deploy.bring(
        task, has_software=not is_kept, has_certificates=True, has_files=True, copy_of=copy_of, suffix=suffix
    )


def write_note(task: Task) -> StepResult | None:
    run = UpgradeRun(task)
    if run.review.note is None or not run.hop or run.goes_back:
        return None
    note = run.review.note._replace(is_paused=run.pauses)
    return {"changed": upgrade_run.replace_note(task, format_note(note))}


def find_leader(task: Task) -> StepResult:
    """Note the running projections, and tell whether the turns have to wait for what an earlier run has left."""
    run = UpgradeRun(task)
    stopped = run.list_stopped_hosts()
    # A cluster without quorum was accepted only if the upgrade is its cure: old nodes that no longer replicate.
    keeps_quorum = run.hop and not stopped and get_gossip(task.variables)["has_quorum"]
    answer = summary.finish(
        task, summary.Ending("quorum" if keeps_quorum else summary.NONE, settle_s=0, is_shown=False)
    )
    is_interrupted = stopped or run.assess().problems or hooks.list_unfinished(task.variables["ansible_play_hosts"])
    return {**answer.to_result(), "is_interrupted": bool(is_interrupted)}


def protect_subscriptions(task: Task) -> None:
    """Fail before the first stop if an election would make a group skip events. A dry run, which stops none, asks too.

    A run that finds stopped hosts has to start them in any case.
    """
    run = UpgradeRun(task)
    if not run.hop:
        return
    run.use_previous_plan()
    cluster = task.plan["cluster"]
    if task.is_dry_run:
        trust = task.load_trust(cluster["tls"])
        seen = ClusterPoller(cluster["endpoints"], cluster["cluster_size"], trust)()
        operator = Operator(task.variables, task._templar, task.login)
        run.warn(operator.protect_subscriptions(seen, trust, run.given.read("stop_wait")))
    elif not run.list_stopped_hosts():
        backlogs.protect_cluster(task, cluster, run.changing_hosts)


def prepare_stopped(task: Task) -> StepResult | None:
    """Make the checks that are due before the stopped hosts start in the new version."""
    run = UpgradeRun(task)
    stopped = run.list_stopped_hosts()
    return _prepare_change(run, stopped) if stopped and not run.goes_back else None


def start(task: Task) -> StepResult:
    """Start this host's stopped services in the new version."""
    run = UpgradeRun(task)
    if task.host in run.changing_hosts:
        intent = replace(run.make_intent("restarted"), previous=run.previous)
    else:  # a killed run may have replaced the files, and not yet the unit
        intent = replace(run.make_intent("started"), redefine=[keep_installed.ALL])
    result = service_calls.bring(task, intent)
    schedule.advance(task.host, schedule.Stage.WORKED)
    return result


def record_failure(task: Task) -> None:
    """In a rescue, note why this host has not started. It stays in the play, so that ``refuse`` can describe it."""
    error = describe_failure(task.variables.get("ansible_failed_result") or {})
    notes.keep(FAILURE.of(task.host), error or "another host has failed")


def assess(task: Task) -> StepResult:
    """Tell whether a host has failed or dropped out, or a node keeps a full stop from going on."""
    return {"is_stuck": bool(UpgradeRun(task).assess().problems)}


def refuse(task: Task) -> None:
    """Fail with the state of each host and the next command, unless a second look has found nothing wrong."""
    found = UpgradeRun(task).assess()
    if found.problems:
        raise TaskFailure.of([], "\n".join([*found.problems, *found.lines]))


def await_resumed(task: Task) -> StepResult:
    """Wait for the hosts that were stopped, or else before hooks return a host to service.

    ``unfinished``: the hosts that now finish the hooks of an earlier run. Neither a node that is unhealthy on the new
    version nor a smoke test that fails on it may block the way back.
    """
    run = UpgradeRun(task)
    unfinished = hooks.list_unfinished(task.variables["ansible_play_hosts"])
    is_stalled = run.hop and get_gossip(task.variables).get("is_stalled")  # which only the next turn cures
    result: StepResult = {}
    if run.list_stopped_hosts():
        result = summary.finish(task, summary.Ending()).to_result()
    elif unfinished and not (run.goes_back or is_stalled):
        result = summary.finish(task, summary.Ending(is_shown=False)).to_result()
    going_back = schedule.list_waiting(unfinished) if run.goes_back else []
    return {**result, "unfinished": [host for host in unfinished if host not in going_back]}


def prepare_turn(task: Task) -> StepResult:
    """Do as ``turn.decide``. Before the turn, move the leader and make the checks that are due; a pause ends here."""
    decided = turn.decide(task)
    if not decided["is_now"]:
        return decided
    run = UpgradeRun(task)
    schedule.advance(task.host, schedule.Stage.IDLE)  # until it has passed the checks, it counts as an old host
    checked = _prepare_change(run, [task.host]) or {}
    if not checked.get("is_paused"):
        schedule.advance(task.host, schedule.Stage.BEGUN)
    return {**decided, **checked, "is_now": not checked.get("is_paused")}


def fail_turn(task: Task) -> StepResult:
    """Do as ``turn.fail``, after enabling the projections if all nodes run one version."""
    run = UpgradeRun(task)
    if schedule.find_stage(task.host) is schedule.Stage.IDLE:  # a check has refused the turn, and has said all
        return turn.pass_on(task)
    if run.review.disabled:
        upgrade_projections.enable_after_failure(run)
    return turn.fail(task)


class _Preparation(AnyResult, total=False):
    is_paused: bool


def _prepare_change(run: UpgradeRun, hosts: t.Sequence[str]) -> _Preparation | None:
    note = run.review.note
    if note is None or run.task.is_dry_run:
        return None
    if run.goes_back:
        rollback = run.make_rollback(note)
        rollback.check_turn(run.search_log, run.review.position)
        return {"changed": rollback.changed, "warnings": rollback.warnings}
    if run.review.disabled and upgrade_projections.must_stop(run):
        if set(hosts) <= set(run.list_stopped_hosts()):  # there may be no leader until they run
            return None
        upgrade_projections.disable(run)  # each time, as StartStandardProjections lets a new leader enable some again
        return {"changed": True}
    return _prepare_leader(run, note, hosts)


def _prepare_leader(run: UpgradeRun, note: Note, hosts: t.Sequence[str]) -> _Preparation | None:
    old_hosts = run.list_old_voters()
    is_last = old_hosts and set(old_hosts) <= set(hosts)
    if not is_last and not server_traits.can_replicate(note.new, note.old):
        upgrade = run.make_upgrade(note)
        upgrade.keep_old_leader(hosts)
        return {"changed": upgrade.changed, "warnings": upgrade.warnings}
    if not is_last or way_back.explain_no_pause(run.plan, note.old, note.new):
        return None
    upgrade = run.make_upgrade(note)
    upgrade.check_before_last(old_hosts[0])
    notes.keep(IS_CHECKED, True)
    return {"changed": upgrade.changed, "warnings": upgrade.warnings, "is_paused": run.pauses}


def enable_projections(task: Task) -> StepResult | None:
    """Enable the projections that this run or an earlier one has stopped."""
    run = UpgradeRun(task)
    if task.is_dry_run or not run.review.disabled:
        return None
    upgrade_projections.enable(run)
    return {"changed": True}


def conclude(task: Task) -> StepResult | None:
    """Do as ``enable_projections``. Then wait until the cluster is stable, and prepare the summary."""
    run, enabled = UpgradeRun(task), enable_projections(task) or {}
    done = f"{'taken back' if run.goes_back else 'upgraded'} to {run.plan['version']}"
    if task.is_dry_run and run.stops_all and run.previous["endpoints"] != run.plan["endpoints"]:
        # The nodes of 5.x still run, and do not answer as later ones do.
        report.end_dry_run(task, report.format_outcome(task, done), run.changing_hosts)
        return None
    if not run.hop:
        done = "checked, with nothing to upgrade,"
    ending = summary.Ending(
        settle_s=_STABLE_S, checks_version=not run.pauses, done="" if run.pauses else done, is_deferred=True
    )
    return {**summary.finish(task, ending).to_result(), **enabled}


def finish(task: Task) -> StepResult | None:
    """Make the checks at the end, once for all hosts. If they fail, the notes stay, so the next run checks again."""
    run = UpgradeRun(task)
    note = run.review.note
    if note is None or run.goes_back:
        return None
    has_gained_tls = run.plan["tls"] and not server_traits.traits(note.old).tls
    if note.projections and has_gained_tls and not task.login.password:
        return {"warnings": [f"On {note.new}, the projections cannot be checked without eventstore_admin_password"]}
    upgrade = run.make_upgrade(note)
    if task.is_dry_run:
        upgrade.describe_dry_run()
        return None
    if assessment.skips_checkpoint(note.old, note.new):  # shown at once, as the next check can fail
        for warning in upgrade_scan.describe_skipped_events(task, run.plan, get_gossip(task.variables), note.position):
            Display().warning(warning)
    upgrade.check_at_end(run.list_old_voters() if run.pauses else [], was_checked=notes.recall(IS_CHECKED) or False)
    return {"changed": upgrade.changed, "warnings": upgrade.warnings}


def forget(task: Task) -> StepResult | None:
    """Remove the note from this host, and the indexes that were set aside, unless the upgrade is paused."""
    if UpgradeRun(task).pauses:
        return None
    indexes = [locate_data(node).index for node in task.host_plan["nodes"]]
    return {"changed": upgrade_run.replace_note(task, "", indexes)}
