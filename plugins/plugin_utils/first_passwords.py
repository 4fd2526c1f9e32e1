# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Gives a cluster that playbook site has just created the passwords of the inventory.

They are set through the API, which all versions have. DefaultAdminPassword would have to be written to each host.
"""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils import identity, server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.admin.client import TIMEOUT_S
from ansible_collections.eventstore.cluster.plugins.module_utils.admin.nodes import find_living_nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.checks.all_machines import collect_preflight_results
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Playbook, Remedy
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.default_password import (
    PASSWORD,
    USERS,
    accepts_default_password,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import Plan, list_voting_nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import ControllerAction, Result, TaskFailure

CREATION_S = 20.0  # the first leader creates admin and ops shortly after its election


def is_new_cluster(plan: Plan, looks: t.Mapping[str, t.Any]) -> bool:
    """Tell whether a majority of the voters was seen before the run, and no node had a log.

    The clients of any other cluster may depend on the default password.
    """
    seen = identity.index_seen_nodes(looks)
    is_empty = all(node.get("has_data") is False for node in seen.values())
    return is_empty and len(seen.keys() & set(list_voting_nodes(plan))) >= plan["quorum_size"]


def has_own_users(plan: Plan) -> bool:
    options = (node["options"] for machine in plan["hosts"].values() for node in machine["nodes"])
    is_internal = all(str(each.get("AuthenticationType", "internal")).lower() == "internal" for each in options)
    return is_internal and bool(plan["tls"] or server_traits.traits(plan["version"]).managers)


def read_request(action: ControllerAction, user: str | None, password: str | None) -> Result | None:
    """Return the arguments of es_user; None unless this run creates a cluster, and the inventory has passwords."""
    known, plan = action.variables, action.plan
    if known.get("preflight_playbook") != "site" or user not in (None, USERS[0]) or not has_own_users(plan):
        return None
    had_quorum = known["ansible_facts"].get("es_gossip", {}).get("has_quorum")
    looks = collect_preflight_results(known["ansible_play_hosts_all"], known["hostvars"])
    if had_quorum or not is_new_cluster(plan, looks):
        return None
    users, password = action.resolve(known.get("eventstore_users")) or [], password or PASSWORD
    return {"cluster": plan["cluster"], "password": password, "users": users} if users or password != PASSWORD else None


def set_passwords(action: ControllerAction, request: Result) -> Result:
    """Wait until the default users exist, and return the result of es_user."""
    trust = action.load_trust(action.plan["tls"])
    leader = find_living_nodes(action.plan["endpoints"], trust)[0]
    wait_until(
        lambda: [accepts_default_password(leader, trust, user, TIMEOUT_S) for user in USERS], all, timeout_s=CREATION_S
    )
    try:
        return action.run_step("es_user", request)
    except TaskFailure as error:
        remedy = Remedy("When that is fixed", Playbook("users"))
        raise TaskFailure(
            f"The cluster is running, but may still accept the password {PASSWORD}. {error.message} {remedy}"
        ) from None


__all__ = ["has_own_users", "is_new_cluster", "read_request", "set_passwords"]
