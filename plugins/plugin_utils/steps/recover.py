# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook recover, which starts a cluster without quorum so that no acknowledged write is lost."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.cluster.gossip.report import has_elected_leader
from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.playbooks.hosts import parse_hosts
from ...module_utils.config.state_types import NodeState, get_host_state
from ...module_utils.database import checkpoints
from ...module_utils.database.identity import index_seen_nodes
from ...module_utils.deploy.checks.all_machines import collect_preflight_results
from ...module_utils.deploy.deployed.types import index_own_nodes
from ...module_utils.deploy.plan.lost import list_lost
from ...module_utils.deploy.reports import recovery
from ...module_utils.host.coordination import Notes
from ..common.action import TaskFailure
from ..common.remote import notes
from ..common.terminal import show
from ..service import service_calls
from . import servers

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


class Log(t.NamedTuple):
    """The files of a node. ``checkpoints``: by file name, in base64. ``corruption``: the files that are corrupt."""

    checkpoints: dict[str, str]
    corruption: t.Sequence[str] = ()
    epoch_number: int | None = None


LOGS = Notes[dict[str, Log]]("logs to recover")  # of a host, by node


def read_logs(task: Task) -> None:
    """Note how far the logs of this host go, and which files are corrupt, unless the cluster has a leader."""
    nodes = task.host_plan["nodes"]
    if has_elected_leader(get_gossip(task.variables)) or not nodes:
        return
    if task.host_plan["platform"] == "windows":  # its inspection has read the checkpoints
        logs = {node["name"]: _take_checkpoints(node) for node in get_host_state(task.variables)["nodes"]}
    else:
        read = task.call(checkpoints.read_contents, {node["name"]: node["options"]["Db"] for node in nodes})
        logs = {name: Log(contents) for name, contents in read.items()}
        for node in servers.inspect_nodes(task)["nodes"]:
            logs[node["name"]] = Log(read[node["name"]], node.get("corruption", ()), node.get("epoch_number"))
    notes.keep(LOGS.of(task.host), logs)


def _take_checkpoints(node: NodeState) -> Log:
    return Log({name: content or "" for name, content in node["checkpoints"].items()})


def decide(task: Task) -> StepResult:
    """Show the cluster, and return the ``starts`` in their order. Fail if an acknowledged write could be lost."""
    found = plan_recovery(task)
    for line in found.lines:
        show(line)
    if found.problems:
        raise TaskFailure.of(found.problems)
    groups = {"recover_first": found.order, "recover_last": found.last}
    starts = [{"host": host, "group": group} for group, hosts in groups.items() for host in hosts]
    return {"starts": starts, "corrupt": list(found.corrupt)}


def plan_recovery(task: Task) -> recovery.Recovery:
    """Order the hosts that were reached. No advice gives up a host outside of --limit, unless it is declared lost."""
    plan, hostvars = task.plan, task.variables["hostvars"]
    looks = collect_preflight_results(task.variables["ansible_play_hosts"], hostvars)
    by_host = {host: notes.recall(LOGS.of(host)) or {} for host in looks}
    logs = {f"{host}/{node}": log for host, nodes in by_host.items() for node, log in nodes.items()}
    covered = {*task.variables["ansible_play_hosts_all"], *list_lost(plan)}
    return recovery.plan_recovery(
        get_gossip(task.variables),
        plan,
        {host: {node: log.checkpoints for node, log in nodes.items()} for host, nodes in by_host.items() if nodes},
        replicas=[name for name, node in index_own_nodes(looks).items() if node["role"] not in (None, "voting")],
        corrupt={name: log.corruption for name, log in logs.items() if log.corruption},
        given_up=[host for host in looks if host in parse_hosts(hostvars[host].get("start_empty"))],
        excluded=[host for host, machine in plan["hosts"].items() if machine["nodes"] and host not in covered],
        emptied=[name for name, node in index_seen_nodes(looks).items() if node.get("is_data_missing")],
        epoch_numbers={name: log.epoch_number for name, log in logs.items()},
    )


def start(task: Task) -> StepResult:
    """Start this host in its turn, and say how far that is: if the next host fails, there will be no summary."""
    result = service_calls.bring(task, service_calls.Intent("started"))
    hosts = list(task.variables["ansible_play_hosts_all"])
    if not task.is_dry_run and task.host != hosts[-1]:
        show(f"{task.plan['cluster_name']}: started on {', '.join(hosts[: hosts.index(task.host) + 1])}")
    return result


def start_empty(task: Task) -> StepResult:
    """Start this host once there is quorum. A replica that has data keeps them, unless the operator names its host."""
    consent = service_calls.read_consent(task.variables, task._templar)
    if not all(node["has_data"] for node in get_host_state(task.variables)["nodes"]):
        consent = replace(consent, start_empty=True)
    calls = service_calls.build_calls(task.plan, task.host, service_calls.Intent("started"), consent)
    return service_calls.make_calls(task, calls)
