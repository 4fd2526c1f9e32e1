# SPDX-License-Identifier: GPL-3.0-or-later
"""Services that run a database node, or would, and that this collection did not write: the vendor's, or made by hand.

The vendor's package starts nothing by itself, and its unit names no configuration file: the server takes the one of its
series. Two things must never happen beside such a service: a new database that begins although the package's
configuration names one with data, and a second service that starts on the same data at the next boot.
"""

from __future__ import annotations

import functools
import os
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ...common import server_traits
from ...common.data_files import WRITER
from ...common.errors import Playbook, Problem, Remedy, Shell
from ...database import data_directory, history_marker
from ...host import procfs, programs
from ...host.files import locations
from ..providers import systemd
from ..running import data, process_tree, server_start
from ..starting.place import Place
from . import foreign_unit, unit_start

if t.TYPE_CHECKING:
    from ...config.effective import Effective

TAKE_OVER = Playbook("take_over")
_EXECUTABLES = {traits.unit: traits.executable for traits in map(server_traits.traits, server_traits.SAMPLES)}

# A drop-in that keeps a unit from being started, where it cannot be masked.
BARRED = "es_taken_over.conf"
_HIDDEN = ("/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system")  # below a mask in /etc


@dataclass(frozen=True)
class Service:
    """A foreign service. ``unit``: such as eventstore.service. ``start``: that of its node, or else its next one.

    ``pid``: of the node, None if it does not run. ``state``: whether it starts with the machine, as systemd says it.
    """

    unit: str
    state: str
    fragment: str
    pid: int | None
    start: server_start.Start = field(default_factory=server_start.Start)

    @property
    def directives(self) -> tuple[str, ...]:
        """The other settings that the node has from its unit."""
        return tuple(foreign_unit.read_settings(self.unit, self.fragment or os.devnull, self.pid))

    @functools.cached_property
    def sharing(self) -> str:
        """Why the unit must not be stopped for the sake of its running node; empty if it is the node's own."""
        reason = foreign_unit.explain_sharing(self.unit, self.pid) if self.pid else ""
        return reason and f"{self.unit} is not the node's own service: {reason}"

    @property
    def program(self) -> str:
        """The real file, behind the link of a package."""
        return os.path.realpath(self.start.program) if self.start.program else ""

    @property
    def config(self) -> str:
        """The file that the node reads; empty if there is none."""
        if self.pid:
            return process_tree.find_config_file(self.pid) or ""
        return self.start.find_config() if self.start.program else ""

    @functools.cached_property
    def effective(self) -> Effective | None:
        """The options with which its next start would run the node; None if they cannot be read."""
        return self.start.guess_options(self.config)

    @property
    def directory(self) -> str:
        """The directory of the node's data: the one that it has open, or else the one in its options."""
        effective = self.effective
        configured = os.path.join(self.start.directory, str(effective.value("Db"))) if effective else ""
        return (data.used_by(self.pid) if self.pid else None) or configured

    @property
    def title(self) -> str:
        """The name of the unit, and of its package."""
        return f"{self.unit} of the package {self.package}" if self.package else self.unit

    @functools.cached_property
    def package(self) -> str:
        """The package that has brought it; empty if none has."""
        return next(filter(None, map(package_of, (self.fragment, self.config))), "")


def list_services() -> list[Service]:
    """Find all foreign services of this machine, running or not."""
    if not systemd.BOOTED.is_dir():
        return []
    running = {unit: pid for pid in nodes() if (unit := procfs.unit(pid))}
    barred = (path.parent.name.removesuffix(".d") for path in systemd.UNITS.glob(f"*.service.d/{BARRED}"))
    units = sorted(systemd.UNITS.glob("*.service"))
    made = (path.name for path in units if _starts_node(path))
    found = (
        describe_service(unit, running.get(unit)) for unit in dict.fromkeys([*_EXECUTABLES, *running, *barred, *made])
    )
    return list(filter(None, found))


def nodes() -> t.Iterator[int]:
    """Yield the processes that are nodes of this machine, and not of a container."""
    for pid in sorted(procfs.all_pids()):
        if process_tree.is_node(pid) and not procfs.is_of_container(pid):
            yield pid


def list_contained_nodes() -> list[int]:
    """List the processes that are nodes in containers on this machine. An image can give its program any name."""
    contained = filter(procfs.is_of_container, sorted(procfs.all_pids()))
    return [pid for pid in contained if process_tree.is_node(pid) or _has_database_open(pid)]


def _has_database_open(pid: int) -> bool:
    """Tell whether a process itself has the checkpoint open that a node keeps open while it runs."""
    return any(os.path.basename(target) == WRITER for _number, target in procfs.list_descriptors(pid))


def describe_contained_node(pid: int) -> str:
    """Describe a node in a container, with the place that its data have on this machine."""
    inside = data.used_by(pid)
    outside = locations.find_outside(pid, inside) if inside else ""
    place = outside or (f"{inside} of the container" if inside else "an unknown directory")
    return f"{procfs.describe(pid)} is a database node in a container with its data in {place}"


def find(unit: str) -> Service | None:
    """Return the service of a unit; None if this collection wrote it, or if it has never been here."""
    running = (pid for pid in nodes() if procfs.unit(pid) == unit)
    return describe_service(unit, next(running, None))


def describe_service(unit: str, pid: int | None = None) -> Service | None:
    """Describe a unit, as ``find`` does. A masked or removed one still has its configuration and its data."""
    if systemd.read_installed_command(unit.removesuffix(".service")):
        return None
    state = systemd.show(unit, "LoadState", "FragmentPath", "UnitFileState")
    is_masked = state["LoadState"] == "masked"
    hidden = (f"{folder}/{unit}" for folder in _HIDDEN if os.path.isfile(f"{folder}/{unit}"))
    fragment = next(hidden, "") if is_masked else state["FragmentPath"]
    left = server_start.DEFAULT_FILES.get(_EXECUTABLES.get(unit, ""), [""])[0]
    if not fragment and not os.path.isfile(left):
        return None
    start = server_start.read_process(pid) if pid else unit_start.read_unit(unit, fragment=fragment)
    if not start.command and unit in _EXECUTABLES:
        start.command = [start.resolve_program(_EXECUTABLES[unit])]
        start.is_plain = False
    return Service(unit, state["UnitFileState"] or state["LoadState"], fragment, pid, start)


def _starts_node(path: Path) -> bool:
    """Tell whether a unit's file starts a node. systemd is not asked, because a host has many units."""
    lines = foreign_unit.read_lines([path, *foreign_unit.complete_drop_ins(path.name, "")])
    return server_start.is_node_program(unit_start.read(lines).program) and not path.name.endswith("@.service")


def package_of(path: str) -> str:
    """Return the package that has brought a file; empty if none has, or if no one knows."""
    if not path:
        return ""
    real = os.path.realpath(path)
    # On a merged system a package says /usr/lib for what systemd calls /lib.
    for name in dict.fromkeys((path, real, f"/usr{real}")):
        for command in (("dpkg-query", "--search", name), ("rpm", "--query", "--file", "--queryformat=%{NAME}:", name)):
            owner, colon, _file = programs.said(*command).partition(":")
            if colon:
                return owner
    return ""


# -- what a plan must not do beside them -------------------------------------------------------------------------------


def find_forgotten_data(place: Place, known: t.Iterable[Service] | None = None) -> list[Problem]:
    """Report the databases of stopped foreign services beside which this node would begin a new one."""
    if place.in_memory or history_marker.read_directory(place.config) or data_directory.find(place.db, salvage=True):
        return []
    stopped = [other for other in (list_services() if known is None else known) if other.pid is None]
    kept = data.read_noted_beside(place.config)  # by nodes that were taken over
    problems = []
    for other in stopped:
        if not other.directory or os.path.realpath(other.directory) in kept:
            continue
        there = data_directory.find(other.directory)
        if there and there.writer > 0:
            text = (
                f"{other.title} has a database in {there.directory}, and {place.name} would begin a new one in "
                f"{place.db}"
            )
            hint = f"If no one needs these data, move {other.config or other.fragment} away"
            keep = Remedy("To keep them, on each such host", Shell("", f"systemctl start {other.unit}"), TAKE_OVER)
            problems.append(Problem("packaged-data", text, hint, remedies=[keep]))
    return problems
