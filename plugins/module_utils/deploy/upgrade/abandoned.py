# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Brings the old version back after a failed full stop, while the inventory is still that of the new one."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.requested_version import NAME as VERSION

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ProblemFacts
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import MachinePlan, Plan
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.state_types import HostState

PLAYBOOKS = ("site", "start")


def leave_out_new_settings(plan: Plan) -> tuple[Plan, list[ProblemFacts]]:
    """Return the plan of the old version without the inventory's package, and the settings that this version lacks.

    The plan has left those out already. The old software is still installed.
    """
    left_out = [problem for problem in plan["problems"] if _is_of_another_version(problem)]
    hosts = {host: _without_package(machine) for host, machine in plan["hosts"].items()}
    problems = [problem for problem in plan["problems"] if problem not in left_out]
    return {**plan, "hosts": hosts, "problems": problems}, left_out


def _is_of_another_version(problem: ProblemFacts) -> bool:
    if problem["code"] == "unknown-variable":
        return problem.get("subject") == VERSION
    return problem["code"] == "unknown-option"


def _without_package(machine: MachinePlan) -> MachinePlan:
    return {**machine, "software": {**machine["software"], "archive": None, "package": None, "checksum": None}}


def list_node_services(machine: MachinePlan, look: HostState) -> list[tuple[str, str]]:
    """Return the name and the configuration of each stopped service that a later version has made for a managed node.

    At the next boot, it would start beside the manager.
    """
    manager = machine["manager"]
    if not manager or "deployed" not in look:
        return []
    names = {f"{manager['service']}-{node['name']}" for node in machine["nodes"]}
    stopped = [node for node in look["deployed"]["nodes"] if not node["running"]]
    return [(node["service"], node["config"]) for node in stopped if node["service"] in names]
