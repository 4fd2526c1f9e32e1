# SPDX-License-Identifier: GPL-3.0-or-later
"""Bans the addresses of replaced hosts, lifts bans, and lets the hosts that stay forget them as seeds."""

from __future__ import annotations

import typing as t

from ...module_utils.common.endpoint import Endpoint, is_ip
from ...module_utils.common.errors import Again, Problem, Remedy
from ...module_utils.config import seeds
from ...module_utils.config.plan_types import list_machine_servers
from ...module_utils.config.state_types import get_host_state
from ...module_utils.deploy.fence import banning, firewall, replaced
from ...module_utils.deploy.fence.record import list_own_nodes
from ...module_utils.deploy.plan import scaling
from ...module_utils.deploy.plan.lost import LOST
from ...module_utils.deploy.plan.lost_addresses import DESTROYED
from ...module_utils.deploy.plan.services import build_service_entries
from ...module_utils.deploy.reports.new_host_diff import Subject
from ...module_utils.host.coordination import Notes
from ...module_utils.service.providers.shut_out import NOT_IN_FORCE
from ..common import findings, modules
from ..common.action import TaskFailure
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..deploy import fence as fences
from ..deploy.work import track

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ...module_utils.common.playbooks.table import Rules
    from ...module_utils.service.context import ShutOut
    from ..common.step import StepResult, Task

_HAS_BANNED: Notes[bool] = Notes("ban of a lost majority")


def _read(task: Task, option: str) -> list[str]:
    return list(read_given(task.variables, task._templar).read(option))


def try_shut_out(task: Task) -> None:
    """Fail before the first change if ``shut_out`` would. The task needs check mode."""
    shut_out(task)


def shut_out(task: Task) -> StepResult | None:
    """Ban the hosts in the option lost, and those that other hosts ban. Fail unless each ban is in force."""
    lost = _read(task, LOST)
    if problem := replaced.check_names(task.plan, lost, _read(task, DESTROYED)):
        fences.refuse([problem])
    return _bring(task, lost, is_required=True)


def begin(task: Task) -> StepResult | None:
    """Ban a lost majority in a task before ``keep``, so that all hosts learn whether one has failed to."""
    replaced.list_destroyed(task.plan, _read(task, DESTROYED), ())  # refuses a wrong value before the first change
    if not (given_up := findings.recall_verdict(task.plan).given_up):
        return None
    result = _bring(task, given_up, is_required=True)
    notes.keep(_HAS_BANNED.of(task.host), value=True)
    return result


def keep(task: Task) -> StepResult | None:
    """Bring the bans up to date in a deployment. They must be in force only if it replaces a lost majority."""
    given_up = findings.recall_verdict(task.plan).given_up
    if given_up and notes.recall(_HAS_BANNED.of(task.host)) is True:
        survivors = [host for host, look in fences.collect_looks(task).items() if list_own_nodes(look)]
        if failed := [host for host in survivors if not notes.recall(_HAS_BANNED.of(host))]:
            text = f"{', '.join(failed)} has not banned the lost hosts, for the reason above"
            fences.refuse([Problem(NOT_IN_FORCE, text, "No new node was started")])
    return _bring(task, given_up, is_required=bool(given_up))


def _bring(task: Task, lost: t.Sequence[str], *, is_required: bool) -> StepResult | None:
    plan, looks, stated = task.plan, fences.collect_looks(task), _read(task, DESTROYED)
    destroyed = replaced.list_destroyed(plan, stated, lost)
    change = replaced.plan_change(plan, looks, lost, destroyed)
    _check_destroyed(task, destroyed, replaced.list_lost_addresses(plan, lost), change)
    services = [entry["name"] for entry in build_service_entries(task.host_plan)]
    if not change or not services:
        return None
    if task.host_plan["platform"] == "linux":
        done = task.call(banning.deny_addresses, services, plan["provider"], change, check=task.is_dry_run)
    else:
        done = banning.Outcome(False, "", "", has_systemd=False)
    if is_required and done.gap:
        fences.refuse([replaced.report_gap(task.host, str(done.gap), done.gap.addresses, stated)])
    if is_required and not done.has_systemd and (wanted := replaced.list_wanted(change)):
        text = f"it cannot ban {', '.join(wanted)}, because only a service of systemd can"
        fences.refuse([replaced.report_gap(task.host, text, wanted, stated)])
    return {"changed": done.is_changed, "diff": {"before": done.before, "after": done.after}}


def _check_destroyed(task: Task, destroyed: t.Sequence[str], lost: t.Sequence[str], change: ShutOut | None) -> None:
    """Refuse to spare a host whose node answers, and warn of an address that may be mistyped."""
    banned = replaced.list_banned(fences.collect_looks(task))
    for address in destroyed:
        if address in banned or address in lost:
            _require_silent(task, address)
        elif not (change and address in change["changes"]):
            task.warn(f"{DESTROYED} names {address}, which was not banned")


def _require_silent(task: Task, address: str) -> None:
    """Refuse if a former host answers. The controller asks, because a ban can keep the hosts from it."""
    if address in replaced.list_admitted(task.plan):
        return
    ports = {Endpoint.parse(endpoint["address"], names=True).port for endpoint in task.plan["endpoints"]}
    endpoints = [str(Endpoint(address, port)) for port in sorted(ports)]
    for endpoint in filter(firewall.is_reached, endpoints):
        text = f"its host was declared destroyed, but a server answers at {endpoint}"
        remedy = Remedy("Wipe that host, or remove its node, and then", Again())
        fences.refuse([Problem("lost-node-runs", text, "No ban was lifted", remedies=[remedy])])


def give_up(task: Task, gossip: GossipFacts, rules: Rules) -> list[str]:
    """Return the addresses to ban when new hosts take the place of a lost majority, or refuse."""
    plan, looks = task.plan, task.preflight_results
    absent = scaling.list_absent_voters(plan, gossip, looks, with_stopped=True)
    if rules.deploys:
        banned, stated = replaced.list_banned(looks), _read(task, DESTROYED)
        lost = [address for address in absent if address not in banned]  # a banned host has had its successor
        lost += filter(is_ip, _read(task, LOST))
        found = replaced.give_up(plan, gossip, looks, lost, stated)
        if isinstance(found, Problem):
            raise TaskFailure.of([found.facts()])
        for address in replaced.list_destroyed(plan, stated, lost):
            _require_silent(task, address)
        absent = found
    else:
        for warning in replaced.warn_of_given_up(plan, absent):
            task.warn(warning)
    for line in describe(task, absent):
        task.warn(line)
    return absent


def describe(task: Task, lost: t.Sequence[str] | None = None) -> list[str]:
    """Return a line for each address that is banned after this run. ``lost``: in place of the option."""
    lost = _read(task, LOST) if lost is None else lost
    destroyed = replaced.list_destroyed(task.plan, _read(task, DESTROYED), lost)
    change = replaced.plan_change(task.plan, task.preflight_results, lost, destroyed)
    return replaced.describe_bans(replaced.list_wanted(change))


def write_seeds(task: Task) -> StepResult | None:
    """Give the servers of a host the planned seeds, and no other change. The next loss is found out from them.

    Windows keeps its seeds until playbook site runs, because any newer file counts as a pending restart there.
    """
    record = get_host_state(task.variables).get("deployed")
    if not record or task.host_plan["leaving"] or task.host_plan["platform"] != "linux":
        return None
    deployed = {server["config"]: server for server in (*record["nodes"], *record["managers"]) if server["is_ours"]}
    with track(task) as work:
        for planned in list_machine_servers(task.host_plan):
            server, wanted = deployed.get(planned["config"]), planned["options"].get(seeds.OPTION)
            present = (server["options"] or {}).get(seeds.OPTION) if server else None
            if not (server and wanted and present) or seeds.is_same_value(seeds.OPTION, present, wanted):
                continue
            kind = "manager" if planned is task.host_plan["manager"] else "database"
            arguments: modules.ConfigOptions = {
                "version": server["version"] or task.plan["version"],
                "files": [{"path": planned["config"], "kind": kind, "options": {seeds.OPTION: wanted}}],
                "exclusive": False,
                "backup": True,  # from which es_service learns that only the seeds have changed
            }
            work.run(Subject.CONFIGURATION, modules.CONFIG(arguments))
    return work.summarize()
