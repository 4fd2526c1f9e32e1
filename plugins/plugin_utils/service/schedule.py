# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts have a turn in the running playbook, and how far each has come. ``steps/turn.py`` takes the turns."""

from __future__ import annotations

import enum
import typing as t
from dataclasses import dataclass

from ...module_utils.host.coordination import Notes
from ..common.remote import notes

if t.TYPE_CHECKING:
    from ..common.action import Action


@dataclass(frozen=True)
class Turn:
    """What a playbook has decided for one host, before its first stop."""

    done: str  # names the work in the summary after a failure, such as patched; empty: there is no summary
    is_needed: bool = True
    services: t.Sequence[str] = ()  # those that the work is about, if it chooses any
    is_restart: bool = False  # the summary then counts a host that needs none as done
    is_rehearsed: bool = False  # a dry run takes the turn too
    runs_hooks: bool = True
    spares_leader: bool = True  # it waits for the other hosts if this one has the leader
    is_alone: bool = True  # no other host has its turn meanwhile, so those that have begun are done


class Stage(enum.Enum):
    IDLE = "idle"  # this run takes no turn
    DUE = "due"
    POSTPONED = "postponed"  # it had the leader at its turn, and gets another one after all others
    BEGUN = "begun"  # a turn that fails ends the playbook, so for any later turn this one is done
    WORKED = "worked"  # only the hooks after the work are left


_TURNS = Notes[Turn]("turn", lasts_for_playbook=True)
_STAGES = Notes[Stage]("stage of the turn", lasts_for_playbook=True)


def assign(action: Action, host: str, turn: Turn) -> None:
    """Record the decision for a host. Assign a turn also to a host that does not need it."""
    notes.keep(_TURNS.of(host), turn)
    advance(host, Stage.DUE if turn.is_needed and (turn.is_rehearsed or not action.is_dry_run) else Stage.IDLE)


def advance(host: str, stage: Stage) -> None:
    notes.keep(_STAGES.of(host), stage)


def find_turn(host: str) -> Turn | None:
    """Return the turn of a host; None if it has dropped out before the decision, or is outside --limit."""
    return notes.recall(_TURNS.of(host))


def find_stage(host: str) -> Stage:
    return notes.recall(_STAGES.of(host)) or Stage.IDLE


def list_needing(hosts: t.Iterable[str]) -> list[str]:
    """List the hosts that a real run would stop."""
    return [host for host in hosts if (turn := find_turn(host)) and turn.is_needed]


def list_waiting(hosts: t.Iterable[str]) -> list[str]:
    """List the hosts whose turn is still to come."""
    return [host for host in hosts if find_stage(host) in (Stage.DUE, Stage.POSTPONED)]


def list_unworked(hosts: t.Iterable[str]) -> list[str]:
    """List those of the hosts in a turn with hooks whose work is not done."""
    return [host for host in hosts if find_stage(host) is not Stage.WORKED]


def is_followed(action: Action) -> bool:
    """Tell whether the action's host is in its turn, and another host will have one after it."""
    return find_stage(action.host) is Stage.BEGUN and bool(list_waiting(action.variables["ansible_play_hosts"]))
