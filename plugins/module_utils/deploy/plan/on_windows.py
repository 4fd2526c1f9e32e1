# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of adopt and take_over that differ on Windows: places, accounts, and the words for a service.

A server of a Windows host has ``platform``. One that a foreign service runs also has ``file`` (its configuration),
``left_behind``, ``dependent_services``, ``unconverted`` (names of its variables that set no option), ``unsure`` (why
its options may be others than were read), and ``machine_variables``. A manager has the last one too, and
``start_mode``. Each of its nodes has ``arguments`` (the further words of its watchdog line) and ``doubts``.
"""

from __future__ import annotations

import itertools
import ntpath
import re
import typing as t

from ...common import server_traits
from ...common.errors import Playbook, Problem, Remedy, Shell
from ...common.paths import explain_bad_path, is_within, normalize_path
from ...config.plan_types import MachinePlan, NodePlan, RunningServer
from ...host.windows import services

Facts = t.Mapping[str, t.Any]

DEFAULT_ACCOUNT = "LocalService"
_CONFIG_DIR = "c:\\EventStore-Config"
_MOVE = "Stop the service, move the data to another directory, set Db to that, and start the service again"


def is_windows(server: Facts) -> bool:
    return server.get("platform") == "windows"


# -- adopt -------------------------------------------------------------------------------------------------------------


def place_files(server: Facts, name: str, node: str, release: str) -> dict[str, t.Any]:
    """Return the places of a foreign node in the cluster ``name``. The defaults are often where it runs from now."""
    if not is_windows(server):
        return {}
    config = f"c:\\es-{name}-config\\{node}.yaml"
    program = f"c:\\es-{name}-software\\{release}\\{server_traits.traits(release).windows_executable}"
    return {"config": config, "command": [program, "--config", config]}


def correct_variables(values: dict[str, t.Any], server: Facts) -> dict[str, t.Any]:
    """Replace those variables of a machine that were read from a server as if it ran on Linux."""
    if not is_windows(server):
        return values
    home = ntpath.dirname(server["command"][0])
    kept = {name: value for name, value in values.items() if name not in ("executable", "root", "user", "group")}
    kept |= {"config_dir": ntpath.dirname(server["config"]), "version": ".".join(server["version"].split(".")[:3])}
    if ntpath.basename(home) == kept["version"] and not explain_bad_path(ntpath.dirname(home), windows=True):
        kept["root"] = ntpath.dirname(home)
    else:
        kept["program_dirs"] = {kept["version"]: home}
    if server["kind"] == "manager":
        kept |= _place_manager(server)
    return kept | ({"user": server["user"]} if server["user"] == services.LOCAL_SYSTEM else {})


def _place_manager(manager: Facts) -> dict[str, object]:
    """Return the variables that keep the files of a manager, its log and its start type as they are."""
    directory, options = ntpath.dirname(manager["config"]), manager["options"]
    if explain_bad_path(directory, windows=True):  # such as a whole drive
        directory = _CONFIG_DIR
    values: dict[str, object] = {"config_dir": directory, "manager_log_dir": options.get("Log", "")}
    if not is_same_path(manager["config"], ntpath.join(directory, "manager.yaml")):
        values["manager_config"] = manager["config"]
    if not is_same_path(options["WatchdogConfig"], ntpath.join(directory, "watchdog.esconfig")):
        values["watchdog_config"] = options["WatchdogConfig"]
    return {**values, "start_at_boot": manager["start_mode"] == "Auto"}


def is_watched(server: Facts) -> bool:
    """Tell whether the server is a manager on Windows, or one of its nodes. Their options are those of all layers."""
    return is_windows(server) and (server["kind"] == "manager" or "arguments" in server)


def name_nodes(servers: t.Sequence[RunningServer]) -> list[RunningServer]:
    """Give the nodes of a manager names that an inventory accepts: those of their files, where that is possible."""
    named: list[RunningServer] = []
    for server in servers:
        name = server["name"]
        if is_watched(server) and server["kind"] == "database":
            taken = ["manager", "watchdog", *(other["name"].lower() for other in named)]
            own = re.sub(r"[^A-Za-z0-9._-]+", "-", name).lstrip("._-")[:30] or "database"
            choices = itertools.chain([own], (f"{own}{number}" for number in itertools.count(2)))
            name = next(choice for choice in choices if choice.lower() not in taken)
        named.append({**server, "name": name})
    return named


def place_node(node: Facts, config_dir: str) -> dict[str, object]:
    """Return the keys of a node's item in eventstore_nodes that keep its file and its watchdog line."""
    if not is_watched(node):
        return {}
    is_usual = is_same_path(node["config"], ntpath.join(config_dir, f"{node['name']}.yaml"))
    keys = {"config": "" if is_usual else node["config"], "arguments": node["arguments"]}
    return {key: value for key, value in keys.items() if value}


def list_differences(server: Facts) -> t.Iterator[str]:
    """Yield a line for each thing about a manager or its node that needs the operator, or that site changes."""
    yield from server.get("doubts", ())
    if not is_watched(server):
        return
    if not server["config"]:
        yield f"{server['name']} has no configuration file. site writes one with its options, and adds --config"
    if server.get("start_mode") == "Disabled":
        yield f"{server['unit']} is disabled, and site makes it Manual. For Automatic: eventstore_start_at_boot: true"
    if server["kind"] == "manager" and server["user"] not in services.ACCOUNTS:
        yield f"{server['unit']} runs as {server['user']}. The playbooks keep this account and its URL reservations"


def is_same_path(one: str, other: str) -> bool:
    return _normalize(one) == _normalize(other)


def add_platform(values: Facts, servers: t.Sequence[Facts]) -> dict[str, t.Any]:
    """Add the variable by which a plan knows Windows; the inventory gets it with those of the connection."""
    return {**values, **({"ansible_shell_type": "powershell"} if is_windows(servers[0]) else {})}


def needs_wrapper(servers: t.Sequence[Facts]) -> bool:
    """Tell whether the nodes of a machine cannot be services themselves, or were deployed with NSSM."""
    if not is_windows(servers[0]) or any(server["kind"] == "manager" for server in servers):
        return False
    return any(
        server.get("has_nssm") or not server_traits.traits(server["version"]).windows_service for server in servers
    )


def list_left_behind(server: Facts) -> t.Iterator[str]:
    """Yield a line for each thing about a foreign node that an inventory cannot express."""
    unit = server["unit"]
    yield from list_differences(server)
    for setting in server.get("left_behind", []):
        yield f"{setting} of {unit} is not carried over"
    for name in server.get("machine_variables", []):
        yield f"{name} is a system environment variable, and overrides the inventory until you remove it"
    if server.get("hides_variables"):
        yield f"the variables that {unit} gives to its node cannot be read; {Playbook('drift')} compares the options"


# -- take_over ---------------------------------------------------------------------------------------------------------


def check_service(where: str, planned: MachinePlan, node: NodePlan, server: Facts) -> t.Iterator[Problem]:
    """Refuse what would break the node, another service, or the rollback."""
    unit = server["unit"]
    if server["user"] not in services.ACCOUNTS:
        text = f"it runs as {server['user']}, and a service of this collection as {' or '.join(services.ACCOUNTS)}"
        change = Shell(where.partition("/")[0], f'sc.exe config "{unit}" obj= LocalSystem')
        hint = "Change its account, and restart the service, on one host at a time"
        yield Problem("other-account", text, hint, where, [Remedy("To change it", change)])
    if server["dependent_services"]:
        text = f"Windows would stop {', '.join(server['dependent_services'])} together with {unit}, permanently"
        yield Problem("has-dependants", text, f"Remove {unit} from their dependencies (sc.exe config, depend=)", where)
    if unit.lower() == node["service"].lower():
        text = f"its service is named {unit}, as the new one would be, and the rollback needs both"
        yield Problem("no-way-back", text, "Set another eventstore_service_name", where)
    if _normalize(server["file"]) == _normalize(node["config"]):
        text = f"the plan would overwrite {server['file']}, which the rollback needs"
        yield Problem("no-way-back", text, "Set another eventstore_config_dir", where)
    yield from _check_data(where, planned, server)


def _check_data(where: str, planned: MachinePlan, server: Facts) -> t.Iterator[Problem]:
    """Refuse data that were not found, and data in a directory that is deleted with a version of the software."""
    data, home = _normalize(server["data"]), planned["software"]["home"]
    if not data and not server["options"].get("MemDb"):
        text = f"its options give Db as {server['options']['Db']}, but no process has a database open there"
        yield Problem("other-data", text, "Set the absolute path of Db in the options of the node", where)
    elif "/chocolatey/lib/" in data:
        text = f"it has its data in {server['data']}, which Chocolatey deletes when it removes the package"
        yield Problem("other-data", text, f"{_MOVE}, on one host at a time", where)
    elif is_within(data, _normalize(home)):
        text = f"it has its data in {server['data']}, inside the planned directory of the software, {home}"
        yield Problem("other-data", text, "Set another eventstore_root", where)


def check_unaccepted(where: str, server: Facts, accept: Remedy) -> t.Iterator[Problem]:
    """Refuse, until the operator accepts it, what may make the node run with other options."""
    if server.get("unconverted"):
        text = (
            f"{server['unit']} sets {', '.join(server['unconverted'])}, and the new service does not support "
            "environment variables"
        )
        hint = "Set them system-wide, for example with setx /M; services see them after a reboot"
        yield Problem("variable-missing", text, hint, where, [accept])
    for reason in server.get("unsure", []):
        compare = Remedy("To check the inventory", Playbook("drift"))
        yield Problem(
            "other-option", f"its running options may differ from those found: {reason}", "", where, [compare, accept]
        )


def describe_change(planned: MachinePlan, server: Facts) -> t.Iterator[str]:
    """Yield lines about what changes for a foreign node, and what is not carried over."""
    if not is_windows(server):
        return
    account = planned["user"] or DEFAULT_ACCOUNT
    if account != server["user"]:
        yield f"the account changes from {server['user']} to {account}"
    if server["data"] and is_within(_normalize(server["data"]), _normalize(server["folder"])):
        yield f"the data are inside {server['folder']}: do not remove that directory"
    yield from list_left_behind(server)


def report_missing_service(where: str, *, back: bool) -> Problem:
    if back:
        text = "no other service has run this node, or that service was deleted"
        stop = Remedy("To stop it", Playbook("stop", limit=[where.partition("/")[0]]))
        return Problem("no-way-back", text, "Stop the node, and create a service by hand", where, [stop])
    return Problem("not-running", "no Windows service runs this node", "Start its service with net start", where)


def _normalize(path: str) -> str:
    return normalize_path(path, windows=True)
