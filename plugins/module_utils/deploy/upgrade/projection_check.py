# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the projections that ran before an upgrade work under a leader of the new version.

The rule was measured on 24.10.14 and 26.0.3. A broken projection is ``Running`` until it meets its first event, so only
one that has caught up passes. A healthy one can fault on a busy host, so a fault counts only if it recurs.
"""

from __future__ import annotations

import time
import typing as t
from dataclasses import dataclass
from enum import Enum

from ...cluster.admin.client import Unauthorized
from ...cluster.admin.projections import BUSY_S, CONFIRM_S, START_S, Projection, Projections
from ...common.errors import GossipError
from ...common.sentences import group_by_statement
from ...common.wait import wait_until

LONGEST_S = 300.0
# The last percent of a large input is many events, so the projections are watched a little longer.
SETTLE_S = 5.0
POLL_S = 0.5
_TOO_SLOW = "took too long"  # the server has no code for this fault
_NOT_RETRIED = (
    "The fault may be temporary, but the playbook has no permission to retry the projection: first enable it in the "
    "web UI, and run this again"
)


class Verdict(Enum):
    """The result for one projection, as the operator reads it."""

    PASSED = "passed"
    UNTESTED = "untested, because they have processed no event"
    UNDECIDED = "undecided, because they were not seen to catch up"
    STOPPED = "not checked, because they are disabled or gone"
    BROKEN = "broken"


@dataclass
class Trial:
    """What was seen of one projection under one leader.

    ``retry_until``: up to this time, a fault may still be the one from before the last ``enable``.
    """

    name: str
    verdict: Verdict = Verdict.UNDECIDED
    reason: str = ""
    enables: int = 0
    retry_until: float = 0.0
    faulted_at: float = 0.0
    shows_progress: bool = True
    shows_idle_progress: bool = True

    def observe(self, seen: Projection | None, now: float) -> bool:
        """Take one sample, and tell whether the projection is to be enabled again."""
        if self.verdict is Verdict.BROKEN:
            return False
        if seen is None or seen.has_ended:
            self.verdict = Verdict.STOPPED
            return False
        if seen.is_misreported:  # it works, and its statistics say nothing
            self.verdict, self.shows_progress, self.reason = Verdict.UNDECIDED, False, ""
            return False
        self.shows_progress = seen.engine != 2 and (self.shows_idle_progress or seen.percent >= 0)
        if seen.is_caught_up or (seen.is_running and self.verdict in (Verdict.PASSED, Verdict.UNTESTED)):
            self.verdict = Verdict.PASSED if seen.progress.processed else Verdict.UNTESTED
        else:
            self.verdict = Verdict.UNDECIDED
        if "Faulted" not in seen.status:
            self.retry_until = 0.0
            return False
        self.reason, self.faulted_at = seen.reason or seen.status, now
        if not seen.is_faulted or now < self.retry_until:  # while it is stopping, it has no reason yet
            return False
        if self.enables and _TOO_SLOW not in seen.reason:
            self.verdict = Verdict.BROKEN
        return self.verdict is not Verdict.BROKEN

    def conclude(self, now: float) -> None:
        """When the time is up, count a projection as broken if it is faulted, or is between two of many faults."""
        recent_s = START_S if self.enables > 1 else SETTLE_S
        if self.verdict is Verdict.UNDECIDED and self.reason and now - self.faulted_at < recent_s:
            self.verdict = Verdict.BROKEN


def list_running(leader: Projections) -> list[str] | None:
    """Return the projections that are expected to run after an upgrade; None if the leader does not say."""
    if leader.are_off():
        return []
    found = wait_until(leader.settled, lambda found: found is not None, timeout_s=BUSY_S).last
    if found is None or leader.needs_user:
        return None
    return [each.name for each in found if not (each.has_ended or each.is_stuck or "Faulted" in each.status)]


def check_projections(
    leader: Projections, names: t.Sequence[str], is_deposed: t.Callable[[], bool]
) -> list[Trial] | None:
    """Watch these projections until each is decided or the time is up; return None if there was an election.

    Raise Unauthorized if the leader does not accept the user, and GossipError if it never lists any projection.
    """
    if leader.are_off():
        return [Trial(name, Verdict.STOPPED) for name in names]
    shows_idle_progress = leader.shows_idle_progress()
    trials = [Trial(name, shows_idle_progress=shows_idle_progress) for name in names]
    began, has_answered = time.monotonic(), False

    def sample() -> bool:
        nonlocal has_answered
        found = leader.read()
        if leader.needs_user:
            raise Unauthorized("the leader needs a valid user to list them", hint="Check eventstore_admin_password")
        if is_deposed():
            raise _Election
        if not found:  # a working leader lists at least the system projections
            return False
        has_answered = True
        listed, now = {each.name: each for each in found}, time.monotonic()
        for trial in trials:
            if trial.observe(listed.get(trial.name), now):
                _enable(leader, trial)
        undecided = [trial for trial in trials if trial.verdict is Verdict.UNDECIDED]
        return not any(
            trial.shows_progress or trial.retry_until or now - max(began, trial.faulted_at) < START_S
            for trial in undecided
        )

    try:
        waited = wait_until(sample, bool, timeout_s=LONGEST_S, settle_s=SETTLE_S, longest_pause_s=POLL_S)
    except _Election:
        return None
    if not has_answered:
        raise GossipError(f"the leader has not listed them in {LONGEST_S:g} s", hint="Read its log")
    for trial in () if waited.ok else trials:
        trial.conclude(time.monotonic())
    return trials


class _Election(Exception):
    """Every projection starts anew, so the samples so far prove nothing."""


def _enable(leader: Projections, trial: Trial) -> None:
    try:
        leader.send_command(trial.name, "enable")
        patience_s = CONFIRM_S
    except Unauthorized:  # always up to 5.x, because the password is sent over TLS only
        trial.verdict = Verdict.BROKEN
        trial.reason = f"{trial.reason.rstrip('.')}. {_NOT_RETRIED}"
        return
    except GossipError:  # a busy server carries out a command after its timeout
        patience_s = BUSY_S
    trial.enables += 1
    trial.retry_until = time.monotonic() + patience_s


def format_verdicts(trials: t.Sequence[Trial], version: str) -> t.Iterator[str]:
    """Yield how many projections have passed, and the names of the others."""
    groups = group_by_statement((trial.verdict, trial.name) for trial in trials)
    yield f"{len(groups.pop(Verdict.PASSED, ()))} of {len(trials)} projections have passed on {version}"
    for verdict, names in groups.items():
        yield f"- {verdict.value}: {', '.join(names)}"
