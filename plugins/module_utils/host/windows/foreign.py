# SPDX-License-Identifier: GPL-3.0-or-later
"""Services of Windows that run a node, and that this collection did not create: a wrapper, or the node itself.

Finds the service of a node's process, and reads what the service gives to the node.
"""

from __future__ import annotations

import json
import ntpath
import re
import typing as t

from ...common import server_traits
from ...common.errors import ServiceError
from ...common.untrusted_input import parse_json
from . import command, network, nssm

# The variables of the machine, which every service gets.
MACHINE_VARIABLES = "SYSTEM\\CurrentControlSet\\Control\\Session Manager\\Environment"
_SHELLS = ("cmd.exe", "powershell.exe", "pwsh.exe")
# Services that start programs for others, such as scheduled tasks and logins. They must never be stopped for a node.
_LAUNCHERS = ("svchost.exe", "sshd.exe")
# The values of NSSM that a service of this collection has too, or whose effect is carried over.
_CARRIED_OVER = re.compile("Application|App(Parameters|Directory|Environment.*|StopMethod.*|RestartDelay|Throttle)")


class Service(t.NamedTuple):
    """A service. ``pid``: 0 if it does not run. ``start_mode``: Auto, Manual or Disabled."""

    pid: int
    start_mode: str
    name: str
    line: str


class Replaced(t.NamedTuple):
    """What a rollback needs to know of the service that has run a node before its take-over."""

    service: str
    start_mode: str
    program: str
    data: str
    index_directory: str


def read_services(rows: t.Iterable[t.Sequence[str]]) -> list[Service]:
    """Parse the answer of ``script.list_services``."""
    return [Service(int(pid) if pid.isdecimal() else 0, mode, name, line) for pid, mode, name, line in rows]


def find_owner(
    process: network.Process, processes: t.Sequence[network.Process], services: t.Sequence[Service]
) -> Service | None:
    """Return the service that is the process, or is its parent. Only NSSM may have a script between the two.

    Any further ancestor may be an agent from which someone has started the node once.
    """
    by_pid = {service.pid: service for service in services if service.pid}
    parent = next((other for other in processes if other.pid == process.parent), None)
    if process.pid in by_pid or not parent or parent.is_program(*_LAUNCHERS):
        return by_pid.get(process.pid)
    above = by_pid.get(parent.parent) if parent.is_program(*_SHELLS) else None
    return by_pid.get(parent.pid) or (above if above and nssm.is_nssm(above.line) else None)


def is_deployed(service: Service, process: network.Process) -> bool:
    """Tell whether a service runs its node as playbook site has it: by its name, and with only a file for options."""
    config = command.parse_config(process.command)
    is_named = service.name.lower().endswith(f"-{ntpath.splitext(ntpath.basename(config))[0].lower()}")
    has_only_file = len(command.split_words(process.command)) == 2 and config.lower().endswith(".yaml")
    is_plain = service.pid == process.pid or nssm.is_from_collection(service.line)
    return is_plain and is_named and has_only_file and bool(command.parse_program_version(process.command))


def read_variables(service: t.Mapping[str, str], parameters: t.Mapping[str, str]) -> dict[str, str]:
    """Return the environment variables that the values of a service, and those of NSSM, give to its program."""
    texts = (service.get("Environment"), parameters.get("AppEnvironment"), parameters.get("AppEnvironmentExtra"))
    lines = "\n".join(filter(None, texts)).splitlines()
    return capitalize_options(line.partition("=")[::2] for line in lines if "=" in line)


def capitalize_options(variables: t.Iterable[tuple[str, str]]) -> dict[str, str]:
    """Return the variables with those of server options in capitals, because Windows ignores the case of a name.

    The settings of plugins, which have ``__`` in their names, keep their spelling. They are read in any case.
    """
    prefixes = server_traits.traits(server_traits.SAMPLES[-1]).prefixes
    found = {}
    for name, text in variables:
        is_option = name.upper().startswith(prefixes) and "__" not in name
        found[name.upper() if is_option else name] = text
    return found


def list_left_behind(service: t.Mapping[str, str], parameters: t.Mapping[str, str]) -> list[str]:
    """Return the settings of a service, and of NSSM, that a service of this collection does not have."""
    needs = ", ".join(service.get("DependOnService", "").splitlines())
    own = [f"{name}={value}" for name, value in parameters.items() if value and not _CARRIED_OVER.fullmatch(name)]
    return [*([f"DependOnService={needs}"] if needs else []), *own]


def locate_record(config: str) -> str:
    """Return the path of the record of a take-over, next to the node's configuration."""
    return f"{config}.replaced"


def format_record(record: Replaced) -> bytes:
    return json.dumps(record._asdict(), indent=2).encode()


def parse_record(content: bytes, *, where: str) -> Replaced:
    """Parse the record of a take-over; raise ServiceError if it is damaged."""
    try:
        found = parse_json(content)
        return Replaced(*(str(found[name]) for name in Replaced._fields))
    except (ValueError, KeyError, TypeError) as error:
        hint = "Remove the file. The node can then be returned to its former service only by hand"
        raise ServiceError(f"is corrupt: {error}", where=where, hint=hint) from None
