# SPDX-License-Identifier: GPL-3.0-or-later
"""NSSM, which runs a program as a service: its values in the registry.

From its sources (registry.cpp, service.cpp): it reads the values at each start of the program. It stops the program
with Ctrl-C, and kills it after AppStopMethodConsole. With AppRestartDelay the service is PAUSED after each exit, for up
to 256 s in a crash loop; "continue" ends the pause. Its command line is not used, because 5.1 passes quotes badly.
"""

from __future__ import annotations

import ntpath
import re
import typing as t

from . import command

SERVICES = "SYSTEM\\CurrentControlSet\\Services"
RESTART_DELAY_MS = 5000

Keys = dict[str, dict[str, t.Union[str, int]]]


def name_file(checksum: str) -> str:
    """Return the name of NSSM on a host. Each release has its own, as Windows cannot replace a program that runs."""
    return f"nssm-{checksum.partition(':')[2][:12]}.exe"


def is_nssm(line: str) -> bool:
    """Tell whether a command line runs NSSM, by the name of its program."""
    return ntpath.basename(command.parse_program(line)).lower().startswith("nssm")


def is_from_collection(line: str) -> bool:
    """Tell whether a command line runs a copy of NSSM that this collection has installed."""
    return bool(re.fullmatch(r"nssm-[0-9a-f]{12}\.exe", ntpath.basename(command.parse_program(line)).lower()))


def locate_parameters(service: str) -> str:
    return f"{SERVICES}\\{service}\\Parameters"


def read_command(parameters: t.Mapping[str, str]) -> str:
    """Return the command line that NSSM starts with these values; empty if they name no program."""
    program = parameters.get("Application", "").strip('"')
    return f'"{program}" {parameters.get("AppParameters", "")}'.rstrip() if program else ""


def plan_command(service: str, line: str) -> Keys:
    """Return the values with which NSSM starts this command line."""
    program = command.parse_program(line)
    arguments = line.partition(program)[2].removeprefix('"').strip()
    values: dict[str, str | int] = {"Application": program, "AppParameters": arguments}
    return {locate_parameters(service): {**values, "AppDirectory": ntpath.dirname(program)}}


def plan_restarts(service: str, timeout_s: float) -> Keys:
    """Return the values with which NSSM restarts a node after any exit, and gives it ``timeout_s`` to stop."""
    key = locate_parameters(service)
    return {
        key: {"AppStopMethodConsole": int(timeout_s * 1000), "AppRestartDelay": RESTART_DELAY_MS},
        f"{key}\\AppExit": {"": "Restart"},
    }
