# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a machine's jobs and timers, as systemd has it, and the commands that change it."""

from __future__ import annotations

import re
import subprocess
import time
import typing as t
from pathlib import Path

from ...common.errors import ServiceError
from ...host import programs
from ...host.files import atomic, state_files
from ...service.providers import systemd

# A persistent timer that is started counts from the time of its file here, and runs at once if it has missed a run.
STAMPS = Path("/var/lib/systemd/timers")
# Longer than systemd waits for a job before it kills it.
TIMEOUT_S = 120.0
_PROPERTIES = (
    "Id,LoadState,ActiveState,SubState,UnitFileState,NeedDaemonReload,TimersCalendar,NextElapseUSecRealtime,"
    "Result,ExecMainStartTimestampMonotonic"
)


class Unit(t.NamedTuple):
    """A timer or a service. The defaults are those of a unit that does not exist."""

    is_loaded: bool = False
    is_masked: bool = False
    is_active: bool = False  # also a job that waits for its next attempt
    is_enabled: bool = False
    needs_reload: bool = False
    schedules: tuple[str, ...] = ()  # in normalized form, with those of drop-ins
    next_run: str = ""  # empty unless the timer waits for a time of the calendar
    has_elapsed: bool = False  # none of its times will come again
    failed_run_began: float = 0.0  # the Unix time at which the last run of a service began, if that has failed


def read_units(names: t.Sequence[str]) -> dict[str, Unit]:
    """Ask systemd about these units, with one command. A machine without systemd has none of them."""
    units = dict.fromkeys(names, Unit())
    if names and systemd.BOOTED.is_dir():
        for block in run_systemctl("show", f"--property={_PROPERTIES}", *names).strip().split("\n\n"):
            state = dict(line.partition("=")[::2] for line in block.splitlines())
            units[state.get("Id", "")] = Unit(
                is_loaded=state.get("LoadState") == "loaded",
                is_masked=state.get("LoadState") == "masked",
                is_active=state.get("ActiveState") in ("active", "activating", "reloading"),
                is_enabled=state.get("UnitFileState") == "enabled",
                needs_reload=state.get("NeedDaemonReload") == "yes",
                schedules=tuple(re.findall(r"OnCalendar=(.*?) ; ", block)),
                next_run=state.get("NextElapseUSecRealtime", "") if state.get("SubState") == "waiting" else "",
                has_elapsed=state.get("SubState") == "elapsed",
                failed_run_began=_date_failed_run(state),
            )
    return units


def _date_failed_run(state: t.Mapping[str, str]) -> float:
    """Return when the last run of a service began; 0 unless it has failed."""
    began_us = int(state.get("ExecMainStartTimestampMonotonic") or 0)
    if not began_us or state.get("Result") == "success":
        return 0.0
    return time.time() - time.monotonic() + began_us / 1e6


def run_systemctl(*arguments: str) -> str:
    """Return the output of systemctl; raise ServiceError if it fails."""
    where = f"systemctl {' '.join(arguments)}"
    try:
        code, output, errors = programs.run(["systemctl", "--no-ask-password", *arguments], timeout_s=TIMEOUT_S)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise ServiceError(str(error), where=where) from None
    if code:
        raise ServiceError((errors or output).strip(), where=where)
    return output


def reset_stamp(timer: str) -> None:
    """Let a stopped timer count from now, so that its next start does not make up for a time that has passed.

    Removing the stamp would not do: systemd then counts from the timer's previous start, for as long as it knows that.
    """
    atomic.make_directory(STAMPS, mode=0o755)
    state_files.write(locate_stamp(timer), b"")


def read_stamp(timer: str) -> float:
    """Return when a timer last started its job, or was set; 0 if there is no such timer."""
    try:
        return locate_stamp(timer).stat().st_mtime
    except FileNotFoundError:
        return 0.0


def locate_stamp(timer: str) -> Path:
    """Return the path of the file whose time tells systemd when a persistent timer last fired."""
    return STAMPS / f"stamp-{timer}"


def is_machine_staying_up() -> bool:
    """Tell whether systemd says that no shutdown is under way."""
    return programs.said("systemctl", "is-system-running", fails=True).strip() in ("starting", "running", "degraded")
