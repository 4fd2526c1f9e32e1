# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans of a cluster with two sites, and what preflight would see on its machines."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.describe import describe_planned
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.choosing import Request, choose_fence
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.keeping import apply_to_machine
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan as make_plan

FIRST, SECOND = ("es1", "es2", "es3"), ("es4", "es5", "es6")


def plan_sites(voters: t.Container[str], **variables: object) -> t.Any:
    machines = {}
    for host in (*FIRST, *SECOND):
        given = {"version": "26.1.0", "cluster_name": "orders", "discovery": "seeds", "int_ip": f"10.0.0.{host[2:]}"}
        given["role"] = "voting" if host in voters else "read_only"
        machines[host] = {f"eventstore_{name}": value for name, value in {**given, **variables}.items()}
    plan = make_plan(machines)
    assert plan["problems"] == []
    return plan


def look_at(plan: t.Any, hosts: t.Iterable[str], fence: t.Any = None, common_name: str = "eventstoredb-node") -> t.Any:
    """Return the results of preflight for machines on which this plan is deployed, with a fence or without."""
    looks = {}
    for host in hosts:
        (node,) = apply_to_machine(plan["hosts"][host], fence)["nodes"]
        record = {"nodes": [describe_planned("database", "database", node, plan["version"])], "managers": []}
        added = {"fence": fence, "common_name": plan["tls"] and ((fence and fence["name"]) or common_name)}
        looks[host] = {"deployed": {**record, **{key: value for key, value in added.items() if value}}}
    return looks


def choose(plan: t.Any, looks: t.Any, **request: t.Any) -> t.Any:
    given: t.Any = {"lost": FIRST, "time": "2027-01-01T00:00:00Z", **request}
    return choose_fence(plan, looks, Request(**given))


def promote(old: t.Any = None, new: t.Any = None) -> tuple[t.Any, t.Any, t.Any]:
    """Promote the second site with these variables before and after; return the plan, the fence and the looks."""
    after = plan_sites(SECOND, **(new or {}))
    fence = choose(after, look_at(plan_sites(FIRST, **(old or {})), SECOND), can_sign=True)
    return after, fence, look_at(after, SECOND, fence)
