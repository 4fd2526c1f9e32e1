# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a cluster: what every machine is to run, with which options, made from the inventory's variables."""

from __future__ import annotations

import itertools
import typing as t

from ...common import server_traits
from ...common.endpoint import is_ip
from ...common.errors import Playbook, Problem, Remedy, TopologyError
from ...common.paths import join
from ...common.quorum import quorum
from ...common.server_traits import SAMPLES
from ...config import addresses
from ...config.plan_types import (
    Dns,
    MachinePlan,
    ManagerPlan,
    NodePlan,
    Options,
    Plan,
    PlannedEndpoint,
    Software,
    Wrapper,
    list_machine_servers,
    list_machine_units,
    locate_home,
)
from ...host.windows import nssm
from . import continuous_backup, lint, names, requested_version, starts, tolerated_problems, unmanaged
from .group import check_single_cluster
from .membership import locate_endpoint
from .options import check_environment, read_options
from .server import PlannedServer, build_node_options, find_default_log, plan_certificates, plan_tls
from .variables import PACKAGE, HostVariables, check_cluster_wide_variables, read_machine


def plan(
    machines: t.Mapping[str, t.Mapping[str, t.Any]],
    *,
    with_leaving: bool = False,
    limited: t.Collection[str] | None = None,
) -> Plan:
    """Plan the cluster of these machines: host -> its eventstore_* and ansible_* variables.

    ``with_leaving``: the machines that leave have their nodes in it, too, which are not counted in any case.
    ``limited``: the hosts that --limit leaves, which matter only for advice.
    ``problems`` has all that is wrong. ``hosts`` and ``endpoints`` are empty if a variable that locates the nodes
    cannot be read.
    """
    if not machines:
        raise TopologyError(
            "there is no host to plan a cluster for",
            hint="Put the hosts into the group eventstore of the inventory",
        )
    wrong_versions = list(requested_version.check_requested_version(machines))
    if wrong_versions:  # only to fill in the keys of a plan that has problems
        machines = {host: {**variables, requested_version.NAME: SAMPLES[0]} for host, variables in machines.items()}
    problems: list[Problem] = []
    inventory = [read_machine(host, variables, problems) for host, variables in machines.items()]
    problems += [*check_single_cluster(inventory, limited)] or check_cluster_wide_variables(inventory)
    problems += check_environment(inventory)
    if all(variables["leaving"] for variables in inventory):
        text = "eventstore_leaving is true for all hosts, so that no cluster would be left"
        remove = Remedy("To remove the cluster", Playbook("remove", {"eventstore_leaving": "false"}))
        problems.append(Problem("wrong-value", text, "", remedies=[remove]))
    cluster = inventory[0]
    made: Plan = {
        "version": cluster["version"],
        "cluster_name": cluster["cluster_name"],
        "mode": cluster["cluster_mode"],
        "cluster_size": 0,
        "quorum_size": 0,
        "provider": cluster["service_provider"],
        "dns": None,
        "tls": plan_tls(cluster),
        "endpoints": [],
        "cluster": {"name": cluster["cluster_name"], "endpoints": [], "cluster_size": 0, "tls": plan_tls(cluster)},
        "hosts": {},
        "problems": [],
    }
    if wrong_versions:
        problems = wrong_versions
    elif not any(map(_prevents_planning, problems)):
        _fill(made, inventory, problems, with_leaving)
        for host, machine in made["hosts"].items():
            machine["is_address_found"] = bool(machines[host].get(names.FOUND))
        if cluster["managed"]:
            problems += lint.check(made, inventory)
            problems += starts.check(made, problems, inventory)
        else:
            problems += [*unmanaged.check(made, inventory)] or lint.check(made, inventory)
            unmanaged.reduce(made)
        if obstacles := [problem.facts() for problem in continuous_backup.check(made, inventory)]:
            made["continuous_backup_problems"] = obstacles
    made["problems"] = [problem.facts() for problem in problems]
    return made


def _prevents_planning(problem: Problem) -> bool:
    if problem.code == "wrong-value":
        return tolerated_problems.is_needed_to_plan(problem.subject)
    return problem.code in ("not-cluster-wide", "several-clusters")


def _fill(made: Plan, inventory: list[HostVariables], problems: list[Problem], with_leaving: bool) -> None:
    """Add the parts that depend on all machines: discovery, endpoints and peers."""
    planned = {variables.host: _plan_servers(variables, problems) for variables in inventory}
    staying: list[PlannedServer] = []
    for variables in inventory:
        if not variables["leaving"]:
            staying += planned[variables.host]
    made["cluster_size"] = sum(server.kind == "database" and server.role == "voting" for server in staying)
    made["quorum_size"] = quorum(made["cluster_size"])
    # The servers that the others discover: the managers, or without them the database nodes.
    discovered_kind = "manager" if made["mode"] == "managers" else "database"
    known = [server for server in staying if server.kind == discovered_kind]
    made["dns"] = _plan_dns(inventory[0], known)
    _note_discovery(made, inventory[0])
    for variables in inventory:
        running = planned[variables.host] if with_leaving or not variables["leaving"] else []
        made["hosts"][variables.host] = _plan_machine(made, variables, running, known)
        _note_sources(made["hosts"][variables.host], variables)
        if variables["firewall_peers"] is not None:
            made["hosts"][variables.host]["firewall_peers"] = variables["firewall_peers"]
        made["endpoints"] += (_plan_endpoint(made, server) for server in running)
    made["cluster"]["endpoints"], made["cluster"]["cluster_size"] = made["endpoints"], made["cluster_size"]
    _add_peers(made["hosts"])
    replicas = sum(server.kind == "database" for server in staying) - made["cluster_size"]
    for machine in made["hosts"].values():
        if replicas and machine["exporter"]:
            machine["exporter"]["options"]["Replicas"] = replicas


def _note_discovery(made: Plan, cluster: HostVariables) -> None:
    """Add what the variables of discovery say beyond the servers' options."""
    if not made["dns"] and cluster["cluster_dns"]:
        made["client_name"] = cluster["cluster_dns"].rstrip(".")
    if not cluster["discovery"] and not cluster["cluster_dns"]:
        made["is_discovery_unset"] = True


def _plan_dns(cluster: HostVariables, known: list[PlannedServer]) -> Dns | None:
    """Return the DNS name by which the ``known`` servers are discovered; None with seeds."""
    if cluster["discovery"] == "seeds" or not cluster["cluster_dns"]:
        return None
    return {
        "name": cluster["cluster_dns"],
        "port": known[0].seed.port,
        # Later versions ask only the nameservers of the system.
        "nameservers": cluster["nameservers"] if server_traits.traits(cluster["version"]).managers else [],
        "addresses": list(dict.fromkeys(server.record for server in known)),
    }


def _add_peers(hosts: t.Mapping[str, MachinePlan]) -> None:
    inside = {host: _list_internal_addresses(machine) for host, machine in hosts.items()}
    for host, machine in hosts.items():
        machine["peers"] = {other: reached for other, reached in inside.items() if other != host}


def _note_sources(machine: MachinePlan, variables: HostVariables) -> None:
    """Record where options come from, so that advice can name the variable that the operator has set."""
    if variables["advertise_host"]:
        machine["advertise_host"] = variables["advertise_host"]
    if own := [node["name"] for node in variables["nodes"] if node.get("options")]:
        machine["own_options"] = own


def _plan_servers(variables: HostVariables, problems: list[Problem]) -> list[PlannedServer]:
    """Plan the servers of one machine, as far as they do not depend on other machines."""
    planned = []
    for node in variables["nodes"]:
        given = {**variables["database_options"], **node.get("options", {})}
        free, notes = read_options(node["name"], "database", variables, given, problems)
        options = build_node_options(variables, node, free)
        planned.append(PlannedServer(variables.host, node["name"], "database", options, free, notes))
        problems += starts.check_clone_isolation(variables, planned[-1])
    if variables["cluster_mode"] == "managers":
        free, _notes = read_options("manager", "manager", variables, variables["manager_options"], problems)
        options = {
            "IntIp": variables["int_ip"],
            "ExtIp": variables["ext_ip"],
            "IntHttpPort": variables["manager_int_http_port"],
            "ExtHttpPort": variables["manager_ext_http_port"],
        }
        planned.append(PlannedServer(variables.host, "manager", "manager", options, free))
    return planned


def _plan_discovery(made: Plan, server: PlannedServer, known: list[PlannedServer]) -> Options:
    if made["dns"]:
        # With managers their internal port; among database nodes the nodes' own, never the default 30777.
        return {"DiscoverViaDns": True, "ClusterDns": made["dns"]["name"], "ClusterGossipPort": made["dns"]["port"]}
    seeds = [str(other.seed) for other in known if other is not server and other.role == "voting"]
    return {"DiscoverViaDns": False, **({"GossipSeed": seeds} if seeds else {})}


def _plan_machine(
    made: Plan, variables: HostVariables, running: list[PlannedServer], known: list[PlannedServer]
) -> MachinePlan:
    manager = next((server for server in running if server.kind == "manager"), None)
    nodes = [server for server in running if server is not manager]
    environment = _build_environment(variables)
    planned = []
    for node in nodes:
        if manager:
            discovery = {"DiscoverViaDns": False, "GossipSeed": [str(manager.seed)]}
        else:
            discovery = _plan_discovery(made, node, known)
        planned.append(_plan_node(variables, node, {**discovery, "ClusterSize": made["cluster_size"]}, environment))
    machine: MachinePlan = {
        "platform": "windows" if variables.windows else "linux",
        "int_ip": _get_first_set(nodes, "IntIp", "ReplicationIp") or variables["int_ip"],
        "ext_ip": _get_first_set(nodes, "ExtIp", "NodeIp") or variables["ext_ip"],
        "user": variables["user"],
        "group": variables["group"],
        "config_dir": variables["config_dir"],
        "run_dir": "" if variables.windows else variables["run_dir"],
        "timeout": variables["service_timeout"],
        "software": _plan_software(variables),
        "directories": [],
        "notes": [*variables.notes, *(f"{node.name}: {note}" for node in running for note in node.notes)],
        "peers": {},
        "leaving": variables["leaving"],
        "service_name": variables["service_name"],
        "nodes": planned,
        "manager": None,
        "exporter": None,
        "urlacls": _list_urlacls(running)
        if variables.windows and server_traits.traits(made["version"]).url_acls
        else [],
        "wrapper": _plan_wrapper(variables),
        "firewall": None
        if variables["firewall_clients"] is None
        else {"name": variables["service_name"], "clients": variables["firewall_clients"]},
        "certificates": plan_certificates(variables, nodes, made["dns"]),
    }
    if not variables["start_at_boot"]:
        machine["is_manual"] = True
    if manager:
        discovery = _plan_discovery(made, manager, known)
        machine["manager"] = _plan_manager(variables, manager, discovery, environment, planned)
    elif variables["exporter_port"] is not None:
        machine["exporter"] = _plan_exporter(variables, planned)
    machine["directories"] = _merge_unique(*(unit["directories"] for unit in list_machine_units(machine)))
    return machine


def _get_first_set(nodes: list[PlannedServer], old_name: str, new_name: str) -> t.Any:
    """Return an option of the machine's first node by either of its names; None if there is no such node or option."""
    options = nodes[0].options if nodes else {}
    return options.get(old_name) or options.get(new_name)


def _build_environment(variables: HostVariables) -> dict[str, str]:
    environment = dict(variables["environment"])
    if variables["nameservers"] and server_traits.traits(variables["version"]).managers and not variables.windows:
        environment["EVENTSTORE_NAMESERVERS"] = ",".join(variables["nameservers"])
    return environment


def _plan_software(variables: HostVariables) -> Software:
    traits = server_traits.traits(variables["version"])
    has_repository = variables["managed"] and not variables.windows and not traits.managers
    is_fallback = has_repository and variables["archive"] is None
    package = (is_fallback or variables["archive"] == PACKAGE) and traits.package
    software: Software = {
        "root": variables["root"],
        "home": "",
        "archive": None if package else variables["archive"],
        "package": f"{package}={variables['version']}" if package else None,
        "checksum": variables["archive_checksum"],
        "executable": variables["executable"],
        "keep_versions": variables["keep_versions"],
    }
    if is_fallback:
        software["is_package_fallback"], software["checksum"] = True, None
    if variables["program_dirs"]:
        software["program_dirs"] = {str(version): str(path) for version, path in variables["program_dirs"].items()}
    if variables["version"] in variables["program_dirs"]:  # nothing is ever unpacked there
        software["archive"] = software["checksum"] = None
    software["home"] = locate_home(software, variables["version"])
    return software


def _plan_wrapper(variables: HostVariables) -> Wrapper | None:
    source, checksum = variables["windows_wrapper"], (variables["windows_wrapper_checksum"] or "").lower()
    if not source or not variables.windows or variables["cluster_mode"] == "managers":
        return None
    return {"src": source, "checksum": checksum, "dest": join(variables["root"], nssm.name_file(checksum))}


def _get_item(variables: HostVariables, name: str) -> t.Mapping[str, t.Any]:
    """Return the item of eventstore_nodes with this name."""
    items: t.Sequence[t.Mapping[str, t.Any]] = variables["nodes"]
    return next(item for item in items if item["name"] == name)


def _plan_node(
    variables: HostVariables, node: PlannedServer, discovery: Options, environment: dict[str, str]
) -> NodePlan:
    log = {"Log": variables["log_dir"]} if variables["log_dir"] else {}
    unsaid_log = find_default_log(variables["version"], windows=variables.windows)
    options = {**node.derived, **discovery, **log, **node.free}
    return {
        "name": node.name,
        "role": node.role,
        "service": f"{variables['service_name']}-{node.name}",
        "config": _get_item(variables, node.name).get("config") or join(variables["config_dir"], f"{node.name}.yaml"),
        "options": options,
        "environment": environment,
        "listen": _list_listeners(options),
        "log": options.get("Log", unsaid_log),
        "data": _merge_unique([options.get("Db"), options.get("Index")]),
        "directories": _merge_unique([options.get("Db"), options.get("Index"), options.get("Log", unsaid_log)]),
    }


def _plan_manager(
    variables: HostVariables,
    manager: PlannedServer,
    discovery: Options,
    environment: dict[str, str],
    nodes: list[NodePlan],
) -> ManagerPlan:
    root, home = variables["root"], _plan_software(variables)["home"]
    watchdog = variables["watchdog_config"] or join(variables["config_dir"], "watchdog.esconfig")
    lines = [["--config", node["config"], *_get_item(variables, node["name"]).get("arguments", ())] for node in nodes]
    options = {
        **manager.derived,
        **discovery,
        "EnableWatchdog": True,
        "WatchdogConfig": watchdog,
        **({"Log": variables["manager_log_dir"]} if variables["manager_log_dir"] else {}),
        **manager.free,
    }
    vendors = join(home, "EventStore.WindowsManager.exe")  # in the vendor's archive for Windows
    state = join(join(variables["run_dir"], variables["service_name"]), "watchdog.state")
    arguments = ["--node-executable", join(home, variables["executable"]), "--watchdog-state", state]
    return {
        "service": variables["service_name"],
        "program": vendors if variables.windows else join(root, "es-manager.pyz"),
        "config": variables["manager_config"] or join(variables["config_dir"], "manager.yaml"),
        "options": options,
        "watchdog": {"path": watchdog, "nodes": lines},
        "arguments": [] if variables.windows else arguments,
        "environment": environment,
        "listen": _list_listeners(options),
        "directories": _merge_unique(*(node["directories"] for node in nodes), [options.get("Log")]),
    }


def _plan_exporter(variables: HostVariables, nodes: list[NodePlan]) -> ManagerPlan:
    """Plan the exporter: a built-in manager that no server talks to, starts no node, and only serves metrics."""
    path, port = join(variables["config_dir"], "exporter.esconfig"), variables["exporter_port"]
    return {
        "service": f"{variables['service_name']}-exporter",
        "program": join(variables["root"], "es-manager.pyz"),
        "config": join(variables["config_dir"], "exporter.yaml"),
        "options": {
            "ExtIp": variables["ext_ip"],
            "ExtHttpPort": port,
            "IntHttpPort": 0,
            "DiscoverViaDns": False,
            "EnableWatchdog": False,
            "WatchdogConfig": path,
        },
        "watchdog": {"path": path, "nodes": [["--config", node["config"]] for node in nodes]},
        "arguments": [],
        "environment": {},
        "listen": [f"{variables['ext_ip']}:{port}"] if port else [],
        "directories": [],
    }


def _list_listeners(options: Options) -> list[str]:
    return [f"{ip}:{port}" for _option, ip, port in addresses.list_listeners(options)]


def _list_internal_addresses(machine: MachinePlan) -> list[str]:
    """Return the addresses at which the servers of other machines reach those of this one."""
    return [
        str(addresses.find_advertised_address(service["options"], port))
        for service in list_machine_servers(machine)
        for port in addresses.list_internal_ports(service["options"])
        if service["options"].get(port)
    ]


def _merge_unique(*lists: t.Iterable[str | None]) -> list[str]:
    return list(dict.fromkeys(filter(None, itertools.chain(*lists))))


def _list_urlacls(running: list[PlannedServer]) -> list[str]:
    """Return the prefixes that the servers register with http.sys."""
    urls = (addresses.list_http_prefixes(server.options, side) for server in running for side in addresses.SIDES)
    # One that HttpListener refuses cannot be reserved either; the lint has it.
    return [url for url in _merge_unique(*urls) if not addresses.find_prefix_problem(url)]


def _plan_endpoint(made: Plan, server: PlannedServer) -> PlannedEndpoint:
    traits = server_traits.traits(made["version"])
    size = {"ClusterSize": made["cluster_size"]} if server.kind == "database" else {}
    address, internal = locate_endpoint({**size, **server.options}, made["version"])
    endpoint: PlannedEndpoint = {
        "name": server.label,
        "host": server.host,
        "kind": server.kind,
        "address": address,
        "internal": internal,
    }
    if made["tls"]:
        endpoint["server_name"] = server.seed.host
        if made["dns"] and traits.cluster_dns_in_certificates and is_ip(server.seed.host):
            endpoint["cluster_dns"] = made["dns"]["name"]
    return endpoint
