# SPDX-License-Identifier: GPL-3.0-or-later
"""A service as it is asked for, and what every provider of services can do with it."""

from __future__ import annotations

import contextlib
import errno
import grp
import os
import pwd
import re
import stat
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ...common import server_traits
from ...common.errors import ServiceError
from ...host.files.directories import give, keep
from ..states import Kind

if t.TYPE_CHECKING:
    from ..states import ServiceOutcome

# What systemd takes as a unit's name without escaping, and every file system as a file's.
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.@-]*")
_ACCOUNT = re.compile(r"[^\s:/%\"'\\-][^\s:/%\"'\\]*")
_VARIABLE = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")


@dataclass(frozen=True)
class Definition:
    """A service as the task asks for it. ``argv`` is empty if the task only stops an existing service.

    ``writable``: the directories that it writes to, in addition to ``run_dir``; empty if no one said so. ``traits``:
    of its version.
    """

    name: str
    kind: Kind
    argv: tuple[str, ...] = ()
    environment: t.Mapping[str, str] = field(default_factory=dict)
    user: str | None = None
    group: str | None = None
    run_dir: Path = Path("/run/eventstore")
    writable: tuple[str, ...] = ()
    timeout_s: float = 60.0
    traits: server_traits.Traits = field(default_factory=server_traits.Traits)
    reset_connections: bool = False  # of its clients, when it is stopped
    is_foreign: bool = False  # someone else wrote the unit, and may set options in any way
    daemon_reload: bool = False  # systemd loads the unit again, even if nothing is started

    def __post_init__(self) -> None:
        if not _NAME.fullmatch(self.name):
            raise ServiceError(
                f"expected letters, digits, '_', '.', '@' and '-', got {self.name!r}",
                where="name",
                hint="A service's name is also the name of files",
            )
        for what, account in (("user", self.user), ("group", self.group)):
            if account is not None and not _ACCOUNT.fullmatch(account):
                raise ServiceError(f"{account!r} is not the name of a {what}", where=what)
        for name, value in self.environment.items():
            if not _VARIABLE.fullmatch(name):
                raise ServiceError(f"{name!r} is not the name of a variable", where="environment")
            if any(char in value for char in "\n\r\0"):
                raise ServiceError(f"the value of {name} has a line break or a NUL", where="environment")
        for path in self.writable:
            if not path.startswith("/") or not path.isprintable():
                raise ServiceError(f"{path!r} is not an absolute path", where="writable")
        for position, argument in enumerate(self.argv):
            if not argument.isprintable():
                raise ServiceError(f"argument {position} of the command line has a control character", where=self.name)

    @property
    def own_dir(self) -> Path | None:
        """The directory below ``run_dir`` that the service itself writes to; all else there is the provider's."""
        return self.run_dir / self.name if self.kind == Kind.MANAGER else None

    @property
    def reload_mark(self) -> Path:
        """A file that has the time of the last reload."""
        return self.run_dir / f"{self.name}.reloaded"

    @property
    def owner(self) -> tuple[int, int]:
        """The uid and gid under which the service runs; -1 where it keeps those of its starter."""
        try:
            account = pwd.getpwnam(self.user) if self.user else None
            gid = grp.getgrnam(self.group).gr_gid if self.group else account.pw_gid if account else -1
        except KeyError:
            return -1, -1  # ``obstacles`` says so
        return account.pw_uid if account else -1, gid

    @property
    def program(self) -> str:
        """The server's program; for a Python archive that is the archive, not the interpreter."""
        return self.argv[1] if self.argv[1:] and self.argv[1].endswith(".pyz") else self.argv[0]

    @property
    def is_dotnet(self) -> bool:
        """True for a node from 20.6 on: a .NET program, which handles signals and locks its database."""
        return self.kind == Kind.DATABASE and not self.traits.managers

    @property
    def config(self) -> str:
        """The configuration file on the command line; empty if there is none."""
        words = [*self.argv, "--config", ""]
        return words[words.index("--config") + 1]

    @property
    def directory(self) -> str:
        """The working directory: a node finds its log.config, web UI and plugins there (measured on 4.1.4 and 5.0.11).

        A manager starts its nodes in the directory of the executable, too; itself it needs none.
        """
        return os.path.dirname(self.program) if self.kind == Kind.DATABASE and self.argv else "/"

    @property
    def title(self) -> str:
        return {Kind.MANAGER: "Event Store Manager", Kind.DATABASE: "Event Store database node"}[self.kind]


class Provider(t.Protocol):
    """The means that starts and stops one service: systemd, or plain processes."""

    unit: str | None = None
    block: Path | None = None  # the file that ``block_starts`` writes, if the provider starts services at boot

    def lock(self, *, create: bool) -> t.ContextManager[None]:  # noqa: ARG002 -- for subclasses
        """Keep other runs away from this service; they wait. ``create``: make the directory of the lock."""
        return contextlib.nullcontext()

    def find_contradictions(self, pids: t.Iterable[int]) -> list[str]:  # noqa: ARG002 -- for subclasses
        """Report the processes of the service that another provider runs."""
        return []

    def obstacles(self, *, is_dry_run: bool) -> list[str]:
        """Report why the service could not start; in check mode, leave out what an earlier task may make."""

    def install(self, result: ServiceOutcome, *, present: bool | None, enabled: bool | None, is_dry_run: bool) -> None:
        """Install or remove the service, enable or disable it, and add that to the diff; None changes nothing.

        The diff has no secrets.
        """

    def is_absent(self) -> bool:
        """Tell whether the service is known not to be installed."""
        return False

    def plan_files(self) -> dict[Path, str]:
        """Return the texts that ``install`` would give to the files of a unit."""
        return {}

    def status(self) -> str:
        """Return the state of the service in the provider's own words."""

    def is_active(self) -> bool:
        """Tell whether the service runs, or is about to."""

    def pid(self) -> int | None:
        """Return the pid of the main process."""

    def members(self) -> list[int]:
        """Return the processes that the provider counts as the service's, children of others among them."""
        return []

    def adopt(self, pid: int) -> None:  # noqa: ARG002 -- for subclasses
        """Make sure that the next run finds the running service."""
        return

    def reasons(self, pid: int) -> list[str]:
        """Report how the running process differs from the definition, as far as only the provider knows."""

    def start(self) -> None:
        """Start the service; it may exit at once."""

    def stop(self) -> None:
        """Ask the service to stop, without waiting for it."""

    def wait_for_stop(self, result: ServiceOutcome, meanwhile: t.Callable[[], object]) -> bool:  # noqa: ARG002 -- for subclasses
        """Wait if the provider carries out the whole stop, and tell whether it does. ``meanwhile`` is called often."""
        return False

    def list_dependants(self) -> list[str]:
        """Return the running units that a stop takes along."""
        return []

    def start_dependants(self, units: t.Sequence[str]) -> None:  # noqa: ARG002 -- for subclasses
        """Start the units that a stop has taken along, as ``systemctl restart`` does."""
        return

    def block_starts(self) -> None:
        """Keep a boot and other services from starting the service, until ``allow_starts``."""
        return

    def allow_starts(self) -> bool:
        """Undo ``block_starts``, and tell whether starts were blocked."""
        return False

    def cancel_restart(self) -> None:
        """Keep a service stopped that has just exited, and that the provider was about to start again."""
        return

    def output(self) -> str:
        """Return the last lines that it printed, since ``start`` or ``listen`` if one of them was called.

        If the main process has exited, only the lines of that process are returned.
        """

    def listen(self) -> None:
        """Let ``output`` give what is printed from now on."""


def provide_run_dir(definition: Definition) -> None:
    """Make ``run_dir``, which root keeps for itself, and in it the directory of the service."""
    uid, gid = definition.owner
    keep(str(definition.run_dir), (uid, -1))
    if definition.own_dir:
        give(str(definition.own_dir), (uid, gid), ())


def open_own(path: Path, flags: int, mode: int = 0o600) -> int:
    """Open a file that only this user or root can have put there; raise OSError for a link or another's file."""
    descriptor = os.open(path, flags | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC, mode)
    status = os.fstat(descriptor)
    if stat.S_ISREG(status.st_mode) and status.st_uid in (0, os.geteuid()) and status.st_nlink == 1:
        os.set_blocking(descriptor, True)
        return descriptor
    os.close(descriptor)
    raise OSError(errno.EPERM, "it is a link, or belongs to another user; remove it", str(path))
