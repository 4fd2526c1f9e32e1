# SPDX-License-Identifier: GPL-3.0-or-later
"""Seeded clusters of Windows managers as people set them up by hand, and what takes effect on their hosts.

Nothing here uses the code that it tests: ``observe`` asks the stand-in what the next start would read.
"""

from __future__ import annotations

import random
import re
import typing as t
from dataclasses import dataclass

from tests.doubles.windows import accounts, registry, services, software
from tests.doubles.windows.machine import Machine

Options = dict[str, t.Any]

DNS_NAME = "orders.example.test"
ACCOUNTS = {"EXAMPLE\\es-service": "S-1-5-21-11-22-33-1105"}
SIDS = {"NT AUTHORITY\\LocalService": "LS", "NT AUTHORITY\\NetworkService": "NS", "LocalSystem": "", **ACCOUNTS}
# From the vendor's guide and the help of 3.4.0.
COMMON = {"DiscoverViaDns": True, "ClusterDns": "fake.dns", "ClusterGossipPort": 30777, "GossipSeed": []}
NODE_PORTS = {"IntTcpPort": 1112, "ExtTcpPort": 1113, "IntHttpPort": 2112, "ExtHttpPort": 2113}
NODE_DEFAULTS = {**COMMON, **NODE_PORTS, "ClusterSize": 1}
MANAGER_DEFAULTS = {**COMMON, "IntHttpPort": 30777, "ExtHttpPort": 30778, "EnableWatchdog": True}
TUNING = {
    **{"RunProjections": "System", "IntTcpHeartbeatTimeout": 4321, "StatsPeriodSec": 60, "WorkerThreads": 9},
    **{"SkipDbVerify": True, "AdminOnExt": False, "NodePriority": 2, "CachedChunks": 4},
}
HOMES = ("C:\\EventStore-HA-v{}", "c:\\EventStore", "D:\\Program Files\\Event Store", "c:\\es\\{}", "c:\\es\\3.0.5")
# The manager's file, the watchdog file, and the file of each node.
LAYOUTS = (
    (
        "c:\\EventStore-Config\\manager.yaml",
        "c:\\EventStore-Config\\watchdog.esconfig",
        "c:\\EventStore-Config\\database{}.yaml",
    ),
    ("c:\\es-config\\manager-node.yaml", "c:\\es-config\\local.esconfig", "c:\\es-config\\cluster-node{}.yaml"),
    ("c:\\My Files\\Manager.yml", "d:\\es\\nodes.txt", "d:\\es\\node{}\\config.conf"),
)


@dataclass(frozen=True)
class Host:
    """One host. ``ips``: the internal address first. ``has_secret``: a file or a line has CertificatePassword."""

    ips: tuple[str, ...]
    service: str
    nodes: list[str]  # the addresses at which clients reach them
    has_secret: bool


class Cluster:
    """The choices that all hosts of one seed share. ``install`` makes those of one host."""

    def __init__(self, seed: int, networks: tuple[str, str] = ("127.0.0", "127.0.1")) -> None:
        """``networks``: that of the cluster, and that of the clients if the hosts have two interfaces."""
        self._outside = networks[1]
        self._random = chance = random.Random(seed)
        self.counts = chance.choice([(1, 1, 1), (1, 1, 1), (1, 1, 1), (2, 2, 1), (3,)])
        self.ips = [f"{networks[0]}.{11 + number}" for number in range(len(self.counts))]
        self.version = chance.choice(["3.4.0", "3.4.0", "4.1.4", "5.0.11"])
        self._home = chance.choice(HOMES).format(self.version)
        self._layout = chance.choice(LAYOUTS)
        self._service = chance.choice(["es-cluster1", "es-orders", "EventStore", "es-node{}"])
        self._account = chance.choice(list(SIDS))
        self._has_two_interfaces = chance.random() < 0.3
        self._manager_port = chance.choice([30777, 30777, 30800])
        self._managers_find = chance.choice(["dns", "others", "all", "mixed"])
        self._nodes_find = chance.choice(["own", "own", "all", "dns"])
        self._tuning = {name: TUNING[name] for name in chance.sample(list(TUNING), chance.randrange(4))}
        self._has_secret = chance.random() < 0.1

    def list_addresses(self, number: int) -> list[str]:
        return [self.ips[number], *([f"{self._outside}.{11 + number}"] if self._has_two_interfaces else [])]

    def install(self, machine: Machine, number: int) -> Host:
        """Put the files, the variables, the reservations and the stopped service on a host."""
        chance, ips = self._random, self.list_addresses(number)
        manager_file, watchdog_file, node_file = self._layout
        for program in software.NAMES:
            _put(machine, f"{self._home}\\{program}", self.version.encode())
        manager = self._choose_manager(number)
        nodes = [self._choose_node(number, place) for place in range(self.counts[number])]
        variables = self._choose_variables(manager, nodes)
        registry.write(
            machine, registry.VARIABLES, {_name_variable(key): _text(each) for key, each in variables.items()}
        )
        lines = []
        for place, node in enumerate(nodes):
            path = node_file.format(place + 1 if len(nodes) > 1 else "")
            lines.append(self._write_node(machine, path, node, variables))
            machine.make_directory(node.get("Db", f"{self._home}\\data"))
        self._write_text(machine, watchdog_file, lines)
        self._write_options(machine, manager_file, self._leave_out(manager, MANAGER_DEFAULTS, variables))
        name, config = self._service.format(number + 1), self._spell(manager_file)
        image = f'"{self._home}\\{software.NAMES[1]}" -InstanceName {name} -ManagerConfig "{config}"'
        services.install(machine, name, image, "", config, self._account)
        start = chance.choice([services.AUTOMATIC] * 3 + [services.MANUAL])
        services.change(machine, name, start=start, delayed=start == services.AUTOMATIC and chance.random() < 0.5)
        self._reserve(machine, name)
        return Host(tuple(ips), name, [f"{ips[-1]}:{node['ExtHttpPort']}" for node in nodes], self._has_secret)

    def _find_by(self, way: str, number: int) -> Options:
        if way == "dns":
            return {"DiscoverViaDns": True, "ClusterDns": DNS_NAME, "ClusterGossipPort": self._manager_port}
        own = self.ips[number]
        ips = {"own": [own], "all": self.ips, "others": [ip for ip in self.ips if ip != own]}[way]
        seeds = [f"{ip}:{self._manager_port}" for ip in self._random.sample(ips, len(ips))]
        return {"DiscoverViaDns": False, **({"GossipSeed": seeds} if seeds else {})}

    def _choose_manager(self, number: int) -> Options:
        chance, ips = self._random, self.list_addresses(number)
        way = chance.choice(["dns", "others"]) if self._managers_find == "mixed" else self._managers_find
        return {
            **{"IntIp": ips[0], "ExtIp": ips[-1], "IntHttpPort": self._manager_port, "ExtHttpPort": 30778},
            **self._find_by(way, number),
            **{"EnableWatchdog": True, "WatchdogConfig": self._spell(self._layout[1])},
            **({"Log": self._spell("d:\\manager-log", is_directory=True)} if chance.random() < 0.7 else {}),
        }

    def _choose_node(self, number: int, place: int) -> Options:
        chance, ips = self._random, self.list_addresses(number)
        paths = {"Db": chance.choice(["d:\\es-data", "c:\\Event Store Data", f"{self._home}\\db"])}
        if not place and chance.random() < 0.25:
            paths = {}
        paths |= {name: f"d:\\es-{name}" for name in ("Index", "Log") if chance.random() < 0.25}
        return {
            **{name: self._spell(f"{path}{place or ''}", is_directory=True) for name, path in paths.items()},
            **{"IntIp": ips[0], "ExtIp": ips[-1], "ClusterSize": sum(self.counts)},
            **{name: port + 100 * place for name, port in NODE_PORTS.items()},
            **self._find_by(self._nodes_find, number),
            **self._tuning,
            **({"CertificateFile": "c:\\node.pfx", "CertificatePassword": "hunter2"} if self._has_secret else {}),
        }

    def _choose_variables(self, manager: Options, nodes: list[Options]) -> Options:
        """A variable reaches every server of the host, so all that have the option must want its value."""
        chosen = {}
        for name, value in nodes[0].items():
            servers = [*nodes, *([manager] if name in services.SHARED_OPTIONS else [])]
            is_common = all(server.get(name) == value for server in servers) and name != "CertificatePassword"
            if is_common and self._random.random() < 0.15:
                chosen[name] = value
        return chosen

    def _leave_out(self, options: Options, defaults: Options, variables: Options) -> Options:
        """Mostly leave out what a variable or a default says. Sometimes keep an old value that a variable hides."""
        kept = {}
        for name, value in options.items():
            if name in variables and self._random.random() < 0.3:
                kept[name] = _make_stale(name, value)
            elif name not in variables and (defaults.get(name) != value or self._random.random() < 0.5):
                kept[name] = value
        return kept

    def _write_node(self, machine: Machine, path: str, node: Options, variables: Options) -> str:
        """Write the file of a node, and return its watchdog line."""
        chance = self._random
        share = chance.choice([0, 0, 0.2, 0.5])
        on_line = {name: value for name, value in node.items() if chance.random() < share and " " not in _text(value)}
        in_file = self._leave_out(node, NODE_DEFAULTS, variables | on_line)
        self._write_options(machine, path, in_file or {"IntIp": node["IntIp"]})
        words = [
            f"--{_split_name(name, '-').lower()}{chance.choice('= ')}{_text(value)}"
            for name, value in chance.sample([("Config", self._spell(path)), *on_line.items()], len(on_line) + 1)
        ]
        return chance.choice(["# ", "#"]) + " ".join(words)

    def _write_options(self, machine: Machine, path: str, options: Options) -> None:
        ways: list[t.Callable[[str], str]] = [str, str, str, str.lower, lambda name: _split_name(name, "-").lower()]
        spell = self._random.choice(ways)
        lines = [f"{spell(name)}: {value}" for name, value in options.items()]
        self._write_text(machine, path, [*self._random.choice([[], ["---"], ["# Set up by hand"]]), *lines])

    def _write_text(self, machine: Machine, path: str, lines: list[str]) -> None:
        end = self._random.choice(["\r\n", "\r\n", "\n"])
        text = end.join(lines) + self._random.choice([end, ""])
        _put(machine, path, text.encode(self._random.choice(["utf-8", "utf-8", "utf-8-sig", "utf-16"])))

    def _spell(self, path: str, *, is_directory: bool = False) -> str:
        """Return another spelling of the same path."""
        chance = self._random
        path = chance.choice([path, path, path.swapcase()[0] + path[1:], path.lower(), path.upper()])
        path += "\\" if is_directory and chance.random() < 0.15 else ""
        return path.replace("\\", "/") if chance.random() < 0.15 else path

    def _reserve(self, machine: Machine, name: str) -> None:
        own = SIDS[self._account]
        listeners = self._random.choice([[own], [own], ["WD"], [own, "BA"]]) if own else []
        sddl = "D:" + "".join(f"(A;;GX;;;{sid})" for sid in listeners)
        urls = services.read_managed(machine, machine.read("services")[name]).urls
        machine.write("urlacl", dict.fromkeys(urls, sddl) if listeners else {})


def _put(machine: Machine, path: str, content: bytes) -> None:
    machine.make_directory(path.rpartition("\\")[0])
    machine.put(path, content)


def _split_name(name: str, separator: str) -> str:
    return re.sub("(?<=[a-z])(?=[A-Z])", separator, name)


def _name_variable(name: str) -> str:
    return f"EVENTSTORE_{_split_name(name, '_').upper()}"


def _text(value: object) -> str:
    return ",".join(value) if isinstance(value, list) else str(value)


def _make_stale(name: str, value: object) -> object:
    if isinstance(value, int):
        return not value if isinstance(value, bool) else value + 2
    return f"d:\\old-{name}" if name in ("Db", "Index", "Log") else value


def observe(machine: Machine) -> dict[str, object]:
    """Return all that the next start of the host's one service depends on, in one spelling."""
    ((name, service),) = machine.read("services").items()
    managed = services.read_managed(machine, service)
    return {
        "service": (name, service["image"], service["account"], service["start"], service["delayed"]),
        "reservations": machine.read("urlacl"),
        "may listen": [accounts.may_listen(machine, service["account"], url) for url in managed.urls],
        "variables": registry.read(machine, registry.VARIABLES),
        "manager": _normalize(MANAGER_DEFAULTS, managed.options),
        "nodes": [_normalize(NODE_DEFAULTS, node) for _words, node in managed.nodes],
        "lines": [_normalize({}, _read_line(words)) for words, _node in managed.nodes],
    }


def _read_line(words: list[str]) -> Options:
    """A secret may move from the line to the file, since no inventory can have it among the arguments."""
    pairs = re.findall(r"--([a-z-]+)[= ](\S+)", " ".join(words))
    return {name: value for name, value in pairs if name != "certificate-password"}


def _normalize(defaults: Options, options: Options) -> dict[str, list[str]]:
    found = {}
    for name, value in [*defaults.items(), *options.items()]:
        text = _text(value).lower().replace("/", "\\").rstrip("\\")
        found[name.replace("-", "").lower()] = sorted(text.split(","))
    return found
