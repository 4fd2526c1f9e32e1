# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets only one stop, or one long job, go on in a cluster: by the managers' lease, or without managers by a claim."""

from __future__ import annotations

import typing as t

from ...common.errors import Problem
from ...common.wait import wait_until
from .lease import LeaseHeld

if t.TYPE_CHECKING:
    from ...common.endpoint import Endpoint
    from .claim import Claim
    from .lease import LeaseClient


class Exclusion(t.Protocol):
    """The right of one process to go ahead. The methods stand in the order of their use, and raise LeaseHeld."""

    @property
    def unseen(self) -> t.Mapping[Endpoint, str]:
        """The nodes that do not know of it, each with the reason."""

    @property
    def covers_the_decision(self) -> bool:
        """True if it holds from ``reserve`` on. Otherwise others can have stopped a node until ``secure``."""

    def reserve(self) -> bool:
        """Get ready to decide; return False if the managers know no leases."""

    def secure(self, nodes: t.Sequence[Endpoint], /) -> bool:
        """Make sure that no one else goes ahead from now on; return False if the reservation was lost."""

    def extend(self, seconds: float, /) -> None:
        """Keep it for so much longer. Call it at least every third of ``LEASE_S``."""

    def release(self) -> None:
        """Let others go ahead."""


class ByLease:
    """An exclusion that a majority of the managers grant for ``seconds``. ``breaks``: an owner whose lease ends."""

    covers_the_decision = True
    unseen: t.Mapping[Endpoint, str] = {}

    def __init__(self, client: LeaseClient, *, seconds: float, wait_s: float, breaks: str) -> None:
        self._client, self._seconds, self._wait_s, self._breaks = client, seconds, wait_s, breaks

    def reserve(self) -> bool:
        if self._breaks:
            self._client.end(self._breaks)
            self._breaks = ""

        def attempt() -> LeaseHeld | bool:
            try:
                return self._client.take(self._seconds)
            except LeaseHeld as refusal:
                return refusal

        waited = wait_until(attempt, lambda got: not isinstance(got, LeaseHeld), timeout_s=self._wait_s)
        if isinstance(waited.last, LeaseHeld):
            raise waited.last
        return waited.last

    def secure(self, _nodes: t.Sequence[Endpoint]) -> bool:
        return self._client.renew(self._seconds)

    def extend(self, seconds: float) -> None:
        self._client.take(seconds)

    def release(self) -> None:
        self._client.release()


class ByClaim:
    """An exclusion by connections to the nodes. ``explain`` makes the refusal from the rivals."""

    covers_the_decision = False

    def __init__(self, claim: Claim, *, wait_s: float, explain: t.Callable[[list[Endpoint]], LeaseHeld]) -> None:
        self._claim, self._wait_s, self._explain = claim, wait_s, explain
        self._nodes: t.Sequence[Endpoint] = ()

    @property
    def unseen(self) -> t.Mapping[Endpoint, str]:
        return self._claim.unseen

    def reserve(self) -> bool:
        self.release()  # a claim is not held during a decision
        return True

    def secure(self, nodes: t.Sequence[Endpoint]) -> bool:
        waited = wait_until(lambda: self._claim.attempt(nodes), lambda rivals: not rivals, timeout_s=self._wait_s)
        if not waited.ok:
            raise self._explain(waited.last)
        self._nodes = nodes
        return True

    def extend(self, _seconds: float) -> None:
        if self._nodes:
            self._claim.renew(self._nodes)

    def release(self) -> None:
        self._nodes = ()
        self._claim.drop()


def report_rival(text: str, where: str) -> LeaseHeld:
    """Make the refusal for one whose claim has met another."""
    return LeaseHeld.of(Problem("lease-held", text, "Wait for it to end", where))
