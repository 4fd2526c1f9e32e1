# SPDX-License-Identifier: GPL-3.0-or-later
"""A wait for a starting node lasts as long as the node reads and writes."""

from __future__ import annotations

import itertools
import os

from ansible_collections.eventstore.cluster.plugins.module_utils.host import activity


def test_reading_counts_as_work() -> None:
    before = activity.count_steps([os.getpid(), 0])
    with open("/dev/zero", "rb", buffering=0) as stream:
        stream.read(activity.STEP_BYTES)
    assert activity.count_steps([os.getpid()]) - before >= 1


def test_a_node_that_works_is_waited_for_beyond_the_timeout() -> None:
    looks, work = itertools.count(), itertools.count()
    assert activity.wait_while_working(looks.__next__, lambda look: look == 50, timeout_s=0, work=work.__next__).ok


def test_a_node_that_has_stopped_working_is_not() -> None:
    work = itertools.chain([0, 5, 5, 9], itertools.count(9, 0.1))
    waited = activity.wait_while_working(
        itertools.count().__next__, lambda _look: False, timeout_s=0, work=work.__next__
    )
    assert (waited.ok, waited.last) == (False, 3)
