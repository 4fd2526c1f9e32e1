# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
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

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import file_text, layers
from ansible_collections.eventstore.cluster.plugins.module_utils.host import accounts
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd, unit_files
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data, process_tree, readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.processes import ServiceProcesses
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import foreign_unit, unit_start

# Without their values a server does not find or cannot read its data. See also Option.change.
_VITAL = ("Index", "MemDb", "Transform", "DbLogFormat", "ChunkSize", "NodeExecutable", "WatchdogConfig")
_WITHOUT_ICU = "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"
_SOURCES_OUTSIDE_UNIT = (*layers.FILES, layers.DEFAULT)


@dataclass(frozen=True)
class Launch:
    """How a unit starts its server. ``nodes``: the database nodes that this makes, with absolute directories."""

    user: str | None
    group: str | None
    flags: t.Sequence[str]
    environment: t.Mapping[str, str]
    effective: layers.Effective | None
    nodes: t.Sequence[data.Place]


def check(running: ServiceProcesses, *, start_empty: bool) -> list[str]:
    """Return warnings about what the unit would lose; raise ServiceError if a node would lose its data or not start."""
    definition, unit = running.definition, f"{running.definition.name}.service"
    fragment = systemd.show(unit, "FragmentPath")["FragmentPath"]
    if not fragment or not running.provider.unit:
        return []
    own = Path(running.provider.unit)
    is_drop_in = own.name == systemd.DROP_IN
    drop_ins = sorted({*foreign_unit.list_drop_ins(unit), own} - {Path(fragment)}, key=lambda path: path.name)
    texts = {path: foreign_unit.read_text(path) for path in (Path(fragment), *drop_ins)}
    installed = systemd.read_installed_command(definition.name)
    old = _read_launch(running.previous or running, texts, installed, {}, Path)
    planned = {**texts, own: unit_files.unit(definition, None, is_drop_in=is_drop_in)}
    new = _read_launch(running, planned, definition.argv, definition.environment, running.current)

    lost = _list_lost(old, new)
    harms = _find_harms(old, new) if lost and running.effective else []
    # Beside a unit of ours, a note guards the data against a changed file.
    if running.effective and not start_empty and (lost or not installed):
        harms += _find_other_database(running, old, new)
    change = f"the task would drop {', '.join(lost)} from {unit}" if lost else f"the task would redefine {unit}"
    if harms:
        hint = "Nothing was changed. To use a node's unit as it is, give only name and state"
        hint += ". To define it, also give user, group, environment and arguments" if lost else ""
        raise ServiceError(f"{change}, and then {'; '.join(harms)}", where=definition.name, hint=hint)
    return [f"The task drops {', '.join(lost)} from {unit}, because it defines the unit anew"] if lost else []


def _read_launch(
    running: ServiceProcesses,
    texts: t.Mapping[Path, str],
    command: t.Sequence[str],
    variables: t.Mapping[str, str],
    current: t.Callable[[Path], Path],
) -> Launch:
    """Read the start from the files of a unit.

    ``command``: that of a program which is not known as a node's. ``current``: as for ServiceProcesses.
    """
    definition = running.definition
    lines = foreign_unit.parse_lines(texts.values())
    start = unit_start.read(lines, f"{definition.name}.service")
    command = start.command or command
    arguments, environment = process_tree.skip_program(command), {**start.environment, **variables}
    config = os.path.join(start.directory, _find_config(command, environment) or running.config)
    effective = _read_options(running, command, str(current(Path(config))), environment)
    server = ServiceProcesses(
        replace(definition, environment=environment if definition.kind == "manager" else {}),
        running.provider,
        options=running.options,
        config=config,
        effective=effective,
        current=current,
    )
    nodes = [replace(node, db=os.path.join(start.directory, node.db)) for node in server.list_planned_nodes()]
    flags = [word.partition("=")[0] for word in arguments if word.startswith("-")]
    user, group = (["", *lines.get(name, ())][-1] or None for name in ("User", "Group"))
    return Launch(user, group, flags, environment, effective, nodes)


def _read_options(
    running: ServiceProcesses, command: t.Sequence[str], config: str, environment: t.Mapping[str, str]
) -> layers.Effective | None:
    """Return the options as the task's version reads them, because defaults differ; else as any version does."""
    arguments = process_tree.skip_program(command)
    options = running.effective.options if running.effective else running.options
    with contextlib.suppress(OSError, EventStoreError):
        text = file_text.read(config)
        return layers.effective(options, file=text, file_name=config, environment=environment, arguments=arguments)
    program = command[0] if command else ""
    return process_tree.read_effective(arguments, config, environment, running.definition.kind, program=program)


def _find_config(command: t.Sequence[str], environment: t.Mapping[str, str]) -> str | None:
    """Return the file that a server reads: by its arguments, by its variables, or as the vendor's packages do."""
    return process_tree.parse_config_argument(command) or process_tree.choose_default_file(command, environment)


def _list_lost(old: Launch, new: Launch) -> list[str]:
    """Name what only the old start has. Values are left out, because they can be secret."""
    lost = []
    if old.user not in (None, "root") and not new.user:
        lost.append(f"the user {old.user}")
    if old.group and not new.group and _find_ids(old)[1] != _find_ids(new)[1]:
        lost.append(f"the group {old.group}")
    lost += [f"the variable {name}" for name in old.environment if name not in new.environment]
    return lost + [f"the argument {flag}" for flag in old.flags if flag not in new.flags]


def _find_harms(old: Launch, new: Launch) -> list[str]:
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
    changed = dict.fromkeys(name for was, now in pairs for name in _list_vital_changes(was, now))
    if changed:
        harms.append(f"the value of {', '.join(changed)} would change")
    fault = readiness.check_certificate(new.effective)
    if fault and not readiness.check_certificate(old.effective):
        harms.append(fault)
    denied = _list_denied(new) if new.user in (None, old.user) else []  # a play may still give another one its files
    if denied and not _list_denied(old):
        harms.append(f"{new.user or 'root without capabilities'} could not use {', '.join(denied)}")
    needs_icu = _WITHOUT_ICU in old.environment and _WITHOUT_ICU not in new.environment
    if needs_icu and not ctypes.util.find_library("icuuc"):
        harms.append("the node would need the ICU library, which this host does not have")
    return harms


def _list_vital_changes(old: layers.Effective, new: layers.Effective) -> t.Iterator[str]:
    """Yield the vital options that the unit has set, and that would get another value from the file or by default."""
    for name, setting in old.items():
        is_vital = name in _VITAL or setting.option.change == "cluster"
        if not is_vital or setting.source in _SOURCES_OUTSIDE_UNIT:
            continue
        if name not in new or (new[name].source in _SOURCES_OUTSIDE_UNIT and new[name].value != setting.value):
            yield name


def _list_denied(launch: Launch) -> list[str]:
    """List the files and directories that the nodes need, and whose modes deny them to the account."""
    needed: dict[str, int] = {}
    for node in launch.nodes:
        needed[node.config] = os.R_OK
        identity = readiness.get_tls_identity(node.effective) if node.effective else None
        needed.update(dict.fromkeys(identity[:2] if identity else (), os.R_OK))
        log = str(node.effective.value("Log") or "") if node.effective else ""
        needed.update(dict.fromkeys([log] if node.in_memory else [node.db, node.index, log], os.R_OK | os.W_OK))
    uid, gid = _find_ids(launch)
    groups = os.getgrouplist(accounts.get_user_name(uid), gid)
    return [path for path in needed if os.path.isabs(path) and not _is_permitted(Path(path), needed[path], uid, groups)]


def _find_ids(launch: Launch) -> tuple[int, int]:
    """Return the uid and gid of the process; those of root for an account that does not exist yet."""
    uid, gid = accounts.resolve_ids(launch.user, launch.group, check_mode=True)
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


def _find_other_database(running: ServiceProcesses, old: Launch, new: Launch) -> list[str]:
    """Report the databases that the nodes have open, or would open in the old way, and not in the new way."""
    pid = running.provider.pid()
    in_use = data.used_by(pid) if pid and running.definition.kind == "database" else None
    directories = [in_use] if in_use else [node.db for node in old.nodes if not node.in_memory]
    harms = []
    for directory in directories:
        if new.nodes and all(data.find_losses(node, None, [directory]) for node in new.nodes):
            opened = "memory" if new.nodes[0].in_memory else new.nodes[0].db
            harms.append(f"the node would use the database in {opened} instead of its own in {directory}")
    return harms
