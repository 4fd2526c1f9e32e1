# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks systemd about services, and starts and stops them. ``unit_files.py`` writes their units."""

from __future__ import annotations

import contextlib
import re
import shlex
import subprocess
import tempfile
import time
import typing as t
from pathlib import Path

from ...common.errors import ServiceError, Shell
from ...common.wait import wait_until
from ...host import procfs, programs
from ...host.files import atomic, notes
from ...host.files.notes import read_if_exists
from . import exit_reasons
from .definition import Definition, Provider, provide_run_dir
from .installed_command import Installed

if t.TYPE_CHECKING:
    from ..states import ServiceOutcome

BOOTED = Path("/run/systemd/system")  # sd_booted(3)
UNITS = Path("/etc/systemd/system")
DROP_IN, BLOCK = "es_service.conf", "es_blocked.conf"
# How every release has begun the files that it writes; the rest of the line has changed.
OURS = "# Written by eventstore.cluster.es_service. "
MARK = f"{OURS}Changes in this file are lost: use a drop-in.\n"
OUTPUT_LINES = 300  # the reason for an exit can be far above the last line
JOB_S = 600.0  # for the dependants and the commands of a unit; a job of systemd has no limit of its own

_ASSIGNMENT = re.compile(r'(?ms)^(\w+)="((?:[^"\\]|\\.)*)"')
_PROPERTIES = (
    "LoadState",
    "ActiveState",
    "SubState",
    "MainPID",
    "FragmentPath",
    "UnitFileState",
    "ExecMainStatus",
    "NeedDaemonReload",
    "Result",
)
# What `systemctl enable` and `disable` can change, and whether it then starts with the machine.
_BOOT = {"": False, "disabled": False, "enabled": True, "enabled-runtime": False}
# systemd stops these units with the unit, or starts the unit again for them.
_DEPENDANTS = ("RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo", "UpheldBy")
# The verdicts of systemd-analyze verify, which are the same from systemd 239 to 256.
_VERDICT = re.compile(
    r"(?m)(?:^|/start: )Unit (\S+) (has a bad unit file setting|failed to load properly|is masked|not found)"
)


def runs(provider: str) -> bool:
    """Tell whether the services are units of systemd, with this value of the option ``provider``."""
    return provider == "systemd" or (provider == "auto" and BOOTED.is_dir())


def read_version() -> int:
    """Return the version of the running systemd; 0 if it does not tell."""
    number = re.search(r"\d+", programs.said("systemctl", "show", "--property=Version"))
    return int(number[0]) if number else 0


def read_installed_environment(name: str) -> dict[str, str]:
    """Read back what ``render_environment`` has written for a service."""
    text = read_if_exists(UNITS / f"{name}.env") or ""
    return {variable: re.sub(r"(?s)\\(.)", r"\1", value) for variable, value in _ASSIGNMENT.findall(text)}


def read_installed_command(name: str) -> list[str]:
    """Return the command line that a unit or a drop-in of ours starts; empty if there is none."""
    return [word.replace("$$", "$") for word in _split(_read_own_directives(name).get("ExecStart", ""))]


def read_installed_account(name: str) -> tuple[str | None, str | None]:
    """Return the user and the group that a unit or a drop-in of ours sets."""
    directives = _read_own_directives(name)
    return directives.get("User"), directives.get("Group")


def read_installed_writable(name: str) -> list[str]:
    """Return all directories that a unit or a drop-in of ours makes writable, the account's home among them."""
    return _split(_read_own_directives(name).get("ReadWritePaths", ""))


def read_installed(name: str) -> Installed | None:
    """Return what a unit or a drop-in of ours defines; None if there is none."""
    command = read_installed_command(name)
    if not command:
        return None
    directives = _read_own_directives(name)
    writable, has_file = _split(directives.get("RequiresMountsFor", "")), bool(directives.get("EnvironmentFile"))
    return Installed(command, *read_installed_account(name), read_installed_environment(name), writable, has_file)


def _read_own_directives(name: str) -> dict[str, str]:
    """Return the last value of each directive in a unit or a drop-in of ours."""
    for path in (UNITS / f"{name}.service.d" / DROP_IN, UNITS / f"{name}.service"):
        text = read_if_exists(path) or ""
        directives = dict(line.partition("=")[::2] for line in text.splitlines())
        if text.startswith(OURS) and "ExecStart" in directives:
            return directives
    return {}


def _split(value: str) -> list[str]:
    return [word.replace("%%", "%") for word in shlex.split(value)]


def is_ours(path: Path) -> bool:
    """Tell whether this collection has written a file of a unit."""
    with contextlib.suppress(OSError):
        return path.read_text("utf-8", "replace").startswith(OURS)
    return False


def list_installed_services() -> list[str]:
    """Return the services that this collection has installed, for whichever cluster."""
    names = {path.name.partition(".service")[0] for path in UNITS.glob("*.service*")}
    return [name for name in sorted(names) if _is_installed(name)]


def find_installed_service(pid: int) -> str:
    """Return the service of a process, if this collection has installed it; else ""."""
    name = procfs.unit(pid).removesuffix(".service")
    return name if name and _is_installed(name) else ""


def _is_installed(name: str) -> bool:
    try:
        return bool(read_installed_command(name))
    except (ServiceError, ValueError):  # everyone can read ours, and their quotes are closed
        return False


def show(unit: str, *properties: str) -> dict[str, str]:
    """Return properties of a unit as systemd knows it, empty where it has none."""
    lines = _run("systemctl", "show", f"--property={','.join(properties)}", unit).splitlines()
    state = dict(line.partition("=")[::2] for line in lines)
    return {name: state.get(name, "0" if name == "MainPID" else "") for name in properties}


def unit_of(pid: int) -> str:
    """Return the unit of which this is the main process, so that systemd starts it again; empty if there is none."""
    name = procfs.unit(pid)
    if not name or not BOOTED.is_dir():
        return ""
    with contextlib.suppress(ServiceError):
        return name if _run("systemctl", "show", "--property=MainPID", name).strip() == f"MainPID={pid}" else ""
    return name


def find_dependants(unit: str) -> list[str]:
    """Return the units that cannot run without this one."""
    listed = " ".join(show(unit, *_DEPENDANTS).values())
    return sorted(set(listed.split()))


def awaits_other_units(unit: str) -> bool:
    """Tell whether a start of the unit first starts one that it requires, such as the mount of its disk."""
    required = " ".join(show(unit, "Requires", "BindsTo").values()).split()
    others = [other for other in required if other != "-.mount"]  # systemctl would take the root's for an option
    return any(show(other, "ActiveState")["ActiveState"] != "active" for other in others)


def is_in_effect_at_once(path: Path) -> bool:
    """Tell whether ``systemctl set-property`` has written a drop-in, which therefore needs no restart."""
    return path.parent.parent.name == "system.control"


def verify(unit: str, planned: t.Mapping[Path, str]) -> list[str]:
    """Report why systemd would not load a unit from the files on disk, or from the ``planned`` ones.

    A daemon-reload would tell too, but once systemd has loaded an invalid unit, it no longer restarts the node.
    The exit code of verify does not tell: it is also 1 for a missing program of ExecReload, or a mount of /etc/fstab.
    Its other lines are not passed on, because they can quote a password.
    """
    said = ""
    with contextlib.suppress(OSError, subprocess.TimeoutExpired), tempfile.TemporaryDirectory() as folder:
        for path, text in planned.items():
            if path.suffix != ".env":  # which has secrets, and is not judged
                copy = Path(folder, path.relative_to(UNITS))
                copy.parent.mkdir(exist_ok=True)
                copy.write_text(text, "utf-8")
        # It looks for the unit and its drop-ins in this folder first, and then where systemd does.
        # From 252.21 and 255.1 on, it needs the variable for that if the folder has only drop-ins.
        environment = {**programs.make_plain_environment(), "SYSTEMD_UNIT_PATH": f"{folder}:"}
        command = ["systemd-analyze", "verify", "--man=no", f"{folder}/{unit}"]
        _code, _output, said = programs.run(command, environment=environment)
    faults = []
    for name, fault in _VERDICT.findall(said):
        # A generator can have made a unit, and verify runs none.
        if fault != "not found" or (name != unit and show(name, "LoadState")["LoadState"] == "not-found"):
            reasons = re.findall(rf"(?m)^{re.escape(name)}: (.*)\. Refusing\.$", said)
            verdict = ": ".join([f"{name} {fault}", *reasons[:1]])
            faults.append(
                f"systemd would not start it, because {verdict} ({Shell('', f'systemd-analyze verify /{unit}')})"
            )
    return faults


class UnitProvider(Provider):
    """One service as a unit, whose jobs systemd does one after the other. It does not define the unit.

    Processes that others have started are stopped one by one, and stay stopped.
    """

    def __init__(self, definition: Definition) -> None:
        self._definition = definition
        self._id = f"{definition.name}.service"
        self._own_unit = UNITS / self._id
        self._drop_in = UNITS / f"{self._id}.d" / DROP_IN
        self.block: Path = self._drop_in.with_name(BLOCK)
        # Apart from the unit, which everyone may read, as everyone may ask systemd for what the unit itself sets.
        self._environment = UNITS / f"{definition.name}.env"
        self._heard_from: float | None = None
        self._is_reloaded = False
        self._state = self._show()
        self._of_package = self._belongs_to_others()
        self.unit: str | None = str(self._drop_in if self._of_package else self._own_unit)

    def obstacles(self, *, is_dry_run: bool) -> list[str]:  # noqa: ARG002 -- for subclasses
        if self._state["LoadState"] == "masked":
            return [f"{self._id} is masked ({Shell('', f'systemctl unmask {self._id}')})"]
        return self._verify()

    def install(self, result: ServiceOutcome, *, present: bool | None, enabled: bool | None, is_dry_run: bool) -> None:
        is_other = self._note_boot_change(result, enabled)
        if is_other and (present or not is_dry_run):  # systemctl enable and disable reload, too
            self._refuse_invalid()
        if is_dry_run:
            return
        if self._definition.daemon_reload or self._state["NeedDaemonReload"] == "yes":
            faults = self._verify() if self.pid() else []
            result.warnings += [f"{self._id} was not loaded again: {fault}" for fault in faults]
            if not faults:
                self._reload()
        if is_other:
            self._systemctl("enable" if enabled else "disable", self._id)
            atomic.sync_tree(UNITS)  # the links of systemctl
            self._state = self._show()

    def _note_boot_change(self, result: ServiceOutcome, enabled: bool | None) -> bool:
        """Tell whether the unit must be enabled or disabled. One without an [Install] section can be neither."""
        is_other = enabled is not None and _BOOT.get(self._state["UnitFileState"]) is (not enabled)
        if is_other:
            result.change(f"{self._id} starts with the host", f"{not enabled}\n", f"{enabled}\n")
        return is_other

    def is_absent(self) -> bool:
        return self._state["LoadState"] == "not-found"

    def status(self) -> str:
        return f"{self._state['ActiveState']} ({self._state['SubState']})"

    def is_active(self) -> bool:
        self._state = self._show()
        return self._state["ActiveState"] not in ("inactive", "failed")

    def pid(self) -> int | None:
        return int(self._state["MainPID"]) or None

    def members(self) -> list[int]:
        return [pid for pid in procfs.all_pids() if procfs.unit(pid) == self._id]

    def reasons(self, pid: int) -> list[str]:
        started = procfs.started_at(pid)
        return [
            f"{path} was written after pid {pid} was started"
            for path in (self._own_unit, self._drop_in, self._environment)
            if started is not None and procfs.is_later(path, started)
        ]

    def start(self) -> None:
        provide_run_dir(self._definition)
        if not self._is_reloaded:  # always, because NeedDaemonReload misses a unit's first drop-in
            self._reload()
        if self._definition.is_dotnet:  # units of release 2.0.0 have a limit of starts
            with contextlib.suppress(ServiceError):  # systemd does not know the unit yet
                _run("systemctl", "reset-failed", self._id)
        self.listen()
        # The unit of an init script stays active after a crash, and a start would do nothing.
        is_left_active = self._state["SubState"] == "exited" and not self.members()
        self._systemctl(
            "restart" if is_left_active else "start", self._id, timeout_s=self._definition.timeout_s + JOB_S
        )
        self._state = self._show()

    def stop(self) -> None:
        self._systemctl("stop", "--no-block", self._id)
        self._is_reloaded = False

    def wait_for_stop(self, result: ServiceOutcome, meanwhile: t.Callable[[], object]) -> bool:
        """Let systemd stop the dependants and the server, and run the unit's commands, each within its own limit."""

        def is_done() -> bool:
            meanwhile()
            return not self.is_active()

        wait_until(is_done, bool, timeout_s=self._definition.timeout_s + JOB_S)
        if self._state["Result"] == "timeout":
            result.warnings.append(f"{self._definition.name} did not exit within its TimeoutStopSec and was killed")
        return True

    def block_starts(self) -> None:
        """Write a drop-in that fails each start while it exists. A disabled unit would start with its dependants."""
        reason = "# The node had opened another database. Correct that, and start it with es_service.\n"
        atomic.make_directory(self.block.parent, 0o755)
        notes.write(self.block, f"{MARK}{reason}[Unit]\nAssertPathExists=!{self.block}\n", 0o644)
        self._reload()

    def allow_starts(self) -> bool:
        if not self.block.exists():
            return False
        notes.remove(self.block)
        with contextlib.suppress(OSError):  # it has other files
            self.block.parent.rmdir()
        self._is_reloaded = False
        return True

    def list_dependants(self) -> list[str]:
        units = [self._id]
        for unit in units:
            units += [other for other in find_dependants(unit) if other not in units]
        return [unit for unit in units[1:] if show(unit, "ActiveState")["ActiveState"] in ("active", "reloading")]

    def start_dependants(self, units: t.Sequence[str]) -> None:
        _run("systemctl", "start", "--no-block", "--", *units)

    def listen(self) -> None:
        self._heard_from = time.time()

    def output(self) -> str:
        whose, pid = [f"--unit={self._id}"], self.pid()
        if pid is not None and procfs.start_time(pid) is None:
            # Its successor may have printed hundreds of lines since. The other half are the lines of systemd about the
            # unit, which have the exit code.
            whose = [f"_PID={pid}", f"_SYSTEMD_UNIT={self._id}", "+", "_PID=1", f"UNIT={self._id}"]
        # With --since, systemd 252 counts --lines from the start; with --reverse too, 239 omits the newest lines.
        span = f"--lines={OUTPUT_LINES}" if self._heard_from is None else f"--since=@{self._heard_from:.6f}"
        lines = programs.said("journalctl", "--quiet", "--output=cat", span, *whose).splitlines()[-OUTPUT_LINES:]
        if pid is None and self._state["ExecMainStatus"] == exit_reasons.EARLY_SIGTERM:
            lines.append(exit_reasons.EARLY_SIGTERM_LINE)  # systemd does not log an exit that counts as a success
        return "\n".join(lines).strip()

    def _verify(self) -> list[str]:
        return verify(self._id, self.plan_files())

    def _refuse_invalid(self) -> None:
        """Raise ServiceError if a reload would load an invalid unit under the running server."""
        faults = self._verify() if self.pid() else []
        if faults:
            hint = "The unit was not changed. Correct it or its drop-ins"
            raise ServiceError(faults[0], where=self._definition.name, hint=hint, codes=["cannot-start"])

    def _reload(self) -> None:
        self._systemctl("daemon-reload")
        self._is_reloaded = True
        self._state = self._show()

    def _belongs_to_others(self) -> bool:
        fragment = self._state["FragmentPath"]
        if fragment in ("", str(self._own_unit)):
            text = read_if_exists(self._own_unit)
            return text is not None and not text.startswith(OURS)
        return True

    def _show(self) -> dict[str, str]:
        return show(self._id, *_PROPERTIES)

    def _systemctl(self, *arguments: str, timeout_s: float = programs.TIMEOUT_S) -> None:
        try:
            _run("systemctl", *arguments, timeout_s=timeout_s)
        except ServiceError as error:
            raise ServiceError(error.problem, where=self._id, hint=f"The journal says:\n{self.output()}") from error


def _run(*argv: str, timeout_s: float = programs.TIMEOUT_S) -> str:
    command = " ".join(argv)
    try:
        code, output, errors = programs.run(argv, timeout_s=timeout_s)
    except FileNotFoundError:
        raise ServiceError(
            f"{argv[0]} is not installed on this host", where="provider systemd", hint="Use provider: process"
        ) from None
    except subprocess.TimeoutExpired:
        raise ServiceError(f"'{command}' did not finish within {timeout_s:g} s", where="provider systemd") from None
    if code != 0:
        text = (errors or output).strip()
        raise ServiceError(f"'{command}' exited with code {code}: {text}", where="provider systemd")
    return output
