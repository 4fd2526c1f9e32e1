# SPDX-License-Identifier: GPL-3.0-or-later
"""Which segments continue a backup, where epochs fork, overlap or are missing."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segments import Segment, find_chain


def make_segment(start: int, end: int, epoch: int = 0, *, after: int = 0, at: int = 0) -> Segment:
    """Return a segment of an epoch that follows the epoch ``after``, and has its record ``at`` a position."""
    return Segment("", 1, "a", epoch, f"e{epoch}", f"e{after}" if epoch else "none", at, start, end, 0)


FIRST, SECOND = make_segment(10, 20), make_segment(20, 30)
ORPHAN = make_segment(90, 99, 9, after=8, at=90)
CHAINS = {
    "no segments": ([], [], True),
    "uploaded twice": ([make_segment(0, 10), FIRST, FIRST], [20], True),
    "replaced by the next epoch": ([FIRST, SECOND, make_segment(15, 40, 1, at=15)], [15, 40], True),
    "an epoch that first completes a chunk": ([FIRST, make_segment(15, 20, 1, at=20)], [15, 20], True),
    "the start of an epoch is missing": ([FIRST, SECOND, make_segment(30, 40, 1, at=20)], [20], False),
    "the end of an epoch is missing": ([FIRST, make_segment(30, 40, 1, at=30)], [20], False),
    "epochs before a missing one": ([FIRST, make_segment(10, 40, 1, at=10), ORPHAN], [40], False),
    "a fork before the backup": ([FIRST, make_segment(5, 40, 1, at=5), ORPHAN], [20], False),
    "the child of another epoch": ([FIRST, make_segment(20, 40, 3, after=2, at=20)], [20], False),
    "an epoch that follows itself": ([FIRST, make_segment(20, 40, 1, after=1, at=20)], [20], False),
}


@pytest.mark.parametrize(("listed", "ends", "is_complete"), CHAINS.values(), ids=CHAINS)
def test_a_chain_neither_mixes_branches_nor_hides_a_gap(
    listed: list[Segment], ends: list[int], is_complete: bool
) -> None:
    chain = find_chain(10, "e0", listed)
    assert chain
    assert ([each.end for each in chain.segments], chain.is_complete) == (ends, is_complete)


def test_a_chain_ends_with_the_requested_segment() -> None:
    assert find_chain(10, "e0", [FIRST, SECOND], FIRST) == ([FIRST], True)
