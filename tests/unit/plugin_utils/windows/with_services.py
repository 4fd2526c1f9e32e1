# SPDX-License-Identifier: GPL-3.0-or-later
"""A ``MemoryHost`` with services. The decisions on a stop and a start, which have their own tests, are only noted."""

from __future__ import annotations

import base64
import contextlib
import re
import struct
import typing as t
from dataclasses import dataclass

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import restarts
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows.answers import Ran
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.permission import (
    Permission,
    Unstopped,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.task import ARGUMENTS
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import guard, service
from tests.unit.plugin_utils.windows.in_memory import MemoryHost

OLD, NEW = "26.1.0", "26.1.1"
PROGRAMS = {version: f"c:\\es\\{version}\\KurrentDB.exe" for version in (OLD, NEW)}
FILE, NSSM = "c:\\config\\database.yaml", "c:\\es\\nssm.exe"
OPTIONS = b"NodeIp: 10.0.0.1\nReplicationIp: 10.0.0.1\nInsecure: true\nDb: d:\\db\n"
TASK: dict[str, t.Any] = {
    **{name: spec.get("default") for name, spec in ARGUMENTS.items()},
    **{"name": "es", "kind": "database", "version": OLD, "executable": PROGRAMS[OLD], "config": FILE, "timeout": 0.02},
}
_STATES = {"STOPPED": 1, "START_PENDING": 2, "RUNNING": 4, "PAUSED": 7}
_STARTS = {"auto": 2, "delayed-auto": 2, "demand": 3, "disabled": 4, "unknown": 0}


@dataclass
class Service:
    state: str = "RUNNING"
    mode: str = "delayed-auto"
    line: str = f"{PROGRAMS[OLD]} --config={FILE}"
    account: str = "NT AUTHORITY\\LocalService"
    is_deleted: bool = False


class ServiceHost(MemoryHost):
    """``events``: what has happened, in order. ``refused``: events that fail, each once.

    ``starts``: the states after the next starts. ``silences``: how many more requests get no answer. ``listeners``:
    address -> pid, whether or not a service runs. ``stops``: those for which a permission was asked.
    """

    address = "10.0.0.99"

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        super().__init__({FILE: OPTIONS, "d:\\db\\writer.chk": b"", NSSM: b"", **dict.fromkeys(PROGRAMS.values(), b"")})
        self.permissions["d:\\db"] = "D:(A;OICI;0x1301bf;;;LS)"
        self.services, self.has_task = {"es": Service()}, True
        self.events, self.refused, self.starts = list[str](), list[str](), list[str]()
        self.listeners, self.silences, self.stops = dict[str, int](), 0, list[Stop]()
        self.dependants = list[str]()
        self.admission = Admission(self.events)
        monkeypatch.setattr(readiness, "ask", self._answer_request)
        monkeypatch.setattr(guard, "permit", self._permit)
        for name in ("make_admission", "WindowsNodeFiles"):
            monkeypatch.setattr(service, name, lambda *_given: self.admission)

    def prefetch(self, *_parts: str) -> None:
        """Ask one by one, which is quicker here."""

    def run_program(self, program: str, *arguments: str) -> Ran:
        verb, name = (*arguments, "")[:2]
        if program in ("netstat.exe", "netsh.exe"):
            rows = [f"  TCP  {address}  0.0.0.0:0  LISTENING  {pid}" for address, pid in self.listeners.items()]
            return Ran(0, "\n".join(rows) if program == "netstat.exe" else "")
        if program == "schtasks.exe":
            self.has_task &= verb != "/Delete"
            return Ran(0, restarts.render_task("es")) if self.has_task or verb == "/Delete" else Ran(1, "")
        if program == "icacls.exe":
            self.events.append("grant")
            return super().run_program(program, *arguments)
        if verb == "--version":
            self._get(program)
            self.events.append(" ".join(arguments))
            return Ran(0, "version " + program.split("\\")[-2])
        if verb == "query":
            return self._query(program, self.services.get(name.rpartition("\\")[2]))
        if verb == "install":
            return self._change(verb, arguments[2], program)
        return Ran(0, "") if verb.startswith("failure") else self._change(verb, name, arguments[-1])

    def _query(self, program: str, found: Service | None) -> Ran:
        if not found:
            return Ran(1060, "")
        if program == "sc.exe":
            return Ran(0, f"STATE : {_STATES[found.state]} {found.state}")
        values = {
            "ImagePath": found.line,
            "ObjectName": found.account,
            "Start": _STARTS[found.mode],
            "DelayedAutostart": int(found.mode == "delayed-auto"),
            "DeleteFlag": int(found.is_deleted),
            "FailureActions": struct.pack("<7I", 0, 0, 0, 1, 20, 1, 5000).hex(),
            "FailureActionsOnNonCrashFailures": 1,
        }
        return Ran(0, "\n".join(f"  {name}  REG_SZ  {value}" for name, value in values.items()))

    def _change(self, verb: str, name: str, value: str) -> Ran:
        if verb == "config" and value in _STARTS:
            verb = "disable" if value == "disabled" else "enable"
        self.events.append(event := f"{verb} {name}")
        if event in self.refused:
            self.refused.remove(event)
            return Ran(5, "denied")
        if verb == "create":
            self.services[name] = Service("STOPPED", "disabled", value, "LocalSystem")
        elif verb == "install":
            self.services[name] = Service("STOPPED", line=value)
        elif verb == "delete":
            del self.services[name]
        elif verb in ("enable", "disable"):
            self.services[name].mode = value
        elif verb == "config":
            self.services[name].account = value
        elif verb == "stop":
            self.services[name].state = "STOPPED"
        elif self.services[name].mode != "disabled":
            self.services[name].state = self.starts.pop(0) if self.starts else "RUNNING"
        return Ran(0, "")

    def _find_running_line(self) -> str:
        lines = [found.line for found in self.services.values() if found.state == "RUNNING"]
        assert len(lines) <= 1, "two nodes have the same data"
        return "".join(lines)

    def _answer_request(self, contact: readiness.Contact) -> dict[str, t.Any]:
        self.silences -= 1
        if self.silences >= 0 or not self._find_running_line():
            raise GossipError("silent")
        return {"url": str(contact.endpoint), "version": NEW if NEW in self._find_running_line() else OLD}

    def _permit(self, _host: object, _peers: object, stop: Stop, **_times: float) -> t.ContextManager[Permission]:
        self.stops.append(stop)
        return contextlib.nullcontext(Permission() if self.is_dry_run else _Claimed(self))

    def _es_process(self, *_filter: str) -> str:
        return "PROCESS:800 2030-01-01T00:00:00"

    def _es_version(self, path: str) -> str:
        return "VERSION:" + path.split("\\")[-2] + "+0a1b2c"

    def _es_processes(self) -> str:
        return "PROCESSES:" + base64.b64encode(f"800 1 {self.services['es'].line}".encode()).decode()

    def _es_dependants(self, _name: str) -> str:
        return "ROWS:" + base64.b64encode("\0".join(self.dependants).encode()).decode()

    def _es_probe_writer(self, _path: str) -> str:
        return f"ERROR:{0x80070020 - 2**32}|in use" if self._find_running_line() else "OK"

    def _es_command_line(self, *words: str) -> str:
        assert self.services["es"].state == "STOPPED"
        self.services["es"].line = words[-1]
        return "CHANGED:0"

    def _es_task(self, *_definition: str) -> None:
        self.has_task = True

    def _es_set_value(self, key: str, name: str, value: str, _kind: str) -> None:
        self.registry.setdefault(re.sub(r"^\w+\\", "", key), {})[name] = value


class _Claimed(guard.Claimed):
    def __init__(self, host: ServiceHost) -> None:
        Permission.__init__(self)
        self._host, self._events = host, host.events

    def send(self, commands: guard.Commands) -> Ran:
        self._events.append("claim")
        return self._host.change_all(commands)[-1]

    def keep(self) -> None:
        """There is no lease to extend."""

    renew = keep

    def find_leader_version(self) -> str:
        return OLD

    def wait_until_back(self, *_observers: t.Any) -> dict[str, t.Any]:
        self._events.append("back")
        return {"back": True}


class Admission:
    """Stands for the ``Admission`` of a service and for its ``WindowsNodeFiles``. ``notes``: what they were told."""

    has_operation = may_discard = is_mirrored = False
    warnings = ()

    def __init__(self, events: list[str]) -> None:
        self._events = events
        self.notes, self.obstacles, self.unfit = list[str](), list[str](), list[str]()

    def ask_size(self, stop: object, **_how: object) -> object:
        return stop

    def decide(self, _occasion: object, obstacles: list[str], _size: int) -> list[str]:
        self.obstacles = obstacles
        return []

    def decide_boot(self) -> None:
        """No node is new."""

    def permit_unstopped(self) -> Unstopped:
        return Unstopped(None, lambda: Stop("es", ()), waits=False)

    def hold(self) -> list[str]:
        return []

    def list_unfit(self) -> list[str]:
        return self.unfit

    def list_damaged(self) -> list[str]:
        return []

    def counts_for_quorum(self) -> bool:
        return False

    def put_aside(self, *_places: object) -> None:
        self._events.append("aside")

    def let_in(self, _result: object, *, runs: bool = False) -> t.ContextManager[None]:
        self.notes.append("stays in" if runs else "let in")
        return contextlib.nullcontext()

    def wait_until_joined(self, *_observers: object) -> None:
        self.notes.append("joined")

    def note_running(self) -> None:
        self.notes.append("running")

    def forget(self) -> None:
        self.notes.append("forgotten")
