# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps with which playbook take_over finds out what it would change, and finishes each host."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.errors import Again, Remedy
from ...module_utils.deploy.plan.take_over import take_over
from ..common import modules
from ..common.action import TaskFailure
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..service import schedule, service_calls
from . import adopt, deploy_services, patch, service, turn

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

_BACK = "take_over_back"
_SKIPPED: StepResult = {"skipped": True}


def check_direction(task: Task) -> StepResult:
    """Return what the run ``sets_up``.

    Refuse an empty take_over_back, as from a blank field of a survey: it could mean either direction.
    """
    if _goes_back(task) and not read_given(task.variables, task._templar).is_set(_BACK):
        purpose = "To return them to the package, type the name of the cluster"
        heading = f"{_BACK} is empty. Nothing was changed. To take the nodes over, leave the variable out."
        raise TaskFailure.of([], heading, [Remedy(purpose, Again({_BACK: task.plan["cluster_name"]}))])
    return {"sets_up": [] if _goes_back(task) else ["repository", "timers"]}


def _goes_back(task: Task) -> bool:
    return _BACK in task.variables


def find_servers(task: Task) -> StepResult:
    """Do as ``check_direction``, and then note the servers that run on this host."""
    direction = check_direction(task)
    given = read_given(task.variables, task._templar)
    ip = given.resolve("eventstore_int_ip") or given.resolve("ansible_host") or task.host
    adopt.search_host(task, str(ip), anywhere=False)
    return direction


def decide(task: Task) -> StepResult:
    """Refuse with all reasons at once, or show what happens to each node. Return the variables of the turns.

    In their ``order``, a host that an interrupted run has left stopped comes first, and the leader's last.
    """
    given, looks = read_given(task.variables, task._templar), task.preflight_results
    query = modules.GOSSIP_FACTS({"cluster": task.plan["cluster"], "await_election": True})
    gossip = get_gossip(modules.require_success(query.run(task)))
    hosts = task.variables["ansible_play_hosts_all"]
    servers = {host: notes.need(adopt.FOUND.of(host)) for host in hosts}
    found = {host: {**servers[host], "look": looks[host]} for host in hosts}
    changes, stop, back = (given.read(name) or "" for name in ("take_over_changes", "stop_cluster", _BACK))
    decision = take_over(task.plan, found, gossip, changes=changes, stop=stop, back=back)
    if decision["problems"]:
        raise TaskFailure.of(decision["problems"], "Nothing was changed:")
    for line in decision["lines"]:
        show(line)
    planned = schedule.Turn(
        "given back" if back else "taken over", is_rehearsed=True, runs_hooks=False, spares_leader=False
    )
    for host in decision["order"]:
        schedule.assign(task, host, planned)
    return {
        "ansible_facts": {"es_gossip": gossip},
        "order": decision["order"],
        "turns": decision["turns"],
        "prepared": [] if back else decision["order"],  # these get the software and the configuration first
        "state": "stopped" if back else "started",  # of this collection's services
        "done": "given back to the package" if back else "taken over",
    }


def switch(task: Task) -> StepResult:
    """Take the turn of this host, in which one service replaces the other."""
    return service.bring(task) if turn.decide(task)["is_now"] else _SKIPPED


def finish_host(task: Task) -> StepResult:
    """Keep automatic updates from restarting the services on Linux, and set up the exporter and the timers."""
    if _goes_back(task):
        return _SKIPPED
    results: list[StepResult] = []
    if task.host_plan["platform"] == "linux":
        results.append(patch.protect(task, services=[node["service"] for node in task.host_plan["nodes"]]))
    if not task.is_dry_run:  # in which the package still runs the node
        results.append(deploy_services.set_up(task))
    return service_calls.combine(results)
