# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the arguments of es_config and es_service for one machine of a plan: its files and its services."""

from __future__ import annotations

import ntpath
import typing as t

from ...common.paths import join
from .server import list_planned_servers

if t.TYPE_CHECKING:
    from ...config.plan_types import MachinePlan, Plan, ServicePlan


class ServiceCall(t.TypedDict, total=False):
    """The arguments of es_service. None leaves the module's default."""

    name: str
    kind: str
    state: str
    provider: str
    enabled: bool
    executable: str
    config: str
    version: str
    arguments: list[str]
    environment: t.Mapping[str, str]
    user: str | None
    group: str | None
    run_dir: str | None
    writable: list[str]
    timeout: int
    cluster: t.Mapping[str, object]
    reset_connections: bool | None
    firewall_peers: list[str]
    firewall_clients: list[str]
    replaces: str
    wrapper: str
    start_empty: bool
    upgrade: t.Mapping[str, object]
    internal: t.Mapping[str, str]  # a TaskContext


def build_config_entries(machine: MachinePlan, suffix: str = "", directory: str = "") -> list[dict[str, t.Any]]:
    """Return the entries of es_config for one machine.

    ``suffix``: staged copies next to the files in use. ``directory``: all of them there. Both leave out the watchdog
    file, whose path is an option of the manager.
    """
    entries: list[dict[str, t.Any]] = []
    for server, service in list_planned_servers({"": machine}):
        path = f"{directory}/{ntpath.basename(service['config'])}" if directory else service["config"]
        entries.append({"path": path + suffix, "kind": server.kind, "options": service["options"]})
    if machine["manager"] and not (suffix or directory):
        entries[-1]["nodes"] = machine["manager"]["watchdog"]["nodes"]
    return entries


def build_service_entries(machine: MachinePlan) -> list[dict[str, t.Any]]:
    """Return the entries of es_service for one machine: its manager, which starts the nodes, or each node.

    ``files`` are the configuration files that a service and what it starts read.
    """
    manager, nodes = machine["manager"], machine["nodes"]
    if manager:
        files = [manager["config"], *(node["config"] for node in nodes)]
        return [_build_entry("manager", manager, manager["program"], files, manager["arguments"])]
    executable = join(machine["software"]["home"], machine["software"]["executable"])
    wrapper = machine.get("wrapper")
    wrapped = {"wrapper": wrapper["dest"]} if wrapper else {}
    return [{**_build_entry("database", node, executable, [node["config"]]), **wrapped} for node in nodes]


def build_host_arguments(plan: Plan, machine: MachinePlan) -> ServiceCall:
    """Return the arguments of es_service that all services of a machine share."""
    shared: ServiceCall = {
        "provider": plan["provider"],
        "version": machine.get("version", plan["version"]),  # the two differ in a half-done upgrade
        "user": machine["user"] or None,
        "group": machine["group"] or None,
        "run_dir": machine["run_dir"] or None,
        "timeout": machine["timeout"],
    }
    return {**shared, "enabled": False} if machine.get("is_manual") else shared


def build_service_arguments(plan: Plan, machine: MachinePlan, **more: object) -> list[ServiceCall]:
    """Return the arguments of es_service for each service of a machine, without those that are None.

    ``more``: the arguments that do not come from the plan, such as ``state``.
    """
    calls = []
    for entry in build_service_entries(machine):
        given = {**build_host_arguments(plan, machine), **entry, **more}
        del given["files"]
        calls.append({name: value for name, value in given.items() if value is not None})
    return t.cast("list[ServiceCall]", calls)


def _build_entry(
    kind: str, service: ServicePlan, executable: str, files: list[str], arguments: t.Sequence[str] = ()
) -> dict[str, t.Any]:
    return {
        "name": service["service"],
        "kind": kind,
        "executable": executable,
        "config": service["config"],
        "arguments": list(arguments),
        "environment": service["environment"],
        "writable": service["directories"],
        "files": files,
    }
