# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds what an installed unit would lose to a task that defines it anew, and refuses a loss that harms a node.

An omitted option of es_service means its default, not the installed value. The unit may be ours, or a foreign one,
whose command and variables our drop-in replaces. The drop-ins of the operator count as systemd counts them.
"""

from __future__ import annotations

import contextlib
import ctypes.util
import os
import typing as t
from dataclasses import dataclass, replace
from pathlib import Path

from ...common.errors import EventStoreError, ServiceError
from ...config import keyed, layers
from ...config.effective import DEFAULT, Effective
from ...host import accounts
from ..providers import systemd
from ..request import ServiceOptions
from ..running import data, readiness
from ..running.processes import ServiceProcesses
from ..running.server_start import Start
from ..starting.place import Place
from ..states import Kind
from ..units import unit_start

# Without their values a server does not find or cannot read its data. See also Option.change.
_VITAL = ("Index", "MemDb", "Transform", "DbLogFormat", "ChunkSize", "NodeExecutable", "WatchdogConfig")
_WITHOUT_ICU = "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"
_SOURCES_OUTSIDE_UNIT = (*layers.FILES, keyed.JSON, DEFAULT)


@dataclass(frozen=True)
class _Server:
    """What comes of a start. ``nodes``: the database nodes that it makes, with absolute directories."""

    start: Start
    effective: Effective | None
    nodes: t.Sequence[Place]


def check(running: ServiceProcesses, request: ServiceOptions) -> list[str]:
    """Return warnings about what the unit would lose; raise ServiceError if a node would lose its data or not start."""
    definition, unit = running.definition, f"{running.definition.name}.service"
    if not systemd.show(unit, "FragmentPath")["FragmentPath"]:
        return []
    installed = systemd.read_installed(definition.name)
    start = unit_start.read_unit(unit, own_command=installed.command if installed else ())
    old, new = _read_installed(running.previous or running, start), _describe(running)

    lost = _list_lost(old.start, new.start)
    if installed and installed.writable and not definition.writable:
        lost.append("the list of writable directories")
    harms = _find_harms(old, new, request) if lost and running.effective else []
    # Beside a unit of ours, a note guards the data against a changed file.
    if running.effective and not request.start_empty and (lost or not installed):
        harms += _find_other_database(running, old, new)
    change = f"the task would drop {', '.join(lost)} from {unit}" if lost else f"the task would redefine {unit}"
    if harms:
        hint = "Nothing was changed. To use the unit as it is, give only name and state"
        hint += ". To define it, also give user, group, environment and arguments" if lost else ""
        raise ServiceError(f"{change}, and then {'; '.join(harms)}", where=definition.name, hint=hint)
    return [f"The task drops {', '.join(lost)} from {unit}, because it defines the unit anew"] if lost else []


def _read_installed(running: ServiceProcesses, start: Start) -> _Server:
    """Read the options as the task's version does, because defaults differ; else as any version does."""
    config = start.find_config() or running.config
    try:
        options = running.effective.options if running.effective else running.options
        effective: Effective | None = start.read_options(options, config)
    except (OSError, EventStoreError):
        effective = start.guess_options(config, running.definition.kind)
    return _describe(
        ServiceProcesses(
            running.definition,
            running.provider,
            options=running.options,
            config=config,
            effective=effective,
            start=start,
        )
    )


def _describe(service: ServiceProcesses) -> _Server:
    nodes = [replace(node, db=os.path.join(service.start.directory, node.db)) for node in service.list_planned_nodes()]
    return _Server(service.start, service.effective, nodes)


def _list_flags(start: Start) -> list[str]:
    return [word.partition("=")[0] for word in start.arguments if word.startswith("-")]


def _list_lost(old: Start, new: Start) -> list[str]:
    """Name what only the old start has. Values are left out, because they can be secret."""
    lost = []
    if old.user not in (None, "root") and not new.user:
        lost.append(f"the user {old.user}")
    if old.group and not new.group and _find_ids(old)[1] != _find_ids(new)[1]:
        lost.append(f"the group {old.group}")
    kept = {*new.environment, *new.unknown}
    lost += [
        f"the variable {name}"
        for name in (*old.environment, *sorted(old.unknown - old.environment.keys()))
        if name not in kept
    ]
    return lost + [f"the argument {flag}" for flag in _list_flags(old) if flag not in _list_flags(new)]


def _find_harms(old: _Server, new: _Server, request: ServiceOptions) -> list[str]:
    """Report why a server that starts in the old way would not start, or not join its cluster, in the new way."""
    if old.effective is None:
        return []
    if new.effective is None:
        return ["its options would not be valid"]
    harms = []
    pairs = [(old.effective, new.effective)]
    pairs += [
        (was.effective, now.effective) for was, now in zip(old.nodes, new.nodes) if was.effective and now.effective
    ]
    changed = dict.fromkeys(name for was, now in pairs for name in _list_vital_changes(was, now, request))
    if changed:
        harms.append(f"the value of {', '.join(changed)} would change")
    fault = readiness.check_certificate(new.effective)
    if fault and not readiness.check_certificate(old.effective):
        harms.append(fault)
    # A play may still give another account its files.
    denied = _list_denied(new) if new.start.user in (None, old.start.user) else []
    if denied and not _list_denied(old):
        harms.append(f"{new.start.user or 'root without capabilities'} could not use {', '.join(denied)}")
    needs_icu = _WITHOUT_ICU in old.start.environment and _WITHOUT_ICU not in new.start.environment
    if needs_icu and not ctypes.util.find_library("icuuc"):
        harms.append("the node would need the ICU library, which this host does not have")
    return harms


def _list_vital_changes(old: Effective, new: Effective, request: ServiceOptions) -> t.Iterator[str]:
    """Yield the vital options that the unit has set, and that would get another value from the file or by default.

    A task that has ``environment`` or ``arguments`` leaves an entry out on purpose.
    """
    for name, setting in old.items():
        is_vital = name in _VITAL or setting.option.change == "cluster"
        if not is_vital or setting.source in _SOURCES_OUTSIDE_UNIT:
            continue
        if setting.source == layers.COMMAND_LINE:
            is_intended = bool(request.arguments) or "arguments" in request.written
        else:
            is_intended = bool(request.environment) or "environment" in request.written
        if is_intended and name not in _VITAL:
            continue
        if name not in new or (new[name].source in _SOURCES_OUTSIDE_UNIT and new[name].value != setting.value):
            yield name


def _list_denied(server: _Server) -> list[str]:
    """List the files and directories that the nodes need, and whose modes deny them to the account."""
    needed: dict[str, int] = {}
    for node in server.nodes:
        needed[node.config] = os.R_OK
        identity = readiness.get_tls_identity(node.effective) if node.effective else None
        needed.update(dict.fromkeys(identity[:2] if identity else (), os.R_OK))
        log = str(node.effective.value("Log") or "") if node.effective else ""
        needed.update(dict.fromkeys([log] if node.in_memory else [node.db, node.index, log], os.R_OK | os.W_OK))
    uid, gid = _find_ids(server.start)
    groups = os.getgrouplist(accounts.get_user_name(uid), gid)
    return [path for path in needed if os.path.isabs(path) and not _is_permitted(Path(path), needed[path], uid, groups)]


def _find_ids(start: Start) -> tuple[int, int]:
    """Return the uid and gid of the process; those of root for an account that does not exist yet."""
    uid, gid = accounts.resolve_ids(start.user, start.group, is_dry_run=True)
    return max(uid, 0), max(gid, 0)


def _is_permitted(path: Path, access: int, uid: int, groups: t.Container[int]) -> bool:
    """Tell whether the modes permit the access. They also bind root, as our units take its capabilities away."""
    path = Path(os.path.realpath(path))
    for each in (*reversed(path.parents), path):
        with contextlib.suppress(OSError):  # what does not exist yet is not judged
            status = each.stat()
            if status.st_uid == uid:
                granted = status.st_mode >> 6
            elif status.st_gid in groups:
                granted = status.st_mode >> 3
            else:
                granted = status.st_mode
            wanted = access if each == path else os.X_OK
            if granted & wanted != wanted:
                return False
    return True


def _find_other_database(running: ServiceProcesses, old: _Server, new: _Server) -> list[str]:
    """Report the databases that the nodes have open, or would open in the old way, and not in the new way."""
    pid = running.provider.pid()
    in_use = data.used_by(pid) if pid and running.definition.kind == Kind.DATABASE else None
    directories = [in_use] if in_use else [node.db for node in old.nodes if not node.in_memory]
    harms = []
    for directory in directories:
        if new.nodes and all(data.find_losses(node, None, [directory]) for node in new.nodes):
            opened = "memory" if new.nodes[0].in_memory else new.nodes[0].db
            harms.append(f"the node would use the database in {opened} instead of its own in {directory}")
    return harms
