# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells playbook apply before its first change whether a host will need a restart, and what would forbid one."""

from __future__ import annotations

import typing as t
from collections import Counter
from pathlib import Path

from ...module_utils.cluster.admin import nodes
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.common.errors import Again, Playbook, Problem, Remedy
from ...module_utils.common.untrusted_input import parse_json
from ...module_utils.config import filter_state
from ...module_utils.config.plan_types import list_voting_nodes
from ...module_utils.config.state_types import get_host_state
from ...module_utils.database.integrity import checked_numbers, event_numbers
from ...module_utils.deploy.deployed.changes import list_undeployed_options
from ...module_utils.deploy.deployed.types import index_own_nodes
from ..common.playbook_options import read_given
from ..deploy import access
from . import deploy_services, filter_signs

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan
    from ...module_utils.config.state_types import DeployedServer, HostStates
    from ..common.step import Task

VERIFIED_DAYS = 7  # for so long a verification counts; that of a large log takes days


def list_reasons(task: Task, *, must_know: bool) -> list[str]:
    """Say why this host will need a restart. That costs two modules, so without ``must_know`` only options count."""
    record = get_host_state(task.variables)["deployed"]
    options = set(list_undeployed_options(task.host_plan, record, task.plan["version"]))
    if not (must_know or options - access.list_unplanned_options(task)):
        return []
    return [reason for reasons in deploy_services.predict_restarts(task).values() for reason in reasons]


def is_outage(plan: Plan) -> bool:
    """Tell whether a restart of one service takes the quorum away. A manager stops all nodes of its host."""
    votes = Counter(name.partition("/")[0] for name in list_voting_nodes(plan))
    largest_stop = max(count if plan["hosts"][host]["manager"] else 1 for host, count in votes.items())
    return plan["cluster_size"] - largest_stop < plan["quorum_size"]


def check_filter(task: Task, looks: HostStates) -> Problem | None:
    """Refuse to turn off the stream existence filter, which hides misnumbered events, until they were looked for."""
    deployed = index_own_nodes(looks)
    unverified = [name for name in _list_losing_filter(task, deployed) if not _is_verified(task, name, deployed[name])]
    if not unverified:
        return None
    return Problem(
        filter_state.STILL_ON,
        "the next start turns off the stream existence filter, which hides any misnumbered events, and verify_data has "
        f"not passed in the last {VERIFIED_DAYS} days",
        "Save any events that it lists",
        ", ".join(unverified),
        [
            Remedy("To look for them, and to continue", Playbook("verify_data"), Again()),
            Remedy(
                "Where it cannot check the event numbers, as on Windows", Playbook("site"), Playbook("rolling_restart")
            ),
        ],
    )


def _list_losing_filter(task: Task, deployed: t.Mapping[str, DeployedServer]) -> list[str]:
    """List the nodes that have the filter, by their file or their own word, and whose plan turns it off."""
    plan, candidates = task.plan, []
    for host, machine in plan["hosts"].items():
        for node in machine["nodes"]:
            server = deployed.get(f"{host}/{node['name']}")
            can_have_it = server and server["version"] and filter_state.exists(server["version"])
            if can_have_it and not filter_state.may_be_on(plan["version"], node["options"]):
                candidates.append(f"{host}/{node['name']}")
    running = _ask_for_filters(task, [name for name in candidates if deployed[name]["running"]])
    losing = []
    for name in candidates:
        server = deployed[name]
        is_in_file = filter_state.may_be_on(str(server["version"]), server["options"] or {})
        is_unknown = server["running"] and name not in running
        if running.get(name, is_in_file) or (is_unknown and filter_signs.was_used(task)):
            losing.append(name)
    return losing


def _ask_for_filters(task: Task, names: t.Collection[str]) -> dict[str, bool]:
    """Map each of these nodes that answers to whether it runs with the filter."""
    targets = [target for target in nodes.list_database_nodes(task.plan["endpoints"]) if target.name in names]
    if not targets:
        return {}
    trust = task.load_trust(task.plan["tls"])
    admin = Admin(trust, task.login.user, task.login.password) if trust else Admin(trust)
    found = {}
    for target, answer in zip(targets, admin.get(targets, "/info/options")):
        if answer.status == 200:
            found[target.name] = filter_state.is_running(parse_json(answer.body))
    return found


def _is_verified(task: Task, name: str, server: DeployedServer) -> bool:
    host, db = name.partition("/")[0], server["db"]
    if not db or task.plan["hosts"][host]["platform"] != "linux":
        return False
    given = read_given(task.variables, task._templar).read(event_numbers.ACCEPT)
    accepted = -1 if given is None else int(given)
    return task.call_on(host, checked_numbers.has_passed, Path(db), accepted=accepted, within_s=VERIFIED_DAYS * 86400)
