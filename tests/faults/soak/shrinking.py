# SPDX-License-Identifier: GPL-3.0-or-later
"""Shrinking looks for the shortest and plainest sequence that still fails. Each try takes minutes."""

from __future__ import annotations

import typing as t

from tests.faults.soak.steps import Step


def shrink(steps: t.Sequence[Step], fails: t.Callable[[list[Step]], bool]) -> list[Step]:
    """Return a failing sequence that needs each of its steps and troubles. The last of ``steps`` has failed."""
    shortest = list(steps)
    tried = {tuple(shortest)}
    while True:
        for candidate in _simplify(shortest):
            if tuple(candidate) not in tried:
                tried.add(tuple(candidate))
                if fails(candidate):
                    shortest = candidate
                    break
        else:
            return shortest


def _simplify(steps: list[Step]) -> t.Iterator[list[Step]]:
    """Yield simpler sequences with the same last step, the shortest and thus cheapest first."""
    *before, last = steps
    yield [last]
    for step in reversed(before):
        yield [step, last]
    size = len(before) // 2
    while size:
        for start in range(0, len(before), size):
            yield [*before[:start], *before[start + size :], last]
        size //= 2
    for index, step in enumerate(steps):
        for trouble in step.troubles:
            rest = tuple(other for other in step.troubles if other != trouble)
            yield [*steps[:index], step._replace(troubles=rest, at=step.at if rest else ""), *steps[index + 1 :]]
