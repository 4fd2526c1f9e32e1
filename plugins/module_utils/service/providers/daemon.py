# SPDX-License-Identifier: GPL-3.0-or-later
"""Services without an init system: a daemon each, with a pid file and a file for its output below ``run_dir``."""

from __future__ import annotations

import contextlib
import grp
import inspect
import json
import os
import pwd
import signal
import subprocess
import sys
import typing as t
from dataclasses import dataclass, replace
from pathlib import Path

from ...common.errors import ServiceError
from ...common.untrusted_input import parse_json
from ...common.wait import wait_until
from ...database import history_marker
from ...host import accounts, procfs
from ...host.files.notes import write
from ...host.programs import Program
from ..starting import boot
from ..states import Kind
from . import exit_reasons, keep_installed, restarter, systemd
from .definition import Definition, Provider, open_own, provide_run_dir

if t.TYPE_CHECKING:
    from ..request import ServiceOptions
    from ..states import ServiceOutcome

MAX_RECORD_BYTES = 1024 * 1024
MAX_OUTPUT_BYTES = 10 * 1024 * 1024
OUTPUT_LINES = 300  # the reason for an exit can be far above the last line
MAX_LINE = 4000  # as long as the built-in manager writes them, with what to do at the end


@dataclass(frozen=True)
class Record:
    """The content of a pid file. ``is_stopped``: a task has asked for the stop, so nothing starts the service again."""

    pid: int
    start_time: int
    boot_id: str
    argv: tuple[str, ...]
    is_stopped: bool = False

    @classmethod
    def read(cls, path: Path) -> Record | None:
        """Read a pid file; None if it is missing or damaged, or belongs neither to this user nor to root."""
        try:
            with open(open_own(path, os.O_RDONLY), "rb") as stream:
                data = parse_json(stream.read(MAX_RECORD_BYTES))
            process = (int(data["pid"]), int(data["start_time"]), str(data["boot_id"]))
            return cls(*process, tuple(data["argv"]), bool(data.get("is_stopped")))
        except (OSError, ValueError, KeyError, TypeError):
            return None

    def is_running(self) -> bool:
        return self.boot_id == procfs.boot_id() and procfs.is_running(self.pid, self.start_time)


class ProcessProvider(Provider):
    """One service as a daemon."""

    def __init__(self, definition: Definition) -> None:
        self._definition = definition
        self._run_dir = definition.run_dir
        self._pid_file = self._run_dir / f"{definition.name}.pid"
        self._lock = self._run_dir / f"{definition.name}.lock"
        self._output = self._run_dir / f"{definition.name}.out"
        self._output_start = 0

    @contextlib.contextmanager
    def lock(self, *, create: bool) -> t.Iterator[None]:
        path = self._lock
        if not create and not self._run_dir.is_dir():
            yield  # nothing was ever started there
            return
        try:
            if create:
                provide_run_dir(self._definition)
            waited = wait_until(
                lambda: restarter.try_lock(path),
                lambda descriptor: descriptor >= 0,
                timeout_s=self._definition.timeout_s,
            )
        except OSError as error:
            raise ServiceError(
                f"cannot be written: {error.strerror}", where=str(path), hint="Run as root, or set run_dir"
            ) from error
        if not waited.ok:
            raise ServiceError(
                f"another run has been working on {self._definition.name} for {waited.elapsed_s:.0f} s",
                where=str(path),
                hint="Wait for it to end",
            )
        try:
            yield
        finally:
            restarter.unlock(path, waited.last)

    def find_contradictions(self, pids: t.Iterable[int]) -> list[str]:
        units = {pid: systemd.unit_of(pid) for pid in pids}
        return [
            f"provider is process, but systemd runs {procfs.describe(pid)} as {unit} and would start it again"
            for pid, unit in units.items()
            if unit
        ]

    def obstacles(self, *, is_dry_run: bool) -> list[str]:
        user, group = self._definition.user, self._definition.group
        if os.geteuid() != 0:
            own = (accounts.get_user_name(os.geteuid()), accounts.get_group_name(os.getegid()))
            return [
                f"only root can start it as {what} {asked}, but this is {mine}"
                for what, asked, mine in zip(("user", "group"), (user, group), own)
                if asked not in (None, mine)
            ]
        if is_dry_run:  # an earlier task may make them
            return []
        wanted = (("user", user, pwd.getpwnam), ("group", group, grp.getgrnam))
        absent = [f"{what} {name}" for what, name, look_up in wanted if name and not _exists(look_up, name)]
        return [f"{account} does not exist on this host" for account in absent]

    def install(self, result: ServiceOutcome, *, present: bool | None, is_dry_run: bool, **_more: object) -> None:
        if present is False and self._pid_file.exists():
            result.change(str(self._pid_file), "exists\n", "")
            if not is_dry_run:
                self._pid_file.unlink(missing_ok=True)

    def status(self) -> str:
        return "stopped" if self.pid() is None else "running"

    def is_active(self) -> bool:
        return self.pid() is not None

    def pid(self) -> int | None:
        record = Record.read(self._pid_file)
        if record and record.is_running():
            return record.pid
        # A run that was killed between the start and the pid file leaves a daemon: no other's child, this command line.
        found = procfs.find(self._definition.argv) if self._definition.argv else []
        return next((pid for pid in found if procfs.parent(pid) in (1, os.getpid())), None)

    def adopt(self, pid: int) -> None:
        record = Record.read(self._pid_file)
        if record is None or not record.is_running():
            self._write_record(pid)

    def reasons(self, pid: int) -> list[str]:
        runs_in, asked = procfs.directory(pid), os.path.realpath(self._definition.directory)
        elsewhere = [f"it runs in {runs_in}, not in {asked}"] if runs_in not in ("", asked) else []
        return [*self._compare_arguments(pid), *elsewhere]

    def _compare_arguments(self, pid: int) -> list[str]:
        record = Record.read(self._pid_file)
        asked = self._definition.argv
        if record is None or record.pid != pid or record.argv == asked:
            return []
        if self._definition.program not in record.argv:
            return [f"it was started as {' '.join(record.argv[:2])}, not as {self._definition.program}"]
        return ["it was started with other arguments than the given ones"]  # which may be secret

    def start(self) -> None:
        if _read_size(self._output) > MAX_OUTPUT_BYTES:
            self._output.replace(self._output.with_suffix(".out.1"))
        self.listen()
        try:
            with open(open_own(self._output, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644), "ab") as output:
                record = self._write_record(_spawn(self._definition, output))
                if record and self._definition.kind == Kind.DATABASE:  # a manager restarts its nodes itself
                    _spawn_restarter(self._definition.name, self._make_order(record), output)
        except OSError as error:
            raise ServiceError(f"cannot be started: {error}", where=self._definition.argv[0]) from error

    def _make_order(self, record: Record) -> restarter.Order:
        return {
            "pid_file": str(self._pid_file),
            "lock": str(self._lock),
            "output": str(self._output),
            "output_start": self._output_start,
            "record": record.__dict__,
            "pattern": exit_reasons.WANTS_RESTART,
            "directory_note": str(history_marker.locate_directory_note(self._definition.config)),
            "check": boot.make_check(self._definition.config, self._definition.argv),
            "launch": _choose_launch(self._definition),
        }

    def cancel_restart(self) -> None:
        record = Record.read(self._pid_file)
        if record and not record.is_stopped:
            self._store(replace(record, is_stopped=True))

    def stop(self) -> None:
        pid = self.pid()
        if pid is not None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGTERM)

    def listen(self) -> None:
        self._output_start = _read_size(self._output)

    def output(self) -> str:
        try:
            with open(open_own(self._output, os.O_RDONLY), "rb") as stream:
                stream.seek(max(self._output_start, _read_size(self._output) - 65536))
                lines = stream.read().decode("utf-8", "replace").splitlines()
        except OSError:
            return ""
        return "\n".join(line[:MAX_LINE] for line in lines[-OUTPUT_LINES:])

    def _write_record(self, pid: int) -> Record | None:
        """Write the pid file of a process, and return its content; None if the process has exited."""
        started = procfs.start_time(pid)
        if started is None:
            return None
        record = Record(pid, started, procfs.boot_id(), self._definition.argv)
        self._store(record)
        return record

    def _store(self, record: Record) -> None:
        write(self._pid_file, restarter.format_record(record.__dict__), 0o644)


def read_last_start(request: ServiceOptions) -> tuple[t.Sequence[str], dict[str, str]]:
    """Return the command line and the environment of the daemon; nothing unless it runs."""
    record = Record.read(Path(request.run_dir) / f"{request.name}.pid")
    return (record.argv, procfs.environment(record.pid)) if record and record.is_running() else ((), {})


def follow_record(request: ServiceOptions) -> ServiceOptions:
    """Return the request with the command line of the last start, and the account of a running daemon."""
    record = Record.read(Path(request.run_dir) / f"{request.name}.pid")
    if record is None:
        return request
    if not keep_installed.keeps_command(
        request.context.redefine or (), is_other_version=keep_installed.is_other_version(request, record.argv)
    ):
        return request
    followed = keep_installed.follow_command(request, record.argv)
    if os.geteuid() == 0 and record.is_running():
        with contextlib.suppress(OSError):  # it has just exited
            process = os.stat(f"/proc/{record.pid}")
            user, group = accounts.get_user_name(process.st_uid), accounts.get_group_name(process.st_gid)
            return replace(followed, user=user, group=group)
    return followed


def _exists(look_up: t.Callable[[str], object], name: str) -> bool:
    try:
        look_up(name)
    except KeyError:
        return False
    return True


def _spawn(definition: Definition, output: t.BinaryIO) -> int:
    """Start a daemon, which outlives this process, and return its pid."""
    return Program(
        definition.argv,
        stdin=subprocess.DEVNULL,
        stdout=output,
        stderr=subprocess.STDOUT,
        preexec_fn=restarter.prepare_process,
        **_choose_launch(definition),
    ).pid


def _spawn_restarter(name: str, order: restarter.Order, output: t.BinaryIO) -> None:
    """Start the restarter of a node. The order has the node's environment, so it goes to stdin with the program."""
    program = Program(
        [sys.executable, "-I", "-S", "-", "restarter", name],
        stdin=subprocess.PIPE,
        stdout=output,
        stderr=subprocess.STDOUT,
        cwd="/",
        start_new_session=True,
    )
    with t.cast("t.BinaryIO", program.stdin) as stream:
        stream.write(f"{inspect.getsource(restarter)}\nwatch(json.loads({json.dumps(order)!r}))\n".encode())


def _choose_launch(definition: Definition) -> dict[str, t.Any]:
    """Return the arguments of Popen that give a daemon its own session, its directory, user and environment."""
    place = {"cwd": definition.directory, "start_new_session": True, "umask": 0o022}
    return {**place, **_choose_user_and_environment(definition)}


def _choose_user_and_environment(definition: Definition) -> dict[str, t.Any]:
    """Return the user and the environment of a daemon, which inherits only PATH from the session."""
    account = pwd.getpwnam(definition.user) if definition.user else accounts.get_own_account()
    environment = {
        "PATH": os.environ.get("PATH", os.defpath),
        "LANG": "C.UTF-8",
        "HOME": account.pw_dir,
        "USER": account.pw_name,
        **definition.environment,
    }
    if os.geteuid() != 0:
        return {"env": environment}
    gid = grp.getgrnam(definition.group).gr_gid if definition.group else account.pw_gid
    groups = os.getgrouplist(account.pw_name, gid)
    return {"env": environment, "user": account.pw_uid, "group": gid, "extra_groups": groups}


def _read_size(path: Path) -> int:
    with contextlib.suppress(FileNotFoundError):
        return path.lstat().st_size
    return 0
