# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a second host the data of a single node, for playbook scale. ``backup``: its directory on the first host."""

from __future__ import annotations

import posixpath
import typing as t

from ...module_utils.recovery.backup import store
from ...module_utils.recovery.restore.steps.node_restore import Order
from ..common.inventory_variables import Reader
from ..common.terminal import show
from .backup_copies import open_copies

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Cluster
    from ..common.step import StepResult, Task


class Reception(t.TypedDict):
    changed: bool
    received: bool  # this host has the backup now, which takes OpenSSH


def receive(task: Task, *, origin: str, backup: str) -> Reception:
    """Stream the backup from the host ``origin``."""
    copies, order = open_copies(task, ""), _order(task, backup)
    has_received = copies.receive(order, origin, backup)
    return {"changed": has_received, "received": has_received}


def fetch(task: Task, *, backup: str, relay: str) -> StepResult:
    """Copy the backup from this host to the directory ``relay`` of the controller."""
    return {"changed": open_copies(task, relay).fetch(_order(task, backup))}


def restore(task: Task, *, backup: str, relay: str) -> StepResult:
    """Give this host's node the backup. It comes from ``relay`` if the host has not received it."""
    order = _order(task, backup)
    cluster = t.cast("Cluster", task.read_authorities(dict(order.cluster)))
    done = open_copies(task, relay).put(order._replace(cluster=cluster))
    if done.position is not None:
        show(f"{order.name}: {done.describe()}")
    return {"changed": done.is_changed, "warnings": list(done.warnings)}


def _order(task: Task, backup: str) -> Order:
    task.shows_progress = True
    node = task.host_plan["nodes"][0]
    return Order(
        f"{task.host}/{node['name']}",
        task.plan["cluster"],
        task.plan["version"],
        data=str(node["options"]["Db"]),
        index=str(node["options"].get("Index") or ""),
        path=Reader.of(task).read("eventstore_backup_dir") or store.DIRECTORY,
        backup=posixpath.basename(backup),
    )
