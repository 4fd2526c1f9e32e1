# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""An inventory for a cluster that runs already: what a plan of it would have to say, so that site finds it unchanged.

The variables are read from the running servers. Then the plan that they give is compared with the files, and what is
left over becomes a free option. What is unknown is named, and never guessed in silence.
"""

from __future__ import annotations

import posixpath
import re
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses
from ansible_collections.eventstore.cluster.plugins.module_utils.plan import packaged
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.server import PlannedServer, variables_of
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import MachinePlan, RunningServer
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import servers as planned_servers
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.variables import NODE_VARIABLES, VARIABLES

Values = dict[str, t.Any]
Found = t.Mapping[str, t.Sequence[RunningServer]]

_DEFAULTS: Values = {name.partition("_")[2]: said.get("default") for name, said in VARIABLES.items()}
DEFAULT_USER = "eventstore"  # of systemd's services where the inventory names no account
NAMESERVERS = "EVENTSTORE_NAMESERVERS"
_MANAGER_PORTS = {"IntHttpPort": "manager_int_http_port", "ExtHttpPort": "manager_ext_http_port"}


def adopt(running: Found, name: str = "", own: t.Mapping[str, str] | None = None) -> tuple[Values, list[str]]:
    """(inventory, what it cannot tell). ``running``: host -> its servers.

    ``name``: for a cluster that others have deployed, which has none. ``own``: the addresses of the machines of
    ``unplaced``, where they are known.
    """
    found = {
        host: packaged.as_deployed(servers, name or _DEFAULTS["cluster_name"]) for host, servers in running.items()
    }
    unknown = [
        f"{host}: no server was found here, and the inventory leaves the machine out"
        for host in found
        if not found[host]
    ]
    machines = {host: servers for host, servers in found.items() if servers}
    if not machines:
        return {"eventstore": {"hosts": {}}}, unknown
    hosts = {host: _variables(servers) for host, servers in machines.items()}
    for host, address in (own or {}).items():
        if host in hosts and server_traits.is_supported(str(hosts[host]["eventstore_version"])):
            _advertise(hosts[host], machines[host][0]["options"], address)
    planned = plan(hosts)
    unknown += [
        f"the plan of this inventory: {': '.join(filter(None, (problem['where'], problem['text'])))}"
        for problem in planned["problems"]
    ]
    for host, server in ((host, server) for host, servers in machines.items() for server in servers):
        place, key = _free_options(hosts[host], server)
        if host in planned["hosts"]:
            free, more = _compared(server, planned["hosts"][host])
            place |= {key: {**place.get(key, {}), **free}} if free else {}
            unknown += [f"{host}: {text}" for text in more]
        if server["secrets"]:
            whose = f" of {server['name']} in eventstore_nodes" if place is not hosts[host] else ""
            unknown.append(
                f"{host}: {server['config']}: the value of {', '.join(server['secrets'])}. Write it into {key}{whose}, "
                "encrypted by ansible-vault encrypt_string"
            )
    unknown += [
        f"{host}: {text}" for host in machines for server in running[host] for text in packaged.left_behind(server)
    ]
    is_others = any(packaged.is_others(server) for servers in machines.values() for server in servers)
    unknown.append(
        "eventstore_archive and its checksum: not needed to take the cluster over, but for the next upgrade"
        if is_others
        else "eventstore_archive and its checksum: without them site installs no software, and an upgrade needs them"
    )
    if not is_others and any("eventstore_tls" not in values and _has_tls(values) for values in hosts.values()):
        unknown.append("eventstore_certificates: where this computer has the CA and the machines' certificates")
    processes = [values for values in hosts.values() if values.get("eventstore_service_provider") == "process"]
    if any("eventstore_run_dir" not in values for values in processes):
        unknown.append("eventstore_run_dir: where the services, which are plain processes, have their pid files")
    shared = {name: value for name, value in common(hosts.values()).items() if name != "eventstore_int_ip"}
    rest = {host: {name: value for name, value in own.items() if name not in shared} for host, own in hosts.items()}
    return {"eventstore": {"vars": shared, "hosts": rest}}, unknown


def unplaced(running: Found) -> list[str]:
    """The hosts with a server that listens on all addresses and names none: it advertises one that it has chosen."""
    return [host for host, servers in running.items() if any(_unadvertised(server["options"]) for server in servers)]


def _unadvertised(options: Values) -> list[str]:
    """The options that would say at which address the others reach the server."""
    ports = addresses.ports(options).values()
    missing = (
        port.host_as for port in ports if options.get(port.ip) == addresses.ANY_IP and not options.get(port.host_as)
    )
    return list(dict.fromkeys(missing))


def _advertise(values: Values, options: Values, address: str) -> None:
    """A plan has to know where the servers are, and so makes them advertise it."""
    if not server_traits.traits(str(values["eventstore_version"])).managers:
        values.setdefault("eventstore_advertise_host", address)
        return
    kinds = ["database", "manager"] if values.get("eventstore_cluster_mode") != "nodes" else ["database"]
    for kind in kinds:
        values[f"eventstore_{kind}_options"] = dict.fromkeys(_unadvertised(options), address)


def _free_options(values: Values, server: RunningServer) -> tuple[Values, str]:
    """Where the inventory has the free options of a server: variables, and the name of one."""
    if server["kind"] == "manager":
        return values, "eventstore_manager_options"
    own = [node for node in values.get("eventstore_nodes", []) if node["name"] == server["name"]]
    return (own[0], "options") if own else (values, "eventstore_database_options")


def _compared(server: RunningServer, machine: MachinePlan) -> tuple[Values, list[str]]:
    """What a file has and its plan has not, which becomes free options; and what only the plan has."""
    file, options = server["config"], server["options"]
    services = {each["config"]: each["options"] for each in planned_servers(machine)}
    if file not in services:
        return {}, [f"{file} is no file of the plan, whose files are {', '.join(services)}"]
    wanted = services[file]
    free = {name: value for name, value in options.items() if packaged.differ(name, value, wanted.get(name), server)}
    added = [name for name in wanted if name not in options and name not in server["secrets"]]
    if packaged.is_others(server):  # the plan writes defaults out
        said = packaged.version(server)
        return free, [
            f"{file}: site would add {name}" for name in added if not packaged.is_default(name, wanted[name], said)
        ]
    home, command = machine["software"]["home"], server["command"]
    is_there = any(word.startswith(f"{home}/") for word in command)
    elsewhere = f"the software is not in {home}, where the roles would have it: {' '.join(command)}"
    return free, [*(f"{file}: site would add {name}" for name in added), *([] if is_there else [elsewhere])]


def _has_tls(values: Values) -> bool:
    version = str(values["eventstore_version"])
    return server_traits.is_supported(version) and server_traits.traits(version).tls


def common(machines: t.Iterable[Values]) -> Values:
    """What all machines have with the same value."""
    first, *others = [*machines] or [{}]
    return {name: value for name, value in first.items() if all(each.get(name) == value for each in others)}


def _variables(servers: t.Sequence[RunningServer]) -> Values:
    """The variables of one machine, without those that are the defaults."""
    managers = [each for each in servers if each["kind"] == "manager"]
    nodes = [each for each in servers if each["kind"] == "database"]
    first = (managers or nodes)[0]
    options = first["options"]
    software = _software(first)
    values = {
        "cluster_mode": "managers" if managers else "nodes",
        **_addresses(options),
        "config_dir": posixpath.dirname(first["config"]),
        "service_provider": "auto" if first["unit"] else "process",
        "discovery": "dns" if options.get("DiscoverViaDns", True) else "seeds",
        **({"cluster_dns": options["ClusterDns"]} if "ClusterDns" in options else {}),
        **software,
        "environment": {name: text for name, text in first["environment"].items() if name != NAMESERVERS},
        "nameservers": [*filter(None, first["environment"].get(NAMESERVERS, "").split(","))],
    }
    if first["unit"] and (first["user"], first["group"]) != (DEFAULT_USER, DEFAULT_USER):
        values |= {"user": first["user"], "group": None if first["group"] == first["user"] else first["group"]}
    if managers:
        values |= {name: options[option] for option, name in _MANAGER_PORTS.items() if option in options}
        values |= {"manager_log_dir": options["Log"]} if "Log" in options else {}
    order = first["watchdog"]
    nodes.sort(key=lambda node: order.index(node["config"]) if node["config"] in order else len(order))
    values |= _nodes(nodes)
    if values["ext_ip"] == values["int_ip"]:
        del values["ext_ip"]
    defaults = {**_DEFAULTS, **_defaults(str(software["version"]))}
    changed = (name for name, value in values.items() if value != defaults[name] or name == "version")
    return {f"eventstore_{name}": values[name] for name in changed}


def _defaults(version: str) -> Values:
    """Those that depend on the version."""
    traits = server_traits.traits(version) if server_traits.is_supported(version) else server_traits.Traits()
    mode, log = ("managers", None) if traits.managers else ("nodes", server_traits.Traits.log)
    return {"cluster_mode": mode, "log_dir": log, "executable": traits.executable}


def _addresses(options: Values) -> Values:
    """Where the machine is, and from 20.6 on how its nodes are secured."""
    names = addresses.ports(options)
    first, last = next(iter(names.values())), names[addresses.http_ports(options)[-1]]
    found = {"int_ip": options[first.ip], "ext_ip": options.get(last.ip, options[first.ip])}
    if "ExtHttpPort" in names:
        return found
    advertised = {options.get(first.host_as), options.get(last.host_as)}
    found |= {"advertise_host": advertised.pop()} if len(advertised) == 1 else {}
    return {**found, "tls": "insecure" if options.get("Insecure") else "certificates"}


def _software(first: RunningServer) -> Values:
    """Where the software is, and under which name the service runs, from a command line."""
    command = first["command"]
    said = {command[place]: command[place + 1] for place in range(len(command) - 1) if command[place].startswith("--")}
    before = command[: next((place for place, word in enumerate(command) if word.startswith("-")), len(command))]
    program = said.get("--node-executable", before[-1] if before else "")
    home = posixpath.dirname(program)
    values = {
        "executable": posixpath.basename(program),
        "root": posixpath.dirname(home),
        "version": posixpath.basename(home),
    }
    state, service = said.get("--watchdog-state", ""), first["unit"].removesuffix(".service")
    if state:
        service = posixpath.basename(posixpath.dirname(state))
        values["run_dir"] = posixpath.dirname(posixpath.dirname(state))
    elif first["kind"] == "database":
        service = service.removesuffix(f"-{first['name']}")
    named = re.fullmatch("es-(.+)", service)
    return {**values, **({"cluster_name": named[1]} if named else {"service_name": service} if service else {})}


def _nodes(nodes: t.Sequence[RunningServer]) -> Values:
    logs = {node["options"].get("Log") for node in nodes}
    values: Values = {"log_dir": logs.pop()} if len(logs) == 1 else {}
    own = []
    for node in nodes:
        options = node["options"]
        names = {option: name for option, name in variables_of(options).items() if name in NODE_VARIABLES}
        role = PlannedServer("", node["name"], "database", options).role
        own.append({name: options[option] for option, name in names.items() if option in options})
        own[-1] |= {"role": role} if role != "voting" else {}
    if [node["name"] for node in nodes] == ["database"]:
        return {**values, **own[0]}
    return {**values, "nodes": [{"name": node["name"], **each} for node, each in zip(nodes, own)]}


__all__ = ["adopt", "common", "unplaced"]
