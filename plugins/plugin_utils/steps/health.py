# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks the nodes for what gossip does not show: free disk space, licences, faulted projections and stalled consumers.

A projection counts as faulted after 10 seconds under the same leader, and as stalled if it has work and makes no
progress for that time, or for status_watch. Without a password, nodes from 23.6 on report nothing unless they run with
Insecure, and those from 5.0 on report only the free space.
"""

from __future__ import annotations

import contextlib
import functools
import shlex
import typing as t
from datetime import datetime, timezone

from ...module_utils.cluster.admin import licences
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.admin.health import (
    Health,
    Watch,
    check_from_own_host,
    check_health,
    plans_only_system_projections,
)
from ...module_utils.cluster.admin.projections import SHORTEST_WATCH_S, WATCH_S
from ...module_utils.cluster.gossip import query, rules_quorum
from ...module_utils.cluster.gossip.types import ClusterFacts, GossipFacts, get_gossip
from ...module_utils.cluster.gossip.view import Target
from ...module_utils.common import server_traits
from ...module_utils.common.errors import ConfigError, GossipError, Playbook, Problem, Remedy, Shell
from ...module_utils.config.plan_types import Plan
from ...module_utils.config.state_types import HostStates, NodeState, get_host_state
from ...module_utils.database import identity
from ...module_utils.database.lineage import History
from ...module_utils.deploy.plan import unmanaged
from ...module_utils.deploy.reports.sites import review_sites
from ...module_utils.deploy.reports.summary import report_two_databases
from ...module_utils.deploy.upgrade import support
from ...module_utils.host.coordination import ModuleFailed, Notes
from ...module_utils.service.providers import start_failures
from ...module_utils.service.running import lost_log
from ...module_utils.service.starting import holds
from ..common import findings
from ..common.playbook_options import parse_value
from ..common.remote import notes
from ..service.service_calls import get_registered

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

LONGEST_WATCH_S = 3600


class Consumers(t.NamedTuple):
    """The projections that were running, and the subscription groups that had a consumer."""

    running: t.Sequence[str] = ()
    consuming: t.Sequence[str] = ()


# For each host, so that a check in the turn of one host does not replace what the whole play has begun with.
CONSUMERS = Notes[Consumers]("consumers", lasts_for_playbook=True)


def check(task: Task) -> StepResult:
    """Add the findings to the fact es_gossip, and enable the projections that have stopped since the last check."""
    gossip, found = examine(task, get_gossip(task.variables), recall(task).running)
    remember(task, found)
    return {"changed": bool(found.enabled), "ansible_facts": {"es_gossip": gossip}}


def remember(task: Task, found: Health) -> None:
    """Keep the consumers for the later checks of the playbook, on each host for which this task has run."""
    for host in task.variables["ansible_play_batch"]:
        notes.keep(CONSUMERS.of(host), Consumers(found.running, found.consuming))


def recall(task: Task) -> Consumers:
    return notes.recall(CONSUMERS.of(task.host)) or Consumers()


def examine(
    task: Task, gossip: GossipFacts, enable: t.Sequence[str], *, is_status: bool = False, sets_login: bool = False
) -> tuple[GossipFacts, Health]:
    """Return the cluster with the findings, and these alone. ``enable``: projections to restart if they have stopped.

    ``is_status``: also check every persistent subscription, and the vendor's support for the running versions.
    ``sets_login``: a refused login is not reported, because the play sets it next.
    """
    if not gossip:
        raise GossipError("the fact es_gossip is missing", hint="Run es_gossip_facts first")
    plan, login = task.plan, task.read_login()
    # In an upgrade, the plan can have other addresses than those of the nodes that still run.
    versions = {member["address"]: member["es_version"] for member in gossip["members"] if member["answers"]}
    nodes = _select_nodes(plan, versions)
    leader = {node.name: node for node in nodes}.get(gossip["master"]["name"]) if gossip["master"] else None
    context = task.load_trust(plan["tls"])
    # The password is sent over TLS only. Without it, later nodes have no users, and 5.x is asked from its host.
    admin = Admin(context, login.user, login.password if context else "")
    # Without quorum every busy projection looks stalled, and one that is aborted could not be enabled again.
    enable = list(enable) if gossip["has_quorum"] and not task.is_dry_run else []
    after_start = not (is_status or task.is_dry_run) and bool(get_registered(task.variables).get("changed"))
    watch = Watch(_read_watch_time(task), is_status, recall(task).consuming, after_start)
    licensed = _select_licensed(task, gossip, is_status=is_status)
    ask = None if context else functools.partial(_ask_own_host, task, enable, watch)
    found = check_health(nodes, leader, admin, plan, enable, versions, watch=watch, licensed=licensed, ask_own_host=ask)
    if sets_login and found.refusal:
        found.problems.remove(found.refusal)
    found.needs_user &= context is not None
    looks = task.read_looks()
    found.problems += _find_machine_problems(looks, plan, {node.name for node in nodes}, _list_in_sync(gossip))
    settled = _settle_quorum(gossip, looks, plan)
    if is_status:
        running = (member["es_version"] for member in gossip["members"])
        found.problems += support.check_vendor_support(running, datetime.now(timezone.utc).date(), is_routine=True)
    reviewed = review_sites(found.added_to(settled), plan, _complete_looks(task, looks))
    return {**gossip, **reviewed}, found


def _ask_own_host(task: Task, enable: list[str], watch: Watch, leader: Target) -> Health:
    """Check the projections from the leader's host, or say why that is not possible."""
    host, login = leader.host, task.login
    if not watch.all_groups:
        reason = str(Playbook("status"))
    elif task.plan["hosts"][host]["platform"] == "windows":
        reason = "on Windows, the password would cross the network without TLS, so see the web UI"
    elif not login.password:
        reason = "set eventstore_admin_password"
    elif not task.read_looks()[host].get("nodes"):
        reason = f"the leader is asked from its host {host}, which this run has not reached"
    else:
        try:
            return task.call_on(
                host,
                check_from_own_host,
                leader,
                login.user,
                login.password,
                enable=enable,
                watch_s=watch.seconds,
                only_system=plans_only_system_projections(task.plan),
                check=task.is_dry_run,
            )
        except ModuleFailed as failure:
            reason = f"the check on {host} has failed with: {' '.join(str(failure).split())}"
    return Health(unchecked=[f"Projections: {reason}"])


def _select_licensed(task: Task, gossip: ClusterFacts, *, is_status: bool) -> list[Target]:
    """Return the nodes whose licence is checked; none if preflight has done so earlier in the playbook."""
    if not is_status and findings.recall_verdict(task.plan).gossip:
        return []
    return licences.select_nodes(task.plan["endpoints"], gossip)


def _read_watch_time(task: Task) -> float:
    given = task.resolve(task.variables.get("status_watch", WATCH_S))
    with contextlib.suppress(ConfigError):
        if SHORTEST_WATCH_S <= (seconds := parse_value("status_watch", given)) <= LONGEST_WATCH_S:
            return float(seconds)
    raise GossipError(f"status_watch is {given}, expected {SHORTEST_WATCH_S:g} to {LONGEST_WATCH_S} seconds")


def _select_nodes(plan: Plan, addresses: t.Container[str]) -> list[Target]:
    return [each for each in query.read_endpoints(plan["endpoints"], names=True) if str(each.address) in addresses]


def _complete_looks(task: Task, looks: HostStates) -> HostStates:
    """Map each machine to what status, or else preflight, has seen there; empty if it was not reached."""
    return {host: look or get_host_state(task.variables["hostvars"][host]) for host, look in looks.items()}


def _list_in_sync(gossip: ClusterFacts) -> list[str]:
    """Return the nodes that have the log of one leader with quorum."""
    return [member["name"] for member in gossip["members"] if member["in_sync"]] if gossip["has_quorum"] else []


def _settle_quorum(gossip: ClusterFacts, looks: HostStates, plan: Plan) -> ClusterFacts:
    """Decide between a lost and an unknown quorum with what the hosts have seen of their nodes."""
    if plan.get("is_unmanaged"):
        gossip = unmanaged.doubt_lost_quorum(gossip)
    return rules_quorum.settle_unknown_quorum(gossip, _list_stopped_voters(looks, plan))


def _list_stopped_voters(looks: HostStates, plan: Plan) -> list[str]:
    """Return the voting nodes of which playbook status has seen on their machines that they do not run."""
    stopped = []
    for host, machine in plan["hosts"].items():
        voters = [node["name"] for node in machine["nodes"] if node["role"] == "voting"]
        seen = looks[host].get("nodes", ())
        stopped += [f"{host}/{node['name']}" for node in seen if node.get("is_down") and node["name"] in voters]
    return stopped


def _find_machine_problems(
    looks: HostStates, plan: Plan, answering: t.Container[str], in_sync: t.Container[str] = ()
) -> list[Problem]:
    """Report what playbook status has seen on the machines: deleted logs, operations, stopped nodes, two databases."""
    nodes = identity.index_seen_nodes(looks)
    # The reason for which a node exited can be older than its last start.
    silent_nodes = {name: node for name, node in nodes.items() if name not in answering}
    problems = [
        *_report_lost_logs(looks),
        *holds.find_operations(nodes, plan["cluster_name"]),
        *start_failures.explain_stopped_nodes(silent_nodes),
    ]
    if any(node.get("restore") for node in nodes.values()):  # which explains two databases, and has better remedies
        return problems
    two = report_two_databases(nodes, plan)
    is_one_log = len({node.get("database") for node in nodes.values()}) == 1 and all(name in in_sync for name in nodes)
    if two and is_one_log:
        two = Problem(
            "history-not-recorded",
            "all nodes follow one leader, but their records name different restores: probably a lost node has "
            "returned. Its next start would be refused",
            "",
            remedies=[
                Remedy("To correct the record while all nodes run", Playbook("start")),
                *_rebuild_indexes(nodes, plan),
            ],
        )
    return [*problems, *([two] if two else [])]


def _rebuild_indexes(nodes: t.Mapping[str, NodeState], plan: Plan) -> t.Iterator[Remedy]:
    """Yield the cure for each node that has missed a restore: the server cuts its log, but not kurrent.ddb."""
    if not server_traits.traits(plan["version"]).secondary_indexes:
        return
    began = {name: History.parse(node.get("history", "")).began for name, node in nodes.items()}
    newest = max(began.values())
    for host, machine in plan["hosts"].items():
        for node in machine["nodes"]:
            if began.get(f"{host}/{node['name']}", newest) < newest:
                # The file and its write-ahead log, but not kurrent.ddb~, which can have the only copy of the schemas.
                stem, rest = f"{node['options']['Db']}/kurrent.dd", "*[a-z]"
                is_windows = machine["platform"] == "windows"
                delete = f'Remove-Item "{stem}{rest}"' if is_windows else f"rm -f {shlex.quote(stem)}{rest}"
                yield Remedy(
                    f"If {host} has missed the restore, its secondary indexes are wrong. To rebuild them afterwards",
                    Playbook("stop", limit=[host]),
                    Shell(host, delete),
                    Playbook("start", limit=[host]),
                    discards="that node's copy of the schema registry",
                )


def _report_lost_logs(looks: HostStates) -> t.Iterator[Problem]:
    for host, look in looks.items():
        for lost in look.get("lost_logs", ()):
            yield lost_log.explain(lost_log.LostLog(**lost), host, host)
