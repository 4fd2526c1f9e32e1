# SPDX-License-Identifier: GPL-3.0-or-later
"""The planned nodes of a machine, next to the data and the services of others that are there."""

from __future__ import annotations

import contextlib
import os
import typing as t
from pathlib import Path

from ...common import sentences
from ...common.endpoint import Endpoint
from ...common.errors import EventStoreError, Playbook, Problem, Remedy, ServiceError, Shell
from ...common.sentences import ADOPT, OWN_SERVICE, WITHOUT_SYSTEMD
from ...config import addresses, document, layers
from ...config.options import VERSIONS, option_set
from ...config.plan_types import MachinePlan, NodePlan, list_machine_servers, read_service_name
from ...database import history_marker
from ...database.data_directory import INDEX_MAP
from ...host import procfs
from ...host.files.notes import read_if_exists
from ..providers import systemd
from ..running import data, process_tree, server_start
from ..starting import place
from ..starting.place import Place
from . import foreign_services
from .foreign_services import Service

# The options that say where data are.
WHERE = ("Db", "Index", "MemDb")
# Programs that hold a published port of a container, for Docker and Podman.
_PORT_PUBLISHERS = ("docker-proxy", "conmon", "rootlessport")


def locate_data(node: NodePlan) -> Place:
    """Return the directories in which a database node of the plan looks for its data."""
    options = option_set("database", VERSIONS[-1])
    given = {name: node["options"][name] for name in WHERE if name in node["options"]}
    text = document.to_text(given) if given else None
    return place.make_place(
        layers.effective(options, file=text, environment=select_data_variables(node["environment"])), node["config"]
    )


def select_data_variables(environment: t.Mapping[str, str]) -> dict[str, str]:
    """Return the variables of a node's environment that say where its data are; the rest can hold secrets."""
    names = {option.environment_name for option in option_set("database", VERSIONS[-1]) if option.name in WHERE}
    found = {name: value for name, value in environment.items() if name in names}
    referred = {f"${{env:{name}}}": name for name in environment}
    return {**found, **{referred[text]: environment[referred[text]] for text in found.values() if text in referred}}


def check_index_left_behind(node: Place, before: Place) -> list[Problem]:
    """Report an index that stays in the former directory: the node would rebuild it from the whole log."""
    old, new = (read_if_exists(Path(where.index, INDEX_MAP)) for where in (before, node))
    if old is None or old == new:
        return []
    return [
        Problem(
            "index-left-behind",
            f"the index of {node.name} would be left behind: it is in {before.index}, and Index is {node.index} now, "
            f"which has {'none' if new is None else 'another one'}. The node would rebuild it from its whole log, "
            "which can take hours",
            f"To keep it, set Index back. {sentences.EMPTY_HINT}",
            remedies=[Remedy("To have it moved", Playbook("move_data"))],
        )
    ]


# What `systemctl enable` has made; a unit without an [Install] section is started by others, or by no one.
ENABLED = ("enabled", "enabled-runtime")


def find_foreign_services(machine: MachinePlan) -> dict[str, str]:
    """Map each planned node to the name of the foreign service that runs it, or that has run it before."""
    services = foreign_services.list_services() if machine["nodes"] else []
    names = {}
    for service in services:
        for node in machine["nodes"]:
            if _is_same(service, node):
                names[node["name"]] = service.unit.removesuffix(".service")
    return names


def find_service(pid: int) -> Service | None:
    """Return the service whose node this process is; None if it has none, or one of this collection."""
    is_here = systemd.BOOTED.is_dir() and process_tree.is_node(pid) and not procfs.is_of_container(pid)
    unit = procfs.unit(pid) if is_here else ""
    return foreign_services.describe_service(unit, pid) if unit else None


def explain_port_holder(pid: int) -> tuple[str, str] | None:
    """Return text and hint for a port that a foreign node holds; None if the process is no node."""
    warning = "Do not stop the node: a new, empty database would begin in its place"
    without_service = f"{warning}. Plan another port, or take the node over. {OWN_SERVICE}. {ADOPT}"
    is_published = os.path.basename(procfs.program(pid)) in _PORT_PUBLISHERS
    for node in foreign_services.list_contained_nodes() if is_published or procfs.is_of_container(pid) else ():
        if is_published:
            return f"{foreign_services.describe_contained_node(node)}, and {procfs.describe(pid)}", without_service
        if node == pid:
            return f"{foreign_services.describe_contained_node(node)}, which", without_service
    if not process_tree.is_node(pid):
        return None
    service = find_service(pid)
    directory = (service.directory if service else data.used_by(pid)) or "an unknown directory"
    if service and not service.sharing:
        return (
            f"{service.title} runs a database node with its data in {directory}, which",
            f"{warning}. {Remedy('To take it over', foreign_services.TAKE_OVER)}",
        )
    if not systemd.BOOTED.is_dir():
        without_service = f"Plan another port, or move its data. {WITHOUT_SYSTEMD}"
    kind = f"without a service of its own, below {service.unit}," if service else "without a service"
    return f"{procfs.describe(pid)} is a database node {kind} with its data in {directory}, which", without_service


def find_service_conflicts(machine: MachinePlan) -> t.Iterator[Problem]:
    """Yield the conflicts between the planned nodes and the stopped foreign services of this machine."""
    known = foreign_services.list_services() if machine["nodes"] else []
    for service in known:
        if service.pid is not None:
            continue
        for node in machine["nodes"]:
            yield from foreign_services.find_forgotten_data(locate_data(node), [service]) or _check_second_service(
                service, node, known
            )


def find_other_clusters(machine: MachinePlan, left_over: t.Container[str] = ()) -> t.Iterator[Problem]:
    """Yield the services of another cluster, running or not, that have a planned configuration file or database.

    ``left_over``: services that this cluster had under a former name.
    """
    servers = list_machine_servers(machine)
    if not servers:
        return
    planned = {server["config"] for server in servers} | {locate_data(node).db for node in machine["nodes"]}
    real = {os.path.realpath(path) for path in planned}
    for name in systemd.list_installed_services():
        if name in left_over or _is_of_this_cluster(name, machine):
            continue
        shared = [path for path in _list_paths(name, machine) if os.path.realpath(path) in real]
        if shared:
            yield Problem(
                "other-cluster",
                f"{shared[0]} belongs to the service {name}, and this inventory plans {servers[-1]['service']} there",
                "Check the hosts and eventstore_cluster_name of the inventory. A cluster that you rename keeps its "
                "services: set eventstore_service_name",
                remedies=[
                    Remedy(
                        f"If {name} is left from a former name of this cluster, and does not run",
                        Shell("", f"systemctl disable {name}; rm {systemd.UNITS}/{name}.service"),
                        discards="that service, but no data",
                    )
                ],
            )


def find_service_of_other_cluster(machine: MachinePlan, pid: int) -> str:
    """Return the service of a process, if this collection has installed it for another cluster; else ""."""
    name = systemd.find_installed_service(pid)
    return "" if not name or _is_of_this_cluster(name, machine) else name


def _is_of_this_cluster(service: str, machine: MachinePlan) -> bool:
    """Tell whether the plan has this service, or had it with or without a manager.

    Only whole names count: the services of the cluster orders-staging begin like those of orders.
    """
    prefix = read_service_name(machine)
    own = [prefix, f"{prefix}-exporter", *(node["service"] for node in machine["nodes"])]
    return service in own or service.startswith(f"{prefix}-job-")


def _list_paths(service: str, machine: MachinePlan) -> list[str]:
    """Return the configuration file of an installed service, and the data directories that are noted for it."""
    config = server_start.parse_config_argument(systemd.read_installed_command(service))
    if not config:
        return []
    directory = os.path.dirname(config)
    if os.path.realpath(directory) == os.path.realpath(machine["config_dir"]):  # the notes there can be our own
        return [config]
    try:
        return [config, *sorted(data.read_noted_beside(config))]
    except ServiceError:  # only root reads our directory
        return [config]


def find_second_services(nodes: t.Sequence[NodePlan]) -> list[Problem]:
    """Report services that would start a planned node a second time at boot. Needs no permission to read data."""
    known = foreign_services.list_services()
    stopped = [service for service in known if service.pid is None]
    return [problem for service in stopped for node in nodes for problem in _check_second_service(service, node, known)]


def _was_ours(node: NodePlan) -> bool:
    """Tell whether this collection has run the node."""
    try:
        return bool(history_marker.read_directory(node["config"]))
    except ServiceError:  # only root reads our directory
        return True


def _check_second_service(service: Service, node: NodePlan, known: t.Sequence[Service]) -> list[Problem]:
    if service.state not in ENABLED or not _is_same(service, node):
        return []
    if not _was_ours(node) and not any(other.pid and _is_same(other, node) for other in known):
        return [
            Problem(
                "packaged-data",
                f"{service.title} runs {node['name']}, and is stopped",
                "",
                remedies=[
                    Remedy(
                        "On each such host", Shell("", f"systemctl start {service.unit}"), foreign_services.TAKE_OVER
                    )
                ],
            )
        ]
    # systemd masks no unit that is a file in /etc.
    verbs = ["disable"] if Path(service.fragment).parent == systemd.UNITS else ["disable", "mask"]
    return [
        Problem(
            "second-service",
            f"{service.title} is enabled, and would start another node in place of {node['name']} at the next boot, "
            "in its own version",
            "If you have given the node back to it, start it",
            remedies=[Remedy("Otherwise", *(Shell("", f"systemctl {verb} {service.unit}") for verb in verbs))],
            subject=service.unit,
        )
    ]


def _is_same(service: Service, node: NodePlan) -> bool:
    """Tell whether the service would run a node in the place of the planned one."""
    return os.path.realpath(service.directory) == os.path.realpath(locate_data(node).db) or _has_same_port(
        service, node
    )


def _has_same_port(service: Service, node: NodePlan) -> bool:
    effective = service.effective
    if effective is None:
        return False
    with contextlib.suppress(EventStoreError, KeyError):
        held = [Endpoint(ip, number) for _port, ip, number in addresses.list_listeners(effective.by_name)]
        return any(procfs.overlap(one, Endpoint.parse(other)) for one in held for other in node["listen"])
    return False
