# SPDX-License-Identifier: GPL-3.0-or-later
"""Other runs of playbooks on this controller."""

from __future__ import annotations

import os
import re
import socket

from ...module_utils.host import accounts, procfs, programs
from .remote import notes

_OWNER = re.compile(r"[^@]*@(?P<controller>[^:]+):(?P<pid>\d+)(?::.*)?")
_PLAYBOOK = re.compile(r"ansible(?:-|[./]cli[./])playbook|m ?ansible (?:.* )?playbook ")  # also with python -m


def is_other_run_here(owner: str) -> bool:
    """Tell whether the owner of a hold is another playbook that still runs. Of other controllers that is not known."""
    found = _OWNER.fullmatch(owner)
    if not found or found["controller"] != socket.gethostname() or int(found["pid"]) == os.getppid():
        return False
    return bool(_PLAYBOOK.search(_read_command(int(found["pid"]))))


def _read_command(pid: int) -> str:
    """Return the command line of a process, also on macOS, which has no /proc; empty if it does not run."""
    if procfs.PROC.is_dir():
        return " ".join(procfs.command_line(pid))
    return programs.said("ps", "-ww", "-o", "args=", "-p", str(pid))


def identify_play() -> str:
    """Return user@controller:pid of this play. The parent of this worker is ansible-playbook."""
    return f"{accounts.get_user_name(os.geteuid())}@{socket.gethostname()}:{os.getppid()}"


def note_hold(host: str, service: str, owner: str) -> None:
    """Note for the later tasks of this run that it holds a service; with an empty owner, that it has released it."""
    owners = {**(notes.load(f"holds {host}") or {}), service: owner}
    notes.store(f"holds {host}", {name: held_by for name, held_by in owners.items() if held_by})


def find_hold_owner(host: str, service: str = "") -> str:
    """Return the owner as which this run holds a service of a host, by default any; empty if it holds none."""
    owners = notes.load(f"holds {host}") or {}
    return str(owners.get(service, "") if service else next(iter(owners.values()), ""))
