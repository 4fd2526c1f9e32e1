# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the nodes of a host that some node has the stream existence filter, which a later scavenge could not see."""

from __future__ import annotations

import typing as t

from ...module_utils.config import filter_state
from ...module_utils.database.integrity import checked_numbers
from ...module_utils.deploy.fence.record import list_own_nodes

if t.TYPE_CHECKING:
    from ..common.step import Task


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
