# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the way back to a version while the inventory still has the settings of another one."""

from __future__ import annotations

import typing as t

from ...common.errors import format_problem_lines, read_problem
from ...common.playbooks.table import WayBack, get_rules
from ...common.versions import is_newer
from ...config.translation import Change, translate_environment
from ..plan import starts
from ..plan.requested_version import NAME as VERSION

if t.TYPE_CHECKING:
    from ...common.errors import ProblemFacts
    from ...config.plan_types import MachinePlan, Plan
    from ...config.state_types import HostState
    from ..plan.services import ServiceCall


def goes_back(playbook: str, version: str, abandon: str, last_version: str) -> bool:
    """Tell whether upgrade_abandon or preflight_last_version asks this playbook for a return to ``version``."""
    way_back = get_rules(playbook).way_back
    if way_back is WayBack.WITH_DATA:
        return last_version == version
    return way_back is not None and is_newer(abandon, version)


def fit_to_version(plan: Plan, playbook: str) -> tuple[Plan, list[str]]:
    """Return the plan with only the settings that its version has, and a line for each that is left out or renamed.

    The plan has left out unknown options already. After a full stop, the old software is still installed.
    """
    changes: list[Change] = []
    hosts = {host: _translate_machine(machine, plan["version"], changes) for host, machine in plan["hosts"].items()}
    is_stopped = get_rules(playbook).way_back is WayBack.AFTER_FULL_STOP
    if is_stopped:
        hosts = {host: _without_package(machine) for host, machine in hosts.items()}
    left_out = [problem for problem in plan["problems"] if _is_of_another_version(problem, is_stopped=is_stopped)]
    problems = [problem for problem in plan["problems"] if problem not in left_out]
    fitted: Plan = {**plan, "hosts": hosts, "problems": problems}
    if left_out or changes:
        fitted["problems"] = _check_again(fitted, {change.given for change in changes})
    return fitted, [*format_problem_lines(left_out), *dict.fromkeys(f"- {change}" for change in changes)]


def _is_of_another_version(problem: ProblemFacts, *, is_stopped: bool) -> bool:
    if problem["code"] == "unknown-option" and is_stopped:  # not even a typo keeps the cluster down
        return True
    return (
        problem["code"] in ("unknown-variable", "unknown-option", "wrong-option") and problem.get("subject") == VERSION
    )


def _translate_machine(machine: MachinePlan, version: str, changes: list[Change]) -> MachinePlan:
    """Return a copy of a machine with the environment of this version, and add to ``changes``."""
    nodes = [node.copy() for node in machine["nodes"]]
    manager = machine["manager"].copy() if machine["manager"] else None
    for server in (*nodes, manager):
        if server:
            server["environment"], translated = translate_environment(version, server["environment"])
            changes += translated
    return {**machine, "nodes": nodes, "manager": manager}


def _check_again(plan: Plan, translated: t.Container[str]) -> list[ProblemFacts]:
    """Return the problems that remain. The check of a server's start has ended at its first one."""
    kept = [each for each in plan["problems"] if each["code"] != "no-start" and each.get("subject") not in translated]
    hosts: dict[str, MachinePlan] = {host: {**machine, "notes": []} for host, machine in plan["hosts"].items()}
    found = starts.check({**plan, "hosts": hosts}, list(map(read_problem, kept)), ())  # it adds its notes once more
    return [*kept, *(problem.facts() for problem in found)]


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


def build_removals(machine: MachinePlan, look: HostState, planned: ServiceCall) -> list[ServiceCall]:
    """Return the arguments of es_service that remove each of those services. ``planned``: those of the manager."""
    removal = _build_removal("database", planned)
    return [{**removal, "name": name, "config": config} for name, config in list_node_services(machine, look)]


def build_manager_removals(look: HostState, planned: ServiceCall) -> list[ServiceCall]:
    """Return the arguments of es_service that remove each manager. ``planned``: those of a node."""
    removals: list[ServiceCall] = []
    for manager in look["deployed"]["managers"]:
        if manager["is_ours"] and manager["service"]:
            version = manager["version"] or "5.0.11"  # any version with managers can remove one
            own: ServiceCall = {"name": manager["service"], "config": manager["config"], "version": version}
            removals.append({**_build_removal("manager", planned), **own})
    return removals


def _build_removal(kind: str, planned: ServiceCall) -> ServiceCall:
    shared = ("provider", "version", "user", "group", "run_dir", "timeout", "executable", "cluster", "internal")
    given = t.cast("ServiceCall", {key: value for key, value in planned.items() if key in shared})
    return {**given, "kind": kind, "state": "absent"}
