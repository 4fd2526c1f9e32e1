# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps with which playbook take_over finds out what it would change, and finishes each host."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common.errors import Again, Remedy
from ...module_utils.deploy.plan.take_over import take_over
from ..common.action import TaskFailure
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..service import schedule
from . import adopt, deploy_services, patch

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


def find_servers(task: Task) -> None:
    given = read_given(task.variables, task._templar)
    ip = given.resolve("eventstore_int_ip") or given.resolve("ansible_host") or task.host
    adopt.search_host(task, str(ip), anywhere=False)


def decide(task: Task) -> StepResult:
    """Refuse with all reasons at once, or show what happens to each node. Return the variables of the turns.

    In their ``order``, a host that an interrupted run has left stopped comes first, and the leader's last.
    """
    given, looks = read_given(task.variables, task._templar), task.preflight_results
    hosts = task.variables["ansible_play_hosts_all"]
    servers = {host: notes.need(adopt.FOUND.of(host)) for host in hosts}
    found = {host: {**servers[host], "look": looks[host]} for host in hosts}
    changes, stop, back = (given.read(name) or "" for name in ("take_over_changes", "stop_cluster", _BACK))
    decision = take_over(task.plan, found, get_gossip(task.variables), changes=changes, stop=stop, back=back)
    if decision["problems"]:
        raise TaskFailure.of(decision["problems"], "Nothing was changed:")
    for line in decision["lines"]:
        show(line)
    turn = schedule.Turn(
        "given back" if back else "taken over", is_rehearsed=True, runs_hooks=False, spares_leader=False
    )
    for host in decision["order"]:
        schedule.assign(task, host, turn)
    return {
        "order": decision["order"],
        "turns": decision["turns"],
        "prepared": [] if back else decision["order"],  # these get the software and the configuration first
        "state": "stopped" if back else "started",  # of this collection's services
        "done": "given back to the package" if back else "taken over",
    }


def protect(task: Task) -> StepResult:
    """Keep automatic updates from restarting the services that a Linux host has got."""
    if _goes_back(task) or task.host_plan["platform"] != "linux":
        return _SKIPPED
    return patch.protect(task, services=[node["service"] for node in task.host_plan["nodes"]])


def set_up_jobs(task: Task) -> StepResult:
    """Set up the exporter and the timers. In a dry run, the package still runs the node."""
    return _SKIPPED if _goes_back(task) or task.is_dry_run else deploy_services.set_up(task)
