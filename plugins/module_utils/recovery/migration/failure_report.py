# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Tells the operator where a failed switch or return has ended, and what to run next."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    Playbook,
    Problem,
    Remedy,
    join_list,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.meter import format_duration
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.group import VARIABLE as GROUP
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles.assessment import ACCEPT
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import step_notes
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import NEW, OLD, Hosts
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.situation import (
    BACK,
    OLD_EVENTS,
    UNFINISHED,
    Failure,
    Rollback,
    Situation,
    Wish,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.steps import (
    STEPS,
    Kind,
    Progress,
    can_leave_out,
    format_failures,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.holds import MIGRATE

ROLLED_BACK = "migration-rolled-back"


def describe(progress: Progress, rollback: Rollback, typed: Wish, hosts: Hosts) -> tuple[list[str], Problem]:
    """Return what has happened, and the error of the run. ``progress``: that of its rollback."""
    now, failures = progress.now, progress.list_failures()
    lines = [*format_failures(rollback.failures), *progress.report]
    lines += (f"In the rollback: {line}" for line in format_failures(failures))
    former, target = now.order(typed)
    failed = f"the {'return' if typed.is_back else 'switch'} to {target.name} has failed"
    remedies = _advise_to_repeat(now, typed, rollback.failures)
    undo = build_command(now, typed._replace(is_back=not typed.is_back))
    elected_at = progress.recall(step_notes.ELECTED_AT)
    if not elected_at:
        leading = [it.name for side, it in ((OLD, now.old), (NEW, now.new)) if hosts.read_gossip(side).leader]
        state = f"writes go to {' and '.join(leading)}" if leading else "NEITHER CLUSTER TAKES WRITES"
        remedies.append(Remedy(f"To use {former.name} instead", undo))
        return lines, Problem(UNFINISHED, f"{failed}, and {state}", "", remedies=remedies)
    if failures or {*now.old.silent, *now.new.silent} - set(typed.lost):
        see = Playbook("status", {GROUP: former.group})
        remedies.insert(0, Remedy("To finish the rollback when all hosts work again", undo, see))
    outage = "It has kept its quorum" if former.gossip.leader else ""
    if rollback.stopped_at and not outage:
        outage = f"The outage took {format_duration(elected_at - rollback.stopped_at)}"
        outage += ". Restart the applications that have not reconnected"
    text = f"{failed}, and was rolled back: {former.name} takes writes, and has every event"
    return lines, Problem(ROLLED_BACK, text, outage, remedies=remedies)


def _advise_to_repeat(now: Situation, typed: Wish, failures: t.Sequence[Failure]) -> list[Remedy]:
    kind, again = STEPS[failures[-1].step].kind, build_command(now, typed)
    remedies = [Remedy("To try again when the cause is fixed", again)]
    if kind in (Kind.START, Kind.ELECT) and not typed.is_back:
        remedies.append(Remedy("If an option is the cause, correct the inventory, and first run", Playbook("site")))
    if kind in (Kind.START, Kind.ELECT):
        patient = Playbook(MIGRATE, {**again.variables, "eventstore_service_timeout": "1800"})
        remedies.append(Remedy("If the nodes only need longer to open their database", patient))
    lost = list(dict.fromkeys([*typed.lost, *(failure.host for failure in failures)]))
    if all(can_leave_out(failure, now, typed._replace(lost=lost)) for failure in failures):
        remedies.append(Remedy("To go on without the failed hosts", build_command(now, typed._replace(lost=lost))))
    return remedies


def build_command(now: Situation, wish: Wish) -> Playbook:
    """Return a command that gives up no events of clients, so that these are counted again first."""
    accepted = [code for code in wish.accepted if code != OLD_EVENTS]
    variables = {BACK: "true"} if wish.is_back else {**now.switch.variables, ACCEPT: join_list(accepted)}
    variables["lost"] = ",".join(wish.lost)
    return Playbook(MIGRATE, {name: value for name, value in variables.items() if value})
