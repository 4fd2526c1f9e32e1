# SPDX-License-Identifier: GPL-3.0-or-later
"""The service control manager. A started manager is the built-in one with the lab's nodes, on this machine's address.

What the vendor's manager reads from its files is translated: its paths become paths of this computer.
"""

from __future__ import annotations

import contextlib
import json
import ntpath
import re
import signal
import subprocess
import sys
import time
import typing as t
from pathlib import Path

import psutil
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses
from tests.doubles.windows import accounts, registry, rights, software, wrappers
from tests.doubles.windows.machine import Machine, Refused

STOPPED, START_PENDING, RUNNING, PAUSED = 1, 2, 4, 7
CONSTANTS = {STOPPED: "STOPPED", START_PENDING: "START_PENDING", RUNNING: "RUNNING", PAUSED: "PAUSED"}
OK = 0
ACCESS_DENIED, ALREADY_RUNNING, DISABLED, NOT_INSTALLED = 5, 1056, 1058, 1060
NOT_STARTED, TERMINATED, MARKED, EXISTS = 1062, 1067, 1072, 1073
DEPENDANTS_RUN = 1051
SILENT = 1053  # the program does not answer the service control manager within 30 s
AUTOMATIC, MANUAL, OFF = 2, 3, 4
STOP_TIMEOUT_S = 20.0
DRIVE = re.compile(r"[A-Za-z]:[\\/].*", re.DOTALL)
CONFIG = re.compile(r'(?: --config=| -ManagerConfig )(?:"([^"]*)"|(\S+))')
# Those that managers and nodes both have.
SHARED_OPTIONS = (
    *("IntIp", "ExtIp", "IntHttpPort", "ExtHttpPort", "Log"),
    *("DiscoverViaDns", "ClusterDns", "ClusterGossipPort", "GossipSeed"),
)

Service = dict[str, t.Any]


def find(machine: Machine, name: str) -> tuple[str, Service] | None:
    """The service of that name, whatever its case; those marked for deletion go when their time is over."""
    services = machine.read("services")
    gone = [each for each, service in services.items() if _over(service)]
    for each in gone:
        del services[each]
        registry.remove_service(machine, each)
    if gone:
        machine.write("services", services)
    return next(((each, service) for each, service in services.items() if each.lower() == name.lower()), None)


def _over(service: Service) -> bool:
    return service.get("marked_until") is not None and time.time() >= service["marked_until"]


def install(
    machine: Machine, name: str, image: str, description: str, config: str, account: str = "NT AUTHORITY\\LocalService"
) -> int:
    found = find(machine, name)
    if found:
        return MARKED if found[1].get("marked_until") is not None else EXISTS
    services = machine.read("services")
    services[name] = {
        "image": image,
        "config": config,
        "account": account,
        "start": AUTOMATIC,
        "delayed": True,
        "description": description,
        "exit_code": 0,
        "pid": None,
        "failure_actions": [],
        "failure_on_non_crash": False,
    }
    machine.write("services", services)
    return OK


def change(machine: Machine, name: str, **values: t.Any) -> int:
    """Set what the registry has; a service that runs is not touched."""
    found = find(machine, name)
    if not found:
        return NOT_INSTALLED
    config = CONFIG.search(values.get("image", ""))
    stored = machine.read("services")
    stored[found[0]].update(values, **({"config": config[1] or config[2]} if config else {}))
    machine.write("services", stored)
    return OK


def is_manager(service: Service) -> bool:
    return " -InstanceName " in service["image"]


def program_of(service: Service) -> str:
    """Without quotes, Windows takes the first word."""
    return _split(service["image"])[0]


def uninstall(machine: Machine, name: str) -> int:
    found = find(machine, name)
    if not found:
        return NOT_INSTALLED
    name = found[0]
    stop(machine, name)
    services = machine.read("services")
    services[name]["marked_until"] = time.time() + machine.setting("marked_s")
    machine.write("services", services)
    find(machine, name)
    return OK


def state(service: Service) -> int:
    if not process(service):
        return STOPPED
    return PAUSED if service.get("node") and Path(service["node"]["folder"], "paused").exists() else RUNNING


def resume(machine: Machine, name: str) -> int:
    found = find(machine, name)
    wrapper = process(found[1]) if found else None
    if not wrapper:
        return NOT_STARTED
    wrapper.send_signal(signal.SIGUSR1)
    return OK


def wrapped(machine: Machine) -> list[tuple[psutil.Process, dict[str, t.Any]]]:
    """The nodes that wrappers run, each with its program, its command line and its options."""
    found = []
    for service in machine.read("services").values():
        wrapper = process(service) if service.get("node") else None
        with contextlib.suppress(psutil.NoSuchProcess):
            found += [(child, service["node"]) for child in (wrapper.children() if wrapper else ())]
    return found


def has_writer(machine: Machine, path: str) -> bool:
    """Whether a running service has a node with its database in the directory of this file."""
    files = (file for name, _process in running(machine) for file in (machine.folder / "run" / name).glob("node*.yaml"))
    return any(yaml.safe_load(file.read_text("utf-8")).get("Db") == str(machine.path(path).parent) for file in files)


def process(service: Service) -> psutil.Process | None:
    with contextlib.suppress(psutil.NoSuchProcess):
        if service["pid"] is not None:
            found = psutil.Process(service["pid"])
            if found.create_time() == service["created"] and found.status() != psutil.STATUS_ZOMBIE:
                return found
    return None


def running(machine: Machine) -> list[tuple[str, psutil.Process]]:
    found = [(name, process(service)) for name, service in machine.read("services").items()]
    return [(name, each) for name, each in found if each]


def nodes(machine: Machine) -> list[tuple[str, psutil.Process, list[str]]]:
    """The database nodes that run, also those that outlived their manager: (service, process, arguments)."""
    files = {
        word: (path.parent.name, words)
        for path in (machine.folder / "run").glob("*/nodes.json")
        for word, words in json.loads(path.read_text(encoding="utf-8")).items()
    }
    return [
        (files[word][0], process, files[word][1])
        for process in psutil.process_iter(["cmdline"])
        for word in (process.info["cmdline"] or ())
        if word in files
    ]


def start(machine: Machine, name: str) -> int:
    found = find(machine, name)
    if not found:
        return NOT_INSTALLED
    name, service = found
    if service.get("marked_until") is not None:
        return MARKED
    if service["start"] == OFF:
        return DISABLED
    if process(service):
        return ALREADY_RUNNING
    services = machine.read("services")
    service = services[name]
    launch = _launch if is_manager(service) else _launch_node
    service.pop("node", None)
    if wrappers.find_values(machine, name, service, program_of(service)) is not None:
        launch = _launch_wrapper
    fails = machine.setting("start_fails") in (True, name)
    why = "it fails, as machine.json says" if fails else launch(machine, name, service)
    code = (SILENT if why == NO_SERVICE else TERMINATED) if why else OK
    service["exit_code"] = code
    machine.write("services", services)
    if why:
        machine.note("events", {"service": name, "why": why})
    return code


def await_start(machine: Machine, name: str) -> None:
    """Wait until the node of a service listens or has exited: the real net start takes longer than either."""
    deadline = time.monotonic() + STOP_TIMEOUT_S
    while time.monotonic() < deadline:
        found = find(machine, name)
        own = process(found[1]) if found else None
        if not found or not own or is_manager(found[1]) or state(found[1]) == PAUSED:
            return
        with contextlib.suppress(psutil.Error):  # the next round sees its exit
            sockets = [each for member in (own, *own.children()) for each in member.net_connections("tcp")]
            if any(each.status == psutil.CONN_LISTEN for each in sockets):
                return
        time.sleep(0.02)


def stop(machine: Machine, name: str) -> int:
    found = find(machine, name)
    if not found:
        return NOT_INSTALLED
    running = process(found[1])
    if not running:
        return NOT_STARTED
    dependants = (find(machine, each) for each in found[1].get("dependants", []))
    if any(each and process(each[1]) for each in dependants):  # docs: ControlService
        return DEPENDANTS_RUN
    if running.status() == psutil.STATUS_STOPPED:  # docs: ControlService
        return SILENT
    return _end(machine, found[0], running)


def kill_tree(machine: Machine, pid: int) -> bool:
    """End the process of a service and all below it; False if no service has that process."""
    for _name, own in running(machine):
        if own.pid == pid:
            family = [own, *own.children(recursive=True)]
            for member in family:
                with contextlib.suppress(psutil.NoSuchProcess):
                    member.kill()
            return True
    return False


def _end(machine: Machine, name: str, running: psutil.Process) -> int:
    running.terminate()
    with contextlib.suppress(psutil.TimeoutExpired, psutil.NoSuchProcess):
        running.wait(STOP_TIMEOUT_S)
    services = machine.read("services")
    services[name].update(pid=None, exit_code=0)
    machine.write("services", services)
    return OK


def _launch(machine: Machine, name: str, service: Service) -> str:
    """Start the manager of a service and note its process; why it would have ended at once, or ''."""
    folder = machine.folder / "run" / name
    folder.mkdir(parents=True, exist_ok=True)
    try:
        urls = _translate(machine, service, folder)
    except (OSError, Refused, ValueError, yaml.YAMLError) as error:
        return f"{service['config']}: {error}"
    unreserved = [url for url in urls if not accounts.may_listen(machine, service["account"], url)]
    if unreserved:
        return f"Access is denied: {unreserved[0]} is not reserved for the service's account"
    programs = software.programs(machine.folder / "run")
    version = machine.setting("nodes_run") or software.version_next_to(machine.path(program_of(service)))
    with (folder / "output").open("ab") as log:
        child = subprocess.Popen(
            [
                *(sys.executable, str(programs.manager), "--config", str(folder / "manager.yaml")),
                *("--node-executable", str(software.node(machine.folder / "run", version))),
                *("--watchdog-state", str(folder / "state")),
            ],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            cwd=folder,
            env={"PATH": "/usr/bin:/bin", "EVENTSTORE_NAMESERVERS": ",".join(machine.setting("nameservers"))},
            start_new_session=True,
        )
    CHILDREN.append(child)
    service.update(pid=child.pid, created=psutil.Process(child.pid).create_time())
    return ""


NO_SERVICE = "the program is no service"


def _launch_node(machine: Machine, name: str, service: Service) -> str:
    """Start a node that is a service itself, as only some versions can be: the file of the program has its version."""
    config, version = service["config"], machine.get(program_of(service)).decode()
    if not NODE_SERVICES.fullmatch(version):
        return NO_SERVICE
    if version == machine.setting("fails_in"):
        return "it exits at once, as machine.json says"
    if _lacks_runtime(machine, version):
        return "Unable to load DLL 'duckdb' or one of its dependencies"
    options = _read_node(machine, service, ["--config", config])
    directory = options["Db"]
    is_denied = machine.path(directory).exists() and not rights.local_service_writes(machine, directory)
    if service["account"] != "LocalSystem" and is_denied:
        return f"Access to the path '{directory}' is denied."
    folder = machine.folder / "run" / name
    folder.mkdir(parents=True, exist_ok=True)
    target = folder / "node.yaml"
    target.write_text(yaml.safe_dump(_local(machine, options)), encoding="utf-8")
    _spawn(service, [str(software.node(machine.folder / "run", version)), "--config", str(target)], folder)
    return ""


def _lacks_runtime(machine: Machine, version: str) -> bool:
    """The DuckDB of these series imports the Visual C++ runtime (read, and not seen)."""
    return version.startswith(("25.1.", "26.0.")) and not machine.setting("has_runtime")


def _spawn(service: Service, command: list[str], folder: Path) -> None:
    """Start the process of a service."""
    with (folder / "output").open("ab") as log:
        child = subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            cwd=folder,
            env={"PATH": "/usr/bin:/bin"},
            start_new_session=True,
        )
    CHILDREN.append(child)
    service.update(pid=child.pid, created=psutil.Process(child.pid).create_time())


def _launch_wrapper(machine: Machine, name: str, service: Service) -> str:
    """Start a wrapper. It runs even if its node cannot: that one exits at once, again and again."""
    values = wrappers.find_values(machine, name, service, program_of(service)) or {}
    if "Application" not in values or not machine.path(values["Application"]).is_file():
        return "the wrapper finds no program"
    version, options = machine.get(values["Application"]).decode(), wrappers.gather_options(machine, values)
    urls = _urls(options, 2112, 2113) if int(version.partition(".")[0]) < 20 else []
    is_denied = service["account"] != "LocalSystem" and not (
        all(rights.local_service_writes(machine, options[option]) for option in ("Db", "Log"))
        and all(accounts.may_listen(machine, service["account"], url) for url in urls)
    )
    folder = machine.folder / "run" / name
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "node.yaml").write_text(yaml.safe_dump(_local(machine, options)), encoding="utf-8")
    node = [str(software.node(machine.folder / "run", version)), "--config", str(folder / "node.yaml")]
    fails = is_denied or _lacks_runtime(machine, version) or machine.setting("fails_in") in (version, name)
    supervisor = (sys.executable, "-S", str(Path(__file__).with_name("supervisor.py")))
    delay_s = values.get("AppRestartDelay", 1500) / 1000
    _spawn(service, [*supervisor, str(delay_s), *(["false"] if fails else node)], folder)
    command = f'"{values["Application"]}" {values.get("AppParameters", "")}'
    service["node"] = {"folder": str(folder), "program": values["Application"], "command": command, "urls": urls}
    return ""


# KurrentDB issue 5255: from 24.10.6 and 25.1.0 on.
NODE_SERVICES = re.compile(r"24\.10\.([6-9]|\d\d)|25\.1\.\d+|26\.\d+\.\d+")

# Popen objects are kept, so that ended children are waited for.
CHILDREN: list[subprocess.Popen[bytes]] = []


class Managed(t.NamedTuple):
    """What a manager reads at its start: its options, and the words and the options of each of its nodes."""

    options: dict[str, t.Any]
    nodes: list[tuple[list[str], dict[str, t.Any]]]

    @property
    def urls(self) -> list[str]:
        of_nodes = [url for _words, node in self.nodes for url in _urls(node, 2112, 2113)]
        return [*_urls(self.options, 30777, 30778), *of_nodes]


def read_managed(machine: Machine, service: Service) -> Managed:
    """Read the files and the variables as the manager of this service would if it started now."""
    options = _read_manager(machine, service["config"])
    watchdog, nodes = options.get("WatchdogConfig"), []
    for line in wrappers.decode(machine.get(watchdog)).splitlines() if watchdog else ():
        if not line.startswith("#"):
            raise ValueError(f"{watchdog}: a line that is no command line: {line!r}")
        words = _split(line[1:])
        nodes.append((words, _read_node(machine, service, words)))
    return Managed(options, nodes)


def _translate(machine: Machine, service: Service, folder: Path) -> list[str]:
    """Write the files that the manager and its nodes really read; the URLs that they listen on."""
    managed = read_managed(machine, service)
    files = {}
    for number, (words, node) in enumerate(managed.nodes):
        target = folder / f"node{number}.yaml"
        default = {"Log": str(folder / "logs")}  # the stand-in's own is /var/log of this computer
        target.write_text(yaml.safe_dump(default | _local(machine, node)), encoding="utf-8")
        files[str(target)] = words
    local = {"Log": str(folder / "logs")} | _local(machine, managed.options)
    if managed.options.get("WatchdogConfig"):
        (folder / "watchdog.esconfig").write_text("".join(f"# --config {file}\n" for file in files), encoding="utf-8")
        local["WatchdogConfig"] = str(folder / "watchdog.esconfig")
    (folder / "manager.yaml").write_text(yaml.safe_dump(local), encoding="utf-8")
    machine.write(f"run/{folder.name}/nodes", files)
    return managed.urls


def urls_of(machine: Machine, service: Service, words: list[str] | None = None) -> list[str]:
    """The URLs of a manager, or of its node with these words, as the files say now; none if they cannot be read."""
    with contextlib.suppress(OSError, Refused, ValueError, KeyError, yaml.YAMLError):
        if words is None:
            return _urls(_read_manager(machine, service["config"]), 30777, 30778)
        return _urls(_read_node(machine, service, words), 2112, 2113)
    return []


def _read_manager(machine: Machine, path: str) -> dict[str, t.Any]:
    """A manager has the layers of a node (the vendor's guide), and ignores the variables for options that it lacks."""
    variables = wrappers.read_system_options(machine)
    return _read(machine, path) | {name: value for name, value in variables.items() if name in SHARED_OPTIONS}


def _read_node(machine: Machine, service: Service, words: list[str]) -> dict[str, t.Any]:
    """Arguments override variables, and those the file. By default the data are next to the program (Locations.cs)."""
    default = {"Db": ntpath.join(ntpath.dirname(program_of(service)), "data")}
    given = wrappers.read_arguments(" ".join(f'"{word}"' if " " in word else word for word in words))
    in_file = _read(machine, given.pop("Config")) if "Config" in given else {}
    return default | in_file | wrappers.read_system_options(machine) | given


def _read(machine: Machine, path: str) -> dict[str, t.Any]:
    """The server ignores the case of a key, and its dashes (measured on 3.4.0)."""
    data = yaml.safe_load(wrappers.decode(machine.get(path)))
    if not isinstance(data, dict):
        raise ValueError(f"{path}: no options")
    usual = {name.lower(): name for name in (*SHARED_OPTIONS, "Db", "Index", "ClusterSize", "WatchdogConfig")}
    return {usual.get(key.replace("-", "").lower()) or key: value for key, value in data.items()}


def _split(line: str) -> list[str]:
    return [quoted or bare for quoted, bare in re.findall(r'"([^"]*)"|(\S+)', line)]


def _local(machine: Machine, options: dict[str, t.Any]) -> dict[str, t.Any]:
    return {
        key: str(machine.path(value)) if isinstance(value, str) and DRIVE.fullmatch(value) else value
        for key, value in options.items()
    }


def _urls(options: dict[str, t.Any], internal: int, external: int) -> list[str]:
    known = {"IntHttpPort": internal, "ExtHttpPort": external, **options}
    return [url for side in addresses.SIDES for url in addresses.list_http_prefixes(known, side)]


def end_all(machine: Machine) -> None:
    """Stop what runs, as a machine does that is switched off in order."""
    for name, each in running(machine):
        with contextlib.suppress(psutil.NoSuchProcess):
            _end(machine, name, each)
