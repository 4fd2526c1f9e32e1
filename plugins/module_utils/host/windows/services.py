# SPDX-License-Identifier: GPL-3.0-or-later
"""Services of Windows: what the service control manager says, and the commands that change it.

Only constants, numbers and names that Windows does not translate are read. ``net start`` exits with 2 for every failure
and the vendor's installer with 0 for having done nothing, so each is judged by ``sc query`` and by nothing else.
"""

from __future__ import annotations

import re
import struct
import typing as t
from dataclasses import dataclass

from ...common.errors import HostError
from .answers import Ran

STATES = {
    1: "STOPPED",
    2: "START_PENDING",
    3: "STOP_PENDING",
    4: "RUNNING",
    5: "CONTINUE_PENDING",
    6: "PAUSE_PENDING",
    7: "PAUSED",
}
NOT_INSTALLED = 1060
STOPPED, STOP_PENDING, RUNNING, PAUSED = STATES[1], STATES[3], STATES[4], STATES[7]
KEY = "HKLM\\SYSTEM\\CurrentControlSet\\Services\\"
DELAYED, MANUAL, DISABLED = "delayed", "manual", "disabled"
AUTOMATIC = ("auto", DELAYED)
LOCAL_SERVICE, LOCAL_SYSTEM = "NT AUTHORITY\\LocalService", "LocalSystem"
# The values of the option user. Other accounts need a password.
ACCOUNTS = {"LocalService": LOCAL_SERVICE, "LocalSystem": LOCAL_SYSTEM}

_MODES = {"auto": "auto", DELAYED: "delayed-auto", MANUAL: "demand", DISABLED: "disabled"}
_STATE = re.compile(r":\s*([1-7])\s+([A-Z_]+)\b")
_VALUE = re.compile(r"^\s+(\S+)\s+(REG_[A-Z_]+)(?:\s+(.*?))?\s*$")
_START = {2: "auto", 3: "manual", 4: "disabled"}
_ACTIONS = {0: "none", 1: "restart", 2: "reboot", 3: "run a command"}


@dataclass(frozen=True)
class Settings:
    """A service as the registry has it. ``recovery``: what Windows does at the first, second, … failure, in words.

    ``on_error``: whether that also holds when the service exits by itself with an error. Nothing holds for
    exit code 0, which Windows treats as intended. ``wrapper``: the service's own command line if that is NSSM's;
    ``program`` is then the one that NSSM starts.
    """

    program: str = ""
    account: str = ""
    start_mode: str = ""
    is_deleted: bool = False
    recovery: tuple[str, ...] = ()
    on_error: bool = False
    wrapper: str = ""


def query(name: str) -> list[str]:
    return ["sc.exe", "query", name]


def query_settings(name: str) -> list[str]:
    return ["reg.exe", "query", KEY + name]


def install(program: str, name: str, config: str) -> list[str]:
    return [program, "install", "-InstanceName", name, "-ManagerConfig", config]


def uninstall(program: str, name: str) -> list[str]:
    return [program, "uninstall", "-InstanceName", name]


def create(program: str, name: str) -> list[str]:
    """Return the command that creates a node's service, disabled until it has its settings."""
    return ["sc.exe", "create", name, "start=", "disabled", "binpath=", program]


def set_recovery(name: str) -> list[list[str]]:
    """Return the commands that make Windows restart a service after a crash, or an exit that reports an error."""
    restarts = "/".join(["restart/5000"] * 3)
    return [["sc.exe", "failure", name, "reset=", "0", "actions=", restarts], ["sc.exe", "failureflag", name, "1"]]


def set_account(name: str, account: str) -> list[str]:
    return ["sc.exe", "config", name, "obj=", account]


def delete(name: str) -> list[str]:
    return ["sc.exe", "delete", name]


def start(name: str) -> list[str]:
    return ["net.exe", "start", name]


def resume(name: str) -> list[str]:
    """Return the command that ends NSSM's pause between two starts of its program."""
    return ["net.exe", "continue", name]


def stop(name: str) -> list[str]:
    return ["net.exe", "stop", name]


def end_process_tree(pid: int) -> list[str]:
    """Return the command that ends a process and all below it by force."""
    return ["taskkill.exe", "/F", "/T", "/PID", str(pid)]


def set_start_mode(name: str, mode: str) -> list[str]:
    # To sc.exe, the name with its equals sign and the value are two words.
    return ["sc.exe", "config", name, "start=", _MODES[mode]]


def read_state(ran: Ran, *, name: str) -> str | None:
    """Return one of ``STATES``, None if there is no such service; HostError if the answer is unreadable."""
    if ran.code == NOT_INSTALLED:
        return None
    found = [match[2] for match in _STATE.finditer(ran.output) if STATES[int(match[1])] == match[2]]
    if ran.code or len(found) != 1:
        raise HostError(
            f"expected the state of a service, but sc.exe exited with {ran.code} and printed {ran.output!r}",
            where=f"sc.exe query {name}",
            hint="Run the command on the host, as the account of the connection",
        )
    return found[0]


def read_settings(ran: Ran) -> Settings:
    """Parse the output of ``reg query`` for a service. Missing values stay empty, as nothing is decided by them."""
    values = {}
    for line in ran.output.splitlines():
        found = _VALUE.match(line)
        if found:
            values[found[1].lower()] = found[3] or ""
    mode = _START.get(_parse_number(values.get("start")) or 0, "")
    if mode == "auto" and _parse_number(values.get("delayedautostart")):
        mode = "delayed"
    return Settings(
        program=values.get("imagepath", ""),
        account=values.get("objectname", ""),
        start_mode=mode,
        is_deleted=bool(_parse_number(values.get("deleteflag"))),
        recovery=_parse_recovery(values.get("failureactions", "")),
        on_error=bool(_parse_number(values.get("failureactionsonnoncrashfailures"))),
    )


def _parse_number(text: str | None) -> int | None:
    try:
        return int(text or "", 0)
    except ValueError:
        return None


def _parse_recovery(text: str) -> tuple[str, ...]:
    """SERVICE_FAILURE_ACTIONS as the registry has it: five numbers, the fourth counts the pairs of action and delay."""
    try:
        content = bytes.fromhex(text)
        count = struct.unpack_from("<5I", content)[3]
        pairs: t.Iterator[tuple[int, ...]] = struct.iter_unpack("<2I", content[20 : 20 + 8 * count])
        return tuple(f"{_ACTIONS.get(action, str(action))} after {delay} ms" for action, delay in pairs)
    except (ValueError, struct.error):
        return ()


def recovers(settings: Settings) -> bool:
    """Tell whether Windows restarts the service after a failure, with whatever delay."""
    return settings.on_error and any(action.startswith("restart") for action in settings.recovery)


def identify_account(settings: Settings) -> str:
    """Return the service's account as LOCAL_SERVICE or LOCAL_SYSTEM, however it is spelled; else empty."""
    name = settings.account.rpartition("\\")[2].replace(" ", "").lower()
    return {"localservice": LOCAL_SERVICE, "localsystem": LOCAL_SYSTEM, "system": LOCAL_SYSTEM}.get(name, "")


def explain_not_installed(name: str, command: str, ran: Ran) -> HostError:
    """The message for an installer that has run and left no such service."""
    printed = f" It printed: {ran.output}" if ran.output else " It printed nothing."
    return HostError(
        f"the installer exited with {ran.code}, but the service control manager has no service {name}.{printed}\nIn a "
        "session without a logged-on user, as those of winrm, psrp and ssh, some releases of the vendor's installer "
        "do nothing (KurrentDB issue 905)",
        where=command,
        hint=f"Run the installer once on the host, as a logged-on administrator: {command}\nThen run this task again: "
        "it finds and uses the service",
    )
