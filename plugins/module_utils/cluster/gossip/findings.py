# SPDX-License-Identifier: GPL-3.0-or-later
"""The findings of the rules in one sweep: problems, and doubts, which become problems if they persist.

One sweep can deceive: a leader that wakes up answers /info and not yet /gossip, and two are leader for 1.6 s after an
election (measured on 5.0.11). So advice that harms where it is wrong is a ``Doubt`` until it has stood for a while.
"""

from __future__ import annotations

import typing as t

from ...common.errors import Problem
from ...common.sentences import join_names

if t.TYPE_CHECKING:
    from ...common.endpoint import Endpoint
    from .members import Member
    from .view import ServerView, View


class Doubt(t.NamedTuple):
    """A problem of ``nodes`` that is reported only if it persists; until then ``provisional`` is reported."""

    nodes: tuple[Endpoint, ...]
    problem: Problem
    provisional: Problem

    @property
    def name(self) -> tuple[object, ...]:
        return self.problem.code, *self.nodes


Finding = t.Union[Problem, Doubt]
Findings = t.Iterator[Finding]

# After a thaw real nodes answer wholly within 1 to 4 s, and after a rejoin two were leader for 1.6 s.
CONFIRM_AFTER_S = 4.0
ASK_AGAIN = "Check again before you stop or change anything"
# A process that waits for its disk cannot be killed, and rejoins by itself when the disk answers (measured on 24.10).
HUNG_DISK = "If that disk hangs, repair it or reboot the host; a restart of the node does not help"


class Doubts:
    """Confirms the doubts that were in every sweep for ``CONFIRM_AFTER_S``; ``open``: some are not confirmed yet."""

    def __init__(self) -> None:
        self.open = False
        self._since: dict[tuple[object, ...], float] = {}

    def settle(self, findings: t.Sequence[Finding], now: float) -> list[Problem]:
        """Return the problems to report after this sweep; ``now`` is on the monotonic clock."""
        names = [finding.name for finding in findings if isinstance(finding, Doubt)]
        self._since = {name: self._since.get(name, now) for name in names}
        confirmed = {name for name, since in self._since.items() if now - since >= CONFIRM_AFTER_S}
        self.open = len(confirmed) < len(self._since)
        return [_choose_problem(finding, confirmed) for finding in findings]


def _choose_problem(finding: Finding, confirmed: t.Container[tuple[object, ...]]) -> Problem:
    if isinstance(finding, Problem):
        return finding
    return finding.problem if finding.name in confirmed else finding.provisional


def join_titles(views: t.Iterable[View]) -> str:
    """Join the names of the servers that gave these answers, for use in a sentence."""
    return join_names(view.target.title for view in views)


def describe_liveness(server: ServerView | Member) -> str:
    return f"{server.state}, {'alive' if server.is_alive else 'dead'}"
