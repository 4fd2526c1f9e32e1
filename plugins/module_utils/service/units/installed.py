# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Describes a database node from its systemd unit, whoever wrote that. It changes nothing.

The unit and its files tell what the node will be after its next start. What it is now, ``discovery.py`` asks it.
"""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import typing as t
from dataclasses import dataclass, replace
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    EventStoreError,
    Remedy,
    ServiceError,
    Shell,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.sentences import OWN_SERVICE
from ansible_collections.eventstore.cluster.plugins.module_utils.config import document, file_text, layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import discovery, process_tree
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import (
    foreign_unit,
    packaged,
    unit_name,
    unit_start,
)

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.layers import Effective

NEEDS_DEFINITION = "Nothing was changed. Add the options kind, executable and config"
_UNITS_S = {"d": 86400, "h": 3600, "min": 60, "s": 1}


@dataclass(frozen=True)
class Unit:
    """A unit that runs a database node, or would. ``pid``: of the node. ``start``: what its next start does.

    ``sources``: the files that say so. ``user``, ``group``: the account, if it alone decides what the node may read.
    """

    name: str
    pid: int | None
    start: unit_start.Start
    sources: t.Sequence[Path] = ()
    user: str | None = None
    group: str | None = None
    has_more_groups: bool = False
    stop_timeout_s: float = 0.0  # before which systemd would not kill the node

    @property
    def program(self) -> str:
        return self.start.command[0]


def find(name: str) -> Unit:
    """Read a unit; raise ServiceError unless it is the service of one database node."""
    state = systemd.show(f"{name}.service", "Id", "LoadState", "FragmentPath", "TimeoutStopUSec")
    unit = state["Id"] or f"{name}.service"  # the name may be an alias
    name = unit.removesuffix(unit_name.SUFFIX)
    paths = [Path(state["FragmentPath"] or os.devnull), *foreign_unit.list_drop_ins(unit)]
    lines = foreign_unit.read_lines(paths)
    start = unit_start.read(lines, unit)
    if any(word.endswith(".pyz") for word in systemd.read_installed_command(name)):
        raise ServiceError(f"{unit} runs a manager, not a database node", where="name", hint=NEEDS_DEFINITION)
    unit_name.refuse_wrong(name, None)
    pid = _find_node(unit)
    if pid is None and not (start.command and os.path.isfile(start.command[0])):
        problem = (
            f"{unit} is not seen to start eventstored or kurrentd" if state["FragmentPath"] else f"there is no {unit}"
        )
        hint = "Nothing was changed. Name the service of the node. To define a service, add kind, executable and config"
        remedies = [unit_name.LIST_UNITS]
        if state["FragmentPath"]:
            start_it = Shell("", f"systemctl start {shlex.quote(unit)}")
            remedies.append(Remedy("If it runs a node through a program that this module cannot follow", start_it))
        raise ServiceError(problem, where="name", hint=hint, remedies=remedies)
    sources = [*paths, *start.files, *start.scripts]
    if pid:
        _refuse_unfit(unit, pid)
        start = _complete_from_process(start, sources, pid)
    user, group, more = ([None, *lines.get(key, ())][-1] or None for key in ("User", "Group", "SupplementaryGroups"))
    if pid and user and "%" in user:  # a specifier
        user = str(os.stat(f"{procfs.PROC}/{pid}").st_uid)
    return Unit(name, pid, start, sources, user, group, bool(more), parse_timeout(state["TimeoutStopUSec"]))


def parse_timeout(shown: str) -> float:
    """Return the seconds of a timeout as systemctl shows it, such as ``1min 30s``; at most an hour."""
    if shown == "infinity":
        return _UNITS_S["h"]
    parts = re.findall(r"(\d+)(?:\.\d+)?(d|h|min|s)\b", shown)
    return min(_UNITS_S["h"], sum(int(number) * _UNITS_S[unit] for number, unit in parts))


def _find_node(unit: str) -> int | None:
    """Return the process of a unit's node. A script that starts it can have the program's name, too."""
    found = [pid for pid in packaged.nodes() if procfs.unit(pid) == unit]
    listeners = [pid for pid, _address in procfs.listening(found)] if found[1:] else []
    return next(iter(listeners or found), None)


def _refuse_unfit(unit: str, pid: int) -> None:
    if not procfs.is_visible(pid):
        hint = "Run the task as root, with become: true"
        raise ServiceError("the process of its node cannot be inspected", where=unit, hint=hint, codes=["not-root"])
    sharing = foreign_unit.explain_sharing(unit, pid)
    if sharing:
        problem = f"{unit} is not the node's own service: {sharing}"
        raise ServiceError(problem, where="name", hint=f"Nothing was stopped. {OWN_SERVICE}", codes=["shared-service"])


def _complete_from_process(start: unit_start.Start, sources: t.Sequence[Path], pid: int) -> unit_start.Start:
    """Take from the running node what the files do not tell, because only a shell could work it out."""
    now, started = unit_start.read_process(pid), procfs.started_at(pid) or 0.0
    has_computed_parts = start.computed or any(map(unit_start.is_computed, start.command))
    if start.command and not (start.scripts or has_computed_parts):
        return start
    if not any(procfs.is_later(path, started) for path in sources):
        return now
    if not start.command:  # the script that starts it has told nothing, so its variables are unknown too
        return replace(now, environment={**now.environment, **start.environment})
    known = {name: now.environment[name] for name in start.computed if name in now.environment}
    return replace(start, environment={**start.environment, **known}, computed=start.computed - set(known))


def apply_options(unit: Unit, params: t.Mapping[str, t.Any]) -> Unit:
    """Put the options of the task in the place of what was read."""
    command = [unit.program, *(params["arguments"] or unit.start.command[1:])]
    given = {str(name): str(value) for name, value in params["environment"].items()}
    environment, computed = {**unit.start.environment, **given}, unit.start.computed - set(given)
    return replace(unit, start=replace(unit.start, command=command, environment=environment, computed=computed))


def guess_version(program: str) -> str:
    """Return the newest version that has a program of this name, to read the options of an unknown version."""
    name = os.path.basename(program)
    return [version for version in server_traits.SAMPLES if server_traits.traits(version).executable == name][-1]


def find_config(start: unit_start.Start, version: str) -> str:
    """Return the configuration file of a start; empty if the node reads none."""
    chosen = layers.find_config_file(option_set("database", version), start.command[1:], start.environment)
    if chosen:
        return os.path.join(start.directory, chosen)
    defaults = process_tree.DEFAULT_FILES.get(os.path.basename(start.command[0]), ())
    return next(filter(os.path.isfile, defaults), "")


def list_unknown_options(config: str, version: str) -> list[str]:
    """List the keys of a configuration file that this collection does not know as options of the version."""
    options = option_set("database", version)
    items = document.read(_read_text(config) or "", where=config, keyed=options.keyed).items
    return [item.key for item in items if not options.find(item.key)]


def read_options(
    start: unit_start.Start, config: str, version: str, *, accepted: t.Sequence[str] = (), checked: bool = True
) -> Effective:
    """Return the options of a start. Raise ConfigError if they cannot be read or, if ``checked``, are not valid.

    ``accepted``: names that count as options, although this collection does not know them.
    """
    return layers.effective(
        option_set("database", version).extended(accepted),
        file=_read_text(config),
        file_name=config,
        environment=start.environment,
        arguments=start.command[1:],
        checked=checked,
        home=os.path.dirname(os.path.realpath(start.command[0])),
    )


def _read_text(config: str) -> str | None:
    if not config:
        return None
    text = file_text.read_if_exists(Path(config))
    if text is None:
        raise ConfigError("the configuration file is missing", where=config, hint="Nothing was changed")
    return text


def examine(unit: Unit, version: str | None = None, config: str | None = None) -> tuple[str, discovery.Found]:
    """Return the version of the next start, which is empty if nothing tells it, and the node's cluster."""
    version = version or packaged.ask_version(unit.program, unit.user, unit.start.environment)
    found = discover(unit, version or guess_version(unit.program), config or "")
    if not version and found.answers:
        version = found.answers.version
        found = discover(unit, version, config or "")
    return version, found


def discover(unit: Unit, version: str, config: str = "") -> discovery.Found:
    """Find the node's cluster. Its files are read as far as possible: a mistake in them must not prevent a stop."""
    starts = [(unit.start, config)]
    if unit.pid:
        now, started = unit_start.read_process(unit.pid), procfs.started_at(unit.pid)
        starts.append((now, ""))
        path = process_tree.find_config_file(unit.pid)
        backup = process_tree.find_backup_before(Path(path), started) if path and started else None
        if backup:
            starts.append((now, str(backup)))
    configured = []
    for start, file in starts:
        with contextlib.suppress(EventStoreError, OSError, IndexError):  # IndexError: the process has ended
            configured.append(read_options(start, file or find_config(start, version), version, checked=False))
    return discovery.discover([unit.pid, *procfs.list_descendants([unit.pid])] if unit.pid else [], configured)


def find_only_node() -> Unit:
    """Return the one database node of this host, which need not run or have a unit; raise ServiceError otherwise."""
    hint = "Set the option endpoints or cluster"
    pids = list(packaged.nodes())
    if not all(map(procfs.is_visible, pids)):
        hint = f"Run the task as root, with become: true. Or else: {hint.lower()}"
        raise ServiceError("the database node of this host cannot be inspected", hint=hint, codes=["not-root"])
    pids = list(dict.fromkeys(pid for pid, _address in procfs.listening(pids))) or pids
    found = [Unit("", pid, unit_start.read_process(pid), user=str(os.stat(f"/proc/{pid}").st_uid)) for pid in pids]
    if not found and systemd.BOOTED.is_dir():
        names = [service.unit.removesuffix(unit_name.SUFFIX) for service in packaged.list_services()]
        for name in systemd.list_installed_services() or names:
            with contextlib.suppress(ServiceError):
                found.append(find(name))
    if len(found) != 1:
        raise ServiceError(f"expected one database node on this host, found {len(found) or 'none'}", hint=hint)
    return found[0]
