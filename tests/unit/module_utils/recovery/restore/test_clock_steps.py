# SPDX-License-Identifier: GPL-3.0-or-later
"""A time that the segments pass twice is refused, as it is in a log on the hosts."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import parse_point
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segments import list_segments
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_cut, stored_task
from tests.unit.module_utils.recovery.restore.test_readme import Bucket, at

TIME = "2026-12-18T12:10:00Z"


def upload(bucket: Bucket, segments: list[list[int]]) -> None:
    """Store a backup, and then a segment for each list of the minutes at which its events are written."""
    site = bucket.deploy("es1")
    at(1, site).write("1")
    at(2, site).back_up()
    for minutes in segments:
        for minute in minutes:
            with at(minute, site)._writing() as writer:
                writer.write(b"%d" % minute)
        site.upload()


def find(bucket: Bucket, *, is_named: bool) -> list[str]:
    name = stored_task.require_latest(bucket.open()) if is_named else ""
    return bucket.restore(bucket.ask("find_stored_point", until=TIME, backup=name)["exact"])


@pytest.mark.parametrize("is_named", [False, True])
@pytest.mark.parametrize(
    "segments",
    [
        [[5, 11, 9, 12]],
        [[5, 11], [9, 12]],
        [[5, 11], [12], [9, 13]],
        [[5, 12], [9], [11]],
        [[5, 20], [21], [22], [23], [9, 11], [12]],
    ],
)
def test_a_time_that_is_passed_twice_is_refused(bucket: Bucket, segments: list[list[int]], is_named: bool) -> None:
    upload(bucket, segments)
    with pytest.raises(EventStoreError) as refusal:
        find(bucket, is_named=is_named)
    assert list(refusal.value.codes) == ["time-ambiguous"]


@pytest.mark.parametrize("is_named", [False, True])
@pytest.mark.parametrize("segments", [[[5, 13], [11, 14]], [[5, 13], [12], [11]]])
def test_a_step_that_ends_after_the_time_hinders_nothing(
    bucket: Bucket, segments: list[list[int]], is_named: bool
) -> None:
    upload(bucket, segments)
    assert find(bucket, is_named=is_named) == ["1", "5"]


def test_a_corrupt_segment_after_the_time_hinders_nothing(bucket: Bucket) -> None:
    upload(bucket, [[5, 11], [12]])
    last = max(bucket.root.glob("segments/*/*/*"))
    last.write_bytes(bytes(last.stat().st_size))
    found = stored_task.look_around(bucket.open(), parse_point(TIME, where="test")).at
    assert bucket.restore(found.exact) == ["1", "5"]


def test_a_segment_that_overlaps_the_one_with_the_time_is_no_step(bucket: Bucket) -> None:
    upload(bucket, [[5, 11]])
    (segment,) = list_segments(bucket.open())
    point = parse_point(TIME, where="test")
    stored_cut.require_unique_time(bucket.open(), point, segment.end - 1, [segment])
    with pytest.raises(EventStoreError, match="stepped back"):
        stored_cut.require_unique_time(bucket.open(), point, segment.start, [segment])
