# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds out whether any host has had the stream existence filter, for a scavenge that cannot read its own log."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.errors import EventStoreError
from ...module_utils.config import filter_state
from ...module_utils.database.integrity import checked_numbers
from ...module_utils.deploy.plan.index import locate_index
from ...module_utils.deploy.plan.lost import list_lost
from ...module_utils.host.coordination import ModuleFailed, Note
from ...module_utils.recovery.jobs import settings, units
from ..common import host_calls
from ..common.inventory_variables import Reader
from ..common.remote import notes
from ..common.remote.logins import visit_host

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import MachinePlan
    from ..common.action import Action

_WAS_USED = Note[bool]("stream filter was used", lasts_for_playbook=True)
# The options with which a log is encrypted, or partly in an archive.
_HIDE_THE_LOG = ("transform", "encryption", "archive")


def must_tell_timer(action: Action) -> bool:
    """Tell whether the scheduled scavenges of this host need to know that another one has had the filter."""
    if not may_be_unreadable(action.plan["hosts"][action.host]):
        return False
    schedules = settings.read_schedules(Reader.of(action).read_all(settings.SCHEDULES.values()))
    return units.SCAVENGE in schedules and was_used(action)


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
