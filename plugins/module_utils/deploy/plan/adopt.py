# SPDX-License-Identifier: GPL-3.0-or-later
"""Write an inventory for a running cluster, such that playbook site finds nothing to change.

The variables are read from the running servers. Then the plan that they give is compared with the files, and what is
left over becomes a free option. The plan of the finished inventory is compared once more. What differs or is unknown
is named, and never guessed in silence.
"""

from __future__ import annotations

import json
import posixpath
import re
import typing as t

from ...common import server_traits
from ...common.paths import normalize_path
from ...config import addresses, stream_filter
from ...config.options import Value, option_set
from ...config.plan_types import MachinePlan, Plan, RunningServer, ServicePlan
from ...config.seeds import is_same_value
from ...config.values import plain
from ...database.unmanaged import LOOPBACK
from . import on_windows, packaged
from .plan import plan
from .server import PlannedServer, map_options_to_variables
from .variables import NODE_VARIABLES, VARIABLES

Values = dict[str, t.Any]
Found = t.Mapping[str, t.Sequence[RunningServer]]

_DEFAULTS: Values = {name.partition("_")[2]: spec.get("default") for name, spec in VARIABLES.items()}
DEFAULT_USER = "eventstore"  # of systemd's services where the inventory names no account
NAMESERVERS = "EVENTSTORE_NAMESERVERS"
_MANAGER_VARIABLES = {
    "IntHttpPort": "manager_int_http_port",
    "ExtHttpPort": "manager_ext_http_port",
    "Log": "manager_log_dir",
}


def adopt(running: Found, name: str = "", own: t.Mapping[str, str] | None = None) -> tuple[Values, list[str]]:
    """Return an inventory for the running servers (host -> its servers), and lines about what it cannot express.

    ``name``: for a cluster that others have deployed, which has none. ``own``: the addresses of the machines of
    ``unplaced``, where they are known.
    """
    machines = {}
    unknown = []
    for host, servers in running.items():
        if servers:
            converted = packaged.convert_servers_to_deployed(servers, name or _DEFAULTS["cluster_name"])
            machines[host] = on_windows.name_nodes(converted)
        else:
            unknown.append(f"{host}: no server was found here, and the inventory leaves the host out")
    if not machines:
        return {"eventstore": {"hosts": {}}}, unknown
    hosts = {host: _read_variables(servers) for host, servers in machines.items()}
    for host, address in (own or {}).items():
        if host in hosts and server_traits.is_supported(str(hosts[host]["eventstore_version"])):
            _advertise(hosts[host], machines[host][0]["options"], address)
    _agree_on_name(hosts, name)
    _agree_on_discovery(hosts, machines)
    _add_free_options(hosts, machines)
    unknown += _check_inventory(hosts, machines)
    for host in machines:
        for server in on_windows.name_nodes(running[host]):
            unknown += [f"{host}: {text}" for text in packaged.list_settings_left_behind(server)]
    unknown += _list_unknown_variables(hosts, machines)
    return {"eventstore": _build_group(hosts)}, unknown


def adopt_volume(host: str, volume: Values, name: str) -> tuple[Values, list[str]]:
    """Return the inventory of a node in a container, which stays unmanaged, and lines about what it lacks."""
    unknown = ["eventstore_backup_repository and the schedules: see the guide 'Backing up a container'"]
    if "eventstore_version" not in volume:
        unknown.append("eventstore_version and eventstore_node_port: the node uses TLS, or has no published port")
        unknown.append("eventstore_int_ip: 127.0.0.1 if the port is published only there, as by 127.0.0.1:2113:2113")
        unknown.append("eventstore_certificates: a directory with the node's CA as ca/ca.crt, if it uses TLS")
    values = {**volume, "eventstore_cluster_name": name or _DEFAULTS["cluster_name"]}
    return {"eventstore": _build_group({host: values})}, unknown


def _agree_on_name(hosts: t.Mapping[str, Values], name: str) -> None:
    """Keep services such as es-node1 and es-node2, whose names look as if each host were a cluster of its own."""
    found = {values.get("eventstore_cluster_name") for values in hosts.values()}
    for values in hosts.values() if len(found) == len(hosts) > 1 else ():
        values.setdefault("eventstore_service_name", f"es-{values.get('eventstore_cluster_name', 'cluster1')}")
        values["eventstore_cluster_name"] = name or _DEFAULTS["cluster_name"]


def _agree_on_discovery(hosts: t.Mapping[str, Values], machines: Found) -> None:
    """Plan discovery by DNS if any manager or node on Windows uses it. The others get their seeds as options."""
    watched = [
        server["options"] for servers in machines.values() for server in servers if on_windows.is_watched(server)
    ]
    names = [options.get("ClusterDns") for options in watched if options.get("DiscoverViaDns", True)]
    for values in hosts.values() if watched else ():
        values.pop("eventstore_cluster_dns", None)
        values["eventstore_discovery"] = "dns" if names else "seeds"
        if any(names):
            values["eventstore_cluster_dns"] = next(filter(None, names))


def _make_plan(hosts: t.Mapping[str, Values], machines: Found) -> Plan:
    return plan({host: on_windows.add_platform(values, machines[host]) for host, values in hosts.items()})


def _add_free_options(hosts: t.Mapping[str, Values], machines: Found) -> None:
    """Add to the variables of each host the options in which its servers differ from the plan."""
    planned = _make_plan(hosts, machines)["hosts"]
    for host, servers in machines.items():
        for server in servers:
            service = _find_planned(server, planned.get(host))
            # Without a plan, nothing may be left out: site can run as soon as the operator has corrected a variable.
            free = _find_differences(server, service["options"]) if service else _select_without_variable(server)
            place, key = _locate_free_options(hosts[host], server)
            if free:
                place[key] = {**place.get(key, {}), **free}


def _select_without_variable(server: RunningServer) -> Values:
    """Return the options of a server that no variable of its host has."""
    options = server["options"]
    if server["kind"] == "manager":
        has_variable = {*_MANAGER_VARIABLES, "WatchdogConfig"}
    else:
        has_variable = {option for option, name in map_options_to_variables(options).items() if name in NODE_VARIABLES}
    return {name: value for name, value in {"DiscoverViaDns": True, **options}.items() if name not in has_variable}


def _check_inventory(hosts: t.Mapping[str, Values], machines: Found) -> list[str]:
    """Compare the plan of the finished inventory with the servers. Return a line for each problem and difference."""
    planned = _make_plan(hosts, machines)
    unknown = []
    for problem in planned["problems"]:
        said = ": ".join(filter(None, [problem["where"], problem["text"]]))
        unknown.append(f"the plan of this inventory: {'. '.join(filter(None, [said, problem['hint']]))}")
    for host, servers in machines.items():
        for server in servers:
            place, key = _locate_free_options(hosts[host], server)
            variable = key if place is hosts[host] else f"{key} of {server['name']} in eventstore_nodes"
            if host in planned["hosts"]:
                unknown += [f"{host}: {text}" for text in _compare_with_plan(server, planned["hosts"][host], variable)]
            if server["secrets"]:
                unknown.append(
                    f"{host}: {server['config'] or server['name']}: the value of {', '.join(server['secrets'])}. "
                    f"Write it into {variable}, encrypted by ansible-vault encrypt_string"
                )
    return unknown


def _list_unknown_variables(hosts: t.Mapping[str, Values], machines: Found) -> t.Iterator[str]:
    """Yield a line for each variable that cannot be read from running servers."""
    is_others = any(any(map(packaged.is_others, servers)) for servers in machines.values())
    is_windows = any(any(map(on_windows.is_windows, servers)) for servers in machines.values())
    if not is_windows and all(map(_has_tls, hosts.values())):
        yield "eventstore_archive and its checksum: without them an upgrade needs the vendor's repository on the hosts"
    elif is_others:
        yield "eventstore_archive and its checksum: take_over does not need them, but the next upgrade does"
    else:
        yield "eventstore_archive and its checksum: without them site installs no software, and an upgrade needs them"
    if not is_others and any("eventstore_tls" not in values and _has_tls(values) for values in hosts.values()):
        yield "eventstore_certificates: where this computer has the CA and the hosts' certificates"
    if any(map(on_windows.needs_wrapper, machines.values())):
        yield "eventstore_windows_wrapper and its checksum: where this computer has nssm.exe, which runs the nodes"
    processes = [values for values in hosts.values() if values.get("eventstore_service_provider") == "process"]
    if any("eventstore_run_dir" not in values for values in processes):
        yield "eventstore_run_dir: where the services, which are plain processes, have their pid files"


def _build_group(hosts: t.Mapping[str, Values]) -> Values:
    """Return the inventory group, with the variables that all hosts share as its ``vars``."""
    shared = find_common_variables(hosts.values())
    for name in ("eventstore_int_ip", "eventstore_program_dirs"):  # a new host must not inherit them
        shared.pop(name, None)
    rest = {}
    for host, values in hosts.items():
        rest[host] = {name: value for name, value in values.items() if name not in shared}
    return {"vars": shared, "hosts": rest}


def find_unplaced_hosts(running: Found) -> list[str]:
    """Return the hosts with a server that listens on all addresses and advertises one of its own choice."""
    return [
        host
        for host, servers in running.items()
        if any(_list_unset_advertise_options(server["options"]) for server in servers)
    ]


def _list_unset_advertise_options(options: Values) -> list[str]:
    """Return the unset options that would tell the other servers at which address to reach this one."""
    ports = addresses.find_port_options(options).values()
    missing = (
        port.host_as for port in ports if options.get(port.ip) == addresses.ANY_IP and not options.get(port.host_as)
    )
    return list(dict.fromkeys(missing))


def _advertise(values: Values, options: Values, address: str) -> None:
    """Set the variables that make the servers advertise ``address``: a plan has to know where they are."""
    if not server_traits.traits(str(values["eventstore_version"])).managers:
        values.setdefault("eventstore_advertise_host", address)
        return
    if values.get("eventstore_cluster_mode") == "nodes" and packaged.is_alone(options):  # it does not use IntIp
        if values["eventstore_int_ip"] == addresses.ANY_IP:
            values.setdefault("eventstore_ext_ip", addresses.ANY_IP)
            values["eventstore_int_ip"] = address
        return
    kinds = ["database", "manager"] if values.get("eventstore_cluster_mode") != "nodes" else ["database"]
    for kind in kinds:
        values[f"eventstore_{kind}_options"] = dict.fromkeys(_list_unset_advertise_options(options), address)


def _locate_free_options(values: Values, server: RunningServer) -> tuple[Values, str]:
    """Return the mapping that holds the free options of a server in the inventory, and their key in it."""
    if server["kind"] == "manager":
        return values, "eventstore_manager_options"
    own = [node for node in values.get("eventstore_nodes", []) if node["name"] == server["name"]]
    return (own[0], "options") if own else (values, "eventstore_database_options")


def _find_planned(server: RunningServer, machine: MachinePlan | None) -> ServicePlan | None:
    if machine is None:
        return None
    if server["kind"] == "manager":
        return machine["manager"]
    return next((node for node in machine["nodes"] if node["name"] == server["name"]), None)


def _find_differences(server: RunningServer, wanted: Values) -> Values:
    """Return the options that a server has with another value than ``wanted``; on Windows also by default."""
    options = server["options"]
    if not on_windows.is_watched(server):
        return {
            name: value for name, value in options.items() if packaged.differ(name, value, wanted.get(name), server)
        }
    known, found = option_set(server["kind"], packaged.get_server_version(server)), {}
    for name in {**options, **wanted}:
        option = known.find(name)
        value = options.get(name, plain(t.cast(Value, option.default)) if option else None)
        if name in wanted and option and option.path:
            is_same = on_windows.is_same_path(str(value), str(wanted[name]))
        else:
            is_same = name in wanted and is_same_value(name, value, wanted[name])
        if not is_same:
            found[name] = value
    return found


def _compare_with_plan(server: RunningServer, machine: MachinePlan, variable: str) -> t.Iterator[str]:
    """Yield a line for each thing about a server that site would change. ``variable``: where its options are."""
    file, options, service = server["config"], server["options"], _find_planned(server, machine)
    if service is None:
        yield f"{file}: the inventory has no such server, and site would not keep it"
        return
    wanted = service["options"]
    for name, value in _find_differences(server, wanted).items():
        yield f"{file}: site would change {name}. To keep it, add to {variable}: {name}: {json.dumps(value)}"
    if on_windows.is_watched(server):  # its files and programs stay where they are, and defaults were compared too
        return
    added = [name for name in wanted if name not in options and name not in server["secrets"]]
    added = [name for name in added if not stream_filter.is_turned_off_by_default(name, None, wanted[name])]
    if packaged.is_others(server):  # the plan writes defaults out
        version = packaged.get_server_version(server)
        added = [name for name in added if not packaged.is_default(name, wanted[name], version)]
    yield from (f"{file}: site would add {name}" for name in added)
    if packaged.is_others(server):
        return
    windows = on_windows.is_windows(server)
    if normalize_path(file, windows=windows) != normalize_path(service["config"], windows=windows):
        yield f"{file}: site would write its options to {service['config']}, and use that file"
    home, command = machine["software"]["home"], server["command"]
    if not any(word.startswith((f"{home}/", f"{home}\\")) for word in command):
        yield f"the software is not in {home}, where the roles would have it: {' '.join(command)}"


def _has_tls(values: Values) -> bool:
    version = str(values["eventstore_version"])
    return server_traits.is_supported(version) and server_traits.traits(version).tls


def find_common_variables(machines: t.Iterable[Values]) -> Values:
    """Return the variables that have the same value on all machines."""
    first, *others = [*machines] or [{}]
    return {name: value for name, value in first.items() if all(other.get(name) == value for other in others)}


def _read_variables(servers: t.Sequence[RunningServer]) -> Values:
    """Return the variables of one machine, without those that have their default value."""
    managers = [server for server in servers if server["kind"] == "manager"]
    nodes = [server for server in servers if server["kind"] == "database"]
    first = (managers or nodes)[0]
    values = {"cluster_mode": "managers" if managers else "nodes", **_read_service(first)}
    if managers:
        values |= _read_manager(first["options"])
    order = first["watchdog"]
    nodes.sort(key=lambda node: order.index(node["config"]) if node["config"] in order else len(order))
    values |= _read_nodes(nodes, values["config_dir"])
    if values["ext_ip"] == values["int_ip"]:
        del values["ext_ip"]
    defaults = {**_DEFAULTS, **_compute_defaults(str(values["version"]))}
    defaults["discovery"] = "dns" if "cluster_dns" in values else "seeds"
    changed = (name for name, value in values.items() if value != defaults[name] or name == "version")
    return {f"eventstore_{name}": values[name] for name in changed}


def _read_service(server: RunningServer) -> Values:
    """Return the variables that hold for a whole machine, as one of its servers shows them."""
    options, environment = server["options"], server["environment"]
    values = {
        **_read_addresses(options),
        "config_dir": posixpath.dirname(server["config"]),
        "service_provider": "auto" if server["unit"] else "process",
        "discovery": "dns" if options.get("DiscoverViaDns", True) else "seeds",
        **({"cluster_dns": options["ClusterDns"]} if "ClusterDns" in options else {}),
        **_read_software(server),
        "environment": {name: text for name, text in environment.items() if name != NAMESERVERS},
        "nameservers": [*filter(None, environment.get(NAMESERVERS, "").split(","))],
    }
    if server["unit"] and (server["user"], server["group"]) != (DEFAULT_USER, DEFAULT_USER):
        values |= {"user": server["user"], "group": None if server["group"] == server["user"] else server["group"]}
    return on_windows.correct_variables(values, server)


def _read_manager(options: Values) -> Values:
    return {variable: options[option] for option, variable in _MANAGER_VARIABLES.items() if option in options}


def _compute_defaults(version: str) -> Values:
    """Return the defaults that depend on the version."""
    traits = server_traits.traits(version) if server_traits.is_supported(version) else server_traits.Traits()
    mode, log = ("managers", None) if traits.managers else ("nodes", server_traits.Traits.log)
    return {"cluster_mode": mode, "log_dir": log, "executable": traits.executable}


def _read_addresses(options: Values) -> Values:
    """Return the variables for the machine's addresses, and from 20.6 on for TLS."""
    names = addresses.find_port_options(options)
    first, last = next(iter(names.values())), names[addresses.list_http_ports(options)[-1]]
    internal = options.get(first.ip, LOOPBACK)
    values = {"int_ip": internal, "ext_ip": options.get(last.ip, internal)}
    if "ExtHttpPort" in names:
        return values
    advertised = {options.get(first.host_as), options.get(last.host_as)}
    values |= {"advertise_host": advertised.pop()} if len(advertised) == 1 else {}
    return {**values, "tls": "insecure" if options.get("Insecure") else "certificates"}


def _read_software(server: RunningServer) -> Values:
    """Read the place of the software and the name of the service from a server's command line."""
    command = server["command"]
    arguments = {
        command[place]: command[place + 1] for place in range(len(command) - 1) if command[place].startswith("--")
    }
    before = command[: next((place for place, word in enumerate(command) if word.startswith("-")), len(command))]
    program = arguments.get("--node-executable", before[-1] if before else "")
    home = posixpath.dirname(program)
    values = {
        "executable": posixpath.basename(program),
        "root": posixpath.dirname(home),
        "version": posixpath.basename(home),
    }
    state, service = arguments.get("--watchdog-state", ""), server["unit"].removesuffix(".service")
    if state:
        service = posixpath.basename(posixpath.dirname(state))
        values["run_dir"] = posixpath.dirname(posixpath.dirname(state))
    elif server["kind"] == "database":
        service = service.removesuffix(f"-{server['name']}")
    named = re.fullmatch("es-(.+)", service)
    return {**values, **({"cluster_name": named[1]} if named else {"service_name": service} if service else {})}


def _read_nodes(nodes: t.Sequence[RunningServer], config_dir: str) -> Values:
    logs = {node["options"].get("Log") for node in nodes}
    values: Values = {"log_dir": logs.pop()} if len(logs) == 1 else {}
    own = []
    for node in nodes:
        options = node["options"]
        names = {option: name for option, name in map_options_to_variables(options).items() if name in NODE_VARIABLES}
        role = PlannedServer("", node["name"], "database", options).role
        own.append({name: options[option] for option, name in names.items() if option in options})
        own[-1] |= {"role": role} if role != "voting" else {}
        own[-1] |= on_windows.place_node(node, config_dir)
    if [node["name"] for node in nodes] == ["database"] and not on_windows.place_node(nodes[0], config_dir):
        return {**values, **own[0]}
    return {**values, "nodes": [{"name": node["name"], **variables} for node, variables in zip(nodes, own)]}
