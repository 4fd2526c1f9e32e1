# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the nodes of a host that some node has or had the stream existence filter, which a scavenge could not see."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.errors import EventStoreError
from ...module_utils.config import filter_state
from ...module_utils.database.integrity import checked_numbers
from ...module_utils.deploy.fence.record import list_own_nodes
from ...module_utils.deploy.plan.index import locate_index
from ...module_utils.deploy.plan.lost import list_lost
from ...module_utils.host.coordination import ModuleFailed, Note
from ..common import host_calls
from ..common.remote import notes
from ..common.remote.logins import visit_host

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import MachinePlan
    from ..common.action import Action
    from ..common.step import Task

_WAS_USED = Note[bool]("stream filter was used", lasts_for_playbook=True)
# The options with which a log is encrypted, or partly in an archive.
_HIDE_THE_LOG = ("transform", "archive")


def update(task: Task) -> None:
    """Make the next scavenge check the event numbers if the inventory or a deployed file has the filter on."""
    own = list_own_nodes(task.preflight_results.get(task.host, {}))
    directories = [db for node in own if (db := node.get("db"))]
    if directories and not task.is_on_windows and _has_filter(task):
        task.call(checked_numbers.note_filter, directories, check=task.is_dry_run)


def _has_filter(task: Task) -> bool:
    for machine in task.plan["hosts"].values():
        if any(filter_state.may_be_on(task.plan["version"], node["options"]) for node in machine["nodes"]):
            return True
    deployed = [node for look in task.preflight_results.values() for node in list_own_nodes(look)]
    return any(node["version"] and filter_state.may_be_on(node["version"], node["options"] or {}) for node in deployed)


def may_be_unreadable(machine: MachinePlan) -> bool:
    """Tell whether a scavenge on this Linux host may be unable to check the event numbers of the whole log."""
    for node in machine["nodes"]:
        names = " ".join([*node["options"], *node["environment"]]).lower()
        if any(option in names for option in _HIDE_THE_LOG):
            return True
    return False


def was_used(action: Action) -> bool:
    """Tell whether any host, also one outside --limit, may have had the filter. One that joined later has no sign."""
    if not filter_state.exists(action.plan["version"]):
        return False
    with notes.lock_note(_WAS_USED.name):
        found = notes.recall(_WAS_USED)
        if found is None:
            lost = list_lost(action.plan)
            found = any(_may_have_had_filter(action, host) for host in action.plan["hosts"] if host not in lost)
            notes.keep(_WAS_USED, found)
    return found


def _may_have_had_filter(action: Action, host: str) -> bool:
    """Look for the filter's file on a host. A host that cannot be read may have it."""
    machine = action.plan["hosts"][host]
    if not machine["nodes"]:
        return False
    try:
        if machine["platform"] == "linux":
            indexes = [locate_index(node) for node in machine["nodes"]]
            return host_calls.call_on(action, host, checked_numbers.has_filter, indexes)
        from ..common.windows_host import WindowsHost  # a play without Windows hosts does not load these
        from ..windows import scavenge

        with visit_host(action, host) as visitor:
            windows = WindowsHost(visitor, host, is_dry_run=True)
            return any(scavenge.has_stream_filter(windows, node) for node in machine["nodes"])
    except (AnsibleError, EventStoreError, ModuleFailed):
        return True
