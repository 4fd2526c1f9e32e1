# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops, starts and restarts the services of a host. Each step returns ``services_results``."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.deploy.plan import waits
from ...module_utils.service.providers import keep_installed
from ..common import findings
from ..deploy import operation_wait
from ..service import schedule, service_calls
from ..service.service_calls import Intent
from . import empty_start

if t.TYPE_CHECKING:
    from ..common.modules import GossipOptions
    from ..common.step import StepResult, Task


def bring(task: Task) -> StepResult:
    """Do what the variables of the role services say."""
    intent = read_intent(task)
    if intent.state in ("started", "restarted"):  # on Windows, es_service does not read the holds of a new cluster
        empty_start.refuse_if_awaiting(task)
    return service_calls.bring(task, intent)


def bring_by_role(task: Task, *, leader: bool) -> StepResult:
    """Do as ``bring`` either on the leader's host or on all others, so that a stop causes no election."""
    return bring(task) if has_leader(task) == leader else {"skipped": True}


def has_leader(task: Task) -> bool:
    """Tell whether the fact es_gossip shows the leader on this host."""
    node = get_gossip(task.variables)["master"]
    return bool(node and node["host"] == task.host)


def read_intent(task: Task) -> Intent:
    """Read the variables services_*, of which the entry point ``state`` documents those for operators."""

    def read(name: str, default: object) -> t.Any:
        found = task.resolve(task.variables.get(f"services_{name}"))
        return default if found is None else found

    written = [keep_installed.ALL] if read("is_written", False) else []  # the unit must match the new files
    intent = Intent(
        state=read("state", "started"),
        only=read("only", None),
        redefine=[*read("redefine", []), *written],
        hold_arguments=read("hold_arguments", {}),
        override=read("override", None),
        has_next_turn=schedule.is_followed(task),
        writable=read("writable", ()),
        replaces=read("replaces", {}),
        previous=read("previous", None),
        revives=read("revive", True),
    )
    return service_calls.add_hold(intent, read("hold", ""))


def is_hung(task: Task) -> bool:
    """Tell whether preflight has found this host's node hung, so that a start would wait in vain for its answer."""
    return findings.recall_verdict(task.plan).absent.get(task.host) == waits.Absence.HUNG


def rejoin(task: Task, *, is_awaited: bool = True) -> StepResult:
    """Start the services, and wait for their nodes and for those that were in sync: a rejoin can make nodes exit."""
    started = bring(task)
    if not is_awaited:
        return started
    hosts, before = list(task.variables["ansible_play_hosts_all"]), get_gossip(task.variables)
    late = {member["host"] for member in waits.list_late_nodes(before, hosts)} if before else set()
    asked: GossipOptions = {"cluster": task.plan["cluster"], "settle": 2, "wait_timeout": 600}  # the node answers now
    answer = operation_wait.await_hosts(task, asked, [host for host in hosts if host == task.host or host not in late])
    return {**started, **answer, "changed": started["changed"]} if answer.get("failed") else started
