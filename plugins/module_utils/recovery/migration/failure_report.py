# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the operator where a failed switch or return has ended, and what to run next."""

from __future__ import annotations

import typing as t

from ...common.errors import Playbook, Problem, Remedy, end_sentence, format_problem_lines, join_list
from ...common.meter import format_duration
from ...deploy.plan.group import VARIABLE as GROUP
from ...deploy.upgrade.obstacles.assessment import ACCEPT
from ...service.starting.holds import MIGRATE
from . import step_notes
from .hosts import NEW, OLD, Hosts
from .situation import BACK, OLD_EVENTS, UNFINISHED, Cluster, Failure, Rollback, Situation, Wish
from .steps import STEPS, Kind, Progress, can_leave_out, format_failures

ROLLED_BACK = "migration-rolled-back"


def describe(progress: Progress, rollback: Rollback, typed: Wish, hosts: Hosts) -> tuple[list[str], Problem]:
    """Return what has happened, and the error of the run. ``progress``: that of its rollback."""
    now, failures = progress.now, progress.list_failures()
    lines = [*format_failures(rollback.failures), *progress.report]
    lines += (f"In the rollback: {line}" for line in format_failures(failures))
    silent = {host: why for host, why in {**now.old.silent, **now.new.silent}.items() if host not in typed.lost}
    lines += (f"{host} does not answer: {end_sentence(why)}" for host, why in silent.items())
    if unanswered := _list_unanswered([*rollback.failures, *failures]):
        lines.append(f"A task that got no answer may still go on, when {', '.join(unanswered)} can work again.")
    former, target = now.order(typed)
    failed = f"the {'return' if typed.is_back else 'switch'} to {target.name} has failed"
    undo = build_command(now, typed._replace(is_back=not typed.is_back))
    elected_at = progress.recall(step_notes.ELECTED_AT)
    if not elected_at:
        leading = [it for side, it in ((OLD, now.old), (NEW, now.new)) if hosts.read_gossip(side).leader]
        unseen = [cluster for cluster in progress.list_possibly_live() if cluster not in leading]
        lines += _describe_rest(progress, rollback, typed, leading, unseen)
        remedies = _advise_to_repeat(now, typed, rollback.failures, is_in_use=target in leading)
        remedies.append(Remedy(f"To use {former.name} instead", undo))
        text = f"{failed}, and {_name_writers(leading, unseen)}"
        return lines, Problem(UNFINISHED, text, _format_hint("", remedies), remedies=remedies)
    remedies = _advise_to_repeat(now, typed, rollback.failures, is_in_use=False)
    if failures or silent or unanswered:
        finish = Remedy("To finish the rollback when all hosts work again", undo)
        remedies[:0] = [finish, Remedy("After that, to check the cluster", Playbook("status", {GROUP: former.group}))]
    lines += _list_unfinished(progress, former)
    outage = "It has kept its quorum" if former.gossip.leader else ""
    if rollback.stopped_at and not outage:
        outage = f"The outage took {format_duration(elected_at - rollback.stopped_at)}"
        outage += ". Restart the applications that have not reconnected"
    text = f"{failed}, and was rolled back: {former.name} takes writes, and has every event"
    return lines, Problem(ROLLED_BACK, text, _format_hint(outage, remedies), remedies=remedies)


def describe_late_failure(progress: Progress) -> list[str]:
    """Return the lines for a run that ends after the election, when nothing is rolled back any more."""
    now, wish = progress.now, progress.wish
    (stopped, started), clients = now.order(wish), progress.recall(step_notes.APPLICATIONS)
    lines = [f"{started.name} has a leader, and {stopped.name} stays down, but this run has not finished."]
    lines += _list_unfinished(progress, started)
    lines += clients.describe_changes(has_switched=True) if clients else [_point_applications(started)]
    return [*lines, str(Remedy("To finish it", build_command(now, wish)))]


def _list_unanswered(failures: t.Iterable[Failure]) -> list[str]:
    return list(dict.fromkeys(failure.host for failure in failures if failure.is_unanswered))


def _format_hint(advice: str, remedies: t.Sequence[Remedy]) -> str:
    """Put each command on a line of its own. A problem does not append the remedies that its hint has."""
    return "\n".join(filter(None, [end_sentence(advice), *map(str, remedies)]))


def _name_writers(leading: t.Sequence[Cluster], unseen: t.Sequence[Cluster]) -> str:
    parts = [f"writes go to {' and '.join(cluster.name for cluster in leading)}"] if leading else []
    parts += (f"{cluster.name} MAY BE TAKING WRITES" for cluster in unseen)
    return ", and ".join(parts) or "NEITHER CLUSTER TAKES WRITES"


def _describe_rest(
    progress: Progress, rollback: Rollback, typed: Wish, leading: t.Sequence[Cluster], unseen: t.Sequence[Cluster]
) -> list[str]:
    """Say what is unknown or still off after a failure that was not rolled back."""
    now, lines = progress.now, []
    former, target = now.order(typed)
    if names := " or ".join(cluster.name for cluster in unseen):
        lines.append(
            f"This run sees no leader of {names}, but its nodes may run, and clients may reach them. Start no "
            "node by hand. The commands below check both clusters first."
        )
    for cluster in (*leading, *unseen):
        lines += _list_unfinished(progress, cluster)
    if target in leading:
        lines += rollback.for_applications or [_point_applications(target)]
    if progress.steps and former not in leading:  # they can be the reason why the rollback has failed
        lines += format_problem_lines(problem.facts() for problem in former.obstacles)
    return lines


def _list_unfinished(progress: Progress, cluster: Cluster) -> list[str]:
    """Say what does not work on a cluster that runs, because the step after its election has not ended."""
    now = progress.now
    is_new = cluster is now.new
    if is_new and now.has_finished:
        return []
    lines, disabled = [], progress.recall(step_notes.DISABLED)
    names = ", ".join(progress.projections if disabled is None else disabled)
    if names:
        lines.append(f"The switch disables these projections, and has not enabled them on {cluster.name}: {names}.")
    if is_new and not progress.recall(step_notes.HAS_USERS):
        lines.append(f"{cluster.name} has the old users and passwords until the switch has set those of its inventory.")
    return lines


def _point_applications(cluster: Cluster) -> str:
    return f"Point the applications or their DNS name at the hosts of {cluster.name}, and restart them."


def _advise_to_repeat(now: Situation, typed: Wish, failures: t.Sequence[Failure], *, is_in_use: bool) -> list[Remedy]:
    """Return the commands that lead to the target of the failed run. ``is_in_use``: it has a leader."""
    again, is_unanswered = build_command(now, typed), any(failure.is_unanswered for failure in failures)
    is_start = STEPS[failures[-1].step].kind in (Kind.START, Kind.ELECT)
    remedies = [Remedy(f"To {'finish it' if is_in_use else 'try again'} when the cause is fixed", again)]
    silent, target = [*now.old.silent, *now.new.silent], now.order(typed)[1]
    is_host_fault = is_unanswered or all(failure.host in silent for failure in failures)
    if is_start and not (typed.is_back or is_host_fault):
        remedies.append(Remedy("If an option is the cause, correct the inventory, and first run", Playbook("site")))
    if is_start or is_unanswered:
        patient = Playbook(MIGRATE, {**again.variables, "eventstore_service_timeout": "1800"})
        remedies.append(Remedy("If the hosts or their nodes only need more time", patient))
    lost = list(dict.fromkeys([*typed.lost, *(failure.host for failure in failures)]))
    if not all(can_leave_out(failure, now, typed._replace(lost=lost)) for failure in failures):
        lost = list(typed.lost)
    if is_in_use and target.has_majority:
        lost = list(dict.fromkeys([*lost, *target.silent]))
    if added := [host for host in lost if host not in typed.lost]:
        without = Remedy(f"To go on without {', '.join(added)}", build_command(now, typed._replace(lost=lost)))
        remedies.insert(0 if is_in_use and is_host_fault else len(remedies), without)
    return remedies


def build_command(now: Situation, wish: Wish) -> Playbook:
    """Return a command that gives up no events of clients, so that these are counted again first."""
    accepted = [code for code in wish.accepted if code != OLD_EVENTS]
    variables = {BACK: "true"} if wish.is_back else {**now.switch.variables, ACCEPT: join_list(accepted)}
    variables["lost"] = ",".join(wish.lost)
    return Playbook(MIGRATE, {name: value for name, value in variables.items() if value})
