# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Projections that stand still while all nodes are in sync, and how they go on.

Measured on 24.10.14 and 26.1.0: after an election one can be faulted, because its script took too long once, or all
are, after a leadership of some milliseconds. Both last until someone enables them or another node leads. Every node
asks the leader, any user may ask, and there is no answer at all in the first seconds of a leadership.
"""

from __future__ import annotations

import re
import typing as t
from urllib.parse import quote

from ansible_collections.eventstore.cluster.plugins.module_utils.admin.client import Admin, Change
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import FormatError, Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.members import MASTERS
from ansible_collections.eventstore.cluster.plugins.module_utils.untrusted_input import parse_json, printable
from ansible_collections.eventstore.cluster.plugins.module_utils.wait import wait_until

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.view import Target

PATH = "/projections/any"
ANSWER_S = 3.0
# Faulted for so long under one leader is no state of its first seconds; after a command they run within 5 s.
CONFIRM_S = 10.0
LONGEST_PAUSE_S = 1.0
ALL_STOPPED = "EventReaderCoreService is stopped"
LOADED, ENABLED = "Loaded", "(Enabled)"
ENABLE = "Run playbook eventstore.cluster.status with -e enable_projections=true"


class Projection(t.NamedTuple):
    """``reason``: why it is faulted."""

    name: str
    status: str
    reason: str = ""

    @property
    def is_faulted(self) -> bool:
        """Whether it is wanted, and has stopped at an error."""
        return self.status.startswith("Faulted") and not self.is_disabled

    @property
    def is_disabled(self) -> bool:
        """Whether an operator has stopped it. One with a syntax error stays ``Faulted/Stopped`` then."""
        return self.status.startswith(("Stopped", "Faulted/Stopped")) and ENABLED not in self.status

    @property
    def is_stuck(self) -> bool:
        """Whether it is enabled, and nodes do not start it. On its way to Running, each passes these in a moment."""
        return self.status == LOADED or (self.status.startswith("Stopped") and ENABLED in self.status)

    @property
    def is_settled(self) -> bool:
        """Whether it runs, or is not meant to."""
        return self.is_disabled or self.status.startswith(("Running", "Completed", "Aborted"))


Found = t.Optional[list[Projection]]


class Projections:
    """Those of one cluster, asked at its leader. ``read`` gives None where that gives no answer.

    ``only_system``: the nodes are planned to run system projections only, so the others are left out.
    """

    def __init__(self, leader: Target, admin: Admin, *, only_system: bool = False) -> None:
        self._leader, self._admin, self._only_system = leader, admin, only_system
        self.needs_user = False

    def read(self) -> Found:
        result = self._get(PATH)
        self.needs_user = result.status == 401
        if result.status in (401, 404):  # 404: the nodes run none
            return []
        if result.error:
            return None
        found = parse(result.body)
        if found and self._only_system:
            return [projection for projection in found if projection.name.startswith("$") or not projection.is_stuck]
        return found

    def settled(self) -> Found:
        """The projections; one that does not run in it has not run for ``CONFIRM_S`` under one leader."""
        found = wait_until(self.read, _all_go_on, timeout_s=CONFIRM_S, longest_pause_s=LONGEST_PAUSE_S).last
        return found if _all_go_on(found) or self._leads() else None

    def enable(self, names: t.Sequence[str]) -> Found:
        """Enable these again, and give what came of it."""
        for name in names:
            self._admin.change(self._leader, Change("POST", f"/projection/{quote(name)}/command/enable", {}, "enabled"))
        return self.settled()

    def _get(self, path: str) -> t.Any:
        return self._admin.get([self._leader], path, as_user=False, timeout_s=ANSWER_S)[0]

    def _leads(self) -> bool:
        result = self._get("/info")
        state = "" if result.error else str(_field(parse_json(result.body), "state"))
        return state.lower() in {each.lower() for each in MASTERS}


def parse(body: bytes) -> Found:
    """The answer; None for something else."""
    try:
        return read(parse_json(body))
    except FormatError:
        return None


def read(answer: object) -> Found:
    """The same for an answer that is parsed. At first some fields can be missing, never name and status."""
    listed = _field(answer, "projections")
    if not isinstance(listed, list):
        return None
    return [Projection(*(_text(entry, key) for key in ("name", "status", "stateReason"))) for entry in listed]


def _text(entry: object, key: str) -> str:
    """The field on one line: the reason of a fault has several."""
    return printable(re.sub(r"[\r\n\t]+", " ", str(_field(entry, key) or "")), 300)


def _field(value: object, key: str) -> object:
    return value.get(key) if isinstance(value, dict) else None


def _all_go_on(found: Found) -> bool:
    return found is not None and all(projection.is_settled for projection in found)


def problems(found: Found, enabled: t.Collection[str] = ()) -> t.Iterator[Problem]:
    """What stands still. ``enabled``: those that stood still and were enabled again."""
    if found is None:
        yield Problem(
            "projections-unknown",
            f"the leader gave no steady answer about projections within {CONFIRM_S:g} s",
            "That is normal for a minute after an election: check again. If it stays, run playbook "
            "eventstore.cluster.move_leader",
        )
        return
    faulted = [each for each in found if each.is_faulted]
    stopped = [each.name for each in faulted if ALL_STOPPED in each.reason]
    if stopped:
        yield Problem(
            "projections-faulted", f"{', '.join(stopped)} stand still since an election: {ALL_STOPPED}", ENABLE
        )
    for each in faulted:
        if each.name not in stopped:
            yield Problem(
                "projections-faulted", f"{each.name} is {each.status}: {each.reason or 'no reason given'}", _hint(each)
            )
    yield from (
        _not_started(projection) for projection in found if not (projection.is_settled or projection.is_faulted)
    )
    again = [each.name for each in found if each.name in enabled and not each.is_faulted]
    if again:
        yield Problem(
            "projections-enabled",
            f"enabled again: {', '.join(again)}, which stood still since an election",
            "If this comes back, set a larger ProjectionExecutionTimeout",
        )


def _not_started(projection: Projection) -> Problem:
    text = f"{projection.name} is {projection.status} after {CONFIRM_S:g} s, neither running nor stopped"
    if not projection.is_stuck:
        return Problem(
            "projections-unknown",
            text,
            "That is normal for a minute after an election: check again. If it stays, run playbook "
            "eventstore.cluster.move_leader",
        )
    hint = (
        "Check that RunProjections is All. Then give it a checkpoint_unhandled_bytes_threshold that is at least its "
        "checkpoint_handled_threshold, with playbook eventstore.cluster.definitions, before the next election"
    )
    return Problem("projections-stuck", text, way_out(projection.name) if projection.status == LOADED else hint)


def way_out(name: str) -> str:
    """What to do for a projection that stays ``Loaded`` (seen to work on 26.1.0)."""
    return (
        f"Its stored thresholds are wrong. Append the last event of the stream $projections-{name} again, with the "
        "same type and a checkpointUnhandledBytesThreshold of at least checkpointHandledThreshold. Then run playbook "
        "eventstore.cluster.move_leader"
    )


def _hint(projection: Projection) -> str:
    if "took too long" in projection.reason:
        return f"{ENABLE}. If it comes back, set a larger ProjectionExecutionTimeout"
    return f"Correct its script or the events that it fails at. {ENABLE}"


__all__ = ["LOADED", "Projection", "Projections", "parse", "problems", "read", "way_out"]
