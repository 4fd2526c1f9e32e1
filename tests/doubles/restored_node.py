# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a node on this machine the orders of a restore, and returns each answer as one dictionary to look into."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import LogQuery
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import node_restore
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.node_restore import Order

Result = dict[str, t.Any]


def make_order(**given: t.Any) -> Order:
    """Make an order for the cluster orders. A field that is None keeps its default."""
    fields = {"name": "n1", "version": "26.1.0", **{name: it for name, it in given.items() if it is not None}}
    cluster = {"name": "orders", "endpoints": ["127.0.0.1:9"], "cluster_size": None, "tls": None}
    return Order(**{**fields, "cluster": {**cluster, **fields.get("cluster", {})}})


def look(order: Order) -> Result:
    """Return what the first look finds of this node; ``staged`` only if it has such files."""
    found = node_restore.look(LogQuery("none", order.path), [order])
    return {"clock": found.clock, **({"staged": found.staged[order.name]} if found.staged else {})}


def stage(order: Order, blueprint: str, *, check: bool = False, **how: t.Any) -> Result:
    """Stage the files, by default from this host; with ``check``, only measure them."""
    source = node_restore.Source(
        blueprint, how.get("is_local", True), how.get("repository", ""), verify=how.get("verify", False)
    )
    if check:
        return node_restore.measure(order, source, "")._asdict()
    mode = node_restore.Mode(*(how.get(name, False) for name in ("only_kept", "discard", "discard_index")))
    progress = node_restore.stage(order, source, mode)
    return {"changed": progress is not None, "progress": progress}


def describe(done: node_restore.RestoreOutcome) -> Result:
    return {"changed": done.is_changed, "position": done.position, "previous": done.previous, "warnings": done.warnings}


def restore_backup(given: t.Mapping[str, t.Any], *, check: bool = False, only_copies: bool = False) -> Result:
    """Restore a whole backup. An error is returned, as a task would."""
    try:
        return describe(node_restore.restore_backup(make_order(**given), only_copies=only_copies, check=check))
    except EventStoreError as error:
        return {"failed": True, **error.facts()}
