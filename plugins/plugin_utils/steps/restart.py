# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of playbook rolling_restart."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.config.state_types import get_host_state
from ...module_utils.deploy.upgrade import turns
from ...module_utils.host.coordination import Notes
from ...module_utils.service.providers.keep_installed import ENVIRONMENT
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..service import schedule, service_calls
from . import service, summary, turn

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

_CLUSTER_WIDE = Notes[list[str]]("changed options of the whole cluster")


def plan(task: Task) -> StepResult:
    """Start what an interrupted run has left stopped, and choose the services to restart.

    A hung node needs a restart. A host with a full disk gets none, because its nodes may not come back.
    """
    is_hung, usual = service.is_hung(task), service.read_intent(task)
    intent = replace(usual, state="installed" if is_hung else "started", redefine=[ENVIRONMENT, *usual.redefine])
    result = service_calls.bring(task, intent)
    services, wants_all = result["results"], is_hung or bool(_read_typed_name(task))
    is_full = get_host_state(task.variables).get("full_disks")
    wanted = [] if is_full else [each["item"] for each in services if wants_all or each.get("restart_needed")]
    decided = schedule.Turn(_name_work(task), bool(wanted), wanted, is_restart=True, is_rehearsed=True)
    schedule.assign(task, task.host, decided)
    notes.keep(_CLUSTER_WIDE.of(task.host), [name for each in services for name in each.get("stop_all_needed", ())])
    return result


def await_start(task: Task) -> StepResult:
    """Wait for the cluster, and refuse what no rolling restart can do. Prepare the summary if none is needed."""
    hosts = task.variables["ansible_play_hosts_all"]
    stopping = schedule.list_needing(hosts)
    cluster_wide = [name for host in hosts for name in notes.recall(_CLUSTER_WIDE.of(host)) or ()]
    ending = summary.Ending(
        done="checked" if stopping else "checked, with no restart pending,",
        stopping=stopping,
        restarts=True,
        is_shown=False,
        is_deferred=not stopping,
        failure=turns.explain_refusal(task.plan["cluster_name"], _read_typed_name(task), cluster_wide),
    )
    return turn.await_cluster(task, ending)


def conclude(task: Task) -> StepResult | None:
    """Wait until the cluster is stable and print the summary. If nothing was started or restarted, only print."""
    hostvars, hosts = task.variables["hostvars"], task.variables["ansible_play_hosts_all"]
    was_started = any(service_calls.get_registered(hostvars[host]).get("changed") for host in hosts)
    if not (was_started or schedule.list_needing(hosts)):
        return summary.show(task)
    is_full = any(get_host_state(hostvars[host]).get("full_disks") for host in task.variables["ansible_play_hosts"])
    done = "restarted, but NOT where the disk is full," if is_full else _name_work(task)
    return summary.finish(task, summary.Ending(done=done, settle_s=5)).to_result()


def _read_typed_name(task: Task) -> str:
    return read_given(task.variables, task._templar).read("rolling_all") or ""


def _name_work(task: Task) -> str:
    return "restarted" if _read_typed_name(task) else "restarted, where that was needed,"
