# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Finds projections that are stalled although all nodes are in sync, and enables them again.

Measured on 24.10.14 and 26.1.0: after an election one can be faulted, because its script took too long once, or all
are, after a leadership of some milliseconds. Both last until someone enables them or another node leads. Every node
asks the leader, any user may ask, and there is no answer at all in the first seconds of a leadership.
"""

from __future__ import annotations

import re
import typing as t
from urllib.parse import quote

from ansible_collections.eventstore.cluster.plugins.module_utils.admin.client import Admin, Change
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import FormatError, Playbook, Problem, Remedy
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.members import MASTERS
from ansible_collections.eventstore.cluster.plugins.module_utils.untrusted_input import make_printable, parse_json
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
CORRECT_QUERY = "Correct its query, or set state: absent"
DEFINE = Remedy("To apply the corrected entry", Playbook("definitions"))
ELECT = Remedy("To let a new leader load the projections", Playbook("move_leader"))
_AFTER_ELECTION = "That is normal for a minute after an election: check again"
_IF_IT_PERSISTS = Remedy("If it persists", Playbook("move_leader"))
ENABLE = Remedy("To enable the projections again", Playbook("status", {"enable_projections": "true"}))


class Projection(t.NamedTuple):
    """A projection as the leader lists it. ``reason``: why it is faulted."""

    name: str
    status: str
    reason: str = ""

    @property
    def is_faulted(self) -> bool:
        """Tell whether the projection should run, but has stopped at an error."""
        return self.status.startswith("Faulted") and not self.is_disabled

    @property
    def is_disabled(self) -> bool:
        """Tell whether an operator has stopped the projection. With a syntax error it stays ``Faulted/Stopped``."""
        return self.status.startswith(("Stopped", "Faulted/Stopped")) and ENABLED not in self.status

    @property
    def is_stuck(self) -> bool:
        """Tell whether the projection is enabled, but not started. A normal start passes these states briefly."""
        return self.status == LOADED or (self.status.startswith("Stopped") and ENABLED in self.status)

    @property
    def is_settled(self) -> bool:
        """Tell whether the projection runs, or is not meant to."""
        return self.is_disabled or self.status.startswith(("Running", "Completed", "Aborted"))


Found = t.Optional[list[Projection]]


class Projections:
    """The projections of one cluster, queried at its leader. ``read`` returns None if the leader does not answer.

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
        """Return the projections once all run or are disabled, or after ``CONFIRM_S``; None if the leader changed."""
        found = wait_until(self.read, _are_all_settled, timeout_s=CONFIRM_S, longest_pause_s=LONGEST_PAUSE_S).last
        return found if _are_all_settled(found) or self._is_still_leader() else None

    def enable(self, names: t.Sequence[str]) -> Found:
        """Enable these projections again, and return the state of all afterwards."""
        for name in names:
            self._admin.change(self._leader, Change("POST", f"/projection/{quote(name)}/command/enable", {}, "enabled"))
        return self.settled()

    def _get(self, path: str) -> t.Any:
        return self._admin.get([self._leader], path, as_user=False, timeout_s=ANSWER_S)[0]

    def _is_still_leader(self) -> bool:
        result = self._get("/info")
        state = "" if result.error else str(_get_field(parse_json(result.body), "state"))
        return state.lower() in {name.lower() for name in MASTERS}


def parse(body: bytes) -> Found:
    """Return the projections in the body of an answer; None if it is no list of projections."""
    try:
        return read(parse_json(body))
    except FormatError:
        return None


def read(answer: object) -> Found:
    """Return the projections in a parsed answer. At first some fields can be missing, but never name and status."""
    listed = _get_field(answer, "projections")
    if not isinstance(listed, list):
        return None
    return [Projection(*(_read_text(entry, key) for key in ("name", "status", "stateReason"))) for entry in listed]


def _read_text(entry: object, key: str) -> str:
    """Return a field on one line: the reason of a fault has several."""
    return make_printable(re.sub(r"[\r\n\t]+", " ", str(_get_field(entry, key) or "")), 300)


def _get_field(value: object, key: str) -> object:
    return value.get(key) if isinstance(value, dict) else None


def _are_all_settled(found: Found) -> bool:
    return found is not None and all(projection.is_settled for projection in found)


def find_projection_problems(found: Found, enabled: t.Collection[str] = ()) -> t.Iterator[Problem]:
    """Yield a problem for each stalled projection. ``enabled``: those that were stalled and were enabled again."""
    if found is None:
        yield Problem(
            "projections-unknown",
            f"the leader gave no stable answer about projections within {CONFIRM_S:g} s",
            _AFTER_ELECTION,
            remedies=[_IF_IT_PERSISTS],
        )
        return
    faulted = [projection for projection in found if projection.is_faulted]
    stopped = [projection.name for projection in faulted if ALL_STOPPED in projection.reason]
    if stopped:
        yield Problem(
            "projections-faulted",
            f"{', '.join(stopped)} are stalled since an election: {ALL_STOPPED}",
            "",
            remedies=[ENABLE],
        )
    for projection in faulted:
        if projection.name not in stopped:
            yield Problem(
                "projections-faulted",
                f"{projection.name} is {projection.status}: {projection.reason or 'no reason given'}",
                _advise_on_fault(projection),
                remedies=[ENABLE],
            )
    yield from (
        _report_not_started(projection) for projection in found if not (projection.is_settled or projection.is_faulted)
    )
    again = [projection.name for projection in found if projection.name in enabled and not projection.is_faulted]
    if again:
        yield Problem(
            "projections-enabled",
            f"enabled again: {', '.join(again)}, which had stalled after an election",
            "If this comes back, set a larger ProjectionExecutionTimeout",
        )


def _report_not_started(projection: Projection) -> Problem:
    text = f"{projection.name} is {projection.status} after {CONFIRM_S:g} s, neither running nor stopped"
    if not projection.is_stuck:
        return Problem("projections-unknown", text, _AFTER_ELECTION, remedies=[_IF_IT_PERSISTS])
    hint = (
        "Check that RunProjections is All. Then set its checkpoint_unhandled_bytes_threshold to at least its "
        "checkpoint_handled_threshold, before the next election"
    )
    if projection.status == LOADED:
        return Problem("projections-stuck", text, advise_on_loaded(projection.name), remedies=[DEFINE, ELECT])
    return Problem("projections-stuck", text, hint, remedies=[DEFINE])


def advise_on_loaded(name: str) -> str:
    """Return the hint for a projection that stays ``Loaded``, for either reason (seen to work on 26.1.0)."""
    return (
        f"If it was disabled with an error in its JavaScript: {CORRECT_QUERY}. If its "
        f"checkpointUnhandledBytesThreshold is below its checkpointHandledThreshold: {advise_on_thresholds(name)}"
    )


def advise_on_thresholds(name: str) -> str:
    """Return the hint for a projection that stays ``Loaded`` because its stored thresholds are wrong."""
    return (
        f"Append the last event of the stream $projections-{name} again, with the same type and a "
        "checkpointUnhandledBytesThreshold of at least checkpointHandledThreshold"
    )


def _advise_on_fault(projection: Projection) -> str:
    if "took too long" in projection.reason:
        return "If it comes back, set a larger ProjectionExecutionTimeout"
    return "Correct its script or the events that it fails at"


__all__ = [
    "CORRECT_QUERY",
    "DEFINE",
    "ELECT",
    "LOADED",
    "Projection",
    "Projections",
    "advise_on_loaded",
    "advise_on_thresholds",
    "find_projection_problems",
    "parse",
    "read",
]
