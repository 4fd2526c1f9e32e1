# SPDX-License-Identifier: GPL-3.0-or-later
"""A wait for a starting node lasts as long as the node reads, writes or computes."""

from __future__ import annotations

import itertools
import os
import time
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import Operation
from ansible_collections.eventstore.cluster.plugins.module_utils.host import activity
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling.control import Control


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


def count_looks(usages: t.Iterable[tuple[float, float]], enough: int = 1000) -> int:
    """Wait for a node that has these usages at one look after the other, and return how many looks were made."""
    coming, seen = iter(usages), [activity.Usage()]

    def look() -> int:
        seen.append(activity.Usage(*next(coming)))
        return len(seen) - 1

    work = activity.Work(lambda: seen[-1])
    return activity.wait_while_working(look, lambda looks: looks == enough, timeout_s=0, work=work.count_steps).last


def test_the_processor_time_of_a_process_is_measured() -> None:
    assert activity.measure([os.getpid(), 0]).cpu_s == pytest.approx(time.process_time(), abs=0.2)


def test_a_node_that_indexes_cached_chunks_on_a_busy_host_is_waited_for() -> None:
    """It gets 2 s of the processor between two looks, and writes a table after each 26 s."""
    assert count_looks((look // 13, look * 2.0) for look in itertools.count()) == 1000


def test_an_idle_node_is_not_waited_for() -> None:
    assert count_looks((9, look * 0.5) for look in itertools.count()) == 2


def test_a_node_in_an_endless_loop_is_given_up() -> None:
    assert count_looks((9, look * 30.0) for look in itertools.count()) == 6


def test_a_node_that_exits_twice_to_truncate_its_log_is_waited_for() -> None:
    assert count_looks([(90, 60.0), (9, 4.0), (3, 2.0), (5, 9.0)], enough=4) == 4


def test_a_node_that_keeps_exiting_is_given_up() -> None:
    assert count_looks(itertools.cycle([(9, 9.0), (3, 2.0)])) == 8


@pytest.mark.parametrize(("hold", "cpu_s"), [("migrate", 30), ("restore", 120)])
def test_a_migration_gives_up_sooner_on_a_node_that_only_computes(hold: str, cpu_s: int) -> None:
    running = mock.Mock(effective=None, node_commands=[], definition=mock.Mock(timeout_s=60))
    with mock.patch.object(activity, "measure", return_value=activity.Usage(cpu_s=1000)):
        assert (
            Control(running, cluster=mock.Mock(operation=Operation.of_playbook(hold))).measure_work()
            == cpu_s / activity.STEP_CPU_S
        )
