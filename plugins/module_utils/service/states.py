# SPDX-License-Identifier: GPL-3.0-or-later
"""The states to which a service can be brought, what each takes, and what came of it; the same on Linux and Windows."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

# States in which the service is installed, and those for which running nodes are stopped.
PRESENT = ("started", "restarted", "installed")
STOPS = ("stopped", "restarted", "absent")
# The steps that the controller asks for before a stop. Neither changes anything.
DISCOVER, REHEARSE = "discover", "rehearse"


def may_be_installed(arguments: t.Mapping[str, t.Any]) -> bool:
    """Tell whether the arguments of a task leave it to the installed unit to say what the service is."""
    defines = any(arguments.get(option) for option in ("executable", "wrapper", "replaces", "upgrade", "start_empty"))
    state = arguments.get("state") or "started"
    if defines or state in ("installed", "absent"):
        return False
    return not (state == "stopped" and arguments.get("kind") and arguments.get("cluster"))


class Steps(t.NamedTuple):
    """The steps to a state.

    ``ends``: the service is not to run afterwards. ``stops``: something runs that must be stopped. ``starts``: the
    service must be started.
    """

    ends: bool
    stops: bool
    starts: bool


def choose_steps(state: str, *, is_up: bool, runs: bool) -> Steps:
    """Work out the steps that bring a service to ``state``.

    ``is_up``: the service itself runs; ``runs``: any of its processes runs, or is about to.
    """
    starts = state == "restarted" or (state == "started" and not is_up)
    return Steps(ends=state in ("stopped", "absent"), stops=runs and state in STOPS, starts=starts)


@dataclass
class Outcome:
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
