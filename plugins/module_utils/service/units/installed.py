# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes a database node from its systemd unit, whoever wrote that. It changes nothing.

The unit and its files tell what the node will be after its next start. What it is now, ``discovery.py`` asks it.
"""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import typing as t
from dataclasses import dataclass
from pathlib import Path

from ...common import server_traits
from ...common.errors import EventStoreError, Remedy, ServiceError, Shell
from ...common.quantities import read_duration
from ...common.sentences import OWN_SERVICE
from ...config.options import option_set
from ...host import mono, procfs
from ..providers import systemd
from ..running import discovery, process_tree, server_start
from ..running.server_start import Start
from ..states import Kind
from . import foreign_services, foreign_unit, program_version, unit_name, unit_start

if t.TYPE_CHECKING:
    from ...config.effective import Effective

_LONGEST_STOP_S = 3600
NOTES = Path("/var/lib/eventstore.cluster")  # not below /run, so that a boot does not forget them


@dataclass(frozen=True)
class Unit:
    """A unit that runs a database node or a manager, or would. ``pid``: of the node; None for a manager.

    ``start``: its next start, in which the running node has filled in what the files do not tell.
    """

    name: str
    pid: int | None
    start: Start
    stop_timeout_s: float = 0.0  # before which systemd would not kill the node
    kind: Kind = Kind.DATABASE
    written: Start | None = None  # what was read from the files alone

    @property
    def pids(self) -> list[int]:
        return [self.pid, *procfs.list_descendants([self.pid])] if self.pid else []

    @property
    def has_unknown_change(self) -> bool:
        """True if neither the files nor the running node tell the next command."""
        return bool(self.pid and self.written and unit_start.may_have_other_command(self.written, self.pid))


def locate_note(name: str) -> Path:
    """Return the file that describes a unit's node from its stop until its next start has been checked."""
    return NOTES / f"{name}.before"


def find(name: str, *, retires: bool = False) -> Unit:
    """Read a unit; raise ServiceError unless it runs one database node or a manager. ``retires``: or it has done so."""
    state = systemd.show(f"{name}.service", "Id", "SubState", "TimeoutStopUSec")
    unit = state["Id"] or f"{name}.service"  # the name may be an alias
    name = unit.removesuffix(unit_name.SUFFIX)
    start = written = unit_start.read_unit(unit)
    if any(word.endswith(".pyz") for word in start.command[:2]):
        if unit_start.get_last(start, "Type") == "oneshot":
            raise ServiceError(
                f"{unit} runs a scheduled job, not a server", where="name", remedies=[unit_name.LIST_UNITS]
            )
        return Unit(name, None, start, parse_timeout(state["TimeoutStopUSec"]), kind=Kind.MANAGER)
    unit_name.refuse_wrong(name, None, retires=retires)
    pid = _find_node(unit)
    if pid:
        _refuse_unfit(unit, pid)
        start = unit_start.complete(start, pid)
    elif not _may_start_node(name, start, is_running=state["SubState"] == "running"):
        problem = f"{unit} is not seen to start eventstored or kurrentd" if start.files else f"there is no {unit}"
        hint = "Nothing was changed. Name the service of the node. To define a service, add kind, executable and config"
        remedies = [unit_name.LIST_UNITS]
        if start.files and state["SubState"] != "running":
            start_it = Shell("", f"systemctl start {shlex.quote(unit)}")
            remedies.append(Remedy("If it runs a node through a program that this module cannot follow", start_it))
        raise ServiceError(problem, where="name", hint=hint, remedies=remedies)
    return Unit(name, pid, start, parse_timeout(state["TimeoutStopUSec"]), written=written)


def _may_start_node(name: str, start: Start, *, is_running: bool) -> bool:
    """Tell whether a unit in which no node runs has run one before, or names a node's program."""
    if start.is_plain or (start.files and locate_note(name).exists()):
        return True
    if is_running:  # something else, such as a container
        return os.path.isfile(start.program)
    text = " ".join([unit_start.get_last(start, "ExecStart"), *map(foreign_unit.read_text, start.scripts)])
    names_program = any(map(server_start.is_node_program, re.findall(r"/[\w./-]+", text)))
    return bool(start.command) or (names_program and unit_start.get_last(start, "Type") != "oneshot")


def parse_timeout(shown: str) -> float:
    """Return the seconds of a timeout as systemctl shows it, such as ``1min 30s``; at most an hour."""
    seconds = read_duration(re.sub(r" ?[\d.]+[mu]s$", "", shown) or "0")
    return _LONGEST_STOP_S if seconds is None else min(seconds, _LONGEST_STOP_S)  # None for "infinity"


def _find_node(unit: str) -> int | None:
    """Return the process of a unit's node. A script that starts it can have the program's name, too."""
    found = [pid for pid in foreign_services.nodes() if procfs.unit(pid) == unit]
    if len(found) > 1:
        listeners = [pid for pid, _address in procfs.listening(found)]
        found = listeners or found
    return next(iter(found), None)


def _refuse_unfit(unit: str, pid: int) -> None:
    if not procfs.is_visible(pid):
        hint = "Run the task as root, with become: true"
        raise ServiceError("the process of its node cannot be inspected", where=unit, hint=hint, codes=["not-root"])
    sharing = foreign_unit.explain_sharing(unit, pid)
    if sharing:
        problem = f"{unit} is not the node's own service: {sharing}"
        raise ServiceError(problem, where="name", hint=f"Nothing was stopped. {OWN_SERVICE}", codes=["shared-service"])


def guess_version(program: str) -> str:
    """Return the newest version that has a program of this name, to read the options of an unknown version."""
    name = os.path.basename(program)
    if name == mono.ASSEMBLY:
        return server_traits.find_newest_sample(server_traits.LEGACY)
    return [version for version in server_traits.SAMPLES if name in ("", server_traits.traits(version).executable)][-1]


def find_version(unit: Unit, *, of_next_start: bool) -> str:
    """Return the version of the next start or of the running node, or else the other one; empty if nothing tells it."""

    def ask_node() -> str:
        if not unit.pid:
            return ""
        return discovery.ask_version(unit.pids, _read_configured(unit, guess_version(unit.start.program), ""))

    if of_next_start:
        return program_version.ask(unit.start, unit.pid) or ask_node()
    return ask_node() or program_version.ask(unit.start, unit.pid)


def discover(unit: Unit, version: str, config: str = "") -> discovery.DiscoveredCluster:
    """Find the node's cluster. ``version`` may be empty."""
    return discovery.discover(unit.pids, _read_configured(unit, version or guess_version(unit.start.program), config))


def _read_configured(unit: Unit, version: str, config: str) -> list[Effective]:
    """Read the options of the next and the last start as far as possible: a mistake must not prevent a stop."""
    starts = [(unit.start, config)]
    if unit.pid:
        now, started = server_start.read_process(unit.pid), procfs.started_at(unit.pid)
        starts.append((now, ""))
        path = process_tree.find_config_file(unit.pid)
        backup = process_tree.find_backup_before(Path(path), started) if path and started else None
        if backup:
            starts.append((now, str(backup)))
    if unit.written and unit.written.command and unit.has_unknown_change:  # it may name a certificate that works
        starts.append((unit.written, ""))
    configured = []
    for start, file in starts:
        with contextlib.suppress(EventStoreError, OSError):
            options = option_set("database", version)
            configured.append(start.read_options(options, file or start.find_config(options), checked=False))
    return configured


def find_only_node() -> Unit:
    """Return the one database node of this host, which need not run or have a unit; raise ServiceError otherwise."""
    hint = "Set the option endpoints or cluster"
    pids = list(foreign_services.nodes())
    if not all(map(procfs.is_visible, pids)):
        hint = f"Run the task as root, with become: true. Or else: {hint.lower()}"
        raise ServiceError("the database node of this host cannot be inspected", hint=hint, codes=["not-root"])
    pids = list(dict.fromkeys(pid for pid, _address in procfs.listening(pids))) or pids
    found = [Unit("", pid, server_start.read_process(pid)) for pid in pids]
    if not found and systemd.BOOTED.is_dir():
        names = [service.unit.removesuffix(unit_name.SUFFIX) for service in foreign_services.list_services()]
        for name in systemd.list_installed_services() or names:
            with contextlib.suppress(ServiceError):
                found.append(find(name))
        found = [unit for unit in found if unit.kind == Kind.DATABASE]
    if len(found) != 1:
        raise ServiceError(f"expected one database node on this host, found {len(found) or 'none'}", hint=hint)
    return found[0]
