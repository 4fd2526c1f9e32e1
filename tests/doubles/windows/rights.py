# SPDX-License-Identifier: GPL-3.0-or-later
"""The permissions of files: those of the nearest folder in acl.json, which icacls changes."""

from __future__ import annotations

import re

from tests.doubles.windows.accounts import SID
from tests.doubles.windows.machine import Machine, NotUnderstood

# Of a folder below a drive that only administrators may change.
INHERITED = f"O:BAG:{SID['deployer'][:-5]}-513D:(A;ID;FA;;;BA)(A;ID;FA;;;SY)(A;ID;0x1200a9;;;BU)"
MASKS = {"F": "FA", "M": "0x1301bf", "RX": "0x1200a9"}
ALIASES = {"S-1-5-32-544": "BA", "S-1-5-18": "SY", "S-1-5-19": "LS"}


def of(machine: Machine, path: str) -> str:
    found = machine.path(path)
    said = {machine.path(each): sddl for each, sddl in machine.read("acl").items()}
    return str(next((said[each] for each in (found, *found.parents) if each in said), INHERITED))


def local_service_writes(machine: Machine, path: str) -> bool:
    return f"{MASKS['M']};;;LS)" in of(machine, path)


def icacls(machine: Machine, arguments: list[str]) -> int:
    """``PATH /grant RIGHT`` adds; ``PATH /inheritance:r /grant:r RIGHT…`` leaves only these. The exit code."""
    path, *words = arguments
    replaces = words[:2] == ["/inheritance:r", "/grant:r"]
    found = [re.fullmatch(r"\*([S0-9-]+):\(OI\)\(CI\)(F|M|RX)", word) for word in words[2 if replaces else 1 :]]
    if not (replaces or words[0] == "/grant") or not all(found):
        raise NotUnderstood(f"icacls {' '.join(arguments)}")
    if not machine.path(path).exists():
        return 2
    entries = "".join(f"(A;OICI;{MASKS[right[2]]};;;{ALIASES.get(right[1], right[1])})" for right in found if right)
    machine.write("acl", {**machine.read("acl"), path: ("O:BAD:PAI" if replaces else of(machine, path)) + entries})
    return 0
