# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls ``failover/logs.py`` for the only node of a task's host."""

from __future__ import annotations

import typing as t

from ...module_utils.recovery.failover import logs
from ..common.runs import find_hold_owner

if t.TYPE_CHECKING:
    from ..common.step import Task


def locate(task: Task) -> logs.HeldNode:
    """Return the paths of the node, and the hold that this run has on it."""
    node = task.host_plan["nodes"][0]
    return logs.HeldNode(
        node["config"], node["options"]["Db"], node["options"].get("Index"), find_hold_owner(task.host)
    )


def observe(task: Task) -> logs.Observation:
    node = locate(task)
    task.shows_progress = True
    return task.call(logs.observe, node.config, node.db)
