# SPDX-License-Identifier: GPL-3.0-or-later
"""The benchmark's estimate of the critical path does not depend on how busy the cores are."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tests.support.critical_path import Sample, estimate, list_running


def share_cores(phases: list[tuple[int, float]], speed: float) -> list[Sample]:
    """Sample phases of so many hosts that each compute for so many seconds, at this part of a core; none is a wait."""
    samples = [Sample(0)]
    for hosts, seconds in phases:
        for _step in range(round(seconds / (speed if hosts else 1) / 0.01)):
            last = samples[-1]
            samples.append(Sample(last.wall_s + 0.01, hosts_s=last.hosts_s + hosts * speed * 0.01, busy_hosts=hosts))
    return samples


@pytest.mark.parametrize("speed", [1, 0.1])
def test_hosts_count_once_side_by_side_and_add_up_in_turns(speed: float) -> None:
    together, turns = [(3, 2.0), (0, 4.0)], [(1, 2.0), (0, 1.0)] * 3
    assert estimate(share_cores(together, speed)) == pytest.approx((0, 0, 2, 4), abs=0.02)
    assert estimate(share_cores(turns, speed)) == pytest.approx((0, 0, 6, 3), abs=0.02)


def test_a_main_process_that_only_looks_for_results_is_waiting() -> None:
    working = [Sample(step, main_s=step / 4, is_main_busy=True) for step in range(9)]
    looking = [Sample(step, is_main_busy=step % 2 == 0) for step in range(9)]
    assert (estimate(working), estimate(looking)) == ((2, 0, 0, 0), (0, 0, 0, 8))


def test_workers_count_once_side_by_side() -> None:
    assert estimate([Sample(step, workers_s=step, busy_workers=4) for step in range(9)]) == (0, 2, 0, 0)


def test_a_process_is_found_below_its_group_unless_it_has_ended(tmp_path: Path) -> None:
    (tmp_path / "login").mkdir()
    (tmp_path / "login/cgroup.procs").write_text(f"{os.getpid()}\n{2**22 + 1}\n")
    assert list(list_running(tmp_path)) == [os.getpid()]
