# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Lets a task work with a service as it is installed, although the inventory may name another version or account.

The option ``redefine`` lists the parts of the service that the task may change. For all others, the installed values
take the place of the task's arguments.
"""

from __future__ import annotations

import typing as t
from pathlib import PurePosixPath

from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import parse_release

ALL, VERSION, ENVIRONMENT, DIRECTORIES = "all", "version", "environment", "directories"
PARTS = (ALL, VERSION, ENVIRONMENT, DIRECTORIES)
NODE_EXECUTABLE = "--node-executable"

Params = t.Mapping[str, t.Any]


class Installed(t.NamedTuple):
    """A unit of this collection, in the terms of the options of es_service."""

    command: t.Sequence[str]
    user: str | None
    group: str | None
    environment: t.Mapping[str, str]
    writable: t.Sequence[str]
    has_environment_file: bool


def parse_command_version(command: t.Sequence[str]) -> str:
    """Return the version whose directory holds the database node's program; "" if it is in none."""
    program = dict(zip(command, command[1:])).get(NODE_EXECUTABLE) or (command[0] if command else "")
    return next(filter(parse_release, reversed(PurePosixPath(program).parts[:-1])), "")


def keeps_anything(params: Params) -> bool:
    """Tell whether a task leaves any part of an installed service as it is."""
    parts = params.get("redefine")
    if parts is None or ALL in parts:
        return False
    return not (params["upgrade"] or params["replaces"] or params["state"] == "absent")


def keeps_command(parts: t.Collection[str], *, is_other_version: bool) -> bool:
    """Tell whether a service without a unit keeps its command line and its account.

    Only a start can change these, so a deployment leaves them pending, like the environment.
    """
    if is_other_version:
        return VERSION not in parts
    return ENVIRONMENT not in parts


def follow_unit(params: Params, unit: Installed) -> dict[str, t.Any]:
    """Return the arguments with the values of the unit. ``keeps_unit`` is added: whether there is nothing to write."""
    parts = params["redefine"]
    followed = {**params, "user": unit.user, "group": unit.group, "keeps_unit": False}
    if VERSION in parts and is_other_version(params, unit.command):
        return followed  # another version may need other variables and directories
    followed.update(follow_command(params, unit.command))
    # The library path of an old node follows from its program, unless the task sets it.
    library_path = {"LD_LIBRARY_PATH": str(PurePosixPath(followed["executable"]).parent)}
    environment = {str(name): str(value) for name, value in params["environment"].items()}
    is_interrupted = unit.has_environment_file != bool(unit.environment)  # between the variables and the unit
    differs = is_interrupted or unit.environment not in (environment, library_path | environment)
    has_new_variables = ENVIRONMENT in parts and differs
    has_new_directories = DIRECTORIES in parts and set(params["writable"]) != set(unit.writable)
    if not has_new_variables:
        followed["environment"] = dict(unit.environment)
    if not has_new_directories:
        followed["writable"] = list(unit.writable)
    followed["keeps_unit"] = not (has_new_variables or has_new_directories)
    return followed


def follow_command(params: Params, command: t.Sequence[str]) -> dict[str, t.Any]:
    """Return the arguments of the task that give this command line; none if es_service has not made it."""
    if "--config" not in command[1:-1]:
        return {}
    at = command.index("--config", 1)
    version = parse_command_version(command) if is_other_version(params, command) else params["version"]
    return {
        "executable": command[at - 1],
        "config": command[at + 1],
        "arguments": list(command[at + 2 :]),
        "version": version,
    }


def is_other_version(params: Params, command: t.Sequence[str]) -> bool:
    """Tell whether a command line is known to start another version than the task names."""
    planned = parse_command_version([params["executable"] or "", *params["arguments"]])
    return parse_command_version(command) not in ("", planned, params["version"])
