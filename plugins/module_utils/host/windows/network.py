# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the addresses, ports, processes and session of a Windows host, by numbers only and so in any language.

Programs that serve HTTP with HttpListener, as Event Store does up to 5.x, do not bind their ports themselves: http.sys
does, by default on all addresses, and netstat shows ``0.0.0.0:2113`` and the process 4, which is Windows. Which process
a URL belongs to only http.sys tells. The TCP ports (1112, 1113) a node binds itself.
"""

from __future__ import annotations

import contextlib
import re
import typing as t

from ...common.endpoint import Endpoint
from . import answers

_IP = r"[0-9]{1,3}(?:\.[0-9]{1,3}){3}"
# A socket that listens has no other end, no matter how its state is called.
_LISTENING = re.compile(
    rf"^[ \t]*TCP[ \t]+((?:{_IP}|\[[0-9a-f:]+\]):[1-9][0-9]*)[ \t]+(?:0\.0\.0\.0|\[::\]):0"
    r"[ \t]+\S.*?[ \t]([0-9]{1,10})[ \t\r]*$",
    re.M | re.I,
)
# An address of the machine is reached through itself, no matter how "on-link" is called.
_OWN = re.compile(rf"^[ \t]*({_IP})[ \t]+255\.255\.255\.255[ \t]+\S.*?[ \t]\1[ \t]+[0-9]+[ \t\r]*$", re.MULTILINE)
_MULTICAST = ("224.", "255.")
# Mandatory labels of an administrator's elevated session, and of the system itself.
_ELEVATED = re.compile(r"\bS-1-16-(12288|16384)\b")

# The programs to ask.
LISTENERS = ("netstat.exe", "-ano", "-p", "TCP")
QUEUES = ("netsh.exe", "http", "show", "servicestate", "view=requestq")
ADDRESSES = ("route.exe", "print", "-4")
SESSION = ("whoami.exe", "/groups", "/fo", "csv", "/nh")
# The process of Windows itself.
SYSTEM = 4
ANY = "0.0.0.0"
MANAGER_PROGRAM = "EventStore.WindowsManager.exe"
NODE_PROGRAMS = ("EventStore.ClusterNode.exe", "KurrentDB.exe")
# Of ``netsh http show servicestate view=requestq``, in public captures: a queue begins at the left edge; in it are
# its processes, as numbers alone (Windows Server 2012) or as "ID: 4796, image: ..." (later), and its URLs. One of an
# address ends with it: HTTP://127.0.0.1:8000:127.0.0.1/.
_QUEUE = re.compile(r"^\S[^:\uff1a\n]*[:\uff1a]", re.MULTILINE)
_QUEUE_PROCESS = re.compile(
    r"^[ \t]+(?:\S[^:\uff1a\n]*[:\uff1a][ \t]*([0-9]{1,10}),[ \t].*|([0-9]{1,10}))[ \t\r]*$", re.MULTILINE
)
_QUEUE_URL = re.compile(
    r"^[ \t]+<?https?://(\[[0-9a-f:.%]+\]|[^/:\s]+):([0-9]{1,5})(?::[^/\s]+)?/\S*[ \t\r]*$", re.M | re.I
)


class Listener(t.NamedTuple):
    """A TCP port that is listened on, and the process that does.

    ``pid``: SYSTEM where http.sys does, and the process is unknown.
    """

    endpoint: Endpoint
    pid: int

    def holds(self, endpoint: Endpoint) -> bool:
        """Tell whether this listener keeps any other from listening on the endpoint."""
        return self.endpoint.port == endpoint.port and self.endpoint.host in (endpoint.host, ANY, "::")


def read_listeners(netstat: str, queues: str) -> list[Listener]:
    """Return the listeners: those of http.sys from its own list, all others from ``netstat -ano``."""
    told = read_queues(queues)
    ports = {listener.endpoint.port for listener in told}
    found = []
    for address, pid in _LISTENING.findall(netstat):
        with contextlib.suppress(ValueError):  # no address of any machine
            found.append(Listener(Endpoint.parse(address), int(pid)))
    return told + [listener for listener in found if listener.pid != SYSTEM or listener.endpoint.port not in ports]


def read_queues(output: str) -> list[Listener]:
    """Return the listeners of http.sys, from the output of ``netsh http show servicestate view=requestq``.

    A URL with ``+``, ``*`` or a name for its host is one of all addresses.
    """
    starts = [match.start() for match in _QUEUE.finditer(output)]
    found = []
    for start, end in zip(starts, [*starts[1:], len(output)]):
        block = output[start:end]
        pids = [int(one or other) for one, other in _QUEUE_PROCESS.findall(block)]
        for host, port in _QUEUE_URL.findall(block):
            if 0 < int(port) < 65536:
                ip = host if re.fullmatch(_IP, host) else ANY
                found += [Listener(Endpoint(ip, int(port)), pid) for pid in pids]
    return found


def read_addresses(output: str) -> list[str]:
    """The IPv4 addresses of the machine, of ``route print``."""
    return [ip for ip in dict.fromkeys(_OWN.findall(output)) if not ip.startswith(_MULTICAST)]


def is_elevated(output: str) -> bool:
    """Tell whether the session of ``whoami /groups`` may change the machine."""
    return bool(_ELEVATED.search(output))


# -- processes --------------------------------------------------------------------------------------------------------


class Process(t.NamedTuple):
    pid: int
    parent: int
    command: str

    @property
    def program(self) -> str:
        """The file name of its program, "" where its command line cannot be seen."""
        quoted = re.match(r'\s*"([^"]*)"', self.command)
        words = [quoted[1]] if quoted else self.command.split()
        return re.split(r"[\\/]", words[0])[-1] if words else ""

    def is_program(self, *names: str) -> bool:
        """Tell whether the process runs one of these programs. Like Windows, ignore case."""
        return self.program.lower().removesuffix(".exe") in [name.lower().removesuffix(".exe") for name in names]


def read_processes(value: str) -> list[Process]:
    """Parse the host's answer ``PROCESSES``."""
    return [Process(int(pid), int(parent), command) for pid, parent, command in answers.parse_table(value)]


def find_process_tree(found: t.Sequence[Process], pid: int) -> list[Process]:
    """The process and all that it has started, directly or not."""
    family = [other for other in found if other.pid == pid]
    for process in family:
        family += [other for other in found if other.parent == process.pid and other not in family]
    return family


def find_held_endpoints(pid: int, listeners: t.Iterable[Listener]) -> frozenset[Endpoint]:
    """Return the endpoints on which a process listens. 0.0.0.0 is replaced by its other addresses, if it has any."""
    endpoints = [listener.endpoint for listener in listeners if listener.pid == pid]
    ips = {endpoint.host for endpoint in endpoints if endpoint.host != ANY} or {ANY}
    return frozenset(
        Endpoint(ip, listener.port)
        for listener in endpoints
        for ip in (ips if listener.host == ANY else {listener.host})
    )
