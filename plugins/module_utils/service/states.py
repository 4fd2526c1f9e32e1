# SPDX-License-Identifier: GPL-3.0-or-later
"""The states to which a service can be brought, what each takes, and what came of it; the same on Linux and Windows."""

from __future__ import annotations

import enum
import typing as t
from dataclasses import dataclass, field


class Choice(str, enum.Enum):
    """A value of an option. It formats as that value in any Python, like ``enum.StrEnum``, which 3.9 lacks."""

    def __str__(self) -> str:
        return str(self.value)

    @classmethod
    def list_choices(cls) -> list[str]:
        return [member.value for member in cls if member.value]


class State(Choice):
    STARTED = "started"
    STOPPED = "stopped"
    RESTARTED = "restarted"
    RELOADED = "reloaded"
    INSTALLED = "installed"
    ABSENT = "absent"


class Kind(Choice):
    OMITTED = ""  # the installed service says what it runs
    MANAGER = "manager"
    DATABASE = "database"


class ProviderName(Choice):
    AUTO = "auto"
    SYSTEMD = "systemd"
    WINDOWS = "windows"
    PROCESS = "process"


class Part(Choice):
    """A part of an installed service that a task may redefine."""

    ALL = "all"
    VERSION = "version"
    ENVIRONMENT = "environment"
    DIRECTORIES = "directories"


class Step(Choice):
    """What the controller asks for before the task itself. None of them changes anything."""

    DISCOVER = "discover"
    REHEARSE = "rehearse"
    READ_PORTS = "read-ports"


# States in which the service is installed, and those for which running nodes are stopped.
PRESENT = (State.STARTED, State.RESTARTED, State.INSTALLED)
STOPS = (State.STOPPED, State.RESTARTED, State.ABSENT)


def may_be_installed(arguments: t.Mapping[str, t.Any]) -> bool:
    """Tell whether the arguments of a task leave it to the installed unit to say what the service is."""
    defines = any(arguments.get(option) for option in ("executable", "wrapper", "replaces", "upgrade", "start_empty"))
    state = arguments.get("state") or State.STARTED
    if defines or state in (State.INSTALLED, State.ABSENT):
        return False
    return not (state == State.STOPPED and arguments.get("kind") and arguments.get("cluster"))


class Steps(t.NamedTuple):
    """The steps to a state.

    ``ends``: the service is not to run afterwards. ``stops``: something runs that must be stopped. ``starts``: the
    service must be started.
    """

    ends: bool
    stops: bool
    starts: bool


def choose_steps(state: State, *, is_up: bool, runs: bool) -> Steps:
    """Work out the steps that bring a service to ``state``.

    ``is_up``: the service itself runs; ``runs``: any of its processes runs, or is about to.
    """
    starts = state == State.RESTARTED or (state == State.STARTED and not is_up)
    return Steps(ends=state in (State.STOPPED, State.ABSENT), stops=runs and state in STOPS, starts=starts)


@dataclass
class ServiceOutcome:
    """The result of a task. ``before`` and ``after`` make its diff; ``answer`` is what the service answered.

    ``reload_needed``: how it differs from its files where a reload is enough. ``handed_over``: the report of
    ``stopping/as_node.py``.
    """

    changed: bool = False
    before: str = ""
    after: str = ""
    answer: dict[str, t.Any] = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)
    seen: dict[str, t.Any] = field(default_factory=dict)
    reload_needed: list[str] = field(default_factory=list)
    is_alone: bool = False  # it was started, and was not seen to join a cluster
    is_outside: bool = False  # and it is a voter that waits for a leader, not one that still opens its database
    handed_over: dict[str, t.Any] = field(default_factory=dict)

    def change(self, what: str, before: str, after: str) -> None:
        """Note that ``what`` changes; empty where there is nothing before, or after."""
        self.changed = True
        self.before += f"{what}:\n{before}" if before else ""
        self.after += f"{what}:\n{after}" if after else ""
