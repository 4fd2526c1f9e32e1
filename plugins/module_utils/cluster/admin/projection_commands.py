# SPDX-License-Identifier: GPL-3.0-or-later
"""Disables projections before a switch, and enables them on the cluster that runs next."""

from __future__ import annotations

import time
import typing as t

from ...common.wait import wait_until
from .projections import Found, Projection

ENABLE, DISABLE = "enable", "disable"
TIMEOUT_S = 120.0
REPEAT_S = 10.0  # a busy server carries out a command even after it has answered with a timeout
CALM_S = 3.0  # a projection is Running before it faults at its first event


def bring_about(
    command: str, names: t.Sequence[str], read: t.Callable[[], Found], send: t.Callable[[str], object]
) -> dict[str, str]:
    """Send a command until each of these projections has obeyed it. Return the state of those that have not, by name.

    A projection of 5.0.11 that was enabled right after the election has faulted at its first event. So only one that
    has stopped is enabled, and one that faults gets a second attempt.
    """
    sent: dict[str, float] = {}
    retried: set[str] = set()

    def is_due(projection: Projection) -> bool:
        if time.monotonic() < sent.get(projection.name, -REPEAT_S) + REPEAT_S:
            return False
        if command == DISABLE:
            return True
        return projection.has_ended or (projection.is_faulted and projection.name not in retried)

    def attempt() -> dict[str, Projection | None]:
        listed = read()
        found = {each.name: each for each in listed or ()}
        late = {name: found.get(name) for name in names if listed is None or not _has_obeyed(found.get(name), command)}
        for projection in filter(None, late.values()):
            if is_due(projection):
                send(projection.name)
                sent[projection.name] = time.monotonic()
                retried.update([projection.name] if projection.is_faulted else ())
        return late

    def is_over(late: dict[str, Projection | None]) -> bool:
        return all(each and each.is_faulted and name in retried for name, each in late.items())

    calm_s = CALM_S if command == ENABLE else 0.0
    late = wait_until(attempt, is_over, timeout_s=TIMEOUT_S, settle_s=calm_s, longest_pause_s=1.0).last
    return {name: f"{each.status} {each.reason}".strip() if each else "not listed" for name, each in late.items()}


def _has_obeyed(projection: Projection | None, command: str) -> bool:
    if command == ENABLE:
        return bool(projection and (projection.is_running or projection.is_misreported))
    return not projection or projection.has_ended or projection.is_faulted or projection.is_misreported


def describe_enabled(names: t.Sequence[str], late: t.Mapping[str, str]) -> list[str]:
    """Return the lines about the result of ``bring_about``."""
    failures = [
        f"The projection {name} does not run. Enable it in the web UI. It is {state}" for name, state in late.items()
    ]
    return [f"{len(names) - len(late)} of {len(names)} projections run again.", *failures]
