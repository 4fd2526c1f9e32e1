# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a task work with a service as it is installed, although the inventory may name another version or account.

``TaskContext.redefine`` lists the parts of the service that the task may change. For all others, the installed
values take the place of the task's arguments.
"""

from __future__ import annotations

import os
import typing as t
from dataclasses import replace

from ...common import server_traits
from ..states import Part, State
from .installed_command import LIBRARY_PATH, Installed, parse_command_version

if t.TYPE_CHECKING:
    from ..request import ServiceOptions

ALL, VERSION, ENVIRONMENT, DIRECTORIES = Part.ALL, Part.VERSION, Part.ENVIRONMENT, Part.DIRECTORIES
_JAVASCRIPT_LIBRARY = "libjs1.so"


def add_library_path(environment: t.Mapping[str, str], executable: str) -> dict[str, str]:
    """Return the variables of a node up to 5.x, which needs its own directory on the library path.

    A path that the task sets stays as it is, unless the node's library for projections would not be found with it.
    """
    home = os.path.dirname(executable)
    variables = {LIBRARY_PATH: home, **environment}

    def has_library(folder: str) -> bool:
        return os.path.isfile(os.path.join(folder, _JAVASCRIPT_LIBRARY))

    folders = str(variables[LIBRARY_PATH]).split(":")
    if has_library(home) and not any(map(has_library, folders)):
        variables[LIBRARY_PATH] = ":".join([*filter(None, folders), home])
    return variables


def keeps_anything(request: ServiceOptions) -> bool:
    """Tell whether a task leaves any part of an installed service as it is."""
    if request.context.redefine is None or ALL in request.context.redefine:
        return False
    return not (request.upgrade or request.replaces or request.state == State.ABSENT)


def keeps_command(parts: t.Collection[Part], *, is_other_version: bool) -> bool:
    """Tell whether a service without a unit keeps its command line and its account.

    Only a start can change these, so a deployment leaves them pending, like the environment.
    """
    if is_other_version:
        return VERSION not in parts
    return ENVIRONMENT not in parts


def follow_unit(request: ServiceOptions, unit: Installed) -> tuple[ServiceOptions, bool]:
    """Return the request with the values of the unit, and whether it changes any part of the unit."""
    parts = request.context.redefine or ()
    followed = replace(request, user=unit.user, group=unit.group)
    if VERSION in parts and is_other_version(request, unit.command):
        return followed, True  # another version may need other variables and directories
    followed = follow_command(followed, unit.command)
    with_library_path = add_library_path(request.environment, followed.executable)
    is_interrupted = unit.has_environment_file != bool(unit.environment)  # between the variables and the unit
    differs = is_interrupted or unit.environment not in (request.environment, with_library_path)
    has_new_variables = ENVIRONMENT in parts and differs
    has_new_directories = DIRECTORIES in parts and set(request.writable) != set(unit.writable)
    if not has_new_variables:
        followed = replace(followed, environment=unit.environment)
    if not has_new_directories:
        followed = replace(followed, writable=unit.writable)
    return followed, has_new_variables or has_new_directories


def follow_prefixes(request: ServiceOptions, command: t.Sequence[str], installed: t.Container[str]) -> ServiceOptions:
    """Return the request whose generated variables have the prefix under which the service has them already.

    Another name would need a restart, so they are renamed only with a change of the version.
    """
    may_change_version = not keeps_anything(request) or VERSION in (request.context.redefine or ())
    if may_change_version and is_other_version(request, command):
        return request
    environment = dict(request.environment)
    for name in request.context.generated_variables:
        for prefix in server_traits.traits(server_traits.RELEASES[-1]).prefixes:
            former = prefix + name.partition("_")[2]
            if former in installed and name in environment and name not in installed:
                environment[former] = environment.pop(name)
    return replace(request, environment=environment)


def follow_command(request: ServiceOptions, command: t.Sequence[str]) -> ServiceOptions:
    """Return the request that gives this command line; the same one if es_service has not made that line."""
    if "--config" not in command[1:-1]:
        return request
    at = command.index("--config", 1)
    version = parse_command_version(command) if is_other_version(request, command) else request.version
    return replace(
        request, executable=command[at - 1], config=command[at + 1], arguments=command[at + 2 :], version=version
    )


def is_other_version(request: ServiceOptions, command: t.Sequence[str]) -> bool:
    """Tell whether a command line is known to start another version than the task names."""
    planned = parse_command_version([request.executable, *request.arguments])
    return parse_command_version(command) not in ("", planned, request.version)
