# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of three voters and a replica, es1 to es4: its plan, its hosts and its answers, which fit each other."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.sweep import Result
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import REFUSED, cluster_of, info, ok

HOSTS = ["es1", "es2", "es3", "es4"]
VOTERS = HOSTS[:3]
IN_SYNC = ("Leader", "Follower", "Follower", "ReadOnlyReplica")
NO_REPLICA = (*IN_SYNC[:3], "ReadOnlyReplica dead")
WITHOUT_SECOND = ("Leader", "Follower dead", *IN_SYNC[2:])


def ask(*states: str, silence: Result = REFUSED, version: str = "24.10.14") -> list[view.View]:
    """Return the views of nodes that all list these states. A dead node gives ``silence``."""
    words, views = cluster_of(*states), []
    for number, (ip, state) in enumerate(words.items(), start=1):
        target = view.Target(Endpoint(ip, 2113), f"es{number}/database", f"es{number}", kind=view.DATABASE)
        said = ok(picture.modern_body(ip, words)), info(state.split()[0], version)
        views.append(view.read(target, *((silence, silence) if "dead" in state else said)))
    return views


def make_plan(voters: int = 3, **more: object) -> t.Any:
    common = {"eventstore_version": "24.10.14", "eventstore_tls": "insecure", "eventstore_cluster_name": "orders"}
    hosts = {f"es{number}": {**common, "eventstore_int_ip": f"10.0.0.{number}"} for number in range(1, voters + 2)}
    hosts[f"es{voters + 1}"]["eventstore_role"] = "read_only"
    return {**plan(hosts), **more}


def inspect_hosts(stopped: t.Container[str] = ()) -> t.Any:
    """Return what preflight sees on each host."""
    looks = {}
    for host in HOSTS:
        nodes = [{"name": "database", "running": host not in stopped, "has_data": True, "is_ours": True}]
        looks[host] = {"nodes": nodes, "deployed": {"nodes": nodes}}
    return looks
