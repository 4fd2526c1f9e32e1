# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Services of systemd: a unit of our own, or a drop-in where a package brought a unit of that name."""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import subprocess
import time
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError, Shell
from ansible_collections.eventstore.cluster.plugins.module_utils.host import accounts, procfs, programs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import exit_reasons, kept
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import (
    Definition,
    Provider,
    provide_run_dir,
    read_if_exists,
    write,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import Outcome

BOOTED = Path("/run/systemd/system")  # sd_booted(3)
UNITS = Path("/etc/systemd/system")
DROP_IN = "es_service.conf"
# How every release has begun the files that it writes; the rest of the line has changed.
OURS = "# Written by eventstore.cluster.es_service. "
MARK = f"{OURS}Changes in this file are lost: use a drop-in.\n"
OUTPUT_LINES = 300  # the reason for an exit can be far above the last line

_SAFE = re.compile(r"[A-Za-z0-9_/.:=,+@-]+")
_ESCAPED = re.compile(r'[\\"$`]')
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
)
# Directives that are no part of a running process: systemd follows them after a daemon-reload.
_WITHOUT_RESTART = re.compile("(?m)^(?:ExecStartPre|ExecReload|OOMPolicy)=.*\n")
# Sandbox for all services; operators can relax it in a drop-in. systemd 239 of RHEL 8 lacks ProtectProc, ProtectClock,
# ProtectHostname and ProtectKernelLogs. It logs that it ignores them, and runs the service.
_SANDBOX = """\
NoNewPrivileges=yes
CapabilityBoundingSet=
UMask=0027
ProtectHome=read-only
PrivateDevices=yes
ProtectProc=invisible
ProtectClock=yes
ProtectHostname=yes
ProtectControlGroups=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
LockPersonality=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
SystemCallArchitectures=native
SystemCallFilter=~@clock @cpu-emulation @debug @module @mount @obsolete @raw-io @reboot @swap
SystemCallErrorNumber=EPERM
"""
# What `systemctl enable` and `disable` can change, and whether it then starts with the machine.
_BOOT = {"": False, "disabled": False, "enabled": True, "enabled-runtime": False}


def runs(provider: str) -> bool:
    """Tell whether the services are units of systemd, with this value of the option ``provider``."""
    return provider == "systemd" or (provider == "auto" and BOOTED.is_dir())


def unit(definition: Definition, environment_file: Path | None, *, is_drop_in: bool = False) -> str:
    """Return the text of a unit, or of a drop-in that makes a package's unit run what is asked for."""
    network = "Wants=network-online.target\nAfter=network-online.target\n"
    about = "" if is_drop_in else f"Description={definition.title} ({definition.name})\n{network}"
    # Without its data disk a node would begin an empty database below the mount point.
    mounts = f"RequiresMountsFor={_quote_all(definition.writable)}\n" if definition.writable else ""
    # A unit that has reached a limit stays down, also when the disk has space again or the address has come.
    limit = "StartLimitIntervalSec=0"
    # An empty value empties a list.
    empty = "PIDFile=\nEnvironment=\nEnvironmentFile=\nExecStart=\n" if is_drop_in else ""
    install = "" if is_drop_in else "\n[Install]\nWantedBy=multi-user.target\n"
    service = _render_service(definition, environment_file)
    return f"{MARK}[Unit]\n{about}{mounts}{limit}\n\n[Service]\n{empty}{service}{install}"


def _render_service(definition: Definition, environment_file: Path | None) -> str:
    """Return the directives of the section [Service]."""
    lines = ["Type=simple", *_render_context(definition, environment_file), *_render_start(definition)]
    if definition.kind == "manager":
        # A manager that is stopped takes its nodes along itself. Of one that crashed the nodes have to live on: the
        # next manager adopts them. With any other mode systemd would kill them first.
        lines.append("KillMode=process")
        # By default systemd stops the manager, and so all its nodes, when the kernel kills one of them for memory.
        lines.append("OOMPolicy=continue")
        # Not PrivateTmp: systemd empties that at each start, under the nodes that live on.
        lines.append("TemporaryFileSystem=/tmp:mode=1777 /var/tmp:mode=1777")
    elif definition.is_dotnet:
        # The lock of the database can be a file in /tmp: a second node on it would not see the one of a private /tmp.
        # An orderly stop can exit with 1, and one before HTTP answers with 143 (measured).
        lines += ["PrivateTmp=no", "SuccessExitStatus=1 143"]
    else:
        lines.append("PrivateTmp=yes")
    if definition.kind == "database" and definition.traits.sighup_reloads:
        # The shell has its own kill, whereas /bin/kill is in a package that a small Debian lacks.
        lines += ["ExecReload=", f"ExecReload={quote_command(['/bin/sh', '-c', 'kill -HUP $MAINPID'])}"]
    lines += [f"TimeoutStopSec={definition.timeout_s:g}", "LimitNOFILE=32768"]
    if definition.writable:
        lines += ["ProtectSystem=strict", f"ReadWritePaths={_quote_all(_find_writable(definition))}"]
    else:
        lines.append("ProtectSystem=full")
    return "\n".join(lines) + "\n" + _SANDBOX


def _render_context(definition: Definition, environment_file: Path | None) -> list[str]:
    """Return the directives for the account, the environment and the directories of the process."""
    lines = []
    if definition.user:
        lines.append(f"User={definition.user}")
    if definition.group:
        lines.append(f"Group={definition.group}")
    if environment_file:
        lines.append(f"EnvironmentFile={environment_file}")
    if definition.directory != "/":
        # To the end of the line, with any spaces: systemd takes no quotes here.
        lines.append(f"WorkingDirectory={definition.directory.replace('%', '%%')}")
    own_dir = definition.own_dir
    if own_dir and _is_below_run(own_dir):
        # /run is empty after a boot, and a manager that was killed is to find its state file there.
        lines += [f"RuntimeDirectory={_quote(str(own_dir.relative_to('/run')))}", "RuntimeDirectoryMode=0750"]
        lines.append("RuntimeDirectoryPreserve=yes")
    return lines


def _render_start(definition: Definition) -> list[str]:
    """Return the directives that check the data, start the server, and restart it."""
    lines = []
    if definition.kind == "database" and definition.config:
        # At boot nothing else keeps a node from an empty or another database: its disk may be away, and all others'.
        check = boot.make_check(definition.config)
        if definition.is_dotnet:  # what SuccessExitStatus= names is a success of this command, too (systemd 252)
            check = [word.replace("exit 1", "exit 78") for word in check]
        lines.append(f"ExecStartPre={quote_command(check)}")
    # A server that truncated its database exits 0 and wants to come back, so always.
    # One from 20.6 on takes seconds of the processor for each start, and exits without end on a wrong option.
    pause_s = 5 if definition.is_dotnet else 1
    return [*lines, f"ExecStart={quote_command(definition.argv)}", "Restart=always", f"RestartSec={pause_s}"]


def _needs_no_restart(file: _FileChange) -> bool:
    """Tell whether a unit differs only in directives that do not affect a running process."""
    before, after = (_WITHOUT_RESTART.sub("", text or "") for text in (file.before, file.after))
    return bool(before) and before == after


def _find_writable(definition: Definition) -> list[str]:
    """Return the directories that the sandbox must let the service write to."""
    writable = list(definition.writable)
    if definition.own_dir and not _is_below_run(definition.own_dir):
        writable.append(str(definition.own_dir))
    if definition.is_dotnet:
        writable.append("/tmp")  # noqa: S108 -- for the lock of the database
        # Newer nodes keep the lock in the account's home. That of the vendor's package is its directory of logs.
        home = accounts.open_home(definition.user) if definition.traits.lock_in_home else ""
        if home and not any(Path(home).is_relative_to(path) for path in writable):
            writable.append(home)
    return writable


def _is_below_run(directory: Path) -> bool:
    return directory.parts[:2] == ("/", "run")


def _quote_all(paths: t.Iterable[str]) -> str:
    return " ".join(map(_quote, paths))


def quote_command(argv: t.Sequence[str]) -> str:
    """Quote a command line for systemd: words, quotes, specifiers (%) and variables ($). systemd.service(5)."""
    problem = find_path_problem(argv[0])
    if problem:
        raise ServiceError(problem, hint="Rename it")
    return " ".join([_quote(argv[0]), *(_quote(argument).replace("$", "$$") for argument in argv[1:])])


def find_path_problem(program: str) -> str:
    """Say why systemd cannot start a program at this path; empty if it can."""
    found = [character for character in "$'\"\\" if character in program]
    return f"systemd cannot start a program with a {found[0]!r} in its path: {program}" if found else ""


def _quote(argument: str) -> str:
    argument = argument.replace("%", "%%")
    if _SAFE.fullmatch(argument):
        return argument
    return '"' + argument.replace("\\", "\\\\").replace('"', '\\"') + '"'


def render_environment(environment: t.Mapping[str, str]) -> str:
    """Return the variables as systemd reads them back. systemd.exec(5), EnvironmentFile=."""
    escaped = ((name, _ESCAPED.sub(r"\\\g<0>", value)) for name, value in sorted(environment.items()))
    return MARK + "".join(f'{name}="{value}"\n' for name, value in escaped)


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


def read_installed(name: str) -> kept.Installed | None:
    """Return what a unit or a drop-in of ours defines; None if there is none."""
    command = read_installed_command(name)
    if not command:
        return None
    directives = _read_own_directives(name)
    writable, has_file = _split(directives.get("RequiresMountsFor", "")), bool(directives.get("EnvironmentFile"))
    return kept.Installed(command, *read_installed_account(name), read_installed_environment(name), writable, has_file)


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


class _FileChange(t.NamedTuple):
    """A file of a unit and its content before and after; None where the file does not exist."""

    path: Path
    before: str | None
    after: str | None
    mode: int


class SystemdProvider(Provider):
    """One service as a unit, whose jobs systemd does one after the other.

    Processes that others have started are stopped one by one, and stay stopped.
    """

    def __init__(self, definition: Definition) -> None:
        self._definition = definition
        self._id = f"{definition.name}.service"
        self._own_unit = UNITS / self._id
        self._drop_in = UNITS / f"{self._id}.d" / DROP_IN
        # Apart from the unit, which everyone may read, as everyone may ask systemd for what the unit itself sets.
        self._environment = UNITS / f"{definition.name}.env"
        self._heard_from: float | None = None
        self._state = self._show()
        self._of_package = self._belongs_to_others()
        self.unit: str | None = str(self._drop_in if self._of_package else self._own_unit)

    def obstacles(self, *, check_mode: bool) -> list[str]:  # noqa: ARG002
        if self._state["LoadState"] == "masked":
            return [f"{self._id} is masked ({Shell('', f'systemctl unmask {self._id}')})"]
        return []

    def install(self, result: Outcome, *, present: bool | None, enabled: bool | None, check_mode: bool) -> None:
        files, starts = self._find_file_changes(present), False if present is False else enabled
        for file in files:
            before, after = (
                self._mask_values(file.path, file.before),
                self._mask_values(file.path, file.after, file.before),
            )
            result.change(str(file.path), before, after)
        # A unit without an [Install] section can be neither enabled nor disabled; others start it, or no one.
        is_other = starts is not None and _BOOT.get(self._state["UnitFileState"]) is (not starts)
        if is_other:
            result.change(f"{self._id} starts with the host", f"{not starts}\n", f"{starts}\n")
        if not check_mode and not files and self._state["NeedDaemonReload"] == "yes":
            self._systemctl("daemon-reload")  # a run was killed after it had written the unit
            self._state = self._show()
        if check_mode or not (files or is_other):
            return
        # A unit can be disabled as long as it is there, and enabled once it is.
        if is_other and not starts:
            self._systemctl("disable", self._id)
        self._write_files(files, is_removal=present is False)
        if is_other and starts:
            self._systemctl("enable", self._id)
        atomic.sync_tree(UNITS)  # the links of systemctl, and the removals
        self._state = self._show()

    def _write_files(self, files: t.Sequence[_FileChange], *, is_removal: bool) -> None:
        """Write or remove the files of the unit, and tell systemd."""
        former = {file.path: file.path.stat() for file in files if file.after and _needs_no_restart(file)}
        for file in files:
            if file.after is None:
                file.path.unlink()
            else:
                file.path.parent.mkdir(exist_ok=True)
                write(file.path, file.after, file.mode)
        if is_removal:
            with contextlib.suppress(OSError):  # not there, or others have drop-ins too
                self._drop_in.parent.rmdir()
        if files:
            self._systemctl("daemon-reload")
        # A later time would mean that a restart is required. Until the reload, it shows that systemd has not read it.
        for path, written in former.items():
            os.utime(path, ns=(written.st_atime_ns, written.st_mtime_ns))
        if is_removal and self._state["ActiveState"] == "failed":
            self._systemctl("reset-failed", self._id)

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
        changes = (file for file in self._find_file_changes(True) if not _needs_no_restart(file))
        pending = [f"{file.path} would be written" for file in changes]
        return pending + [
            f"{path} was written after pid {pid} was started"
            for path in (self._own_unit, self._drop_in, self._environment)
            if started is not None and procfs.is_later(path, started)
        ]

    def start(self) -> None:
        provide_run_dir(self._definition)
        if self._definition.is_dotnet:  # units of release 2.0.0 have a limit of starts
            with contextlib.suppress(ServiceError):  # systemd does not know the unit yet
                _run("systemctl", "reset-failed", self._id)
        self.listen()
        self._systemctl("start", self._id)
        self._state = self._show()

    def stop(self) -> None:
        self._systemctl("stop", "--no-block", self._id)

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

    def _belongs_to_others(self) -> bool:
        fragment = self._state["FragmentPath"]
        if fragment in ("", str(self._own_unit)):
            text = read_if_exists(self._own_unit)
            return text is not None and not text.startswith(OURS)
        return True

    def _find_file_changes(self, present: bool | None) -> list[_FileChange]:
        """Return the files of this collection that differ from what is planned."""
        if present is None or (present and self._definition.keeps_unit):
            return []
        text = variables = None
        if present:
            path = self._environment if self._definition.environment else None
            variables = render_environment(self._definition.environment) if path else None
            text = unit(self._definition, path, is_drop_in=self._of_package)
        wanted = [(self._environment, variables, 0o600), (self._drop_in, text if self._of_package else None, 0o644)]
        if not self._of_package:
            wanted.append((self._own_unit, text, 0o644))
        files = [_FileChange(path, read_if_exists(path), after, mode) for path, after, mode in wanted]
        return [file for file in files if file.before != file.after]

    def _mask_values(self, path: Path, text: str | None, other: str | None = None) -> str:
        """Prepare a file for the diff: show only the names of variables, and mark those that differ from ``other``."""
        if text is None or path != self._environment:
            return text or ""
        known = (other or text).splitlines()
        lines = (line.partition("=")[0] + ("" if line in known else " (new value)") for line in text.splitlines())
        return "\n".join(lines) + "\n"

    def _show(self) -> dict[str, str]:
        return show(self._id, *_PROPERTIES)

    def _systemctl(self, *arguments: str) -> None:
        try:
            _run("systemctl", *arguments)
        except ServiceError as error:
            raise ServiceError(error.problem, where=self._id, hint=f"The journal says:\n{self.output()}") from error


def _run(*argv: str) -> str:
    command = " ".join(argv)
    try:
        code, output, errors = programs.run(argv)
    except FileNotFoundError:
        raise ServiceError(
            f"{argv[0]} is not installed on this host", where="provider systemd", hint="Use provider: process"
        ) from None
    except subprocess.TimeoutExpired:
        raise ServiceError(
            f"'{command}' did not finish within {programs.TIMEOUT_S:g} s", where="provider systemd"
        ) from None
    if code != 0:
        text = (errors or output).strip()
        raise ServiceError(f"'{command}' exited with code {code}: {text}", where="provider systemd")
    return output
