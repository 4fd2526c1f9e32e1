# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the servers that run on a Windows host, their services, and the options with which they were started.

Windows shows neither the environment nor the working directory of a process. Both are read from the service, and the
result is checked against what can be seen: the node holds the port, answers there, and has the database open.
"""

from __future__ import annotations

import contextlib
import functools
import ntpath
import pathlib
import tempfile
import typing as t
from dataclasses import dataclass, replace

from ...module_utils.common import server_traits
from ...module_utils.common.data_files import WRITER
from ...module_utils.common.endpoint import Endpoint, is_any
from ...module_utils.common.errors import EventStoreError, GossipError, ServiceError
from ...module_utils.common.http import tls
from ...module_utils.common.paths import explain_bad_path
from ...module_utils.common.secret import split_secrets
from ...module_utils.common.wait import wait_until
from ...module_utils.config import layers, watchdog
from ...module_utils.config.effective import DEFAULT, Effective
from ...module_utils.config.options import OptionSet, option_set
from ...module_utils.deploy.find_servers import (
    ANSWER_S,
    PATH_OPTIONS,
    HostServers,
    collect_addresses,
    convert_strings,
    find_single_address,
    load_written_options,
    search_servers,
    select_options,
    select_sections,
)
from ...module_utils.deploy.plan.packaged import split_environment
from ...module_utils.host.windows import answers, command, foreign, network, nssm, script, services
from ...module_utils.service.running import readiness
from ..common.windows_host import WindowsHost
from .files import read_file_text
from .servers import find_listeners

Facts = dict[str, t.Any]

SHARING_VIOLATION = 32
_FIND_DB = "Set eventstore_data_dir, or data_dir in eventstore_nodes, to the DB that the node has printed in its log"
_BY_HAND = "Write the inventory by hand, and check it with --check --diff"
_PREFIXES = server_traits.traits(server_traits.SAMPLES[-1]).prefixes


@dataclass(frozen=True)
class Start:
    """How a node was started. ``directory``: its working directory, empty if unknown.

    ``values``, ``parameters``: those of its service and of NSSM in the registry. ``time``: UTC in ISO 8601.
    """

    process: network.Process
    service: foreign.Service | None
    program: str
    time: str
    directory: str
    values: t.Mapping[str, str]
    parameters: t.Mapping[str, str]

    @property
    def folder(self) -> str:
        return ntpath.dirname(self.program)

    @property
    def arguments(self) -> list[str]:
        return command.split_words(self.process.command)[1:]

    def resolve(self, path: str) -> str:
        """Make a path of the node absolute. Wrappers mostly start it in the directory of its program."""
        return ntpath.normpath(ntpath.join(self.directory or self.folder, path))


@dataclass(frozen=True)
class Node:
    """A running node with its options. ``file``: empty if it has none. ``version``: empty until it has answered."""

    start: Start
    effective: Effective
    file: str
    version: str = ""

    @property
    def given(self) -> Facts:
        """The options that are no defaults."""
        sources = {setting.source for setting in self.effective.values()} - {DEFAULT}
        return select_options(self.effective, sources)

    @property
    def options(self) -> Facts:
        """The given options with absolute paths. By default, data and logs are next to the program (Locations.cs)."""
        found = {"Db": f"{self.start.folder}\\data", "Log": f"{self.start.folder}\\logs", **self.given}
        return {name: self.start.resolve(value) if _is_path(name, value) else value for name, value in found.items()}


def _is_path(name: str, value: object) -> bool:
    is_searched = name == "LogConfig" and not ntpath.dirname(str(value))  # in several directories
    return bool(PATH_OPTIONS.fullmatch(name) and value and isinstance(value, str) and not is_searched)


def find_servers(host: WindowsHost, ip: str, *, anywhere: bool) -> HostServers:
    """Do as ``find_servers.survey_host``."""
    machine = Machine(host)
    found = search_servers(ip, search=anywhere, list_servers=machine.list_servers)
    return {**found, "stopped": machine.report_stopped_services(), "volume": None}


def has_writer(host: WindowsHost, directory: str) -> bool:
    """Tell whether a process has the database in this directory open."""
    path = ntpath.join(directory, WRITER)
    if explain_bad_path(path, windows=True):
        return False
    return host.say(script.probe_writer(path), where=path).number == SHARING_VIOLATION


class Machine:
    """The processes and services of a host at one moment."""

    def __init__(self, host: WindowsHost) -> None:
        self._host = host
        queries = (script.run(*words) for words in (network.SESSION, network.LISTENERS, network.QUEUES))
        registry = script.query_registry(foreign.MACHINE_VARIABLES)
        host.prefetch(script.list_processes(), script.list_services(), registry, *queries)
        if not network.is_elevated(host.run(*network.SESSION).output):
            problem = "the session of the connection is not elevated, so it cannot see the server processes"
            raise ServiceError(problem, where=host.name, hint="Connect as an administrator")
        listed = host.ask(script.list_processes(), expected="PROCESSES", where="processes")
        self._processes = network.read_processes(listed)
        self._services = foreign.read_services(host.ask_rows(script.list_services(), 4, where="services"))
        self._variables = host.read_registry(foreign.MACHINE_VARIABLES)
        self._listeners = find_listeners(host)
        self._read_text = functools.cache(functools.partial(read_file_text, host))

    def list_servers(self, ip: str, elsewhere: list[str] | None = None) -> list[t.Any]:
        """Do as ``find_servers.list_local_servers``."""
        nodes: list[Facts] = []
        managers: dict[foreign.Service, None] = {}
        for start in self._starts:
            readings = self._list_readings(start)
            addresses = collect_addresses(readings[0].given)
            alone_at = find_single_address(readings[0].given)
            if ip != alone_at and ip not in addresses:
                (elsewhere if elsewhere is not None else []).append(
                    alone_at or min(filter(None, addresses), default="")
                )
                continue
            if start.service and command.is_server(start.service.line, is_node=False):
                managers[start.service] = None
                continue
            node = self._confirm(readings)
            service = _require_service(start)
            if foreign.is_deployed(service, start.process):
                nodes.append(self._describe_deployed(node))
            else:
                nodes.append(self._describe_foreign(node, service))
        if len(managers) > 1:
            names = " and ".join(service.name for service in managers)
            problem = f"the managers {names} both run nodes at {ip}, and an inventory has one manager for a host"
            raise ServiceError(problem, where=self._host.name, hint=_BY_HAND)
        managed = [server for service in managers for server in self._describe_manager(service)]
        return [*sorted(nodes, key=lambda server: server["config"]), *managed]

    def find_node(self, service: str) -> Node | None:
        """Return the node that a service runs; None if it runs none."""
        own = [start for start in self._starts if start.service and start.service.name.lower() == service.lower()]
        if len(own) > 1:
            raise ServiceError(f"it runs {len(own)} nodes", where=service, hint="Give each node a service of its own")
        return self._confirm(self._list_readings(own[0])) if own else None

    def find_held_endpoints(self, node: Node) -> frozenset[Endpoint]:
        return network.find_held_endpoints(node.start.process.pid, self._listeners)

    def report_stopped_services(self) -> list[str]:
        """Return the services that start a node at the next boot, and run none now."""
        busy = {start.service for start in self._starts}
        found = []
        for service in self._services:
            if service.start_mode != "Auto" or service in busy:
                continue
            parameters = nssm.locate_parameters(service.name)
            is_wrapped = nssm.is_nssm(service.line) and script.is_text(parameters)
            line = nssm.read_command(self._host.read_registry(parameters)) if is_wrapped else service.line
            if command.is_server(line, is_node=False) and not service.pid:
                found.append(f"the service {service.name} does not run its manager, {command.parse_program(line)}")
            elif command.is_server(line, is_node=True):
                found.append(f"the service {service.name} does not run its node, {command.parse_program(line)}")
        return found

    # -- reading a node ------------------------------------------------------------------------------------------------

    @functools.cached_property
    def _starts(self) -> list[Start]:
        return [self._read_start(process) for process in self._processes if process.is_program(*network.NODE_PROGRAMS)]

    def _read_start(self, process: network.Process) -> Start:
        host, service = self._host, foreign.find_owner(process, self._processes, self._services)
        keys = [f"{nssm.SERVICES}\\{service.name}", nssm.locate_parameters(service.name)] if service else []
        pids = dict.fromkeys([process.pid, *([service.pid] if service else [])])
        host.prefetch(*map(script.query_start, pids), *map(script.query_registry, keys))
        (time, program), *above = (host.ask_rows(script.query_start(pid), 2, where=f"process {pid}")[0] for pid in pids)
        if not service or (above and above[0][0] > time):  # the number of a parent that has exited was given out again
            return Start(process, None, program, time, "", {}, {})
        values, parameters = map(host.read_registry, keys)
        if "Application" not in parameters:
            return Start(process, service, program, time, "", values, {})
        directory = parameters.get("AppDirectory", "").strip('"') or ntpath.dirname(program)
        # A script between NSSM and the node can change the directory.
        return Start(process, service, program, time, directory if _is_direct(parameters) else "", values, parameters)

    def _list_readings(self, start: Start) -> list[Node]:
        """Read the options of a node as each version would that has its program, and knows all of them."""
        name = ntpath.basename(start.program).lower()
        versions = [version for version in server_traits.SAMPLES if _name_program(version) == name]
        found, errors = [], []
        for version in versions:
            try:
                found.append(self._read_node(start, version))
            except EventStoreError as error:  # noqa: PERF203 -- what one version refuses, another one starts with
                errors.append(error)
        if not found:
            reasons = [str(error) for error in errors]
            raise ServiceError(
                f"no known version would start with its options: {max(reasons, key=reasons.count, default=name)}",
                where=f"{self._host.name}, process {start.process.pid}",
                hint="Correct the options, which the node has read already, and run it again",
            )
        return found

    def _read_environment(self, start: Start) -> dict[str, str]:
        variables = {**self._variables, **foreign.read_variables(start.values, start.parameters)}
        return {name: text for name, text in variables.items() if name.upper().startswith(_PREFIXES)}

    def _read_node(self, start: Start, version: str) -> Node:
        options, arguments, environment = (
            option_set("database", version),
            start.arguments,
            self._read_environment(start),
        )
        chosen = layers.find_config_file(options, arguments, environment)
        file = start.resolve(chosen) if chosen else self._find_default_file(start, version)
        text = self._read_text(file) if file else None
        if file and text is None:
            raise ServiceError("the configuration file is missing", where=file)
        effective = layers.effective(options, file=text, file_name=file, environment=environment, arguments=arguments)
        return Node(start, effective, file)

    def _find_default_file(self, start: Start, version: str) -> str:
        """Return the file next to its program that a node from 20.6 on reads where none is chosen; else empty."""
        traits = server_traits.traits(version)
        on_linux = () if traits.managers else (traits.config, server_traits.Traits.config)
        paths = (ntpath.join(start.folder, ntpath.basename(path)) for path in on_linux)
        return next((path for path in paths if self._read_text(path) is not None), "")

    def _confirm(self, readings: t.Sequence[Node]) -> Node:
        """Ask the node for its version where it listens, and return its options as that version reads them."""
        start = readings[0].start
        ports = {endpoint.port for endpoint in self.find_held_endpoints(readings[0])}
        contacts = dict.fromkeys(make_contact(self._host, reading.effective) for reading in readings)
        held = [contact for contact in contacts if contact.endpoint.port in ports]
        reasons = {"it does not listen on the HTTP port of its options": None} if not held else {}

        def ask() -> str:
            for contact in held:
                try:
                    return str(readiness.ask(contact)["version"])
                except GossipError as error:  # noqa: PERF203 -- another version has another port, or TLS
                    reasons[str(error)] = None
            return ""

        version = wait_until(ask, bool, timeout_s=ANSWER_S if held else 0).last
        if not version:
            raise ServiceError(
                f"the node does not report its version: {'; '.join(reasons)}",
                where=f"{self._host.name}, process {start.process.pid}",
                hint="Wait until the node is in sync. Check that the firewall lets the controller reach it",
            )
        release = ".".join(version.split(".")[:3])
        return replace(self._read_node(start, release), version=release)

    # -- describing a node ---------------------------------------------------------------------------------------------

    def _read_mapping(self, file: str) -> Facts:
        return load_written_options(self._read_text(file), file) if file else {}

    def _describe(self, node: Node, options: Facts) -> Facts:
        shown, secrets = split_secrets(options, instead=None)
        account = node.start.values.get("ObjectName", "")
        known = services.identify_account(services.Settings(account=account))
        return {
            "platform": "windows",
            "kind": "database",
            "version": node.version,
            "options": shown,
            "environment": {},
            "secrets": list(secrets),
            "unit": _require_service(node.start).name,
            "user": next((name for name, full in services.ACCOUNTS.items() if full == known), account),
            "group": "",
            "watchdog": [],
        }

    def _describe_deployed(self, node: Node) -> Facts:
        """Describe a node that has a service of this collection."""
        return self._describe(node, convert_strings(self._read_mapping(node.file), node.effective)) | {
            "name": ntpath.splitext(ntpath.basename(node.file))[0],
            "config": node.file,
            "command": [node.start.program, "--config", node.file],
            "has_nssm": bool(node.start.parameters),
        }

    def _describe_manager(self, service: foreign.Service) -> list[Facts]:
        """Describe all nodes of a manager in the order of its watchdog file, and then the manager."""
        nodes = [self._confirm(self._list_readings(start)) for start in self._starts if start.service == service]
        start, program = nodes[0].start, command.parse_program(service.line)
        if not command.parse_config(service.line):
            raise ServiceError("its command line names no configuration file", where=service.name, hint=_BY_HAND)
        config = start.resolve(command.parse_config(service.line))
        written, known = self._read_mapping(config), option_set("manager", nodes[0].version)
        unknown = {name: value for name, value in written.items() if not known.find(name)}
        text, environment = self._read_text(config), self._read_environment(start)
        effective = layers.effective(known, file=text, file_name=config, environment=environment, checked=False)
        options = {**unknown, **Node(start, effective, config).given}
        listed = options.get("WatchdogConfig")
        if listed:
            listed = options["WatchdogConfig"] = start.resolve(listed)
        entries = watchdog.parse(self._read_text(listed) or "", where=listed) if listed else []
        watched = [self._describe_watched(*pair) for pair in _match_lines(nodes, entries, listed or config)]
        manager = self._describe(nodes[0], options) | {
            "kind": "manager",
            "name": "manager",
            "config": config,
            "command": [program, "--config", config],
            "watchdog": [node["config"] for node in watched],
            "start_mode": service.start_mode,
            "machine_variables": self._list_machine_variables(effective, *(node.effective for node in nodes)),
        }
        return [*watched, manager]

    def _describe_watched(self, node: Node, line: watchdog.Entry) -> Facts:
        """Describe a manager's node with its options from all layers; ``plan.on_windows`` explains the further keys."""
        given, absolute = node.given, node.options
        is_open = bool(given.get("MemDb")) or has_writer(self._host, absolute["Db"])
        # The working directory of a manager's node is not documented. Without proof, a path stays relative.
        found_by_guess = [line.config, given.get("Db") if is_open else None]
        is_confirmed = not all(map(ntpath.isabs, filter(None, found_by_guess)))
        options = {"Db": absolute["Db"]}
        for name, value in given.items():
            options[name] = absolute[name] if is_confirmed or ntpath.isabs(str(value)) else value
        sections = select_sections(self._read_mapping(node.file), node.effective.options)
        doubts = [] if is_open else [f"no process has a database open in {absolute['Db']}. {_FIND_DB}"]
        if self._is_edited(node):
            doubts.append(f"{node.file} was written after the node was started; this inventory follows the file")
        return self._describe(node, {**sections, **options}) | {
            "name": ntpath.splitext(ntpath.basename(node.file))[0],
            "config": node.file,
            "command": [node.start.program],
            "arguments": _list_further_arguments(line, node.effective.options),
            "doubts": doubts,
        }

    def _list_machine_variables(self, *servers: Effective) -> list[str]:
        """Return the variables of the system that set an option of these servers."""
        names = {option.environment_name for effective in servers for option in effective.options}
        return [name for name in self._variables if name in names]

    def _describe_foreign(self, node: Node, service: foreign.Service) -> Facts:
        """Describe the node of a foreign service; ``plan.on_windows`` explains the further keys."""
        start, options = node.start, node.options
        sections = select_sections(self._read_mapping(node.file), node.effective.options)
        own = foreign.read_variables(start.values, start.parameters)
        unconverted = split_environment(own, node.version)[0]
        of_machine = [name for name in self._variables if name.upper().startswith(_PREFIXES)]
        data = options["Db"] if has_writer(self._host, options["Db"]) else ""
        dependants = self._host.ask_rows(script.list_dependants(service.name), 1, where=service.name)
        return self._describe(node, {**sections, **options}) | {
            "name": service.name,
            "service": service.name,
            "config": service.name,  # never that of a planned node, which would count as taken over
            "command": [start.program],
            "file": node.file,
            "folder": start.folder,
            "data": data,
            "real": {name: options[name] for name in ("Db", "Index", "Log") if name in options},
            "authorities": self._read_authorities(node),
            "dependent_services": [name for (name,) in dependants],
            "left_behind": foreign.list_left_behind(start.values, start.parameters),
            "unconverted": sorted(name for name, text in unconverted.items() if self._variables.get(name) != text),
            "machine_variables": of_machine,
            "hides_variables": service.pid != start.process.pid and not _is_direct(start.parameters),
            "unsure": list(self._list_doubts(node)),
        }

    def _is_edited(self, node: Node) -> bool:
        file = self._host.look(node.file) if node.file else None
        return bool(file and file.written > node.start.time)

    def _list_doubts(self, node: Node) -> t.Iterator[str]:
        start, given = node.start, node.given
        if self._is_edited(node):
            yield f"{node.file} was written after the node was started"
        relative = [name for name, value in given.items() if _is_path(name, value) and not ntpath.isabs(value)]
        if relative and "Db" not in relative and not start.directory:  # else the open database confirms the guess
            yield f"{', '.join(relative)} is a relative path, and its working directory is taken to be {start.folder}"

    def _read_authorities(self, node: Node) -> str:
        """Return the certificates of the CAs that the node trusts, in PEM; empty if they are in a store of Windows."""
        directory = "" if node.effective.options.traits.managers else node.options.get("TrustedRootCertificatesPath")
        if not directory or node.effective.value("Insecure"):
            return ""
        listed = self._host.ask(script.list_files_below(directory), expected="FILES", where=directory)
        paths = [row.partition(" ")[2] for row in answers.split_strings(listed)]
        with tempfile.TemporaryDirectory() as copies, contextlib.suppress(GossipError):
            for path in paths:
                if ntpath.dirname(path).lower() == directory.lower() and path.lower().endswith(tls.ENDINGS):
                    pathlib.Path(copies, ntpath.basename(path).lower()).write_bytes(self._host.read(path) or b"")
            return tls.read_ca_certificates(copies)
        return ""


def _match_lines(
    nodes: t.Sequence[Node], lines: t.Sequence[watchdog.Entry], path: str
) -> list[tuple[Node, watchdog.Entry]]:
    """Pair each line of a watchdog file with its running node; raise ServiceError if either is left over."""
    left, pairs = list(nodes), []
    files = [ntpath.normcase(node.file) for node in nodes if node.file]
    if shared := [file for file in files if files.count(file) > 1]:
        hint = "The playbooks need one for each node. Give each line its own copy, and restart the manager"
        raise ServiceError("several nodes have this configuration file", where=shared[0], hint=hint)
    for line in lines:
        node = next((node for node in left if _is_started_by(node, line)), None)
        if node is None:
            hint = "Start that node, or remove its line. The options of a stopped node cannot be checked"
            raise ServiceError("no running node was started by this line", where=f"{path}, line {line.line}", hint=hint)
        left.remove(node)
        pairs.append((node, line))
    if left:
        problem = f"no line starts the node that runs as process {left[0].start.process.pid}"
        raise ServiceError(problem, where=path, hint="Add its line, or the node is gone after the next restart")
    return pairs


def _is_started_by(node: Node, line: watchdog.Entry) -> bool:
    if line.config:
        return ntpath.normcase(node.start.resolve(line.config)) == ntpath.normcase(node.file)
    return node.start.arguments == list(line.arguments)


def _list_further_arguments(line: watchdog.Entry, options: OptionSet) -> list[str]:
    """Return the words of a line without its configuration file and its secrets."""
    words, kept = list(line.arguments), []
    while words:
        word = words.pop(0)
        name, equals, _value = word.lstrip("-").partition("=")
        option = options.find(name) if word.startswith("-") else None
        if not option or not (option.secret or option.name == "Config"):
            kept.append(word)
        elif not equals:
            del words[:1]
    return kept


def make_contact(host: WindowsHost, effective: Effective) -> readiness.Contact:
    """Return where the controller asks a node: at the address of the host if it listens on all."""
    contact = readiness.make_contact(effective)
    if not is_any(contact.endpoint.host):
        return contact
    return replace(contact, endpoint=Endpoint(host.address, contact.endpoint.port))


def _is_direct(parameters: t.Mapping[str, str]) -> bool:
    """Tell whether NSSM with these values starts the node itself, and no script."""
    return command.is_server(nssm.read_command(parameters), is_node=True)


def _name_program(version: str) -> str:
    return server_traits.traits(version).windows_executable.lower()


def _require_service(start: Start) -> foreign.Service:
    if start.service is None:
        raise ServiceError(
            f"process {start.process.pid} is a database node that does not belong to a service; it may have been "
            "started from a console or a scheduled task",
            where=start.program,
            hint="Run it as a service first, for example with NSSM, on one host at a time",
        )
    return start.service
