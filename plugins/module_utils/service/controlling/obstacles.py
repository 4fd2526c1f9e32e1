# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Finds why the program of a service on Linux would not come up: its file, ports, certificates or another process."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    Playbook,
    Problem,
    Remedy,
    ServiceError,
    Shell,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.host import accounts, procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import process_tree, readiness

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.processes import ServiceProcesses
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place


def find(running: ServiceProcesses, *, stops: bool, check_mode: bool, has_files: bool) -> list[str]:
    """Report all obstacles. ``stops``: what runs is stopped first. ``has_files``: no earlier task is left undone."""
    definition = running.definition
    if running.effective:
        readiness.make_contact(running.effective)  # which refuses a port of 0
    problems = running.provider.obstacles(check_mode=check_mode)
    problems += _check_program(definition, check_mode=check_mode)
    # What is not stopped before is in the way, but for nodes that outlived a manager: the next one adopts them.
    is_manager = definition.kind == "manager"
    own = {pid for pid in running.pids() if stops or (is_manager and not process_tree.is_manager(pid))}
    nodes = running.list_planned_nodes()
    problems += _check_ports(running, nodes, own)
    problems += _check_other_processes(running, own)
    for node in nodes:
        problems += readiness.find_other_writers(node.db, config=node.config, own=own)
        if (
            stops
            and has_files
            and definition.user
            and accounts.is_denied(node.config, definition.user, definition.group)
        ):
            problems.append(
                f"the account {definition.user} cannot read {node.config}; give the file that account's group"
            )
        if node.effective and has_files:
            problems += filter(None, [readiness.check_certificate(node.effective)])
    return [*problems, *_check_other_options(running)]


def _check_program(definition: Definition, *, check_mode: bool) -> list[str]:
    """Report an executable that cannot be run."""
    program = Path(definition.program)
    if not program.is_absolute():
        return [f"the executable {program} is not an absolute path"]
    if not program.is_file():  # in check mode, an earlier task may bring it
        return [] if check_mode else [f"the executable {program} does not exist"]
    if definition.program == definition.argv[0] and not os.access(program, os.X_OK):
        return [f"the executable {program} is not executable ({Shell('', f'chmod 0755 {program}')})"]
    return []


def _check_ports(running: ServiceProcesses, nodes: t.Sequence[Place], own: t.Container[int]) -> list[str]:
    """Report the ports on which the manager or a node could not listen. The ``own`` processes free theirs."""
    name = running.definition.name
    problems = []
    if running.definition.kind == "manager" and running.effective:
        problems += readiness.find_port_obstacles(running.effective, name=name, config=running.config, own=own)
    for node in nodes:
        if node.effective:
            problems += readiness.find_port_obstacles(node.effective, name=name, config=node.config, own=own)
    return problems


def _check_other_processes(running: ServiceProcesses, own: t.Container[int]) -> list[str]:
    """Report other processes with the service's files: the server refuses no second process on its database."""
    return [
        f"{procfs.describe(pid)} runs with a configuration file of {running.definition.name}; stop it, or use "
        "state: restarted"
        for pid in running.find_with_same_files()
        if pid not in own
    ]


def _check_other_options(running: ServiceProcesses) -> list[str]:
    """Report options that a node from 20.6 on would read from other files than its own."""
    if not running.definition.is_dotnet or running.definition.is_foreign:
        return []
    from ansible_collections.eventstore.cluster.plugins.module_utils.config import keyed

    problems = keyed.check_json_options(running.options, os.path.dirname(running.definition.program))
    return [f"{problem.where}: {problem.text}. {problem.hint}" for problem in problems]


def refuse_unwritable(running: ServiceProcesses) -> None:
    """Raise ServiceError if the unit would make a directory of a node read-only."""
    problem = find_unwritable(running)
    if problem:
        raise ServiceError.of(problem)


def find_unwritable(running: ServiceProcesses) -> Problem | None:
    """Report the first directory of a node that the unit makes read-only."""
    writable = running.definition.writable
    for place in running.places() if writable else ():
        log = (
            str(place.effective.value("Log") or "")
            if place.effective and place.effective["Log"].source != layers.DEFAULT
            else ""
        )
        needed = {"Log": log} if place.in_memory else {"Db": place.db, "Index": place.index, "Log": log}
        for option, path in needed.items():
            if os.path.isabs(path) and not any(locations.is_inside(path, directory) for directory in writable):
                return Problem(
                    "not-writable-in-unit",
                    f"{option} of {place.config} is {path}, but the unit would let the node write only to "
                    f"{', '.join(writable)}. It would fail at its next start",
                    "Nothing was changed. Set the directory in the inventory back, or add it to writable",
                    running.definition.name,
                    [Remedy("To change the directory", Playbook("site" if option == "Log" else "move_data"))],
                )
    return None
